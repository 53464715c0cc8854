//! Numbers of processes and threads: programs see small ones that are the same in every run, and no other node's processes.

use nix::errno::Errno;
use nix::libc;
use std::cell::OnceCell;
use syscalls::Sysno as S;

use crate::engine::Engine;
use crate::engine::calls::{Action, Call, Fault};
use crate::engine::tasks::{After, Process, ProcessId};

/// The user and the group that all programs seem to run as, whoever runs them: some refuse to be root, and some tell who they are.
pub(crate) const USER: u32 = 1000;

pub(crate) fn handle_user(_: &mut Engine, call: &Call) -> Result<Action, Fault> {
    match call.number {
        S::getuid | S::geteuid | S::getgid | S::getegid | S::setfsuid | S::setfsgid => {
            Ok(Action::Answer(i64::from(USER)))
        }
        S::getgroups => Ok(Action::Answer(0)),
        S::getresuid | S::getresgid => {
            call.args[..3].iter().try_for_each(|&address| call.memory().write(address, &USER.to_le_bytes()))?;
            Ok(Action::Answer(0))
        }
        S::capget => {
            if call.args[1] != 0 {
                call.memory().write(call.args[1], &[0; 24])?;
            }
            Ok(Action::Answer(0))
        }
        // An ordinary user may become only who they are.
        S::setgroups | S::capset => Err(Errno::EPERM.into()),
        _ => {
            let count = match call.number {
                S::setresuid | S::setresgid => 3,
                S::setreuid | S::setregid => 2,
                _ => 1,
            };
            // -1 leaves an id unchanged.
            let is_allowed = call.args[..count].iter().all(|&id| [USER, u32::MAX].contains(&(id as u32)));
            if is_allowed { Ok(Action::Answer(0)) } else { Err(Errno::EPERM.into()) }
        }
    }
}

impl Engine {
    pub(crate) fn handle_identity(&mut self, call: &Call) -> Result<Action, Fault> {
        let own = self.process(call);
        let (number, parent, group) = (own.number, own.parent, own.group);
        let [first, second, third, fourth, ..] = call.args;
        self.check_scheduling_target(call)?;
        let answer = match call.number {
            S::getpid => number,
            S::gettid => self.tasks.threads[&call.thread].number,
            S::getppid => parent.map_or(1, |parent| self.tasks.processes[&parent].number),
            S::getpgrp => group,
            S::getpgid => self.process_of(call, first as i32)?.group,
            S::getsid => self.process_of(call, first as i32)?.session,
            S::setsid => self.begin_session(call)?,
            S::setpgid => self.set_group(call)?,
            S::sched_getparam => {
                call.memory().write(second, &[0; 4])?;
                0
            }
            S::sched_rr_get_interval => {
                call.memory().write_timespec(second, std::time::Duration::from_millis(100))?;
                0
            }
            S::getpriority | S::setpriority | S::ioprio_get | S::ioprio_set => return self.handle_priority(call),
            // There is one processor.
            S::sched_setaffinity if second == 0 || call.memory().read::<1>(third)?[0] & 1 == 0 => {
                return Err(Errno::EINVAL.into());
            }
            S::sched_setaffinity
            | S::sched_getscheduler
            | S::sched_setscheduler
            | S::sched_setparam
            | S::sched_setattr => 0,
            S::sched_getattr => return Err(Errno::EPERM.into()),
            S::sched_getaffinity if second < 8 => return Err(Errno::EINVAL.into()),
            S::sched_getaffinity => {
                call.memory().write_words(third, &[1])?;
                8
            }
            S::pidfd_open if call.int(0) <= 0 => return Err(Errno::EINVAL.into()),
            S::pidfd_open => {
                let whose = self.tasks.find_process(call.node, first as i32);
                let child = self.process(call).ended_children.get(&(first as i32)).map(|child| child.pid);
                let pid = child.map_or_else(|| whose.map(|id| self.tasks.processes[&id].pid), Ok)?;
                return Ok(Action::Then(call.with(|args| args[0] = pid.as_raw() as u64), After::Restore));
            }
            S::set_tid_address => return Ok(Action::Then(call.entry, After::Follow(own_number))),
            S::prlimit64 => {
                let whose = self.process_of(call, first as i32)?.pid.as_raw() as u64;
                return Ok(Action::Then(call.with(|args| args[0] = whose), After::Restore));
            }
            S::fork | S::vfork => return Ok(born(call, 0, 0, 0)),
            S::clone => return Ok(born(call, first, third, fourth)),
            S::clone3 => {
                let memory = call.memory();
                let (flags, child, parent) = (memory.word(first)?, memory.word(first + 16)?, memory.word(first + 24)?);
                if second < 64 {
                    return Err(Errno::EINVAL.into());
                }
                return Ok(born(call, flags, parent, child));
            }
            _ => return Err(Errno::ENOSYS.into()),
        };
        Ok(Action::Answer(i64::from(answer)))
    }

    /// Returns the error of a `sched_*` call whose first argument names no thread of the node.
    fn check_scheduling_target(&self, call: &Call) -> Result<(), Errno> {
        let if_negative = match call.number {
            S::sched_getaffinity | S::sched_setaffinity => Errno::ESRCH,
            S::sched_getparam
            | S::sched_setparam
            | S::sched_getscheduler
            | S::sched_setscheduler
            | S::sched_setattr
            | S::sched_rr_get_interval => Errno::EINVAL,
            _ => return Ok(()),
        };
        match call.int(0) {
            ..0 => Err(if_negative),
            // The caller, or init, which is the parent of every orphan.
            0 | 1 => Ok(()),
            tid if self.tasks.is_zombie(call.node, tid) => Ok(()),
            tid => self.tasks.host_tid(call.node, tid).map(drop),
        }
    }

    /// Priorities change nothing here, but programs find what they have set. Those of groups and users are the caller's.
    fn handle_priority(&self, call: &Call) -> Result<Action, Fault> {
        let of_process = u64::from(matches!(call.number, S::ioprio_get | S::ioprio_set));
        let whose = match call.args {
            [kind, number, ..] if kind == of_process && number != 0 => {
                self.tasks.host_tid(call.node, number as i32)?.as_raw() as u64
            }
            _ => 0,
        };
        Ok(Action::Then(call.with(|args| (args[0], args[1]) = (of_process, whose)), After::Restore))
    }

    /// The process with this number on the caller's node, or the caller's own if it is 0.
    fn process_of(&self, call: &Call, number: i32) -> Result<&Process, Errno> {
        let id = if number == 0 { call.process } else { self.tasks.find_process(call.node, number)? };
        Ok(&self.tasks.processes[&id])
    }

    fn begin_session(&mut self, call: &Call) -> Result<i32, Errno> {
        let number = self.process(call).number;
        if self.tasks.processes.values().any(|process| process.node == call.node && process.group == number) {
            return Err(Errno::EPERM);
        }
        let process = self.process(call);
        (process.group, process.session) = (number, number);
        Ok(number)
    }

    /// `setpgid`: of itself or of a child, to a group of its own or to one of the session.
    fn set_group(&mut self, call: &Call) -> Result<i32, Errno> {
        let process = self.process_of(call, call.int(0))?;
        let (number, session) = (process.number, process.session);
        let group = if call.int(1) == 0 { number } else { call.int(1) };
        if number != self.process(call).number && self.process_of(call, number)?.parent != Some(call.process) {
            return Err(Errno::ESRCH);
        }
        let exists =
            |process: &Process| process.node == call.node && process.group == group && process.session == session;
        if session == number
            || session != self.process(call).session
            || group != number && !self.tasks.processes.values().any(exists)
        {
            return Err(Errno::EPERM);
        }
        let id = self.tasks.find_process(call.node, number)?;
        self.tasks.processes.get_mut(&id).expect("the entry was looked up above").group = group;
        Ok(0)
    }

    /// The names of a process's node and program, for errors.
    pub(crate) fn names(&self, process: ProcessId) -> (String, String) {
        let process = &self.tasks.processes[&process];
        (self.nodes[process.node.0].machine.name.clone(), process.program.clone())
    }
}

fn own_number(engine: &mut Engine, call: &Call, _: i64) -> Result<i64, Fault> {
    Ok(i64::from(engine.tasks.threads.get(&call.thread).ok_or(Errno::ESRCH)?.number))
}

fn born(call: &Call, flags: u64, parent_number: u64, child_number: u64) -> Action {
    let has = |flag: i32| flags & flag as u64 != 0;
    let parent_number = if has(libc::CLONE_PARENT_SETTID) { parent_number } else { 0 };
    let child_number = if has(libc::CLONE_CHILD_SETTID) { child_number } else { 0 };
    Action::Then(call.entry, After::Clone { thread: has(libc::CLONE_THREAD), parent_number, child_number, child: None })
}

/// `prctl`: the kernel does what concerns the caller alone.
pub(crate) fn handle_prctl(engine: &mut Engine, call: &Call) -> Result<Action, Fault> {
    match call.int(0) {
        libc::PR_SET_CHILD_SUBREAPER => {
            engine.process(call).adopts = call.args[1] != 0;
            Ok(Action::Kernel)
        }
        // The engine reads the memory of all programs, also of those that forbid it to others, and traces their reads of the counter.
        libc::PR_SET_DUMPABLE => {
            engine.process(call).hardening.undumpable = call.args[1] == 0;
            Ok(Action::Answer(0))
        }
        // All have given them up already, so that an ordinary user may run this.
        libc::PR_SET_NO_NEW_PRIVS if call.args[1] == 1 => {
            engine.process(call).hardening.unprivileged = true;
            Ok(Action::Answer(0))
        }
        libc::PR_GET_NO_NEW_PRIVS => Ok(Action::Answer(i64::from(engine.process(call).hardening.unprivileged))),
        libc::PR_SET_SECCOMP => engine.handle_filter(call),
        libc::PR_GET_SECCOMP => Ok(Action::Answer(2 * i64::from(engine.process(call).hardening.filtered))),
        libc::PR_GET_DUMPABLE => Ok(Action::Answer(i64::from(!engine.process(call).hardening.undumpable))),
        libc::PR_GET_TSC => {
            call.memory().write(call.args[1], &libc::PR_TSC_ENABLE.to_le_bytes())?;
            Ok(Action::Answer(0))
        }
        // An ordinary user has no capabilities, whoever runs this.
        libc::PR_CAPBSET_DROP | libc::PR_SET_SECUREBITS => Err(Errno::EPERM.into()),
        libc::PR_CAP_AMBIENT if call.int(1) == libc::PR_CAP_AMBIENT_RAISE => Err(Errno::EPERM.into()),
        libc::PR_SET_TSC | libc::PR_CAP_AMBIENT => Ok(Action::Answer(0)),
        libc::PR_SET_NAME => {
            engine.process(call).name = OnceCell::new();
            Ok(Action::Kernel)
        }
        _ => Ok(Action::Kernel),
    }
}
