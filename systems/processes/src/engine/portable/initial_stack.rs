//! Rewrites the arguments, the environment and the auxiliary vector of a program that has just been loaded.
//!
//! The layout is described in the System V ABI for x86-64, section 3.4.1. Changing the stack covers every program on a
//! node, including a program whose parent has cleared or replaced the environment.

use nix::errno::Errno;
use nix::libc;
use nix::sys::ptrace;
use nix::unistd::Pid;

use super::baseline_cpu;
use crate::engine::identity::VIRTUAL_UID;
use crate::engine::memory::u64_words;
use crate::engine::{Engine, Memory, Registers};

/// The number of entries for which the new auxiliary vector has space. A fixed number keeps the stack pointer
/// independent of the kernel's version.
const AUXV_CAPACITY: usize = 40;

/// The value of `AT_HWCAP`: the features in `edx` of `cpuid` leaf 1 that every x86-64 CPU has.
const BASELINE_HWCAP: u64 = 0x078b_fbff;

/// The type `AT_MINSIGSTKSZ`, and a value that is large enough for the registers of any current CPU.
const MIN_SIGNAL_STACK: (u64, u64) = (51, 12 << 10);

impl Engine {
    /// Rewrites the stack of a thread that is stopped at its program's first instruction. `auxv` is the kernel's
    /// auxiliary vector.
    pub(crate) fn rewrite_initial_stack(tid: Pid, auxv: &[(u64, u64)]) -> Result<(), Errno> {
        let registers = ptrace::getregs(tid)?;
        let find_entry = |wanted| auxv.iter().find(|(aux_type, _)| *aux_type == wanted).map(|&(_, value)| value);
        // The random bytes are the lowest data above the vectors, and the path of the program is the highest.
        let (Some(data_start), Some(strings_end)) = (find_entry(libc::AT_RANDOM), find_entry(libc::AT_EXECFN)) else {
            return Ok(());
        };
        let stack = Memory(tid).read_bytes(registers.rsp, (strings_end - registers.rsp) as usize)?;
        let mut words = u64_words(&stack).skip(1);
        let mut read_vector = || words.by_ref().take_while(|&pointer| pointer != 0).collect::<Vec<u64>>();
        let (mut argv, mut envp) = (read_vector(), read_vector());
        let read_string = |pointer: &u64| {
            let rest = stack.get((pointer - registers.rsp) as usize..).unwrap_or_default();
            rest.split(|&byte| byte == 0).next().unwrap_or_default()
        };
        let arguments: Vec<&[u8]> = argv.iter().map(read_string).collect();
        let environment: Vec<&[u8]> = envp.iter().map(read_string).collect();

        // The new strings grow downward from the kernel's data, and overwrite the old vectors.
        let mut strings = Vec::new();
        let mut add_string = |text: &[u8]| {
            strings.splice(..0, text.iter().copied().chain([0]));
            data_start - strings.len() as u64
        };
        for (index, entry) in baseline_cpu::environment_changes(&environment) {
            match index {
                Some(index) => envp[index] = add_string(&entry),
                None => envp.push(add_string(&entry)),
            }
        }
        for argument in baseline_cpu::extra_arguments(&arguments, &environment) {
            argv.insert(1, add_string(argument.as_bytes()));
        }
        let mut auxv: Vec<u64> = auxv.iter().flat_map(|&(kind, value)| [kind, fixed_value(kind, value)]).collect();
        auxv.resize((2 * AUXV_CAPACITY).max(auxv.len() + 2), 0);
        let vectors = [&[argv.len() as u64], &argv[..], &[0], &envp, &[0], &auxv].concat();
        let strings_start = data_start - strings.len() as u64;
        let stack_pointer = (strings_start - 8 * vectors.len() as u64) & !15;
        let mut bytes: Vec<u8> = vectors.iter().flat_map(|word| word.to_le_bytes()).collect();
        bytes.resize((strings_start - stack_pointer) as usize, 0);
        bytes.extend(strings);
        match Memory(tid).write(stack_pointer, &bytes) {
            // Tens of thousands of arguments can fill the mapped part of the stack. Nothing was written in that case.
            Err(Errno::EFAULT) => Ok(()),
            result => result.and_then(|()| ptrace::setregs(tid, Registers { rsp: stack_pointer, ..registers })),
        }
    }
}

/// Returns the value that programs see for an entry of the auxiliary vector.
fn fixed_value(aux_type: u64, host_value: u64) -> u64 {
    match aux_type {
        libc::AT_UID | libc::AT_EUID | libc::AT_GID | libc::AT_EGID => u64::from(VIRTUAL_UID),
        libc::AT_HWCAP => BASELINE_HWCAP,
        libc::AT_HWCAP2 => 0,
        _ if aux_type == MIN_SIGNAL_STACK.0 => host_value.max(MIN_SIGNAL_STACK.1),
        _ => host_value,
    }
}
