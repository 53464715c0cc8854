//! Selects the checkers for each Maelstrom workload, and adapts netsplit's checkers to Maelstrom's operation names.

use netsplit_checker::finding::Finding;
use netsplit_checker::judge::judge;
use netsplit_checker::kafka::Kafka;
use netsplit_checker::linearizable::Options;
use netsplit_checker::pn_counter::PnCounter;
use netsplit_checker::set_full::SetFull;
use netsplit_checker::unique::Unique;
use netsplit_checker::{Actor, Cause, Checker, Evidence, History, Kind as Event, Outcome, Value, Verdict};
use netsplit_workloads::ConsistencyGuarantee;

use super::Maelstrom;
use super::options::Kind;
use crate::recording::error_kinds::{ErrorKind, ErrorKinds};

/// Returns the checkers for a history whose clients classified these `errors`.
pub(crate) fn checkers(
    options: &Maelstrom,
    promise: ConsistencyGuarantee,
    errors: &ErrorKinds,
) -> Vec<Box<dyn Checker>> {
    let settled_from = Some(promise.settled_from);
    let set = SetFull { linearizable: false, settled_from };
    let mut checkers: Vec<Box<dyn Checker>> = match options.workload {
        Kind::Echo => vec![Box::new(EchoChecker)],
        Kind::UniqueIds => vec![Box::new(Unique)],
        Kind::Broadcast => vec![Box::new(BroadcastChecker(set))],
        Kind::GSet => vec![Box::new(set)],
        Kind::GCounter | Kind::PnCounter => vec![Box::new(PnCounter { initial: 0, settled_from })],
        Kind::LinKv => (super::workloads::for_kind(options.workload).checkers)(promise),
        Kind::TxnListAppend => isolation_checkers(options, "list-append"),
        Kind::TxnRwRegister => isolation_checkers(options, "rw-register"),
        Kind::Kafka => vec![Box::new(KafkaChecker)],
    };
    checkers.push(Box::new(SuccessChecker(errors.clone())));
    if let Some(min_ppm) = options.availability_ppm {
        checkers.push(Box::new(AvailabilityChecker { min_ppm }));
    }
    checkers
}

fn isolation_checkers(options: &Maelstrom, name: &'static str) -> Vec<Box<dyn Checker>> {
    let level = |level: &String| Box::new(IsolationChecker { name, level: level.clone() }) as Box<dyn Checker>;
    options.consistency_models.iter().map(level).collect()
}

/// Checks that at least one `echo` request succeeded.
struct EchoChecker;

impl Checker for EchoChecker {
    fn name(&self) -> &'static str {
        "echo"
    }

    fn check(&self, history: &History) -> Verdict {
        let Ok(operations) = history.operations() else {
            return Verdict::Unknown(Cause::Undecided("the history's invocations and completions do not match".into()));
        };
        let successes = operations.iter().filter(|operation| matches!(operation.outcome(), Outcome::Ok(_)));
        // A response with the wrong value is reported as a protocol error of its node, and never completes as `ok`.
        if successes.count() == 0 { Verdict::vacuous("no `echo` request succeeded") } else { Verdict::VALID }
    }
}

/// Checks the broadcast workload as a set, treating each `broadcast` as an `add`.
struct BroadcastChecker(SetFull);

impl Checker for BroadcastChecker {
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

/// Checks Kafka-style logs. A final poll starts from the beginning of the logs, so it is treated as a new consumer that
/// is independent of the client's earlier polls.
struct KafkaChecker;

impl Checker for KafkaChecker {
    fn name(&self) -> &'static str {
        "kafka"
    }

    fn check(&self, history: &History) -> Verdict {
        let mut history = history.clone();
        for event in history.events.iter_mut().filter(|event| !event.key.is_nil()) {
            if let Actor::Process(process) = &mut event.process {
                *process += FINAL_CONSUMER_OFFSET;
            }
            event.key = Value::Nil;
        }
        Kafka { rebalanced: false }.check(&history)
    }
}

/// The offset that is added to the process ID of a final poll. It exceeds the number of processes in any run.
const FINAL_CONSUMER_OFFSET: u64 = 1 << 40;

/// Checks transactions against an isolation level.
struct IsolationChecker {
    name: &'static str,
    level: String,
}

impl Checker for IsolationChecker {
    fn name(&self) -> &'static str {
        self.name
    }

    fn check(&self, history: &History) -> Verdict {
        let result = judge(&format!("{}/{}", self.name, self.level), None, history, Options::default());
        result.map_or_else(|error| Verdict::Unknown(Cause::Undecided(error.to_string())), |result| result.verdict)
    }
}

/// Checks that each request type succeeded at least once, like Maelstrom's `stats` checker. Otherwise a node that never
/// responds would pass.
struct SuccessChecker(ErrorKinds);

/// A compare-and-set counts as unsupported after this many errors, if it never succeeded and never reported a mismatch.
const MIN_CAS_ERRORS: usize = 10;

impl Checker for SuccessChecker {
    fn name(&self) -> &'static str {
        "answers"
    }

    fn check(&self, history: &History) -> Verdict {
        let mut kinds: Vec<(&str, u64, bool)> = Vec::new();
        for event in history.events.iter().filter(|event| matches!(event.process, Actor::Process(_))) {
            match kinds.iter_mut().find(|(f, ..)| *f == &*event.f) {
                Some((.., succeeded)) => *succeeded |= event.kind == Event::Ok,
                None => kinds.push((&event.f, event.index, false)),
            }
        }
        let failed_kinds = kinds.iter().filter(|(.., succeeded)| !succeeded);
        // A correct node may reject every compare-and-set.
        let cas_errors = history.events.iter().filter(|event| &*event.f == "cas" && event.kind != Event::Invoke);
        let cas_errors: Vec<ErrorKind> =
            cas_errors.filter_map(|event| Some(self.0.get(event.error.as_deref()?)?.kind)).collect();
        let cas_may_work = cas_errors.len() < MIN_CAS_ERRORS || cas_errors.contains(&ErrorKind::Mismatch);
        let violations = failed_kinds.filter(|(f, ..)| *f != "cas" || !cas_may_work).map(|(f, first_index, _)| {
            let reason = history.events.iter().find(|event| &*event.f == *f && event.kind != Event::Invoke);
            let reason =
                reason.and_then(|event| event.error.as_deref()).unwrap_or("the run ended before a response arrived");
            Evidence {
                anomaly: "never-answered".into(),
                summary: format!("no `{f}` request succeeded on any node"),
                operations: vec![*first_index],
                steps: vec![format!("The first such request was #{first_index}: {reason}")],
                culprit: Some(*first_index),
                ..Evidence::default()
            }
        });
        let violations: Vec<Evidence> = violations.collect();
        if violations.is_empty() { Verdict::VALID } else { Verdict::Invalid(violations) }
    }
}

/// Checks that a minimum fraction of requests succeeded.
struct AvailabilityChecker {
    /// The minimum success rate, in parts per million.
    min_ppm: u32,
}

impl Checker for AvailabilityChecker {
    fn name(&self) -> &'static str {
        "availability"
    }

    fn check(&self, history: &History) -> Verdict {
        let count = |kind: Event| {
            let client_events = history.events.iter().filter(|event| matches!(event.process, Actor::Process(_)));
            client_events.filter(|event| event.kind == kind).count() as u64
        };
        let (invoked_count, ok_count) = (count(Event::Invoke), count(Event::Ok));
        if ok_count * 1_000_000 >= invoked_count * u64::from(self.min_ppm) {
            return Verdict::VALID;
        }
        let percent = |ppm: u64| format!("{}.{:02}%", ppm / 10_000, ppm / 100 % 100);
        let first_failure = history
            .events
            .iter()
            .find(|event| matches!(event.kind, Event::Fail | Event::Info) && event.error.is_some());
        let first_error =
            first_failure.map(|event| format!("The first error was: {}", event.error.as_deref().unwrap_or_default()));
        Verdict::Invalid(vec![Evidence {
            anomaly: "unavailable".into(),
            summary: format!(
                "only {ok_count} of {invoked_count} requests succeeded ({}), but the required availability is {}",
                percent(ok_count * 1_000_000 / invoked_count.max(1)),
                percent(self.min_ppm.into())
            ),
            steps: first_error.into_iter().collect(),
            ..Evidence::default()
        }])
    }
}
