//! Proves that a loop cannot end unless another thread changes memory, as in `while (!stop) count++`.
//!
//! The proof executes iterations of the loop by single-stepping, and undoes them afterward. A value that differs after
//! an iteration is [tainted](Taint), and so is everything computed from it. Both sides of a branch on a tainted value
//! are executed. If every path returns to the first instruction with all untainted values unchanged, the loop is
//! endless regardless of the tainted values. Anything that the analysis does not understand makes the proof fail.

use std::collections::{BTreeMap, BTreeSet};

use iced_x86::InstructionInfoFactory;
use nix::libc;
use nix::sys::ptrace;
use nix::unistd::Pid;

use crate::engine::sys::{self, ResumeMode, StopReason};
use crate::engine::taint::{DecodedInstruction, Taint};
use crate::engine::{Memory, Registers};

/// The proof gives up after this many instructions.
const MAX_STEPS: usize = 2000;

/// A location in a loop: the stack pointer and the instruction pointer.
pub(crate) type CodeLocation = (u64, u64);

/// A loop that only another thread can end.
#[derive(Debug)]
pub(crate) struct EndlessLoop {
    /// The locations that every iteration passes exactly once.
    pub(crate) once_per_iteration_locations: BTreeSet<CodeLocation>,
    /// The address and size of each memory operand that could end the loop.
    pub(crate) exit_condition_operands: BTreeSet<(u64, usize)>,
}

/// The reason that a proof failed.
#[derive(Debug)]
pub(crate) enum ProofError {
    /// The loop might end on its own, or the analysis gave up.
    LoopMayEnd,
    /// The thread was killed during the proof.
    ThreadExited(StopReason),
}

/// A path through the loop that has been executed up to `registers`.
#[derive(Clone)]
struct LoopPath {
    registers: Registers,
    taint: Taint,
    visited_locations: Vec<CodeLocation>,
    /// The length of the undo log at this point.
    undo_log_len: usize,
}

/// Executes the paths through a loop by single-stepping a thread.
struct LoopExplorer {
    tid: Pid,
    start_registers: Registers,
    /// The previous contents of the memory that the current path has written.
    undo_log: Vec<(u64, Vec<u8>)>,
    steps_left: usize,
    instruction_info_factory: InstructionInfoFactory,
}

/// Tries to prove that a stopped thread is in an endless loop. The thread's registers and memory are unchanged
/// afterwards.
pub(crate) fn prove_endless(tid: Pid, start_registers: Registers) -> Result<EndlessLoop, ProofError> {
    let mut explorer = LoopExplorer {
        tid,
        start_registers,
        undo_log: Vec::new(),
        steps_left: MAX_STEPS,
        instruction_info_factory: InstructionInfoFactory::new(),
    };
    let mut taint = Taint::default();
    let result = loop {
        let assumed_taint = taint.clone();
        match explorer.explore(&mut taint) {
            Ok(_) if taint != assumed_taint => {}
            result => break result,
        }
    };
    explorer.undo(0);
    // This fails only if the thread was killed, which the next wait reports.
    let _ = ptrace::setregs(tid, start_registers);
    result
}

impl LoopExplorer {
    /// Executes every path of one iteration, assuming that the values in `taint` are tainted. Adds the values that the
    /// paths change to `taint`.
    fn explore(&mut self, taint: &mut Taint) -> Result<EndlessLoop, ProofError> {
        let mut pending_paths = vec![LoopPath {
            registers: self.start_registers,
            taint: taint.clone(),
            visited_locations: Vec::new(),
            undo_log_len: 0,
        }];
        let (mut common_locations, mut read_operands) = (None::<BTreeSet<CodeLocation>>, BTreeSet::new());
        while let Some(mut path) = pending_paths.pop() {
            self.undo(path.undo_log_len);
            while path.visited_locations.is_empty()
                || code_location(&path.registers) != code_location(&self.start_registers)
            {
                self.step(&mut path, &mut pending_paths, &mut read_operands)?;
            }
            taint.merge(&path.taint);
            taint.add_changed_registers(&self.start_registers, &path.registers);
            taint.memory_addresses.extend(self.changed_bytes());
            let unique_locations = locations_visited_once(path.visited_locations);
            common_locations = Some(match common_locations {
                Some(locations) => &locations & &unique_locations,
                None => unique_locations,
            });
        }
        read_operands.retain(|&(address, size)| !taint.is_memory_tainted(address, size));
        Ok(EndlessLoop {
            once_per_iteration_locations: common_locations.unwrap_or_default(),
            exit_condition_operands: read_operands,
        })
    }

    /// Advances `path` by one instruction. At a tainted branch, the other side is added to `pending_paths`.
    fn step(
        &mut self,
        path: &mut LoopPath,
        pending_paths: &mut Vec<LoopPath>,
        read_operands: &mut BTreeSet<(u64, usize)>,
    ) -> Result<(), ProofError> {
        self.steps_left = self.steps_left.checked_sub(1).ok_or(ProofError::LoopMayEnd)?;
        let memory = Memory(self.tid);
        let step = DecodedInstruction::decode(&mut self.instruction_info_factory, memory, &path.registers)
            .ok_or(ProofError::LoopMayEnd)?;
        path.visited_locations.push(code_location(&path.registers));
        if let Some([taken_address, fallthrough_address]) = path.taint.tainted_branch_targets(&step) {
            let registers = Registers { rip: taken_address, ..path.registers };
            pending_paths.push(LoopPath { registers, undo_log_len: self.undo_log.len(), ..path.clone() });
            path.registers.rip = fallthrough_address;
            return Ok(());
        }
        if !path.taint.propagate(&step) {
            return Err(ProofError::LoopMayEnd);
        }
        read_operands.extend(step.memory_reads());
        for (address, size) in step.memory_writes() {
            self.undo_log.push((address, memory.read_bytes(address, size).map_err(|_| ProofError::LoopMayEnd)?));
        }
        ptrace::setregs(self.tid, path.registers).map_err(|_| ProofError::LoopMayEnd)?;
        loop {
            sys::resume(self.tid, ResumeMode::Step, 0).map_err(|_| ProofError::LoopMayEnd)?;
            match sys::wait(Some(self.tid)) {
                Ok((_, StopReason::Signal(libc::SIGSTOP))) => {}
                Ok((_, StopReason::Signal(libc::SIGTRAP))) => break,
                Ok((_, exit_stop @ StopReason::Exited(_))) => return Err(ProofError::ThreadExited(exit_stop)),
                // The instruction faulted. If the program really takes this path, it faults again.
                _ => return Err(ProofError::LoopMayEnd),
            }
        }
        path.registers = ptrace::getregs(self.tid).map_err(|_| ProofError::LoopMayEnd)?;
        Ok(())
    }

    /// Returns the addresses of the bytes that the current path has changed.
    fn changed_bytes(&self) -> Vec<u64> {
        // The oldest entry for a byte has its original value, and is inserted last.
        let entries = self.undo_log.iter().rev().flat_map(|(address, bytes)| (*address..).zip(bytes.iter().copied()));
        let mut original_bytes = BTreeMap::new();
        original_bytes.extend(entries);
        original_bytes.retain(|&address, byte| Memory(self.tid).read(address) != Ok([*byte]));
        original_bytes.into_keys().collect()
    }

    /// Undoes all writes except the first `keep_count`.
    fn undo(&mut self, keep_count: usize) {
        for (address, bytes) in self.undo_log.drain(keep_count..).rev() {
            // This fails only for read-only memory, which the thread could not write either.
            let _ = Memory(self.tid).write(address, &bytes);
        }
    }
}

pub(crate) fn code_location(registers: &Registers) -> CodeLocation {
    (registers.rsp, registers.rip)
}

/// Returns the locations that occur exactly once.
pub(crate) fn locations_visited_once(locations: impl IntoIterator<Item = CodeLocation>) -> BTreeSet<CodeLocation> {
    let mut visit_counts: BTreeMap<CodeLocation, usize> = BTreeMap::new();
    for location in locations {
        *visit_counts.entry(location).or_default() += 1;
    }
    visit_counts.into_iter().filter(|&(_, count)| count == 1).map(|(location, _)| location).collect()
}
