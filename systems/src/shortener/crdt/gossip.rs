//! Anti-entropy: a node repeatedly pulls the changes that it is missing from each peer.
//!
//! A peer compares its links with the requester's version vector, and sends the missing changes in chunks of bounded
//! size. Source: Demers et al., "Epidemic Algorithms for Replicated Database Maintenance" (PODC 1987).
//!
//! A version vector gains an entry at every restart, so messages carry only the entries that the receiver lacks. The
//! peer keeps its copy of the requester's vector in memory. After a failed pull, the peer may have restarted. The
//! requester then sends a small vector again, and a large vector only if the peer asks for it.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use netsplit_runtime::{sometimes, threshold};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use super::activity::PeerVersion;
use super::handover;
use super::replica::Chunk;
use super::store::Store;
use super::version::VersionVector;
use crate::net::peers::{self, Peers};
use crate::node::lifecycle::Lifecycle;
use crate::node::{Node, NodeError, spawn};
use crate::operations::wait_until;

/// The average number of pulls per interval in a large cluster. Peers relay each other's changes, so more pulls would
/// mostly transfer the same links again.
const FANOUT: u32 = 8;

/// The timeout for a peer's reply.
const PULL_TIMEOUT: Duration = Duration::from_millis(400);

/// A request for the next chunk of links that have changes the requester has not seen.
#[derive(Debug, Serialize, Deserialize)]
struct Pull {
    /// The entries of the requester's version vector that have changed since its previous request.
    seen: VersionVector,
    /// Whether `seen` is the entire version vector.
    full: bool,
    /// A random ID of the requester's process.
    session: u32,
    /// The last link code of the previous chunk, or `None` to request the first chunk.
    after: Option<String>,
}

/// Pulls from every peer and serves their pull requests until the host is stopped.
pub(super) async fn run(node: &Node, store: Store) -> Result<(), NodeError> {
    node.board.report_gossip();
    let peers = Peers::new(node);
    let mut rng = node.rng.clone();
    let session = rng.random();
    let interval = super::parameters::pull_interval(node.parameters);
    let max_resent_entries = threshold!(node, "resent-entries", usual = 128, small = 1);
    let progress = Rc::new(RefCell::new(Progress::default()));
    handover::take_part(node, &store, &progress);
    for peer in node.peers.clone() {
        let puller = Puller {
            peers: peers.clone(),
            peer,
            store: store.clone(),
            session,
            max_resent_entries,
            sent_version: None,
            lifecycle: node.lifecycle.clone(),
            progress: progress.clone(),
        };
        spawn(puller.run(interval, max_extra_delay(interval, node.peers.len()), ChaCha8Rng::from_rng(&mut rng)));
    }
    let handler = move |from: Arc<str>, request: Pull| {
        let peer_versions = &mut progress.borrow_mut().peer_versions;
        let peer_version = peer_versions.update(from, &request);
        let chunk = peer_version.map(|version| store.chunk_newer_than(version, request.after.as_deref()));
        async move { chunk }
    };
    peers::serve(node, handler).await
}

/// Returns the upper bound of the random delay between pulls that limits a node to [`FANOUT`] pulls per interval.
pub(super) fn max_extra_delay(interval: Duration, peer_count: usize) -> Duration {
    let extra_peers = u32::try_from(peer_count).unwrap_or(u32::MAX).saturating_sub(FANOUT);
    2 * interval * extra_peers / FANOUT
}

/// Pulls from one peer.
struct Puller {
    /// A peer replies with `None` if it needs the entire version vector.
    peers: Peers<Pull, Option<Chunk>>,
    peer: Arc<str>,
    store: Store,
    session: u32,
    /// The number of entries up to which resending a version vector costs less than a round trip.
    max_resent_entries: usize,
    /// The version vector that the peer is assumed to have.
    sent_version: Option<PeerVersion>,
    lifecycle: Lifecycle,
    progress: Rc<RefCell<Progress>>,
}

impl Puller {
    async fn run(mut self, interval: Duration, max_extra_delay: Duration, mut rng: ChaCha8Rng) {
        loop {
            wait_until(|| self.are_both_involved()).await;

            let start_time = Instant::now();
            let mut delay = interval;
            match self.pull().await {
                Ok(()) => {
                    self.progress.borrow_mut().last_pulls.insert(self.peer.clone(), start_time);
                    delay += rng.random_range(Duration::ZERO..=max_extra_delay);
                }
                Err(error) => tracing::debug!("could not pull updates from {}: {error}", self.peer),
            }
            tokio::time::sleep(delay).await;
        }
    }

    fn are_both_involved(&self) -> bool {
        let list = self.lifecycle.members();
        list.involves(&self.peer) && list.involves(&self.lifecycle.member().name)
    }

    /// Fetches and merges all changes that the peer has and this node is missing.
    async fn pull(&mut self) -> Result<(), NodeError> {
        let full = self.sent_version.is_none();
        let mut sent_version = self.sent_version.take().unwrap_or_default();
        let result = self.pull_chunks(&mut sent_version, full).await;
        if result.is_ok() || sent_version.vector.len() > self.max_resent_entries {
            self.sent_version = Some(sent_version);
        }
        Ok(self.store.mark_seen(result?).await?)
    }

    /// Merges the chunks of one pull, and returns the version vector that they cover.
    async fn pull_chunks(&self, sent_version: &mut PeerVersion, mut full: bool) -> Result<VersionVector, NodeError> {
        let timeout = PULL_TIMEOUT * self.peers.timeout_scale();
        let mut seen = self.store.version_newer_than(sent_version);
        let (mut last_code, mut first_chunk_version) = (None, None);
        loop {
            let request = Pull { seen: seen.clone(), full, session: self.session, after: last_code.clone() };
            let Some(chunk) = self.peers.request(&self.peer, request, timeout).await? else {
                sometimes!("a restarted peer asks for the entire version vector");
                seen.merge(&sent_version.vector);
                full = true;
                continue;
            };
            last_code = chunk.links.last().map(|(code, _)| code.clone());
            // Only the first chunk's version vector is safe to adopt. The chunks contain every change that it covers,
            // but they may miss later changes.
            first_chunk_version.get_or_insert(chunk.seen);
            self.store.merge_links(chunk.links)?;
            if !chunk.more {
                break;
            }
        }
        sent_version.vector.merge(&seen);
        Ok(first_chunk_version.unwrap_or_default())
    }
}

/// How far the gossip of one node has come, in both directions.
#[derive(Default)]
pub(super) struct Progress {
    /// The start of the last complete pull from each peer.
    last_pulls: BTreeMap<Arc<str>, Instant>,
    peer_versions: PeerVersions,
}

impl Progress {
    /// Returns whether this node has every change that `peer` had at `time`.
    pub(super) fn has_pulled_since(&self, peer: &str, time: Instant) -> bool {
        self.last_pulls.get(peer).is_some_and(|start_time| *start_time >= time)
    }

    /// Returns whether `peer` has reported that it has every change in `version`.
    pub(super) fn is_pulled_by(&self, peer: &str, version: &VersionVector) -> bool {
        self.peer_versions.0.get(peer).is_some_and(|(_, known)| known.vector.includes(version))
    }
}

/// The session and the version vector of each peer that pulls from this node.
#[derive(Default)]
struct PeerVersions(BTreeMap<Arc<str>, (u32, PeerVersion)>);

impl PeerVersions {
    /// Returns the requester's entire version vector, or `None` if the request builds on an unknown vector.
    fn update(&mut self, peer: Arc<str>, request: &Pull) -> Option<&mut PeerVersion> {
        let is_known = self.0.get(&peer).is_some_and(|(session, _)| *session == request.session);
        if !is_known {
            if !request.full {
                return None;
            }
            // A restarted peer may have lost changes, so its old vector must not be used.
            self.0.remove(&peer);
        }
        let (_, version) = self.0.entry(peer).or_insert((request.session, PeerVersion::default()));
        version.vector.merge(&request.seen);
        Some(version)
    }
}

#[cfg(test)]
mod tests {
    use super::super::clock::Timestamp;
    use super::super::version::{Actor, Dot};
    use super::*;

    #[test]
    fn a_partial_version_vector_extends_only_a_vector_of_the_same_session() {
        let mut versions = PeerVersions::default();
        for (session, full, node, expected_entries) in [
            (1, false, "a", None),
            (1, true, "a", Some(1)),
            (1, false, "b", Some(2)),
            (1, true, "a", Some(2)),
            (2, false, "c", None),
            (2, true, "c", Some(1)),
        ] {
            let mut seen = VersionVector::default();
            seen.observe(Dot { at: Timestamp(1), by: Actor::new(node, 1) });
            let request = Pull { seen, full, session, after: None };
            let entries = versions.update("n1".into(), &request).map(|version| version.vector.iter().count());
            assert_eq!(entries, expected_entries, "{request:?}");
        }
    }
}
