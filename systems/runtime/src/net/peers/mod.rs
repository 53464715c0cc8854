//! Links between nodes: requests, replies and one-way messages, framed, on connections that are opened again after a failure.
//!
//! What a link promises: in order while a connection lives, no delivery, perhaps twice. What was damaged on the way is
//! thrown away, as a checksum makes a network do. Whoever shows another cookie is not talked to.

mod connection;

use std::collections::BTreeMap;
use std::future::Future;
use std::marker::PhantomData;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures::FutureExt;
use futures::future::LocalBoxFuture;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::value::{RawValue, to_raw_value};
use tokio::sync::mpsc;

#[doc(hidden)]
pub use crate::compat::in_net_peers::*;
use crate::net::call::CallError;
use crate::net::{Net, Stream};
use crate::node::{Node, NodeError, PEER_PORT, spawn};
use connection::{Connection, split_stream};

/// What can be sent to a peer, or back.
pub trait Message: Serialize + DeserializeOwned + Send + 'static {}

impl<T: Serialize + DeserializeOwned + Send + 'static> Message for T {}

/// A request or a reply as JSON. Links know no more of it, and so are compiled once for all protocols.
type Body = Box<RawValue>;

fn to_body(message: &impl Message) -> Body {
    to_raw_value(message).expect("the message serializes to JSON")
}

/// What travels on a link.
#[derive(Debug, Serialize, Deserialize)]
enum Frame {
    /// Says who opened the connection, and that it is one of us.
    Hello { from: Arc<str>, cookie: Arc<str> },
    /// A request, and the number that its reply will have.
    Ask(u64, Body),
    /// A request that nobody awaits the reply of.
    Tell(Body),
    /// The reply to the request of this number.
    Reply(u64, Body),
}

/// A node's links to its peers: requests of type `Q`, replies of type `R`. Clones share the links.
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

/// The connection to one peer, if there is one; whoever opens it keeps the others waiting.
type Link = Arc<tokio::sync::Mutex<Option<Connection>>>;

impl<Q, R> Clone for Peers<Q, R> {
    fn clone(&self) -> Peers<Q, R> {
        Peers { links: self.links.clone(), protocol: PhantomData }
    }
}

impl<Q: Message, R: Message> Peers<Q, R> {
    /// The links of `node`; a connection is opened when it is first needed.
    pub fn new(node: &Node) -> Peers<Q, R> {
        let links = Links {
            node_id: node.id.clone(),
            cookie: node.cookie.clone(),
            net: node.net.clone(),
            by_peer: Arc::default(),
        };
        Peers { links, protocol: PhantomData }
    }

    /// Asks `peer` and awaits its reply until the deadline.
    ///
    /// `NotSent` means that the peer can't have seen the request; `Lost`, that it may have, or may yet.
    pub async fn request(&self, peer: &Arc<str>, request: Q, timeout: Duration) -> Result<R, CallError> {
        let request = to_body(&request);
        let reply = self.links.request(peer, request, timeout).await?;
        serde_json::from_str(reply.get())
            .map_err(|error| CallError::Lost(format!("the reply of {peer} is none: {error}")))
    }

    /// Sends `peer` a message that has no reply; it is lost if no link can be opened within the deadline.
    pub async fn send_one_way(&self, peer: &Arc<str>, message: Q, timeout: Duration) {
        let message = to_body(&message);
        self.links.send_one_way(peer, message, timeout).await;
    }
}

impl Links {
    async fn request(&self, peer: &Arc<str>, request: Body, timeout: Duration) -> Result<Body, CallError> {
        let started = tokio::time::Instant::now();
        let connect_result = tokio::time::timeout(timeout, self.get_or_connect(peer, timeout)).await;
        let connection =
            connect_result.map_err(|_| CallError::NotSent(format!("no link to {peer} within {timeout:?}")))??;
        let remaining = timeout.saturating_sub(started.elapsed());
        let reply_result = tokio::time::timeout(remaining, connection.request(request)).await;
        match reply_result {
            Ok(Some(reply)) => Ok(reply),
            Ok(None) => Err(CallError::Lost(format!("the link to {peer} broke"))),
            Err(_) => {
                // A connection that lost a segment is silent for ever: the next request opens a new one.
                self.discard_connection(peer, &connection).await;
                Err(CallError::Lost(format!("{peer} did not reply within {timeout:?}")))
            }
        }
    }

    async fn send_one_way(&self, peer: &Arc<str>, message: Body, timeout: Duration) {
        if let Ok(Ok(connection)) = tokio::time::timeout(timeout, self.get_or_connect(peer, timeout)).await {
            connection.send_one_way(message);
        }
    }

    async fn get_or_connect(&self, peer: &Arc<str>, timeout: Duration) -> Result<Connection, CallError> {
        let link = self.by_peer.lock().expect("the mutex is not poisoned").entry(peer.clone()).or_default().clone();
        let mut link = link.lock().await;
        if let Some(connection) = link.as_ref().filter(|connection| connection.is_open()) {
            return Ok(connection.clone());
        }
        let stream = self.net.connect(peer, PEER_PORT, timeout).await?;
        let connection =
            Connection::open(stream, Frame::Hello { from: self.node_id.clone(), cookie: self.cookie.clone() });
        *link = Some(connection.clone());
        Ok(connection)
    }

    async fn discard_connection(&self, peer: &Arc<str>, failed_connection: &Connection) {
        let link = self.by_peer.lock().expect("the mutex is not poisoned").get(peer).cloned();
        if let Some(link) = link {
            let mut link = link.lock().await;
            if link.as_ref().is_some_and(|current| current.ptr_eq(failed_connection)) {
                *link = None;
            }
        }
    }
}

/// Has `request` ask each of these nodes at once. The answers come out as they come in, and then nothing; who has
/// enough of them may leave, and all are asked all the same.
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

/// Serves the peers of `node` until the host is stopped: `handler` gets each request with the name of who asks. Handlers
/// start in the order in which the requests of a connection arrive, and then run side by side.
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

/// What makes the reply to a peer's request; `None` for what is no request, which is thrown away as if it were damaged.
type RawHandler = Box<dyn Fn(Arc<str>, Body) -> Option<LocalBoxFuture<'static, Body>>>;

async fn serve_connection(stream: Stream, cookie: Arc<str>, handler: RawHandler) {
    let (mut reader, replies) = split_stream(stream);
    let from = match reader.next().await {
        Some(Frame::Hello { from, cookie: peer_cookie }) if peer_cookie == cookie => from,
        Some(Frame::Hello { from, .. }) => return tracing::warn!("rejects {from} because its cookie does not match"),
        _ => return,
    };
    while let Some(frame) = reader.next().await {
        let (request_id, request) = match frame {
            Frame::Ask(request_id, request) => (Some(request_id), request),
            Frame::Tell(message) => (None, message),
            Frame::Hello { .. } | Frame::Reply(..) => {
                return tracing::warn!("received a message from {from} that violates the protocol");
            }
        };
        let Some(reply) = handler(from.clone(), request) else { continue };
        let reply_to = request_id.map(|request_id| (request_id, replies.clone()));
        spawn(async move {
            let reply = reply.await;
            if let Some((request_id, replies)) = reply_to {
                // Whoever asked may have gone.
                let _send_result = replies.send(Frame::Reply(request_id, reply));
            }
        });
    }
}

#[cfg(test)]
mod tests;
