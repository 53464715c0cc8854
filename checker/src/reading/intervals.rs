//! Finds the start and the end of each operation in a file that has one record per operation.

use super::Reading;
use super::clock::{self, Clock, Time};
use super::durations::parse_duration_ns;
use super::fields::last_part;
use super::question::{Doubt, Inference, Scope};
use super::settings::Choice;
use super::table::{RowKind, Table};
use super::ties::NEVER;
use crate::Value;
use crate::excerpt::{describe_value, quote_name};
use crate::hash::HashMap;
use crate::records::{Field, FormatError};
use crate::vocabulary::roles::{Role, Unit};

/// The times of an operation, in nanoseconds since the first start in the file.
#[derive(Clone, Copy, Debug)]
pub(super) struct Interval {
    pub(super) row: usize,
    pub(super) start: i64,
    pub(super) end: i64,
}

/// The intervals of a file, in the order of their rows.
pub(super) struct Intervals {
    pub(super) all: Vec<Interval>,
    /// The first start in the file, on its own clock.
    pub(super) origin: i128,
    /// How far two operations of one client may overlap because of rounding.
    pub(super) slack: i64,
}

/// The units in which to read the fields of a file.
#[derive(Clone, Copy)]
struct Units {
    time: Unit,
    duration: Unit,
}

pub(super) fn find(table: &Table<'_>, inference: &mut Inference) -> Result<Intervals, FormatError> {
    let times: Vec<&Field> = [Role::Start, Role::End].into_iter().filter_map(|role| table.fields.get(role)).collect();
    clock::check_precision(table, &times)?;

    let stated_unit = match inference.stated.choice_like(Choice::Unit(Unit::Seconds)) {
        Some(Choice::Unit(unit)) => Some(unit),
        _ => None,
    };
    let time_unit = times.iter().find_map(|field| clock::known_unit(field, table.len()));
    let default_unit = time_unit.or(stated_unit).unwrap_or_else(|| clock::default_unit(&times, table.len()));
    match (&times[..], table.fields.get(Role::Duration)) {
        ([time], Some(duration)) => with_durations(table, [time, duration], time_unit, default_unit, inference),
        ([_], None) if table.records.fields.iter().any(is_empty_end) => {
            Err(table.records.error_at(0, "no operation has an `end`, so no operation ever completed"))
        }
        ([_], None) => Err(clock::missing_times_error(table)),
        _ => read(table, Units { time: default_unit, duration: default_unit }),
    }
}

fn is_empty_end(field: &Field) -> bool {
    field.is_empty() && Role::of_field(&field.name).is_some_and(|(role, _)| role == Role::End)
}

/// Reads a file in which each operation has one time and a duration. Asks about a unit that only one of them states.
fn with_durations(
    table: &Table<'_>,
    [time, duration]: [&Field; 2],
    time_unit: Option<Unit>,
    default_unit: Unit,
    inference: &mut Inference,
) -> Result<Intervals, FormatError> {
    // Dates and durations such as `3ms` have their own units.
    let has_unit = |field| clock::first_number(field, table.len()).is_none();
    let time_unit = time_unit.or(has_unit(time).then_some(Unit::Milliseconds));
    let duration_unit = Unit::of_field(last_part(&duration.name)).or(has_unit(duration).then_some(Unit::Milliseconds));

    // Each list has the units that give the longest operations first.
    let units = match (time_unit, duration_unit) {
        (Some(time), Some(duration)) => Units { time, duration },
        (None, None) => {
            let unit = default_unit.max(clock::default_unit(&[duration], table.len()));
            Units { time: unit, duration: unit }
        }
        (Some(time), None) => {
            let candidates = Unit::ALL.into_iter().rev().map(|unit| (unit, Units { time, duration: unit }));
            choose_unit(table, duration, candidates, time, inference)
        }
        (None, Some(duration)) => {
            let candidates = Unit::ALL.into_iter().map(|unit| (unit, Units { time: unit, duration }));
            let likely_unit = if default_unit == Unit::Seconds { default_unit } else { duration };
            choose_unit(table, time, candidates, likely_unit, inference)
        }
    };

    let mut intervals = read(table, units)?;
    if time_unit.is_some() || duration_unit.is_some() {
        intervals.slack = resolution(table, time, units.time).max(resolution(table, duration, units.duration));
        widen_if_rounded(table, &mut intervals, inference);
    }
    Ok(intervals)
}

/// Chooses the unit of `field`. A unit under which a client would overlap with itself is too large.
fn choose_unit(
    table: &Table<'_>,
    field: &Field,
    candidates: impl Iterator<Item = (Unit, Units)>,
    likely_unit: Unit,
    inference: &mut Inference,
) -> Units {
    let mut possible = Vec::new();
    let mut has_sessions = false;
    let mut candidates: Vec<(Unit, Units)> = candidates.collect();
    if let Some(Choice::Unit(stated)) = inference.stated.choice_like(Choice::Unit(likely_unit)) {
        candidates.retain(|(unit, _)| *unit == stated);
        return candidates[0].1;
    }
    for (unit, units) in &candidates {
        let Ok(intervals) = read(table, *units) else { continue };
        let overlaps = overlapping_share(table, &intervals);
        has_sessions |= overlaps.is_some();
        possible.extend((overlaps != Some(Overlaps::Most)).then_some((*unit, *units)));
    }
    if possible.is_empty() {
        (possible, has_sessions) = (candidates, false);
    }

    // Clients are busy for more than a thousandth of the time, so their operations are not shorter than this.
    let position = possible.iter().position(|(unit, _)| *unit == likely_unit).unwrap_or(0);
    let (unit, units) = possible[position];
    possible.truncate(if has_sessions { position } else { possible.len() });
    let others =
        possible.iter().filter(|(other, _)| *other != unit).map(|(other, _)| Reading::from(Choice::Unit(*other)));

    inference.reading.choose(Choice::Unit(unit));
    inference.ask(Doubt::Unit(field.name.clone()), Scope::AnyVerdict, Choice::Unit(unit), others.collect());
    units
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Overlaps {
    Few,
    Most,
}

/// Estimates how many operations last over twice as long as the time until their client's next operation. Returns
/// `None` if no client has two operations.
fn overlapping_share(table: &Table<'_>, intervals: &Intervals) -> Option<Overlaps> {
    let mut intervals = intervals.all.clone();
    intervals.sort_unstable_by_key(|interval| interval.start);

    let mut previous_intervals: HashMap<u64, Interval> = HashMap::default();
    let (mut count, mut overlap_count) = (0, 0);
    for interval in intervals.into_iter().filter(|interval| interval.end != NEVER) {
        if let Some(previous) = previous_intervals.insert(table.clients.process(interval.row)?, interval) {
            count += 1;
            overlap_count +=
                usize::from(previous.end.abs_diff(previous.start) / 2 > interval.start.abs_diff(previous.start));
        }
    }
    (count > 0).then_some(if 2 * overlap_count > count { Overlaps::Most } else { Overlaps::Few })
}

/// Returns the smallest step between the numbers of a field, in nanoseconds.
fn resolution(table: &Table<'_>, field: &Field, unit: Unit) -> i64 {
    let scales = (0..table.len()).filter_map(|row| Some(field.code(row).as_decimal()?.1));
    scales.max().map_or(0, |scale| 10_i64.pow(unit.exponent().saturating_sub(scale)))
}

/// A rounded time plus a rounded duration can be one step before the rounded time at which the operation ended.
fn widen_if_rounded(table: &Table<'_>, intervals: &mut Intervals, inference: &mut Inference) {
    match inference.stated.choice_like(Choice::RoundedDurations) {
        Some(Choice::RoundedDurations) => {
            for interval in &mut intervals.all {
                if table.fields.has(Role::Start) {
                    interval.end = interval.end.saturating_add(intervals.slack);
                } else {
                    interval.start = interval.start.saturating_sub(intervals.slack);
                }
            }
            intervals.slack *= 2;
        }
        None if intervals.slack > 1 => {
            inference.ask(
                Doubt::Rounding,
                Scope::Violations,
                Choice::ExactDurations,
                vec![Choice::RoundedDurations.into()],
            );
        }
        _ => {}
    }
}

fn read(table: &Table<'_>, units: Units) -> Result<Intervals, FormatError> {
    let clock_of = |role, unit| {
        let field = table.fields.get(role)?;
        Some(Clock::new(field, Unit::of_field(last_part(&field.name)).unwrap_or(unit)))
    };
    let mut reader = Reader { table, clocks: [Role::Start, Role::End].map(|role| clock_of(role, units.time)), units };

    let mut intervals = Intervals { all: Vec::with_capacity(table.len()), origin: 0, slack: 0 };
    for row in (0..table.len()).filter(|row| table.kinds[*row] != RowKind::Skipped) {
        let (start, end) = reader.read_row(row)?;
        intervals.push(table, row, start, end)?;
    }
    Ok(intervals)
}

impl Intervals {
    /// Appends the interval of `row`, whose times are on the file's clock.
    pub(super) fn push(
        &mut self,
        table: &Table<'_>,
        row: usize,
        start: i128,
        end: Option<i128>,
    ) -> Result<(), FormatError> {
        if self.all.is_empty() {
            self.origin = start;
        }
        let too_far = || {
            table.records.error_at(row, "the times span more than 292 years; state their unit, as in --field unit=us")
        };
        let relative = |time: i128| i64::try_from(time.saturating_sub(self.origin)).map_err(|_| too_far());
        self.all.push(Interval { row, start: relative(start)?, end: end.map_or(Ok(NEVER), relative)? });
        Ok(())
    }
}

struct Reader<'t, 'r> {
    table: &'t Table<'r>,
    /// The clocks of the start and the end, of which one may be missing.
    clocks: [Option<Clock<'r>>; 2],
    units: Units,
}

impl Reader<'_, '_> {
    /// Returns the start of an operation, and its end if it returned.
    fn read_row(&mut self, row: usize) -> Result<(i128, Option<i128>), FormatError> {
        let [start, end] = self.clocks.each_mut().map(|clock| clock.as_mut().map(|clock| clock.read(row)));
        let (start, end) = match (start, end) {
            (Some(Time::At(start)), Some(Time::At(end))) => (start, Some(end)),
            (Some(Time::At(start)), Some(Time::Missing | Time::Never)) => (start, None),
            (Some(Time::At(start)), None) => {
                (start, self.duration(row)?.map(|duration| start.saturating_add(duration)))
            }
            (None, Some(Time::At(end))) => {
                let no_start = || self.table.records.error_at(row, "the operation has neither a start nor a duration");
                (end.saturating_sub(self.duration(row)?.ok_or_else(no_start)?), Some(end))
            }
            _ => {
                let position = usize::from(matches!(start, None | Some(Time::At(_))));
                return Err(self.clocks[position].as_ref().expect("the clock has a time").error(self.table, row));
            }
        };

        match end {
            // Go and C leave the end of an operation that never returned at zero or -1.
            Some(end) if end < start && end <= 0 => Ok((start, None)),
            Some(end) if end < start => Err(self
                .table
                .records
                .error_at(row, "the operation ends before it starts; if it never returned, leave `end` empty")),
            _ => Ok((start, end)),
        }
    }

    /// Returns `None` if the operation never returned.
    fn duration(&self, row: usize) -> Result<Option<i128>, FormatError> {
        let Some(field) = self.table.fields.get(Role::Duration) else { return Ok(None) };
        let cell = field.value(row);
        let nanoseconds =
            match (cell.as_text().and_then(parse_duration_ns), Clock::new(field, self.units.duration).read(row)) {
                (_, Time::Missing | Time::Never) => return Ok(None),
                (Some(nanoseconds), _) | (_, Time::At(nanoseconds @ 0..)) => Some(nanoseconds),
                _ if *cell == Value::Int(-1) => return Ok(None),
                _ => None,
            };
        let reason =
            || format!("{} must be a duration such as 3.2ms, found {}", quote_name(&field.name), describe_value(&cell));
        nanoseconds.map(Some).ok_or_else(|| self.table.records.error_at(row, reason()))
    }
}
