//! Virtual process, thread and user IDs. Programs see small, deterministic IDs and cannot see other nodes' processes.

use nix::errno::Errno;
use nix::libc;
use std::cell::OnceCell;
use syscalls::Sysno as S;

use crate::engine::{Action, Call, CallResult, Engine, ExitAction, Process, ProcessId};

/// The UID and GID that all programs see, regardless of the real user. Some programs refuse to run as root, and some
/// report their user.
pub(crate) const VIRTUAL_UID: u32 = 1000;

pub(crate) fn handle_credentials(_: &mut Engine, call: &Call) -> CallResult {
    match call.number {
        S::getuid | S::geteuid | S::getgid | S::getegid | S::setfsuid | S::setfsgid => {
            Ok(Action::Return(i64::from(VIRTUAL_UID)))
        }
        S::getgroups => Ok(Action::Return(0)),
        S::getresuid | S::getresgid => {
            call.args[..3].iter().try_for_each(|&address| call.memory().write(address, &VIRTUAL_UID.to_le_bytes()))?;
            Ok(Action::Return(0))
        }
        S::capget => {
            if call.args[1] != 0 {
                call.memory().write(call.args[1], &[0; 24])?;
            }
            Ok(Action::Return(0))
        }
        // An unprivileged user cannot change its groups or capabilities.
        S::setgroups | S::capset => Err(Errno::EPERM.into()),
        _ => {
            let id_count = match call.number {
                S::setresuid | S::setresgid => 3,
                S::setreuid | S::setregid => 2,
                _ => 1,
            };
            // -1 leaves an id unchanged.
            let is_allowed = call.args[..id_count].iter().all(|&id| [VIRTUAL_UID, u32::MAX].contains(&(id as u32)));
            if is_allowed { Ok(Action::Return(0)) } else { Err(Errno::EPERM.into()) }
        }
    }
}

impl Engine {
    pub(crate) fn handle_identity(&mut self, call: &Call) -> CallResult {
        let caller = self.process(call);
        let (caller_pid, group) = (caller.virtual_pid, caller.pgid);
        let [arg0, arg1, arg2, arg3, ..] = call.args;
        self.check_scheduling_target(call)?;
        let result = match call.number {
            S::getpid => caller_pid,
            S::gettid => self.tasks[call.thread].virtual_tid,
            S::getppid => self.virtual_parent_pid(&self.tasks[call.process]),
            S::getpgrp => group,
            S::getpgid => self.process_by_pid(call, arg0 as i32)?.pgid,
            S::getsid => self.process_by_pid(call, arg0 as i32)?.session_id,
            S::setsid => self.handle_setsid(call)?,
            S::setpgid => self.handle_setpgid(call)?,
            S::sched_getparam => {
                call.memory().write(arg1, &[0; 4])?;
                0
            }
            S::sched_rr_get_interval => {
                call.memory().write_timespec(arg1, std::time::Duration::from_millis(100))?;
                0
            }
            S::ioprio_get | S::ioprio_set => return self.handle_io_priority(call),
            // A node has a single CPU, so the mask must include CPU 0.
            S::sched_setaffinity if arg1 == 0 || call.memory().read::<1>(arg2)?[0] & 1 == 0 => {
                return Err(Errno::EINVAL.into());
            }
            S::sched_setaffinity
            | S::sched_getscheduler
            | S::sched_setscheduler
            | S::sched_setparam
            | S::sched_setattr => 0,
            S::sched_getattr => return Err(Errno::EPERM.into()),
            S::sched_getaffinity if arg1 < 8 => return Err(Errno::EINVAL.into()),
            S::sched_getaffinity => {
                call.memory().write_words(arg2, &[1])?;
                8
            }
            S::pidfd_open if call.int_arg(0) <= 0 => return Err(Errno::EINVAL.into()),
            S::pidfd_open => {
                let target = self.tasks.find_process(call.node, arg0 as i32);
                let zombie_pid = self.process(call).zombie_children.get(&(arg0 as i32)).map(|zombie| zombie.pid);
                let pid = zombie_pid.map_or_else(|| target.map(|id| self.tasks[id].pid), Ok)?;
                return Ok(call.pass_with_args(|args| args[0] = pid.as_raw() as u64));
            }
            S::set_tid_address => return Ok(call.pass_then(return_virtual_tid)),
            S::fork | S::vfork => return Ok(clone_action(call, 0, 0, 0)),
            S::clone => return Ok(clone_action(call, arg0, arg2, arg3)),
            S::clone3 => {
                let [flags, _, child_tid_ptr, parent_tid_ptr] = call.memory().read_words(arg0)?;
                if arg1 < 64 {
                    return Err(Errno::EINVAL.into());
                }
                return Ok(clone_action(call, flags, parent_tid_ptr, child_tid_ptr));
            }
            _ => return Err(Errno::ENOSYS.into()),
        };
        Ok(Action::Return(i64::from(result)))
    }

    /// Fails if the first argument of a `sched_*` call is not a thread on this node.
    fn check_scheduling_target(&self, call: &Call) -> Result<(), Errno> {
        let negative_pid_error = match call.number {
            S::sched_getaffinity | S::sched_setaffinity => Errno::ESRCH,
            S::sched_getparam
            | S::sched_setparam
            | S::sched_getscheduler
            | S::sched_setscheduler
            | S::sched_setattr
            | S::sched_rr_get_interval => Errno::EINVAL,
            _ => return Ok(()),
        };
        match call.int_arg(0) {
            ..0 => Err(negative_pid_error),
            // The caller, or init, which is the parent of every orphan.
            0 | 1 => Ok(()),
            tid if self.tasks.is_zombie(call.node, tid) => Ok(()),
            tid => self.tasks.host_tid(call.node, tid).map(drop),
        }
    }

    /// Passes `ioprio_get` or `ioprio_set` to the kernel. Priorities do not affect the engine's scheduling, but programs
    /// can read back the value they set. Calls for a group or a user apply to the caller.
    fn handle_io_priority(&self, call: &Call) -> CallResult {
        const IOPRIO_WHO_PROCESS: u64 = 1;

        let target_tid = match call.args {
            [IOPRIO_WHO_PROCESS, who, ..] if who != 0 => self.tasks.host_tid(call.node, who as i32)?.as_raw() as u64,
            _ => 0,
        };
        Ok(call.pass_with_args(|args| (args[0], args[1]) = (IOPRIO_WHO_PROCESS, target_tid)))
    }

    /// Returns the process with this virtual PID on the caller's node. PID 0 means the caller.
    fn process_by_pid(&self, call: &Call, pid: i32) -> Result<&Process, Errno> {
        let id = if pid == 0 { call.process } else { self.tasks.find_process(call.node, pid)? };
        Ok(&self.tasks[id])
    }

    fn handle_setsid(&mut self, call: &Call) -> Result<i32, Errno> {
        let pid = self.process(call).virtual_pid;
        if self.tasks.node_processes(call.node).any(|process| process.pgid == pid) {
            return Err(Errno::EPERM);
        }
        let process = self.process(call);
        (process.pgid, process.session_id) = (pid, pid);
        Ok(pid)
    }

    /// Implements `setpgid`. The target must be the caller or its child, and the group must be new or in the same
    /// session.
    fn handle_setpgid(&mut self, call: &Call) -> Result<i32, Errno> {
        let process = self.process_by_pid(call, call.int_arg(0))?;
        let (pid, session) = (process.virtual_pid, process.session_id);
        let group = if call.int_arg(1) == 0 { pid } else { call.int_arg(1) };
        if pid != self.process(call).virtual_pid && self.process_by_pid(call, pid)?.parent != Some(call.process) {
            return Err(Errno::ESRCH);
        }
        let is_in_target_group =
            |process: &Process| process.node == call.node && process.pgid == group && process.session_id == session;
        if session == pid
            || session != self.process(call).session_id
            || group != pid && !self.tasks.processes.values().any(is_in_target_group)
        {
            return Err(Errno::EPERM);
        }
        let id = self.tasks.find_process(call.node, pid)?;
        self.tasks.process_mut(id).pgid = group;
        Ok(0)
    }

    /// Returns the names of a process's node and program, for error messages.
    pub(crate) fn node_and_program_names(&self, process: ProcessId) -> (String, String) {
        let process = &self.tasks[process];
        (self.nodes[process.node.0].machine.name.clone(), process.program_name.clone())
    }
}

fn return_virtual_tid(engine: &mut Engine, call: &Call, _: i64) -> CallResult<i64> {
    Ok(i64::from(engine.tasks.threads.get(&call.thread).ok_or(Errno::ESRCH)?.virtual_tid))
}

fn clone_action(call: &Call, flags: u64, parent_tid: u64, child_tid: u64) -> Action {
    let has_flag = |flag: i32| flags & flag as u64 != 0;
    let parent_tid_ptr = if has_flag(libc::CLONE_PARENT_SETTID) { parent_tid } else { 0 };
    let child_tid_ptr = if has_flag(libc::CLONE_CHILD_SETTID) { child_tid } else { 0 };
    Action::PassToKernelThen(
        call.entry_registers,
        ExitAction::Clone {
            is_thread: has_flag(libc::CLONE_THREAD),
            parent_tid_ptr,
            child_tid_ptr,
            child_virtual_tid: None,
        },
    )
}

/// Handles `prctl`. Options that affect only the caller are passed to the kernel.
pub(crate) fn handle_prctl(engine: &mut Engine, call: &Call) -> CallResult {
    let process = engine.process(call);
    match call.int_arg(0) {
        libc::PR_SET_CHILD_SUBREAPER => {
            process.is_subreaper = call.args[1] != 0;
            Ok(Action::PassToKernel)
        }
        // Only record this setting, because the engine must be able to read every program's memory.
        libc::PR_SET_DUMPABLE => {
            process.restrictions.is_undumpable = call.args[1] == 0;
            Ok(Action::Return(0))
        }
        // `no_new_privs` is already set for all programs, so that the engine can run unprivileged.
        libc::PR_SET_NO_NEW_PRIVS if call.args[1] == 1 => {
            process.restrictions.no_new_privs = true;
            Ok(Action::Return(0))
        }
        libc::PR_GET_NO_NEW_PRIVS => Ok(Action::Return(i64::from(process.restrictions.no_new_privs))),
        libc::PR_SET_SECCOMP => engine.handle_seccomp(call),
        libc::PR_GET_SECCOMP => Ok(Action::Return(2 * i64::from(process.restrictions.has_seccomp_filter))),
        libc::PR_GET_DUMPABLE => Ok(Action::Return(i64::from(!process.restrictions.is_undumpable))),
        libc::PR_GET_TSC => {
            call.memory().write(call.args[1], &libc::PR_TSC_ENABLE.to_le_bytes())?;
            Ok(Action::Return(0))
        }
        // Programs run as an unprivileged user without capabilities, even if the engine runs as root.
        libc::PR_CAPBSET_DROP | libc::PR_SET_SECUREBITS => Err(Errno::EPERM.into()),
        libc::PR_CAP_AMBIENT if call.int_arg(1) == libc::PR_CAP_AMBIENT_RAISE => Err(Errno::EPERM.into()),
        libc::PR_SET_TSC | libc::PR_CAP_AMBIENT => Ok(Action::Return(0)),
        libc::PR_SET_NAME => {
            process.comm_name = OnceCell::new();
            Ok(Action::PassToKernel)
        }
        _ => Ok(Action::PassToKernel),
    }
}
