//! Blocking transfers that take several steps, because the kernel must never block.
//!
//! Between two steps, the thread is at its original call with its original arguments, and only [`PartialTransfer`]
//! records the
//! progress. A signal handler, a timeout or an error ends the call with the number of bytes transferred so far, as on
//! Linux. So a thread never has more than one transfer in progress, even if a signal handler starts another.

use std::os::fd::OwnedFd;
use std::rc::Rc;

use nix::errno::Errno;
use nix::poll::PollFlags;
use syscalls::Sysno as S;

use crate::engine::poll::is_ready;
use crate::engine::transfer::{read_iovecs, returns_immediately, set_nonblocking};
use crate::engine::{Action, Call, CallError, CallResult, Engine, ExitAction, Registers, WatchedFd, arch};

/// The progress of a transfer.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PartialTransfer {
    /// The number of bytes transferred so far, never zero.
    pub(crate) bytes_transferred: usize,
    /// Performs the next step. The last argument is the number of bytes transferred so far.
    pub(crate) resume: fn(&mut Engine, &Call, usize) -> CallResult,
}

impl Engine {
    /// Takes the next step of the caller's transfer, if one is in progress.
    pub(crate) fn resume_transfer(&mut self, call: &Call) -> CallResult<Option<Action>> {
        let Some(PartialTransfer { bytes_transferred: done, resume }) =
            self.thread(call.thread).partial_transfer.take()
        else {
            return Ok(None);
        };
        match resume(self, call, done) {
            Err(CallError::Errno(_)) => Ok(Some(Action::Return(done as i64))),
            action => action.map(Some),
        }
    }

    /// Lets the kernel write as much as fits. [`Engine::finish_write_step`] continues with the rest.
    pub(crate) fn write_when_ready(&mut self, call: &Call, fd: i32) -> CallResult {
        self.write_step(call, fd, call.entry_registers)
    }

    /// Executes the call in `registers` without blocking, once the descriptor is writable.
    fn write_step(&mut self, call: &Call, fd: i32, registers: Registers) -> CallResult {
        let fd_copy = self.copy_descriptor(call, fd)?;
        let watched_fds = vec![WatchedFd { fd_copy: fd_copy.clone(), events: PollFlags::POLLOUT }];
        if !is_ready(&watched_fds) && !returns_immediately(call, &self.descriptor(call, fd)?, &watched_fds[0]) {
            return Ok(self.wait_until_ready(call, watched_fds, true));
        }
        set_nonblocking(&fd_copy, true)?;
        Ok(Action::PassToKernelThen(registers, ExitAction::BlockingWrite { fd_copy }))
    }

    fn resume_write(&mut self, call: &Call, bytes_transferred: usize) -> CallResult {
        let Some(remaining_call) = continuation_call(call, bytes_transferred as u64)? else {
            return Ok(Action::Return(bytes_transferred as i64));
        };
        let action = self.write_step(call, call.fd(), remaining_call)?;
        self.thread(call.thread).partial_transfer =
            Some(PartialTransfer { bytes_transferred, resume: Engine::resume_write });
        Ok(action)
    }

    /// Handles the result of one step. The program gets its result when everything is written.
    pub(crate) fn finish_write_step(
        &mut self,
        call: &Call,
        fd_copy: &Rc<OwnedFd>,
        result: i64,
    ) -> CallResult<Registers> {
        let previous_bytes =
            self.thread(call.thread).partial_transfer.take().map_or(0, |partial| partial.bytes_transferred);
        set_nonblocking(fd_copy, false)?;
        let bytes_transferred = previous_bytes + usize::try_from(result).unwrap_or_default();
        let should_continue = result == -(Errno::EAGAIN as i64)
            || result > 0 && matches!(continuation_call(call, bytes_transferred as u64), Ok(Some(_)));
        if !should_continue {
            return Ok(arch::finish_syscall(
                &call.entry_registers,
                if bytes_transferred > 0 { bytes_transferred as i64 } else { result },
            ));
        }
        self.thread(call.thread).partial_transfer =
            (bytes_transferred > 0).then_some(PartialTransfer { bytes_transferred, resume: Engine::resume_write });
        Ok(arch::repeat_syscall(&call.entry_registers))
    }
}

/// Returns the call that continues `call` after `bytes_transferred` bytes, or `None` if `call` is complete.
fn continuation_call(call: &Call, bytes_transferred: u64) -> Result<Option<Registers>, Errno> {
    let [fd, address, count, arg3, ..] = call.args;
    let (number, buffers, flags) = match call.number {
        S::write => (S::write, vec![(address, count)], 0),
        S::writev | S::pwritev2 => (S::write, read_iovecs(call.memory(), address, count)?, 0),
        S::sendto => (S::sendto, vec![(address, count)], arg3),
        S::sendmsg => {
            let [iov, iovlen] = call.memory().read_words(address + 16)?;
            (S::sendto, read_iovecs(call.memory(), iov, iovlen)?, count)
        }
        // The kernel advances the file offset itself.
        S::sendfile => {
            return Ok(
                (bytes_transferred < arg3).then(|| call.with_args(|arguments| arguments[3] = arg3 - bytes_transferred))
            );
        }
        // The other calls may write less than requested.
        _ => return Ok(None),
    };
    let mut bytes_to_skip = bytes_transferred;
    for (start, length) in buffers {
        if bytes_to_skip < length {
            let retry_arguments = [fd, start + bytes_to_skip, length - bytes_to_skip, flags, 0, 0];
            return Ok(Some(call.replace_with(number, |old_args| *old_args = retry_arguments)));
        }
        bytes_to_skip -= length;
    }
    Ok(None)
}
