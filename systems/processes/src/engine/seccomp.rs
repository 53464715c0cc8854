//! Programs that lock themselves up: their own filter refuses system calls, and the engine's goes on.
//!
//! The kernel asks both filters also about the calls that a thread makes for the engine, which a program does not allow. So what would refuse
//! a call is changed to a trace when the program sets its filter, and the engine refuses in its place. It lets its own calls pass.

use std::rc::Rc;

use nix::errno::Errno;
use nix::libc;
use nix::sys::ptrace;
use syscalls::Sysno as S;

use crate::engine::Engine;
use crate::engine::calls::{Action, Call, Fault};
use crate::engine::delivery::{Signals, bit};
use crate::engine::filters::strictest;
use crate::engine::processor::CODE;
use crate::engine::siginfo::Siginfo;
use crate::engine::start::poke;
use crate::engine::sys;
use crate::engine::tasks::{After, Process};
use crate::error::Error;

/// The instruction of a filter that returns a constant.
const RETURN: u16 = (libc::BPF_RET | libc::BPF_K) as u16;

/// What a trace says that stands for one of these; for an error, it says which.
const KILLS: u32 = 0xffff;
const TRAPS: u32 = 0xfffe;

/// A filter in a program's memory that was changed for the call that sets it.
#[derive(Clone, Debug)]
pub(crate) struct Changed {
    address: u64,
    original: Vec<u8>,
}

impl Engine {
    /// `seccomp`, and `prctl` in its place: a filter is changed while the kernel reads it.
    pub(crate) fn handle_filter(&mut self, call: &Call) -> Result<Action, Fault> {
        let sets = match call.number {
            S::seccomp => call.int(0) as u32 == libc::SECCOMP_SET_MODE_FILTER,
            _ => call.int(1) as u32 == libc::SECCOMP_MODE_FILTER,
        };
        if !sets {
            return Ok(Action::Kernel);
        }
        // a `sock_fprog`: how many instructions, and where
        let memory = call.memory();
        let (count, address) = (u64::from(memory.half(call.args[2])? as u16), memory.word(call.args[2] + 8)?);
        let original = memory.bytes(address, count as usize * 8)?;
        let changed: Vec<u8> = original.chunks_exact(8).flat_map(traced).collect();
        // It may be where the program itself can't write.
        poke(call.tid, address, &changed)?;
        self.thread(call.thread).filter = Some(Changed { address, original });
        Ok(Action::Then(call.entry, After::Follow(set)))
    }

    /// What becomes of a call that the program's own filter refuses.
    pub(crate) fn refused(&mut self, call: &Call) -> Result<Option<Action>, Error> {
        let from_clock = (CODE..CODE + 0x1000).contains(&call.entry.rip);
        if !self.tasks.processes[&call.process].hardening.filtered || from_clock {
            return Ok(None);
        }
        let why = ptrace::getevent(call.tid).map_err(Error::system("reading a ptrace event"))? as u32;
        let Process { pid: process, filters, .. } = &self.tasks.processes[&call.process];
        let process = *process;
        let why = match filters.len() {
            _ if why == 0 => return Ok(None),
            0 | 1 => why,
            _ => refusal(strictest(filters, call)).unwrap_or(why),
        };
        match why {
            KILLS => {
                let caught = Signals::of(call.tid).is_some_and(|signals| signals.caught & bit(libc::SIGSYS) != 0);
                sys::signal_thread(process, call.tid, if caught { libc::SIGKILL } else { libc::SIGSYS });
            }
            TRAPS => {
                let siginfo = Siginfo::of_refusal(call.entry.rip, call.number.id());
                self.signals.postpone(call.thread, siginfo);
                sys::signal_thread(process, call.tid, libc::SIGSYS);
                return Ok(Some(Action::Answer(i64::from(call.number.id()))));
            }
            error => return Ok(Some(Action::Answer(-i64::from(error)))),
        }
        Ok(Some(Action::Answer(-(Errno::ENOSYS as i64))))
    }
}

/// The same instruction, unless it refuses a call.
fn traced(instruction: &[u8]) -> [u8; 8] {
    let mut changed: [u8; 8] = instruction.try_into().expect("eight bytes");
    let value = u32::from_le_bytes([changed[4], changed[5], changed[6], changed[7]]);
    if u16::from_le_bytes([changed[0], changed[1]]) == RETURN
        && let Some(why) = refusal(value)
    {
        changed[4..].copy_from_slice(&(libc::SECCOMP_RET_TRACE | why).to_le_bytes());
    }
    changed
}

/// What a trace says in the place of a filter's answer; `None` if that refuses nothing.
fn refusal(answer: u32) -> Option<u32> {
    match answer & libc::SECCOMP_RET_ACTION_FULL {
        libc::SECCOMP_RET_ERRNO => Some((answer & libc::SECCOMP_RET_DATA).min(4095)),
        libc::SECCOMP_RET_TRAP => Some(TRAPS),
        libc::SECCOMP_RET_KILL_THREAD | libc::SECCOMP_RET_KILL_PROCESS => Some(KILLS),
        _ => None,
    }
}

/// The kernel has read the filter: the program finds it as it was.
fn set(engine: &mut Engine, call: &Call, result: i64) -> Result<i64, Fault> {
    if let Some(Changed { address, original }) = engine.thread(call.thread).filter.take() {
        poke(call.tid, address, &original)?;
        if result >= 0 {
            engine.process(call).filters.push(Rc::new(original));
        }
    }
    engine.process(call).hardening.filtered |= result >= 0;
    Ok(result)
}
