//! Implements `wait4` and `waitid`, which wait for a child to exit, stop or continue.

use nix::errno::Errno;
use nix::libc;
use syscalls::Sysno as S;

use crate::engine::identity::VIRTUAL_UID;
use crate::engine::siginfo::Siginfo;
use crate::engine::signals::ChildStateChange;
use crate::engine::time::encode_rusage;
use crate::engine::{Action, Call, CallResult, Engine, ExitAction, ProcessId, ResumeAction, Thread, Wait};

/// The children and state changes that a wait call selects.
#[derive(Clone, Copy, Debug)]
struct WaitRequest {
    target: WaitTarget,
    /// The `options` argument of the call, such as `WNOHANG`.
    options: i32,
}

#[derive(Clone, Copy, Debug)]
enum WaitTarget {
    Any,
    Process(i32),
    Group(i32),
}

impl WaitRequest {
    fn matches(&self, pid: i32, process_group: i32) -> bool {
        match self.target {
            WaitTarget::Any => true,
            WaitTarget::Process(target_id) => pid == target_id,
            WaitTarget::Group(target_id) => process_group == target_id,
        }
    }
}

impl Engine {
    /// Handles `wait4` and `waitid`. Unless `WNOHANG` is set, the thread blocks until a matching child changes state.
    pub(crate) fn handle_wait(&mut self, call: &Call) -> CallResult {
        let request = self.parse_wait_request(call)?;
        let parent = &self.tasks[call.process];
        let mut zombies =
            parent.zombie_children.iter().filter(|(child_pid, child)| request.matches(**child_pid, child.pgid));
        if let Some((&child_pid, child)) = zombies.next().filter(|_| request.options & libc::WEXITED != 0) {
            // Wait for this exact PID, because the kernel could otherwise pick a different child.
            let host_pid = child.pid.as_raw() as u64;
            self.thread(call.thread).reaping_pid = child_pid;
            let registers = call.with_args(|args| match call.number {
                S::waitid => (args[0], args[1]) = (u64::from(libc::P_PID), host_pid),
                _ => args[0] = host_pid,
            });
            return Ok(Action::PassToKernelThen(registers, ExitAction::Callback(finish_wait)));
        }
        let mut has_live_child = false;
        for (&child_id, child) in
            self.tasks.processes.iter().filter(|(_, process)| process.parent == Some(call.process))
        {
            if request.matches(child.virtual_pid, child.pgid) {
                has_live_child = true;
                let is_requested = |change: &ChildStateChange| match change.code {
                    libc::CLD_STOPPED => request.options & libc::WSTOPPED != 0,
                    _ => request.options & libc::WCONTINUED != 0,
                };
                if let Some(change) = child.unreported_state_change.filter(is_requested) {
                    return self.report_child_state_change(call, child_id, change, request.options);
                }
            }
        }
        if !has_live_child && zombies.next().is_none() {
            return Err(Errno::ECHILD.into());
        }
        if request.options & libc::WNOHANG == 0 {
            return Ok(Action::Wait(Wait::ChildExit, None));
        }
        if call.number == S::waitid && call.args[2] != 0 {
            call.memory().write(call.args[2], &[0; 128])?;
        }
        Ok(Action::Return(0))
    }

    fn parse_wait_request(&mut self, call: &Call) -> CallResult<WaitRequest> {
        let caller_pgid = self.process(call).pgid;
        let target_id = call.int_arg(usize::from(call.number == S::waitid));
        let target = match (call.number, call.int_arg(0) as u32) {
            (S::waitid, libc::P_ALL) => WaitTarget::Any,
            (S::waitid, libc::P_PID) => WaitTarget::Process(target_id),
            (S::waitid, libc::P_PGID) => WaitTarget::Group(if target_id == 0 { caller_pgid } else { target_id }),
            (S::waitid, libc::P_PIDFD) => WaitTarget::Process(self.virtual_pid_from_pidfd(call, target_id)?),
            (S::waitid, _) => return Err(Errno::EINVAL.into()),
            _ if target_id == -1 => WaitTarget::Any,
            _ if target_id == 0 => WaitTarget::Group(caller_pgid),
            _ if target_id < 0 => WaitTarget::Group(-target_id),
            _ => WaitTarget::Process(target_id),
        };
        let options = if call.number == S::waitid { call.int_arg(3) } else { call.int_arg(2) | libc::WEXITED };
        Ok(WaitRequest { target, options })
    }

    /// Reports to the caller that a child has stopped or continued.
    fn report_child_state_change(
        &mut self,
        call: &Call,
        child: ProcessId,
        change: ChildStateChange,
        options: i32,
    ) -> CallResult {
        let child_state = self.tasks.process_mut(child);
        if options & libc::WNOWAIT == 0 {
            child_state.unreported_state_change = None;
        }
        let child_pid = child_state.virtual_pid;
        let [_, wstatus, infop, ..] = call.args;
        if call.number == S::waitid {
            if infop != 0 {
                call.memory().write(infop, &Siginfo::for_child(change.code, child_pid, change.status).0)?;
            }
            return Ok(Action::Return(0));
        }
        if wstatus != 0 {
            let wait_status = if change.code == libc::CLD_STOPPED { change.status << 8 | 0x7f } else { 0xffff };
            call.memory().write(wstatus, &wait_status.to_le_bytes())?;
        }
        Ok(Action::Return(i64::from(child_pid)))
    }

    /// Wakes the threads of `parent` that are blocked waiting for a child, so that they retry the call.
    pub(crate) fn wake_waiting_parent(&mut self, parent: ProcessId) {
        let is_waiting = |thread: &Thread| thread.process == parent && matches!(thread.wait, Some(Wait::ChildExit));
        self.wake_all(ResumeAction::HandleAgain, is_waiting);
    }
}

/// Finishes a wait call after the kernel has reported an exited child. Replaces the host's PID, UID and resource usage
/// with virtual values.
fn finish_wait(engine: &mut Engine, call: &Call, result: i64) -> CallResult<i64> {
    if result < 0 {
        return Ok(result);
    }
    let is_waitid = call.number == S::waitid;
    let child_pid = engine.tasks[call.thread].reaping_pid;
    let children = &mut engine.process(call).zombie_children;
    let Some(&child) = children.get(&child_pid) else { return Ok(result) };
    if !is_waitid || call.int_arg(3) & libc::WNOWAIT == 0 {
        children.remove(&child_pid);
        engine.process(call).children_cpu_time += child.cpu_time;
    }
    let (infop, rusage) = if is_waitid { (call.args[2], call.args[4]) } else { (0, call.args[3]) };
    if rusage != 0 {
        call.memory().write_words(rusage, &encode_rusage(child.cpu_time))?;
    }
    if infop != 0 {
        call.memory().write(infop + 16, &[child_pid.to_le_bytes(), VIRTUAL_UID.to_le_bytes()].concat())?;
    }
    Ok(if is_waitid { result } else { i64::from(child_pid) })
}
