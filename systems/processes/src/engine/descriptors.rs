//! Caches the type of each of a program's file descriptors, and holds the engine's copies of the descriptors that
//! threads wait on.
//!
//! The engine obtains a copy by injecting a `sendmsg` with `SCM_RIGHTS` into a thread that is stopped at system call
//! entry. `pidfd_getfd` would be simpler, but Docker's default rules forbid it. A copy must never outlive the program's
//! descriptor, or the other end of a pipe would never see it close.

use std::collections::BTreeMap;
use std::fs;
use std::ops::{Deref, DerefMut};
use std::os::fd::OwnedFd;
use std::os::unix::fs::{FileTypeExt, MetadataExt};
use std::path::PathBuf;
use std::rc::Rc;

use nix::errno::Errno;
use nix::fcntl::{FcntlArg, fcntl};
use nix::libc;
use nix::sys::ptrace;
use nix::unistd::{Pid, Whence, lseek};
use syscalls::Sysno as S;

use crate::Error;
use crate::engine::sys::{self, CHANNEL_FD, ResumeMode, StopReason};
use crate::engine::{Call, CallResult, Engine, arch};

/// Cached information about one of a program's file descriptors.
#[derive(Clone, Debug)]
pub(crate) struct Descriptor {
    pub(crate) kind: DescriptorKind,
    pub(crate) inode: u64,
    /// Whether reads and writes never block.
    pub(crate) nonblocking: bool,
    /// The kernel's ID of an eventfd. All eventfds share one inode.
    pub(crate) eventfd_id: Option<u32>,
    /// The engine's duplicate of the descriptor, if the engine has fetched it.
    pub(crate) engine_copy: Option<Rc<OwnedFd>>,
    /// The number of writes to the descriptor, if it is a file.
    pub(crate) write_count: u32,
    /// Whether reads may bypass the engine. If the descriptor is not a file, writes may bypass it too.
    pub(crate) allows_direct: bool,
}

impl Descriptor {
    pub(crate) fn new(kind: DescriptorKind, inode: u64) -> Descriptor {
        Descriptor {
            kind,
            inode,
            nonblocking: true,
            eventfd_id: None,
            engine_copy: None,
            write_count: 0,
            allows_direct: false,
        }
    }
}

/// A process's cached descriptors by number, with a flag that is set on every mutable access.
#[derive(Debug, Default)]
pub(crate) struct Descriptors {
    entries: BTreeMap<i32, Descriptor>,
    has_changed: bool,
}

impl Descriptors {
    /// Returns whether any descriptor may have changed since the last call.
    pub(crate) fn take_changed(&mut self) -> bool {
        std::mem::take(&mut self.has_changed)
    }
}

impl Deref for Descriptors {
    type Target = BTreeMap<i32, Descriptor>;

    fn deref(&self) -> &Self::Target {
        &self.entries
    }
}

impl DerefMut for Descriptors {
    fn deref_mut(&mut self) -> &mut Self::Target {
        self.has_changed = true;
        &mut self.entries
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DescriptorKind {
    /// A regular file or a directory.
    File,
    /// `/dev/urandom` or `/dev/random`.
    Random,
    Socket,
    Pipe,
    /// The standard output pipe of a program that communicates over standard input and output, or an output pipe of an
    /// additional command.
    StdoutPipe,
    /// Any other descriptor, such as an eventfd, an epoll instance or `/dev/null`.
    Other,
}

impl Engine {
    /// Returns information about a descriptor, reading it from `/proc` on a cache miss. Fails with `EBADF` if the
    /// descriptor is not open.
    pub(crate) fn descriptor(&mut self, call: &Call, fd: i32) -> Result<Descriptor, Errno> {
        if let Some(cached) = self.process(call).descriptors.get(&fd) {
            return Ok(cached.clone());
        }
        let metadata = fs::metadata(call.fd_path(fd)).map_err(|_| Errno::EBADF)?;
        let (inode, device) = (metadata.ino(), metadata.rdev());
        let node = self.node(call);
        let is_output_pipe = || node.is_stdout_pipe(inode) || node.execs.is_output_pipe(inode);
        let file_type = metadata.file_type();
        let kind = match file_type {
            _ if file_type.is_file() || file_type.is_dir() => DescriptorKind::File,
            _ if file_type.is_socket() => DescriptorKind::Socket,
            _ if file_type.is_fifo() && is_output_pipe() => DescriptorKind::StdoutPipe,
            _ if file_type.is_fifo() => DescriptorKind::Pipe,
            _ if file_type.is_char_device() && (device == libc::makedev(1, 8) || device == libc::makedev(1, 9)) => {
                DescriptorKind::Random
            }
            _ => DescriptorKind::Other,
        };
        let can_block = matches!(kind, DescriptorKind::Socket | DescriptorKind::Pipe | DescriptorKind::Other);
        let fd_info = can_block.then(|| query_fd_info(call, fd, None)).transpose()?;
        let nonblocking = fd_info.as_ref().is_none_or(|fd_info| fd_info.flags & libc::O_NONBLOCK != 0);
        let eventfd_id = fd_info.and_then(|fd_info| fd_info.eventfd_id);
        let descriptor = Descriptor { nonblocking, eventfd_id, ..Descriptor::new(kind, inode) };
        self.process(call).descriptors.insert(fd, descriptor.clone());
        Ok(descriptor)
    }

    /// Returns the descriptor that a call names in its first argument, if the process has used it before.
    pub(crate) fn cached_descriptor(&self, call: &Call) -> Option<&Descriptor> {
        self.tasks[call.process].descriptors.get(&call.fd())
    }

    /// Returns the engine's copy of a descriptor, fetching it from the program on first use.
    pub(crate) fn copy_descriptor(&mut self, call: &Call, fd: i32) -> CallResult<Rc<OwnedFd>> {
        if let Some(copy) = self.descriptor(call, fd)?.engine_copy {
            return Ok(copy);
        }
        let copy = Rc::new(self.fetch_descriptor_copy(call, fd)?);
        if let Some(cached) = self.process(call).descriptors.get_mut(&fd) {
            cached.engine_copy = Some(copy.clone());
        }
        Ok(copy)
    }

    /// Counts a write to a file, and returns the engine's copy of its descriptor if there is one. A copy is made once
    /// the file is written often enough, because querying a copy is faster than reading `/proc`.
    pub(crate) fn copy_if_written_often(&mut self, call: &Call, fd: i32) -> CallResult<Option<Rc<OwnedFd>>> {
        const MIN_WRITES_FOR_COPY: u32 = 8;
        let mut descriptor = self.descriptor(call, fd)?;
        if let Some(descriptor) = self.process(call).descriptors.get_mut(&fd) {
            descriptor.write_count += 1;
        }
        if descriptor.engine_copy.is_none() && descriptor.write_count >= MIN_WRITES_FOR_COPY {
            descriptor.engine_copy = Some(self.copy_descriptor(call, fd)?);
        }
        Ok(descriptor.engine_copy)
    }

    fn fetch_descriptor_copy(&mut self, call: &Call, fd: i32) -> CallResult<OwnedFd> {
        self.exchange_descriptor(call, S::sendmsg, fd)?;
        self.descriptor_channel.receive()?.ok_or_else(|| Errno::EMFILE.into())
    }

    /// Passes a descriptor to the program, and returns the number that it has there.
    pub(crate) fn give_descriptor(&mut self, call: &Call, file: std::os::fd::BorrowedFd<'_>) -> CallResult<u64> {
        self.descriptor_channel.send(file)?;
        let fd_address = self.exchange_descriptor(call, S::recvmsg, -1)?;
        u64::try_from(call.memory().read_u32(fd_address)? as i32).map_err(|_| Errno::EMFILE.into())
    }

    /// Makes the program send or receive a message with one descriptor, and returns the address of its number.
    fn exchange_descriptor(&mut self, call: &Call, number: S, fd: i32) -> CallResult<u64> {
        // The scratch space holds a `msghdr`, its single `iovec`, one data byte and the `SCM_RIGHTS` control message.
        let scratch_address = arch::CLOCK_PAGE_ADDRESS + 256;
        let msghdr_words = [0, 0, scratch_address + 56, 1, scratch_address + 80, 24, 0];
        let iovec_words = [scratch_address + 72, 1, 0];
        let control_words = [20, (libc::SOL_SOCKET as u64) | (libc::SCM_RIGHTS as u64) << 32, fd as u64];
        let message: Vec<u8> =
            msghdr_words.iter().chain(&iovec_words).chain(&control_words).flat_map(|word| word.to_le_bytes()).collect();
        let address = self.node(call).clock.write_scratch(&message);
        debug_assert_eq!(address, scratch_address);
        let flags = (libc::MSG_DONTWAIT | libc::MSG_NOSIGNAL) as u64;
        self.run_syscall(call, number, &[CHANNEL_FD as u64, address, flags])?;
        Ok(scratch_address + 96)
    }

    /// Makes a thread that is stopped at system call entry execute another system call first, and returns that call's
    /// result. Afterward, the thread is stopped at the entry of its original call again.
    pub(crate) fn inject_syscall(&mut self, call: &Call, number: S, arguments: &[u64]) -> CallResult<i64> {
        let map_error = || Error::system("injecting a system call into a program");
        let set_registers = |registers| ptrace::setregs(call.tid, registers).map_err(map_error());
        let arguments = std::array::from_fn(|index| arguments.get(index).copied().unwrap_or(0));
        set_registers(call.replace_with(number, |args| *args = arguments))?;
        self.run_until_stop(call, ResumeMode::UntilSyscallExit, StopReason::SyscallExit)?;
        let result = ptrace::getregs(call.tid).map_err(map_error())?.rax as i64;
        set_registers(arch::repeat_syscall(&call.entry_registers))?;
        self.run_until_stop(call, ResumeMode::Continue, StopReason::Event(libc::PTRACE_EVENT_SECCOMP))?;
        set_registers(call.entry_registers)?;
        self.resend_postponed_signals(call);
        Ok(result)
    }

    fn run_until_stop(&mut self, call: &Call, resume_mode: ResumeMode, expected_stop: StopReason) -> CallResult<()> {
        loop {
            sys::resume(call.tid, resume_mode, 0).map_err(Error::system("injecting a system call into a program"))?;
            let (_, stop) = sys::wait(Some(call.tid)).map_err(Error::system("waiting for a program"))?;
            match stop {
                stop if stop == expected_stop => return Ok(()),
                // Defer the signal. It is sent again after the injected call.
                StopReason::Signal(_) => self.postpone_signal(call),
                _ => return Err(self.died_in_call_error()),
            }
        }
    }
}

/// The kernel's state for an open descriptor.
pub(crate) struct FdInfo {
    pub(crate) flags: i32,
    pub(crate) position: u64,
    pub(crate) eventfd_id: Option<u32>,
}

/// Returns the flags and file offset of a descriptor. Uses `copy` if there is one, which avoids reading `/proc`.
pub(crate) fn query_fd_info(call: &Call, fd: i32, copy: Option<&OwnedFd>) -> Result<FdInfo, Errno> {
    if let Some(copy) = copy {
        let position = lseek(copy, 0, Whence::SeekCur).map_or(0, |position| position as u64);
        return Ok(FdInfo { flags: fcntl(copy, FcntlArg::F_GETFL)?, position, eventfd_id: None });
    }
    read_fdinfo(call.tid, fd)
}

/// Reads `/proc/<tid>/fdinfo/<fd>`.
pub(crate) fn read_fdinfo(tid: Pid, fd: i32) -> Result<FdInfo, Errno> {
    let text = fs::read_to_string(format!("/proc/{tid}/fdinfo/{fd}")).map_err(|_| Errno::EBADF)?;
    let field = |name| text.lines().find_map(|line| line.strip_prefix(name)).unwrap_or_default().trim();
    let flags = i32::from_str_radix(field("flags:"), 8).unwrap_or_default();
    Ok(FdInfo {
        flags,
        position: field("pos:").parse().unwrap_or_default(),
        eventfd_id: field("eventfd-id:").parse().ok(),
    })
}

/// Lists the open descriptors of a thread, each with the target of its link in `/proc`.
pub(crate) fn descriptor_targets(tid: Pid) -> impl Iterator<Item = (i32, PathBuf)> {
    let entries = fs::read_dir(format!("/proc/{tid}/fd")).into_iter().flatten().flatten();
    entries.filter_map(|entry| Some((entry.file_name().to_str()?.parse().ok()?, fs::read_link(entry.path()).ok()?)))
}

/// Lists the open descriptors of a thread whose link in `/proc` has this target.
pub(crate) fn find_descriptors(tid: Pid, target: &str) -> impl Iterator<Item = i32> {
    descriptor_targets(tid).filter(move |(_, path)| path.as_os_str() == target).map(|(fd, _)| fd)
}
