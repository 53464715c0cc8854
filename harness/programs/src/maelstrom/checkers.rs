//! Selects the checkers for each Maelstrom workload, and adapts netsplit's checkers to Maelstrom's operation names.

use std::collections::BTreeMap;

use netsplit_checker::data::transaction_steps;
use netsplit_checker::judge::judge;
use netsplit_checker::linearizable::Options;
use netsplit_checker::objects::kafka::Kafka;
use netsplit_checker::objects::pn_counter::PnCounter;
use netsplit_checker::objects::set_full::SetFull;
use netsplit_checker::objects::unique::Unique;
use netsplit_checker::{Actor, Cause, Checker, Event, History, Kind, Value, Verdict};
use netsplit_workloads::ConsistencyGuarantee;

use super::Maelstrom;
use super::failures::{EchoChecker, SuccessChecker};
use super::options::WorkloadKind;
use crate::recording::error_kinds::ErrorKinds;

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
        WorkloadKind::Echo => vec![Box::new(EchoChecker(error_kinds.clone()))],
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

/// Checks Kafka-style logs. A final poll starts from the beginning of the logs, so each is treated as a new consumer
/// that is independent of the client's earlier polls.
struct KafkaChecker;

impl Checker for KafkaChecker {
    fn name(&self) -> &'static str {
        "kafka"
    }

    fn check(&self, history: &History) -> Verdict {
        let mut final_consumers = BTreeMap::new();
        let events = history.events().map(|event| {
            let process = match event.process {
                Actor::Process(process) if !event.key.is_nil() => {
                    Actor::Process(*final_consumers.entry(process).or_insert(FIRST_FINAL_CONSUMER + event.index))
                }
                actor => actor,
            };
            if let (Actor::Process(process), false) = (event.process, event.kind == Kind::Invoke) {
                final_consumers.remove(&process);
            }
            Event { process, key: &Value::Nil, ..event }
        });
        Kafka { rebalanced: false }.check(&events.collect())
    }
}

/// The lowest process ID of a final poll. It exceeds the number of processes in any run.
const FIRST_FINAL_CONSUMER: u64 = 1 << 40;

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
            // A store that forgets every write keeps the weakest levels.
            Ok(result) if result.verdict == Verdict::VALID && !has_read_of_write(history) => {
                Verdict::vacuous("no transaction read the write of another")
            }
            Ok(result) => result.verdict,
            Err(error) => Verdict::Unknown(Cause::Undecided(error.to_string())),
        }
    }
}

/// Returns whether a transaction read the write of another transaction.
fn has_read_of_write(history: &History) -> bool {
    history.client_events().filter(|event| event.kind == Kind::Ok).any(|event| {
        let own_writes = || transaction_steps(event.value, "w").chain(transaction_steps(event.value, "append"));
        transaction_steps(event.value, "r").any(|(key, result)| {
            let values = result.as_list().unwrap_or(std::slice::from_ref(result));
            values.iter().any(|value| !value.is_nil() && own_writes().all(|write| write != (key, value)))
        })
    })
}
