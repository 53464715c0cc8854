//! Errors and warnings that point to a line of a file.

use std::fmt;
use std::path::{Path, PathBuf};

/// A position in a file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Location {
    /// The absolute path of the file.
    pub file: PathBuf,
    /// The 1-based line number, or `None` if the location is the whole file.
    pub line: Option<usize>,
}

impl Location {
    /// Returns the location of a line.
    pub fn new(file: &Path, line: usize) -> Location {
        Location { file: file.to_owned(), line: Some(line) }
    }

    /// Returns the location of a whole file.
    pub fn of_file(file: &Path) -> Location {
        Location { file: file.to_owned(), line: None }
    }

    /// Returns an error or a warning at this location.
    pub fn diagnostic(&self, message: impl Into<String>) -> Diagnostic {
        Diagnostic { location: self.clone(), message: message.into() }
    }
}

/// An error or a warning.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Diagnostic {
    /// The location of the problem.
    pub location: Location,
    /// A description of the problem and how to fix it. It can quote the file, so escape it before printing it.
    pub message: String,
}

impl fmt::Display for Diagnostic {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}", self.location.file.display())?;
        if let Some(line) = self.location.line {
            write!(formatter, ", line {line}")?;
        }
        write!(formatter, ": {}", self.message)
    }
}

impl std::error::Error for Diagnostic {}

/// Returns ` (did you mean ...?)` if one of `candidates` is similar to `name`, and an empty string otherwise.
pub(crate) fn did_you_mean(name: &str, candidates: &mut dyn Iterator<Item = &str>) -> String {
    const MAX_NAME_BYTES: usize = 100;
    candidates
        .filter(|candidate| candidate.len().max(name.len()) <= MAX_NAME_BYTES)
        .map(|candidate| (strsim::osa_distance(name, candidate), candidate))
        .filter(|(distance, _)| *distance <= (name.len() / 3).max(1))
        .min()
        .map_or_default(|(_, candidate)| format!(" (did you mean `{candidate}`?)"))
}

/// Formats names as code and separates them with commas. A long list ends with the number of omitted names.
pub fn format_names<'n>(names: impl Iterator<Item = &'n str>) -> String {
    const MAX_LISTED: usize = 8;
    let mut names: Vec<String> = names.map(|name| format!("`{name}`")).collect();
    if names.len() > MAX_LISTED {
        let omitted_count = names.drain(MAX_LISTED..).count();
        names.push(format!("and {omitted_count} more"));
    }
    names.join(", ")
}
