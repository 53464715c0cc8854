//! Measures how long the hosts of an operation need to become ready.

use netsplit_nemesis::Step;
use netsplit_nemesis::operations::STOP;

use crate::pipeline::Trial;
use crate::statistics::{Estimate, to_f64};

/// Returns the longest time from the end of a step, when its host starts or joins, until the operation was complete. The time
/// is infinite if an operation did not complete.
pub(super) fn measure(Trial { case, recording, .. }: &Trial) -> Option<Estimate> {
    let time_ms = |step: &Step| {
        let completed_ms = recording.impacts.get(&step.id).and_then(|impact| impact.completed_ms);
        let wait_ms = completed_ms.and_then(|ms| ms.checked_sub(recording.resolve_step(step).ends_ms()));
        wait_ms.map_or(f64::INFINITY, to_f64)
    };

    // The operator does not wait for a real program that it has only stopped.
    let is_awaited = |step: &&Step| case.settings().has_known_design || step.fault.family() != STOP.name;
    case.schedule.iter().filter(is_awaited).map(time_ms).reduce(f64::max).map(Estimate::exact)
}
