//! Detects timestamps that have lost the order of the operations.
//!
//! Operations with equal times count as concurrent, and almost any order of concurrent operations is valid. A file
//! whose times a spreadsheet rounded to `1.79906E+12` would therefore pass, whatever happened.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::FormatError;
use super::owned::Event;
use crate::Value;
use crate::excerpt::truncate_for_display;

/// The number of digits of a Unix time in milliseconds. A time with that many digits counts as exact.
const EXACT_DIGITS: usize = 13;
/// The exponent of a Unix time in seconds. Spreadsheets show smaller numbers in full.
const MIN_EXPONENT: usize = 9;
/// A coarse clock that shows more distinct times than this still orders most operations.
pub(super) const MAX_COLLAPSED_TIMES: usize = 8;

/// Tracks the precision of a file's timestamps.
#[derive(Default)]
pub(super) struct CoarseTimes {
    /// The times whose exponent hides missing digits.
    rounded_times: BTreeSet<Arc<str>>,
    /// The line and text of the first rounded time that repeats.
    first_repeat: Option<(u64, String)>,
    /// Whether any time has an exponent and all of its digits. The shorter times then only omit zeros.
    has_exact_time: bool,
    /// The number of operations that end when they start.
    pub(super) instant_op_count: usize,
}

impl CoarseTimes {
    /// Inspects a time that appears on `line`.
    pub(super) fn observe(&mut self, time: &Value, line: u64) {
        let (Value::Number(text) | Value::Text(text)) = time else { return };
        let Some((mantissa, exponent)) = text.split_once(['e', 'E']) else { return };
        let Ok(exponent @ MIN_EXPONENT..) = exponent.parse::<usize>() else { return };

        let digit_count = mantissa.bytes().filter(u8::is_ascii_digit).count();
        if digit_count > exponent || digit_count >= EXACT_DIGITS {
            self.has_exact_time = true;
        } else if digit_count > 1 && !self.rounded_times.insert(text.clone()) {
            self.first_repeat.get_or_insert_with(|| (line, truncate_for_display(text)));
        }
    }

    /// Describes the first time that rounding has made equal to another time.
    pub(super) fn rounding(&self) -> Option<FormatError> {
        let (line, time) = self.first_repeat.as_ref().filter(|_| !self.has_exact_time)?;
        Some(FormatError { line: *line, reason: format!("several times were rounded to {time}") })
    }

    /// Fails if the times cannot have ordered `events`, which are sorted by time and start on `first_line`.
    pub(super) fn check_order(&self, events: &[Event], first_line: u64) -> Result<(), FormatError> {
        let time_count = events.chunk_by(|a, b| a.time == b.time).count();
        let is_collapsed = time_count == 1 || time_count <= MAX_COLLAPSED_TIMES.min(self.instant_op_count / 2);
        // The operations of a single process keep the order of their rows.
        let has_several_processes = events.iter().any(|event| event.process != events[0].process);
        let collapse = (is_collapsed && has_several_processes)
            .then(|| FormatError::new(first_line, "many operations have the same time"));

        let Some(mut error) = self.rounding().or(collapse) else { return Ok(()) };
        error.reason.push_str(
            ", so the order of the operations is lost; record precise times, and in a spreadsheet save the column as \
             text or as a number with all digits",
        );
        Err(error)
    }
}
