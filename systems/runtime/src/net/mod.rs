//! The network as nodes and clients see it: they name neither turmoil's nor tokio's sockets, but these.
//!
//! The same node code runs in the simulation and, with [`Net::real`], on the sockets of this machine. Another simulated network
//! could take turmoil's place here.
//!
//! | part | what it is |
//! |---|---|
//! | [`conditions`] | how links lose, double, reorder, damage or queue single messages |
//! | [`traffic`] | what nodes say to one another, by its kind |
//! | [`message_log`], [`contents`], [`message_text`] | the record of every send and delivery, and what the messages say |
//! | [`peers`] | links between the nodes of a system: requests, replies, one-way messages, several at a time |
//! | [`datagram`] | messages without connections |
//! | [`packets`] | packets of real programs, which have connections of their own |
//! | [`rpc`] | requests and replies on a port of one's own, one at a time, for nodes and clients |
//! | [`http`], [`http_client`], [`json`] | HTTP on both sides, a client that is shared, and JSON over it |
//! | [`call`] | what may be concluded from a request that was not answered |
//! | `frame` | how a value is written where bytes may be cut short or damaged |
//! | `socket` | turmoil's sockets in a simulation, tokio's on a real machine |

pub mod call;
#[doc(hidden)]
pub mod conditions;
#[doc(hidden)]
pub mod contents;
pub mod datagram;
pub(crate) mod frame;
pub mod http;
pub mod http_client;
pub mod json;
#[doc(hidden)]
pub mod message_log;
#[doc(hidden)]
pub mod message_text;
#[doc(hidden)]
pub mod packets;
pub mod peers;
pub mod rpc;
mod socket;
#[doc(hidden)]
pub mod traffic;

use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::Sleep;

use crate::net::call::CallError;
use crate::net::conditions::{DeliveryOutcome, LinkConditions, RETRANSMISSION_TIMEOUT};
use crate::net::message_log::{Connection, MessageEvent, Recorder};
use socket::{Acceptor, Socket};

/// The address of each host's port on real sockets.
pub type AddressBook = BTreeMap<(Arc<str>, u16), SocketAddr>;

/// A host's access to the network.
#[derive(Clone, Debug)]
pub struct Net {
    local_host: Arc<str>,
    backend: Backend,
    /// What a browser is shown that opens the address of a node.
    index_page: Option<Arc<str>>,
}

#[derive(Clone, Debug)]
enum Backend {
    Simulated { recorder: Recorder, links: LinkConditions },
    Real(Arc<AddressBook>),
}

impl Net {
    /// The simulated network as the host `local_host` sees it; all that it sends is noted by `recorder`, under the
    /// conditions of `links`.
    #[doc(hidden)]
    pub fn simulated(local_host: Arc<str>, recorder: Recorder, links: LinkConditions) -> Net {
        Net { local_host, backend: Backend::Simulated { recorder, links }, index_page: None }
    }

    /// The real network as the host `local_host` sees it, with every port of every host at its address in the book.
    #[doc(hidden)]
    pub fn real(local_host: Arc<str>, address_book: Arc<AddressBook>) -> Net {
        Net { local_host, backend: Backend::Real(address_book), index_page: None }
    }

    /// The same, with a text for browsers that open the address of the host's HTTP server.
    #[must_use]
    #[doc(hidden)]
    pub fn with_page(self, page: &str) -> Net {
        Net { index_page: Some(page.into()), ..self }
    }

    /// Whether its sockets are those of this machine.
    fn is_real(&self) -> bool {
        matches!(self.backend, Backend::Real(_))
    }

    /// The host whose access it is.
    pub fn host(&self) -> &Arc<str> {
        &self.local_host
    }

    /// Listens on `port`.
    pub async fn listen(&self, port: u16) -> io::Result<Listener> {
        let acceptor = match &self.backend {
            Backend::Simulated { .. } => Acceptor::bind_simulated(port).await?,
            Backend::Real(address_book) => {
                Acceptor::bind_real(lookup_address(address_book, &self.local_host, port)?).await?
            }
        };
        Ok(Listener { acceptor, net: self.clone() })
    }

    /// Opens a connection to `port` of `host`. Nothing was sent when this is an `Err`.
    pub async fn connect(&self, host: &Arc<str>, port: u16, timeout: Duration) -> Result<Stream, CallError> {
        self.record_event(
            &self.local_host,
            host,
            Connection { port: 0, is_initiator: true },
            MessageEvent::Connect,
            &[],
        );
        let connect_future = async {
            match &self.backend {
                Backend::Simulated { .. } => Socket::connect_simulated(host, port).await,
                Backend::Real(address_book) => Socket::connect_real(lookup_address(address_book, host, port)?).await,
            }
        };
        match tokio::time::timeout(timeout, connect_future).await {
            Ok(Ok((socket, port))) => {
                Ok(Stream::new(socket, Connection { port, is_initiator: true }, host.clone(), self.clone()))
            }
            Ok(Err(error)) => Err(CallError::NotSent(format!("no connection to {host}: {}", error.kind()))),
            Err(_) => Err(CallError::NotSent(format!("no connection to {host} within {timeout:?}"))),
        }
    }

    fn sample_frame_outcome(&self, to: &str) -> DeliveryOutcome {
        match &self.backend {
            Backend::Simulated { links, .. } => links.outcome(&self.local_host, to),
            Backend::Real(_) => DeliveryOutcome::Delivered,
        }
    }

    fn sample_retransmission(&self, to: &str) -> bool {
        match &self.backend {
            Backend::Simulated { links, .. } => links.sample_retransmission(&self.local_host, to),
            Backend::Real(_) => false,
        }
    }

    /// Takes its place on the link to `to`.
    fn enqueue(&self, to: &str, size_bytes: usize) -> SegmentState {
        let Backend::Simulated { links, .. } = &self.backend else { return SegmentState::Ready };
        match links.enqueue(&self.local_host, to, size_bytes, message_log::now()) {
            Some(departure_time) => self.check_queue(to, departure_time),
            None => SegmentState::Ready,
        }
    }

    fn check_queue(&self, to: &str, departure_time: Duration) -> SegmentState {
        let Backend::Simulated { links, .. } = &self.backend else { return SegmentState::Ready };
        let remaining = departure_time.saturating_sub(message_log::now());
        if remaining.is_zero() || !links.is_throttled(&self.local_host, to) {
            return SegmentState::Ready;
        }
        SegmentState::Queued(departure_time, Box::pin(tokio::time::sleep(remaining.min(QUEUE_POLL_INTERVAL))))
    }

    fn record_event(&self, from: &Arc<str>, to: &Arc<str>, connection: Connection, event: MessageEvent, bytes: &[u8]) {
        if let Backend::Simulated { recorder, .. } = &self.backend {
            recorder.record(from, to, connection, event, bytes);
        }
    }
}

fn lookup_address(address_book: &AddressBook, host: &Arc<str>, port: u16) -> io::Result<SocketAddr> {
    let address = address_book.get(&(host.clone(), port)).copied();
    address.ok_or_else(|| io::Error::new(io::ErrorKind::NotFound, format!("no address for port {port} of {host}")))
}

/// Where connections come in.
pub struct Listener {
    acceptor: Acceptor,
    net: Net,
}

impl Listener {
    /// The next connection.
    pub async fn accept(&self) -> io::Result<Stream> {
        let (socket, port, peer) = self.acceptor.accept().await?;
        Ok(Stream::new(socket, Connection { port, is_initiator: false }, peer, self.net.clone()))
    }
}

/// A connection: bytes in order while it lives, no promise of delivery.
#[derive(Debug)]
pub struct Stream {
    socket: Socket,
    connection: Connection,
    peer: Arc<str>,
    net: Net,
    segment_state: SegmentState,
    /// What is sent here are frames, each with a fate of its own.
    is_framed: bool,
}

/// What the link does to the next segment that is written.
#[derive(Debug)]
enum SegmentState {
    /// It was not drawn yet.
    Undecided,
    /// TCP sends it when this time is over.
    AwaitingRetransmission(Pin<Box<Sleep>>),
    /// Others are before it on a narrow link, until then; it looks now and again whether the link is still narrow.
    Queued(Duration, Pin<Box<Sleep>>),
    /// It goes out now.
    Ready,
}

/// How often a segment that queues looks up.
const QUEUE_POLL_INTERVAL: Duration = Duration::from_millis(20);

impl Stream {
    fn new(socket: Socket, connection: Connection, peer: Arc<str>, net: Net) -> Stream {
        Stream { socket, connection, peer, net, segment_state: SegmentState::Undecided, is_framed: false }
    }

    /// The host at the other end.
    pub fn peer(&self) -> &Arc<str> {
        &self.peer
    }

    /// The port of the side that opened the connection.
    pub fn port(&self) -> u16 {
        self.connection.port
    }

    /// Exempts the stream from faults of single segments: its user draws the fate of every message.
    pub(crate) fn into_framed(mut self) -> Stream {
        self.is_framed = true;
        self
    }

    /// Draws what happens to each frame that is sent on it.
    pub(crate) fn outcome_sampler(&self) -> impl Fn(&[u8]) -> DeliveryOutcome + 'static {
        let (net, peer, connection) = (self.net.clone(), self.peer.clone(), self.connection);
        move |frame| {
            let outcome = net.sample_frame_outcome(&peer);
            if outcome == DeliveryOutcome::Lost {
                net.record_event(&net.local_host, &peer, connection, MessageEvent::Lose, frame);
            } else if let Backend::Simulated { links, .. } = &net.backend {
                links.traffic().record_frame(&net.local_host, &peer, frame);
            }
            outcome
        }
    }

    /// Ready when the link takes the next segment, of so many bytes.
    fn poll_link(&mut self, cx: &mut Context<'_>, size_bytes: usize) -> Poll<()> {
        loop {
            self.segment_state = match &mut self.segment_state {
                SegmentState::Undecided if !self.is_framed && self.net.sample_retransmission(&self.peer) => {
                    SegmentState::AwaitingRetransmission(Box::pin(tokio::time::sleep(RETRANSMISSION_TIMEOUT)))
                }
                SegmentState::Undecided => self.net.enqueue(&self.peer, size_bytes),
                SegmentState::AwaitingRetransmission(sleep) => {
                    ready!(sleep.as_mut().poll(cx));
                    self.net.enqueue(&self.peer, size_bytes)
                }
                SegmentState::Queued(departure_time, poll_timer) => {
                    ready!(poll_timer.as_mut().poll(cx));
                    self.net.check_queue(&self.peer, *departure_time)
                }
                SegmentState::Ready => return Poll::Ready(()),
            }
        }
    }
}

impl AsyncRead for Stream {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let previous_len = buffer.filled().len();
        let result = ready!(Pin::new(&mut self.socket).poll_read(cx, buffer));
        let received = &buffer.filled()[previous_len..];
        if !received.is_empty() {
            let sender_connection = Connection { is_initiator: !self.connection.is_initiator, ..self.connection };
            self.net.record_event(&self.peer, &self.net.local_host, sender_connection, MessageEvent::Deliver, received);
        }
        Poll::Ready(result)
    }
}

impl AsyncWrite for Stream {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &[u8]) -> Poll<io::Result<usize>> {
        ready!(self.poll_link(cx, buffer.len()));
        let result = ready!(Pin::new(&mut self.socket).poll_write(cx, buffer));
        self.segment_state = SegmentState::Undecided;
        if let Ok(size) = result {
            self.net.record_event(
                &self.net.local_host,
                &self.peer,
                self.connection,
                MessageEvent::Send,
                &buffer[..size],
            );
            if let Backend::Simulated { links, .. } = &self.net.backend
                && !self.is_framed
            {
                links.traffic().record_segment(&self.net.local_host, &self.peer, &buffer[..size]);
            }
        }
        Poll::Ready(result)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.socket).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.socket).poll_shutdown(cx)
    }
}
