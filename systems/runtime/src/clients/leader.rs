//! The HTTP client for the singleton job.

use std::sync::Arc;

use hyper::Method;
use serde::{Deserialize, Serialize};

use crate::net::call::CallError;
use crate::net::http::Client;
use crate::net::json;

/// The result of running the job once.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct JobRun {
    /// The fencing token of the leader that ran the job.
    pub token: u64,
    /// The name of the leader that ran the job.
    pub by: Arc<str>,
    /// The allocated number.
    pub number: u64,
}

/// Sends a request to `node` to run the job once.
pub async fn run_job(http: &mut Client, node: &Arc<str>) -> Result<JobRun, CallError> {
    json::call(http, node, Method::POST, "/act", "").await
}
