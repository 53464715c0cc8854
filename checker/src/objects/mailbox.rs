//! Mailboxes: what one node sends to another arrives in the order in which it was sent, if it arrives; it may come
//! twice.
//!
//! Of two messages of one sender to one receiver, the first of which was accepted before the second was sent, the first
//! comes first in every mailbox that has both. What is not promised is counted, not judged:
//! [`Mailbox::delivery_stats`]. Source: the
//! order of PRAM, Lipton and Sandberg 1988, for each pair.

use std::collections::BTreeMap;

#[doc(hidden)]
pub use crate::compat::in_objects_mailbox::*;
use crate::finding::processes::MailboxAnomaly;
use crate::finding::{Finding, record};
use crate::history::{Operation, PairingError};
use crate::{Cause, Checker, Evidence, History, Outcome, Value, Verdict};

/// The checker: `send` takes a message, each another, at the node that sends; its key is the receiver. `read` answers the list of
/// `[sender message]` of the mailbox of the node that is asked.
#[derive(Clone, Copy, Debug, Default)]
pub struct Mailbox;

/// How often what a plain link does not promise did not hold.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DeliveryStats {
    /// Accepted messages that the last reading of their mailbox does not show.
    pub lost: u64,
    /// Messages that a mailbox's last reading shows more than once.
    pub duplicated: u64,
    /// Neighbours in a mailbox's last reading that are of different senders, and the later was accepted before the other was sent.
    pub crossed: u64,
}

/// The sends, by receiver and message.
type SendIndex<'h> = BTreeMap<(&'h str, &'h Value), Operation<'h>>;

fn index_sends<'h>(operations: &[Operation<'h>]) -> SendIndex<'h> {
    let sends = operations.iter().filter(|operation| operation.f() == "send");
    let receiver = |send: &Operation<'h>| send.invocation.key.as_text().unwrap_or_default();
    sends.map(|send| ((receiver(send), &send.invocation.value), *send)).collect()
}

/// Whose mailbox is read.
fn owner<'h>(read: &Operation<'h>) -> &'h str {
    read.invocation.node.as_deref().unwrap_or_default()
}

/// The messages that a reading shows, each with its sender; `None` for an answer that is no mailbox.
fn parse_mailbox(response: &Value) -> Option<Vec<(&str, &Value)>> {
    response
        .as_list()?
        .iter()
        .map(|entry| match entry.as_list() {
            Some([Value::Text(sender_name), message]) => Some((sender_name.as_ref(), message)),
            _ => None,
        })
        .collect()
}

/// The answered readings, each with its answer.
fn successful_reads<'h>(operations: &[Operation<'h>]) -> Vec<(Operation<'h>, &'h Value)> {
    let with_response = |op: &Operation<'h>| match (op.f(), op.outcome()) {
        ("read", Outcome::Ok(response)) => Some((*op, response)),
        _ => None,
    };
    operations.iter().filter_map(with_response).collect()
}

/// Whether `first` was accepted before `second` was sent.
fn precedes(first: &Operation<'_>, second: &Operation<'_>) -> bool {
    matches!(first.outcome(), Outcome::Ok(_)) && first.completed_at < Some(second.invoked_at)
}

/// The first message that comes behind a later one of the same sender, after that one.
fn find_reordering<'h>(arrivals: &[Operation<'h>]) -> Option<[Operation<'h>; 2]> {
    // The latest by its invocation of what came before, for each sender: if any of them is too early, it is.
    let mut latest: BTreeMap<&str, Operation<'_>> = BTreeMap::new();
    arrivals.iter().find_map(|send| {
        let latest_send = latest.entry(send.invocation.node.as_deref()?).or_insert(*send);
        if precedes(send, latest_send) {
            return Some([*latest_send, *send]);
        }
        if send.invoked_at > latest_send.invoked_at {
            *latest_send = *send;
        }
        None
    })
}

/// What contradicts a reading.
fn check_read<'h>(read: &Operation<'h>, sends: &SendIndex<'h>, entries: &[(&str, &'h Value)]) -> Option<Finding> {
    let (read_index, owner) = (read.index(), owner(read));
    let mut first_arrivals: Vec<Operation<'_>> = Vec::new();
    let mut seen_messages = std::collections::BTreeSet::new();
    for (sender_name, message) in entries {
        let send = sends
            .get(&(owner, *message))
            .filter(|send| send.outcome() != Outcome::Fail && Some(send.invoked_at) < read.completed_at);
        match send {
            Some(send) if send.invocation.node.as_deref() == Some(sender_name) => {
                if seen_messages.insert(*message) {
                    first_arrivals.push(*send);
                }
            }
            _ => {
                let anomaly = MailboxAnomaly::Phantom {
                    read: read_index,
                    sender: (*sender_name).to_owned(),
                    message: (*message).clone(),
                };
                return Some(build_finding("phantom", anomaly, &[], read));
            }
        }
    }
    let [later, earlier] = find_reordering(&first_arrivals)?;
    let sender = earlier.invocation.node.as_deref()?.to_owned();
    let sends = [earlier, later].map(|send| (send.index(), send.invocation.value.clone()));
    Some(build_finding(
        "reordered",
        MailboxAnomaly::Reordered { read: read_index, sender, sends },
        &[earlier, later],
        read,
    ))
}

fn build_finding(name: &str, anomaly: MailboxAnomaly, sends: &[Operation<'_>], read: &Operation<'_>) -> Finding {
    let describe = |send: &Operation<'_>| {
        let node = send.invocation.node.as_deref().unwrap_or("a node");
        format!("#{}: {node} sent {}", send.index(), send.invocation.value)
    };
    let order = match sends {
        [first, second] => Some(format!(
            "#{} was acknowledged before #{} was sent, so it must arrive first",
            first.index(),
            second.index()
        )),
        _ => None,
    };
    let evidence = Evidence {
        anomaly: name.to_owned(),
        operations: sends.iter().chain([read]).map(Operation::index).collect(),
        steps: sends.iter().map(describe).chain(order).collect(),
        culprit: Some(read.index()),
        key: owner(read).to_owned(),
        ..Evidence::default()
    };
    Finding::new(Box::new(anomaly), evidence)
}

impl Mailbox {
    /// How often what is not promised did not hold; an `Err` if the history can't be paired.
    pub fn delivery_stats(&self, history: &History) -> Result<DeliveryStats, PairingError> {
        let operations = history.operations()?;
        let send_index = index_sends(&operations);
        let mut last_reads: BTreeMap<&str, Vec<(&str, &Value)>> = BTreeMap::new();
        for (read, response) in successful_reads(&operations) {
            last_reads.insert(owner(&read), parse_mailbox(response).unwrap_or_default());
        }
        let mut stats = DeliveryStats::default();
        for ((receiver, message), send) in &send_index {
            let Some(contents) = last_reads.get(receiver) else { continue };
            let copies = contents.iter().filter(|(_, contents)| contents == message).count();
            stats.lost += u64::from(copies == 0 && matches!(send.outcome(), Outcome::Ok(_)));
            stats.duplicated += u64::from(copies > 1);
        }
        for (receiver, contents) in &last_reads {
            let is_out_of_order = |pair: &&[(&str, &Value)]| {
                let [first, second] = [pair[0], pair[1]].map(|(_, message)| send_index.get(&(*receiver, message)));
                pair[0].0 != pair[1].0 && first.zip(second).is_some_and(|(first, second)| precedes(second, first))
            };
            stats.crossed += contents.windows(2).filter(is_out_of_order).count() as u64;
        }
        Ok(stats)
    }
}

impl Checker for Mailbox {
    fn name(&self) -> &'static str {
        "mailbox"
    }

    fn check(&self, history: &History) -> Verdict {
        self.check_with_findings(history, &mut Vec::new())
    }

    fn check_with_findings(&self, history: &History, findings: &mut Vec<Finding>) -> Verdict {
        let operations = match history.operations() {
            Ok(operations) => operations,
            Err(unpaired) => return unpaired.into(),
        };
        let send_index = index_sends(&operations);
        if send_index.len() < operations.iter().filter(|operation| operation.f() == "send").count() {
            return Verdict::Unknown(Cause::Undecided("a message was sent twice; messages must be unique".into()));
        }
        let (mut violations, mut decode_error, mut tested) = (Vec::new(), None, false);
        for (read, response) in successful_reads(&operations) {
            let Some(entries) = parse_mailbox(response) else {
                let reason =
                    || format!("#{} returned {response}, which is not a list of [sender message] pairs", read.index());
                decode_error.get_or_insert_with(reason);
                continue;
            };
            tested |= entries.len() > 1;
            violations.extend(check_read(&read, &send_index, &entries));
        }
        Verdict::from_violations(record(violations, findings), decode_error, || {
            if tested { Verdict::VALID } else { Verdict::vacuous("no mailbox contained two messages") }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::notation::{anomalies, parse_history};

    const SENT: &str = "1@a invoke send c=m1\n1@a ok send c=m1\n1@a invoke send c=m2\n1@a ok send c=m2\n\
                        1@b invoke send c=m3\n1@b ok send c=m3\n";

    fn read(mailbox: &str) -> String {
        format!("{SENT}9@c invoke read\n9@c ok read [{mailbox}]")
    }

    fn check(mailbox: &str) -> String {
        anomalies(&Mailbox, &read(mailbox))
    }

    #[test]
    fn messages_of_one_sender_keep_their_order() {
        assert_eq!(check("[a m1] [a m2]"), "valid");
        assert_eq!(check("[a m2] [a m1]"), "reordered");
        assert_eq!(check("[b m3] [a m2] [b m3] [a m1]"), "reordered");
        let concurrent_sends = "1@a invoke send c=m1\n2@a invoke send c=m2\n1@a ok send c=m1\n2@a ok send c=m2\n";
        let reversed_read = "9@c invoke read\n9@c ok read [[a m2] [a m1]]";
        assert_eq!(anomalies(&Mailbox, &format!("{concurrent_sends}{reversed_read}")), "valid");
    }

    #[test]
    fn allowed_anomalies_are_counted_but_valid() {
        let verdict_and_stats = |mailbox: &str| {
            let DeliveryStats { lost, duplicated, crossed } =
                Mailbox.delivery_stats(&parse_history(&read(mailbox))).unwrap();
            (check(mailbox), lost, duplicated, crossed)
        };
        assert_eq!(verdict_and_stats("[a m1] [a m2] [b m3]"), ("valid".into(), 0, 0, 0));
        assert_eq!(verdict_and_stats("[a m2] [b m3]"), ("valid".into(), 1, 0, 0));
        assert_eq!(verdict_and_stats("[a m1] [a m2] [a m1] [b m3]"), ("valid".into(), 0, 1, 0));
        assert_eq!(verdict_and_stats("[b m3] [a m1] [a m2]"), ("valid".into(), 0, 0, 1));
    }

    #[test]
    fn rejects_a_message_that_was_never_sent() {
        assert_eq!(check("[a m1] [a m9]"), "phantom");
        assert_eq!(check("[b m1]"), "phantom");
        assert_eq!(anomalies(&Mailbox, "9@c invoke read\n9@c ok read []"), "vacuous");
        let undecodable = "9@c invoke read\n9@c ok read soon";
        assert_eq!(anomalies(&Mailbox, undecodable), "unknown");
        assert_eq!(anomalies(&Mailbox, &format!("{undecodable}\n{}", read("[b m1]"))), "phantom");
    }
}
