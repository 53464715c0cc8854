//! Checks singleton processes. After the quiet period, each process must run on exactly one node, and all nodes must
//! agree on its location.
//!
//! A cluster that restarts the processes of an unreachable node elsewhere runs some of them twice during a partition.
//! That is only a violation if it continues after the partition heals, so only lookups invoked after the quiet period
//! are checked.

use std::collections::BTreeMap;

use crate::finding::processes::PlacementAnomaly;
use crate::finding::{Finding, append_findings};
use crate::history::Operation;
use crate::{Checker, Evidence, History, Outcome, Value, Verdict};

/// A checker for singleton processes, with one process per key. `start` starts the process, and `where` returns the
/// list of nodes that run it.
#[derive(Clone, Copy, Debug, Default)]
pub struct RunsOnce {
    /// The history index at which the quiet period ended. Only lookups from this index on are checked.
    pub settled_from: u64,
}

impl RunsOnce {
    /// Checks one lookup. For a violation, returns the anomaly's name, its details, and the index of the conflicting
    /// operation, if any.
    fn check_lookup<'h>(
        lookup_index: u64,
        nodes: &[Value],
        start_op: Option<&Operation<'h>>,
        first_lookup: Option<&(Operation<'h>, &[Value])>,
    ) -> Option<(&'static str, PlacementAnomaly, Option<u64>)> {
        match (nodes, start_op, first_lookup) {
            ([], Some(start), _) => Some((
                "not-running",
                PlacementAnomaly::NotRunning { start: start.index(), lookup: lookup_index },
                Some(start.index()),
            )),
            ([_], _, Some((other_lookup, other_nodes))) if *other_nodes != nodes => {
                let lookups = [(other_lookup.index(), other_nodes.to_vec()), (lookup_index, nodes.to_vec())];
                Some(("divergence", PlacementAnomaly::LookupsDisagree(lookups), Some(other_lookup.index())))
            }
            ([] | [_], ..) => None,
            _ => {
                Some(("runs-twice", PlacementAnomaly::RunsTwice { lookup: lookup_index, nodes: nodes.to_vec() }, None))
            }
        }
    }
}

impl Checker for RunsOnce {
    fn name(&self) -> &'static str {
        "runs-once"
    }

    fn check(&self, history: &History) -> Verdict {
        self.check_with_findings(history, &mut Vec::new())
    }

    fn check_with_findings(&self, history: &History, findings: &mut Vec<Finding>) -> Verdict {
        let operations = try_verdict!(history.operations());
        let (mut violations, mut decode_error) = (Vec::new(), None);
        let mut starts: BTreeMap<&Value, Operation<'_>> = BTreeMap::new();
        let mut first_lookups: BTreeMap<&Value, (Operation<'_>, &[Value])> = BTreeMap::new();
        for operation in &operations {
            let (key, Outcome::Ok(response)) = (&operation.invocation.key, operation.outcome()) else { continue };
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
            let earlier_start = starts.get(key).filter(|start| start.completed_at < Some(operation.invoked_at));
            if let Some(violation) =
                RunsOnce::check_lookup(operation.index(), nodes, earlier_start, first_lookups.get(key))
            {
                violations.push(build_finding(operation, violation));
            }
            first_lookups.entry(key).or_insert((*operation, nodes));
        }
        Verdict::from_violations(append_findings(violations, findings), decode_error, || {
            if first_lookups.is_empty() {
                Verdict::vacuous("no process was located after the settle time")
            } else {
                Verdict::VALID
            }
        })
    }
}

fn build_finding(
    lookup: &Operation<'_>,
    (anomaly_name, anomaly, conflicting_op): (&str, PlacementAnomaly, Option<u64>),
) -> Finding {
    let (index, process) = (lookup.index(), &lookup.invocation.key);
    let evidence = Evidence {
        anomaly: anomaly_name.to_owned(),
        operations: conflicting_op.into_iter().chain([index]).collect(),
        culprit: Some(index),
        key: process.to_key_string(),
        ..Evidence::default()
    };
    Finding::new(Box::new(anomaly), evidence)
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
