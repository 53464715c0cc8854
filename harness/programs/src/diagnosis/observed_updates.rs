//! Checks that an update wins over the values that its node had already returned. This is the guarantee "writes follow
//! reads", with the node as the session (Terry et al., "Session Guarantees for Weakly Consistent Replicated Data", 1994).
//!
//! Eventual consistency does not include this guarantee, but the exercises require it, so only drills check it.

use std::collections::BTreeSet;

use netsplit_checker::{Checker, Evidence, History, Operation, Outcome, Verdict};
use netsplit_core::plan::case::Case;
use netsplit_runtime::system::Level;
use netsplit_workloads::ConsistencyGuarantee;

use crate::config_types::drills::{BASICS, CLOCKS};

/// Returns the checker if it applies to `case`. These drills have no restarts, in which a node may forget a peer's value.
pub(super) fn checker(case: &Case, guarantee: ConsistencyGuarantee) -> Option<Box<dyn Checker>> {
    if guarantee.level != Level::Eventual || ![BASICS.name, CLOCKS.name].contains(&&*case.nemesis) {
        return None;
    }
    Some(Box::new(ObservedUpdates { settled_from: guarantee.settled_from }))
}

struct ObservedUpdates {
    settled_from: u64,
}

impl Checker for ObservedUpdates {
    fn name(&self) -> &'static str {
        "writes-follow-reads"
    }

    fn check(&self, history: &History) -> Verdict {
        let operations = match history.operations() {
            Ok(operations) => operations,
            Err(error) => return error.into(),
        };

        // Another checker compares the nodes, so one final read of each key suffices.
        let mut checked_keys = BTreeSet::new();
        let violation = operations
            .iter()
            .filter(|read| read.index() >= self.settled_from && read.is_ok())
            .filter(|read| read.f() == "read" && checked_keys.insert(read.key()))
            .find_map(|final_read| find_lost_update(&operations, final_read));
        violation.map_or(Verdict::VALID, |evidence| Verdict::Invalid(vec![evidence]))
    }
}

/// Finds an acknowledged update at a node that had already returned the final value.
fn find_lost_update(operations: &[Operation<'_>], final_read: &Operation<'_>) -> Option<Evidence> {
    let old_value = final_read.response()?;
    let key = final_read.key();
    let accesses = || operations.iter().filter(|operation| operation.key() == key);

    let mut updates = accesses().filter(|update| {
        let value = update.argument();
        update.f() == "write" && update.outcome() == Outcome::Ok(value) && precedes(update, final_read)
    });
    let (read, update) = updates.find_map(|update| {
        let mut reads = accesses().filter(|read| read.f() == "read" && read.outcome() == Outcome::Ok(old_value));
        let read = reads.find(|read| read.invocation().node == update.invocation().node && precedes(read, update))?;
        Some((read, update))
    })?;

    Some(Evidence {
        anomaly: "lost-write".into(),
        summary: format!(
            "{} returned {old_value} (#{}) and then acknowledged an update to {} (#{}), but the older value won (#{})",
            update.invocation().node?,
            read.index(),
            update.argument(),
            update.index(),
            final_read.index()
        ),
        operations: vec![read.index(), update.index(), final_read.index()],
        culprit: Some(final_read.index()),
        key: key.as_text().unwrap_or_default().to_owned(),
        ..Evidence::default()
    })
}

fn precedes(first: &Operation<'_>, second: &Operation<'_>) -> bool {
    first.completion().is_some_and(|completion| completion.index < second.index())
}

#[cfg(test)]
mod tests {
    use netsplit_checker::{Actor, Event, Kind};

    use super::*;

    #[test]
    fn only_an_acknowledged_update_after_a_read_at_its_node_must_win() {
        for (reader, update_outcome, final_value, is_invalid) in [
            ("n1", Kind::Ok, "old", true),
            ("n1", Kind::Ok, "new", false),
            ("n1", Kind::Info, "old", false),
            ("n2", Kind::Ok, "old", false),
        ] {
            let operations = [
                (reader, "read", Kind::Ok, "old"),
                ("n1", "write", update_outcome, "new"),
                ("n3", "read", Kind::Ok, final_value),
            ];
            let mut history = History::default();
            for ((node, function, outcome, value), process) in operations.into_iter().zip(0..) {
                for kind in [Kind::Invoke, outcome] {
                    history.push(Event {
                        index: history.len() as u64,
                        node: Some(node),
                        key: &"link".into(),
                        value: &value.into(),
                        ..Event::new(Actor::Process(process), kind, function)
                    });
                }
            }

            let verdict = ObservedUpdates { settled_from: 4 }.check(&history);
            assert_eq!(verdict.is_invalid(), is_invalid, "{operations:?}");
        }
    }
}
