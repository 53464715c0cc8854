//! A node's copies of links: an older version never replaces a newer one, a deletion is a version without a target, and a
//! copy that was not confirmed for a while is not trusted as long as the truth can be asked.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use crate::node::monitor::states::StateLog;

/// For how long a copy is trusted: the bound on how stale a link is once the network is whole again.
const ENTRY_TTL: Duration = Duration::from_millis(400);

/// A link as some write left it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Entry {
    /// How many writes there were; 0 if there never was one, and always if the store counts none.
    pub(super) version: u64,
    /// Its target; `None` after a deletion.
    pub(super) url: Option<String>,
}

/// As a reader of the run sees it: `a copy of https://a (version 3)`.
impl fmt::Display for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "a copy of {}", self.url.as_deref().unwrap_or("a deletion"))?;
        if self.version > 0 { write!(f, " (version {})", self.version) } else { Ok(()) }
    }
}

/// A node's copies; clones are the same.
#[derive(Clone, Debug, Default)]
pub(super) struct Cache {
    entries: Arc<Mutex<BTreeMap<String, CachedEntry>>>,
    states: StateLog,
}

#[derive(Clone, Debug)]
struct CachedEntry {
    entry: Entry,
    /// When the truth last said so; `None` if that is in doubt.
    validated_at: Option<Instant>,
}

impl Cache {
    /// An empty one, which says there what it holds.
    pub(super) fn with_state_log(states: StateLog) -> Cache {
        Cache { states, ..Cache::default() }
    }

    /// The copy of a link, whatever its age.
    pub(super) fn get_any_age(&self, code: &str) -> Option<Entry> {
        self.entries().get(code).map(|cached| cached.entry.clone())
    }

    /// The copy of a link, if it can be trusted.
    pub(super) fn get_fresh(&self, code: &str) -> Option<Entry> {
        let entries = self.entries();
        let cached = entries.get(code)?;
        (cached.validated_at?.elapsed() <= ENTRY_TTL).then(|| cached.entry.clone())
    }

    /// Takes what the truth said a moment ago, unless a newer copy is there; returns the newer of the two.
    pub(super) fn insert_unless_older(&self, code: &str, entry: Entry) -> Entry {
        let mut entries = self.entries();
        match entries.get(code) {
            Some(cached) if cached.entry.version > entry.version => cached.entry.clone(),
            _ => {
                self.states.record_versioned_value(
                    code,
                    entry.to_string(),
                    (entry.version > 0).then_some(entry.version),
                );
                entries
                    .insert(code.to_owned(), CachedEntry { entry: entry.clone(), validated_at: Some(Instant::now()) });
                entry
            }
        }
    }

    /// Forgets a link.
    pub(super) fn remove(&self, code: &str) {
        self.entries().remove(code);
        self.states.record_value(code, None);
    }

    /// Trusts the copy of a link no longer: nobody knows whether a write took effect.
    pub(super) fn mark_stale(&self, code: &str) {
        if let Some(cached) = self.entries().get_mut(code) {
            cached.validated_at = None;
        }
    }

    /// Trusts no copy any longer: a peer was away, and what it wrote may not have been sent.
    pub(super) fn mark_all_stale(&self) {
        for cached in self.entries().values_mut() {
            cached.validated_at = None;
        }
    }

    fn entries(&self) -> MutexGuard<'_, BTreeMap<String, CachedEntry>> {
        self.entries.lock().expect("the mutex is not poisoned")
    }
}

#[cfg(test)]
mod tests {
    use super::{Cache, Entry};

    fn entry(version: u64, url: Option<&str>) -> Entry {
        Entry { version, url: url.map(str::to_owned) }
    }

    #[tokio::test(start_paused = true)]
    async fn an_older_version_never_replaces_a_newer_one_nor_a_tombstone() {
        let cache = Cache::default();
        cache.insert_unless_older("a", entry(2, Some("new")));
        assert_eq!(cache.insert_unless_older("a", entry(1, Some("old"))), entry(2, Some("new")));
        cache.insert_unless_older("a", entry(3, None));
        cache.insert_unless_older("a", entry(2, Some("new")));
        assert_eq!(cache.get_any_age("a"), Some(entry(3, None)));
    }

    #[tokio::test(start_paused = true)]
    async fn an_entry_is_fresh_until_it_expires_or_is_marked_stale() {
        let cache = Cache::default();
        cache.insert_unless_older("a", entry(1, Some("url")));
        assert!(cache.get_fresh("a").is_some());
        tokio::time::advance(super::ENTRY_TTL * 2).await;
        assert!(cache.get_fresh("a").is_none() && cache.get_any_age("a").is_some());
        cache.insert_unless_older("a", entry(1, Some("url")));
        cache.mark_all_stale();
        assert!(cache.get_fresh("a").is_none());
    }
}
