//! Moves an open file descriptor from a host file to the node's private copy.
//!
//! A read-only descriptor is enough to lock a file or to change its permissions, owner, times and attributes. On a host
//! file, these calls would affect the host and the other nodes.

use std::fs;
use std::os::unix::ffi::OsStrExt;

use nix::errno::Errno;
use nix::libc;
use syscalls::Sysno as S;

use crate::engine::descriptors::{FdInfo, query_fd_info};
use crate::engine::vfs::{Access, Layer, MountKind};
use crate::engine::{Action, Call, CallError, CallResult, Engine};

impl Engine {
    /// Handles the calls that set or remove an extended attribute of an open file.
    pub(crate) fn handle_descriptor_attribute(&mut self, call: &Call) -> CallResult {
        self.reopen_as_private_copy(call, call.fd())?;
        Ok(Action::PassToKernel)
    }

    /// Prepares a descriptor for a lock. Files that cannot be copied, such as devices, are locked in place.
    pub(crate) fn reopen_for_lock(&mut self, call: &Call) -> CallResult<()> {
        match self.reopen_as_private_copy(call, call.fd()) {
            Err(CallError::Errno(_)) => Ok(()),
            result => result,
        }
    }

    /// Makes a descriptor refer to the private copy of its file.
    pub(crate) fn reopen_as_private_copy(&mut self, call: &Call, fd: i32) -> CallResult<()> {
        let real_path = fs::read_link(call.fd_path(fd)).map_err(|_| Errno::EBADF)?;
        let files = &self.nodes[call.node.0].files;
        let (logical_path, layer) = files.logical_path(&real_path);
        let has_host_path = real_path.is_absolute()
            && !real_path.as_os_str().as_bytes().ends_with(b" (deleted)")
            && !real_path.starts_with(self.nodes[call.node.0].system_dir());
        if layer == Layer::Private || !has_host_path || files.mount_kind(&logical_path) == MountKind::Shared {
            return Ok(());
        }
        let file = files.resolve_logical(logical_path);
        let private_copy = self.prepare_access(call, file, Access::Modify)?;
        let has_moved = fs::read_link(call.fd_path(fd)).is_ok_and(|path| path != real_path);
        if private_copy.layer() == Layer::Host || has_moved {
            return Ok(());
        }
        let FdInfo { flags, position, .. } = query_fd_info(call, fd, None)?;
        let path_address = self.write_path(call, &private_copy.path())?;
        let new_fd = self.run_syscall(call, S::open, &[path_address, flags as u64])?;
        if position > 0 {
            self.run_syscall(call, S::lseek, &[new_fd, position, libc::SEEK_SET as u64])?;
        }
        self.replace_descriptor(call, fd, new_fd, flags)
    }

    /// Gives the program's descriptor `new_fd` the number `fd`, and the `O_CLOEXEC` setting in `flags`.
    pub(crate) fn replace_descriptor(&mut self, call: &Call, fd: i32, new_fd: u64, flags: i32) -> CallResult<()> {
        self.run_syscall(call, S::dup3, &[new_fd, fd as u64, (flags & libc::O_CLOEXEC) as u64])?;
        self.run_syscall(call, S::close, &[new_fd])?;
        self.process(call).descriptors.remove(&fd);
        Ok(())
    }

    pub(crate) fn run_syscall(&mut self, call: &Call, number: S, arguments: &[u64]) -> CallResult<u64> {
        let result = self.inject_syscall(call, number, arguments)?;
        u64::try_from(result).map_err(|_| Errno::from_raw(-result as i32).into())
    }
}
