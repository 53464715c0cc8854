//! Operations as others write them: maps of which most fields may be missing, in the order of the file unless that is
//! clearly none ([`order`]).

use std::mem::size_of;
use std::sync::Arc;
use std::time::Duration;

use super::FormatError;
use super::columns::Column;
use super::cursor::Shared;
use super::durations::Lengths;
use super::endings::Results;
use super::fields::Fields;
use super::order::{self, Doubt, Lines};
use super::own::whole;
use super::steps::{MergedTransaction, Steps};
use super::times::Clock;
use super::{answers, clients, columns, own};
use crate::excerpt::shown;
use crate::{Actor, Event, History, Kind, Value};

/// The events of a file so far.
#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "each flag records an independent property of the file")]
pub(super) struct Importer {
    events: Vec<Event>,
    lines: Lines,
    warnings: Vec<String>,
    pub(super) clock: Clock,
    pub(super) lengths: Lengths,
    /// Transactions of which each step is a row.
    pub(super) steps: Steps,
    /// What the results of others are.
    pub(super) results: Results,
    /// Whether times are exactly what is written, and not since 1970.
    exact: bool,
    without_f: u64,
    without_time: bool,
    without_index: bool,
    /// Whether operations were written whole, in any order.
    by_time: bool,
    /// The line of the first whole operation without a process; and whether any has one.
    whole_without_process: Option<u64>,
    whole_with_process: bool,
    /// The line of the first event without a process; and whether any has one.
    without_process: Option<u64>,
    with_process: bool,
    /// Whether keys stand in several tables or buckets.
    pub(super) has_stores: bool,
    /// Position of the first operation that is marked as final.
    final_at: Option<usize>,
}

impl Importer {
    /// For a format of Jepsen's, whose times are nanoseconds.
    pub(super) fn of_jepsen() -> Importer {
        Importer { clock: Clock::of(0), exact: true, ..Importer::default() }
    }

    /// Appends the operation that begins at `line`.
    pub(super) fn push(&mut self, fields: Fields, line: u64, shared: &mut Shared) -> Result<(), String> {
        shared.spend(size_of::<Event>())?;
        let position = self.events.len();
        let found = fields.kind.as_text().and_then(|name| own::kind(name).or_else(|| self.other_kind(name)));
        let kind =
            found.ok_or_else(|| format!("`type` must be invoke, ok, fail or info, found {}", shown(&fields.kind)))?;
        let process = self.process(fields.process, kind, line)?;
        if fields.is_final == Value::Bool(true) && self.final_at.is_none() {
            let is_its = |event: &Event| event.kind == Kind::Invoke && Some(&event.process) == process.as_ref();
            let invocation = self.events.iter().rposition(is_its).filter(|_| kind != Kind::Invoke);
            self.final_at = invocation.or(Some(position));
        }
        let f = match fields.f {
            Value::Text(f) => f,
            Value::Nil => {
                self.without_f += 1;
                shared.text("txn")
            }
            other => return Err(format!("`f` must be a name, found {}", shown(&other))),
        };
        let time = self.clock.nanoseconds(&fields.time).and_then(duration);
        let index = whole(&fields.index);
        self.without_time |= time.is_none();
        self.without_index |= index.is_none();
        self.lines.note(position, line);
        self.events.push(Event {
            index: index.unwrap_or(0),
            time: time.unwrap_or_default(),
            process: process.unwrap_or(Actor::Process(0)),
            node: spoken(fields.node, shared),
            kind,
            f,
            key: fields.key,
            value: with_rebalances(fields.value, &fields.rebalances),
            error: spoken(fields.error, shared),
        });
        Ok(())
    }

    /// The kind by a name that Jepsen does not use.
    fn other_kind(&self, name: &str) -> Option<Kind> {
        if self.exact { None } else { columns::kind(name) }
    }

    fn process(&mut self, process: Value, kind: Kind, line: u64) -> Result<Option<Actor>, String> {
        Ok(match process {
            Value::Nil => {
                self.without_process.get_or_insert(line);
                None
            }
            Value::Text(name) => {
                // a nemesis is named even where nobody else is
                self.with_process |= clients::is_client(&name, kind);
                Some(Actor::Other(name))
            }
            number => {
                let wrong = || format!("`process` must be a non-negative integer or a name, found {}", shown(&number));
                self.with_process = true;
                Some(Actor::Process(whole(&number).ok_or_else(wrong)?))
            }
        })
    }

    /// Appends a whole operation, of which `begun` and `ended` are the two times.
    pub(super) fn push_whole(
        &mut self,
        (mut invocation, mut completion): (Fields, Option<Fields>),
        line: u64,
        shared: &mut Shared,
    ) -> Result<(), String> {
        self.by_time = true;
        if invocation.process.is_nil() {
            self.whole_without_process.get_or_insert(line);
            // one of its own, until it is known which operations overlap
            let process = i64::try_from(self.events.len()).map_or(Value::Nil, Value::Int);
            if let Some(completion) = &mut completion {
                completion.process = process.clone();
            }
            invocation.process = process;
        } else {
            self.whole_with_process = true;
        }
        let mut timed = |fields: Fields, name: &str| {
            if self.clock.nanoseconds(&fields.time).and_then(duration).is_some() {
                return self.push(fields, line, shared);
            }
            let how = "use nanoseconds, fractional seconds, or a timestamp such as 2024-05-01T12:00:00.001Z";
            Err(format!("`{name}` must be a time, found {}; {how}", shown(&fields.time)))
        };
        timed(invocation, "start")?;
        completion.map_or(Ok(()), |completion| timed(completion, "end"))?;
        match &self.events[..] {
            [.., begun, ended] if ended.kind != Kind::Invoke && ended.time < begun.time => {
                Err("the operation ends before it starts".to_owned())
            }
            _ => Ok(()),
        }
    }

    /// Notes that the times of a column are in units of ten to that power of nanoseconds, if the file says so.
    pub(super) fn counts_in(&mut self, column: Column, unit: Option<i32>, name: &str) {
        if column != Column::Duration {
            self.clock.unit = self.clock.unit.or(unit);
        } else if self.lengths.name.is_empty() {
            self.lengths = Lengths { name: name.to_owned(), unit, guesses: false };
        }
    }

    /// Adds a remark on the file.
    pub(super) fn warn(&mut self, warning: String) {
        self.warnings.push(warning);
    }

    /// The history; an `Err` names the line if operations lack processes and these can't be derived, or if nobody can know in
    /// what order the events were.
    pub(super) fn finish(mut self, shared: &mut Shared) -> Result<(History, Vec<String>), FormatError> {
        self.end_steps(shared).map_err(|(line, reason)| FormatError { line, reason })?;
        if let Some(line) = self.results.unread() {
            let reason = "the results are status codes, so the values that were read are missing; add a column `value`"
                .to_owned();
            return Err(FormatError { line, reason });
        }
        self.warnings.extend(shared.left_out.remark());
        if self.lengths.guesses {
            self.warnings.push(format!("`{}` has no unit; assuming the unit of the timestamps", self.lengths.name));
        }
        if self.has_stores {
            self.warnings.push("objects are identified by `table` and `key` together".to_owned());
        }
        if self.without_f > 0 {
            self.warnings.push(format!("{} events have no `f`; assuming `txn`", self.without_f));
        }
        self.warnings.extend(clients::number(&mut self.events));
        if let Some(line) = self.without_process {
            let fail = |reason: String| FormatError { line, reason };
            if self.with_process {
                return Err(fail("`process` is missing, but other operations have one".to_owned()));
            }
            clients::assign(&mut self.events).map_err(fail)?;
            self.warnings.push("no event has a `process`; completions were matched to invocations by value".to_owned());
        }
        self.settle_order(shared)?;
        if let Some(line) = self.whole_without_process {
            if self.whole_with_process {
                let reason = "the process is missing, but other operations have one".to_owned();
                return Err(FormatError { line, reason });
            }
            clients::reuse(&mut self.events);
        }
        self.settle_indices(shared);
        self.settle_times();
        if self.by_time {
            self.warnings.extend(super::skew::remark(&self.events));
        }
        self.warnings.extend(super::versions::strip(&mut self.events));
        self.warnings.extend(answers::complete(&mut self.events));
        self.warnings.extend(answers::unquote(&mut self.events));
        Ok((History { events: self.events }, self.warnings))
    }

    /// Appends the transactions that rows made. Without any times only the order of each process counts.
    fn end_steps(&mut self, shared: &mut Shared) -> Result<(), (u64, String)> {
        let steps = std::mem::take(&mut self.steps);
        let are_timed = steps.are_timed();
        shared.real_time &= are_timed || steps.is_empty();
        for MergedTransaction { line, invocation, completion, is_over } in steps.merge() {
            let pushed = if are_timed {
                self.push_whole((invocation, is_over.then_some(completion)), line, shared)
            } else {
                self.push(invocation, line, shared).and_then(|()| self.push(completion, line, shared))
            };
            pushed.map_err(|reason| (line, reason))?;
        }
        Ok(())
    }

    /// Puts the events in the order of their times, or else of their indices, if the file's own can't be the real one.
    fn settle_order(&mut self, shared: &mut Shared) -> Result<(), FormatError> {
        let time = |event: &Event| event.time.as_nanos();
        let index = |event: &Event| u128::from(event.index);
        if self.by_time {
            if self.events.iter().all(|event| event.kind == Kind::Invoke) {
                let reason = "no operation has an `end`, so no operation ever completed".to_owned();
                return Err(FormatError { line: self.lines.of(0), reason });
            }
            let (order, guessed) = order::sorted(&self.events, time);
            if guessed {
                let how = "some operations end exactly when others start; assuming that they ended first";
                self.warnings.push(how.to_owned());
            }
            self.put_in(&order);
            shared.by_time = true;
            return Ok(());
        }
        if !self.without_time {
            let Some(doubt) = order::doubt(&self.events, time) else { return Ok(()) };
            shared.by_time = self.settle(doubt, time, "time")?;
            return Ok(());
        }
        // indices may repeat and run back as they like, but not begin anew with another log
        match order::doubt(&self.events, index) {
            Some(Doubt::Joined(at) | Doubt::Perhaps(at)) if !self.without_index => {
                self.settle(Doubt::Joined(at), index, "index").map(|_| ())
            }
            _ => Ok(()),
        }
    }

    /// Sorts the events by `clock` where the file is made of several logs; says whether it did.
    fn settle(&mut self, doubt: Doubt, clock: impl Fn(&Event) -> u128, name: &str) -> Result<bool, FormatError> {
        let (Doubt::Joined(at) | Doubt::Perhaps(at) | Doubt::Mixed(at)) = doubt;
        if self.exact && matches!(doubt, Doubt::Mixed(_)) {
            // one recorder wrote it, whatever its clock did
            let line = self.lines.of(at);
            self.warnings
                .push(format!("line {line} has an earlier time than preceding lines; using the order of the lines"));
            return Ok(false);
        }
        let (order, guessed) = order::sorted(&self.events, &clock);
        // times may be equal, but not numbers that one counter gave
        let counts_anew =
            name == "index" && order.windows(2).any(|two| self.events[two[0]].index == self.events[two[1]].index);
        let line = self.lines.of(at);
        let flaw = if matches!(doubt, Doubt::Mixed(_)) {
            "and it is not the start of another log"
        } else if order::turned_back(&self.events, &clock) {
            "and a process's own events are out of order too"
        } else if guessed || counts_anew {
            "and some values are equal, so the order is ambiguous"
        } else {
            self.warnings
                .push(format!("line {line} is out of order; sorted the lines by `{name}`, assuming a single clock"));
            self.put_in(&order);
            return Ok(true);
        };
        if matches!(doubt, Doubt::Perhaps(_)) {
            return Ok(false);
        }
        let how = format!("sort the lines chronologically, or remove `{name}` if they are already in order");
        Err(FormatError { line, reason: format!("`{name}` is lower than in preceding lines, {flaw}; {how}") })
    }

    fn put_in(&mut self, order: &[usize]) {
        self.final_at = self.final_at.and_then(|at| order.iter().position(|from| *from == at));
        let mut events: Vec<Option<Event>> = std::mem::take(&mut self.events).into_iter().map(Some).collect();
        self.events = order.iter().filter_map(|at| events[*at].take()).collect();
    }

    /// Events keep the index by which their file names them, if it counts upwards; else it is their place.
    fn settle_indices(&mut self, shared: &mut Shared) {
        if self.without_index || !self.events.is_sorted_by(|a, b| a.index < b.index) {
            for (index, event) in (0..).zip(&mut self.events) {
                event.index = index;
            }
        }
        shared.final_from = self.final_at.map(|at| self.events[at].index);
    }

    /// Gives times their unit, and makes those since 1970 count from the first event.
    fn settle_times(&mut self) {
        let times = || self.events.iter().map(|event| event.time).filter(|time| !time.is_zero());
        let (Some(first), Some(last), false) = (times().min(), times().max(), self.exact) else { return };
        let divisor = self.clock.divisor(first, last);
        let in_unit = |time: Duration| duration_of(time.as_nanos() / divisor);
        let origin = Some(in_unit(first)).filter(|first| *first > YEARS).unwrap_or_default();
        for event in &mut self.events {
            event.time = in_unit(event.time).saturating_sub(origin);
        }
    }
}

/// No run lasts that long.
pub(super) const YEARS: Duration = Duration::from_hours(10 * 365 * 24);

/// What is too long to be one becomes the longest.
pub(super) fn duration_of(nanoseconds: u128) -> Duration {
    i128::try_from(nanoseconds).ok().and_then(duration).unwrap_or(Duration::MAX)
}

/// The steps of an operation on logs and, as one more, the keys that changed hands meanwhile.
fn with_rebalances(value: Value, rebalances: &Value) -> Value {
    let (Value::List(steps), Some(all)) = (&value, rebalances.as_list()) else { return value };
    let keys = all.iter().filter_map(|one| one.as_map()?.get(&Value::text("keys"))?.as_list());
    let keys: Vec<Value> = keys.flatten().cloned().collect();
    if keys.is_empty() {
        return value;
    }
    let step = Value::list([Value::text("rebalance")].into_iter().chain(keys));
    Value::list(steps.iter().cloned().chain([step]))
}

/// A name or an error in words.
fn spoken(value: Value, shared: &mut Shared) -> Option<Arc<str>> {
    match value {
        Value::Nil => None,
        Value::Text(text) => Some(text),
        other => Some(shared.text(&other.to_string())),
    }
}

/// What is no time from 0 on is none.
fn duration(nanoseconds: i128) -> Option<Duration> {
    const SECOND: i128 = 1_000_000_000;
    let rest = u32::try_from(nanoseconds.rem_euclid(SECOND)).ok()?;
    Some(Duration::new(u64::try_from(nanoseconds.div_euclid(SECOND)).ok()?, rest))
}
