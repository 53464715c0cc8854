//! Proves that a loop cannot end unless another thread changes memory, as in `while (!stop) rounds++`.
//!
//! The proof is a taint analysis of one round. Every register and memory byte that differs after the round is tainted, and so is everything
//! computed from a tainted value. If no branch and no address depends on a tainted value, every later round takes the same path. Anything
//! that the analysis does not understand makes the proof fail.

use std::collections::{BTreeMap, BTreeSet};

use iced_x86::{
    Decoder, DecoderOptions, FlowControl, Instruction, InstructionInfoFactory, Mnemonic, OpAccess, Register,
    UsedMemory, UsedRegister,
};

use crate::engine::memory::Memory;
use crate::engine::processor::Registers;

/// One round of a loop, recorded by single-stepping.
pub(crate) struct Round {
    steps: Vec<Step>,
    /// The bytes that the round writes, with their values before the round.
    written: BTreeMap<u64, u8>,
}

struct Step {
    instruction: Instruction,
    registers: Vec<UsedRegister>,
    /// Each memory operand with its address.
    memory: Vec<(UsedMemory, u64)>,
}

#[derive(Clone, Default, PartialEq)]
struct Taint {
    registers: BTreeSet<Register>,
    flags: u32,
    bytes: BTreeSet<u64>,
}

/// Returns the shortest period with which the instructions of `path` repeat, if they repeat at least once.
pub(crate) fn period(path: &[Registers]) -> Option<usize> {
    let repeats = |period| path.iter().zip(&path[period..]).all(|(a, b)| (a.rip, a.rsp) == (b.rip, b.rsp));
    (1..=path.len() / 2).find(|&period| repeats(period))
}

impl Round {
    pub(crate) fn new() -> Round {
        Round { steps: Vec::new(), written: BTreeMap::new() }
    }

    /// Records the instruction that a thread is about to execute. Returns `None` if the instruction cannot be analyzed.
    pub(crate) fn record(&mut self, memory: Memory, registers: &Registers) -> Option<()> {
        use Mnemonic::{Cpuid, Rdpid, Rdrand, Rdseed, Rdtsc, Rdtscp, Syscall};
        let code = memory.read::<15>(registers.rip).ok()?;
        let instruction = Decoder::with_ip(64, &code, registers.rip, DecoderOptions::NONE).decode();
        let has_outside_input =
            matches!(instruction.mnemonic(), Cpuid | Rdpid | Rdrand | Rdseed | Rdtsc | Rdtscp | Syscall);
        if instruction.is_invalid() || instruction.is_string_instruction() || has_outside_input {
            return None;
        }
        let mut factory = InstructionInfoFactory::new();
        let info = factory.info(&instruction);
        let mut operands = Vec::new();
        for &operand in info.used_memory() {
            let address = operand.virtual_address(0, |register, _, _| value(registers, register))?;
            let size = Some(operand.memory_size().size()).filter(|&size| size > 0)?;
            if writes(operand.access()) {
                for (address, byte) in (address..).zip(memory.bytes(address, size).ok()?) {
                    self.written.entry(address).or_insert(byte);
                }
            }
            operands.push((operand, address));
        }
        self.steps.push(Step { instruction, registers: info.used_registers().to_vec(), memory: operands });
        Some(())
    }

    /// Returns whether the loop repeats forever, given the registers before and after the round. The thread must still be at the end of the
    /// round.
    pub(crate) fn is_endless(&self, memory: Memory, before: &Registers, after: &Registers) -> bool {
        let changed_registers = Register::values()
            .filter(|register| register.is_gpr64() && value(before, *register) != value(after, *register));
        let changed_bytes = self.written.iter().filter(|&(&address, &byte)| memory.read(address) != Ok([byte]));
        let mut taint = Taint {
            registers: changed_registers.collect(),
            flags: if before.eflags == after.eflags { 0 } else { u32::MAX },
            bytes: changed_bytes.map(|(&address, _)| address).collect(),
        };
        // Taint may need several rounds to reach a branch.
        loop {
            let mut next = taint.clone();
            if !self.steps.iter().all(|step| next.propagate(step)) {
                return false;
            }
            next.registers.extend(&taint.registers);
            next.bytes.extend(&taint.bytes);
            next.flags |= taint.flags;
            if next == taint {
                return before.rip == after.rip;
            }
            taint = next;
        }
    }
}

impl Taint {
    /// Vector and x87 registers are not recorded, so they always count as tainted.
    fn has(&self, register: Register) -> bool {
        let is_constant = register == Register::None || register.is_segment_register() || register.is_ip();
        !is_constant && (!register.is_gpr() || self.registers.contains(&register.full_register()))
    }

    /// Applies one instruction. Returns `false` if a tainted value decides a branch or an address.
    fn propagate(&mut self, Step { instruction, registers, memory }: &Step) -> bool {
        let bytes = |&(operand, address): &(UsedMemory, u64)| address..address + operand.memory_size().size() as u64;
        let mut read_bytes = memory.iter().filter(|(operand, _)| operand.access() != OpAccess::Write).flat_map(bytes);
        let is_tainted = instruction.rflags_read() & self.flags != 0
            || registers.iter().any(|used| used.access() != OpAccess::Write && self.has(used.register()))
            || read_bytes.any(|address| self.bytes.contains(&address));
        if is_tainted && instruction.flow_control() != FlowControl::Next
            || memory.iter().any(|(operand, _)| self.has(operand.base()) || self.has(operand.index()))
        {
            return false;
        }
        for used in registers.iter().filter(|used| writes(used.access())) {
            let register = used.register().full_register();
            // Pushing a tainted value moves the stack pointer by a constant.
            let moves_stack = register == Register::RSP && instruction.stack_pointer_increment() != 0;
            if is_tainted && !moves_stack {
                self.registers.insert(register);
            } else if used.access() == OpAccess::Write && used.register().size() >= 4 {
                self.registers.remove(&register);
            }
        }
        for address in memory.iter().filter(|(operand, _)| writes(operand.access())).flat_map(bytes) {
            if is_tainted {
                self.bytes.insert(address);
            } else {
                self.bytes.remove(&address);
            }
        }
        // A shift by `cl` leaves the flags unchanged if the count is zero.
        let may_keep_flags = registers.iter().any(|used| used.register() == Register::CL)
            && !matches!(instruction.mnemonic(), Mnemonic::Cmp | Mnemonic::Test);
        if is_tainted {
            self.flags |= instruction.rflags_modified();
        } else if !may_keep_flags {
            self.flags &= !instruction.rflags_modified();
        }
        true
    }
}

fn writes(access: OpAccess) -> bool {
    matches!(access, OpAccess::Write | OpAccess::CondWrite | OpAccess::ReadWrite | OpAccess::ReadCondWrite)
}

/// Returns the value of a 64-bit general register, or the base address of a segment.
fn value(registers: &Registers, register: Register) -> Option<u64> {
    let r = registers;
    let general =
        [r.rax, r.rcx, r.rdx, r.rbx, r.rsp, r.rbp, r.rsi, r.rdi, r.r8, r.r9, r.r10, r.r11, r.r12, r.r13, r.r14, r.r15];
    match register {
        Register::FS => Some(r.fs_base),
        Register::GS => Some(r.gs_base),
        _ if register.is_segment_register() => Some(0),
        _ if register.is_gpr64() => Some(general[register.number()]),
        _ => None,
    }
}
