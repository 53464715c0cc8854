//! Handles signals that programs send. The engine determines the recipient, and the kernel delivers the signal.

use std::fs;

use nix::errno::Errno;
use nix::libc;
use nix::sys::ptrace;
use nix::unistd::Pid;
use syscalls::Sysno as S;

use crate::Error;
use crate::engine::delivery::{SignalStatus, signal_bit};
use crate::engine::siginfo::Siginfo;
use crate::engine::signalfd::has_pending_signal;
use crate::engine::turn::ignore_esrch;
use crate::engine::{
    Action, Call, CallResult, Engine, ExitAction, Process, ProcessId, Thread, ThreadId, Wait, arch, sys,
};

impl Engine {
    pub(crate) fn handle_signal(&mut self, call: &Call) -> CallResult {
        match call.number {
            S::signalfd | S::signalfd4 => self.handle_signalfd(call),
            S::pause => Ok(wait_for_signal(self, call, None)),
            S::rt_sigsuspend => {
                let mask = call.memory().read_u64(call.args[0])?;
                Ok(wait_for_signal(self, call, Some(mask)))
            }
            S::rt_sigtimedwait => self.handle_sigtimedwait(call),
            _ => self.send_signal(call),
        }
    }

    /// Handles `rt_sigaction`, and records whether the process sets `SA_NOCLDSTOP` for `SIGCHLD`.
    pub(crate) fn handle_sigaction(&mut self, call: &Call) -> CallResult {
        if call.int_arg(0) == libc::SIGCHLD && call.args[1] != 0 {
            // `sa_flags` follows the handler address.
            let flags = call.memory().read_u64(call.args[1] + 8)?;
            self.process(call).ignores_child_stops = flags & libc::SA_NOCLDSTOP as u64 != 0;
        }
        Ok(Action::PassToKernel)
    }

    /// Handles `rt_sigtimedwait`, which waits for signals that are otherwise blocked.
    fn handle_sigtimedwait(&mut self, call: &Call) -> CallResult {
        let wait_mask = call.memory().read_u64(call.args[0])?;
        if has_pending_signal(call.tid, wait_mask) {
            return Ok(call.pass_then(finish_sigtimedwait));
        }
        let deadline = match call.args[2] {
            0 => None,
            timeout_address => Some(self.deadline_after(call, call.memory().read_timespec(timeout_address)?)),
        };
        self.thread(call.thread).awaited_signals = wait_mask;
        Ok(Action::Wait(Wait::Signal, deadline))
    }

    /// Handles `kill` and the related system calls.
    fn send_signal(&mut self, call: &Call) -> CallResult {
        let target_id = call.int_arg(0);
        if matches!(call.number, S::kill) && call.int_arg(1) == 0 && self.tasks.is_zombie(call.node, target_id) {
            return Ok(Action::Return(0));
        }
        let (process, signal) = match call.number {
            S::kill if target_id <= 0 => return self.signal_group(call),
            S::kill | S::rt_sigqueueinfo => (self.tasks.find_process(call.node, target_id)?, call.int_arg(1)),
            S::pidfd_send_signal => {
                (self.tasks.find_process(call.node, self.virtual_pid_from_pidfd(call, target_id)?)?, call.int_arg(1))
            }
            S::tkill => (self.tasks[self.tasks.find_thread(call.node, target_id)?].process, call.int_arg(1)),
            // tgkill, rt_tgsigqueueinfo
            _ => (self.tasks.find_process(call.node, target_id)?, call.int_arg(2)),
        };
        if self.apply_job_control_signal(process, signal) {
            return Ok(Action::Yield);
        }
        if signal == libc::SIGKILL {
            self.release_all_robust_mutexes(process);
        }
        let pid = self.tasks[process].pid.as_raw() as u64;
        let registers = match call.number {
            S::pidfd_send_signal => call.entry_registers,
            S::tkill => {
                let tid = self.tasks.host_tid(call.node, target_id)?;
                call.with_args(|args| args[0] = tid.as_raw() as u64)
            }
            S::tgkill | S::rt_tgsigqueueinfo => {
                let tid = self.tasks.host_tid(call.node, call.int_arg(1))?;
                call.with_args(|args| (args[0], args[1]) = (pid, tid.as_raw() as u64))
            }
            _ => call.with_args(|args| args[0] = pid),
        };
        Ok(Action::PassToKernelThen(registers, ExitAction::SignalSent(process)))
    }

    /// Handles a `kill` that targets a process group, or every process on the node except the caller.
    fn signal_group(&mut self, call: &Call) -> CallResult {
        let (target_id, signal) = (call.int_arg(0), call.int_arg(1));
        let group = if target_id == 0 { self.process(call).pgid } else { -target_id };
        let is_broadcast = target_id == -1;
        let is_target = |process: &Process| process.node == call.node && (is_broadcast || process.pgid == group);
        let mut targets = self.tasks.process_ids(is_target);
        targets.retain(|&id| !is_broadcast || id != call.process);
        if targets.is_empty() {
            return Err(Errno::ESRCH.into());
        }
        // Signal the caller last, because the signal may terminate it.
        for &id in targets.iter().filter(|&&id| id != call.process) {
            if !self.apply_job_control_signal(id, signal) {
                let pid = self.tasks[id].pid.as_raw() as u64;
                self.inject_syscall(call, S::kill, &[pid, signal as u64])?;
                self.after_signal_sent(id)?;
            }
        }
        if !targets.contains(&call.process) || self.apply_job_control_signal(call.process, signal) {
            return Ok(Action::Yield);
        }
        let pid = self.process(call).pid.as_raw() as u64;
        Ok(Action::PassToKernelThen(call.with_args(|args| args[0] = pid), ExitAction::SignalSent(call.process)))
    }

    /// Updates the engine after the kernel has sent a signal. The recipient runs next. If the signal killed the
    /// recipient, it is removed before any other thread runs.
    pub(crate) fn after_signal_sent(&mut self, target: ProcessId) -> CallResult<()> {
        let Some(process) = self.tasks.processes.get(&target) else { return Ok(()) };
        // SIGKILL takes effect immediately, even on a stopped process.
        let is_dying =
            |signals: SignalStatus| signals.is_dead || signals.pending_mask() & signal_bit(libc::SIGKILL) != 0;
        let (pid, virtual_pid) = (process.pid, process.virtual_pid);
        if SignalStatus::read(pid).is_none_or(is_dying) {
            self.kill_all(|process| process.pid == pid && process.virtual_pid == virtual_pid)?;
        }
        self.signals.mark_maybe_pending(target);
        Ok(())
    }

    /// Returns the virtual PID of the process that a pidfd refers to. The process can be a child that has exited.
    pub(crate) fn virtual_pid_from_pidfd(&self, call: &Call, pidfd: i32) -> Result<i32, Errno> {
        let pid = host_pid_from_pidfd(call, pidfd)?;
        let zombie_children = &self.tasks[call.process].zombie_children;
        if let Some((&virtual_pid, _)) = zombie_children.iter().find(|(_, child)| child.pid == pid) {
            return Ok(virtual_pid);
        }
        let live_process = self.tasks.node_processes(call.node).find(|process| process.pid == pid);
        live_process.map(|process| process.virtual_pid).ok_or(Errno::ECHILD)
    }

    /// Handles a signal that is about to be delivered to a thread. Returns the signal to deliver, or 0 if the engine
    /// has handled it.
    pub(crate) fn prepare_signal_delivery(&mut self, id: ThreadId, signal: i32) -> Result<i32, Error> {
        let Thread { tid, process, entry_registers, .. } = self.tasks[id];
        if let Some(restart_errno) = self.thread(id).restart_code.take() {
            ignore_esrch(ptrace::setregs(tid, arch::finish_syscall(&entry_registers, -restart_errno)))?;
        }
        if signal == libc::SIGSTOP {
            // Only the engine sends a real SIGSTOP, which it uses to inspect a thread.
            return Ok(0);
        }
        if is_stop_signal(signal) && self.apply_job_control_signal(process, signal) {
            return Ok(0);
        }
        let postponed_info = self.signals.take_postponed(id, signal);
        let info = postponed_info.or_else(|| sys::siginfo(tid).ok().map(|info| self.translate_siginfo(process, info)));
        let signal_status = SignalStatus::read(tid);
        let is_fatal = signal_status.is_some_and(|signal_status| signal_status.is_fatal(signal));
        if let Some(info) = &info {
            self.observe_signal(id, info, is_fatal);
        }
        if is_fatal {
            self.release_all_robust_mutexes(process);
        }
        if signal_status.is_some_and(|status| status.catches(signal))
            && let Some(transfer) = self.thread(id).partial_transfer.take()
        {
            // The thread was about to continue a long write. As on Linux, the write returns before the handler runs.
            ignore_esrch(ptrace::setregs(
                tid,
                arch::finish_syscall(&entry_registers, transfer.bytes_transferred as i64),
            ))?;
        }
        if let Some(info) = info {
            ignore_esrch(sys::set_siginfo(tid, &info))?;
        }
        Ok(signal)
    }

    /// Saves a signal that arrived while the thread was running a call for the engine. The signal is sent again after
    /// that call.
    pub(crate) fn postpone_signal(&mut self, call: &Call) {
        if let Ok(info) = sys::siginfo(call.tid)
            && info.signal() != libc::SIGSTOP
        {
            let info = self.translate_siginfo(call.process, info);
            self.signals.postpone(call.thread, info);
        }
    }

    /// Sends the postponed signals of a thread again.
    pub(crate) fn resend_postponed_signals(&mut self, call: &Call) {
        for signal in self.signals.postponed_signals_for(call.thread) {
            sys::signal_thread(self.tasks[call.process].pid, call.tid, signal);
            self.signals.mark_maybe_pending(call.process);
        }
    }

    /// Stops or continues a process if the signal has that effect. Returns `true` if the signal needs no further
    /// handling.
    fn apply_job_control_signal(&mut self, id: ProcessId, signal: i32) -> bool {
        let process = self.tasks.process_mut(id);
        let (pid, is_stopped) = (process.pid, process.is_stopped);
        if signal == libc::SIGCONT && is_stopped {
            process.is_stopped = false;
            self.notify_parent_of_state_change(
                id,
                ChildStateChange { code: libc::CLD_CONTINUED, status: libc::SIGCONT },
            );
        }
        let signal_status = if is_stop_signal(signal) { SignalStatus::read(pid) } else { None };
        let Some(signal_status) = signal_status.filter(|status| !status.catches(signal)) else {
            return false;
        };
        if !is_stopped && (signal == libc::SIGSTOP || !signal_status.ignores(signal)) {
            self.tasks.process_mut(id).is_stopped = true;
            self.notify_parent_of_state_change(id, ChildStateChange { code: libc::CLD_STOPPED, status: signal });
        }
        true
    }

    fn notify_parent_of_state_change(&mut self, id: ProcessId, change: ChildStateChange) {
        let process = self.tasks.process_mut(id);
        process.unreported_state_change = Some(change);
        let (parent, virtual_pid) = (process.parent, process.virtual_pid);
        if let Some(parent) = parent.filter(|parent| self.tasks.processes.contains_key(parent)) {
            let parent_process = self.tasks.process_mut(parent);
            if !parent_process.ignores_child_stops {
                parent_process.sent_siginfos.push(Siginfo::for_child(change.code, virtual_pid, change.status));
                sys::kill(parent_process.pid, libc::SIGCHLD);
                self.signals.mark_maybe_pending(parent);
            }
            self.wake_waiting_parent(parent);
        }
    }
}

/// A report that a process has stopped or continued. See `waitid(2)`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ChildStateChange {
    pub(crate) code: i32,
    pub(crate) status: i32,
}

/// Returns the host PID of the process that a pidfd refers to.
fn host_pid_from_pidfd(call: &Call, pidfd: i32) -> Result<Pid, Errno> {
    let fdinfo = fs::read_to_string(format!("/proc/{}/fdinfo/{pidfd}", call.tid)).map_err(|_| Errno::EBADF)?;
    let pid = fdinfo.lines().find_map(|line| line.strip_prefix("Pid:")).and_then(|pid| pid.trim().parse().ok());
    // `pidfd_send_signal` also accepts the directory `/proc/<pid>`.
    let pid_from_proc_dir = || {
        let directory = fs::read_link(call.fd_path(pidfd)).ok()?;
        directory.to_str()?.strip_prefix("/proc/")?.parse().ok().filter(|_| call.number == S::pidfd_send_signal)
    };
    pid.or_else(pid_from_proc_dir).map(Pid::from_raw).ok_or(Errno::EBADF)
}

fn is_stop_signal(signal: i32) -> bool {
    matches!(signal, libc::SIGSTOP | libc::SIGTSTP | libc::SIGTTIN | libc::SIGTTOU)
}

fn wait_for_signal(engine: &mut Engine, call: &Call, mask: Option<u64>) -> Action {
    if SignalStatus::read(call.tid).is_some_and(|signals| signals.would_interrupt(mask)) {
        return Action::PassToKernel;
    }
    engine.thread(call.thread).wait_sigmask = mask;
    Action::Wait(Wait::Signal, None)
}

/// Translates the `siginfo_t` that `rt_sigtimedwait` wrote to the program's memory.
fn finish_sigtimedwait(engine: &mut Engine, call: &Call, result: i64) -> CallResult<i64> {
    if result > 0 && call.args[1] != 0 {
        let info = engine.translate_siginfo(call.process, Siginfo(call.memory().read(call.args[1])?));
        call.memory().write(call.args[1], &info.0)?;
    }
    Ok(result)
}
