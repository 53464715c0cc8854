//! The network API for nodes and clients, which use it instead of turmoil's or tokio's sockets.
//!
//! The same node code runs in a simulation and, with [`Net::real`], on the host machine's sockets. This layer also
//! allows turmoil to be replaced by another simulator.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`conditions`] | Message loss, duplication, reordering, corruption and queuing on links |
//! | [`traffic`] | Messages between nodes, classified by kind |
//! | [`message_log`], [`contents`] | The log of every send and delivery, and the message payloads |
//! | [`wire_message`], [`message_text`] | Decode a payload, and format it as text |
//! | [`tap`] | Reports the activity of simulated sockets to a packet capture |
//! | `debug_log` | Writes the steps of hosts to the debug log |
//! | [`peers`] | Links between a system's nodes, with concurrent requests and one-way messages |
//! | [`datagram`] | Connectionless messages |
//! | [`readiness`] | Tells the senders of datagrams whether a host is ready |
//! | [`packets`] | Packets from real programs, which manage their own connections |
//! | [`rpc`] | Sequential requests on a dedicated port, for nodes and clients |
//! | [`http`], [`http_client`], [`json`] | An HTTP server and client, a shareable client, and JSON helpers |
//! | [`browser_guard`] | Keeps web pages from reaching a server on the loopback interface |
//! | [`call`] | Errors that state whether a failed request took effect |
//! | `frame` | A frame format that detects truncation and corruption |
//! | [`tcp`] | The TCP of simulated hosts, over turmoil's network |
//! | `socket` | Simulated sockets in a simulation, and tokio's sockets on a real machine |

pub mod browser_guard;
pub mod call;
pub mod conditions;
pub mod contents;
pub mod datagram;
pub(crate) mod debug_log;
pub(crate) mod drain;
pub(crate) mod frame;
pub mod http;
pub mod http_client;
pub mod json;
pub mod message_log;
pub mod message_text;
pub mod packets;
pub mod peers;
pub mod readiness;
pub mod rpc;
mod socket;
pub mod tap;
pub mod tcp;
pub mod traffic;
pub mod wire_message;

use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::Sleep;

use crate::annotations::checks::CHECKS_HOST;
use crate::causes::{CauseRecorder, ItemOperations, StreamCauses};
use crate::net::call::CallError;
use crate::net::conditions::{DeliveryOutcome, LinkConditions};
use crate::net::message_log::{Connection, MessageEvent, Recorder};
use crate::node::process;
use socket::{Acceptor, Socket};
use tap::{ConnectTap, StreamTap};
use tcp::Kernel;

/// Maps each host and port to a real socket address.
pub type AddressBook = BTreeMap<(Arc<str>, u16), SocketAddr>;

/// A host's handle to the network.
#[derive(Clone, Debug)]
pub struct Net {
    local_host: Arc<str>,
    backend: Backend,
    /// The kernel that implements TCP, unless the host uses turmoil's TCP or a real one.
    kernel: Option<Kernel>,
    /// The text that the node's HTTP server returns for `/`.
    index_page: Option<Arc<str>>,
    timeout_scale: u32,
    /// The port to which the host's HTTP clients connect.
    http_port: u16,
}

#[derive(Clone, Debug)]
enum Backend {
    Simulated {
        recorder: Recorder,
        links: LinkConditions,
    },
    /// The sockets of this machine. Without an address book, host names have their ordinary meaning.
    Real(Option<Arc<AddressBook>>),
}

impl Net {
    /// Creates a handle to the simulated network for the host `local_host`. `recorder` logs all traffic, and `links`
    /// determines the faults.
    pub fn simulated(local_host: Arc<str>, recorder: Recorder, links: LinkConditions) -> Net {
        Net { kernel: links.kernel(&local_host), ..Net::new(local_host, Backend::Simulated { recorder, links }) }
    }

    /// Creates a handle to the real network for the host `local_host`. `address_book` must contain the address of each
    /// port on each host.
    pub fn real(local_host: Arc<str>, address_book: Arc<AddressBook>) -> Net {
        Net::new(local_host, Backend::Real(Some(address_book)))
    }

    /// Creates a handle to the real network for code that belongs to no cluster, such as a plain test.
    pub(crate) fn standalone() -> Net {
        Net::new("localhost".into(), Backend::Real(None))
    }

    /// Returns `true` for a handle from [`Net::standalone`].
    pub(crate) fn is_standalone(&self) -> bool {
        matches!(self.backend, Backend::Real(None))
    }

    fn new(local_host: Arc<str>, backend: Backend) -> Net {
        Net { local_host, backend, kernel: None, index_page: None, timeout_scale: 1, http_port: crate::node::HTTP_PORT }
    }

    /// Sets the text that the host's HTTP server returns for `/`.
    #[must_use]
    pub fn with_index_page(self, page: &str) -> Net {
        Net { index_page: Some(page.into()), ..self }
    }

    /// Sets the port to which the host's HTTP clients connect.
    #[must_use]
    pub fn with_http_port(self, http_port: u16) -> Net {
        Net { http_port, ..self }
    }

    /// Sets the factor that [`Net::timeout_scale`] returns.
    #[must_use]
    pub fn with_timeout_scale(self, timeout_scale: u32) -> Net {
        Net { timeout_scale, ..self }
    }

    /// Returns the factor that adapts a timeout for a local network to this network. The factor is the latency of the
    /// slowest link divided by 15 ms, rounded up. It is the same on all hosts, and faults do not change it.
    ///
    /// Multiply every timeout or lease that must outlast a round trip by this factor.
    pub fn timeout_scale(&self) -> u32 {
        self.timeout_scale
    }

    /// Spawns a task that serves a connection of this host.
    pub(crate) fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        if self.is_standalone() {
            #[expect(clippy::disallowed_methods, reason = "this task is outside of any simulation")]
            tokio::spawn(task);
        } else {
            crate::node::spawn(task);
        }
    }

    /// Returns `true` if this handle uses real sockets.
    pub(crate) fn is_real(&self) -> bool {
        matches!(self.backend, Backend::Real(_))
    }

    /// Returns the name of the local host.
    pub fn host(&self) -> &Arc<str> {
        &self.local_host
    }

    /// Returns the operations of the items that the hosts replicate in batches.
    pub fn item_operations(&self) -> ItemOperations {
        ItemOperations::new(self.cause_recorder())
    }

    fn cause_recorder(&self) -> Option<&CauseRecorder> {
        match &self.backend {
            Backend::Simulated { recorder, .. } => Some(&recorder.causes),
            Backend::Real(_) => None,
        }
    }

    /// Listens on `port`.
    pub async fn listen(&self, port: u16) -> io::Result<Listener> {
        let acceptor = match &self.backend {
            Backend::Simulated { .. } => Acceptor::bind_simulated(self.kernel.as_ref(), port).await?,
            Backend::Real(Some(address_book)) => {
                Acceptor::bind_real(lookup_address(address_book, &self.local_host, port)?).await?
            }
            Backend::Real(None) => Acceptor::bind_real((&*self.local_host, port)).await?,
        };
        Ok(Listener { acceptor, net: self.clone() })
    }

    /// Opens a connection to `port` on `host`. An error guarantees that no data was sent.
    pub async fn connect(&self, host: &Arc<str>, port: u16, timeout: Duration) -> Result<Stream, CallError> {
        match tokio::time::timeout(timeout, self.open_stream(host, port)).await {
            Ok(Ok(stream)) => Ok(stream),
            Ok(Err(error)) => Err(CallError::unreachable(host, format!("no connection to {host}: {}", error.kind()))),
            Err(_) => Err(CallError::unreachable(host, format!("no connection to {host} within {timeout:?}"))),
        }
    }

    /// Opens a connection, with only the timeout of TCP itself.
    pub(crate) async fn open_stream(&self, host: &Arc<str>, port: u16) -> io::Result<Stream> {
        let attempt = Connection { port: 0, is_initiator: true };
        self.record_event(&self.local_host, host, attempt, MessageEvent::Connect, &[]);

        let socket = match &self.backend {
            Backend::Simulated { .. } => {
                let tap = ConnectTap::new(self, host, port);
                let result = Socket::connect_simulated(self.kernel.as_ref(), host, port).await;
                tap.finish(result.is_ok());
                result?
            }
            Backend::Real(Some(address_book)) => {
                Socket::connect_real(lookup_address(address_book, host, port)?).await?
            }
            Backend::Real(None) => Socket::connect_real((host.trim_matches(['[', ']']), port)).await?,
        };

        let connection = Connection { port: socket.ports()?.local, is_initiator: true };
        Ok(Stream::new(socket, connection, host.clone(), self.clone()))
    }

    /// Adds a segment to the queue of the link to `to`, and returns the segment's state.
    fn enqueue(&self, to: &str, size_bytes: usize) -> SegmentState {
        let Backend::Simulated { links, .. } = &self.backend else { return SegmentState::Ready };
        if !links.is_throttled(&self.local_host, to) {
            return SegmentState::Ready;
        }
        match links.enqueue(&self.local_host, to, size_bytes, message_log::now()) {
            Some(departure_time) => self.check_queue(to, departure_time),
            None => SegmentState::Ready,
        }
    }

    /// Returns the state of a queued segment. The segment is ready at `departure_time`, or as soon as the bandwidth
    /// limit is removed.
    fn check_queue(&self, to: &str, departure_time: Duration) -> SegmentState {
        let Backend::Simulated { links, .. } = &self.backend else { return SegmentState::Ready };
        let remaining_time = departure_time.saturating_sub(message_log::now());
        if remaining_time.is_zero() || !links.is_throttled(&self.local_host, to) {
            return SegmentState::Ready;
        }
        SegmentState::Queued(departure_time, Box::pin(tokio::time::sleep(remaining_time.min(QUEUE_POLL_INTERVAL))))
    }

    /// Returns the index of the event in the message log, if it is logged.
    fn record_event(
        &self,
        from: &Arc<str>,
        to: &Arc<str>,
        connection: Connection,
        event: MessageEvent,
        bytes: &[u8],
    ) -> Option<usize> {
        let Backend::Simulated { recorder, .. } = &self.backend else { return None };
        // Checks observe the system and are not part of it, so their traffic must not count as the effect of a fault.
        if [&**from, &**to].contains(&CHECKS_HOST) {
            return None;
        }

        process::note_traffic();
        Some(recorder.record_at(message_log::now(), from, to, connection, event, bytes))
    }
}

fn lookup_address(address_book: &AddressBook, host: &Arc<str>, port: u16) -> io::Result<SocketAddr> {
    let address = address_book.get(&(host.clone(), port)).copied();
    address.ok_or_else(|| io::Error::new(io::ErrorKind::NotFound, format!("no address for port {port} of {host}")))
}

/// A socket that accepts incoming connections.
pub struct Listener {
    acceptor: Acceptor,
    net: Net,
}

impl Listener {
    /// Listens on a real address, for a host that is [standalone](Net::standalone).
    pub(crate) async fn bind_standalone(addresses: &[SocketAddr]) -> io::Result<Listener> {
        Ok(Listener { acceptor: Acceptor::bind_real(addresses).await?, net: Net::standalone() })
    }

    pub(crate) fn local_address(&self) -> io::Result<SocketAddr> {
        match &self.acceptor {
            Acceptor::Simulated { turmoil_listener, .. } => {
                Ok((turmoil::lookup(&*self.net.local_host), turmoil_listener.local_addr()?.port()).into())
            }
            Acceptor::Real(listener) => listener.local_addr(),
        }
    }

    /// Waits for the next connection.
    pub async fn accept(&self) -> io::Result<Stream> {
        let (socket, port, peer) = self.acceptor.accept().await?;
        Ok(Stream::new(socket, Connection { port, is_initiator: false }, peer, self.net.clone()))
    }
}

/// A connection that delivers bytes in order while it is open, with no guarantee of delivery.
#[derive(Debug)]
pub struct Stream {
    socket: Socket,
    connection: Connection,
    peer: Arc<str>,
    pub(crate) net: Net,
    segment_state: SegmentState,
    /// Whether the stream carries frames. The caller then chooses an outcome for each frame.
    is_framed: bool,
    tap: Option<Box<StreamTap>>,
    causes: StreamCauses,
}

/// The state of the next segment to be written.
#[derive(Debug)]
enum SegmentState {
    /// The segment has not reached the link yet.
    Undecided,
    /// The segment is queued on a bandwidth-limited link until the given time. The timer periodically rechecks whether
    /// the limit still applies.
    Queued(Duration, Pin<Box<Sleep>>),
    /// The segment can be sent now.
    Ready,
}

/// The interval at which a queued segment rechecks the link's bandwidth limit.
const QUEUE_POLL_INTERVAL: Duration = Duration::from_millis(20);

impl Stream {
    fn new(socket: Socket, connection: Connection, peer: Arc<str>, net: Net) -> Stream {
        let tap = StreamTap::new(&socket, &net, &peer, !connection.is_initiator);
        let open_causes = |recorder| StreamCauses::open(recorder, &net.local_host, &peer, connection);
        let causes = net.cause_recorder().map_or_default(open_causes);
        Stream { socket, connection, peer, net, segment_state: SegmentState::Undecided, is_framed: false, tap, causes }
    }

    /// Returns the handle through which other tasks pass parents to this connection, and get them from it.
    pub fn causes(&self) -> StreamCauses {
        self.causes.clone()
    }

    /// Returns the name of the remote host.
    pub fn peer(&self) -> &Arc<str> {
        &self.peer
    }

    /// Returns the local and the remote address.
    pub(crate) fn addresses(&self) -> io::Result<[SocketAddr; 2]> {
        if let Socket::Real(stream) = &self.socket {
            return Ok([stream.local_addr()?, stream.peer_addr()?]);
        }

        let ports = self.socket.ports()?;
        let local_ip = turmoil::lookup(&*self.net.local_host);
        let peer_ip = turmoil::lookup(&*self.peer);
        let source_ip = if peer_ip.is_loopback() { peer_ip } else { local_ip };
        Ok([(source_ip, ports.local).into(), (peer_ip, ports.remote).into()])
    }

    /// Returns the port of the host that opened the connection.
    pub fn port(&self) -> u16 {
        self.connection.port
    }

    /// Makes the connection fail if the peer leaves data unacknowledged for `timeout`, as `TCP_USER_TIMEOUT` does. Without
    /// this, TCP retransmits for 15 minutes, and waits up to two minutes between two attempts.
    pub fn set_user_timeout(&self, timeout: Duration) {
        self.socket.set_user_timeout(timeout);
    }

    /// Resets the connection, as closing a socket with a linger time of zero does. Only a kernel's socket supports this.
    pub fn abort(self) {
        if let Socket::Simulated(stream) = &self.socket {
            stream.abort();
        }
    }

    /// Marks the stream as one that carries frames. The caller must choose an outcome for each frame, and tell
    /// [`Stream::causes`] about the frames that it writes and reads.
    pub(crate) fn into_framed(mut self) -> Stream {
        self.is_framed = true;
        self
    }

    /// Returns a function that randomly chooses and records the outcome for each frame sent on this stream.
    pub(crate) fn outcome_sampler(&self) -> impl Fn(&[u8]) -> DeliveryOutcome + 'static {
        let net = self.net.clone();
        let peer = self.peer.clone();
        move |frame| {
            let Backend::Simulated { links, .. } = &net.backend else { return DeliveryOutcome::Delivered };
            links.traffic().record_frame(&net.local_host, &peer, frame);
            links.sample_frame_outcome(&net.local_host, &peer)
        }
    }

    /// Polls until the link can accept the next segment of `size_bytes` bytes.
    fn poll_link(&mut self, cx: &mut Context<'_>, size_bytes: usize) -> Poll<()> {
        loop {
            self.segment_state = match &mut self.segment_state {
                SegmentState::Undecided => self.net.enqueue(&self.peer, size_bytes),
                SegmentState::Queued(departure_time, poll_timer) => {
                    ready!(poll_timer.as_mut().poll(cx));
                    self.net.check_queue(&self.peer, *departure_time)
                }
                SegmentState::Ready => return Poll::Ready(()),
            }
        }
    }
}

impl Drop for Stream {
    fn drop(&mut self) {
        self.socket.close();
    }
}

impl AsyncRead for Stream {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let previous_len = buffer.filled().len();
        let result = ready!(Pin::new(&mut self.socket).poll_read(cx, buffer));
        let received_bytes = &buffer.filled()[previous_len..];
        if let Some(tap) = &mut self.tap {
            tap.report_read(&result, received_bytes, buffer.remaining() > 0);
        }
        if !received_bytes.is_empty() {
            let sender_connection = Connection { is_initiator: !self.connection.is_initiator, ..self.connection };
            self.net.record_event(
                &self.peer,
                &self.net.local_host,
                sender_connection,
                MessageEvent::Deliver,
                received_bytes,
            );
            if !self.is_framed {
                self.causes.record_read(received_bytes.len());
            }
        }
        Poll::Ready(result)
    }
}

impl AsyncWrite for Stream {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &[u8]) -> Poll<io::Result<usize>> {
        ready!(self.poll_link(cx, buffer.len()));
        if self.causes.is_stalled() {
            return Poll::Pending;
        }

        let result = ready!(Pin::new(&mut self.socket).poll_write(cx, buffer));
        self.segment_state = SegmentState::Undecided;
        if let Some(tap) = &mut self.tap {
            tap.report_write(&result, buffer);
        }
        if let Ok(bytes_written) = result {
            let log_index = self.net.record_event(
                &self.net.local_host,
                &self.peer,
                self.connection,
                MessageEvent::Send,
                &buffer[..bytes_written],
            );
            if let Some(log_index) = log_index
                && !self.causes.record_write(bytes_written, log_index)
                && let Backend::Simulated { recorder, .. } = &self.net.backend
            {
                recorder.omit_last_payload();
            }
            if let Backend::Simulated { links, .. } = &self.net.backend
                && !self.is_framed
            {
                links.traffic().record_segment(&self.net.local_host, &self.peer, &buffer[..bytes_written]);
            }
        }
        Poll::Ready(result)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.socket).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let result = ready!(Pin::new(&mut self.socket).poll_shutdown(cx));
        if let (Ok(()), Some(tap)) = (&result, &mut self.tap) {
            tap.report_shutdown();
        }
        Poll::Ready(result)
    }
}
