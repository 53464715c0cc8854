//! Decides which of the host's devices a program may open.

use std::fs;
use std::os::unix::fs::FileTypeExt;

use nix::errno::Errno;

use crate::engine::vfs::{MountKind, ResolvedPath};
use crate::engine::{Call, Engine};

/// The devices through which a program cannot affect the host.
pub(crate) const HARMLESS_DEVICES: [&str; 6] =
    ["/dev/null", "/dev/zero", "/dev/full", "/dev/random", "/dev/urandom", "/dev/ptmx"];

/// The directory of pseudoterminals, which also contains the user's terminal.
pub(crate) const PTS_DIR: &str = "/dev/pts";

impl Engine {
    /// Refuses to open a device that could affect the host, such as a disk or the user's terminal.
    pub(super) fn check_device(&self, call: &Call, file: &ResolvedPath) -> Result<(), Errno> {
        let is_device = file.file_type().is_some_and(|kind| kind.is_char_device() || kind.is_block_device());
        if !is_device || self.nodes[call.node.0].files.mount_kind(&file.logical_path) == MountKind::Shared {
            return Ok(());
        }
        let path = file.logical_path.to_str().unwrap_or_default();
        let console = self.nodes[call.node.0].execs.console.as_ref();
        match path.strip_prefix(PTS_DIR).and_then(|rest| rest.strip_prefix('/')) {
            Some(index) if index == "ptmx" || self.node_owns_pty(call, index) => Ok(()),
            Some(_) if console.is_some_and(|console| console.has_terminal_at(&file.logical_path)) => Ok(()),
            None if HARMLESS_DEVICES.contains(&path) => Ok(()),
            // A node has no controlling terminal.
            None if path == "/dev/tty" => Err(Errno::ENXIO),
            _ => Err(Errno::EACCES),
        }
    }

    /// Returns whether a process of the caller's node holds the master side of this pseudoterminal.
    fn node_owns_pty(&self, call: &Call, pty_index: &str) -> bool {
        let expected_line = format!("tty-index:\t{pty_index}");
        let processes = self.tasks.node_processes(call.node);
        let fdinfo_dirs = processes.filter_map(|process| fs::read_dir(format!("/proc/{}/fdinfo", process.pid)).ok());
        let mut fdinfo_texts = fdinfo_dirs.flatten().flatten().filter_map(|file| fs::read_to_string(file.path()).ok());
        fdinfo_texts.any(|fdinfo| fdinfo.lines().any(|line| line == expected_line))
    }
}
