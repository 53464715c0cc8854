//! Small shifts of a plan: the same faults and operations, a little later, closer together, in another order or on other nodes.
//!
//! A bug shows at an instant and at a node: a write is answered, the cut is there, and the one node that missed it is asked. A
//! service that takes 50 ms longer misses that instant, and one that asks its peers in another order leaves out another node. So
//! the plan is run many times, each time with other pauses between what it does, other nodes in each role, other latencies and
//! other dice, all within what any drawn plan may have.

use std::collections::{BTreeMap, BTreeSet};

use netsplit_nemesis::Step;
use netsplit_runtime::node::dice::labeled_rng;
use netsplit_workloads::Op;
use rand::Rng;
use rand::seq::{IndexedRandom, SliceRandom};
use rand_chacha::ChaCha8Rng;
use serde_json::Value;

use crate::plan::Plan;
use crate::plan::case::Case;

/// How many shifted plans there are, if runs are cheap.
const MAX_VARIATIONS: u64 = 60;

/// How many there are, whatever a run costs.
const MIN_VARIATIONS: u64 = 12;

/// What all runs together may cost, in ticks of nodes and messages: sixty runs of the usual size, with five nodes for 30 s, which
/// take a core half a minute.
const WORK_BUDGET: u64 = 3_000_000;

/// By how much a pause can get longer: from a log line to several round trips more.
const EXTRA_DELAYS_MS: [u64; 7] = [5, 10, 25, 50, 100, 200, 400];

/// How many pauses get longer at most: a small plan has few, and a large one would become endless.
const MAX_EXTENDED_PAUSES: usize = 8;

/// How many of them get longer. Some bugs take a slower plan, and some hardly bear another.
const EXTEND_PROBABILITIES: [f64; 3] = [0.0, 0.2, 0.5];

/// By how many ticks a fault or an operation comes earlier or later, on top of that.
const JITTER_TICKS: [u64; 4] = [0, 1, 3, 10];

/// The latency of a link that is much slower than the others, in ticks. What a service does after its answer shows while a
/// message is under way, and a service that takes longer gives it time to arrive.
const SLOW_LINK_TICKS: [u64; 3] = [4, 8, 16];

/// How many shifts a plan is worth when one run of it costs so much.
pub(super) fn variation_count(work_per_run: u64) -> u64 {
    (WORK_BUDGET / work_per_run.max(1)).clamp(MIN_VARIATIONS, MAX_VARIATIONS)
}

/// The shift of this number; 0 is the plan itself. The same number is the same shift on every machine.
pub fn plan_variation(case: &Case, number: u64) -> Plan {
    let mut plan = case.plan.clone();
    if number == 0 {
        return plan;
    }
    let mut rng = labeled_rng(number, "shift of a kept plan");
    let mapping = node_permutation(&plan, number);
    permute_nodes(&mut plan, &mapping);
    add_jitter(&mut plan, &mut rng);
    extend_pauses(&mut plan, &mut rng);
    if rng.random_bool(0.5) {
        let (tick_ms, tolerates_slow_links) = (plan.tick_ms, tolerates_late_messages(case));
        for link in &mut plan.latencies {
            let is_slow = tolerates_slow_links && rng.random_bool(0.2);
            link.ms = tick_ms
                * if is_slow {
                    *SLOW_LINK_TICKS.choose(&mut rng).expect("the list is not empty")
                } else {
                    rng.random_range(1..=3)
                };
        }
    }
    if rng.random_bool(0.5) {
        plan.seed = plan.seed.wrapping_add(number);
    }
    // What a service does before it is durable shows only to a fault that meets a sync, and syncs have moved.
    if rng.random_bool(0.3) {
        let stops_processes = |step: &&mut Step| step.fault.stops_processes();
        plan.schedule.iter_mut().filter(stops_processes).for_each(|step| step.mid_sync = true);
    }
    plan
}

/// Whether the system keeps its promise, with the faults of its plan, when a message is much later than others.
fn tolerates_late_messages(case: &Case) -> bool {
    ["partition", "slow"].iter().any(|family| {
        let mut families = case.families();
        families.push(family);
        case.system.claim_under(&families).is_some()
    })
}

/// Which node takes whose part in a shift, in half of them nobody's but its own. It is not for plans in which operations are
/// about nodes: these mean what their names say.
pub(super) fn node_permutation(plan: &Plan, number: u64) -> BTreeMap<String, String> {
    let mut rng = labeled_rng(number, "names of a kept plan's nodes");
    let mut shuffled_nodes = plan.nodes.clone();
    let scripted = plan.scripts.iter().flatten().map(|planned| &planned.op);
    let mentions_node = |text: &str| plan.nodes.iter().any(|node| text.contains(node.as_str()));
    let op_mentions_node =
        |op: &Op| mentions_node(op.key()) || op.args.iter().any(|arg| mentions_node(&arg.to_string()));
    if number > 0 && rng.random_bool(0.5) && !scripted.chain(&plan.setup).chain(&plan.finale).any(op_mentions_node) {
        shuffled_nodes.shuffle(&mut rng);
    }
    plan.nodes.iter().cloned().zip(shuffled_nodes).collect()
}

/// Gives every node the part of another. The plan is seen as data, as what it says of nodes is in many places.
fn permute_nodes(plan: &mut Plan, mapping: &BTreeMap<String, String>) {
    if mapping.iter().all(|(name, new_name)| name == new_name) {
        return;
    }
    let data = serde_json::to_value(&*plan).expect("a plan has a JSON form");
    if let Ok(permuted) = serde_json::from_value::<Plan>(rename_strings(data, mapping)) {
        *plan = Plan { nodes: plan.nodes.clone(), ..permuted };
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

/// Moves every fault and every operation by a few ticks; what one client does stays in its order.
fn add_jitter(plan: &mut Plan, rng: &mut ChaCha8Rng) {
    let max_jitter_ms = plan.tick_ms * JITTER_TICKS.choose(rng).expect("the list is not empty");
    let (start_ms, end_ms) = (plan.start_ms, plan.length_ms - 1);
    let mut jitter = |ms: u64| {
        let later_ms = ms + rng.random_range(0..=2 * max_jitter_ms);
        later_ms.saturating_sub(max_jitter_ms).clamp(start_ms.min(ms), end_ms.max(ms))
    };
    plan.schedule.iter_mut().for_each(|step| step.at_ms = jitter(step.at_ms));
    for script in &mut plan.scripts {
        let mut last_ms = 0;
        for planned in script {
            last_ms = jitter(planned.at_ms).max(last_ms);
            planned.at_ms = last_ms;
        }
    }
    plan.schedule.sort_by_key(|step| step.at_ms);
}

/// Makes some of the pauses between the times of a plan longer, with all that is after them.
fn extend_pauses(plan: &mut Plan, rng: &mut ChaCha8Rng) {
    let length_ms = plan.length_ms;
    let fault_times = plan.schedule.iter().flat_map(|step| [step.at_ms, step.ends_ms().min(length_ms)]);
    let times: BTreeSet<u64> = fault_times.chain(plan.scripts.iter().flatten().map(|planned| planned.at_ms)).collect();
    let times: Vec<u64> = times.into_iter().filter(|ms| *ms > plan.start_ms).collect();
    let (mut delays, probability) = (Vec::new(), *EXTEND_PROBABILITIES.choose(rng).expect("the list is not empty"));
    for from_ms in times.choose_multiple(rng, MAX_EXTENDED_PAUSES) {
        if rng.random_bool(probability) {
            delays.push((*from_ms, *EXTRA_DELAYS_MS.choose(rng).expect("the list is not empty")));
        }
    }
    let delayed_time =
        |ms: u64| ms + delays.iter().filter(|(from_ms, _)| *from_ms <= ms).map(|(_, delay_ms)| delay_ms).sum::<u64>();
    for step in &mut plan.schedule {
        let ends_ms = delayed_time(step.ends_ms().min(length_ms));
        step.at_ms = delayed_time(step.at_ms);
        step.lasts_ms = ends_ms.saturating_sub(step.at_ms).max(1);
    }
    plan.scripts.iter_mut().flatten().for_each(|planned| planned.at_ms = delayed_time(planned.at_ms));
    // A client begins nothing after the main phase, and the answer before its last operation may take longer now.
    plan.length_ms = delayed_time(length_ms) + plan.deadline_ms;
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::Config;
    use crate::registry::Registry;

    #[test]
    fn variations_are_valid_and_keep_faults_and_operations() {
        for (system, nemesis) in [("redis", "partition,crash"), ("raft", "swarm"), ("two-phase-commit", "power-loss")] {
            let config = Config { system: system.into(), nemesis: nemesis.into(), ..Config::default() };
            let case = Case::generate(3, &config, &Registry::builtin()).expect("the names are known");
            for number in 0..MAX_VARIATIONS {
                let variation = case.with_plan(plan_variation(&case, number)).expect("a variation is a valid plan");
                assert_eq!(variation.families(), case.families(), "the same guarantee applies");
                let ids = |plan: &Plan| plan.schedule.iter().map(|step| step.id).collect::<BTreeSet<_>>();
                assert_eq!(ids(&variation), ids(&case));
                for (script, old) in variation.scripts.iter().zip(&case.scripts) {
                    assert!(script.is_sorted_by_key(|planned| planned.at_ms));
                    let mut pairs = script.iter().zip(old);
                    let is_reached = |at_ms: u64, plan: &Plan| at_ms < plan.length_ms;
                    assert!(pairs.all(|(new, old)| is_reached(new.at_ms, &variation) || !is_reached(old.at_ms, &case)));
                    assert!(script.iter().map(|planned| &planned.op).eq(old.iter().map(|planned| &planned.op)));
                }
                assert_eq!(number == 0, variation.plan == case.plan);
            }
        }
    }

    #[test]
    fn expensive_runs_get_fewer_variations_but_never_zero() {
        assert_eq!(
            (variation_count(0), variation_count(1000), variation_count(u64::MAX)),
            (MAX_VARIATIONS, MAX_VARIATIONS, MIN_VARIATIONS)
        );
    }
}
