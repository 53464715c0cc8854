//! Shrinking passes that remove or permute nodes.
//!
//! Removing a node also removes its links, its role in every fault, and the requests that are sent to it.

use std::collections::BTreeMap;

use netsplit_nemesis::{Fault, Step, Target};
use serde_json::Value;

use super::Search;
use super::ddmin::ddmin;
use crate::plan::Plan;
use crate::simulate::SimulationError;

/// The minimum cluster size for systems that use quorums. With fewer than three nodes, a quorum includes every node,
/// which changes the system's behavior. Systems that are backed by Redis have no quorums.
const MIN_NODES_WITH_QUORUMS: usize = 3;

/// Tries to remove each node, from last to first. The node's requests are dropped, or sent to another node if the
/// failure needs them.
pub fn drop_nodes(search: &mut Search<'_>) -> Result<(), SimulationError> {
    loop {
        let plan = search.plan().clone();
        let min_nodes = if search.trial.case.system.redis.is_some() { 1 } else { MIN_NODES_WITH_QUORUMS };
        if plan.nodes.len() <= min_nodes {
            return Ok(());
        }
        let candidates = plan
            .nodes
            .iter()
            .rev()
            .filter(|node| find_replacement(&plan, node).is_some())
            .flat_map(|node| vec![without_node(&plan, node), without_node_reassigning_requests(&plan, node)])
            .filter(|candidate| has_live_majority(candidate) || !has_live_majority(&plan));
        if search.try_candidates(candidates)?.is_none() {
            return Ok(());
        }
    }
}

/// Returns whether most nodes outlive the run. The loss of a majority is another cause than the loss of a minority.
fn has_live_majority(plan: &Plan) -> bool {
    2 * plan.dead.len() < plan.nodes.len()
}

/// Removes targets from faults that affect several hosts. For example, when all hosts crash, the crash of a single
/// worker may be enough to cause the failure.
pub fn remove_fault_targets(search: &mut Search<'_>) -> Result<(), SimulationError> {
    let removable_targets = |step: &Step| -> Vec<(u32, Target)> {
        let targets = step.fault.targets();
        targets.iter().filter(|_| targets.len() > 1).map(|target| (step.id, target.clone())).collect()
    };
    let without_targets = |plan: &Plan, removed_targets: &[(u32, Target)]| {
        let mut plan = plan.clone();
        for step in plan.schedule.iter_mut().filter(|step| removed_targets.iter().any(|(id, _)| *id == step.id)) {
            let remaining_targets =
                step.fault.targets().iter().filter(|target| !removed_targets.contains(&(step.id, (*target).clone())));
            step.fault = step.fault.with_targets(remaining_targets.cloned().collect());
        }
        plan.schedule.retain(|step| !step.fault.is_noop());
        plan
    };
    ddmin(search, |plan| plan.schedule.iter().flat_map(removable_targets).collect(), without_targets)
}

/// Returns the original node order and up to five permutations. For three nodes, the result contains every permutation.
pub fn node_permutations(nodes: &[String]) -> Vec<Vec<String>> {
    let rotations =
        |nodes: Vec<String>| (0..nodes.len().min(3)).map(move |offset| [&nodes[offset..], &nodes[..offset]].concat());
    let reversed_rotations = (nodes.len() > 2).then(|| rotations(nodes.iter().rev().cloned().collect()));
    rotations(nodes.to_vec()).chain(reversed_rotations.into_iter().flatten()).collect()
}

/// Returns a plan in which each node's faults and requests go to the node at the same index in `order`.
pub fn permute_nodes(plan: &Plan, order: &[String]) -> Plan {
    let rename_map: RenameMap<'_> = plan.nodes.iter().zip(order).collect();
    let mut permuted_plan = plan.clone();
    rename_in_requests(&mut permuted_plan, &rename_map);
    permuted_plan.schedule.iter_mut().for_each(|step| step.fault = rename_fault_nodes(&step.fault, &rename_map));
    permuted_plan
}

/// A map from old node names to new node names.
type RenameMap<'n> = BTreeMap<&'n String, &'n String>;

fn rename(name: &mut String, rename_map: &RenameMap<'_>) {
    if let Some(new_name) = rename_map.get(name).copied() {
        name.clone_from(new_name);
    }
}

/// Renames the nodes of the requests, and the keys that name a node. A ping counts only for the node that receives it.
fn rename_in_requests(plan: &mut Plan, rename_map: &RenameMap<'_>) {
    for planned in plan.scripts.iter_mut().flatten() {
        rename(&mut planned.node, rename_map);
    }
    let ops = plan
        .scripts
        .iter_mut()
        .flatten()
        .map(|planned| &mut planned.op)
        .chain(&mut plan.finale)
        .chain(&mut plan.quiet_phase);
    for key in ops.filter_map(|op| op.key.as_mut()) {
        rename(key, rename_map);
    }
}

fn rename_fault_nodes(fault: &Fault, rename_map: &RenameMap<'_>) -> Fault {
    fn rename_all(value: &mut Value, rename_map: &RenameMap<'_>) {
        match value {
            Value::String(name) => rename(name, rename_map),
            Value::Array(items) => items.iter_mut().for_each(|item| rename_all(item, rename_map)),
            Value::Object(fields) => fields.values_mut().for_each(|field| rename_all(field, rename_map)),
            _ => {}
        }
    }
    let mut value = serde_json::to_value(fault).expect("faults serialize to JSON");
    rename_all(&mut value, rename_map);
    serde_json::from_value(value).expect("only node names changed")
}

/// Returns the plan without `node` and without the requests that are sent to it.
fn without_node(plan: &Plan, node: &str) -> Plan {
    let mut plan = plan.clone();
    plan.nodes.retain(|name| name != node);
    plan.finale_nodes.retain(|name| name != node);
    plan.dead.retain(|name| name != node);
    plan.latencies.retain(|link| link.a != node && link.b != node);
    plan.syncs_ms.remove(node);
    plan.schedule = plan.schedule.iter().filter_map(|step| remove_node_from_step(step, node)).collect();
    plan.scripts.iter_mut().for_each(|script| script.retain(|planned| planned.node != node));
    plan
}

/// Returns a node that can take over from `node`. In an application, only another replica of the same service can.
fn find_replacement<'p>(plan: &'p Plan, node: &str) -> Option<&'p String> {
    plan.nodes.iter().find(|other| *other != node && plan.deployment.are_interchangeable(node, other))
}

/// Returns the plan without `node`, with its requests sent to another node.
fn without_node_reassigning_requests(plan: &Plan, node: &str) -> Plan {
    let replacement_node = find_replacement(plan, node).expect("only replaceable nodes are removed").clone();
    let mut plan = plan.clone();
    rename_in_requests(&mut plan, &RenameMap::from([(&node.to_owned(), &replacement_node)]));
    let has_final_reads = plan.finale_nodes.iter().any(|name| name == node);
    if has_final_reads && !plan.finale_nodes.contains(&replacement_node) {
        plan.finale_nodes.push(replacement_node);
    }
    without_node(&plan, node)
}

/// Returns the step without `node`, or `None` if the fault no longer affects any host. The fault is edited as JSON, so
/// a new kind of fault needs no code here unless it lists hosts in pairs.
fn remove_node_from_step(step: &Step, node: &str) -> Option<Step> {
    let mut fault = step.fault.clone();
    if let Fault::CutLinks { links, .. } = &mut fault {
        links.retain(|(from, to)| from != node && to != node);
    }
    let fault = serde_json::to_value(&fault).expect("faults serialize to JSON");
    let fault: Fault = serde_json::from_value(remove_node_from_json(fault, node)?).ok()?;
    (!fault.is_noop()).then_some(Step { fault, ..step.clone() })
}

/// Removes `node` from a JSON value. Returns `None` if the value is the node's name, an array that becomes empty, or an
/// object with a field that is removed entirely.
fn remove_node_from_json(value: Value, node: &str) -> Option<Value> {
    match value {
        Value::String(name) if name == node => None,
        Value::Array(items) => {
            let remaining_entries: Vec<Value> =
                items.into_iter().filter_map(|item| remove_node_from_json(item, node)).collect();
            (!remaining_entries.is_empty()).then_some(Value::Array(remaining_entries))
        }
        Value::Object(fields) => {
            fields.into_iter().map(|(name, value)| Some((name, remove_node_from_json(value, node)?))).collect()
        }
        other => Some(other),
    }
}

#[cfg(test)]
mod tests {
    use netsplit_nemesis::CutKind;

    use super::*;

    fn step_with_fault(fault: Fault) -> Step {
        Step { id: 1, at_ms: 0, lasts_ms: 10, mid_sync: false, fault }
    }

    fn partition_step(sides: &[&[&str]]) -> Step {
        let sides = sides.iter().map(|side| side.iter().map(|&host| host.to_owned()).collect()).collect();
        step_with_fault(Fault::Cut { kind: CutKind::Drop, sides })
    }

    #[test]
    fn permutes_nodes_and_leaves_other_hosts_unchanged() {
        let nodes = ["n1", "n2", "n3"].map(str::to_owned);
        let permutations = node_permutations(&nodes);
        assert_eq!(
            (&permutations[0][..], permutations.iter().collect::<std::collections::BTreeSet<_>>().len()),
            (&nodes[..], 6)
        );
        let renamed_fault = rename_fault_nodes(
            &partition_step(&[&["n1", "clients"], &["n3"]]).fault,
            &nodes.iter().zip(&permutations[1]).collect(),
        );
        assert_eq!(renamed_fault, partition_step(&[&["n2", "clients"], &["n1"]]).fault);
    }

    #[test]
    fn removes_a_node_from_a_fault_and_drops_empty_faults() {
        assert_eq!(
            remove_node_from_step(&partition_step(&[&["n1", "n2"], &["n3"]]), "n2"),
            Some(partition_step(&[&["n1"], &["n3"]]))
        );
        assert_eq!(remove_node_from_step(&partition_step(&[&["n1", "n2"], &["n3"]]), "n3"), None);
        assert_eq!(
            remove_node_from_step(&partition_step(&[&["n1"], &["n2"], &["n3"]]), "n3"),
            Some(partition_step(&[&["n1"], &["n2"]]))
        );
        let pairs = |pairs: &[(&str, &str)]| {
            let links = pairs.iter().map(|(from, to)| ((*from).to_owned(), (*to).to_owned())).collect();
            step_with_fault(Fault::CutLinks { kind: CutKind::Drop, links })
        };
        let all_links_step = pairs(&[("n1", "n2"), ("n2", "n3"), ("n1", "n3")]);
        assert_eq!(
            remove_node_from_step(&all_links_step, "n2"),
            Some(pairs(&[("n1", "n3")])),
            "links to a removed node are dropped"
        );
        assert_eq!(remove_node_from_step(&pairs(&[("n1", "n2")]), "n2"), None);
        let crash_step = step_with_fault(Fault::Crash { hosts: vec![Target::Host("n1".into())] });
        assert_eq!(remove_node_from_step(&crash_step, "n1"), None);
        assert_eq!(remove_node_from_step(&crash_step, "n2"), Some(crash_step));
    }
}
