//! A node's inbox, which stores received messages in arrival order. The inbox is not persisted.

use std::collections::BTreeMap;
use std::sync::{Arc, MutexGuard};

use super::{ConnectionId, ReceivedMessage};
use crate::node::monitor::states::StateLog;
use crate::sync::Mutex;

/// A node's inbox. Clones share the same messages.
#[derive(Clone, Debug, Default)]
pub(super) struct Inbox(Arc<Mutex<InboxState>>);

#[derive(Debug, Default)]
struct InboxState {
    messages: Vec<ReceivedMessage>,
    /// The newest connection seen from each sender.
    latest_connections: BTreeMap<Arc<str>, ConnectionId>,
    state_log: StateLog,
}

impl Inbox {
    /// Creates an empty inbox that reports its latest message to `state_log`.
    pub(super) fn new(state_log: StateLog) -> Inbox {
        Inbox(Arc::new(Mutex::new(InboxState { state_log, ..InboxState::default() })))
    }

    /// Stores a message, unless a message has already arrived on a newer connection from the same sender. Storing it in
    /// that case would violate FIFO order.
    pub(super) fn deliver(&self, from: Arc<str>, connection: ConnectionId, text: String) {
        let mut state = self.lock_state();
        let latest_connection = state.latest_connections.entry(from.clone()).or_default();
        if connection < *latest_connection {
            return tracing::debug!("drops {text:?} from {from} because it arrived on an outdated connection");
        }
        *latest_connection = connection;
        state.state_log.record_value("inbox", Some(format!("{text:?} at position {}", state.messages.len() + 1)));
        state.messages.push(ReceivedMessage { from, text });
    }

    /// Returns all received messages in arrival order.
    pub(super) fn messages(&self) -> Vec<ReceivedMessage> {
        self.lock_state().messages.clone()
    }

    fn lock_state(&self) -> MutexGuard<'_, InboxState> {
        self.0.lock()
    }
}

#[cfg(test)]
mod tests {
    use super::{ConnectionId, Inbox};

    #[test]
    fn drops_messages_from_old_connections_but_keeps_duplicates() {
        let inbox = Inbox::default();
        for (incarnation, number, text) in
            [(1, 1, "a"), (1, 2, "b"), (1, 1, "late"), (1, 2, "b"), (2, 0, "c"), (1, 9, "late")]
        {
            inbox.deliver("n1".into(), ConnectionId { incarnation, number }, text.to_owned());
        }
        let texts: Vec<String> = inbox.messages().into_iter().map(|message| message.text).collect();
        assert_eq!(texts, ["a", "b", "b", "c"]);
    }
}
