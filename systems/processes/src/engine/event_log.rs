//! The events that the engine has not reported yet, and the digest of the reported events.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::time::Duration;

use crate::{Event, NodeId};

/// Collects the events that [`Engine::run`](super::Engine::run) returns.
#[derive(Debug, Default)]
pub(crate) struct EventLog {
    // The unreported events, in the order in which they happened.
    pending_events: Vec<Event>,
    // Covers each nonempty batch that `take` has returned, with its time. A step without events changes nothing, so
    // the digest does not depend on how often the caller steps an idle engine.
    digest: DefaultHasher,
}

impl EventLog {
    /// Appends an event to the next batch.
    pub(crate) fn push(&mut self, event: Event) {
        self.pending_events.push(event);
    }

    /// Discards the unreported [`Event::Exited`] events of a node.
    pub(crate) fn discard_exits(&mut self, node: NodeId) {
        self.pending_events
            .retain(|event| !matches!(event, Event::Exited { node: exited_node, .. } if *exited_node == node));
    }

    /// Returns the unreported events, and adds them to the digest with the time `now`.
    pub(crate) fn take(&mut self, now: Duration) -> Vec<Event> {
        let events = std::mem::take(&mut self.pending_events);
        if !events.is_empty() {
            (now, &events).hash(&mut self.digest);
        }
        events
    }

    /// Returns the digest of all reported events.
    pub(crate) fn digest(&self) -> u64 {
        self.digest.finish()
    }
}
