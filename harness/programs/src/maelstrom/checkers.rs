//! What judges the histories: the checkers of netsplit's own, under the names that the workloads' operations have.

use netsplit_checker::finding::Finding;
use netsplit_checker::judge::judge;
use netsplit_checker::kafka::Kafka;
use netsplit_checker::linearizable::Options;
use netsplit_checker::pn_counter::PnCounter;
use netsplit_checker::set_full::SetFull;
use netsplit_checker::unique::Unique;
use netsplit_checker::{Actor, Cause, Checker, Evidence, History, Kind as Event, Outcome, Value, Verdict};
use netsplit_workloads::Promise;

use super::Maelstrom;
use super::options::Kind;
use crate::recording::error_kinds::{ErrorKind, ErrorKinds};

/// Returns the checkers for a history whose clients classified these `errors`.
pub(crate) fn checkers(options: &Maelstrom, promise: Promise, errors: &ErrorKinds) -> Vec<Box<dyn Checker>> {
    let settled_from = Some(promise.settled_from);
    let set = SetFull { linearizable: false, settled_from };
    let mut checkers: Vec<Box<dyn Checker>> = match options.workload {
        Kind::Echo => vec![Box::new(Echo)],
        Kind::UniqueIds => vec![Box::new(Unique)],
        Kind::Broadcast => vec![Box::new(Broadcast(set))],
        Kind::GSet => vec![Box::new(set)],
        Kind::GCounter | Kind::PnCounter => vec![Box::new(PnCounter { initial: 0, settled_from })],
        Kind::LinKv => (super::workloads::of(options.workload).checkers)(promise),
        Kind::TxnListAppend => isolation(options, "list-append"),
        Kind::TxnRwRegister => isolation(options, "rw-register"),
        Kind::Kafka => vec![Box::new(Logs)],
    };
    checkers.push(Box::new(Answered(errors.clone())));
    if let Some(least_ppm) = options.availability_ppm {
        checkers.push(Box::new(Availability { least_ppm }));
    }
    checkers
}

fn isolation(options: &Maelstrom, name: &'static str) -> Vec<Box<dyn Checker>> {
    let level = |level: &String| Box::new(Isolation { name, level: level.clone() }) as Box<dyn Checker>;
    options.consistency_models.iter().map(level).collect()
}

/// Whether each value came back.
struct Echo;

impl Checker for Echo {
    fn name(&self) -> &'static str {
        "echo"
    }

    fn check(&self, history: &History) -> Verdict {
        let Ok(operations) = history.operations() else {
            return Verdict::Unknown(Cause::Undecided("the history's invocations and completions do not match".into()));
        };
        let answered = operations.iter().filter(|operation| matches!(operation.outcome(), Outcome::Ok(_)));
        // An answer with another value is none: its node is told of it.
        if answered.count() == 0 { Verdict::vacuous("no `echo` request succeeded") } else { Verdict::VALID }
    }
}

/// A set to which `broadcast` adds.
struct Broadcast(SetFull);

impl Checker for Broadcast {
    fn name(&self) -> &'static str {
        self.0.name()
    }

    fn check(&self, history: &History) -> Verdict {
        self.check_with_findings(history, &mut Vec::new())
    }

    fn check_with_findings(&self, history: &History, findings: &mut Vec<Finding>) -> Verdict {
        let mut history = history.clone();
        for event in history.events.iter_mut().filter(|event| &*event.f == "broadcast") {
            event.f = "add".into();
        }
        self.0.check_with_findings(&history, findings)
    }
}

/// Logs. Whoever polls them from their beginning at the end is a new consumer: it knows nothing of what its client polled before.
struct Logs;

impl Checker for Logs {
    fn name(&self) -> &'static str {
        "kafka"
    }

    fn check(&self, history: &History) -> Verdict {
        let mut history = history.clone();
        for event in history.events.iter_mut().filter(|event| !event.key.is_nil()) {
            if let Actor::Process(process) = &mut event.process {
                *process += LAST_CONSUMERS;
            }
            event.key = Value::Nil;
        }
        Kafka { rebalanced: false }.check(&history)
    }
}

/// More than there are processes in any run.
const LAST_CONSUMERS: u64 = 1 << 40;

/// Transactions at a level of isolation.
struct Isolation {
    name: &'static str,
    level: String,
}

impl Checker for Isolation {
    fn name(&self) -> &'static str {
        self.name
    }

    fn check(&self, history: &History) -> Verdict {
        let judged = judge(&format!("{}/{}", self.name, self.level), None, history, Options::default());
        judged.map_or_else(|error| Verdict::Unknown(Cause::Undecided(error.to_string())), |judged| judged.verdict)
    }
}

/// Whether every kind of request was ever answered, as Maelstrom's `stats` has it: a node that stays silent shows nothing wrong.
struct Answered(ErrorKinds);

/// A compare-and-set counts as unsupported after this many errors, if it never succeeded and never reported a mismatch.
const MIN_CAS_ERRORS: usize = 10;

impl Checker for Answered {
    fn name(&self) -> &'static str {
        "answers"
    }

    fn check(&self, history: &History) -> Verdict {
        let mut kinds: Vec<(&str, u64, bool)> = Vec::new();
        for event in history.events.iter().filter(|event| matches!(event.process, Actor::Process(_))) {
            match kinds.iter_mut().find(|(f, ..)| *f == &*event.f) {
                Some((.., answered)) => *answered |= event.kind == Event::Ok,
                None => kinds.push((&event.f, event.index, false)),
            }
        }
        let silent = kinds.iter().filter(|(.., answered)| !answered);
        // A compare-and-set may be refused for good reasons each time.
        let cas_errors = history.events.iter().filter(|event| &*event.f == "cas" && event.kind != Event::Invoke);
        let cas_errors: Vec<ErrorKind> =
            cas_errors.filter_map(|event| Some(self.0.get(event.error.as_deref()?)?.kind)).collect();
        let may_work = cas_errors.len() < MIN_CAS_ERRORS || cas_errors.contains(&ErrorKind::Mismatch);
        let found = silent.filter(|(f, ..)| *f != "cas" || !may_work).map(|(f, first, _)| {
            let why = history.events.iter().find(|event| &*event.f == *f && event.kind != Event::Invoke);
            let why = why.and_then(|event| event.error.as_deref()).unwrap_or("the run ended before a response arrived");
            Evidence {
                anomaly: "never-answered".into(),
                summary: format!("no `{f}` request succeeded on any node"),
                operations: vec![*first],
                steps: vec![format!("The first such request was #{first}: {why}")],
                culprit: Some(*first),
                ..Evidence::default()
            }
        });
        let found: Vec<Evidence> = found.collect();
        if found.is_empty() { Verdict::VALID } else { Verdict::Invalid(found) }
    }
}

/// Whether enough requests were answered with success.
struct Availability {
    least_ppm: u32,
}

impl Checker for Availability {
    fn name(&self) -> &'static str {
        "availability"
    }

    fn check(&self, history: &History) -> Verdict {
        let count = |kind: Event| {
            let of_clients = history.events.iter().filter(|event| matches!(event.process, Actor::Process(_)));
            of_clients.filter(|event| event.kind == kind).count() as u64
        };
        let (asked, answered) = (count(Event::Invoke), count(Event::Ok));
        if answered * 1_000_000 >= asked * u64::from(self.least_ppm) {
            return Verdict::VALID;
        }
        let percent = |ppm: u64| format!("{}.{:02}%", ppm / 10_000, ppm / 100 % 100);
        let failed = history
            .events
            .iter()
            .find(|event| matches!(event.kind, Event::Fail | Event::Info) && event.error.is_some());
        let first = failed.map(|event| format!("The first error was: {}", event.error.as_deref().unwrap_or_default()));
        Verdict::Invalid(vec![Evidence {
            anomaly: "unavailable".into(),
            summary: format!(
                "only {answered} of {asked} requests succeeded ({}), but the required availability is {}",
                percent(answered * 1_000_000 / asked.max(1)),
                percent(self.least_ppm.into())
            ),
            steps: first.into_iter().collect(),
            ..Evidence::default()
        }])
    }
}
