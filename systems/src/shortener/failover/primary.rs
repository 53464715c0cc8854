//! The primary: executes operations, sends its log to every replica as it grows, and counts who has it.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{sleep, timeout};

use super::operation::{Operation, Outcome};
use super::server::Server;
use super::store::LogPosition;
use super::{LogSegment, PEER_TIMEOUT, Reign, Reply, Request};
use crate::net::peers::Peers;
use crate::node::spawn;

/// How long a write waits for acknowledgements (`ACK_TIMEOUT`'s timeout).
const ACK_TIMEOUT: Duration = Duration::from_millis(300);

/// How long a primary waits before it tries again to reach a replica.
const RETRY_DELAY: Duration = Duration::from_millis(100);

impl Server {
    /// Executes an operation, if this node is the primary. No reply leaves, reads included, before what it saw is durable.
    pub(super) async fn execute(&self, operation: &Operation) -> Reply {
        let (result, epoch, wrote) = {
            let mut state = self.state();
            let Reign { epoch, primary, .. } = state.persistent.reign.clone();
            if primary != self.node_id {
                return Reply::NotPrimary(primary);
            }
            let end_before = state.store.end();
            let result = state.store.execute(operation, epoch);
            (result, epoch, state.store.end() != end_before)
        };
        let sync_result = match result {
            Ok(outcome) => self.sync_log().await.map(|end| (outcome, end)),
            Err(error) => Err(error),
        };
        match sync_result {
            // Deliberate bug in `redis-wait`.
            Ok((outcome, end)) if wrote && self.variant.waits_for_majority => {
                self.wait_for_majority(outcome, end, epoch).await
            }
            // Deliberate bug in `redis-failover`.
            Ok((outcome, _)) => Reply::Executed(outcome),
            Err(error) => Reply::Uncertain(error.to_string()),
        }
    }

    /// `ACK_TIMEOUT`: acknowledges when a majority has the log up to `end`.
    async fn wait_for_majority(&self, outcome: Outcome, end: LogPosition, epoch: u64) -> Reply {
        let acknowledged = async {
            loop {
                let notification = self.state_changed.notified();
                match self.count_acks(end, epoch) {
                    Some(ack_count) if ack_count < self.majority => notification.await,
                    final_count => return final_count,
                }
            }
        };
        match timeout(ACK_TIMEOUT, acknowledged).await {
            Ok(Some(_)) => Reply::Executed(outcome),
            Ok(None) => Reply::Uncertain("another primary was promoted".into()),
            Err(_) => Reply::Uncertain("too few replicas acknowledged".into()),
        }
    }

    /// How many nodes have the log up to `end`; `None` if the epoch is over.
    fn count_acks(&self, end: LogPosition, epoch: u64) -> Option<usize> {
        let state = self.state();
        let acknowledged = state.replicas.values().filter(|replica| replica.offset >= end.offset).count();
        (state.persistent.reign.epoch == epoch).then_some(acknowledged + 1)
    }

    /// Sends every replica the log as it grows, while this node is the primary.
    pub(super) fn replicate(&self, peers: &Peers<Request, Reply>) {
        for replica in self.peers.clone() {
            let (server, peers) = (self.clone(), peers.clone());
            spawn(async move {
                loop {
                    let notification = server.state_changed.notified();
                    let Some(segment) = server.segment_for(&replica) else {
                        notification.await;
                        continue;
                    };
                    if !server.send(&peers, &replica, segment).await {
                        sleep(RETRY_DELAY).await;
                    }
                }
            });
        }
    }

    /// What a replica lacks; `None` if nothing, or if this node is not the primary.
    fn segment_for(&self, replica: &Arc<str>) -> Option<LogSegment> {
        let state = self.state();
        let leadership = state.persistent.reign.clone();
        let durable_end = state.store.durable_end();
        match state.replicas.get(replica) {
            _ if leadership.primary != self.node_id => None,
            Some(end) if *end == durable_end => None,
            Some(end) => {
                let (onto, entries) = state.store.entries_after(*end);
                Some(LogSegment { reign: leadership, onto, entries })
            }
            // Nobody knows where its log ends: its reply will tell.
            None => Some(LogSegment { reign: leadership, onto: Some(durable_end), entries: Vec::new() }),
        }
    }

    /// Returns whether the replica answered.
    async fn send(&self, peers: &Peers<Request, Reply>, replica: &Arc<str>, segment: LogSegment) -> bool {
        let epoch = segment.reign.epoch;
        let Ok(Reply::At(peer_leadership, end)) =
            peers.request(replica, Request::Replicate(segment), PEER_TIMEOUT).await
        else {
            return false;
        };
        let is_same_epoch = peer_leadership.epoch == epoch;
        self.observe_leadership(peer_leadership);
        let mut state = self.state();
        if is_same_epoch && state.persistent.reign.epoch == epoch {
            state.replicas.insert(replica.clone(), end);
            drop(state);
            self.state_changed.notify_waiters();
        }
        is_same_epoch
    }
}
