//! The client of the job.

use std::sync::Arc;

use hyper::Method;
use serde::{Deserialize, Serialize};

use crate::net::call::CallError;
use crate::net::http::Client;
use crate::net::json;

/// What came of an act of the job.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Act {
    /// The token of the leader that acted.
    pub token: u64,
    /// Its name.
    pub by: Arc<str>,
    /// The number that it gave out.
    pub number: u64,
}

/// Has the job act once, through `node`.
pub async fn act(http: &mut Client, node: &Arc<str>) -> Result<Act, CallError> {
    json::call(http, node, Method::POST, "/act", "").await
}
