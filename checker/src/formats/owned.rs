//! Events that own their contents. The readers edit and reorder them before they become a [`History`].

use std::sync::Arc;
use std::time::Duration;

use crate::{History, Kind, Value};

/// An owned [`crate::Actor`].
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Actor {
    Process(u64),
    Other(Arc<str>),
}

/// An owned [`crate::Event`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Event {
    pub(crate) index: u64,
    pub(crate) time: Duration,
    pub(crate) process: Actor,
    pub(crate) node: Option<Arc<str>>,
    pub(crate) kind: Kind,
    pub(crate) f: Arc<str>,
    pub(crate) key: Value,
    pub(crate) value: Value,
    pub(crate) error: Option<Arc<str>>,
}

impl Event {
    pub(super) fn client_process(&self) -> Option<u64> {
        self.view().client_process()
    }

    pub(super) fn is_client(&self) -> bool {
        self.view().is_client()
    }

    pub(crate) fn view(&self) -> crate::Event<'_> {
        crate::Event {
            index: self.index,
            time: self.time,
            process: match &self.process {
                Actor::Process(process) => crate::Actor::Process(*process),
                Actor::Other(name) => crate::Actor::Other(name),
            },
            node: self.node.as_deref(),
            kind: self.kind,
            f: &self.f,
            key: &self.key,
            value: &self.value,
            error: self.error.as_deref(),
        }
    }
}

impl From<crate::Event<'_>> for Event {
    fn from(event: crate::Event<'_>) -> Event {
        Event {
            index: event.index,
            time: event.time,
            process: match event.process {
                crate::Actor::Process(process) => Actor::Process(process),
                crate::Actor::Other(name) => Actor::Other(name.into()),
            },
            node: event.node.map(Arc::from),
            kind: event.kind,
            f: event.f.into(),
            key: event.key.clone(),
            value: event.value.clone(),
            error: event.error.map(Arc::from),
        }
    }
}

pub(super) fn to_history(events: &[Event]) -> History {
    events.iter().map(Event::view).collect()
}
