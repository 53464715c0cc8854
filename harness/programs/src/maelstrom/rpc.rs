//! Sends a request to a node and waits for its response. A client has at most one request in flight.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures::future::{Either, select};
use netsplit_runtime::net::Net;
use netsplit_runtime::net::call::CallError;
use netsplit_runtime::net::datagram::DatagramSocket;
use netsplit_runtime::net::message_log::now;
use serde_json::Value as Json;
use tokio::time::{sleep, timeout};

use super::address::{self, PORT};
use super::errors::RequestError;
use super::exact_json::ExactBody;
use super::message::{Message, into_object, quote_body};
use super::options::WorkloadKind;
use super::session::INIT_TIMEOUT;
use super::validation::{self, Severity};
use crate::diagnosis::records::node_errors;
use crate::recording::error_kinds::{ErrorKind, record_error_kind};

/// The interval at which a waiting client checks whether its node has started or restarted.
const READINESS_POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Sends requests to nodes and waits for their responses.
pub(super) struct RpcClient {
    net: Net,
    workload: WorkloadKind,
    request_timeout: Duration,
    socket: Option<DatagramSocket>,
    last_msg_id: u64,
}

/// A message that a client received.
struct Received {
    sender: Arc<str>,
    message: Message,
    line: Vec<u8>,
}

impl RpcClient {
    pub(super) fn new(net: Net, workload: WorkloadKind, request_timeout: Duration) -> RpcClient {
        RpcClient { net, workload, request_timeout, socket: None, last_msg_id: 0 }
    }

    /// Returns whether the first process of `node` is still serving requests.
    pub(super) fn is_original_process(&self, node: &str) -> bool {
        self.net.ready_process(node) == Some(1)
    }

    /// Sends a request to `node` and returns the response body. An invalid response counts as lost, because its meaning
    /// is unknown.
    pub(super) async fn call(
        &mut self,
        node: &Arc<str>,
        request_type: &str,
        fields: Json,
    ) -> Result<Json, RequestError> {
        if self.socket.is_none() {
            let socket = self.net.bind_datagram_socket(0).await;
            self.socket = Some(socket.map_err(|error| CallError::NotSent(error.to_string()))?);
        }
        let socket = self.socket.as_ref().expect("the socket was opened above");
        let process = self.wait_until_ready(node).await?;

        self.last_msg_id += 1;
        let client_name = address::client_name(socket.port());
        let mut body = into_object(fields);
        body.insert("type".into(), request_type.into());
        body.insert("msg_id".into(), self.last_msg_id.into());
        let request = Message::new(&client_name, node, body);
        let exchange = address::exchange_id(&client_name, self.last_msg_id, false);
        socket.send((node, PORT), exchange, &request.to_line(), request.summary().as_bytes(), Duration::ZERO);

        let response = pin!(self.receive_response(socket, &request));
        match select(response, pin!(self.wait_for_restart(node, process))).await {
            Either::Left((response, _)) => self.interpret(&request, response?),
            Either::Right(_) => Err(CallError::Lost(format!("{node} restarted before it responded")).into()),
        }
    }

    /// Waits until `node` has been initialized, and returns the number of its process. Maelstrom likewise starts its
    /// clients after initialization, and delivers the requests for a killed node after its restart.
    async fn wait_until_ready(&self, node: &str) -> Result<u64, CallError> {
        let deadline = now().max(INIT_TIMEOUT) + self.request_timeout;
        loop {
            if let Some(process) = self.net.ready_process(node) {
                return Ok(process);
            }
            if now() >= deadline {
                return Err(CallError::NotSent(format!("{node} was down, or had not completed initialization")));
            }
            sleep(READINESS_POLL_INTERVAL).await;
        }
    }

    /// Waits until another process than `process` is ready on `node`. The new process never saw the pending request.
    async fn wait_for_restart(&self, node: &str, process: u64) {
        while self.net.ready_process(node).is_none_or(|current| current == process) {
            sleep(READINESS_POLL_INTERVAL).await;
        }
    }

    /// Waits for the response to `request`. As in Maelstrom, any other message is ignored.
    async fn receive_response(&self, socket: &DatagramSocket, request: &Message) -> Result<Received, CallError> {
        let response_type = format!("{}_ok", request.message_type());
        let mut unaddressed_response = None;
        let response = async {
            loop {
                let (sender, line) = socket.receive().await.ok()?;
                let Ok(message) = Message::parse(&line) else { continue };
                let received = Received { sender, message, line };
                match received.message.in_reply_to() {
                    Some(msg_id) if msg_id == self.last_msg_id => return Some(received),
                    None if received.message.message_type() == response_type => unaddressed_response = Some(received),
                    _ => {}
                }
            }
        };
        if let Ok(Some(response)) = timeout(self.request_timeout, response).await {
            return Ok(response);
        }

        if let Some(Received { sender, message, .. }) = unaddressed_response {
            let text = format!(
                "sent {} to a client without `in_reply_to`; set `in_reply_to` to the `msg_id` of the request",
                quote_body(&message.body)
            );
            node_errors::record(&sender, "no-in-reply-to", text);
        }
        Err(CallError::Lost(format!("no answer within {}", humantime::format_duration(self.request_timeout))))
    }

    fn interpret(&self, request: &Message, response: Received) -> Result<Json, RequestError> {
        let Received { sender, mut message, line } = response;
        if message.message_type() == "error" {
            return Err(RequestError::from_body(&message.body));
        }

        if let Some(invalid) = validation::validate(self.workload, &request.body, &message.body) {
            let error = CallError::Lost(format!("{sender} {}", invalid.description));
            if invalid.severity == Severity::Violation {
                node_errors::record(&sender, "unfit-answer", invalid.description);
            }
            return Err(record_error_kind(ErrorKind::Unreadable, error).into());
        }

        // Rounding could make two IDs equal, so such an ID is recorded as text.
        if let Some(id) = message.body.get_mut("id") {
            let exact_body = ExactBody::parse(&line);
            let rounded_text = id.to_string();
            if exact_body.text("id") != rounded_text {
                *id = exact_body.text("id").into();
            }
        }
        Ok(message.body.into())
    }
}
