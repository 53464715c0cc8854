//! Which programs a cluster ran: a replay with others may be another run.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::time::SystemTime;

use sha2::{Digest, Sha256};

/// The SHA-256 of each program and each file that a command names, by the word for it.
pub type Programs = BTreeMap<String, String>;

/// A file as it was at some time.
type Version = (PathBuf, Option<SystemTime>, u64);

/// What was read once is not read again for every run.
static KNOWN: Mutex<BTreeMap<Version, String>> = Mutex::new(BTreeMap::new());

/// The file `name` of `folder`, or that folder and all in it, as paths from `folder`. Devices and pipes are left out.
pub fn entries(folder: &Path, name: &str) -> io::Result<Vec<PathBuf>> {
    let (mut found, mut open) = (Vec::new(), vec![PathBuf::from(name)]);
    while let Some(name) = open.pop() {
        // Links in a circle end here, with the system's error.
        let about = folder.join(&name).metadata()?;
        if about.is_dir() {
            for entry in fs::read_dir(folder.join(&name))? {
                open.push(name.join(entry?.file_name()));
            }
        }
        found.extend((about.is_dir() || about.is_file()).then_some(name));
    }
    found.sort();
    Ok(found)
}

/// The SHA-256 of files of this machine, by their paths.
pub fn digests<'p>(files: impl IntoIterator<Item = &'p Path>) -> Programs {
    // A capsule of somebody else could name a device, which has no end.
    let files = files.into_iter().filter(|path| path.is_file());
    files.filter_map(|path| Some((path.to_str()?.to_owned(), digest(path).ok()?))).collect()
}

/// Where a program of this name is: in a folder of the PATH, or where Debian keeps servers, and the programs of PostgreSQL's newest version.
pub fn installed(program: &str) -> Option<PathBuf> {
    let versions = fs::read_dir("/usr/lib/postgresql").into_iter().flatten().flatten().map(|version| version.path());
    let newest = versions.max_by_key(|folder| folder.file_name()?.to_str()?.parse::<u32>().ok());
    let path = std::env::var_os("PATH").unwrap_or_default();
    let folders =
        std::env::split_paths(&path).chain(newest.map(|version| version.join("bin"))).chain(["/usr/sbin".into()]);
    folders.map(|folder| folder.join(program)).find(|path| path.is_file())
}

/// Returns the SHA-256 of a file. The result is cached until the size or the modification time of the file changes.
pub fn digest(path: &Path) -> io::Result<String> {
    let about = path.metadata()?;
    let version = (path.to_owned(), about.modified().ok(), about.len());
    if let Some(known) = KNOWN.lock().unwrap_or_else(PoisonError::into_inner).get(&version) {
        return Ok(known.clone());
    }
    let mut hasher = Sha256::new();
    io::copy(&mut File::open(path)?, &mut hasher)?;
    let digest = format!("{:x}", hasher.finalize());
    KNOWN.lock().unwrap_or_else(PoisonError::into_inner).insert(version, digest.clone());
    Ok(digest)
}

/// So many files are named at most: an update of the system changes hundreds.
const MOST_NAMED: usize = 4;

/// What differs between the programs of a capsule and those that are here, in words; `None` if nothing does.
pub fn difference(recorded: &Programs, here: &Programs) -> Option<String> {
    let others: Vec<String> = recorded
        .iter()
        .filter_map(|(name, digest)| match here.get(name) {
            Some(own) if own == digest => None,
            Some(_) => Some(format!("`{name}` has changed")),
            None => Some(format!("`{name}` is missing")),
        })
        .collect();
    let more = others.len().saturating_sub(MOST_NAMED);
    let more = if more > 0 { format!(" and {more} more") } else { String::new() };
    (!others.is_empty()).then(|| others[..others.len().min(MOST_NAMED)].join(", ") + &more)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn another_program_is_told() {
        let recorded = Programs::from([("store".to_owned(), "a".to_owned()), ("python3".to_owned(), "b".to_owned())]);
        assert_eq!(difference(&recorded, &recorded), None);
        let here = Programs::from([("store".to_owned(), "c".to_owned())]);
        let said = difference(&recorded, &here).expect("both programs differ");
        assert_eq!(said, "`python3` is missing, `store` has changed");
    }
}
