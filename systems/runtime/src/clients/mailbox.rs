//! The client of mailboxes.

use std::sync::Arc;

use hyper::Method;
use serde::{Deserialize, Serialize};

#[doc(hidden)]
pub use crate::compat::in_clients_mailbox::*;
use crate::net::call::CallError;
use crate::net::http::Client;
use crate::net::json;

/// A message that arrived: who sent it, and what it says.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Letter {
    /// The node that sent it.
    pub from: Arc<str>,
    /// What it says.
    pub text: String,
}

/// Has `node` send a message to another.
pub async fn send(http: &mut Client, node: &Arc<str>, to: &str, text: &str) -> Result<bool, CallError> {
    json::call(http, node, Method::POST, &format!("/mail/{to}"), text.to_owned()).await
}

/// What has arrived at `node` since it was started, in order.
pub async fn list_received(http: &mut Client, node: &Arc<str>) -> Result<Vec<Letter>, CallError> {
    json::call(http, node, Method::GET, "/mail", "").await
}
