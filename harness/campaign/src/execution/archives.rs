//! Archives the earlier campaigns in an output directory, so that netsplit never deletes their findings.
//!
//! For example, `DIR/earlier/0007-2026-12-23` holds the seventh campaign, which ended on that date.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use netsplit_core::output_dir;

use super::directory::{JOURNAL_FILE, OTHER_ENTRIES, RESULTS_FILE, RUNS_FILE, SPEC_FILE};
use super::journal;
use crate::{CampaignError, Result};

/// The subdirectory that contains the archived campaigns.
const ARCHIVE_DIR: &str = "earlier";

/// Returns whether `dir` has a campaign that has not been moved to the archive, even in part.
pub(crate) fn has_campaign(dir: &Path) -> bool {
    has_files(dir) && incomplete_archive(dir).is_none()
}

/// Returns whether netsplit wrote the specification or the journal in `dir`. One of them may be damaged, and the user may
/// have other files with their names.
fn has_files(dir: &Path) -> bool {
    let is_own = |name: &str| dir.join(name).exists() && output_dir::require_replaceable(dir, &[name]).is_ok();
    let has_run = || journal::records(&dir.join(JOURNAL_FILE)).is_ok_and(|runs| runs.take(1).any(|run| run.is_ok()));
    is_own(SPEC_FILE) || is_own(JOURNAL_FILE) || has_run()
}

/// Moves the campaign in `dir`, if there is one, into the archive.
///
/// If the process was killed during an earlier move, this completes that move. [`SPEC_FILE`] is moved last, so that an
/// incomplete move can be detected.
pub(crate) fn archive(dir: &Path) -> Result<()> {
    if !has_files(dir) {
        return Ok(());
    }
    let path = dir.join(ARCHIVE_DIR);
    if path.symlink_metadata().is_ok_and(|metadata| !metadata.is_dir()) {
        return Err(CampaignError::Unusable(format!("{} is not a directory; move it", path.display())));
    }
    let destination = incomplete_archive(dir).unwrap_or_else(|| next_archive_dir(dir));
    let result = fs::create_dir_all(&destination)
        .and_then(|()| entry_names().try_for_each(|name| rename_if_exists(&dir.join(name), &destination.join(name))));
    result.map_err(|error| CampaignError::Files(destination, error))
}

/// Returns the entries of a campaign, in the order in which they are moved.
fn entry_names() -> impl Iterator<Item = &'static str> {
    [RUNS_FILE, RESULTS_FILE].into_iter().chain(OTHER_ENTRIES).chain([SPEC_FILE])
}

fn rename_if_exists(from: &Path, to: &Path) -> io::Result<()> {
    match fs::rename(from, to) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        result => result,
    }
}

/// Returns the newest archive directory if the move into it is incomplete.
fn incomplete_archive(dir: &Path) -> Option<PathBuf> {
    let (_, newest_dir) = list_archives(dir).pop()?;
    // A campaign that lost its specification is complete, and the next campaign must not overwrite it.
    let has_collision = entry_names().any(|name| dir.join(name).exists() && newest_dir.join(name).exists());
    (!newest_dir.join(SPEC_FILE).exists() && !has_collision).then_some(newest_dir)
}

/// Returns the directories of the archived campaigns, oldest first.
pub(crate) fn archived_campaigns(dir: &Path) -> Vec<PathBuf> {
    list_archives(dir).into_iter().map(|(_, archive_dir)| archive_dir).collect()
}

fn next_archive_dir(dir: &Path) -> PathBuf {
    let number = list_archives(dir).last().map_or(1, |(number, _)| number.saturating_add(1));
    let end_date = end_time(dir).map_or_default(format_date);
    dir.join(ARCHIVE_DIR).join(format!("{number:04}-{end_date}"))
}

/// Returns the time at which the campaign in `dir` last wrote a result.
pub(crate) fn end_time(dir: &Path) -> Option<SystemTime> {
    [RESULTS_FILE, JOURNAL_FILE, SPEC_FILE].iter().find_map(|name| dir.join(name).metadata().ok()?.modified().ok())
}

/// Formats the UTC date of `time`, such as `2026-12-23`.
pub(crate) fn format_date(time: SystemTime) -> String {
    humantime::format_rfc3339(time).to_string().chars().take_while(|c| *c != 'T').collect()
}

/// Returns all numbered archive directories, sorted by number.
fn list_archives(dir: &Path) -> Vec<(u64, PathBuf)> {
    let entries = fs::read_dir(dir.join(ARCHIVE_DIR)).into_iter().flatten().flatten();
    let numbered_dirs = entries.filter_map(|entry| {
        let name = entry.file_name().into_string().ok()?;
        // The user may have a directory such as `2025-notes` here.
        let (number, date) = name.split_once('-')?;
        let is_date = date.is_empty() || humantime::parse_rfc3339(&format!("{date}T00:00:00Z")).is_ok();
        is_date.then_some((number.parse().ok()?, entry.path()))
    });
    let mut archives: Vec<_> = numbered_dirs.collect();
    archives.sort();
    archives
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::execution::directory;

    fn write_campaign(dir: &Path, contents: &str) {
        let claim = directory::claim(dir).unwrap();
        for name in [SPEC_FILE, RESULTS_FILE, "findings/a/capsule.json"] {
            claim.write(name, contents).unwrap();
        }
    }

    #[test]
    fn archives_each_campaign_and_leaves_unrelated_files() {
        let temp_dir = tempfile::tempdir().unwrap();
        fs::write(temp_dir.path().join("notes.txt"), "mine").unwrap();
        for contents in ["one", "two", "three"] {
            archive(temp_dir.path()).unwrap();
            assert!(!temp_dir.path().join("findings").exists());
            write_campaign(temp_dir.path(), contents);
        }
        let read_capsule =
            |archive_dir: &PathBuf| fs::read_to_string(archive_dir.join("findings/a/capsule.json")).unwrap();
        assert_eq!(archived_campaigns(temp_dir.path()).iter().map(read_capsule).collect::<Vec<_>>(), ["one", "two"]);
        assert_eq!(fs::read_to_string(temp_dir.path().join("notes.txt")).unwrap(), "mine");
    }

    #[test]
    fn resumes_an_interrupted_move() {
        let temp_dir = tempfile::tempdir().unwrap();
        write_campaign(temp_dir.path(), "one");
        let archive_dir = next_archive_dir(temp_dir.path());
        fs::create_dir_all(&archive_dir).unwrap();
        fs::rename(temp_dir.path().join(RESULTS_FILE), archive_dir.join(RESULTS_FILE)).unwrap();
        assert_eq!(incomplete_archive(temp_dir.path()), Some(archive_dir.clone()));
        archive(temp_dir.path()).unwrap();
        assert_eq!(
            (incomplete_archive(temp_dir.path()), archived_campaigns(temp_dir.path())),
            (None, vec![archive_dir.clone()])
        );
        assert!(archive_dir.join("findings/a/capsule.json").exists());
    }
}
