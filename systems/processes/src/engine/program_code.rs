//! The code of a program and of its libraries, where a thread can be stopped: places that a call returns to, and functions that threads
//! begin with.

use std::fs;
use std::ops::Range;
use std::path::Path;

use nix::unistd::Pid;

use crate::engine::memory::Memory;
use crate::engine::processor::Registers;

/// So much of the stack is looked through.
const STACK_SCAN_BYTES: usize = 4096;

/// And so much of what a C library keeps of a thread.
const THREAD_DESCRIPTOR_SCAN_BYTES: usize = 2304;

/// Libraries of the language, whose own races are not looked for.
const RUNTIME_LIBRARY_PREFIXES: [&str; 8] =
    ["ld-", "libc.", "libc-", "libm.", "libpthread", "libstdc++", "libgcc", "ld.so"];

/// The code that comes from files. What was made at run time may move, and is left out.
#[derive(Clone, Debug, Default)]
pub(crate) struct ProgramCode(Vec<Range<u64>>);

impl ProgramCode {
    /// That of the process that this thread belongs to.
    pub(crate) fn from_tid(tid: Pid) -> ProgramCode {
        let maps = fs::read_to_string(format!("/proc/{tid}/maps")).unwrap_or_default();
        let is_application_code = |path: &str| {
            let name = Path::new(path).file_name().unwrap_or_default().to_string_lossy();
            !RUNTIME_LIBRARY_PREFIXES.iter().any(|runtime| name.starts_with(runtime))
        };
        let code_range = |line: &str| {
            let path = line.contains(" r-xp ").then(|| line.find('/').map(|start| &line[start..]))??;
            let (from, to) = line.split(' ').next()?.split_once('-')?;
            let code_range = u64::from_str_radix(from, 16).ok()? + 8..u64::from_str_radix(to, 16).ok()?;
            is_application_code(path).then_some(code_range)
        };
        ProgramCode(maps.lines().filter_map(code_range).collect())
    }

    pub(crate) fn contains(&self, address: u64) -> bool {
        self.0.iter().any(|range| range.contains(&address))
    }

    /// Where the functions go on that a thread is in, the innermost first.
    pub(crate) fn return_addresses(&self, tid: Pid, stack_pointer: u64) -> Vec<u64> {
        // The stack may end before that.
        let stack_bytes = (1..=8)
            .rev()
            .find_map(|eighths| Memory(tid).read_bytes(stack_pointer, STACK_SCAN_BYTES * eighths / 8).ok());
        let mut addresses: Vec<u64> = words(&stack_bytes.unwrap_or_default())
            .filter(|&word| self.contains(word) && follows_a_call(tid, word))
            .collect();
        addresses.dedup();
        addresses
    }

    /// The function with which a thread begins that has not run yet: C libraries keep its address in what they know of the thread, and
    /// hand that to the thread in a register or on its stack.
    pub(crate) fn thread_entry_point(&self, tid: Pid, registers: &Registers) -> Option<u64> {
        let memory = Memory(tid);
        let on_stack = [0, 8, 16].map(|offset| memory.read_u64(registers.rsp + offset).unwrap_or_default());
        let candidate_pointers = [registers.rdx, registers.r8, registers.fs_base].into_iter().chain(on_stack);
        candidate_pointers.filter_map(|address| memory.read_bytes(address, THREAD_DESCRIPTOR_SCAN_BYTES).ok()).find_map(
            |descriptor| {
                let is_function = |&word: &u64| self.contains(word) && !follows_a_call(tid, word);
                words(&descriptor).find(is_function)
            },
        )
    }
}

fn words(bytes: &[u8]) -> impl Iterator<Item = u64> {
    bytes.chunks_exact(8).map(|word| u64::from_le_bytes(word.try_into().expect("eight bytes")))
}

/// Whether the instruction before this address is a call: `call rel32`, or one by a register or by memory.
fn follows_a_call(tid: Pid, address: u64) -> bool {
    let Ok(preceding_bytes) = Memory(tid).read::<7>(address - 7) else { return false };
    let is_indirect_call = |offset: usize| preceding_bytes[offset] == 0xff && preceding_bytes[offset + 1] >> 3 & 7 == 2;
    preceding_bytes[2] == 0xe8 || [5, 4, 1, 0].into_iter().any(is_indirect_call)
}
