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
use crate::net::conditions::{Fate, LinkConditions, RETRANSMISSION};
use crate::net::message_log::{Connection, MessageEvent, Recorder};
use socket::{Acceptor, Socket};

/// The address of each host's port on real sockets.
pub type AddressBook = BTreeMap<(Arc<str>, u16), SocketAddr>;

/// A host's access to the network.
#[derive(Clone, Debug)]
pub struct Net {
    me: Arc<str>,
    world: World,
    /// What a browser is shown that opens the address of a node.
    page: Option<Arc<str>>,
}

#[derive(Clone, Debug)]
enum World {
    Simulated { recorder: Recorder, links: LinkConditions },
    Real(Arc<AddressBook>),
}

impl Net {
    /// The simulated network as the host `me` sees it; all that it sends is noted by `recorder`, under the conditions of `links`.
    #[doc(hidden)]
    pub fn simulated(me: Arc<str>, recorder: Recorder, links: LinkConditions) -> Net {
        Net { me, world: World::Simulated { recorder, links }, page: None }
    }

    /// The real network as the host `me` sees it, with every port of every host at its address in the book.
    #[doc(hidden)]
    pub fn real(me: Arc<str>, book: Arc<AddressBook>) -> Net {
        Net { me, world: World::Real(book), page: None }
    }

    /// The same, with a text for browsers that open the address of the host's HTTP server.
    #[must_use]
    #[doc(hidden)]
    pub fn with_page(self, page: &str) -> Net {
        Net { page: Some(page.into()), ..self }
    }

    /// Whether its sockets are those of this machine.
    fn is_real(&self) -> bool {
        matches!(self.world, World::Real(_))
    }

    /// The host whose access it is.
    pub fn host(&self) -> &Arc<str> {
        &self.me
    }

    /// Listens on `port`.
    pub async fn listen(&self, port: u16) -> io::Result<Listener> {
        let acceptor = match &self.world {
            World::Simulated { .. } => Acceptor::simulated(port).await?,
            World::Real(book) => Acceptor::real(address(book, &self.me, port)?).await?,
        };
        Ok(Listener { acceptor, net: self.clone() })
    }

    /// Opens a connection to `port` of `host`. Nothing was sent when this is an `Err`.
    pub async fn connect(&self, host: &Arc<str>, port: u16, deadline: Duration) -> Result<Stream, CallError> {
        self.note(&self.me, host, Connection { port: 0, dialled: true }, MessageEvent::Connect, &[]);
        let opening = async {
            match &self.world {
                World::Simulated { .. } => Socket::simulated(host, port).await,
                World::Real(book) => Socket::real(address(book, host, port)?).await,
            }
        };
        match tokio::time::timeout(deadline, opening).await {
            Ok(Ok((socket, port))) => {
                Ok(Stream::new(socket, Connection { port, dialled: true }, host.clone(), self.clone()))
            }
            Ok(Err(error)) => Err(CallError::NotSent(format!("no connection to {host}: {}", error.kind()))),
            Err(_) => Err(CallError::NotSent(format!("no connection to {host} within {deadline:?}"))),
        }
    }

    fn fate(&self, to: &str) -> Fate {
        match &self.world {
            World::Simulated { links, .. } => links.fate(&self.me, to),
            World::Real(_) => Fate::Delivered,
        }
    }

    fn retransmits(&self, to: &str) -> bool {
        match &self.world {
            World::Simulated { links, .. } => links.retransmits(&self.me, to),
            World::Real(_) => false,
        }
    }

    /// Takes its place on the link to `to`.
    fn queue(&self, to: &str, size_bytes: usize) -> Segment {
        let World::Simulated { links, .. } = &self.world else { return Segment::Passes };
        match links.queue(&self.me, to, size_bytes, message_log::now()) {
            Some(leaves_at) => self.still_queues(to, leaves_at),
            None => Segment::Passes,
        }
    }

    fn still_queues(&self, to: &str, leaves_at: Duration) -> Segment {
        let World::Simulated { links, .. } = &self.world else { return Segment::Passes };
        let left = leaves_at.saturating_sub(message_log::now());
        if left.is_zero() || !links.is_narrow(&self.me, to) {
            return Segment::Passes;
        }
        Segment::Queues(leaves_at, Box::pin(tokio::time::sleep(left.min(LOOK))))
    }

    fn note(&self, from: &Arc<str>, to: &Arc<str>, connection: Connection, what: MessageEvent, bytes: &[u8]) {
        if let World::Simulated { recorder, .. } = &self.world {
            recorder.note(from, to, connection, what, bytes);
        }
    }
}

fn address(book: &AddressBook, host: &Arc<str>, port: u16) -> io::Result<SocketAddr> {
    let address = book.get(&(host.clone(), port)).copied();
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
        Ok(Stream::new(socket, Connection { port, dialled: false }, peer, self.net.clone()))
    }
}

/// A connection: bytes in order while it lives, no promise of delivery.
#[derive(Debug)]
pub struct Stream {
    socket: Socket,
    connection: Connection,
    peer: Arc<str>,
    net: Net,
    segment: Segment,
    /// What is sent here are frames, each with a fate of its own.
    framed: bool,
}

/// What the link does to the next segment that is written.
#[derive(Debug)]
enum Segment {
    /// It was not drawn yet.
    Undrawn,
    /// TCP sends it when this time is over.
    Waits(Pin<Box<Sleep>>),
    /// Others are before it on a narrow link, until then; it looks now and again whether the link is still narrow.
    Queues(Duration, Pin<Box<Sleep>>),
    /// It goes out now.
    Passes,
}

/// How often a segment that queues looks up.
const LOOK: Duration = Duration::from_millis(20);

impl Stream {
    fn new(socket: Socket, connection: Connection, peer: Arc<str>, net: Net) -> Stream {
        Stream { socket, connection, peer, net, segment: Segment::Undrawn, framed: false }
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
    pub(crate) fn framed(mut self) -> Stream {
        self.framed = true;
        self
    }

    /// Draws what happens to each frame that is sent on it.
    pub(crate) fn fates(&self) -> impl Fn(&[u8]) -> Fate + 'static {
        let (net, peer, connection) = (self.net.clone(), self.peer.clone(), self.connection);
        move |frame| {
            let fate = net.fate(&peer);
            if fate == Fate::Lost {
                net.note(&net.me, &peer, connection, MessageEvent::Lose, frame);
            } else if let World::Simulated { links, .. } = &net.world {
                links.traffic().note_frame(&net.me, &peer, frame);
            }
            fate
        }
    }

    /// Ready when the link takes the next segment, of so many bytes.
    fn poll_link(&mut self, cx: &mut Context<'_>, size_bytes: usize) -> Poll<()> {
        loop {
            self.segment = match &mut self.segment {
                Segment::Undrawn if !self.framed && self.net.retransmits(&self.peer) => {
                    Segment::Waits(Box::pin(tokio::time::sleep(RETRANSMISSION)))
                }
                Segment::Undrawn => self.net.queue(&self.peer, size_bytes),
                Segment::Waits(sleep) => {
                    ready!(sleep.as_mut().poll(cx));
                    self.net.queue(&self.peer, size_bytes)
                }
                Segment::Queues(leaves_at, look) => {
                    ready!(look.as_mut().poll(cx));
                    self.net.still_queues(&self.peer, *leaves_at)
                }
                Segment::Passes => return Poll::Ready(()),
            }
        }
    }
}

impl AsyncRead for Stream {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let before = buffer.filled().len();
        let result = ready!(Pin::new(&mut self.socket).poll_read(cx, buffer));
        let taken = &buffer.filled()[before..];
        if !taken.is_empty() {
            let sent_on = Connection { dialled: !self.connection.dialled, ..self.connection };
            self.net.note(&self.peer, &self.net.me, sent_on, MessageEvent::Deliver, taken);
        }
        Poll::Ready(result)
    }
}

impl AsyncWrite for Stream {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &[u8]) -> Poll<io::Result<usize>> {
        ready!(self.poll_link(cx, buffer.len()));
        let result = ready!(Pin::new(&mut self.socket).poll_write(cx, buffer));
        self.segment = Segment::Undrawn;
        if let Ok(size) = result {
            self.net.note(&self.net.me, &self.peer, self.connection, MessageEvent::Send, &buffer[..size]);
            if let World::Simulated { links, .. } = &self.net.world
                && !self.framed
            {
                links.traffic().note_segment(&self.net.me, &self.peer, &buffer[..size]);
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
