//! The HTTP API for ping-pong: `POST /ping`, `GET /total`, `GET /count/{producer}` and `GET /counts`.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use axum::Router;
use axum::extract::{Extension, Path};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use futures::future::join_all;

use super::PingPongNode;
use super::message::{Reply, Request};
use crate::membership::HEARTBEAT_TIMEOUT;
use crate::net::call::Unavailable;
use crate::net::json;
use crate::operations::require_membership;
use crate::routes::with_service;
use crate::servers::run_to_completion;

/// Builds a node's HTTP router.
pub(super) fn router(pinger: PingPongNode) -> Router {
    let routes = Router::new()
        .route("/ping", post(ping))
        .route("/total", get(get_total))
        .route("/count/{producer}", get(get_producer_count))
        .route("/counts", get(get_all_totals));
    with_service(routes, pinger)
}

/// Completes a ping even if its client disconnects. A ping that stopped during a slow sync would be on the disk, but
/// no consumer would hear of it.
pub(super) async fn outlive_client(request: axum::extract::Request, next: Next) -> Response {
    if request.method().is_safe() {
        return next.run(request).await;
    }

    let response = run_to_completion(next.run(request)).await;
    response.unwrap_or_else(|| Unavailable::MayTakeEffect("the node is stopping".into()).into_response())
}

/// Counts a ping and responds with the new count.
async fn ping(Extension(pinger): Extension<PingPongNode>) -> Response {
    if let Err(refusal) = require_membership(&pinger.lifecycle) {
        return refusal.into_response();
    }
    if pinger.is_catching_up.load(Ordering::Relaxed) {
        return Unavailable::NoEffect("the producer does not know its count yet".into()).into_response();
    }

    match pinger.ping().await {
        Ok(count) => count.to_string().into_response(),
        // The count may have reached the disk even though the disk reported an error.
        Err(error) => Unavailable::MayTakeEffect(error.to_string()).into_response(),
    }
}

async fn get_total(Extension(pinger): Extension<PingPongNode>) -> String {
    pinger.consumer.total().to_string()
}

async fn get_producer_count(Extension(pinger): Extension<PingPongNode>, Path(producer): Path<String>) -> String {
    pinger.consumer.count(&producer).to_string()
}

/// Queries the consumer of every member for its current total. The total is `null` for a consumer that does not respond.
async fn get_all_totals(Extension(pinger): Extension<PingPongNode>) -> Response {
    let list = pinger.lifecycle.members();
    let members = pinger.members.known_nodes().into_iter().filter(|node| list.involves(node));
    let requests = members.map(|peer| fetch_total(pinger.clone(), peer));
    let totals: BTreeMap<Arc<str>, Option<u64>> = join_all(requests).await.into_iter().collect();
    json::response(&totals)
}

async fn fetch_total(pinger: PingPongNode, peer: Arc<str>) -> (Arc<str>, Option<u64>) {
    if peer == pinger.node_id {
        return (peer, Some(pinger.consumer.total()));
    }
    match pinger.peers.request(&peer, Request::AskTotal, HEARTBEAT_TIMEOUT * pinger.peers.timeout_scale()).await {
        Ok(Reply::Number(total)) => (peer, Some(total)),
        _ => (peer, None),
    }
}
