//! Decodes version 3 of the PostgreSQL wire protocol: statements, their results, and streaming replication.

use super::cursor::{Cursor, lossy_string};
use super::{ProtocolDecoder, Side};

/// The length field (-1) that marks a NULL value.
const NULL_LENGTH: usize = 0xffff_ffff;

pub(super) fn recognize(side: Side, bytes: &[u8]) -> Option<Box<dyn ProtocolDecoder>> {
    let mut startup_cursor = Cursor(bytes);
    let is_startup =
        side == Side::Client && startup_cursor.read_uint(4)? == bytes.len() && startup_cursor.read_uint(2)? == 3;
    (is_startup && bytes.windows(5).any(|name| name == b"user\0")).then(|| Box::new(PostgresDecoder::default()) as _)
}

#[derive(Default)]
struct PostgresDecoder {
    /// Whether the startup message has been read. It is the only message without a tag byte.
    has_started: bool,
    /// Whether `CopyData` messages carry the write-ahead log instead of table data.
    is_replicating: bool,
}

impl ProtocolDecoder for PostgresDecoder {
    fn message_length(&self, _: Side, bytes: &[u8]) -> Option<usize> {
        let tag_bytes = usize::from(self.has_started);
        Some(tag_bytes + Cursor(bytes.get(tag_bytes..)?).read_uint(4)?)
    }

    // Packets sent to netsplit's own clients are recorded only in part, and the server's greeting is long enough to be
    // truncated.
    fn tolerates_gaps(&self) -> bool {
        true
    }

    fn decode_message(&mut self, side: Side, message: &[u8]) -> Option<String> {
        if !std::mem::replace(&mut self.has_started, true) {
            return Some("starts a session".to_owned());
        }
        let mut body = Cursor(message.get(5..)?);
        Some(match (side, message[0]) {
            (Side::Client, b'Q') => body.read_c_string()?,
            (Side::Client, b'P') => format!("prepare {}", body.read_c_string().and_then(|_name| body.read_c_string())?),
            (Side::Client, b'B') => decode_bind(&mut body)?,
            (Side::Client, b'E') => "execute".to_owned(),
            (Side::Client, b'X') => "ends the session".to_owned(),
            (Side::Server, b'R') if body.read_uint(4)? == 0 => "→ authenticated".to_owned(),
            (Side::Server, b'D') => format!("→ {}", decode_values(&mut body)?),
            (Side::Server, b'C') => format!("→ {}", body.read_c_string()?),
            (Side::Server, b'E') => {
                let field = |code| body.0.split(|byte| *byte == 0).find_map(|field| field.strip_prefix(&[code]));
                format!("→ error {}: {}", lossy_string(field(b'C')?), lossy_string(field(b'M')?))
            }
            (Side::Server, b'W') => {
                self.is_replicating = true;
                "→ replication begins".to_owned()
            }
            (_, b'd') if self.is_replicating => decode_replication(&mut body)?,
            _ => String::new(),
        })
    }
}

fn decode_bind(body: &mut Cursor<'_>) -> Option<String> {
    let (_portal, statement) = (body.read_c_string()?, body.read_c_string()?);
    let format_count = body.read_uint(2)?;
    body.read_bytes(2 * format_count)?;
    Some(format!("bind {statement}{}", decode_values(body)?))
}

fn decode_values(body: &mut Cursor<'_>) -> Option<String> {
    let values = (0..body.read_uint(2)?).map(|_| match body.read_uint(4)? {
        NULL_LENGTH => Some("NULL".to_owned()),
        length_bytes => body.read_bytes(length_bytes).map(|value| match std::str::from_utf8(value) {
            Ok(text) if !text.contains(char::is_control) => text.to_owned(),
            _ => value.escape_ascii().to_string(),
        }),
    });
    Some(format!("({})", values.collect::<Option<Vec<_>>>()?.join(", ")))
}

fn decode_replication(body: &mut Cursor<'_>) -> Option<String> {
    Some(match body.read_u8()? {
        b'w' => format!("WAL from {}, {} bytes", read_lsn(body)?, body.0.get(16..)?.len()),
        b'k' => format!("WAL ends at {}", read_lsn(body)?),
        b'r' => format!(
            "WAL written to {}, flushed to {}, applied to {}",
            read_lsn(body)?,
            read_lsn(body)?,
            read_lsn(body)?
        ),
        _ => String::new(),
    })
}

/// Reads a log sequence number (LSN) and formats it as PostgreSQL does.
fn read_lsn(body: &mut Cursor<'_>) -> Option<String> {
    Some(format!("{:X}/{:X}", body.read_uint(4)?, body.read_uint(4)?))
}
