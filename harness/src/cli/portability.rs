//! The parts of `replay` and `shrink` that deal with a capsule from another checkout or machine.

use std::fmt::Write;
use std::path::{Path, PathBuf};

use netsplit_core::capsule::{LOG_FILE, Provenance};
use netsplit_core::recording::Recording;
use netsplit_core::recording::transcript::Difference;
use netsplit_core::untrusted::{self, escape_for_file};
use netsplit_host::project::choose_project;

use super::CliError;

/// The maximum size of a saved log that is compared with the log of a replay.
const MAX_LOG_BYTES: u64 = 256 << 20;

/// The flag that names a capsule's project.
#[derive(clap::Args)]
pub(super) struct ProjectFlag {
    /// The directory that contains the run's config file, or the root of its checkout [default: search near the capsule
    /// and the current directory]
    #[arg(long, value_name = "DIR")]
    project: Option<PathBuf>,
}

impl ProjectFlag {
    /// Applies the flag to every capsule that is read afterward.
    pub(super) fn apply(&self) -> Result<(), CliError> {
        let Some(dir) = &self.project else { return Ok(()) };
        let canonical_dir = dir.canonicalize().ok().filter(|dir| dir.is_dir()).ok_or_else(|| {
            CliError::usage(format!("--project: {} is not a directory; pass a checkout of the project", dir.display()))
        })?;
        choose_project(canonical_dir);
        Ok(())
    }
}

/// Compares the message contents and the program output of a replay with the capsule at `path`. A capsule without a
/// content digest matches every replay.
pub(super) fn verify_contents(path: &Path, replay: &Recording) -> Result<(), CliError> {
    if Provenance::read(path).is_none_or(|provenance| provenance.contents.compare(replay).is_ok()) {
        return Ok(());
    }
    Err(CliError::internal(format!(
        "the replay differs from the recorded run: the client operations and the timing match, but the contents of \
         messages or the output of programs differ{}",
        describe_causes(path, replay)
    )))
}

/// Returns lines that describe where the contents of a replay first differ, and how this machine differs from the
/// machine that recorded the capsule at `path`. Each line starts with a line break.
pub(super) fn describe_causes(path: &Path, replay: &Recording) -> String {
    let mut text = String::new();
    let Some(provenance) = Provenance::read(path) else { return text };
    let mut push_line = |line: &str| write!(text, "\n{line}").expect("writing to memory does not fail");
    if let Err(Some(difference)) = provenance.contents.compare(replay) {
        push_line(&format!("The contents first differ {difference}."));
    }
    if let Ok(log) = untrusted::read_text(&path.with_file_name(LOG_FILE), MAX_LOG_BYTES)
        && let Some(difference) = Difference::find_first(&log, &replay.log)
    {
        let lines = escape_for_file(&Difference { before: Vec::new(), ..difference }.describe("recorded", "replay"));
        push_line(&format!("The log first differs at line {}:{lines}", difference.line + 1));
    }
    let differences = provenance.host_differences(replay);
    if !differences.is_empty() {
        push_line(&format!("This machine differs from the recording machine: {}.", differences.join("; ")));
    }
    text
}
