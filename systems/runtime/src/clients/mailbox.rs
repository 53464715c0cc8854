//! The HTTP client for mailboxes.

use std::sync::Arc;

use hyper::Method;
use serde::{Deserialize, Serialize};

use crate::net::call::CallError;
use crate::net::http::Client;
use crate::net::json;

/// A received message and its sender.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReceivedMessage {
    /// The node that sent the message.
    pub from: Arc<str>,
    /// The message body.
    pub text: String,
}

/// Requests that `node` send `text` to the node named `to`.
pub async fn send(http: &mut Client, node: &Arc<str>, to: &str, text: &str) -> Result<bool, CallError> {
    json::call(http, node, Method::POST, &format!("/mail/{to}"), text.to_owned()).await
}

/// Returns the messages that `node` has received since it last started, in arrival order.
pub async fn list_received(http: &mut Client, node: &Arc<str>) -> Result<Vec<ReceivedMessage>, CallError> {
    json::call(http, node, Method::GET, "/mail", "").await
}
