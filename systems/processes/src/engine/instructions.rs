//! Where instructions begin. A number on a stack may look like an address in the code and be none, and a breakpoint in the middle of an
//! instruction makes it another one.
//!
//! Code of x86 can't be read backwards. Read forwards from any byte, it soon falls into step with the true instructions.

use iced_x86::{Decoder, DecoderError, DecoderOptions, Mnemonic};

/// So much of the code before a place is read.
pub(crate) const LOOKBEHIND_BYTES: usize = 128;

/// One of so many bytes begins an instruction.
const MAX_INSTRUCTION_BYTES: usize = 15;

/// Whether this code ends with a whole call, or as a function does, from whichever of its first bytes it is read.
pub(crate) fn ends_with_call_or_function(code: &[u8; LOOKBEHIND_BYTES]) -> bool {
    use Mnemonic::{Call, Hlt, Int3, Jmp, Nop, Ret, Ud2};
    let mut last_mnemonics = (0..MAX_INSTRUCTION_BYTES).filter_map(|offset| last_mnemonic(&code[offset..])).peekable();
    last_mnemonics.peek().is_some()
        && last_mnemonics.all(|mnemonic| matches!(mnemonic, Call | Hlt | Int3 | Jmp | Nop | Ret | Ud2))
}

/// `INVALID` if the last instruction is not whole, and `None` if this is no code.
fn last_mnemonic(code: &[u8]) -> Option<Mnemonic> {
    let (mut decoder, mut last) = (Decoder::new(64, code, DecoderOptions::NONE), None);
    while decoder.can_decode() {
        last = Some(decoder.decode().mnemonic());
        match decoder.last_error() {
            DecoderError::None => {}
            DecoderError::NoMoreBytes => break,
            _ => return None,
        }
    }
    last
}
