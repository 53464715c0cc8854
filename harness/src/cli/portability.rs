//! The parts of `replay` and `shrink` that deal with a capsule from another checkout or machine.

use std::path::Path;

use netsplit_core::capsule::{Capsule, LOG_FILE};
use netsplit_core::recording::Recording;
use netsplit_core::recording::transcript::Difference;
use netsplit_core::untrusted::{self, escape_for_file};

use super::{CliError, Result};

/// The maximum size of a saved log that is compared with the log of a replay.
const MAX_LOG_BYTES: u64 = 256 << 20;

/// Compares the message contents and the program output of a replay with the capsule at `path`. A capsule without a
/// content digest matches every replay.
pub(super) fn verify_contents(path: &Path, capsule: &Capsule, replay: &Recording) -> Result<()> {
    if capsule.provenance.as_ref().is_none_or(|provenance| provenance.contents.compare(replay).is_ok()) {
        return Ok(());
    }
    Err(CliError::internal(format!(
        "the replay differs from the recorded run: the client operations and the timing match, but the contents of \
         messages or the output of programs differ{}",
        describe_causes(path, capsule, replay)
    )))
}

/// Returns lines that describe where the contents of a replay first differ, and how this machine differs from the
/// machine that recorded the capsule at `path`. Each line starts with a line break.
pub(super) fn describe_causes(path: &Path, capsule: &Capsule, replay: &Recording) -> String {
    let Some(provenance) = &capsule.provenance else { return String::new() };
    let mut lines = Vec::new();
    if let Err(Some(difference)) = provenance.contents.compare(replay) {
        lines.push(format!("\nThe contents first differ {difference}."));
    }
    if let Ok(log) = untrusted::read_text(&path.with_file_name(LOG_FILE), MAX_LOG_BYTES)
        && let Some(difference) = Difference::find_first(&log, &replay.log.to_string())
    {
        let excerpt = escape_for_file(&Difference { before: Vec::new(), ..difference }.describe("recorded", "replay"));
        lines.push(format!("\nThe log first differs at line {}:{excerpt}", difference.line + 1));
    }
    let differences =
        capsule.plan.deployment.provenance(replay).map_or_default(|current| provenance.host_differences(&current));
    if !differences.is_empty() {
        lines.push(format!("\nThis machine differs from the recording machine: {}.", differences.join("; ")));
    }
    lines.concat()
}
