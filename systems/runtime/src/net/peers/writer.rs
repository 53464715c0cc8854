//! Writes the frames of a connection between peers, and applies link faults to each of them.

use std::io;
use std::time::Duration;

use tokio::io::{AsyncWriteExt, WriteHalf};
use tokio::sync::mpsc;
use tokio::time::Instant;

use super::Frame;
use crate::causes::{Outgoing, Parents, StreamCauses};
use crate::net::conditions::DeliveryOutcome;
use crate::net::frame::encode;
use crate::net::{Stream, message_log};

/// The maximum time that a reordered frame is held back while it waits for a later frame to overtake it.
const MAX_REORDER_WAIT: Duration = Duration::from_millis(50);

/// The frames to be sent, each with the parents of its sender.
type Frames = mpsc::UnboundedReceiver<(Frame, Parents)>;

#[derive(Clone)]
struct EncodedFrame {
    bytes: Vec<u8>,
    origin: Outgoing,
}

impl EncodedFrame {
    fn new(frame: &Frame, parents: Parents) -> EncodedFrame {
        let bytes = encode(frame);
        EncodedFrame { origin: Outgoing::new(bytes.len(), parents), bytes }
    }

    fn duplicate(&self) -> EncodedFrame {
        EncodedFrame { bytes: self.bytes.clone(), origin: Outgoing { is_duplicate: true, ..self.origin } }
    }

    fn held(mut self) -> EncodedFrame {
        self.origin.held_since = Some(message_log::now());
        self
    }
}

/// The next event for the writer task.
enum Event {
    Frame(Frame, Parents),
    /// A frame that was held back is now due.
    HeldFrameDue(Option<EncodedFrame>),
    Closed,
}

/// The writing half of a connection.
pub(super) struct FrameWriter {
    write_half: WriteHalf<Stream>,
    causes: StreamCauses,
    /// A frame that is held until the next frame overtakes it.
    reordered_frame: Option<EncodedFrame>,
    /// Delayed frames and their arrival times, sorted so that the earliest is last.
    delayed_frames: Vec<(Instant, EncodedFrame)>,
}

impl FrameWriter {
    pub(super) fn new(write_half: WriteHalf<Stream>, causes: StreamCauses) -> FrameWriter {
        FrameWriter { write_half, causes, reordered_frame: None, delayed_frames: Vec::new() }
    }

    /// Writes frames until the connection fails or the outbox is dropped. A link fault is sampled for each frame except
    /// `Hello`.
    pub(super) async fn run(mut self, mut frames: Frames, sample_outcome: impl Fn(&[u8]) -> DeliveryOutcome) {
        loop {
            let due_frames = match self.next_event(&mut frames).await {
                Event::Closed => break,
                Event::HeldFrameDue(frame) => Vec::from_iter(frame),
                Event::Frame(frame, parents) => {
                    let encoded_frame = EncodedFrame::new(&frame, parents);
                    let outcome = match frame {
                        Frame::Hello { .. } => DeliveryOutcome::Delivered,
                        _ => sample_outcome(&encoded_frame.bytes),
                    };
                    self.apply_outcome(encoded_frame, outcome)
                }
            };
            if self.write(due_frames).await.is_err() {
                return;
            }
        }
        // Notify the peer of the shutdown. This can fail if the peer is unreachable.
        let _shutdown_result = self.write_half.shutdown().await;
    }

    async fn next_event(&mut self, frames: &mut Frames) -> Event {
        let due_time = self.delayed_frames.last().map(|(due_time, _)| *due_time);
        let reorder_deadline = self.reordered_frame.is_some().then(|| Instant::now() + MAX_REORDER_WAIT);
        let receive_result = match [due_time, reorder_deadline].into_iter().flatten().min() {
            None => Ok(frames.recv().await),
            Some(deadline) => tokio::time::timeout_at(deadline, frames.recv()).await,
        };
        match (receive_result, due_time) {
            (Ok(Some((frame, parents))), _) => Event::Frame(frame, parents),
            (Ok(None), None) => Event::Closed,
            (Ok(None), Some(due_time)) => {
                // The sender has dropped the connection, but frames that are in flight still arrive.
                tokio::time::sleep_until(due_time).await;
                Event::HeldFrameDue(self.delayed_frames.pop().map(|(_, frame)| frame))
            }
            (Err(_), Some(due_time)) if due_time <= Instant::now() => {
                Event::HeldFrameDue(self.delayed_frames.pop().map(|(_, frame)| frame))
            }
            (Err(_), _) => Event::HeldFrameDue(self.reordered_frame.take()),
        }
    }

    /// Returns the frames to write now, and holds back the other frames.
    fn apply_outcome(&mut self, frame: EncodedFrame, outcome: DeliveryOutcome) -> Vec<EncodedFrame> {
        let mut duplicate = None;
        match outcome {
            DeliveryOutcome::Lost => unreachable!("loss strikes the segments of a frame, which TCP retransmits"),
            DeliveryOutcome::Reordered if self.reordered_frame.is_none() => {
                self.reordered_frame = Some(frame.held());
                return Vec::new();
            }
            DeliveryOutcome::Delayed(delay) => {
                self.delay(frame, delay);
                return Vec::new();
            }
            DeliveryOutcome::Echoed(delay) => self.delay(frame.duplicate(), delay),
            DeliveryOutcome::Duplicated => duplicate = Some(frame.duplicate()),
            DeliveryOutcome::Delivered | DeliveryOutcome::Reordered => {}
        }
        [frame].into_iter().chain(duplicate).chain(self.reordered_frame.take()).collect()
    }

    fn delay(&mut self, frame: EncodedFrame, delay: Duration) {
        self.delayed_frames.push((Instant::now() + delay, frame.held()));
        self.delayed_frames.sort_by_key(|(due_time, _)| std::cmp::Reverse(*due_time));
    }

    /// Sends frames in a single write.
    async fn write(&mut self, frames: Vec<EncodedFrame>) -> io::Result<()> {
        let mut bytes = Vec::new();
        for frame in frames {
            self.causes.announce(frame.origin);
            bytes.extend_from_slice(&frame.bytes);
        }
        self.write_half.write_all(&bytes).await
    }
}
