//! Calls that make, remove and rename files, followed for the sake of [`crate::engine::disk::names`].

use std::fs::{self, File, OpenOptions};
use std::os::fd::AsRawFd;
use std::os::unix::fs::{FileTypeExt, MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use nix::errno::Errno;
use nix::libc;
use syscalls::Sysno as S;

use crate::engine::Engine;
use crate::engine::calls::{Action, Call, Fault};
use crate::engine::disk::content::Content;
use crate::engine::disk::names::{Act, Change, Kept, Name};
use crate::engine::node::Node;
use crate::engine::paths::Translated;
use crate::engine::tasks::After;
use crate::error::Error;

/// A name that a call is about, as the engine reaches it.
#[derive(Debug)]
pub(crate) struct Place {
    /// Holds the folder by its descriptor, whatever becomes of its path.
    _folder: File,
    path: PathBuf,
    name: Name,
    /// None for a filesystem that keeps nothing, or one of the real machine.
    volume: Option<usize>,
}

/// What a call is about to do to names.
#[derive(Debug)]
pub(crate) enum Begun {
    Makes(Place),
    Removes { at: Place, kept: Option<Kept>, inode: u64 },
    Renames { from: Place, to: Place, replaced: Option<Kept>, exchanges: bool },
}

impl Engine {
    /// Calls that change names.
    pub(crate) fn handle_name(&mut self, call: &Call) -> Result<Action, Fault> {
        if creates_device(call) {
            return Err(Errno::EPERM.into());
        }
        let Translated { registers, files } = self.translate_paths(call)?;
        let registers = registers.unwrap_or(call.entry);
        let begun = self.begun(call, files.map(|file| file.map(|file| file.path())))?;
        if let (S::mkdir | S::mkdirat, Some(Begun::Makes(Place { volume: Some(_), .. }))) = (call.number, &begun)
            && self.node(call).disk.trouble.full
        {
            // An empty file takes no room, and a folder does.
            self.node(call).disk.refused_writes += 1;
            return Err(Errno::ENOSPC.into());
        }
        self.node(call).disk.begun = begun;
        let named = After::Follow(|engine, call, result| {
            engine.named(call, result);
            Ok(result)
        });
        Ok(Action::Then(registers, named))
    }

    /// What the call will do if it succeeds; `None` if it can't, or nobody has to know.
    fn begun(&mut self, call: &Call, [first, second]: [Option<PathBuf>; 2]) -> Result<Option<Begun>, Fault> {
        let mut place = |path: Option<PathBuf>| self.place_of(call, &path?);
        match call.number {
            S::link | S::linkat => Ok(place(second).map(Begun::Makes)),
            S::rename | S::renameat | S::renameat2 => {
                let (Some(from), Some(to)) = (place(first), place(second)) else { return Ok(None) };
                let exchanges = call.number == S::renameat2 && call.args[4] & u64::from(libc::RENAME_EXCHANGE) != 0;
                let replaced = if exchanges { None } else { self.keep(call, &to, true)? };
                Ok(Some(Begun::Renames { from, to, replaced, exchanges }))
            }
            S::unlink | S::rmdir | S::unlinkat => {
                let Some(at) = place(first) else { return Ok(None) };
                let Ok(found) = at.path.symlink_metadata() else { return Ok(None) };
                let kept = self.keep(call, &at, false)?;
                Ok(Some(Begun::Removes { at, kept, inode: found.ino() }))
            }
            _ => Ok(place(first).map(Begun::Makes)),
        }
    }

    /// Keeps what is about to lose its name, if the disk has it.
    fn keep(&mut self, call: &Call, at: &Place, is_replaced: bool) -> Result<Option<Kept>, Fault> {
        let names = &mut self.node(call).disk;
        let Ok(found) = at.path.symlink_metadata() else { return Ok(None) };
        let is_watched = names.watched.contains(&found.ino());
        if at.volume.is_none() || is_watched || !is_replaced && names.names.is_unknown(found.ino()) {
            return Ok(None);
        }
        if names.names.has_no_store() {
            let store = self.node(call).system_folder().join("removed");
            let made = self.node(call).disk.names.keep_in(store);
            made.map_err(Error::system("creating the directory for deleted files"))?;
        }
        let names = &mut self.node(call).disk;
        let kept = names.names.keep(&at.path).map_err(Error::system("saving a copy of a deleted file"))?;
        Ok(Some(kept))
    }

    /// Returns the directory entry at a real path, or `None` if its directory does not exist.
    fn place_of(&mut self, call: &Call, path: &Path) -> Option<Place> {
        let (parent, name) = (path.parent()?, path.file_name()?);
        let opened = OpenOptions::new().read(true).custom_flags(libc::O_PATH | libc::O_DIRECTORY).open(parent);
        let folder = opened.ok()?;
        let inode = folder.metadata().ok()?.ino();
        let reached = PathBuf::from(format!("/proc/self/fd/{}", folder.as_raw_fd()));
        let volume = fs::read_link(&reached).ok().and_then(|real| self.node(call).volume(&real));
        let name = Name { folder: inode, name: name.to_owned() };
        Some(Place { path: reached.join(&name.name), _folder: folder, name, volume })
    }

    /// Prepares for an `open` that creates the file at this real path, if any. Returns whether the file can be created.
    pub(crate) fn will_create(&mut self, call: &Call, path: Option<&Path>) -> bool {
        let place = path.and_then(|path| self.place_of(call, path));
        let creates = place.is_some();
        self.node(call).disk.begun = place.map(Begun::Makes);
        creates
    }

    /// Sees to what became of the names.
    pub(crate) fn named(&mut self, call: &Call, result: i64) {
        let (now, wall) = (self.time.now(), self.wall(call));
        let node = self.node(call);
        let Some(begun) = node.disk.begun.take() else { return };
        if result < 0 {
            if let Begun::Removes { kept, .. } | Begun::Renames { replaced: kept, .. } = &begun {
                node.disk.names.drop_kept(kept.as_ref());
            }
            return;
        }
        let (at, act, inode) = match begun {
            Begun::Makes(at) => {
                let Ok(found) = at.path.symlink_metadata() else { return };
                node.disk.fifos.are_there |= found.file_type().is_fifo();
                // Another name for a file that there was is no new file.
                let is_new = !matches!(call.number, S::link | S::linkat);
                if is_new {
                    node.disk.inodes.born(found.dev(), found.ino(), wall);
                    node.disk.files.insert(found.ino(), Content::durable(0));
                } else {
                    node.disk.inodes.touched(found.ino(), wall);
                }
                (at, if is_new { Act::Made } else { Act::Linked }, found.ino())
            }
            Begun::Removes { at, kept: Some(kept), .. } => (at, Act::Removed(kept), 0),
            Begun::Removes { at, kept: None, inode } => {
                node.disk.names.forget_unknown(inode);
                return node.disk.inodes.changed(at.name.folder, wall);
            }
            Begun::Renames { from, to, replaced, exchanges } => {
                node.disk.inodes.changed(from.name.folder, wall);
                let inode = |place: &Place| place.path.symlink_metadata().map_or(0, |found| found.ino());
                let (inode, other) = (inode(&to), inode(&from));
                node.disk.inodes.touched(inode, wall);
                if exchanges {
                    node.disk.inodes.touched(other, wall);
                }
                let from = from.name;
                let exchanged = Act::Exchanged { with: from.clone(), inode: other };
                (to, if exchanges { exchanged } else { Act::Renamed { from, replaced } }, inode)
            }
        };
        node.disk.inodes.changed(at.name.folder, wall);
        if let Some(volume) = at.volume {
            node.disk.names.add(Change { at: at.name, act, inode, volume, time: now, synced: false });
        }
    }
}

impl Node {
    /// Returns the index of the [volume](Node::volumes) that contains a real path. Files in memory and shared files are on no volume.
    pub(super) fn volume(&self, path: &Path) -> Option<usize> {
        if path.starts_with(&self.folder) {
            return Some(0);
        }
        // The descriptor of a directory can refer to the host's version of it.
        let (logical, _) = self.files.logical_path(path);
        let private = self.files.private_layer_of(&logical)?;
        self.volumes().iter().position(|volume| volume == private)
    }
}

/// Programs run as an ordinary user, who cannot create device files, even if the engine runs as root.
fn creates_device(call: &Call) -> bool {
    let mode = match call.number {
        S::mknod => call.args[1],
        S::mknodat => call.args[2],
        _ => return false,
    };
    [libc::S_IFCHR, libc::S_IFBLK].contains(&(mode as u32 & libc::S_IFMT))
}
