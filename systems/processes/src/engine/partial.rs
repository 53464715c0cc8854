//! Blocking transfers that take several steps, because the kernel must never block.
//!
//! Between two steps, the thread is at its original call with its original arguments, and only [`Partial`] records the progress. A signal
//! handler, a timeout or an error ends the call with the number of bytes transferred so far, as on Linux. So a thread never has more than
//! one transfer in progress, even if a signal handler starts another.

use std::os::fd::OwnedFd;
use std::rc::Rc;

use nix::errno::Errno;
use nix::poll::PollFlags;
use syscalls::Sysno as S;

use crate::engine::Engine;
use crate::engine::calls::{Action, Call, Fault};
use crate::engine::poll::is_ready;
use crate::engine::processor::{self, Registers};
use crate::engine::tasks::{After, Wait, Watched};
use crate::engine::transfer::{fails_at_once, parts, set_nonblocking};

/// The progress of a transfer.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Partial {
    /// The number of bytes transferred so far, never zero.
    pub(crate) done: usize,
    /// Takes the next step, given `done`.
    pub(crate) resume: fn(&mut Engine, &Call, usize) -> Result<Action, Fault>,
}

impl Engine {
    /// Takes the next step of the caller's transfer, if one is in progress.
    pub(crate) fn resume_transfer(&mut self, call: &Call) -> Result<Option<Action>, Fault> {
        let Some(Partial { done, resume }) = self.thread(call.thread).partial.take() else { return Ok(None) };
        match resume(self, call, done) {
            Err(Fault::Answer(_)) => Ok(Some(Action::Answer(done as i64))),
            action => action.map(Some),
        }
    }

    /// Lets the kernel write as much as fits. [`Engine::wrote`] continues with the rest.
    pub(crate) fn write_when_ready(&mut self, call: &Call) -> Result<Action, Fault> {
        self.write_when_ready_to(call, call.int(0))
    }

    /// Like [`Engine::write_when_ready`], for a call that writes to the descriptor `number`.
    pub(crate) fn write_when_ready_to(&mut self, call: &Call, number: i32) -> Result<Action, Fault> {
        self.write_step(call, number, call.entry)
    }

    /// Executes the call in `registers` without blocking, once the descriptor is writable.
    fn write_step(&mut self, call: &Call, number: i32, registers: Registers) -> Result<Action, Fault> {
        let copy = self.copy(call, number)?;
        let watched = vec![Watched { copy: copy.clone(), events: PollFlags::POLLOUT }];
        if !is_ready(&watched) && !fails_at_once(call, &self.descriptor(call, number)?, &watched[0]) {
            return Ok(Action::Wait(Wait::Ready(Rc::new(watched)), self.time_limit(call, true)));
        }
        set_nonblocking(&copy, true)?;
        Ok(Action::Then(registers, After::Blocking { copy }))
    }

    fn resume_write(&mut self, call: &Call, done: usize) -> Result<Action, Fault> {
        let Some(rest) = rest(call, done as u64)? else { return Ok(Action::Answer(done as i64)) };
        let action = self.write_step(call, call.int(0), rest)?;
        self.thread(call.thread).partial = Some(Partial { done, resume: Engine::resume_write });
        Ok(action)
    }

    /// Handles the result of one step. The program gets its result when everything is written.
    pub(crate) fn wrote(&mut self, call: &Call, copy: &Rc<OwnedFd>, result: i64) -> Result<Registers, Fault> {
        let before = self.thread(call.thread).partial.take().map_or(0, |partial| partial.done);
        set_nonblocking(copy, false)?;
        let done = before + usize::try_from(result).unwrap_or_default();
        let continues =
            result == -(Errno::EAGAIN as i64) || result > 0 && matches!(rest(call, done as u64), Ok(Some(_)));
        if !continues {
            return Ok(processor::ended(&call.entry, if done > 0 { done as i64 } else { result }));
        }
        self.thread(call.thread).partial = (done > 0).then_some(Partial { done, resume: Engine::resume_write });
        Ok(processor::again(&call.entry))
    }
}

/// Returns the call that continues `call` after `done` bytes, or `None` if `call` is complete.
fn rest(call: &Call, done: u64) -> Result<Option<Registers>, Errno> {
    let [descriptor, address, count, fourth, ..] = call.args;
    let (number, parts, flags) = match call.number {
        S::write => (S::write, vec![(address, count)], 0),
        S::writev | S::pwritev2 => (S::write, parts(call.memory(), address, count)?, 0),
        S::sendto => (S::sendto, vec![(address, count)], fourth),
        S::sendmsg => {
            let [iov, iovlen] = [16, 24].map(|field| call.memory().word(address + field));
            (S::sendto, parts(call.memory(), iov?, iovlen?)?, count)
        }
        // The kernel advances the file offset itself.
        S::sendfile => return Ok((done < fourth).then(|| call.with(|args| args[3] = fourth - done))),
        // The other calls may write less than requested.
        _ => return Ok(None),
    };
    let mut skipped = done;
    for (start, length) in parts {
        if skipped < length {
            let args = [descriptor, start + skipped, length - skipped, flags, 0, 0];
            return Ok(Some(call.as_another(number, |old| *old = args)));
        }
        skipped -= length;
    }
    Ok(None)
}
