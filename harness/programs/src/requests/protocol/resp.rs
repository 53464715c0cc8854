//! Reads RESP2 replies in one pass and without recursion. Source: "Redis serialization protocol specification".
//!
//! The decoder of the `redis-protocol` crate is recursive and restarts after every partial read, so it cannot enforce
//! our limits.

use serde_json::Value as Json;

use super::framing::{BufferedConnection, MAX_DEPTH, MAX_ELEMENTS, WireError};
use crate::requests::{decode_bytes, excerpt};

/// A reply as JSON, or the server's error message.
pub(crate) type Reply = Result<Json, String>;

/// Reads one complete reply.
pub(super) async fn read_reply(connection: &mut BufferedConnection) -> Result<Reply, WireError> {
    // A stack of the partially read arrays and their declared lengths, outermost first.
    let mut open_arrays: Vec<(Vec<Json>, usize)> = Vec::new();
    let mut first_nested_error = None;
    loop {
        let line = connection.read_line().await?;
        let malformed_error =
            || WireError::malformed(format!("invalid RESP: {}", excerpt(&String::from_utf8_lossy(&line))));
        let (type_byte, rest) = line.strip_suffix(b"\r\n").and_then(<[u8]>::split_first).ok_or_else(malformed_error)?;
        let text = String::from_utf8_lossy(rest);
        let mut value = match (type_byte, text.parse::<i64>()) {
            (b'+', _) => text.into(),
            (b'-', _) if open_arrays.is_empty() => return Ok(Err(text.into())),
            (b'-', _) => {
                first_nested_error.get_or_insert_with(|| format!("a part of the reply is an error: {text}"));
                Json::Null
            }
            (b':', Ok(number)) => number.into(),
            (b'$' | b'*', Ok(-1)) => Json::Null,
            (b'$', Ok(length @ 0..)) => {
                let bytes =
                    connection.read_bytes(usize::try_from(length).unwrap_or(usize::MAX).saturating_add(2)).await?;
                decode_bytes(bytes.strip_suffix(b"\r\n").ok_or_else(malformed_error)?).into()
            }
            (b'*', Ok(0)) => Json::Array(Vec::new()),
            (b'*', Ok(1..)) if open_arrays.len() == MAX_DEPTH => return Err(WireError::TooDeep),
            (b'*', Ok(length @ 1..)) => {
                let length = usize::try_from(length).ok().filter(|length| *length <= MAX_ELEMENTS);
                // A default capacity of four would multiply the memory that nested one-element arrays need.
                open_arrays.push((Vec::with_capacity(1), length.ok_or(WireError::TooManyElements)?));
                continue;
            }
            _ => return Err(malformed_error()),
        };
        // Append the value to the innermost open array. A completed array becomes the next element of its parent.
        loop {
            let Some((mut items, length)) = open_arrays.pop() else {
                return Ok(first_nested_error.map_or(Ok(value), Err));
            };
            items.push(value);
            if items.len() < length {
                open_arrays.push((items, length));
                break;
            }
            value = Json::Array(items);
        }
    }
}
