//! Follows the responses on one connection, in order to know when the server owes the caller nothing.
//!
//! A caller matches responses to requests by their order. An error response is therefore injected only on an idle
//! connection. Otherwise the caller would take it for the response to an earlier request, which may have succeeded.

use super::requests::{Batch, Protocol};

/// The maximum size of an incomplete Redis line. The reader gives up beyond this size.
const MAX_LINE_BYTES: usize = 64 << 10;

/// The Redis commands after which the server sends data without a request.
const REDIS_STREAMS: [&str; 6] = ["SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE", "MONITOR", "PSYNC", "SYNC"];

/// The PostgreSQL messages that the server completes with `ReadyForQuery`: the startup message, `Query`, `Sync` and
/// `FunctionCall`.
const POSTGRES_SYNC_TAGS: &[u8] = b"\0QSF";

/// The MySQL commands that have no response: `COM_STMT_SEND_LONG_DATA` and `COM_STMT_CLOSE`.
const MYSQL_ONE_WAY_COMMANDS: [u8; 2] = [0x18, 0x19];

/// Reads the responses of one connection.
#[derive(Default)]
pub(super) struct ResponseReader {
    /// The number of responses that the server still owes. Each element of a Redis array counts as a response.
    pending_count: usize,
    /// The start of an incomplete message.
    buffer: Vec<u8>,
    /// The number of bytes that still belong to the previous message.
    skip_bytes: usize,
    /// Whether the reader can no longer match responses to requests.
    has_given_up: bool,
    /// Whether the caller has sent `MULTI` or `WATCH` to Redis, and has not ended the transaction.
    pub(super) in_redis_transaction: bool,
}

impl ResponseReader {
    /// Returns whether the server has responded to all requests and is not in the middle of a message.
    pub(super) fn is_idle(&self) -> bool {
        !self.has_given_up && self.pending_count == 0 && self.buffer.is_empty() && self.skip_bytes == 0
    }

    /// Records that the server will receive `batch`.
    pub(super) fn expect_responses(&mut self, batch: &Batch) {
        let count_tags = |has_response: fn(&u8) -> bool| batch.tags.iter().filter(|tag| has_response(tag)).count();
        self.pending_count += match batch.protocol {
            None => 0,
            Some(Protocol::Http | Protocol::Redis) => batch.requests.len(),
            Some(Protocol::Postgres) => count_tags(|tag| POSTGRES_SYNC_TAGS.contains(tag)),
            Some(Protocol::Mysql) => count_tags(|command| !MYSQL_ONE_WAY_COMMANDS.contains(command)),
        };
        // The reader does not find the end of an HTTP or MySQL response, so it cannot follow a pipeline.
        self.has_given_up |= matches!(batch.protocol, Some(Protocol::Http | Protocol::Mysql)) && self.pending_count > 1;
        for request in batch.requests.iter().filter(|_| batch.protocol == Some(Protocol::Redis)) {
            match request.name.as_str() {
                "MULTI" | "WATCH" => self.in_redis_transaction = true,
                "EXEC" | "DISCARD" | "RESET" => self.in_redis_transaction = false,
                command => self.has_given_up |= REDIS_STREAMS.contains(&command),
            }
        }
    }

    /// Reads bytes that the server has sent.
    pub(super) fn read(&mut self, protocol: Option<Protocol>, bytes: &[u8]) {
        let read_message = match protocol {
            None => return,
            Some(Protocol::Http | Protocol::Mysql) => {
                self.pending_count = 0;
                return;
            }
            Some(Protocol::Redis) => ResponseReader::read_redis,
            Some(Protocol::Postgres) => ResponseReader::read_postgres,
        };
        let mut buffer = std::mem::take(&mut self.buffer);
        buffer.extend(bytes);
        let mut rest = buffer.as_slice();
        while !self.has_given_up {
            let skipped_bytes = self.skip_bytes.min(rest.len());
            self.skip_bytes -= skipped_bytes;
            rest = &rest[skipped_bytes..];
            let Some(length) = read_message(self, rest) else {
                self.has_given_up |= rest.len() > MAX_LINE_BYTES;
                self.buffer = rest.to_vec();
                return;
            };
            self.skip_bytes = length;
        }
    }

    /// Reads the start of a RESP value. Returns its length without nested values, or `None` if more bytes are needed.
    fn read_redis(&mut self, bytes: &[u8]) -> Option<usize> {
        let (&marker, rest) = bytes.split_first()?;
        let line = &rest[..rest.windows(2).position(|window| window == b"\r\n")?];
        // A null value has the size -1.
        let size: Option<usize> = str::from_utf8(line).ok().and_then(|digits| digits.parse().ok());
        let (nested_count, body_bytes) = match (marker, size) {
            (b'*' | b'~' | b'>', Some(count)) => (count, 0),
            (b'%' | b'|', Some(count)) => (count.saturating_mul(2), 0),
            (b'$' | b'=' | b'!', Some(size)) => (0, size.saturating_add(2)),
            _ => (0, 0),
        };
        // Push messages and attributes do not respond to a request.
        let response_count = usize::from(!b">|".contains(&marker));
        match self.pending_count.checked_sub(response_count).filter(|_| u32::try_from(nested_count).is_ok()) {
            Some(pending_count) => self.pending_count = pending_count.saturating_add(nested_count),
            None => self.has_given_up = true,
        }
        Some(body_bytes.saturating_add(line.len() + 3))
    }

    /// Reads the header of a PostgreSQL message. Returns the message's length, or `None` if more bytes are needed.
    fn read_postgres(&mut self, bytes: &[u8]) -> Option<usize> {
        let (tag, length) = read_postgres_header(bytes)?;
        self.pending_count = self.pending_count.saturating_sub(usize::from(tag == b'Z'));
        Some(length)
    }
}

/// Returns the tag and the total length of the PostgreSQL message that starts `bytes`.
pub(super) fn read_postgres_header(bytes: &[u8]) -> Option<(u8, usize)> {
    let &[tag, length @ ..] = bytes.first_chunk::<5>()?;
    Some((tag, (u32::from_be_bytes(length) as usize).saturating_add(1)))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::simulate::processes::faults::requests::RequestReader;

    /// Asserts that the connection becomes idle with the last byte of `responses`, and no earlier.
    #[track_caller]
    fn assert_idle_at_end(requests: &[u8], responses: &[u8]) {
        for segment_bytes in [1, 2, 5, responses.len()] {
            let batch = RequestReader::new(1).read_from_caller(requests);
            let mut reader = ResponseReader::default();
            reader.expect_responses(&batch);
            for segment in responses.chunks(segment_bytes) {
                assert!(!reader.is_idle(), "{segment_bytes}");
                reader.read(batch.protocol, segment);
            }
            assert!(reader.is_idle(), "{segment_bytes}");
        }
    }

    #[test]
    fn a_redis_connection_is_idle_after_the_last_nested_value() {
        let responses = b"$-1\r\n>1\r\n+push\r\n%1\r\n+key\r\n*2\r\n:1\r\n$5\r\n+a\r\nb\r\n";
        assert_idle_at_end(&b"*1\r\n$3\r\nGET\r\n".repeat(2), responses);
    }

    #[test]
    fn a_postgres_connection_is_idle_after_the_last_ready_message() {
        let requests = b"\0\0\0\x08\0\x03\0\0Q\0\0\0\x05\0";
        assert_idle_at_end(requests, b"Z\0\0\0\x05ID\0\0\0\x0aZ\0\0\0\x05IZ\0\0\0\x05I");
    }

    #[test]
    fn subscriptions_and_http_pipelines_are_never_idle() {
        for requests in [b"*1\r\n$9\r\nSUBSCRIBE\r\n".to_vec(), b"GET / HTTP/1.1\r\n\r\n".repeat(2)] {
            let batch = RequestReader::new(1).read_from_caller(&requests);
            let mut reader = ResponseReader::default();
            reader.expect_responses(&batch);
            reader.read(batch.protocol, b"+OK\r\n");
            assert!(!reader.is_idle());
        }
    }

    proptest! {
        #[test]
        fn arbitrary_bytes_never_cause_a_panic(segments in any::<Vec<Vec<u8>>>()) {
            for protocol in [Protocol::Redis, Protocol::Postgres] {
                let mut reader = ResponseReader { pending_count: 100, ..ResponseReader::default() };
                for bytes in &segments { reader.read(Some(protocol), bytes); }
            }
        }
    }
}
