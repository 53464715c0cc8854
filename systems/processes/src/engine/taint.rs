//! Tracks which registers and memory bytes depend on values that change between the iterations of a loop.
//!
//! [`crate::engine::endless_loops`] uses this analysis.

use std::collections::BTreeSet;

use iced_x86::{
    Decoder, DecoderOptions, FlowControl, Instruction, InstructionInfoFactory, Mnemonic, OpAccess, Register,
    UsedMemory, UsedRegister,
};

use crate::engine::{Memory, Registers};

/// An instruction that a thread is about to execute.
pub(crate) struct DecodedInstruction {
    instruction: Instruction,
    used_registers: Vec<UsedRegister>,
    /// Each memory operand with its address.
    memory_operands: Vec<(UsedMemory, u64)>,
}

/// The tainted part of a thread's state.
#[derive(Clone, Default, PartialEq)]
pub(crate) struct Taint {
    registers: BTreeSet<Register>,
    /// The tainted bits of `RFLAGS`.
    flags: u32,
    /// The addresses of the tainted memory bytes.
    pub(crate) memory_addresses: BTreeSet<u64>,
}

impl DecodedInstruction {
    /// Decodes the instruction at `rip`. Returns `None` if its effects are not limited to general registers and a known
    /// range of memory.
    pub(crate) fn decode(
        factory: &mut InstructionInfoFactory,
        memory: Memory,
        registers: &Registers,
    ) -> Option<DecodedInstruction> {
        use Mnemonic::{Cpuid, Popfq, Pushfq, Rdpid, Rdrand, Rdseed, Rdtsc, Rdtscp, Syscall, Sysenter};
        let code = memory.read::<15>(registers.rip).ok()?;
        let instruction = Decoder::with_ip(64, &code, registers.rip, DecoderOptions::NONE).decode();
        let info = factory.info(&instruction);
        let is_supported_register = |used_register: &UsedRegister| {
            used_register.register().is_gpr()
                || used_register.register().is_segment_register() && !is_write(used_register.access())
        };
        if matches!(
            instruction.flow_control(),
            FlowControl::Interrupt | FlowControl::Exception | FlowControl::XbeginXabortXend
        ) || matches!(
            instruction.mnemonic(),
            Cpuid | Popfq | Pushfq | Rdpid | Rdrand | Rdseed | Rdtsc | Rdtscp | Syscall | Sysenter
        ) || instruction.is_string_instruction()
            || !uses_stateless_extensions(&instruction)
            || !info.used_registers().iter().all(is_supported_register)
        {
            return None;
        }
        let resolve_operand = |&operand: &UsedMemory| {
            let address = operand.virtual_address(0, |register, _, _| register_value(registers, register))?;
            (operand.memory_size().size() > 0).then_some((operand, address))
        };
        let memory_operands = info.used_memory().iter().map(resolve_operand).collect::<Option<_>>()?;
        Some(DecodedInstruction { instruction, used_registers: info.used_registers().to_vec(), memory_operands })
    }

    /// Returns the address and size of each memory operand that the instruction may read.
    pub(crate) fn memory_reads(&self) -> impl Iterator<Item = (u64, usize)> {
        self.operands(|access| access != OpAccess::Write)
    }

    /// Returns the address and size of each memory operand that the instruction may write.
    pub(crate) fn memory_writes(&self) -> impl Iterator<Item = (u64, usize)> {
        self.operands(is_write)
    }

    fn operands(&self, matches_access: fn(OpAccess) -> bool) -> impl Iterator<Item = (u64, usize)> {
        let matching_operands =
            self.memory_operands.iter().filter(move |(operand, _)| matches_access(operand.access()));
        matching_operands.map(|(operand, address)| (*address, operand.memory_size().size()))
    }
}

impl Taint {
    pub(crate) fn merge(&mut self, other: &Taint) {
        self.registers.extend(&other.registers);
        self.memory_addresses.extend(&other.memory_addresses);
        self.flags |= other.flags;
    }

    pub(crate) fn add_changed_registers(&mut self, old_registers: &Registers, new_registers: &Registers) {
        let has_changed =
            |register: &Register| register_value(old_registers, *register) != register_value(new_registers, *register);
        self.registers.extend(Register::values().filter(has_changed));
        if old_registers.eflags != new_registers.eflags {
            self.flags = u32::MAX;
        }
    }

    pub(crate) fn is_memory_tainted(&self, address: u64, size: usize) -> bool {
        self.memory_addresses.range(address..address.saturating_add(size as u64)).next().is_some()
    }

    fn is_register_tainted(&self, register: Register) -> bool {
        self.registers.contains(&register.full_register())
    }

    /// If `step` is a conditional jump on tainted flags, returns the jump target and the fall-through address.
    pub(crate) fn tainted_branch_targets(
        &self,
        DecodedInstruction { instruction, .. }: &DecodedInstruction,
    ) -> Option<[u64; 2]> {
        (instruction.is_jcc_short_or_near() && instruction.rflags_read() & self.flags != 0)
            .then(|| [instruction.near_branch_target(), instruction.next_ip()])
    }

    /// Propagates taint through one instruction. Returns `false` if a tainted value determines a jump or an address.
    pub(crate) fn propagate(&mut self, step: &DecodedInstruction) -> bool {
        let DecodedInstruction { instruction, used_registers: registers, memory_operands: memory } = step;
        let is_tainted = instruction.rflags_read() & self.flags != 0
            || registers.iter().any(|used_register| {
                used_register.access() != OpAccess::Write && self.is_register_tainted(used_register.register())
            })
            || step.memory_reads().any(|(address, size)| self.is_memory_tainted(address, size));
        if is_tainted && instruction.flow_control() != FlowControl::Next
            || memory.iter().any(|(operand, _)| {
                self.is_register_tainted(operand.base()) || self.is_register_tainted(operand.index())
            })
        {
            return false;
        }
        for used_register in registers.iter().filter(|used_register| is_write(used_register.access())) {
            let register = used_register.register().full_register();
            // Pushing a tainted value moves the stack pointer by a constant.
            let moves_stack = register == Register::RSP && instruction.stack_pointer_increment() != 0;
            if is_tainted && !moves_stack {
                self.registers.insert(register);
            } else if used_register.access() == OpAccess::Write && used_register.register().size() >= 4 {
                self.registers.remove(&register);
            }
        }
        for address in step.memory_writes().flat_map(|(address, size)| (address..).take(size)) {
            if is_tainted {
                self.memory_addresses.insert(address);
            } else {
                self.memory_addresses.remove(&address);
            }
        }
        // A shift by `cl` leaves the flags unchanged if the count is zero.
        let may_keep_flags = registers.iter().any(|used_register| used_register.register() == Register::CL)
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
    let regs = registers;
    let general_registers = [
        regs.rax, regs.rcx, regs.rdx, regs.rbx, regs.rsp, regs.rbp, regs.rsi, regs.rdi, regs.r8, regs.r9, regs.r10,
        regs.r11, regs.r12, regs.r13, regs.r14, regs.r15,
    ];
    match register {
        Register::FS => Some(regs.fs_base),
        Register::GS => Some(regs.gs_base),
        _ if register.is_segment_register() => Some(0),
        _ if register.is_gpr64() => Some(general_registers[register.number()]),
        _ => None,
    }
}
