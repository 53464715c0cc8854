//! The HTTP client for word counts.

use std::collections::BTreeMap;
use std::sync::Arc;

use hyper::Method;

use crate::net::call::CallError;
use crate::net::http::Client;
use crate::net::json;

/// The number of occurrences of each word.
pub type WordCounts = BTreeMap<String, u64>;

/// Submits a job that counts the words in `text`.
pub async fn submit(http: &mut Client, node: &Arc<str>, job: &str, text: &str) -> Result<bool, CallError> {
    json::call(http, node, Method::PUT, &format!("/jobs/{job}"), text.to_owned()).await
}

/// Returns the word counts of a finished job, or `None` if the job was never submitted. Returns an error while the job
/// is running.
pub async fn job_result(http: &mut Client, node: &Arc<str>, job: &str) -> Result<Option<WordCounts>, CallError> {
    json::call(http, node, Method::GET, &format!("/jobs/{job}"), "").await
}
