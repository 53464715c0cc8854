//! Checks per-sender FIFO delivery to mailboxes. Messages may be lost or duplicated, but not reordered.
//!
//! If a sender's first message was acknowledged before its second message to the same receiver was sent, the first must
//! come first in every mailbox that contains both. This is the PRAM order of Lipton and Sandberg 1988, applied to each
//! pair of nodes.

use std::collections::BTreeMap;

use crate::collect_map::CollectMap;
use crate::finding::processes::MailboxAnomaly;
use crate::history::Operation;
use crate::{Checker, Evidence, History, Outcome, Value, Verdict};

/// A checker for mailboxes. `send` runs on the sending node and takes a unique message, with the receiver as its key.
/// `read` returns the contacted node's mailbox as a list of `[sender message]` pairs.
#[derive(Clone, Copy, Debug, Default)]
pub struct Mailbox;

/// The send operations, indexed by receiver and message.
type SendIndex<'h> = BTreeMap<(&'h str, &'h Value), Operation<'h>>;

fn index_sends<'h>(operations: &[Operation<'h>]) -> SendIndex<'h> {
    let sends = operations.iter().filter(|operation| operation.f() == "send");
    let receiver_of = |send: &Operation<'h>| send.key().as_text().unwrap_or_default();
    sends.map(|send| ((receiver_of(send), send.argument()), *send)).collect_map()
}

/// Parses a read's response into `(sender, message)` pairs. Returns `None` if the response has a different shape.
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

/// Returns the successful reads with their responses.
fn successful_reads<'h>(operations: &[Operation<'h>]) -> Vec<(Operation<'h>, &'h Value)> {
    operations.iter().filter(|op| op.f() == "read").filter_map(|read| Some((*read, read.response()?))).collect()
}

/// Finds the first message that arrived after a later message from the same sender. Returns both sends in arrival
/// order.
fn find_reordering<'h>(arrivals: &[Operation<'h>]) -> Option<[Operation<'h>; 2]> {
    // For each sender, track the most recently invoked send so far. If any message arrived too early, that one did.
    let mut latest_by_sender: BTreeMap<&str, Operation<'_>> = BTreeMap::new();
    arrivals.iter().find_map(|send| {
        let latest_send = latest_by_sender.entry(send.invocation().node?).or_insert(*send);
        if send.precedes(latest_send) {
            return Some([*latest_send, *send]);
        }
        if send.invoked_at() > latest_send.invoked_at() {
            *latest_send = *send;
        }
        None
    })
}

/// Checks one read for phantom and reordered messages.
fn check_read<'h>(read: &Operation<'h>, sends: &SendIndex<'h>, entries: &[(&str, &'h Value)]) -> Option<Evidence> {
    let (read_index, owner) = (read.index(), read.node());
    let mut first_arrivals: Vec<Operation<'_>> = Vec::new();
    let mut seen_messages = std::collections::BTreeSet::new();
    for (sender_name, message) in entries {
        let send = sends
            .get(&(owner, *message))
            .filter(|send| send.outcome() != Outcome::Fail && Some(send.invoked_at()) < read.completed_at());
        match send {
            Some(send) if send.invocation().node == Some(sender_name) => {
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
                return Some(build_evidence("phantom", anomaly, &[], read));
            }
        }
    }
    let [later_send, earlier_send] = find_reordering(&first_arrivals)?;
    let sender = earlier_send.invocation().node?.to_owned();
    let sends = [earlier_send, later_send].map(|send| (send.index(), send.argument().clone()));
    Some(build_evidence(
        "reordered",
        MailboxAnomaly::Reordered { read: read_index, sender, sends },
        &[earlier_send, later_send],
        read,
    ))
}

fn build_evidence(
    anomaly_name: &str,
    anomaly: MailboxAnomaly,
    sends: &[Operation<'_>],
    read: &Operation<'_>,
) -> Evidence {
    let describe = |send: &Operation<'_>| {
        let node = send.invocation().node.unwrap_or("a node");
        format!("#{}: {node} sent {}", send.index(), send.argument())
    };
    let order_step = match sends {
        [first, second] => Some(format!(
            "#{} was acknowledged before #{} was sent, so it must arrive first",
            first.index(),
            second.index()
        )),
        _ => None,
    };
    let evidence = Evidence {
        steps: sends.iter().map(describe).chain(order_step).collect(),
        key: read.node().to_owned(),
        ..Evidence::new(anomaly_name, &Value::Nil, sends.iter().chain([read]).map(Operation::index))
    };
    evidence.with_anomaly(anomaly)
}

impl Checker for Mailbox {
    fn name(&self) -> &'static str {
        "mailbox"
    }

    fn check(&self, history: &History) -> Verdict {
        let operations = try_verdict!(history.operations());
        let send_index = index_sends(&operations);
        if send_index.len() < operations.iter().filter(|operation| operation.f() == "send").count() {
            return Verdict::undecided("a message was sent twice; messages must be unique");
        }
        let (mut violations, mut decode_error, mut any_order_checked) = (Vec::new(), None, false);
        for (read, response) in successful_reads(&operations) {
            let Some(entries) = parse_mailbox(response) else {
                let reason =
                    || format!("#{} returned {response}, which is not a list of [sender message] pairs", read.index());
                decode_error.get_or_insert_with(reason);
                continue;
            };
            any_order_checked |= entries.len() > 1;
            violations.extend(check_read(&read, &send_index, &entries));
        }
        let pass = Verdict::vacuous_if(!any_order_checked, "no mailbox contained two messages");
        Verdict::from_violations(violations, decode_error, || pass)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::notation::check_and_summarize;

    const THREE_SENDS: &str = "1@a invoke send c=m1\n1@a ok send c=m1\n1@a invoke send c=m2\n1@a ok send c=m2\n\
                        1@b invoke send c=m3\n1@b ok send c=m3\n";

    fn history_with_read(mailbox: &str) -> String {
        format!("{THREE_SENDS}9@c invoke read\n9@c ok read [{mailbox}]")
    }

    fn check(mailbox: &str) -> String {
        check_and_summarize(&Mailbox, &history_with_read(mailbox))
    }

    #[test]
    fn messages_of_one_sender_keep_their_order() {
        assert_eq!(check("[a m1] [a m2]"), "valid");
        assert_eq!(check("[a m2] [a m1]"), "reordered");
        assert_eq!(check("[b m3] [a m2] [b m3] [a m1]"), "reordered");
        let concurrent_sends = "1@a invoke send c=m1\n2@a invoke send c=m2\n1@a ok send c=m1\n2@a ok send c=m2\n";
        let reversed_read = "9@c invoke read\n9@c ok read [[a m2] [a m1]]";
        assert_eq!(check_and_summarize(&Mailbox, &format!("{concurrent_sends}{reversed_read}")), "valid");
    }

    #[test]
    fn loss_duplication_and_reordering_between_senders_are_valid() {
        for mailbox in ["[a m1] [a m2] [b m3]", "[a m2] [b m3]", "[a m1] [a m2] [a m1] [b m3]", "[b m3] [a m1] [a m2]"]
        {
            assert_eq!(check(mailbox), "valid", "{mailbox}");
        }
    }

    #[test]
    fn rejects_a_message_that_was_never_sent() {
        assert_eq!(check("[a m1] [a m9]"), "phantom");
        assert_eq!(check("[b m1]"), "phantom");
        assert_eq!(check_and_summarize(&Mailbox, "9@c invoke read\n9@c ok read []"), "vacuous");
        let undecodable_read = "9@c invoke read\n9@c ok read soon";
        assert_eq!(check_and_summarize(&Mailbox, undecodable_read), "unknown");
        assert_eq!(
            check_and_summarize(&Mailbox, &format!("{undecodable_read}\n{}", history_with_read("[b m1]"))),
            "phantom"
        );
    }
}
