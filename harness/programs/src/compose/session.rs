//! The state that is shared while one project is loaded: its resource limits and its warnings.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};

use crate::compose::{Diagnostic, Location, Result};

/// The maximum size of one input file, in bytes.
const MAX_FILE_BYTES: u64 = 1 << 20;

/// The maximum size of a project after aliases, variables and `extends` are expanded. A few lines of nested aliases can
/// otherwise expand to billions of values.
const MAX_EXPANDED_BYTES: usize = 32 << 20;

/// The size that each file counts as in addition to its text. This limits the number of files.
const FILE_OVERHEAD_BYTES: usize = 8 << 10;

/// The resources that a project has used, and the warnings so far.
#[derive(Default)]
pub(crate) struct Session {
    expanded_bytes: usize,
    /// The first use of each variable that has neither a value nor a default.
    pub(crate) unset_variables: BTreeMap<String, Location>,
    /// See [`crate::compose::Project::external_values`].
    pub(crate) external_values: BTreeSet<(String, String)>,
    /// See [`crate::compose::Project::input_files`].
    pub(crate) input_files: BTreeSet<PathBuf>,
    pub(crate) warnings: Vec<Diagnostic>,
}

impl Session {
    /// Counts `bytes` toward the size of the project. Returns an error message if the project is too large.
    pub(crate) fn charge(&mut self, bytes: usize) -> Result<(), String> {
        self.expanded_bytes = self.expanded_bytes.saturating_add(bytes);
        if self.expanded_bytes <= MAX_EXPANDED_BYTES {
            return Ok(());
        }
        Err(format!(
            "the project is larger than {} MiB after its aliases and variables are expanded; reduce their nesting",
            MAX_EXPANDED_BYTES >> 20
        ))
    }

    /// Reads a text file. An error points to `reference`, which is the line that names the file.
    pub(crate) fn read_file(&mut self, path: &Path, reference: &Location) -> Result<String> {
        self.input_files.insert(path.to_owned());
        let text = read_text(path).map_err(|error| {
            let name = match reference.file.parent() {
                Some(directory) if reference.file != path => {
                    format!("`{}`", crate::compose::paths::relative_to(directory, path))
                }
                _ => "the file".to_owned(),
            };
            reference.diagnostic(if error.kind() == io::ErrorKind::NotFound {
                let mut examples =
                    ["example", "sample", "template", "dist"].map(|end| path.with_added_extension(end)).into_iter();
                match examples.find(|example| example.is_file()).as_deref().and_then(Path::file_name) {
                    Some(example) => format!("{name} does not exist; create it from `{}`", example.display()),
                    None => format!("{name} does not exist; create the file or correct the path"),
                }
            } else {
                format!("cannot read {name}: {error}")
            })
        })?;
        self.charge(FILE_OVERHEAD_BYTES + text.len()).map_err(|message| reference.diagnostic(message))?;
        Ok(text)
    }
}

/// Reads a regular file of limited size, without its byte order mark.
fn read_text(path: &Path) -> io::Result<String> {
    // Opening a named pipe would block.
    if !std::fs::metadata(path)?.is_file() {
        return Err(io::Error::other("it is not a regular file"));
    }
    let mut bytes = Vec::new();
    let mut reader = std::fs::File::open(path)?.take(MAX_FILE_BYTES + 1);
    reader.read_to_end(&mut bytes)?;
    if reader.limit() == 0 {
        return Err(io::Error::other(format!("it is larger than {} MiB", MAX_FILE_BYTES >> 20)));
    }
    Ok(String::from_utf8_lossy(&bytes).trim_start_matches('\u{feff}').to_owned())
}
