//! Chooses the passes for a plan, and repeats them until the plan stops getting smaller.

use super::passes::{
    APPLICATION_PASSES, MAX_APPLICATION_FAULTS, PROGRAM_PASSES, Pass, SIMULATED_SYSTEM_PASSES, SMALL_APPLICATION_PASSES,
};
use super::{Search, Size, application, short_waits};
use crate::plan::Plan;
use crate::simulate::redis_kind::NoRedis;

/// Repeats the passes until a round removes nothing or a limit is reached. Returns `false` if the passes were
/// interrupted because a [confirmation](short_waits::confirm) is due.
pub(super) fn run_passes(search: &mut Search<'_>) -> Result<bool, NoRedis> {
    if search.plan().settings().has_services {
        application::try_named_operations(search)?;
        if search.plan().schedule.len() <= MAX_APPLICATION_FAULTS {
            run_round(search, APPLICATION_PASSES, application::is_small)?;
        }
    }
    loop {
        let size_before = Size::from_plan(search.plan());
        if application::is_small(search.plan()) {
            run_round(search, SMALL_APPLICATION_PASSES, |_| false)?;
        } else if search.trial.case.settings().has_expensive_runs {
            run_round(search, PROGRAM_PASSES, application::is_small)?;
        } else {
            run_round(search, SIMULATED_SYSTEM_PASSES, |_| false)?;
        }
        if short_waits::is_confirmation_due(search) {
            return Ok(false);
        }
        if Size::from_plan(search.plan()) == size_before || search.oracle.is_exhausted() {
            return Ok(true);
        }
    }
}

/// Runs `passes` in order, until the plan `is_done` or a confirmation is due.
fn run_round(search: &mut Search<'_>, passes: &[Pass], is_done: fn(&Plan) -> bool) -> Result<(), NoRedis> {
    for pass in passes {
        if is_done(search.plan()) || short_waits::is_confirmation_due(search) {
            break;
        }
        pass(search)?;
    }
    Ok(())
}
