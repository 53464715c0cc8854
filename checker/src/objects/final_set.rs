//! Checks a set using only its final read, like Jepsen's `set` checker. The final read must contain every element
//! acknowledged before it, and no element that was never added. Earlier reads are ignored.
//!
//! This checker is stricter than Jepsen's in two ways. An element whose add definitely failed must be absent, and no
//! element may appear twice.

use std::collections::{BTreeMap, BTreeSet};

use crate::history::PairingError;
use crate::objects::set_full::{ElementOutcome, SetFull};
use crate::{Checker, History, Operation, Outcome, Value, Verdict};

/// A checker that examines the final read of each key. It accepts the same operations as [`SetFull`].
#[derive(Clone, Copy, Debug, Default)]
pub struct FinalSet;

/// Returns the history with only the last successful read of each key. Returns `None` if there is no such read at all,
/// or if a key with adds has none.
fn with_final_reads(history: &History) -> Result<Option<History>, PairingError> {
    let mut final_reads = BTreeMap::<&Value, Operation<'_>>::new();
    let mut keys_with_adds = BTreeSet::new();
    let mut dropped_events = BTreeSet::new();
    for operation in history.iter_operations()? {
        let key = operation.key();
        match operation.f() {
            "read" => {
                dropped_events.extend(operation.positions());
                let has_result = matches!(operation.outcome(), Outcome::Ok(response) if !response.is_nil());
                if has_result && final_reads.get(key).is_none_or(|read| read.completed_at() <= operation.completed_at())
                {
                    final_reads.insert(key, operation);
                }
            }
            "add" => drop(keys_with_adds.insert(key)),
            _ => {}
        }
    }
    if final_reads.is_empty() || keys_with_adds.iter().any(|key| !final_reads.contains_key(key)) {
        return Ok(None);
    }

    for position in final_reads.values().flat_map(Operation::positions) {
        dropped_events.remove(&position);
    }
    let kept_positions = (0..history.len()).filter(|position| !dropped_events.contains(position));
    Ok(Some(kept_positions.map(|position| history.event(position)).collect()))
}

impl Checker for FinalSet {
    fn name(&self) -> &'static str {
        "set"
    }

    fn check(&self, history: &History) -> Verdict {
        let Some(filtered_history) = try_verdict!(with_final_reads(history)) else {
            return Verdict::undecided("the set was never read");
        };
        let report = try_verdict!(SetFull::default().report(&filtered_history));
        let is_decided = |outcome| matches!(outcome, ElementOutcome::Stable | ElementOutcome::Failed);
        match report.verdict(false) {
            // The final read is empty, and no element was required to be present.
            Verdict::Unknown(_) if report.unreadable.is_empty() && report.counts.stable == 0 => {
                let has_decided_element = report.elements.iter().any(|element| is_decided(element.fate));
                Verdict::vacuous_if(!has_decided_element, "there was no element for the final read to check")
            }
            verdict => verdict,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::notation::check_and_summarize;

    fn check(lines: &str) -> String {
        check_and_summarize(&FinalSet, lines)
    }

    const ACKED_ADD: &str = "0 invoke add 7\n0 ok add 7\n";

    #[test]
    fn only_the_final_read_is_checked() {
        assert_eq!(check(&format!("{ACKED_ADD}1 invoke read\n1 ok read [7]")), "valid");
        assert_eq!(check(&format!("{ACKED_ADD}1 invoke read\n1 ok read [9]\n1 invoke read\n1 ok read [7]")), "valid");
        assert_eq!(check(&format!("{ACKED_ADD}1 invoke read\n1 ok read [7]\n1 invoke read\n1 ok read []")), "lost");
        assert_eq!(check(&format!("{ACKED_ADD}1 invoke read\n1 ok read [7 9]")), "phantom");
        // The final read is the last to complete, not the last to be invoked.
        assert_eq!(check(&format!("1 invoke read\n{ACKED_ADD}2 invoke read\n2 ok read []\n1 ok read [7]")), "valid");
    }

    #[test]
    fn allows_pending_adds_and_rejects_failed_adds() {
        let read_prefix = "1 invoke read\n1 ok read ";
        assert_eq!(check(&format!("0 invoke add 7\n0 info add 7\n{read_prefix}[7]")), "valid");
        assert_eq!(check(&format!("{ACKED_ADD}2 invoke add 8\n2 info add 8\n{read_prefix}[7]")), "valid");
        assert_eq!(check(&format!("0 invoke add 7\n0 fail add 7\n{read_prefix}[7]")), "failed-but-visible");
        assert_eq!(check(&format!("0 invoke add 7\n0 fail add 7\n{read_prefix}[]")), "valid");
        assert_eq!(check(&format!("{read_prefix}[]")), "vacuous");
    }

    #[test]
    fn is_inconclusive_without_a_successful_read() {
        assert_eq!(check(ACKED_ADD), "unknown");
        assert_eq!(check(&format!("{ACKED_ADD}1 invoke read\n1 fail read")), "unknown");
        assert_eq!(check("0 invoke add a=7\n0 ok add a=7\n1 invoke read b=nil\n1 ok read b=[]"), "unknown");
    }
}
