//! Applies the faults, the operations and the seed of a stored plan to another version of its config.

use std::collections::BTreeSet;
use std::time::Duration;

use netsplit_core::judge::signature::Signature;
use netsplit_core::plan::case::Case;
use netsplit_core::plan::{BadConfig, Config, Plan};
use netsplit_core::recording::action_record::PlannedAction;
use netsplit_core::registry::Registry;
use netsplit_core::untrusted::sanitize;
use netsplit_nemesis::class::FaultClass;
use netsplit_nemesis::family::Family;
use netsplit_workloads::Op;

use crate::config_types::{ProgramCluster, ProgramConfig};
use crate::diagnosis::checks::is_reported_as;

/// Returns the number of client-facing nodes. A shrunk plan keeps its own number unless the config has changed it.
fn node_count(plan: &Plan, current: &ProgramCluster) -> usize {
    match plan.program_config() {
        Some(stored) if stored.nodes == current.nodes && current.has_command_nodes() => {
            plan.deployment.count_scalable_nodes(&plan.nodes).max(1)
        }
        _ => current.default_node_count(),
    }
}

/// Fails if the scenario needs a service, an action or a rule that `current` does not have.
pub(super) fn check_names(plan: &Plan, signature: Option<&Signature>, current: &ProgramCluster) -> Result<(), String> {
    let missing = |noun: &str, name: &str| Err(format!("the {noun} `{}` no longer exists", sanitize(name, 200)));
    let nodes = current.node_names(node_count(plan, current));
    let operations = || plan.scripts.iter().flatten();
    let fault_targets = plan.schedule.iter().flat_map(|step| step.fault.resolve_targets(None));
    let mut used_nodes = operations().map(|planned| planned.node.clone()).chain(fault_targets);
    if let Some(node) = used_nodes.find(|node| plan.nodes.contains(node) && !nodes.contains(node)) {
        return missing("service or node", &node);
    }
    let mut actions = operations().map(|planned| &planned.op.f).filter(|_| plan.runs_actions());
    if let Some(action) = actions.find(|name| !current.application.actions.contains_key(*name)) {
        return missing("action", action);
    }
    let Some(signature) = signature else { return Ok(()) };
    let find_rule = |cluster: &ProgramCluster| {
        let mut checks = cluster.application.checks();
        checks.find(|(kind, name, _)| is_reported_as(*kind, name, signature)).map(|(_, name, _)| name.to_owned())
    };
    match plan.program_config().and_then(find_rule) {
        Some(name) if find_rule(current).is_none() => {
            Err(format!("the rule \"{}\" (`{}`) no longer exists", sanitize(&name, 200), signature.anomaly))
        }
        _ => Ok(()),
    }
}

/// Fails if a storage fault of the scenario no longer reaches a volume, because the volume is now shared.
pub(super) fn check_storage(plan: &Plan, current: &ProgramCluster) -> Result<(), String> {
    let faults = plan.schedule.iter().map(|step| &step.fault);
    let storage_faults = faults.filter(|fault| {
        matches!(fault.class(), FaultClass::PowerOff | FaultClass::Disk) || fault.family() == Family::Amnesia.name()
    });
    for node in storage_faults.flat_map(|fault| fault.resolve_targets(None)) {
        let stored = plan.program_config().and_then(|stored| stored.service_definition(&node));
        let Some((old, new)) = stored.zip(current.service_definition(&node)) else { continue };
        if let Some(path) = new.shared_volumes.keys().find(|path| !old.shared_volumes.contains_key(*path)) {
            let (path, node) = (sanitize(path, 200), sanitize(&node, 200));
            return Err(format!("`{node}` now shares the volume at {path}, so a storage fault may not reach it"));
        }
    }
    Ok(())
}

/// Returns the scenario of `stored` for the config in `registry`.
pub(super) fn apply(stored: &Plan, registry: &Registry) -> Result<Case, BadConfig> {
    let (old, new) = stored.program_config().zip(registry.program_config()).expect("both sides have a config");
    let logins = planned_actions(stored).map(|action| action.client as usize);
    let config = Config {
        system: stored.system.clone(),
        model: stored.model,
        workload: stored.workload.clone(),
        nemesis: "none".into(),
        nodes: node_count(stored, new),
        clients: logins.fold(stored.scripts.len(), usize::max).max(1),
        time_limit: Duration::from_secs(1),
        ..Config::default()
    };
    let fresh = Case::generate(stored.seed, &config, registry)?.plan;
    let mut plan = Plan { deployment: fresh.deployment.clone(), ..stored.clone() };
    if old.all_nodes() != new.all_nodes() {
        adopt_nodes(&mut plan, &fresh);
    }
    if old.application.local_network != new.application.local_network {
        plan.latencies.clone_from(&fresh.latencies);
    }
    if old.quiet != new.quiet {
        plan.quiet_ms = fresh.quiet_ms;
        plan.recovery_ms = fresh.recovery_ms;
    }
    if old.deadline != new.deadline {
        plan.deadline_ms = fresh.deadline_ms;
    }
    delay_main_phase(&mut plan, fresh.start_ms);
    if plan.runs_actions() {
        plan.retain_final_ops(|op| new.application.actions.contains_key(&op.f));
        let [before, after] = [&old.application, &new.application];
        if before.setup != after.setup || before.client_setup != after.client_setup {
            replace_setup(&mut plan, fresh.setup);
        }
        let scripted_ops = plan.scripts.iter_mut().flatten().map(|planned| &mut planned.op);
        let ops =
            plan.setup.iter_mut().chain(scripted_ops).chain(&mut plan.finale).chain(&mut plan.quiet_phase).collect();
        crate::application::actions::update_values(old, new, plan.seed, ops);
    }
    Case::from_plan(plan, registry)
}

fn planned_actions(plan: &Plan) -> impl Iterator<Item = PlannedAction> {
    plan.ops().filter_map(PlannedAction::from_op)
}

/// Adds and removes nodes. The links that remain keep their latencies.
fn adopt_nodes(plan: &mut Plan, fresh: &Plan) {
    let old_links = std::mem::replace(&mut plan.latencies, fresh.latencies.clone());
    for link in &mut plan.latencies {
        if let Some(old) = old_links.iter().find(|old| old.a == link.a && old.b == link.b) {
            link.ms = old.ms.clone();
        }
    }
    plan.nodes.clone_from(&fresh.nodes);
    plan.finale_nodes.retain(|node| fresh.nodes.contains(node));
    plan.syncs_ms.retain(|node, _| fresh.nodes.contains(node));
}

/// Moves the scenario so that it starts no earlier than `start_ms`, because the services may start more slowly now.
fn delay_main_phase(plan: &mut Plan, start_ms: u64) {
    let old_start_ms = plan.start_ms;
    let fault_times = plan.schedule.iter_mut().map(|step| &mut step.at_ms).filter(|time_ms| **time_ms >= old_start_ms);
    let operation_times = plan.scripts.iter_mut().flatten().map(|planned| &mut planned.at_ms);
    for time_ms in fault_times.chain(operation_times).chain([&mut plan.start_ms, &mut plan.length_ms]) {
        *time_ms = time_ms.saturating_add(start_ms.saturating_sub(old_start_ms));
    }
}

/// Installs new setup operations. Their numbers stay in order, and differ from those of the stored operations.
fn replace_setup(plan: &mut Plan, mut setup: Vec<Op>) {
    let used_numbers: BTreeSet<u32> = planned_actions(plan).map(|action| action.number).collect();
    if let Some((first, last)) = used_numbers.first().zip(used_numbers.last()) {
        for op in &mut setup {
            if let Some(action) = PlannedAction::from_op(op).filter(|action| action.number >= *first) {
                *op = PlannedAction { number: action.number.saturating_add(*last), ..action }
                    .to_op(&op.f, op.key.clone());
            }
        }
    }
    plan.setup = setup;
}
