//! Threads in another order: which of a node's threads runs next is drawn, and now and then one is held up in the middle of its work
//! while the others go on.
//!
//! A bug between threads shows when one stands still at the wrong place. Few such places are enough: with random priorities that change
//! seldom, a bug that needs few changes shows with a probability that is known (Burckhardt et al. 2010, "A Randomized Scheduler with
//! Probabilistic Guarantees of Finding Bugs"). Most places lie between two system calls. There a thread is followed: from where a function
//! of the program begins or goes on, instruction by instruction, but for what libraries do. All of it is drawn from one number, so that a
//! run repeats.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use nix::libc;
use nix::sys::ptrace;
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::RngCore;
use syscalls::Sysno as S;

use crate::engine::Engine;
use crate::engine::calls::Call;
use crate::engine::processor::Registers;
use crate::engine::program_code::ProgramCode;
use crate::engine::tasks::{Next, ThreadId, Wait};
use crate::error::Error;
use crate::program::NodeId;

/// How many system calls of a node lie between two changes, on average: from the first power of two to the second.
const SELDOM: [u32; 2] = [1, 10];

/// A thread is held up for a microsecond at least, and for so many times as long at most, as a power of two: a tenth of a second.
const LONGEST: u32 = 16;

/// So many instructions of a thread are followed: each costs two changes of context.
const FOLLOWED: u32 = 400;

/// And so many of a node.
const FOLLOWED_IN_ALL: u32 = 5000;

/// So many instructions lie between two places at which a thread is held up at most, as a power of two.
const FARTHEST: u32 = 8;

/// How a node's threads are run in another order than that of their turns.
#[derive(Debug)]
pub(crate) struct Interleaving {
    random: ChaCha8Rng,
    /// Those with the largest number run first. A thread that nobody has seen yet has none.
    priorities: BTreeMap<ThreadId, i64>,
    /// The smallest that was given.
    last: i64,
    /// How many system calls lie between two changes on average, as a power of two.
    every: u32,
    /// How many there are until the next one.
    calls: u32,
    followed: BTreeMap<ThreadId, Followed>,
    /// How many instructions can still be followed.
    left: u32,
    /// How often threads were held up.
    held: u64,
}

/// A thread that is followed.
#[derive(Clone, Debug)]
struct Followed {
    code: Rc<ProgramCode>,
    /// For so many more instructions.
    left: u32,
    /// It is held up after so many.
    hold: u32,
}

/// What becomes of a thread that was to make a system call.
enum Change {
    /// Others run first.
    Yield,
    /// It is held up before the call.
    Hold,
    /// It is followed when a function that it is in goes on.
    Follow,
}

impl Interleaving {
    fn new(draw: u64, node: NodeId) -> Interleaving {
        let mut random = crate::engine::random::stream(draw, node.0, u64::MAX - 1);
        let every = SELDOM[0] + random.next_u32() % (SELDOM[1] - SELDOM[0] + 1);
        let (priorities, followed) = Default::default();
        let calls = random.next_u32() % (2 << every);
        Interleaving { random, priorities, last: 0, every, calls, followed, left: FOLLOWED_IN_ALL, held: 0 }
    }

    fn below(&mut self, most: u32) -> u32 {
        self.random.next_u32() % most
    }

    /// A number up to twice this power of two: short and long ones are equally likely.
    fn up_to(&mut self, most: u32) -> u32 {
        let power = 1 << self.below(most + 1);
        power + self.below(power)
    }

    /// The thread runs only when no other of its node can.
    fn lower(&mut self, thread: ThreadId) {
        self.last -= 1;
        self.priorities.insert(thread, self.last);
    }

    /// Whether a change is due at this call, and which. Where threads begin or wait for one another more is at stake.
    fn change(&mut self, call: S) -> Option<Change> {
        if matches!(call, S::clone | S::clone3) && self.below(4) > 0 {
            return Some(Change::Follow);
        }
        if call != S::futex || self.below(4) > 0 {
            if self.calls > 0 {
                self.calls -= 1;
                return None;
            }
            self.calls = self.below(2 << self.every);
        }
        Some(match self.below(4) {
            0 => Change::Yield,
            1 => Change::Hold,
            _ => Change::Follow,
        })
    }

    fn follow(&mut self, thread: ThreadId, code: Rc<ProgramCode>) {
        let followed = Followed { code, left: FOLLOWED.min(self.left), hold: self.up_to(FARTHEST) };
        if followed.left > 0 {
            self.followed.insert(thread, followed);
        }
    }

    /// A followed thread has done one more instruction. Whether it is held up now.
    fn has_stepped(&mut self, thread: ThreadId) -> bool {
        let hold = self.up_to(FARTHEST);
        let Some(followed) = self.followed.get_mut(&thread) else { return false };
        (self.left, followed.left, followed.hold) = (self.left - 1, followed.left - 1, followed.hold - 1);
        let is_held_up = followed.hold == 0;
        if is_held_up {
            followed.hold = hold;
        }
        if followed.left == 0 {
            self.followed.remove(&thread);
        }
        if self.left == 0 {
            self.followed.clear();
        }
        is_held_up
    }

    /// For how long a thread is held up now.
    fn time(&mut self) -> Duration {
        self.held += 1;
        Duration::from_micros(u64::from(self.up_to(LONGEST)))
    }
}

impl Engine {
    /// Runs a node's threads in an order that is drawn from this number, and holds single ones up; `None` ends that. A right program does
    /// not notice: a kernel may do the same.
    pub fn interleave(&mut self, node: NodeId, draw: Option<u64>) -> Result<(), Error> {
        let of_node: Vec<_> =
            self.tasks.processes.iter().filter(|(_, process)| process.node == node).map(|(&id, _)| id).collect();
        self.remove_breakpoints(|process| of_node.contains(&process))?;
        self.restore_sites(node)?;
        self.nodes[node.0].interleaving = draw.map(|draw| Interleaving::new(draw, node));
        Ok(())
    }

    /// How often threads of a node were held up since the last call.
    pub fn take_held_up(&mut self, node: NodeId) -> u64 {
        self.nodes[node.0].interleaving.as_mut().map_or(0, |interleaving| std::mem::take(&mut interleaving.held))
    }

    /// The thread that runs in the place of the one whose turn it is.
    pub(crate) fn instead_of_turn(&mut self, turn: ThreadId) -> Result<ThreadId, Error> {
        let node = self.tasks.threads[&turn].node;
        if self.nodes[node.0].interleaving.is_none() {
            return Ok(turn);
        }
        let able: Vec<ThreadId> =
            self.run_queue.iter().filter(|&id| self.tasks.threads[&id].node == node && self.may_run(id)).collect();
        let mut begin = Vec::new();
        let Some(interleaving) = &mut self.nodes[node.0].interleaving else { return Ok(turn) };
        for &id in &able {
            if !interleaving.priorities.contains_key(&id) {
                let priority = i64::from(interleaving.random.next_u32());
                interleaving.priorities.insert(id, priority);
                begin.extend((interleaving.below(4) > 0).then_some(id));
            }
        }
        let first = able.into_iter().max_by_key(|id| interleaving.priorities[id]).unwrap_or(turn);
        for id in begin {
            self.follow_from_beginning(id)?;
        }
        Ok(first)
    }

    /// Many threads do all their work without a system call.
    fn follow_from_beginning(&mut self, id: ThreadId) -> Result<(), Error> {
        let (tid, process) = (self.tasks.threads[&id].tid, self.tasks.threads[&id].process);
        let Ok(registers) = ptrace::getregs(tid) else { return Ok(()) };
        match ProgramCode::of(tid).beginning(tid, &registers) {
            Some(beginning) => self.try_breakpoint(process, tid, beginning),
            None => Ok(()),
        }
    }

    /// A thread waits for others by a loop: they must run before it does.
    pub(crate) fn lets_others_run(&mut self, id: ThreadId) {
        let node = self.tasks.threads[&id].node;
        if let Some(interleaving) = &mut self.nodes[node.0].interleaving {
            interleaving.lower(id);
        }
    }

    /// Whether the thread does not make its call now, since others run first.
    pub(crate) fn is_held_up(&mut self, call: &Call) -> Result<bool, Error> {
        if leaves_memory(call) {
            self.remove_breakpoints(|process| process == call.process)?;
        }
        let Some(interleaving) = &mut self.nodes[call.node.0].interleaving else { return Ok(false) };
        match interleaving.change(call.number) {
            None => Ok(false),
            Some(Change::Yield) => {
                interleaving.lower(call.thread);
                self.thread(call.thread).next = Next::HandleAgain;
                Ok(true)
            }
            Some(Change::Hold) => {
                let deadline = self.time.now() + interleaving.time();
                self.hold(call.thread, Wait::HeldBack, Some(deadline));
                Ok(true)
            }
            // The child would have the breakpoint in its copy, and die of it.
            Some(Change::Follow) if leaves_memory(call) => Ok(false),
            Some(Change::Follow) => {
                let place = interleaving.below(4) as usize;
                let returns = ProgramCode::of(call.tid).returns(call.tid, call.entry.rsp);
                if let Some(&address) = returns.get(place).or(returns.first()) {
                    self.try_breakpoint(call.process, call.tid, address)?;
                }
                Ok(false)
            }
        }
    }

    /// Whether a thread goes on by single instructions.
    pub(crate) fn is_followed(&self, id: ThreadId) -> bool {
        let interleaving = self.nodes[self.tasks.threads[&id].node.0].interleaving.as_ref();
        interleaving.is_some_and(|interleaving| interleaving.followed.contains_key(&id))
    }

    /// A thread was trapped. Says whether it goes on; `None` if the trap is the program's own.
    pub(crate) fn trapped(&mut self, id: ThreadId) -> Result<Option<bool>, Error> {
        let (node, tid) = (self.tasks.threads[&id].node, self.tasks.threads[&id].tid);
        if self.nodes[node.0].interleaving.is_none() {
            return Ok(None);
        }
        let registers = ptrace::getregs(tid).map_err(Error::system("reading registers"))?;
        let meets_breakpoint = self.meets_breakpoint(id, &registers)?;
        let Some(interleaving) = &mut self.nodes[node.0].interleaving else { return Ok(None) };
        if meets_breakpoint {
            interleaving.follow(id, Rc::new(ProgramCode::of(tid)));
            return Ok(Some(true));
        }
        let Some(Followed { code, .. }) = interleaving.followed.get(&id).cloned() else { return Ok(None) };
        if !code.has(registers.rip) {
            return self.leave_to_library(id, &registers, &code).map(Some);
        }
        if !interleaving.has_stepped(id) {
            return Ok(Some(true));
        }
        let deadline = self.time.now() + interleaving.time();
        // Who comes by meanwhile is followed from here: two that are in the middle of the same are what shows a race.
        self.set_breakpoint(self.tasks.threads[&id].process, tid, registers.rip)?;
        self.hold(id, Wait::Retry, Some(deadline));
        Ok(Some(false))
    }

    /// A followed thread has called a function of a library, which may be that of a lock: it is followed again when that returns. Says
    /// whether it goes on now.
    fn leave_to_library(&mut self, id: ThreadId, registers: &Registers, code: &ProgramCode) -> Result<bool, Error> {
        let (node, tid, process) =
            (self.tasks.threads[&id].node, self.tasks.threads[&id].tid, self.tasks.threads[&id].process);
        if let Some(&address) = code.returns(tid, registers.rsp).first() {
            self.try_breakpoint(process, tid, address)?;
        }
        let Some(interleaving) = &mut self.nodes[node.0].interleaving else { return Ok(true) };
        interleaving.followed.remove(&id);
        if interleaving.below(2) > 0 {
            return Ok(true);
        }
        let deadline = self.time.now() + interleaving.time();
        self.hold(id, Wait::Retry, Some(deadline));
        Ok(false)
    }
}

/// Whether another program takes the place of this one, or a child gets a copy of its memory; threads share it.
fn leaves_memory(call: &Call) -> bool {
    let flags = match call.number {
        S::fork | S::execve => return true,
        S::clone => call.args[0],
        S::clone3 => call.memory().word(call.args[0]).unwrap_or_default(),
        _ => return false,
    };
    flags & libc::CLONE_VM as u64 == 0
}
