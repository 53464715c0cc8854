//! System call dispatch. Each call is passed to the kernel, emulated by the engine, or rejected with an error that ends
//! the run.

use std::path::PathBuf;
use std::time::Duration;

use nix::errno::Errno;
use nix::libc;
use nix::unistd::Pid;
use syscalls::Sysno as S;

use crate::engine::random::random_bytes;
use crate::engine::tasks::ExitCallback;
use crate::engine::{Engine, ExitAction, Memory, ProcessId, Registers, ThreadId, Wait, arch};
use crate::{Error, NodeId};

/// A system call that a thread is stopped at the entry of.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Call {
    /// The engine's ID for the calling thread.
    pub(crate) thread: ThreadId,
    pub(crate) process: ProcessId,
    pub(crate) node: NodeId,
    /// The host kernel's ID for the calling thread.
    pub(crate) tid: Pid,
    /// The system call number.
    pub(crate) number: S,
    pub(crate) args: [u64; 6],
    /// The thread's registers at system call entry.
    pub(crate) entry_registers: Registers,
}

impl Call {
    pub(crate) fn memory(&self) -> Memory {
        Memory(self.tid)
    }

    /// Returns the argument at the given index as a signed 32-bit integer, such as a file descriptor.
    pub(crate) fn int_arg(&self, index: usize) -> i32 {
        self.args[index] as i32
    }

    /// Returns the first argument, for a call that operates on a descriptor.
    pub(crate) fn fd(&self) -> i32 {
        self.int_arg(0)
    }

    /// Returns the link in `/proc` through which the engine reaches the caller's descriptor `fd`.
    pub(crate) fn fd_path(&self, fd: i32) -> PathBuf {
        format!("/proc/{}/fd/{fd}", self.tid).into()
    }

    /// Returns registers for the same system call with modified arguments.
    pub(crate) fn with_args(&self, modify_args: impl FnOnce(&mut [u64; 6])) -> Registers {
        self.replace_with(self.number, modify_args)
    }

    /// Returns registers that replace this call with the system call `number` and modified arguments.
    pub(crate) fn replace_with(&self, number: S, modify_args: impl FnOnce(&mut [u64; 6])) -> Registers {
        let mut args = self.args;
        modify_args(&mut args);
        arch::replace_syscall(&self.entry_registers, number.id() as u64, args)
    }

    /// Lets the kernel execute the call with modified arguments. The program still sees its own arguments afterward.
    pub(crate) fn pass_with_args(&self, modify_args: impl FnOnce(&mut [u64; 6])) -> Action {
        Action::PassToKernelThen(self.with_args(modify_args), ExitAction::Restore)
    }

    /// Lets the kernel execute the call unchanged. `callback` then returns the result that the program sees.
    pub(crate) fn pass_then(&self, callback: ExitCallback) -> Action {
        Action::with_callback(self.entry_registers, callback)
    }
}

/// A handler's decision on how to complete a system call.
#[derive(Debug)]
pub(crate) enum Action {
    /// The kernel executes the call unchanged.
    PassToKernel,
    /// The kernel executes the call in these registers, and the engine post-processes the result.
    PassToKernelThen(Registers, ExitAction),
    /// The engine emulates the call and returns this value.
    Return(i64),
    /// The engine emulates the call and lets other threads run first.
    Yield,
    /// The thread blocks until it is woken or the optional deadline passes.
    Wait(Wait, Option<Duration>),
}

impl Action {
    /// Lets the kernel execute the call in `registers`. `callback` then returns the result that the program sees.
    pub(crate) fn with_callback(registers: Registers, callback: ExitCallback) -> Action {
        Action::PassToKernelThen(registers, ExitAction::Callback(callback))
    }
}

/// The result of a system call handler, or of one of its steps.
pub(crate) type CallResult<T = Action> = Result<T, CallError>;

/// An error returned by a system call handler.
#[derive(Debug)]
pub(crate) enum CallError {
    /// The system call fails with this error number.
    Errno(Errno),
    /// The run ends with this error.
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
    /// Dispatches the call to its handler in [`crate::engine::dispatch`].
    pub(crate) fn dispatch_call(&mut self, call: &Call) -> CallResult {
        match self.handlers.get(call.number.id() as usize).copied().flatten() {
            Some(handler) => handler(self, call),
            None => Err(self.handle_unknown(call)),
        }
    }

    /// Returns an error that ends the run because the program performed the named nondeterministic operation.
    pub(crate) fn nondeterminism_error(&self, call: &Call, operation: &str) -> CallError {
        let (node, program) = self.node_and_program_names(call.process);
        CallError::Fatal(Error::NotRepeatable { node, program, call: operation.to_owned() })
    }

    /// Handles a call that has no route. Recent calls fail with `ENOSYS`, because libraries have fallbacks for older
    /// kernels. Any other call ends the run.
    fn handle_unknown(&self, call: &Call) -> CallError {
        const FIRST_RECENT_SYSCALL: i32 = 424;
        if call.number.id() >= FIRST_RECENT_SYSCALL {
            return Errno::ENOSYS.into();
        }
        self.nondeterminism_error(call, call.number.name())
    }

    /// Handles miscellaneous calls that depend only on the state of the simulated machine.
    pub(crate) fn handle_misc_syscall(&mut self, call: &Call) -> CallResult {
        match call.number {
            S::getrandom => self.read_random(call, call.args[0], call.args[1]),
            S::sysinfo => self.handle_sysinfo(call),
            // Exiting threads abandon the mutexes that they hold.
            S::exit => {
                self.release_robust_mutexes(call.thread);
                Ok(Action::PassToKernel)
            }
            S::exit_group => {
                self.release_all_robust_mutexes(call.process);
                Ok(Action::PassToKernel)
            }
            S::getcpu => {
                for address in call.args[..2].iter().filter(|&&address| address != 0) {
                    call.memory().write(*address, &[0; 4])?;
                }
                Ok(Action::Return(0))
            }
            // Containers and old kernels also reject these calls, so programs have fallbacks.
            _ => Err(Errno::ENOSYS.into()),
        }
    }

    /// Writes `count` bytes from the node's random number generator to `address`, up to 1 MiB.
    pub(crate) fn read_random(&mut self, call: &Call, address: u64, count: u64) -> CallResult {
        let count = count.min(1 << 20) as usize;
        let bytes = random_bytes(&mut self.node(call).rng, count);
        call.memory().write(address, &bytes)?;
        Ok(Action::Return(count as i64))
    }

    /// Emulates `sysinfo`. Every node reports 8 GiB of memory, half of it free.
    fn handle_sysinfo(&mut self, call: &Call) -> CallResult {
        let uptime = self.node(call).clock.read(libc::CLOCK_BOOTTIME).as_secs();
        let mut sysinfo_words = [0; 14];
        (sysinfo_words[0], sysinfo_words[4], sysinfo_words[5], sysinfo_words[13]) = (uptime, 8 << 30, 4 << 30, 1);
        call.memory().write_words(call.args[0], &sysinfo_words)?;
        Ok(Action::Return(0))
    }
}
