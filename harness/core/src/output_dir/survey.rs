//! Walks through an entry of an output directory, and finds the files that netsplit did not write.

use std::collections::BTreeSet;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use super::latest::{LATEST_NAME, require_replaceable_latest};
use super::manifest::{MANIFEST_FILE, Manifest, REPLAY_MANIFEST_FILE};
use super::{Conflict, recognize};

/// The files in one entry that no manifest vouches for.
#[derive(Default)]
struct Survey {
    /// Other programs leave hidden files such as `.DS_Store` everywhere. They are kept, and they are no conflict.
    hidden_files: BTreeSet<PathBuf>,
    visible_files: BTreeSet<PathBuf>,
}

/// Returns the hidden files of other programs in the entry `name`, or fails with its first conflict.
pub(super) fn inspect(manifest: &Manifest, name: &str) -> io::Result<BTreeSet<PathBuf>> {
    let mut survey = Survey::default();
    let path = manifest.dir.join(name);
    if manifest.lists(&path) || !recognize::file_identifies_itself(&path) {
        survey.visit(&path, &[manifest], false)?;
    }
    match survey.visible_files.first() {
        Some(file) => Err(Conflict::error(file)),
        None => Ok(survey.hidden_files),
    }
}

impl Survey {
    /// `manifests` belong to the directories above `path`.
    fn visit(&mut self, path: &Path, manifests: &[&Manifest], is_hidden: bool) -> io::Result<()> {
        let Ok(metadata) = path.symlink_metadata() else { return Ok(()) };
        if !metadata.is_dir() {
            if !manifests.iter().any(|manifest| manifest.vouches_for(path)) && !is_index_of_runs(path) {
                let files = if is_hidden { &mut self.hidden_files } else { &mut self.visible_files };
                files.insert(path.to_owned());
            }
            return Ok(());
        }

        // A manifest further up is more exact than recognizing the directory's contents.
        let is_listed_above = manifests.iter().any(|manifest| manifest.reaches_into(path));
        let own_manifest = if is_listed_above { Manifest::read_stored(path) } else { Some(Manifest::read(path)) };
        let manifests: Vec<&Manifest> = manifests.iter().copied().chain(&own_manifest).collect();
        for child in children(path)? {
            let has_hidden_name = child.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b"."));
            self.visit(&child, &manifests, is_hidden || has_hidden_name)?;
        }
        Ok(())
    }
}

/// Returns whether `file` is the index page or the link that a command such as `shrink` keeps next to its runs.
fn is_index_of_runs(file: &Path) -> bool {
    if file.ends_with(LATEST_NAME) {
        return require_replaceable_latest(super::parent_dir(file)).is_ok();
    }
    file.ends_with("index.html") && recognize::file_identifies_itself(file)
}

/// Returns the files at or below `path` that no manifest below `path` lists, except for `ignored_files`.
pub(super) fn unlisted_files(path: &Path, ignored_files: &BTreeSet<PathBuf>) -> io::Result<Vec<PathBuf>> {
    let Ok(metadata) = path.symlink_metadata() else { return Ok(Vec::new()) };
    if !metadata.is_dir() {
        return Ok(Vec::from_iter((!ignored_files.contains(path)).then(|| path.to_owned())));
    }
    let mut files = Vec::new();
    for child in children(path)? {
        files.extend(unlisted_files(&child, ignored_files)?);
    }
    if let Some(manifest) = Manifest::read_stored(path) {
        files.retain(|file| !manifest.lists(file));
    }
    Ok(files)
}

/// Returns the paths in `dir`, except for its manifest.
fn children(dir: &Path) -> io::Result<Vec<PathBuf>> {
    let mut paths = fs::read_dir(dir)?.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
    paths.retain(|path| !path.ends_with(MANIFEST_FILE) && !path.ends_with(REPLAY_MANIFEST_FILE));
    Ok(paths)
}
