//! The outgoing channel to one peer, which tracks the current connection to that peer.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use super::{ConnectionId, PeerMessage};
use crate::net::peers::Peers;
use crate::node::spawn;

/// The timeout for a heartbeat or acknowledgment, and for opening a connection.
const PEER_TIMEOUT: Duration = Duration::from_millis(300);

/// The interval between heartbeats, and between retries of a message.
const SEND_INTERVAL: Duration = Duration::from_millis(100);

/// The delivery strategy for messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum DeliveryMode {
    /// Each message is sent once, after all earlier messages.
    SendOnce,
    /// Each message is retried until it is acknowledged, independently of other messages.
    RetryUntilAcknowledged,
}

/// The outgoing channel to one peer. Clones share the same connection counter.
#[derive(Clone, Debug)]
pub(super) struct PeerChannel {
    peers: Peers<PeerMessage, bool>,
    peer_id: Arc<str>,
    incarnation: u64,
    /// The sequence number of the current connection.
    connection_number: Arc<AtomicU64>,
    delivery_mode: DeliveryMode,
}

impl PeerChannel {
    pub(super) fn start(
        peers: Peers<PeerMessage, bool>,
        peer_id: Arc<str>,
        incarnation: u64,
        delivery_mode: DeliveryMode,
    ) -> PeerChannel {
        let channel = PeerChannel { peers, peer_id, incarnation, connection_number: Arc::default(), delivery_mode };
        spawn(channel.clone().run_heartbeats());
        channel
    }

    /// Sends heartbeats to detect a connection that failed silently. After a failure, the link reconnects and the
    /// connection number increases.
    async fn run_heartbeats(self) {
        loop {
            if self
                .peers
                .request(&self.peer_id, PeerMessage::Beat, PEER_TIMEOUT * self.peers.timeout_scale())
                .await
                .is_err()
            {
                self.connection_number.fetch_add(1, Ordering::Relaxed);
            }
            tokio::time::sleep(SEND_INTERVAL).await;
        }
    }

    /// Sends a message in a background task.
    pub(super) fn send(&self, text: String) {
        let channel = self.clone();
        match self.delivery_mode {
            DeliveryMode::SendOnce => spawn(channel.send_once(text)),
            // Deliberate bug in `mailbox-resend`.
            DeliveryMode::RetryUntilAcknowledged => spawn(channel.send_until_acknowledged(text)),
        }
    }

    /// Sends a message without retrying. Order is preserved, because tasks start in spawn order and the link serves
    /// waiting senders in FIFO order.
    async fn send_once(self, text: String) {
        self.peers
            .send_one_way(&self.peer_id, self.build_message(text), PEER_TIMEOUT * self.peers.timeout_scale())
            .await;
    }

    async fn send_until_acknowledged(self, text: String) {
        while self
            .peers
            .request(&self.peer_id, self.build_message(text.clone()), PEER_TIMEOUT * self.peers.timeout_scale())
            .await
            .is_err()
        {
            tokio::time::sleep(SEND_INTERVAL).await;
        }
    }

    fn build_message(&self, text: String) -> PeerMessage {
        let connection_id =
            ConnectionId { incarnation: self.incarnation, number: self.connection_number.load(Ordering::Relaxed) };
        PeerMessage::Mail { link: connection_id, letter: text }
    }
}
