//! A cache of run summaries, so that updating the index reads only new or modified runs.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};
use std::{fs, io};

use netsplit_core::{capsule, untrusted};
use serde::{Deserialize, Serialize};

use super::runs::{self, Run};

/// The name of the cache file in the index's directory. The file is safe to delete at any time.
const CACHE_FILE_NAME: &str = ".runs.json";

/// Run summaries from the previous index update and from the current scan, keyed by run directory.
#[derive(Default)]
pub(super) struct RunCache {
    previous_entries: BTreeMap<String, CacheEntry>,
    current_entries: BTreeMap<String, CacheEntry>,
}

#[derive(Serialize, Deserialize)]
struct CacheFile {
    /// The netsplit version that wrote the cache. Another version may derive different summaries from the same files.
    version: String,
    runs: BTreeMap<String, CacheEntry>,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct CacheEntry {
    /// The stamps of `capsule.json` and `results.json` at the time that they were read.
    files: [FileStamp; 2],
    run: Run,
}

/// A file's modification time (since the Unix epoch) and its size in bytes.
type FileStamp = (Duration, u64);

impl RunCache {
    /// Loads the cache from `root`. Returns an empty cache if the file is missing, unreadable or from another version.
    pub(super) fn load(root: &Path) -> RunCache {
        let cache_file = untrusted::read_json::<CacheFile>(&root.join(CACHE_FILE_NAME)).ok();
        let compatible_cache = cache_file.filter(|cache_file| cache_file.version == env!("CARGO_PKG_VERSION"));
        RunCache {
            previous_entries: compatible_cache.map_or_default(|cache_file| cache_file.runs),
            current_entries: BTreeMap::new(),
        }
    }

    /// Returns the summary of the run in `dir`. Reads the run's files only if they have changed since they were cached.
    pub(super) fn get_or_read(&mut self, dir: &Path, name: &str) -> Result<Run, String> {
        let stamps = file_stamp(&dir.join("capsule.json")).zip(file_stamp(&dir.join("results.json"))).map(Into::into);
        let cached_entry = self.previous_entries.get(name).filter(|entry| stamps == Some(entry.files));
        let run = match cached_entry {
            Some(entry) => Run { files: runs::existing_files(dir), ..entry.run.clone() },
            None => runs::read_run(dir, name)?,
        };
        if let Some(files) = stamps {
            self.current_entries.insert(name.to_owned(), CacheEntry { files, run: run.clone() });
        }
        Ok(run)
    }

    /// Saves the results of the current scan for the next index update.
    pub(super) fn save(self, root: &Path) -> io::Result<()> {
        if self.current_entries == self.previous_entries {
            return Ok(());
        }
        let cache_file = CacheFile { version: env!("CARGO_PKG_VERSION").to_owned(), runs: self.current_entries };
        capsule::write_atomically(&root.join(CACHE_FILE_NAME), serde_json::to_vec(&cache_file)?)
    }
}

fn file_stamp(file: &Path) -> Option<FileStamp> {
    let metadata = fs::metadata(file).ok()?;
    // No run has a modification time before the Unix epoch, so the fallback value does not matter.
    Some((metadata.modified().ok()?.duration_since(UNIX_EPOCH).unwrap_or_default(), metadata.len()))
}
