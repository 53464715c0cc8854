//! The list of the files that netsplit wrote in a directory.
//!
//! The directory may be a download, so the list is untrusted. It is only ever compared with paths that were found in the
//! directory, so it cannot lead to a file elsewhere.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::{self, BufRead, BufReader};
use std::path::{Path, PathBuf};

use super::{recognize, write_atomically};
use crate::untrusted;

/// The file that stores [`Manifest::checksums`].
pub(super) const MANIFEST_FILE: &str = ".netsplit-files.json";

/// The manifest of `replay --out` in older releases, which is a JSON array of entries.
pub(super) const REPLAY_MANIFEST_FILE: &str = ".netsplit-replay.json";

/// The files that netsplit wrote in one directory.
pub(super) struct Manifest {
    pub(super) dir: PathBuf,
    /// The checksum of each file, keyed by its relative path. A path without a checksum is *reserved*: the file or the
    /// whole tree belongs to netsplit, whatever it contains.
    checksums: BTreeMap<String, Option<String>>,
}

impl Manifest {
    /// Reads the manifest of `dir`. A directory without a manifest gets one that lists the output it is recognized by.
    pub(super) fn read(dir: &Path) -> Manifest {
        Manifest::read_stored(dir).unwrap_or_else(|| {
            let with_checksum = |name: String| Some((name.clone(), Some(checksum(&dir.join(name)).ok()?)));
            let checksums = recognize::earlier_output(dir).into_iter().filter_map(with_checksum).collect();
            Manifest { dir: dir.to_owned(), checksums }
        })
    }

    pub(super) fn read_stored(dir: &Path) -> Option<Manifest> {
        if let Ok(checksums) = untrusted::read_json(&dir.join(MANIFEST_FILE)) {
            return Some(Manifest { dir: dir.to_owned(), checksums });
        }
        let names: Vec<String> = untrusted::read_json(&dir.join(REPLAY_MANIFEST_FILE)).ok()?;
        let is_entry = |name: &String| Path::new(name).file_name() == Some(name.as_ref());
        let checksums = names.into_iter().filter(is_entry).map(|name| (name, None)).collect();
        Some(Manifest { dir: dir.to_owned(), checksums })
    }

    /// Returns the listed entries of the directory that exist.
    pub(super) fn entries(&self) -> BTreeSet<String> {
        let listed: BTreeSet<&str> = self.checksums.keys().filter_map(|key| key.split('/').next()).collect();
        let names = fs::read_dir(&self.dir).into_iter().flatten().flatten().map(|entry| entry.file_name());
        names.filter_map(|name| name.into_string().ok()).filter(|name| listed.contains(name.as_str())).collect()
    }

    /// Returns whether `file` is still what netsplit wrote.
    pub(super) fn vouches_for(&self, file: &Path) -> bool {
        let key = self.key(file);
        match self.checksums.get(&key) {
            Some(Some(expected)) => checksum(file).is_ok_and(|actual| actual == *expected),
            // A write to a reserved name would follow the link.
            Some(None) => !file.is_symlink(),
            None => key.split_once('/').is_some_and(|(entry, _)| self.checksums.get(entry) == Some(&None)),
        }
    }

    pub(super) fn lists(&self, file: &Path) -> bool {
        self.checksums.contains_key(&self.key(file))
    }

    /// Returns whether the manifest lists any file below `dir`.
    pub(super) fn reaches_into(&self, dir: &Path) -> bool {
        let prefix = self.key(dir) + "/";
        self.checksums.range(prefix.clone()..).next().is_some_and(|(key, _)| key.starts_with(&prefix))
    }

    pub(super) fn reserve(&mut self, name: &str) {
        self.forget(name);
        self.checksums.insert(name.to_owned(), None);
    }

    pub(super) fn forget(&mut self, name: &str) {
        self.checksums.retain(|key, _| key.split('/').next() != Some(name));
    }

    pub(super) fn add(&mut self, file: &Path) -> io::Result<()> {
        self.checksums.insert(self.key(file), Some(checksum(file)?));
        Ok(())
    }

    /// Stores the manifest, or deletes it if it lists nothing.
    pub(super) fn write(&self) -> io::Result<()> {
        let path = self.dir.join(MANIFEST_FILE);
        if self.checksums.is_empty() {
            return fs::remove_file(path);
        }
        write_atomically(&path, untrusted::pretty_json(&self.checksums))?;
        let _missing = fs::remove_file(self.dir.join(REPLAY_MANIFEST_FILE));
        Ok(())
    }

    /// Returns the relative path of `file`, with the same separator on every platform.
    fn key(&self, file: &Path) -> String {
        let parts = file.strip_prefix(&self.dir).expect("the file is inside the manifest's directory").iter();
        parts.map(|part| part.to_string_lossy()).collect::<Vec<_>>().join("/")
    }
}

/// Returns the CRC-32 of a file, or of a symbolic link's target. It detects edits, and need not resist an attacker.
fn checksum(file: &Path) -> io::Result<String> {
    let mut hasher = crc32fast::Hasher::new();
    if let Ok(target) = fs::read_link(file) {
        hasher.update(target.as_os_str().as_encoded_bytes());
        return Ok(format!("link {:08x}", hasher.finalize()));
    }
    let mut reader = BufReader::with_capacity(64 << 10, untrusted::open(file)?);
    loop {
        let chunk = reader.fill_buf()?;
        if chunk.is_empty() {
            return Ok(format!("{:08x}", hasher.finalize()));
        }
        hasher.update(chunk);
        let length = chunk.len();
        reader.consume(length);
    }
}
