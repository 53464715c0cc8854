//! Finds addresses in a program and its libraries at which a thread can be stopped: return addresses and thread entry
//! points.

use std::fs;
use std::ops::Range;
use std::path::Path;

use nix::unistd::Pid;

use crate::engine::memory::u64_words;
use crate::engine::{Memory, Registers};

/// The number of stack bytes that are scanned for return addresses.
const STACK_SCAN_BYTES: usize = 4096;

/// The number of bytes of the C library's thread descriptor that are scanned for the entry point.
const THREAD_DESCRIPTOR_SCAN_BYTES: usize = 2304;

/// File name prefixes of language runtime libraries. The engine does not look for races inside these libraries.
const RUNTIME_LIBRARY_PREFIXES: [&str; 8] =
    ["ld-", "libc.", "libc-", "libm.", "libpthread", "libstdc++", "libgcc", "ld.so"];

/// The address ranges of a process's file-backed code. Code generated at run time is excluded because it may move.
#[derive(Clone, Debug, Default)]
pub(crate) struct ProgramCode(Vec<Range<u64>>);

impl ProgramCode {
    /// Reads the code ranges of the process that owns thread `tid`.
    pub(crate) fn from_tid(tid: Pid) -> ProgramCode {
        let maps = fs::read_to_string(format!("/proc/{tid}/maps")).unwrap_or_default();
        let is_application_code = |path: &str| {
            let name = Path::new(path).file_name().unwrap_or_default().to_string_lossy();
            !RUNTIME_LIBRARY_PREFIXES.iter().any(|runtime| name.starts_with(runtime))
        };
        let code_range = |line: &str| {
            let path = line.contains(" r-xp ").then(|| line.find('/').map(|start| &line[start..]))??;
            let (start_hex, end_hex) = line.split(' ').next()?.split_once('-')?;
            let code_range = u64::from_str_radix(start_hex, 16).ok()? + 8..u64::from_str_radix(end_hex, 16).ok()?;
            is_application_code(path).then_some(code_range)
        };
        ProgramCode(maps.lines().filter_map(code_range).collect())
    }

    pub(crate) fn contains(&self, address: u64) -> bool {
        self.0.iter().any(|range| range.contains(&address))
    }

    /// Returns the return addresses on a thread's stack, innermost first.
    pub(crate) fn return_addresses(&self, tid: Pid, stack_pointer: u64) -> Vec<u64> {
        // The stack may end within the scanned range, so retry with shorter reads.
        let stack_bytes = (1..=8)
            .rev()
            .find_map(|eighths| Memory(tid).read_bytes(stack_pointer, STACK_SCAN_BYTES * eighths / 8).ok());
        let mut addresses: Vec<u64> = u64_words(&stack_bytes.unwrap_or_default())
            .filter(|&word| self.contains(word) && follows_a_call(tid, word))
            .collect();
        addresses.dedup();
        addresses
    }

    /// Returns the entry function of a thread that has not run yet. C libraries store its address in the thread
    /// descriptor, and pass the descriptor to the thread in a register or on the stack.
    pub(crate) fn thread_entry_point(&self, tid: Pid, registers: &Registers) -> Option<u64> {
        let memory = Memory(tid);
        let stack_words = [0, 8, 16].map(|offset| memory.read_u64(registers.rsp + offset).unwrap_or_default());
        let candidate_pointers = [registers.rdx, registers.r8, registers.fs_base].into_iter().chain(stack_words);
        candidate_pointers.filter_map(|address| memory.read_bytes(address, THREAD_DESCRIPTOR_SCAN_BYTES).ok()).find_map(
            |descriptor| {
                let is_function = |&word: &u64| self.contains(word) && !follows_a_call(tid, word);
                u64_words(&descriptor).find(is_function)
            },
        )
    }
}

/// Returns whether the instruction before `address` is a call, either `call rel32` or an indirect call through a
/// register or memory.
fn follows_a_call(tid: Pid, address: u64) -> bool {
    let Ok(preceding_bytes) = Memory(tid).read::<7>(address - 7) else { return false };
    let is_indirect_call = |offset: usize| preceding_bytes[offset] == 0xff && preceding_bytes[offset + 1] >> 3 & 7 == 2;
    preceding_bytes[2] == 0xe8 || [5, 4, 1, 0].into_iter().any(is_indirect_call)
}
