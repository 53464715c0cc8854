//! Signals that programs send: the kernel delivers them, when the engine has found out who takes them.

use std::fs;

use nix::errno::Errno;
use nix::libc;
use nix::sys::ptrace;
use nix::unistd::Pid;
use syscalls::Sysno as S;

use crate::engine::Engine;
use crate::engine::calls::{Action, Call, Fault};
use crate::engine::delivery::{Signals, bit};
use crate::engine::processor;
use crate::engine::siginfo::Siginfo;
use crate::engine::sys;
use crate::engine::tasks::{After, Process, ProcessId, ThreadId, Wait};
use crate::error::Error;

impl Engine {
    pub(crate) fn handle_signal(&mut self, call: &Call) -> Result<Action, Fault> {
        match call.number {
            S::signalfd | S::signalfd4 => self.signal_descriptor(call),
            S::pause => Ok(wait_for_signal(self, call, None)),
            S::rt_sigsuspend => {
                let mask = call.memory().word(call.args[0])?;
                Ok(wait_for_signal(self, call, Some(mask)))
            }
            S::rt_sigtimedwait => self.wait_for_signals(call),
            _ => self.send_signal(call),
        }
    }

    /// What a process does at the signal of its children.
    pub(crate) fn handle_action(&mut self, call: &Call) -> Result<Action, Fault> {
        if call.int(0) == libc::SIGCHLD && call.args[1] != 0 {
            // after the address of the handler
            let flags = call.memory().word(call.args[1] + 8)?;
            self.process(call).ignores_stops = flags & libc::SA_NOCLDSTOP as u64 != 0;
        }
        Ok(Action::Kernel)
    }

    /// `rt_sigtimedwait`: it waits for signals that are blocked otherwise.
    fn wait_for_signals(&mut self, call: &Call) -> Result<Action, Fault> {
        let awaited = call.memory().word(call.args[0])?;
        if Signals::of(call.tid).is_some_and(|signals| signals.pending() & awaited != 0) {
            return Ok(Action::Then(call.entry, After::Follow(took_signal)));
        }
        let deadline = match call.args[2] {
            0 => None,
            time => Some(self.deadline(call, call.memory().timespec(time)?)),
        };
        self.thread(call.thread).awaited = awaited;
        Ok(Action::Wait(Wait::Signal, deadline))
    }

    /// `kill` and its relatives.
    fn send_signal(&mut self, call: &Call) -> Result<Action, Fault> {
        let number = call.int(0);
        if matches!(call.number, S::kill) && call.int(1) == 0 && self.tasks.is_zombie(call.node, number) {
            return Ok(Action::Answer(0));
        }
        let (process, signal) = match call.number {
            S::kill if number <= 0 => return self.signal_group(call),
            S::kill | S::rt_sigqueueinfo => (self.tasks.find_process(call.node, number)?, call.int(1)),
            S::pidfd_send_signal => {
                (self.tasks.find_process(call.node, self.number_behind(call, number)?)?, call.int(1))
            }
            S::tkill => (self.tasks.threads[&self.tasks.find_thread(call.node, number)?].process, call.int(1)),
            // tgkill, rt_tgsigqueueinfo
            _ => (self.tasks.find_process(call.node, number)?, call.int(2)),
        };
        if self.stops_or_continues(process, signal) {
            return Ok(Action::Yield);
        }
        if signal == libc::SIGKILL {
            self.leave_all_mutexes(process);
        }
        let pid = self.tasks.processes[&process].pid.as_raw() as u64;
        let registers = match call.number {
            S::pidfd_send_signal => call.entry,
            S::tkill => {
                let thread = self.tasks.find_thread(call.node, number)?;
                call.with(|args| args[0] = self.tasks.threads[&thread].tid.as_raw() as u64)
            }
            S::tgkill | S::rt_tgsigqueueinfo => {
                let thread = self.tasks.find_thread(call.node, call.int(1))?;
                call.with(|args| (args[0], args[1]) = (pid, self.tasks.threads[&thread].tid.as_raw() as u64))
            }
            _ => call.with(|args| args[0] = pid),
        };
        Ok(Action::Then(registers, After::Signalled(process)))
    }

    /// `kill` of a process group, or of all processes of the node but the caller's.
    fn signal_group(&mut self, call: &Call) -> Result<Action, Fault> {
        let (number, signal) = (call.int(0), call.int(1));
        let group = if number == 0 { self.process(call).group } else { -number };
        let all = number == -1;
        let meant = |process: &Process| process.node == call.node && (all || process.group == group);
        let targets: Vec<ProcessId> = self
            .tasks
            .processes
            .iter()
            .filter(|(id, process)| meant(process) && !(all && **id == call.process))
            .map(|(&id, _)| id)
            .collect();
        if targets.is_empty() {
            return Err(Errno::ESRCH.into());
        }
        // Whoever is in the group itself comes last: it may end.
        let (own, others): (Vec<_>, Vec<_>) = targets.into_iter().partition(|&id| id == call.process);
        for id in others {
            if !self.stops_or_continues(id, signal) {
                let pid = self.tasks.processes[&id].pid.as_raw() as u64;
                self.call_first(call, S::kill.id() as u64, [pid, signal as u64, 0, 0, 0, 0])?;
                self.signal_sent(id)?;
            }
        }
        match own.first() {
            Some(&id) if !self.stops_or_continues(id, signal) => {
                let pid = self.tasks.processes[&id].pid.as_raw() as u64;
                Ok(Action::Then(call.with(|args| args[0] = pid), After::Signalled(id)))
            }
            _ => Ok(Action::Yield),
        }
    }

    /// The kernel has sent a signal: who takes it runs next, and whom it killed is buried before anybody runs.
    pub(crate) fn signal_sent(&mut self, to: ProcessId) -> Result<(), Fault> {
        let Some(process) = self.tasks.processes.get(&to) else { return Ok(()) };
        // SIGKILL works at once, also on a process that stands.
        let dies = |signals: Signals| signals.dead || signals.pending() & bit(libc::SIGKILL) != 0;
        let (pid, number) = (process.pid, process.number);
        if Signals::of(pid).is_none_or(dies) {
            self.kill_all(|process| process.pid == pid && process.number == number)?;
        }
        self.signals.mark(to);
        Ok(())
    }

    /// The number of the process behind a descriptor, also of a child that has ended.
    pub(crate) fn number_behind(&self, call: &Call, descriptor: i32) -> Result<i32, Errno> {
        let pid = pid_behind(call, descriptor)?;
        let child = self.tasks.processes[&call.process].ended_children.iter().find(|(_, child)| child.pid == pid);
        let lives = || self.tasks.processes.values().find(|process| process.pid == pid && process.node == call.node);
        child.map(|(&number, _)| number).or_else(|| lives().map(|process| process.number)).ok_or(Errno::ECHILD)
    }

    /// A signal is about to come to a thread: says which one, or 0 if the engine has seen to it.
    pub(crate) fn take_signal(&mut self, id: ThreadId, signal: i32) -> Result<i32, Error> {
        let thread = self.thread(id);
        let (tid, process, entry) = (thread.tid, thread.process, thread.entry);
        if let Some(how) = thread.restart.take() {
            crate::engine::turn::survives(ptrace::setregs(tid, processor::ended(&entry, -how)))?;
        }
        if signal == libc::SIGSTOP {
            // The engine sends this to look at a thread, and nobody else does.
            return Ok(0);
        }
        if is_stop(signal) && self.stops_or_continues(process, signal) {
            return Ok(0);
        }
        let postponed = self.signals.take_postponed(id, signal);
        let info = postponed.or_else(|| sys::siginfo(tid).ok().map(|info| self.translate(process, info)));
        let signals = Signals::of(tid);
        if signals.is_some_and(|signals| signals.kills(signal)) {
            self.leave_all_mutexes(process);
        }
        if signals.is_some_and(|signals| signals.caught & bit(signal) != 0)
            && let Some(partial) = self.thread(id).partial.take()
        {
            // The thread was about to continue a long write. As on Linux, the write returns before the handler runs.
            crate::engine::turn::survives(ptrace::setregs(tid, processor::ended(&entry, partial.done as i64)))?;
        }
        if let Some(info) = info {
            crate::engine::turn::survives(sys::set_siginfo(tid, &info))?;
        }
        Ok(signal)
    }

    /// A signal came while a thread did something for the engine: it comes again when that is done.
    pub(crate) fn postpone(&mut self, call: &Call) {
        if let Ok(info) = sys::siginfo(call.tid)
            && info.signal() != libc::SIGSTOP
        {
            let info = self.translate(call.process, info);
            self.signals.postpone(call.thread, info);
        }
    }

    /// Sends the postponed signals of a thread again.
    pub(crate) fn send_postponed(&mut self, call: &Call) {
        for signal in self.signals.postponed_for(call.thread) {
            sys::signal_thread(self.tasks.processes[&call.process].pid, call.tid, signal);
            self.signals.mark(call.process);
        }
    }

    /// Stops a process, or lets it go on, if that is what this signal does to it. Says whether nothing is left to do.
    fn stops_or_continues(&mut self, id: ProcessId, signal: i32) -> bool {
        let process = self.tasks.processes.get_mut(&id).expect("signals are only sent to live processes");
        let (pid, stopped) = (process.pid, process.stopped);
        if signal == libc::SIGCONT && stopped {
            process.stopped = false;
            self.tell_parent(id, News { code: libc::CLD_CONTINUED, status: libc::SIGCONT });
        }
        let signals = if is_stop(signal) { Signals::of(pid) } else { None };
        let Some(signals) = signals.filter(|signals| signals.caught & bit(signal) == 0) else { return false };
        if !stopped && (signal == libc::SIGSTOP || !signals.ignores(signal)) {
            self.tasks.processes.get_mut(&id).expect("the entry was looked up above").stopped = true;
            self.tell_parent(id, News { code: libc::CLD_STOPPED, status: signal });
        }
        true
    }

    fn tell_parent(&mut self, id: ProcessId, news: News) {
        let process = self.tasks.processes.get_mut(&id).expect("the process is alive");
        process.news = Some(news);
        let (parent, number) = (process.parent, process.number);
        if let Some(parent) = parent.filter(|parent| self.tasks.processes.contains_key(parent)) {
            let known = self.tasks.processes.get_mut(&parent).expect("the entry was looked up above");
            if !known.ignores_stops {
                known.sent.push(Siginfo::of_child(news.code, number, news.status));
                sys::signal(known.pid, libc::SIGCHLD);
                self.signals.mark(parent);
            }
            self.wake_waiting_parent(parent);
        }
    }
}

/// A process was stopped or goes on: see `waitid(2)`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct News {
    pub(crate) code: i32,
    pub(crate) status: i32,
}

/// The real number of the process that a descriptor stands for.
fn pid_behind(call: &Call, descriptor: i32) -> Result<Pid, Errno> {
    let text = fs::read_to_string(format!("/proc/{}/fdinfo/{descriptor}", call.tid)).map_err(|_| Errno::EBADF)?;
    let pid = text.lines().find_map(|line| line.strip_prefix("Pid:")).and_then(|pid| pid.trim().parse().ok());
    // `pidfd_send_signal` also accepts the directory `/proc/<pid>`.
    let from_directory = || {
        let directory = fs::read_link(format!("/proc/{}/fd/{descriptor}", call.tid)).ok()?;
        directory.to_str()?.strip_prefix("/proc/")?.parse().ok().filter(|_| call.number == S::pidfd_send_signal)
    };
    pid.or_else(from_directory).map(Pid::from_raw).ok_or(Errno::EBADF)
}

fn is_stop(signal: i32) -> bool {
    matches!(signal, libc::SIGSTOP | libc::SIGTSTP | libc::SIGTTIN | libc::SIGTTOU)
}

fn wait_for_signal(engine: &mut Engine, call: &Call, mask: Option<u64>) -> Action {
    if Signals::of(call.tid).is_some_and(|signals| signals.interrupt(mask)) {
        return Action::Kernel;
    }
    engine.thread(call.thread).mask = mask;
    Action::Wait(Wait::Signal, None)
}

/// `rt_sigtimedwait` took a signal.
fn took_signal(engine: &mut Engine, call: &Call, result: i64) -> Result<i64, Fault> {
    if result > 0 && call.args[1] != 0 {
        let info = engine.translate(call.process, Siginfo(call.memory().read(call.args[1])?));
        call.memory().write(call.args[1], &info.0)?;
    }
    Ok(result)
}
