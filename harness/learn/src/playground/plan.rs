//! Turns a scenario into the plan of each design.
//!
//! A step must never change an earlier event. The seed and the links are therefore fixed, and a fault that the student
//! has not ended lasts until every request has a result. Only then do the faults heal for the final reads.

use std::collections::BTreeSet;
use std::time::Duration;

use netsplit_nemesis::{CutKind, Delay, Fault, NONE, Skew, Target};
use netsplit_runtime::system::System;
use netsplit_workloads::{Op, PlannedOp};

use super::scenario::{PageState, SavedRun};
use super::step::{Action, HostFault, Step, WAIT_MS};
use super::{BadRequest, Playground, Result};
use crate::plan::case::Case;
use crate::plan::{Config, LinkLatency, MANUAL_NEMESIS, Plan};

pub(super) const SLOW_MS: u64 = 200;
pub(super) const SKEW_MS: i64 = 5000;

/// The time from the loss of a host until its replacement starts.
const REPLACEMENT_MS: u64 = 50;

/// Returns one case for each design. Their main phases end at the same time.
pub(super) fn cases(playground: &Playground, scenario: &PageState) -> Result<Vec<Case>> {
    let cases = scenario.systems.iter().map(|system| without_steps(playground, scenario, system));
    let cases: Vec<Case> = cases.collect::<Result<_, _>>()?;
    let Some(last_step) = scenario.steps.last() else { return Ok(cases) };
    let max_timeout_ms = cases.iter().map(|case| case.deadline_ms).max().unwrap_or_default();
    let length_ms = last_step.at_ms + max_timeout_ms + WAIT_MS;
    cases.iter().map(|case| case.with_plan(add_steps(case, scenario, length_ms)).map_err(BadRequest::new)).collect()
}

fn without_steps(playground: &Playground, scenario: &PageState, system: &System) -> Result<Case> {
    let slowest_ms = LinkLatency::default().most_ms;
    let config = Config {
        system: system.name.into(),
        workload: scenario.workload(playground)?.name.into(),
        nemesis: NONE.name.into(),
        nodes: scenario.node_count,
        clients: 1,
        time_limit: Duration::from_secs(1),
        rate: 1,
        latency: LinkLatency { least_ms: slowest_ms, most_ms: slowest_ms },
        ..Config::default()
    };
    let case = Case::generate(0, &config, &playground.registry).map_err(BadRequest::new)?;
    let plan = match &scenario.saved {
        Some(saved) => edit_saved_run(saved, &case),
        None => Plan {
            setup: Vec::new(),
            scripts: vec![Vec::new()],
            finale: Vec::new(),
            quiet_phase: Vec::new(),
            retries_requests: false,
            past_traffic: None,
            start_ms: 0,
            length_ms: scenario.start_ms() + WAIT_MS,
            ..case.plan.clone()
        },
    };
    case.with_plan(plan)
        .map_err(|error| BadRequest::new(format_args!("{} cannot repeat this run: {error}", system.name)))
}

/// Returns the saved plan without its removed steps, for the design of `generated`.
fn edit_saved_run(SavedRun { plan, removed }: &SavedRun, generated: &Case) -> Plan {
    let mut plan = plan.clone();
    let mut positions = 0..;
    let mut is_kept = || positions.next().is_some_and(|position| !removed.contains(&position));
    plan.schedule.retain(|_| is_kept());
    for script in &mut plan.scripts {
        script.retain(|_| is_kept());
    }
    // The playground shows every anomaly, and its verdict is about the design's own guarantee.
    plan.model = None;
    if plan.system == generated.system.name {
        return plan;
    }
    // Only one of the designs may have a Redis server.
    let hosts = generated.cluster().hosts_with_clients();
    let old_links = std::mem::take(&mut plan.latencies);
    for link in &generated.latencies {
        let is_same_link = |old: &&crate::plan::Latency| old.a == link.a && old.b == link.b;
        plan.latencies.push(old_links.iter().find(is_same_link).unwrap_or(link).clone());
    }
    plan.syncs_ms.retain(|host, _| hosts.contains(host));
    for step in &mut plan.schedule {
        let exists = |target: &&Target| !matches!(target, Target::Host(host) if !hosts.contains(host));
        step.fault = step.fault.with_targets(step.fault.targets().iter().filter(exists).cloned().collect());
        if let Fault::Cut { sides, .. } | Fault::Flap { sides, .. } = &mut step.fault {
            for side in &mut *sides {
                side.retain(|host| hosts.contains(host));
            }
            sides.retain(|side| !side.is_empty());
        }
    }
    plan.schedule.retain(|step| !step.fault.is_noop());
    Plan { system: generated.system.name.into(), ..plan }
}

fn add_steps(case: &Case, scenario: &PageState, length_ms: u64) -> Plan {
    let mut plan = Plan { length_ms, nemesis: MANUAL_NEMESIS.into(), ..case.plan.clone() };
    for step in &mut plan.schedule {
        step.lasts_ms = step.lasts_ms.min(case.length_ms.saturating_sub(step.at_ms)).max(1);
    }
    let hosts = case.cluster().hosts();
    let mut keys = BTreeSet::new();
    for (index, Step { at_ms, action }) in scenario.steps.iter().enumerate() {
        if let Action::Request { node, request } = action {
            let earlier_requests = scenario.steps[..index].iter().filter_map(|step| step.action.request());
            let earlier_uses = earlier_requests.filter(|earlier| request.repeats(earlier)).count();
            let request = PlannedOp { at_ms: *at_ms, node: node.clone(), op: request.to_op(node, earlier_uses) };
            keys.insert(request.op.key().to_owned());
            // The setup of a saved run is dealt out to its clients, so their number must not change.
            match plan.scripts.last_mut().filter(|script| scenario.saved.is_some() || script.is_empty()) {
                Some(script) => script.push(request),
                None => plan.scripts.push(vec![request]),
            }
        } else if let Some(fault) = to_fault(action, &hosts) {
            let end = scenario.steps[index + 1..].iter().find(|later| later.action.ends(action));
            let lasts_ms =
                if fault.is_operation() { REPLACEMENT_MS } else { end.map_or(length_ms, |end| end.at_ms) - at_ms };
            let id = plan.schedule.iter().map(|step| step.id + 1).max().unwrap_or_default();
            plan.schedule.push(netsplit_nemesis::Step { id, at_ms: *at_ms, lasts_ms, mid_sync: false, fault });
        }
    }
    for read in keys.iter().map(|key| Op::on(key, "read", &[])) {
        if !plan.finale.contains(&read) {
            plan.finale.push(read);
        }
    }
    plan
}

/// Returns the fault that an action starts, unless the design has none of its hosts.
fn to_fault(action: &Action, hosts: &[String]) -> Option<Fault> {
    match action {
        Action::Partition(side) => {
            let (inside, outside): (Vec<String>, Vec<String>) =
                hosts.iter().cloned().partition(|host| side.contains(host));
            let has_two_sides = !inside.is_empty() && !outside.is_empty();
            has_two_sides.then(|| Fault::Cut { kind: CutKind::Drop, sides: vec![inside, outside] })
        }
        Action::CutLink(ends) if ends.iter().all(|end| hosts.contains(end)) => {
            Some(Fault::CutLinks { kind: CutKind::Drop, links: vec![(ends.first()?.clone(), ends.last()?.clone())] })
        }
        Action::Fault { host, kind } if hosts.contains(host) => {
            let hosts = vec![Target::Host(host.clone())];
            Some(match kind {
                HostFault::Crash => Fault::Crash { hosts },
                HostFault::PowerOff => Fault::PowerLoss { hosts, torn_permille: 0 },
                HostFault::Replace => Fault::Replace { hosts },
                HostFault::Slow => Fault::Slow { hosts, delay: Delay::Constant(SLOW_MS) },
                HostFault::Skew => Fault::Skew { hosts, clock: Skew::Jump(SKEW_MS) },
            })
        }
        _ => None,
    }
}
