//! Identifies the programs that a cluster ran by their hashes. A replay with different programs may produce a different
//! run.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::time::SystemTime;

use digest_io::IoWrapper;
use netsplit_core::capsule::ProgramDigests;
use sha2::{Digest, Sha256};

/// Identifies a version of a file by its path, modification time and size.
type FileVersion = (PathBuf, Option<SystemTime>, u64);

/// Caches file digests so that each run does not read the same files again.
static DIGEST_CACHE: Mutex<BTreeMap<FileVersion, String>> = Mutex::new(BTreeMap::new());

/// Lists the entry `name` of `base_dir` and, if it is a directory, everything below it. The paths are sorted and
/// relative to `base_dir`. Devices and pipes are skipped.
pub fn list_recursively(base_dir: &Path, name: &str) -> io::Result<Vec<PathBuf>> {
    let (mut paths, mut unvisited_paths) = (Vec::new(), vec![PathBuf::from(name)]);
    while let Some(name) = unvisited_paths.pop() {
        // A cycle of symbolic links ends here with an error from the operating system.
        let metadata = base_dir.join(&name).metadata()?;
        if metadata.is_dir() {
            for entry in fs::read_dir(base_dir.join(&name))? {
                unvisited_paths.push(name.join(entry?.file_name()));
            }
        }
        paths.extend((metadata.is_dir() || metadata.is_file()).then_some(name));
    }
    paths.sort();
    Ok(paths)
}

/// Finds an installed program. Searches `PATH`, then the `bin` directory of the newest PostgreSQL version, then
/// `/usr/sbin`, where Debian installs servers.
pub fn find_installed_program(program: &str) -> Option<PathBuf> {
    let postgres_dirs = fs::read_dir("/usr/lib/postgresql").into_iter().flatten().flatten().map(|entry| entry.path());
    let newest_postgres_dir = postgres_dirs.max_by_key(|dir| dir.file_name()?.to_str()?.parse::<u32>().ok());
    let path_var = std::env::var_os("PATH").unwrap_or_default();
    let search_dirs = std::env::split_paths(&path_var)
        .chain(newest_postgres_dir.map(|version_dir| version_dir.join("bin")))
        .chain(["/usr/sbin".into()]);
    search_dirs.map(|dir| dir.join(program)).find(|candidate| candidate.is_file())
}

/// Returns the SHA-256 of a file. The result is cached until the size or the modification time of the file changes.
pub fn file_digest(path: &Path) -> io::Result<String> {
    let metadata = path.metadata()?;
    let version = (path.to_owned(), metadata.modified().ok(), metadata.len());
    if let Some(cached_digest) = DIGEST_CACHE.lock().unwrap_or_else(PoisonError::into_inner).get(&version) {
        return Ok(cached_digest.clone());
    }
    let mut hasher = IoWrapper(Sha256::new());
    io::copy(&mut File::open(path)?, &mut hasher)?;
    let digest = hex::encode(hasher.0.finalize());
    DIGEST_CACHE.lock().unwrap_or_else(PoisonError::into_inner).insert(version, digest.clone());
    Ok(digest)
}

/// The maximum number of changed files to list by name. A system update can change hundreds of files.
const MAX_LISTED_FILES: usize = 4;

/// Describes how the programs on this machine differ from the programs recorded in a capsule. Returns `None` if they
/// match.
pub fn describe_program_changes(recorded: &ProgramDigests, current: &ProgramDigests) -> Option<String> {
    let changes: Vec<String> = recorded
        .iter()
        .filter_map(|(name, digest)| match current.get(name) {
            Some(current_digest) if current_digest == digest => None,
            Some(_) => Some(format!("`{name}` has changed")),
            None => Some(format!("`{name}` is missing")),
        })
        .collect();
    let omitted_count = changes.len().saturating_sub(MAX_LISTED_FILES);
    let omitted_suffix = if omitted_count > 0 { format!(" and {omitted_count} more") } else { String::new() };
    (!changes.is_empty()).then(|| changes[..changes.len().min(MAX_LISTED_FILES)].join(", ") + &omitted_suffix)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reports_changed_and_missing_programs() {
        let recorded =
            ProgramDigests::from([("store".to_owned(), "a".to_owned()), ("python3".to_owned(), "b".to_owned())]);
        assert_eq!(describe_program_changes(&recorded, &recorded), None);
        let current = ProgramDigests::from([("store".to_owned(), "c".to_owned())]);
        let message = describe_program_changes(&recorded, &current).expect("both programs differ");
        assert_eq!(message, "`python3` is missing, `store` has changed");
    }
}
