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
use crate::net::conditions::Fate;
use crate::net::frame::{First, HEAD_BYTES, encode, first};
use crate::node::spawn;

/// How long a frame that is to be overtaken waits for one that overtakes it.
const OVERTAKING: Duration = Duration::from_millis(50);

/// Where frames are put to be sent.
pub(super) type Outbox = mpsc::UnboundedSender<Frame>;

/// The asking side of a connection; clones are the same.
#[derive(Clone, Debug)]
pub(super) struct Connection {
    outbox: Outbox,
    waiting: Arc<Waiting>,
}

/// Who waits for which reply.
#[derive(Debug)]
struct Waiting {
    ended: AtomicBool,
    last: AtomicU64,
    replies: Mutex<BTreeMap<u64, oneshot::Sender<Body>>>,
}

impl Connection {
    /// Takes over a stream that was just opened, and says hello.
    pub(super) fn open(stream: Stream, hello: Frame) -> Connection {
        let (mut reader, outbox) = outbox(stream);
        let waiting =
            Arc::new(Waiting { ended: AtomicBool::new(false), last: AtomicU64::new(0), replies: Mutex::default() });
        let connection = Connection { outbox, waiting: waiting.clone() };
        connection.send(hello);
        spawn(async move {
            while let Some(Frame::Reply(number, reply)) = reader.next().await {
                let asked = waiting.replies.lock().expect("the mutex is not poisoned").remove(&number);
                if let Some(asked) = asked {
                    // Whoever asked may have given up.
                    let _gone = asked.send(reply);
                }
            }
            // Nothing will be answered any more: everybody who waits is notified at once.
            waiting.ended.store(true, Ordering::Relaxed);
            waiting.replies.lock().expect("the mutex is not poisoned").clear();
        });
        connection
    }

    /// Asks, and awaits the reply; `None` if the connection ends first.
    pub(super) async fn ask(&self, request: Body) -> Option<Body> {
        if !self.is_open() {
            return None;
        }
        let number = self.waiting.last.fetch_add(1, Ordering::Relaxed) + 1;
        let (sender, reply) = oneshot::channel();
        self.waiting.replies.lock().expect("the mutex is not poisoned").insert(number, sender);
        self.send(Frame::Ask(number, request));
        reply.await.ok()
    }

    /// Sends what has no reply.
    pub(super) fn tell(&self, message: Body) {
        self.send(Frame::Tell(message));
    }

    /// Whether it may still carry something.
    pub(super) fn is_open(&self) -> bool {
        !self.waiting.ended.load(Ordering::Relaxed) && !self.outbox.is_closed()
    }

    /// Whether both are the same connection.
    pub(super) fn is(&self, other: &Connection) -> bool {
        Arc::ptr_eq(&self.waiting, &other.waiting)
    }

    fn send(&self, frame: Frame) {
        // A connection that has ended loses what is sent: that is what a link promises.
        let _lost = self.outbox.send(frame);
    }
}

/// Splits a stream into what reads frames from it and what takes frames to be written to it.
pub(super) fn outbox(stream: Stream) -> (Reader, Outbox) {
    let fates = stream.fates();
    let (incoming, outgoing) = tokio::io::split(stream.framed());
    let (sender, frames) = mpsc::unbounded_channel();
    spawn(write(outgoing, frames, fates));
    (Reader { incoming, received: BytesMut::new() }, sender)
}

/// Frames that were sent and are still on their way.
#[derive(Default)]
struct UnderWay {
    /// To be overtaken by the next one.
    overtaken: Option<Vec<u8>>,
    /// Late, with the time at which each arrives, the first one last.
    late: Vec<(Instant, Vec<u8>)>,
}

/// What is written next.
enum Next<F> {
    Frame(F),
    /// What was under way arrives.
    Arrives(Vec<u8>),
    Ended,
}

impl UnderWay {
    fn delay(&mut self, bytes: Vec<u8>, by: Duration) {
        self.late.push((Instant::now() + by, bytes));
        self.late.sort_by_key(|(due, _)| std::cmp::Reverse(*due));
    }

    async fn next<F>(&mut self, frames: &mut mpsc::UnboundedReceiver<F>) -> Next<F> {
        let due = self.late.last().map(|(due, _)| *due);
        let overtaking = self.overtaken.is_some().then(|| Instant::now() + OVERTAKING);
        let frame = match [due, overtaking].into_iter().flatten().min() {
            None => Ok(frames.recv().await),
            Some(until) => tokio::time::timeout_at(until, frames.recv()).await,
        };
        match (frame, due) {
            (Ok(Some(frame)), _) => Next::Frame(frame),
            (Ok(None), None) => Next::Ended,
            (Ok(None), Some(due)) => {
                // Whoever sent it has given the connection up, and the network does not know that.
                tokio::time::sleep_until(due).await;
                Next::Arrives(self.late.pop().map(|(_, bytes)| bytes).unwrap_or_default())
            }
            (Err(_), Some(due)) if due <= Instant::now() => {
                Next::Arrives(self.late.pop().map(|(_, bytes)| bytes).unwrap_or_default())
            }
            (Err(_), _) => Next::Arrives(self.overtaken.take().unwrap_or_default()),
        }
    }
}

/// Writes frames until the connection or its user ends; what the link does is drawn for each.
async fn write(
    mut outgoing: WriteHalf<Stream>,
    mut frames: mpsc::UnboundedReceiver<Frame>,
    fates: impl Fn(&[u8]) -> Fate,
) {
    let mut under_way = UnderWay::default();
    loop {
        let bytes = match under_way.next(&mut frames).await {
            Next::Ended => break,
            Next::Arrives(bytes) => bytes,
            Next::Frame(frame) => {
                let hello = matches!(frame, Frame::Hello { .. });
                let bytes = encode(&frame);
                match if hello { Fate::Delivered } else { fates(&bytes) } {
                    Fate::Lost => continue,
                    Fate::Overtaken if under_way.overtaken.is_none() => {
                        under_way.overtaken = Some(bytes);
                        continue;
                    }
                    Fate::Delayed(by) => {
                        under_way.delay(bytes, by);
                        continue;
                    }
                    fate => {
                        if let Fate::Echoed(by) = fate {
                            under_way.delay(bytes.clone(), by);
                        }
                        [arriving(bytes, fate), under_way.overtaken.take().unwrap_or_default()].concat()
                    }
                }
            }
        };
        if outgoing.write_all(&bytes).await.is_err() {
            return;
        }
    }
    // The other side is notified, if it can be reached at all.
    let _unreachable = outgoing.shutdown().await;
}

/// The bytes that arrive of a frame.
fn arriving(mut bytes: Vec<u8>, fate: Fate) -> Vec<u8> {
    match fate {
        Fate::Doubled => bytes.repeat(2),
        Fate::Damaged(at) => {
            // Never the length: a network that loses the place of the next frame has lost the connection.
            let body = &mut bytes[HEAD_BYTES..];
            let bit = at as usize % (body.len() * 8);
            body[bit / 8] ^= 1 << (bit % 8);
            bytes
        }
        Fate::Delivered | Fate::Lost | Fate::Overtaken | Fate::Delayed(_) | Fate::Echoed(_) => bytes,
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
            match first(&self.received) {
                First::Frame(frame, length_bytes) => {
                    self.received.advance(length_bytes);
                    return Some(frame);
                }
                First::Damaged(length_bytes) => self.received.advance(length_bytes),
                First::Lost => return None,
                First::Incomplete => {
                    if self.incoming.read_buf(&mut self.received).await.ok()? == 0 {
                        return None;
                    }
                }
            }
        }
    }
}
