//! What happens to each system call of a program: the kernel does it, the engine answers it, or the run ends with its name.

use std::time::Duration;

use nix::errno::Errno;
use nix::libc;
use nix::unistd::Pid;
use syscalls::Sysno as S;

use crate::engine::Engine;
use crate::engine::memory::Memory;
use crate::engine::processor::{self, Registers};
use crate::engine::tasks::{ExitAction, ProcessId, ThreadId, Wait};
use crate::error::Error;
use crate::program::NodeId;

/// A system call at whose entry a thread stands.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Call {
    pub(crate) thread: ThreadId,
    pub(crate) process: ProcessId,
    pub(crate) node: NodeId,
    pub(crate) tid: Pid,
    pub(crate) number: S,
    pub(crate) args: [u64; 6],
    pub(crate) entry: Registers,
}

impl Call {
    pub(crate) fn memory(&self) -> Memory {
        Memory(self.tid)
    }

    /// An argument that is a descriptor, or another number of 32 bits with a sign.
    pub(crate) fn int_arg(&self, index: usize) -> i32 {
        self.args[index] as i32
    }

    /// The same call with other arguments.
    pub(crate) fn with_args(&self, change: impl FnOnce(&mut [u64; 6])) -> Registers {
        self.replace_with(self.number, change)
    }

    /// Another call in its place.
    pub(crate) fn replace_with(&self, number: S, change: impl FnOnce(&mut [u64; 6])) -> Registers {
        let mut args = self.args;
        change(&mut args);
        processor::replace_syscall(&self.entry, number.id() as u64, args)
    }
}

/// What becomes of a system call.
#[derive(Debug)]
pub(crate) enum Action {
    /// The kernel does it.
    Kernel,
    /// The kernel does it, or what these registers say, and the engine sees to the result.
    KernelThen(Registers, ExitAction),
    /// It answers this.
    Return(i64),
    /// The same, and others may run first.
    Yield,
    /// The thread waits, until the deadline at most.
    Wait(Wait, Option<Duration>),
}

/// Why a handler has no action.
#[derive(Debug)]
pub(crate) enum CallError {
    /// The program gets this error.
    Errno(Errno),
    /// The run ends.
    Fatal(Error),
}

impl From<Errno> for CallError {
    fn from(error: Errno) -> CallError {
        CallError::Errno(error)
    }
}

impl From<Error> for CallError {
    fn from(error: Error) -> CallError {
        CallError::Fatal(error)
    }
}

impl Engine {
    /// What becomes of this call, by the table in [`crate::engine::routes`].
    pub(crate) fn dispatch_call(&mut self, call: &Call) -> Result<Action, CallError> {
        match self.routes.get(call.number.id() as usize).copied().flatten() {
            Some(handler) => handler(self, call),
            None => Err(self.handle_unknown(call)),
        }
    }

    /// The run ends with the name of what the program did.
    pub(crate) fn nondeterminism_error(&self, call: &Call, operation: &str) -> CallError {
        let (node, program) = self.node_and_program_names(call.process);
        CallError::Fatal(Error::NotRepeatable { node, program, call: operation.to_owned() })
    }

    /// What becomes of a call that is in no list. Libraries have another way for new ones, which old kernels lack too.
    fn handle_unknown(&self, call: &Call) -> CallError {
        const FIRST_RECENT_SYSCALL: i32 = 424;
        if call.number.id() >= FIRST_RECENT_SYSCALL {
            return Errno::ENOSYS.into();
        }
        self.nondeterminism_error(call, call.number.name())
    }

    /// What needs nothing but the machine.
    pub(crate) fn handle_machine(&mut self, call: &Call) -> Result<Action, CallError> {
        match call.number {
            S::getrandom => self.handle_getrandom(call),
            S::sysinfo => self.handle_sysinfo(call),
            // They leave their mutexes behind.
            S::exit => {
                self.release_robust_mutexes(call.thread);
                Ok(Action::Kernel)
            }
            S::exit_group => {
                self.release_all_robust_mutexes(call.process);
                Ok(Action::Kernel)
            }
            S::getcpu => {
                for address in call.args[..2].iter().filter(|&&address| address != 0) {
                    call.memory().write(*address, &[0; 4])?;
                }
                Ok(Action::Return(0))
            }
            // What containers and old kernels refuse too, so that every program has another way.
            _ => Err(Errno::ENOSYS.into()),
        }
    }

    fn handle_getrandom(&mut self, call: &Call) -> Result<Action, CallError> {
        let count = call.args[1].min(1 << 20) as usize;
        let bytes = crate::engine::random::bytes(&mut self.node(call).rng, count);
        call.memory().write(call.args[0], &bytes)?;
        Ok(Action::Return(count as i64))
    }

    /// The same machine for everyone: 8 GiB, half of them free.
    fn handle_sysinfo(&mut self, call: &Call) -> Result<Action, CallError> {
        let uptime = self.node(call).clock.read(libc::CLOCK_BOOTTIME).as_secs();
        let mut words = [0; 14];
        (words[0], words[4], words[5], words[13]) = (uptime, 8 << 30, 4 << 30, 1);
        call.memory().write_words(call.args[0], &words)?;
        Ok(Action::Return(0))
    }
}

/// Calls that the kernel does, and of which the engine only has to know.
#[expect(clippy::unnecessary_wraps, reason = "every system call handler returns a Result")]
pub(crate) fn pass_through(_: &mut Engine, _: &Call) -> Result<Action, CallError> {
    Ok(Action::Kernel)
}

/// Calls of the administrator, and into other processes.
pub(crate) fn fail_with_eperm(_: &mut Engine, _: &Call) -> Result<Action, CallError> {
    Err(Errno::EPERM.into())
}

/// Calls that kernels can be built without.
pub(crate) fn fail_with_enosys(_: &mut Engine, _: &Call) -> Result<Action, CallError> {
    Err(Errno::ENOSYS.into())
}
