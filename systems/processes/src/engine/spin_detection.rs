//! Detects threads that busy-wait without making system calls, for example on a spin lock or a polled queue. Only one
//! thread runs at a time, so such a wait could otherwise never end.
//!
//! The engine single-steps a thread that has made no system call for a long time. If the registers repeat on every
//! iteration, only another thread can end the loop, so the thread is suspended until something happens on its node. The
//! moment of detection depends on the host, but the outcome does not, because the loop has no state. A breakpoint then
//! catches any thread of the process that reaches the same loop.
//!
//! A long loop, or a loop that increments a counter without reading it, may take locks. Such a loop yields for a fixed
//! time. It yields at a different instruction each time, and the choice of instruction depends only on the loop.
//!
//! If the registers change between iterations, [`crate::engine::endless_loops`] may still prove that the loop cannot
//! end by itself. Such a loop yields in the same way, and also resumes as soon as the memory that it reads changes.
//!
//! Any other loop looks like a computation and has no deterministic preemption point, so the engine lets it run. Once
//! the thread is halfway to being killed for exceeding [`Bounds::silence`](crate::Bounds::silence), the engine preempts
//! it and reports that the run may not replay.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::time::Duration;

use nix::libc;
use nix::sys::ptrace;
use nix::unistd::Pid;

use crate::Error;
use crate::engine::arch::{PAUSE_INSTRUCTION, RESUME_FLAG, reads_flags};
use crate::engine::endless_loops::{CodeLocation, ProofError, code_location, locations_visited_once, prove_endless};
use crate::engine::sys::{self, ResumeMode, StopReason};
use crate::engine::turn::{ignore_esrch, resume_past_interrupts};
use crate::engine::{Engine, Memory, Registers, Thread, ThreadId, Wait};

/// The maximum length, in instructions, of a loop that gets a breakpoint. An interpreter needs hundreds of instructions
/// for an empty loop. Each further inspection of a thread extends the search by this many instructions.
const MAX_LOOP_INSTRUCTIONS: usize = 1000;

/// The number of iterations for which the registers must repeat. Such a loop does not test a counter, even one in
/// memory, because the comparison would change the flags.
const CONFIRMATION_ITERATIONS: usize = 16;

/// After the first preemption on a node, the run is already nondeterministic. Later preemptions come after this much
/// CPU time.
const REPEATED_PREEMPTION_INTERVAL: Duration = Duration::from_secs(1);

/// The unsupported feature that is reported at a node's first preemption.
const PREEMPTION_FEATURE: &str =
    "deterministic preemption of a long computation without system calls (this run may not replay)";

/// The search for a loop covers at most this many times [`MAX_LOOP_INSTRUCTIONS`] instructions.
const MAX_INSPECTIONS: u32 = 8;

/// The simulated time for which a thread waits when it yields.
const YIELD_DURATION: Duration = Duration::from_millis(100);

/// The distance between a loop's successive yield points. It is a prime larger than any loop length, so every point is
/// eventually chosen.
const YIELD_POINT_STRIDE: usize = 10_007;

/// The number of hardware breakpoints that the CPU provides.
const MAX_BREAKPOINTS: usize = 4;

/// A spin loop that has been detected in a process.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct SpinLoop {
    /// The address of the instruction that has the breakpoint.
    address: u64,
    /// The number of instructions in one iteration.
    loop_length: usize,
}

/// The state of a thread after the engine has single-stepped it.
#[derive(Debug)]
pub(crate) enum StepOutcome {
    /// The thread can continue to run.
    Continue,
    /// The thread has been suspended.
    Suspended,
    /// The thread stopped for another reason. The caller must handle the stop.
    Stopped(Pid, StopReason),
}

impl Engine {
    /// Inspects a thread that has made no system call for `time_since_syscall`, and suspends it if it is spinning.
    pub(crate) fn detect_spin_loop(
        &mut self,
        id: ThreadId,
        time_since_syscall: Duration,
    ) -> Result<StepOutcome, Error> {
        let tid = self.tasks[id].tid;
        if !self.can_be_unblocked(id) {
            return Ok(StepOutcome::Continue);
        }
        if self.is_polling_clock(id) {
            return Ok(self.preempt_if_overdue(id, time_since_syscall));
        }
        let inspection_count = &mut self.thread(id).spin_inspection_count;
        *inspection_count = (*inspection_count + 1).min(MAX_INSPECTIONS);
        let max_steps = MAX_LOOP_INSTRUCTIONS * *inspection_count as usize;
        let memory = Memory(tid);
        let mut register_trace = vec![read_registers(tid)?];
        let loop_length = loop {
            if let Some(stop_outcome) = self.single_step(id, 1)? {
                return Ok(stop_outcome);
            }
            let current_registers = read_registers(tid)?;
            match register_trace.len() {
                length if registers_match(memory, &current_registers, &register_trace[0]) => break length,
                length if length == max_steps => {
                    return self.inspect_changing_loop(id, &register_trace, time_since_syscall);
                }
                _ => register_trace.push(current_registers),
            }
        };
        let (mut has_counter, initial_vector_registers) = (false, vector_registers(tid)?);
        for step in 1..=CONFIRMATION_ITERATIONS * loop_length {
            if let Some(stop_outcome) = self.single_step(id, 1)? {
                return Ok(stop_outcome);
            }
            let current_registers = read_registers(tid)?;
            if !registers_match(memory, &current_registers, &register_trace[step % loop_length]) {
                return self.inspect_changing_loop(id, &register_trace, time_since_syscall);
            }
            has_counter |= current_registers != register_trace[step % loop_length];
        }
        // A floating-point or SIMD computation may leave all general registers unchanged.
        if vector_registers(tid)? != initial_vector_registers {
            return self.inspect_changing_loop(id, &register_trace, time_since_syscall);
        }
        if has_counter || loop_length > MAX_LOOP_INSTRUCTIONS {
            return self.yield_in_loop(
                id,
                locations_visited_once(register_trace.iter().map(code_location)),
                time_since_syscall,
            );
        }
        // Prefer the address of a `pause_address` instruction, because a thread reaches it only when it has to wait.
        let addresses = || register_trace.iter().map(|registers| registers.rip);
        let pause_address =
            addresses().find(|&address| memory.read(address).is_ok_and(|code| code == PAUSE_INSTRUCTION));
        let address = pause_address.or(addresses().max()).expect("the instruction path is not empty");
        while read_registers(tid)?.rip != address {
            if let Some(stop_outcome) = self.single_step(id, 1)? {
                return Ok(stop_outcome);
            }
        }
        let spin_loop = SpinLoop { address, loop_length };
        let known_loops = &mut self.tasks.process_mut(self.tasks[id].process).spin_loops;
        if known_loops.iter().all(|known_loop| known_loop.address != address) && known_loops.len() < MAX_BREAKPOINTS {
            known_loops.push(spin_loop);
        }
        Ok(self.suspend_spinning_thread(id, spin_loop))
    }

    /// Handles a thread whose registers change between iterations of `register_trace`. The thread yields if the changes
    /// cannot end its loop.
    fn inspect_changing_loop(
        &mut self,
        id: ThreadId,
        register_trace: &[Registers],
        time_since_syscall: Duration,
    ) -> Result<StepOutcome, Error> {
        let tid = self.tasks[id].tid;
        let start_registers = read_registers(tid)?;
        if !register_trace
            .iter()
            .any(|earlier_registers| code_location(earlier_registers) == code_location(&start_registers))
        {
            return Ok(self.preempt_if_overdue(id, time_since_syscall));
        }
        // A breakpoint would look like a completed step.
        sys::set_breakpoints(tid, &[]);
        self.thread(id).breakpoint_count = 0;
        let endless_loop = match prove_endless(tid, start_registers) {
            Ok(endless_loop) => endless_loop,
            Err(ProofError::LoopMayEnd) => return Ok(self.preempt_if_overdue(id, time_since_syscall)),
            Err(ProofError::ThreadExited(stop)) => return Ok(StepOutcome::Stopped(tid, stop)),
        };
        let outcome = self.yield_in_loop(id, endless_loop.once_per_iteration_locations, time_since_syscall)?;
        if matches!(outcome, StepOutcome::Suspended) {
            let read_input = |(address, size)| Some((address, Memory(tid).read_bytes(address, size).ok()?));
            self.thread(id).spin_inputs =
                endless_loop.exit_condition_operands.into_iter().filter_map(read_input).collect();
        }
        Ok(outcome)
    }

    /// Checks whether a thread at a spin loop's breakpoint is still spinning, by stepping through one iteration.
    /// Suspends the thread if so.
    pub(crate) fn recheck_spin_loop(&mut self, id: ThreadId, spin_loop: SpinLoop) -> Result<StepOutcome, Error> {
        let tid = self.tasks[id].tid;
        let start_registers = read_registers(tid)?;
        // Clear the breakpoints so that they do not interrupt the iteration.
        sys::set_breakpoints(tid, &[]);
        self.thread(id).breakpoint_count = 0;
        if let Some(stop_outcome) = self.single_step(id, spin_loop.loop_length)? {
            return Ok(stop_outcome);
        }
        if read_registers(tid)? == start_registers && self.can_be_unblocked(id) {
            return Ok(self.suspend_spinning_thread(id, spin_loop));
        }
        Ok(StepOutcome::Continue)
    }

    /// Returns the known spin loop at the thread's current instruction, if there is one.
    pub(crate) fn known_spin_loop(&self, id: ThreadId) -> Result<Option<SpinLoop>, Error> {
        let thread = &self.tasks[id];
        let known_loops = &self.tasks[thread.process].spin_loops;
        if known_loops.is_empty() {
            return Ok(None);
        }
        let address = read_registers(thread.tid)?.rip;
        Ok(known_loops.iter().find(|spin| spin.address == address).copied())
    }

    /// Sets breakpoints on the known spin loops before a thread resumes. If the thread is stopped at one of them, the
    /// resume flag lets it continue past that breakpoint.
    pub(crate) fn set_spin_breakpoints(&mut self, id: ThreadId) -> Result<(), Error> {
        let thread = &self.tasks[id];
        let tid = thread.tid;
        let spin_loops = &self.tasks[thread.process].spin_loops;
        if spin_loops.len() == thread.breakpoint_count {
            return Ok(());
        }
        let addresses: Vec<u64> = spin_loops.iter().map(|spin| spin.address).collect();
        // On a host without hardware breakpoints, each spin wait must be detected again, which is slower.
        sys::set_breakpoints(tid, &addresses);
        self.thread(id).breakpoint_count = addresses.len();
        let registers = read_registers(tid)?;
        if addresses.contains(&registers.rip) {
            ignore_esrch(ptrace::setregs(tid, Registers { eflags: registers.eflags | RESUME_FLAG, ..registers }))?;
        }
        Ok(())
    }

    fn suspend_spinning_thread(&mut self, id: ThreadId, spin_loop: SpinLoop) -> StepOutcome {
        self.thread(id).spin_loop = Some(spin_loop);
        self.watchdog.record_preemption();
        self.block_thread(id, Wait::Spin, None);
        StepOutcome::Suspended
    }

    /// Preempts a thread that is not known to spin. This is a last resort before the watchdog kills the thread.
    fn preempt_if_overdue(&mut self, id: ThreadId, time_since_syscall: Duration) -> StepOutcome {
        let node = self.tasks[id].node;
        let is_repeat_preemption_due = self.nodes[node.0].unsupported_features.contains(&PREEMPTION_FEATURE)
            && time_since_syscall >= REPEATED_PREEMPTION_INTERVAL;
        if !is_repeat_preemption_due && time_since_syscall < self.limits.silence / 2 {
            return StepOutcome::Continue;
        }
        self.report_unsupported_feature(node, PREEMPTION_FEATURE);
        self.yield_to_other_threads(id)
    }

    /// Steps a thread to one of the `points` that every iteration of its loop passes, and makes it yield there. The
    /// first choice is in the outermost function, which holds the fewest locks.
    fn yield_in_loop(
        &mut self,
        id: ThreadId,
        points: BTreeSet<CodeLocation>,
        time_since_syscall: Duration,
    ) -> Result<StepOutcome, Error> {
        let mut points = Vec::from_iter(points);
        points.sort_by_key(|&(rsp, rip)| (Reverse(rsp), rip));
        let Some(index) = (self.tasks[id].yield_count * YIELD_POINT_STRIDE).checked_rem(points.len()) else {
            return Ok(self.preempt_if_overdue(id, time_since_syscall));
        };
        for _ in 0..=MAX_LOOP_INSTRUCTIONS * MAX_INSPECTIONS as usize {
            if code_location(&read_registers(self.tasks[id].tid)?) == points[index] {
                self.thread(id).yield_count += 1;
                return Ok(self.yield_to_other_threads(id));
            }
            if let Some(stop_outcome) = self.single_step(id, 1)? {
                return Ok(stop_outcome);
            }
        }
        Ok(StepOutcome::Continue)
    }

    fn yield_to_other_threads(&mut self, id: ThreadId) -> StepOutcome {
        self.thread(id).spin_inspection_count = 0;
        self.watchdog.record_preemption();
        let deadline = self.time.now() + YIELD_DURATION;
        self.block_thread(id, Wait::Spin, Some(deadline));
        StepOutcome::Suspended
    }

    /// Single-steps a thread through the given number of instructions. Returns an outcome only if it stops early.
    fn single_step(&mut self, id: ThreadId, instruction_count: usize) -> Result<Option<StepOutcome>, Error> {
        let tid = self.tasks[id].tid;
        for _ in 0..instruction_count {
            // A late interruption by the watchdog arrives before the instruction has run.
            match resume_past_interrupts(tid, ResumeMode::Step, Some(tid))? {
                (_, StopReason::Signal(libc::SIGTRAP)) if is_step_trap(tid) => self.log_single_step(id),
                (tid, stop) => return Ok(Some(StepOutcome::Stopped(tid, stop))),
            }
        }
        Ok(None)
    }

    /// Returns whether another thread of the node or a timer signal could change the state that this thread observes.
    fn can_be_unblocked(&self, id: ThreadId) -> bool {
        let thread = &self.tasks[id];
        let may_run = |wait: &Option<Wait>| !matches!(wait, Some(Wait::ChildExit | Wait::VforkChild(_)));
        let has_other_threads =
            self.tasks.node_threads(thread.node).any(|(other_id, thread)| other_id != id && may_run(&thread.wait));
        has_other_threads || !self.tasks[thread.process].timers.is_empty()
    }
}

/// Returns whether another thread has changed the memory that could end this thread's loop.
pub(crate) fn has_spin_input_changed(thread: &Thread) -> bool {
    let memory = Memory(thread.tid);
    thread.spin_inputs.iter().any(|(address, bytes)| memory.read_bytes(*address, bytes.len()).as_ref() != Ok(bytes))
}

/// Returns whether two register sets are equal, ignoring the flags if the next instruction does not read them.
/// Incrementing a counter changes the flags.
fn registers_match(memory: Memory, current: &Registers, earlier: &Registers) -> bool {
    Registers { eflags: earlier.eflags, ..*current } == *earlier
        && (current.eflags == earlier.eflags || memory.read::<8>(current.rip).is_ok_and(|code| !reads_flags(&code)))
}

/// Reads a thread's registers without the resume flag, which is set by breakpoints and is not part of the program's
/// state.
fn read_registers(tid: Pid) -> Result<Registers, Error> {
    let registers = ptrace::getregs(tid).map_err(Error::system("reading registers"))?;
    Ok(Registers { eflags: registers.eflags & !RESUME_FLAG, ..registers })
}

/// Returns whether a `SIGTRAP` comes from single-stepping or a debug register, and not from an `int3` instruction or
/// another thread.
fn is_step_trap(tid: Pid) -> bool {
    ptrace::getsiginfo(tid).is_ok_and(|info| info.si_code > 0 && info.si_code != libc::SI_KERNEL)
}

/// Returns the x87 and SSE registers.
fn vector_registers(tid: Pid) -> Result<([u32; 32], [u32; 64]), Error> {
    let fp_registers =
        ptrace::getregset::<ptrace::regset::NT_PRFPREG>(tid).map_err(Error::system("reading registers"))?;
    Ok((fp_registers.st_space, fp_registers.xmm_space))
}
