//! Runs candidates with shorter time limits, so that an attempt does not wait for minutes to prove that a rule never
//! holds or that a job is lost.
//!
//! A shorter limit must never decide the result. A failure under the short limits is tentative until [`confirm`] has
//! repeated it with the real limits. An attempt that reaches a short limit without the failure is repeated at once.

use std::time::Duration;

use netsplit_core::pipeline::Trial;
use netsplit_core::plan::case::Case;
use netsplit_core::plan::to_millis;
use netsplit_core::shrink::Search;
use netsplit_core::shrink::oracle::{ShortenedCase, wait_after_main_phase};
use netsplit_core::simulate::SimulationError;

use crate::config_types::application::request::Period;
use crate::config_types::{ProgramConfig, ProgramPlan};

/// The time limit of an `eventually` check during an attempt.
const CHECK_TIME_LIMIT: Duration = Duration::from_secs(20);

/// The longest wait of the recovery checks during an attempt. It covers the lock timeouts of common job queues.
const RECOVERY_TIME_LIMIT: Duration = Duration::from_mins(2);

/// The wait after the main phase from which the short limits save more time than the confirmation costs.
const MIN_WAIT: Duration = Duration::from_mins(1);

/// The wait from which the first result is confirmed immediately. The short limits cover only a small part of such a
/// wait, so they may mistake late work for lost work and mislead the whole search.
const LONG_WAIT: Duration = Duration::from_mins(10);

/// Shortens the limits of a case whose programs have already run. Returns `None` if the limits are already short.
pub(super) fn shorten(case: &Case) -> Option<ShortenedCase> {
    let (mut plan, mut smallest_limit) = (case.plan.clone(), None);
    let mut cluster = plan.program_config()?.clone();
    let recovery = cluster.application.recovery.as_mut();
    if let Some(recovery) = recovery.filter(|recovery| recovery.late_work_timeout() > RECOVERY_TIME_LIMIT) {
        // The wait must outlast the bound that the user has set.
        let limit = RECOVERY_TIME_LIMIT.max(recovery.within.unwrap_or_default().saturating_mul(2));
        recovery.max_wait = Some(limit.min(recovery.late_work_timeout()));
        plan.recovery_ms = plan.recovery_ms.min(to_millis(limit));
        smallest_limit = Some(limit);
    }
    let checks = cluster.application.eventually.values_mut();
    for check in checks.filter(|check| check.time_limit(case.plan.largest_clock_step()) > CHECK_TIME_LIMIT) {
        check.within = Some(Period(CHECK_TIME_LIMIT));
        smallest_limit = Some(CHECK_TIME_LIMIT);
    }
    let smallest_limit = smallest_limit?;
    // Only time limits have changed, so these are the programs that were already approved.
    cluster.allow();
    plan.set_program_config(cluster);
    Some(ShortenedCase { case: case.with_plan(plan).ok()?, smallest_limit })
}

/// Returns whether the search for a smaller version of `original` should use the short limits.
pub(super) fn saves_time(original: &Trial) -> bool {
    wait_after_main_phase(original) >= MIN_WAIT
        && shorten(&original.case).is_some_and(|short| short.smallest_limit < wait_after_main_phase(original))
}

/// Returns whether the current result should be confirmed before the search continues.
pub(super) fn is_confirmation_due(search: &Search<'_>) -> bool {
    let has_long_wait = |trial: &Trial| wait_after_main_phase(trial) >= LONG_WAIT;
    !search.has_confirmed_short_waits && search.last_confirmed.as_ref().is_some_and(has_long_wait)
}

/// Repeats a tentative result with the real limits, even if the budget is spent. If the failure does not occur, returns
/// `false` and takes the search back to the last confirmed run, from which it continues with the real limits.
pub(super) fn confirm(search: &mut Search<'_>) -> Result<bool, SimulationError> {
    let Some(last_confirmed) = search.last_confirmed.take() else { return Ok(true) };
    let confirmed_trial = search.oracle.run_with_real_limits(search.trial.case.clone())?;
    search.has_confirmed_short_waits = confirmed_trial.is_some();
    if confirmed_trial.is_none() {
        search.oracle.shortcut = None;
    }
    search.trial = confirmed_trial.unwrap_or(last_confirmed);
    search.oracle.report_progress(search.plan());
    Ok(search.has_confirmed_short_waits)
}
