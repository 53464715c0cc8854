//! The HTTP client for process groups.

use std::collections::BTreeSet;
use std::sync::Arc;

use hyper::Method;

use crate::net::call::CallError;
use crate::net::http::Client;
use crate::net::json;

/// Adds `member` to `group` on `node`.
pub async fn join(http: &mut Client, node: &Arc<str>, group: &str, member: &str) -> Result<bool, CallError> {
    json::call(http, node, Method::POST, &format!("/groups/{group}/{member}"), "").await
}

/// Removes `member`, which joined on `node`, from `group`. Returns `false` if the member is not on that node.
pub async fn leave(http: &mut Client, node: &Arc<str>, group: &str, member: &str) -> Result<bool, CallError> {
    json::call(http, node, Method::DELETE, &format!("/groups/{group}/{member}"), "").await
}

/// Returns the members of `group` that `node` knows about.
pub async fn members(http: &mut Client, node: &Arc<str>, group: &str) -> Result<BTreeSet<String>, CallError> {
    json::call(http, node, Method::GET, &format!("/groups/{group}"), "").await
}
