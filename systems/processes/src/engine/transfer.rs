//! Handles reads and writes. A thread that would block in the kernel is suspended by the engine instead.

use std::os::fd::AsFd;

use nix::errno::Errno;
use nix::fcntl::{FcntlArg, OFlag, fcntl};
use nix::libc;
use nix::poll::PollFlags;
use nix::sys::socket::{getsockopt, sockopt};
use syscalls::Sysno as S;

use crate::engine::files::inotify::{is_inotify_fd, rewrite_inotify_cookies};
use crate::engine::poll::is_ready;
use crate::engine::{Action, Call, CallResult, Descriptor, DescriptorKind, Engine, Memory, WatchedFd};

/// The simulated cost of a write to standard output, in clock reads (20 µs). This makes time advance for a program that
/// prints in a loop.
pub(crate) const STDOUT_WRITE_COST: u64 = 640;

/// The `preadv2` flag that restricts a read to data in the page cache.
const RWF_NOWAIT: u64 = 8;

impl Engine {
    pub(crate) fn handle_transfer(&mut self, call: &Call) -> CallResult {
        if let Some(action) = self.resume_transfer(call)? {
            return Ok(action);
        }
        if let Some(action) = self.handle_socket_transfer(call)? {
            return Ok(action);
        }
        let action = match call.number {
            S::read | S::readv | S::preadv2 => self.handle_read(call),
            S::write | S::writev | S::pwrite64 | S::pwritev | S::pwritev2 => self.handle_write(call),
            S::copy_file_range | S::sendfile | S::splice | S::tee => self.handle_copy(call),
            _ => self.handle_vmsplice(call),
        }?;
        if matches!(action, Action::PassToKernel) && self.is_long_interruptible_call(call) {
            self.thread(call.thread).in_long_call = true;
        }
        Ok(action)
    }

    /// Returns whether a signal could interrupt this call midway, and the call may take long enough to trigger the
    /// watchdog.
    fn is_long_interruptible_call(&mut self, call: &Call) -> bool {
        const LARGE_TRANSFER_BYTES: u64 = 1 << 20;
        match call.number {
            S::sendfile => call.args[3] >= LARGE_TRANSFER_BYTES,
            S::copy_file_range | S::splice => call.args[4] >= LARGE_TRANSFER_BYTES,
            // For example, a read of `/dev/zero`.
            S::read if call.args[2] >= LARGE_TRANSFER_BYTES => {
                self.descriptor(call, call.fd()).is_ok_and(|descriptor| descriptor.kind == DescriptorKind::Other)
            }
            _ => false,
        }
    }

    fn handle_read(&mut self, call: &Call) -> CallResult {
        let Descriptor { kind, nonblocking, .. } = self.descriptor(call, call.fd())?;
        if kind == DescriptorKind::Other
            && let Some((process, owner_fd, file)) = self.find_event_file(call, call.fd())
        {
            if let Some(mask) = file.signal_mask {
                return self.read_signalfd(call, mask);
            }
            if self.take_timerfd_cancellation(process, owner_fd) {
                return Err(Errno::ECANCELED.into());
            }
        }
        match kind {
            DescriptorKind::Random if call.number == S::read => self.read_random(call, call.args[1], call.args[2]),
            DescriptorKind::Random => Err(self.nondeterminism_error(call, "readv of /dev/urandom")),
            // The state of the host's page cache must not be visible to the program.
            DescriptorKind::File if call.number == S::preadv2 => Ok(call.pass_with_args(|args| args[5] &= !RWF_NOWAIT)),
            DescriptorKind::Other if call.number == S::read && is_inotify_fd(call, call.fd()) => {
                let action = if nonblocking { Action::PassToKernel } else { self.wait_for_input(call)? };
                Ok(if let Action::PassToKernel = action { call.pass_then(rewrite_inotify_cookies) } else { action })
            }
            _ if nonblocking => Ok(Action::PassToKernel),
            _ => self.wait_for_input(call),
        }
    }

    pub(crate) fn wait_for_input(&mut self, call: &Call) -> CallResult {
        let watched_fds = vec![self.watch_fd(call, call.fd(), PollFlags::POLLIN)?];
        if is_ready(&watched_fds) {
            return Ok(self.approve_ready(call, watched_fds));
        }
        let descriptor = self.descriptor(call, call.fd())?;
        if returns_immediately(call, &descriptor, &watched_fds[0]) {
            return Ok(Action::PassToKernel);
        }
        Ok(self.wait_until_ready(call, watched_fds, false))
    }

    fn handle_write(&mut self, call: &Call) -> CallResult {
        let Descriptor { kind, nonblocking, inode, .. } = self.descriptor(call, call.fd())?;
        match kind {
            DescriptorKind::StdoutPipe if self.node(call).is_stdout_pipe(inode) => self.write_stdout(call),
            DescriptorKind::StdoutPipe => self.write_exec_output(call, inode),
            DescriptorKind::File if self.node(call).captured_inode == Some(inode) => self.capture_write(call),
            DescriptorKind::File => self.handle_file_write(call, inode),
            _ if nonblocking => Ok(Action::PassToKernel),
            _ => self.write_when_ready(call, call.fd()),
        }
    }

    /// Handles a write to standard output by copying the bytes from the program's memory. A full pipe would block the
    /// program in the kernel.
    fn write_stdout(&mut self, call: &Call) -> CallResult {
        let bytes = self.read_written_bytes(call)?;
        let count = bytes.len();
        let node = self.node(call);
        node.clock.charge_reads(STDOUT_WRITE_COST);
        node.stdio_pipes
            .as_mut()
            .expect("this descriptor exists only if standard I/O is connected")
            .pending_output
            .extend(bytes);
        Ok(Action::Return(count as i64))
    }

    /// Copies the data of a write from the program's memory, and counts it against the output limits.
    pub(crate) fn read_written_bytes(&mut self, call: &Call) -> CallResult<Vec<u8>> {
        let iovecs = write_buffers(call)?;
        self.enforce_burst_limit(call, iovecs.iter().fold(0, |sum, iovec| iovec.1.saturating_add(sum)))?;
        let mut bytes = Vec::new();
        for (start, length) in iovecs {
            bytes.extend(call.memory().read_bytes(start, length as usize)?);
        }
        self.count_written_by_call(call, bytes.len() as u64)?;
        Ok(bytes)
    }
}

/// Returns the address and length of each buffer of a call in the `write` family.
pub(crate) fn write_buffers(call: &Call) -> Result<Vec<(u64, u64)>, Errno> {
    let [_, address, count, ..] = call.args;
    let is_single_buffer = matches!(call.number, S::write | S::pwrite64);
    if is_single_buffer { Ok(vec![(address, count)]) } else { read_iovecs(call.memory(), address, count) }
}

/// Returns whether the kernel completes a call without blocking even though its descriptor is not ready. This happens
/// if the call is empty or invalid.
pub(crate) fn returns_immediately(call: &Call, descriptor: &Descriptor, watched_fd: &WatchedFd) -> bool {
    let is_read = watched_fd.events == PollFlags::POLLIN;
    let is_accept = matches!(call.number, S::accept | S::accept4);
    match (call.number, descriptor.kind) {
        (S::read, _)
        | (S::write, DescriptorKind::Pipe)
        | (S::readv | S::writev, DescriptorKind::Pipe | DescriptorKind::Socket)
            if call.args[2] == 0 =>
        {
            true
        }
        (S::pread64 | S::pwrite64 | S::pwritev, _) => true,
        // `accept` needs a listening socket, and all other calls need a connected socket.
        (_, DescriptorKind::Socket) => {
            getsockopt(&watched_fd.fd_copy, sockopt::AcceptConn).is_ok_and(|is_listening| is_listening != is_accept)
        }
        (S::read, DescriptorKind::Other) if descriptor.eventfd_id.is_some() && call.args[2] < 8 => true,
        _ => {
            let wrong_mode = if is_read { libc::O_WRONLY } else { libc::O_RDONLY };
            fcntl(&watched_fd.fd_copy, FcntlArg::F_GETFL).is_ok_and(|flags| flags & libc::O_ACCMODE == wrong_mode)
        }
    }
}

/// Reads an `iovec` array, and returns the address and length of each buffer.
pub(crate) fn read_iovecs(memory: Memory, iov: u64, iovcnt: u64) -> Result<Vec<(u64, u64)>, Errno> {
    let bytes = memory.read_bytes(iov, iovcnt.min(1024) as usize * 16)?;
    let parse_u64 = |bytes: &[u8]| u64::from_le_bytes(bytes.try_into().expect("8 bytes"));
    Ok(bytes.as_chunks::<16>().0.iter().map(|iovec| (parse_u64(&iovec[..8]), parse_u64(&iovec[8..]))).collect())
}

pub(crate) fn set_nonblocking(fd: &impl AsFd, nonblocking: bool) -> Result<(), Errno> {
    let mut flags = OFlag::from_bits_retain(fcntl(fd, FcntlArg::F_GETFL)?);
    flags.set(OFlag::O_NONBLOCK, nonblocking);
    fcntl(fd, FcntlArg::F_SETFL(flags)).map(drop)
}
