//! The Redis client. It sends one command at a time, and drops a connection after any failure.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::BytesMut;
use netsplit_runtime::net::Net;
use netsplit_runtime::net::call::CallError;
use netsplit_runtime::redis::encode_request;
use tokio::time::{Instant, timeout_at};

use super::framing::{BufferedConnection, WireError};
use super::resp::{Reply, read_reply};
use crate::config_types::Login;
use crate::requests::{
    AttemptError, AttemptResult, RedirectTarget, RequestPurpose, ResponseInterpreter, excerpt, to_plain_text,
    undecodable_response_error,
};

/// Commands that reply with 0 after a successful write, because they count only new entries or return the previous bit.
const ZERO_REPLY_SUCCESS_COMMANDS: &[&str] = &["HSET", "SADD", "ZADD", "SETBIT"];

/// The options that make `ZADD` conditional.
const ZADD_CONDITION_OPTIONS: &[&str] = &["NX", "XX", "GT", "LT"];

/// Error codes that mean the node is temporarily unable to serve the command. A script can only get these errors before
/// its first write.
const UNAVAILABLE_ERROR_CODES: &[&str] = &["READONLY", "LOADING", "MASTERDOWN", "CLUSTERDOWN", "TRYAGAIN", "BUSY"];

/// Prefixes of the errors that Redis returns before it runs a command. Any other error may come from a proxy or a
/// module that timed out.
const REJECTION_ERROR_PREFIXES: &[&str] = &[
    "NOAUTH",
    "NOPERM",
    "NOSCRIPT",
    "NOREPLICAS",
    "MISCONF",
    "OOM",
    "CROSSSLOT",
    "WRONGTYPE",
    "ERR unknown command",
    "ERR wrong number",
    "ERR syntax",
    "ERR value is not",
];

/// Classifies an error reply. A script is not rolled back, so its writes before the error remain.
pub(crate) fn classify_error(command: &str, error: &str) -> AttemptError {
    let is_script = ["EVAL", "EVALSHA", "FCALL"].iter().any(|name| command.eq_ignore_ascii_case(name));
    let is_rejected = REJECTION_ERROR_PREFIXES.iter().any(|prefix| error.starts_with(prefix));
    match *error.splitn(4, ' ').collect::<Vec<_>>() {
        [code @ ("MOVED" | "ASK"), _, address] | [code @ "REDIRECT", address] => AttemptError::Redirected(
            excerpt(error),
            RedirectTarget { is_ask_redirect: code == "ASK", ..RedirectTarget::parse(address) },
        ),
        [code, ..] if UNAVAILABLE_ERROR_CODES.contains(&code) => {
            AttemptError::Unavailable(CallError::Refused(excerpt(error)))
        }
        [code, ..] if is_rejected && (!is_script || code == "NOSCRIPT") => {
            AttemptError::Final(CallError::Refused(excerpt(error)))
        }
        _ => AttemptError::Final(CallError::Lost(excerpt(error))),
    }
}

/// Determines the outcome of a command from its reply. `command_words` holds the command name and its arguments.
pub(crate) fn interpret(
    interpreter: &ResponseInterpreter<'_>,
    command_words: &[String],
    reply: Reply,
) -> AttemptResult {
    let contains_ignore_case = |names: &[&str], word: &String| names.iter().any(|name| word.eq_ignore_ascii_case(name));
    let zero_is_success = interpreter.purpose == RequestPurpose::Write
        && contains_ignore_case(ZERO_REPLY_SUCCESS_COMMANDS, &command_words[0])
        && !command_words.iter().any(|word| contains_ignore_case(ZADD_CONDITION_OPTIONS, word));
    match reply {
        Err(error) => interpreter.with_overrides(&error, || Err(classify_error(&command_words[0], &error))),
        Ok(value) if zero_is_success && value == 0 => interpreter.with_overrides("0", || Ok(None)),
        Ok(value) => interpreter.with_overrides(&to_plain_text(&value), || interpreter.interpret_value(value)),
    }
}

/// A Redis client that keeps one connection to each node.
pub(crate) struct Client {
    net: Net,
    port: u16,
    login: Login,
    request_timeout: Duration,
    connections: BTreeMap<Arc<str>, BufferedConnection>,
}

impl Client {
    pub(crate) fn new(net: Net, port: u16, login: Login, request_timeout: Duration) -> Client {
        Client { net, port, login, request_timeout, connections: BTreeMap::new() }
    }

    /// Sends one command to `node` and returns the reply. Connects first if there is no open connection.
    pub(crate) async fn call(&mut self, node: &Arc<str>, command_words: &[String]) -> Result<Reply, CallError> {
        let expires_at = Instant::now() + self.request_timeout;
        let mut connection = match self.connections.remove(node) {
            Some(connection) => connection,
            None => self.connect(node, expires_at).await?,
        };
        let connection_error = |reason: String| CallError::Lost(format!("the connection to {node} broke: {reason}"));
        match timeout_at(expires_at, send_command(&mut connection, command_words)).await {
            Ok(Ok(reply)) => {
                // Reuse the connection only if no bytes are left over, because extra bytes would be mistaken for the
                // next reply.
                if !connection.has_unread_bytes() {
                    self.connections.insert(node.clone(), connection);
                }
                Ok(reply)
            }
            Ok(Err(WireError::Closed)) => Err(connection_error("it was closed".into())),
            Ok(Err(WireError::Io(error))) => Err(connection_error(error.to_string())),
            Ok(Err(error)) => Err(undecodable_response_error(&error)),
            Err(_) => Err(CallError::Lost(format!("{node} did not answer within {:?}", self.request_timeout))),
        }
    }

    /// Opens a connection, authenticates and selects the database.
    async fn connect(&self, node: &Arc<str>, expires_at: Instant) -> Result<BufferedConnection, CallError> {
        let mut connection = BufferedConnection::new(self.net.connect(node, self.port, self.request_timeout).await?);
        let Login { user, password, database } = &self.login;
        let [user, password, database] = [user, password, database].map(|field| field.as_deref().unwrap_or_default());
        let auth_command = match (user, password) {
            ("", "") => None,
            ("", _) => Some(vec!["AUTH", password]),
            _ => Some(vec!["AUTH", user, password]),
        };
        let select_command = (!database.is_empty()).then(|| vec!["SELECT", database]);
        for command in auth_command.into_iter().chain(select_command) {
            let reason = match timeout_at(expires_at, send_command(&mut connection, &command)).await {
                Ok(Ok(Ok(_))) => continue,
                Ok(Ok(Err(error))) => excerpt(&error),
                Ok(Err(error)) => error.to_string(),
                Err(_) => "timed out".into(),
            };
            return Err(CallError::NotSent(format!("{} failed on {node}: {reason}", command[0])));
        }
        Ok(connection)
    }
}

/// Sends a command and reads its reply.
async fn send_command(
    connection: &mut BufferedConnection,
    command_words: &[impl AsRef<[u8]>],
) -> Result<Reply, WireError> {
    let mut request = BytesMut::new();
    encode_request(command_words, &mut request);
    connection.send(&request).await?;
    read_reply(connection).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn classifies_error_replies_by_whether_the_command_ran() {
        assert!(matches!(classify_error("SADD", "WRONGTYPE no set"), AttemptError::Final(CallError::Refused(_))));
        assert!(matches!(classify_error("eval", "WRONGTYPE no set"), AttemptError::Final(CallError::Lost(_))));
        assert!(matches!(classify_error("SET", "ERR Connection timed out"), AttemptError::Final(CallError::Lost(_))));
        assert!(matches!(classify_error("SET", "READONLY a replica"), AttemptError::Unavailable(_)));
        let redirect = classify_error("SET", "ASK 7 n2:1");
        assert!(matches!(
            redirect,
            AttemptError::Redirected(_, RedirectTarget { is_ask_redirect: true, port: Some(1), .. })
        ));
    }
}
