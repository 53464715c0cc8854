//! A write that a fault delayed, and that overwrote what was acknowledged meanwhile. No witness names it, and it meets the fault at the right
//! moment only because others had kept it waiting. So one run tries it at many times before that fault, each on a key of its own.

use std::time::Duration;

use netsplit_checker::{Operation, Outcome};
use netsplit_nemesis::{Fault, Step};
use netsplit_workloads::{Planned, Script};

use super::guesses::end_ms;
use super::passes::{cut, earliest, invoked, pinned, places};
use super::{Search, around};
use crate::plan::Plan;
use crate::simulate::redis_kind::NoRedis;

/// How many times are tried.
const COPIES: u64 = 12;

/// So many later writes are kept: to overwrite one alone may change no count.
const LATER: usize = 2;

/// A witness of so few operations is tried as it is.
const SMALL_WITNESS: usize = 4;

/// Tries the slowest write of the witness's key during which a fault began, with that fault and the last writes that were acknowledged
/// while it lasted. Half of the fault comes first: a server may drop a request whose client has given up.
pub(super) fn writes(search: &mut Search<'_>) -> Result<(), NoRedis> {
    let size = places(search.plan()).len();
    let tries: Vec<Plan> = [2, 1].into_iter().filter_map(|parts| copies(search, parts)).collect();
    if search.advance(tries.into_iter().filter(|plan| places(plan).len() < size))?.is_some() {
        around::operations(search)?;
    }
    Ok(())
}

/// A write as it ran.
struct Write<'p> {
    planned: &'p Planned,
    ended_ms: u64,
    is_acknowledged: bool,
}

/// With the first of so many parts of the fault.
fn copies(search: &Search<'_>, parts: u64) -> Option<Plan> {
    let evidence = earliest(search).filter(|evidence| evidence.operations.len() > SMALL_WITNESS)?;
    let (plan, invoked, workload) = (pinned(search), invoked(&search.trial), search.workload());
    let planned = |index: &u64| invoked.get(index).map(|(client, at)| &plan.scripts[*client][*at]);
    let key = evidence.operations.iter().find_map(planned)?.op.key.as_ref()?;
    let write = |operation: &Operation<'_>| {
        let planned =
            planned(&operation.index()).filter(|it| it.op.key.as_ref() == Some(key) && !(workload.pure)(&it.op))?;
        let ended = operation.completion.map_or(Duration::MAX, |event| event.time);
        let (ended_ms, outcome) = (u64::try_from(ended.as_millis()).unwrap_or(u64::MAX), operation.outcome());
        let is_acknowledged = matches!(outcome, Outcome::Ok(_));
        (!matches!(outcome, Outcome::Fail)).then_some(Write { planned, ended_ms, is_acknowledged })
    };
    let writes: Vec<Write<'_>> = search.trial.recording.history.operations().ok()?.iter().filter_map(write).collect();
    let (delayed, fault) = slowest(&writes, &plan.schedule)?;
    let fault = Step { lasts_ms: fault.lasts_ms / parts, ..fault.clone() };
    let is_meanwhile =
        |it: &&Write<'_>| it.is_acknowledged && it.planned.at_ms > fault.at_ms && it.ended_ms < fault.ends_ms();
    let later: Vec<&Write<'_>> = writes.iter().rev().filter(is_meanwhile).take(LATER).collect();
    later.first()?;
    let mut scripts: Vec<Script> = Vec::new();
    for copy in 1..=COPIES {
        let early = Planned { at_ms: fault.at_ms - (fault.at_ms - delayed.at_ms) * copy / COPIES, ..delayed.clone() };
        for mut planned in later.iter().map(|write| write.planned.clone()).chain([early]) {
            planned.op.key = Some(format!("{key}c{copy}"));
            scripts.push(vec![planned]);
        }
    }
    let (setup, finale) = ((workload.setup)(&scripts), (workload.finale)(&scripts));
    let tries = Plan { scripts, setup, finale, schedule: vec![fault], ..plan.clone() };
    Some(cut(&tries, end_ms(&tries), workload))
}

/// The write that took longest of those during which a fault began, and the last such fault.
fn slowest<'p>(writes: &[Write<'p>], schedule: &'p [Step]) -> Option<(&'p Planned, &'p Step)> {
    let met = writes.iter().filter_map(|write| {
        let is_met = |step: &&Step| {
            !matches!(step.fault, Fault::Interleave { .. })
                && (write.planned.at_ms..write.ended_ms).contains(&step.at_ms)
        };
        Some((write, schedule.iter().rfind(is_met)?))
    });
    met.max_by_key(|(write, _)| write.ended_ms - write.planned.at_ms).map(|(write, step)| (write.planned, step))
}
