//! Who takes a signal, and what becomes of the wait that it ends.
//!
//! All threads stand when a signal comes, so the kernel chooses none: the first of the process to run takes it. That one is found here by the
//! kernel's rule: the first thread if it does not block the signal, else another, and no wait but its own ends.

use std::fs;

use nix::errno::Errno;
use nix::libc;
use nix::unistd::Pid;
use syscalls::Sysno as S;

use crate::engine::Engine;
use crate::engine::memory::Memory;
use crate::engine::processor;
use crate::engine::tasks::{ProcessId, ResumeAction, Thread, ThreadId, Wait};

/// How the kernel goes on after a call that a signal interrupted: it makes the call again if the handler was set with `SA_RESTART`, if
/// there is no handler, or in any case. Programs never see these.
const ERESTARTSYS: i64 = 512;
const ERESTARTNOHAND: i64 = 514;
const ERESTARTNOINTR: i64 = 513;

/// What the kernel tells of a thread's signals.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct SignalStatus {
    /// Those that were sent to this thread, and to its process.
    thread_pending: u64,
    process_pending: u64,
    blocked: u64,
    ignored: u64,
    pub(crate) caught: u64,
    pub(crate) is_dead: bool,
}

/// Signals that do nothing where no handler is set: SIGCHLD, SIGCONT, SIGURG and SIGWINCH.
const IGNORED_BY_DEFAULT: u64 = 1 << 16 | 1 << 17 | 1 << 22 | 1 << 27;

impl SignalStatus {
    /// None if the thread is gone.
    pub(crate) fn read(tid: Pid) -> Option<SignalStatus> {
        let text = fs::read_to_string(format!("/proc/{tid}/status")).ok()?;
        let mut signals = SignalStatus::default();
        for line in text.lines() {
            let Some((name, value)) = line.split_once(":\t") else { continue };
            let mask = || u64::from_str_radix(value, 16).unwrap_or_default();
            match name {
                "State" => signals.is_dead = value.starts_with(['Z', 'X']),
                // The watchdog stops threads by this signal, and no program gets it.
                "SigPnd" => signals.thread_pending = mask() & !signal_bit(libc::SIGSTOP),
                "ShdPnd" => signals.process_pending = mask(),
                "SigBlk" => signals.blocked = mask(),
                "SigIgn" => signals.ignored = mask(),
                "SigCgt" => signals.caught = mask(),
                _ => {}
            }
        }
        Some(signals)
    }

    pub(crate) fn pending(&self) -> u64 {
        self.thread_pending | self.process_pending
    }

    /// Those that do something when they come.
    fn effective_mask(&self) -> u64 {
        self.caught | !(self.ignored | IGNORED_BY_DEFAULT)
    }

    pub(crate) fn ignores(&self, signal: i32) -> bool {
        self.ignored & signal_bit(signal) != 0
    }

    /// Whether this one ends the process.
    pub(crate) fn is_fatal(&self, signal: i32) -> bool {
        self.effective_mask() & !self.caught & signal_bit(signal) != 0
    }

    /// Whether one of them interrupts the thread, with the signals blocked that `mask` says if it says.
    pub(crate) fn would_interrupt(&self, mask: Option<u64>) -> bool {
        self.pending() & self.effective_mask() & !mask.unwrap_or(self.blocked) != 0
    }
}

/// The place of a signal in a mask.
pub(crate) fn signal_bit(signal: i32) -> u64 {
    1_u64.checked_shl((signal - 1) as u32).unwrap_or_default()
}

impl Engine {
    /// Finds who takes the signals that were sent since the last turn. They run first.
    pub(crate) fn deliver_signals(&mut self) {
        for process in self.signals.take_marked() {
            if self.tasks.processes.contains_key(&process) {
                self.choose_signal_recipients(process);
                self.notify_signalfds(process);
            }
        }
    }

    fn choose_signal_recipients(&mut self, process: ProcessId) {
        let threads: Vec<ThreadId> =
            self.tasks.threads.iter().filter(|(_, thread)| thread.process == process).map(|(&id, _)| id).collect();
        let (mut assigned_mask, mut pending) = (0, 0);
        for id in threads {
            let thread = &self.tasks.threads[&id];
            let Some(signals) = SignalStatus::read(thread.tid) else { continue };
            pending |= signals.pending();
            let deliverable_mask =
                thread.awaited_signals | signals.effective_mask() & !thread.wait_sigmask.unwrap_or(signals.blocked);
            let received_mask = (signals.thread_pending | signals.process_pending & !assigned_mask) & deliverable_mask;
            if received_mask != 0 {
                assigned_mask |= received_mask;
                self.interrupt_wait(id, received_mask);
                self.run_queue.prioritize(id);
            }
        }
        self.tasks.processes.entry(process).and_modify(|process| process.has_pending_signal = pending != 0);
    }

    /// Ends the wait of a thread that takes these signals.
    fn interrupt_wait(&mut self, id: ThreadId, received_mask: u64) {
        let thread = self.thread(id);
        thread.has_signal = true;
        let next = match thread.wait {
            // A disk finishes what it has begun.
            None | Some(Wait::VforkChild(_) | Wait::Disk) => return,
            // It is at no call.
            Some(Wait::Spin | Wait::Retry) => ResumeAction::Resume,
            _ if thread.partial_transfer.is_some() => {
                ResumeAction::Return(thread.partial_transfer.take().map_or(0, |partial| partial.done as i64))
            }
            Some(Wait::Throttled) => ResumeAction::Interrupted(ERESTARTNOINTR),
            // sigtimedwait
            Some(Wait::Signal) if thread.awaited_signals & received_mask != 0 => ResumeAction::HandleAgain,
            // The kernel finds the signal with the mask that the call sets.
            _ if thread.wait_sigmask.is_some() => ResumeAction::Resume,
            _ => ResumeAction::Interrupted(restart_code(thread)),
        };
        if matches!(thread.wait, Some(Wait::Sleep)) {
            self.write_remaining_sleep(id);
        }
        self.wake(id, next);
        self.thread(id).previous_deadline = None;
    }

    /// Tells a sleeper that is interrupted how long it would have slept on.
    fn write_remaining_sleep(&self, id: ThreadId) {
        let Thread { tid, deadline, entry_registers: entry, .. } = &self.tasks.threads[&id];
        let (number, args) = processor::decode_syscall(entry);
        let rem = match S::new(number as usize) {
            Some(S::nanosleep) => args[1],
            Some(S::clock_nanosleep) if args[1] & libc::TIMER_ABSTIME as u64 == 0 => args[3],
            _ => 0,
        };
        let remaining = deadline.unwrap_or_default().saturating_sub(self.time.now());
        if rem != 0 {
            // A program that gave a wrong address finds nothing there.
            let _ = Memory(*tid).write_timespec(rem, remaining);
        }
    }
}

/// How the call goes on in which this thread waits: see `signal(7)`.
fn restart_code(thread: &Thread) -> i64 {
    match S::new(processor::decode_syscall(&thread.entry_registers).0 as usize) {
        Some(S::epoll_wait | S::epoll_pwait | S::epoll_pwait2 | S::rt_sigtimedwait | S::connect) => Errno::EINTR as i64,
        Some(S::pause | S::poll | S::ppoll | S::select | S::pselect6) => ERESTARTNOHAND,
        _ if thread.deadline.is_some() => ERESTARTNOHAND,
        _ => ERESTARTSYS,
    }
}
