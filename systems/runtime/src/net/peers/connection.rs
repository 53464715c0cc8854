//! One connection of a link: an outbox whose frames are lost, doubled or damaged one by one, and a reader that hands out what
//! arrives whole.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::{Buf, BytesMut};
use tokio::io::{AsyncReadExt, AsyncWriteExt, ReadHalf, WriteHalf};
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;

use super::{Body, Frame};
use crate::net::Stream;
use crate::net::conditions::DeliveryOutcome;
use crate::net::frame::{DecodeResult, HEADER_BYTES, decode_first, encode};
use crate::node::spawn;

/// How long a frame that is to be overtaken waits for one that overtakes it.
const MAX_REORDER_WAIT: Duration = Duration::from_millis(50);

/// Where frames are put to be sent.
pub(super) type Outbox = mpsc::UnboundedSender<Frame>;

/// The asking side of a connection; clones are the same.
#[derive(Clone, Debug)]
pub(super) struct Connection {
    outbox: Outbox,
    pending: Arc<PendingRequests>,
}

/// Who waits for which reply.
#[derive(Debug)]
struct PendingRequests {
    is_closed: AtomicBool,
    last_request_id: AtomicU64,
    reply_senders: Mutex<BTreeMap<u64, oneshot::Sender<Body>>>,
}

impl Connection {
    /// Takes over a stream that was just opened, and says hello.
    pub(super) fn open(stream: Stream, hello: Frame) -> Connection {
        let (mut reader, outbox) = split_stream(stream);
        let pending = Arc::new(PendingRequests {
            is_closed: AtomicBool::new(false),
            last_request_id: AtomicU64::new(0),
            reply_senders: Mutex::default(),
        });
        let connection = Connection { outbox, pending: pending.clone() };
        connection.send(hello);
        spawn(async move {
            while let Some(Frame::Reply(request_id, reply)) = reader.next().await {
                let reply_sender = pending.reply_senders.lock().expect("the mutex is not poisoned").remove(&request_id);
                if let Some(reply_sender) = reply_sender {
                    // Whoever asked may have given up.
                    let _send_result = reply_sender.send(reply);
                }
            }
            // Nothing will be answered any more: everybody who waits is notified at once.
            pending.is_closed.store(true, Ordering::Relaxed);
            pending.reply_senders.lock().expect("the mutex is not poisoned").clear();
        });
        connection
    }

    /// Asks, and awaits the reply; `None` if the connection ends first.
    pub(super) async fn request(&self, request: Body) -> Option<Body> {
        if !self.is_open() {
            return None;
        }
        let request_id = self.pending.last_request_id.fetch_add(1, Ordering::Relaxed) + 1;
        let (sender, reply) = oneshot::channel();
        self.pending.reply_senders.lock().expect("the mutex is not poisoned").insert(request_id, sender);
        self.send(Frame::Ask(request_id, request));
        reply.await.ok()
    }

    /// Sends what has no reply.
    pub(super) fn send_one_way(&self, message: Body) {
        self.send(Frame::Tell(message));
    }

    /// Whether it may still carry something.
    pub(super) fn is_open(&self) -> bool {
        !self.pending.is_closed.load(Ordering::Relaxed) && !self.outbox.is_closed()
    }

    /// Whether both are the same connection.
    pub(super) fn ptr_eq(&self, other: &Connection) -> bool {
        Arc::ptr_eq(&self.pending, &other.pending)
    }

    fn send(&self, frame: Frame) {
        // A connection that has ended loses what is sent: that is what a link promises.
        let _send_result = self.outbox.send(frame);
    }
}

/// Splits a stream into what reads frames from it and what takes frames to be written to it.
pub(super) fn split_stream(stream: Stream) -> (Reader, Outbox) {
    let sample_outcome = stream.outcome_sampler();
    let (incoming, outgoing) = tokio::io::split(stream.into_framed());
    let (sender, frames) = mpsc::unbounded_channel();
    spawn(write_frames(outgoing, frames, sample_outcome));
    (Reader { incoming, received: BytesMut::new() }, sender)
}

/// Frames that were sent and are still on their way.
#[derive(Default)]
struct InFlightFrames {
    /// To be overtaken by the next one.
    reordered: Option<Vec<u8>>,
    /// Late, with the time at which each arrives, the first one last.
    delayed: Vec<(Instant, Vec<u8>)>,
}

/// What is written next.
enum WriterEvent<F> {
    Frame(F),
    /// What was under way arrives.
    HeldFrameDue(Vec<u8>),
    Closed,
}

impl InFlightFrames {
    fn delay(&mut self, bytes: Vec<u8>, delay: Duration) {
        self.delayed.push((Instant::now() + delay, bytes));
        self.delayed.sort_by_key(|(due, _)| std::cmp::Reverse(*due));
    }

    async fn next<F>(&mut self, frames: &mut mpsc::UnboundedReceiver<F>) -> WriterEvent<F> {
        let due = self.delayed.last().map(|(due, _)| *due);
        let reorder_deadline = self.reordered.is_some().then(|| Instant::now() + MAX_REORDER_WAIT);
        let frame = match [due, reorder_deadline].into_iter().flatten().min() {
            None => Ok(frames.recv().await),
            Some(deadline) => tokio::time::timeout_at(deadline, frames.recv()).await,
        };
        match (frame, due) {
            (Ok(Some(frame)), _) => WriterEvent::Frame(frame),
            (Ok(None), None) => WriterEvent::Closed,
            (Ok(None), Some(due)) => {
                // Whoever sent it has given the connection up, and the network does not know that.
                tokio::time::sleep_until(due).await;
                WriterEvent::HeldFrameDue(self.delayed.pop().map(|(_, bytes)| bytes).unwrap_or_default())
            }
            (Err(_), Some(due)) if due <= Instant::now() => {
                WriterEvent::HeldFrameDue(self.delayed.pop().map(|(_, bytes)| bytes).unwrap_or_default())
            }
            (Err(_), _) => WriterEvent::HeldFrameDue(self.reordered.take().unwrap_or_default()),
        }
    }
}

/// Writes frames until the connection or its user ends; what the link does is drawn for each.
async fn write_frames(
    mut outgoing: WriteHalf<Stream>,
    mut frames: mpsc::UnboundedReceiver<Frame>,
    sample_outcome: impl Fn(&[u8]) -> DeliveryOutcome,
) {
    let mut in_flight = InFlightFrames::default();
    loop {
        let bytes = match in_flight.next(&mut frames).await {
            WriterEvent::Closed => break,
            WriterEvent::HeldFrameDue(bytes) => bytes,
            WriterEvent::Frame(frame) => {
                let is_hello = matches!(frame, Frame::Hello { .. });
                let bytes = encode(&frame);
                match if is_hello { DeliveryOutcome::Delivered } else { sample_outcome(&bytes) } {
                    DeliveryOutcome::Lost => continue,
                    DeliveryOutcome::Reordered if in_flight.reordered.is_none() => {
                        in_flight.reordered = Some(bytes);
                        continue;
                    }
                    DeliveryOutcome::Delayed(delay) => {
                        in_flight.delay(bytes, delay);
                        continue;
                    }
                    outcome => {
                        if let DeliveryOutcome::Echoed(delay) = outcome {
                            in_flight.delay(bytes.clone(), delay);
                        }
                        [apply_outcome(bytes, outcome), in_flight.reordered.take().unwrap_or_default()].concat()
                    }
                }
            }
        };
        if outgoing.write_all(&bytes).await.is_err() {
            return;
        }
    }
    // The other side is notified, if it can be reached at all.
    let _shutdown_result = outgoing.shutdown().await;
}

/// The bytes that arrive of a frame.
fn apply_outcome(mut bytes: Vec<u8>, outcome: DeliveryOutcome) -> Vec<u8> {
    match outcome {
        DeliveryOutcome::Duplicated => bytes.repeat(2),
        DeliveryOutcome::Corrupted(bit_selector) => {
            // Never the length: a network that loses the place of the next frame has lost the connection.
            let body = &mut bytes[HEADER_BYTES..];
            let bit = bit_selector as usize % (body.len() * 8);
            body[bit / 8] ^= 1 << (bit % 8);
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
pub(super) struct Reader {
    incoming: ReadHalf<Stream>,
    received: BytesMut,
}

impl Reader {
    /// The next frame that arrived whole; `None` when the connection has ended.
    pub(super) async fn next(&mut self) -> Option<Frame> {
        loop {
            match decode_first(&self.received) {
                DecodeResult::Frame(frame, length_bytes) => {
                    self.received.advance(length_bytes);
                    return Some(frame);
                }
                DecodeResult::CorruptBody(length_bytes) => self.received.advance(length_bytes),
                DecodeResult::CorruptHeader => return None,
                DecodeResult::Incomplete => {
                    if self.incoming.read_buf(&mut self.received).await.ok()? == 0 {
                        return None;
                    }
                }
            }
        }
    }
}
