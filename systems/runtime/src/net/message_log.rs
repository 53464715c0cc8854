//! The log of every connection attempt, send and delivery. It is used for message counts and space-time diagrams, and
//! to verify that two runs were identical.

use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::contents::MessageContents;
use crate::causes::CauseRecorder;
use crate::sync::Mutex;

/// The kind of an entry in the message log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum MessageEvent {
    /// `from` tries to open a connection to `to`.
    Connect,
    /// `from` handed bytes to the network.
    Send,
    /// `to` took bytes from the network.
    Deliver,
    /// The network lost a message from `from` to `to`.
    Lose,
}

impl MessageEvent {
    /// Returns `true` if the event puts something on the network that may later arrive.
    pub fn is_departure(self) -> bool {
        matches!(self, MessageEvent::Connect | MessageEvent::Send)
    }
}

/// An entry in the message log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Message {
    /// The simulated time in nanoseconds since the start of the run.
    pub time_ns: u64,
    /// The sender, as an index into [`MessageLog::hosts`].
    pub from: u16,
    /// The receiver, as an index into [`MessageLog::hosts`].
    pub to: u16,
    /// The port of the host that opened the connection, which identifies the connection. It is 0 for a connection
    /// attempt.
    pub port: u16,
    /// Whether the sender opened the connection. This is needed because two hosts can connect to each other from the
    /// same port number.
    pub dialled: bool,
    /// The kind of event.
    pub what: MessageEvent,
    /// The payload size, which is 0 for [`MessageEvent::Connect`].
    pub size_bytes: u32,
}

/// Identifies a connection from the sender's point of view.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Connection {
    /// See [`Message::port`].
    pub(crate) port: u16,
    /// See [`Message::dialled`].
    pub(crate) is_initiator: bool,
}

/// All network events of a run, in chronological order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MessageLog {
    /// The names of the hosts.
    pub hosts: Vec<Arc<str>>,
    /// The log entries.
    pub messages: Vec<Message>,
}

/// Records the [`MessageLog`] and the message payloads. Clones write to the same log.
#[derive(Clone, Debug, Default)]
pub struct Recorder {
    recorded: Arc<Mutex<(MessageLog, MessageContents)>>,
    /// Records the parents of the messages.
    pub causes: CauseRecorder,
}

impl Recorder {
    /// Records an event, and returns its index in the log. `time` must not be earlier than the time of the last entry.
    pub(crate) fn record_at(
        &self,
        time: Duration,
        from: &Arc<str>,
        to: &Arc<str>,
        connection: Connection,
        event: MessageEvent,
        bytes: &[u8],
    ) -> usize {
        let time_ns = u64::try_from(time.as_nanos()).unwrap_or(u64::MAX);
        let mut guard = self.recorded.lock();
        let (log, contents) = &mut *guard;
        let (from, to) = (log.intern_host(from), log.intern_host(to));
        let size_bytes = u32::try_from(bytes.len()).unwrap_or(u32::MAX);
        let Connection { port, is_initiator } = connection;
        log.messages.push(Message { time_ns, from, to, port, dialled: is_initiator, what: event, size_bytes });
        if matches!(event, MessageEvent::Send | MessageEvent::Lose) {
            contents.store_prefix(bytes);
        }
        log.messages.len() - 1
    }

    /// Stops recording the payloads and the parents of messages.
    pub fn keep_only_outline(&self) {
        self.recorded.lock().1.keep_only_hashes();
        self.causes.stop();
    }

    /// Forgets the payload of the last entry, apart from its hash.
    pub(crate) fn omit_last_payload(&self) {
        let (log, contents) = &mut *self.recorded.lock();
        contents.omit_last_prefix(log.messages.len() - 1);
    }

    /// Stores the full payload of the last entry, rather than only its prefix.
    pub(crate) fn store_full_payload(&self, bytes: &[u8]) {
        let (log, contents) = &mut *self.recorded.lock();
        contents.store_full_payload(log.messages.len() - 1, bytes);
    }

    /// Returns the log and the message payloads, and replaces them with empty ones.
    pub fn take_with_contents(&self) -> (MessageLog, MessageContents) {
        std::mem::take(&mut self.recorded.lock())
    }

    /// Returns the number of log entries.
    pub fn len(&self) -> usize {
        self.recorded.lock().0.messages.len()
    }

    /// Returns `true` if the log has no entries.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
}

impl Message {
    /// Returns the simulated time of the event.
    pub fn time(&self) -> Duration {
        Duration::from_nanos(self.time_ns)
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

/// Returns the simulated time since the start of the run, or zero outside a simulation.
pub fn now() -> Duration {
    turmoil::sim_elapsed().unwrap_or_default()
}
