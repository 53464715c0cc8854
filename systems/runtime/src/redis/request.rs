//! Parses and encodes RESP2 requests. A request is an array of bulk strings, which is the format that all client
//! libraries send.

use bytes::{Buf, Bytes, BytesMut};
use redis_protocol::resp2::decode::decode_range;
use redis_protocol::resp2::types::RangeFrame;

use super::reply::{put_bulk, put_line};

/// The received bytes are not a valid request. The connection is unusable, so send [`ProtocolError::reply`] and close
/// it, as Redis does.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("not a Redis request: {0}")]
pub struct ProtocolError(String);

/// Removes the first complete request from `read_buffer` and returns it, or returns `None` if more bytes are needed.
/// Empty requests are skipped, as in Redis.
pub fn take_request(read_buffer: &mut BytesMut) -> Result<Option<Vec<Bytes>>, ProtocolError> {
    loop {
        let Some((request, encoded_len)) = parse_request(read_buffer)? else {
            return Ok(None);
        };
        read_buffer.advance(encoded_len);
        if !request.is_empty() {
            return Ok(Some(request));
        }
    }
}

/// Parses the first request in `bytes` and returns it with its encoded length, or returns `None` if the request is
/// incomplete.
///
/// The arguments are copied so that a stored value does not keep the whole receive buffer alive.
pub(super) fn parse_request(bytes: &[u8]) -> Result<Option<(Vec<Bytes>, usize)>, ProtocolError> {
    if let Some(&first_byte) = bytes.first()
        && first_byte != b'*'
    {
        return Err(ProtocolError(format!("expected '*', got '{}'", first_byte.escape_ascii())));
    }
    let decoded = decode_range(bytes).map_err(|error| ProtocolError(error.to_string()))?;
    let Some((frame, encoded_len)) = decoded else {
        return Ok(None);
    };
    let RangeFrame::Array(arguments) = frame else {
        return Err(ProtocolError("expected an array".into()));
    };
    let request: Result<_, _> = arguments
        .into_iter()
        .map(|argument| match argument {
            RangeFrame::BulkString((start, end)) => Ok(Bytes::copy_from_slice(&bytes[start..end])),
            _ => Err(ProtocolError("expected '$'".into())),
        })
        .collect();
    Ok(Some((request?, encoded_len)))
}

/// Appends the RESP2 encoding of `request` to `out`. The network and the append-only log use the same format.
pub fn encode_request(request: &[impl AsRef<[u8]>], out: &mut BytesMut) {
    put_line(out, b'*', &request.len().to_string());
    for argument in request {
        put_bulk(out, argument.as_ref());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn encode_to_buffer(request: &[&str]) -> BytesMut {
        let mut out = BytesMut::new();
        encode_request(request, &mut out);
        out
    }

    #[test]
    fn parses_a_request_split_at_any_offset() {
        let request_bytes = encode_to_buffer(&["SET", "a\r\nb", ""]);
        for split_offset in 0..request_bytes.len() {
            let mut read_buffer = BytesMut::from(&request_bytes[..split_offset]);
            assert_eq!(take_request(&mut read_buffer), Ok(None), "cut at {split_offset}");
            read_buffer.extend_from_slice(&request_bytes[split_offset..]);
            let request = take_request(&mut read_buffer).expect("well-formed").expect("whole");
            assert_eq!(request, ["SET", "a\r\nb", ""]);
            assert!(read_buffer.is_empty());
        }
    }

    #[test]
    fn parses_pipelined_requests_and_skips_empty_requests() {
        let mut read_buffer = BytesMut::from("*0\r\n");
        read_buffer.extend_from_slice(&encode_to_buffer(&["PING"]));
        read_buffer.extend_from_slice(&encode_to_buffer(&["ECHO", "x"]));
        assert_eq!(take_request(&mut read_buffer), Ok(Some(vec!["PING".into()])));
        assert_eq!(take_request(&mut read_buffer), Ok(Some(vec!["ECHO".into(), "x".into()])));
        assert_eq!(take_request(&mut read_buffer), Ok(None));
    }

    #[test]
    fn rejects_malformed_requests() {
        for bytes in ["PING\r\n", "*1\r\n:1\r\n", "*1\r\n$-1\r\n", "*-1\r\n", "*x\r\n"] {
            let mut read_buffer = BytesMut::from(bytes);
            assert!(take_request(&mut read_buffer).is_err(), "{bytes:?}");
        }
    }
}
