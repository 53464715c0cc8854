//! Measures pauses: the periods in which clients get no successful response.

use std::ops::Range;
use std::time::Duration;

use netsplit_checker::Operation;

use crate::config::application::action_record::is_success;

/// Returns the time at which the system served a request. A refusal, such as "this alias is taken", counts.
pub fn served_at(operation: &Operation<'_>) -> Option<Duration> {
    operation.completion.filter(|completion| is_success(completion)).map(|completion| completion.time)
}

/// Returns the longest pause in the reads or in the other requests of `period`.
pub fn longest_pause(operations: &[Operation<'_>], period: &Range<Duration>) -> Duration {
    let pause_of = |is_read: bool| {
        let requests = operations.iter().filter(|request| (request.f() == "read") == is_read);
        longest_wait(requests.map(|request| (request.invocation.time, served_at(request))), period)
    };
    pause_of(true).max(pause_of(false))
}

/// Returns the longest time from a request of `period` to the next success of that request or of a later one. Without
/// such a success, the wait ends with the period.
///
/// Each request is the time at which it was sent and any time at which it was served, in the order of the first time.
pub fn longest_wait(
    requests: impl DoubleEndedIterator<Item = (Duration, Option<Duration>)>,
    period: &Range<Duration>,
) -> Duration {
    let mut longest = Duration::ZERO;
    let mut next_success = None;
    for (sent_at, served_at) in requests.rev() {
        next_success = next_success.into_iter().chain(served_at).min();
        if period.contains(&sent_at) {
            longest = longest.max(next_success.unwrap_or(period.end).saturating_sub(sent_at));
        }
    }
    longest
}
