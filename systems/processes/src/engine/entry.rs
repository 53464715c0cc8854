//! A thread at the entry of a system call, and at its end.

use nix::errno::Errno;
use nix::sys::ptrace;
use syscalls::Sysno as S;

use crate::engine::Engine;
use crate::engine::calls::{Action, Call, Fault};
use crate::engine::processor::{self, Registers};
use crate::engine::tasks::{Next, ThreadId, Wait};
use crate::engine::turn::{CALLS_AT_ONCE, MOMENT, registers, survives};
use crate::error::Error;

impl Engine {
    /// The thread calls the system. Says whether it goes on.
    pub(super) fn called(&mut self, id: ThreadId) -> Result<bool, Error> {
        let Some(entry) = registers(self.tasks.threads[&id].tid)? else { return Ok(true) };
        self.calls(id, entry)
    }

    /// The same for one whose registers are known.
    pub(super) fn calls(&mut self, id: ThreadId, entry: Registers) -> Result<bool, Error> {
        let thread = self.thread(id);
        (thread.entry, thread.restart, thread.looks) = (entry, None, 0);
        if S::new(processor::call(&entry).0 as usize).is_none() {
            thread.next = Next::Answer(-(Errno::ENOSYS as i64));
            return Ok(true);
        }
        let call = self.call(id, entry)?;
        let now = self.time.now();
        let node = self.node(&call);
        node.calls += 1;
        let calls = node.calls;
        let (shown, passed) = self.passed(call.node);
        if calls > CALLS_AT_ONCE || passed >= MOMENT {
            self.tasks.charge_cpu_time(call.process, id, MOMENT.saturating_sub(passed));
            let next = shown.max(now + MOMENT);
            self.hold(id, Wait::HeldBack, Some(next));
            return Ok(false);
        }
        self.count_call(&call);
        if self.is_held_up(&call)? {
            return Ok(false);
        }
        if !self.sockets.broken.is_empty() {
            self.break_accepted(&call)?;
        }
        if call.number == S::exit && self.tasks.is_leader_with_siblings(&call) {
            return self.leader_leaves(&call).map(|()| false);
        }
        self.may_touch_loopback(&call);
        let closes = self.closes_direct(&call);
        let handled = match self.refused(&call)? {
            Some(refused) => Ok(refused),
            None => self.handle(&call),
        };
        let action = match handled {
            Ok(action) => action,
            Err(Fault::Answer(error)) => Action::Answer(-(error as i64)),
            Err(Fault::End(error)) => return Err(error),
        };
        match action {
            Action::Kernel => {
                if let Some(registers) = self.needs_no_look(&call, closes)? {
                    self.thread(id).entry = registers;
                    survives(ptrace::setregs(call.tid, registers))?;
                }
            }
            Action::Then(registers, after) => {
                self.thread(id).after = Some(after);
                if registers != call.entry {
                    survives(ptrace::setregs(call.tid, registers))?;
                }
            }
            Action::Answer(value) => {
                if matches!(call.number, S::getpid | S::gettid)
                    && let Some(registers) = self.needs_no_look(&call, false)?
                {
                    self.thread(id).entry = registers;
                }
                self.thread(id).next = Next::Answer(value);
            }
            Action::Yield => {
                self.thread(id).next = Next::Answer(0);
                self.lets_others_run(id);
                return Ok(false);
            }
            Action::Wait(wait, deadline) => {
                self.hold(id, wait, deadline);
                return Ok(false);
            }
        }
        Ok(true)
    }

    pub(crate) fn call(&self, id: ThreadId, entry: Registers) -> Result<Call, Error> {
        let thread = &self.tasks.threads[&id];
        let (number, args) = processor::call(&entry);
        let Some(number) = S::new(number as usize) else {
            let (node, program) = self.names(thread.process);
            return Err(Error::NotRepeatable { node, program, call: format!("system call {number}") });
        };
        Ok(Call { thread: id, process: thread.process, node: thread.node, tid: thread.tid, number, args, entry })
    }

    /// The thread is at the end of a call whose result the engine wants to see.
    pub(super) fn call_ended(&mut self, id: ThreadId) -> Result<(), Error> {
        let thread = self.thread(id);
        let Some(after) = thread.after.take() else { return Ok(()) };
        let (tid, entry) = (thread.tid, thread.entry);
        let Some(end) = registers(tid)? else { return Ok(()) };
        let call = self.call(id, entry)?;
        let registers = match self.follow(&call, after, end.rax as i64) {
            Ok(registers) => registers,
            Err(Fault::Answer(error)) => processor::ended(&entry, -(error as i64)),
            Err(Fault::End(error)) => return Err(error),
        };
        survives(ptrace::setregs(tid, registers))
    }
}
