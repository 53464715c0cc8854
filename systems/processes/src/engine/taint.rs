//! Tracks which registers and memory bytes depend on values that change between the iterations of a loop.
//!
//! [`crate::engine::endless_loops`] uses this analysis.

use std::collections::BTreeSet;

use iced_x86::{
    Decoder, DecoderOptions, FlowControl, Instruction, InstructionInfoFactory, Mnemonic, OpAccess, Register,
    UsedMemory, UsedRegister,
};

use crate::engine::memory::Memory;
use crate::engine::processor::Registers;

/// An instruction that a thread is about to execute.
pub(crate) struct Step {
    instruction: Instruction,
    registers: Vec<UsedRegister>,
    /// Each memory operand with its address.
    memory: Vec<(UsedMemory, u64)>,
}

/// The tainted part of a thread's state.
#[derive(Clone, Default, PartialEq)]
pub(crate) struct Taint {
    registers: BTreeSet<Register>,
    flags: u32,
    bytes: BTreeSet<u64>,
}

impl Step {
    /// Decodes the instruction at `rip`. Returns `None` if its effects are not limited to general registers and a known
    /// range of memory.
    pub(crate) fn decode(factory: &mut InstructionInfoFactory, memory: Memory, registers: &Registers) -> Option<Step> {
        use Mnemonic::{Cpuid, Popfq, Pushfq, Rdpid, Rdrand, Rdseed, Rdtsc, Rdtscp, Syscall, Sysenter};
        let code = memory.read::<15>(registers.rip).ok()?;
        let instruction = Decoder::with_ip(64, &code, registers.rip, DecoderOptions::NONE).decode();
        let info = factory.info(&instruction);
        let is_general = |used: &UsedRegister| {
            used.register().is_gpr() || used.register().is_segment_register() && !is_write(used.access())
        };
        if matches!(
            instruction.flow_control(),
            FlowControl::Interrupt | FlowControl::Exception | FlowControl::XbeginXabortXend
        ) || matches!(
            instruction.mnemonic(),
            Cpuid | Popfq | Pushfq | Rdpid | Rdrand | Rdseed | Rdtsc | Rdtscp | Syscall | Sysenter
        ) || instruction.is_string_instruction()
            || !uses_stateless_extensions(&instruction)
            || !info.used_registers().iter().all(is_general)
        {
            return None;
        }
        let locate = |&operand: &UsedMemory| {
            let address = operand.virtual_address(0, |register, _, _| register_value(registers, register))?;
            (operand.memory_size().size() > 0).then_some((operand, address))
        };
        let memory = info.used_memory().iter().map(locate).collect::<Option<_>>()?;
        Some(Step { instruction, registers: info.used_registers().to_vec(), memory })
    }

    /// Returns the address and size of each memory operand that the instruction may read.
    pub(crate) fn reads(&self) -> impl Iterator<Item = (u64, usize)> {
        self.operands(|access| access != OpAccess::Write)
    }

    /// Returns the address and size of each memory operand that the instruction may write.
    pub(crate) fn writes(&self) -> impl Iterator<Item = (u64, usize)> {
        self.operands(is_write)
    }

    fn operands(&self, matches_access: fn(OpAccess) -> bool) -> impl Iterator<Item = (u64, usize)> {
        let matching_operands = self.memory.iter().filter(move |(operand, _)| matches_access(operand.access()));
        matching_operands.map(|(operand, address)| (*address, operand.memory_size().size()))
    }
}

impl Taint {
    pub(crate) fn merge(&mut self, other: &Taint) {
        self.registers.extend(&other.registers);
        self.bytes.extend(&other.bytes);
        self.flags |= other.flags;
    }

    pub(crate) fn add_changed_registers(&mut self, before: &Registers, after: &Registers) {
        let has_changed = |register: &Register| register_value(before, *register) != register_value(after, *register);
        self.registers.extend(Register::values().filter(has_changed));
        if before.eflags != after.eflags {
            self.flags = u32::MAX;
        }
    }

    pub(crate) fn add_bytes(&mut self, addresses: Vec<u64>) {
        self.bytes.extend(addresses);
    }

    pub(crate) fn has_memory(&self, address: u64, size: usize) -> bool {
        self.bytes.range(address..address.saturating_add(size as u64)).next().is_some()
    }

    fn has_register(&self, register: Register) -> bool {
        self.registers.contains(&register.full_register())
    }

    /// If `step` is a conditional jump on tainted flags, returns the jump target and the fall-through address.
    pub(crate) fn undecided_branch(&self, Step { instruction, .. }: &Step) -> Option<[u64; 2]> {
        (instruction.is_jcc_short_or_near() && instruction.rflags_read() & self.flags != 0)
            .then(|| [instruction.near_branch_target(), instruction.next_ip()])
    }

    /// Propagates taint through one instruction. Returns `false` if a tainted value determines a jump or an address.
    pub(crate) fn propagate(&mut self, step: &Step) -> bool {
        let Step { instruction, registers, memory } = step;
        let is_tainted = instruction.rflags_read() & self.flags != 0
            || registers.iter().any(|used| used.access() != OpAccess::Write && self.has_register(used.register()))
            || step.reads().any(|(address, size)| self.has_memory(address, size));
        if is_tainted && instruction.flow_control() != FlowControl::Next
            || memory.iter().any(|(operand, _)| self.has_register(operand.base()) || self.has_register(operand.index()))
        {
            return false;
        }
        for used in registers.iter().filter(|used| is_write(used.access())) {
            let register = used.register().full_register();
            // Pushing a tainted value moves the stack pointer by a constant.
            let moves_stack = register == Register::RSP && instruction.stack_pointer_increment() != 0;
            if is_tainted && !moves_stack {
                self.registers.insert(register);
            } else if used.access() == OpAccess::Write && used.register().size() >= 4 {
                self.registers.remove(&register);
            }
        }
        for address in step.writes().flat_map(|(address, size)| (address..).take(size)) {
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

/// Returns whether an instruction uses only CPU extensions that have no state of their own. The engine could not
/// restore such state.
fn uses_stateless_extensions(instruction: &Instruction) -> bool {
    use iced_x86::CpuidFeature::{
        BMI1, BMI2, CET_IBT, CMOV, CMPXCHG16B, INTEL186, INTEL386, INTEL486, INTEL8086, LZCNT, MULTIBYTENOP, PAUSE,
        POPCNT, SSE2, X64,
    };
    instruction.cpuid_features().iter().all(|feature| {
        matches!(
            feature,
            INTEL8086
                | INTEL186
                | INTEL386
                | INTEL486
                | X64
                | CMOV
                | CMPXCHG16B
                | MULTIBYTENOP
                | PAUSE
                | CET_IBT
                | BMI1
                | BMI2
                | LZCNT
                | POPCNT
                | SSE2
        )
    })
}

fn is_write(access: OpAccess) -> bool {
    matches!(access, OpAccess::Write | OpAccess::CondWrite | OpAccess::ReadWrite | OpAccess::ReadCondWrite)
}

/// Returns the value of a 64-bit general register, or the base address of a segment.
fn register_value(registers: &Registers, register: Register) -> Option<u64> {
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
