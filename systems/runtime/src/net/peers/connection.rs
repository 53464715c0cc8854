//! A single connection between two peers. It matches replies to requests, and reads the frames that arrive intact.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use bytes::{Buf, BytesMut};
use tokio::io::{AsyncReadExt, ReadHalf};
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;

use super::writer::FrameWriter;
use super::{Body, Frame, SILENCE_TIMEOUT};
use crate::causes::{Parents, StreamCauses};
use crate::net::Stream;
use crate::net::frame::{DecodeResult, decode_first};
use crate::node::spawn;
use crate::sync::Mutex;

/// The queue of frames to be sent, each with the parents of its sender.
pub(super) type Outbox = mpsc::UnboundedSender<(Frame, Parents)>;

/// The requesting side of a connection. Clones share the same connection.
#[derive(Clone, Debug)]
pub(super) struct Connection {
    outbox: Outbox,
    pending_requests: Arc<PendingRequests>,
}

/// The requests that are waiting for a reply, keyed by request ID.
#[derive(Debug)]
struct PendingRequests {
    is_closed: AtomicBool,
    last_request_id: AtomicU64,
    reply_senders: Mutex<BTreeMap<u64, ReplySender>>,
}

/// The way to the caller of a request, and the time at which the request times out.
#[derive(Debug)]
struct ReplySender {
    sender: oneshot::Sender<(Body, Parents)>,
    deadline: Instant,
}

impl Connection {
    /// Takes ownership of a newly opened stream and sends the `hello_frame` frame.
    pub(super) fn open(stream: Stream, hello_frame: Frame) -> Connection {
        stream.set_user_timeout(SILENCE_TIMEOUT * stream.net.timeout_scale());
        let (mut reader, outbox) = split_stream(stream);
        let pending_requests = Arc::new(PendingRequests {
            is_closed: AtomicBool::new(false),
            last_request_id: AtomicU64::new(0),
            reply_senders: Mutex::default(),
        });
        let connection = Connection { outbox, pending_requests: pending_requests.clone() };
        Parents::default().in_scope(|| connection.send(hello_frame));
        spawn(async move {
            while let Some((Frame::Reply(request_id, reply), arrival)) = reader.next_frame().await {
                let reply_sender = pending_requests.reply_senders.lock().remove(&request_id);
                if let Some(reply_sender) = reply_sender {
                    // The requester may have timed out, so a send error is ignored.
                    let _send_result = reply_sender.sender.send((reply, arrival));
                }
            }
            // No more replies can arrive. Dropping the reply senders fails all pending requests immediately.
            pending_requests.is_closed.store(true, Ordering::Relaxed);
            pending_requests.reply_senders.lock().clear();
        });
        connection
    }

    /// Sends a request and waits for the reply. Returns `None` if the connection closes first.
    pub(super) async fn request(&self, request: Body, deadline: Instant) -> Option<Body> {
        if !self.is_open() {
            return None;
        }
        let request_id = self.pending_requests.last_request_id.fetch_add(1, Ordering::Relaxed) + 1;
        let (sender, reply_receiver) = oneshot::channel();
        let reply_sender = ReplySender { sender, deadline };
        self.pending_requests.reply_senders.lock().insert(request_id, reply_sender);
        self.send(Frame::Ask(request_id, request));

        let (reply, arrival) = reply_receiver.await.ok()?;
        arrival.adopt_as_reply();
        Some(reply)
    }

    /// Sends a one-way message.
    pub(super) fn send_one_way(&self, message: Body) {
        self.send(Frame::Tell(message));
    }

    /// Returns `true` if the connection is not known to be closed.
    pub(super) fn is_open(&self) -> bool {
        !self.pending_requests.is_closed.load(Ordering::Relaxed) && !self.outbox.is_closed()
    }

    /// Returns `true` if a request has had no reply by its deadline.
    pub(super) fn has_overdue_request(&self) -> bool {
        let reply_senders = self.pending_requests.reply_senders.lock();
        reply_senders.values().map(|sender| sender.deadline).min().is_some_and(|deadline| deadline <= Instant::now())
    }

    /// Returns `true` if both handles refer to the same connection.
    pub(super) fn ptr_eq(&self, other: &Connection) -> bool {
        Arc::ptr_eq(&self.pending_requests, &other.pending_requests)
    }

    fn send(&self, frame: Frame) {
        // Links do not guarantee delivery, so a frame sent on a closed connection is dropped.
        let _send_result = self.outbox.send((frame, Parents::current()));
    }
}

/// Splits a stream into a frame reader and an outbox, and spawns the task that writes the outbox's frames.
pub(super) fn split_stream(stream: Stream) -> (FrameReader, Outbox) {
    let sample_outcome = stream.outcome_sampler();
    let causes = stream.causes();
    let (read_half, write_half) = tokio::io::split(stream.into_framed());
    let (sender, frames) = mpsc::unbounded_channel();
    spawn(FrameWriter::new(write_half, causes.clone()).run(frames, sample_outcome));
    (FrameReader { read_half, read_buffer: BytesMut::new(), causes }, sender)
}

/// Reads frames from a connection.
pub(super) struct FrameReader {
    read_half: ReadHalf<Stream>,
    read_buffer: BytesMut,
    causes: StreamCauses,
}

impl FrameReader {
    /// Returns the next intact frame, with the parents of the task that handles it. Skips corrupted frames, and returns
    /// `None` when the connection has closed.
    pub(super) async fn next_frame(&mut self) -> Option<(Frame, Parents)> {
        loop {
            match decode_first(&self.read_buffer) {
                DecodeResult::Frame(frame, length_bytes) => return Some((frame, self.consume(length_bytes))),
                DecodeResult::CorruptBody(length_bytes) => _ = self.consume(length_bytes),
                DecodeResult::CorruptHeader => return None,
                DecodeResult::Incomplete => {
                    if self.read_half.read_buf(&mut self.read_buffer).await.ok()? == 0 {
                        return None;
                    }
                }
            }
        }
    }

    fn consume(&mut self, length_bytes: usize) -> Parents {
        self.read_buffer.advance(length_bytes);
        self.causes.consume(length_bytes)
    }
}
