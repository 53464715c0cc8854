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
use crate::engine::tasks::{ResumeAction, ThreadId, Wait};
use crate::error::Error;
use crate::program::NodeId;

/// How many system calls of a node lie between two changes, on average: from the first power of two to the second.
const CHANGE_INTERVAL_LOG2_RANGE: [u32; 2] = [1, 10];

/// A thread is held up for a microsecond at least, and for so many times as long at most, as a power of two: a tenth of a second.
const MAX_DELAY_LOG2: u32 = 16;

/// So many instructions of a thread are followed: each costs two changes of context.
const MAX_STEPS_PER_THREAD: u32 = 400;

/// And so many of a node.
const MAX_STEPS_PER_NODE: u32 = 5000;

/// So many instructions lie between two places at which a thread is held up at most, as a power of two.
const MAX_DELAY_GAP_LOG2: u32 = 8;

/// How a node's threads are run in another order than that of their turns.
#[derive(Debug)]
pub(crate) struct Interleaving {
    rng: ChaCha8Rng,
    /// Those with the largest number run first. A thread that nobody has seen yet has none.
    priorities: BTreeMap<ThreadId, i64>,
    /// The smallest that was given.
    lowest_priority: i64,
    /// How many system calls lie between two changes on average, as a power of two.
    change_interval_log2: u32,
    /// How many there are until the next one.
    calls_until_change: u32,
    stepped_threads: BTreeMap<ThreadId, SteppedThread>,
    /// How many instructions can still be followed.
    steps_left: u32,
    /// How often threads were held up.
    delay_count: u64,
}

/// A thread that is followed.
#[derive(Clone, Debug)]
struct SteppedThread {
    code: Rc<ProgramCode>,
    /// For so many more instructions.
    steps_left: u32,
    /// It is held up after so many.
    steps_until_delay: u32,
}

/// What becomes of a thread that was to make a system call.
enum SchedulingChange {
    /// Others run first.
    Yield,
    /// It is held up before the call.
    Delay,
    /// It is followed when a function that it is in goes on.
    SingleStep,
}

impl Interleaving {
    fn new(seed: u64, node: NodeId) -> Interleaving {
        let mut rng = crate::engine::random::node_rng(seed, node.0, u64::MAX - 1);
        let change_interval_log2 = CHANGE_INTERVAL_LOG2_RANGE[0]
            + rng.next_u32() % (CHANGE_INTERVAL_LOG2_RANGE[1] - CHANGE_INTERVAL_LOG2_RANGE[0] + 1);
        let (priorities, stepped_threads) = Default::default();
        let calls_until_change = rng.next_u32() % (2 << change_interval_log2);
        Interleaving {
            rng,
            priorities,
            lowest_priority: 0,
            change_interval_log2,
            calls_until_change,
            stepped_threads,
            steps_left: MAX_STEPS_PER_NODE,
            delay_count: 0,
        }
    }

    fn random_below(&mut self, bound: u32) -> u32 {
        self.rng.next_u32() % bound
    }

    /// A number up to twice this power of two: short and long ones are equally likely.
    fn random_log_uniform(&mut self, max_log2: u32) -> u32 {
        let power = 1 << self.random_below(max_log2 + 1);
        power + self.random_below(power)
    }

    /// The thread runs only when no other of its node can.
    fn deprioritize(&mut self, thread: ThreadId) {
        self.lowest_priority -= 1;
        self.priorities.insert(thread, self.lowest_priority);
    }

    /// Whether a change is due at this call, and which. Where threads begin or wait for one another more is at stake.
    fn next_change(&mut self, call: S) -> Option<SchedulingChange> {
        if matches!(call, S::clone | S::clone3) && self.random_below(4) > 0 {
            return Some(SchedulingChange::SingleStep);
        }
        if call != S::futex || self.random_below(4) > 0 {
            if self.calls_until_change > 0 {
                self.calls_until_change -= 1;
                return None;
            }
            self.calls_until_change = self.random_below(2 << self.change_interval_log2);
        }
        Some(match self.random_below(4) {
            0 => SchedulingChange::Yield,
            1 => SchedulingChange::Delay,
            _ => SchedulingChange::SingleStep,
        })
    }

    fn start_stepping(&mut self, thread: ThreadId, code: Rc<ProgramCode>) {
        let stepped_thread = SteppedThread {
            code,
            steps_left: MAX_STEPS_PER_THREAD.min(self.steps_left),
            steps_until_delay: self.random_log_uniform(MAX_DELAY_GAP_LOG2),
        };
        if stepped_thread.steps_left > 0 {
            self.stepped_threads.insert(thread, stepped_thread);
        }
    }

    /// A followed thread has done one more instruction. Whether it is held up now.
    fn record_step(&mut self, thread: ThreadId) -> bool {
        let next_delay_gap = self.random_log_uniform(MAX_DELAY_GAP_LOG2);
        let Some(stepped_thread) = self.stepped_threads.get_mut(&thread) else { return false };
        (self.steps_left, stepped_thread.steps_left, stepped_thread.steps_until_delay) =
            (self.steps_left - 1, stepped_thread.steps_left - 1, stepped_thread.steps_until_delay - 1);
        let should_delay = stepped_thread.steps_until_delay == 0;
        if should_delay {
            stepped_thread.steps_until_delay = next_delay_gap;
        }
        if stepped_thread.steps_left == 0 {
            self.stepped_threads.remove(&thread);
        }
        if self.steps_left == 0 {
            self.stepped_threads.clear();
        }
        should_delay
    }

    /// For how long a thread is held up now.
    fn next_delay(&mut self) -> Duration {
        self.delay_count += 1;
        Duration::from_micros(u64::from(self.random_log_uniform(MAX_DELAY_LOG2)))
    }
}

impl Engine {
    /// Runs a node's threads in an order that is drawn from this number, and holds single ones up; `None` ends that. A right program does
    /// not notice: a kernel may do the same.
    pub fn interleave(&mut self, node: NodeId, seed: Option<u64>) -> Result<(), Error> {
        let node_processes: Vec<_> =
            self.tasks.processes.iter().filter(|(_, process)| process.node == node).map(|(&id, _)| id).collect();
        self.remove_breakpoints(|process| node_processes.contains(&process))?;
        self.restore_sites(node)?;
        self.nodes[node.0].interleaving = seed.map(|seed| Interleaving::new(seed, node));
        Ok(())
    }

    /// How often threads of a node were held up since the last call.
    pub fn take_thread_delay_count(&mut self, node: NodeId) -> u64 {
        self.nodes[node.0].interleaving.as_mut().map_or(0, |interleaving| std::mem::take(&mut interleaving.delay_count))
    }

    /// The thread that runs in the place of the one whose turn it is.
    pub(crate) fn pick_interleaved_thread(&mut self, scheduled: ThreadId) -> Result<ThreadId, Error> {
        let node = self.tasks.threads[&scheduled].node;
        if self.nodes[node.0].interleaving.is_none() {
            return Ok(scheduled);
        }
        let runnable: Vec<ThreadId> =
            self.run_queue.iter().filter(|&id| self.tasks.threads[&id].node == node && self.may_run(id)).collect();
        let mut threads_to_step = Vec::new();
        let Some(interleaving) = &mut self.nodes[node.0].interleaving else { return Ok(scheduled) };
        for &id in &runnable {
            if !interleaving.priorities.contains_key(&id) {
                let priority = i64::from(interleaving.rng.next_u32());
                interleaving.priorities.insert(id, priority);
                threads_to_step.extend((interleaving.random_below(4) > 0).then_some(id));
            }
        }
        let highest_priority = runnable.into_iter().max_by_key(|id| interleaving.priorities[id]).unwrap_or(scheduled);
        for id in threads_to_step {
            self.step_from_thread_start(id)?;
        }
        Ok(highest_priority)
    }

    /// Many threads do all their work without a system call.
    fn step_from_thread_start(&mut self, id: ThreadId) -> Result<(), Error> {
        let (tid, process) = (self.tasks.threads[&id].tid, self.tasks.threads[&id].process);
        let Ok(registers) = ptrace::getregs(tid) else { return Ok(()) };
        match ProgramCode::from_tid(tid).thread_entry_point(tid, &registers) {
            Some(start_address) => self.try_set_breakpoint(process, tid, start_address),
            None => Ok(()),
        }
    }

    /// A thread waits for others by a loop: they must run before it does.
    pub(crate) fn deprioritize_thread(&mut self, id: ThreadId) {
        let node = self.tasks.threads[&id].node;
        if let Some(interleaving) = &mut self.nodes[node.0].interleaving {
            interleaving.deprioritize(id);
        }
    }

    /// Whether the thread does not make its call now, since others run first.
    pub(crate) fn maybe_delay_call(&mut self, call: &Call) -> Result<bool, Error> {
        if is_fork_or_exec(call) {
            self.remove_breakpoints(|process| process == call.process)?;
        }
        let Some(interleaving) = &mut self.nodes[call.node.0].interleaving else { return Ok(false) };
        match interleaving.next_change(call.number) {
            None => Ok(false),
            Some(SchedulingChange::Yield) => {
                interleaving.deprioritize(call.thread);
                self.thread(call.thread).resume_action = ResumeAction::HandleAgain;
                Ok(true)
            }
            Some(SchedulingChange::Delay) => {
                let deadline = self.time.now() + interleaving.next_delay();
                self.block_thread(call.thread, Wait::Throttled, Some(deadline));
                Ok(true)
            }
            // The child would have the breakpoint in its copy, and die of it.
            Some(SchedulingChange::SingleStep) if is_fork_or_exec(call) => Ok(false),
            Some(SchedulingChange::SingleStep) => {
                let frame_index = interleaving.random_below(4) as usize;
                let return_addresses = ProgramCode::from_tid(call.tid).return_addresses(call.tid, call.entry.rsp);
                if let Some(&address) = return_addresses.get(frame_index).or(return_addresses.first()) {
                    self.try_set_breakpoint(call.process, call.tid, address)?;
                }
                Ok(false)
            }
        }
    }

    /// Whether a thread goes on by single instructions.
    pub(crate) fn is_single_stepping(&self, id: ThreadId) -> bool {
        let interleaving = self.nodes[self.tasks.threads[&id].node.0].interleaving.as_ref();
        interleaving.is_some_and(|interleaving| interleaving.stepped_threads.contains_key(&id))
    }

    /// A thread was trapped. Says whether it goes on; `None` if the trap is the program's own.
    pub(crate) fn handle_interleaving_trap(&mut self, id: ThreadId) -> Result<Option<bool>, Error> {
        let (node, tid) = (self.tasks.threads[&id].node, self.tasks.threads[&id].tid);
        if self.nodes[node.0].interleaving.is_none() {
            return Ok(None);
        }
        let registers = ptrace::getregs(tid).map_err(Error::system("reading registers"))?;
        let hit_breakpoint = self.handle_breakpoint_hit(id, &registers)?;
        let Some(interleaving) = &mut self.nodes[node.0].interleaving else { return Ok(None) };
        if hit_breakpoint {
            interleaving.start_stepping(id, Rc::new(ProgramCode::from_tid(tid)));
            return Ok(Some(true));
        }
        let Some(SteppedThread { code, .. }) = interleaving.stepped_threads.get(&id).cloned() else { return Ok(None) };
        if !code.contains(registers.rip) {
            return self.step_over_library_call(id, &registers, &code).map(Some);
        }
        if !interleaving.record_step(id) {
            return Ok(Some(true));
        }
        let deadline = self.time.now() + interleaving.next_delay();
        // Who comes by meanwhile is followed from here: two that are in the middle of the same are what shows a race.
        self.set_breakpoint(self.tasks.threads[&id].process, tid, registers.rip)?;
        self.block_thread(id, Wait::Retry, Some(deadline));
        Ok(Some(false))
    }

    /// A followed thread has called a function of a library, which may be that of a lock: it is followed again when that returns. Says
    /// whether it goes on now.
    fn step_over_library_call(
        &mut self,
        id: ThreadId,
        registers: &Registers,
        code: &ProgramCode,
    ) -> Result<bool, Error> {
        let (node, tid, process) =
            (self.tasks.threads[&id].node, self.tasks.threads[&id].tid, self.tasks.threads[&id].process);
        if let Some(&address) = code.return_addresses(tid, registers.rsp).first() {
            self.try_set_breakpoint(process, tid, address)?;
        }
        let Some(interleaving) = &mut self.nodes[node.0].interleaving else { return Ok(true) };
        interleaving.stepped_threads.remove(&id);
        if interleaving.random_below(2) > 0 {
            return Ok(true);
        }
        let deadline = self.time.now() + interleaving.next_delay();
        self.block_thread(id, Wait::Retry, Some(deadline));
        Ok(false)
    }
}

/// Whether another program takes the place of this one, or a child gets a copy of its memory; threads share it.
fn is_fork_or_exec(call: &Call) -> bool {
    let flags = match call.number {
        S::fork | S::execve => return true,
        S::clone => call.args[0],
        S::clone3 => call.memory().read_u64(call.args[0]).unwrap_or_default(),
        _ => return false,
    };
    flags & libc::CLONE_VM as u64 == 0
}
