//! What has arrived at a node, in the order of its arrival. It is in memory only.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};

use super::{ConnectionId, Letter};

/// The mailbox; clones are the same.
#[derive(Clone, Debug, Default)]
pub(super) struct Inbox(Arc<Mutex<InboxState>>);

#[derive(Debug, Default)]
struct InboxState {
    messages: Vec<Letter>,
    /// The latest connection of each sender.
    latest_connections: BTreeMap<Arc<str>, ConnectionId>,
}

impl Inbox {
    /// Takes a message, unless its sender has opened another connection since: what was sent there may be here already.
    pub(super) fn deliver(&self, from: Arc<str>, connection: ConnectionId, text: String) {
        let mut state = self.lock_state();
        let latest = state.latest_connections.entry(from.clone()).or_default();
        if connection < *latest {
            return tracing::debug!("drops {text:?} from {from} because it arrived on an outdated connection");
        }
        *latest = connection;
        state.messages.push(Letter { from, text });
    }

    /// All messages.
    pub(super) fn messages(&self) -> Vec<Letter> {
        self.lock_state().messages.clone()
    }

    fn lock_state(&self) -> MutexGuard<'_, InboxState> {
        self.0.lock().expect("the mutex is not poisoned")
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
        let texts: Vec<String> = inbox.messages().into_iter().map(|letter| letter.text).collect();
        assert_eq!(texts, ["a", "b", "b", "c"]);
    }
}
