//! Reading and writing histories, detected by content.
//!
//! Our own formats are [`Format::Jsonl`] and [`Format::Csv`]: what they hold is meant word for word. In all others, and in
//! tables with another header, the order of the file is the order of the events, unless its times or indices show that it is
//! made of several logs; fields may be missing or have the names that others give them. Nothing is skipped silently: what
//! can't be read is a [`FormatError`] with its line and reason, and what was assumed is a warning.
//!
//! **Architecture invariant:** input is hostile. Every reader goes through `input` and `cursor`, which bound the
//! length of a record, the depth of nesting and the memory of what is kept.

mod awdit;
mod clients;
mod columns;
mod csv;
mod cursor;
mod dbcop;
mod decimal;
mod detect;
mod durations;
mod edn;
mod edn_value;
mod fields;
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
mod native;
mod order;
mod other_files;
mod outcomes;
mod plain;
mod plume;
mod records;
mod responses;
mod rows;
mod skew;
pub(crate) mod spreadsheet;
mod steps;
pub(crate) mod table;
#[cfg(test)]
mod tests;
mod third_party;
mod times;
mod transactions;
mod unpack;
mod utf16;
mod versions;
mod write_results;

use std::fmt;
use std::io::{self, BufRead, Write};
use std::str::FromStr;

pub use detect::detect;
pub(crate) use order::sort_by_clock;
#[doc(hidden)]
pub use plain::{read_plain, read_plain_appends, read_plain_appends_to, read_plain_sessions};
#[doc(hidden)]
pub use unpack::DecompressionLimits;

use crate::History;
#[doc(hidden)]
pub use crate::compat::in_formats::*;
use crate::history::lint;
use cursor::ReadContext;

/// A format of histories.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Format {
    /// Our canonical form: one JSON object a line.
    Jsonl,
    /// A table: ours has the columns `index,time,process,node,type,f,key,value,error`.
    Csv,
    /// Jepsen's maps, in a stream, a vector or a list.
    Edn,
    /// The lines in which Jepsen logs operations, with or without the noise around them; also its `history.txt`.
    JepsenLog,
    /// One JSON array of operations, as elle-cli reads it, by itself or inside an object.
    Json,
    /// One JSON object after another with the fields of others, such as the lines of jepsen-in-java.
    Ndjson,
    /// `r(key,value,session,transaction)` a line, as Plume, `PolySI` and `IsoVista` read it.
    Plume,
    /// `r KEY VALUE` a line, transactions and sessions between rules, as AWDIT's tests have it.
    AwditTest,
}

impl Format {
    /// Every format.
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

    /// Its name, as a user gives it.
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

    /// Whether we write it, and so lint it strictly unless it is a table of others.
    pub fn is_native(self) -> bool {
        matches!(self, Format::Jsonl | Format::Csv)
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

/// Why a file does not hold a history. The caller adds the file name. The message is one line, unless it ends with a
/// [conversion script](FormatError::conversion_script).
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}: {reason}")]
pub struct FormatError {
    /// The line, from 1.
    pub line: u64,
    /// What is wrong there.
    pub reason: String,
}

impl FormatError {
    /// Returns the Python script at the end of the message, if the file is in a known format that a script can convert.
    ///
    /// The script is part of this crate and quotes nothing from the file, so its line breaks are safe to print.
    pub fn conversion_script(&self) -> Option<String> {
        other_files::scripts().find(|script| self.reason.ends_with(script))
    }
}

/// What a reader may spend on its input before it gives up with a [`FormatError`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// The longest line, or operation where one may span lines, in bytes.
    pub record_bytes: usize,
    /// The deepest nesting of values.
    pub depth: usize,
    /// The memory of the history read, estimated, in bytes.
    pub memory_bytes: u64,
}

impl Default for Limits {
    /// 256 MiB a record, 128 levels, 16 GiB in all: some forty million operations.
    fn default() -> Limits {
        Limits { record_bytes: 256 << 20, depth: 128, memory_bytes: 16 << 30 }
    }
}

/// A history that was read, and what its format says of it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Imported {
    /// The events.
    pub history: History,
    /// The format, as given or detected.
    pub format: Format,
    /// Whether the order of events of different processes means anything. In [`Format::Plume`] and
    /// [`Format::AwditTest`] it does not: only the order within a process does.
    pub real_time: bool,
    /// The index of the first operation that is marked as final, as Maelstrom marks the reads after the last phase.
    pub final_from: Option<u64>,
    /// Whether the events were put in the order of their times, which may be those of several clocks.
    pub by_time: bool,
    /// What was assumed or left out while reading, in words.
    pub warnings: Vec<String>,
    /// Whether it is as we write it, and so linted strictly.
    is_native: bool,
}

impl Imported {
    /// What is wrong with the history, as strictly as its format demands.
    pub fn lint(&self) -> lint::Report {
        if self.is_native { lint::lint_native(&self.history) } else { lint::lint_imported(&self.history) }
    }
}

/// The history in `bytes`, in the format given or else detected. It may be packed with gzip, within the usual bounds of
/// [`DecompressionLimits`].
pub fn read(bytes: impl BufRead, format_override: Option<Format>) -> Result<Imported, FormatError> {
    read_with_limits(bytes, format_override, Limits::default())
}

/// [`read`] with bounds of the caller's.
pub fn read_with_limits(
    bytes: impl BufRead,
    format_override: Option<Format>,
    limits: Limits,
) -> Result<Imported, FormatError> {
    read_with_decompression_limits(bytes, format_override, limits, DecompressionLimits::default())
}

/// [`read_with_limits`], with the caller's bounds also on what a packed file may become.
pub fn read_with_decompression_limits(
    bytes: impl BufRead,
    format_override: Option<Format>,
    limits: Limits,
    unpacking: DecompressionLimits,
) -> Result<Imported, FormatError> {
    let mut input = input::Input::new(bytes, limits.record_bytes, unpacking)?;
    let prefix = input.prefix()?;
    if let Some(message) = other_files::describe_non_history(prefix) {
        return Err(FormatError { line: 1, reason: message });
    }
    let format = match format_override {
        Some(format) => format,
        None => {
            detect(prefix).ok_or_else(|| FormatError { line: 1, reason: detect::unknown_format_message(prefix) })?
        }
    };
    let mut shared = ReadContext::new(limits);
    let mut is_native = format == Format::Jsonl;
    let (mut history, mut warnings) = match format {
        Format::Jsonl => jsonl::read(&mut input, &mut shared).map(|history| (history, Vec::new())),
        Format::Csv => csv::read(&mut input, &mut shared).map(|(history, warnings, is_native_csv)| {
            is_native = is_native_csv;
            (history, warnings)
        }),
        Format::Edn => edn::read(&mut input, &mut shared),
        Format::JepsenLog => jepsen_log::read(&mut input, &mut shared),
        Format::Json => json::read_array(&mut input, &mut shared),
        Format::Ndjson => json::read_lines(&mut input, &mut shared),
        Format::Plume => plume::read(&mut input, &mut shared),
        Format::AwditTest => awdit::read(&mut input, &mut shared),
    }
    .map_err(|error| {
        if is_native && format_override.is_none() && shared.has_rejected_field { add_ndjson_hint(error) } else { error }
    })?;
    if is_native {
        warnings.extend(clients::number_named_clients(&mut history.events));
        warnings.extend(versions::strip(&mut history.events));
        warnings.extend(write_results::unify_quoted_numbers(&mut history.events));
    }
    let real_time = shared.has_real_time_order && !matches!(format, Format::Plume | Format::AwditTest);
    let ReadContext { final_from, sorted_by_time: by_time, .. } = shared;
    Ok(Imported { history, format, real_time, final_from, by_time, warnings, is_native })
}

/// Our own form is strict, and who writes it by hand may want to add to it.
fn add_ndjson_hint(mut error: FormatError) -> FormatError {
    error.reason.push_str("; to allow other fields and time formats, read the file as `ndjson`");
    error
}

/// Writes `history`; an `Err` of kind `Unsupported` if the format is one that is only read.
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
