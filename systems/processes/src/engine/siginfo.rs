//! What comes with a signal: a `siginfo_t`, in which programs find numbers that they know, and nothing of this run.

use nix::libc;

use crate::engine::Engine;
use crate::engine::identity::USER;
use crate::engine::tasks::ProcessId;
use crate::program::NodeId;

/// Where a `siginfo_t` has its fields: see `sigaction(2)`.
const SIGNAL: usize = 0;
const CODE: usize = 8;
const PID: usize = 16;
const UID: usize = 20;
const STATUS: usize = 24;
const TIMES: usize = 32;
const TIMER: usize = PID;
const OVERRUN: usize = UID;
const VALUE: usize = 24;

const SI_KERNEL: i32 = 0x80;
const SI_TIMER: i32 = -2;

#[derive(Clone, Copy, Debug)]
pub(crate) struct Siginfo(pub(crate) [u8; 128]);

impl Siginfo {
    fn new(signal: i32, code: i32) -> Siginfo {
        let mut new = Siginfo([0; 128]);
        new.set(SIGNAL, signal);
        new.set(CODE, code);
        new
    }

    /// Tells a parent of a child: see `CLD_EXITED` and its relatives.
    pub(crate) fn of_child(code: i32, child: i32, status: i32) -> Siginfo {
        let mut new = Siginfo::new(libc::SIGCHLD, code);
        new.set(PID, child);
        new.set(UID, USER as i32);
        new.set(STATUS, status);
        new
    }

    /// Comes from a timer with the value that it was made with.
    pub(crate) fn of_timer(signal: i32, timer: i32, value: u64) -> Siginfo {
        let mut new = Siginfo::new(signal, SI_TIMER);
        new.set(TIMER, timer);
        new.0[VALUE..VALUE + 8].copy_from_slice(&value.to_le_bytes());
        new
    }

    /// Comes where a program's own filter refuses a system call with a trap.
    pub(crate) fn of_refusal(place: u64, call: i32) -> Siginfo {
        const SYS_SECCOMP: i32 = 1;
        const X86_64: u32 = 0xc000_003e;
        let mut new = Siginfo::new(libc::SIGSYS, SYS_SECCOMP);
        new.0[PID..PID + 8].copy_from_slice(&place.to_le_bytes());
        new.set(VALUE, call);
        new.set(VALUE + 4, X86_64 as i32);
        new
    }

    fn int(&self, place: usize) -> i32 {
        i32::from_le_bytes(self.0[place..place + 4].try_into().expect("four bytes"))
    }

    fn set(&mut self, place: usize, value: i32) {
        self.0[place..place + 4].copy_from_slice(&value.to_le_bytes());
    }

    pub(crate) fn signal(&self) -> i32 {
        self.int(SIGNAL)
    }

    /// The same as a `signalfd_siginfo`.
    pub(crate) fn for_descriptor(&self) -> [u8; 128] {
        let mut info = [0; 128];
        let mut copy = |from: usize, to: usize, length: usize| {
            info[to..to + length].copy_from_slice(&self.0[from..from + length]);
        };
        copy(SIGNAL, 0, 4);
        copy(CODE, 8, 4);
        if self.int(CODE) == SI_TIMER {
            copy(TIMER, 24, 4);
            copy(OVERRUN, 32, 4);
        } else {
            copy(PID, 12, 4);
            copy(UID, 16, 4);
        }
        if self.signal() == libc::SIGCHLD {
            copy(STATUS, 40, 4);
        } else {
            copy(VALUE, 44, 4);
            copy(VALUE, 48, 8);
        }
        info
    }
}

impl Engine {
    /// What a process is given with a signal in the place of what the kernel says.
    pub(crate) fn translate(&mut self, of: ProcessId, info: Siginfo) -> Siginfo {
        const CLD_EXITED: i32 = libc::CLD_EXITED;
        let mut info = info;
        let node = self.tasks.processes[&of].node;
        match info.int(CODE) {
            SI_TIMER => {
                let overruns = self.timer_signal_taken(of, info.int(TIMER));
                info.set(OVERRUN, overruns);
            }
            CLD_EXITED..=libc::CLD_CONTINUED if info.signal() == libc::SIGCHLD => {
                info.set(PID, self.number_of(node, info.int(PID)));
                info.set(UID, USER as i32);
                info.0[TIMES..TIMES + 16].fill(0);
            }
            libc::SI_USER | libc::SI_TKILL if info.int(PID) == std::process::id() as i32 => {
                // The engine stands for the kernel.
                let sent = &mut self.tasks.processes.get_mut(&of).expect("the signal's target is alive").sent;
                let known = sent.iter().position(|sent| sent.signal() == info.signal());
                return known.map_or(Siginfo::new(info.signal(), SI_KERNEL), |index| sent.remove(index));
            }
            // With others, the sender itself says who it is.
            libc::SI_USER | libc::SI_TKILL => {
                info.set(PID, self.number_of(node, info.int(PID)));
                info.set(UID, USER as i32);
            }
            _ => {}
        }
        info
    }

    /// The number by which programs of a node know, or knew, this process.
    pub(crate) fn number_of(&self, node: NodeId, real: i32) -> i32 {
        let lives = self.tasks.processes.values().find(|process| process.pid.as_raw() == real && process.node == node);
        let number = lives.map(|process| process.number).or_else(|| self.nodes[node.0].old_numbers.get(&real).copied());
        number.unwrap_or_default()
    }
}
