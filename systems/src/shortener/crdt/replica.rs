//! A node's replica of all links, and the computation of the changes that a peer is missing.
//!
//! Replicas are compared by version vector. A peer sends its version vector and receives only the links that have
//! changed since (Almeida, Shoker and Baquero, "Delta State Replicated Data Types", 2018, section 5.1). The delta for a
//! link is the link's entire state.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::sync::Arc;

use netsplit_runtime::{sometimes, threshold};
use serde::{Deserialize, Serialize};
use smol_str::SmolStr;

use super::activity::{ActivityLog, PeerVersion};
use super::clock::Timestamp;
use super::link::Link;
use super::version::{Actor, Dot, VersionVector};
use crate::node::Node;

/// The limits on the computation of one chunk.
#[derive(Clone, Copy, Debug)]
pub(super) struct ChunkLimits {
    /// The maximum size of the links in one message. A single link can exceed this limit.
    pub(super) size_bytes: usize,
    /// The most missing changes that a chunk sorts. Sorting a larger backlog again for each chunk would take quadratic time.
    pub(super) sorted_changes: usize,
}

impl ChunkLimits {
    pub(super) const USUAL: ChunkLimits = ChunkLimits { size_bytes: 16 << 10, sorted_changes: 2048 };

    pub(super) fn of(node: &Node) -> ChunkLimits {
        ChunkLimits {
            size_bytes: threshold!(node, "chunk-bytes", usual = ChunkLimits::USUAL.size_bytes, small = 512),
            sorted_changes: threshold!(node, "sorted-changes", usual = ChunkLimits::USUAL.sorted_changes, small = 2),
        }
    }
}

/// A map from codes to links.
type LinksByCode = BTreeMap<SmolStr, Arc<Link>>;

/// A node's in-memory replica of all links.
#[derive(Clone, Debug, Default)]
pub(super) struct Replica {
    links: LinksByCode,
    /// The changes that `links` is known to include. `links` may also include later changes.
    version_vector: VersionVector,
    /// An index that maps each actor to its latest change to each link, as a map from timestamp to link code.
    latest_changes: BTreeMap<Actor, BTreeMap<Timestamp, SmolStr>>,
    /// Covers both `version_vector` and `latest_changes`.
    activity: ActivityLog,
}

/// A batch of links that a peer is missing, sorted by code.
#[derive(Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Chunk {
    pub(super) links: Vec<(String, Arc<Link>)>,
    /// Whether more links follow this chunk.
    pub(super) more: bool,
    /// The entries of the sender's version vector that the peer needs.
    pub(super) seen: VersionVector,
}

impl Replica {
    pub(super) fn version_vector(&self) -> &VersionVector {
        &self.version_vector
    }

    pub(super) fn links(&self) -> &LinksByCode {
        &self.links
    }

    /// Returns a link's state. An unknown link is equivalent to a link with no changes.
    pub(super) fn link(&self, code: &str) -> Link {
        self.links.get(code).map_or_default(|link| Link::clone(link))
    }

    /// Returns the time of the latest change to any link.
    pub(super) fn latest_timestamp(&self) -> Timestamp {
        let latest_by_actor = self.latest_changes.values().filter_map(|changes| changes.keys().next_back());
        latest_by_actor.max().copied().unwrap_or_default()
    }

    /// Stores a local change to a link.
    pub(super) fn apply_local_change(&mut self, code: &str, updated_link: Link, dot: Dot) {
        self.activity.observe(&dot.by, dot.at);
        self.version_vector.observe(dot);
        self.store_link(code, updated_link);
    }

    /// Replaces the stored state of a link and updates the change index.
    pub(super) fn store_link(&mut self, code: &str, link: Link) {
        let old_link = self.links.remove(code).unwrap_or_default();
        let (old_version, new_version) = (old_link.version_vector(), link.version_vector());
        for (actor, timestamp) in old_version.different_from(new_version) {
            if let Some(changes) = self.latest_changes.get_mut(actor) {
                changes.remove(&timestamp);
            }
        }
        for (actor, timestamp) in new_version.different_from(old_version) {
            self.activity.observe(actor, timestamp);
            self.latest_changes.entry(actor.clone()).or_default().insert(timestamp, code.into());
        }
        self.links.insert(code.into(), Arc::new(link));
    }

    /// Records that this replica includes every change that `version_vector` covers.
    pub(super) fn mark_seen(&mut self, version_vector: &VersionVector) {
        self.version_vector.merge(version_vector);
        for (actor, timestamp) in version_vector.iter() {
            self.activity.observe(actor, timestamp);
        }
    }

    /// Returns the entries of this replica's version vector that `peer_version` does not cover.
    pub(super) fn version_newer_than(&self, peer_version: &mut PeerVersion) -> VersionVector {
        if peer_version.vector.is_empty() {
            return self.version_vector.clone();
        }

        let mut newer_entries = VersionVector::default();
        for (actor, covered_until) in self.activity.ahead_of(peer_version) {
            let latest = self.version_vector.latest_timestamp(actor);
            if latest > covered_until {
                newer_entries.observe(Dot { at: latest, by: actor.clone() });
            }
        }
        newer_entries
    }

    /// Returns the links with changes that `peer_version` does not cover. The chunk starts after the code `after_code`
    /// and holds as many links as fit in one message.
    pub(super) fn chunk_newer_than(
        &self,
        peer_version: &mut PeerVersion,
        after_code: Option<&str>,
        limits: ChunkLimits,
    ) -> Chunk {
        let seen = self.version_newer_than(peer_version);
        let codes: Box<dyn Iterator<Item = &str>> = match self.sort_missing_codes(peer_version, after_code, limits) {
            Some(codes) => Box::new(codes.into_iter()),
            None => Box::new(self.scan_missing_codes(&peer_version.vector, after_code)),
        };

        let mut chunk = Chunk { seen, ..Chunk::default() };
        let mut size_bytes = 0;
        for code in codes {
            let link = self.links[code].clone();
            size_bytes += code.len() + link.size_bytes();
            if size_bytes > limits.size_bytes && !chunk.links.is_empty() {
                sometimes!("a pull needs several chunks");
                chunk.more = true;
                break;
            }
            chunk.links.push((code.to_owned(), link));
        }
        chunk
    }

    /// Finds the links that a peer is missing in the index. Returns `None` if the peer is too far behind.
    fn sort_missing_codes(
        &self,
        peer_version: &mut PeerVersion,
        after_code: Option<&str>,
        limits: ChunkLimits,
    ) -> Option<BTreeSet<&str>> {
        let mut codes = Vec::new();
        for (actor, covered_until) in self.activity.ahead_of(peer_version) {
            let Some(changes) = self.latest_changes.get(actor) else { continue };
            for (_, code) in changes.range((Bound::Excluded(covered_until), Bound::Unbounded)) {
                if codes.len() == limits.sorted_changes {
                    sometimes!("a peer is too far behind for the index of changes");
                    return None;
                }
                codes.push(code.as_str());
            }
        }
        Some(codes.into_iter().filter(|code| Some(*code) > after_code).collect())
    }

    /// Finds the same links by visiting all links in order, which can stop as soon as a chunk is full.
    fn scan_missing_codes(&self, seen: &VersionVector, after_code: Option<&str>) -> impl Iterator<Item = &str> {
        let is_missing = move |code: &SmolStr, link: &Link| {
            let mut unseen = link.version_vector().iter().filter(|(actor, at)| *at > seen.latest_timestamp(actor));
            // If an actor was reused, two links can have the same dot, and the index has only one of them.
            unseen.any(|(actor, at)| self.latest_changes.get(actor).and_then(|changes| changes.get(&at)) == Some(code))
        };

        let start = after_code.map_or(Bound::Unbounded, Bound::Excluded);
        let links = self.links.range::<str, _>((start, Bound::Unbounded));
        links.filter(move |(code, link)| is_missing(code, link)).map(|(code, _)| code.as_str())
    }
}
