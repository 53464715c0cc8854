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
    pub(super) sends: UnboundedSender<Sent>,
}

/// What the task that carries a connection is sent.
#[derive(Debug)]
pub(super) enum Sent {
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
enum Over {
    /// Both sides have finished.
    Closed,
    /// The program broke it.
    ByProgram,
    /// The other side or the network broke it.
    Broken,
}

/// The largest segment.
const SEGMENT_BYTES: usize = 64 << 10;

/// A program that has not read so much yet gets no more. Its peer will wait when the network is full, too.
const UNREAD_BYTES: usize = 1 << 20;

/// How often it looks whether the program has read.
const LOOK: Duration = Duration::from_millis(5);

/// The first port of connections that come in. Programs take theirs from 32768 on, and the engine knows a connection by its address.
const FIRST_PORT: u16 = 10_000;

/// The first port of the simulated network's.
const FIRST_SIMULATED_PORT: u16 = 49_152;

impl Programs {
    /// Brings a connection that came in on `port` to the program, if it takes one there now.
    pub(super) fn arrives(
        &self,
        node: usize,
        port: u16,
        stream: &Stream,
    ) -> Result<(End, UnboundedReceiver<Sent>), Refusal> {
        let state = &mut *self.0.borrow_mut();
        let peer = stream.peer();
        let address = state.nodes.iter().find(|node| node.name == **peer).map_or(CLIENTS_ADDRESS, |node| node.address);
        let from = SocketAddrV4::new(address, FIRST_PORT + stream.port().saturating_sub(FIRST_SIMULATED_PORT));
        let id = state.nodes[node].id;
        let end = match state.engine.dial(id, port, from) {
            // Clients also reach a program that listens on its loopback alone.
            Err(Refusal::Refused) => {
                state.engine.dial(id, port, SocketAddrV4::new(Ipv4Addr::LOCALHOST, from.port()))?
            }
            answer => answer?,
        };
        state.engine.pace(end);
        Ok((end, state.connects(end, node, peer.clone())))
    }

    /// The connections between these hosts are dead: what was lost on them is never sent again. Their programs learn it.
    pub(crate) fn lose_connections(&self, a: &str, b: &str) {
        let State { connections, nodes, .. } = &*self.0.borrow();
        for connection in connections.values() {
            let ends = [nodes[connection.node].name.as_str(), &connection.peer];
            if ends == [a, b] || ends == [b, a] {
                // It fails when the connection has just ended.
                let _ = connection.sends.send(Sent::Lost);
            }
        }
    }

    /// Carries bytes until both sides have finished, or one has broken the connection.
    pub(super) async fn carry(self, end: End, stream: Stream, sent: UnboundedReceiver<Sent>) {
        let (reader, writer) = tokio::io::split(stream);
        let open_halves = Cell::new(2);
        let ended =
            tokio::try_join!(self.receive(end, reader, &open_halves), self.send(end, writer, sent, &open_halves));
        let state = &mut *self.0.borrow_mut();
        state.connections.remove(&end);
        if let Err(Over::Broken) = ended
            && let Err(error) = state.engine.reset(end)
        {
            state.fail(error);
        }
    }

    /// From the client to the program.
    async fn receive(&self, end: End, mut reader: ReadHalf<Stream>, open_halves: &Cell<u8>) -> Result<(), Over> {
        let mut bytes = vec![0; SEGMENT_BYTES];
        loop {
            while self.0.borrow().engine.unread_bytes(end) > UNREAD_BYTES {
                tokio::time::sleep(LOOK).await;
            }
            let count = reader.read(&mut bytes).await.map_err(|_| Over::Broken)?;
            let engine = &mut self.0.borrow_mut().engine;
            if count == 0 {
                engine.finish(end);
                return finished(open_halves);
            }
            engine.deliver(end, &bytes[..count]);
        }
    }

    /// From the program to the client. It goes on when the program has finished: it may still break the connection.
    async fn send(
        &self,
        end: End,
        mut writer: WriteHalf<Stream>,
        mut sent: UnboundedReceiver<Sent>,
        open_halves: &Cell<u8>,
    ) -> Result<(), Over> {
        while let Some(next) = sent.recv().await {
            match next {
                Sent::Bytes(bytes) => {
                    for segment in bytes.chunks(SEGMENT_BYTES) {
                        writer.write_all(segment).await.map_err(|_| Over::Broken)?;
                        self.0.borrow_mut().engine.passed_on(end, segment.len());
                    }
                }
                Sent::Finish => {
                    writer.shutdown().await.map_err(|_| Over::Broken)?;
                    finished(open_halves)?;
                }
                Sent::Reset => return Err(Over::ByProgram),
                Sent::Lost => return Err(Over::Broken),
            }
        }
        Err(Over::Closed)
    }
}

/// One of the two directions is over, and with the second one the connection.
fn finished(open_halves: &Cell<u8>) -> Result<(), Over> {
    open_halves.set(open_halves.get() - 1);
    if open_halves.get() == 0 { Err(Over::Closed) } else { Ok(()) }
}
