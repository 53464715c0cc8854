//! Failure detection. Each node pings its peers and marks an unresponsive peer as down (`mnesia_down`), whether the
//! peer crashed or is partitioned.
//!
//! The two cases are indistinguishable until the peer responds again. If both nodes have continued without each other,
//! each node logs Mnesia's error: `inconsistent_database`, `running_partitioned_network`. The tables are not merged.
//! Source: Mnesia User's Guide, "Recovery from Communication Failure".

use std::sync::Arc;
use std::time::Duration;

use super::message::{Reply, Request, StartupPhase, Status};
use super::replica::Replica;

/// The interval between two pings to the same node.
const PING_INTERVAL: Duration = Duration::from_millis(100);

/// The timeout for the reply to a ping.
const PING_TIMEOUT: Duration = Duration::from_millis(200);

/// The number of consecutive missed pings after which a node is marked as down. Erlang instead waits for one minute
/// (`net_ticktime`) or for the connection to close.
const MAX_MISSED_PINGS: u32 = 3;

impl Replica {
    /// Pings a peer forever, and marks it as down if it stops responding.
    pub(super) async fn monitor_peer(self, peer: Arc<str>) {
        let (mut missed_pings, mut tracked_incarnation, mut is_partition_logged) = (0, 0, false);
        loop {
            let (latest_incarnation, active_incarnation, was_running) = {
                let state = self.state();
                let latest_incarnation = state.peer_incarnations.get(&peer).copied().unwrap_or_default();
                (latest_incarnation, state.active_replicas.get(&peer).copied(), state.phase == StartupPhase::Running)
            };
            if latest_incarnation != tracked_incarnation {
                (tracked_incarnation, missed_pings) = (latest_incarnation, 0);
            }
            let ping = Request::Ping { incarnation: self.incarnation, oldest: self.oldest_active_clock() };
            if let Ok(Reply::Pong(status)) =
                self.peers.request(&peer, ping, PING_TIMEOUT * self.peers.timeout_scale()).await
            {
                missed_pings = 0;
                self.observe_incarnation(&peer, status.incarnation);
                let is_partitioned = was_running && self.detect_partition(&peer, active_incarnation, &status);
                if is_partitioned && !is_partition_logged {
                    tracing::error!("inconsistent_database: running_partitioned_network with {peer}");
                }
                is_partition_logged = is_partitioned;
                self.state().peer_statuses.insert(peer.clone(), status);
            } else {
                missed_pings += 1;
                if missed_pings >= MAX_MISSED_PINGS {
                    self.state().peer_statuses.remove(&peer);
                    if let Some(incarnation) = active_incarnation {
                        self.mark_peer_down(&peer, incarnation);
                    }
                    self.end_orphaned_transactions(&peer, tracked_incarnation);
                }
            }
            tokio::time::sleep(PING_INTERVAL).await;
        }
    }

    /// Returns whether this node and a responding peer are running without each other. If only the peer has dropped
    /// this node, this node drops the peer too, because a connection between Erlang nodes closes on both ends.
    fn detect_partition(&self, peer: &Arc<str>, active_incarnation: Option<u64>, status: &Status) -> bool {
        if status.phase != StartupPhase::Running || status.copies.get(&self.node_id) == Some(&self.incarnation) {
            return false;
        }
        if active_incarnation == Some(status.incarnation) {
            self.mark_peer_down(peer, status.incarnation);
        }
        !self.state().active_replicas.contains_key(peer)
    }
}
