//! A single connection between two peers. The writer applies link faults to each outgoing frame, and the reader returns
//! the frames that arrive intact.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::{Buf, BytesMut};
use tokio::io::{AsyncReadExt, AsyncWriteExt, ReadHalf, WriteHalf};
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;

use super::{Body, Frame, SILENCE_TIMEOUT};
use crate::net::Stream;
use crate::net::conditions::DeliveryOutcome;
use crate::net::frame::{DecodeResult, HEADER_BYTES, decode_first, encode};
use crate::net::spans::SharedSpans;
use crate::node::spawn;

/// The maximum time that a reordered frame is held back while it waits for a later frame to overtake it.
const MAX_REORDER_WAIT: Duration = Duration::from_millis(50);

/// The queue of frames to be sent.
pub(super) type Outbox = mpsc::UnboundedSender<Frame>;

/// The requesting side of a connection. Clones share the same connection.
#[derive(Clone, Debug)]
pub(super) struct Connection {
    outbox: Outbox,
    pending_requests: Arc<PendingRequests>,
    spans: SharedSpans,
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
    sender: oneshot::Sender<Body>,
    deadline: Instant,
}

impl Connection {
    /// Takes ownership of a newly opened stream and sends the `hello_frame` frame.
    pub(super) fn open(stream: Stream, hello_frame: Frame) -> Connection {
        stream.set_user_timeout(SILENCE_TIMEOUT * stream.net.timeout_scale());
        let spans = stream.shared_spans();
        let (mut reader, outbox) = split_stream(stream);
        let pending_requests = Arc::new(PendingRequests {
            is_closed: AtomicBool::new(false),
            last_request_id: AtomicU64::new(0),
            reply_senders: Mutex::default(),
        });
        let connection = Connection { outbox, pending_requests: pending_requests.clone(), spans };
        connection.send(hello_frame);
        spawn(async move {
            while let Some(Frame::Reply(request_id, reply)) = reader.next_frame().await {
                let reply_sender =
                    pending_requests.reply_senders.lock().expect("the mutex is not poisoned").remove(&request_id);
                if let Some(reply_sender) = reply_sender {
                    // The requester may have timed out, so a send error is ignored.
                    let _send_result = reply_sender.sender.send(reply);
                }
            }
            // No more replies can arrive. Dropping the reply senders fails all pending requests immediately.
            pending_requests.is_closed.store(true, Ordering::Relaxed);
            pending_requests.reply_senders.lock().expect("the mutex is not poisoned").clear();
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
        self.pending_requests.reply_senders.lock().expect("the mutex is not poisoned").insert(request_id, reply_sender);
        self.spans.share("ask", request_id);
        self.send(Frame::Ask(request_id, request));
        reply_receiver.await.ok()
    }

    /// Sends a one-way message.
    pub(super) fn send_one_way(&self, message: Body) {
        // The message has no ID, so its text identifies it.
        self.spans.share(&message, 0);
        self.send(Frame::Tell(message));
    }

    /// Returns `true` if the connection is not known to be closed.
    pub(super) fn is_open(&self) -> bool {
        !self.pending_requests.is_closed.load(Ordering::Relaxed) && !self.outbox.is_closed()
    }

    /// Returns `true` if a request has had no reply by its deadline.
    pub(super) fn has_overdue_request(&self) -> bool {
        let reply_senders = self.pending_requests.reply_senders.lock().expect("the mutex is not poisoned");
        reply_senders.values().map(|sender| sender.deadline).min().is_some_and(|deadline| deadline <= Instant::now())
    }

    /// Returns `true` if both handles refer to the same connection.
    pub(super) fn ptr_eq(&self, other: &Connection) -> bool {
        Arc::ptr_eq(&self.pending_requests, &other.pending_requests)
    }

    fn send(&self, frame: Frame) {
        // Links do not guarantee delivery, so a frame sent on a closed connection is dropped.
        let _send_result = self.outbox.send(frame);
    }
}

/// Splits a stream into a frame reader and an outbox, and spawns the task that writes the outbox's frames.
pub(super) fn split_stream(stream: Stream) -> (FrameReader, Outbox) {
    let sample_outcome = stream.outcome_sampler();
    let (read_half, write_half) = tokio::io::split(stream.into_framed());
    let (sender, frames) = mpsc::unbounded_channel();
    spawn(write_frames(write_half, frames, sample_outcome));
    (FrameReader { read_half, read_buffer: BytesMut::new() }, sender)
}

/// Frames that a link fault is holding back.
#[derive(Default)]
struct HeldFrames {
    /// A frame that is held until the next frame overtakes it.
    reordered_frame: Option<Vec<u8>>,
    /// Delayed frames and their arrival times, sorted so that the earliest is last.
    delayed_frames: Vec<(Instant, Vec<u8>)>,
}

/// The next event for the writer task.
enum WriterEvent<F> {
    Frame(F),
    /// A frame that was held back is now due.
    HeldFrameDue(Vec<u8>),
    Closed,
}

impl HeldFrames {
    fn delay(&mut self, bytes: Vec<u8>, delay: Duration) {
        self.delayed_frames.push((Instant::now() + delay, bytes));
        self.delayed_frames.sort_by_key(|(due_time, _)| std::cmp::Reverse(*due_time));
    }

    async fn next_event<F>(&mut self, frames: &mut mpsc::UnboundedReceiver<F>) -> WriterEvent<F> {
        let due_time = self.delayed_frames.last().map(|(due_time, _)| *due_time);
        let reorder_deadline = self.reordered_frame.is_some().then(|| Instant::now() + MAX_REORDER_WAIT);
        let receive_result = match [due_time, reorder_deadline].into_iter().flatten().min() {
            None => Ok(frames.recv().await),
            Some(deadline) => tokio::time::timeout_at(deadline, frames.recv()).await,
        };
        match (receive_result, due_time) {
            (Ok(Some(next_frame)), _) => WriterEvent::Frame(next_frame),
            (Ok(None), None) => WriterEvent::Closed,
            (Ok(None), Some(due_time)) => {
                // The sender has dropped the connection, but frames that are in flight still arrive.
                tokio::time::sleep_until(due_time).await;
                WriterEvent::HeldFrameDue(self.delayed_frames.pop().map(|(_, bytes)| bytes).unwrap_or_default())
            }
            (Err(_), Some(due_time)) if due_time <= Instant::now() => {
                WriterEvent::HeldFrameDue(self.delayed_frames.pop().map(|(_, bytes)| bytes).unwrap_or_default())
            }
            (Err(_), _) => WriterEvent::HeldFrameDue(self.reordered_frame.take().unwrap_or_default()),
        }
    }
}

/// Writes frames until the connection fails or the outbox is dropped. A link fault is sampled for each frame except
/// `Hello`.
async fn write_frames(
    mut write_half: WriteHalf<Stream>,
    mut frames: mpsc::UnboundedReceiver<Frame>,
    sample_outcome: impl Fn(&[u8]) -> DeliveryOutcome,
) {
    let mut held_frames = HeldFrames::default();
    loop {
        let bytes = match held_frames.next_event(&mut frames).await {
            WriterEvent::Closed => break,
            WriterEvent::HeldFrameDue(bytes) => bytes,
            WriterEvent::Frame(frame) => {
                let is_hello = matches!(frame, Frame::Hello { .. });
                let bytes = encode(&frame);
                match if is_hello { DeliveryOutcome::Delivered } else { sample_outcome(&bytes) } {
                    DeliveryOutcome::Lost => continue,
                    DeliveryOutcome::Reordered if held_frames.reordered_frame.is_none() => {
                        held_frames.reordered_frame = Some(bytes);
                        continue;
                    }
                    DeliveryOutcome::Delayed(delay) => {
                        held_frames.delay(bytes, delay);
                        continue;
                    }
                    outcome => {
                        if let DeliveryOutcome::Echoed(delay) = outcome {
                            held_frames.delay(bytes.clone(), delay);
                        }
                        [apply_outcome(bytes, outcome), held_frames.reordered_frame.take().unwrap_or_default()].concat()
                    }
                }
            }
        };
        if write_half.write_all(&bytes).await.is_err() {
            return;
        }
    }
    // Notify the peer of the shutdown. This can fail if the peer is unreachable.
    let _shutdown_result = write_half.shutdown().await;
}

/// Returns the bytes that the receiver gets after the frame is duplicated or corrupted.
fn apply_outcome(mut bytes: Vec<u8>, outcome: DeliveryOutcome) -> Vec<u8> {
    match outcome {
        DeliveryOutcome::Duplicated => bytes.repeat(2),
        DeliveryOutcome::Corrupted(bit_selector) => {
            // Corrupt only the body. A corrupted length would hide the next frame's start and break the whole
            // connection.
            let body = &mut bytes[HEADER_BYTES..];
            let bit_index = bit_selector as usize % (body.len() * 8);
            body[bit_index / 8] ^= 1 << (bit_index % 8);
            bytes
        }
        DeliveryOutcome::Delivered
        | DeliveryOutcome::Lost
        | DeliveryOutcome::Reordered
        | DeliveryOutcome::Delayed(_)
        | DeliveryOutcome::Echoed(_) => bytes,
    }
}

/// Reads frames from a connection.
pub(super) struct FrameReader {
    read_half: ReadHalf<Stream>,
    read_buffer: BytesMut,
}

impl FrameReader {
    /// Returns the next intact frame, skipping corrupted frames. Returns `None` when the connection has closed.
    pub(super) async fn next_frame(&mut self) -> Option<Frame> {
        loop {
            match decode_first(&self.read_buffer) {
                DecodeResult::Frame(frame, length_bytes) => {
                    self.read_buffer.advance(length_bytes);
                    return Some(frame);
                }
                DecodeResult::CorruptBody(length_bytes) => self.read_buffer.advance(length_bytes),
                DecodeResult::CorruptHeader => return None,
                DecodeResult::Incomplete => {
                    if self.read_half.read_buf(&mut self.read_buffer).await.ok()? == 0 {
                        return None;
                    }
                }
            }
        }
    }
}
