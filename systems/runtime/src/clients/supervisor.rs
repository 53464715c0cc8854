//! The HTTP client for the supervisor system.

use std::collections::BTreeSet;
use std::sync::Arc;

use hyper::Method;

use crate::net::call::CallError;
use crate::net::http::Client;
use crate::net::json;

/// Starts a child by sending a request to `node`. A child that is already running is unaffected.
pub async fn start(http: &mut Client, node: &Arc<str>, child: &str) -> Result<bool, CallError> {
    json::call(http, node, Method::PUT, &format!("/children/{child}"), "").await
}

/// Submits the job with this ID to a child by sending a request to `node`.
pub async fn submit_job(http: &mut Client, node: &Arc<str>, child: &str, job_id: u64) -> Result<bool, CallError> {
    json::call(http, node, Method::POST, &format!("/children/{child}/jobs"), job_id.to_string()).await
}

/// Returns the jobs that a child has completed. `node` forwards the request to the child.
pub async fn completed_jobs(http: &mut Client, node: &Arc<str>, child: &str) -> Result<BTreeSet<u64>, CallError> {
    json::call(http, node, Method::GET, &format!("/children/{child}/jobs"), "").await
}

/// Returns the nodes that run a child, according to `node`.
pub async fn nodes(http: &mut Client, node: &Arc<str>, child: &str) -> Result<BTreeSet<String>, CallError> {
    json::call(http, node, Method::GET, &format!("/children/{child}/nodes"), "").await
}
