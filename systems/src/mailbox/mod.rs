//! `mailbox`: messaging between nodes that guarantees only FIFO order.
//!
//! Messages from one node to another arrive in the order in which they were sent. A message may be lost or duplicated,
//! and there is no ordering between different pairs of nodes. Sources: the guarantees for signals between two Erlang
//! processes (Erlang reference manual, processes, "delivery of signals"); FIFO channels, Lamport 1978; PRAM, Lipton and
//! Sandberg 1988.
//!
//! | Module | Purpose |
//! |---|---|
//! | `channel` | The outgoing channel to one peer |
//! | `inbox` | The received messages |
//! | [`api`], [`client`](netsplit_runtime::clients::mailbox) | The HTTP API and its client |

pub mod api;
mod channel;
mod inbox;

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::net::peers::Peers;
use crate::node::{Node, NodeFuture};
use crate::servers::serve;
use crate::system::bugs::{Flaw, Trigger, source_file};
use crate::system::description::{FailureMode, SystemDescription};
use crate::system::{Level, Offer, System, baseline_faults_without, claims, fixed_in};
use channel::{DeliveryMode, PeerChannel};
use inbox::Inbox;
pub use netsplit_runtime::clients::mailbox::ReceivedMessage;

/// The faults under which FIFO order is guaranteed: the minimum set, except for message reordering.
const ORDER_PRESERVING_FAULTS: &[&str] = &baseline_faults_without("reordering");

/// The correct implementation. Messages from one node to another arrive in order, if they arrive at all.
pub const MAILBOX: System = System {
    name: "mailbox",
    about: "node-to-node messaging with FIFO order per pair of nodes; messages may be lost or duplicated",
    gives_up: "reliable delivery: messages sent while a link is down are lost, and the network can reorder messages",
    source: "Erlang reference manual, delivery of signals; Lipton & Sandberg 1988, PRAM",
    offers: &[Offer::Mail],
    redis: None,
    leads: false,
    claims: &[claims::holds(Level::Fifo, ORDER_PRESERVING_FAULTS)],
    story: SystemDescription {
        mechanism: "A node sends each message once over its connection to the receiver, and reconnects if the \
                    connection breaks. After a reconnect, the receiver discards late messages from the old \
                    connection.",
        failures: &[FailureMode {
            anomalies: &["reordered"],
            remedy: "Add sequence numbers, and make the receiver deliver messages in sequence.",
            variant: None,
            cost: "A lost message must be retransmitted, and it blocks all later messages until it arrives.",
        }],
    },
    start: |node| start(node, DeliveryMode::SendOnce),
};

/// A buggy variant that retries unacknowledged messages without holding back later messages.
pub const MAILBOX_RESEND: System = System {
    name: "mailbox-resend",
    about: "`mailbox`, but each message is retried until acknowledged, and later messages do not wait for it",
    gives_up: "FIFO order: a retried message can arrive after later messages, or arrive twice",
    claims: &[claims::weakened(Level::Fifo, ORDER_PRESERVING_FAULTS)],
    story: SystemDescription {
        mechanism: "A node sends each message independently and retries until the receiver acknowledges it.",
        failures: &[fixed_in(
            "mailbox",
            &["reordered"],
            "Send each message only once, and discard late messages from an old connection.",
            "Messages sent while a link is down are lost. To guarantee both order and delivery, each message \
             must wait for the previous message.",
        )],
    },
    start: |node| start(node, DeliveryMode::RetryUntilAcknowledged),
    ..MAILBOX
};

pub(crate) const MAILBOX_RESEND_FLAW: Flaw = Flaw::bug(
    &MAILBOX_RESEND,
    "mailbox",
    "each message is retried on its own, and later messages do not wait for it",
    source_file!("mailbox/channel.rs"),
    &[Trigger::new("mail", "loss", &["reordered"])],
);

/// A message from one node to another.
#[derive(Clone, Debug, Serialize, Deserialize)]
enum PeerMessage {
    /// A heartbeat.
    Beat,
    /// A mailbox message, tagged with the sender's current connection. Connection IDs are ordered across all of the
    /// sender's incarnations.
    Mail { link: ConnectionId, letter: String },
}

/// Identifies a connection by the sender's incarnation and a sequence number within that incarnation. A later
/// connection compares as greater.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct ConnectionId {
    #[serde(rename = "life")]
    incarnation: u64,
    /// The sequence number of the connection within the incarnation.
    number: u64,
}

/// A handle to one node's mailbox. Clones share the same state.
#[derive(Clone, Debug)]
struct Mailbox {
    node_id: Arc<str>,
    channels: Arc<BTreeMap<Arc<str>, PeerChannel>>,
    inbox: Inbox,
}

fn start(node: Node, delivery_mode: DeliveryMode) -> NodeFuture {
    Box::pin(async move {
        let incarnation = node.begin_incarnation("lives").await?;
        let peers: Peers<PeerMessage, bool> = Peers::new(&node);
        let start_channel = |peer: &Arc<str>| {
            (peer.clone(), PeerChannel::start(peers.clone(), peer.clone(), incarnation, delivery_mode))
        };
        let mailbox = Mailbox {
            node_id: node.id.clone(),
            channels: Arc::new(node.peers.iter().map(start_channel).collect()),
            inbox: Inbox::new(node.state_log()),
        };
        let inbox = mailbox.inbox.clone();
        let handler = async move |from, message| {
            if let PeerMessage::Mail { link, letter } = message {
                inbox.deliver(from, link, letter);
            }
            true
        };
        serve(&node, api::router(mailbox), handler).await
    })
}
