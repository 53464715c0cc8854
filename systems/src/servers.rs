//! Runs a node's two servers: one for its peers, and one for its HTTP clients.
//!
//! A `handler` receives the sender's name and the request. Each request gets its own clone of the handler.

use std::sync::Arc;

use axum::Router;
use futures::future::try_join;
use tokio::sync::oneshot;

use crate::net::http;
use crate::net::peers::{self, Message};
use crate::node::{Node, NodeError, spawn};

/// Serves peers and clients until one of the servers fails.
pub(crate) async fn serve<Q: Message, R: Message>(
    node: &Node,
    router: Router,
    handler: impl AsyncFnOnce(Arc<str>, Q) -> R + Clone + 'static,
) -> Result<(), NodeError> {
    let peer_server = peers::serve(node, move |from, request| handler.clone()(from, request));
    try_join(peer_server, http::serve(&node.net, router)).await.map(|_| ())
}

/// Serves peers in a background task. If that server fails, the node keeps running.
pub(crate) fn spawn_peer_server<Q: Message, R: Message>(
    node: Node,
    handler: impl AsyncFnOnce(Arc<str>, Q) -> R + Clone + 'static,
) {
    spawn(async move {
        if let Err(error) = peers::serve(&node, move |from, request| handler.clone()(from, request)).await {
            tracing::error!("could not listen for peer connections: {error}");
        }
    });
}

/// Runs `work` in a separate task, so that it finishes even if the client disconnects. Returns `None` if the node stops first.
pub(crate) async fn run_to_completion<T: 'static>(work: impl Future<Output = T> + 'static) -> Option<T> {
    let (sender, receiver) = oneshot::channel();
    spawn(async move {
        // The client may have disconnected.
        let _send_result = sender.send(work.await);
    });
    receiver.await.ok()
}
