//! The client for Maelstrom nodes. It has at most one request in flight, and ignores late responses.

use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use netsplit_checker::Value;
use netsplit_runtime::net::Net;
use netsplit_runtime::net::call::CallError;
use netsplit_runtime::net::datagram::DatagramSocket;
use netsplit_workloads::{Client, Invocation, Op};
use serde_json::{Value as Json, json};
use tokio::time::timeout;

use super::address::{self, PORT};
use super::errors::RequestError;
use super::kafka::Consumer;
use super::message::{Message, body_type, into_object};
use super::options::WorkloadKind;
use super::{Maelstrom, validation};

/// Sends requests to nodes and waits for their responses.
pub(super) struct RpcClient {
    net: Net,
    workload: WorkloadKind,
    request_timeout: Duration,
    socket: Option<DatagramSocket>,
    last_msg_id: u64,
}

struct MaelstromClient {
    rpc: RpcClient,
    consumer: Consumer,
}

/// Creates a client whose requests time out after `request_timeout`.
pub(crate) fn new_client(options: &Maelstrom, net: &Net, request_timeout: Duration) -> Box<dyn Client> {
    let rpc = RpcClient { net: net.clone(), workload: options.workload, request_timeout, socket: None, last_msg_id: 0 };
    Box::new(MaelstromClient { rpc, consumer: Consumer::default() })
}

impl Client for MaelstromClient {
    fn invoke<'a>(&'a mut self, node: &'a Arc<str>, op: &'a Op) -> Invocation<'a> {
        let MaelstromClient { rpc, consumer } = self;
        match rpc.workload {
            WorkloadKind::Kafka => consumer.invoke(rpc, node, op).boxed_local(),
            _ => rpc.invoke(node, op).boxed_local(),
        }
    }
}

/// Converts the result of a request to its value in the history.
pub(super) fn history_value(result: Json) -> Value {
    Op::new("", [result]).value()
}

impl RpcClient {
    async fn invoke(&mut self, node: &Arc<str>, op: &Op) -> Result<Value, CallError> {
        let first_arg = || op.args.first().cloned().unwrap_or_default();
        let key = || json!(op.key().trim_start_matches('k').parse::<i64>().unwrap_or_default());
        let request = match (op.f.as_str(), self.workload) {
            ("echo", _) => json!({ "echo": first_arg() }),
            ("broadcast", _) => json!({ "message": first_arg() }),
            ("add", WorkloadKind::GSet) => json!({ "element": first_arg() }),
            ("add", _) => json!({ "delta": first_arg() }),
            ("read", WorkloadKind::LinKv) => json!({ "key": key() }),
            ("write", _) => json!({ "key": key(), "value": first_arg() }),
            ("cas", _) => json!({ "key": key(), "from": first_arg(), "to": op.args.get(1) }),
            ("txn", _) => json!({ "txn": op.args }),
            _ => json!({}),
        };
        let body = match self.call(node, &op.f, request).await {
            Ok(body) => body,
            // A missing key means that the register is empty, which is a successful read.
            Err(error) if error.is_missing_key() && op.f == "read" && self.workload == WorkloadKind::LinKv => {
                return Ok(Value::Nil);
            }
            Err(error) => return Err(error.into()),
        };
        let field_value = |field: &str| history_value(body[field].clone());
        Ok(match op.f.as_str() {
            "echo" => field_value("echo"),
            "generate" => field_value("id"),
            "read" if self.workload == WorkloadKind::Broadcast => field_value("messages"),
            "read" => field_value("value"),
            "txn" => field_value("txn"),
            _ => op.value(),
        })
    }

    /// Sends a request to `node` and returns the response body. An invalid response counts as lost, because its meaning
    /// is unknown.
    pub(super) async fn call(
        &mut self,
        node: &Arc<str>,
        request_type: &str,
        request: Json,
    ) -> Result<Json, RequestError> {
        let to_not_sent_error = |error: std::io::Error| CallError::NotSent(error.to_string());
        if self.socket.is_none() {
            self.socket = Some(self.net.bind_datagram_socket(0).await.map_err(to_not_sent_error)?);
        }
        let socket = self.socket.as_ref().expect("the socket was opened above");
        self.last_msg_id += 1;
        let (client_name, msg_id) = (address::client_name(socket.port()), self.last_msg_id);
        let mut body = into_object(request);
        body.insert("type".into(), request_type.into());
        body.insert("msg_id".into(), msg_id.into());
        let message = Message::new(&client_name, node, body);
        let exchange = address::exchange_id(&client_name, msg_id, false);
        socket.send((node, PORT), exchange, &message.to_line(), message.summary().as_bytes(), Duration::ZERO);
        let response = async {
            loop {
                let (_, line) = socket.receive().await.ok()?;
                let response = Message::parse(&line).ok().filter(|response| response.in_reply_to() == Some(msg_id));
                if let Some(response) = response {
                    return Some(response.body);
                }
            }
        };
        let timeout_error =
            || CallError::Lost(format!("no answer within {}", humantime::format_duration(self.request_timeout)));
        let body = timeout(self.request_timeout, response).await.ok().flatten().ok_or_else(timeout_error)?;
        if let Some(invalid_response) = validation::validate(self.workload, &message.body, &body) {
            return Err(CallError::Lost(format!("{node} {}", invalid_response.history_text())).into());
        }
        if body_type(&body) == "error" {
            let code = body.get("code").and_then(Json::as_i64).unwrap_or_default();
            return Err(RequestError::from_message(code, body.get("text").and_then(Json::as_str).unwrap_or("no text")));
        }
        Ok(body.into())
    }
}
