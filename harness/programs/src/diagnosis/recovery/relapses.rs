//! Finds operations that succeed again after a fault, but keep failing some of the time.
//!
//! One success does not prove a recovery. For example, a pool may keep handing out the connections that a fault broke.

use std::collections::BTreeMap;
use std::time::Duration;

use super::attempts::Attempt;
use super::periods::HealedPeriod;

/// The number of errors, and their share of the requests, that a few stale connections do not explain.
const MIN_ERRORS: usize = 5;
const MIN_ERROR_PERCENT: usize = 10;

/// The errors of one operation on one node, long after a fault.
#[derive(Clone, Debug)]
pub(super) struct Relapse {
    pub(super) healed_at: Duration,
    /// The start of the requests that were counted.
    pub(super) since: Duration,
    pub(super) errors: usize,
    pub(super) total: usize,
    pub(super) last_error: Attempt,
}

/// Looks at the requests of `period` from `since` on. An operation that also had errors before `first_fault` is ignored.
pub(super) fn find_relapse(
    attempts: &[Attempt],
    first_fault: Duration,
    period: HealedPeriod,
    since: Duration,
) -> Option<Relapse> {
    let mut groups: BTreeMap<(&str, &str), Vec<&Attempt>> = BTreeMap::new();
    for attempt in attempts {
        groups.entry((&attempt.operation, &attempt.node)).or_default().push(attempt);
    }
    groups.into_values().find_map(|group| {
        if group.iter().any(|attempt| attempt.is_error && attempt.ended_at < first_fault) {
            return None;
        }
        let late_attempts: Vec<&Attempt> = group
            .into_iter()
            .filter(|attempt| attempt.started_at >= period.start && period.contains(attempt.ended_at))
            .skip_while(|attempt| attempt.error.is_some())
            .filter(|attempt| attempt.started_at >= since)
            .collect();
        let total = late_attempts.len();
        let errors = late_attempts.iter().filter(|attempt| attempt.is_error).count();
        if errors < MIN_ERRORS || errors * 100 < total * MIN_ERROR_PERCENT {
            return None;
        }
        let last_error = late_attempts.into_iter().rfind(|attempt| attempt.is_error)?.clone();
        Some(Relapse { healed_at: period.start, since, errors, total, last_error })
    })
}
