//! The HTTP API for mailboxes. `POST /mail/{node}` sends a message to that node, and `GET /mail` lists the messages
//! that this node has received.

use axum::Router;
use axum::extract::{Extension, Path};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};

use super::{ConnectionId, Mailbox};
use crate::net::json;
use crate::routes::with_service;

/// Builds a node's HTTP router.
pub(super) fn router(mailbox: Mailbox) -> Router {
    let routes = Router::new().route("/mail", get(list_received)).route("/mail/{node}", post(send));
    with_service(routes, mailbox)
}

/// Sends a message. Success means only that the message was handed to the link, not that it was delivered.
async fn send(Extension(mailbox): Extension<Mailbox>, Path(recipient): Path<String>, text: String) -> Response {
    if recipient == *mailbox.node_id {
        mailbox.inbox.deliver(mailbox.node_id.clone(), ConnectionId::default(), text);
    } else if let Some(channel) = mailbox.channels.get(recipient.as_str()) {
        channel.send(text);
    } else {
        return (StatusCode::UNPROCESSABLE_ENTITY, format!("there is no node `{recipient}`")).into_response();
    }
    json::response(&true)
}

async fn list_received(Extension(mailbox): Extension<Mailbox>) -> Response {
    json::response(&mailbox.inbox.messages())
}
