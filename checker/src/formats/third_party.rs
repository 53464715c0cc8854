//! Builds a history from third-party operations, in which most fields are optional. Events stay in file order unless
//! that order is clearly wrong (see [`order`]).

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use super::coarse_times::CoarseTimes;
use super::columns::Column;
use super::cursor::ReadContext;
use super::durations::DurationColumn;
use super::fields::Fields;
use super::guesses::Guesses;
use super::native::parse_u64;
use super::order::{self, LineMap, OrderConflict};
use super::outcomes::{StatusCodeDetector, parse_bool};
use super::owned::{Actor, Event};
use super::result_words::{AmbiguousRead, ResultWords};
use super::steps::{MergedTransaction, TransactionTable};
use super::times::TimestampParser;
use super::{
    FormatError, ReadResult, clients, columns, completions, conditions, names, native, never_returned, write_results,
};
use crate::excerpt::describe_value;
use crate::{Kind, Value};

/// Collects the events of a third-party file and normalizes them into a history.
#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "each flag records an independent property of the file")]
pub(super) struct Importer {
    events: Vec<Event>,
    line_map: LineMap,
    pub(super) warnings: Vec<String>,
    pub(super) guesses: Guesses,
    pub(super) timestamp_parser: TimestampParser,
    coarse_times: CoarseTimes,
    /// The units in the names of the start and end columns.
    interval_units: BTreeSet<i32>,
    pub(super) duration_column: DurationColumn,
    /// The transactions being assembled, in a file with one step per row.
    pub(super) transactions: TransactionTable,
    /// Tracks whether the result column holds values or status codes.
    pub(super) result_classifier: StatusCodeDetector,
    pub(super) result_words: ResultWords,
    /// Whether the file is in a Jepsen format, whose times are used as written and are not Unix times.
    is_jepsen: bool,
    missing_f_count: u64,
    has_missing_time: bool,
    has_missing_index: bool,
    /// Whether the file lists complete operations, which may be in any order and must be sorted by time.
    needs_time_sort: bool,
    /// The line of the first complete operation that has no process.
    first_op_without_process: Option<u64>,
    has_op_with_process: bool,
    /// The line of the first event that has no process.
    first_event_without_process: Option<u64>,
    has_event_with_process: bool,
    /// Whether keys are qualified by a table or bucket.
    pub(super) has_table_names: bool,
    /// The line of the first operation that ends at the end of time.
    pub(super) first_never_returned: Option<u64>,
    /// The positions of the invocations of the complete operations that have no end, in increasing order.
    endless_positions: Vec<usize>,
}

impl Importer {
    /// Creates an importer for a Jepsen format, whose times are in nanoseconds.
    pub(super) fn for_jepsen() -> Importer {
        Importer { timestamp_parser: TimestampParser::with_unit_exponent(0), is_jepsen: true, ..Importer::default() }
    }

    /// Appends the event that starts on `line`.
    pub(super) fn push(&mut self, fields: Fields, line: u64, context: &mut ReadContext) -> Result<(), String> {
        context.charge_memory(size_of::<Event>())?;
        let position = self.events.len();
        // Jepsen's formats only allow the standard names of event types.
        let parsed_kind =
            fields.kind.as_text().and_then(if self.is_jepsen { native::parse_kind } else { columns::parse_kind });
        let mut kind = parsed_kind.ok_or_else(|| {
            format!("`type` must be invoke, ok, fail or info, found {}", describe_value(&fields.kind))
        })?;
        let process = self.parse_process(fields.process, kind, line)?;
        match parse_bool(&fields.is_final) {
            Some(true) => drop(context.final_positions.insert(position)),
            None if !fields.is_final.is_nil() => context.ignored_fields.record("final?"),
            _ => {}
        }
        let op_name = match fields.f {
            Value::Text(op_name) => op_name,
            Value::Nil => {
                self.missing_f_count += 1;
                context.intern("txn")
            }
            other => return Err(format!("`f` must be a name, found {}", describe_value(&other))),
        };
        let time = if kind != Kind::Invoke && never_returned::is_end_of_time(&fields.time) {
            self.first_never_returned.get_or_insert(line);
            kind = Kind::Info;
            Some(self.latest_time(process.as_ref()))
        } else {
            self.coarse_times.observe(&fields.time, line);
            self.timestamp_parser.parse_nanos(&fields.time).and_then(checked_duration)
        };
        let index = parse_u64(&fields.index);
        self.has_missing_time |= time.is_none();
        self.has_missing_index |= index.is_none();
        self.line_map.record(position, line);
        self.events.push(Event {
            index: index.unwrap_or(0),
            time: time.unwrap_or_default(),
            process: process.unwrap_or(Actor::Process(0)),
            node: to_optional_text(fields.node, context),
            kind,
            f: op_name,
            key: fields.key,
            value: with_rebalances(fields.value, &fields.rebalances),
            error: to_optional_text(fields.error, context),
        });
        Ok(())
    }

    /// Returns a time for the next event of `process` that follows both the previous event and the process's own.
    fn latest_time(&self, process: Option<&Actor>) -> Duration {
        let own_event =
            self.events.iter().rev().take(MAX_SEARCHED_EVENTS).find(|event| Some(&event.process) == process);
        own_event.into_iter().chain(self.events.last()).map(|event| event.time).max().unwrap_or_default()
    }

    fn parse_process(&mut self, process: Value, kind: Kind, line: u64) -> Result<Option<Actor>, String> {
        Ok(match process {
            Value::Nil => {
                self.first_event_without_process.get_or_insert(line);
                None
            }
            Value::Text(name) => {
                // The nemesis has a name even in files where the clients have no process.
                self.has_event_with_process |= clients::is_client(&name, kind);
                Some(Actor::Other(name))
            }
            number => {
                let type_error =
                    || format!("`process` must be a non-negative integer or a name, found {}", describe_value(&number));
                self.has_event_with_process = true;
                Some(Actor::Process(parse_u64(&number).ok_or_else(type_error)?))
            }
        })
    }

    /// Appends a complete operation as an invocation and, if the operation ended, a completion.
    pub(super) fn push_operation(
        &mut self,
        mut invocation: Fields,
        mut completion: Option<Fields>,
        line: u64,
        context: &mut ReadContext,
    ) -> Result<(), String> {
        if self.interval_units.len() > 1 {
            return Err("`start` and `end` have different units; convert them to the same unit".to_owned());
        }
        self.needs_time_sort = true;
        if invocation.process.is_nil() {
            self.first_op_without_process.get_or_insert(line);
            // Use a unique process for now. Processes are merged once it is known which operations overlap.
            let process = i64::try_from(self.events.len()).map_or(Value::Nil, Value::Int);
            if let Some(completion) = &mut completion {
                completion.process = process.clone();
            }
            invocation.process = process;
        } else {
            self.has_op_with_process = true;
        }
        if completion.is_none() {
            self.endless_positions.push(self.events.len());
        }
        let mut push_with_timestamp = |fields: Fields, field_name: &str| {
            if self.timestamp_parser.parse_nanos(&fields.time).and_then(checked_duration).is_some() {
                return self.push(fields, line, context);
            }
            let hint = "use nanoseconds, fractional seconds, or a timestamp such as 2024-05-01T12:00:00.001Z";
            Err(format!("`{field_name}` must be a time, found {}; {hint}", describe_value(&fields.time)))
        };
        push_with_timestamp(invocation, "start")?;
        let Some(completion) = completion else { return Ok(()) };
        push_with_timestamp(completion, "end")?;

        let [start, end] = self.events.last_chunk().expect("two events were just pushed");
        if end.time < start.time {
            return Err("the operation ends before it starts; if it never returned, leave `end` empty".to_owned());
        }
        self.coarse_times.instant_op_count += usize::from(end.time == start.time);
        Ok(())
    }

    /// Records the unit of a time or duration column, if its name includes one. `unit_exponent` is the power of ten
    /// that converts the unit to nanoseconds.
    pub(super) fn record_time_unit(&mut self, column: Column, unit_exponent: Option<i32>, name: &str) {
        if let (Column::Start | Column::End, Some(unit)) = (column, unit_exponent) {
            self.interval_units.insert(unit);
        }
        if column != Column::Duration {
            self.timestamp_parser.unit_exponent = self.timestamp_parser.unit_exponent.or(unit_exponent);
        } else if self.duration_column.name.is_empty() {
            self.duration_column = DurationColumn { name: name.to_owned(), unit_exponent, is_unit_inferred: false };
        }
    }

    /// Records that the read that was just appended returned `word`, which is either its value or its outcome.
    pub(super) fn defer_result(&mut self, word: Value, line: u64, context: &mut ReadContext) -> Result<(), String> {
        context.charge_memory(size_of::<AmbiguousRead>())?;
        self.result_words.reads.push(AmbiguousRead { position: self.events.len() - 1, line, word });
        Ok(())
    }

    /// Adds a warning about the file.
    pub(super) fn warn(&mut self, warning: impl Into<String>) {
        self.warnings.push(warning.into());
    }

    /// Normalizes the events, and returns the history and the warnings. Fails if missing processes cannot be inferred
    /// or if the order of events is ambiguous.
    pub(super) fn finish(mut self, context: &mut ReadContext) -> ReadResult {
        self.flush_transactions(context)?;
        if let Some(line) = self.result_classifier.first_read_without_value() {
            return Err(FormatError::new(
                line,
                "the results are status codes, so the values that were read are missing; add a column `value`",
            ));
        }
        self.warnings.extend(context.ignored_fields.warning());
        if self.duration_column.is_unit_inferred {
            let name = &self.duration_column.name;
            self.warn(format!(
                "`{name}` has no unit; assuming the unit of the timestamps; to choose, use a name such as `{name}_ms`"
            ));
        }
        self.warnings.extend(self.first_never_returned.map(|line| never_returned::warning(&format!("line {line}"))));
        if self.timestamp_parser.assumes_seconds {
            self.warn("assuming that the timestamps are seconds; to choose, name the unit, as in `start_ms`");
        }
        self.warnings.extend(self.result_words.resolve(&mut self.events, &mut self.guesses));
        if self.has_table_names {
            self.warn("objects are identified by `table` and `key` together");
        }
        if self.missing_f_count > 0 {
            self.warn(format!("{} events have no `f`; assuming `txn`", self.missing_f_count));
        }
        self.warnings.extend(clients::number_named_clients(&mut self.events));
        self.events.iter_mut().for_each(names::normalize_event);
        if let Some(line) = self.first_event_without_process.filter(|_| self.has_event_with_process) {
            return Err(FormatError::new(line, "`process` is missing, but other operations have one"));
        }
        if completions::has_only_completed_transactions(&self.events) {
            context.charge_memory(size_of_val(&self.events[..])).map_err(|reason| FormatError { line: 1, reason })?;
            self.events = completions::add_invocations(self.events, self.has_event_with_process);
            context.has_real_time_order = false;
            context.final_positions.clear();
            self.warn("no transaction has an invocation, so their real-time order is unknown");
        } else {
            if let Some(line) = self.first_event_without_process {
                clients::infer_processes(&mut self.events).map_err(|reason| FormatError { line, reason })?;
                self.warn("no event has a `process`; completions were matched to invocations by value");
            }
            self.resolve_order(context)?;
            if context.sorted_by_time {
                self.coarse_times.check_order(&self.events, self.line_map.line_of(0))?;
            } else if let Some(rounding) = self.coarse_times.rounding() {
                self.warn(format!("{rounding}; using the order of the lines"));
            }
        }
        if let Some(line) = self.first_op_without_process {
            if self.has_op_with_process {
                return Err(FormatError::new(line, "the process is missing, but other operations have one"));
            }
            clients::reuse_processes(&mut self.events);
        }
        self.normalize_indices();
        self.normalize_times();
        if self.needs_time_sort {
            self.warnings.extend(super::skew::clock_skew_warning(&self.events));
        }
        self.warnings.extend(super::versions::strip_versions(&mut self.events));
        self.warnings.extend(conditions::interpret_results(&mut self.events));
        self.warnings.extend(write_results::reconcile_values(&mut self.events, &mut self.guesses));
        self.warnings.extend(self.guesses.warnings());
        self.warnings.extend(write_results::unify_quoted_numbers(&mut self.events));
        Ok((self.events, self.warnings))
    }

    /// Appends the assembled transactions to the history. If the file has no timestamps, only the order within each
    /// process is meaningful.
    fn flush_transactions(&mut self, context: &mut ReadContext) -> Result<(), FormatError> {
        let transactions = std::mem::take(&mut self.transactions);
        let has_timestamps = transactions.has_timestamps();
        context.has_real_time_order &= has_timestamps || transactions.is_empty();
        for MergedTransaction { line, invocation, completion, is_completed } in transactions.merge() {
            let push_result = if has_timestamps {
                self.push_operation(invocation, is_completed.then_some(completion), line, context)
            } else {
                self.push(invocation, line, context).and_then(|()| self.push(completion, line, context))
            };
            push_result.map_err(|reason| FormatError { line, reason })?;
        }
        Ok(())
    }

    /// Sorts the events by time, or by index if times are missing, when the file order cannot be the real order.
    fn resolve_order(&mut self, context: &mut ReadContext) -> Result<(), FormatError> {
        let time_of = |event: &Event| event.time.as_nanos();
        let index_of = |event: &Event| u128::from(event.index);
        if self.needs_time_sort {
            if self.events.iter().all(|event| event.kind == Kind::Invoke) {
                return Err(FormatError::new(
                    self.line_map.line_of(0),
                    "no operation has an `end`, so no operation ever completed",
                ));
            }
            let (order, is_ambiguous) = order::sort_by_clock(&self.events, &time_of);
            if is_ambiguous {
                self.warn("some operations end exactly when others start; assuming that they ended first");
            }
            let order = never_returned::complete_abandoned(&mut self.events, order, &self.endless_positions);
            self.reorder(&order, context);
            context.sorted_by_time = true;
            return Ok(());
        }
        if !self.has_missing_time {
            let Some((conflict, position)) = order::find_order_conflict(&self.events, time_of) else { return Ok(()) };
            context.sorted_by_time = self.resolve_order_conflict(conflict, position, time_of, "time", context)?;
            return Ok(());
        }
        // Indices may repeat or go backward. They only matter if they restart at the beginning of another log.
        match order::find_order_conflict(&self.events, index_of) {
            Some((conflict, position)) if conflict != OrderConflict::Unordered && !self.has_missing_index => self
                .resolve_order_conflict(OrderConflict::Concatenated, position, index_of, "index", context)
                .map(|_| ()),
            _ => Ok(()),
        }
    }

    /// Sorts the events by `sort_key` if the file is a concatenation of logs. Returns whether the events were sorted.
    fn resolve_order_conflict(
        &mut self,
        conflict: OrderConflict,
        position: usize,
        sort_key: impl Fn(&Event) -> u128,
        field_name: &str,
        context: &mut ReadContext,
    ) -> Result<bool, FormatError> {
        let line = self.line_map.line_of(position);
        // Jepsen has a single recorder, so the file order is correct even if the clock went backward.
        if self.is_jepsen && conflict == OrderConflict::Unordered {
            self.warn(format!("line {line} has an earlier time than preceding lines; using the order of the lines"));
            return Ok(false);
        }
        let (order, is_ambiguous) = order::sort_by_clock(&self.events, &sort_key);
        // Timestamps can be equal, but indices from a single counter cannot.
        let has_duplicate_index = field_name == "index"
            && order.windows(2).any(|pair| self.events[pair[0]].index == self.events[pair[1]].index);
        let detail = if conflict == OrderConflict::Unordered {
            "and it is not the start of another log"
        } else if order::has_clock_regression(&self.events, &sort_key) {
            "and a process's own events are out of order too"
        } else if is_ambiguous || has_duplicate_index {
            "and some values are equal, so the order is ambiguous"
        } else {
            self.warn(format!(
                "line {line} is out of order; sorted the lines by `{field_name}`, assuming a single clock"
            ));
            self.reorder(&order, context);
            return Ok(true);
        };
        if conflict == OrderConflict::PossiblyConcatenated {
            return Ok(false);
        }
        let hint = format!("sort the lines chronologically, or remove `{field_name}` if they are already in order");
        Err(FormatError { line, reason: format!("`{field_name}` is lower than in preceding lines, {detail}; {hint}") })
    }

    fn reorder(&mut self, order: &[usize], context: &mut ReadContext) {
        let is_final = |position: &usize| context.final_positions.contains(&order[*position]);
        context.final_positions = (0..order.len()).filter(is_final).collect();
        let mut events: Vec<Option<Event>> = std::mem::take(&mut self.events).into_iter().map(Some).collect();
        self.events = order.iter().filter_map(|position| events[*position].take()).collect();
    }

    /// Keeps the indices from the file if they are strictly increasing. Otherwise, numbers the events by position.
    fn normalize_indices(&mut self) {
        if self.has_missing_index || !self.events.is_sorted_by(|a, b| a.index < b.index) {
            for (index, event) in (0..).zip(&mut self.events) {
                event.index = index;
            }
        }
    }

    /// Scales the times by their inferred unit, and makes Unix times relative to the first event.
    fn normalize_times(&mut self) {
        let times = || self.events.iter().map(|event| event.time).filter(|time| !time.is_zero());
        let (Some(first_time), Some(last_time), false) = (times().min(), times().max(), self.is_jepsen) else { return };
        let divisor = self.timestamp_parser.unit_divisor(first_time, last_time);
        let scale_time = |time: Duration| saturating_duration(time.as_nanos() / divisor);
        let origin =
            Some(scale_time(first_time)).filter(|first_time| *first_time > MAX_RUN_DURATION).unwrap_or_default();
        for event in &mut self.events {
            event.time = scale_time(event.time).saturating_sub(origin);
        }
    }
}

/// The number of events that are searched for a process's previous event. The limit keeps reading linear.
const MAX_SEARCHED_EVENTS: usize = 4096;

/// An upper bound on the length of a run. A larger first timestamp must be a Unix time.
pub(super) const MAX_RUN_DURATION: Duration = Duration::from_hours(10 * 365 * 24);

/// Converts nanoseconds to a `Duration`, saturating on overflow.
pub(super) fn saturating_duration(nanoseconds: u128) -> Duration {
    i128::try_from(nanoseconds).ok().and_then(checked_duration).unwrap_or(Duration::MAX)
}

/// Appends a `rebalance` step to a log operation. The step lists the keys that were reassigned during the operation.
fn with_rebalances(value: Value, rebalances: &Value) -> Value {
    let (Value::List(steps), Some(entries)) = (&value, rebalances.as_list()) else { return value };
    let keys = entries.iter().filter_map(|entry| entry.field("keys")?.as_list());
    let keys: Vec<Value> = keys.flatten().cloned().collect();
    if keys.is_empty() {
        return value;
    }
    let step = Value::list([Value::text("rebalance")].into_iter().chain(keys));
    Value::list(steps.iter().cloned().chain([step]))
}

/// Converts a node name or an error to text. Returns `None` for nil.
fn to_optional_text(value: Value, context: &mut ReadContext) -> Option<Arc<str>> {
    match value {
        Value::Nil => None,
        Value::Text(text) => Some(text),
        other => Some(context.intern(&other.to_string())),
    }
}

/// Converts nanoseconds to a `Duration`. Returns `None` if the value is negative or too large.
pub(super) fn checked_duration(nanoseconds: i128) -> Option<Duration> {
    const NANOS_PER_SEC: i128 = 1_000_000_000;
    let subsec_nanos = u32::try_from(nanoseconds.rem_euclid(NANOS_PER_SEC)).ok()?;
    Some(Duration::new(u64::try_from(nanoseconds.div_euclid(NANOS_PER_SEC)).ok()?, subsec_nanos))
}
