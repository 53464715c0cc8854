//! A node's link cache. An older version never replaces a newer one, and a deletion is stored as a version without a
//! target. An entry that has not been validated recently is served only if Redis is unreachable.

use std::collections::BTreeMap;
use std::sync::{Arc, MutexGuard};
use std::time::Duration;

use netsplit_runtime::causes;
use netsplit_runtime::net::message_log;
use netsplit_runtime::node::skipped_time::{PastTraffic, SkippedTime};
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use super::store::Store;
use crate::annotations::storage::{StoredValue, Version};
use crate::node::monitor::states::StateLog;
use crate::node::{Node, spawn};
use crate::shortener::Unavailable;
use crate::sync::Mutex;

/// One version of a link.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Entry {
    /// The number of writes to the link. It is 0 if the link was never written, or if the store does not track
    /// versions.
    pub(super) version: u64,
    /// The link's target, or `None` after a deletion.
    pub(super) url: Option<String>,
}

impl Entry {
    /// Describes the entry for run reports.
    fn describe(&self) -> StoredValue {
        let mut value = StoredValue::new(self.url.as_deref().unwrap_or("a deletion"));
        value.version = (self.version > 0).then_some(Version::Counter(self.version, None));
        value.is_cached = true;
        value
    }
}

/// A node's link cache. Clones share the same state.
#[derive(Clone, Debug)]
pub(super) struct Cache {
    entries: Arc<Mutex<BTreeMap<String, CachedEntry>>>,
    /// How long an entry is served without revalidation.
    ttl: Duration,
    state_log: StateLog,
}

#[derive(Clone, Debug)]
struct CachedEntry {
    entry: Entry,
    /// When Redis last confirmed the entry, or `None` if the entry must be revalidated.
    validated_at: Option<Instant>,
    /// The part of the entry's age that the run has skipped.
    skipped_age: Duration,
}

impl Cache {
    /// Creates an empty cache that publishes its contents to `state_log`.
    pub(super) fn new(ttl: Duration, state_log: StateLog) -> Cache {
        Cache { entries: Arc::default(), ttl, state_log }
    }

    /// Returns the cached entry for a link, regardless of its age.
    pub(super) fn get_any_age(&self, code: &str) -> Option<Entry> {
        let entry = self.entries().get(code)?.entry.clone();
        self.state_log.report_read(code);
        Some(entry)
    }

    /// Returns the cached entry for a link if it does not need revalidation.
    pub(super) fn get_fresh(&self, code: &str) -> Option<Entry> {
        let age = self.entries().get(code).and_then(|cached| Some(cached.validated_at?.elapsed() + cached.skipped_age));
        let is_fresh = age.is_some_and(|age| age <= self.ttl);
        self.state_log.report_cache_lookup(is_fresh);
        if is_fresh { self.get_any_age(code) } else { None }
    }

    /// Ages the entries whenever the run skips time. `hourly_reads` returns the past reads that reached this cache.
    pub(super) fn follow_skipped_time(&self, node: &Node, hourly_reads: impl FnOnce(&PastTraffic) -> u32) {
        let SkippedTime { warm_up, expiry } = node.skipped_time.clone();
        // A process that starts later begins with an empty cache.
        let time_until = |moment: Duration| moment.checked_sub(message_log::now());

        if let Some((moment, traffic)) = warm_up
            && let Some(delay) = time_until(moment)
        {
            let (cache, hourly_reads, mut rng) = (self.clone(), hourly_reads(&traffic), node.rng.clone());
            spawn(async move {
                causes::sleep("earlier traffic", delay).await;
                for (code, share) in &traffic.key_shares {
                    cache.set_age(code, traffic.draw_age(*share, hourly_reads, cache.ttl, &mut rng));
                }
            });
        }

        if let Some(delay) = expiry.and_then(time_until) {
            let cache = self.clone();
            spawn(async move {
                tokio::time::sleep(delay).await;
                cache.mark_all_stale();
            });
        }
    }

    /// Gives a link's entry this age. An entry without an age has expired long ago, and is evicted.
    fn set_age(&self, code: &str, age: Option<Duration>) {
        let mut entries = self.entries();
        match (entries.get_mut(code), age) {
            (Some(cached), Some(age)) => {
                cached.validated_at = Some(Instant::now());
                cached.skipped_age = age;
            }
            (Some(_), None) => {
                entries.remove(code);
                self.state_log.record_value(code, None);
            }
            (None, _) => {}
        }
    }

    /// Stores an entry that recently came from Redis, unless a newer version is cached. Returns the newer of the two
    /// entries.
    pub(super) fn insert_unless_older(&self, code: &str, entry: Entry) -> Entry {
        let mut entries = self.entries();
        match entries.get(code) {
            Some(cached_entry) if cached_entry.entry.version > entry.version => cached_entry.entry.clone(),
            _ => {
                self.state_log.report_value(code, Some(entry.describe()));
                let validated_at = Some(Instant::now());
                entries.insert(
                    code.to_owned(),
                    CachedEntry { entry: entry.clone(), validated_at, skipped_age: Duration::ZERO },
                );
                entry
            }
        }
    }

    /// Reads a link from Redis. If Redis has an older version than this node had before the read, Redis has lost writes,
    /// for example in a restore. The cached version is then dropped, because it would otherwise win forever.
    pub(super) async fn read_through(&self, store: &Store, code: &str) -> Result<Entry, Unavailable> {
        let cached_version = |cache: &Cache| cache.entries().get(code).map(|cached| cached.entry.version);
        let earlier_version = cached_version(self);
        let entry = store.read(code).await?;

        if Some(entry.version) < earlier_version && cached_version(self) == earlier_version {
            self.entries().remove(code);
            self.state_log.report_decision(Some(code), "dropped a cached version that Redis had lost".to_owned());
            self.state_log.record_value(code, None);
        }
        Ok(entry)
    }

    /// Removes a link from the cache.
    pub(super) fn remove(&self, code: &str) {
        if self.entries().remove(code).is_none() {
            self.state_log
                .report_decision(Some(code), "invalidated the link, which was not in the cache yet".to_owned());
        }
        self.state_log.record_value(code, None);
    }

    /// Marks a link's entry for revalidation, because the outcome of a write is unknown.
    pub(super) fn mark_stale(&self, code: &str) {
        if let Some(cached_entry) = self.entries().get_mut(code) {
            cached_entry.validated_at = None;
        }
    }

    /// Marks all entries for revalidation. This is needed after a peer was unreachable, because its updates may have
    /// been lost.
    pub(super) fn mark_all_stale(&self) {
        for cached_entry in self.entries().values_mut() {
            cached_entry.validated_at = None;
        }
    }

    fn entries(&self) -> MutexGuard<'_, BTreeMap<String, CachedEntry>> {
        self.entries.lock()
    }
}

#[cfg(test)]
mod tests {
    use super::{Cache, Entry};

    const TTL: super::Duration = super::Duration::from_millis(400);

    fn entry(version: u64, url: Option<&str>) -> Entry {
        Entry { version, url: url.map(str::to_owned) }
    }

    #[tokio::test(start_paused = true)]
    async fn an_older_version_never_replaces_a_newer_one_nor_a_tombstone() {
        let cache = Cache::new(TTL, super::StateLog::default());
        cache.insert_unless_older("a", entry(2, Some("new")));
        assert_eq!(cache.insert_unless_older("a", entry(1, Some("old"))), entry(2, Some("new")));
        cache.insert_unless_older("a", entry(3, None));
        cache.insert_unless_older("a", entry(2, Some("new")));
        assert_eq!(cache.get_any_age("a"), Some(entry(3, None)));
    }

    #[tokio::test(start_paused = true)]
    async fn an_entry_is_fresh_until_it_expires_or_is_marked_stale() {
        let cache = Cache::new(TTL, super::StateLog::default());
        cache.insert_unless_older("a", entry(1, Some("url")));
        assert!(cache.get_fresh("a").is_some());
        tokio::time::advance(TTL * 2).await;
        assert!(cache.get_fresh("a").is_none() && cache.get_any_age("a").is_some());
        cache.insert_unless_older("a", entry(1, Some("url")));
        cache.mark_all_stale();
        assert!(cache.get_fresh("a").is_none());
    }
}
