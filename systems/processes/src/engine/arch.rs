//! x86-64 specifics: registers, the time stamp counter, and the code that replaces the kernel's vDSO.

use nix::libc::user_regs_struct;

/// The registers of a stopped thread.
pub(crate) type Registers = user_regs_struct;

/// The encoding of the `syscall` instruction.
pub(crate) const SYSCALL_INSTRUCTION: [u8; 2] = [0x0f, 0x05];

/// The encoding of the `int3` instruction, which stops a traced thread.
pub(crate) const BREAKPOINT_INSTRUCTION: u8 = 0xcc;

/// The encoding of the `pause` instruction, which marks a spin-wait loop.
pub(crate) const PAUSE_INSTRUCTION: [u8; 2] = [0xf3, 0x90];

/// The resume flag in `EFLAGS`, which lets a thread continue past the breakpoint at which it stopped.
pub(crate) const RESUME_FLAG: u64 = 1 << 16;

/// Returns whether the instruction at the start of `code` depends on the flags set by a comparison.
pub(crate) fn reads_flags(code: &[u8]) -> bool {
    match code {
        // Skip instruction prefixes.
        [0x2e | 0x3e | 0x40..=0x4f | 0x64..=0x67 | 0xf0 | 0xf2 | 0xf3, rest @ ..] => reads_flags(rest),
        // adc, sbb, jcc, pushf, lahf, loopcc; cmovcc, jcc, setcc
        [0x10..=0x1d | 0x70..=0x7f | 0x9c | 0x9f | 0xe0 | 0xe1, ..] | [0x0f, 0x40..=0x4f | 0x80..=0x9f, ..] => true,
        // adc and sbb with an immediate operand; rcl, rcr
        [0x80..=0x83 | 0xc0 | 0xc1 | 0xd0..=0xd3, modrm, ..] => matches!(modrm >> 3 & 7, 2 | 3),
        _ => false,
    }
}

/// Returns the number and arguments of the system call that a thread is entering.
pub(crate) fn decode_syscall(registers: &Registers) -> (u64, [u64; 6]) {
    let regs = registers;
    (regs.orig_rax, [regs.rdi, regs.rsi, regs.rdx, regs.r10, regs.r8, regs.r9])
}

/// Returns registers that replace the system call that a thread is entering with another call.
pub(crate) fn replace_syscall(registers: &Registers, number: u64, arguments: [u64; 6]) -> Registers {
    let [rdi, rsi, rdx, r10, r8, r9] = arguments;
    Registers { orig_rax: number, rdi, rsi, rdx, r10, r8, r9, ..*registers }
}

/// Returns registers that make the kernel skip the system call and return `value` to the program.
pub(crate) fn skip_syscall(entry_registers: &Registers, value: i64) -> Registers {
    Registers { orig_rax: u64::MAX, rax: value as u64, ..*entry_registers }
}

/// Returns registers for the same system call with modified arguments.
pub(crate) fn with_args(registers: &Registers, modify_args: impl FnOnce(&mut [u64; 6])) -> Registers {
    let (number, mut args) = decode_syscall(registers);
    modify_args(&mut args);
    replace_syscall(registers, number, args)
}

/// Returns registers that make a finished system call return `value`, with the arguments restored to their values at
/// entry.
pub(crate) fn finish_syscall(entry_registers: &Registers, value: i64) -> Registers {
    Registers { rax: value as u64, ..*entry_registers }
}

/// Returns registers that make the thread repeat the system call.
pub(crate) fn repeat_syscall(entry_registers: &Registers) -> Registers {
    let rip = entry_registers.rip - SYSCALL_INSTRUCTION.len() as u64;
    Registers { rip, rax: entry_registers.orig_rax, orig_rax: u64::MAX, ..*entry_registers }
}

/// Returns registers that start a system call at the current instruction pointer, where [`SYSCALL_INSTRUCTION`] must
/// already have been written.
pub(crate) fn inject_syscall(registers: &Registers, number: u64, arguments: [u64; 6]) -> Registers {
    Registers { orig_rax: u64::MAX, rax: number, ..replace_syscall(registers, number, arguments) }
}

/// Emulates a faulting `rdtsc` or `rdtscp` with `value` as the time stamp counter, and returns the resulting registers.
/// Returns `None` for other instructions.
pub(crate) fn emulate_rdtsc(registers: &Registers, instruction: [u8; 3], value: u64) -> Option<Registers> {
    let (length, rcx) = match instruction {
        [0x0f, 0x31, _] => (2, registers.rcx),
        // `rdtscp` also returns the CPU number, in `rcx`.
        [0x0f, 0x01, 0xf9] => (3, 0),
        _ => return None,
    };
    Some(Registers { rip: registers.rip + length, rax: value & 0xffff_ffff, rdx: value >> 32, rcx, ..*registers })
}

/// The address of the page that holds the node's clock and the engine's scratch data in every traced process. None of
/// the programs tested so far uses this address.
pub(crate) const CLOCK_PAGE_ADDRESS: u64 = 0x5000_0000_0000;

/// The address of [`CLOCK_CODE`] in every traced process.
pub(crate) const CLOCK_CODE_ADDRESS: u64 = CLOCK_PAGE_ADDRESS + 0x1000;

/// The vDSO functions, each with the offset of its replacement in [`CLOCK_CODE`].
pub(crate) const CLOCK_FUNCTIONS: [(&str, u64); 5] = [
    ("__vdso_clock_gettime", 0x00),
    ("__vdso_gettimeofday", 0x50),
    ("__vdso_time", 0x80),
    ("__vdso_getcpu", 0xa0),
    ("__vdso_getrandom", 0xc0),
];

/// Encodes `movabs $target,%rax; jmp *%rax`. The code fits in the shortest vDSO function, and those functions may
/// clobber `rax`.
pub(crate) fn encode_jump(target: u64) -> [u8; 12] {
    let mut code = [0x48, 0xb8, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xe0];
    code[2..10].copy_from_slice(&target.to_le_bytes());
    code
}

/// Machine code that reads the clock from [`CLOCK_PAGE_ADDRESS`], whose layout is described in
/// [`crate::engine::clock`]. This is three times as fast as a trapped system call.
#[rustfmt::skip]
pub(crate) const CLOCK_CODE: [u8; 258] = [
    // clock_gettime(edi: clock, rsi: timespec)
    0x83, 0xff, 0x0b,                               // cmp    $11,%edi
    0x77, 0x20,                                     // ja     9f
    0xe8, 0xc6, 0x00, 0x00, 0x00, // call read_clock
    0x89, 0xf9,                                     // mov    %edi,%ecx
    0x49, 0x03, 0x44, 0xc8, 0x40, // add 64(%r8,%rcx,8),%rax (the offset of this clock)
    0x31, 0xd2,                                     // xor    %edx,%edx
    0xb9, 0x00, 0xca, 0x9a, 0x3b,                   // mov    $1000000000,%ecx
    0x48, 0xf7, 0xf1,                               // div    %rcx
    0x48, 0x89, 0x06,                               // mov    %rax,(%rsi)
    0x48, 0x89, 0x56, 0x08,                         // mov    %rdx,8(%rsi)
    0x31, 0xc0,                                     // xor    %eax,%eax
    0xc3,                                           // ret
    0xb8, 0xe4, 0x00, 0x00, 0x00, // 9: mov $228,%eax (the engine handles any other clock)
    0x0f, 0x05,                                     // syscall
    0xc3,                                           // ret
    0x90, 0x90, 0x90, 0x90, 0x90, 0x90, 0x90, 0x90, 0x90, 0x90, 0x90, 0x90, 0x90, 0x90, 0x90, 0x90,
    0x90, 0x90, 0x90, 0x90, 0x90, 0x90, 0x90, 0x90, 0x90, 0x90, 0x90, 0x90, 0x90, 0x90, 0x90, 0x90,
    0x90, 0x90, 0x90,
    // gettimeofday(rdi: timeval or 0)
    0xe8, 0x7b, 0x00, 0x00, 0x00, // call read_clock
    0x49, 0x03, 0x40, 0x40,                         // add    64(%r8),%rax
    0x31, 0xd2,                                     // xor    %edx,%edx
    0xb9, 0x00, 0xca, 0x9a, 0x3b,                   // mov    $1000000000,%ecx
    0x48, 0xf7, 0xf1,                               // div    %rcx
    0x48, 0x85, 0xff,                               // test   %rdi,%rdi
    0x74, 0x12,                                     // je     3f
    0x48, 0x89, 0x07,                               // mov    %rax,(%rdi)
    0x89, 0xd0,                                     // mov    %edx,%eax
    0x31, 0xd2,                                     // xor    %edx,%edx
    0xb9, 0xe8, 0x03, 0x00, 0x00,                   // mov    $1000,%ecx
    0xf7, 0xf1,                                     // div    %ecx
    0x48, 0x89, 0x47, 0x08,                         // mov    %rax,8(%rdi)
    0x31, 0xc0,                                     // 3: xor    %eax,%eax
    0xc3,                                           // ret
    0x90, 0x90, 0x90,
    // time(rdi: time_t or 0)
    0xe8, 0x4b, 0x00, 0x00, 0x00, // call read_clock
    0x49, 0x03, 0x40, 0x40,                         // add    64(%r8),%rax
    0x31, 0xd2,                                     // xor    %edx,%edx
    0xb9, 0x00, 0xca, 0x9a, 0x3b,                   // mov    $1000000000,%ecx
    0x48, 0xf7, 0xf1,                               // div    %rcx
    0x48, 0x85, 0xff,                               // test   %rdi,%rdi
    0x74, 0x03,                                     // je     4f
    0x48, 0x89, 0x07,                               // mov    %rax,(%rdi)
    0xc3,                                           // 4: ret
    0x90, 0x90, 0x90, 0x90,
    // getcpu(rdi: pointer to the CPU number or 0, rsi: pointer to the NUMA node or 0)
    0x31, 0xc0,                                     // xor    %eax,%eax
    0x48, 0x85, 0xff,                               // test   %rdi,%rdi
    0x74, 0x02,                                     // je     5f
    0x89, 0x07,                                     // mov    %eax,(%rdi)
    0x48, 0x85, 0xf6,                               // 5: test   %rsi,%rsi
    0x74, 0x02,                                     // je     6f
    0x89, 0x06,                                     // mov    %eax,(%rsi)
    0xc3,                                           // 6: ret
    0x90, 0x90, 0x90, 0x90, 0x90, 0x90, 0x90, 0x90, 0x90, 0x90, 0x90, 0x90, 0x90, 0x90, 0x90,
    // getrandom(): returns ENOSYS, so that the caller falls back to the system call
    0x48, 0xc7, 0xc0, 0xda, 0xff, 0xff, 0xff,       // mov    $-ENOSYS,%rax
    0xc3,                                           // ret
    0x90, 0x90, 0x90, 0x90, 0x90, 0x90, 0x90, 0x90,
    // Subroutine read_clock: returns the time since the start in rax, and the address of the clock page in r8
    0x49, 0xb8, 0x00, 0x00, 0x00, 0x00, 0x00, 0x50, 0x00, 0x00, // movabs $PAGE,%r8
    0x49, 0xff, 0x40, 0x08,                         // incq   8(%r8)
    0x41, 0xf7, 0x40, 0x08, 0xff, 0x7f, 0x00, 0x00, // testl  $0x7fff,8(%r8)
    0x75, 0x07,                                     // jne    7f
    0xb8, 0x18, 0x00, 0x00, 0x00, // mov $24,%eax (sched_yield once per millisecond, so that other threads can run)
    0x0f, 0x05,                                     // syscall
    0x49, 0x8b, 0x40, 0x08,                         // 7: mov    8(%r8),%rax
    0x48, 0xc1, 0xe8, 0x05,                         // shr    $0x5,%rax
    0x48, 0x69, 0xc0, 0xe8, 0x03, 0x00, 0x00,       // imul   $1000,%rax,%rax
    0x49, 0x03, 0x00,                               // add    (%r8),%rax
    0xc3,                                           // ret
];
