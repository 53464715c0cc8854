//! What it takes of a shrunk run: the run without each fault, with usual disks, with a shorter fault, and with a message let through that a cut
//! took.

use std::collections::{BTreeMap, BTreeSet};

use netsplit_nemesis::{CutKind, Fault, Step};
use netsplit_runtime::net::message_log::MessageEvent;

use super::Search;
use super::oracle::Variation;
use crate::judge::experiment::{Change, Experiment};
use crate::pipeline::Trial;
use crate::plan::Plan;
use crate::simulate::redis_kind::NoRedis;

/// Faults that are looked at, and messages that are let through: a run that was cut down has fewer.
const FAULTS: usize = 8;
const MESSAGES: usize = 6;

/// The length from which on a fault matters is looked for in so many steps, each half of the one before.
const HALVINGS: u32 = 6;

/// Lengths are tried in multiples of this.
const UNIT_MS: u64 = 10;

/// Makes them, as far as the budget goes.
pub(super) fn experiments(search: &Search<'_>) -> Result<Vec<Experiment>, NoRedis> {
    let plan = search.plan();
    let faults = plan.schedule.iter().take(FAULTS).map(|step| (Some(step.id), Change::Without, without(plan, step)));
    let usual = || (None, Change::UsualDisks, Plan { syncs_ms: BTreeMap::new(), ..plan.clone() });
    let mut made = search.oracle.compared(faults.chain((!plan.syncs_ms.is_empty()).then(usual)).collect())?;
    let needed: BTreeSet<u32> = made.iter().filter(|one| !one.shows).filter_map(|one| one.step).collect();
    for step in plan.schedule.iter().filter(|step| needed.contains(&step.id)) {
        made.extend(shorter(search, step)?);
        let passing = let_pass(&search.trial, step).into_iter().take(MESSAGES);
        made.extend(search.oracle.compared(passing.collect())?);
    }
    Ok(made)
}

fn without(plan: &Plan, step: &Step) -> Plan {
    let mut plan = plan.clone();
    plan.schedule.retain(|other| other.id != step.id);
    plan
}

/// The longest that it may last without showing the anomaly, and the shortest that shows it, as far as halving finds them.
fn shorter(search: &Search<'_>, step: &Step) -> Result<Vec<Experiment>, NoRedis> {
    let (mut least_ms, mut most_ms) = (0_u64, step.lasts_ms.min(search.plan().length_ms.saturating_sub(step.at_ms)));
    let mut ends = [None, None];
    for _ in 0..HALVINGS {
        let lasts_ms = least_ms.midpoint(most_ms) / UNIT_MS * UNIT_MS;
        if lasts_ms <= least_ms || lasts_ms >= most_ms {
            break;
        }
        let mut plan = search.plan().clone();
        plan.schedule.iter_mut().filter(|other| other.id == step.id).for_each(|step| step.lasts_ms = lasts_ms);
        let made = search.oracle.compared(vec![(Some(step.id), Change::Shorter { lasts_ms }, plan)])?;
        let Some(one) = made.into_iter().next() else { break };
        let (bound, end) = if one.shows { (&mut most_ms, 1) } else { (&mut least_ms, 0) };
        *bound = lasts_ms;
        ends[end] = Some(one);
    }
    Ok(ends.into_iter().flatten().collect())
}

/// For each link that a cut closes, the run in which it closes only when the first message has passed that it took there and that is about
/// what the operations are about.
#[deny(clippy::wildcard_enum_match_arm)]
fn let_pass(trial: &Trial, step: &Step) -> Vec<Variation> {
    let plan = &trial.case.plan;
    let is_steady = match step.fault {
        Fault::Cut { .. } | Fault::CutLinks { .. } | Fault::Isolate { .. } => true,
        Fault::OneWay { .. }
        | Fault::Flap { .. }
        | Fault::Crash { .. }
        | Fault::PowerLoss { .. }
        | Fault::Amnesia { .. }
        | Fault::Pause { .. }
        | Fault::Interleave { .. }
        | Fault::Skew { .. }
        | Fault::Slow { .. }
        | Fault::Weather { .. }
        | Fault::Throttle { .. }
        | Fault::Disk { .. }
        | Fault::FlipBit { .. } => false,
    };
    let Some(kind) = step.fault.cut_kind().filter(|_| is_steady) else { return Vec::new() };
    let Some(impact) = trial.recording.impacts.get(&step.id) else { return Vec::new() };
    let (record, names) = (&trial.recording.record, names(plan));
    let mut links = BTreeSet::new();
    let mut runs = Vec::new();
    for (message, content) in trial.recording.contents.of(&record.messages) {
        let [from, to] = [message.from, message.to].map(|host| &*record.hosts[usize::from(host)]);
        let sent_ms = message.time_ns / 1_000_000;
        // What is under way when a cut begins is lost with it, or waits.
        let due_ms = sent_ms + latency_ms(plan, [from, to]);
        let is_taken = due_ms >= step.at_ms && sent_ms < step.ends_ms() && step.fault.blocks(&impact.hosts, from, to);
        let is_about_them = || names.iter().any(|name| content.windows(name.len()).any(|part| part == name.as_bytes()));
        if message.what != MessageEvent::Send || !is_taken || links.contains(&(from, to)) || !is_about_them() {
            continue;
        }
        links.insert((from, to));
        let change = Change::LetsPass { from: from.to_owned(), to: to.to_owned(), sent_ms };
        runs.push((
            Some(step.id),
            change,
            closing_later(trial, step, kind, [from, to], due_ms + plan.tick_ms, &impact.hosts),
        ));
    }
    runs
}

fn latency_ms(plan: &Plan, link: [&str; 2]) -> u64 {
    let known = plan.latencies.iter().find(|known| link.contains(&&*known.a) && link.contains(&&*known.b));
    known.map_or(plan.tick_ms, |known| known.ms)
}

/// What operations are about: their objects and their arguments. A single letter stands in every message.
fn names(plan: &Plan) -> BTreeSet<&str> {
    let operations = plan.scripts.iter().flatten().map(|planned| &planned.op);
    operations.flat_map(|op| op.key.as_deref().into_iter().chain(op.texts())).filter(|name| name.len() > 1).collect()
}

/// The plan in which a cut closes one of its links later than the others.
fn closing_later(trial: &Trial, step: &Step, kind: CutKind, link: [&str; 2], from_ms: u64, struck: &[String]) -> Plan {
    let mut plan = trial.case.plan.clone();
    let everyone = trial.case.cluster().everyone();
    let is_cut = |a: &str, b: &str| step.fault.blocks(struck, a, b) || step.fault.blocks(struck, b, a);
    let pairs =
        everyone.iter().enumerate().flat_map(|(at, a)| everyone[..at].iter().map(move |b| (b.clone(), a.clone())));
    let (later, others) =
        pairs.filter(|(a, b)| is_cut(a, b)).partition(|(a, b)| link.contains(&&**a) && link.contains(&&**b));
    let cut = |links| Fault::CutLinks { kind, links };
    let id = plan.schedule.iter().map(|step| step.id).max().unwrap_or(0) + 1;
    let later = Step {
        id,
        at_ms: from_ms,
        lasts_ms: step.ends_ms().saturating_sub(from_ms),
        fault: cut(later),
        ..step.clone()
    };
    let all = plan.schedule.iter_mut().find(|other| other.id == step.id).expect("the step belongs to the plan");
    all.fault = cut(others);
    plan.schedule.push(later);
    plan.schedule.retain(|step| !step.fault.is_void() && step.lasts_ms > 0);
    plan.schedule.sort_by_key(|step| (step.at_ms, step.id));
    plan
}
