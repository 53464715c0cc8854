//! A node's sentinel. It pings every node four times per second, which also propagates the identity of the primary. If
//! the primary has been silent for `down-after` and a majority of the sentinels agrees, a sentinel starts an election.
//! The winner promotes the replica with the longest log.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use netsplit_runtime::causes;
use rand::RngExt;
use rand_chacha::ChaCha8Rng;
use tokio::time::{Instant, sleep};

use super::server::Server;
use super::store::LogPosition;
use super::{PEER_TIMEOUT, Reign, Reply, Request};
use crate::net::peers::Peers;
use crate::node::{Node, spawn};
use crate::sync::Mutex;

/// The interval between pings to each node.
const PING_INTERVAL: Duration = Duration::from_millis(250);

/// The longest delay between two checks of the primary, in ping intervals.
const MAX_CHECK_INTERVALS: u32 = 4;

/// The mean time until the next ping of Redis Sentinel 7.0, from which it counts `down-after`. This delay and the next
/// apply only if `down-after` is given.
const PING_DELAY: Duration = Duration::from_millis(500);

/// The time that Redis Sentinel 7.0 needs to confirm a promotion before it tells the clients.
const PROMOTION_DELAY: Duration = Duration::from_millis(900);

/// The most that a failover takes in addition to a given `down-after`, apart from its messages.
pub(super) const MAX_FAILOVER_DELAY: Duration =
    PING_INTERVAL.saturating_mul(MAX_CHECK_INTERVALS).saturating_add(PING_DELAY).saturating_add(PROMOTION_DELAY);

/// How long the primary must be silent before a sentinel considers it down (`down-after-milliseconds`), by default.
const DEFAULT_DOWN_AFTER: Duration = Duration::from_secs(1);

/// How long a sentinel that voted for another sentinel waits before starting its own failover (`failover-timeout`).
const FAILOVER_TIMEOUT: Duration = Duration::from_secs(1);

/// A node's sentinel. Clones share the same state.
#[derive(Clone)]
pub(super) struct Sentinel {
    server: Server,
    peers: Peers<Request, Reply>,
    rng: ChaCha8Rng,
    /// The time of each node's last reply.
    last_reply_times: Arc<Mutex<BTreeMap<Arc<str>, Instant>>>,
    /// The time until which this sentinel leaves the failover to the candidate that it voted for.
    defer_until: Arc<Mutex<Instant>>,
}

impl Sentinel {
    pub(super) fn new(node: &Node, server: Server, peers: Peers<Request, Reply>) -> Sentinel {
        let last_reply_times = node.peers.iter().map(|peer| (peer.clone(), Instant::now())).collect();
        let last_reply_times = Arc::new(Mutex::new(last_reply_times));
        let defer_until = Arc::new(Mutex::new(Instant::now()));
        Sentinel { server, peers, rng: node.rng.clone(), last_reply_times, defer_until }
    }

    /// Starts the background tasks that ping peers and monitor the primary.
    pub(super) fn start_monitoring(&self) {
        for peer in self.server.peers.clone() {
            let sentinel = self.clone();
            spawn(async move {
                loop {
                    sentinel.ping(&peer).await;
                    sleep(PING_INTERVAL).await;
                }
            });
        }
        // A given detection time also applies on slow links, so the checks must not become less frequent there.
        let delay_scale = if self.server.variant.down_after.is_some() { 1 } else { self.peers.timeout_scale() };
        let mut sentinel = self.clone();
        spawn(async move {
            loop {
                // Randomize the delay. Sentinels that always started elections at the same time would split the vote
                // forever.
                let delay_intervals = sentinel.rng.random_range(1..=MAX_CHECK_INTERVALS);
                causes::sleep("failover timer", PING_INTERVAL * delay_intervals * delay_scale).await;
                sentinel.check_primary().await;
            }
        });
    }

    /// Pings a node. Returns the end of its log, or `None` if it does not reply.
    async fn ping(&self, peer: &Arc<str>) -> Option<LogPosition> {
        let request = Request::Hello(self.server.leadership());
        let Ok(Reply::At(leadership, log_end)) =
            self.peers.request(peer, request, PEER_TIMEOUT * self.peers.timeout_scale()).await
        else {
            return None;
        };
        self.last_reply_times.lock().insert(peer.clone(), Instant::now());
        self.server.observe_leadership(leadership);
        Some(log_end)
    }

    /// Returns whether `leadership` is current and this sentinel considers its primary down.
    pub(super) fn considers_down(&self, leadership: &Reign) -> bool {
        *leadership == self.server.leadership() && self.is_silent_for(&leadership.primary, self.down_after())
    }

    fn down_after(&self) -> Duration {
        let default = DEFAULT_DOWN_AFTER * self.peers.timeout_scale();
        self.server.variant.down_after.map_or(default, |down_after| down_after + PING_DELAY)
    }

    fn is_silent_for(&self, peer: &str, duration: Duration) -> bool {
        self.last_reply_times.lock().get(peer).is_some_and(|time| time.elapsed() > duration)
    }

    /// Grants a vote to the first candidate that requests it in an epoch.
    pub(super) fn vote(&self, epoch: u64) -> bool {
        let is_granted = self.server.vote(epoch);
        if is_granted {
            *self.defer_until.lock() = Instant::now()
                + FAILOVER_TIMEOUT * self.peers.timeout_scale()
                + self.promotion_delay().unwrap_or_default();
        }
        is_granted
    }

    fn promotion_delay(&self) -> Option<Duration> {
        self.server.variant.down_after.map(|_| PROMOTION_DELAY)
    }

    async fn check_primary(&self) {
        if Instant::now() < *self.defer_until.lock() {
            return;
        }
        let leadership = self.server.leadership();
        let failed_primary = Some(&leadership.primary);
        if self.server.has_competing_primary() {
            self.fail_over(None).await;
        } else if self.considers_down(&leadership)
            && self.majority_agrees(Request::IsDown(leadership.clone()), failed_primary).await
        {
            self.fail_over(failed_primary).await;
        }
    }

    /// Returns the peers that a failover contacts. A request to the failed primary, or to a peer that has missed a ping,
    /// would only time out. Redis Sentinel does not wait for such nodes either.
    fn responsive_peers(&self, failed_primary: Option<&Arc<str>>) -> Vec<&Arc<str>> {
        let ping_period = PING_INTERVAL + PEER_TIMEOUT * self.peers.timeout_scale();
        let is_responsive = |peer: &str| !self.is_silent_for(peer, ping_period);
        self.server.peers.iter().filter(|peer| Some(*peer) != failed_primary && is_responsive(peer)).collect()
    }

    /// Sends a yes-or-no request to the peers and returns whether a majority agrees. This sentinel counts as a yes.
    async fn majority_agrees(&self, request: Request, failed_primary: Option<&Arc<str>>) -> bool {
        let requests = self
            .responsive_peers(failed_primary)
            .into_iter()
            .map(|peer| self.peers.request(peer, request.clone(), PEER_TIMEOUT * self.peers.timeout_scale()));
        let is_agreement = |reply: &Result<Reply, _>| matches!(reply, Ok(Reply::Agreed(true)));
        1 + join_all(requests).await.iter().filter(|reply| is_agreement(reply)).count() >= self.server.majority_size
    }

    /// Runs an election and, if this sentinel wins, promotes the node with the longest log. `failed_primary` is
    /// excluded. It is `None` when resolving a conflict between two primaries, so that any node is eligible.
    async fn fail_over(&self, failed_primary: Option<&Arc<str>>) {
        let epoch = self.server.start_election();
        if !self.majority_agrees(Request::Vote(epoch), failed_primary).await {
            return;
        }
        if let Some(delay) = self.promotion_delay() {
            sleep(delay).await;
        }
        let Some(primary) = self.find_node_with_longest_log(failed_primary).await else { return };
        let leadership = Reign { epoch, primary, settled: failed_primary.is_none(), incarnation: None };
        tracing::info!("wins the election for epoch {epoch} and promotes {}", leadership.primary);
        if leadership.primary == self.server.node_id {
            return self.server.follow_primary(leadership);
        }
        let reply = self
            .peers
            .request(
                &leadership.primary,
                Request::Promote(leadership.clone()),
                PEER_TIMEOUT * self.peers.timeout_scale(),
            )
            .await;
        // Without a reply, the outcome is unknown. If the node was promoted, its own sentinel announces the new epoch.
        if matches!(reply, Ok(Reply::At(peer_leadership, _)) if peer_leadership == leadership) {
            self.server.follow_primary(leadership);
        }
    }

    /// Returns the responding node with the highest log offset. Ties go to the node whose name sorts first.
    async fn find_node_with_longest_log(&self, failed_primary: Option<&Arc<str>>) -> Option<Arc<str>> {
        let peers = self.responsive_peers(failed_primary);
        let log_ends = join_all(peers.iter().map(|peer| self.ping(peer))).await;
        let mut candidates: Vec<(&Arc<str>, LogPosition)> =
            peers.into_iter().zip(log_ends).filter_map(|(peer, log_end)| Some((peer, log_end?))).collect();
        candidates.push((&self.server.node_id, self.server.log_end()));
        let best_candidate =
            candidates.into_iter().min_by_key(|(node, log_end)| (std::cmp::Reverse(log_end.offset), *node));
        best_candidate.map(|(node, _)| node.clone())
    }
}
