//! Chooses the passes for a plan, and repeats them until the plan stops getting smaller.
//!
//! | Module | Purpose |
//! |---|---|
//! | `neighborhood` | Tries the operations and faults near the evidence, because each run takes seconds. |
//! | `application` | Goes straight to the requests that an application's finding names. |
//! | `fault_alignment` | Moves faults so that they hit the same step of a request in a smaller run. |
//! | `retiming` | Tries the transactions in the evidence at different times. |
//! | `delayed_writes` | Tries a write that a fault delayed at different times before the fault. |
//! | `merge_faults` | Merges overlapping faults into a single fault. |
//! | `same_violation` | Rejects candidates that break the same rule for another reason. |
//! | `short_waits` | Runs candidates with shorter time limits, and confirms the result with the real limits. |

mod application;
mod delayed_writes;
mod fault_alignment;
mod merge_faults;
mod neighborhood;
mod retiming;
mod same_violation;
mod short_waits;

use netsplit_core::plan::Plan;
use netsplit_core::shrink::passes::{
    Pass, remove_clients, remove_faults, remove_final_reads, remove_operations, trim_end,
};
use netsplit_core::shrink::{Search, Shrinker, nodes, times};
use netsplit_core::simulate::SimulationError;

use crate::config_types::ProgramCluster;
use crate::shrink::same_violation::SameViolation;

/// The passes for real programs. Their runs take seconds and the budget usually expires first, so the passes that help
/// a reader most come first.
const PROGRAM_PASSES: &[Pass] = &[
    neighborhood::try_short_runs,
    retiming::try_retimed_transactions,
    delayed_writes::try_delayed_writes,
    neighborhood::try_prefix,
    // Most failures need only one fault.
    neighborhood::try_single_faults,
    neighborhood::try_fault_windows,
    neighborhood::try_nearest_operations,
    neighborhood::thin_out_writes,
    merge_faults::merge_overlapping_stops,
    neighborhood::try_single_faults,
    neighborhood::try_nearest_faults,
    neighborhood::try_nearest_operations,
    remove_faults,
    neighborhood::try_nearest_operations,
    neighborhood::remove_other_operations,
    remove_operations,
    nodes::remove_fault_targets,
    times::close_gaps,
    trim_end,
    remove_final_reads,
    remove_clients,
    nodes::drop_nodes,
    times::tidy_up,
    remove_faults,
    remove_operations,
];

/// The passes that precede [`PROGRAM_PASSES`] for an application with only a few faults, if the operations that the
/// finding names are not enough. These passes need the fewest runs.
const APPLICATION_PASSES: &[Pass] =
    &[neighborhood::try_warmed_up_counterexample, remove_faults, neighborhood::try_nearest_operations];

/// The maximum number of faults for which [`APPLICATION_PASSES`] are used.
const MAX_APPLICATION_FAULTS: usize = 4;

/// The passes for an application whose plan [is small](application::is_small).
const SMALL_APPLICATION_PASSES: &[Pass] = &[
    application::tidy_up,
    remove_faults,
    remove_operations,
    nodes::remove_fault_targets,
    remove_final_reads,
    nodes::drop_nodes,
];

impl Shrinker for ProgramCluster {
    /// Shrinks the plan, and confirms a result that was found with short time limits.
    fn run_passes(&self, search: &mut Search<'_>) -> Result<(), SimulationError> {
        if let Some(original) = SameViolation::new(&search.trial, search.oracle.signature()) {
            search.oracle.guard = Box::new(move |candidate| original.accepts(candidate));
        }
        if short_waits::saves_time(&search.trial) {
            search.oracle.shortcut = Some(short_waits::shorten);
        }
        loop {
            let is_complete = repeat_passes(search)?;
            if short_waits::confirm(search)? && is_complete {
                return Ok(());
            }
        }
    }
}

/// Repeats the passes until a round removes nothing or a limit is reached. Returns `false` if the passes were
/// interrupted because a [confirmation](short_waits::confirm) is due.
fn repeat_passes(search: &mut Search<'_>) -> Result<bool, SimulationError> {
    if search.plan().settings().has_services {
        application::try_named_operations(search)?;
        if search.plan().schedule.len() <= MAX_APPLICATION_FAULTS {
            run_round(search, APPLICATION_PASSES, application::is_small)?;
        }
    }
    loop {
        let size_before = search.size_without_length();
        if application::is_small(search.plan()) {
            run_round(search, SMALL_APPLICATION_PASSES, |_| false)?;
        } else {
            run_round(search, PROGRAM_PASSES, application::is_small)?;
        }
        if short_waits::is_confirmation_due(search) {
            return Ok(false);
        }
        if search.size_without_length() == size_before || search.oracle.is_exhausted() {
            return Ok(true);
        }
    }
}

/// Runs `passes` in order, until the plan `is_done` or a confirmation is due.
fn run_round(search: &mut Search<'_>, passes: &[Pass], is_done: fn(&Plan) -> bool) -> Result<(), SimulationError> {
    for pass in passes {
        if is_done(search.plan()) || short_waits::is_confirmation_due(search) {
            break;
        }
        pass(search)?;
    }
    Ok(())
}
