//! What the last index knew of the runs in a folder, so that of thousands only those are read that are new or have changed.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};

use serde::{Deserialize, Serialize};

use super::runs::{self, Run};
use crate::capsule;
use crate::untrusted;

/// Where it stands, in the folder of the index. It can be deleted at any time.
const FILE: &str = ".runs.json";

/// The runs that were known, and those that are there now.
#[derive(Default)]
pub(super) struct RunCache {
    previous: BTreeMap<String, CacheEntry>,
    current: BTreeMap<String, CacheEntry>,
}

#[derive(Serialize, Deserialize)]
struct CacheFile {
    /// Another version may read something else from the same files.
    version: String,
    runs: BTreeMap<String, CacheEntry>,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct CacheEntry {
    files: [FileStamp; 2],
    run: Run,
}

/// When a file was last written, since 1970, and how many bytes it has.
type FileStamp = (Duration, u64);

impl RunCache {
    /// Of the index in `root`; nothing if there was none, or none that this version can read.
    pub(super) fn load(root: &Path) -> RunCache {
        let stored = untrusted::read_json::<CacheFile>(&root.join(FILE)).ok();
        let compatible_cache = stored.filter(|stored| stored.version == env!("CARGO_PKG_VERSION"));
        RunCache { previous: compatible_cache.map(|stored| stored.runs).unwrap_or_default(), current: BTreeMap::new() }
    }

    /// The run in `dir`, which is read only if its files are not those that were read before.
    pub(super) fn get_or_read(&mut self, dir: &Path, name: &str) -> Result<Run, String> {
        let stamps = file_stamp(&dir.join("capsule.json"))
            .and_then(|capsule_stamp| Ok([capsule_stamp, file_stamp(&dir.join("results.json"))?]));
        let cached_entry = self.previous.get(name).filter(|row| stamps.as_ref().is_ok_and(|files| row.files == *files));
        let run = match cached_entry {
            Some(row) => Run { files: runs::existing_files(dir), ..row.run.clone() },
            None => runs::read_run(dir, name)?,
        };
        if let Ok(files) = stamps {
            self.current.insert(name.to_owned(), CacheEntry { files, run: run.clone() });
        }
        Ok(run)
    }

    /// Writes down what is there now, for the next index.
    pub(super) fn save(self, root: &Path) -> io::Result<()> {
        if self.current == self.previous {
            return Ok(());
        }
        let stored = CacheFile { version: env!("CARGO_PKG_VERSION").to_owned(), runs: self.current };
        capsule::write_atomically(&root.join(FILE), serde_json::to_vec(&stored)?)
    }
}

fn file_stamp(file: &Path) -> io::Result<FileStamp> {
    let metadata = fs::metadata(file)?;
    // Before 1970 no run was written.
    Ok((metadata.modified()?.duration_since(UNIX_EPOCH).unwrap_or_default(), metadata.len()))
}
