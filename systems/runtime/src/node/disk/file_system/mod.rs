//! The calls of a file system on a simulated disk, with the errors of Linux.
//!
//! A *name* is a normalized path. The root has the name `/`, and the working directory has the empty name. Neither
//! contains the other.

mod crash_points;
mod inode;

use std::fmt;
use std::io::{self, ErrorKind};
use std::path::{Component, Path};

use super::SimulatedDisk;
use super::file::SharedFile;
use super::tree::{Change, Entry, Origin, Tree};
pub(super) use crash_points::Burst;
pub(crate) use crash_points::PolledCrashPoint;
pub(crate) use inode::Inode;

/// The directories and files of a simulated disk.
#[derive(Clone)]
pub(crate) struct FileSystem(pub(super) SimulatedDisk);

impl fmt::Debug for FileSystem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("FileSystem").finish_non_exhaustive()
    }
}

impl FileSystem {
    pub(crate) fn open(&self, path: &Path) -> io::Result<Inode> {
        let file = match look_up(&self.0.lock_state().tree, &to_name(path)?)? {
            Entry::File(file) => Some(file),
            Entry::Directory(_) => None,
        };
        Ok(Inode::new(self.0.clone(), file))
    }

    /// Creates a file that does not exist. A missing directory is assumed to come with the deployment, unless it is
    /// below a directory that the service created.
    pub(crate) fn create_file(&self, path: &Path) -> io::Result<Inode> {
        let name = to_name(path)?;
        let tree = &mut self.0.lock_state().tree;
        if nearest_origin(tree, &name) == Origin::Deployment {
            create_directories(tree, parent(&name), Origin::Deployment)?;
        }
        check_directory(tree, parent(&name))?;

        let file = SharedFile::default();
        tree.insert(&name, Entry::File(file.clone()));
        Ok(Inode::new(self.0.clone(), Some(file)))
    }

    pub(crate) fn create_dir(&self, path: &Path) -> io::Result<()> {
        let name = to_name(path)?;
        let tree = &mut self.0.lock_state().tree;
        check_directory(tree, parent(&name))?;
        if look_up(tree, &name).is_ok() {
            return Err(ErrorKind::AlreadyExists.into());
        }

        tree.insert(&name, Entry::Directory(Origin::Service));
        Ok(())
    }

    pub(crate) fn create_dir_all(&self, path: &Path) -> io::Result<()> {
        if path.as_os_str().is_empty() {
            return Ok(());
        }
        create_directories(&mut self.0.lock_state().tree, &to_name(path)?, Origin::Service)
    }

    /// Returns the file names in a directory.
    pub(crate) fn read_dir(&self, path: &Path) -> io::Result<Vec<String>> {
        let name = to_name(path)?;
        let tree = &self.0.lock_state().tree;
        check_directory(tree, &name)?;

        let children = tree.descendants(&name).filter(|(child, _)| !child.contains('/'));
        Ok(children.map(|(child, _)| child.to_owned()).collect())
    }

    pub(crate) fn remove_file(&self, path: &Path) -> io::Result<()> {
        let name = to_name(path)?;
        let tree = &mut self.0.lock_state().tree;
        if let Entry::Directory(_) = look_up(tree, &name)? {
            return Err(ErrorKind::IsADirectory.into());
        }

        tree.change(vec![(name, None)]);
        Ok(())
    }

    pub(crate) fn remove_dir(&self, path: &Path) -> io::Result<()> {
        let name = to_name(path)?;
        let tree = &mut self.0.lock_state().tree;
        check_empty_directory(tree, &name)?;

        tree.change(vec![(name, None)]);
        Ok(())
    }

    pub(crate) fn remove_dir_all(&self, path: &Path) -> io::Result<()> {
        for child in self.read_dir(path)? {
            let child = path.join(child);
            if self.open(&child)?.is_dir() {
                self.remove_dir_all(&child)?;
            } else {
                self.remove_file(&child)?;
            }
        }
        self.remove_dir(path)
    }

    pub(crate) fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        let from = to_name(from)?;
        let to = to_name(to)?;
        let tree = &mut self.0.lock_state().tree;
        check_directory(tree, parent(&from))?;
        check_directory(tree, parent(&to))?;
        let entry = look_up(tree, &from)?;
        if from == to {
            return Ok(());
        }
        check_rename_target(tree, &entry, &from, &to)?;

        let mut change = Change::new();
        for (path, entry) in tree.descendants(&from) {
            change.push((format!("{from}/{path}"), None));
            change.push((format!("{to}/{path}"), Some(entry.clone())));
        }
        change.extend([(from, None), (to, Some(entry))]);
        tree.change(change);
        Ok(())
    }
}

fn to_name(path: &Path) -> io::Result<String> {
    if path.as_os_str().is_empty() {
        return Err(not_found_error());
    }

    let mut parts = Vec::new();
    for component in path.components() {
        match component {
            Component::ParentDir if parts.last().is_some_and(|part| part != "..") => drop(parts.pop()),
            Component::ParentDir | Component::Normal(_) => parts.push(component.as_os_str().to_string_lossy()),
            Component::Prefix(_) | Component::RootDir | Component::CurDir => {}
        }
    }
    let root = if path.has_root() { "/" } else { "" };
    Ok(format!("{root}{}", parts.join("/")))
}

fn not_found_error() -> io::Error {
    io::Error::new(ErrorKind::NotFound, "No such file or directory")
}

fn parent(name: &str) -> &str {
    match name.rsplit_once('/') {
        Some(("", _)) => "/",
        Some((parent, _)) => parent,
        None => "",
    }
}

fn look_up(tree: &Tree, name: &str) -> io::Result<Entry> {
    if matches!(name, "" | "/") {
        return Ok(Entry::Directory(Origin::Deployment));
    }
    if let Some(entry) = tree.get(name) {
        return Ok(entry.clone());
    }
    check_directory(tree, parent(name))?;
    Err(not_found_error())
}

/// Returns the origin of the nearest directory above `name` that exists.
fn nearest_origin(tree: &Tree, name: &str) -> Origin {
    match look_up(tree, parent(name)) {
        Ok(Entry::Directory(origin)) => origin,
        _ => nearest_origin(tree, parent(name)),
    }
}

fn create_directories(tree: &mut Tree, name: &str, origin: Origin) -> io::Result<()> {
    match look_up(tree, name) {
        Ok(Entry::Directory(_)) => Ok(()),
        Ok(Entry::File(_)) => Err(ErrorKind::AlreadyExists.into()),
        Err(error) if error.kind() == ErrorKind::NotFound => {
            create_directories(tree, parent(name), nearest_origin(tree, name))?;
            tree.insert(name, Entry::Directory(origin));
            Ok(())
        }
        Err(error) => Err(error),
    }
}

fn check_directory(tree: &Tree, name: &str) -> io::Result<()> {
    match look_up(tree, name)? {
        Entry::Directory(_) => Ok(()),
        Entry::File(_) => Err(ErrorKind::NotADirectory.into()),
    }
}

fn check_empty_directory(tree: &Tree, name: &str) -> io::Result<()> {
    check_directory(tree, name)?;
    if tree.descendants(name).next().is_some() {
        return Err(ErrorKind::DirectoryNotEmpty.into());
    }
    Ok(())
}

fn check_rename_target(tree: &Tree, entry: &Entry, from: &str, to: &str) -> io::Result<()> {
    if Path::new(to).starts_with(from) {
        return Err(ErrorKind::InvalidInput.into());
    }
    if Path::new(from).starts_with(to) {
        return Err(ErrorKind::DirectoryNotEmpty.into());
    }

    match (entry, look_up(tree, to)) {
        (Entry::File(_), Ok(Entry::Directory(_))) => Err(ErrorKind::IsADirectory.into()),
        (Entry::Directory(_), Ok(_)) => check_empty_directory(tree, to),
        _ => Ok(()),
    }
}
