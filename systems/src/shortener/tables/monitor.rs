//! Which other nodes run Mnesia: each is pinged, and one that does not answer is taken for dead (`mnesia_down`), whether it is or the
//! network is cut.
//!
//! Nothing tells these two apart before the node answers again. Then both have taken each other for dead and gone on, and each says so
//! as Mnesia does: `inconsistent_database`, `running_partitioned_network`. Nothing is merged. Source: Mnesia User's Guide, "Recovery from
//! Communication Failure".

use std::sync::Arc;
use std::time::Duration;

use super::message::{Phase, Reply, Request, Status};
use super::replica::Replica;

/// Between two pings to the same node.
const PING_INTERVAL: Duration = Duration::from_millis(100);

/// How long a node has for its answer.
const PING_TIMEOUT: Duration = Duration::from_millis(200);

/// After so many pings without an answer a node is taken for dead. In Erlang that takes a minute, or the end of a connection
/// (`net_ticktime`).
const MAX_MISSED_PINGS: u32 = 3;

impl Replica {
    /// Pings another node for ever.
    pub(super) async fn monitor_peer(self, peer: Arc<str>) {
        let (mut missed_pings, mut tracked_incarnation, mut partition_logged) = (0, 0, false);
        loop {
            let (latest_incarnation, active_incarnation, was_running) = {
                let state = self.state();
                let latest_incarnation = state.peer_incarnations.get(&peer).copied().unwrap_or_default();
                (latest_incarnation, state.copies.get(&peer).copied(), state.phase == Phase::Running)
            };
            if latest_incarnation != tracked_incarnation {
                (tracked_incarnation, missed_pings) = (latest_incarnation, 0);
            }
            let ping = Request::Ping { incarnation: self.incarnation, oldest: self.oldest_active_clock() };
            if let Ok(Reply::Pong(status)) = self.peers.request(&peer, ping, PING_TIMEOUT).await {
                missed_pings = 0;
                self.observe_incarnation(&peer, status.incarnation);
                let is_partitioned = was_running && self.detect_partition(&peer, active_incarnation, &status);
                if is_partitioned && !partition_logged {
                    tracing::error!("inconsistent_database: running_partitioned_network with {peer}");
                }
                partition_logged = is_partitioned;
                self.state().peer_statuses.insert(peer.clone(), status);
            } else {
                missed_pings += 1;
                if missed_pings >= MAX_MISSED_PINGS {
                    self.state().peer_statuses.remove(&peer);
                    if let Some(incarnation) = active_incarnation {
                        self.mnesia_down(&peer, incarnation);
                    }
                    self.end_orphaned_transactions(&peer, tracked_incarnation);
                }
            }
            tokio::time::sleep(PING_INTERVAL).await;
        }
    }

    /// Whether this node and one that answers it go on without each other. If only that one does, this one does now, too: a
    /// connection between Erlang nodes ends for both.
    fn detect_partition(&self, peer: &Arc<str>, active_incarnation: Option<u64>, status: &Status) -> bool {
        if status.phase != Phase::Running || status.copies.get(&self.node_id) == Some(&self.incarnation) {
            return false;
        }
        if active_incarnation == Some(status.incarnation) {
            self.mnesia_down(peer, status.incarnation);
        }
        !self.state().copies.contains_key(peer)
    }
}
