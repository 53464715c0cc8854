//! Handles `sendfile`, `splice` and `copy_file_range`, which copy data between descriptors inside the kernel.

use std::fs;

use nix::errno::Errno;
use nix::libc;
use nix::poll::PollFlags;
use syscalls::Sysno as S;

use crate::engine::descriptors::query_fd_info;
use crate::engine::poll::is_ready;
use crate::engine::{Action, Call, CallResult, Descriptor, DescriptorKind, Engine, ExitAction, Wait};

/// The arguments of a copy call. Each offset is passed as an address, and 0 means that the descriptor's own file offset
/// is used.
struct CopyArgs {
    fd_in: i32,
    off_in: u64,
    fd_out: i32,
    off_out: u64,
    len: u64,
}

impl Engine {
    pub(crate) fn handle_copy(&mut self, call: &Call) -> CallResult {
        let [arg0, arg1, arg2, arg3, arg4, _] = call.args;
        let copy_args = match call.number {
            S::sendfile => CopyArgs { fd_in: arg1 as i32, off_in: arg2, fd_out: arg0 as i32, off_out: 0, len: arg3 },
            S::tee => CopyArgs { fd_in: arg0 as i32, off_in: 0, fd_out: arg1 as i32, off_out: 0, len: arg2 },
            _ => CopyArgs { fd_in: arg0 as i32, off_in: arg1, fd_out: arg2 as i32, off_out: arg3, len: arg4 },
        };
        let source = self.descriptor(call, copy_args.fd_in)?;
        let target = self.descriptor(call, copy_args.fd_out)?;
        if source.kind == DescriptorKind::Random {
            // The data would come from the host's random number generator.
            return Err(Errno::EINVAL.into());
        }
        if target.kind == DescriptorKind::File && self.node(call).captured_inode == Some(target.inode) {
            // The engine would not see the data. Programs fall back to `read` and `write`.
            return Err(Errno::EINVAL.into());
        }
        let mut call = *call;
        if matches!(call.number, S::splice | S::tee) {
            let flags_index = if call.number == S::splice { 5 } else { 3 };
            let is_blocking = call.args[flags_index] & u64::from(libc::SPLICE_F_NONBLOCK) == 0;
            if is_blocking && source.kind != DescriptorKind::File && !source.nonblocking {
                let watched_fds = vec![self.watch_fd(&call, copy_args.fd_in, PollFlags::POLLIN)?];
                if !is_ready(&watched_fds) {
                    return Ok(Action::Wait(Wait::FdReady(watched_fds), None));
                }
            }
            call.entry_registers = call.with_args(|args| args[flags_index] |= u64::from(libc::SPLICE_F_NONBLOCK));
            if !is_blocking {
                return Ok(Action::PassToKernel);
            }
        }
        match target.kind {
            DescriptorKind::File => {
                let max_bytes = copy_args.len.min(max_available_bytes(&call, &copy_args, &source)?);
                let offset =
                    if copy_args.off_out == 0 { None } else { Some(call.memory().read_u64(copy_args.off_out)?) };
                let write = self.prepare_write(&call, copy_args.fd_out, target.inode, offset, max_bytes, 0)?;
                Ok(write.map_or(Action::PassToKernel, |write| self.pass_write(&call, write)))
            }
            DescriptorKind::StdoutPipe => self.write_when_ready(&call, copy_args.fd_out),
            _ if target.nonblocking => Ok(Action::PassToKernel),
            _ => self.write_when_ready(&call, copy_args.fd_out),
        }
    }
}

impl Engine {
    /// Handles `vmsplice` as `writev` or `readv`. A program cannot tell whether the pages were moved or copied.
    pub(crate) fn handle_vmsplice(&mut self, call: &Call) -> CallResult {
        if !matches!(self.descriptor(call, call.fd())?.kind, DescriptorKind::Pipe | DescriptorKind::StdoutPipe) {
            return Err(Errno::EBADF.into());
        }
        let is_write = query_fd_info(call, call.fd(), None)?.flags & libc::O_ACCMODE == libc::O_WRONLY;
        let (number, events) = if is_write { (S::writev, PollFlags::POLLOUT) } else { (S::readv, PollFlags::POLLIN) };
        if call.args[3] & u64::from(libc::SPLICE_F_NONBLOCK) != 0
            && !is_ready(&[self.watch_fd(call, call.fd(), events)?])
        {
            return Err(Errno::EAGAIN.into());
        }
        let vectored_call = Call { number, entry_registers: call.replace_with(number, |_| ()), ..*call };
        Ok(match self.handle_transfer(&vectored_call)? {
            Action::PassToKernel => Action::PassToKernelThen(vectored_call.entry_registers, ExitAction::Restore),
            action => action,
        })
    }
}

/// Returns an upper bound on the number of bytes that the source can supply.
fn max_available_bytes(call: &Call, copy_args: &CopyArgs, source: &Descriptor) -> CallResult<u64> {
    if source.kind != DescriptorKind::File {
        // This is the largest capacity that a pipe can be given.
        return Ok(1 << 20);
    }
    let path = call.fd_path(copy_args.fd_in);
    let length = fs::metadata(path).map_err(|_| Errno::EBADF)?.len();
    let offset = match copy_args.off_in {
        0 => query_fd_info(call, copy_args.fd_in, source.engine_copy.as_deref())?.position,
        address => call.memory().read_u64(address)?,
    };
    Ok(length.saturating_sub(offset))
}
