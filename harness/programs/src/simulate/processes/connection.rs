//! Forwards bytes in both directions between a real program and a simulated client.

use std::cell::Cell;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::sync::Arc;
use std::time::Duration;

use netsplit_processes::{End, Refusal};
use netsplit_runtime::net::Stream;
use tokio::io::{AsyncReadExt, AsyncWriteExt, ReadHalf, WriteHalf};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender};

use super::engine::Programs;
use super::open_requests::ConnectionWatch;
use crate::config_types::node_program::CLIENTS_ADDRESS;

/// A connection that a simulated client opened to a program.
pub(super) struct Connection {
    /// The index of the node that runs the program.
    pub(super) node_index: usize,
    /// The host at the other end.
    pub(super) peer: Arc<str>,
    /// The channel to the task that forwards the connection's bytes.
    pub(super) events_tx: UnboundedSender<ConnectionEvent>,
}

/// An event for the task that forwards a connection.
#[derive(Debug)]
pub(super) enum ConnectionEvent {
    /// The program sent these bytes.
    Bytes(Vec<u8>),
    /// The program shut down its sending side.
    Shutdown,
    /// The program reset the connection.
    Reset,
}

/// The reason that a connection ended.
enum CloseReason {
    /// Both sides shut down cleanly.
    Closed,
    /// The program reset the connection.
    ResetByProgram,
    /// The peer or the network broke the connection.
    Broken,
}

/// The maximum size of a segment.
const MAX_SEGMENT_BYTES: usize = 64 << 10;

/// The maximum amount of unread data for a program. Above this limit, delivery pauses, and the peer blocks once the
/// network buffers are also full.
const MAX_UNREAD_BYTES: usize = 1 << 20;

/// The interval for checking whether the program has read its pending data.
const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// The first source port for incoming connections. Programs use ports from 32768 upward, and the ranges must not
/// overlap because the engine identifies a connection by its address.
const FIRST_INCOMING_PORT: u16 = 10_000;

/// The first ephemeral port of the simulated network.
const FIRST_SIMULATED_PORT: u16 = 49_152;

/// Returns the source port that a program sees for a connection from this port of the simulated network.
pub(crate) fn incoming_source_port(simulated_port: u16) -> u16 {
    FIRST_INCOMING_PORT + simulated_port.saturating_sub(FIRST_SIMULATED_PORT)
}

impl Programs {
    /// Passes an incoming connection on `port` to the program. Fails if the program is not currently accepting
    /// connections on that port.
    pub(super) fn accept_connection(
        &self,
        node_index: usize,
        port: u16,
        stream: &Stream,
    ) -> Result<(End, UnboundedReceiver<ConnectionEvent>), Refusal> {
        let state = &mut *self.0.borrow_mut();
        let peer = stream.peer();
        let address = state
            .nodes
            .iter()
            .find(|peer_node| peer_node.name == **peer)
            .map_or(CLIENTS_ADDRESS, |peer_node| peer_node.address);
        let source_address = SocketAddrV4::new(address, incoming_source_port(stream.port()));
        let id = state.nodes[node_index].id;
        let endpoint = match state.engine.dial(id, port, source_address) {
            // Clients can also reach a program that listens only on its loopback address.
            Err(Refusal::Refused) => {
                state.engine.dial(id, port, SocketAddrV4::new(Ipv4Addr::LOCALHOST, source_address.port()))?
            }
            result => result?,
        };
        state.engine.enable_flow_control(endpoint);
        Ok((endpoint, state.register_connection(endpoint, node_index, peer.clone())))
    }

    /// Forwards bytes until both sides have shut down or one side breaks the connection.
    pub(super) async fn forward_connection(
        self,
        endpoint: End,
        mut stream: Stream,
        events: UnboundedReceiver<ConnectionEvent>,
    ) {
        let (reader, writer) = tokio::io::split(&mut stream);
        let (open_halves, watch) = (Cell::new(2), self.watch_connection(endpoint));
        let result = tokio::try_join!(
            self.forward_to_program(endpoint, reader, &open_halves, &watch),
            self.forward_to_client(endpoint, writer, events, &open_halves, &watch)
        );
        let state = &mut *self.0.borrow_mut();
        state.connections.remove(&endpoint);
        match result {
            Err(CloseReason::Broken) => state.engine.reset(endpoint).unwrap_or_else(|error| state.fail(error)),
            Err(CloseReason::ResetByProgram) => stream.abort(),
            Ok(_) | Err(CloseReason::Closed) => {}
        }
    }

    /// Forwards bytes from the client to the program.
    async fn forward_to_program(
        &self,
        endpoint: End,
        mut reader: ReadHalf<&mut Stream>,
        open_halves: &Cell<u8>,
        watch: &ConnectionWatch,
    ) -> Result<(), CloseReason> {
        let mut buffer = vec![0; MAX_SEGMENT_BYTES];
        loop {
            while self.0.borrow().engine.unread_bytes(endpoint) > MAX_UNREAD_BYTES {
                tokio::time::sleep(POLL_INTERVAL).await;
            }
            let bytes_read = reader.read(&mut buffer).await.map_err(|_| CloseReason::Broken)?;
            if bytes_read == 0 {
                watch.delay_close().await;
            } else {
                watch.record_request(&buffer[..bytes_read]);
            }
            let engine = &mut self.0.borrow_mut().engine;
            if bytes_read == 0 {
                engine.finish(endpoint);
                return close_half(open_halves);
            }
            engine.deliver(endpoint, &buffer[..bytes_read]);
        }
    }

    /// Forwards bytes from the program to the client. This continues after the program shuts down its side, because the
    /// program may still reset the connection.
    async fn forward_to_client(
        &self,
        endpoint: End,
        mut writer: WriteHalf<&mut Stream>,
        mut events: UnboundedReceiver<ConnectionEvent>,
        open_halves: &Cell<u8>,
        watch: &ConnectionWatch,
    ) -> Result<(), CloseReason> {
        while let Some(event) = events.recv().await {
            watch.record_response();
            match event {
                ConnectionEvent::Bytes(bytes) => {
                    for segment in bytes.chunks(MAX_SEGMENT_BYTES) {
                        writer.write_all(segment).await.map_err(|_| CloseReason::Broken)?;
                        self.0.borrow_mut().engine.acknowledge_sent(endpoint, segment.len());
                    }
                }
                ConnectionEvent::Shutdown => {
                    watch.record_shutdown();
                    writer.shutdown().await.map_err(|_| CloseReason::Broken)?;
                    close_half(open_halves)?;
                }
                ConnectionEvent::Reset => return Err(CloseReason::ResetByProgram),
            }
        }
        Err(CloseReason::Closed)
    }
}

/// Marks one direction as closed. Returns `Closed` once both directions are closed.
fn close_half(open_halves: &Cell<u8>) -> Result<(), CloseReason> {
    open_halves.set(open_halves.get() - 1);
    if open_halves.get() == 0 { Err(CloseReason::Closed) } else { Ok(()) }
}
