//! The way from this node to one other: a link, and which of its connections is the present one.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use super::{ConnectionId, PeerMessage};
use crate::net::peers::Peers;
use crate::node::spawn;

/// How long the other has to answer a beat, and a link to open.
const PEER_TIMEOUT: Duration = Duration::from_millis(300);

/// Between two beats, and between two times that a message is sent.
const INTERVAL: Duration = Duration::from_millis(100);

/// How a message is delivered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Delivery {
    /// It is sent once, behind those before it.
    Once,
    /// It is sent until it is acknowledged, whatever becomes of the others.
    Resent,
}

/// The way; clones are the same.
#[derive(Clone, Debug)]
pub(super) struct PeerChannel {
    peers: Peers<PeerMessage, bool>,
    to: Arc<str>,
    incarnation: u64,
    /// The number of the present connection.
    connection_number: Arc<AtomicU64>,
    delivery: Delivery,
}

impl PeerChannel {
    pub(super) fn start(
        peers: Peers<PeerMessage, bool>,
        to: Arc<str>,
        incarnation: u64,
        delivery: Delivery,
    ) -> PeerChannel {
        let channel = PeerChannel { peers, to, incarnation, connection_number: Arc::default(), delivery };
        spawn(channel.clone().run_heartbeats());
        channel
    }

    /// Beats, so that a connection that died in silence is given up: the link opens another, which gets another number.
    async fn run_heartbeats(self) {
        loop {
            if self.peers.request(&self.to, PeerMessage::Beat, PEER_TIMEOUT).await.is_err() {
                self.connection_number.fetch_add(1, Ordering::Relaxed);
            }
            tokio::time::sleep(INTERVAL).await;
        }
    }

    /// Hands a message to the link.
    pub(super) fn send(&self, text: String) {
        let channel = self.clone();
        match self.delivery {
            Delivery::Once => spawn(channel.send_once(text)),
            // Deliberate bug in `mailbox-resend`.
            Delivery::Resent => spawn(channel.send_until_acknowledged(text)),
        }
    }

    /// Tasks begin in the order in which they are spawned, and the link keeps the order of those who wait for it.
    async fn send_once(self, text: String) {
        self.peers.send_one_way(&self.to, self.build_message(text), PEER_TIMEOUT).await;
    }

    async fn send_until_acknowledged(self, text: String) {
        while self.peers.request(&self.to, self.build_message(text.clone()), PEER_TIMEOUT).await.is_err() {
            tokio::time::sleep(INTERVAL).await;
        }
    }

    fn build_message(&self, text: String) -> PeerMessage {
        let link =
            ConnectionId { incarnation: self.incarnation, number: self.connection_number.load(Ordering::Relaxed) };
        PeerMessage::Mail { link, letter: text }
    }
}
