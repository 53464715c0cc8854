//! Determines the order of events in a third-party file. The file order is used unless the file is a concatenation of
//! several logs.
//!
//! A logger may write two lines out of order, so a timestamp that goes back slightly proves nothing. However, a logger
//! takes an operation's end time before it writes the completion. A single log therefore never has one operation
//! entirely before another operation that ended earlier.

use std::collections::{BTreeMap, VecDeque};

use super::owned::{Actor, Event};
use crate::Kind;

/// Maps the position of each event to the line on which it starts. Most events are on consecutive lines, so only the
/// exceptions are stored.
#[derive(Default)]
pub(super) struct LineMap {
    /// The position and line number of each event that does not start on the line after the previous event.
    discontinuities: Vec<(usize, u64)>,
}

impl LineMap {
    /// Records that the event at `position` starts on `line`.
    pub(super) fn record(&mut self, position: usize, line: u64) {
        if self.line_of(position) != line {
            self.discontinuities.push((position, line));
        }
    }

    /// Returns the line number of the event at `position`.
    pub(super) fn line_of(&self, position: usize) -> u64 {
        let jump_count = self.discontinuities.partition_point(|(jump_position, _)| *jump_position <= position);
        let (jump_position, line) = self.discontinuities[..jump_count].last().unwrap_or(&(0, 1));
        line + (position - jump_position) as u64
    }
}

/// A conflict between the timestamps and the file order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum OrderConflict {
    /// The file is a concatenation of logs that different processes wrote at the same time.
    Concatenated,
    /// The file looks like a concatenation, but the overlap is so small that the file order may be correct.
    PossiblyConcatenated,
    /// The file order contradicts the timestamps, but there is no boundary between logs. The file may use several
    /// clocks or be sorted by another field.
    Unordered,
}

/// Compares the order of `events` with their timestamps. Returns the conflict and the position of the event that shows
/// it, or `None` if a single observer could have written the events in this order.
pub(super) fn find_order_conflict(
    events: &[Event],
    timestamp_of: impl Fn(&Event) -> u128,
) -> Option<(OrderConflict, usize)> {
    let goes_backward = |position: &usize| timestamp_of(&events[*position]) < timestamp_of(&events[position - 1]);
    (1..events.len()).find(goes_backward)?;
    let log_boundary = log_boundaries(events).into_iter().find(goes_backward);
    let reversed_operation = find_reversed_operation(events, &timestamp_of);
    let conflict = match (log_boundary, reversed_operation) {
        (None, _) => OrderConflict::Unordered,
        (_, None) => OrderConflict::PossiblyConcatenated,
        _ => OrderConflict::Concatenated,
    };
    Some((conflict, log_boundary.or(reversed_operation)?))
}

/// Finds the first operation that is invoked after another operation's completion in the file, but has an earlier end
/// time. Returns the position of its completion.
fn find_reversed_operation(events: &[Event], timestamp_of: &impl Fn(&Event) -> u128) -> Option<usize> {
    let mut latest_end_by_pending_process = BTreeMap::new();
    let mut latest_end = None;
    for (position, event) in events.iter().enumerate() {
        let Actor::Process(process) = event.process else { continue };
        if event.kind == Kind::Invoke {
            latest_end_by_pending_process.insert(process, latest_end);
        } else if let Some(latest_end_at_invoke) = latest_end_by_pending_process.remove(&process)
            && event.kind != Kind::Info
        {
            let end = Some(timestamp_of(event));
            if end < latest_end_at_invoke {
                return Some(position);
            }
            latest_end = latest_end.max(end);
        }
    }
    None
}

/// Returns the positions after which no earlier process has any more events. Another log may start at such a position.
/// Processes with a single event are ignored.
fn log_boundaries(events: &[Event]) -> Vec<usize> {
    let mut spans: BTreeMap<u64, (usize, usize)> = BTreeMap::new();
    for (position, event) in events.iter().enumerate() {
        if let Actor::Process(process) = event.process {
            spans.entry(process).or_insert((position, position)).1 = position;
        }
    }
    let mut spans: Vec<(usize, usize)> = spans.into_values().filter(|(first, last)| first < last).collect();
    spans.sort_unstable();
    let mut furthest_span_end = None;
    let mut boundaries = Vec::new();
    for (first, last) in spans {
        if furthest_span_end.is_some_and(|furthest_span_end| furthest_span_end < first) {
            boundaries.push(first);
        }
        furthest_span_end = furthest_span_end.max(Some(last));
    }
    boundaries
}

/// Returns whether the timestamps of any single process go backward, in which case no order is consistent with the
/// clock.
pub(super) fn has_clock_regression(events: &[Event], timestamp_of: impl Fn(&Event) -> u128) -> bool {
    let mut last_timestamps = BTreeMap::new();
    events.iter().any(|event| {
        let timestamp = timestamp_of(event);
        last_timestamps
            .insert(&event.process, timestamp)
            .is_some_and(|previous_timestamp| timestamp < previous_timestamp)
    })
}

/// Returns the positions of the events sorted by `timestamp_of`, and whether any tie had to be broken by guessing.
///
/// Operations that share an endpoint are concurrent. Invocations therefore come first among equal timestamps, as far as
/// the order within each process allows.
pub(crate) fn sort_by_clock(events: &[Event], timestamp_of: &dyn Fn(&Event) -> u128) -> (Vec<usize>, bool) {
    let mut positions: Vec<usize> = (0..events.len()).collect();
    positions.sort_by_key(|position| timestamp_of(&events[*position]));
    let (mut order, mut is_ambiguous) = (Vec::with_capacity(positions.len()), false);
    for tied_events in positions.chunk_by(|a, b| timestamp_of(&events[*a]) == timestamp_of(&events[*b])) {
        if let [single_event] = tied_events {
            order.push(*single_event);
        } else {
            is_ambiguous |= order_simultaneous_events(events, tied_events, &mut order);
        }
    }
    (order, is_ambiguous)
}

/// Appends events with equal timestamps to `order`, invocations first and completions last, while preserving the order
/// within each process.
///
/// Returns `true` if the result orders one operation before another that may have been concurrent with it.
fn order_simultaneous_events(events: &[Event], tied_events: &[usize], order: &mut Vec<usize>) -> bool {
    let is_invocation = |position: usize| events[position].kind == Kind::Invoke;
    // For each process, the remaining events and the number of invocations among them.
    let mut queues: BTreeMap<&Actor, (VecDeque<usize>, usize)> = BTreeMap::new();
    for position in tied_events {
        let (queue, invocations_left) = queues.entry(&events[*position].process).or_default();
        queue.push_back(*position);
        *invocations_left += usize::from(is_invocation(*position));
    }
    let has_multiple_processes = queues.len() > 1;
    let mut is_ambiguous = false;
    loop {
        for (queue, invocations_left) in queues.values_mut() {
            while let Some(position) = queue.front().copied().filter(|position| is_invocation(*position)) {
                queue.pop_front();
                *invocations_left -= 1;
                order.push(position);
            }
        }
        let mut blocked_queues = queues.values_mut().filter(|(_, invocations_left)| *invocations_left > 0).peekable();
        if blocked_queues.peek().is_none() {
            break;
        }
        is_ambiguous |= has_multiple_processes;
        for (queue, _) in blocked_queues {
            while let Some(position) = queue.front().copied().filter(|position| !is_invocation(*position)) {
                queue.pop_front();
                order.push(position);
            }
        }
    }
    order.extend(queues.into_values().flat_map(|(queue, _)| queue));
    is_ambiguous
}
