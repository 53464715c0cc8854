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
use crate::dialogue::Dialogue;

/// What a program needs its host for.
pub(super) enum Order {
    /// Take connections on this port.
    Listen(u16),
    /// The program printed this, and speaks with others so.
    Printed(Vec<u8>),
    /// The program ended by itself.
    End(i32, String),
}

/// How long it waits before it looks again whether a program has room for another connection: as long as Linux does.
const AGAIN: Duration = Duration::from_secs(1);

impl Programs {
    /// Runs the program of a node. It ends when the program does, and says why.
    pub(crate) async fn live(self, node: usize, net: Net) -> Result<(), NodeError> {
        let orders = self.0.borrow_mut().start(node);
        let protocol = self.0.borrow().protocol.clone();
        let dialogue = match protocol {
            Some(protocol) => {
                let programs = self.clone();
                let input = Rc::new(move |bytes: &[u8]| programs.write_input(node, bytes));
                Some(protocol.begin(node, input, &net).await?)
            }
            None => None,
        };
        self.serve(node, net, orders, dialogue).await
    }

    /// Does what a program needs its host for, until it ends. One that speaks by its standard output has a `dialogue`.
    pub(super) async fn serve(
        self,
        node: usize,
        net: Net,
        mut orders: UnboundedReceiver<Order>,
        dialogue: Option<Rc<dyn Dialogue>>,
    ) -> Result<(), NodeError> {
        self.0.borrow_mut().links.join(&net);
        let mut ports = BTreeSet::new();
        while let Some(order) = orders.recv().await {
            match order {
                Order::Listen(port) if ports.insert(port) => {
                    spawn_local(self.clone().accept(node, net.clone(), port));
                }
                Order::Listen(_) => {}
                Order::Printed(bytes) => {
                    if let Some(dialogue) = &dialogue {
                        dialogue.printed(&bytes);
                    }
                }
                Order::End(status, reason) => {
                    if let Some(dialogue) = &dialogue {
                        dialogue.ended(status);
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
            match self.arrives(node, port, &stream) {
                Ok((end, sent)) => drop(spawn_local(self.clone().carry(end, stream, sent))),
                Err(Refusal::TimedOut) => drop(spawn_local(self.clone().arrives_later(node, port, stream))),
                // Whoever opened it sees it end.
                Err(_) => {}
            }
        }
    }

    /// Brings a connection to a program that has more to accept than it wants to wait: a kernel then takes no other, and what opens
    /// one is sent again.
    async fn arrives_later(self, node: usize, port: u16, stream: Stream) {
        loop {
            sleep(AGAIN).await;
            match self.arrives(node, port, &stream) {
                Ok((end, sent)) => return self.carry(end, stream, sent).await,
                Err(Refusal::TimedOut) => {}
                Err(_) => return,
            }
        }
    }
}
