//! The HTTP client for the global process registry.

use std::sync::Arc;

use hyper::Method;

use crate::net::call::CallError;
use crate::net::http::Client;
use crate::net::json;

/// Starts `process` on `node` and tries to register it as `name`. Returns the process that holds the name afterward.
pub async fn register(http: &mut Client, node: &Arc<str>, name: &str, process: &str) -> Result<String, CallError> {
    json::call(http, node, Method::PUT, &format!("/names/{name}"), process.to_owned()).await
}

/// Calls the process registered as `name` and returns its identity, or `None` if the name is not registered.
pub async fn call(http: &mut Client, node: &Arc<str>, name: &str) -> Result<Option<String>, CallError> {
    json::call(http, node, Method::GET, &format!("/names/{name}"), "").await
}
