//! A deterministic measure of the cost of a run. It limits the shrinking of simulated systems, so that the result is
//! the same on every machine.

use crate::pipeline::Trial;
use crate::plan::to_millis;

/// The limit for each failure that `netsplit run` or a test shrinks automatically.
pub const DEFAULT_WORK_LIMIT: u64 = 12_000_000;

/// The limit for `netsplit shrink`.
pub const THOROUGH_WORK_LIMIT: u64 = 30 * DEFAULT_WORK_LIMIT;

/// The cost of setting up and checking a run. It also bounds the number of attempts.
const COST_PER_RUN: u64 = 2000;

/// The cost of sending or delivering a message.
const COST_PER_MESSAGE_EVENT: u64 = 4;

/// The cost of recording and checking an event of the history.
const COST_PER_HISTORY_EVENT: u64 = 10;

/// Returns the cost of a run. The unit is the cost of advancing one idle host by one tick, which is a few microseconds
/// in a release build.
pub fn run_cost(trial: &Trial) -> u64 {
    let Trial { case, recording, .. } = trial;
    let tick_count = to_millis(recording.simulated) / case.tick_ms.max(1);
    COST_PER_RUN
        + tick_count * recording.record.hosts.len() as u64
        + COST_PER_MESSAGE_EVENT * recording.record.messages.len() as u64
        + COST_PER_HISTORY_EVENT * recording.history.len() as u64
}
