//! A client of nodes that speak the protocol: it has one request open, and ignores late answers.

use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use netsplit_checker::Value;
use netsplit_runtime::net::Net;
use netsplit_runtime::net::call::CallError;
use netsplit_runtime::net::datagram::Datagrams;
use netsplit_workloads::{Client, Invocation, Op};
use serde_json::{Map, Value as Json, json};
use tokio::time::timeout;

use super::address::{self, PORT};
use super::errors::RequestError;
use super::kafka::Consumer;
use super::message::{Message, fields, kind};
use super::options::Kind;
use super::{Maelstrom, fitting};

/// What a body is called whose type is the operation's.
type Body = Map<String, Json>;

/// Asks nodes.
pub(super) struct Asker {
    net: Net,
    workload: Kind,
    deadline: Duration,
    post: Option<Datagrams>,
    asked: u64,
}

struct OfNodes {
    asker: Asker,
    consumer: Consumer,
}

/// A client, each of whose calls has this deadline.
pub(crate) fn client(options: &Maelstrom, net: &Net, deadline: Duration) -> Box<dyn Client> {
    let asker = Asker { net: net.clone(), workload: options.workload, deadline, post: None, asked: 0 };
    Box::new(OfNodes { asker, consumer: Consumer::default() })
}

impl Client for OfNodes {
    fn invoke<'a>(&'a mut self, node: &'a Arc<str>, op: &'a Op) -> Invocation<'a> {
        let OfNodes { asker, consumer } = self;
        match asker.workload {
            Kind::Kafka => consumer.invoke(asker, node, op).boxed_local(),
            _ => asker.invoke(node, op).boxed_local(),
        }
    }
}

impl Asker {
    async fn invoke(&mut self, node: &Arc<str>, op: &Op) -> Result<Value, CallError> {
        let first = || op.args.first().cloned().unwrap_or_default();
        let key = || json!(op.key().trim_start_matches('k').parse::<i64>().unwrap_or_default());
        let request = match (op.f.as_str(), self.workload) {
            ("echo", _) => json!({ "echo": first() }),
            ("broadcast", _) => json!({ "message": first() }),
            ("add", Kind::GSet) => json!({ "element": first() }),
            ("add", _) => json!({ "delta": first() }),
            ("read", Kind::LinKv) => json!({ "key": key() }),
            ("write", _) => json!({ "key": key(), "value": first() }),
            ("cas", _) => json!({ "key": key(), "from": first(), "to": op.args.get(1) }),
            ("txn", _) => json!({ "txn": op.args }),
            _ => json!({}),
        };
        let body = match self.ask(node, &op.f, request).await {
            Ok(body) => body,
            // It says what the register holds: nothing.
            Err(error) if error.is_missing_key() && op.f == "read" && self.workload == Kind::LinKv => {
                return Ok(Value::Nil);
            }
            Err(error) => return Err(error.into()),
        };
        let shown = |field: &str| Op::new("", [body.get(field).cloned().unwrap_or_default()]).value();
        Ok(match op.f.as_str() {
            "echo" => shown("echo"),
            "generate" => shown("id"),
            "read" if self.workload == Kind::Broadcast => shown("messages"),
            "read" => shown("value"),
            "txn" => shown("txn"),
            _ => op.value(),
        })
    }

    /// Asks a node. What does not fit the request is no answer: nobody knows what it was meant to say.
    pub(super) async fn ask(&mut self, node: &Arc<str>, f: &str, request: Json) -> Result<Body, RequestError> {
        let unsent = |error: std::io::Error| CallError::NotSent(error.to_string());
        if self.post.is_none() {
            self.post = Some(self.net.datagrams(0).await.map_err(unsent)?);
        }
        let post = self.post.as_ref().expect("the socket was opened above");
        self.asked += 1;
        let (name, msg_id) = (address::client(post.port()), self.asked);
        let mut body = fields(request);
        body.insert("type".into(), f.into());
        let request = body.clone();
        body.insert("msg_id".into(), msg_id.into());
        let message = Message::new(&name, node, body);
        let exchange = address::exchange(&name, msg_id, false);
        post.send((node, PORT), exchange, &message.line(), message.says().as_bytes(), Duration::ZERO);
        let answer = async {
            loop {
                let (_, line) = post.receive().await.ok()?;
                let answer = Message::read(&line).ok().filter(|answer| answer.in_reply_to() == Some(msg_id));
                if let Some(answer) = answer {
                    return Some(answer.body);
                }
            }
        };
        let waited = || CallError::Lost(format!("no answer within {}", humantime::format_duration(self.deadline)));
        let mut body = timeout(self.deadline, answer).await.ok().flatten().ok_or_else(waited)?;
        body.remove("msg_id");
        body.remove("in_reply_to");
        if let Some(invalid) = fitting::validate(self.workload, &request, &body) {
            return Err(CallError::Lost(format!("{node} {}", invalid.history_text())).into());
        }
        if kind(&body) == "error" {
            let code = body.get("code").and_then(Json::as_i64).unwrap_or_default();
            return Err(RequestError::from_message(code, body.get("text").and_then(Json::as_str).unwrap_or("no text")));
        }
        Ok(body)
    }
}
