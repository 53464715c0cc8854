//! Guesses that make all later runs cheap when one of them is right: the operations that the evidence names, with few of the faults around
//! them, in a run that ends when these have.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use netsplit_nemesis::{Schedule, Step};

use super::Search;
use super::passes::{Place, cut, evidence, named, pinned, places, without};
use crate::plan::Plan;
use crate::simulate::redis_kind::NoRedis;

/// Of a run with many contradictions of the kind, so many are looked at: by one of them it may be easier to see than by the first.
const CONTRADICTIONS: usize = 4;

/// So many faults are tried with each, the nearest first.
const FAULTS: usize = 4;

/// What was asked so shortly before is tried with them.
const BEFORE_MS: [u64; 2] = [1000, 5000];

/// Tries the operations of the evidence alone, without any fault, with each of the nearest, with pairs of these, and with all; then with the
/// operations before them.
pub(super) fn witness_alone(search: &mut Search<'_>) -> Result<(), NoRedis> {
    let mut witnesses: Vec<BTreeSet<Place>> =
        evidence(search).take(CONTRADICTIONS).map(|evidence| named(search, evidence)).collect();
    // Nodes that do not come back may do so without being asked anything.
    witnesses.extend(witnesses.is_empty().then(BTreeSet::new));
    witnesses.dedup();
    let pinned = pinned(search);
    let mut candidates = Vec::new();
    // A fault that waited for a sync, or for a message, may meet another one now, and the same harm.
    let planned = &search.plan().schedule;
    let mut add = |plan: &Plan, schedule: &[&Step]| {
        candidates.push(with(plan, schedule));
        let waiting: Vec<&Step> =
            planned.iter().filter(|step| schedule.iter().any(|begun| begun.id == step.id && begun != step)).collect();
        if schedule.len() == 1 && !waiting.is_empty() {
            candidates.push(with(plan, &waiting));
        }
    };
    let plans: Vec<Plan> = witnesses.iter().map(|named| only(search, &pinned, named)).collect();
    let first = &plans[0];
    add(first, &[]);
    // What else happened to the same objects may have led there.
    let on_their_keys = only(search, &pinned, &with_those_on_their_keys(&pinned, &witnesses[0]));
    add(&on_their_keys, &[]);
    add(&on_their_keys, &nearest(search, &on_their_keys));
    for plan in &plans {
        add(plan, &[]);
        nearest(search, plan).into_iter().take(FAULTS).for_each(|step| add(plan, &[step]));
    }
    let near = nearest(search, first);
    for (at, one) in near.iter().take(FAULTS).enumerate() {
        near[..at].iter().for_each(|other| add(first, &[other, one]));
    }
    add(first, &near);
    for before_ms in BEFORE_MS {
        let plan = only(search, &pinned, &with_those_before(&pinned, &witnesses[0], before_ms));
        add(&plan, &[]);
        nearest(search, &plan).into_iter().take(FAULTS).for_each(|step| add(&plan, &[step]));
    }
    let workload = search.workload();
    let all = places(&pinned).len();
    let smaller = candidates.into_iter().filter(|plan| places(plan).len() < all);
    search.advance(smaller.map(|plan| cut(&plan, end_ms(&plan), workload)))?;
    Ok(())
}

/// The plan with no operations but these.
pub(super) fn only(search: &Search<'_>, plan: &Plan, kept: &BTreeSet<Place>) -> Plan {
    let others: Vec<Place> = places(plan).into_iter().filter(|place| !kept.contains(place)).collect();
    without(plan, &others, search.workload())
}

fn with_those_on_their_keys(plan: &Plan, named: &BTreeSet<Place>) -> BTreeSet<Place> {
    let key = |(client, at): &Place| plan.scripts[*client][*at].op.key.as_deref();
    let keys: BTreeSet<Option<&str>> = named.iter().map(key).collect();
    places(plan).into_iter().filter(|place| keys.contains(&key(place))).collect()
}

fn with_those_before(plan: &Plan, named: &BTreeSet<Place>, before_ms: u64) -> BTreeSet<Place> {
    let at_ms = |(client, at): &Place| plan.scripts[*client][*at].at_ms;
    let is_before = |place: &Place| {
        named.iter().any(|named| (at_ms(named).saturating_sub(before_ms)..=at_ms(named)).contains(&at_ms(place)))
    };
    places(plan).into_iter().filter(is_before).collect()
}

pub(super) fn with(plan: &Plan, schedule: &[&Step]) -> Plan {
    let mut schedule: Schedule = schedule.iter().map(|&step| step.clone()).collect();
    schedule.sort_by_key(|step| (step.at_ms, step.id));
    Plan { schedule, ..plan.clone() }
}

/// When every fault is healed and every operation answered, or given up.
pub(super) fn end_ms(plan: &Plan) -> u64 {
    let asked = plan.scripts.iter().flatten().map(|planned| planned.at_ms + plan.deadline_ms);
    let ends = plan.schedule.iter().map(Step::ends_ms).chain(asked);
    ends.max().unwrap_or(0).clamp(plan.start_ms + 1, plan.length_ms)
}

/// The faults that hit something, those first that were there when one of the plan's operations was asked, or nearly.
pub(super) fn nearest<'p>(search: &Search<'_>, plan: &'p Plan) -> Vec<&'p Step> {
    let asked: Vec<u64> = plan.scripts.iter().flatten().map(|planned| planned.at_ms).collect();
    let effects = &search.trial.results.effects;
    let is_effective = |step: &&Step| effects.iter().any(|effect| effect.step == step.id && effect.is_effective());
    let mut near: Vec<&Step> = plan.schedule.iter().filter(is_effective).collect();
    near.sort_by_key(|step| {
        let apart = |at_ms: &u64| step.at_ms.saturating_sub(*at_ms).max(at_ms.saturating_sub(step.ends_ms()));
        (asked.iter().map(apart).min(), Reverse(step.at_ms))
    });
    near
}
