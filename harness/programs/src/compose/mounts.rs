//! Maps paths in a container to files and directories on this machine.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use crate::compose::paths::{join, join_in_container, strip_directory};

/// The directories of every Linux image. A mount at one of them would hide the programs that a service needs.
const SYSTEM_DIRECTORIES: &str = "/ /bin /etc /home /lib /opt /run /sbin /tmp /usr /usr/bin /usr/lib /usr/local \
    /usr/local/bin /usr/local/lib /usr/local/sbin /usr/sbin /usr/share /var /var/lib";

/// The maximum number of directory levels at which two directories are merged.
const MAX_MERGE_DEPTH: usize = 4;

/// The files and directories of this machine that a container sees. If mounts are nested, the longest path applies.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Mounts(BTreeMap<String, PathBuf>);

impl Mounts {
    /// Returns the pairs of a path in the container and a path on this machine.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &Path)> {
        self.0.iter().map(|(target, source)| (target.as_str(), source.as_path()))
    }

    /// Returns the path on this machine for a path in the container, if a mount covers the path. The result may not
    /// exist.
    pub fn resolve(&self, path: &str) -> Option<PathBuf> {
        let ends = path.match_indices('/').map(|(offset, _)| offset).chain([path.len()]);
        ends.rev().find_map(|end| Some(join(self.0.get(&path[..end])?, path[end..].trim_start_matches('/'))))
    }

    /// Returns a path in the container at which `source` is visible.
    pub fn find_target(&self, source: &Path) -> Option<String> {
        self.iter().find_map(|(target, mounted)| {
            let rest = source.starts_with(mounted).then(|| crate::compose::paths::relative_to(mounted, source))?;
            Some(join_in_container(target, &rest)).filter(|path| self.resolve(path).as_deref() == Some(source))
        })
    }

    /// Makes `source` visible at `target`, like a bind mount, which hides the earlier contents of `target`.
    pub fn bind(&mut self, target: &str, source: &Path) {
        if is_system_directory(target) {
            return self.copy(target, source);
        }
        self.0.retain(|path, _| strip_directory(path, target).is_none());
        if self.resolve(target).as_deref() != Some(source) {
            self.0.insert(target.to_owned(), source.to_owned());
        }
    }

    /// Makes `source` visible at `target`, like `COPY`, which merges a directory with the earlier contents of `target`.
    pub(crate) fn copy(&mut self, target: &str, source: &Path) {
        self.merge(target, source, 0);
    }

    fn merge(&mut self, target: &str, source: &Path, depth: usize) {
        let existing = self.resolve(target).filter(|existing| existing != source);
        let is_occupied = is_system_directory(target) || existing.is_some_and(|existing| existing.is_dir());
        if is_occupied && source.is_dir() && depth < MAX_MERGE_DEPTH {
            for name in list_directory(source) {
                self.merge(&join_in_container(target, &name), &source.join(name), depth + 1);
            }
        } else if !is_system_directory(target) {
            self.0.retain(|path, _| !strip_directory(path, target).is_some_and(|rest| source.join(rest).is_file()));
            self.insert_below_existing(target, source);
        }
    }

    /// Adds a mount that the existing mounts at longer paths take precedence over, and removes redundant mounts.
    fn insert_below_existing(&mut self, target: &str, source: &Path) {
        self.0.retain(|path, mounted| strip_directory(path, target).is_none_or(|rest| join(source, rest) != *mounted));
        if self.resolve(target).as_deref() != Some(source) {
            self.0.insert(target.to_owned(), source.to_owned());
        }
    }

    /// Returns the local directory from which the files in `directory` were copied without being renamed.
    fn find_origin(&self, directory: &str) -> Option<PathBuf> {
        let mut counts: BTreeMap<&Path, usize> = BTreeMap::new();
        for (target, source) in self.iter() {
            if let Some(rest) = strip_directory(target, directory).filter(|rest| source.ends_with(rest))
                && let Some(origin) = source.ancestors().nth(rest.split('/').count())
            {
                *counts.entry(origin).or_default() += 1;
            }
        }
        counts.into_iter().rev().max_by_key(|(_, count)| *count).map(|(origin, _)| origin.to_owned())
    }

    /// Mounts the local directory that the files in `directory` were copied from, unless `directory` is already
    /// mounted. Returns that local directory.
    ///
    /// A Dockerfile often copies only some files, and then installs packages next to them. On this machine, the same
    /// packages are next to the originals, for example in `node_modules`.
    pub(crate) fn mount_origin(&mut self, directory: &str) -> Option<PathBuf> {
        if let Some(existing) = self.resolve(directory) {
            return Some(existing);
        }
        let origin = self.find_origin(directory)?;
        if !is_system_directory(directory) {
            self.insert_below_existing(directory, &origin);
        }
        Some(origin)
    }
}

pub(crate) fn is_system_directory(path: &str) -> bool {
    SYSTEM_DIRECTORIES.split(' ').any(|directory| directory == path)
}

/// Returns the sorted names in a directory. The result is empty if the directory cannot be read.
pub(crate) fn list_directory(directory: &Path) -> Vec<String> {
    let entries = std::fs::read_dir(directory).into_iter().flatten().flatten();
    let mut names: Vec<String> = entries.filter_map(|entry| entry.file_name().into_string().ok()).collect();
    names.sort_unstable();
    names
}
