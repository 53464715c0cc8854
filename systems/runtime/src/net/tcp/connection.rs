//! One end of a connection, as a state machine without I/O. The errors are those of `connect(2)`, `recv(2)` and `send(2)`.

use std::io::{self, ErrorKind};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use crate::platform::tcp_timers::{ACK_TIMEOUT, CONNECT_TIMEOUT, HANDSHAKE_RTO, backoff, syn_backoff};
use tokio::io::ReadBuf;

use super::receiver::Receiver;
use super::segment::{Header, Kind};
use super::sender::Sender;

/// The time for which a closed socket retransmits its data. See `tcp_orphan_retries` in `tcp(7)`.
const ORPHAN_TIMEOUT: Duration = Duration::from_millis(102_200);

/// The time for which a closed socket waits for the peer's FIN. See `tcp_fin_timeout` in `tcp(7)`.
const FIN_TIMEOUT: Duration = Duration::from_mins(1);

/// The progress of a connection. The sender and the receiver track the steps of closing it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum State {
    Handshake,
    Established,
    /// The application has aborted the connection, and the reset is not sent yet.
    Resetting,
    Closed,
}

/// One end of a connection.
#[derive(Debug)]
pub(super) struct Connection {
    pub(super) state: State,
    /// The fields that all outgoing segments share.
    pub(super) header: Header,
    sender: Sender,
    receiver: Receiver,
    /// The error that the next call returns.
    error: Option<ErrorKind>,
    /// Whether no process has the socket, so that only the kernel finishes the connection.
    is_orphan: bool,
    /// Whether a black hole drops all segments in both directions.
    pub(super) is_silenced: bool,
    /// The time after which unacknowledged data fails the connection. See `TCP_USER_TIMEOUT` in `tcp(7)`.
    pub(super) user_timeout: Option<Duration>,
    pub(super) last_received_at: Duration,
    /// The time under which the kernel has filed this connection's timer.
    pub(super) timer: Option<Duration>,
    read_waker: Option<Waker>,
    write_waker: Option<Waker>,
}

impl Connection {
    /// Starts a handshake with the SYN or the SYN-ACK in `header`.
    pub(super) fn new(header: Header) -> Connection {
        Connection {
            state: State::Handshake,
            header,
            sender: Sender::default(),
            receiver: Receiver::default(),
            error: None,
            is_orphan: false,
            is_silenced: false,
            user_timeout: None,
            last_received_at: Duration::ZERO,
            timer: None,
            read_waker: None,
            write_waker: None,
        }
    }

    /// Polls for the end of the handshake.
    pub(super) fn poll_connected(&mut self, cx: &Context<'_>) -> Poll<io::Result<()>> {
        if self.state == State::Handshake {
            self.write_waker = Some(cx.waker().clone());
            return Poll::Pending;
        }
        Poll::Ready(self.take_error())
    }

    /// Reads the bytes that have arrived. An error is reported after them, and only once.
    pub(super) fn poll_read(&mut self, cx: &Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        if self.receiver.has_unread_bytes() || self.receiver.is_finished() || buffer.remaining() == 0 {
            self.receiver.read(buffer);
            return Poll::Ready(Ok(()));
        }
        if self.state != State::Established {
            return Poll::Ready(self.take_error());
        }

        self.read_waker = Some(cx.waker().clone());
        Poll::Pending
    }

    /// Copies bytes to the send buffer. Success does not mean that they will arrive.
    pub(super) fn poll_write(&mut self, cx: &Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.take_error()?;
        if self.state != State::Established || self.sender.is_shut_down() {
            return Poll::Ready(Err(ErrorKind::BrokenPipe.into()));
        }

        let count = self.sender.write(bytes);
        if count == 0 && !bytes.is_empty() {
            self.write_waker = Some(cx.waker().clone());
            return Poll::Pending;
        }
        Poll::Ready(Ok(count))
    }

    /// Sends a FIN after the bytes that have been written.
    pub(super) fn shut_down(&mut self) {
        self.sender.shut_down();
    }

    /// Closes the socket. Unread bytes reset the connection, so that the peer learns of their loss (RFC 2525, 2.17).
    pub(super) fn close(&mut self) {
        self.is_orphan = true;
        match self.state {
            State::Handshake => self.state = State::Closed,
            State::Established if self.receiver.has_unread_bytes() => self.state = State::Resetting,
            State::Established => self.sender.shut_down(),
            State::Resetting | State::Closed => {}
        }
    }

    /// Closes the socket, and resets the connection.
    pub(super) fn abort(&mut self) {
        self.is_orphan = true;
        if self.state != State::Closed {
            self.state = State::Resetting;
        }
    }

    /// Ends the connection without a segment. The application's next call returns `error`.
    pub(super) fn fail(&mut self, error: ErrorKind) {
        // No process has accepted the connection yet.
        self.is_orphan |= self.state == State::Handshake && !self.header.is_from_initiator;
        self.state = State::Closed;
        self.error = Some(error);
        self.wake_application();
    }

    fn take_error(&mut self) -> io::Result<()> {
        self.error.take().map_or(Ok(()), |kind| Err(kind.into()))
    }

    fn wake_application(&mut self) {
        self.read_waker.take().into_iter().chain(self.write_waker.take()).for_each(Waker::wake);
    }

    /// Returns whether both ends can still use the connection.
    pub(super) fn is_healthy(&self) -> bool {
        self.state == State::Established && !self.is_silenced && !self.sender.is_shut_down()
    }

    /// Returns whether the kernel can forget the connection.
    pub(super) fn is_finished(&self) -> bool {
        self.is_orphan && self.state == State::Closed
    }

    /// Returns whether a read has made an acknowledgment due.
    pub(super) fn has_window_update(&self) -> bool {
        self.receiver.ack_at == Some(Duration::ZERO)
    }

    /// Handles an incoming segment.
    pub(super) fn receive(&mut self, now: Duration, header: &Header, payload: &[u8]) {
        self.last_received_at = now;
        let is_handshake = self.state == State::Handshake;
        match header.kind {
            Kind::Reset if is_handshake => self.fail(ErrorKind::ConnectionRefused),
            Kind::Reset if self.receiver.is_finished() => self.fail(ErrorKind::BrokenPipe),
            Kind::Reset => self.fail(ErrorKind::ConnectionReset),
            Kind::ForeignListener if is_handshake => self.fail(ErrorKind::Unsupported),
            // The SYN-ACK was lost, so it is repeated at once.
            Kind::Syn if is_handshake => self.sender.retransmit_at = None,
            Kind::Syn | Kind::ForeignListener => {}
            Kind::SynAck => {
                self.establish(now);
                self.receiver.ack_at = Some(now);
            }
            Kind::Data | Kind::Fin if self.is_orphan && self.receiver.has_new_bytes(header, payload) => self.abort(),
            Kind::Data | Kind::Fin => {
                self.establish(now);
                self.sender.acknowledge(header.ack, now.saturating_sub(header.sent_at));
                self.receiver.receive(now, header, payload);

                if self.receiver.has_unread_bytes() || self.receiver.is_finished() {
                    self.read_waker.take().into_iter().for_each(Waker::wake);
                }
                self.write_waker.take().into_iter().for_each(Waker::wake);
            }
        }
    }

    /// Ends the handshake, whose duration is the first estimate of the round-trip time.
    fn establish(&mut self, now: Duration) {
        if self.state == State::Handshake {
            self.state = State::Established;
            self.sender = Sender::default();
            self.sender.round_trip = now.saturating_sub(self.header.sent_at);
            self.wake_application();
        }
    }

    /// Ends the backoff of a segment that has been lost repeatedly, and sends it again now.
    pub(super) fn retransmit_now(&mut self) {
        if self.sender.retry_count > 0 {
            self.sender.retry_count = 0;
            self.sender.retransmit_at = Some(Duration::ZERO);
        }
    }

    /// Passes every segment that is due at `now` to `send`.
    pub(super) fn transmit(&mut self, now: Duration, mut send: impl FnMut(&Header, &[u8])) {
        if self.give_up_at().is_some_and(|time| time <= now) {
            self.fail(ErrorKind::TimedOut);
        }

        match self.state {
            State::Handshake => self.transmit_handshake(now, send),
            State::Established => self.transmit_data(now, send),
            State::Resetting => {
                send(&Header { kind: Kind::Reset, ..self.header }, &[]);
                self.state = State::Closed;
            }
            State::Closed => {}
        }
    }

    fn transmit_handshake(&mut self, now: Duration, mut send: impl FnMut(&Header, &[u8])) {
        match self.sender.retransmit_at {
            Some(time) if now < time => return,
            Some(_) => self.sender.retry_count += 1,
            None => {}
        }
        self.sender.waiting_since.get_or_insert(now);
        let delay = match self.header.kind {
            Kind::Syn => syn_backoff(self.sender.retry_count),
            _ => backoff(HANDSHAKE_RTO, self.sender.retry_count),
        };
        self.sender.retransmit_at = Some(now + delay);

        self.header.sent_at = now;
        send(&self.header, &[]);
    }

    fn transmit_data(&mut self, now: Duration, mut send: impl FnMut(&Header, &[u8])) {
        let header = Header { kind: Kind::Data, ack: self.receiver.ack(), sent_at: now, ..self.header };
        while let Some(chunk) = self.sender.next_chunk(now) {
            send(&Header { kind: chunk.kind, sequence: chunk.sequence, ..header }, chunk.payload);
            self.receiver.ack_at = None;
        }
        if self.receiver.ack_at.take_if(|time| *time <= now).is_some() {
            send(&header, &[]);
        }

        if self.sender.is_finished() && self.receiver.is_finished() {
            self.state = State::Closed;
        }
    }

    /// Returns the time at which the connection times out, unless the peer responds.
    fn give_up_at(&self) -> Option<Duration> {
        let timeout = match self.state {
            State::Handshake => CONNECT_TIMEOUT,
            State::Established if self.is_orphan && self.sender.is_finished() => {
                return Some(self.last_received_at + FIN_TIMEOUT);
            }
            State::Established => {
                self.user_timeout.unwrap_or(if self.is_orphan { ORPHAN_TIMEOUT } else { ACK_TIMEOUT })
            }
            State::Resetting | State::Closed => return None,
        };
        Some(self.sender.waiting_since? + timeout)
    }

    /// Returns the next time at which [`Connection::transmit`] has something to do.
    pub(super) fn next_timer(&self) -> Option<Duration> {
        if self.state == State::Closed {
            return None;
        }
        [self.sender.retransmit_at, self.receiver.ack_at, self.give_up_at()].into_iter().flatten().min()
    }
}
