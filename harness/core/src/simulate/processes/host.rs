//! A node's host: it starts the program, and listens for it where the simulation's own clients connect.
//!
//! Its tasks are the machine's and not the process's: they go on while the process is paused, as a kernel does.

use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;

use netsplit_processes::Refusal;
use netsplit_runtime::net::{Net, Stream};
use netsplit_runtime::node::NodeError;
use tokio::sync::mpsc::UnboundedReceiver;
use tokio::task::spawn_local;
use tokio::time::sleep;

use super::engine::Programs;
use crate::stdio_protocol::StdioSession;

/// What a program needs its host for.
pub(super) enum HostCommand {
    /// Take connections on this port.
    Listen(u16),
    /// The program printed this, and speaks with others so.
    Printed(Vec<u8>),
    /// The program ended by itself.
    Exit(i32, String),
}

/// How long it waits before it looks again whether a program has room for another connection: as long as Linux does.
const SYN_RETRY_DELAY: Duration = Duration::from_secs(1);

impl Programs {
    /// Runs the program of a node. It ends when the program does, and says why.
    pub(crate) async fn run_node(self, node: usize, net: Net) -> Result<(), NodeError> {
        let commands = self.0.borrow_mut().start(node);
        let protocol = self.0.borrow().protocol.clone();
        let session = match protocol {
            Some(protocol) => {
                let programs = self.clone();
                let input = Rc::new(move |bytes: &[u8]| programs.write_input(node, bytes));
                Some(protocol.start_session(node, input, &net).await?)
            }
            None => None,
        };
        self.serve(node, net, commands, session).await
    }

    /// Does what a program needs its host for, until it ends. One that speaks by its standard output has a `session`.
    pub(super) async fn serve(
        self,
        node: usize,
        net: Net,
        mut commands: UnboundedReceiver<HostCommand>,
        session: Option<Rc<dyn StdioSession>>,
    ) -> Result<(), NodeError> {
        self.0.borrow_mut().links.attach(&net);
        let mut ports = BTreeSet::new();
        while let Some(command) = commands.recv().await {
            match command {
                HostCommand::Listen(port) if ports.insert(port) => {
                    spawn_local(self.clone().accept(node, net.clone(), port));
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
        // Another process of this host gets the orders now; this one is about to be dropped.
        std::future::pending().await
    }

    /// Takes connections until the host is stopped.
    async fn accept(self, node: usize, net: Net, port: u16) {
        let listener = match net.listen(port).await {
            Ok(listener) => listener,
            Err(error) => return tracing::warn!("cannot accept connections on port {port}: {error}"),
        };
        while let Ok(stream) = listener.accept().await {
            match self.accept_connection(node, port, &stream) {
                Ok((end, events)) => drop(spawn_local(self.clone().forward_connection(end, stream, events))),
                Err(Refusal::TimedOut) => drop(spawn_local(self.clone().retry_connection(node, port, stream))),
                // Whoever opened it sees it end.
                Err(_) => {}
            }
        }
    }

    /// Brings a connection to a program that has more to accept than it wants to wait: a kernel then takes no other, and what opens
    /// one is sent again.
    async fn retry_connection(self, node: usize, port: u16, stream: Stream) {
        loop {
            sleep(SYN_RETRY_DELAY).await;
            match self.accept_connection(node, port, &stream) {
                Ok((end, events)) => return self.forward_connection(end, stream, events).await,
                Err(Refusal::TimedOut) => {}
                Err(_) => return,
            }
        }
    }
}
