//! Reads and writes history files. The format is detected from the file's content.
//!
//! netsplit's native formats are [`Format::Jsonl`] and [`Format::Csv`], and their content is taken literally. All other
//! formats, and CSV files with a different header, are read leniently: fields may be missing or have alternative names.
//! Their events stay in file order, unless the timestamps or indices show that the file is a concatenation of several
//! logs.
//!
//! Nothing is skipped silently. Unreadable input produces a [`FormatError`] with a line number and a reason, and every
//! assumption produces a warning.
//!
//! **Architecture invariant:** input is untrusted. Every reader goes through `input` and `cursor`, which limit the
//! record length, the nesting depth and the memory use.

mod awdit;
mod clients;
mod coarse_times;
mod columns;
mod completions;
mod conditions;
mod csv;
mod cursor;
mod dbcop;
mod decimal;
mod detect;
mod durations;
mod edn;
mod edn_value;
mod fields;
mod guesses;
mod ignored_fields;
#[doc(hidden)]
pub mod independent;
mod input;
mod jepsen_log;
mod json;
mod json_scan;
mod json_value;
mod jsonl;
mod logfmt;
mod names;
mod native;
mod never_returned;
mod order;
mod other_files;
mod outcomes;
pub(crate) mod owned;
mod plume;
mod records;
mod responses;
mod result_words;
mod rows;
mod skew;
pub(crate) mod spreadsheet;
mod steps;
pub(crate) mod table;
mod test_options;
mod test_results;
#[cfg(test)]
mod tests;
mod third_party;
mod times;
mod transactions;
mod unpack;
mod utf16;
mod versions;
mod write_results;

use std::collections::BTreeSet;
use std::fmt;
use std::io::{self, BufRead, Write};
use std::str::FromStr;

pub use detect::detect;
pub(crate) use order::sort_by_clock;
#[doc(hidden)]
pub use test_options::TestOptions;
#[doc(hidden)]
pub use test_results::TestResult;
#[doc(hidden)]
pub use unpack::DecompressionLimits;

use crate::History;
use crate::history::lint;
use cursor::ReadContext;

/// A file format for histories.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Format {
    /// netsplit's canonical format, with one JSON object per line.
    Jsonl,
    /// A CSV file. The native layout has the columns `index,time,process,node,type,f,key,value,error`.
    Csv,
    /// Jepsen's EDN maps, optionally wrapped in a vector or list.
    Edn,
    /// Jepsen's log output, which may contain unrelated lines, or its `history.txt`.
    JepsenLog,
    /// A JSON array of operations as read by elle-cli, optionally nested in an object.
    Json,
    /// A stream of JSON objects with third-party field names, such as the output of jepsen-in-java.
    Ndjson,
    /// One `r(key,value,session,transaction)` entry per line, as read by Plume, `PolySI` and `IsoVista`.
    Plume,
    /// The format of AWDIT's tests: one `r KEY VALUE` entry per line, with separator lines between transactions and
    /// sessions.
    AwditTest,
}

impl Format {
    /// All supported formats.
    pub const ALL: [Format; 8] = [
        Format::Jsonl,
        Format::Csv,
        Format::Edn,
        Format::JepsenLog,
        Format::Json,
        Format::Ndjson,
        Format::Plume,
        Format::AwditTest,
    ];

    /// Returns the name of the format as used on the command line.
    pub fn name(self) -> &'static str {
        match self {
            Format::Jsonl => "jsonl",
            Format::Csv => "csv",
            Format::Edn => "edn",
            Format::JepsenLog => "jepsen-log",
            Format::Json => "json",
            Format::Ndjson => "ndjson",
            Format::Plume => "plume",
            Format::AwditTest => "awdit-test",
        }
    }
}

impl fmt::Display for Format {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

impl FromStr for Format {
    type Err = String;

    fn from_str(name: &str) -> Result<Format, String> {
        Format::ALL.into_iter().find(|format| format.name() == name).ok_or_else(|| {
            let names = Format::ALL.map(Format::name).join(", ");
            format!("unknown format `{name}`; expected one of {names}")
        })
    }
}

/// The events that a reader produced, and its warnings.
type ReadResult = Result<(Vec<owned::Event>, Vec<String>), FormatError>;

/// An error from parsing a history file.
///
/// The message does not include the file name. It is a single line, unless it ends with a [conversion
/// script](FormatError::conversion_script).
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}: {reason}")]
pub struct FormatError {
    /// The 1-based line number.
    pub line: u64,
    /// A description of the error.
    pub reason: String,
}

impl FormatError {
    fn new(line: u64, reason: impl Into<String>) -> FormatError {
        FormatError { line, reason: reason.into() }
    }

    /// Returns the Python script at the end of the message, if the file is in a known format that a script can convert.
    ///
    /// The script is part of this crate and quotes nothing from the file, so its line breaks are safe to print.
    pub fn conversion_script(&self) -> Option<String> {
        other_files::conversion_scripts().find(|script| self.reason.ends_with(script))
    }
}

/// The resource limits for reading a history. Exceeding a limit produces a [`FormatError`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// The maximum length in bytes of a line, or of an operation in formats where operations may span lines.
    pub record_bytes: usize,
    /// The maximum nesting depth of a value.
    pub depth: usize,
    /// The maximum estimated memory use of the parsed history, in bytes.
    pub memory_bytes: u64,
}

impl Default for Limits {
    /// Allows 256 MiB per record, 128 levels of nesting and 16 GiB in total, which is about forty million operations.
    fn default() -> Limits {
        Limits { record_bytes: 256 << 20, depth: 128, memory_bytes: 16 << 30 }
    }
}

/// A parsed history, with metadata about the file that it came from.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "each flag records an independent property of the file")]
pub struct Imported {
    /// The parsed history.
    pub history: History,
    /// The format that the caller specified or that was detected.
    pub format: Format,
    /// Whether the order of events from different processes reflects real time. In [`Format::Plume`] and
    /// [`Format::AwditTest`], only the order within each process is meaningful.
    pub real_time: bool,
    /// The index of the first operation that is marked as final. Maelstrom uses this mark for the reads at the end of a
    /// test.
    pub final_from: Option<u64>,
    /// Whether the events were sorted by timestamp. The timestamps may come from several clocks.
    pub by_time: bool,
    /// Messages that describe the assumptions that were made and the input that was ignored.
    pub warnings: Vec<String>,
    /// Whether the file is in a native format, and is therefore linted strictly.
    is_native: bool,
    /// Whether names and results are still as the file has them.
    is_literal: bool,
}

impl Imported {
    /// Checks that the history is well formed. Native formats are checked more strictly than third-party formats.
    pub fn lint(&self) -> lint::Report {
        if self.is_native { lint::lint_native(&self.history) } else { lint::lint_imported(&self.history) }
    }

    /// Interprets names and the results of conditional writes as in a third-party format. Call this for a history
    /// that another tool recorded, because a native format is otherwise taken literally.
    #[doc(hidden)]
    pub fn interpret_as_third_party(&mut self) {
        if std::mem::take(&mut self.is_literal) {
            let mut events: Vec<_> = self.history.events().map(owned::Event::from).collect();
            events.iter_mut().for_each(names::normalize_event);
            self.warnings.extend(conditions::interpret_results(&mut events));
            self.history = owned::to_history(&events);
        }
    }
}

/// Reads a history from `bytes`. If no format is given, the format is detected.
///
/// The input may be compressed with gzip, subject to the default [`DecompressionLimits`].
pub fn read(bytes: impl BufRead, format_override: Option<Format>) -> Result<Imported, FormatError> {
    read_with_limits(bytes, format_override, Limits::default())
}

/// Like [`read`], but with custom resource limits.
pub fn read_with_limits(
    bytes: impl BufRead,
    format_override: Option<Format>,
    limits: Limits,
) -> Result<Imported, FormatError> {
    read_with_decompression_limits(bytes, format_override, limits, DecompressionLimits::default())
}

/// Like [`read_with_limits`], but also with custom limits on decompression.
pub fn read_with_decompression_limits(
    bytes: impl BufRead,
    format_override: Option<Format>,
    limits: Limits,
    decompression_limits: DecompressionLimits,
) -> Result<Imported, FormatError> {
    let mut input = input::Input::new(bytes, limits.record_bytes, decompression_limits)?;
    let prefix = input.prefix();
    if let Some(message) = other_files::describe_non_history(prefix) {
        return Err(FormatError { line: 1, reason: message });
    }
    let format = format_override.or_else(|| detect(prefix));
    let format = format.ok_or_else(|| FormatError::new(1, detect::unknown_format_message(prefix)))?;
    let mut context = ReadContext::new(limits);
    let (mut events, mut warnings) = match format {
        Format::Jsonl => jsonl::read(&mut input, &mut context),
        Format::Csv => csv::read(&mut input, &mut context),
        Format::Edn => edn::read(&mut input, &mut context),
        Format::JepsenLog => jepsen_log::read(&mut input, &mut context),
        Format::Json => json::read_array(&mut input, &mut context),
        Format::Ndjson => json::read_lines(&mut input, &mut context),
        Format::Plume => plume::read(&mut input, &mut context),
        Format::AwditTest => awdit::read(&mut input, &mut context),
    }
    .map_err(|mut error| {
        // A hand-written file may have fields that the strict native format rejects.
        if format_override.is_none() && context.has_rejected_field {
            error.reason.push_str("; to allow other fields and time formats, read the file as `ndjson`");
        }
        error
    })?;
    let mut is_native = context.is_native;
    if is_native {
        warnings.extend(clients::number_named_clients(&mut events));
        warnings.extend(versions::strip_versions(&mut events));
        warnings.extend(write_results::unify_quoted_numbers(&mut events));
        if let Some(warning) = never_returned::mark_native_events(&mut events) {
            // Another tool wrote this file, and its processes may continue after an unknown outcome.
            is_native = false;
            warnings.push(warning);
        }
    }
    let history = owned::to_history(&events);
    Ok(Imported {
        final_from: first_final_index(&history, &context.final_positions),
        history,
        format,
        real_time: context.has_real_time_order,
        by_time: context.sorted_by_time,
        warnings,
        is_native,
        is_literal: context.is_native,
    })
}

/// Returns the index of the first operation whose invocation or completion is at one of `final_positions`.
fn first_final_index(history: &History, final_positions: &BTreeSet<usize>) -> Option<u64> {
    let final_indices = final_positions.iter().map(|&position| {
        history.operation_at(position).map_or_else(|| history.event(position).index, |operation| operation.index())
    });
    final_indices.min()
}

/// Writes `history` in the given format. Returns an error of kind `Unsupported` if the format is read-only.
pub fn write(format: Format, history: &History, out: impl Write) -> io::Result<()> {
    match format {
        Format::Jsonl => jsonl::write(history, out),
        Format::Csv => csv::write(history, out),
        Format::Edn => edn::write(history, out),
        _ => Err(io::Error::new(
            io::ErrorKind::Unsupported,
            format!("the format `{format}` can be read but not written"),
        )),
    }
}
