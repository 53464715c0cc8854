//! The contents of the three tables. Each table has one record per key (Mnesia's table type `set`).

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::message::Tid;
use crate::annotations::storage::StoredValue;
use crate::node::monitor::states::StateLog;
use crate::shortener::describe_link;

/// A record in the `link` table. A deleted link keeps its fencing token, because a write with an old token can still
/// arrive.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Link {
    pub(super) url: Option<String>,
    /// The values that transactions have appended.
    pub(super) history: Vec<i64>,
    /// The newest fencing token that the link was written with.
    pub(super) fence: u64,
}

/// A record in the `lock` table. These locks belong to clients and are unrelated to Mnesia's transaction locks.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct ClientLock {
    pub(super) last_token: u64,
    pub(super) is_held: bool,
}

/// The key of a record, which is also the unit of locking.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Key {
    Link(String),
    Lock(String),
}

/// A change to one record.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Write {
    Link(String, Link),
    Lock(String, ClientLock),
    /// Increments a link's redirect count, like `dirty_update_counter`.
    Count(String),
}

impl Write {
    /// Returns the code of the affected link, or `None` for a write to the `lock` table.
    pub(super) fn code(&self) -> Option<&String> {
        match self {
            Write::Link(code, _) | Write::Count(code) => Some(code),
            Write::Lock(..) => None,
        }
    }

    /// Returns the key that must be locked for this write. A counter update is a dirty operation and needs no lock.
    pub(super) fn key(&self) -> Option<Key> {
        match self {
            Write::Link(code, _) => Some(Key::Link(code.clone())),
            Write::Lock(name, _) => Some(Key::Lock(name.clone())),
            Write::Count(_) => None,
        }
    }
}

/// All tables of one replica.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Tables {
    links: BTreeMap<String, Link>,
    locks: BTreeMap<String, ClientLock>,
    redirects: BTreeMap<String, u64>,
    /// The clock value of the latest applied commit from each incarnation of each node.
    latest: BTreeMap<String, u64>,
}

impl Tables {
    pub(super) fn link(&self, code: &str) -> Link {
        self.links.get(code).cloned().unwrap_or_default()
    }

    pub(super) fn client_lock(&self, name: &str) -> ClientLock {
        self.locks.get(name).cloned().unwrap_or_default()
    }

    pub(super) fn redirect_count(&self, code: &str) -> u64 {
        self.redirects.get(code).copied().unwrap_or_default()
    }

    /// Publishes the state of these links to `state_log`.
    pub(super) fn publish<'c>(&self, codes: impl IntoIterator<Item = &'c String>, state_log: &StateLog) {
        for code in codes {
            let Link { url, history, .. } = self.link(code);
            let description = url.map(|url| describe_link(&url, self.redirect_count(code)));
            let describe_history = || (!history.is_empty()).then(|| StoredValue::new(format!("{history:?}")));
            state_log.report_value(code, description.or_else(describe_history));
        }
    }

    /// Publishes the state of all links to `state_log`.
    pub(super) fn publish_all(&self, state_log: &StateLog) {
        self.publish(self.codes(), state_log);
    }

    pub(super) fn codes(&self) -> impl Iterator<Item = &String> {
        self.links.keys()
    }

    /// Returns the clock value of the latest commit from an incarnation, which is named by [`Tid::session_name`].
    pub(super) fn latest_commit(&self, session: &str) -> Option<u64> {
        self.latest.get(session).copied()
    }

    /// Applies the writes of a committed transaction.
    pub(super) fn apply(&mut self, txn_id: &Tid, writes: &[Write]) {
        let latest_clock = self.latest.entry(txn_id.session_name()).or_default();
        *latest_clock = txn_id.clock.max(*latest_clock);
        for write in writes {
            match write {
                Write::Link(code, link) => {
                    if link.url.is_none() {
                        self.redirects.remove(code);
                    }
                    self.links.insert(code.clone(), link.clone());
                }
                Write::Lock(name, lock) => _ = self.locks.insert(name.clone(), lock.clone()),
                Write::Count(code) => *self.redirects.entry(code.clone()).or_default() += 1,
            }
        }
    }
}
