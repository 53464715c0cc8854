//! A typed client for the ping-pong HTTP API.

use std::collections::BTreeMap;
use std::sync::Arc;

use hyper::Method;
use serde::de::DeserializeOwned;

use crate::net::call::CallError;
use crate::net::{http, json};

/// A client for the ping-pong API that wraps an HTTP client.
#[derive(Debug)]
pub struct PingClient<'c> {
    http: &'c mut http::Client,
}

impl<'c> PingClient<'c> {
    /// Creates a client that sends its requests through `http`.
    pub fn new(http: &'c mut http::Client) -> PingClient<'c> {
        PingClient { http }
    }

    /// Makes the producer on `node` send a ping, and returns the producer's new count.
    pub async fn ping(&mut self, node: &Arc<str>) -> Result<u64, CallError> {
        self.send(node, Method::POST, "/ping").await
    }

    /// Returns the total of the consumer on `node`.
    pub async fn total(&mut self, node: &Arc<str>) -> Result<u64, CallError> {
        self.send(node, Method::GET, "/total").await
    }

    /// Returns the count that the consumer on `node` has recorded for `producer`.
    pub async fn count(&mut self, node: &Arc<str>, producer: &str) -> Result<u64, CallError> {
        self.send(node, Method::GET, &format!("/count/{producer}")).await
    }

    /// Returns the total of every consumer, as collected by `node`. The total is `None` for a consumer that did not
    /// respond.
    pub async fn counts(&mut self, node: &Arc<str>) -> Result<BTreeMap<String, Option<u64>>, CallError> {
        self.send(node, Method::GET, "/counts").await
    }

    async fn send<T: DeserializeOwned>(&mut self, node: &Arc<str>, method: Method, path: &str) -> Result<T, CallError> {
        json::call(self.http, node, method, path, "").await
    }
}
