//! The primary role. The primary executes operations, sends its log to every replica, and tracks their
//! acknowledgments.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};

use super::operation::{Operation, Outcome};
use super::server::{Server, ServerState};
use super::store::LogPosition;
use super::stream::ReplicaStream;
use super::{LogSegment, PEER_TIMEOUT, Reign, Replication, Reply, Request};
use crate::annotations::failures::FailureReason;
use crate::net::peers::Peers;
use crate::node::spawn;

/// How long a write waits for acknowledgments. This corresponds to the timeout argument of Redis's WAIT command.
const ACK_TIMEOUT: Duration = Duration::from_millis(300);

/// The delay before the primary retries an unreachable replica.
pub(super) const RETRY_DELAY: Duration = Duration::from_millis(100);

impl Server {
    /// Executes an operation if this node is the primary. Every reply, even for a read, waits until the state that it
    /// observed is as durable as `fsync` requires.
    pub(super) async fn execute(&self, operation: &Operation) -> Reply {
        let (result, epoch, has_written) = {
            let mut state = self.state();
            let Reign { epoch, primary, incarnation, .. } = state.persistent_state.reign.clone();
            if primary != self.node_id {
                return Reply::NotPrimary(primary);
            }
            if !self.has_enough_replicas(&state) && state.store.is_write(operation) {
                return Reply::NoReplicas;
            }
            let previous_log_end = state.store.log_end();
            let result = state.store.execute(operation, epoch, incarnation);
            (result, epoch, state.store.log_end() != previous_log_end)
        };
        let sync_result = match result {
            Ok(outcome) => self.sync_log().await.map(|log_end| (outcome, log_end)),
            Err(error) => Err(error),
        };
        match sync_result {
            // Trade-off in `redis-wait`.
            Ok((outcome, log_end)) if has_written && self.variant.replicas_to_wait_for > 0 => {
                self.wait_for_replicas(outcome, log_end, epoch).await
            }
            // Trade-off in `redis-failover`.
            Ok((outcome, _)) => Reply::Executed(outcome),
            Err(error) => Reply::Uncertain(error.to_string()),
        }
    }

    /// Implements Redis's `min-replicas-to-write`. The lag of a replica is the time since its last acknowledgment, so a
    /// primary that has just been isolated still accepts writes.
    fn has_enough_replicas(&self, state: &ServerState) -> bool {
        let is_recent = |ack_time: &&Instant| ack_time.elapsed() <= self.variant.min_replicas_max_lag;
        state.replica_ack_times.values().filter(is_recent).count() >= self.variant.min_replicas_to_write
    }

    /// Implements Redis's WAIT command: acknowledges the write once enough replicas have the log up to `log_end`.
    async fn wait_for_replicas(&self, outcome: Outcome, log_end: LogPosition, epoch: u64) -> Reply {
        let enough_acks = async {
            loop {
                let notification = self.state_changed.notified();
                match self.count_acks(log_end, epoch) {
                    Some(ack_count) if ack_count <= self.variant.replicas_to_wait_for => notification.await,
                    final_count => return final_count,
                }
            }
        };
        match timeout(ACK_TIMEOUT * self.timeout_scale, enough_acks).await {
            Ok(Some(_)) => Reply::Executed(outcome),
            Ok(None) => Reply::Uncertain("another primary was promoted".into()),
            Err(_) => Reply::Uncertain(
                FailureReason::Design("the primary heard from too few replicas")
                    .sent_as("too few replicas acknowledged"),
            ),
        }
    }

    /// Returns the number of nodes that have the log up to `log_end`, or `None` if the epoch has ended.
    fn count_acks(&self, log_end: LogPosition, epoch: u64) -> Option<usize> {
        let state = self.state();
        let replica_ack_count =
            state.replica_log_ends.values().filter(|replica| replica.offset >= log_end.offset).count();
        (state.persistent_state.reign.epoch == epoch).then_some(replica_ack_count + 1)
    }

    /// Starts tasks that send the log to every replica whenever this node is the primary.
    pub(super) fn start_replication(&self, peers: &Peers<Request, Reply>) {
        for replica in self.peers.clone() {
            let (server, peers) = (self.clone(), peers.clone());
            match self.variant.replication {
                Replication::Stream => spawn(ReplicaStream { server, peers, replica }.run()),
                Replication::Batch => spawn(server.send_batches(peers, replica)),
            }
        }
    }

    /// Sends the log to a replica, with one batch in flight at a time.
    async fn send_batches(self, peers: Peers<Request, Reply>, replica: Arc<str>) {
        loop {
            let notification = self.state_changed.notified();
            let Some(segment) = self.segment_for(&replica) else {
                notification.await;
                continue;
            };
            if !self.send_segment(&peers, &replica, segment).await {
                sleep(RETRY_DELAY).await;
            }
        }
    }

    /// Returns the entries that a replica is missing. Returns `None` if the replica is up to date or this node is not
    /// the primary.
    fn segment_for(&self, replica: &Arc<str>) -> Option<LogSegment> {
        let state = self.state();
        let leadership = state.persistent_state.reign.clone();
        let durable_end = state.store.durable_end();
        match state.replica_log_ends.get(replica) {
            _ if leadership.primary != self.node_id => None,
            Some(log_end) if *log_end == durable_end => None,
            Some(log_end) => {
                let (base_position, entries) = state.store.entries_after(*log_end);
                Some(LogSegment { reign: leadership, onto: base_position, entries })
            }
            // The replica's log position is unknown. Send an empty probe, because the reply includes the position.
            None => Some(LogSegment { reign: leadership, onto: Some(durable_end), entries: Vec::new() }),
        }
    }

    /// Sends log entries to a replica. Returns whether the replica replied and is in the same epoch.
    async fn send_segment(&self, peers: &Peers<Request, Reply>, replica: &Arc<str>, segment: LogSegment) -> bool {
        let epoch = segment.reign.epoch;
        let Ok(Reply::At(peer_leadership, log_end)) =
            peers.request(replica, Request::Replicate(segment), PEER_TIMEOUT * peers.timeout_scale()).await
        else {
            return false;
        };
        let is_same_epoch = peer_leadership.epoch == epoch;
        self.observe_leadership(peer_leadership);
        let mut state = self.state();
        if is_same_epoch && state.persistent_state.reign.epoch == epoch {
            state.replica_log_ends.insert(replica.clone(), log_end);
            drop(state);
            self.state_changed.notify_waiters();
        }
        is_same_epoch
    }
}
