//! Implements gdb's watchpoints with the x86 debug registers. See volume 3, chapter 19 of the Intel manual.
//!
//! Spin detection uses the address registers from DR0 upward, so watchpoints use them from DR3 downward.

use nix::errno::Errno;
use nix::libc;
use nix::sys::ptrace::{self, AddressType};
use nix::unistd::Pid;

use crate::engine::Thread;

/// The number of address registers.
const MAX_WATCHPOINTS: usize = 4;

const STATUS_REGISTER: usize = 6;
const CONTROL_REGISTER: usize = 7;

/// An aligned range of 1, 2, 4 or 8 bytes that is watched by one debug register.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Watchpoint {
    address: u64,
    size_bytes: u64,
    includes_reads: bool,
}

impl Watchpoint {
    /// Splits a range into watchpoints. Returns `None` if the range needs more than [`MAX_WATCHPOINTS`].
    pub(super) fn split(start: u64, length: u64, includes_reads: bool) -> Option<Vec<Watchpoint>> {
        let (mut watchpoints, mut address, end) = (Vec::new(), start, start.checked_add(length)?);
        while address < end && watchpoints.len() < MAX_WATCHPOINTS {
            let size_bytes =
                [8, 4, 2, 1].into_iter().find(|&size| address.is_multiple_of(size) && size <= end - address)?;
            watchpoints.push(Watchpoint { address, size_bytes, includes_reads });
            address += size_bytes;
        }
        (address == end).then_some(watchpoints)
    }

    /// Returns the bits of the control register that enable the watchpoint in the address register `register`.
    fn control_bits(self, register: usize) -> i64 {
        let condition = if self.includes_reads { 0b11 } else { 0b01 };
        let length = match self.size_bytes {
            1 => 0b00,
            2 => 0b01,
            4 => 0b11,
            _ => 0b10,
        };
        1 << (2 * register) | (condition | length << 2) << (16 + 4 * register)
    }
}

/// Pairs each watchpoint with its address register.
fn assign_registers(watchpoints: &[Watchpoint]) -> impl Iterator<Item = (usize, Watchpoint)> {
    (0..MAX_WATCHPOINTS).rev().zip(watchpoints.iter().copied())
}

/// Returns whether a thread's spin loops leave enough registers for `count` watchpoints.
pub(super) fn has_room(thread: &Thread, count: usize) -> bool {
    thread.breakpoint_count + count <= MAX_WATCHPOINTS
}

/// Enables the watchpoints for a thread. Returns whether any watchpoint is enabled.
pub(super) fn enable(thread: &Thread, watchpoints: &[Watchpoint]) -> bool {
    let try_enable = || {
        let mut control = ptrace::read_user(thread.tid, register_offset(CONTROL_REGISTER))?;
        for (register, watchpoint) in assign_registers(watchpoints) {
            ptrace::write_user(thread.tid, register_offset(register), watchpoint.address as i64)?;
            control |= watchpoint.control_bits(register);
        }
        ptrace::write_user(thread.tid, register_offset(CONTROL_REGISTER), control)
    };
    !watchpoints.is_empty() && has_room(thread, watchpoints.len()) && try_enable().is_ok()
}

/// Disables the watchpoints that [`enable`] has enabled.
pub(super) fn disable(tid: Pid, watchpoints: &[Watchpoint]) -> Result<(), Errno> {
    let mut control = ptrace::read_user(tid, register_offset(CONTROL_REGISTER))?;
    for (register, watchpoint) in assign_registers(watchpoints) {
        control &= !watchpoint.control_bits(register);
        // The kernel remembers the size of a disabled register, and would reject a later address with less alignment.
        let one_byte = Watchpoint { size_bytes: 1, ..watchpoint }.control_bits(register);
        ptrace::write_user(tid, register_offset(CONTROL_REGISTER), control | one_byte)?;
    }
    ptrace::write_user(tid, register_offset(CONTROL_REGISTER), control)
}

/// Returns the field of a stop reply for the watchpoint that a thread has just triggered, if there is one.
pub(super) fn stop_reason(tid: Pid, watchpoints: &[Watchpoint]) -> Option<String> {
    let status = ptrace::read_user(tid, register_offset(STATUS_REGISTER)).ok()?;
    let (_, watchpoint) = assign_registers(watchpoints).find(|(register, _)| status >> register & 1 == 1)?;
    Some(format!("{}:{:x};", if watchpoint.includes_reads { "awatch" } else { "watch" }, watchpoint.address))
}

fn register_offset(register: usize) -> AddressType {
    (std::mem::offset_of!(libc::user, u_debugreg) + 8 * register) as AddressType
}
