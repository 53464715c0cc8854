//! `mailbox`: messages between nodes with what a plain link promises, and no more.
//!
//! Messages of one node to another arrive in the order in which they were sent. They may not arrive at all, or twice,
//! and
//! nothing is promised of messages of different pairs. Sources: the guarantees of signals between two Erlang processes
//! (Erlang reference manual, processes, "delivery of signals"); FIFO channels, Lamport 1978; PRAM, Lipton and Sandberg
//! 1988.
//!
//! | part | what it is |
//! |---|---|
//! | `channel` | the way from this node to one other |
//! | `inbox` | what has arrived |
//! | [`api`], [`client`] | the HTTP interface, and the client for it |

#[doc(hidden)]
pub mod api;
mod channel;
mod inbox;

#[doc(hidden)]
pub use netsplit_runtime::clients::mailbox as client;

use std::collections::BTreeMap;
use std::sync::Arc;

use futures::future::try_join;
use serde::{Deserialize, Serialize};

use crate::net::http;
use crate::net::peers::{self, Peers};
use crate::node::{Node, NodeFuture};
use crate::system::description::{Failure, SystemDescription};
use crate::system::{Claim, Level, Offer, System, minimum_without};
use channel::{Delivery, PeerChannel};
use inbox::Inbox;
pub use netsplit_runtime::clients::mailbox::Letter;

/// Everything but messages that are overtaken.
const ORDER_PRESERVING_FAULTS: &[&str] = &minimum_without("reordering");

/// The system: what a node sends to another arrives in order, if it arrives.
pub const MAILBOX: System = System {
    name: "mailbox",
    about: "node-to-node messaging with FIFO order per pair of nodes; messages may be lost or duplicated",
    gives_up: "reliable delivery: messages sent while a link is down are lost, and the network can reorder messages",
    source: "Erlang reference manual, delivery of signals; Lipton & Sandberg 1988, PRAM",
    offers: &[Offer::Mail],
    redis: None,
    leads: false,
    claims: &[Claim { level: Level::Fifo, under: ORDER_PRESERVING_FAULTS, weakened: false }],
    story: SystemDescription {
        mechanism: "A node sends each message once over its connection to the receiver, and reconnects if the \
                    connection breaks. After a reconnect, the receiver discards late messages from the old \
                    connection.",
        failures: &[Failure {
            anomalies: &["reordered"],
            steps: &[
                "A node sends two messages in a row.",
                "[if reordering] The second message overtakes the first in the network.",
                "The receiver delivers the messages in the order of arrival.",
            ],
            remedy: "Add sequence numbers, and make the receiver deliver messages in sequence.",
            variant: None,
            cost: "A lost message must be retransmitted, and it blocks all later messages until it arrives.",
        }],
    },
    start: |node| start(node, Delivery::Once),
};

/// Weakened: what was not acknowledged is sent again, and the next does not wait for it.
pub const MAILBOX_RESEND: System = System {
    name: "mailbox-resend",
    about: "`mailbox`, but each message is retried until acknowledged, and later messages do not wait for it",
    gives_up: "FIFO order: a retried message can arrive after later messages, or arrive twice",
    claims: &[Claim { level: Level::Fifo, under: ORDER_PRESERVING_FAULTS, weakened: true }],
    story: SystemDescription {
        mechanism: "A node sends each message independently and retries until the receiver acknowledges it.",
        failures: &[Failure {
            anomalies: &["reordered"],
            steps: &[
                "A node sends a message, which does not reach the receiver.",
                "The node sends a second message, which arrives.",
                "The node retries the first message, which now arrives after the second.",
            ],
            remedy: "Send each message only once, and discard late messages from an old connection.",
            variant: Some("mailbox"),
            cost: "Messages sent while a link is down are lost. To guarantee both order and delivery, each message \
                   must wait for the previous message.",
        }],
    },
    start: |node| start(node, Delivery::Resent),
    ..MAILBOX
};

/// What nodes say to one another.
#[derive(Clone, Debug, Serialize, Deserialize)]
enum PeerMessage {
    /// Are you there?
    Beat,
    /// A message, and over which of the sender's connections it comes, all its incarnations together.
    Mail { link: ConnectionId, letter: String },
}

/// A connection of a sender: in which incarnation, and which one in that. A later one is greater.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct ConnectionId {
    #[serde(rename = "life")]
    incarnation: u64,
    number: u64,
}

/// A node; clones are the same.
#[derive(Clone, Debug)]
struct Mailbox {
    node_id: Arc<str>,
    channels: Arc<BTreeMap<Arc<str>, PeerChannel>>,
    inbox: Inbox,
}

fn start(node: Node, delivery: Delivery) -> NodeFuture {
    Box::pin(async move {
        let incarnation = node.begin_incarnation("lives").await?;
        let peers: Peers<PeerMessage, bool> = Peers::new(&node);
        let start_channel =
            |peer: &Arc<str>| (peer.clone(), PeerChannel::start(peers.clone(), peer.clone(), incarnation, delivery));
        let mailbox = Mailbox {
            node_id: node.id.clone(),
            channels: Arc::new(node.peers.iter().map(start_channel).collect()),
            inbox: Inbox::default(),
        };
        let inbox = mailbox.inbox.clone();
        let handler = move |from: Arc<str>, message: PeerMessage| {
            if let PeerMessage::Mail { link, letter } = message {
                inbox.deliver(from, link, letter);
            }
            async { true }
        };
        try_join(peers::serve(&node, handler), http::serve(&node.net, api::router(mailbox))).await.map(|_| ())
    })
}
