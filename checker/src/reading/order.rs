//! Puts the events of a file in order, by their lines or by their times.
//!
//! One recorder that logs each event as it happens writes the true order, even if its clock is coarse. The order of the
//! lines is wrong if logs were concatenated, or if an invocation is only logged once its operation has ended.

use std::time::Duration;

use super::clock::{self, Clock, Time};
use super::intervals::{self, Intervals};
use super::outcomes::Outcomes;
use super::question::{Doubt, Inference, Scope};
use super::settings::Choice;
use super::table::{Layout, RowKind, Table};
use super::ties::{self, NEVER, Span};
use super::unknown_data;
use crate::Kind;
use crate::excerpt::quote_name;
use crate::hash::{HashMap, HashSet};
use crate::records::{Field, FormatError};
use crate::vocabulary::roles::{Role, Unit};

/// A larger first timestamp, in nanoseconds, is a date and not a time since the start of the run.
const MAX_RUN_NANOS: i128 = 10 * 365 * 86_400 * 1_000_000_000;

/// A coarse clock that shows more distinct times than this still orders most operations.
const MAX_COLLAPSED_TIMES: usize = 3;

/// An event of the history, and the row that describes it.
pub(super) struct Step {
    pub(super) row: usize,
    pub(super) phase: Phase,
    pub(super) time: Duration,
    pub(super) process: u64,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Phase {
    Invocation,
    Completion,
    /// The completion of an operation that never returned.
    Abandonment,
}

/// The events of a file in their order.
pub(super) struct Sequence<'t> {
    pub(super) steps: Box<dyn Iterator<Item = Step> + 't>,
    pub(super) is_sorted: bool,
    /// Whether each client is one process.
    pub(super) has_sessions: bool,
}

pub(super) fn find<'t>(
    table: &'t Table<'_>,
    outcomes: &Outcomes<'_, '_>,
    inference: &mut Inference,
) -> Result<Sequence<'t>, FormatError> {
    if table.layout == Layout::Intervals {
        let intervals = intervals::find(table, inference)?;
        unknown_data::ask_about_clients(table, &intervals.all, inference);
        return by_time(table, outcomes, &intervals);
    }
    let Some(mut timeline) = Timeline::of_events(table) else { return Ok(by_lines(table, None)) };

    let is_stated = inference.stated.choice_like(Choice::LineOrder);
    let order = is_stated.unwrap_or_else(|| timeline.choose_order(table, inference));
    if order == Choice::LineOrder {
        timeline.origin = if table.is_jepsen() { 0 } else { origin_of(timeline.earliest) };
        return Ok(by_lines(table, Some(timeline)));
    }

    inference.reading.choose(order);
    let sequence = by_time(table, outcomes, &timeline.to_intervals(table)?)?;
    if table.pairing.is_by_client && !sequence.has_sessions {
        return Err(timeline.conflict_error(table, "a client's own events are out of order too"));
    }
    Ok(sequence)
}

fn origin_of(earliest: i128) -> i128 {
    if (0..=MAX_RUN_NANOS).contains(&earliest) { 0 } else { earliest }
}

fn to_duration(nanoseconds: i128) -> Duration {
    match u64::try_from(nanoseconds) {
        Ok(nanoseconds) => Duration::from_nanos(nanoseconds),
        Err(_) => Duration::from_nanos_u128(nanoseconds.try_into().unwrap_or(0).min(Duration::MAX.as_nanos())),
    }
}

/// How the times of the events compare with the order of their lines. Without times, the indices serve as times.
struct Timeline<'r> {
    field: &'r Field,
    unit: Unit,
    is_index: bool,
    earliest: i128,
    origin: i128,
    is_complete: bool,
    has_ties: bool,
    /// The rows whose time is lower than that of the previous row.
    backward_rows: Vec<usize>,
}

impl<'r> Timeline<'r> {
    fn of_events(table: &Table<'r>) -> Option<Timeline<'r>> {
        let time = table.fields.get(Role::Time);
        let field = time.or(table.fields.get(Role::Index)).filter(|_| table.layout == Layout::Events)?;
        let unit = if table.is_jepsen() && table.records.format != crate::records::Format::Json {
            Unit::Nanoseconds
        } else {
            clock::known_unit(field, table.len()).unwrap_or_else(|| clock::default_unit(&[field], table.len()))
        };

        let mut timeline = Timeline {
            field,
            unit,
            is_index: time.is_none(),
            earliest: i128::MAX,
            origin: 0,
            is_complete: true,
            has_ties: false,
            backward_rows: Vec::new(),
        };
        let mut clock = Clock::new(field, unit);
        let mut previous = i128::MIN;
        for row in (0..table.len()).filter(|row| table.kinds[*row] != RowKind::Skipped) {
            match clock.read(row) {
                Time::At(time) => {
                    timeline.earliest = timeline.earliest.min(time);
                    timeline.has_ties |= time == previous;
                    timeline.backward_rows.extend((time < previous).then_some(row));
                    previous = time;
                }
                Time::Never => {}
                Time::Missing | Time::Invalid => timeline.is_complete = false,
            }
        }
        Some(timeline)
    }

    fn choose_order(&self, table: &Table<'_>, inference: &mut Inference) -> Choice {
        if !self.is_complete || self.backward_rows.is_empty() && !self.has_ties {
            return Choice::LineOrder;
        }
        if self.is_concatenation(table) {
            return Choice::TimeOrder;
        }
        // Jepsen has a single recorder, and an index records the order that a coarse clock has lost.
        let is_ordered = self.backward_rows.is_empty() && has_increasing_indices(table);
        if table.is_jepsen() || self.is_index || is_ordered {
            return Choice::LineOrder;
        }

        let [order, other] = if self.backward_rows.is_empty() {
            [Choice::LineOrder, Choice::TimeOrder]
        } else {
            [Choice::TimeOrder, Choice::LineOrder]
        };
        // Lines may be logged late, so they only cast doubt on a pass if a client's own clock contradicts them.
        let scope = if self.has_client_that_goes_back(table) { Scope::AnyVerdict } else { Scope::Violations };
        inference.ask(Doubt::Order, scope, order, vec![other.into()]);
        order
    }

    fn has_client_that_goes_back(&self, table: &Table<'_>) -> bool {
        let mut clock = Clock::new(self.field, self.unit);
        let mut latest_times = HashMap::default();
        let mut goes_back = |row| match (table.clients.process(row), clock.read(row)) {
            (Some(process), Time::At(time)) => latest_times.insert(process, time).is_some_and(|latest| time < latest),
            _ => false,
        };
        table.pairing.is_by_client && !self.backward_rows.is_empty() && (0..table.len()).any(&mut goes_back)
    }

    /// Returns whether the time goes back at a row that starts the log of other clients.
    fn is_concatenation(&self, table: &Table<'_>) -> bool {
        if self.backward_rows.is_empty() || !table.pairing.is_by_client || table.pairing.unpaired.is_some() {
            return false;
        }
        let mut last_rows = HashMap::default();
        last_rows.extend((0..table.len()).filter_map(|row| Some((table.clients.process(row)?, row))));

        let mut last_row_of_earlier_clients = None;
        (0..table.len()).any(|row| {
            let Some(process) = table.clients.process(row) else { return false };
            let starts_log = last_row_of_earlier_clients.is_some_and(|last_row| last_row < row);
            last_row_of_earlier_clients = last_row_of_earlier_clients.max(Some(last_rows[&process]));
            starts_log && self.backward_rows.binary_search(&row).is_ok()
        })
    }

    fn to_intervals(&self, table: &Table<'_>) -> Result<Intervals, FormatError> {
        if let Some(error) = &table.pairing.unpaired {
            return Err(error.clone());
        }
        clock::check_precision(table, &[self.field])?;
        let mut clock = Clock::new(self.field, self.unit);
        let times: Vec<Time> = (0..table.len()).map(|row| clock.read(row)).collect();
        if self.is_index && (0..table.len()).map(|row| self.field.code(row)).collect::<HashSet<_>>().len() < table.len()
        {
            return Err(self.conflict_error(table, "some values are equal"));
        }

        let mut intervals = Intervals { all: Vec::new(), origin: 0, slack: 0 };
        for row in (0..table.len()).filter(|row| matches!(table.kinds[*row], RowKind::Invocation | RowKind::Action)) {
            let Time::At(start) = times[row] else { return Err(clock.error(table, row)) };
            let end = match table.pairing.partner(row).map(|completion| (completion, times[completion])) {
                Some((_, Time::At(end))) if end >= start => Some(end),
                Some((_, Time::At(_))) => return Err(self.conflict_error(table, "an operation ends before it starts")),
                Some((completion, Time::Missing | Time::Invalid)) => return Err(clock.error(table, completion)),
                Some((_, Time::Never)) | None => None,
            };
            intervals.push(table, row, start, end)?;
        }
        Ok(intervals)
    }

    fn conflict_error(&self, table: &Table<'_>, detail: &str) -> FormatError {
        let reason = format!(
            "{} is lower than in the previous line, and {detail}; sort the lines chronologically, or use \
             --field order=lines if they are in order",
            quote_name(&self.field.name)
        );
        table.records.error_at(self.backward_rows.first().copied().unwrap_or(0), reason)
    }
}

/// Returns whether the file numbers its events, in the order of the lines.
pub(super) fn has_increasing_indices(table: &Table<'_>) -> bool {
    table.fields.get(Role::Index).is_some_and(|field| {
        let rows = (0..table.len()).filter(|row| table.kinds[*row] != RowKind::Skipped);
        let mut previous = None;
        let mut indices = rows.map(|row| field.code(row).as_decimal().filter(|(_, scale)| *scale == 0));
        indices.all(|index| std::mem::replace(&mut previous, index) < index)
    })
}

fn process_of(table: &Table<'_>, row: usize, is_session: bool) -> u64 {
    let client = table.clients.process(row).filter(|_| is_session);
    client.unwrap_or_else(|| table.clients.own_process(table.invocation_of(row)))
}

fn by_lines<'t>(table: &'t Table<'_>, timeline: Option<Timeline<'t>>) -> Sequence<'t> {
    let timeline = timeline.filter(|timeline| !timeline.is_index);
    let mut clock = timeline.map(|timeline| (Clock::new(timeline.field, timeline.unit), timeline.origin));
    let has_sessions = table.pairing.is_by_client;
    let mut time = Duration::ZERO;

    let steps = (0..table.len()).flat_map(move |row| {
        let mut phases: &[Phase] = match table.kinds[row] {
            RowKind::Invocation => &[Phase::Invocation],
            RowKind::Completion | RowKind::Action => &[Phase::Completion],
            RowKind::Operation => &[Phase::Invocation, Phase::Completion],
            RowKind::Skipped => &[],
        };
        match clock.as_mut().map(|(clock, origin)| (clock.read(row), *origin)) {
            Some((Time::At(nanoseconds), origin)) => time = to_duration(nanoseconds - origin),
            Some((Time::Never, _)) if table.kinds[row] == RowKind::Completion => phases = &[Phase::Abandonment],
            _ => {}
        }
        let process = process_of(table, row, has_sessions);
        phases.iter().map(move |phase| Step { row, phase: *phase, time, process })
    });
    Sequence { steps: Box::new(steps), is_sorted: false, has_sessions }
}

fn by_time<'t>(
    table: &'t Table<'_>,
    outcomes: &Outcomes<'_, '_>,
    intervals: &Intervals,
) -> Result<Sequence<'t>, FormatError> {
    let completion_row = move |row| table.pairing.partner(row).unwrap_or(row);
    let has_no_deadline = |interval: &intervals::Interval| {
        interval.end == NEVER || outcomes.completion(completion_row(interval.row)).kind == Kind::Info
    };

    // An operation without a known outcome precedes no other, so it comes first among those that start with it.
    let mut operations: Vec<_> = intervals.all.iter().map(|interval| (*interval, has_no_deadline(interval))).collect();
    operations.sort_by_key(|(interval, is_open)| (interval.start, !is_open, interval.end));
    let mut spans: Vec<Span> = operations
        .iter()
        .map(|(interval, _)| {
            let is_action = table.kinds[interval.row] == RowKind::Action;
            let process = process_of(table, interval.row, true);
            Span { process, start: interval.start, end: if is_action { NEVER } else { interval.end } }
        })
        .collect();

    let overlapping = end_before_next_operation(&mut spans, |position| operations[position].1, intervals.slack);
    for (span, (interval, _)) in
        spans.iter_mut().zip(&operations).filter(|(span, _)| overlapping.contains(&span.process))
    {
        *span = Span { process: table.clients.own_process(interval.row), start: interval.start, end: interval.end };
    }
    let endpoints = ties::order_endpoints(&spans);
    check_order_is_kept(table, &spans, &endpoints)?;

    let earliest = intervals.origin + i128::from(endpoints.first().map_or(0, |endpoint| endpoint.time));
    let offset = intervals.origin - origin_of(earliest);
    let rows: Vec<(usize, u64, bool)> = operations
        .into_iter()
        .zip(spans)
        .map(|((interval, _), span)| (interval.row, span.process, interval.end != NEVER))
        .collect();
    let steps = endpoints.into_iter().map(move |endpoint| {
        let (row, process, has_returned) = rows[endpoint.span as usize];
        let (row, phase) = match (endpoint.is_completion, has_returned) {
            (false, _) => (row, Phase::Invocation),
            (true, true) => (completion_row(row), Phase::Completion),
            (true, false) => (row, Phase::Abandonment),
        };
        Step { row, phase, time: to_duration(offset + i128::from(endpoint.time)), process }
    });

    let has_sessions = overlapping.is_empty() && table.invocations().all(|row| table.clients.process(row).is_some());
    Ok(Sequence { steps: Box::new(steps), is_sorted: true, has_sessions })
}

/// Ends each operation no later than its client's next operation starts, if the operation `is_open` or overlaps by at
/// most `slack`. Returns the clients that still have several operations at once.
fn end_before_next_operation(spans: &mut [Span], is_open: impl Fn(usize) -> bool, slack: i64) -> HashSet<u64> {
    let mut previous_positions: HashMap<u64, usize> = HashMap::default();
    let mut overlapping = HashSet::default();
    for position in 0..spans.len() {
        let Span { process, start, .. } = spans[position];
        let Some(previous) = previous_positions.insert(process, position) else { continue };
        if is_open(previous) || spans[previous].end <= start.saturating_add(slack) {
            spans[previous].end = spans[previous].end.min(start);
        } else {
            overlapping.insert(process);
        }
    }
    overlapping
}

/// Fails if several processes have so few distinct times that nearly all of their operations are concurrent.
fn check_order_is_kept(table: &Table<'_>, spans: &[Span], endpoints: &[ties::Endpoint]) -> Result<(), FormatError> {
    let time_count =
        endpoints.chunk_by(|first, second| first.time == second.time).take(MAX_COLLAPSED_TIMES + 1).count();
    let instant_count = spans.iter().filter(|span| span.start == span.end).count();
    let is_collapsed = time_count == 1 || time_count <= MAX_COLLAPSED_TIMES.min(instant_count / 2);
    if is_collapsed && spans.iter().any(|span| span.process != spans[0].process) {
        return Err(clock::lost_order_error(table, 0, "many operations have the same time"));
    }
    Ok(())
}
