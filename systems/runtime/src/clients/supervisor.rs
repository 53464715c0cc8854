//! The client of supervised children.

use std::collections::BTreeSet;
use std::sync::Arc;

use hyper::Method;

#[doc(hidden)]
pub use crate::compat::in_clients_supervisor::*;
use crate::net::call::CallError;
use crate::net::http::Client;
use crate::net::json;

/// Starts a child, through `node`; one that runs stays as it is.
pub async fn start(http: &mut Client, node: &Arc<str>, child: &str) -> Result<bool, CallError> {
    json::call(http, node, Method::PUT, &format!("/children/{child}"), "").await
}

/// Has a child do the job of this number, through `node`.
pub async fn submit_job(http: &mut Client, node: &Arc<str>, child: &str, job: u64) -> Result<bool, CallError> {
    json::call(http, node, Method::POST, &format!("/children/{child}/jobs"), job.to_string()).await
}

/// The jobs that a child has done, as it says itself to `node`.
pub async fn completed_jobs(http: &mut Client, node: &Arc<str>, child: &str) -> Result<BTreeSet<u64>, CallError> {
    json::call(http, node, Method::GET, &format!("/children/{child}/jobs"), "").await
}

/// The nodes that run a child, as far as `node` knows.
pub async fn nodes(http: &mut Client, node: &Arc<str>, child: &str) -> Result<BTreeSet<String>, CallError> {
    json::call(http, node, Method::GET, &format!("/children/{child}/nodes"), "").await
}
