//! What the tables hold: three of them, each with a key and one record for it (Mnesia's table type `set`).

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::message::Tid;
use crate::node::monitor::states::StateLog;
use crate::shortener::describe_link;

/// A record of the table `link`. One that was deleted stays with its fence: the holder of an old token may still come.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Link {
    pub(super) url: Option<String>,
    /// What transactions appended.
    pub(super) history: Vec<i64>,
    /// The newest fencing token that it was written with.
    pub(super) fence: u64,
}

/// A record of the table `lock`: the locks that clients take, which are none of Mnesia's.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct ClientLock {
    pub(super) last_token: u64,
    pub(super) is_held: bool,
}

/// The name of a record, by which it is locked.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Key {
    Link(String),
    Lock(String),
}

/// A change of one record.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Write {
    Link(String, Link),
    Lock(String, ClientLock),
    /// `dirty_update_counter`: adds one, whatever the count is.
    Count(String),
}

impl Write {
    /// The link that it is about, if it is about one.
    pub(super) fn code(&self) -> Option<&String> {
        match self {
            Write::Link(code, _) | Write::Count(code) => Some(code),
            Write::Lock(..) => None,
        }
    }

    /// What must be locked for it; a count is dirty, and locks nothing.
    pub(super) fn key(&self) -> Option<Key> {
        match self {
            Write::Link(code, _) => Some(Key::Link(code.clone())),
            Write::Lock(name, _) => Some(Key::Lock(name.clone())),
            Write::Count(_) => None,
        }
    }
}

/// All tables of one copy.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Tables {
    links: BTreeMap<String, Link>,
    locks: BTreeMap<String, ClientLock>,
    redirects: BTreeMap<String, u64>,
    /// The latest commit of each incarnation of each node that is in here.
    latest: BTreeMap<String, u64>,
}

impl Tables {
    pub(super) fn link(&self, code: &str) -> Link {
        self.links.get(code).cloned().unwrap_or_default()
    }

    pub(super) fn lock(&self, name: &str) -> ClientLock {
        self.locks.get(name).cloned().unwrap_or_default()
    }

    pub(super) fn redirects(&self, code: &str) -> u64 {
        self.redirects.get(code).copied().unwrap_or_default()
    }

    /// Says what the link of each code is here.
    pub(super) fn publish<'c>(&self, codes: impl IntoIterator<Item = &'c String>, states: &StateLog) {
        for code in codes {
            let Link { url, history, .. } = self.link(code);
            let description = url.map(|url| describe_link(&url, self.redirects(code)));
            states.record_value(code, description.or_else(|| (!history.is_empty()).then(|| format!("{history:?}"))));
        }
    }

    /// Says the same of all.
    pub(super) fn publish_all(&self, states: &StateLog) {
        self.publish(self.links.keys(), states);
    }

    /// The latest commit of a node's incarnation, by [`Tid::session`].
    pub(super) fn latest_commit(&self, session: &str) -> Option<u64> {
        self.latest.get(session).copied()
    }

    /// Carries out what was committed.
    pub(super) fn apply(&mut self, tid: &Tid, writes: &[Write]) {
        let latest = self.latest.entry(tid.session()).or_default();
        *latest = tid.clock.max(*latest);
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
