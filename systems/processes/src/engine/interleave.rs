//! Randomizes the scheduling of a node's threads, and occasionally delays one thread while the others keep running.
//!
//! A concurrency bug appears when a thread is delayed at the wrong point, and a few such points are enough. With random
//! priorities that rarely change, a bug that needs few changes appears with a known probability (Burckhardt et al.
//! 2010, "A Randomized Scheduler with Probabilistic Guarantees of Finding Bugs").
//!
//! Most of these points lie between system calls. To reach them, the engine single-steps a thread from a function entry
//! or return address, skipping library code. All choices derive from one seed, so runs are reproducible.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use self::SchedulingChange::{Delay, SingleStep, Yield};
use nix::libc;
use nix::sys::ptrace;
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::Rng;
use syscalls::Sysno as S;

use crate::engine::program_code::ProgramCode;
use crate::engine::random::node_rng;
use crate::engine::{Call, Engine, Registers, ResumeAction, Thread, ThreadId, Wait};
use crate::{Error, NodeId};

/// The range of the average number of system calls between two scheduling changes, as powers of two.
const CHANGE_INTERVAL_LOG2_RANGE: [u32; 2] = [1, 10];

/// The maximum delay of a thread in microseconds, as a power of two. Delays range from a microsecond to about 0.1
/// seconds.
const MAX_DELAY_LOG2: u32 = 16;

/// The maximum number of instructions to single-step a thread at a time. Each step costs two context switches.
const MAX_STEPS_PER_THREAD: u32 = 400;

/// The maximum total number of instructions to single-step on a node.
const MAX_STEPS_PER_NODE: u32 = 5000;

/// The maximum number of instructions between two delays of a thread, as a power of two.
const MAX_DELAY_GAP_LOG2: u32 = 8;

/// The state of a node's randomized thread scheduler.
#[derive(Debug)]
pub(crate) struct Interleaving {
    rng: ChaCha8Rng,
    /// Thread priorities. The highest priority runs first. A thread gets its priority when the scheduler first sees it.
    priorities: BTreeMap<ThreadId, i64>,
    /// The lowest priority assigned so far.
    lowest_priority: i64,
    /// The average number of system calls between two scheduling changes, as a power of two.
    change_interval_log2: u32,
    /// The number of system calls until the next scheduling change.
    calls_until_change: u32,
    stepped_threads: BTreeMap<ThreadId, SteppedThread>,
    /// The node's remaining budget of single steps.
    steps_left: u32,
    /// The number of times that a thread was delayed.
    delay_count: u64,
}

/// A thread that is being single-stepped.
#[derive(Clone, Debug)]
struct SteppedThread {
    code: Rc<ProgramCode>,
    /// The number of instructions left to single-step.
    steps_left: u32,
    /// The number of instructions until the thread's next delay.
    steps_until_delay: u32,
}

/// A scheduling change for a thread that is about to make a system call.
enum SchedulingChange {
    /// Lower the thread's priority, so that other threads run first.
    Yield,
    /// Delay the thread before the call.
    Delay,
    /// Single-step the thread once it returns to a function on its stack.
    SingleStep,
}

impl Interleaving {
    fn new(seed: u64, node: NodeId) -> Interleaving {
        let mut rng = node_rng(seed, node.0, u64::MAX - 1);
        let [min_log2, max_log2] = CHANGE_INTERVAL_LOG2_RANGE;
        let change_interval_log2 = min_log2 + rng.next_u32() % (max_log2 - min_log2 + 1);
        let calls_until_change = rng.next_u32() % (2 << change_interval_log2);
        Interleaving {
            rng,
            priorities: BTreeMap::new(),
            lowest_priority: 0,
            change_interval_log2,
            calls_until_change,
            stepped_threads: BTreeMap::new(),
            steps_left: MAX_STEPS_PER_NODE,
            delay_count: 0,
        }
    }

    fn random_below(&mut self, bound: u32) -> u32 {
        self.rng.next_u32() % bound
    }

    /// Returns a random number in `1..2^(max_log2 + 1)`. Each power-of-two range is equally likely.
    fn random_log_uniform(&mut self, max_log2: u32) -> u32 {
        let power = 1 << self.random_below(max_log2 + 1);
        power + self.random_below(power)
    }

    /// Gives a thread the lowest priority, so that it runs only when no other thread on its node can.
    fn deprioritize(&mut self, thread: ThreadId) {
        self.lowest_priority -= 1;
        self.priorities.insert(thread, self.lowest_priority);
    }

    /// Returns the scheduling change to make at this call, if any. Changes are more likely at `clone` and `futex`,
    /// where threads start and synchronize.
    fn next_change(&mut self, syscall: S) -> Option<SchedulingChange> {
        if matches!(syscall, S::clone | S::clone3) && self.random_below(4) > 0 {
            return Some(SingleStep);
        }
        if syscall != S::futex || self.random_below(4) > 0 {
            if self.calls_until_change > 0 {
                self.calls_until_change -= 1;
                return None;
            }
            self.calls_until_change = self.random_below(2 << self.change_interval_log2);
        }
        Some(match self.random_below(4) {
            0 => Yield,
            1 => Delay,
            _ => SingleStep,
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

    /// Records that a thread has executed one more instruction. Returns whether the thread should be delayed now.
    fn record_step(&mut self, thread: ThreadId) -> bool {
        let next_delay_gap = self.random_log_uniform(MAX_DELAY_GAP_LOG2);
        let Some(stepped_thread) = self.stepped_threads.get_mut(&thread) else { return false };
        self.steps_left -= 1;
        stepped_thread.steps_left -= 1;
        stepped_thread.steps_until_delay -= 1;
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

    /// Counts a delay and returns its random duration.
    fn next_delay(&mut self) -> Duration {
        self.delay_count += 1;
        Duration::from_micros(u64::from(self.random_log_uniform(MAX_DELAY_LOG2)))
    }
}

impl Engine {
    /// Schedules a node's threads in a random order derived from the given seed, and occasionally delays individual
    /// threads. `None` restores normal scheduling. A correct program is unaffected, because a real kernel may do the
    /// same.
    pub fn interleave(&mut self, node: NodeId, seed: Option<u64>) -> Result<(), Error> {
        let node_processes = self.tasks.process_ids(|process| process.node == node);
        self.remove_breakpoints(|process| node_processes.contains(&process))?;
        self.restore_sites(node)?;
        self.nodes[node.0].interleaving = seed.map(|seed| Interleaving::new(seed, node));
        Ok(())
    }

    /// Returns the number of times that a node's threads were delayed since the last call.
    pub fn take_thread_delay_count(&mut self, node: NodeId) -> u64 {
        self.nodes[node.0].interleaving.as_mut().map_or(0, |interleaving| std::mem::take(&mut interleaving.delay_count))
    }

    /// Returns the thread to run in place of `scheduled_thread`, which is the highest-priority runnable thread on the
    /// same node. Returns `scheduled_thread` if interleaving is off.
    pub(crate) fn pick_interleaved_thread(&mut self, scheduled_thread: ThreadId) -> Result<ThreadId, Error> {
        let node = self.tasks[scheduled_thread].node;
        if self.nodes[node.0].interleaving.is_none() {
            return Ok(scheduled_thread);
        }
        let runnable_threads: Vec<ThreadId> =
            self.run_queue.iter().filter(|&id| self.tasks[id].node == node && self.may_run(id)).collect();
        let mut threads_to_step = Vec::new();
        let Some(interleaving) = &mut self.nodes[node.0].interleaving else { return Ok(scheduled_thread) };
        for &id in &runnable_threads {
            if !interleaving.priorities.contains_key(&id) {
                let priority = i64::from(interleaving.rng.next_u32());
                interleaving.priorities.insert(id, priority);
                threads_to_step.extend((interleaving.random_below(4) > 0).then_some(id));
            }
        }
        let highest_priority_thread =
            runnable_threads.into_iter().max_by_key(|id| interleaving.priorities[id]).unwrap_or(scheduled_thread);
        for id in threads_to_step {
            self.step_from_thread_start(id)?;
        }
        Ok(highest_priority_thread)
    }

    /// Sets a breakpoint at a new thread's start function, because many threads do all their work without a system
    /// call.
    fn step_from_thread_start(&mut self, id: ThreadId) -> Result<(), Error> {
        let Thread { tid, process, .. } = self.tasks[id];
        let Ok(registers) = ptrace::getregs(tid) else { return Ok(()) };
        match ProgramCode::from_tid(tid).thread_entry_point(tid, &registers) {
            Some(start_address) => self.try_set_breakpoint(process, tid, start_address),
            None => Ok(()),
        }
    }

    /// Lowers the priority of a thread that is spinning, so that the threads it waits for run first.
    pub(crate) fn deprioritize_thread(&mut self, id: ThreadId) {
        let node = self.tasks[id].node;
        if let Some(interleaving) = &mut self.nodes[node.0].interleaving {
            interleaving.deprioritize(id);
        }
    }

    /// Applies a scheduling change if one is due. Returns whether the call is postponed so that other threads run
    /// first.
    pub(crate) fn maybe_delay_call(&mut self, call: &Call) -> Result<bool, Error> {
        if is_fork_or_exec(call) {
            self.remove_breakpoints(|process| process == call.process)?;
        }
        let Some(interleaving) = &mut self.nodes[call.node.0].interleaving else { return Ok(false) };
        match interleaving.next_change(call.number) {
            None => Ok(false),
            Some(Yield) => {
                interleaving.deprioritize(call.thread);
                self.thread(call.thread).resume_action = ResumeAction::HandleAgain;
                Ok(true)
            }
            Some(Delay) => {
                let deadline = self.time.now() + interleaving.next_delay();
                self.block_thread(call.thread, Wait::Throttled, Some(deadline));
                Ok(true)
            }
            // A forked child would inherit the breakpoint and be killed by it.
            Some(SingleStep) if is_fork_or_exec(call) => Ok(false),
            Some(SingleStep) => {
                let frame_index = interleaving.random_below(4) as usize;
                let return_addresses =
                    ProgramCode::from_tid(call.tid).return_addresses(call.tid, call.entry_registers.rsp);
                if let Some(&address) = return_addresses.get(frame_index).or(return_addresses.first()) {
                    self.try_set_breakpoint(call.process, call.tid, address)?;
                }
                Ok(false)
            }
        }
    }

    /// Returns whether a thread is being single-stepped.
    pub(crate) fn is_single_stepping(&self, id: ThreadId) -> bool {
        let interleaving = self.nodes[self.tasks[id].node.0].interleaving.as_ref();
        interleaving.is_some_and(|interleaving| interleaving.stepped_threads.contains_key(&id))
    }

    /// Handles a `SIGTRAP`. Returns whether the thread can keep running, or `None` if the program caused the trap
    /// itself.
    pub(crate) fn handle_interleaving_trap(&mut self, id: ThreadId) -> Result<Option<bool>, Error> {
        let Thread { node, tid, .. } = self.tasks[id];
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
        // Single-step any other thread that reaches this address during the delay, because races appear when two
        // threads are in the same code.
        self.set_breakpoint(self.tasks[id].process, tid, registers.rip)?;
        self.block_thread(id, Wait::Retry, Some(deadline));
        Ok(Some(false))
    }

    /// Handles a single-stepped thread that has entered a library function, such as a lock. Stepping resumes when the
    /// function returns. Returns whether the thread can keep running now.
    fn step_over_library_call(
        &mut self,
        id: ThreadId,
        registers: &Registers,
        code: &ProgramCode,
    ) -> Result<bool, Error> {
        let Thread { node, tid, process, .. } = self.tasks[id];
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

/// Returns whether the call replaces the program or gives a child a copy of its memory. New threads share memory, so
/// they do not count.
fn is_fork_or_exec(call: &Call) -> bool {
    let flags = match call.number {
        S::fork | S::execve => return true,
        S::clone => call.args[0],
        S::clone3 => call.memory().read_u64(call.args[0]).unwrap_or_default(),
        _ => return false,
    };
    flags & libc::CLONE_VM as u64 == 0
}
