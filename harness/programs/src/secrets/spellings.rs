//! Finds a secret in the forms that programs give it: escaped, URL-encoded, in Base64, or cut short.

use base64::Engine;
use base64::engine::general_purpose::{STANDARD_NO_PAD, URL_SAFE_NO_PAD};

use crate::config_types::external::MIN_DISTINCTIVE_CHARS;

/// The shortest fragment of a secret that is masked. It applies to Base64, and to a text that ends within a secret.
const MIN_FRAGMENT_BYTES: usize = 6;

/// The ways in which a truncated excerpt ends. strace puts a quote before the dots.
const ELLIPSES: [&str; 3] = ["…", "...", "\"..."];

/// One form of a secret.
pub(super) struct Spelling {
    name: String,
    bytes: Vec<u8>,
    /// Whether the secret is so short that it could be a part of an unrelated word.
    is_whole_word: bool,
}

impl Spelling {
    pub(super) fn all(name: &str, secret: &str) -> Vec<Spelling> {
        let spelling =
            |text: &str, is_whole_word| Spelling { name: name.to_owned(), bytes: text.into(), is_whole_word };
        let mut encodings: Vec<String> = base64_fragments(secret.as_bytes());
        encodings.extend((!secret.is_ascii()).then(|| escape_non_ascii(secret)));
        encodings.retain(|encoding| encoding.len() >= MIN_FRAGMENT_BYTES);
        encodings.sort();
        encodings.dedup();
        let encoded = encodings.iter().map(|encoding| spelling(encoding, false));
        encoded.chain([spelling(secret, secret.len() < MIN_DISTINCTIVE_CHARS)]).collect()
    }

    pub(super) fn len(&self) -> usize {
        self.bytes.len()
    }

    pub(super) fn mask(&self, text: &mut [u8]) {
        let mut start = 0;
        while let Some(offset) = self.find_candidate(&text[start..]) {
            start += offset;
            match self.match_length(text, start) {
                Some(length) => {
                    text[start..start + length].copy_from_slice(self.label(length).as_bytes());
                    start += length;
                }
                None => start += 1,
            }
        }
    }

    /// Returns the position of the next byte at which the secret could start.
    fn find_candidate(&self, text: &[u8]) -> Option<usize> {
        match self.bytes[0] {
            first if first.is_ascii_alphanumeric() => memchr::memchr(first, text),
            first => memchr::memchr3(first, b'%', b'\\', text),
        }
    }

    /// Returns the number of bytes from `start` that spell the secret, or its beginning if the text is cut short there.
    fn match_length(&self, text: &[u8], start: usize) -> Option<usize> {
        let mut end = start;
        for (matched_count, byte) in self.bytes.iter().enumerate() {
            let rest = &text[end..];
            let Some(length) = encoded_length(*byte, rest, self.bytes.get(matched_count + 1)) else {
                let is_cut = rest.is_empty() || ELLIPSES.iter().any(|ellipsis| rest.starts_with(ellipsis.as_bytes()));
                return (is_cut && matched_count >= MIN_FRAGMENT_BYTES).then_some(end - start);
            };
            end += length;
        }
        let is_inside_word = ends_with_word(&text[..start]) || text.get(end).is_some_and(u8::is_ascii_alphanumeric);
        (!(self.is_whole_word && is_inside_word)).then_some(end - start)
    }

    /// Returns a mask such as `***DB_PASSWORD***`, which has the name of the secret if there is room.
    fn label(&self, length: usize) -> String {
        let is_shown =
            self.name.len() + 2 <= length && self.name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
        format!("{:*^length$}", if is_shown { self.name.as_str() } else { "" })
    }
}

/// Returns the length of the representation of `byte` with which `text` starts. `next` is the following byte of the
/// secret, which tells a literal `%` or `\` from the start of an escape.
fn encoded_length(byte: u8, text: &[u8], next: Option<&u8>) -> Option<usize> {
    let is_hex_of_byte = |digits: &[u8]| digits.eq_ignore_ascii_case(format!("{byte:02x}").as_bytes());
    if byte.is_ascii_alphanumeric() {
        return (text.first() == Some(&byte)).then_some(1);
    }
    match text {
        [b'%', high, low, ..] if is_hex_of_byte(&[*high, *low]) && !(byte == b'%' && next == Some(high)) => Some(3),
        [b'\\', b'x', high, low, ..] if is_hex_of_byte(&[*high, *low]) => Some(4),
        [b'\\', b'u', b'0', b'0', high, low, ..] if is_hex_of_byte(&[*high, *low]) => Some(6),
        [b'\\', escaped, ..] if *escaped == byte && !(byte == b'\\' && next == Some(&byte)) => Some(2),
        [b'+', ..] if byte == b' ' => Some(1),
        [first, ..] => (*first == byte).then_some(1),
        [] => None,
    }
}

/// Returns whether `text` ends with a letter or a digit that is not a part of an escape, such as `\n` or `%3A`.
fn ends_with_word(text: &[u8]) -> bool {
    !matches!(text, [.., b'\\', _] | [.., b'%', _, _]) && text.last().is_some_and(u8::is_ascii_alphanumeric)
}

/// Spells `text` as a JSON encoder does that writes only ASCII.
fn escape_non_ascii(text: &str) -> String {
    let escape = |unit: u16| match u8::try_from(unit) {
        Ok(byte) if byte.is_ascii() => char::from(byte).to_string(),
        _ => format!("\\u{unit:04x}"),
    };
    text.encode_utf16().map(escape).collect()
}

/// Returns the Base64 characters that depend only on `secret`, for each of its three possible offsets in a longer text,
/// such as `user:password`.
fn base64_fragments(secret: &[u8]) -> Vec<String> {
    let mut fragments = Vec::new();
    for engine in [STANDARD_NO_PAD, URL_SAFE_NO_PAD] {
        for offset in 0..3_usize {
            let encoding = engine.encode([&[0; 2][..offset], secret].concat());
            let own_characters = (offset * 8).div_ceil(6)..(offset + secret.len()) * 8 / 6;
            fragments.push(encoding[own_characters].to_owned());
        }
    }
    fragments
}
