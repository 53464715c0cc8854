//! The folder of a campaign: what is in it, how it is begun, and how it is gone on with.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use super::journal::Journal;
use super::spec::{FILE_TYPE, Spec};
use super::{CampaignError, archives};
use crate::capsule;
#[doc(hidden)]
pub use crate::compat::in_folder::*;
use crate::report::count;
use crate::untrusted;

/// What was chosen, and is the campaign.
pub(super) const SPEC_FILE: &str = "campaign.json";

/// The finished runs, one a line.
pub(super) const JOURNAL_FILE: &str = "runs.jsonl";

/// What it came to. It is written last.
pub(super) const RESULTS_FILE: &str = "results.json";

/// Its other files and folders.
pub(super) const OTHER_ENTRIES: [&str; 5] = ["findings", "issues", "junit.xml", "summary.md", JOURNAL_FILE];

/// The finished runs of a campaign, ready for more.
pub(super) struct OpenJournal {
    /// Where more are written.
    pub(super) journal: Journal,
    /// How many there are.
    pub(super) completed_runs: u64,
    /// The first number that may be missing.
    pub(super) next_run: u64,
}

/// Where the campaign goes unless a person says otherwise.
pub fn default_dir(spec: &Spec) -> PathBuf {
    let shard = if spec.shard.is_partial() {
        format!("-shard-{}-of-{}", spec.shard.index(), spec.shard.count())
    } else {
        String::new()
    };
    Path::new("results/campaigns").join(format!("{}-{}{shard}", spec.name, spec.first_seed))
}

/// A new campaign in a folder, from which one that has ended is set aside.
pub(super) fn begin(dir: &Path, spec: &Spec) -> Result<OpenJournal, CampaignError> {
    let has_ended = dir.join(RESULTS_FILE).exists() || archives::incomplete_archive(dir).is_some();
    if dir.join(SPEC_FILE).exists() && !has_ended {
        return Err(CampaignError::Unusable(format!(
            "{} contains an unfinished campaign; add --resume to continue it, delete the directory, or choose a different --out",
            dir.display()
        )));
    }
    archives::archive(dir)?;
    write_atomic(dir, SPEC_FILE, &spec_json(spec))?;
    let journal = Journal::create(&dir.join(JOURNAL_FILE))?;
    Ok(OpenJournal { journal, completed_runs: 0, next_run: 0 })
}

/// Goes on with what an interrupt left; where nothing was begun, it begins.
pub(super) fn resume(dir: &Path, spec: &Spec) -> Result<OpenJournal, CampaignError> {
    if !dir.join(SPEC_FILE).exists() || archives::incomplete_archive(dir).is_some() {
        return begin(dir, spec);
    }
    let saved_spec = read_spec(dir)?;
    if !saved_spec.is_same_as(spec) {
        return Err(CampaignError::Unusable(format!(
            "{} contains a different campaign ({}, seeds {}); --resume requires the same options as the original command",
            dir.display(),
            count(saved_spec.cells.len(), "scenario"),
            saved_spec.format_seeds()
        )));
    }
    if !dir.join(JOURNAL_FILE).exists() {
        let journal = Journal::create(&dir.join(JOURNAL_FILE))?;
        return Ok(OpenJournal { journal, completed_runs: 0, next_run: 0 });
    }
    let resume_result = Journal::resume(&dir.join(JOURNAL_FILE), spec);
    let (journal, done, next) = resume_result.map_err(|error| CampaignError::Unusable(error.to_string()))?;
    Ok(OpenJournal { journal, completed_runs: done, next_run: next })
}

/// The campaign in a folder; an `Err` if there is none that goes on here.
pub(super) fn read_spec(dir: &Path) -> Result<Spec, CampaignError> {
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

pub(super) fn create(dir: &Path) -> Result<(), CampaignError> {
    capsule::create_output_dir(dir).map_err(CampaignError::Unusable)
}

/// Writes a file, whole or not at all.
pub(super) fn write_atomic(dir: &Path, name: &str, text: &str) -> Result<(), CampaignError> {
    let path = dir.join(name);
    capsule::write_atomically(&path, text).map_err(|error| CampaignError::Files(path, error))
}

/// The text of [`SPEC_FILE`].
pub(super) fn spec_json(spec: &Spec) -> String {
    serde_json::to_string_pretty(spec).expect("a campaign has a JSON form") + "\n"
}

/// Copies the files in a folder.
pub(super) fn copy_files(from: &Path, to: &Path) -> Result<(), CampaignError> {
    let result = fs::create_dir_all(to).and_then(|()| {
        for entry in fs::read_dir(from)? {
            let entry = entry?;
            // A link may lead to what is none of the campaign's.
            if entry.file_type()?.is_file() {
                fs::copy(entry.path(), to.join(entry.file_name()))?;
            }
        }
        Ok(())
    });
    result.map_err(|error| CampaignError::Files(to.into(), error))
}
