//! The Redis client. It sends one command at a time, and drops a connection after any failure.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::BytesMut;
use netsplit_runtime::net::call::CallError;
use netsplit_runtime::net::{Net, Stream};
use netsplit_runtime::redis::encode_request;
use tokio::time::{Instant, timeout_at};

use super::resp::{Reply, read_reply};
use super::wire::{Wire, WireError};
use crate::cluster::outcome::{Intent, Interpreter, Outcome};
use crate::cluster::request_config::Login;
use crate::cluster::route::{Miss, Place};
use crate::cluster::values::{brief, plain, undecodable};

/// Commands that reply with 0 after a successful write, because they count only new entries or return the previous bit.
const ZERO_IS_SUCCESS: &[&str] = &["HSET", "SADD", "ZADD", "SETBIT"];

/// The options that make `ZADD` conditional.
const CONDITIONS: &[&str] = &["NX", "XX", "GT", "LT"];

/// Errors of a node that cannot serve the command now. A script gets them before its first write or not at all.
const UNAVAILABLE: &[&str] = &["READONLY", "LOADING", "MASTERDOWN", "CLUSTERDOWN", "TRYAGAIN", "BUSY"];

/// Errors that reject a command before it runs. Other errors may come from a proxy or a module that timed out.
const REJECTED: &[&str] = &[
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
fn classify_error(command: &str, error: &str) -> Miss {
    let is_script = ["EVAL", "EVALSHA", "FCALL"].iter().any(|name| command.eq_ignore_ascii_case(name));
    let is_rejected = REJECTED.iter().any(|words| error.starts_with(words));
    match *error.splitn(4, ' ').collect::<Vec<_>>() {
        [code @ ("MOVED" | "ASK"), _, address] | [code @ "REDIRECT", address] => {
            Miss::Moved(brief(error), Place { is_asking: code == "ASK", ..Place::of(address) })
        }
        [code, ..] if UNAVAILABLE.contains(&code) => Miss::Unavailable(CallError::Refused(brief(error))),
        [code, ..] if is_rejected && (!is_script || code == "NOSCRIPT") => {
            Miss::Final(CallError::Refused(brief(error)))
        }
        _ => Miss::Final(CallError::Lost(brief(error))),
    }
}

/// Decides the outcome of the command in `words` from its reply.
pub(crate) fn interpret(interpreter: &Interpreter<'_>, words: &[String], reply: Reply) -> Outcome {
    let is_in = |list: &[&str], word: &String| list.iter().any(|name| word.eq_ignore_ascii_case(name));
    let zero_is_success = interpreter.intent == Intent::Write
        && is_in(ZERO_IS_SUCCESS, &words[0])
        && !words.iter().any(|word| is_in(CONDITIONS, word));
    match reply {
        Err(error) => interpreter.with_overrides(&error, || Err(classify_error(&words[0], &error))),
        Ok(value) if zero_is_success && value == 0 => interpreter.with_overrides("0", || Ok(None)),
        Ok(value) => interpreter.with_overrides(&plain(&value), || interpreter.value(value)),
    }
}

/// A client with one connection to each node.
pub(crate) struct Client {
    net: Net,
    port: u16,
    login: Login,
    deadline: Duration,
    connections: BTreeMap<Arc<str>, Wire<Stream>>,
}

impl Client {
    pub(crate) fn new(net: Net, port: u16, login: Login, deadline: Duration) -> Client {
        Client { net, port, login, deadline, connections: BTreeMap::new() }
    }

    /// Runs one command.
    pub(crate) async fn call(&mut self, node: &Arc<str>, words: &[String]) -> Result<Reply, CallError> {
        let end = Instant::now() + self.deadline;
        let mut wire = match self.connections.remove(node) {
            Some(wire) => wire,
            None => self.connect(node, end).await?,
        };
        let broken = |reason: String| CallError::Lost(format!("the connection to {node} broke: {reason}"));
        match timeout_at(end, exchange(&mut wire, words)).await {
            Ok(Ok(reply)) => {
                // Surplus bytes would be mistaken for the next reply.
                if !wire.has_unread_bytes() {
                    self.connections.insert(node.clone(), wire);
                }
                Ok(reply)
            }
            Ok(Err(WireError::Closed)) => Err(broken("it was closed".into())),
            Ok(Err(WireError::Io(error))) => Err(broken(error.to_string())),
            Ok(Err(error)) => Err(undecodable(&error)),
            Err(_) => Err(CallError::Lost(format!("{node} did not answer within {:?}", self.deadline))),
        }
    }

    /// Opens a connection, authenticates and selects the database.
    async fn connect(&self, node: &Arc<str>, end: Instant) -> Result<Wire<Stream>, CallError> {
        let mut wire = Wire::new(self.net.connect(node, self.port, self.deadline).await?);
        let Login { user, password, database } = &self.login;
        let [user, password, database] = [user, password, database].map(|it| it.as_deref().unwrap_or_default());
        let auth = match (user, password) {
            ("", "") => None,
            ("", _) => Some(vec!["AUTH", password]),
            _ => Some(vec!["AUTH", user, password]),
        };
        let select = (!database.is_empty()).then(|| vec!["SELECT", database]);
        for command in auth.into_iter().chain(select) {
            let reason = match timeout_at(end, exchange(&mut wire, &command)).await {
                Ok(Ok(Ok(_))) => continue,
                Ok(Ok(Err(error))) => brief(&error),
                Ok(Err(error)) => error.to_string(),
                Err(_) => "timed out".into(),
            };
            return Err(CallError::NotSent(format!("{} failed on {node}: {reason}", command[0])));
        }
        Ok(wire)
    }
}

async fn exchange(wire: &mut Wire<Stream>, words: &[impl AsRef<[u8]>]) -> Result<Reply, WireError> {
    let mut request = BytesMut::new();
    encode_request(words, &mut request);
    wire.send(&request).await?;
    read_reply(wire).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_reply_shows_whether_the_command_ran() {
        assert!(matches!(classify_error("SADD", "WRONGTYPE no set"), Miss::Final(CallError::Refused(_))));
        assert!(matches!(classify_error("eval", "WRONGTYPE no set"), Miss::Final(CallError::Lost(_))));
        assert!(matches!(classify_error("SET", "ERR Connection timed out"), Miss::Final(CallError::Lost(_))));
        assert!(matches!(classify_error("SET", "READONLY a replica"), Miss::Unavailable(_)));
        let redirect = classify_error("SET", "ASK 7 n2:1");
        assert!(matches!(redirect, Miss::Moved(_, Place { is_asking: true, port: Some(1), .. })));
    }
}
