//! Builds the error responses that `call` faults inject.
//!
//! Each error is a response that the real server, or a common proxy in front of it, can send in the same situation. An
//! error that means "not executed" is sent only if the server never executes the request. An error that replaces a
//! response leaves the outcome open, and closes the connection.

use netsplit_nemesis::CallPhase;

use super::request_names::Request;
use super::requests::{Batch, COM_QUERY, Protocol};
use super::responses::{ResponseReader, read_postgres_header};

/// The way in which a fault delivers an error to the caller.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum ErrorResponse {
    /// The caller receives these bytes, and the connection stays open.
    Reply(Vec<u8>),
    /// The caller receives these bytes, and the connection is closed.
    Fatal(Vec<u8>),
    /// PostgreSQL receives these bytes instead of the request. It rejects them, and so really aborts the transaction.
    /// [`replace_postgres_error`] then turns its error into a statement timeout.
    FailingRequest(Vec<u8>),
}

/// The Redis commands that also work while the server loads its data.
const REDIS_COMMANDS_WHILE_LOADING: &str = "\
    ACL ASKING AUTH CLIENT CLUSTER COMMAND CONFIG DEBUG DISCARD ECHO EXEC HELLO INFO LASTSAVE LATENCY MONITOR MULTI \
    PSUBSCRIBE PSYNC PUBLISH PUBSUB PUNSUBSCRIBE QUIT READONLY READWRITE REPLCONF RESET ROLE SCRIPT SELECT SENTINEL \
    SHUTDOWN SLOWLOG SPUBLISH SSUBSCRIBE SUBSCRIBE SUNSUBSCRIBE SYNC TIME UNSUBSCRIBE UNWATCH WAIT WATCH";

const REDIS_LOADING: &str = "-LOADING Redis is loading the dataset in memory\r\n";

/// The statements that can be canceled without an effect on the state of the session.
const DATA_STATEMENTS: [&str; 5] = ["SELECT", "INSERT", "UPDATE", "DELETE", "WITH"];

/// Returns the error for the requests in `batch`, which the caller sent as `bytes`. `responses` must not expect the
/// batch yet. Returns `None` if no server or proxy could send an error at this point.
pub(super) fn build_error(
    phase: CallPhase,
    batch: &Batch,
    bytes: &[u8],
    responses: &ResponseReader,
) -> Option<ErrorResponse> {
    let protocol = batch.protocol.filter(|_| responses.is_idle() && batch.starts_with_message)?;
    // The HTTP and MySQL errors respond to a single request.
    let is_single = batch.requests.len() == 1 && (protocol != Protocol::Mysql || batch.tags.len() == 1);
    let is_cancelable = batch.requests.iter().all(|request| DATA_STATEMENTS.iter().any(|verb| request.matches(verb)));
    let fatal_error = match (protocol, phase) {
        (Protocol::Http | Protocol::Mysql, _) if !is_single => return None,
        (Protocol::Http, CallPhase::Request) => http_error("503 Service Unavailable"),
        (Protocol::Http, CallPhase::Response) => http_error("502 Bad Gateway"),
        (Protocol::Redis, CallPhase::Request) => {
            let is_whole = batch.ends_with_message && !responses.in_redis_transaction;
            return reject_redis_commands(&batch.requests).filter(|_| is_whole).map(ErrorResponse::Reply);
        }
        (Protocol::Redis, CallPhase::Response) => b"-ERR Connection reset by peer\r\n".to_vec(),
        (Protocol::Postgres, CallPhase::Request) => match failing_postgres_request(batch, bytes) {
            Some(request) if is_cancelable => return Some(ErrorResponse::FailingRequest(request)),
            _ => postgres_error("FATAL", "57P01", "terminating connection due to administrator command"),
        },
        (Protocol::Postgres, CallPhase::Response) => postgres_error("FATAL", "08P01", "server conn crashed?"),
        // The request of a prepared statement can contain parameter types that the caller will not send again.
        (Protocol::Mysql, CallPhase::Request)
            if is_cancelable && batch.ends_with_message && batch.tags == [COM_QUERY] =>
        {
            return Some(ErrorResponse::Reply(mysql_error(1317, "70100", "Query execution was interrupted")));
        }
        (Protocol::Mysql, CallPhase::Request) => mysql_error(1053, "08S01", "Server shutdown in progress"),
        (Protocol::Mysql, CallPhase::Response) => {
            mysql_error(1158, "08S01", "Got an error reading communication packets")
        }
    };
    Some(ErrorResponse::Fatal(fatal_error))
}

/// Replaces the first error among the PostgreSQL messages in `bytes` with a statement timeout. Returns `None` if the
/// bytes contain no complete error.
pub(super) fn replace_postgres_error(bytes: &[u8]) -> Option<Vec<u8>> {
    let mut rest = bytes;
    loop {
        let (tag, length) = read_postgres_header(rest)?;
        let earlier_messages = &bytes[..bytes.len() - rest.len()];
        rest = rest.get(length..)?;
        if tag == b'E' {
            let error = postgres_error("ERROR", "57014", "canceling statement due to statement timeout");
            return Some([earlier_messages, &error, rest].concat());
        }
    }
}

fn http_error(status: &str) -> Vec<u8> {
    let headers = format!("Content-Type: text/plain\r\nContent-Length: {}\r\nConnection: close", status.len());
    format!("HTTP/1.1 {status}\r\n{headers}\r\n\r\n{status}").into_bytes()
}

/// Returns the replies of a Redis server that is loading its data, for plain commands or for one whole transaction.
fn reject_redis_commands(requests: &[Request]) -> Option<Vec<u8>> {
    let (first_reply, commands, last_reply) = match requests {
        [first, commands @ .., last] if first.name == "MULTI" && last.name == "EXEC" => {
            ("+OK\r\n", commands, "-EXECABORT Transaction discarded because of previous errors.\r\n")
        }
        commands => ("", commands, ""),
    };
    let is_rejected = |command: &Request| REDIS_COMMANDS_WHILE_LOADING.split(' ').all(|name| name != command.name);
    (!commands.is_empty() && commands.iter().all(is_rejected))
        .then(|| [first_reply, &REDIS_LOADING.repeat(commands.len()), last_reply].concat().into_bytes())
}

/// Returns messages that make PostgreSQL respond to `batch` with one error, or `None` if the batch needs more errors.
fn failing_postgres_request(batch: &Batch, bytes: &[u8]) -> Option<Vec<u8>> {
    // The statement does not exist, and the server's log shows its name. After an error, the server ignores all
    // messages up to the next `Sync`.
    let failing_bind = postgres_message(b'B', b"\0error injected by netsplit\0\0\0\0\0\0\0");
    if batch.tags == b"Q" {
        return batch.ends_with_message.then(|| [failing_bind, postgres_message(b'S', b"")].concat());
    }
    let extended_query = batch.tags.strip_suffix(b"S").unwrap_or(&batch.tags);
    extended_query.iter().all(|tag| b"PBDEH".contains(tag)).then(|| [&failing_bind, bytes].concat())
}

fn postgres_error(severity: &str, sql_state: &str, message: &str) -> Vec<u8> {
    postgres_message(b'E', format!("S{severity}\0V{severity}\0C{sql_state}\0M{message}\0\0").as_bytes())
}

fn postgres_message(tag: u8, body: &[u8]) -> Vec<u8> {
    let length = u32::try_from(body.len() + 4).expect("the body is a short constant");
    [&[tag][..], &length.to_be_bytes(), body].concat()
}

/// Returns an `ERR` packet with the sequence number of the first response to a command.
fn mysql_error(code: u16, sql_state: &str, message: &str) -> Vec<u8> {
    let body = [&[0xff][..], &code.to_le_bytes(), b"#", sql_state.as_bytes(), message.as_bytes()].concat();
    let length = u8::try_from(body.len()).expect("the body is a short constant");
    [&[length, 0, 0, 1][..], &body].concat()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::simulate::processes::faults::requests::RequestReader;

    /// Returns the error that rejects `bytes`, after the server has responded to `earlier_bytes` with `responses`.
    fn rejection(earlier_bytes: &[u8], responses: &[u8], bytes: &[u8]) -> Option<ErrorResponse> {
        let (mut request_reader, mut response_reader) = (RequestReader::new(1), ResponseReader::default());
        let earlier_batch = request_reader.read_from_caller(earlier_bytes);
        response_reader.expect_responses(&earlier_batch);
        response_reader.read(earlier_batch.protocol, responses);
        build_error(CallPhase::Request, &request_reader.read_from_caller(bytes), bytes, &response_reader)
    }

    fn redis(commands: &str) -> Vec<u8> {
        commands.split(' ').flat_map(|name| format!("*1\r\n${}\r\n{name}\r\n", name.len()).into_bytes()).collect()
    }

    #[test]
    fn redis_rejects_each_command_of_a_pipeline() {
        let replies = ErrorResponse::Reply(REDIS_LOADING.repeat(2).into_bytes());
        assert_eq!(rejection(&redis("GET"), b"$-1\r\n", &redis("INCR GET")), Some(replies));
    }

    #[test]
    fn no_error_is_sent_where_the_caller_would_misread_it() {
        assert_eq!(rejection(&redis("INCR"), b"", &redis("GET")), None, "an earlier request has no response");
        assert_eq!(rejection(&redis("MULTI"), b"+OK\r\n", &redis("INCR")), None, "`EXEC` would still succeed");
        assert_eq!(rejection(b"", b"", &redis("SELECT GET")), None, "Redis never rejects `SELECT`");
        assert_eq!(rejection(b"", b"", b"*2\r\n$3\r\nGET\r\n"), None, "the server would receive the rest");
        assert_eq!(rejection(b"POST / HTTP/1.1\r\n", b"", b"\r\n"), None, "the server has received a part");
        assert_eq!(rejection(b"", b"", b"\x16\x03\x01"), None, "the protocol is TLS");
    }

    #[test]
    fn a_failed_postgres_commit_closes_the_connection() {
        let reject = |sql: &[u8]| rejection(b"\0\0\0\x08\0\x03\0\0", b"Z\0\0\0\x05I", &postgres_message(b'Q', sql));
        assert!(matches!(reject(b"COMMIT\0"), Some(ErrorResponse::Fatal(_))));
        assert!(matches!(reject(b"DELETE FROM t\0"), Some(ErrorResponse::FailingRequest(_))));
    }
}
