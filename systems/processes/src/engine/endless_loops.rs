//! Proves that a loop cannot end unless another thread changes memory, as in `while (!stop) rounds++`.
//!
//! The proof executes rounds of the loop by single-stepping, and undoes them afterwards. A value that differs after a
//! round is [tainted](Taint), and so is everything computed from it. Both sides of a branch on a tainted value are
//! executed. If every path comes back to the first instruction with all untainted values unchanged, the loop is endless
//! whatever the tainted values are. Anything that the analysis does not understand makes the proof fail.

use std::collections::{BTreeMap, BTreeSet};

use iced_x86::InstructionInfoFactory;
use nix::libc;
use nix::sys::ptrace;
use nix::unistd::Pid;

use crate::engine::memory::Memory;
use crate::engine::processor::Registers;
use crate::engine::sys::{self, ResumeMode, Stop};
use crate::engine::taint::{Step, Taint};

/// The proof gives up after this many instructions.
const MAX_STEPS: usize = 2000;

/// A point in a loop: the stack pointer and the instruction pointer.
pub(crate) type Point = (u64, u64);

/// A loop that only another thread can end.
#[derive(Debug)]
pub(crate) struct EndlessLoop {
    /// The points that every round passes exactly once.
    pub(crate) points: BTreeSet<Point>,
    /// The address and size of each memory operand that could end the loop.
    pub(crate) inputs: BTreeSet<(u64, usize)>,
}

/// The reason that a proof failed.
#[derive(Debug)]
pub(crate) enum Unproven {
    MayEnd,
    /// The thread was killed during the proof.
    Ended(Stop),
}

/// A path through the loop that has been executed up to `registers`.
#[derive(Clone)]
struct Path {
    registers: Registers,
    taint: Taint,
    points: Vec<Point>,
    /// The length of the undo log at this point.
    writes: usize,
}

struct Explorer {
    tid: Pid,
    start: Registers,
    /// The previous contents of the memory that the current path has written.
    undo_log: Vec<(u64, Vec<u8>)>,
    steps_left: usize,
    factory: InstructionInfoFactory,
}

/// Tries to prove that a stopped thread is in an endless loop. The thread's registers and memory are unchanged
/// afterwards.
pub(crate) fn prove_endless(tid: Pid, start: Registers) -> Result<EndlessLoop, Unproven> {
    let factory = InstructionInfoFactory::new();
    let mut explorer = Explorer { tid, start, undo_log: Vec::new(), steps_left: MAX_STEPS, factory };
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
    let _ = ptrace::setregs(tid, start);
    result
}

impl Explorer {
    /// Executes every path of one round under the assumption `taint`, and taints the values that the paths change.
    fn explore(&mut self, taint: &mut Taint) -> Result<EndlessLoop, Unproven> {
        let mut pending = vec![Path { registers: self.start, taint: taint.clone(), points: Vec::new(), writes: 0 }];
        let (mut common_points, mut inputs) = (None::<BTreeSet<Point>>, BTreeSet::new());
        while let Some(mut path) = pending.pop() {
            self.undo(path.writes);
            while path.points.is_empty() || point(&path.registers) != point(&self.start) {
                self.step(&mut path, &mut pending, &mut inputs)?;
            }
            taint.merge(&path.taint);
            taint.add_changed_registers(&self.start, &path.registers);
            taint.add_bytes(self.changed_bytes());
            let unique_points = visited_once(path.points);
            common_points = Some(
                common_points.map_or_else(|| unique_points.clone(), |common_points| &common_points & &unique_points),
            );
        }
        inputs.retain(|&(address, size)| !taint.has_memory(address, size));
        Ok(EndlessLoop { points: common_points.unwrap_or_default(), inputs })
    }

    /// Advances `path` by one instruction. At a tainted branch, the other side is added to `pending`.
    fn step(
        &mut self,
        path: &mut Path,
        pending: &mut Vec<Path>,
        inputs: &mut BTreeSet<(u64, usize)>,
    ) -> Result<(), Unproven> {
        self.steps_left = self.steps_left.checked_sub(1).ok_or(Unproven::MayEnd)?;
        let memory = Memory(self.tid);
        let step = Step::decode(&mut self.factory, memory, &path.registers).ok_or(Unproven::MayEnd)?;
        path.points.push(point(&path.registers));
        if let Some([taken, not_taken]) = path.taint.undecided_branch(&step) {
            let registers = Registers { rip: taken, ..path.registers };
            pending.push(Path { registers, writes: self.undo_log.len(), ..path.clone() });
            path.registers.rip = not_taken;
            return Ok(());
        }
        if !path.taint.propagate(&step) {
            return Err(Unproven::MayEnd);
        }
        inputs.extend(step.reads());
        for (address, size) in step.writes() {
            self.undo_log.push((address, memory.read_bytes(address, size).map_err(|_| Unproven::MayEnd)?));
        }
        ptrace::setregs(self.tid, path.registers).map_err(|_| Unproven::MayEnd)?;
        loop {
            sys::resume(self.tid, ResumeMode::Step, 0).map_err(|_| Unproven::MayEnd)?;
            match sys::wait(Some(self.tid)) {
                Ok((_, Stop::Signal(libc::SIGSTOP))) => {}
                Ok((_, Stop::Signal(libc::SIGTRAP))) => break,
                Ok((_, ended @ Stop::Exited(_))) => return Err(Unproven::Ended(ended)),
                // The instruction faulted. If the program really takes this path, it faults again.
                _ => return Err(Unproven::MayEnd),
            }
        }
        path.registers = ptrace::getregs(self.tid).map_err(|_| Unproven::MayEnd)?;
        Ok(())
    }

    /// Returns the addresses of the bytes that the current path has changed.
    fn changed_bytes(&self) -> Vec<u64> {
        // The oldest entry for a byte has its original value, and is inserted last.
        let entries = self.undo_log.iter().rev().flat_map(|(address, bytes)| (*address..).zip(bytes.iter().copied()));
        let mut original = BTreeMap::new();
        original.extend(entries);
        original.retain(|&address, byte| Memory(self.tid).read(address) != Ok([*byte]));
        original.into_keys().collect()
    }

    /// Undoes all writes except the first `keep_count`.
    fn undo(&mut self, keep_count: usize) {
        for (address, bytes) in self.undo_log.drain(keep_count..).rev() {
            // This fails only for read-only memory, which the thread could not write either.
            let _ = Memory(self.tid).write(address, &bytes);
        }
    }
}

pub(crate) fn point(registers: &Registers) -> Point {
    (registers.rsp, registers.rip)
}

/// Returns the points that occur exactly once.
pub(crate) fn visited_once(points: impl IntoIterator<Item = Point>) -> BTreeSet<Point> {
    let mut visits: BTreeMap<Point, usize> = BTreeMap::new();
    for point in points {
        *visits.entry(point).or_default() += 1;
    }
    visits.into_iter().filter(|&(_, count)| count == 1).map(|(point, _)| point).collect()
}
