//! Chooses the thread that receives a signal, and interrupts that thread's blocking call.
//!
//! All threads are stopped when a signal arrives, so the kernel does not choose a recipient: the first thread of the
//! process to run receives it. This module applies the kernel's rule instead. It picks the leader unless the leader
//! blocks the signal, and otherwise another thread. Only the chosen thread is interrupted.

use std::fs;

use nix::errno::Errno;
use nix::libc;
use nix::unistd::Pid;
use syscalls::Sysno as S;

use crate::engine::{Engine, Memory, ProcessId, ResumeAction, Thread, ThreadId, Wait};

/// Kernel-internal error codes for an interrupted call, which programs never see. The kernel restarts the call if the
/// handler has `SA_RESTART` (`ERESTARTSYS`), if there is no handler (`ERESTARTNOHAND`), or always (`ERESTARTNOINTR`).
const ERESTARTSYS: i64 = 512;
const ERESTARTNOHAND: i64 = 514;
pub(crate) const ERESTARTNOINTR: i64 = 513;

/// A thread's signal masks, as reported by `/proc/<tid>/status`.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct SignalStatus {
    /// The signals pending for this thread.
    thread_pending: u64,
    /// The signals pending for the whole process.
    process_pending: u64,
    blocked_mask: u64,
    ignored_mask: u64,
    /// The signals that have a handler.
    caught_mask: u64,
    /// Whether the thread is a zombie or has exited.
    pub(crate) is_dead: bool,
}

/// Signals that are ignored by default: `SIGCHLD`, `SIGCONT`, `SIGURG` and `SIGWINCH`.
const IGNORED_BY_DEFAULT: u64 = 1 << 16 | 1 << 17 | 1 << 22 | 1 << 27;

impl SignalStatus {
    /// Reads the signal status of a thread. Returns `None` if the thread no longer exists.
    pub(crate) fn read(tid: Pid) -> Option<SignalStatus> {
        let text = fs::read_to_string(format!("/proc/{tid}/status")).ok()?;
        let mut status = SignalStatus::default();
        for line in text.lines() {
            let Some((name, value)) = line.split_once(":\t") else { continue };
            let mask = || u64::from_str_radix(value, 16).unwrap_or_default();
            match name {
                "State" => status.is_dead = value.starts_with(['Z', 'X']),
                // The watchdog uses `SIGSTOP` to stop threads. It is never delivered to the program.
                "SigPnd" => status.thread_pending = mask() & !signal_bit(libc::SIGSTOP),
                "ShdPnd" => status.process_pending = mask(),
                "SigBlk" => status.blocked_mask = mask(),
                "SigIgn" => status.ignored_mask = mask(),
                "SigCgt" => status.caught_mask = mask(),
                _ => {}
            }
        }
        Some(status)
    }

    pub(crate) fn pending_mask(&self) -> u64 {
        self.thread_pending | self.process_pending
    }

    /// Returns the mask of signals that have an effect when they are delivered.
    fn effective_mask(&self) -> u64 {
        self.caught_mask | !(self.ignored_mask | IGNORED_BY_DEFAULT)
    }

    pub(crate) fn ignores(&self, signal: i32) -> bool {
        self.ignored_mask & signal_bit(signal) != 0
    }

    /// Returns whether the process has a handler for the signal.
    pub(crate) fn catches(&self, signal: i32) -> bool {
        self.caught_mask & signal_bit(signal) != 0
    }

    /// Returns whether `signal` terminates the process.
    pub(crate) fn is_fatal(&self, signal: i32) -> bool {
        self.effective_mask() & !self.caught_mask & signal_bit(signal) != 0
    }

    /// Returns whether a pending signal would interrupt the thread. `mask`, if given, replaces the thread's blocked
    /// set.
    pub(crate) fn would_interrupt(&self, mask: Option<u64>) -> bool {
        self.pending_mask() & self.effective_mask() & !mask.unwrap_or(self.blocked_mask) != 0
    }
}

/// Returns the bit that represents `signal` in a signal mask.
pub(crate) fn signal_bit(signal: i32) -> u64 {
    1_u64.checked_shl((signal - 1) as u32).unwrap_or_default()
}

impl Engine {
    /// Chooses recipients for the signals sent since the last turn, and schedules those threads first.
    pub(crate) fn deliver_signals(&mut self) {
        for process in self.signals.take_marked_processes() {
            if self.tasks.processes.contains_key(&process) {
                self.choose_signal_recipients(process);
                self.notify_signalfds(process);
            }
        }
    }

    fn choose_signal_recipients(&mut self, process: ProcessId) {
        let threads = self.tasks.thread_ids(|thread| thread.process == process);
        let (mut assigned_mask, mut pending_mask) = (0, 0);
        for thread_id in threads {
            let thread = &self.tasks[thread_id];
            let Some(signal_status) = SignalStatus::read(thread.tid) else { continue };
            pending_mask |= signal_status.pending_mask();
            let deliverable_mask = thread.awaited_signals
                | signal_status.effective_mask() & !thread.wait_sigmask.unwrap_or(signal_status.blocked_mask);
            let received_mask =
                (signal_status.thread_pending | signal_status.process_pending & !assigned_mask) & deliverable_mask;
            if received_mask != 0 {
                assigned_mask |= received_mask;
                self.interrupt_wait(thread_id, received_mask);
                self.run_queue.priority_threads.push_back(thread_id);
            }
        }
        self.tasks.processes.entry(process).and_modify(|process| process.has_pending_signal = pending_mask != 0);
    }

    /// Interrupts the wait of a thread that is about to receive the given signals.
    fn interrupt_wait(&mut self, thread_id: ThreadId, received_mask: u64) {
        let thread = self.thread(thread_id);
        thread.has_signal = true;
        let resume_action = match thread.wait {
            // Waits for disk I/O and for a `vfork` child are not interruptible.
            None | Some(Wait::VforkChild(_) | Wait::Disk) => return,
            // The thread is not in a system call.
            Some(Wait::Spin | Wait::Retry) => ResumeAction::Resume,
            _ if thread.partial_transfer.is_some() => ResumeAction::Return(
                thread.partial_transfer.take().map_or(0, |partial| partial.bytes_transferred as i64),
            ),
            Some(Wait::Throttled) => ResumeAction::Interrupted(ERESTARTNOINTR),
            // The thread is in `sigtimedwait` and is waiting for one of these signals.
            Some(Wait::Signal) if thread.awaited_signals & received_mask != 0 => ResumeAction::HandleAgain,
            // Let the kernel run the call, so that it delivers the signal under the call's temporary mask.
            _ if thread.wait_sigmask.is_some() => ResumeAction::Resume,
            _ => ResumeAction::Interrupted(restart_code(thread)),
        };
        if matches!(thread.wait, Some(Wait::Sleep)) {
            self.write_remaining_sleep(thread_id);
        }
        self.wake(thread_id, resume_action);
        self.thread(thread_id).previous_deadline = None;
    }

    /// Writes the remaining time of an interrupted sleep to the call's `rem_address` argument.
    fn write_remaining_sleep(&self, thread_id: ThreadId) {
        let thread = &self.tasks[thread_id];
        let (number, args) = thread.syscall();
        let rem_address = match number {
            Some(S::nanosleep) => args[1],
            Some(S::clock_nanosleep) if args[1] & libc::TIMER_ABSTIME as u64 == 0 => args[3],
            _ => 0,
        };
        let remaining = thread.deadline.unwrap_or_default().saturating_sub(self.time.now());
        if rem_address != 0 {
            // Ignore the error if the program passed a bad address.
            let _ = Memory(thread.tid).write_timespec(rem_address, remaining);
        }
    }
}

/// Returns the error code that determines whether the thread's interrupted call is restarted. See `signal(7)`.
fn restart_code(thread: &Thread) -> i64 {
    match thread.syscall().0 {
        Some(S::epoll_wait | S::epoll_pwait | S::epoll_pwait2 | S::rt_sigtimedwait | S::connect) => Errno::EINTR as i64,
        Some(S::pause | S::poll | S::ppoll | S::select | S::pselect6) => ERESTARTNOHAND,
        _ if thread.deadline.is_some() => ERESTARTNOHAND,
        _ => ERESTARTSYS,
    }
}
