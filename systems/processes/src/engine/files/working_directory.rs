//! Handles the directories at which relative paths start. Such a directory stays usable after it has been removed, but
//! it has no name and no entries. See `getcwd(3)` and `rmdir(2)`.

use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use nix::errno::Errno;
use nix::libc::AT_FDCWD;

use crate::engine::{Action, Call, CallResult, Engine};

/// The directory at which a relative path starts.
pub(crate) struct StartDirectory {
    /// The directory's link below `/proc/PID`, such as `cwd`.
    link_name: String,
    link: PathBuf,
    pub(crate) real_path: PathBuf,
}

impl StartDirectory {
    /// Finds the directory that `dirfd` refers to in the calling thread.
    pub(crate) fn find(call: &Call, dirfd: i32) -> Result<StartDirectory, Errno> {
        let link_name = if dirfd == AT_FDCWD { "cwd".to_owned() } else { format!("fd/{dirfd}") };
        let link = PathBuf::from(format!("/proc/{}/{link_name}", call.tid));
        let real_path = fs::read_link(&link).map_err(|_| Errno::EBADF)?;
        if dirfd != AT_FDCWD && !link.is_dir() {
            return Err(Errno::ENOTDIR);
        }
        Ok(StartDirectory { link_name, link, real_path })
    }

    /// The kernel marks the name of a removed directory, but an existing directory can have the same name.
    fn is_removed(&self) -> bool {
        let inode = |path: &Path| path.metadata().ok().map(|metadata| metadata.ino());
        self.real_path.as_os_str().as_bytes().ends_with(b" (deleted)") && inode(&self.real_path) != inode(&self.link)
    }

    /// Returns a path that reaches the directory through `/proc`, if it was removed and `path` names the directory
    /// itself.
    pub(crate) fn path_to_removed_directory(&self, path: &[u8]) -> Option<String> {
        let names_itself = path.split(|&byte| byte == b'/').all(|name| matches!(name, b"" | b"."));
        (names_itself && self.is_removed()).then(|| format!("/proc/thread-self/{}/.", self.link_name))
    }
}

impl Engine {
    /// Emulates `getcwd`, returning a path that is the same in every run.
    pub(crate) fn handle_getcwd(&mut self, call: &Call) -> CallResult {
        let directory = StartDirectory::find(call, AT_FDCWD).map_err(|_| Errno::ENOENT)?;
        if directory.is_removed() {
            return Err(Errno::ENOENT.into());
        }

        let visible_cwd = self.visible_path(call.node, &directory.real_path);
        let visible_cwd = [visible_cwd.as_os_str().as_encoded_bytes(), &[0]].concat();
        if visible_cwd.len() as u64 > call.args[1] {
            return Err(Errno::ERANGE.into());
        }
        call.memory().write(call.args[0], &visible_cwd)?;
        Ok(Action::Return(visible_cwd.len() as i64))
    }
}
