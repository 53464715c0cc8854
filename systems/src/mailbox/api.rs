//! The HTTP interface: `POST /mail/{node}` sends a message to that node, `GET /mail` shows what has arrived at this one.

use axum::Router;
use axum::extract::{Path, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};

use super::{ConnectionId, Mailbox};
use crate::net::json;

/// The routes of a node.
pub(super) fn router(mailbox: Mailbox) -> Router {
    Router::new()
        .route("/mail", get(list_received))
        .route("/mail/{node}", post(send))
        .fallback(|| async { (StatusCode::NOT_FOUND, "oops") })
        .with_state(mailbox)
}

/// That it was handed to the link is all that is known.
async fn send(State(mailbox): State<Mailbox>, Path(node): Path<String>, text: String) -> Response {
    if node == *mailbox.node_id {
        mailbox.inbox.deliver(mailbox.node_id.clone(), ConnectionId::default(), text);
    } else if let Some(channel) = mailbox.channels.get(node.as_str()) {
        channel.send(text);
    } else {
        return (StatusCode::UNPROCESSABLE_ENTITY, format!("there is no node `{node}`")).into_response();
    }
    json::response(&true)
}

async fn list_received(State(mailbox): State<Mailbox>) -> Response {
    json::response(&mailbox.inbox.messages())
}
