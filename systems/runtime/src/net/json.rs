//! Helpers for sending and requesting JSON over HTTP.

use std::sync::Arc;

use axum::http::header;
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use http_body_util::Full;
use hyper::header::HOST;
use hyper::{Method, Request, StatusCode};
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::net::call::{CallError, classify_failure};
use crate::net::http::Client;

/// Builds a response with `value` as its JSON body.
pub fn response(value: &impl Serialize) -> Response {
    let json = serde_json::to_string(value).expect("the response serializes to JSON");
    ([(header::CONTENT_TYPE, "application/json")], json).into_response()
}

/// Sends a request to `node` and parses the JSON response. Status 409 (conflict) counts as a valid response. Any other
/// unsuccessful status is an error.
pub async fn call<T: DeserializeOwned>(
    http: &mut Client,
    node: &Arc<str>,
    method: Method,
    path: &str,
    body: impl Into<Bytes>,
) -> Result<T, CallError> {
    let request = Request::builder().method(method).uri(path).header(HOST, node.as_ref()).body(Full::new(body.into()));
    let response = http.call(node, request.map_err(|error| CallError::NotSent(error.to_string()))?).await?;
    if !response.status().is_success() && response.status() != StatusCode::CONFLICT {
        return Err(classify_failure(&response));
    }
    serde_json::from_slice(response.body()).map_err(|error| CallError::Lost(format!("unreadable answer: {error}")))
}
