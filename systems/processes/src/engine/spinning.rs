//! Threads that wait for another one without a system call, such as spin locks and busy queues: while one runs, no other could end its wait.
//!
//! When a thread has been silent for long, it is led from instruction to instruction. If its registers come back to where they were, again
//! and again, only others can end its loop, so it waits until its node has done something. When that was found out depends on the real
//! machine, and what comes of it does not: the loop has no memory. From then on a breakpoint tells when a thread of the process comes there.
//!
//! A long loop, or one that counts its rounds without looking at the count, may take locks on its way. It makes way for a while, each time at
//! another place, which hangs on the loop alone.
//!
//! If registers change from round to round, [`crate::engine::endless_loops`] may still prove that the loop cannot end by itself. Such a loop
//! makes way in the same manner, and also continues as soon as the memory that it reads has changed.
//!
//! Any other loop looks like a computation, and no seed determines a point at which to preempt it. So the engine lets
//! it run. Only when it is halfway to being killed for [`Bounds::silence`](crate::Bounds::silence) does the engine preempt it, and report that
//! the run may not replay.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::time::Duration;

use nix::libc;
use nix::sys::ptrace;
use nix::unistd::Pid;

use crate::engine::Engine;
use crate::engine::endless_loops::{Point, Unproven, point, prove_endless, visited_once};
use crate::engine::memory::Memory;
use crate::engine::processor::{PAUSE, RESUME_FLAG, Registers, reads_flags};
use crate::engine::sys::{self, ResumeMode, Stop};
use crate::engine::tasks::{Thread, ThreadId, Wait};
use crate::engine::turn::ignore_esrch;
use crate::error::Error;

/// The longest loop that gets a breakpoint, in instructions: an interpreter takes hundreds for an empty one. Each further look at a silent
/// thread finds loops that are so much longer.
const MAX_LOOP_INSTRUCTIONS: usize = 1000;

/// A loop whose registers came back so often looks at no counter, not in memory either: comparing it would change the flags.
const CONFIRMATION_ITERATIONS: usize = 16;

/// After the first preemption on a node, the run is already nondeterministic. Later preemptions come after this much CPU time.
const REPEATED_PREEMPTION_INTERVAL: Duration = Duration::from_secs(1);

/// The missing feature that is reported at a node's first preemption.
pub(crate) const PREEMPTION: &str =
    "deterministic preemption of a long computation without system calls (this run may not replay)";

/// The search for a loop covers at most this many times [`MAX_LOOP_INSTRUCTIONS`] instructions.
const MAX_INSPECTIONS: u32 = 8;

/// A thread that makes way waits for this long.
const YIELD_DURATION: Duration = Duration::from_millis(100);

/// From one place at which a loop makes way to the next: a prime above the length of any, so that each place has its turn.
const YIELD_POINT_STRIDE: usize = 10_007;

/// Processors have no more breakpoints.
const MAX_BREAKPOINTS: usize = 4;

/// Where threads of a process wait by spinning, and how many instructions a round takes.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct SpinLoop {
    address: u64,
    loop_length: usize,
}

/// What becomes of a thread that was led from instruction to instruction.
#[derive(Debug)]
pub(crate) enum StepOutcome {
    /// It goes on.
    Continue,
    /// It waits.
    Suspended,
    /// It stopped for another reason, which is still to be seen to.
    Stopped(Pid, Stop),
}

impl Engine {
    /// A thread is silent for long: finds out whether it waits by spinning, and lets it wait then.
    pub(crate) fn detect_spin_loop(
        &mut self,
        id: ThreadId,
        time_since_syscall: Duration,
    ) -> Result<StepOutcome, Error> {
        let tid = self.tasks.threads[&id].tid;
        if !self.can_be_unblocked(id) {
            return Ok(StepOutcome::Continue);
        }
        self.thread(id).spin_inspections = (self.tasks.threads[&id].spin_inspections + 1).min(MAX_INSPECTIONS);
        let (max_steps, memory) =
            (MAX_LOOP_INSTRUCTIONS * self.tasks.threads[&id].spin_inspections as usize, Memory(tid));
        let mut path = vec![read_registers(tid)?];
        let loop_length = loop {
            if let stopped @ StepOutcome::Stopped(..) = self.single_step(id, 1)? {
                return Ok(stopped);
            }
            let current = read_registers(tid)?;
            match path.len() {
                length if registers_match(memory, &current, &path[0]) => break length,
                length if length == max_steps => return self.inspect_changing_loop(id, &path, time_since_syscall),
                _ => path.push(current),
            }
        };
        let (mut has_counter, initial_vector_registers) = (false, vector_registers(tid)?);
        for step in 1..=CONFIRMATION_ITERATIONS * loop_length {
            if let stopped @ StepOutcome::Stopped(..) = self.single_step(id, 1)? {
                return Ok(stopped);
            }
            let current = read_registers(tid)?;
            if !registers_match(memory, &current, &path[step % loop_length]) {
                return self.inspect_changing_loop(id, &path, time_since_syscall);
            }
            has_counter |= current != path[step % loop_length];
        }
        // A floating-point or SIMD computation may leave all general registers unchanged.
        if vector_registers(tid)? != initial_vector_registers {
            return self.inspect_changing_loop(id, &path, time_since_syscall);
        }
        if has_counter || loop_length > MAX_LOOP_INSTRUCTIONS {
            return self.yield_in_loop(id, visited_once(path.iter().map(point)), time_since_syscall);
        }
        // Who does not have to wait never comes to the instruction that is made for this.
        let addresses = || path.iter().map(|registers| registers.rip);
        let pause = addresses().find(|&address| memory.read(address).is_ok_and(|code| code == PAUSE));
        let address = pause.or(addresses().max()).expect("the instruction path is not empty");
        while read_registers(tid)?.rip != address {
            if let stopped @ StepOutcome::Stopped(..) = self.single_step(id, 1)? {
                return Ok(stopped);
            }
        }
        let spin = SpinLoop { address, loop_length };
        let known_spins = &mut self
            .tasks
            .processes
            .get_mut(&self.tasks.threads[&id].process)
            .expect("a live thread has a live process")
            .spin_loops;
        if known_spins.iter().all(|known_spins| known_spins.address != address) && known_spins.len() < MAX_BREAKPOINTS {
            known_spins.push(spin);
        }
        Ok(self.suspend_spinning_thread(id, spin))
    }

    /// Handles a thread whose registers change from round to round of `path`. It makes way if the changes cannot end its loop.
    fn inspect_changing_loop(
        &mut self,
        id: ThreadId,
        path: &[Registers],
        time_since_syscall: Duration,
    ) -> Result<StepOutcome, Error> {
        let tid = self.tasks.threads[&id].tid;
        let start = read_registers(tid)?;
        if !path.iter().any(|earlier| point(earlier) == point(&start)) {
            return Ok(self.preempt_if_overdue(id, time_since_syscall));
        }
        // A breakpoint would look like a completed step.
        sys::set_breakpoints(tid, &[]);
        self.thread(id).breakpoint_count = 0;
        let endless = match prove_endless(tid, start) {
            Ok(endless) => endless,
            Err(Unproven::MayEnd) => return Ok(self.preempt_if_overdue(id, time_since_syscall)),
            Err(Unproven::Ended(stop)) => return Ok(StepOutcome::Stopped(tid, stop)),
        };
        let outcome = self.yield_in_loop(id, endless.points, time_since_syscall)?;
        if matches!(outcome, StepOutcome::Suspended) {
            let read = |(address, size)| Some((address, Memory(tid).read_bytes(address, size).ok()?));
            self.thread(id).spin_inputs = endless.inputs.into_iter().filter_map(read).collect();
        }
        Ok(outcome)
    }

    /// A thread came to a breakpoint, or waits there: says whether it spins still.
    pub(crate) fn recheck_spin_loop(&mut self, id: ThreadId, spin: SpinLoop) -> Result<StepOutcome, Error> {
        let tid = self.tasks.threads[&id].tid;
        let start = read_registers(tid)?;
        // None of them may stop it on its way round.
        sys::set_breakpoints(tid, &[]);
        self.thread(id).breakpoint_count = 0;
        if let stopped @ StepOutcome::Stopped(..) = self.single_step(id, spin.loop_length)? {
            return Ok(stopped);
        }
        if read_registers(tid)? == start && self.can_be_unblocked(id) {
            return Ok(self.suspend_spinning_thread(id, spin));
        }
        Ok(StepOutcome::Continue)
    }

    /// The place at which a thread stands, if threads of its process spin there.
    pub(crate) fn known_spin(&self, id: ThreadId) -> Result<Option<SpinLoop>, Error> {
        let thread = &self.tasks.threads[&id];
        let known_spins = &self.tasks.processes[&thread.process].spin_loops;
        if known_spins.is_empty() {
            return Ok(None);
        }
        let address = read_registers(thread.tid)?.rip;
        Ok(known_spins.iter().find(|spin| spin.address == address).copied())
    }

    /// Sets the breakpoints of a thread that is about to run, and lets it pass the one at which it may stand.
    pub(crate) fn set_spin_breakpoints(&mut self, id: ThreadId) -> Result<(), Error> {
        let thread = &self.tasks.threads[&id];
        let tid = thread.tid;
        let spins = &self.tasks.processes[&thread.process].spin_loops;
        if spins.len() == thread.breakpoint_count {
            return Ok(());
        }
        let addresses: Vec<u64> = spins.iter().map(|spin| spin.address).collect();
        // Where a machine has none, each wait takes its time to be found out.
        sys::set_breakpoints(tid, &addresses);
        self.thread(id).breakpoint_count = addresses.len();
        let start = read_registers(tid)?;
        if addresses.contains(&start.rip) {
            ignore_esrch(ptrace::setregs(tid, Registers { eflags: start.eflags | RESUME_FLAG, ..start }))?;
        }
        Ok(())
    }

    fn suspend_spinning_thread(&mut self, id: ThreadId, spin: SpinLoop) -> StepOutcome {
        self.thread(id).spin = Some(spin);
        self.watchdog.record_preemption();
        self.block_thread(id, Wait::Spin, None);
        StepOutcome::Suspended
    }

    /// Preempts a thread that is not known to spin, but only as the last resort before the watchdog kills it.
    fn preempt_if_overdue(&mut self, id: ThreadId, time_since_syscall: Duration) -> StepOutcome {
        let node = self.tasks.threads[&id].node;
        let is_repeated =
            self.nodes[node.0].lacks.contains(&PREEMPTION) && time_since_syscall >= REPEATED_PREEMPTION_INTERVAL;
        if !is_repeated && time_since_syscall < self.bounds.silence / 2 {
            return StepOutcome::Continue;
        }
        self.report_unsupported_feature(node, PREEMPTION);
        self.yield_to_other_threads(id)
    }

    /// Lets a thread make way at one of the `points` that each round of its loop passes. The first choice is in the outermost function, which
    /// holds the fewest locks.
    fn yield_in_loop(
        &mut self,
        id: ThreadId,
        points: BTreeSet<Point>,
        time_since_syscall: Duration,
    ) -> Result<StepOutcome, Error> {
        let mut points = Vec::from_iter(points);
        points.sort_by_key(|&(rsp, rip)| (Reverse(rsp), rip));
        let Some(index) = (self.tasks.threads[&id].yield_count * YIELD_POINT_STRIDE).checked_rem(points.len()) else {
            return Ok(self.preempt_if_overdue(id, time_since_syscall));
        };
        for _ in 0..=MAX_LOOP_INSTRUCTIONS * MAX_INSPECTIONS as usize {
            if point(&read_registers(self.tasks.threads[&id].tid)?) == points[index] {
                self.thread(id).yield_count += 1;
                return Ok(self.yield_to_other_threads(id));
            }
            if let stopped @ StepOutcome::Stopped(..) = self.single_step(id, 1)? {
                return Ok(stopped);
            }
        }
        Ok(StepOutcome::Continue)
    }

    fn yield_to_other_threads(&mut self, id: ThreadId) -> StepOutcome {
        self.thread(id).spin_inspections = 0;
        self.watchdog.record_preemption();
        let deadline = self.time.now() + YIELD_DURATION;
        self.block_thread(id, Wait::Spin, Some(deadline));
        StepOutcome::Suspended
    }

    /// Leads a thread over so many instructions.
    fn single_step(&self, id: ThreadId, instructions: usize) -> Result<StepOutcome, Error> {
        let tid = self.tasks.threads[&id].tid;
        let mut remaining = instructions;
        while remaining > 0 {
            ignore_esrch(sys::resume(tid, ResumeMode::Step, 0))?;
            match sys::wait(Some(tid)).map_err(Error::system("waiting for a program"))? {
                // A late interruption by the watchdog arrives before the instruction has run.
                (_, Stop::Signal(libc::SIGSTOP)) => {}
                (_, Stop::Signal(libc::SIGTRAP)) if is_step(tid) => remaining -= 1,
                (tid, stop) => return Ok(StepOutcome::Stopped(tid, stop)),
            }
        }
        Ok(StepOutcome::Continue)
    }

    /// Whether anything but the thread itself can change what it sees: another thread of its node, or a timer's signal.
    fn can_be_unblocked(&self, id: ThreadId) -> bool {
        let thread = &self.tasks.threads[&id];
        let may_run = |wait: &Option<Wait>| !matches!(wait, Some(Wait::Child | Wait::VforkChild(_)));
        let has_other_threads =
            self.tasks.node_threads(thread.node).any(|(other, thread)| other != id && may_run(&thread.wait));
        has_other_threads || !self.tasks.processes[&thread.process].timers.is_empty()
    }
}

/// Returns whether another thread has changed the memory that could end this thread's loop.
pub(crate) fn has_new_input(thread: &Thread) -> bool {
    let memory = Memory(thread.tid);
    thread.spin_inputs.iter().any(|(address, bytes)| memory.read_bytes(*address, bytes.len()).as_ref() != Ok(bytes))
}

/// Whether a thread is where it was, but for flags that its next instruction does not look at: adding to a counter sets them.
fn registers_match(memory: Memory, current: &Registers, earlier: &Registers) -> bool {
    Registers { eflags: earlier.eflags, ..*current } == *earlier
        && (current.eflags == earlier.eflags || memory.read::<8>(current.rip).is_ok_and(|code| !reads_flags(&code)))
}

/// A breakpoint sets a flag, which is none of the program's.
fn read_registers(tid: Pid) -> Result<Registers, Error> {
    let current = ptrace::getregs(tid).map_err(Error::system("reading registers"))?;
    Ok(Registers { eflags: current.eflags & !RESUME_FLAG, ..current })
}

/// Returns whether a `SIGTRAP` comes from single-stepping or a debug register, and not from an `int3` instruction or another thread.
fn is_step(tid: Pid) -> bool {
    ptrace::getsiginfo(tid).is_ok_and(|info| info.si_code > 0 && info.si_code != libc::SI_KERNEL)
}

/// Returns the x87 and SSE registers.
fn vector_registers(tid: Pid) -> Result<([u32; 32], [u32; 64]), Error> {
    let fp_registers =
        ptrace::getregset::<ptrace::regset::NT_PRFPREG>(tid).map_err(Error::system("reading registers"))?;
    Ok((fp_registers.st_space, fp_registers.xmm_space))
}
