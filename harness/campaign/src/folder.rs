//! The folder of a campaign: what is in it, how it is begun, and how it is gone on with.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use super::journal::Journal;
use super::spec::{MARK, Spec};
use super::{CampaignError, earlier};
use crate::capsule;
use crate::report::count;
use crate::untrusted;

/// What was chosen, and is the campaign.
pub(super) const CAMPAIGN: &str = "campaign.json";

/// The finished runs, one a line.
pub(super) const RUNS: &str = "runs.jsonl";

/// What it came to. It is written last.
pub(super) const RESULTS: &str = "results.json";

/// Its other files and folders.
pub(super) const OTHERS: [&str; 5] = ["findings", "issues", "junit.xml", "summary.md", RUNS];

/// The finished runs of a campaign, ready for more.
pub(super) struct Begun {
    /// Where more are written.
    pub(super) journal: Journal,
    /// How many there are.
    pub(super) done: u64,
    /// The first number that may be missing.
    pub(super) next: u64,
}

/// Where the campaign goes unless a person says otherwise.
pub fn usual(spec: &Spec) -> PathBuf {
    let shard = if spec.shard.is_part() {
        format!("-shard-{}-of-{}", spec.shard.part(), spec.shard.of())
    } else {
        String::new()
    };
    Path::new("results/campaigns").join(format!("{}-{}{shard}", spec.name, spec.first_seed))
}

/// A new campaign in a folder, from which one that has ended is set aside.
pub(super) fn begin(folder: &Path, spec: &Spec) -> Result<Begun, CampaignError> {
    let has_ended = folder.join(RESULTS).exists() || earlier::half_moved(folder).is_some();
    if folder.join(CAMPAIGN).exists() && !has_ended {
        return Err(CampaignError::Unusable(format!(
            "{} contains an unfinished campaign; add --resume to continue it, delete the directory, or choose a different --out",
            folder.display()
        )));
    }
    earlier::set_aside(folder)?;
    put(folder, CAMPAIGN, &json(spec))?;
    let journal = Journal::create(&folder.join(RUNS))?;
    Ok(Begun { journal, done: 0, next: 0 })
}

/// Goes on with what an interrupt left; where nothing was begun, it begins.
pub(super) fn resume(folder: &Path, spec: &Spec) -> Result<Begun, CampaignError> {
    if !folder.join(CAMPAIGN).exists() || earlier::half_moved(folder).is_some() {
        return begin(folder, spec);
    }
    let stored = read(folder)?;
    if !stored.is_same_as(spec) {
        return Err(CampaignError::Unusable(format!(
            "{} contains a different campaign ({}, seeds {}); --resume requires the same options as the original command",
            folder.display(),
            count(stored.cells.len(), "scenario"),
            stored.seeds_in_words()
        )));
    }
    if !folder.join(RUNS).exists() {
        let journal = Journal::create(&folder.join(RUNS))?;
        return Ok(Begun { journal, done: 0, next: 0 });
    }
    let resumed = Journal::resume(&folder.join(RUNS), spec);
    let (journal, done, next) = resumed.map_err(|error| CampaignError::Unusable(error.to_string()))?;
    Ok(Begun { journal, done, next })
}

/// The campaign in a folder; an `Err` if there is none that goes on here.
pub(super) fn read(folder: &Path) -> Result<Spec, CampaignError> {
    let path = folder.join(CAMPAIGN);
    let named = |what: &dyn std::fmt::Display| CampaignError::Unusable(format!("{}: {what}", path.display()));
    let spec: Spec = untrusted::json(&path).map_err(|error| match error.kind() {
        ErrorKind::NotFound => named(&"file not found; pass an output directory of `netsplit campaign`"),
        _ => named(&error),
    })?;
    if spec.what != MARK || spec.cells.is_empty() {
        return Err(named(&"not a netsplit campaign"));
    }
    if !spec.goes_on_here() {
        let (began, here) = (spec.netsplit.escape_debug(), env!("CARGO_PKG_VERSION"));
        return Err(named(&format_args!(
            "netsplit {began} started this campaign, and version {here} may generate different runs; use version {began}"
        )));
    }
    Ok(spec)
}

pub(super) fn make(folder: &Path) -> Result<(), CampaignError> {
    capsule::make_folder(folder).map_err(CampaignError::Unusable)
}

/// Writes a file, whole or not at all.
pub(super) fn put(folder: &Path, name: &str, text: &str) -> Result<(), CampaignError> {
    let path = folder.join(name);
    capsule::write_whole(&path, text).map_err(|error| CampaignError::Files(path, error))
}

/// The text of [`CAMPAIGN`].
pub(super) fn json(spec: &Spec) -> String {
    serde_json::to_string_pretty(spec).expect("a campaign has a JSON form") + "\n"
}

/// Copies the files in a folder.
pub(super) fn copy(from: &Path, to: &Path) -> Result<(), CampaignError> {
    let copied = fs::create_dir_all(to).and_then(|()| {
        for entry in fs::read_dir(from)? {
            let entry = entry?;
            // A link may lead to what is none of the campaign's.
            if entry.file_type()?.is_file() {
                fs::copy(entry.path(), to.join(entry.file_name()))?;
            }
        }
        Ok(())
    });
    copied.map_err(|error| CampaignError::Files(to.into(), error))
}
