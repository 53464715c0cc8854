//! The server's per-connection state: the open transaction and the watched keys.

use bytes::{Bytes, BytesMut};

use super::keyspace::Keyspace;
use super::{Reply, resp3};

/// The state of one client connection. Create a session for each connection and drop it when the connection closes.
/// Dropping a session discards any open transaction, as in Redis.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Session {
    /// The number of connections that the server accepted before this connection.
    pub(super) index: usize,
    pub(super) uses_resp3: bool,
    pub(super) transaction: Option<Transaction>,
    /// The commands that the last `EXEC` ran, which determine the types in its RESP3 reply.
    pub(super) executed_commands: Vec<Vec<Bytes>>,
    /// The name that the client set with `CLIENT SETNAME`, or an empty string.
    pub(super) name: Bytes,
    pub(super) is_closing: bool,
    watched_versions: Vec<(Bytes, u64)>,
}

/// The commands that have been queued since `MULTI`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Transaction {
    pub(super) queued_commands: Vec<Vec<Bytes>>,
    /// Whether a command was rejected before it could be queued. If so, `EXEC` must not run any command.
    pub(super) is_aborted: bool,
}

impl Session {
    pub(super) fn with_index(index: usize) -> Session {
        Session { index, ..Session::default() }
    }

    /// Returns the connection to its initial state.
    pub(super) fn reset(&mut self) {
        *self = Session::with_index(self.index);
    }

    /// Appends the reply to the command `name` to `out`, in the protocol that the client has selected.
    pub(super) fn encode_reply(&self, name: &[u8], reply: &Reply, out: &mut BytesMut) {
        if !self.uses_resp3 {
            return reply.encode(out);
        }
        let transaction = if name.eq_ignore_ascii_case(b"exec") { &self.executed_commands[..] } else { &[] };
        resp3::encode(name, transaction, reply, out);
    }

    /// Returns `true` if the client sent `QUIT`, so the host should close the connection after the last reply.
    pub fn is_closing(&self) -> bool {
        self.is_closing
    }

    pub(super) fn in_transaction(&self) -> bool {
        self.transaction.is_some()
    }

    pub(super) fn watch(&mut self, keyspace: &Keyspace, key: &Bytes) {
        self.watched_versions.push((key.clone(), keyspace.version(key)));
    }

    pub(super) fn unwatch(&mut self) {
        self.watched_versions.clear();
    }

    /// Returns `true` if any session, including this session, has modified a key since it was watched.
    pub(super) fn is_dirty(&self, keyspace: &Keyspace) -> bool {
        self.watched_versions.iter().any(|(key, version)| keyspace.version(key) != *version)
    }

    /// Marks the open transaction, if any, as aborted because a command was rejected before it could be queued.
    pub(super) fn abort(&mut self) {
        if let Some(transaction) = &mut self.transaction {
            transaction.is_aborted = true;
        }
    }
}
