//! Logs that are sent to and polled from, such as Kafka's topic partitions: every message that was acknowledged is there,
//! once, at one offset, and consumers see all of them, in order. After Jepsen's `kafka`, whose names the anomalies bear.
//!
//! Two things are normal there and no contradiction: messages of several transactions interleave, and so may precede each
//! other in a cycle. A message is `unseen` if it was acknowledged and no poll shows it: a test ends with polls of all logs.
//!
//! Other than Jepsen's: a message that nobody sent is a contradiction; a value that is sent again may be polled again, and
//! leaves the verdict open; what was polled is never unseen, whoever sent it; and a poll that shows nothing does not make its
//! consumer forget where it was.

mod cycles;
mod delivery;
mod offsets;
mod orders;
#[cfg(test)]
mod tests;
mod traffic;

use std::collections::BTreeMap;

use crate::{Cause, Checker, Evidence, History, Value, Verdict};

use offsets::OffsetIndex;
use traffic::Traffic;

/// The checker: `send`, `poll` and `txn` with micro-operations, `assign` and `subscribe` with keys.
#[derive(Clone, Copy, Debug, Default)]
pub struct Kafka {
    /// Whether the system chooses which keys a consumer gets, as it does for those that subscribe: then a consumer may find
    /// itself elsewhere in a log from one operation to the next.
    pub rebalanced: bool,
}

/// At most so many contradictions of one kind are reported.
const MAX_REPORTS_PER_ANOMALY: usize = 4;

/// What was found.
#[derive(Default)]
struct Findings {
    counts: BTreeMap<String, usize>,
    evidence: Vec<Evidence>,
}

impl Findings {
    fn add(&mut self, anomaly: &str, log: &Value, evidence: impl FnOnce() -> Evidence) {
        let count = self.counts.entry(anomaly.to_owned()).or_default();
        *count += 1;
        if *count > MAX_REPORTS_PER_ANOMALY {
            return;
        }
        let mut evidence = evidence();
        evidence.operations.sort_unstable();
        evidence.operations.dedup();
        self.evidence.push(Evidence { anomaly: anomaly.to_owned(), key: log.as_key(), ..evidence });
    }
}

impl Checker for Kafka {
    fn name(&self) -> &'static str {
        "kafka"
    }

    fn check(&self, history: &History) -> Verdict {
        let traffic = match Traffic::from_history(history) {
            Ok(traffic) => traffic,
            Err(reason) => return Verdict::Unknown(Cause::Undecided(reason)),
        };
        let (offsets, mut findings) = (OffsetIndex::from_traffic(&traffic), Findings::default());
        delivery::check_invalid_polls(&traffic, &mut findings);
        delivery::check_offsets(&traffic, &offsets, &mut findings);
        delivery::check_missing_messages(&traffic, &offsets, &mut findings);
        orders::check_within_operations(&traffic, &offsets, &mut findings);
        orders::check_between_operations(&traffic, &offsets, self.rebalanced, &mut findings);
        cycles::check_cycles(&traffic, &mut findings);
        // what is only missing says less than what is wrong
        crate::sort::by_key(&mut findings.evidence, |evidence| evidence.anomaly == "unseen");
        Verdict::from_violations(findings.evidence, describe_duplicate_send(&traffic), || {
            if traffic.messages.iter().any(|message| message.first_ok_poll.is_some()) {
                Verdict::VALID
            } else {
                Verdict::vacuous("no successful poll returned a message")
            }
        })
    }
}

/// Why the order of a log is not known, if somebody sent a value twice.
fn describe_duplicate_send(traffic: &Traffic<'_>) -> Option<String> {
    let duplicate = traffic.messages.iter().find(|message| message.senders.len() > 1)?;
    let (second_sender, log) = (traffic.index(duplicate.senders[1]), &traffic.keys[duplicate.key as usize]);
    Some(format!(
        "#{second_sender} sent {} to {log} a second time; the messages in a log must be unique",
        duplicate.value
    ))
}
