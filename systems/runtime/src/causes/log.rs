//! The recorded parents of a run. They affect neither the verdict nor the digest.

use std::collections::BTreeMap;
use std::num::NonZeroU32;
use std::ops::Range;
use std::sync::{Arc, MutexGuard};
use std::time::Duration;

use super::Parents;
use super::stream::HalfOpenConnections;
use crate::sync::Mutex;

/// The limit on the messages and on the items of batches in a run. Later ones have unknown parents.
const MAX_RECORDS: usize = 1_000_000;

/// Identifies a message within its run. IDs ascend in the order in which the messages reach the network.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct MessageId(NonZeroU32);

impl MessageId {
    fn from_position(position: usize) -> MessageId {
        let position = u32::try_from(position).expect("the messages are limited");
        MessageId(NonZeroU32::MIN.saturating_add(position))
    }

    /// Returns the position in [`CauseLog::messages`].
    pub fn position(self) -> usize {
        self.0.get() as usize - 1
    }
}

/// A frame between peers, or the bytes of one write on any other connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct SentMessage {
    /// The work that the sender was doing.
    pub parents: Parents,
    /// The entry of the message log in which the message ends. Several frames can share one entry.
    pub log_index: usize,
    /// The time at which the node sent the message, if a fault then held it back. The message log has only its release.
    pub held_since: Option<Duration>,
    /// Whether the network made this message as a copy of an earlier one.
    pub is_duplicate: bool,
}

/// A request between peers that found no connection, and therefore is not in the message log.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct UnsentRequest {
    /// The time at which the node tried to send it.
    pub at: Duration,
    /// The sender.
    pub from: Arc<str>,
    /// The receiver.
    pub to: Arc<str>,
    /// The start of the request, as JSON.
    pub prefix: String,
    /// The work that the sender was doing.
    pub parents: Parents,
}

/// A SYN, a SYN-ACK or a segment with a payload, that packet loss or corruption destroyed. TCP retransmits it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct LostSegment {
    /// The time at which it was sent.
    pub at: Duration,
    /// The sender.
    pub from: String,
    /// The receiver.
    pub to: String,
    /// The connection as in the message log: the initiator's port or 0 for a handshake, and whether the initiator is the sender.
    pub connection: (u16, bool),
}

/// The periods in which a partition blocked each link, keyed by sender and receiver.
pub type Blockages = BTreeMap<(String, String), Vec<Range<Duration>>>;

/// The parents of everything that the simulated hosts of a run did.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct CauseLog {
    /// The messages on connections. Datagrams and the packets of real programs are not included.
    pub messages: Vec<SentMessage>,
    /// The requests that never reached the network.
    pub unsent_requests: Vec<UnsentRequest>,
    /// The parents of each reported state, in the same order.
    pub states: Vec<Parents>,
    /// The parents of each reported protocol step, in the same order.
    pub steps: Vec<Parents>,
    /// When the nemesis really blocked the links, which a schedule does not show for a flapping link.
    pub blockages: Blockages,
    /// The lost segments, ordered by time.
    pub lost_segments: Vec<LostSegment>,
    /// Whether every request between the nodes asks for the changes of a peer.
    pub has_only_gossip: bool,
}

impl CauseLog {
    /// Returns each message with its ID.
    pub fn messages_with_ids(&self) -> impl Iterator<Item = (MessageId, &SentMessage)> {
        self.messages.iter().enumerate().map(|(position, message)| (MessageId::from_position(position), message))
    }
}

/// Records the messages of a run. Clones write to the same log.
#[derive(Clone, Debug, Default)]
pub struct CauseRecorder(Arc<Mutex<State>>);

#[derive(Debug, Default)]
pub(super) struct State {
    messages: Vec<SentMessage>,
    unsent_requests: Vec<UnsentRequest>,
    withheld_message: Option<MessageId>,
    is_stopped: bool,
    pub(super) half_open_connections: HalfOpenConnections,
    /// The operation of each item, keyed by the hash of its name and by its number.
    pub(super) item_operations: BTreeMap<(u64, u64), u64>,
}

impl State {
    /// Returns whether a list with `length` records may grow.
    pub(super) fn has_room(&self, length: usize) -> bool {
        !self.is_stopped && length < MAX_RECORDS
    }

    pub(super) fn add(&mut self, message: SentMessage) -> Option<MessageId> {
        if !self.has_room(self.messages.len()) {
            return None;
        }

        self.messages.push(message);
        Some(MessageId::from_position(self.messages.len() - 1))
    }

    /// Returns whether one of the next `count` messages is withheld.
    pub(super) fn withholds_any(&self, count: usize) -> bool {
        self.withheld_message.is_some_and(|id| id.position() < self.messages.len() + count)
    }

    /// Ends the experiment, so that it affects only one connection.
    pub(super) fn finish_withholding(&mut self) {
        self.withheld_message = None;
    }
}

impl CauseRecorder {
    pub(super) fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock()
    }

    /// Stalls the connection of `message` just before that message. This tests whether the message was really a cause.
    pub fn withhold(&self, message: MessageId) {
        self.lock().withheld_message = Some(message);
    }

    pub(crate) fn record_unsent(&self, request: UnsentRequest) {
        let mut state = self.lock();
        if state.has_room(state.unsent_requests.len()) {
            state.unsent_requests.push(request);
        }
    }

    pub(crate) fn stop(&self) {
        self.lock().is_stopped = true;
    }

    /// Removes and returns the requests that found no connection.
    pub fn take_unsent_requests(&self) -> Vec<UnsentRequest> {
        std::mem::take(&mut self.lock().unsent_requests)
    }

    /// Removes and returns the recorded messages.
    pub fn take_messages(&self) -> Vec<SentMessage> {
        std::mem::take(&mut self.lock().messages)
    }
}
