//! A campaign's output directory, and the files in it.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use netsplit_core::output_dir::Claim;

use crate::specification::spec::{FILE_TYPE, Spec};
use crate::{CampaignError, Result, capsule, untrusted};

/// The file that holds the campaign's specification.
pub(crate) const SPEC_FILE: &str = "campaign.json";

/// The journal of finished runs, with one run per line.
pub(crate) const JOURNAL_FILE: &str = "runs.jsonl";

/// The file that holds the campaign's outcome. It is written last.
pub(crate) const RESULTS_FILE: &str = "results.json";

/// The file that identifies the code under test.
pub(crate) const CODE_FILE: &str = "code.json";
/// The file that lists the further triggers of the findings.
pub(crate) const TRIGGERS_FILE: &str = "triggers.json";
/// The file that says what was skipped, and what ended the campaign.
pub(crate) const SESSION_FILE: &str = "session.json";
/// The file that describes a finding in its directory. It is written when the finding has been shrunk.
pub(crate) const FINDING_FILE: &str = "finding.json";
/// The table that has one row for each run.
pub const RUNS_FILE: &str = "runs.csv";
/// The human-readable summary.
pub(crate) const SUMMARY_FILE: &str = "summary.md";
/// The campaign's HTML page.
pub const PAGE_FILE: &str = "index.html";
/// The campaign's remaining files and directories.
pub(crate) const OTHER_ENTRIES: [&str; 10] = [
    CODE_FILE,
    SESSION_FILE,
    TRIGGERS_FILE,
    PAGE_FILE,
    "triggers",
    "findings",
    "issues",
    "junit.xml",
    SUMMARY_FILE,
    JOURNAL_FILE,
];

/// Returns the default output directory for a campaign.
pub fn default_dir(spec: &Spec) -> PathBuf {
    let Spec { name, first_seed, shard, .. } = spec;
    let shard_suffix =
        if shard.is_partial() { format!("-shard-{}-of-{}", shard.index(), shard.count()) } else { String::new() };
    Path::new("results/campaigns").join(format!("{name}-{first_seed}{shard_suffix}"))
}

/// Claims the files of a campaign in `dir`. Fails if the user has a file with one of their names.
pub(crate) fn claim(dir: &Path) -> Result<Claim> {
    let names = [&OTHER_ENTRIES[..], &[RESULTS_FILE, SPEC_FILE]].concat();
    let claim = Claim::new(dir, &names).map_err(|error| CampaignError::Files(dir.to_owned(), error))?;
    Ok(claim.without_checksum(JOURNAL_FILE))
}

/// Reads the campaign specification in `dir`. Fails if it is missing, invalid or from an incompatible version.
pub fn read_spec(dir: &Path) -> Result<Spec> {
    let path = dir.join(SPEC_FILE);
    let spec: Spec = untrusted::read_json(&path).map_err(|error| match error.kind() {
        ErrorKind::NotFound => {
            CampaignError::at(&path, "file not found; pass an output directory of `netsplit campaign`")
        }
        _ => CampaignError::at(&path, error),
    })?;
    if spec.what != FILE_TYPE || spec.cells.is_empty() {
        return Err(CampaignError::at(&path, "not a netsplit campaign"));
    }
    if !spec.is_version_compatible() {
        let (saved_version, current_version) = (spec.netsplit.escape_debug(), env!("CARGO_PKG_VERSION"));
        return Err(CampaignError::at(
            &path,
            format_args!(
                "netsplit {saved_version} started this campaign, and version {current_version} may generate different runs; use version {saved_version}"
            ),
        ));
    }
    Ok(spec)
}

/// Creates an output directory, if it does not exist.
pub(crate) fn create_dir(dir: &Path) -> Result<()> {
    capsule::create_output_dir(dir).map_err(CampaignError::Unusable)
}

/// Atomically writes a file that the campaign has [claimed](claim).
pub(crate) fn write_atomic(dir: &Path, name: &str, text: &str) -> Result<()> {
    let path = dir.join(name);
    capsule::write_atomically(&path, text).map_err(|error| CampaignError::Files(path, error))
}

/// Writes the specification to [`SPEC_FILE`].
pub(crate) fn write_spec(dir: &Path, spec: &Spec) -> Result<()> {
    let json = serde_json::to_string_pretty(&spec.to_stored()).expect("a campaign spec serializes to JSON");
    write_atomic(dir, SPEC_FILE, &(json + "\n"))
}

/// Copies the regular files of one directory to another, without recursing.
pub(crate) fn copy_files(from: &Path, to: &Path) -> Result<()> {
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
