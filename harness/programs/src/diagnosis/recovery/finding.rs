//! The findings of the recovery checks, and the template that describes each of them.

use std::time::Duration;

use netsplit_checker::Evidence;
use netsplit_core::recording::format_timestamp;
use netsplit_core::untrusted::sanitize;

use super::attempts::Attempt;
use super::backlog::Backlog;
use super::events::Retry;
use super::relapses::Relapse;
use crate::config_types::application::recovery::Percentage;
use crate::diagnosis::checks::describe::format_seconds;

/// The maximum length of a program's error or of a request in a description, in characters.
const MAX_QUOTE_CHARS: usize = 200;

/// A way in which a system failed to recover, or missed a bound in the `[recovery]` table.
#[derive(Clone, Debug)]
pub struct RecoveryFinding(pub(super) Problem);

/// The facts of a [`RecoveryFinding`].
#[derive(Clone, Debug)]
pub(super) enum Problem {
    /// The system kept accepting jobs but stopped processing them.
    Stalled { backlog: Backlog, waited: Duration, next_fault: Option<Duration> },
    /// The system was still processing jobs when `max_wait` ended.
    Unfinished { backlog: Backlog, waited: Duration },
    /// An operation that had worked before a fault did not work again.
    NotRecovered { failure: Attempt, healed_at: Duration, next_fault: Option<Duration> },
    /// An action that had failed kept failing when it was retried.
    FailedRetry { retry: Retry, ended_at: Duration, healed_at: Duration },
    /// Requests were still open long after the last fault. The fields describe the oldest request.
    HungRequests { count: usize, node: String, request: String, sent_at: Duration, waited: Duration },
    /// An operation worked again only some of the time.
    Relapse(Relapse),
    /// An operation worked again later than `within` allows.
    SlowRequests { failure: Attempt, healed_at: Duration, bound: Duration },
    /// Acknowledged work became visible later than `within` allows.
    LateWork { behind_after: Duration, done_after: Duration, bound: Duration },
    /// Fewer requests succeeded than `min_success_rate` requires.
    LowSuccessRate { succeeded: usize, total: usize, bound: Percentage },
}

impl RecoveryFinding {
    /// Returns the stable name of the anomaly.
    pub fn anomaly(&self) -> &'static str {
        match self.0 {
            Problem::Stalled { .. } => "stalled",
            Problem::NotRecovered { .. } | Problem::FailedRetry { .. } | Problem::Relapse(_) => "not-recovered",
            Problem::HungRequests { .. } => "hung-request",
            Problem::SlowRequests { .. } | Problem::LateWork { .. } | Problem::Unfinished { .. } => "slow-recovery",
            Problem::LowSuccessRate { .. } => "low-success-rate",
        }
    }

    /// Returns the time at which the problem was last seen, and the node that had it. Returns `None` if the last
    /// operation in the evidence determines both.
    pub(crate) fn observed_at(&self, load_end: Duration, run_end: Duration) -> Option<(Duration, Option<String>)> {
        match &self.0 {
            Problem::Stalled { .. } | Problem::Unfinished { .. } => None,
            Problem::NotRecovered { failure, .. }
            | Problem::Relapse(Relapse { last_error: failure, .. })
            | Problem::SlowRequests { failure, .. } => Some((failure.ended_at, Some(failure.node.clone()))),
            Problem::FailedRetry { retry, ended_at, .. } => Some((*ended_at, Some(retry.node.clone()))),
            Problem::HungRequests { node, .. } => Some((run_end, Some(node.clone()))),
            Problem::LateWork { behind_after, .. } => Some((load_end + *behind_after, None)),
            Problem::LowSuccessRate { .. } => Some((load_end, None)),
        }
    }

    /// Returns the headline of a report about the system named `system`.
    pub fn title(&self, system: &str) -> String {
        match &self.0 {
            Problem::Stalled { backlog: Backlog { missing, accepted, .. }, next_fault: None, .. } => {
                format!("Stalled: {missing} of {accepted} jobs never ran in {system}")
            }
            Problem::Stalled { .. } => format!("Stalled: {system} ran no jobs between two faults"),
            Problem::NotRecovered { failure: Attempt { operation, .. }, .. }
            | Problem::Relapse(Relapse { last_error: Attempt { operation, .. }, .. })
            | Problem::FailedRetry { retry: Retry { operation, .. }, .. } => {
                format!("No recovery: `{}` kept failing in {system} after a fault", quote(operation))
            }
            Problem::HungRequests { count: 1, .. } => format!("Hung request: {system} never completed 1 request"),
            Problem::HungRequests { count, .. } => format!("Hung requests: {system} never completed {count} requests"),
            Problem::SlowRequests { bound, .. }
            | Problem::LateWork { bound, .. }
            | Problem::Unfinished { waited: bound, .. } => {
                format!("Slow recovery: {system} needed more than {}", format_period(*bound))
            }
            Problem::LowSuccessRate { bound, .. } => {
                format!("Low success rate: {system} completed less than {bound} of its requests")
            }
        }
    }

    /// Describes the finding in complete sentences, without the final period.
    fn describe(&self) -> String {
        let until = |next_fault: &Option<Duration>| match next_fault {
            Some(time) => format!("before the next fault at {}", format_timestamp(*time)),
            None => "before netsplit stopped waiting".to_owned(),
        };
        match &self.0 {
            Problem::Stalled { backlog, waited, next_fault } => format!(
                "{} of {} acknowledged jobs were not done {}, including the last {}. The system still accepted jobs \
                 while no fault was active, but it did none of them for {}",
                backlog.missing,
                backlog.accepted,
                until(next_fault),
                backlog.newest_missing.len(),
                format_period(*waited)
            ),
            Problem::Unfinished { backlog, waited } => format!(
                "{} of {} acknowledged jobs were not done {} after the load, when netsplit stopped waiting. The system \
                 was still processing jobs. Raise `recovery.max_wait`, or lower `rate`",
                backlog.missing,
                backlog.accepted,
                format_period(*waited)
            ),
            Problem::NotRecovered { failure, healed_at, next_fault } => format!(
                "`{}` requests had worked earlier, but they did not work again {}. {}",
                quote(&failure.operation),
                until(next_fault),
                describe_failure(failure, *healed_at)
            ),
            Problem::FailedRetry { retry, ended_at, healed_at } => format!(
                "Action #{} kept failing when netsplit retried it: `{}`. The fault ended at {}, and the last retry on \
                 {} failed {} later: {}",
                retry.index,
                quote(&retry.request),
                format_timestamp(*healed_at),
                retry.node,
                format_period(ended_at.saturating_sub(*healed_at)),
                quote_error(retry.error.as_deref())
            ),
            Problem::HungRequests { count, node, request, sent_at, waited } => format!(
                "{node} received `{}` at {} and had neither responded nor closed the connection after {} \
                 without a fault. {}",
                quote(request),
                format_timestamp(*sent_at),
                format_period(*waited),
                match count - 1 {
                    0 => "No other request was still open".to_owned(),
                    1 => "One more request was still open".to_owned(),
                    other_count => format!("{other_count} more requests were still open"),
                }
            ),
            Problem::Relapse(relapse) => describe_relapse(relapse),
            Problem::SlowRequests { failure, healed_at, bound } => format!(
                "`recovery.within` is {}, but no `{}` request succeeded in that time. {}",
                format_period(*bound),
                quote(&failure.operation),
                describe_failure(failure, *healed_at)
            ),
            Problem::LateWork { behind_after, done_after, bound } => format!(
                "`recovery.within` is {}, but acknowledged work was still missing {} after the load and the faults \
                 had ended. All work was done after {}",
                format_period(*bound),
                format_period(*behind_after),
                format_period(*done_after)
            ),
            Problem::LowSuccessRate { succeeded, total, bound } => format!(
                "{succeeded} of {total} requests succeeded ({}.{}%), and `recovery.min_success_rate` is {bound}",
                succeeded * 100 / total,
                succeeded * 1000 / total % 10
            ),
        }
    }

    /// Converts the finding to the form that results store.
    pub(super) fn to_evidence(&self) -> Evidence {
        let operations: Vec<u64> = match &self.0 {
            Problem::Stalled { backlog, .. } | Problem::Unfinished { backlog, .. } => {
                backlog.newest_missing.first().map(|(index, _)| *index).into_iter().chain(backlog.last_read).collect()
            }
            Problem::NotRecovered { failure, .. }
            | Problem::Relapse(Relapse { last_error: failure, .. })
            | Problem::SlowRequests { failure, .. } => Vec::from_iter(failure.index),
            Problem::FailedRetry { retry, .. } => vec![retry.index],
            Problem::HungRequests { .. } | Problem::LateWork { .. } | Problem::LowSuccessRate { .. } => Vec::new(),
        };
        Evidence {
            anomaly: self.anomaly().to_owned(),
            summary: self.describe(),
            culprit: operations.last().copied(),
            operations,
            ..Evidence::default()
        }
    }
}

pub(super) fn describe_relapse(Relapse { healed_at, since, errors, total, last_error }: &Relapse) -> String {
    format!(
        "{errors} of {total} `{}` requests still failed after {}. {}",
        quote(&last_error.operation),
        format_timestamp(*since),
        describe_failure(last_error, *healed_at)
    )
}

fn describe_failure(failure: &Attempt, healed_at: Duration) -> String {
    format!(
        "The fault ended at {}, and a request to {} failed {} later: {}",
        format_timestamp(healed_at),
        failure.node,
        format_period(failure.started_at.saturating_sub(healed_at)),
        quote_error(failure.error.as_deref())
    )
}

fn quote_error(error: Option<&str>) -> String {
    quote(error.unwrap_or_default().trim_end_matches(['.', '\n', ' ']))
}

fn quote(text: &str) -> String {
    sanitize(text, MAX_QUOTE_CHARS)
}

/// Formats a period as `2.5 s`, or as `61 min` if it is longer than a few minutes.
pub(super) fn format_period(period: Duration) -> String {
    match (period.as_secs(), period.subsec_millis() / 100) {
        (seconds @ 300.., _) => format!("{} min", seconds / 60),
        (0, 0) => format!("{} ms", period.subsec_millis()),
        _ => format_seconds(period),
    }
}
