//! The campaigns that were in a folder before the present one: nothing that was found is removed unless somebody removes it.
//!
//! `FOLDER/earlier/0007-2026-12-23` is the seventh that was there, which ended on that day.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use super::CampaignError;
use super::folder::{CAMPAIGN, OTHERS, RESULTS};

/// Where they are.
const EARLIER: &str = "earlier";

/// Moves what a campaign left in `folder` to its own place below it; where there is none, nothing. It goes on with a move that a
/// `kill` has cut short, since [`CAMPAIGN`] is moved last.
pub(super) fn set_aside(folder: &Path) -> Result<(), CampaignError> {
    if !folder.join(CAMPAIGN).exists() {
        return Ok(());
    }
    let to = match half_moved(folder) {
        Some(to) => to,
        None => next(folder),
    };
    let moved = fs::create_dir_all(&to).and_then(|()| {
        let mut names = OTHERS.iter().chain(&[RESULTS, CAMPAIGN]);
        names.try_for_each(|name| moved(&folder.join(name), &to.join(name)))
    });
    moved.map_err(|error| CampaignError::Files(to, error))
}

fn moved(from: &Path, to: &Path) -> io::Result<()> {
    match fs::rename(from, to) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        ended => ended,
    }
}

/// The place of the last one, if not all of it is there yet.
pub(super) fn half_moved(folder: &Path) -> Option<PathBuf> {
    all(folder).pop().map(|(_, last)| last).filter(|last| !last.join(CAMPAIGN).exists())
}

/// Those that are there whole, the oldest first.
pub(super) fn campaigns(folder: &Path) -> Vec<PathBuf> {
    all(folder).into_iter().map(|(_, place)| place).filter(|place| place.join(CAMPAIGN).exists()).collect()
}

fn next(folder: &Path) -> PathBuf {
    let number = all(folder).last().map_or(1, |(number, _)| number.saturating_add(1));
    let ended = fs::metadata(folder.join(RESULTS)).or_else(|_| fs::metadata(folder.join(CAMPAIGN)));
    let day = ended.and_then(|file| file.modified()).map(day).unwrap_or_default();
    folder.join(EARLIER).join(format!("{number:04}-{day}"))
}

/// `2026-12-23`
fn day(time: SystemTime) -> String {
    humantime::format_rfc3339(time).to_string().chars().take_while(|c| *c != 'T').collect()
}

/// What has the name of one, by its number.
fn all(folder: &Path) -> Vec<(u64, PathBuf)> {
    let entries = fs::read_dir(folder.join(EARLIER)).into_iter().flatten().flatten();
    let numbered = entries.filter_map(|entry| {
        let name = entry.file_name().into_string().ok()?;
        Some((name.split('-').next()?.parse().ok()?, entry.path()))
    });
    let mut all: Vec<(u64, PathBuf)> = numbered.collect();
    all.sort();
    all
}

#[cfg(test)]
mod tests {
    use super::*;

    fn put(folder: &Path, text: &str) {
        fs::create_dir_all(folder.join("findings/a")).unwrap();
        for name in [CAMPAIGN, RESULTS, "findings/a/capsule.json"] {
            fs::write(folder.join(name), text).unwrap();
        }
    }

    #[test]
    fn every_campaign_keeps_what_it_found_and_a_stranger_s_file_stays() {
        let at = tempfile::tempdir().unwrap();
        fs::write(at.path().join("notes.txt"), "mine").unwrap();
        for night in ["one", "two", "three"] {
            set_aside(at.path()).unwrap();
            assert!(!at.path().join("findings").exists());
            put(at.path(), night);
        }
        let found = |place: &PathBuf| fs::read_to_string(place.join("findings/a/capsule.json")).unwrap();
        assert_eq!(campaigns(at.path()).iter().map(found).collect::<Vec<_>>(), ["one", "two"]);
        assert_eq!(fs::read_to_string(at.path().join("notes.txt")).unwrap(), "mine");
    }

    #[test]
    fn a_move_that_was_cut_short_is_gone_on_with() {
        let at = tempfile::tempdir().unwrap();
        put(at.path(), "one");
        let place = next(at.path());
        fs::create_dir_all(&place).unwrap();
        fs::rename(at.path().join(RESULTS), place.join(RESULTS)).unwrap();
        assert_eq!(half_moved(at.path()), Some(place.clone()));
        set_aside(at.path()).unwrap();
        assert_eq!((half_moved(at.path()), campaigns(at.path())), (None, vec![place.clone()]));
        assert!(place.join("findings/a/capsule.json").exists());
    }
}
