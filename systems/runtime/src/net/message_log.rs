//! The log of the network: every connection attempt, send and delivery, for message counts, space-time diagrams and
//! the proof that two runs were the same.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::contents::MessageContents;

#[doc(hidden)]
pub use crate::compat::message_log_aliases::*;

/// What happened on a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum MessageEvent {
    /// `from` tries to open a connection to `to`.
    Connect,
    /// `from` handed bytes to the network.
    Send,
    /// `to` took bytes from the network.
    Deliver,
    /// The network lost a message of `from` to `to`.
    Lose,
}

impl MessageEvent {
    /// Whether it hands something to the network that may arrive.
    pub fn is_departure(self) -> bool {
        matches!(self, MessageEvent::Connect | MessageEvent::Send)
    }
}

/// One entry of the record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Message {
    /// Simulated time, nanoseconds since the start of the run.
    pub time_ns: u64,
    /// The sender, as a position in [`MessageLog::hosts`].
    pub from: u16,
    /// The receiver, likewise.
    pub to: u16,
    /// The connecting side's port, which names the connection (0 while it is being opened).
    pub port: u16,
    /// Whether the sender is the one who opened the connection: two hosts may each open one from the same port.
    pub dialled: bool,
    /// What happened.
    pub what: MessageEvent,
    /// Payload bytes (0 for [`MessageEvent::Connect`]).
    pub size_bytes: u32,
}

/// A connection, as its sender names it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Connection {
    /// See [`Message::port`].
    pub(crate) port: u16,
    /// See [`Message::dialled`].
    pub(crate) is_initiator: bool,
}

/// All that crossed the network of a run, in the order in which it happened.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MessageLog {
    /// The names of the hosts.
    pub hosts: Vec<Arc<str>>,
    /// The entries.
    pub messages: Vec<Message>,
}

/// Writes the [`MessageLog`], and beside it what the messages say; clones write the same.
#[derive(Clone, Debug, Default)]
pub struct Recorder(Arc<Mutex<(MessageLog, MessageContents)>>);

impl Recorder {
    /// Notes one entry, at the present simulated time.
    pub(crate) fn record(
        &self,
        from: &Arc<str>,
        to: &Arc<str>,
        connection: Connection,
        event: MessageEvent,
        bytes: &[u8],
    ) {
        self.record_at(now(), from, to, connection, event, bytes);
    }

    /// The same for what happens between two steps of the simulation, at a time that is not before that of the last entry.
    pub(crate) fn record_at(
        &self,
        time: Duration,
        from: &Arc<str>,
        to: &Arc<str>,
        connection: Connection,
        event: MessageEvent,
        bytes: &[u8],
    ) {
        let time_ns = u64::try_from(time.as_nanos()).unwrap_or(u64::MAX);
        let mut guard = self.0.lock().expect("the mutex is not poisoned");
        let (log, contents) = &mut *guard;
        let (from, to) = (log.intern_host(from), log.intern_host(to));
        let size_bytes = u32::try_from(bytes.len()).unwrap_or(u32::MAX);
        let Connection { port, is_initiator } = connection;
        log.messages.push(Message { time_ns, from, to, port, dialled: is_initiator, what: event, size_bytes });
        if matches!(event, MessageEvent::Send | MessageEvent::Lose) {
            contents.store_prefix(bytes);
        }
    }

    /// Keeps all bytes of the last entry, and not only their beginning.
    pub(crate) fn store_full_payload(&self, bytes: &[u8]) {
        let (log, contents) = &mut *self.0.lock().expect("the mutex is not poisoned");
        contents.store_full_payload(log.messages.len() - 1, bytes);
    }

    /// Takes the log out; what follows goes into a new one.
    pub fn take(&self) -> MessageLog {
        self.take_with_contents().0
    }

    /// The same, with what the messages say.
    pub fn take_with_contents(&self) -> (MessageLog, MessageContents) {
        std::mem::take(&mut self.0.lock().expect("the mutex is not poisoned"))
    }

    /// How many entries there are.
    pub fn len(&self) -> usize {
        self.0.lock().expect("the mutex is not poisoned").0.messages.len()
    }

    /// Whether nothing was noted.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
}

impl MessageLog {
    fn intern_host(&mut self, name: &Arc<str>) -> u16 {
        let index = self.hosts.iter().position(|host| host == name).unwrap_or_else(|| {
            self.hosts.push(name.clone());
            self.hosts.len() - 1
        });
        u16::try_from(index).expect("a cluster has fewer than 65,536 hosts")
    }
}

/// Simulated time since the start of the run; zero outside a simulation.
pub fn now() -> Duration {
    turmoil::sim_elapsed().unwrap_or_default()
}
