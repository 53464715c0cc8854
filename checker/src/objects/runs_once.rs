//! Checks singleton processes. After the quiet period, each process must run on exactly one node, and all nodes must
//! agree on its location.
//!
//! A cluster that restarts the processes of an unreachable node elsewhere runs some of them twice during a partition.
//! That is only a violation if it continues after the partition heals, so only lookups invoked after the quiet period
//! are checked.

use std::collections::BTreeMap;

use crate::finding::processes::PlacementAnomaly;
use crate::{Checker, Evidence, History, Operation, Outcome, Value, Verdict};

/// A checker for singleton processes, with one process per key. `start` starts the process, and `where` returns the
/// list of nodes that run it.
#[derive(Clone, Copy, Debug, Default)]
pub struct RunsOnce {
    /// The history index at which the quiet period ended. Only lookups from this index on are checked.
    pub settled_from: u64,
}

/// Checks one lookup, which returned `nodes`.
fn check_lookup(
    lookup: &Operation<'_>,
    nodes: &[Value],
    start_op: Option<&Operation<'_>>,
    first_lookup: Option<&(Operation<'_>, &[Value])>,
) -> Option<Evidence> {
    let index = lookup.index();
    let (anomaly_name, anomaly, operations) = match (nodes, start_op.map(Operation::index), first_lookup) {
        ([], Some(start), _) => {
            ("not-running", PlacementAnomaly::NotRunning { start, lookup: index }, vec![start, index])
        }
        ([_], _, Some((other_lookup, other_nodes))) if *other_nodes != nodes => {
            let lookups = [(other_lookup.index(), other_nodes.to_vec()), (index, nodes.to_vec())];
            ("divergence", PlacementAnomaly::LookupsDisagree(lookups), vec![other_lookup.index(), index])
        }
        ([] | [_], ..) => return None,
        _ => ("runs-twice", PlacementAnomaly::RunsTwice { lookup: index, nodes: nodes.to_vec() }, vec![index]),
    };
    Some(Evidence::new(anomaly_name, lookup.key(), operations).with_anomaly(anomaly))
}

impl Checker for RunsOnce {
    fn name(&self) -> &'static str {
        "runs-once"
    }

    fn check(&self, history: &History) -> Verdict {
        let operations = try_verdict!(history.operations());
        let (mut violations, mut decode_error) = (Vec::new(), None);
        let mut starts: BTreeMap<&Value, Operation<'_>> = BTreeMap::new();
        let mut first_lookups: BTreeMap<&Value, (Operation<'_>, &[Value])> = BTreeMap::new();
        for operation in &operations {
            let (key, Outcome::Ok(response)) = (operation.key(), operation.outcome()) else { continue };
            if operation.f() == "start" {
                starts.entry(key).or_insert(*operation);
            }
            if operation.f() != "where" || operation.index() < self.settled_from {
                continue;
            }
            let Some(nodes) = response.as_list() else {
                let reason = || format!("#{} returned {response}, which is not a list of nodes", operation.index());
                decode_error.get_or_insert_with(reason);
                continue;
            };
            let earlier_start = starts.get(key).filter(|start| start.precedes(operation));
            violations.extend(check_lookup(operation, nodes, earlier_start, first_lookups.get(key)));
            first_lookups.entry(key).or_insert((*operation, nodes));
        }
        let pass = Verdict::vacuous_if(first_lookups.is_empty(), "no process was located after the settle time");
        Verdict::from_violations(violations, decode_error, || pass)
    }
}

#[cfg(test)]
mod tests {
    use super::RunsOnce;
    use crate::history::notation::check_and_summarize;

    const ACKED_START: &str = "0 invoke start c=nil\n0 ok start c=nil\n";

    /// Returns the verdict for the history `prefix`, followed by one lookup for each node list in `node_lists`.
    fn check(prefix: &str, node_lists: &[&str]) -> String {
        let lookup_lines = |nodes: &&str| format!("1 invoke where c=nil\n1 ok where c=[{nodes}]\n");
        check_and_summarize(
            &RunsOnce { settled_from: 2 },
            &(prefix.to_owned() + &node_lists.iter().map(lookup_lines).collect::<String>()),
        )
    }

    #[test]
    fn all_lookups_find_the_process_on_one_node() {
        assert_eq!(check(ACKED_START, &["n1", "n1"]), "valid");
        assert_eq!(check(ACKED_START, &["n1 n2"]), "runs-twice");
        assert_eq!(check(ACKED_START, &["n1", "n2"]), "divergence");
    }

    #[test]
    fn only_a_started_process_must_be_running() {
        assert_eq!(check(ACKED_START, &[""]), "not-running");
        assert_eq!(check(&ACKED_START.replace(" ok ", " info "), &[""]), "valid");
        assert_eq!(
            check("1 invoke where c=nil\n0 invoke start c=nil\n0 ok start c=nil\n1 ok where c=[]", &[]),
            "vacuous"
        );
    }

    #[test]
    fn a_process_may_run_twice_before_settling() {
        let early_lookup = "1 invoke where c=nil\n1 ok where c=[n1 n2]\n";
        assert_eq!(check(early_lookup, &["n1"]), "valid");
        assert_eq!(check(early_lookup, &[]), "vacuous");
    }

    #[test]
    fn an_undecodable_lookup_does_not_hide_a_violation() {
        let undecodable_lookup = format!("{ACKED_START}1 invoke where c=nil\n1 ok where c=soon\n");
        assert_eq!(check(&undecodable_lookup, &["n1"]), "unknown");
        assert_eq!(check(&undecodable_lookup, &["n1 n2"]), "runs-twice");
    }
}
