//! Shrinking where each run takes seconds, so that there are a few dozen. A candidate costs as much as is left in it: the smallest come
//! first, the witness alone, and then more and more of what is nearest to it.

use std::collections::BTreeSet;

use netsplit_nemesis::{Fault, Step};
use netsplit_workloads::{Op, Planned};

use super::ddmin::ddmin;
use super::guesses::{end_ms, nearest, only, with};
use super::passes::{Place, cut, earliest, named, pinned, places, without};
use super::times::earlier;
use super::{Search, nodes, together};
use crate::plan::Plan;
use crate::simulate::redis_kind::NoRedis;

/// So many other operations are tried with those of the witness.
const OTHERS: [usize; 5] = [0, 2, 12, 50, 200];

/// So many faults in a row are tried alone, and so many such rows. The budget is looked at after so many tries.
const FEW_FAULTS: usize = 3;
const ROWS: usize = 3;
const AT_ONCE: usize = 2;

/// A load is thinned to one in so many writes.
const PARTS: usize = 3;

/// Servers take so many connections by default.
const MOST_CLIENTS: usize = 60;

/// What is left begins up to so long after the start.
const LEAD_MS: u64 = 1000;

/// Few faults or none, with few operations, at the start of a short run.
pub(super) fn short_runs(search: &mut Search<'_>) -> Result<(), NoRedis> {
    let around = Around::of(search);
    let (alone, few) = (around.plan(search, 0), around.plan(search, OTHERS[2]));
    let mut schedules: Vec<Vec<&Step>> = suspects(search, &alone).into_iter().map(|step| vec![step]).collect();
    // What is still wrong at the end of a run is seldom so without a fault.
    schedules.insert(if alone.finale.is_empty() { 0 } else { schedules.len() }, Vec::new());
    let candidates = schedules.iter().map(|schedule| at_the_start(search, &with(&few, schedule))).collect();
    advance(search, candidates).map(drop)
}

/// The faults that most likely do it alone: the nearest to the witness, and the widest and longest since it began.
fn suspects<'p>(search: &Search<'_>, alone: &'p Plan) -> Vec<&'p Step> {
    let mut near = nearest(search, alone);
    near.retain(|step| !matches!(step.fault, Fault::Interleave { .. }));
    let first_ms = alone.scripts.iter().flatten().map(|planned| planned.at_ms).min().unwrap_or(0);
    let since = near.iter().filter(|step| step.ends_ms() >= first_ms);
    let heaviest = since.max_by_key(|step| (step.fault.targets().len().max(1), step.lasts_ms));
    near.first().into_iter().chain(heaviest).copied().collect()
}

/// Nothing after the last operation of the witness but the final reads: what these show was most likely wrong by then.
pub(super) fn prefix(search: &mut Search<'_>) -> Result<(), NoRedis> {
    let Around { pinned, witness, .. } = Around::of(search);
    let Some(last_ms) = witness.iter().map(|(client, at)| pinned.scripts[*client][*at].at_ms).max() else {
        return Ok(());
    };
    let mut plan = pinned.clone();
    plan.schedule.retain(|step| step.at_ms <= last_ms + pinned.deadline_ms);
    let ends_ms = plan.schedule.iter().map(Step::ends_ms).fold(last_ms + pinned.deadline_ms, u64::max);
    if plan.schedule.len() < search.plan().schedule.len() {
        advance(search, vec![cut(&plan, ends_ms.min(plan.length_ms), search.workload())])?;
    }
    Ok(())
}

/// A few faults in a row, the last ones first, with the load of their time. To leave out earlier faults changes who wins later elections, so that
/// each is tried with the nodes in one another's places, too.
pub(super) fn few_faults(search: &mut Search<'_>) -> Result<(), NoRedis> {
    if search.plan().schedule.len() <= FEW_FAULTS {
        return Ok(());
    }
    let Around { pinned, witness, others } = Around::of(search);
    let schedule = together::all(&pinned.schedule);
    let rows = schedule.windows(FEW_FAULTS.min(schedule.len()).max(1)).rev().take(ROWS);
    let plans = rows.map(|row| {
        let ends_ms = row.iter().map(Step::ends_ms).max().unwrap_or(0);
        let is_meanwhile =
            |(client, at): &&Place| (row[0].at_ms..ends_ms).contains(&pinned.scripts[*client][*at].at_ms);
        let load = witness.iter().chain(others.iter().filter(is_meanwhile).take(OTHERS[4])).copied().collect();
        at_the_start(search, &with(&only(search, &pinned, &load), &row.iter().collect::<Vec<_>>()))
    });
    let plans: Vec<Plan> = plans.collect();
    let orders = nodes::orders(&pinned.nodes);
    for plan in &plans {
        for orders in orders.chunks(AT_ONCE) {
            // It is a gamble: the rest of the budget is for what surely helps.
            if search.oracle.is_half_spent()
                || advance(search, orders.iter().map(|order| nodes::reordered(plan, order)).collect())?.is_some()
            {
                return Ok(());
            }
        }
    }
    Ok(())
}

/// Leaves out other operations than those of the witness, in chunks that halve.
pub(super) fn others(search: &mut Search<'_>) -> Result<(), NoRedis> {
    let witness = earliest(search).map(|evidence| named(search, evidence)).unwrap_or_default();
    let kept: Vec<Planned> = witness.iter().map(|(client, at)| search.plan().scripts[*client][*at].clone()).collect();
    let others = |plan: &Plan| -> Vec<Place> {
        places(plan).into_iter().filter(|(client, at)| !kept.contains(&plan.scripts[*client][*at])).collect()
    };
    let workload = search.workload();
    ddmin(search, others, |plan, dropped| without(plan, dropped, workload))
}

/// The witness with ever more operations, all at their times: who leads then is most likely who did.
pub(super) fn operations(search: &mut Search<'_>) -> Result<(), NoRedis> {
    loop {
        let around = Around::of(search);
        let counts = OTHERS.into_iter().filter(|count| count * 3 / 2 < around.others.len());
        let candidates = counts.chain([usize::MAX]).map(|count| around.plan(search, count)).collect();
        // The smaller run may have another witness, which needs still less.
        if advance(search, candidates)?.is_none_or(|place| place == 0) {
            return Ok(());
        }
    }
}

/// Where what is near the witness is not enough, it takes a load, but seldom all of it: a part of the writes, spread over the whole run. That
/// gives another witness, which may need less. Only final reads can show it then.
pub(super) fn thinner(search: &mut Search<'_>) -> Result<(), NoRedis> {
    while places(search.plan()).len() > OTHERS[2] && !Around::of(search).pinned.finale.is_empty() {
        let plan = pinned(search);
        let mut writes = places(&plan);
        writes.retain(|(client, at)| !(search.workload().pure)(&plan.scripts[*client][*at].op));
        let part = |nth| only(search, &plan, &writes.iter().skip(nth).step_by(PARTS).copied().collect());
        let candidates = (0..PARTS).map(part).collect();
        if advance(search, candidates)?.is_none() {
            break;
        }
        let alone = Around::of(search).plan(search, OTHERS[1]);
        advance(search, vec![alone])?;
    }
    Ok(())
}

/// Each suspect alone, with all operations.
pub(super) fn one_fault(search: &mut Search<'_>) -> Result<(), NoRedis> {
    if search.plan().schedule.len() < 2 {
        return Ok(());
    }
    let around = Around::of(search);
    let (alone, all) = (around.plan(search, 0), around.plan(search, usize::MAX));
    let candidates = suspects(search, &alone).into_iter().map(|step| with(&all, &[step])).collect();
    advance(search, candidates).map(drop)
}

/// The two nearest faults, the four nearest, and so on.
pub(super) fn nearest_faults(search: &mut Search<'_>) -> Result<(), NoRedis> {
    let around = Around::of(search);
    let (alone, all) = (around.plan(search, 0), around.plan(search, usize::MAX));
    let near: Vec<&Step> = nearest(search, &alone);
    let counts = (1..8).map(|doublings| 1 << doublings).filter(|count| *count < near.len());
    let candidates = counts.map(|count| with(&all, &near[..count])).collect();
    advance(search, candidates).map(drop)
}

/// Goes on with the first that is smaller and shows the same.
fn advance(search: &mut Search<'_>, candidates: Vec<Plan>) -> Result<Option<usize>, NoRedis> {
    let size = |plan: &Plan| plan.schedule.len() + places(plan).len();
    let (workload, before) = (search.workload(), size(search.plan()));
    let ended = candidates.into_iter().map(|plan| cut(&plan, end_ms(&plan), workload));
    search.advance(ended.filter(|plan| size(plan) < before))
}

fn at_the_start(search: &Search<'_>, plan: &Plan) -> Plan {
    let asked = plan.scripts.iter().flatten().map(|planned| planned.at_ms);
    let first_ms = plan.schedule.iter().map(|step| step.at_ms).chain(asked).min().unwrap_or(0);
    // In whole seconds: what a server does every second comes at the same place then.
    let by_ms = first_ms.saturating_sub(plan.start_ms) / LEAD_MS * LEAD_MS;
    earlier(plan, first_ms, by_ms, search.workload())
}

/// The operations of the smallest run so far, as its witness sees them.
struct Around {
    /// With everything at the time that it had, and nothing after the witness.
    pinned: Plan,
    witness: BTreeSet<Place>,
    /// The nearest first: those on its keys, then by time.
    others: Vec<Place>,
}

impl Around {
    fn of(search: &Search<'_>) -> Around {
        let mut pinned = pinned(search);
        let first = earliest(search);
        let mut witness = first.map(|evidence| named(search, evidence)).unwrap_or_default();
        let has_no_final_read = first.is_some_and(|evidence| evidence.operations.len() == witness.len());
        if witness.is_empty() {
            witness = last_asked(search, &pinned);
        }
        let named: Vec<Planned> = witness.iter().map(|(client, at)| pinned.scripts[*client][*at].clone()).collect();
        if let Some(last_ms) = named.iter().map(|planned| planned.at_ms).max().filter(|_| has_no_final_read) {
            let length_ms = (last_ms + pinned.deadline_ms).min(pinned.length_ms);
            pinned = Plan { finale: Vec::new(), quiet_ms: 0, ..cut(&pinned, length_ms, search.workload()) };
        }
        let their_keys: BTreeSet<&str> = named.iter().flat_map(|planned| keys(&planned.op)).collect();
        let mut others: Vec<Place> = places(&pinned).into_iter().filter(|place| !witness.contains(place)).collect();
        others.sort_by_cached_key(|(client, at)| {
            let Planned { at_ms, op, .. } = &pinned.scripts[*client][*at];
            let is_elsewhere = !keys(op).any(|key| their_keys.contains(key));
            (is_elsewhere, named.iter().map(|planned| planned.at_ms.abs_diff(*at_ms)).min())
        });
        Around { pinned, witness, others }
    }

    /// With the witness, and so many others.
    fn plan(&self, search: &Search<'_>, others: usize) -> Plan {
        let kept: BTreeSet<Place> = self.witness.iter().chain(self.others.iter().take(others)).copied().collect();
        let mut plan = only(search, &self.pinned, &kept);
        // A client's first transaction is late by its handshake. With a client for each, all are, and their steps meet as they did.
        if kept.len() <= MOST_CLIENTS && plan.scripts.iter().flatten().any(|planned| keys(&planned.op).count() > 1) {
            plan.scripts = plan.scripts.concat().into_iter().map(|planned| vec![planned]).collect();
        }
        plan
    }
}

/// No operation proves that a node is stuck. What was asked last before it fell silent shows when that began.
fn last_asked(search: &Search<'_>, pinned: &Plan) -> BTreeSet<Place> {
    let silent_ms = search.trial.results.stuck.iter().filter_map(|stuck| stuck.last_answer_ms).min();
    let is_before = |(client, at): &Place| silent_ms.is_some_and(|ms| pinned.scripts[*client][*at].at_ms <= ms);
    places(pinned).into_iter().rfind(is_before).into_iter().collect()
}

/// Its own, or those of the steps of a transaction.
fn keys(op: &Op) -> impl Iterator<Item = &str> {
    op.key.as_deref().into_iter().chain(op.args.iter().filter_map(|step| step[1].as_str()))
}
