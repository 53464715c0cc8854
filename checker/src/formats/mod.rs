//! Reads and writes history files. The format is detected from the file's content.
//!
//! A file that netsplit wrote is taken literally. In any other file, fields may be missing or have other names, and
//! [`read`] returns the history under the most likely [`Reading`]. To check a file under every reading that it leaves
//! open, as `netsplit check` does, use [`Readings`](crate::judge::readings::Readings).

mod csv;
mod edn;
mod jsonl;
mod test_options;
mod test_results;

use std::io::{self, BufRead, Write};

#[doc(hidden)]
pub use test_options::TestOptions;
#[doc(hidden)]
pub use test_results::TestResult;

use crate::History;
pub use crate::reading::{Imported, Reading, Source};
pub use crate::records::{Format, FormatError, Limits, Records};

/// Reads a history from `bytes`, which may be compressed with gzip. If no format is given, the format is detected.
pub fn read(bytes: impl BufRead, format: Option<Format>) -> Result<Imported, FormatError> {
    read_with_limits(bytes, format, Limits::default())
}

/// Like [`read`], but with custom resource limits.
pub fn read_with_limits(bytes: impl BufRead, format: Option<Format>, limits: Limits) -> Result<Imported, FormatError> {
    let records = Records::parse(bytes, format, limits)?;
    let literal = if records.is_native { Imported::literal(&records) } else { None };
    literal.map_or_else(|| Source::new(records, Reading::default()).import(), Ok)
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
