//! Checks a process name registry. While a registered process is alive, its name must resolve to that process and to no
//! other.
//!
//! A process registers once, on its own node, and dies with that node. If the registry uses consensus, only the
//! process's death releases the name.
//!
//! If both sides of a partition can assign a name, one of the two holders is stopped when the partition heals. In that
//! mode, only reads after the quiet period are checked. The name may be free if any of its holders could have died,
//! because that holder may have been the survivor.

use std::collections::BTreeMap;

use crate::collect_map::CollectMap;
use crate::finding::processes::NameAnomaly;
use crate::registers::monotonic::stop_positions_by_node;
use crate::{Checker, Evidence, History, Operation, Value, Verdict};

/// A checker for name registries, with one name per key. `claim` takes a process, and either returns that process or is
/// refused. `read` returns the process that holds the name, or nil.
#[derive(Clone, Copy, Debug, Default)]
pub struct NameRetention {
    /// The fault families that stop a node and kill its processes.
    pub deadly: &'static [&'static str],
    /// The history index at which the quiet period ended. Set this only if two processes can get the same name and the
    /// system later stops one of them.
    pub settled_from: Option<u64>,
}

/// A process that holds a name, or may hold it.
struct Holder<'h> {
    process: &'h Value,
    claim: Operation<'h>,
    /// The first operation that confirmed that this process holds the name, if any.
    confirmed_by: Option<Operation<'h>>,
    /// The history position at which the process's node was first stopped after the claim was invoked.
    stopped_at: Option<usize>,
}

impl Holder<'_> {
    fn is_alive_at(&self, position: Option<usize>) -> bool {
        self.stopped_at.is_none_or(|stopped_at| position < Some(stopped_at))
    }

    fn was_confirmed_before(&self, later: &Operation<'_>) -> bool {
        self.confirmed_by.is_some_and(|confirmation| confirmation.precedes(later))
    }
}

/// Returns the holder that a successful claim or read reported. Refusals are ignored, because the holder that they
/// report may be out of date.
pub(super) fn reported_holder<'h>(operation: &Operation<'h>) -> Option<&'h Value> {
    operation.accepted_response().filter(|_| matches!(operation.f(), "claim" | "read"))
}

/// Returns every process that may have acquired the name in `operations`, in claim order.
fn possible_holders<'h>(operations: &[Operation<'h>], stops_by_node: &BTreeMap<&str, Vec<usize>>) -> Vec<Holder<'h>> {
    let mut confirmations: BTreeMap<&Value, Operation<'h>> = BTreeMap::new();
    for operation in operations {
        if let Some(process) = reported_holder(operation) {
            let earliest_confirmation = confirmations.entry(process).or_insert(*operation);
            if operation.completed_at() < earliest_confirmation.completed_at() {
                *earliest_confirmation = *operation;
            }
        }
    }
    let claims = operations.iter().filter(|operation| operation.f() == "claim" && !operation.had_no_effect());
    let to_holder = |claim: &Operation<'h>| {
        let process = claim.argument();
        let stopped_at =
            stops_by_node.get(claim.node()).into_iter().flatten().find(|stop| **stop > claim.invoked_at()).copied();
        Holder { process, claim: *claim, confirmed_by: confirmations.get(process).copied(), stopped_at }
    };
    claims.map(to_holder).collect()
}

/// Finds a response that reports a different holder, or no holder, while the confirmed holder is definitely alive.
fn find_lost_or_stolen_name(operations: &[Operation<'_>], holders: &[Holder<'_>]) -> Option<Evidence> {
    holders.iter().find_map(|holder| {
        let start_position = operations.partition_point(|operation| operation.invoked_at() < holder.claim.invoked_at());
        let is_holder_alive = |later_op: &&Operation<'_>| holder.is_alive_at(Some(later_op.invoked_at()));
        let later_op = operations[start_position..].iter().take_while(is_holder_alive).find(|later_op| {
            let is_other_holder = reported_holder(later_op).is_some_and(|reported| reported != holder.process);
            is_other_holder && holder.was_confirmed_before(later_op) && holder.is_alive_at(later_op.completed_at())
        })?;
        let anomaly = if reported_holder(later_op) == Some(&Value::Nil) { "lost-name" } else { "taken-name" };
        Some(build_evidence(anomaly, holder, later_op, "the holder's node was not stopped in between"))
    })
}

/// Finds a read after the quiet period that reports a dead process, or that reports no holder although one must have
/// survived.
fn find_final_read_violation(reads: &[Operation<'_>], holders: &[Holder<'_>]) -> Option<Evidence> {
    reads.iter().find_map(|read| {
        let process = reported_holder(read)?;
        if process.is_nil() {
            let all_alive = holders.iter().all(|holder| holder.is_alive_at(read.completed_at()));
            let holder = holders.iter().find(|holder| all_alive && holder.was_confirmed_before(read))?;
            return Some(build_evidence(
                "lost-name",
                holder,
                read,
                "no node with a holder of the name was stopped in between",
            ));
        }
        let dead_holder = holders.iter().find(|holder| {
            let died_before_read = holder.stopped_at.is_some_and(|stopped| stopped < read.invoked_at());
            let held_name =
                holder.confirmed_by.is_some_and(|confirmation| confirmation.completed_at() < holder.stopped_at);
            holder.process == process && died_before_read && held_name
        })?;
        Some(build_evidence(
            "dead-holder",
            dead_holder,
            read,
            "the holder's node was then stopped, which killed the holder",
        ))
    })
}

fn build_evidence(anomaly_name: &str, holder: &Holder<'_>, later_op: &Operation<'_>, middle_step: &str) -> Evidence {
    let (process, name) = (holder.process, later_op.key());
    let (first_index, last_index) =
        (holder.confirmed_by.map_or(holder.claim.index(), |confirmation| confirmation.index()), later_op.index());
    let reported_process = reported_holder(later_op).cloned().unwrap_or_default();
    let result_text =
        if reported_process.is_nil() { "found no holder".to_owned() } else { format!("returned {reported_process}") };
    let node = holder.claim.invocation().node.unwrap_or("a node");
    let anomaly = if reported_process == *process {
        NameAnomaly::DeadHolder {
            process: reported_process,
            node: node.to_owned(),
            observed_by: first_index,
            read: last_index,
        }
    } else {
        NameAnomaly::Lost {
            process: process.clone(),
            observed_by: first_index,
            later_op: last_index,
            returned_holder: reported_process,
        }
    };
    let evidence = Evidence {
        steps: vec![
            format!("#{first_index}: {process} on {node} holds {name}"),
            middle_step.to_owned(),
            format!("#{last_index} {result_text}"),
        ],
        ..Evidence::new(anomaly_name, name, [first_index, last_index])
    };
    evidence.with_anomaly(anomaly)
}

impl Checker for NameRetention {
    fn name(&self) -> &'static str {
        "kept-names"
    }

    fn check(&self, history: &History) -> Verdict {
        let operations = try_verdict!(history.operations());
        let stops_by_node = stop_positions_by_node(history, self.deadly, &operations);
        let ops_by_name = operations.iter().map(|operation| (operation.key(), *operation)).collect_groups();
        let (mut violations, mut any_name_checked) = (Vec::new(), false);
        for operations in ops_by_name.values() {
            let holders = possible_holders(operations, &stops_by_node);
            let first_checked_position = operations.partition_point(|op| Some(op.index()) < self.settled_from);
            let checked_ops = &operations[first_checked_position..];
            any_name_checked |=
                holders.iter().any(|holder| checked_ops.iter().any(|later| holder.was_confirmed_before(later)));
            violations.extend(match self.settled_from {
                Some(_) => find_final_read_violation(checked_ops, &holders),
                None => find_lost_or_stolen_name(operations, &holders),
            });
        }
        let pass = Verdict::vacuous_if(!any_name_checked, "no name was looked up after a process had registered it");
        Verdict::from_violations(violations, None, || pass)
    }
}

#[cfg(test)]
mod tests {
    use super::NameRetention;
    use crate::history::notation::check_and_summarize;

    const CLAIM: &str = "0@n1 invoke claim x=a\n0@n1 ok claim x=a\n";
    const CRASH: &str = "~@n1 info crash n1\n";
    const READ_NO_HOLDER: &str = "1@n2 invoke read x=nil\n1@n2 ok read x=nil\n";

    fn check(settled_from: Option<u64>, lines: &[&str]) -> String {
        check_and_summarize(&NameRetention { deadly: &["crash"], settled_from }, &lines.concat())
    }

    #[test]
    fn a_holder_keeps_its_name_until_its_node_stops() {
        let rival_claim = "1@n2 invoke claim x=b\n1@n2 ok claim x=b\n";
        assert_eq!(check(None, &[CLAIM, READ_NO_HOLDER]), "lost-name");
        assert_eq!(check(None, &[CLAIM, rival_claim]), "taken-name");
        assert_eq!(check(None, &[CLAIM, READ_NO_HOLDER.replace("ok read x=nil", "ok read x=a").as_str()]), "valid");
        for later in [READ_NO_HOLDER, rival_claim] {
            assert_eq!(check(None, &[CLAIM, CRASH, later]), "valid");
            assert_eq!(
                check(None, &[CRASH, CLAIM, later]),
                check(None, &[CLAIM, later]),
                "the process registered afterward"
            );
            let (invocation, completion) = later.split_once('\n').unwrap();
            assert_eq!(
                check(None, &[CLAIM, invocation, "\n", CRASH, completion]),
                "valid",
                "the process may have died before the response"
            );
            assert_eq!(check(None, &[invocation, "\n", CLAIM, completion]), "vacuous", "the response may be older");
        }
    }

    #[test]
    fn an_unacknowledged_claim_counts_once_it_is_observed() {
        let timed_out_claim = "0@n1 invoke claim x=a\n0@n1 info claim x=a\n";
        assert_eq!(check(None, &[timed_out_claim, READ_NO_HOLDER]), "vacuous");
        assert_eq!(
            check(
                None,
                &[timed_out_claim, READ_NO_HOLDER.replace("ok read x=nil", "ok read x=a").as_str(), READ_NO_HOLDER]
            ),
            "lost-name"
        );
    }

    #[test]
    fn one_of_several_holders_survives_unless_any_could_have_died() {
        let rival_claim = "1@n2 invoke claim x=b\n1@n2 ok claim x=b\n";
        let read_returning = |process: &str| READ_NO_HOLDER.replace("ok read x=nil", &format!("ok read x={process}"));
        assert_eq!(check(Some(4), &[CLAIM, rival_claim, &read_returning("b")]), "valid");
        assert_eq!(check(Some(4), &[CLAIM, rival_claim, READ_NO_HOLDER]), "lost-name");
        assert_eq!(
            check(Some(5), &[CLAIM, rival_claim, CRASH, READ_NO_HOLDER]),
            "valid",
            "b was stopped because of a, which died"
        );
        assert_eq!(check(Some(5), &[CRASH, CLAIM, rival_claim, READ_NO_HOLDER]), "lost-name");
        assert_eq!(
            check(Some(6), &[CLAIM, rival_claim, READ_NO_HOLDER, &read_returning("a")]),
            "valid",
            "earlier reads may be stale"
        );
        assert_eq!(check(Some(5), &[CLAIM, rival_claim, CRASH, &read_returning("a")]), "dead-holder");
    }
}
