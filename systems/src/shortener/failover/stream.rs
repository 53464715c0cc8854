//! Streaming replication. As in Redis, the primary sends each write at once, without waiting for the acknowledgment of
//! earlier writes. After any failure, it asks for the replica's position and resumes from there.

use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesOrdered;
use tokio::time::{Instant, sleep, sleep_until};

use super::primary::RETRY_DELAY;
use super::server::Server;
use super::store::LogPosition;
use super::{LogSegment, PEER_TIMEOUT, Reign, Reply, Request};
use crate::net::call::CallError;
use crate::net::peers::Peers;

/// How often an idle primary contacts a replica, if it must measure the lag or notice that the replica lost entries.
const HEARTBEAT_INTERVAL: Duration = Duration::from_millis(250);

/// The reason that a stream ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum StreamEnd {
    /// The connection has closed.
    Disconnected,
    /// The replica timed out or missed a segment, or the epoch has ended.
    Interrupted,
}

/// The primary's end of the replication link to one replica.
pub(super) struct ReplicaStream {
    pub(super) server: Server,
    pub(super) peers: Peers<Request, Reply>,
    pub(super) replica: Arc<str>,
}

impl ReplicaStream {
    /// Streams the log whenever this node is the primary.
    pub(super) async fn run(self) {
        loop {
            let notification = self.server.state_changed.notified();
            let reign = self.server.leadership();
            if reign.primary != self.server.node_id {
                notification.await;
                continue;
            }

            let onto = Some(self.server.state().store.durable_end());
            let probe = LogSegment { reign: reign.clone(), onto, entries: Vec::new() };
            if let Ok(replica_end) = self.send(probe).await
                && self.stream_from(replica_end, &reign).await == StreamEnd::Disconnected
            {
                // Redis stops counting a replica as soon as its connection closes, but a silent replica only lags.
                self.server.state().replica_ack_times.remove(&self.replica);
            }
            sleep(RETRY_DELAY).await;
        }
    }

    /// Sends everything after `sent_end`, including future writes, until the stream fails.
    async fn stream_from(&self, mut sent_end: LogPosition, reign: &Reign) -> StreamEnd {
        let needs_heartbeats =
            self.server.variant.min_replicas_to_write > 0 || self.server.variant.syncs_in_background();
        let mut heartbeat_at = Instant::now();
        let mut in_flight = FuturesOrdered::new();
        self.record_ack(sent_end, reign);
        loop {
            let notification = self.server.state_changed.notified();
            if self.server.leadership() != *reign {
                return StreamEnd::Interrupted;
            }

            let durable_end = self.server.state().store.durable_end();
            if sent_end != durable_end || (needs_heartbeats && Instant::now() >= heartbeat_at) {
                let (onto, entries) = self.server.state().store.entries_after(sent_end);
                in_flight.push_back(self.deliver(LogSegment { reign: reign.clone(), onto, entries }, durable_end));
                sent_end = durable_end;
                heartbeat_at = Instant::now() + HEARTBEAT_INTERVAL;
            }

            tokio::select! {
                biased;
                Some(result) = in_flight.next() => match result {
                    Ok(replica_end) => self.record_ack(replica_end, reign),
                    Err(stream_end) => return stream_end,
                },
                () = notification => {}
                () = sleep_until(heartbeat_at), if needs_heartbeats => {}
            }
        }
    }

    /// Sends a segment that ends at `segment_end`, and fails unless the replica has stored it.
    async fn deliver(&self, segment: LogSegment, segment_end: LogPosition) -> Result<LogPosition, StreamEnd> {
        let replica_end = self.send(segment).await?;
        let has_segment = replica_end.offset >= segment_end.offset && self.server.state().store.has_prefix(replica_end);
        if has_segment { Ok(replica_end) } else { Err(StreamEnd::Interrupted) }
    }

    /// Sends a segment, and returns the end of the replica's durable log.
    async fn send(&self, segment: LogSegment) -> Result<LogPosition, StreamEnd> {
        let epoch = segment.reign.epoch;
        let timeout = PEER_TIMEOUT * self.peers.timeout_scale();
        let sent_at = Instant::now();
        match self.peers.request(&self.replica, Request::Replicate(segment), timeout).await {
            Ok(Reply::At(reign, log_end)) if reign.epoch == epoch => Ok(log_end),
            Ok(Reply::At(reign, _)) => {
                self.server.observe_leadership(reign);
                Err(StreamEnd::Interrupted)
            }
            Err(CallError::NotSent(_)) => Err(StreamEnd::Disconnected),
            Err(CallError::Lost(_)) if sent_at.elapsed() < timeout => Err(StreamEnd::Disconnected),
            Ok(_) | Err(_) => Err(StreamEnd::Interrupted),
        }
    }

    /// Records that the replica has the log up to `replica_end`, unless its log has diverged or the epoch has ended.
    fn record_ack(&self, replica_end: LogPosition, reign: &Reign) {
        let mut state = self.server.state();
        if state.persistent_state.reign != *reign || !state.store.has_prefix(replica_end) {
            return;
        }
        state.replica_log_ends.insert(self.replica.clone(), replica_end);
        state.replica_ack_times.insert(self.replica.clone(), Instant::now());
        drop(state);
        self.server.state_changed.notify_waiters();
    }
}
