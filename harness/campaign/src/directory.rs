//! A campaign's output directory: its files, and how a campaign is started or resumed in it.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use netsplit_core::output_dir::{self, Claim};

use super::code::Code;
use super::journal::{Journal, OpenJournal};
use super::spec::{FILE_TYPE, Spec};
use super::{CampaignError, archives};
use crate::capsule;
#[doc(hidden)]
pub use crate::compat::in_folder::*;
use crate::report::format_count;
use crate::untrusted;

/// The file that holds the campaign's specification.
pub(super) const SPEC_FILE: &str = "campaign.json";

/// The journal of finished runs, with one run per line.
pub(super) const JOURNAL_FILE: &str = "runs.jsonl";

/// The file that holds the campaign's outcome. It is written last.
pub(super) const RESULTS_FILE: &str = "results.json";

/// The file that identifies the code under test.
pub(super) const CODE_FILE: &str = "code.json";
/// The file that lists the further triggers of the findings.
pub(super) const TRIGGERS_FILE: &str = "triggers.json";
/// The campaign's HTML page.
pub const PAGE_FILE: &str = "index.html";
/// The campaign's remaining files and directories.
pub(super) const OTHER_ENTRIES: [&str; 9] =
    [CODE_FILE, TRIGGERS_FILE, PAGE_FILE, "triggers", "findings", "issues", "junit.xml", "summary.md", JOURNAL_FILE];

/// Returns the default output directory for a campaign.
pub fn default_dir(spec: &Spec) -> PathBuf {
    let shard_suffix = if spec.shard.is_partial() {
        format!("-shard-{}-of-{}", spec.shard.index(), spec.shard.count())
    } else {
        String::new()
    };
    Path::new("results/campaigns").join(format!("{}-{}{shard_suffix}", spec.name, spec.first_seed))
}

/// Returns whether `dir` has a campaign that has not been moved to the archive, even in part.
pub(super) fn has_campaign(dir: &Path) -> bool {
    has_spec(dir) && archives::incomplete_archive(dir).is_none()
}

/// Returns whether `dir` has a [`SPEC_FILE`] that netsplit wrote. The user may have another file with that name.
pub(super) fn has_spec(dir: &Path) -> bool {
    dir.join(SPEC_FILE).exists() && output_dir::require_replaceable(dir, &[SPEC_FILE]).is_ok()
}

/// Claims the files of a campaign in `dir`. Fails if the user has a file with one of their names.
pub(super) fn claim(dir: &Path) -> Result<Claim, CampaignError> {
    let names = [&OTHER_ENTRIES[..], &[RESULTS_FILE, SPEC_FILE]].concat();
    let claim = Claim::new(dir, &names).map_err(|error| CampaignError::Files(dir.to_owned(), error))?;
    Ok(claim.without_checksum(JOURNAL_FILE))
}

/// Archives a finished campaign in `dir`. An unfinished campaign is an error.
pub(super) fn archive_finished_campaign(dir: &Path) -> Result<(), CampaignError> {
    if has_campaign(dir) && !dir.join(RESULTS_FILE).exists() {
        return Err(CampaignError::Unusable(format!(
            "{} contains an unfinished campaign; add --resume to continue it, delete the directory, or choose a different --out",
            dir.display()
        )));
    }
    archives::archive(dir)
}

/// Starts a new campaign in `dir`, which has no campaign.
pub(super) fn start_campaign(dir: &Path, spec: &Spec, code: &Code) -> Result<OpenJournal, CampaignError> {
    write_atomic(dir, CODE_FILE, &code.to_json())?;
    write_atomic(dir, SPEC_FILE, &spec_json(spec))?;
    Ok(OpenJournal::create(&dir.join(JOURNAL_FILE), spec)?)
}

/// Resumes the interrupted campaign in `dir`.
pub(super) fn resume_campaign(dir: &Path, spec: &Spec, code: &Code) -> Result<OpenJournal, CampaignError> {
    let saved_spec = read_spec(dir)?;
    if let Some(difference) = Code::read(dir).difference(code) {
        return Err(CampaignError::Unusable(format!(
            "the campaign in {} tested other code: {difference}; restore that code, or choose a different --out",
            dir.display()
        )));
    }
    if !saved_spec.is_same_as(spec) {
        return Err(CampaignError::Unusable(format!(
            "{} contains a different campaign ({}, seeds {}); --resume requires the same options as the original command, and the same config",
            dir.display(),
            format_count(saved_spec.cells.len(), "scenario"),
            saved_spec.format_seeds()
        )));
    }
    if !dir.join(JOURNAL_FILE).exists() {
        return Ok(OpenJournal::create(&dir.join(JOURNAL_FILE), spec)?);
    }
    Journal::reopen(&dir.join(JOURNAL_FILE), spec).map_err(|error| CampaignError::Unusable(error.to_string()))
}

/// Reads the campaign specification in `dir`. Fails if it is missing, invalid or from an incompatible version.
pub fn read_spec(dir: &Path) -> Result<Spec, CampaignError> {
    let path = dir.join(SPEC_FILE);
    let file_error = |reason: &dyn std::fmt::Display| CampaignError::Unusable(format!("{}: {reason}", path.display()));
    let spec: Spec = untrusted::read_json(&path).map_err(|error| match error.kind() {
        ErrorKind::NotFound => file_error(&"file not found; pass an output directory of `netsplit campaign`"),
        _ => file_error(&error),
    })?;
    if spec.what != FILE_TYPE || spec.cells.is_empty() {
        return Err(file_error(&"not a netsplit campaign"));
    }
    if !spec.is_version_compatible() {
        let (saved_version, current_version) = (spec.netsplit.escape_debug(), env!("CARGO_PKG_VERSION"));
        return Err(file_error(&format_args!(
            "netsplit {saved_version} started this campaign, and version {current_version} may generate different runs; use version {saved_version}"
        )));
    }
    Ok(spec)
}

/// Creates an output directory, if it does not exist.
pub(super) fn create_dir(dir: &Path) -> Result<(), CampaignError> {
    capsule::create_output_dir(dir).map_err(CampaignError::Unusable)
}

/// Atomically writes a file that the campaign has [claimed](claim).
pub(super) fn write_atomic(dir: &Path, name: &str, text: &str) -> Result<(), CampaignError> {
    let path = dir.join(name);
    capsule::write_atomically(&path, text).map_err(|error| CampaignError::Files(path, error))
}

/// Serializes the specification for the [`SPEC_FILE`] file.
pub(super) fn spec_json(spec: &Spec) -> String {
    serde_json::to_string_pretty(&spec.to_stored()).expect("a campaign spec serializes to JSON") + "\n"
}

/// Copies the regular files of one directory to another, without recursing.
pub(super) fn copy_files(from: &Path, to: &Path) -> Result<(), CampaignError> {
    let result = fs::create_dir_all(to).and_then(|()| {
        for entry in fs::read_dir(from)? {
            let entry = entry?;
            // Skip symlinks, which could point outside the campaign.
            if entry.file_type()?.is_file() {
                fs::copy(entry.path(), to.join(entry.file_name()))?;
            }
        }
        Ok(())
    });
    result.map_err(|error| CampaignError::Files(to.into(), error))
}
