//! Decodes the NATS client and server-to-server protocols. Each message is a line of text, and some lines are followed
//! by a payload.

use super::cursor::lossy_string;
use super::{ProtocolDecoder, Side};

/// The commands that have a payload. The last word of the command line is the payload's length.
const PAYLOAD_COMMANDS: [&str; 6] = ["PUB", "HPUB", "MSG", "HMSG", "RMSG", "LMSG"];

/// The minimum length of a string to extract from a binary payload. Shorter runs of printable bytes are likely to be
/// accidental.
const MIN_STRING_BYTES: usize = 4;

/// The maximum length of a line. Decoding of a connection stops at a longer line.
const MAX_LINE_BYTES: usize = 64 << 10;

pub(super) fn recognize(side: Side, bytes: &[u8]) -> Option<Box<dyn ProtocolDecoder>> {
    (side == Side::Server && bytes.starts_with(b"INFO {")).then(|| Box::new(NatsDecoder) as _)
}

struct NatsDecoder;

impl ProtocolDecoder for NatsDecoder {
    fn message_length(&self, _: Side, bytes: &[u8]) -> Option<usize> {
        // TLS or compression has started. Return a one-byte message, which the decoder rejects.
        if !bytes.first()?.is_ascii_graphic() {
            return Some(1);
        }
        let Some(line) = first_line(bytes) else { return (bytes.len() >= MAX_LINE_BYTES).then_some(1) };
        let payload_bytes = split_payload_length(&lossy_string(line)).map_or(0, |(_, length)| length as usize + 2);
        Some(line.len() + 2 + payload_bytes)
    }

    fn decode_message(&mut self, _: Side, message: &[u8]) -> Option<String> {
        let line = std::str::from_utf8(first_line(message)?).ok()?;
        if let Some((command_text, _)) = split_payload_length(line) {
            return Some(
                format!("{command_text} {}", format_payload(&message[line.len() + 2..message.len() - 2]))
                    .trim_end()
                    .to_owned(),
            );
        }
        // Omit the options of `INFO` and `CONNECT`, because they are long and may contain a password.
        let greeting = ["INFO", "CONNECT"].into_iter().find(|word| line.to_ascii_uppercase().starts_with(word));
        Some(greeting.unwrap_or(line).to_owned())
    }
}

fn first_line(bytes: &[u8]) -> Option<&[u8]> {
    memchr::memmem::find(&bytes[..bytes.len().min(MAX_LINE_BYTES)], b"\r\n").map(|end| &bytes[..end])
}

/// Splits a command line into the text before the payload length and the length itself. Returns `None` if the command
/// has no payload.
fn split_payload_length(line: &str) -> Option<(&str, u32)> {
    let (verb, (command_text, length)) = (line.split(' ').next()?, line.rsplit_once(' ')?);
    PAYLOAD_COMMANDS
        .iter()
        .any(|command| command.eq_ignore_ascii_case(verb))
        .then_some((command_text, length.parse().ok()?))
}

/// Formats a payload. For a binary payload, such as a Raft log entry, returns the size and the embedded strings.
fn format_payload(bytes: &[u8]) -> String {
    match std::str::from_utf8(bytes) {
        Ok(text) if text.chars().all(|c| c.is_whitespace() || !c.is_control()) => {
            text.split_whitespace().collect::<Vec<_>>().join(" ")
        }
        _ => {
            let printable_runs =
                bytes.split(|byte| !byte.is_ascii_graphic()).filter(|text| text.len() >= MIN_STRING_BYTES);
            format!("({} bytes) {}", bytes.len(), printable_runs.map(lossy_string).collect::<Vec<_>>().join(" … "))
        }
    }
}
