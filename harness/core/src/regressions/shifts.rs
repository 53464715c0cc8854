//! Small shifts of a plan: the same faults and operations, a little later, closer together, in another order or on other nodes.
//!
//! A bug shows at an instant and at a node: a write is answered, the cut is there, and the one node that missed it is asked. A
//! service that takes 50 ms longer misses that instant, and one that asks its peers in another order leaves out another node. So
//! the plan is run many times, each time with other pauses between what it does, other nodes in each role, other latencies and
//! other dice, all within what any drawn plan may have.

use std::collections::{BTreeMap, BTreeSet};

use netsplit_nemesis::Step;
use netsplit_runtime::node::dice::dice;
use netsplit_workloads::Op;
use rand::Rng;
use rand::seq::{IndexedRandom, SliceRandom};
use rand_chacha::ChaCha8Rng;
use serde_json::Value;

use crate::plan::Plan;
use crate::plan::case::Case;

/// How many shifted plans there are, if runs are cheap.
const MOST: u64 = 60;

/// How many there are, whatever a run costs.
const FEWEST: u64 = 12;

/// What all runs together may cost, in ticks of nodes and messages: sixty runs of the usual size, with five nodes for 30 s, which
/// take a core half a minute.
const MOST_WORK: u64 = 3_000_000;

/// By how much a pause can get longer: from a log line to several round trips more.
const PAUSES_MS: [u64; 7] = [5, 10, 25, 50, 100, 200, 400];

/// How many pauses get longer at most: a small plan has few, and a large one would become endless.
const MOST_PAUSES: usize = 8;

/// How many of them get longer. Some bugs take a slower plan, and some hardly bear another.
const SHARES: [f64; 3] = [0.0, 0.2, 0.5];

/// By how many ticks a fault or an operation comes earlier or later, on top of that.
const JITTER_TICKS: [u64; 4] = [0, 1, 3, 10];

/// The latency of a link that is much slower than the others, in ticks. What a service does after its answer shows while a
/// message is under way, and a service that takes longer gives it time to arrive.
const LATE_TICKS: [u64; 3] = [4, 8, 16];

/// How many shifts a plan is worth when one run of it costs so much.
pub(super) fn count(work: u64) -> u64 {
    (MOST_WORK / work.max(1)).clamp(FEWEST, MOST)
}

/// The shift of this number; 0 is the plan itself. The same number is the same shift on every machine.
pub fn shifted(case: &Case, number: u64) -> Plan {
    let mut plan = case.plan.clone();
    if number == 0 {
        return plan;
    }
    let mut rng = dice(number, "shift of a kept plan");
    let names = names(&plan, number);
    recast(&mut plan, &names);
    reorder(&mut plan, &mut rng);
    pause(&mut plan, &mut rng);
    if rng.random_bool(0.5) {
        let (tick_ms, bears_late) = (plan.tick_ms, bears_late_messages(case));
        for link in &mut plan.latencies {
            let is_late = bears_late && rng.random_bool(0.2);
            link.ms = tick_ms
                * if is_late {
                    *LATE_TICKS.choose(&mut rng).expect("the list is not empty")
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
        let stops = |step: &&mut Step| step.fault.stops_processes();
        plan.schedule.iter_mut().filter(stops).for_each(|step| step.mid_sync = true);
    }
    plan
}

/// Whether the system keeps its promise, with the faults of its plan, when a message is much later than others.
fn bears_late_messages(case: &Case) -> bool {
    ["partition", "slow"].iter().any(|family| {
        let mut families = case.families();
        families.push(family);
        case.system.claim_under(&families).is_some()
    })
}

/// Which node takes whose part in a shift, in half of them nobody's but its own. It is not for plans in which operations are
/// about nodes: these mean what their names say.
pub(super) fn names(plan: &Plan, number: u64) -> BTreeMap<String, String> {
    let mut rng = dice(number, "names of a kept plan's nodes");
    let mut others = plan.nodes.clone();
    let scripted = plan.scripts.iter().flatten().map(|planned| &planned.op);
    let says = |text: &str| plan.nodes.iter().any(|node| text.contains(node.as_str()));
    let is_named = |op: &Op| says(op.key()) || op.args.iter().any(|arg| says(&arg.to_string()));
    if number > 0 && rng.random_bool(0.5) && !scripted.chain(&plan.setup).chain(&plan.finale).any(is_named) {
        others.shuffle(&mut rng);
    }
    plan.nodes.iter().cloned().zip(others).collect()
}

/// Gives every node the part of another. The plan is seen as data, as what it says of nodes is in many places.
fn recast(plan: &mut Plan, names: &BTreeMap<String, String>) {
    if names.iter().all(|(name, other)| name == other) {
        return;
    }
    let data = serde_json::to_value(&*plan).expect("a plan has a JSON form");
    if let Ok(recast) = serde_json::from_value::<Plan>(renamed(data, names)) {
        *plan = Plan { nodes: plan.nodes.clone(), ..recast };
    }
}

fn renamed(value: Value, names: &BTreeMap<String, String>) -> Value {
    let name = |text: String| names.get(&text).cloned().unwrap_or(text);
    match value {
        Value::String(text) => Value::String(name(text)),
        Value::Array(items) => Value::Array(items.into_iter().map(|item| renamed(item, names)).collect()),
        Value::Object(fields) => {
            Value::Object(fields.into_iter().map(|(field, value)| (name(field), renamed(value, names))).collect())
        }
        other => other,
    }
}

/// Moves every fault and every operation by a few ticks; what one client does stays in its order.
fn reorder(plan: &mut Plan, rng: &mut ChaCha8Rng) {
    let most_ms = plan.tick_ms * JITTER_TICKS.choose(rng).expect("the list is not empty");
    let (start_ms, end_ms) = (plan.start_ms, plan.length_ms - 1);
    let mut moved = |ms: u64| {
        let later_ms = ms + rng.random_range(0..=2 * most_ms);
        later_ms.saturating_sub(most_ms).clamp(start_ms.min(ms), end_ms.max(ms))
    };
    plan.schedule.iter_mut().for_each(|step| step.at_ms = moved(step.at_ms));
    for script in &mut plan.scripts {
        let mut last_ms = 0;
        for planned in script {
            last_ms = moved(planned.at_ms).max(last_ms);
            planned.at_ms = last_ms;
        }
    }
    plan.schedule.sort_by_key(|step| step.at_ms);
}

/// Makes some of the pauses between the times of a plan longer, with all that is after them.
fn pause(plan: &mut Plan, rng: &mut ChaCha8Rng) {
    let length_ms = plan.length_ms;
    let faults = plan.schedule.iter().flat_map(|step| [step.at_ms, step.ends_ms().min(length_ms)]);
    let times: BTreeSet<u64> = faults.chain(plan.scripts.iter().flatten().map(|planned| planned.at_ms)).collect();
    let times: Vec<u64> = times.into_iter().filter(|ms| *ms > plan.start_ms).collect();
    let (mut longer, share) = (Vec::new(), *SHARES.choose(rng).expect("the list is not empty"));
    for from_ms in times.choose_multiple(rng, MOST_PAUSES) {
        if rng.random_bool(share) {
            longer.push((*from_ms, *PAUSES_MS.choose(rng).expect("the list is not empty")));
        }
    }
    let moved = |ms: u64| ms + longer.iter().filter(|(from_ms, _)| *from_ms <= ms).map(|(_, by_ms)| by_ms).sum::<u64>();
    for step in &mut plan.schedule {
        let ends_ms = moved(step.ends_ms().min(length_ms));
        step.at_ms = moved(step.at_ms);
        step.lasts_ms = ends_ms.saturating_sub(step.at_ms).max(1);
    }
    plan.scripts.iter_mut().flatten().for_each(|planned| planned.at_ms = moved(planned.at_ms));
    // A client begins nothing after the main phase, and the answer before its last operation may take longer now.
    plan.length_ms = moved(length_ms) + plan.deadline_ms;
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::Config;
    use crate::registry::Registry;

    #[test]
    fn a_shift_does_what_its_plan_does_and_can_be_run() {
        for (system, nemesis) in [("redis", "partition,crash"), ("raft", "swarm"), ("two-phase-commit", "power-loss")] {
            let config = Config { system: system.into(), nemesis: nemesis.into(), ..Config::default() };
            let case = Case::draw(3, &config, &Registry::builtin()).expect("the names are known");
            for number in 0..MOST {
                let shifted = case.with(shifted(&case, number)).expect("a variation is a valid plan");
                assert_eq!(shifted.families(), case.families(), "the same guarantee applies");
                let ids = |plan: &Plan| plan.schedule.iter().map(|step| step.id).collect::<BTreeSet<_>>();
                assert_eq!(ids(&shifted), ids(&case));
                for (script, old) in shifted.scripts.iter().zip(&case.scripts) {
                    assert!(script.is_sorted_by_key(|planned| planned.at_ms));
                    let mut both = script.iter().zip(old);
                    let is_reached = |at_ms: u64, plan: &Plan| at_ms < plan.length_ms;
                    assert!(both.all(|(new, old)| is_reached(new.at_ms, &shifted) || !is_reached(old.at_ms, &case)));
                    assert!(script.iter().map(|planned| &planned.op).eq(old.iter().map(|planned| &planned.op)));
                }
                assert_eq!(number == 0, shifted.plan == case.plan);
            }
        }
    }

    #[test]
    fn dear_runs_have_fewer_shifts_and_none_has_none() {
        assert_eq!((count(0), count(1000), count(u64::MAX)), (MOST, MOST, FEWEST));
    }
}
