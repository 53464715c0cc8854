//! Transactions that met only because others had kept them waiting: without these they need other times. A run of a real server costs
//! mostly its start, so one run tries hundreds of times, each on keys of its own.

use netsplit_runtime::node::dice::dice;
use netsplit_workloads::{Op, Planned, Script};
use rand::Rng;
use rand::seq::IndexedRandom;
use serde_json::Value as Json;

use super::passes::{evidence, named, places};
use super::{Search, around};
use crate::plan::{CLIENTS, Plan};
use crate::simulate::redis_kind::NoRedis;

/// How many copies of the witness one run has.
const COPIES: u64 = 150;

/// Tries the transactions of the witness at drawn times, without faults, and with one more append to what one of them has appended to
/// and another reads, right after its commit.
pub(super) fn transactions(search: &mut Search<'_>) -> Result<(), NoRedis> {
    let plan = search.plan();
    let places_of_witness = evidence(search).next().map(|evidence| named(search, evidence)).unwrap_or_default();
    let witness: Vec<&Planned> = places_of_witness.iter().map(|(client, at)| &plan.scripts[*client][*at]).collect();
    let size = places(plan).len();
    let Some(tries) = copies(plan, &witness).filter(|_| size > witness.len() + 1) else { return Ok(()) };
    let before = search.trial.clone();
    if search.advance(std::iter::once(tries))?.is_some() {
        around::operations(search)?;
        if places(search.plan()).len() >= size {
            search.trial = before;
        }
    }
    Ok(())
}

/// `None` unless the workload uses transactions of several steps on lists.
fn copies(plan: &Plan, witness: &[&Planned]) -> Option<Plan> {
    let steps: Vec<&Json> = witness.iter().flat_map(|planned| &planned.op.args).collect();
    let longest = witness.iter().map(|planned| planned.op.args.len() as u64).max().filter(|longest| *longest > 1)?;
    if !steps.iter().all(|step| step[1].is_string() && (step[0] == "r" || step[0] == "append")) {
        return None;
    }
    let mut contended: Vec<(usize, &Json)> = Vec::new();
    for (writer, planned) in witness.iter().enumerate() {
        let others = witness.iter().filter(|other| *other != planned).flat_map(|other| &other.op.args);
        let read: Vec<&Json> = others.filter(|step| step[0] == "r").map(|step| &step[1]).collect();
        let appends = planned.op.args.iter().filter(|step| step[0] == "append" && read.contains(&&step[1]));
        contended.extend(appends.map(|step| (writer, &step[1])));
    }
    let unused = steps.iter().filter_map(|step| step[2].as_u64()).max()?.checked_add(1)?;
    let way_ms = plan.latencies.iter().filter(|link| link.b == CLIENTS).map(|link| link.ms).max()?;
    let step_ms = 2 * way_ms + plan.tick_ms;
    let span_ms = (longest + 1) * step_ms;
    let (rng, mut scripts) = (&mut dice(plan.seed, "retimed"), vec![Script::new(); witness.len() + 1]);
    for copy in 0..COPIES {
        let mut moved = |planned: &Planned| Planned {
            at_ms: plan.start_ms + 3 * span_ms * copy + rng.random_range(0..=span_ms),
            ..planned.clone()
        };
        let mut all: Vec<Planned> = witness.iter().map(|planned| moved(planned)).collect();
        let &(writer, key) = contended.choose(rng)?;
        let Planned { at_ms, node, op } = all[writer].clone();
        let at_ms = at_ms + op.args.len() as u64 * step_ms + rng.random_range(0..=2 * step_ms);
        all.push(Planned { at_ms, node, op: Op::new(&op.f, [serde_json::json!(["append", key, unused])]) });
        for (mut planned, script) in all.into_iter().zip(&mut scripts) {
            for step in &mut planned.op.args {
                step[1] = format!("{}c{copy}", step[1].as_str()?).into();
            }
            script.push(planned);
        }
    }
    let length_ms = plan.start_ms + 3 * span_ms * COPIES;
    Some(Plan { scripts, length_ms, schedule: Vec::new(), finale: Vec::new(), quiet_ms: 0, ..plan.clone() })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::plan::Config;
    use crate::plan::case::Case;
    use crate::registry::Registry;

    #[test]
    fn no_copy_appends_what_another_does_and_other_operations_have_none() {
        let tries = |workload: &str| {
            let config = Config { system: "raft".into(), workload: workload.into(), ..Config::default() };
            let case = Case::draw(0, &config, &Registry::builtin()).expect("the config is valid");
            let witness: Vec<&Planned> = case.scripts[0].iter().take(8).collect();
            copies(&case, &witness).map(|plan| case.with(plan).expect("the plan is valid"))
        };
        assert!(tries("register").is_none());
        let case = tries("append").expect("the workload uses transactions");
        let steps = case.scripts.iter().flatten().flat_map(|planned| &planned.op.args);
        let appends: Vec<String> = steps.filter(|step| step[0] == "append").map(ToString::to_string).collect();
        assert!(appends.len() > 150 && appends.iter().collect::<BTreeSet<_>>().len() == appends.len());
    }
}
