//! A node's sentinel: it asks every node four times a second whether it is there, which also spreads who is primary. When the
//! primary has been silent for a second and a majority of the sentinels says so too, a sentinel stands for election; the
//! majority's choice promotes the replica with the longest log.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures::future::join_all;
use rand::Rng;
use rand_chacha::ChaCha8Rng;
use tokio::time::{Instant, sleep};

use super::server::Server;
use super::store::LogPosition;
use super::{PEER_TIMEOUT, Reign, Reply, Request};
use crate::net::peers::Peers;
use crate::node::{Node, spawn};

/// How often a node is asked whether it is there.
const PING_INTERVAL: Duration = Duration::from_millis(250);

/// How long a primary must be silent to be down for a sentinel (`down-after-milliseconds`).
const DOWN_AFTER: Duration = Duration::from_secs(1);

/// How long a sentinel that voted for another leaves the failover to that one (`failover-timeout`).
const FAILOVER_TIMEOUT: Duration = Duration::from_secs(1);

/// A node's sentinel; clones are the same.
#[derive(Clone)]
pub(super) struct Sentinel {
    server: Server,
    peers: Peers<Request, Reply>,
    peer_ids: Vec<Arc<str>>,
    rng: ChaCha8Rng,
    /// When each node last answered.
    last_reply: Arc<Mutex<BTreeMap<Arc<str>, Instant>>>,
    /// Until when it leaves the failover to whom it voted for.
    defer_until: Arc<Mutex<Instant>>,
}

impl Sentinel {
    pub(super) fn new(node: &Node, server: Server, peers: Peers<Request, Reply>) -> Sentinel {
        let last_reply = node.peers.iter().map(|peer| (peer.clone(), Instant::now())).collect();
        let last_reply = Arc::new(Mutex::new(last_reply));
        let defer_until = Arc::new(Mutex::new(Instant::now()));
        Sentinel { server, peers, peer_ids: node.peers.clone(), rng: node.rng.clone(), last_reply, defer_until }
    }

    /// Starts to watch.
    pub(super) fn monitor(&self) {
        for peer in self.peer_ids.clone() {
            let sentinel = self.clone();
            spawn(async move {
                loop {
                    sentinel.ping(&peer).await;
                    sleep(PING_INTERVAL).await;
                }
            });
        }
        let mut sentinel = self.clone();
        spawn(async move {
            loop {
                // Sentinels that all stood for election at once would split the votes for ever.
                let delay_intervals = sentinel.rng.random_range(1..=4);
                sleep(PING_INTERVAL * delay_intervals).await;
                sentinel.check_primary().await;
            }
        });
    }

    /// Asks a node whether it is there; returns where its log ends.
    async fn ping(&self, peer: &Arc<str>) -> Option<LogPosition> {
        let request = Request::Hello(self.server.leadership());
        let Ok(Reply::At(leadership, end)) = self.peers.request(peer, request, PEER_TIMEOUT).await else { return None };
        self.last_reply.lock().expect("the mutex is not poisoned").insert(peer.clone(), Instant::now());
        self.server.observe_leadership(leadership);
        Some(end)
    }

    /// Whether the primary of this reign, the present one, is down for this sentinel.
    pub(super) fn considers_down(&self, leadership: &Reign) -> bool {
        let last_reply = self.last_reply.lock().expect("the mutex is not poisoned").get(&leadership.primary).copied();
        *leadership == self.server.leadership()
            && last_reply.is_some_and(|last_reply| last_reply.elapsed() > DOWN_AFTER)
    }

    /// Votes for whoever asks first in an epoch.
    pub(super) fn vote(&self, epoch: u64) -> bool {
        let is_granted = self.server.vote(epoch);
        if is_granted {
            *self.defer_until.lock().expect("the mutex is not poisoned") = Instant::now() + FAILOVER_TIMEOUT;
        }
        is_granted
    }

    async fn check_primary(&self) {
        if Instant::now() < *self.defer_until.lock().expect("the mutex is not poisoned") {
            return;
        }
        let leadership = self.server.leadership();
        let failed_primary = Some(&leadership.primary);
        if self.server.has_rival() {
            self.fail_over(None).await;
        } else if self.considers_down(&leadership)
            && self.majority_agrees(Request::IsDown(leadership.clone()), failed_primary).await
        {
            self.fail_over(failed_primary).await;
        }
    }

    /// All others but the one that is down, which would keep everybody waiting.
    fn peers_except(&self, failed_primary: Option<&Arc<str>>) -> impl Iterator<Item = &Arc<str>> {
        self.peer_ids.iter().filter(move |peer| Some(*peer) != failed_primary)
    }

    /// Whether a majority agrees, this sentinel included, which does.
    async fn majority_agrees(&self, request: Request, failed_primary: Option<&Arc<str>>) -> bool {
        let calls =
            self.peers_except(failed_primary).map(|peer| self.peers.request(peer, request.clone(), PEER_TIMEOUT));
        let agreed = |reply: &Result<Reply, _>| matches!(reply, Ok(Reply::Agreed(true)));
        1 + join_all(calls).await.iter().filter(|reply| agreed(reply)).count() >= self.server.majority
    }

    /// Stands for election, and promotes whoever has the longest log: not `failed_primary`, or, where two primaries
    /// met, anybody.
    async fn fail_over(&self, failed_primary: Option<&Arc<str>>) {
        let epoch = self.server.start_election();
        if !self.majority_agrees(Request::Vote(epoch), failed_primary).await {
            return;
        }
        let Some(primary) = self.longest_log(failed_primary).await else { return };
        let leadership = Reign { epoch, primary, settled: failed_primary.is_none() };
        tracing::info!("wins the election for epoch {epoch} and promotes {}", leadership.primary);
        if leadership.primary == self.server.node_id {
            return self.server.follow(leadership);
        }
        let reply = self.peers.request(&leadership.primary, Request::Promote(leadership.clone()), PEER_TIMEOUT).await;
        // Without its answer nobody knows: if it was promoted, its own sentinel spreads that.
        if matches!(reply, Ok(Reply::At(peer_leadership, _)) if peer_leadership == leadership) {
            self.server.follow(leadership);
        }
    }

    /// Among the nodes that answer, the one with the highest offset; of several, the first by name.
    async fn longest_log(&self, failed_primary: Option<&Arc<str>>) -> Option<Arc<str>> {
        let ends = join_all(self.peers_except(failed_primary).map(|peer| self.ping(peer))).await;
        let mut candidates: Vec<(&Arc<str>, LogPosition)> =
            self.peers_except(failed_primary).zip(ends).filter_map(|(peer, end)| Some((peer, end?))).collect();
        candidates.push((&self.server.node_id, self.server.log_end()));
        let longest = candidates.into_iter().min_by_key(|(node, end)| (std::cmp::Reverse(end.offset), *node));
        longest.map(|(node, _)| node.clone())
    }
}
