//! Generates variations of a plan: the same faults and operations with slightly different timing, order or nodes.
//!
//! A bug depends on specific timing and a specific node. For example, a write is acknowledged, a partition starts, and
//! a client reads from the one node that missed the write. A service that becomes 50 ms slower misses that timing, and
//! a service that contacts its peers in a different order skips a different node.
//!
//! The plan is therefore run many times with different gaps between events, node roles, latencies and seeds. Every
//! variation stays within the limits of a generated plan.

use std::collections::BTreeMap;

use netsplit_nemesis::Step;
use netsplit_runtime::node::rng::labeled_rng;
use netsplit_workloads::Op;
use rand::RngExt;
use rand::seq::{IndexedRandom, SliceRandom};
use rand_chacha::ChaCha8Rng;
use serde_json::Value;

use crate::plan::case::Case;
use crate::plan::{Delay, Plan};
use crate::registry::Registry;

/// The maximum number of variations, used when runs are cheap.
const MAX_VARIATIONS: u64 = 60;

/// The minimum number of variations, regardless of the cost of a run.
const MIN_VARIATIONS: u64 = 12;

/// The budget for all variations together, measured in node ticks plus messages. It covers 60 typical runs (five nodes
/// for 30 s), which take about half a minute on one core.
const WORK_BUDGET: u64 = 3_000_000;

/// The delays that can be added to a gap between events, ranging from the cost of a log line to several round trips.
const EXTRA_DELAYS_MS: [u64; 7] = [5, 10, 25, 50, 100, 200, 400];

/// The step by which every third variation of a plan with actions delays the faults.
const FAULT_DELAY_STEP_MS: u64 = 500;

/// The maximum number of gaps between events to lengthen. A small plan has few gaps, and a large plan would otherwise
/// become very long.
const MAX_EXTENDED_GAPS: usize = 8;

/// The choices for the probability that a selected gap is lengthened. Some bugs need a slower plan, while others
/// disappear if the timing changes much.
const EXTEND_PROBABILITIES: [f64; 3] = [0.0, 0.2, 0.5];

/// The choices for the maximum jitter, in ticks, that moves each fault and operation earlier or later.
const JITTER_TICKS: [u64; 4] = [0, 1, 3, 10];

/// The choices for the latency of an unusually slow link, in ticks. Bugs in work that a service does after responding
/// are visible only while a message is in flight, and a slower service gives the message time to arrive.
const SLOW_LINK_TICKS: [u64; 3] = [4, 8, 16];

/// The approximate cost of a unit of work of real programs, relative to that of simulated nodes.
const PROGRAM_COST: u64 = 8;

/// Returns the number of variations that fit in `WORK_BUDGET` if each costs as much as `trial`.
pub(super) fn variation_count(trial: &crate::pipeline::Trial) -> u64 {
    let ticks = crate::plan::to_millis(trial.results.simulated) / trial.case.tick_ms;
    let work = ticks.saturating_mul(trial.case.nodes.len() as u64).saturating_add(trial.results.messages);
    affordable_runs(work.saturating_mul(if trial.case.settings().has_expensive_runs { PROGRAM_COST } else { 1 }))
}

fn affordable_runs(work_per_run: u64) -> u64 {
    (WORK_BUDGET / work_per_run.max(1)).clamp(MIN_VARIATIONS, MAX_VARIATIONS)
}

/// Returns variation `variation_number` of the plan. Number 0 is the unmodified plan. The result is the same on every
/// machine.
pub fn plan_variation(case: &Case, variation_number: u64) -> Plan {
    let mut plan = case.plan.clone();
    if variation_number == 0 {
        return plan;
    }
    if (variation_number <= 2 || variation_number.is_multiple_of(3)) && plan.runs_actions() && !plan.schedule.is_empty()
    {
        // Neither a slower action nor a longer timeout fixes a bug, so the faults come much later or last much longer.
        // Background work that starts a few seconds later is no fix either.
        let extra_ms = match variation_number {
            1 | 2 => crate::plan::to_millis(plan.deployment.waits(&plan).action),
            _ => (variation_number / 3).min(MAX_VARIATIONS) * FAULT_DELAY_STEP_MS,
        };
        for step in &mut plan.schedule {
            let time_ms = if variation_number == 2 { &mut step.lasts_ms } else { &mut step.at_ms };
            *time_ms = time_ms.saturating_add(extra_ms);
        }
        plan.length_ms += extra_ms;
        permute_nodes(&mut plan, &case.registry, variation_number);
        return plan;
    }
    let mut rng = labeled_rng(variation_number, "shift of a kept plan");
    permute_nodes(&mut plan, &case.registry, variation_number);
    add_jitter(&mut plan, &mut rng);
    extend_gaps(&mut plan, &mut rng);
    if rng.random_bool(0.5) {
        let (tick_ms, tolerates_slow_links) = (plan.tick_ms, tolerates_late_messages(case));
        for link in plan.latencies.iter_mut().filter(|link| link.ms.max() > 0 || !case.deployment.has_local_network()) {
            let is_slow = tolerates_slow_links && rng.random_bool(0.2);
            let ticks = if is_slow {
                *SLOW_LINK_TICKS.choose(&mut rng).expect("the list is not empty")
            } else {
                rng.random_range(1..=3)
            };
            link.ms = Delay::Fixed(tick_ms * ticks);
        }
    }
    if rng.random_bool(0.5) {
        plan.seed = plan.seed.wrapping_add(variation_number);
    }
    // Durability bugs appear only when a fault interrupts a sync, and the syncs may now happen at different times.
    if rng.random_bool(0.3) {
        let stops_processes = |step: &&mut Step| step.fault.stops_processes();
        plan.schedule.iter_mut().filter(stops_processes).for_each(|step| step.mid_sync = true);
    }
    plan
}

/// Returns `true` if the system still claims a guarantee when much slower links are added to the plan's faults.
fn tolerates_late_messages(case: &Case) -> bool {
    ["partition", "slow"].iter().any(|family| {
        let mut families = case.families();
        families.push(family);
        case.system.claim_under(&families).is_some()
    })
}

/// Maps each node to the node that takes its role in variation `variation_number`.
///
/// About half of the variations use the identity mapping. So do all plans whose operations mention node names, because
/// those operations refer to specific nodes, and all plans of an application, whose services are not interchangeable.
/// Only the nodes that serve clients exchange roles, because the other nodes run other programs.
pub(super) fn node_permutation(plan: &Plan, variation_number: u64) -> BTreeMap<String, String> {
    let mut rng = labeled_rng(variation_number, "names of a kept plan's nodes");
    let servers = plan.deployment.client_facing_nodes(&plan.nodes);
    let mut shuffled_servers = servers.clone();
    let mentions_node = |text: &str| plan.nodes.iter().any(|node| text.contains(node.as_str()));
    let op_mentions_node =
        |op: &Op| mentions_node(op.key()) || op.args.iter().any(|arg| mentions_node(&arg.to_string()));
    if variation_number > 0
        && !plan.settings().has_services
        && rng.random_bool(0.5)
        && !plan.ops().chain(&plan.setup).any(op_mentions_node)
    {
        shuffled_servers.shuffle(&mut rng);
    }

    let mut mapping: BTreeMap<_, _> = plan.nodes.iter().map(|node| (node.clone(), node.clone())).collect();
    mapping.extend(servers.into_iter().zip(shuffled_servers));
    mapping
}

/// Renames the nodes throughout the plan. Node names occur in many fields, so the renaming works on the plan's JSON
/// form.
fn permute_nodes(plan: &mut Plan, registry: &Registry, variation_number: u64) {
    let mapping = node_permutation(plan, variation_number);
    if mapping.iter().all(|(name, new_name)| name == new_name) {
        return;
    }
    let plan_json = serde_json::to_value(&*plan).expect("plans serialize to JSON");
    // Parsing text reuses the code that reads capsules. `from_value` would add a second copy of it to the binary.
    let renamed_json = rename_strings(plan_json, &mapping).to_string();
    if let Ok(permuted_plan) = serde_json::from_slice::<Plan>(renamed_json.as_bytes())
        && let Ok(deployment) = registry.deploy(&permuted_plan)
    {
        *plan = Plan { nodes: plan.nodes.clone(), deployment, ..permuted_plan };
    }
}

fn rename_strings(value: Value, mapping: &BTreeMap<String, String>) -> Value {
    let rename = |text: String| mapping.get(&text).cloned().unwrap_or(text);
    match value {
        Value::String(text) => Value::String(rename(text)),
        Value::Array(items) => Value::Array(items.into_iter().map(|item| rename_strings(item, mapping)).collect()),
        Value::Object(fields) => Value::Object(
            fields.into_iter().map(|(field, value)| (rename(field), rename_strings(value, mapping))).collect(),
        ),
        other => other,
    }
}

/// Moves every fault and operation by a few ticks, preserving the order of each client's operations.
fn add_jitter(plan: &mut Plan, rng: &mut ChaCha8Rng) {
    let max_jitter_ms = plan.tick_ms * JITTER_TICKS.choose(rng).expect("the list is not empty");
    let (start_ms, end_ms) = (plan.start_ms, plan.length_ms - 1);
    let mut apply_jitter = |ms: u64| {
        let later_ms = ms + rng.random_range(0..=2 * max_jitter_ms);
        later_ms.saturating_sub(max_jitter_ms).clamp(start_ms.min(ms), end_ms.max(ms))
    };
    plan.schedule.iter_mut().for_each(|step| step.at_ms = apply_jitter(step.at_ms));
    for script in &mut plan.scripts {
        let mut last_ms = 0;
        for planned_op in script {
            last_ms = apply_jitter(planned_op.at_ms).max(last_ms);
            planned_op.at_ms = last_ms;
        }
    }
    plan.schedule.sort_by_key(|step| step.at_ms);
}

/// Lengthens some of the gaps between the plan's events, which delays all later events.
fn extend_gaps(plan: &mut Plan, rng: &mut ChaCha8Rng) {
    let mut event_times_ms = plan.event_times_ms();
    event_times_ms.dedup();
    event_times_ms.retain(|ms| *ms > plan.start_ms);
    let (mut delays, probability) = (Vec::new(), *EXTEND_PROBABILITIES.choose(rng).expect("the list is not empty"));
    for from_ms in event_times_ms.sample(rng, MAX_EXTENDED_GAPS) {
        if rng.random_bool(probability) {
            delays.push((*from_ms, *EXTRA_DELAYS_MS.choose(rng).expect("the list is not empty")));
        }
    }
    plan.retime(|ms| {
        ms + delays.iter().filter(|(from_ms, _)| *from_ms <= ms).map(|(_, delay_ms)| delay_ms).sum::<u64>()
    });
    plan.schedule.iter_mut().for_each(|step| step.lasts_ms = step.lasts_ms.max(1));
    // Clients start no operation after the main phase. Extend the phase, because the response before a client's last
    // operation may now arrive later.
    plan.length_ms += plan.deadline_ms;
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::plan::Config;

    #[test]
    fn variations_are_valid_and_keep_faults_and_operations() {
        for (system, nemesis) in [("redis", "partition,crash"), ("raft", "swarm"), ("two-phase-commit", "power-loss")] {
            let config = Config { system: system.into(), nemesis: nemesis.into(), rate: 10, ..Config::default() };
            let case = Case::generate(3, &config, &Registry::builtin()).expect("the names are known");
            for variation_number in 0..MAX_VARIATIONS {
                let variation =
                    case.with_plan(plan_variation(&case, variation_number)).expect("a variation is a valid plan");
                assert_eq!(variation.families(), case.families(), "the same guarantee applies");
                let step_ids = |plan: &Plan| plan.schedule.iter().map(|step| step.id).collect::<BTreeSet<_>>();
                assert_eq!(step_ids(&variation), step_ids(&case));
                for (script, original) in variation.scripts.iter().zip(&case.scripts) {
                    assert!(script.is_sorted_by_key(|planned| planned.at_ms));
                    let mut pairs = script.iter().zip(original);
                    let is_in_main_phase = |at_ms: u64, plan: &Plan| at_ms < plan.length_ms;
                    assert!(pairs.all(|(varied_op, original)| is_in_main_phase(varied_op.at_ms, &variation)
                        || !is_in_main_phase(original.at_ms, &case)));
                    assert!(script.iter().map(|planned| &planned.op).eq(original.iter().map(|planned| &planned.op)));
                }
                assert_eq!(variation_number == 0, variation.plan == case.plan);
            }
        }
    }

    #[test]
    fn expensive_runs_get_fewer_variations_but_never_zero() {
        assert_eq!(
            (affordable_runs(0), affordable_runs(1000), affordable_runs(u64::MAX)),
            (MAX_VARIATIONS, MAX_VARIATIONS, MIN_VARIATIONS)
        );
    }
}
