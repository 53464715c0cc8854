//! The server's per-connection state: the open transaction and the watched keys.

use bytes::Bytes;

use super::keyspace::Keyspace;

/// The state of one client connection. Create a session for each connection and drop it when the connection closes.
/// Dropping a session discards any open transaction, as in Redis.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Session {
    pub(super) transaction: Option<Transaction>,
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
