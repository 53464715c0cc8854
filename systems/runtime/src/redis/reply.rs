//! RESP2 replies, and the error messages that commands share.

use std::borrow::Cow;

use bytes::{BufMut, Bytes, BytesMut};

/// A RESP2 reply. The frame type in `redis_protocol` is not used because it has only one null, while RESP2 has two
/// (`$-1` and `*-1`).
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reply {
    /// A simple string, such as `+OK`.
    Status(Cow<'static, str>),
    /// An error, such as `-ERR …`. The text includes the error code and the message.
    Error(Cow<'static, str>),
    /// A signed integer.
    Integer(i64),
    /// A bulk string of arbitrary bytes.
    Bulk(Bytes),
    /// The null bulk string (`$-1`).
    Null,
    /// The null array (`*-1`), which `EXEC` returns if a watched key has changed.
    NullArray,
    /// An array of replies.
    Array(Vec<Reply>),
}

impl Reply {
    pub(super) const OK: Reply = Reply::Status(Cow::Borrowed("OK"));
    pub(super) const QUEUED: Reply = Reply::Status(Cow::Borrowed("QUEUED"));

    pub(super) fn from_count(count: usize) -> Reply {
        Reply::Integer(i64::try_from(count).expect("no collection in memory has 2^63 members"))
    }

    pub(super) fn from_bool(flag: bool) -> Reply {
        Reply::Integer(i64::from(flag))
    }

    pub(super) fn bulk_or_null(value: Option<Bytes>) -> Reply {
        value.map_or(Reply::Null, Reply::Bulk)
    }

    pub(super) fn bulk_array(values: impl IntoIterator<Item = Bytes>) -> Reply {
        Reply::Array(values.into_iter().map(Reply::Bulk).collect())
    }

    /// Appends the RESP2 encoding of this reply to `out`.
    pub fn encode(&self, out: &mut BytesMut) {
        match self {
            Reply::Status(text) => put_line(out, b'+', text),
            Reply::Error(text) => put_line(out, b'-', text),
            Reply::Integer(value) => put_line(out, b':', &value.to_string()),
            Reply::Bulk(bytes) => put_bulk(out, bytes),
            Reply::Null => put_line(out, b'$', "-1"),
            Reply::NullArray => put_line(out, b'*', "-1"),
            Reply::Array(replies) => {
                put_line(out, b'*', &replies.len().to_string());
                for reply in replies {
                    reply.encode(out);
                }
            }
        }
    }
}

pub(super) fn put_line(out: &mut BytesMut, type_byte: u8, text: &str) {
    out.put_u8(type_byte);
    out.put_slice(text.as_bytes());
    out.put_slice(b"\r\n");
}

pub(super) fn put_bulk(out: &mut BytesMut, bytes: &[u8]) {
    put_line(out, b'$', &bytes.len().to_string());
    out.put_slice(bytes);
    out.put_slice(b"\r\n");
}

/// The error for a command that had no effect, with the same message that Redis uses.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct CommandError(pub(super) Cow<'static, str>);

impl CommandError {
    pub(super) const WRONG_TYPE: CommandError =
        CommandError::new("WRONGTYPE Operation against a key holding the wrong kind of value");
    pub(super) const NOT_AN_INTEGER: CommandError = CommandError::new("ERR value is not an integer or out of range");
    pub(super) const OVERFLOW: CommandError = CommandError::new("ERR increment or decrement would overflow");
    pub(super) const SYNTAX: CommandError = CommandError::new("ERR syntax error");
    pub(super) const NO_PROTOCOL: CommandError = CommandError::new("NOPROTO unsupported protocol version");

    pub(super) const fn new(text: &'static str) -> CommandError {
        CommandError(Cow::Borrowed(text))
    }

    /// Creates an error that may quote the client. A line break would end the reply, so it becomes a space.
    pub(super) fn from_text(text: &str) -> CommandError {
        CommandError(text.replace(['\r', '\n'], " ").into())
    }

    /// Builds the error for an unknown command. Like Redis, it quotes about 128 bytes of the arguments.
    pub(super) fn unknown_command(name: &[u8], args: &[Bytes]) -> CommandError {
        let mut quoted_args = Vec::new();
        for arg in args {
            if quoted_args.len() >= 128 {
                break;
            }
            let remaining_bytes = 128 - quoted_args.len();
            quoted_args.push(b'\'');
            quoted_args.extend_from_slice(&arg[..arg.len().min(remaining_bytes)]);
            quoted_args.extend_from_slice(b"' ");
        }
        let name = String::from_utf8_lossy(&name[..name.len().min(128)]);
        let quoted_args = String::from_utf8_lossy(&quoted_args);
        let message = format!("ERR unknown command '{name}', with args beginning with: {quoted_args}");
        CommandError::from_text(&message)
    }

    pub(super) fn unknown_client_subcommand(subcommand: &[u8]) -> CommandError {
        let subcommand = String::from_utf8_lossy(&subcommand[..subcommand.len().min(128)]);
        CommandError::from_text(&format!("ERR unknown subcommand '{subcommand}'. Try CLIENT HELP."))
    }

    pub(super) fn wrong_arity(name: &str) -> CommandError {
        CommandError(format!("ERR wrong number of arguments for '{name}' command").into())
    }
}

impl From<CommandError> for Reply {
    fn from(error: CommandError) -> Reply {
        Reply::Error(error.0)
    }
}

/// The result of a command handler.
pub(super) type CommandResult = Result<Reply, CommandError>;

/// Parses an integer as strictly as Redis does, rejecting a plus sign, leading zeros, spaces and `-0`.
pub(super) fn parse_integer(bytes: &[u8]) -> Option<i64> {
    let text = std::str::from_utf8(bytes).ok()?;
    let value: i64 = text.parse().ok()?;
    (value.to_string() == text).then_some(value)
}

/// Parses an integer like [`parse_integer`], and fails with the usual error of Redis.
pub(super) fn require_integer(bytes: &[u8]) -> Result<i64, CommandError> {
    parse_integer(bytes).ok_or(CommandError::NOT_AN_INTEGER)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rejects_non_canonical_integers() {
        for (text, expected) in [
            ("0", Some(0)),
            ("-7", Some(-7)),
            ("9223372036854775807", Some(i64::MAX)),
            ("9223372036854775808", None),
            ("+1", None),
            ("01", None),
            ("-0", None),
            (" 1", None),
            ("", None),
        ] {
            assert_eq!(parse_integer(text.as_bytes()), expected, "{text:?}");
        }
    }

    #[test]
    fn null_and_null_array_have_different_encodings() {
        let mut out = BytesMut::new();
        Reply::Array(vec![Reply::Null, Reply::NullArray]).encode(&mut out);
        assert_eq!(out, "*2\r\n$-1\r\n*-1\r\n");
    }
}
