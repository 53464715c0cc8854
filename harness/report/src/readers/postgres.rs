//! Version 3 of the protocol of PostgreSQL: statements, their results, and streaming replication.

use super::cursor::{Cursor, lossy};
use super::{Reader, Side};

/// The length of a value that is NULL.
const NULL: usize = 0xffff_ffff;

pub(super) fn recognize(side: Side, bytes: &[u8]) -> Option<Box<dyn Reader>> {
    let mut startup = Cursor(bytes);
    let is_startup = side == Side::Client && startup.number(4)? == bytes.len() && startup.number(2)? == 3;
    (is_startup && bytes.windows(5).any(|name| name == b"user\0")).then(|| Box::new(Postgres::default()) as _)
}

#[derive(Default)]
struct Postgres {
    /// The first message has passed, which alone has no tag.
    has_started: bool,
    /// What is copied is the write-ahead log, and not a table.
    replicates: bool,
}

impl Reader for Postgres {
    fn length_bytes(&self, _: Side, bytes: &[u8]) -> Option<usize> {
        let tag_bytes = usize::from(self.has_started);
        Some(tag_bytes + Cursor(bytes.get(tag_bytes..)?).number(4)?)
    }

    // Packets to netsplit's own clients are not kept whole, and the server's greeting is a long one.
    fn survives_gaps(&self) -> bool {
        true
    }

    fn text(&mut self, side: Side, message: &[u8]) -> Option<String> {
        if !std::mem::replace(&mut self.has_started, true) {
            return Some("starts a session".to_owned());
        }
        let mut body = Cursor(message.get(5..)?);
        Some(match (side, message[0]) {
            (Side::Client, b'Q') => body.terminated()?,
            (Side::Client, b'P') => format!("prepare {}", body.terminated().and_then(|_name| body.terminated())?),
            (Side::Client, b'B') => bind(&mut body)?,
            (Side::Client, b'E') => "execute".to_owned(),
            (Side::Client, b'X') => "ends the session".to_owned(),
            (Side::Server, b'R') if body.number(4)? == 0 => "→ authenticated".to_owned(),
            (Side::Server, b'D') => format!("→ {}", values(&mut body)?),
            (Side::Server, b'C') => format!("→ {}", body.terminated()?),
            (Side::Server, b'E') => {
                let field = |code| body.0.split(|byte| *byte == 0).find_map(|field| field.strip_prefix(&[code]));
                format!("→ error {}: {}", lossy(field(b'C')?), lossy(field(b'M')?))
            }
            (Side::Server, b'W') => {
                self.replicates = true;
                "→ replication begins".to_owned()
            }
            (_, b'd') if self.replicates => replication(&mut body)?,
            _ => String::new(),
        })
    }
}

fn bind(body: &mut Cursor<'_>) -> Option<String> {
    let (_portal, statement) = (body.terminated()?, body.terminated()?);
    let formats = body.number(2)?;
    body.take(2 * formats)?;
    Some(format!("bind {statement}{}", values(body)?))
}

fn values(body: &mut Cursor<'_>) -> Option<String> {
    let values = (0..body.number(2)?).map(|_| match body.number(4)? {
        NULL => Some("NULL".to_owned()),
        length_bytes => body.take(length_bytes).map(|value| match std::str::from_utf8(value) {
            Ok(text) if !text.contains(char::is_control) => text.to_owned(),
            _ => value.escape_ascii().to_string(),
        }),
    });
    Some(format!("({})", values.collect::<Option<Vec<_>>>()?.join(", ")))
}

fn replication(body: &mut Cursor<'_>) -> Option<String> {
    Some(match body.byte()? {
        b'w' => format!("WAL from {}, {} bytes", position(body)?, body.0.get(16..)?.len()),
        b'k' => format!("WAL ends at {}", position(body)?),
        b'r' => format!(
            "WAL written to {}, flushed to {}, applied to {}",
            position(body)?,
            position(body)?,
            position(body)?
        ),
        _ => String::new(),
    })
}

/// A position in the log, as PostgreSQL prints it.
fn position(body: &mut Cursor<'_>) -> Option<String> {
    Some(format!("{:X}/{:X}", body.number(4)?, body.number(4)?))
}
