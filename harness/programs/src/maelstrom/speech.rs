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
use netsplit_runtime::node::dice::dice;
use rand_chacha::ChaCha8Rng;
use serde_json::{Map, Value as Json, json};
use tokio::task::spawn_local;
use tokio::time::sleep;

use super::address::{self, PORT, STARTER};
use super::message::{Message, fields, quoted};
use super::options::Kind;
use super::{Maelstrom, fitting};
use crate::dialogue::{Dialogue, Input, Protocol};
use crate::program_output::{LineBuffer, MAX_LINE_BYTES};
use crate::recording::log::of_host;
use crate::recording::mistakes;

/// How long a node has to answer `init`.
const PATIENCE: Duration = Duration::from_secs(10);

/// How long a message to oneself takes.
const TO_ONESELF: Duration = Duration::from_millis(5);

/// What all nodes of a run have in common.
pub(crate) struct Setting {
    options: Maelstrom,
    nodes: Vec<Arc<str>>,
    seed: u64,
}

impl Setting {
    /// That of these nodes.
    pub(crate) fn new(options: Maelstrom, nodes: &[String], seed: u64) -> Setting {
        Setting { options, nodes: nodes.iter().map(|node| node.as_str().into()).collect(), seed }
    }
}

impl Protocol for Setting {
    fn begin(
        self: Rc<Self>,
        node: usize,
        input: Input,
        net: &Net,
    ) -> LocalBoxFuture<'_, Result<Rc<dyn Dialogue>, NodeError>> {
        let begun = Speech::begin(self, input, node, net);
        async move { Ok(Rc::new(begun.await?) as Rc<dyn Dialogue>) }.boxed_local()
    }
}

/// What a process has yet to answer.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Awaited {
    Init,
    Topology,
    Nothing,
}

/// One process of a node; clones are the same.
#[derive(Clone)]
struct Speech(Rc<Process>);

struct Process {
    setting: Rc<Setting>,
    name: Arc<str>,
    input: Input,
    post: Datagrams,
    state: RefCell<State>,
}

struct State {
    awaited: Awaited,
    buffer: LineBuffer,
    /// What each client asked last.
    asked: BTreeMap<String, Message>,
    /// How many messages it was given.
    given: u64,
    /// How many it sent to other nodes.
    sent: u16,
    dice: ChaCha8Rng,
}

impl Dialogue for Speech {
    fn printed(&self, bytes: &[u8]) {
        let lines = self.0.state.borrow_mut().buffer.push(bytes);
        for line in lines.iter().filter(|line| !line.trim_ascii().is_empty()) {
            match Message::read(line) {
                Ok(message) => self.says(&message, line),
                Err(flaw) => mistakes::note(&self.0.name, flaw.kind, flaw.text),
            }
        }
    }

    fn ended(&self, status: i32) {
        mistakes::note(&self.0.name, mistakes::CRASHED, mistakes::describe_crash(status));
    }
}

impl Speech {
    /// A process that was just started on the node of this number.
    async fn begin(setting: Rc<Setting>, input: Input, number: usize, net: &Net) -> Result<Speech, NodeError> {
        let name = setting.nodes[number].clone();
        let state = State {
            awaited: Awaited::Init,
            buffer: LineBuffer::new(MAX_LINE_BYTES),
            asked: BTreeMap::new(),
            given: 0,
            sent: 0,
            dice: dice(setting.seed, &format!("latency of {name}")),
        };
        let post = net.datagrams(PORT).await?;
        let speech = Speech(Rc::new(Process { setting, name, input, post, state: RefCell::new(state) }));
        speech
            .start_with(json!({ "type": "init", "node_id": *speech.0.name, "node_ids": speech.names(), "msg_id": 1 }));
        spawn_local(speech.clone().listen());
        spawn_local(speech.clone().lose_patience());
        Ok(speech)
    }

    fn names(&self) -> Vec<&str> {
        self.0.setting.nodes.iter().map(|node| &**node).collect()
    }

    /// Sends something to the program that no network carries.
    fn start_with(&self, body: Json) {
        let message = Message::new(STARTER, &self.0.name, fields(body));
        self.give(&message, &message.line());
    }

    fn give(&self, message: &Message, line: &[u8]) {
        let mut state = self.0.state.borrow_mut();
        state.given += 1;
        (self.0.input)(&message.numbered(line, state.given));
    }

    async fn listen(self) {
        while let Ok((_, line)) = self.0.post.receive().await {
            self.arrives(&line);
        }
    }

    async fn lose_patience(self) {
        sleep(PATIENCE).await;
        let (missing, anomaly) = match self.0.state.borrow().awaited {
            Awaited::Init => ("init", "no-init-ok"),
            Awaited::Topology => ("topology", "no-topology-ok"),
            Awaited::Nothing => return,
        };
        let text = format!(
            "did not respond to `{missing}` within {} s. The node must print a message with the type `{missing}_ok` and an \
             `in_reply_to` field, and then flush standard output",
            PATIENCE.as_secs()
        );
        mistakes::note(&self.0.name, anomaly, text);
    }

    fn arrives(&self, line: &[u8]) {
        let Ok(message) = Message::read(line) else { return };
        if self.0.setting.options.log_net_recv {
            self.log("receives", line);
        }
        if message.src.starts_with('c') {
            self.0.state.borrow_mut().asked.insert(message.src.clone(), message.clone());
        }
        self.give(&message, line);
    }

    fn log(&self, does: &str, line: &[u8]) {
        of_host(&self.0.name, || tracing::info!("{does} {}", String::from_utf8_lossy(line).trim()));
    }

    fn says(&self, message: &Message, line: &[u8]) {
        let Process { setting, name, .. } = &*self.0;
        if message.dest == STARTER {
            return self.is_started(message);
        }
        if setting.options.log_net_send {
            self.log("sends", line);
        }
        // Whoever passes a request on may do so in the name of its client, who then gets the answer.
        if address::of(&message.src, &setting.nodes).is_none() {
            let text = format!("sent a message with the unknown `src` {}; set `src` to {name}", quoted(&message.src));
            mistakes::note(name, "unknown-src", text);
        }
        let Some((host, port)) = address::of(&message.dest, &setting.nodes) else {
            let text = format!("sent {} to the unknown destination {}", quoted(&message.says()), quoted(&message.dest));
            return mistakes::note(name, "unknown-dest", text);
        };
        if host == *name {
            return self.to_oneself(line.to_vec());
        }
        let to_client = port != PORT;
        let exchange = if to_client {
            self.look_at_answer(message);
            address::exchange(&message.dest, message.in_reply_to().unwrap_or_default(), true)
        } else {
            let state = &mut *self.0.state.borrow_mut();
            state.sent = state.sent.wrapping_add(1);
            Exchange { number: state.sent, is_answer: false }
        };
        let wait = if to_client {
            Duration::ZERO
        } else {
            setting.options.wait(&mut self.0.state.borrow_mut().dice, setting.nodes.contains(&host))
        };
        self.0.post.send((&host, port), exchange, line, message.says().as_bytes(), wait);
    }

    /// The program answers what it was started with.
    fn is_started(&self, message: &Message) {
        let Process { setting, name, .. } = &*self.0;
        let awaited = self.0.state.borrow().awaited;
        let expected = match awaited {
            Awaited::Init => ("init_ok", 1),
            Awaited::Topology => ("topology_ok", 2),
            Awaited::Nothing => return,
        };
        if (message.kind(), message.in_reply_to()) != (expected.0, Some(expected.1)) {
            let text = format!(
                "sent the response {}, but netsplit expected `{}` with `in_reply_to` {}",
                quoted(&Json::Object(message.body.clone()).to_string()),
                expected.0,
                expected.1
            );
            return mistakes::note(name, "unfit-answer", text);
        }
        if awaited == Awaited::Init && setting.options.workload == Kind::Broadcast {
            self.0.state.borrow_mut().awaited = Awaited::Topology;
            let topology = setting.options.topology.of(&self.names());
            return self.start_with(json!({ "type": "topology", "topology": topology, "msg_id": 2 }));
        }
        self.0.state.borrow_mut().awaited = Awaited::Nothing;
    }

    fn to_oneself(&self, line: Vec<u8>) {
        let speech = self.clone();
        spawn_local(async move {
            sleep(TO_ONESELF).await;
            speech.arrives(&line);
        });
    }

    /// Whether an answer to a client fits what it asked.
    fn look_at_answer(&self, message: &Message) {
        let name = &*self.0.name;
        let Some(in_reply_to) = message.in_reply_to() else {
            let text = format!(
                "sent {} to a client without `in_reply_to`; set `in_reply_to` to the `msg_id` of the request",
                quoted(&Json::Object(message.body.clone()).to_string())
            );
            return mistakes::note(name, "no-in-reply-to", text);
        };
        let state = self.0.state.borrow();
        // An answer to an earlier request is late, and nobody waits for it.
        let Some(request) = state.asked.get(&message.dest).filter(|asked| asked.msg_id() == Some(in_reply_to)) else {
            return;
        };
        let plain = |body: &Map<String, Json>| {
            let mut body = body.clone();
            body.retain(|name, _| !["msg_id", "in_reply_to"].contains(&name.as_str()));
            body
        };
        if let Some(invalid) =
            fitting::validate(self.0.setting.options.workload, &plain(&request.body), &plain(&message.body))
        {
            mistakes::note(name, "unfit-answer", invalid.explanation());
        }
    }
}
