//! Finds instruction boundaries. A value on the stack can look like a code address without being one, and a breakpoint
//! in the middle of an instruction would corrupt that instruction.
//!
//! x86 code cannot be decoded backward. However, decoding forward from any byte soon synchronizes with the real
//! instructions.

use iced_x86::{Decoder, DecoderError, DecoderOptions, Mnemonic};

/// The number of code bytes to decode before an address.
pub(crate) const LOOKBEHIND_BYTES: usize = 128;

/// The maximum length of an x86 instruction. Any run of this many bytes contains the start of an instruction.
const MAX_INSTRUCTION_BYTES: usize = 15;

/// Returns whether `code` ends with a complete call instruction or with the end of a function. This must hold for every
/// offset from which the code decodes as valid instructions.
pub(crate) fn ends_with_call_or_function_end(code: &[u8; LOOKBEHIND_BYTES]) -> bool {
    use Mnemonic::{Call, Hlt, Int3, Jmp, Nop, Ret, Ud2};
    let mut last_mnemonics = (0..MAX_INSTRUCTION_BYTES).filter_map(|offset| last_mnemonic(&code[offset..])).peekable();
    last_mnemonics.peek().is_some()
        && last_mnemonics.all(|mnemonic| matches!(mnemonic, Call | Hlt | Int3 | Jmp | Nop | Ret | Ud2))
}

/// Returns the mnemonic of the last instruction. Returns `INVALID` if that instruction is incomplete, and `None` if the
/// bytes are not valid code.
fn last_mnemonic(code: &[u8]) -> Option<Mnemonic> {
    let (mut decoder, mut mnemonic) = (Decoder::new(64, code, DecoderOptions::NONE), None);
    while decoder.can_decode() {
        mnemonic = Some(decoder.decode().mnemonic());
        match decoder.last_error() {
            DecoderError::None => {}
            DecoderError::NoMoreBytes => break,
            _ => return None,
        }
    }
    mnemonic
}
