//! Selects the checkers for each Maelstrom workload, and adapts netsplit's checkers to Maelstrom's operation names.

use netsplit_checker::judge::judge;
use netsplit_checker::linearizable::Options;
use netsplit_checker::objects::kafka::Kafka;
use netsplit_checker::objects::pn_counter::PnCounter;
use netsplit_checker::objects::set_full::SetFull;
use netsplit_checker::objects::unique::Unique;
use netsplit_checker::{Actor, Cause, Checker, Event, Evidence, History, Kind, Operation, Value, Verdict};
use netsplit_workloads::ConsistencyGuarantee;

use super::Maelstrom;
use super::options::WorkloadKind;
use crate::recording::error_kinds::{ErrorKind, ErrorKinds};

/// Returns the checkers for the configured workload. `error_kinds` holds the classification of each error that the
/// clients saw.
pub(crate) fn build_checkers(
    options: &Maelstrom,
    guarantee: ConsistencyGuarantee,
    error_kinds: &ErrorKinds,
) -> Vec<Box<dyn Checker>> {
    let settled_from = Some(guarantee.settled_from);
    let set_checker = SetFull { linearizable: false, settled_from };
    let mut checkers: Vec<Box<dyn Checker>> = match options.workload {
        WorkloadKind::Echo => vec![Box::new(EchoChecker)],
        WorkloadKind::UniqueIds => vec![Box::new(Unique)],
        WorkloadKind::Broadcast => vec![Box::new(BroadcastChecker(set_checker))],
        WorkloadKind::GSet => vec![Box::new(set_checker)],
        WorkloadKind::GCounter | WorkloadKind::PnCounter => vec![Box::new(PnCounter { initial: 0, settled_from })],
        WorkloadKind::LinKv => (super::workloads::for_kind(options.workload).checkers)(guarantee),
        WorkloadKind::TxnListAppend => isolation_checkers(options, "list-append"),
        WorkloadKind::TxnRwRegister => isolation_checkers(options, "rw-register"),
        WorkloadKind::Kafka => vec![Box::new(KafkaChecker)],
    };
    checkers.push(Box::new(SuccessChecker(error_kinds.clone())));
    checkers
}

fn isolation_checkers(options: &Maelstrom, checker_name: &'static str) -> Vec<Box<dyn Checker>> {
    let level =
        |level: &String| Box::new(IsolationChecker { name: checker_name, level: level.clone() }) as Box<dyn Checker>;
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
        // A response with the wrong value is reported as a protocol error of its node, and never completes as `ok`.
        if operations.iter().any(Operation::is_ok) {
            Verdict::VALID
        } else {
            Verdict::vacuous("no `echo` request succeeded")
        }
    }
}

/// Checks the broadcast workload as a set, treating each `broadcast` as an `add`.
struct BroadcastChecker(SetFull);

impl Checker for BroadcastChecker {
    fn name(&self) -> &'static str {
        self.0.name()
    }

    fn check(&self, history: &History) -> Verdict {
        let mut history = history.clone();
        history.rename("broadcast", "add");
        self.0.check(&history)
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
        let events = history.events().map(|event| {
            let process = match event.process {
                Actor::Process(process) if !event.key.is_nil() => Actor::Process(process + FINAL_CONSUMER_OFFSET),
                actor => actor,
            };
            Event { process, key: &Value::Nil, ..event }
        });
        Kafka { rebalanced: false }.check(&events.collect())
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
        match judge(&format!("{}/{}", self.name, self.level), None, history, Options::default()) {
            Ok(result) => result.verdict,
            Err(error) => Verdict::Unknown(Cause::Undecided(error.to_string())),
        }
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
        // Each entry holds a request type, the index of its first event, and whether any request of that type
        // succeeded.
        let mut request_types: Vec<(&str, u64, bool)> = Vec::new();
        for event in history.client_events() {
            match request_types.iter_mut().find(|(f, ..)| *f == event.f) {
                Some((.., succeeded)) => *succeeded |= event.kind == Kind::Ok,
                None => request_types.push((event.f, event.index, false)),
            }
        }
        let never_successful_types = request_types.iter().filter(|(.., succeeded)| !succeeded);
        // A correct node may reject every compare-and-set.
        let cas_errors = history.events().filter(|event| event.f == "cas" && event.kind != Kind::Invoke);
        let cas_errors: Vec<ErrorKind> = cas_errors.filter_map(|event| Some(self.0.get(event.error?)?.kind)).collect();
        let may_support_cas = cas_errors.len() < MIN_CAS_ERRORS || cas_errors.contains(&ErrorKind::Mismatch);
        let violations =
            never_successful_types.filter(|(f, ..)| *f != "cas" || !may_support_cas).map(|(f, first_index, _)| {
                let reason = history.events().find(|event| event.f == *f && event.kind != Kind::Invoke);
                let reason = reason.and_then(|event| event.error).unwrap_or("the run ended before a response arrived");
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
