//! Hides a copy to the private layer from the programs that already use the host's file.
//!
//! Their descriptors, shared mappings and working directories move to the copy. That needs a thread at the entry
//! of a system call, so a process without such a thread follows at its next call that the engine intercepts.

use std::fs;
use std::os::fd::{AsFd, AsRawFd, OwnedFd};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use nix::errno::Errno;
use nix::fcntl::{FcntlArg, OFlag, fcntl, open};
use nix::libc;
use nix::sys::ptrace;
use nix::sys::stat::Mode;
use nix::unistd::{Pid, Whence, lseek};
use syscalls::Sysno as S;

use crate::Error;
use crate::engine::descriptors::{FdInfo, descriptor_targets, read_fdinfo};
use crate::engine::disk::mmap::parse_shared_mapping;
use crate::engine::{Call, CallError, CallResult, Engine, ProcessId, Thread};

/// A copy that a process does not use yet.
#[derive(Debug)]
pub(crate) struct PendingMove {
    process: ProcessId,
    original: PathBuf,
    copy: PathBuf,
    /// Keeps the copy reachable if it is renamed, replaced or removed before the process follows.
    handle: Option<Rc<OwnedFd>>,
}

impl PendingMove {
    fn copy_path(&self) -> PathBuf {
        match &self.handle {
            Some(handle) => format!("/proc/self/fd/{}", handle.as_raw_fd()).into(),
            None => self.copy.clone(),
        }
    }
}

/// An open file description of the host's file, and the description of the copy that replaces it.
type Replacement = (Rc<OwnedFd>, OwnedFd);

impl Engine {
    /// Makes the node's processes use `copy` instead of `original`, which is a host file or a whole directory.
    pub(crate) fn move_users_to_copy(&mut self, call: &Call, original: &Path, copy: &Path) -> Result<(), Error> {
        let users = self.one_call_per_process(call)?;
        let processes = self.tasks.processes.iter().filter(|(id, process)| {
            process.node == call.node && users.iter().all(|user| user.process != **id) && may_use(process.pid, original)
        });
        let handle = open(copy, OFlag::O_PATH | OFlag::O_NOFOLLOW | OFlag::O_CLOEXEC, Mode::empty());
        let handle = handle.ok().map(Rc::new);
        let moves = processes.map(|(&process, _)| PendingMove {
            process,
            original: original.into(),
            copy: copy.into(),
            handle: handle.clone(),
        });
        self.nodes[call.node.0].disk.pending_moves.extend(moves);
        self.move_processes(&users, original, copy)
    }

    /// Applies the moves that the calling process has missed.
    pub(crate) fn apply_pending_moves(&mut self, call: &Call) -> Result<(), Error> {
        for pending in std::mem::take(&mut self.node(call).disk.pending_moves) {
            if pending.process == call.process {
                self.move_processes(&[*call], &pending.original, &pending.copy_path())?;
            } else if self.tasks.processes.contains_key(&pending.process) {
                self.node(call).disk.pending_moves.push(pending);
            }
        }
        Ok(())
    }

    fn move_processes(&mut self, users: &[Call], original: &Path, copy: &Path) -> Result<(), Error> {
        let rebase = |path: &Path| Some(copy.iter().chain(path.strip_prefix(original).ok()?).collect::<PathBuf>());
        let mut replacements = Vec::new();
        for user in users {
            // After any other error, such as a lack of descriptors, the process keeps the original.
            if let Err(CallError::Fatal(error)) = self.move_process(user, &rebase, &mut replacements) {
                return Err(error);
            }
        }
        Ok(())
    }

    fn one_call_per_process(&self, call: &Call) -> Result<Vec<Call>, Error> {
        let mut calls = vec![*call];
        for (id, thread) in self.tasks.node_threads(call.node) {
            if calls.iter().all(|known| known.process != thread.process) && is_at_call_entry(thread) {
                calls.push(self.decode_call(id, thread.entry_registers)?);
            }
        }
        Ok(calls)
    }

    fn move_process(
        &mut self,
        call: &Call,
        rebase: &dyn Fn(&Path) -> Option<PathBuf>,
        replacements: &mut Vec<Replacement>,
    ) -> CallResult<()> {
        let process_dir = PathBuf::from(format!("/proc/{}", call.tid));
        let descriptors: Vec<(i32, PathBuf)> =
            descriptor_targets(call.tid).filter_map(|(fd, target)| Some((fd, rebase(&target)?))).collect();
        for (fd, path) in descriptors {
            self.move_descriptor(call, fd, &path, replacements)?;
        }
        if let Some(directory) = fs::read_link(process_dir.join("cwd")).ok().and_then(|cwd| rebase(&cwd)) {
            let fd = self.open_in_program(call, &directory, OFlag::O_PATH)?;
            let result = self.run_syscall(call, S::fchdir, &[fd]);
            self.run_syscall(call, S::close, &[fd]).and(result)?;
        }
        for line in fs::read_to_string(process_dir.join("maps")).unwrap_or_default().lines() {
            let Some((range, offset, _, path)) = parse_shared_mapping(line).filter(|_| line.contains(" r--s ")) else {
                continue;
            };
            let Some(path) = rebase(Path::new(path)) else { continue };
            let fd = self.open_in_program(call, &path, OFlag::O_RDONLY)?;
            let flags = (libc::MAP_SHARED | libc::MAP_FIXED) as u64;
            let arguments = [range.start, range.end - range.start, libc::PROT_READ as u64, flags, fd, offset];
            let result = self.run_syscall(call, S::mmap, &arguments);
            self.run_syscall(call, S::close, &[fd]).and(result)?;
        }
        Ok(())
    }

    /// Opens a path that may be valid only in the engine, and returns the program's descriptor for it.
    fn open_in_program(&mut self, call: &Call, path: &Path, flags: OFlag) -> CallResult<u64> {
        let file = open(path, flags | OFlag::O_CLOEXEC, Mode::empty())?;
        self.give_descriptor(call, file.as_fd())
    }

    /// Descriptors that shared an offset and a lock, because of `fork` or `dup`, share them afterward too.
    fn move_descriptor(
        &mut self,
        call: &Call,
        fd: i32,
        path: &Path,
        replacements: &mut Vec<Replacement>,
    ) -> CallResult<()> {
        let (old_file, FdInfo { flags, position, .. }) = (self.copy_descriptor(call, fd)?, read_fdinfo(call.tid, fd)?);
        let known_index = replacements.iter().position(|(known, _)| is_same_description(known, &old_file) == Ok(true));
        let index = known_index.unwrap_or(replacements.len());
        if known_index.is_none() {
            // The path may be a link to the engine's handle of the copy.
            let follow_mask = if path.starts_with("/proc") { !libc::O_NOFOLLOW } else { !0 };
            let new_file = open(path, OFlag::from_bits_retain(flags & follow_mask) | OFlag::O_CLOEXEC, Mode::empty())?;
            if position > 0 {
                lseek(&new_file, position as i64, Whence::SeekSet)?;
            }
            replacements.push((old_file, new_file));
        }
        let new_fd = self.give_descriptor(call, replacements[index].1.as_fd())?;
        self.replace_descriptor(call, fd, new_fd, flags)
    }

    /// Copies a path to memory that the program can read, and returns its address.
    pub(super) fn write_path(&mut self, call: &Call, path: &Path) -> Result<u64, Errno> {
        self.node(call).clock.try_write_scratch(&[path.as_os_str().as_bytes(), &[0]].concat())
    }
}

/// Returns whether a descriptor, a mapping or the working directory of a process may be at or below `path`.
fn may_use(pid: Pid, path: &Path) -> bool {
    let process_dir = PathBuf::from(format!("/proc/{pid}"));
    let mut targets = descriptor_targets(pid).map(|(_, target)| target).chain(fs::read_link(process_dir.join("cwd")));
    targets.any(|target| target.starts_with(path))
        || fs::read_to_string(process_dir.join("maps")).is_ok_and(|maps| maps.contains(&*path.to_string_lossy()))
}

/// Returns whether a thread is stopped before a system call that the engine has not changed.
fn is_at_call_entry(thread: &Thread) -> bool {
    thread.exit_action.is_none()
        && ptrace::getsiginfo(thread.tid).is_ok_and(|info| info.si_code >> 8 == libc::PTRACE_EVENT_SECCOMP)
        && ptrace::getregs(thread.tid) == Ok(thread.entry_registers)
}

/// Tests whether a status flag of one descriptor also changes for the other. Docker's default rules forbid `kcmp`.
fn is_same_description(first: &OwnedFd, second: &OwnedFd) -> Result<bool, Errno> {
    let (first_flags, second_flags) = (fcntl(first, FcntlArg::F_GETFL)?, fcntl(second, FcntlArg::F_GETFL)?);
    let set_flags = |flags| fcntl(first, FcntlArg::F_SETFL(OFlag::from_bits_retain(flags)));
    set_flags(first_flags ^ libc::O_NONBLOCK)?;
    let has_changed = fcntl(second, FcntlArg::F_GETFL)? != second_flags;
    set_flags(first_flags).map(|_| has_changed)
}
