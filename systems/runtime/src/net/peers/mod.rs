//! Links between nodes, which carry requests, replies and one-way messages as frames and reconnect after a failure.
//!
//! A link preserves order while its connection is open, unless a fault reorders frames. A fault can also duplicate
//! frames, and a connection that breaks loses those in flight. A peer that presents a different cookie is rejected.
//!
//! A link replaces its connection when a request times out, even if the caller has stopped waiting, and when the peer does not
//! acknowledge its data.

mod connection;
mod writer;

use std::collections::BTreeMap;
use std::future::Future;
use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use futures::future::LocalBoxFuture;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::value::{RawValue, to_raw_value};
use tokio::sync::mpsc;

use crate::annotations::failures::FailureReason;
use crate::causes::{Parents, UnsentRequest};
use crate::net::call::CallError;
use crate::net::debug_log::log_step;
use crate::net::{Net, Stream, message_log};
use crate::node::{Node, NodeError, PEER_PORT, spawn};
use crate::sync::Mutex;
use connection::{Connection, split_stream};

/// A value that can be sent as a request or a reply.
pub trait Message: Serialize + DeserializeOwned + Send + 'static {}

impl<T: Serialize + DeserializeOwned + Send + 'static> Message for T {}

/// A request or reply as raw JSON. Erasing the type lets the link code be compiled once for all protocols.
type Body = Box<RawValue>;

/// The time after which a link gives up on a silent connection, at the default latency.
const SILENCE_TIMEOUT: Duration = Duration::from_secs(1);

/// The maximum number of characters of a body in a log line.
const MAX_LOGGED_CHARS: usize = 200;

/// The length of the start of a body that has the name of its request.
const MAX_NAME_CHARS: usize = 48;

/// The name by which reports know the timer of a request.
const TIMEOUT_TIMER: &str = "request timeout";

fn log_body(action: &str, peer: &str, body: &Body) {
    log_step(format_args!("{action} {peer}: {:.MAX_LOGGED_CHARS$}", body.get()));
}

fn to_body(message: &impl Message) -> Body {
    to_raw_value(message).expect("the message serializes to JSON")
}

/// A frame on a link between peers.
#[derive(Debug, Serialize, Deserialize)]
enum Frame {
    /// The first frame on a connection. It identifies the sender, and the cookie proves that the sender belongs to the
    /// cluster.
    Hello { from: Arc<str>, cookie: Arc<str> },
    /// A request and its ID.
    Ask(u64, Body),
    /// A one-way message, which has no reply.
    Tell(Body),
    /// The reply to the request with this ID.
    Reply(u64, Body),
}

/// A node's links to its peers, with request type `Q` and reply type `R`. Clones share the same links.
#[derive(Debug)]
pub struct Peers<Q, R> {
    links: Links,
    protocol: PhantomData<fn(Q) -> R>,
}

#[derive(Clone, Debug)]
struct Links {
    node_id: Arc<str>,
    cookie: Arc<str>,
    net: Net,
    by_peer: Arc<Mutex<BTreeMap<Arc<str>, Link>>>,
}

/// The connection to one peer, if any. The lock is held while connecting, so other senders wait for that connection.
type Link = Arc<tokio::sync::Mutex<Option<Connection>>>;

impl<Q, R> Clone for Peers<Q, R> {
    fn clone(&self) -> Peers<Q, R> {
        Peers { links: self.links.clone(), protocol: PhantomData }
    }
}

impl<Q: Message, R: Message> Peers<Q, R> {
    /// Creates the links for `node`. Each connection is opened on first use.
    pub fn new(node: &Node) -> Peers<Q, R> {
        let links = Links {
            node_id: node.id.clone(),
            cookie: node.cookie.clone(),
            net: node.net.clone(),
            by_peer: Arc::default(),
        };
        Peers { links, protocol: PhantomData }
    }

    /// Returns the [`Net::timeout_scale`] of the network.
    pub fn timeout_scale(&self) -> u32 {
        self.links.net.timeout_scale()
    }

    /// Sends a request to `peer` and waits up to `timeout` for the reply.
    ///
    /// A `NotSent` error means that the peer cannot have received the request. A `Lost` error means that the peer may
    /// have received it or may still receive it.
    pub async fn request(&self, peer: &Arc<str>, request: Q, timeout: Duration) -> Result<R, CallError> {
        let request = to_body(&request);
        log_body("sends a request to", peer, &request);

        let result = self.links.request(peer, request, timeout).await;
        let reply = result.inspect_err(|error| log_step(format_args!("gets no reply from {peer}: {error}")))?;
        log_body("receives the reply of", peer, &reply);
        serde_json::from_str(reply.get())
            .map_err(|error| CallError::Lost(format!("the reply of {peer} is none: {error}")))
    }

    /// Sends a one-way message to `peer`. The message is dropped if no connection can be opened within `timeout`.
    pub async fn send_one_way(&self, peer: &Arc<str>, message: Q, timeout: Duration) {
        let message = to_body(&message);
        log_body("sends a message to", peer, &message);
        self.links.send_one_way(peer, message, timeout).await;
    }
}

impl Links {
    async fn request(&self, peer: &Arc<str>, request: Body, timeout: Duration) -> Result<Body, CallError> {
        let start_time = tokio::time::Instant::now();
        let connection = self.connection_for(peer, &request, timeout).await?;
        let remaining_time = timeout.saturating_sub(start_time.elapsed());
        let reply_result =
            tokio::time::timeout(remaining_time, connection.request(request, start_time + timeout)).await;
        match reply_result {
            Ok(Some(reply)) => Ok(reply),
            Ok(None) => Err(CallError::Lost(
                FailureReason::ConnectionBroke(peer.to_string()).sent_as(format!("the link to {peer} broke")),
            )),
            Err(_) => {
                // The connection may be silent or far into its backoff, so the next request opens a new one.
                self.discard_connection(peer, &connection).await;
                Parents::of_timer(TIMEOUT_TIMER).resume();
                Err(CallError::Lost(
                    FailureReason::NoReply(peer.to_string())
                        .sent_as(format!("{peer} did not reply within {timeout:?}")),
                ))
            }
        }
    }

    async fn send_one_way(&self, peer: &Arc<str>, message: Body, timeout: Duration) {
        if let Ok(connection) = self.connection_for(peer, &message, timeout).await {
            connection.send_one_way(message);
        }
    }

    /// Returns the connection on which to send `body`. If there is none in time, reports learn what was not sent.
    async fn connection_for(&self, peer: &Arc<str>, body: &Body, timeout: Duration) -> Result<Connection, CallError> {
        let start_time = tokio::time::Instant::now();
        let result = tokio::time::timeout(timeout, self.get_or_connect(peer, timeout)).await;
        let result = result
            .unwrap_or_else(|_| Err(CallError::unreachable(peer, format!("no link to {peer} within {timeout:?}"))));
        if result.is_err() && start_time.elapsed() >= timeout {
            Parents::of_timer(TIMEOUT_TIMER).resume();
        }

        if let (Err(_), Some(recorder)) = (&result, self.net.cause_recorder()) {
            recorder.record_unsent(UnsentRequest {
                at: message_log::now().saturating_sub(start_time.elapsed()),
                from: self.node_id.clone(),
                to: peer.clone(),
                prefix: body.get().chars().take(MAX_NAME_CHARS).collect(),
                parents: Parents::current(),
            });
        }
        result
    }

    async fn get_or_connect(&self, peer: &Arc<str>, timeout: Duration) -> Result<Connection, CallError> {
        let link = self.by_peer.lock().entry(peer.clone()).or_default().clone();
        let mut link = link.lock().await;

        if let Some(connection) = link.as_ref()
            && connection.is_open()
            && !connection.has_overdue_request()
        {
            return Ok(connection.clone());
        }
        let stream = self.net.connect(peer, PEER_PORT, timeout).await?;
        let connection =
            Connection::open(stream, Frame::Hello { from: self.node_id.clone(), cookie: self.cookie.clone() });
        *link = Some(connection.clone());
        Ok(connection)
    }

    async fn discard_connection(&self, peer: &Arc<str>, failed_connection: &Connection) {
        let link = self.by_peer.lock().get(peer).cloned();
        if let Some(link) = link {
            let mut link = link.lock().await;
            if link.as_ref().is_some_and(|current| current.ptr_eq(failed_connection)) {
                *link = None;
            }
        }
    }
}

/// Calls `request` for all `nodes` concurrently. The returned channel yields responses as they arrive and closes after
/// the last call finishes. The calls run to completion even if the receiver is dropped.
pub fn request_all<R: 'static, F: Future<Output = Option<R>> + 'static>(
    nodes: &[Arc<str>],
    request: impl Fn(Arc<str>) -> F,
) -> mpsc::UnboundedReceiver<R> {
    let (sender, responses) = mpsc::unbounded_channel();
    for node in nodes {
        let (response, sender) = (request(node.clone()), sender.clone());
        spawn(async move {
            if let Some(response) = response.await {
                let _send_result = sender.send(response);
            }
        });
    }
    responses
}

/// Serves requests from the peers of `node` until the host is stopped. `handler` receives the sender's name and the
/// request. Handlers start in the order in which requests arrive on a connection, and then run concurrently.
pub async fn serve<Q, R, F, Fut>(node: &Node, handler: F) -> Result<(), NodeError>
where
    Q: Message,
    R: Message,
    F: Fn(Arc<str>, Q) -> Fut + Clone + 'static,
    Fut: Future<Output = R> + 'static,
{
    let listener = node.net.listen(PEER_PORT).await?;
    loop {
        let (stream, handler) = (listener.accept().await?, handler.clone());
        let raw_handler = move |from, request: Body| {
            let (request, handler) = (serde_json::from_str(request.get()).ok()?, handler.clone());
            Some(async move { to_body(&handler(from, request).await) }.boxed_local())
        };
        spawn(serve_connection(stream, node.cookie.clone(), Box::new(raw_handler)));
    }
}

/// A type-erased request handler. It returns `None` if the request cannot be deserialized, and the request is then
/// discarded like a corrupted frame.
type RawHandler = Box<dyn Fn(Arc<str>, Body) -> Option<LocalBoxFuture<'static, Body>>>;

async fn serve_connection(stream: Stream, cookie: Arc<str>, handler: RawHandler) {
    let (mut reader, reply_outbox) = split_stream(stream);
    let from = match reader.next_frame().await.map(|(frame, _)| frame) {
        Some(Frame::Hello { from, cookie: peer_cookie }) if peer_cookie == cookie => from,
        Some(Frame::Hello { from, .. }) => return tracing::warn!("rejects {from} because its cookie does not match"),
        _ => return,
    };
    while let Some((frame, arrival)) = reader.next_frame().await {
        let (request_id, request) = match frame {
            Frame::Ask(request_id, request) => (Some(request_id), request),
            Frame::Tell(message) => (None, message),
            Frame::Hello { .. } | Frame::Reply(..) => {
                return tracing::warn!("received a message from {from} that violates the protocol");
            }
        };

        let parents = arrival.into_request();
        let reply = parents.in_scope(|| {
            log_body("receives from", &from, &request);
            handler(from.clone(), request)
        });
        let Some(reply) = reply else { continue };

        let reply_to = request_id.map(|request_id| (request_id, reply_outbox.clone()));
        let task = async move {
            let reply = reply.await;
            if let Some((request_id, reply_outbox)) = reply_to {
                // The requester may have disconnected, so a send error is ignored.
                let _send_result = reply_outbox.send((Frame::Reply(request_id, reply), Parents::current()));
            }
        };
        parents.in_scope(|| spawn(task));
    }
}

#[cfg(test)]
mod tests;
