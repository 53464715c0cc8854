//! Carries parents from one end of a connection to the other. A connection preserves the order of its bytes, so counting
//! them is enough to know which message a reader has.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use super::{CauseRecorder, Focus, Parents, SentMessage};
use crate::net::message_log::Connection;
use crate::sync::Mutex;

/// A message that is about to be written.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Outgoing {
    pub(crate) size_bytes: usize,
    pub(crate) parents: Parents,
    /// See [`SentMessage::held_since`].
    pub(crate) held_since: Option<Duration>,
    /// See [`SentMessage::is_duplicate`].
    pub(crate) is_duplicate: bool,
}

impl Outgoing {
    pub(crate) fn new(size_bytes: usize, parents: Parents) -> Outgoing {
        Outgoing { size_bytes, parents, held_since: None, is_duplicate: false }
    }

    fn logged_at(self, log_index: usize) -> SentMessage {
        SentMessage { parents: self.parents, log_index, held_since: self.held_since, is_duplicate: self.is_duplicate }
    }
}

/// One direction of a connection.
#[derive(Debug, Default)]
pub(super) struct Pipe {
    /// The parents of all writes, if a driver task writes on behalf of other tasks.
    sender: Option<Parents>,
    /// The frames that the next writes consist of, each with its unwritten size.
    announced: VecDeque<Outgoing>,
    /// The number of unread bytes of each message, and the parents of the task that reads them.
    unread: VecDeque<(usize, Parents)>,
    last_read: Parents,
    is_stalled: bool,
}

/// The pipe from the initiator of a connection, and the pipe to it.
type Pipes = Arc<Mutex<[Pipe; 2]>>;

/// The connections of which only one end exists so far, keyed by initiator, port and acceptor. The flag tells whether the
/// existing end is the initiator.
pub(super) type HalfOpenConnections = BTreeMap<(Arc<str>, u16, Arc<str>), (bool, Pipes)>;

/// One end of a connection. Clones refer to the same end. On a real network, all parents are unknown.
#[derive(Clone, Debug, Default)]
pub struct StreamCauses(Option<End>);

#[derive(Clone, Debug)]
struct End {
    recorder: CauseRecorder,
    pipes: Pipes,
    is_initiator: bool,
}

impl End {
    fn with_outgoing<T>(&self, change: impl FnOnce(&mut Pipe) -> T) -> T {
        change(&mut self.pipes.lock()[usize::from(!self.is_initiator)])
    }

    fn with_incoming<T>(&self, change: impl FnOnce(&mut Pipe) -> T) -> T {
        change(&mut self.pipes.lock()[usize::from(self.is_initiator)])
    }
}

impl StreamCauses {
    /// Creates the end of a connection on `host`, and joins it with the end on `peer`. Either end can come first.
    pub(crate) fn open(recorder: &CauseRecorder, host: &Arc<str>, peer: &Arc<str>, connection: Connection) -> Self {
        let Connection { port, is_initiator } = connection;
        let [initiator, acceptor] = if is_initiator { [host, peer] } else { [peer, host] };
        let key = (initiator.clone(), port, acceptor.clone());

        // An end of the same side belongs to an earlier connection on this port, which never got its other end.
        let half_open_connections = &mut recorder.lock().half_open_connections;
        let other_end = half_open_connections.remove(&key).filter(|(side, _)| *side != is_initiator);
        let pipes = other_end.as_ref().map_or_default(|(_, pipes)| pipes.clone());
        if other_end.is_none() {
            half_open_connections.insert(key, (is_initiator, pipes.clone()));
        }
        StreamCauses(Some(End { recorder: recorder.clone(), pipes, is_initiator }))
    }

    /// Gives the following writes the parents of the current task, whichever task performs them. This suits a connection
    /// that carries one request at a time.
    pub fn write_for_current_task(&self) {
        if let Some(end) = &self.0 {
            end.with_outgoing(|pipe| pipe.sender = Some(Parents::current()));
        }
    }

    /// Notes that the current task has got the last message on this connection as a reply, whichever task read it.
    pub fn adopt_reply(&self) {
        self.last_read().adopt_as_reply();
    }

    /// Returns the parents of a task that serves the last message on this connection.
    pub(crate) fn request(&self) -> Parents {
        self.last_read().into_request()
    }

    fn last_read(&self) -> Parents {
        self.0.as_ref().map_or_default(|end| end.with_incoming(|pipe| pipe.last_read))
    }

    /// Announces a frame, so that one write can consist of several messages.
    pub(crate) fn announce(&self, frame: Outgoing) {
        if let Some(end) = &self.0 {
            end.with_outgoing(|pipe| pipe.announced.push_back(frame));
        }
    }

    /// Returns whether an experiment keeps the next write from ever happening.
    pub(crate) fn is_stalled(&self) -> bool {
        let Some(end) = &self.0 else { return false };

        end.with_outgoing(|pipe| {
            let mut state = end.recorder.lock();
            if !pipe.is_stalled && state.withholds_any(pipe.announced.len().max(1)) {
                state.finish_withholding();
                pipe.is_stalled = true;
            }
            pipe.is_stalled
        })
    }

    /// Records a write, which is the entry `log_index` of the message log. Returns whether any of it is in [`Focus`].
    pub(crate) fn record_write(&self, mut size_bytes: usize, log_index: usize) -> bool {
        let Some(end) = &self.0 else { return true };
        let mut has_focused_part = false;

        end.with_outgoing(|pipe| {
            while size_bytes > 0 {
                let whole_write = || Outgoing::new(size_bytes, pipe.sender.unwrap_or_else(Parents::current));
                let mut message = pipe.announced.pop_front().unwrap_or_else(whole_write);
                let written_bytes = message.size_bytes.min(size_bytes);
                size_bytes -= written_bytes;
                message.size_bytes -= written_bytes;

                let mut reader = Parents::default().with_operation(message.parents.operation);
                let is_in_focus = Focus::includes(message.parents);
                has_focused_part |= is_in_focus;
                if message.size_bytes > 0 {
                    pipe.announced.push_front(message);
                } else if is_in_focus {
                    reader.message = end.recorder.lock().add(message.logged_at(log_index));
                }
                pipe.unread.push_back((written_bytes, reader));
            }
        });
        has_focused_part
    }

    /// Records that the current task has read the next bytes, and now reacts to them.
    pub(crate) fn record_read(&self, size_bytes: usize) {
        let Some(end) = &self.0 else { return };

        let reader = self.consume(size_bytes);
        if end.is_initiator { reader.adopt_as_reply() } else { reader.adopt_as_request() }
    }

    /// Removes the next bytes, and returns the parents of the task that handles them. These are unknown if the bytes belong
    /// to several operations.
    pub(crate) fn consume(&self, mut size_bytes: usize) -> Parents {
        let Some(end) = &self.0 else { return Parents::default() };

        end.with_incoming(|pipe| {
            let mut last_reader: Option<Parents> = None;
            let mut is_ambiguous = false;
            while size_bytes > 0
                && let Some((unread_bytes, reader)) = pipe.unread.pop_front()
            {
                if unread_bytes > size_bytes {
                    pipe.unread.push_front((unread_bytes - size_bytes, reader));
                }
                size_bytes = size_bytes.saturating_sub(unread_bytes);
                is_ambiguous |= last_reader.is_some_and(|last| last.operation != reader.operation);
                last_reader = Some(reader);
            }

            pipe.last_read = last_reader.filter(|_| !is_ambiguous).unwrap_or_default();
            pipe.last_read
        })
    }
}
