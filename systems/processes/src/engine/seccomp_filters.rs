//! Evaluates a program's seccomp filters for a system call. The strictest result wins, and ties go to the newest
//! filter.
//!
//! The kernel also runs the filters, but it reports only one result to the engine. This module is used only when more
//! than one filter could reject a call.

use std::rc::Rc;

use nix::libc;

use crate::engine::Call;

/// A process's seccomp filters, oldest first. Each filter is a sequence of 8-byte BPF instructions.
pub(crate) type SeccompFilters = Vec<Rc<Vec<u8>>>;

pub(crate) const AUDIT_ARCH_X86_64: u32 = 0xc000_003e;

/// Returns the strictest result of all filters. The upper 16 bits of a result are the action, and a lower signed value
/// is stricter.
pub(crate) fn strictest_result(filters: &SeccompFilters, call: &Call) -> u32 {
    let mut seccomp_data = (call.number.id() as u32).to_le_bytes().to_vec();
    seccomp_data.extend(AUDIT_ARCH_X86_64.to_le_bytes());
    seccomp_data.extend([call.entry_registers.rip].iter().chain(&call.args).flat_map(|word| word.to_le_bytes()));
    let action_of = |result: u32| (result & libc::SECCOMP_RET_ACTION_FULL) as i32;
    let results =
        filters.iter().rev().map(|filter| run_filter(filter, &seccomp_data).unwrap_or(libc::SECCOMP_RET_KILL_PROCESS));
    results
        .reduce(|strictest, candidate| if action_of(candidate) < action_of(strictest) { candidate } else { strictest })
        .unwrap_or(libc::SECCOMP_RET_ALLOW)
}

/// Runs one classic BPF filter, as defined in `linux/filter.h`. Returns `None` if the filter is invalid or divides by
/// zero.
fn run_filter(filter: &[u8], seccomp_data: &[u8]) -> Option<u32> {
    let (mut accumulator, mut index_register, mut scratch_memory) = (0_u32, 0_u32, [0_u32; 16]);
    let mut pc = 0;
    loop {
        let &[opcode_low, opcode_high, jump_if_true, jump_if_false, k0, k1, k2, k3] = filter.get(pc * 8..pc * 8 + 8)?
        else {
            return None;
        };
        let (opcode, constant) =
            (u32::from(u16::from_le_bytes([opcode_low, opcode_high])), u32::from_le_bytes([k0, k1, k2, k3]));
        pc += 1;
        let operand = if opcode & libc::BPF_X == 0 { constant } else { index_register };
        let offset = constant as usize;
        let load = || match opcode & 0xe0 {
            libc::BPF_IMM => Some(constant),
            libc::BPF_ABS => seccomp_data.get(offset..offset + 4)?.try_into().ok().map(u32::from_le_bytes),
            libc::BPF_MEM => scratch_memory.get(offset).copied(),
            // This is the size of `struct seccomp_data`.
            libc::BPF_LEN => Some(64),
            _ => None,
        };
        match opcode & 7 {
            libc::BPF_LD => accumulator = load()?,
            libc::BPF_LDX => index_register = load()?,
            libc::BPF_ST => *scratch_memory.get_mut(offset)? = accumulator,
            libc::BPF_STX => *scratch_memory.get_mut(offset)? = index_register,
            libc::BPF_ALU => {
                accumulator = match opcode & 0xf0 {
                    libc::BPF_ADD => accumulator.wrapping_add(operand),
                    libc::BPF_SUB => accumulator.wrapping_sub(operand),
                    libc::BPF_MUL => accumulator.wrapping_mul(operand),
                    // Division by zero ends the filter and rejects the call.
                    libc::BPF_DIV => accumulator.checked_div(operand)?,
                    libc::BPF_OR => accumulator | operand,
                    libc::BPF_AND => accumulator & operand,
                    libc::BPF_LSH => accumulator.wrapping_shl(operand),
                    libc::BPF_RSH => accumulator.wrapping_shr(operand),
                    libc::BPF_NEG => accumulator.wrapping_neg(),
                    libc::BPF_XOR => accumulator ^ operand,
                    _ => return None,
                }
            }
            libc::BPF_JMP => {
                let is_taken = match opcode & 0xf0 {
                    libc::BPF_JA => {
                        pc += offset;
                        continue;
                    }
                    libc::BPF_JEQ => accumulator == operand,
                    libc::BPF_JGT => accumulator > operand,
                    libc::BPF_JGE => accumulator >= operand,
                    libc::BPF_JSET => accumulator & operand != 0,
                    _ => return None,
                };
                pc += usize::from(if is_taken { jump_if_true } else { jump_if_false });
            }
            libc::BPF_RET => return Some(if opcode & 0x18 == libc::BPF_A { accumulator } else { constant }),
            // BPF_MISC
            _ if opcode & 0xf8 == libc::BPF_TXA => accumulator = index_register,
            _ => index_register = accumulator,
        }
    }
}
