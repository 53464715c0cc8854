//! The order of a file that others wrote: the file's own, unless it is made of several logs, one after the other.
//!
//! A recorder may write two lines the wrong way round, so times that run back a little mean nothing. But it notes the end of
//! an operation before it writes it, and so never writes one wholly before another that ended earlier.

use std::collections::{BTreeMap, VecDeque};

use crate::{Actor, Event, Kind};

/// The lines at which the events of a file begin: most follow one another, and only the others are kept.
#[derive(Default)]
pub(super) struct LineMap {
    jumps: Vec<(usize, u64)>,
}

impl LineMap {
    /// Notes that the event at `position` begins at `line`.
    pub(super) fn record(&mut self, position: usize, line: u64) {
        if self.line_of(position) != line {
            self.jumps.push((position, line));
        }
    }

    /// The line of the event at `position`.
    pub(super) fn line_of(&self, position: usize) -> u64 {
        let jump = self.jumps.partition_point(|(jump_position, _)| *jump_position <= position).checked_sub(1);
        let (jump_position, line) = jump.map_or((0, 1), |jump| self.jumps[jump]);
        line + u64::try_from(position - jump_position).unwrap_or(0)
    }
}

/// What a clock says against the order of a file, with the event at which it does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum OrderConflict {
    /// Logs of different processes stand one after the other, and were written at the same time.
    Concatenated(usize),
    /// The same, but so little that the file may as well be right.
    PossiblyConcatenated(usize),
    /// The order is not that of the clock, and no log begins there: it may have several clocks, or be sorted by something else.
    Unordered(usize),
}

/// What `clock` says against the order of `events`; nothing if one observer may have written them.
pub(super) fn find_order_conflict(events: &[Event], clock: impl Fn(&Event) -> u128) -> Option<OrderConflict> {
    let goes_backward = |position: &usize| clock(&events[*position]) < clock(&events[position - 1]);
    (1..events.len()).find(goes_backward)?;
    let log_boundary = log_boundaries(events).into_iter().find(goes_backward);
    match (log_boundary, find_reversed_operation(events, &clock)) {
        (Some(position), Some(_)) => Some(OrderConflict::Concatenated(position)),
        (Some(position), None) => Some(OrderConflict::PossiblyConcatenated(position)),
        (None, Some(position)) => Some(OrderConflict::Unordered(position)),
        (None, None) => None,
    }
}

/// The completion of the first operation that another one precedes in the file, though it ended earlier.
fn find_reversed_operation(events: &[Event], clock: &impl Fn(&Event) -> u128) -> Option<usize> {
    let mut open = BTreeMap::new();
    let mut latest_end = None;
    for (position, event) in events.iter().enumerate() {
        let Actor::Process(process) = event.process else { continue };
        if event.kind == Kind::Invoke {
            open.insert(process, latest_end);
        } else if let Some(latest_end_at_invoke) = open.remove(&process)
            && event.kind != Kind::Info
        {
            let end = Some(clock(event));
            if end < latest_end_at_invoke {
                return Some(position);
            }
            latest_end = latest_end.max(end);
        }
    }
    None
}

/// The positions where no process goes on that was there before: another log may begin there. Processes with a single event
/// are no log.
fn log_boundaries(events: &[Event]) -> Vec<usize> {
    let mut spans: BTreeMap<u64, (usize, usize)> = BTreeMap::new();
    for (position, event) in events.iter().enumerate() {
        if let Actor::Process(process) = event.process {
            spans.entry(process).or_insert((position, position)).1 = position;
        }
    }
    let mut spans: Vec<(usize, usize)> = spans.into_values().filter(|(first, last)| first < last).collect();
    spans.sort_unstable();
    let mut last_covered = None;
    let mut positions = Vec::new();
    for (first, last) in spans {
        if last_covered.is_some_and(|last_covered| last_covered < first) {
            positions.push(first);
        }
        last_covered = last_covered.max(Some(last));
    }
    positions
}

/// Whether some event is earlier than the one before of its own process, so that no order fits the clock.
pub(super) fn has_clock_regression(events: &[Event], clock: impl Fn(&Event) -> u128) -> bool {
    let mut last = BTreeMap::new();
    events.iter().any(|event| {
        let now = clock(event);
        last.insert(&event.process, now).is_some_and(|last| now < last)
    })
}

/// The positions of the events by `clock`, and whether some order had to be guessed. Operations that touch are concurrent,
/// so invocations come first among equal times, as far as each process allows.
pub(crate) fn sort_by_clock(events: &[Event], clock: impl Fn(&Event) -> u128) -> (Vec<usize>, bool) {
    let mut positions: Vec<usize> = (0..events.len()).collect();
    positions.sort_by_key(|position| clock(&events[*position]));
    let (mut order, mut is_ambiguous) = (Vec::with_capacity(positions.len()), false);
    for tied_events in positions.chunk_by(|a, b| clock(&events[*a]) == clock(&events[*b])) {
        if let [single_event] = tied_events {
            order.push(*single_event);
        } else {
            is_ambiguous |= order_simultaneous_events(events, tied_events, &mut order);
        }
    }
    (order, is_ambiguous)
}

/// Appends events of one time: invocations first and completions last, but for a process that does several things then.
/// True if one operation so precedes another that may have been there with it.
fn order_simultaneous_events(events: &[Event], tied_events: &[usize], order: &mut Vec<usize>) -> bool {
    let is_invocation = |position: usize| events[position].kind == Kind::Invoke;
    // what each process has left to do, and how much of that begins something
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
