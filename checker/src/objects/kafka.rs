//! Checks logs with `send` and `poll` operations, such as Kafka's topic partitions.
//!
//! Every acknowledged message must appear exactly once, at one offset, and consumers must see all messages in order.
//! The checker and its anomaly names follow Jepsen's `kafka` checker.
//!
//! Two behaviors are legal: messages from different transactions may interleave, and the transactions' writes may
//! therefore form a cycle. A message is `unseen` if it was acknowledged but never polled, so a test must end by polling
//! all logs.
//!
//! The checker differs from Jepsen's in these ways:
//!
//! * Polling a message that was never sent is a violation.
//! * A value that is sent twice may be polled twice, and makes the verdict inconclusive.
//! * A polled message is never `unseen`, regardless of its sender.
//! * An empty poll does not reset the consumer's position.

mod cycles;
mod delivery;
mod final_polls;
mod offsets;
mod orders;
#[cfg(test)]
mod tests;
mod traffic;

use crate::{Checker, Evidence, History, Kind, Value, Verdict};

use final_polls::{ExhaustedLogs, exhausted_logs};
use offsets::OffsetIndex;
use traffic::ParsedHistory;

/// A checker for Kafka-style logs. `send`, `poll` and `txn` take a list of micro-operations. `assign` and `subscribe`
/// take a list of keys.
#[derive(Clone, Copy, Debug, Default)]
pub struct Kafka {
    /// Whether the system assigns keys to consumers, as it does with `subscribe`. If so, a consumer's position in a log
    /// may change between operations.
    pub rebalanced: bool,
}

/// The maximum number of violations reported for each kind of anomaly.
const MAX_REPORTS_PER_ANOMALY: usize = 4;

/// The violations found so far.
#[derive(Default)]
struct Findings {
    evidence: Vec<Evidence>,
}

impl Findings {
    fn add(&mut self, anomaly: &str, log_key: &Value, evidence: impl FnOnce() -> Evidence) {
        if self.evidence.iter().filter(|other| other.anomaly == anomaly).count() >= MAX_REPORTS_PER_ANOMALY {
            return;
        }
        let evidence = evidence().sorted();
        self.evidence.push(Evidence { anomaly: anomaly.to_owned(), key: log_key.to_key_string(), ..evidence });
    }
}

impl Checker for Kafka {
    fn name(&self) -> &'static str {
        "kafka"
    }

    fn check(&self, history: &History) -> Verdict {
        self.check_logs(history, |_| None)
    }
}

/// Like [`Kafka`], for a test that may have ended without polling every log. See [`final_polls`].
pub(crate) struct RecordedKafka(pub(crate) Kafka);

impl Checker for RecordedKafka {
    fn name(&self) -> &'static str {
        self.0.name()
    }

    fn check(&self, history: &History) -> Verdict {
        self.0.check_logs(history, exhausted_logs)
    }
}

/// Returns the number of acknowledged messages that no poll returned, in the logs that no final poll exhausted. Returns
/// `None` if the history does not show which logs were polled.
pub(crate) fn count_unpolled_messages(history: &History) -> Option<usize> {
    let traffic = ParsedHistory::from_history(history).ok()?;
    let keys = exhausted_logs(&traffic)?;
    let is_acknowledged = |sender: &u32| traffic.txns[*sender as usize].outcome == Kind::Ok;
    let unpolled =
        traffic.messages.iter().filter(|message| message.first_ok_poll.is_none() && !keys.contains(&message.key));
    Some(unpolled.filter(|message| message.senders.iter().any(is_acknowledged)).count())
}

impl Kafka {
    fn check_logs(self, history: &History, find_exhausted: fn(&ParsedHistory<'_>) -> ExhaustedLogs) -> Verdict {
        let traffic = try_verdict!(ParsedHistory::from_history(history).map_err(Verdict::undecided));
        let (offsets, mut findings) = (OffsetIndex::from_traffic(&traffic), Findings::default());
        delivery::check_invalid_polls(&traffic, &mut findings);
        delivery::check_offsets(&traffic, &offsets, &mut findings);
        delivery::check_missing_messages(&traffic, &offsets, find_exhausted(&traffic).as_ref(), &mut findings);
        orders::check_within_operations(&traffic, &offsets, &mut findings);
        orders::check_between_operations(&traffic, &offsets, self.rebalanced, &mut findings);
        cycles::check_cycles(&traffic, &mut findings);
        // List `unseen` messages last, because a missing message is weaker evidence than the other anomalies.
        crate::sort::by_key(&mut findings.evidence, |evidence| evidence.anomaly == "unseen");
        Verdict::from_violations(findings.evidence, describe_duplicate_send(&traffic), || {
            let is_vacuous = traffic.messages.iter().all(|message| message.first_ok_poll.is_none());
            Verdict::vacuous_if(is_vacuous, "no successful poll returned a message")
        })
    }
}

/// If a value was sent twice, returns a message explaining that the log's order cannot be checked.
fn describe_duplicate_send(traffic: &ParsedHistory<'_>) -> Option<String> {
    let duplicate = traffic.messages.iter().find(|message| message.senders.len() > 1)?;
    let (second_sender, log) = (traffic.history_index(duplicate.senders[1]), &traffic.keys[duplicate.key as usize]);
    Some(format!(
        "#{second_sender} sent {} to {log} a second time; the messages in a log must be unique",
        duplicate.value
    ))
}
