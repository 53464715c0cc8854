//! Finds the requests in the bytes that a caller sends on one connection.
//!
//! The reader recognizes HTTP/1, Redis (RESP), PostgreSQL and MySQL by their first bytes. It keeps only the start of
//! each message. In any other protocol, including TLS, a request is the data that follows a message from the server.

use std::collections::BTreeMap;

use self::ReadError::{Incomplete, UnknownProtocol};

use super::request_names::Request;

/// The number of bytes at the start of a database message that determine its name.
const PREFIX_BYTES: usize = 8 << 10;

/// The maximum size of an incomplete line or HTTP header. The connection's protocol is unknown beyond this size.
const MAX_BUFFERED_BYTES: usize = 64 << 10;

/// The maximum number of prepared statements that are remembered per connection.
const MAX_STATEMENTS: usize = 1000;

const HTTP_METHODS: [&str; 7] = ["GET ", "POST ", "PUT ", "PATCH ", "DELETE ", "HEAD ", "OPTIONS "];

/// The first half of the code in PostgreSQL's `SSLRequest`, `GSSENCRequest` and `CancelRequest`.
const POSTGRES_NEGOTIATION: [u8; 2] = 1234_u16.to_be_bytes();

/// The MySQL command that runs a statement from its text.
pub(super) const COM_QUERY: u8 = 0x03;

/// A protocol that the reader decodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Protocol {
    Http,
    Redis,
    Postgres,
    Mysql,
}

/// The contents of the bytes that a caller has sent together.
pub(super) struct Batch {
    pub(super) protocol: Option<Protocol>,
    /// The requests whose names the bytes complete.
    pub(super) requests: Vec<Request>,
    /// The tag of each PostgreSQL message, with 0 for the startup message, or the code of each MySQL command.
    pub(super) tags: Vec<u8>,
    /// Whether the first byte starts a message.
    pub(super) starts_with_message: bool,
    /// Whether the last byte ends a message.
    pub(super) ends_with_message: bool,
}

/// The protocol of a connection, and the part of a request that comes next.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum State {
    /// The protocol is not known yet.
    #[default]
    Start,
    HttpHead,
    HttpChunk,
    HttpTrailer,
    RedisArray,
    /// The number of remaining arguments, and whether the next argument is the command.
    RedisArgument(usize, bool),
    Postgres,
    Mysql,
    Opaque,
}

/// The reason that no message could be read.
enum ReadError {
    Incomplete,
    UnknownProtocol,
}

/// The length of a message, which may exceed the available bytes, and the request that the message starts.
type ReadResult = Result<(usize, Option<Request>), ReadError>;

/// Reads the requests of one connection.
#[derive(Default)]
pub(super) struct RequestReader {
    port: u16,
    state: State,
    /// The start of an incomplete message.
    buffer: Vec<u8>,
    /// The number of bytes that still belong to the previous message.
    skip_bytes: usize,
    /// Whether the caller has sent data since the server last did.
    is_awaiting_server: bool,
    /// The prepared statements, keyed by their PostgreSQL name or MySQL ID.
    statements: BTreeMap<Vec<u8>, Request>,
    /// The MySQL statement whose ID the server's next message contains.
    unnamed_statement: Option<Request>,
    /// The tags of the current batch.
    tags: Vec<u8>,
}

impl RequestReader {
    /// Creates the reader for a new connection to `port`.
    pub(super) fn new(port: u16) -> RequestReader {
        RequestReader { port, ..RequestReader::default() }
    }

    /// Reads bytes that the server has sent.
    pub(super) fn read_from_server(&mut self, bytes: &[u8]) {
        self.is_awaiting_server = false;
        // A MySQL server speaks first, with packet number 0 and protocol version 10.
        if self.state == State::Start && bytes.get(3..5) == Some(&[0, 10]) {
            self.state = State::Mysql;
        }
        if let Some(statement) = self.unnamed_statement.take()
            && let Some([0, id @ ..]) = bytes.get(4..9)
        {
            self.remember_statement(id, statement);
        }
    }

    /// Returns the protocol, or `None` if it is not known.
    pub(super) fn protocol(&self) -> Option<Protocol> {
        match self.state {
            State::Start | State::Opaque => None,
            State::HttpHead | State::HttpChunk | State::HttpTrailer => Some(Protocol::Http),
            State::RedisArray | State::RedisArgument(..) => Some(Protocol::Redis),
            State::Postgres => Some(Protocol::Postgres),
            State::Mysql => Some(Protocol::Mysql),
        }
    }

    /// Reads bytes that the caller has sent.
    pub(super) fn read_from_caller(&mut self, bytes: &[u8]) -> Batch {
        let starts_with_message = self.is_between_messages();
        let requests = self.read_requests(bytes);
        let (tags, ends_with_message) = (std::mem::take(&mut self.tags), self.is_between_messages());
        Batch { protocol: self.protocol(), requests, tags, starts_with_message, ends_with_message }
    }

    fn is_between_messages(&self) -> bool {
        let is_in_body = matches!(self.state, State::HttpChunk | State::HttpTrailer | State::RedisArgument(..));
        !is_in_body && self.buffer.is_empty() && self.skip_bytes == 0
    }

    fn read_requests(&mut self, bytes: &[u8]) -> Vec<Request> {
        let was_awaiting_server = std::mem::replace(&mut self.is_awaiting_server, true);
        let mut requests = Vec::new();
        let mut buffer = std::mem::take(&mut self.buffer);
        buffer.extend(if self.state == State::Opaque { &[] } else { bytes });
        let mut rest = buffer.as_slice();
        while self.state != State::Opaque {
            let skipped_bytes = self.skip_bytes.min(rest.len());
            self.skip_bytes -= skipped_bytes;
            rest = &rest[skipped_bytes..];
            match if rest.is_empty() { Err(Incomplete) } else { self.read_message(rest) } {
                Ok((length, request)) => {
                    self.skip_bytes = length;
                    requests.extend(request);
                }
                Err(Incomplete) if rest.len() <= MAX_BUFFERED_BYTES => {
                    self.buffer = rest.to_vec();
                    return requests;
                }
                Err(_) => self.state = State::Opaque,
            }
        }
        requests.extend((!was_awaiting_server).then(|| Request::opaque(self.port)));
        requests
    }

    fn read_message(&mut self, bytes: &[u8]) -> ReadResult {
        match self.state {
            State::Start => self.detect_protocol(bytes),
            State::HttpHead => self.read_http_head(bytes),
            State::HttpChunk => {
                let (line, line_bytes) = read_line(bytes)?;
                let size = usize::from_str_radix(line.split(';').next().unwrap_or_default().trim(), 16);
                let size = size.map_err(|_| UnknownProtocol)?;
                if size == 0 {
                    self.state = State::HttpTrailer;
                    return Ok((line_bytes, None));
                }
                Ok((size.saturating_add(line_bytes + 2), None))
            }
            State::HttpTrailer => {
                let (line, line_bytes) = read_line(bytes)?;
                self.state = if line.is_empty() { State::HttpHead } else { State::HttpTrailer };
                Ok((line_bytes, None))
            }
            State::RedisArray => {
                let (count, line_bytes) = read_redis_length(bytes, '*')?;
                self.state = if count == 0 { State::RedisArray } else { State::RedisArgument(count, true) };
                Ok((line_bytes, None))
            }
            State::RedisArgument(count, is_command) => {
                let (size, line_bytes) = read_redis_length(bytes, '$')?;
                let command = is_command.then(|| read_prefix(&bytes[line_bytes..], size)).transpose()?;
                self.state = if count == 1 { State::RedisArray } else { State::RedisArgument(count - 1, false) };
                Ok((size.saturating_add(line_bytes + 2), command.map(Request::redis)))
            }
            State::Postgres => self.read_postgres(bytes),
            State::Mysql => self.read_mysql(bytes),
            State::Opaque => Err(UnknownProtocol),
        }
    }

    fn detect_protocol(&mut self, bytes: &[u8]) -> ReadResult {
        let is_start_of = |method: &&str| bytes.iter().zip(method.as_bytes()).all(|(byte, expected)| byte == expected);
        self.state = match bytes {
            [b'*', ..] => State::RedisArray,
            [0, 0, high, low, code @ ..] if code.len() >= 2 => {
                // After a refused `SSLRequest`, the caller sends its startup message.
                self.state = match [code[0], code[1]] {
                    POSTGRES_NEGOTIATION => State::Start,
                    [0, 3] => State::Postgres,
                    _ => return Err(UnknownProtocol),
                };
                self.tags.extend((self.state == State::Postgres).then_some(0));
                return Ok((usize::from(u16::from_be_bytes([*high, *low])).max(1), None));
            }
            [0, ..] if bytes.len() < 6 => return Err(Incomplete),
            _ if HTTP_METHODS.iter().any(is_start_of) => State::HttpHead,
            _ => return Err(UnknownProtocol),
        };
        Ok((0, None))
    }

    fn read_http_head(&mut self, bytes: &[u8]) -> ReadResult {
        // A connection can switch to another protocol, such as WebSocket.
        if !bytes[0].is_ascii_uppercase() {
            return Err(UnknownProtocol);
        }
        let mut headers = [httparse::EMPTY_HEADER; 256];
        let mut head = httparse::Request::new(&mut headers);
        let status = head.parse(bytes).map_err(|_| UnknownProtocol)?;
        let httparse::Status::Complete(head_bytes) = status else { return Err(Incomplete) };
        let header = |name: &str| {
            str::from_utf8(head.headers.iter().find(|header| header.name.eq_ignore_ascii_case(name))?.value).ok()
        };
        let request = Request::http(head.method.unwrap_or_default(), head.path.unwrap_or_default());
        if header("transfer-encoding").is_some() {
            self.state = State::HttpChunk;
            return Ok((head_bytes, Some(request)));
        }
        let body_bytes: usize = header("content-length").and_then(|length| length.parse().ok()).unwrap_or(0);
        Ok((head_bytes.saturating_add(body_bytes), Some(request)))
    }

    fn read_postgres(&mut self, bytes: &[u8]) -> ReadResult {
        let (&[tag, length @ ..], rest) = bytes.split_first_chunk::<5>().ok_or(Incomplete)?;
        let body_bytes = (u32::from_be_bytes(length) as usize).checked_sub(4).ok_or(UnknownProtocol)?;
        let mut strings = read_prefix(rest, body_bytes)?.split(|byte| *byte == 0);
        let (first, second) = (strings.next().unwrap_or_default(), strings.next().unwrap_or_default());
        self.tags.push(tag);
        let request = match tag {
            b'Q' => Some(Request::sql(first)),
            b'P' => {
                self.remember_statement(first, Request::sql(second));
                None
            }
            // `Bind` has the name of a portal and the name of a statement.
            b'B' => self.statements.get(second).cloned(),
            _ => None,
        };
        Ok((body_bytes.saturating_add(5), request))
    }

    fn read_mysql(&mut self, bytes: &[u8]) -> ReadResult {
        const COM_STMT_PREPARE: u8 = 0x16;
        const COM_STMT_EXECUTE: u8 = 0x17;
        const SSL_REQUEST_BYTES: usize = 32;
        let (&[low, middle, high, number], rest) = bytes.split_first_chunk::<4>().ok_or(Incomplete)?;
        let body_bytes = u32::from_le_bytes([low, middle, high, 0]) as usize;
        let body = read_prefix(rest, body_bytes)?;
        self.tags.extend(body.first().filter(|_| number == 0));
        let request = match (number, body) {
            (1, _) if body_bytes == SSL_REQUEST_BYTES => return Err(UnknownProtocol),
            (0, [COM_QUERY, statement @ ..]) => Some(Request::sql(statement)),
            (0, [COM_STMT_PREPARE, statement @ ..]) => {
                self.unnamed_statement = Some(Request::sql(statement));
                None
            }
            (0, [COM_STMT_EXECUTE, id @ ..]) => id.get(..4).and_then(|id| self.statements.get(id)).cloned(),
            _ => None,
        };
        Ok((body_bytes + 4, request))
    }

    fn remember_statement(&mut self, key: &[u8], statement: Request) {
        if self.statements.len() >= MAX_STATEMENTS {
            self.statements.pop_first();
        }
        self.statements.insert(key.to_vec(), statement);
    }
}

/// Returns the text before the first CRLF, and the number of bytes up to the end of the CRLF.
fn read_line(bytes: &[u8]) -> Result<(String, usize), ReadError> {
    let index = bytes.windows(2).position(|window| window == b"\r\n").ok_or(Incomplete)?;
    Ok((String::from_utf8_lossy(&bytes[..index]).into_owned(), index + 2))
}

/// Reads a line such as `$5`. Returns its number and its length in bytes.
fn read_redis_length(bytes: &[u8], marker: char) -> Result<(usize, usize), ReadError> {
    let (line, line_bytes) = read_line(bytes)?;
    let number = line.strip_prefix(marker).and_then(|digits| digits.parse().ok());
    Ok((number.ok_or(UnknownProtocol)?, line_bytes))
}

/// Returns the start of a body that has `body_bytes` bytes.
fn read_prefix(bytes: &[u8], body_bytes: usize) -> Result<&[u8], ReadError> {
    bytes.get(..body_bytes.min(PREFIX_BYTES)).ok_or(Incomplete)
}

#[cfg(test)]
mod tests;
