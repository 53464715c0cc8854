//! The host task of a node. It starts the program, and accepts connections from simulated clients on the program's
//! behalf.
//!
//! These tasks belong to the machine and not to the process. Like a kernel, they keep running while the process is
//! paused.

use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;

use crate::stdio_protocol::StdioSession;
use netsplit_processes::Refusal;
use netsplit_runtime::net::{Net, Stream};
use netsplit_runtime::node::NodeError;
use tokio::sync::mpsc::UnboundedReceiver;
use tokio::time::sleep;

use super::engine::Programs;
use crate::simulate::tasks::spawn_task;

/// A command from a program to its host task.
pub(super) enum HostCommand {
    /// Accept connections on this port.
    Listen(u16),
    /// The program printed these bytes as part of its standard I/O protocol.
    Printed(Vec<u8>),
    /// The program exited on its own, with this status and reason.
    Exit(i32, String),
}

/// The delay before a connection is retried when the program's accept queue is full. It matches Linux's SYN
/// retransmission timeout.
const SYN_RETRY_DELAY: Duration = Duration::from_secs(1);

impl Programs {
    /// Runs the program of a node until it exits. The error describes the exit.
    pub(crate) async fn run_node(self, node_index: usize, net: Net) -> Result<(), NodeError> {
        self.wait_for_dependencies(node_index).await;
        let commands = self.0.borrow_mut().start(node_index);
        let protocol = self.0.borrow().protocol.clone();
        let session = match protocol {
            Some(protocol) => {
                let programs = self.clone();
                let write_stdin = Rc::new(move |bytes: &[u8]| programs.write_input(node_index, bytes));
                Some(protocol.start_session(node_index, write_stdin, &net).await?)
            }
            None => None,
        };
        self.handle_commands(node_index, net, commands, session).await
    }

    /// Handles a program's commands until the program exits. `session` is set if the program communicates over standard
    /// I/O.
    pub(super) async fn handle_commands(
        self,
        node_index: usize,
        net: Net,
        mut commands: UnboundedReceiver<HostCommand>,
        session: Option<Rc<dyn StdioSession>>,
    ) -> Result<(), NodeError> {
        self.0.borrow_mut().links.attach(&net);
        let mut listening_ports = BTreeSet::new();
        while let Some(command) = commands.recv().await {
            match command {
                HostCommand::Listen(port) if listening_ports.insert(port) => {
                    spawn_task(self.clone().accept_loop(node_index, net.clone(), port));
                }
                HostCommand::Listen(_) => {}
                HostCommand::Printed(bytes) => {
                    if let Some(session) = &session {
                        session.on_output(&bytes);
                    }
                }
                HostCommand::Exit(status, reason) => {
                    if let Some(session) = &session {
                        session.on_exit(status);
                    }
                    return Err(reason.into());
                }
            }
        }
        // A newer process on this host now receives the commands, and this task is about to be dropped.
        std::future::pending().await
    }

    /// Accepts connections until the host is stopped.
    async fn accept_loop(self, node_index: usize, net: Net, port: u16) {
        let listener = match net.listen(port).await {
            Ok(listener) => listener,
            Err(error) => return tracing::warn!("cannot accept connections on port {port}: {error}"),
        };
        while let Ok(stream) = listener.accept().await {
            match self.accept_connection(node_index, port, &stream) {
                Ok((endpoint, events)) => spawn_task(self.clone().forward_connection(endpoint, stream, events)),
                Err(Refusal::TimedOut) => spawn_task(self.clone().retry_connection(node_index, port, stream)),
                // The program has closed its listener, which the engine notices only now.
                Err(_) => stream.abort(),
            }
        }
    }

    /// Retries a connection while the program's accept queue is full. A kernel drops the SYN in that case, and the
    /// client retransmits it.
    async fn retry_connection(self, node_index: usize, port: u16, stream: Stream) {
        loop {
            sleep(SYN_RETRY_DELAY).await;
            match self.accept_connection(node_index, port, &stream) {
                Ok((end, events)) => return self.forward_connection(end, stream, events).await,
                Err(Refusal::TimedOut) => {}
                Err(_) => return stream.abort(),
            }
        }
    }
}
