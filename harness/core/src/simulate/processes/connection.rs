//! Carries the bytes of one connection between a program and a client of the simulation's own, both ways.

use std::cell::Cell;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::sync::Arc;
use std::time::Duration;

use netsplit_processes::{End, Refusal};
use netsplit_runtime::net::Stream;
use tokio::io::{AsyncReadExt, AsyncWriteExt, ReadHalf, WriteHalf};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender};

use super::engine::{Programs, State};
use crate::cluster::node_program::CLIENTS_ADDRESS;

/// A connection that a client opened, as its program sees it.
pub(super) struct Connection {
    /// The node of the program.
    pub(super) node: usize,
    /// The host at the other end.
    pub(super) peer: Arc<str>,
    /// To the task that carries its bytes.
    pub(super) events_tx: UnboundedSender<ConnectionEvent>,
}

/// What the task that carries a connection is sent.
#[derive(Debug)]
pub(super) enum ConnectionEvent {
    /// The program sent this.
    Bytes(Vec<u8>),
    /// It will send no more.
    Finish,
    /// It broke the connection.
    Reset,
    /// The network has lost the connection.
    Lost,
}

/// Why a connection is over.
enum CloseReason {
    /// Both sides have finished.
    Closed,
    /// The program broke it.
    ResetByProgram,
    /// The other side or the network broke it.
    Broken,
}

/// The largest segment.
const MAX_SEGMENT_BYTES: usize = 64 << 10;

/// A program that has not read so much yet gets no more. Its peer will wait when the network is full, too.
const MAX_UNREAD_BYTES: usize = 1 << 20;

/// How often it looks whether the program has read.
const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// The first port of connections that come in. Programs take theirs from 32768 on, and the engine knows a connection by its address.
const FIRST_INCOMING_PORT: u16 = 10_000;

/// The first port of the simulated network's.
const FIRST_SIMULATED_PORT: u16 = 49_152;

impl Programs {
    /// Brings a connection that came in on `port` to the program, if it takes one there now.
    pub(super) fn accept_connection(
        &self,
        node: usize,
        port: u16,
        stream: &Stream,
    ) -> Result<(End, UnboundedReceiver<ConnectionEvent>), Refusal> {
        let state = &mut *self.0.borrow_mut();
        let peer = stream.peer();
        let address = state.nodes.iter().find(|node| node.name == **peer).map_or(CLIENTS_ADDRESS, |node| node.address);
        let from = SocketAddrV4::new(address, FIRST_INCOMING_PORT + stream.port().saturating_sub(FIRST_SIMULATED_PORT));
        let id = state.nodes[node].id;
        let end = match state.engine.dial(id, port, from) {
            // Clients also reach a program that listens on its loopback alone.
            Err(Refusal::Refused) => {
                state.engine.dial(id, port, SocketAddrV4::new(Ipv4Addr::LOCALHOST, from.port()))?
            }
            result => result?,
        };
        state.engine.enable_flow_control(end);
        Ok((end, state.register_connection(end, node, peer.clone())))
    }

    /// The connections between these hosts are dead: what was lost on them is never sent again. Their programs learn it.
    pub(crate) fn lose_connections(&self, a: &str, b: &str) {
        let State { connections, nodes, .. } = &*self.0.borrow();
        for connection in connections.values() {
            let ends = [nodes[connection.node].name.as_str(), &connection.peer];
            if ends == [a, b] || ends == [b, a] {
                // It fails when the connection has just ended.
                let _ = connection.events_tx.send(ConnectionEvent::Lost);
            }
        }
    }

    /// Carries bytes until both sides have finished, or one has broken the connection.
    pub(super) async fn forward_connection(self, end: End, stream: Stream, events: UnboundedReceiver<ConnectionEvent>) {
        let (reader, writer) = tokio::io::split(stream);
        let open_halves = Cell::new(2);
        let result = tokio::try_join!(
            self.forward_to_program(end, reader, &open_halves),
            self.forward_to_client(end, writer, events, &open_halves)
        );
        let state = &mut *self.0.borrow_mut();
        state.connections.remove(&end);
        if let Err(CloseReason::Broken) = result
            && let Err(error) = state.engine.reset(end)
        {
            state.fail(error);
        }
    }

    /// From the client to the program.
    async fn forward_to_program(
        &self,
        end: End,
        mut reader: ReadHalf<Stream>,
        open_halves: &Cell<u8>,
    ) -> Result<(), CloseReason> {
        let mut bytes = vec![0; MAX_SEGMENT_BYTES];
        loop {
            while self.0.borrow().engine.unread_bytes(end) > MAX_UNREAD_BYTES {
                tokio::time::sleep(POLL_INTERVAL).await;
            }
            let count = reader.read(&mut bytes).await.map_err(|_| CloseReason::Broken)?;
            let engine = &mut self.0.borrow_mut().engine;
            if count == 0 {
                engine.finish(end);
                return close_half(open_halves);
            }
            engine.deliver(end, &bytes[..count]);
        }
    }

    /// From the program to the client. It goes on when the program has finished: it may still break the connection.
    async fn forward_to_client(
        &self,
        end: End,
        mut writer: WriteHalf<Stream>,
        mut events: UnboundedReceiver<ConnectionEvent>,
        open_halves: &Cell<u8>,
    ) -> Result<(), CloseReason> {
        while let Some(event) = events.recv().await {
            match event {
                ConnectionEvent::Bytes(bytes) => {
                    for segment in bytes.chunks(MAX_SEGMENT_BYTES) {
                        writer.write_all(segment).await.map_err(|_| CloseReason::Broken)?;
                        self.0.borrow_mut().engine.acknowledge_sent(end, segment.len());
                    }
                }
                ConnectionEvent::Finish => {
                    writer.shutdown().await.map_err(|_| CloseReason::Broken)?;
                    close_half(open_halves)?;
                }
                ConnectionEvent::Reset => return Err(CloseReason::ResetByProgram),
                ConnectionEvent::Lost => return Err(CloseReason::Broken),
            }
        }
        Err(CloseReason::Closed)
    }
}

/// One of the two directions is over, and with the second one the connection.
fn close_half(open_halves: &Cell<u8>) -> Result<(), CloseReason> {
    open_halves.set(open_halves.get() - 1);
    if open_halves.get() == 0 { Err(CloseReason::Closed) } else { Ok(()) }
}
