//! A node's program and the network: what it prints becomes messages, and what arrives becomes lines on its standard input.
//!
//! A process begins with `init`, and for `broadcast` with `topology`, whoever it was before a crash.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use futures::future::LocalBoxFuture;
use netsplit_runtime::net::Net;
use netsplit_runtime::net::datagram::{Datagrams, Exchange};
use netsplit_runtime::node::NodeError;
use netsplit_runtime::node::dice::labeled_rng;
use rand_chacha::ChaCha8Rng;
use serde_json::{Map, Value as Json, json};
use tokio::task::spawn_local;
use tokio::time::sleep;

use super::address::{self, INIT_CLIENT, PORT};
use super::message::{Message, into_object, quote};
use super::options::Kind;
use super::{Maelstrom, validation};
use crate::program_output::{LineBuffer, MAX_LINE_BYTES};
use crate::recording::log::with_host;
use crate::recording::node_errors;
use crate::stdio_protocol::{Input, Protocol, StdioSession};

/// How long a node has to answer `init`.
const INIT_TIMEOUT: Duration = Duration::from_secs(10);

/// How long a message to oneself takes.
const LOOPBACK_LATENCY: Duration = Duration::from_millis(5);

/// What all nodes of a run have in common.
pub(crate) struct MaelstromProtocol {
    options: Maelstrom,
    nodes: Vec<Arc<str>>,
    seed: u64,
}

impl MaelstromProtocol {
    /// That of these nodes.
    pub(crate) fn new(options: Maelstrom, nodes: &[String], seed: u64) -> MaelstromProtocol {
        MaelstromProtocol { options, nodes: nodes.iter().map(|node| node.as_str().into()).collect(), seed }
    }
}

impl Protocol for MaelstromProtocol {
    fn start_session(
        self: Rc<Self>,
        node: usize,
        input: Input,
        net: &Net,
    ) -> LocalBoxFuture<'_, Result<Rc<dyn StdioSession>, NodeError>> {
        let starting = Session::start(self, input, node, net);
        async move { Ok(Rc::new(starting.await?) as Rc<dyn StdioSession>) }.boxed_local()
    }
}

/// What a process has yet to answer.
#[derive(Clone, Copy, PartialEq, Eq)]
enum PendingAck {
    Init,
    Topology,
    Nothing,
}

/// One process of a node; clones are the same.
#[derive(Clone)]
struct Session(Rc<Process>);

struct Process {
    protocol: Rc<MaelstromProtocol>,
    name: Arc<str>,
    input: Input,
    socket: Datagrams,
    state: RefCell<State>,
}

struct State {
    pending_ack: PendingAck,
    buffer: LineBuffer,
    /// What each client asked last.
    last_requests: BTreeMap<String, Message>,
    /// How many messages it was given.
    delivered_count: u64,
    /// How many it sent to other nodes.
    sent_count: u16,
    rng: ChaCha8Rng,
}

impl StdioSession for Session {
    fn on_output(&self, bytes: &[u8]) {
        let lines = self.0.state.borrow_mut().buffer.push(bytes);
        for line in lines.iter().filter(|line| !line.trim_ascii().is_empty()) {
            match Message::parse(line) {
                Ok(message) => self.handle_outgoing(&message, line),
                Err(error) => node_errors::record(&self.0.name, error.kind, error.text),
            }
        }
    }

    fn on_exit(&self, status: i32) {
        node_errors::record(&self.0.name, node_errors::CRASHED, node_errors::describe_crash(status));
    }
}

impl Session {
    /// A process that was just started on the node of this number.
    async fn start(
        protocol: Rc<MaelstromProtocol>,
        input: Input,
        node_index: usize,
        net: &Net,
    ) -> Result<Session, NodeError> {
        let name = protocol.nodes[node_index].clone();
        let state = State {
            pending_ack: PendingAck::Init,
            buffer: LineBuffer::new(MAX_LINE_BYTES),
            last_requests: BTreeMap::new(),
            delivered_count: 0,
            sent_count: 0,
            rng: labeled_rng(protocol.seed, &format!("latency of {name}")),
        };
        let socket = net.datagrams(PORT).await?;
        let session = Session(Rc::new(Process { protocol, name, input, socket, state: RefCell::new(state) }));
        session.send_init_message(
            json!({ "type": "init", "node_id": *session.0.name, "node_ids": session.node_names(), "msg_id": 1 }),
        );
        spawn_local(session.clone().listen());
        spawn_local(session.clone().enforce_init_timeout());
        Ok(session)
    }

    fn node_names(&self) -> Vec<&str> {
        self.0.protocol.nodes.iter().map(|node| &**node).collect()
    }

    /// Sends something to the program that no network carries.
    fn send_init_message(&self, body: Json) {
        let message = Message::new(INIT_CLIENT, &self.0.name, into_object(body));
        self.write_to_stdin(&message, &message.to_line());
    }

    fn write_to_stdin(&self, message: &Message, line: &[u8]) {
        let mut state = self.0.state.borrow_mut();
        state.delivered_count += 1;
        (self.0.input)(&message.line_with_id(line, state.delivered_count));
    }

    async fn listen(self) {
        while let Ok((_, line)) = self.0.socket.receive().await {
            self.handle_incoming(&line);
        }
    }

    async fn enforce_init_timeout(self) {
        sleep(INIT_TIMEOUT).await;
        let (missing, anomaly) = match self.0.state.borrow().pending_ack {
            PendingAck::Init => ("init", "no-init-ok"),
            PendingAck::Topology => ("topology", "no-topology-ok"),
            PendingAck::Nothing => return,
        };
        let text = format!(
            "did not respond to `{missing}` within {} s. The node must print a message with the type `{missing}_ok` and an \
             `in_reply_to` field, and then flush standard output",
            INIT_TIMEOUT.as_secs()
        );
        node_errors::record(&self.0.name, anomaly, text);
    }

    fn handle_incoming(&self, line: &[u8]) {
        let Ok(message) = Message::parse(line) else { return };
        if self.0.protocol.options.log_net_recv {
            self.log("receives", line);
        }
        if message.src.starts_with('c') {
            self.0.state.borrow_mut().last_requests.insert(message.src.clone(), message.clone());
        }
        self.write_to_stdin(&message, line);
    }

    fn log(&self, action: &str, line: &[u8]) {
        with_host(&self.0.name, || tracing::info!("{action} {}", String::from_utf8_lossy(line).trim()));
    }

    fn handle_outgoing(&self, message: &Message, line: &[u8]) {
        let Process { protocol, name, .. } = &*self.0;
        if message.dest == INIT_CLIENT {
            return self.handle_init_response(message);
        }
        if protocol.options.log_net_send {
            self.log("sends", line);
        }
        // Whoever passes a request on may do so in the name of its client, who then gets the answer.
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
        let to_client = port != PORT;
        let exchange = if to_client {
            self.validate_response(message);
            address::exchange(&message.dest, message.in_reply_to().unwrap_or_default(), true)
        } else {
            let state = &mut *self.0.state.borrow_mut();
            state.sent_count = state.sent_count.wrapping_add(1);
            Exchange { number: state.sent_count, is_answer: false }
        };
        let delay = if to_client {
            Duration::ZERO
        } else {
            protocol.options.sample_send_delay(&mut self.0.state.borrow_mut().rng, protocol.nodes.contains(&host))
        };
        self.0.socket.send((&host, port), exchange, line, message.summary().as_bytes(), delay);
    }

    /// The program answers what it was started with.
    fn handle_init_response(&self, message: &Message) {
        let Process { protocol, name, .. } = &*self.0;
        let pending_ack = self.0.state.borrow().pending_ack;
        let expected = match pending_ack {
            PendingAck::Init => ("init_ok", 1),
            PendingAck::Topology => ("topology_ok", 2),
            PendingAck::Nothing => return,
        };
        if (message.kind(), message.in_reply_to()) != (expected.0, Some(expected.1)) {
            let text = format!(
                "sent the response {}, but netsplit expected `{}` with `in_reply_to` {}",
                quote(&Json::Object(message.body.clone()).to_string()),
                expected.0,
                expected.1
            );
            return node_errors::record(name, "unfit-answer", text);
        }
        if pending_ack == PendingAck::Init && protocol.options.workload == Kind::Broadcast {
            self.0.state.borrow_mut().pending_ack = PendingAck::Topology;
            let topology = protocol.options.topology.neighbors(&self.node_names());
            return self.send_init_message(json!({ "type": "topology", "topology": topology, "msg_id": 2 }));
        }
        self.0.state.borrow_mut().pending_ack = PendingAck::Nothing;
    }

    fn send_to_self(&self, line: Vec<u8>) {
        let session = self.clone();
        spawn_local(async move {
            sleep(LOOPBACK_LATENCY).await;
            session.handle_incoming(&line);
        });
    }

    /// Whether an answer to a client fits what it asked.
    fn validate_response(&self, message: &Message) {
        let name = &*self.0.name;
        let Some(in_reply_to) = message.in_reply_to() else {
            let text = format!(
                "sent {} to a client without `in_reply_to`; set `in_reply_to` to the `msg_id` of the request",
                quote(&Json::Object(message.body.clone()).to_string())
            );
            return node_errors::record(name, "no-in-reply-to", text);
        };
        let state = self.0.state.borrow();
        // An answer to an earlier request is late, and nobody waits for it.
        let Some(request) =
            state.last_requests.get(&message.dest).filter(|request| request.msg_id() == Some(in_reply_to))
        else {
            return;
        };
        let without_ids = |body: &Map<String, Json>| {
            let mut body = body.clone();
            body.retain(|name, _| !["msg_id", "in_reply_to"].contains(&name.as_str()));
            body
        };
        if let Some(invalid) = validation::validate(
            self.0.protocol.options.workload,
            &without_ids(&request.body),
            &without_ids(&message.body),
        ) {
            node_errors::record(name, "unfit-answer", invalid.explanation());
        }
    }
}
