//! Connects a node's process to the network. Lines that the process prints become messages, and incoming messages
//! become lines on its standard input.
//!
//! Every process first receives `init`, followed by `topology` in the `broadcast` workload. This also applies to a
//! process that restarts after a crash. The clients send it no request until it has responded.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use futures::future::LocalBoxFuture;
use netsplit_runtime::net::Net;
use netsplit_runtime::net::datagram::{DatagramSocket, Exchange};
use netsplit_runtime::net::readiness::ReadyGuard;
use netsplit_runtime::node::NodeError;
use netsplit_runtime::node::rng::labeled_rng;
use rand_chacha::ChaCha8Rng;
use serde_json::{Value as Json, json};
use tokio::task::spawn_local;
use tokio::time::sleep;

use super::address::{self, INIT_CLIENT, PORT};
use super::message::{Message, into_object, quote, quote_body};
use super::options::WorkloadKind;
use super::{Maelstrom, validation};
use crate::diagnosis::records::node_errors;
use crate::program_output::{LineBuffer, MAX_LINE_BYTES};
use crate::recording::log_capture::with_host;
use crate::stdio_protocol::{StdinWriter, StdioProtocol, StdioSession};

/// The time that a node has to complete initialization.
pub(super) const INIT_TIMEOUT: Duration = Duration::from_secs(10);

/// The latency of a message that a node sends to itself.
const LOOPBACK_LATENCY: Duration = Duration::from_millis(5);

/// The Maelstrom protocol settings that all nodes of a run share.
pub(crate) struct MaelstromProtocol {
    options: Maelstrom,
    nodes: Vec<Arc<str>>,
    seed: u64,
}

impl MaelstromProtocol {
    /// Creates the protocol settings for `nodes`.
    pub(crate) fn new(options: Maelstrom, nodes: &[String], seed: u64) -> MaelstromProtocol {
        MaelstromProtocol { options, nodes: nodes.iter().map(|node| node.as_str().into()).collect(), seed }
    }
}

impl StdioProtocol for MaelstromProtocol {
    fn start_session(
        self: Rc<Self>,
        node_index: usize,
        input: StdinWriter,
        net: &Net,
    ) -> LocalBoxFuture<'_, Result<Rc<dyn StdioSession>, NodeError>> {
        Box::pin(
            async move { Ok(Rc::new(Session::start(self, input, node_index, net).await?) as Rc<dyn StdioSession>) },
        )
    }
}

/// The initialization message that a process has not yet acknowledged.
#[derive(Clone, Copy, PartialEq, Eq)]
enum PendingAck {
    Init,
    Topology,
    Nothing,
}

/// A shared handle to the session with one process of a node.
#[derive(Clone)]
struct Session(Rc<Process>);

/// The connection to one running process of a node.
struct Process {
    protocol: Rc<MaelstromProtocol>,
    node_name: Arc<str>,
    /// Writes bytes to the standard input of the process.
    write_stdin: StdinWriter,
    net: Net,
    socket: DatagramSocket,
    state: RefCell<SessionState>,
}

struct SessionState {
    pending_ack: PendingAck,
    stdout_buffer: LineBuffer,
    /// Set once the process has completed initialization.
    readiness: Option<ReadyGuard>,
    /// The number of messages delivered to the process.
    delivered_count: u64,
    /// The number of messages that the process sent to other nodes and services. It wraps on overflow.
    sent_count: u16,
    rng: ChaCha8Rng,
}

impl StdioSession for Session {
    fn on_output(&self, bytes: &[u8]) {
        let lines = self.0.state.borrow_mut().stdout_buffer.push(bytes);
        for line in lines.iter().filter(|line| !line.trim_ascii().is_empty()) {
            match Message::parse(line) {
                Ok(message) => self.handle_outgoing(&message, line),
                Err(error) => node_errors::record(&self.0.node_name, error.anomaly, error.description),
            }
        }
    }

    fn on_exit(&self, status: i32) {
        node_errors::record(&self.0.node_name, node_errors::CRASH_ERROR_KIND, node_errors::describe_crash(status));
    }
}

impl Session {
    /// Starts a session with a newly spawned process on the node with index `node_index`.
    async fn start(
        protocol: Rc<MaelstromProtocol>,
        input: StdinWriter,
        node_index: usize,
        net: &Net,
    ) -> Result<Session, NodeError> {
        let name = protocol.nodes[node_index].clone();
        let state = SessionState {
            pending_ack: PendingAck::Init,
            stdout_buffer: LineBuffer::new(MAX_LINE_BYTES),
            readiness: None,
            delivered_count: 0,
            sent_count: 0,
            rng: labeled_rng(protocol.seed, &format!("latency of {name}")),
        };
        let socket = net.bind_datagram_socket(PORT).await?;
        let session = Session(Rc::new(Process {
            protocol,
            node_name: name,
            write_stdin: input,
            net: net.clone(),
            socket,
            state: RefCell::new(state),
        }));
        session.send_init_message(
            json!({ "type": "init", "node_id": *session.0.node_name, "node_ids": session.node_names(), "msg_id": 1 }),
        );
        spawn_local(session.clone().listen());
        spawn_local(session.clone().enforce_init_timeout());
        Ok(session)
    }

    fn node_names(&self) -> Vec<&str> {
        self.0.protocol.nodes.iter().map(|node| &**node).collect()
    }

    /// Delivers an initialization message directly to the process, bypassing the network.
    fn send_init_message(&self, body: Json) {
        let message = Message::new(INIT_CLIENT, &self.0.node_name, into_object(body));
        self.write_to_stdin(&message, &message.to_line());
    }

    fn write_to_stdin(&self, message: &Message, line: &[u8]) {
        let mut state = self.0.state.borrow_mut();
        state.delivered_count += 1;
        (self.0.write_stdin)(&message.line_with_id(line, state.delivered_count));
    }

    async fn listen(self) {
        while let Ok((_, line)) = self.0.socket.receive().await {
            self.handle_incoming(&line);
        }
    }

    async fn enforce_init_timeout(self) {
        sleep(INIT_TIMEOUT).await;
        let (unacknowledged_type, anomaly) = match self.0.state.borrow().pending_ack {
            PendingAck::Init => ("init", "no-init-ok"),
            PendingAck::Topology => ("topology", "no-topology-ok"),
            PendingAck::Nothing => return,
        };
        let text = format!(
            "did not respond to `{unacknowledged_type}` within {} s. The node must print a message with the type `{unacknowledged_type}_ok` and an \
             `in_reply_to` field, and then flush standard output",
            INIT_TIMEOUT.as_secs()
        );
        node_errors::record(&self.0.node_name, anomaly, text);
    }

    fn handle_incoming(&self, line: &[u8]) {
        let Ok(message) = Message::parse(line) else { return };
        if self.0.protocol.options.log_net_recv {
            self.log("receives", line);
        }
        self.write_to_stdin(&message, line);
    }

    fn log(&self, action: &str, line: &[u8]) {
        with_host(&self.0.node_name, || tracing::info!("{action} {}", String::from_utf8_lossy(line).trim()));
    }

    fn handle_outgoing(&self, message: &Message, line: &[u8]) {
        let Process { protocol, node_name: name, .. } = &*self.0;
        if message.dest == INIT_CLIENT {
            return self.handle_init_response(message);
        }
        if protocol.options.log_net_send {
            self.log("sends", line);
        }
        // A node may forward a request with the client as its `src`, so that the response goes directly to the client.
        // Any known name is therefore accepted.
        if address::resolve(&message.src, &protocol.nodes).is_none() {
            let text = format!("sent a message with the unknown `src` {}; set `src` to {name}", quote(&message.src));
            node_errors::record(name, "unknown-src", text);
        }
        let Some((host, port)) = address::resolve(&message.dest, &protocol.nodes) else {
            let text =
                format!("sent {} to the unknown destination {}", quote(&message.summary()), quote(&message.dest));
            return node_errors::record(name, "unknown-dest", text);
        };
        if host == *name {
            return self.send_to_self(line.to_vec());
        }
        let is_to_client = port != PORT;
        let exchange = if is_to_client {
            address::exchange_id(&message.dest, message.in_reply_to().unwrap_or_default(), true)
        } else {
            let state = &mut *self.0.state.borrow_mut();
            state.sent_count = state.sent_count.wrapping_add(1);
            Exchange { number: state.sent_count, is_answer: false }
        };
        let delay = if is_to_client {
            Duration::ZERO
        } else {
            protocol.options.sample_send_delay(&mut self.0.state.borrow_mut().rng, protocol.nodes.contains(&host))
        };
        self.0.socket.send((&host, port), exchange, line, message.summary().as_bytes(), delay);
    }

    /// Handles the process's response to `init` or `topology`.
    fn handle_init_response(&self, message: &Message) {
        let Process { protocol, node_name: name, .. } = &*self.0;
        let pending_ack = self.0.state.borrow().pending_ack;
        let (expected_type, expected_id) = match pending_ack {
            PendingAck::Init => ("init_ok", 1),
            PendingAck::Topology => ("topology_ok", 2),
            PendingAck::Nothing => return,
        };
        // Like every client, this one ignores other messages, such as a second `init_ok`.
        if message.in_reply_to() != Some(expected_id) {
            return;
        }
        if message.message_type() != expected_type {
            let text = format!(
                "sent the response {}, but netsplit expected `{expected_type}` with `in_reply_to` {expected_id}",
                quote_body(&message.body)
            );
            return node_errors::record(name, "unfit-answer", text);
        }
        if pending_ack == PendingAck::Topology {
            let request = into_object(json!({ "type": "topology" }));
            if let Some(invalid) = validation::validate(protocol.options.workload, &request, &message.body) {
                node_errors::record(name, "unfit-answer", invalid.description);
            }
        }
        if pending_ack == PendingAck::Init && protocol.options.workload == WorkloadKind::Broadcast {
            self.0.state.borrow_mut().pending_ack = PendingAck::Topology;
            let topology = protocol.options.topology.neighbors(&self.node_names());
            return self.send_init_message(json!({ "type": "topology", "topology": topology, "msg_id": 2 }));
        }

        let mut state = self.0.state.borrow_mut();
        state.pending_ack = PendingAck::Nothing;
        state.readiness = Some(self.0.net.announce_ready());
    }

    fn send_to_self(&self, line: Vec<u8>) {
        let session = self.clone();
        spawn_local(async move {
            sleep(LOOPBACK_LATENCY).await;
            session.handle_incoming(&line);
        });
    }
}
