//! Checks monotonic reads of increasing values. The value on a node must never decrease, unless the node was stopped in
//! between.
//!
//! Each read is compared with the highest value that the same node returned for the key before the read was invoked. A
//! node without persistent storage starts over after a crash, so a fault in the `forgetful` families resets the
//! baseline for the nodes that it names.

use std::collections::{BTreeMap, BTreeSet};

use crate::collect_map::CollectMap;
use crate::finding::data::CounterAnomaly;
use crate::{Actor, Checker, Event, Evidence, History, Operation, Outcome, Value, Verdict};

/// A checker for monotonic reads. Reads must return integers.
#[derive(Clone, Copy, Debug, Default)]
pub struct Monotonic {
    /// The fault families that may make a node lose its state.
    pub forgetful: &'static [&'static str],
}

/// A successful read.
struct CompletedRead {
    invoked_at: usize,
    completed_at: usize,
    index: u64,
    value: i64,
}

/// Returns the history positions of the `forgetful` faults that stop `node`. A fault event matches if it is
/// attributed to the node, or if it has no node and its text names the node.
fn stop_positions(history: &History, forgetful: &[&str], node: &str) -> Vec<usize> {
    let stops_node = |event: &Event<'_>| {
        let text = event.value.as_text().unwrap_or_default();
        let mut names = text.split(|c: char| !c.is_alphanumeric() && c != '-');
        matches!(event.process, Actor::Other(_))
            && forgetful.contains(&event.f)
            && event.node.map_or_else(|| names.any(|name| name == node), |stopped| stopped == node)
    };
    history.events().enumerate().filter(|(_, event)| stops_node(event)).map(|(position, _)| position).collect()
}

/// Returns the positions of the stopping faults for every node that received one of the operations in `operations`.
pub(crate) fn stop_positions_by_node<'h>(
    history: &History,
    forgetful: &[&str],
    operations: &[Operation<'h>],
) -> BTreeMap<&'h str, Vec<usize>> {
    let nodes: BTreeSet<&str> = operations.iter().filter_map(|operation| operation.invocation().node).collect();
    nodes.into_iter().map(|node| (node, stop_positions(history, forgetful, node))).collect_map()
}

/// Returns the successful reads, grouped by node and key and sorted by completion.
fn group_reads<'h>(operations: &[Operation<'h>]) -> BTreeMap<(&'h str, &'h Value), Vec<CompletedRead>> {
    let mut groups: BTreeMap<_, Vec<CompletedRead>> = BTreeMap::new();
    for read in operations.iter().filter(|operation| operation.f() == "read") {
        if let (Outcome::Ok(Value::Int(value)), Some(node), Some(completed_at)) =
            (read.outcome(), read.invocation().node, read.completed_at())
        {
            let completed_read =
                CompletedRead { invoked_at: read.invoked_at(), completed_at, index: read.index(), value: *value };
            groups.entry((node, read.key())).or_default().push(completed_read);
        }
    }
    for group in groups.values_mut() {
        crate::sort::by_key(group, |group| group.completed_at);
    }
    groups
}

impl Checker for Monotonic {
    fn name(&self) -> &'static str {
        "monotonic"
    }

    fn check(&self, history: &History) -> Verdict {
        let operations = try_verdict!(history.operations());
        let (mut violations, mut any_compared) = (Vec::new(), false);
        for ((node, key), reads) in group_reads(&operations) {
            let stop_positions = stop_positions(history, self.forgetful, node);
            // A response may be in flight when its node stops, so any stop after the earlier read's invocation excuses
            // a decrease.
            let incarnation_at = |position: usize| stop_positions.partition_point(|&stop| stop < position);
            // For each period between two stops: the completion of each read, and the highest read up to that point.
            let mut maxima_by_incarnation: BTreeMap<usize, Vec<(usize, &CompletedRead)>> = BTreeMap::new();
            for read in &reads {
                let maxima = maxima_by_incarnation.entry(incarnation_at(read.invoked_at)).or_default();
                let higher_read =
                    maxima.last().map(|(_, highest)| *highest).filter(|highest| highest.value > read.value);
                maxima.push((read.completed_at, higher_read.unwrap_or(read)));
            }
            for read in &reads {
                let maxima =
                    maxima_by_incarnation.get(&incarnation_at(read.completed_at)).map_or(&[][..], Vec::as_slice);
                let earlier_read_count = maxima.partition_point(|(completed_at, _)| *completed_at < read.invoked_at);
                let Some((_, highest)) = maxima[..earlier_read_count].last() else { continue };
                any_compared = true;
                if read.value < highest.value {
                    violations.push(build_evidence(highest, read, node, key));
                }
            }
        }
        let pass =
            Verdict::vacuous_if(!any_compared, "no key was read twice from the same node without a restart in between");
        Verdict::from_violations(violations, None, || pass)
    }
}

fn build_evidence(earlier: &CompletedRead, read: &CompletedRead, node: &str, key: &Value) -> Evidence {
    let evidence = Evidence {
        legal: vec![format!("{} or more", earlier.value)],
        ..Evidence::new("went-back", key, [earlier.index, read.index])
    };
    let reads = [earlier, read].map(|read| (read.index, read.value));
    evidence.with_anomaly(CounterAnomaly::NonMonotonicRead { node: node.to_owned(), reads })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::notation::check_and_summarize;

    fn check(lines: &str) -> String {
        check_and_summarize(&Monotonic { forgetful: &["crash"] }, lines)
    }

    #[test]
    fn a_value_must_not_decrease_on_one_node() {
        let two_reads = "1@a invoke read x=nil\n1@a ok read x=2\n2@a invoke read x=nil\n2@a ok read x=";
        assert_eq!(check(&format!("{two_reads}2")), "valid");
        assert_eq!(check(&format!("{two_reads}3")), "valid");
        assert_eq!(check(&format!("{two_reads}1")), "went-back");
    }

    #[test]
    fn does_not_compare_across_nodes_keys_or_concurrent_reads() {
        let first_read = "1@a invoke read x=nil\n1@a ok read x=2\n";
        assert_eq!(check(&format!("{first_read}2@b invoke read x=nil\n2@b ok read x=1")), "vacuous");
        assert_eq!(check(&format!("{first_read}2@a invoke read y=nil\n2@a ok read y=1")), "vacuous");
        let concurrent_reads = "1@a invoke read x=nil\n2@a invoke read x=nil\n1@a ok read x=2\n2@a ok read x=1";
        assert_eq!(check(concurrent_reads), "vacuous");
    }

    #[test]
    fn only_a_crash_of_the_same_node_excuses_a_decrease() {
        let history_with_fault = |fault: &str| {
            format!("1@a invoke read x=nil\n1@a ok read x=2\n~ info {fault}\n1@a invoke read x=nil\n1@a ok read x=1")
        };
        assert_eq!(check(&history_with_fault("crash 0:a")), "vacuous");
        assert_eq!(check(&history_with_fault("crash 0:b")), "went-back");
        assert_eq!(check(&history_with_fault("partition 0:a")), "went-back");
        let other_node_crash =
            "1@a invoke read x=nil\n1@a ok read x=2\n~@b info crash 0:a\n1@a invoke read x=nil\n1@a ok read x=1";
        assert_eq!(check(other_node_crash), "went-back", "a record about b may reveal a");
        let crash_during_read =
            "1@a invoke read x=nil\n~ info crash 0:a\n1@a ok read x=2\n1@a invoke read x=nil\n1@a ok read x=1";
        assert_eq!(check(crash_during_read), "vacuous");
    }
}
