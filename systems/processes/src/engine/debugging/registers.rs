//! Reads and writes a thread's registers in the formats of core dumps and of gdb's remote protocol.

use nix::errno::Errno;
use nix::libc;
use nix::unistd::Pid;

use super::image::word_at;
use crate::engine::arch::{CLOCK_CODE, CLOCK_CODE_ADDRESS};
use crate::engine::{Engine, Memory, ProcessId, Thread, sys};

/// The sizes of `user_regs_struct` and `user_fpregs_struct`.
const GENERAL_BYTES: usize = 216;
const FLOATING_POINT_BYTES: usize = 512;

/// The indexes of words in `user_regs_struct`.
const RIP: usize = 16;
const RSP: usize = 19;
const FS_BASE: usize = 21;

/// The number of registers in gdb's default description of x86-64 Linux.
const GDB_REGISTER_COUNT: usize = 60;

/// gdb's number for the x87 tag word, which has two bits per register. The kernel stores one bit per register.
const GDB_FTAG: usize = 34;

/// A thread's `user_regs_struct`, followed by its `user_fpregs_struct`.
#[derive(Debug)]
pub(super) struct RegisterFile([u8; GENERAL_BYTES + FLOATING_POINT_BYTES]);

impl RegisterFile {
    pub(super) fn read(tid: Pid) -> Result<RegisterFile, Errno> {
        let mut bytes = [0; GENERAL_BYTES + FLOATING_POINT_BYTES];
        let (general, floating_point) = bytes.split_at_mut(GENERAL_BYTES);
        sys::read_register_set(tid, libc::NT_PRSTATUS, general)?;
        sys::read_register_set(tid, libc::NT_PRFPREG, floating_point)?;
        Ok(RegisterFile(bytes))
    }

    pub(super) fn write(&self, tid: Pid) -> Result<(), Errno> {
        sys::write_register_set(tid, libc::NT_PRSTATUS, self.general())?;
        sys::write_register_set(tid, libc::NT_PRFPREG, self.floating_point())
    }

    pub(super) fn general(&self) -> &[u8] {
        &self.0[..GENERAL_BYTES]
    }

    pub(super) fn floating_point(&self) -> &[u8] {
        &self.0[GENERAL_BYTES..]
    }

    pub(super) fn instruction_pointer(&self) -> u64 {
        word_at(&self.0, RIP)
    }

    pub(super) fn stack_pointer(&self) -> u64 {
        word_at(&self.0, RSP)
    }

    pub(super) fn thread_pointer(&self) -> u64 {
        word_at(&self.0, FS_BASE)
    }

    fn set_word(&mut self, index: usize, value: u64) {
        self.0[8 * index..][..8].copy_from_slice(&value.to_le_bytes());
    }

    /// Returns all registers in the order of the remote protocol's `g` packet.
    pub(super) fn to_gdb_order(&self) -> Vec<u8> {
        let mut bytes = Vec::new();
        for (number, (offset, stored_bytes)) in (0..GDB_REGISTER_COUNT).filter_map(locate).enumerate() {
            let mut value = self.0[offset..][..stored_bytes].to_vec();
            if number == GDB_FTAG {
                let empty_registers = (0..8).filter(|index| value[0] >> index & 1 == 0);
                value = empty_registers.map(|index| 3_u16 << (2 * index)).sum::<u16>().to_le_bytes().to_vec();
            }
            value.resize(stored_bytes.max(4), 0);
            bytes.extend(value);
        }
        bytes
    }

    /// Sets the register with gdb's `number`. Returns `None` if the number is unknown or the value is too short.
    pub(super) fn set_gdb_register(&mut self, number: usize, value: &[u8]) -> Option<()> {
        let (offset, stored_bytes) = locate(number)?;
        if number == GDB_FTAG {
            let tags = u16::from_le_bytes(*value.first_chunk()?);
            self.0[offset] = (0..8).filter(|index| tags >> (2 * index) & 3 != 3).map(|index| 1_u8 << index).sum();
        } else {
            self.0[offset..][..stored_bytes].copy_from_slice(value.get(..stored_bytes)?);
        }
        Some(())
    }
}

/// Returns the offset and the size, within a [`RegisterFile`], of the register with gdb's `number`.
fn locate(number: usize) -> Option<(usize, usize)> {
    // rax, rbx, rcx, rdx, rsi, rdi, rbp, rsp, r8 to r15, rip, eflags, cs, ss, ds, es, fs and gs
    const WORDS: [usize; 24] = [10, 5, 11, 12, 13, 14, 4, RSP, 9, 8, 7, 6, 3, 2, 1, 0, RIP, 18, 17, 20, 23, 24, 25, 26];
    // fctrl, fstat, ftag, fiseg, fioff, foseg, fooff and fop
    const X87_CONTROL: [(usize, usize); 8] = [(0, 2), (2, 2), (4, 1), (12, 4), (8, 4), (20, 4), (16, 4), (6, 2)];
    Some(match number {
        0..=16 => (8 * WORDS[number], 8),
        17..=23 => (8 * WORDS[number], 4),
        // st0 to st7
        24..=31 => (GENERAL_BYTES + 32 + 16 * (number - 24), 10),
        32..=39 => (GENERAL_BYTES + X87_CONTROL[number - 32].0, X87_CONTROL[number - 32].1),
        // xmm0 to xmm15
        40..=55 => (GENERAL_BYTES + 160 + 16 * (number - 40), 16),
        // mxcsr
        56 => (GENERAL_BYTES + 24, 4),
        // orig_rax
        57 => (8 * 15, 8),
        // fs_base and gs_base
        58 | 59 => (8 * (FS_BASE + number - 58), 8),
        _ => return None,
    })
}

impl Engine {
    /// Returns a thread's registers as a debugger should see them. The engine's code in the process has no unwind
    /// information, so a thread inside that code appears at the place to which it will return.
    pub(super) fn visible_registers(&self, thread: &Thread) -> Result<RegisterFile, Errno> {
        let mut registers = RegisterFile::read(thread.tid)?;
        let call_sites = &self.tasks[thread.process].call_sites;
        if let Some(address) = call_sites.address_after_call(registers.instruction_pointer()) {
            registers.set_word(RIP, address);
        }
        // The clock code pushes nothing but return addresses.
        while is_in_clock_code(registers.instruction_pointer()) {
            registers.set_word(RIP, Memory(thread.tid).read_u64(registers.stack_pointer())?);
            registers.set_word(RSP, registers.stack_pointer() + 8);
        }
        Ok(registers)
    }

    /// Returns whether `address` is in code that the engine has added to a process.
    pub(super) fn is_in_engine_code(&self, process: ProcessId, address: u64) -> bool {
        is_in_clock_code(address) || self.tasks[process].call_sites.address_after_call(address).is_some()
    }
}

fn is_in_clock_code(address: u64) -> bool {
    (CLOCK_CODE_ADDRESS..CLOCK_CODE_ADDRESS + CLOCK_CODE.len() as u64).contains(&address)
}
