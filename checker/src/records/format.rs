//! The formats of history files, and the errors and limits of reading them.

use std::fmt;
use std::str::FromStr;

use super::other_files;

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
    pub(crate) fn new(line: u64, reason: impl Into<String>) -> FormatError {
        FormatError { line, reason: reason.into() }
    }

    /// Returns the error for a last line that has no line ending and lacks a part.
    pub(crate) fn cut_off(line: u64) -> FormatError {
        FormatError::new(line, "the last line seems to be cut off; remove it, or add a line ending if it is complete")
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
    /// The maximum size of a gzip file after decompression, in bytes.
    pub decompressed_bytes: u64,
    /// The maximum ratio of the decompressed size to the compressed size. Typical histories have a ratio of 10 to 30,
    /// and histories that repeatedly read a set have a ratio of a few hundred. A single repeated byte has about 1,000.
    pub compression_ratio: u64,
}

impl Default for Limits {
    /// Allows 256 MiB per record, 128 levels of nesting and 16 GiB in total, which is about fifty million operations.
    fn default() -> Limits {
        Limits {
            record_bytes: 256 << 20,
            depth: 128,
            memory_bytes: 16 << 30,
            decompressed_bytes: 64 << 30,
            compression_ratio: 500,
        }
    }
}
