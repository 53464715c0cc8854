//! The x86-64 machine code of the direct call stubs, and their placement in memory.
//!
//! A `syscall` instruction is too short to replace with a jump, so the jump also replaces the next instruction, and the
//! stub ends with that instruction. The patterns are predictable: C libraries and the Go runtime compare the result
//! (`syscall; cmp $-4096,%rax`), Go stores it (`syscall; mov %eax,8(%rsp)`), or the function returns. A system call may
//! clobber `rcx` and `r11`, so stubs use those two registers.
//!
//! Each stub has a fast half and a slow half. The seccomp filter from [`stub_filter_prefix`] lets calls from the fast
//! half through, and calls from the slow half trap as usual. [`crate::engine::clock`] documents the shared words that
//! stubs read.

use nix::libc::{BPF_ABS, BPF_ALU, BPF_AND, BPF_JEQ, BPF_JMP, BPF_K, BPF_LD, BPF_RET, BPF_W, SECCOMP_RET_ALLOW};
use seccompiler::sock_filter;

/// The number of bytes that are read and saved at a call site.
pub(super) const CALL_SITE_BYTES: usize = 8;

/// The base addresses of the stub zones. A jump reaches only 2 GiB, so there is a zone in the unused space below each
/// of fixed-address executables, position-independent executables and libraries.
const STUB_ZONE_ADDRESSES: [u64; 3] = [0x20_0000, 0x5554_f000_0000, 0x7fff_9000_0000];

/// The offset of the slow halves within a zone.
const SLOW_HALVES_OFFSET: u64 = 0x2000;
/// The total size of a zone.
pub(super) const ZONE_BYTES: u64 = 0x3000;

/// The number of stubs that fit in a zone.
pub(super) const MAX_STUBS_PER_ZONE: u64 = 36;
/// The space reserved for the fast half of each stub.
const FAST_HALF_BYTES: u64 = 224;
/// The space reserved for the slow half of each stub.
const SLOW_HALF_BYTES: u64 = 16;

/// The fast path for reading, writing and closing files.
#[rustfmt::skip]
const TRANSFER_CODE: [u8; 143] = [
    0x49, 0xbb, 0x00, 0x10, 0x00, 0x00, 0x00, 0x50, 0x00, 0x00, // movabs $CODE,%r11
    0x48, 0x83, 0xf8, 0x3f,                         // cmp    $63,%rax
    0x0f, 0x87, 0x86, 0x00, 0x00, 0x00,             // ja     9f
    0x49, 0x8d, 0x8b, 0x00, 0x08, 0x00, 0x00, // lea    0x800(%r11),%rcx     bitmap of readable fds
    0x49, 0x0f, 0xa3, 0x83, 0x80, 0x09, 0x00, 0x00, // bt     %rax,0x980(%r11)     is it a read call?
    0x72, 0x2d,                                     // jc     2f
    0x48, 0x83, 0xe9, 0x80, // sub    $-128,%rcx           bitmap of transfer fds
    0x49, 0x0f, 0xa3, 0x83, 0x88, 0x09, 0x00, 0x00, // bt     %rax,0x988(%r11)     is it another transfer?
    0x72, 0x15,                                     // jc     1f
    0x48, 0x83, 0xe9, 0x80, // sub    $-128,%rcx           bitmap of closable fds
    0x83, 0xf8, 0x03,                               // cmp    $3,%eax
    0x75, 0x5e,                                     // jne    9f
    0x41, 0x83, 0xbb, 0x18, 0xf0, 0xff, 0xff, 0xff, // cmpl   $-1,PAGE+24          only one close per stop
    0x74, 0x0c,                                     // je     2f
    0xeb, 0x52,                                     // jmp    9f
    0x83, 0xf8, 0x2d,                               // 1: cmp    $45,%eax          recvfrom
    0x75, 0x05,                                     // jne    2f
    0x4d, 0x85, 0xc0, // test   %r8,%r8              trap if src_addr is set
    0x75, 0x48,                                     // jne    9f
    0x81, 0xff, 0xff, 0x03, 0x00, 0x00,             // 2: cmp    $1023,%edi
    0x77, 0x40,                                     // ja     9f
    0x0f, 0xa3, 0x39,                               // bt     %edi,(%rcx)
    0x73, 0x3b,                                     // jae    9f
    0x41, 0x3b, 0xbb, 0x18, 0xf0, 0xff, 0xff,       // cmp    PAGE+24,%edi
    0x74, 0x32,                                     // je     9f
    0x49, 0x8b, 0x8b, 0x08, 0xf0, 0xff, 0xff, // mov    PAGE+8,%rcx          clock read count
    0x49, 0x3b, 0x8b, 0x90, 0x09, 0x00, 0x00, // cmp    0x990(%r11),%rcx     trap if the budget expired
    0x73, 0x22,                                     // jae    9f
    0x41, 0xff, 0x8b, 0x10, 0xf0, 0xff, 0xff, // decl   PAGE+16              remaining direct calls
    0x78, 0x19,                                     // js     9f
    0x83, 0xf8, 0x03,                               // cmp    $3,%eax
    0x75, 0x07,                                     // jne    3f
    0x41, 0x89, 0xbb, 0x18, 0xf0, 0xff, 0xff, // mov    %edi,PAGE+24         record the closed fd
    0x0f, 0x05,                                     // 3: syscall
];

/// The fast path for polling with epoll. If nothing is ready and the caller wants to block, it falls back to the slow
/// path.
#[rustfmt::skip]
const POLL_CODE: [u8; 192] = [
    0x49, 0xbb, 0x00, 0x10, 0x00, 0x00, 0x00, 0x50, 0x00, 0x00, // movabs $CODE,%r11
    0x3d, 0xe8, 0x00, 0x00, 0x00,                   // cmp    $232,%eax            epoll_wait
    0x74, 0x14,                                     // je     1f
    0x3d, 0x19, 0x01, 0x00, 0x00,                   // cmp    $281,%eax            epoll_pwait
    0x0f, 0x85, 0xaf, 0x00, 0x00, 0x00,             // jne    9f
    0x4d, 0x85, 0xc0, // test   %r8,%r8              trap if sigmask is set
    0x0f, 0x85, 0xa6, 0x00, 0x00, 0x00,             // jne    9f
    0x81, 0xff, 0xff, 0x03, 0x00, 0x00,             // 1: cmp    $1023,%edi
    0x0f, 0x87, 0x9a, 0x00, 0x00, 0x00,             // ja     9f
    0x41, 0x0f, 0xa3, 0xbb, 0x80, 0x08, 0x00, 0x00, // bt     %edi,0x880(%r11)     bitmap of transfer fds
    0x0f, 0x83, 0x8c, 0x00, 0x00, 0x00,             // jae    9f
    0x49, 0x8b, 0x8b, 0x08, 0xf0, 0xff, 0xff, // mov    PAGE+8,%rcx          clock read count
    0x49, 0x3b, 0x8b, 0x90, 0x09, 0x00, 0x00, // cmp    0x990(%r11),%rcx     trap if the budget expired
    0x73, 0x7c,                                     // jae    9f
    0x41, 0x83, 0xbb, 0x10, 0xf0, 0xff, 0xff, 0x00, // cmpl   $0,PAGE+16           remaining direct calls
    0x7e, 0x72,                                     // jle    9f
    0x41, 0x83, 0xbb, 0x20, 0xf0, 0xff, 0xff, 0x00, // cmpl   $0,PAGE+32           remaining empty polls
    0x7e, 0x68,                                     // jle    9f
    0x48, 0x8d, 0x64, 0x24, 0x80, // lea    -128(%rsp),%rsp      skip the red zone
    0x50,                                           // push   %rax
    0x41, 0x52,                                     // push   %r10
    0x45, 0x31, 0xd2, // xor    %r10d,%r10d          use a zero timeout
    0x0f, 0x05,                                     // syscall
    0x41, 0x5a,                                     // pop    %r10
    0x59,                                           // pop    %rcx
    0x48, 0x83, 0xec, 0x80,                         // sub    $-128,%rsp
    0x49, 0xbb, 0x00, 0x10, 0x00, 0x00, 0x00, 0x50, 0x00, 0x00, // movabs $CODE,%r11
    0x48, 0x85, 0xc0,                               // test   %rax,%rax
    0x7c, 0x33,                                     // jl     5f
    0x75, 0x1c,                                     // jne    4f
    0x45, 0x85, 0xd2, // test   %r10d,%r10d          trap if the caller blocks
    0x75, 0x0a,                                     // jne    2f
    0x41, 0x83, 0xbb, 0x24, 0xf0, 0xff, 0xff, 0x00, // cmpl   $0,PAGE+36           trap if input may be queued
    0x74, 0x04,                                     // je     3f
    0x89, 0xc8,                                     // 2: mov    %ecx,%eax
    0xeb, 0x30,                                     // jmp    9f
    0x41, 0xff, 0x8b, 0x20, 0xf0, 0xff, 0xff, // 3: decl   PAGE+32           count an empty poll
    0xeb, 0x15,                                     // jmp    5f
    0x41, 0x83, 0xbb, 0x20, 0xf0, 0xff, 0xff, 0x08, // 4: cmpl   $8,PAGE+32        input refills empty polls
    0x7d, 0x0b,                                     // jge    5f
    0x41, 0xc7, 0x83, 0x20, 0xf0, 0xff, 0xff, 0x08, 0x00, 0x00, 0x00, // movl   $8,PAGE+32
    0x41, 0xff, 0x8b, 0x10, 0xf0, 0xff, 0xff,       // 5: decl   PAGE+16
];

/// The fast path for `getpid` and `gettid`.
#[rustfmt::skip]
const GET_ID_CODE: [u8; 73] = [
    0x49, 0xbb, 0x00, 0x10, 0x00, 0x00, 0x00, 0x50, 0x00, 0x00, // movabs $CODE,%r11
    0x49, 0x8b, 0x8b, 0x08, 0xf0, 0xff, 0xff, // mov    PAGE+8,%rcx          clock read count
    0x49, 0x3b, 0x8b, 0x90, 0x09, 0x00, 0x00, // cmp    0x990(%r11),%rcx     trap if the budget expired
    0x73, 0x3a,                                     // jae    9f
    0x3d, 0xba, 0x00, 0x00, 0x00,                   // cmp    $186,%eax            gettid
    0x75, 0x12,                                     // jne    1f
    0x41, 0xff, 0x8b, 0x10, 0xf0, 0xff, 0xff, // decl   PAGE+16              remaining direct calls
    0x78, 0x2a,                                     // js     9f
    0x41, 0x8b, 0x83, 0x28, 0xf0, 0xff, 0xff,       // mov    PAGE+40,%eax
    0xeb, 0x15,                                     // jmp    2f
    0x83, 0xf8, 0x27,                               // 1: cmp    $39,%eax          getpid
    0x75, 0x1c,                                     // jne    9f
    0x41, 0xff, 0x8b, 0x10, 0xf0, 0xff, 0xff,       // decl   PAGE+16
    0x78, 0x13,                                     // js     9f
    0x41, 0x8b, 0x83, 0x2c, 0xf0, 0xff, 0xff,       // mov    PAGE+44,%eax
    0x90,                                           // 2: nop
];

/// The space reserved for the displaced instruction. Two jumps follow it: one back to the call site, and one to the
/// slow half.
const DISPLACED_BYTES: usize = 6;
const JMP_OPCODE: u8 = 0xe9;
pub(super) const JUMP_BYTES: usize = 5;
const NOP: u8 = 0x90;

/// The group of system calls that a stub handles.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum StubKind {
    Transfer,
    Poll,
    GetId,
}

/// Returns the instruction after `syscall`, or `None` if the call site cannot be patched.
fn displaced_instruction(code: &[u8]) -> Option<&[u8]> {
    match code {
        // A `ret`, followed by the padding before the next function.
        [0x0f, 0x05, 0xc3, 0x0f, 0x1f, ..] | [0x0f, 0x05, 0xc3, 0x66, 0x2e | 0x66 | 0x0f, ..] => Some(&code[2..3]),
        // The C library compares the result with -4096, and Go compares it with -4095.
        [0x0f, 0x05, 0x48, 0x3d, 0x00 | 0x01, 0xf0, 0xff, 0xff] => Some(&code[2..]),
        [0x0f, 0x05, 0x89, 0x44, 0x24, ..] => Some(&code[2..6]),
        _ => None,
    }
}

/// The number of bytes on each side of a call site that are scanned for branches into it.
pub(super) const BRANCH_SCAN_BYTES: u64 = 1024;

/// Returns whether `code`, which begins at address `code_address`, branches to the instruction after the `syscall` at
/// `site`. This happens when two calls share an epilogue. Such a site must not be patched.
pub(super) fn has_branch_into_site(code: &[u8], code_address: u64, site: u64) -> bool {
    let read_rel32 = |bytes: &[u8]| bytes.first_chunk().map_or(0, |distance| i64::from(i32::from_le_bytes(*distance)));
    (0..code.len()).any(|offset| {
        let (length, distance) = match code[offset..] {
            [0xeb | 0x70..=0x7f, distance, ..] => (2, i64::from(distance as i8)),
            [0x0f, 0x80..=0x8f, ref rest @ ..] => (6, read_rel32(rest)),
            [0xe9, ref rest @ ..] => (5, read_rel32(rest)),
            _ => return false,
        };
        (code_address + offset as u64 + length).wrapping_add_signed(distance) == site + 2
    })
}

/// Returns the stub zone within jump range of `site`. Returns `None` if there is no such zone or if `site` is itself in
/// a stub.
pub(super) fn zone_near(site: u64) -> Option<u64> {
    let max_jump_distance = i32::MAX as u64 - ZONE_BYTES;
    let zone = STUB_ZONE_ADDRESSES.into_iter().find(|zone| zone.abs_diff(site) < max_jump_distance);
    zone.filter(|zone| !(*zone..zone + ZONE_BYTES).contains(&site))
}

/// Returns whether an instruction address lies in a zone of stubs.
pub(crate) fn is_in_stub(address: u64) -> bool {
    find_stub(address).is_some()
}

/// Returns whether an instruction address lies in the fast half of a stub.
pub(crate) fn is_in_fast_half(address: u64) -> bool {
    STUB_ZONE_ADDRESSES.into_iter().any(|zone| (zone..zone + SLOW_HALVES_OFFSET).contains(&address))
}

/// Returns the zone and the index of the stub whose space contains `address`.
pub(super) fn find_stub(address: u64) -> Option<(u64, u64)> {
    let zone = STUB_ZONE_ADDRESSES.into_iter().find(|&zone| (zone..zone + ZONE_BYTES).contains(&address))?;
    let slow_offset = (address - zone).checked_sub(SLOW_HALVES_OFFSET);
    Some((zone, slow_offset.map_or((address - zone) / FAST_HALF_BYTES, |offset| offset / SLOW_HALF_BYTES)))
}

/// Encodes a jump from address `from` to address `to`.
fn encode_jump(from: u64, to: u64) -> [u8; JUMP_BYTES] {
    let [a, b, c, d] = (to.wrapping_sub(from + JUMP_BYTES as u64) as u32).to_le_bytes();
    [JMP_OPCODE, a, b, c, d]
}

/// The code of a stub, and the jump that redirects a call site to it.
pub(super) struct Stub {
    /// The address and code of the fast half and of the slow half.
    pub(super) halves: [(u64, Vec<u8>); 2],
    /// The jump instruction that replaces the call site.
    pub(super) jump: [u8; JUMP_BYTES],
    /// The address just after the `syscall` instruction in the slow half.
    pub(super) slow_return_address: u64,
}

impl Stub {
    /// Builds the stub with the given index in `zone` for the call at `site`. Returns `None` if the site cannot be
    /// patched.
    pub(super) fn new(
        zone: u64,
        index: u64,
        site: u64,
        original_code: [u8; CALL_SITE_BYTES],
        kind: StubKind,
    ) -> Option<Stub> {
        let displaced_code = displaced_instruction(&original_code)?;
        let (fast_address, slow_address) =
            (zone + index * FAST_HALF_BYTES, zone + SLOW_HALVES_OFFSET + index * SLOW_HALF_BYTES);
        let return_address = site + 2 + displaced_code.len() as u64;
        let prologue = match kind {
            StubKind::Transfer => &TRANSFER_CODE[..],
            StubKind::Poll => &POLL_CODE,
            StubKind::GetId => &GET_ID_CODE,
        };
        let mut fast_code = [prologue, displaced_code].concat();
        fast_code.extend(vec![NOP; DISPLACED_BYTES - displaced_code.len()]);
        fast_code.extend(encode_jump(fast_address + fast_code.len() as u64, return_address));
        fast_code.extend(encode_jump(fast_address + fast_code.len() as u64, slow_address));
        let mut slow_code = [&original_code[..2], displaced_code].concat();
        slow_code.extend(encode_jump(slow_address + slow_code.len() as u64, return_address));
        Some(Stub {
            halves: [(fast_address, fast_code), (slow_address, slow_code)],
            jump: encode_jump(site, fast_address),
            slow_return_address: slow_address + 2,
        })
    }
}

/// Returns the prefix of a seccomp filter that allows system calls made from the fast half of a stub.
pub(crate) fn stub_filter_prefix() -> Vec<sock_filter> {
    let instruction = |code: u32, jt, jf, k| sock_filter { code: code as u16, jt, jf, k };
    // Offsets 8 and 12 of `seccomp_data` hold the low and high halves of the address after the `syscall` instruction.
    let load = |offset| instruction(BPF_LD | BPF_W | BPF_ABS, 0, 0, offset);
    let jump_if_equal = |value, jt, jf| instruction(BPF_JMP | BPF_JEQ | BPF_K, jt, jf, value);
    let mut filter = Vec::new();
    for zone in STUB_ZONE_ADDRESSES {
        filter.extend([
            load(12),
            jump_if_equal((zone >> 32) as u32, 0, 4),
            load(8),
            instruction(BPF_ALU | BPF_AND | BPF_K, 0, 0, !(SLOW_HALVES_OFFSET as u32 - 1)),
            jump_if_equal(zone as u32, 0, 1),
            instruction(BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ALLOW),
        ]);
    }
    filter
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn detects_a_branch_into_a_call_site() {
        let site = 0x1000;
        // The code is `nop`, a `je` to the instruction after `syscall`, `syscall` and `cmp`.
        let short_jump = [&[NOP, 0x74, 0x02, 0x0f, 0x05][..], &[0x48, 0x3d]].concat();
        assert!(has_branch_into_site(&short_jump, site - 3, site));
        assert!(!has_branch_into_site(&short_jump, site - 3, site + 1));
        let long_jump = encode_jump(site - 900, site + 2);
        assert!(
            has_branch_into_site(&long_jump, site - 900, site) && !has_branch_into_site(&long_jump, site - 901, site)
        );
        assert!(!has_branch_into_site(&[0xe9, 0, 0], site, site));
    }

    #[test]
    fn does_not_patch_calls_inside_a_stub() {
        for zone in STUB_ZONE_ADDRESSES {
            assert_eq!(zone_near(zone + ZONE_BYTES), Some(zone));
            assert_eq!(zone_near(zone + SLOW_HALVES_OFFSET), None);
        }
    }
}
