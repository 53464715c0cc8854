//! A shareable HTTP client with a conventional `&self` API, for service code that uses real sockets in production.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http_body_util::Full;
use hyper::header::{HOST, HeaderValue};
use hyper::{Request, Response, Uri};

use crate::net::Net;
use crate::net::call::CallError;
use crate::net::http::Client;
use crate::node::HTTP_PORT;
use crate::sync::Mutex;

/// An HTTP client that sends each request to the host in its URI. The client reuses connections, and clones share those
/// connections.
///
/// ```no_run
/// # async fn example(node: netsplit_runtime::node::Node) -> Result<(), netsplit_runtime::net::call::CallError> {
/// use std::time::Duration;
/// use netsplit_runtime::net::http_client::HttpClient;
///
/// let http = HttpClient::new(node.net.clone(), Duration::from_millis(300));
/// let request = hyper::Request::get("http://n2/kv/a").body("").expect("the request is valid");
/// let response = http.execute(request).await?;
/// # Ok(()) }
/// ```
#[derive(Clone, Debug)]
pub struct HttpClient {
    net: Net,
    timeout: Duration,
    /// The idle clients, keyed by server port.
    idle_clients: Arc<Mutex<BTreeMap<u16, Vec<Client>>>>,
}

impl HttpClient {
    /// Creates a client whose requests time out after `timeout`.
    pub fn new(net: Net, timeout: Duration) -> HttpClient {
        HttpClient { net, timeout, idle_clients: Arc::default() }
    }

    /// Sends a request to the host and port in its URI, such as `http://n2:8080/path`, and waits for the complete
    /// response. The request is never retried. An error states whether the request may have taken effect.
    pub async fn execute<B: Into<Bytes>>(&self, request: Request<B>) -> Result<Response<Bytes>, CallError> {
        let (mut head, body) = request.into_parts();
        let Some(authority) = head.uri.authority().cloned() else {
            return Err(CallError::NotSent(format!("`{}` names no host: write http://HOST/PATH", head.uri)));
        };
        let (host, port) = (Arc::from(authority.host()), authority.port_u16().unwrap_or(HTTP_PORT));
        let path = head.uri.path_and_query().map_or("/", |path| path.as_str());
        head.uri = path.parse::<Uri>().map_err(|error| CallError::NotSent(error.to_string()))?;
        if let (false, Ok(host_header)) = (head.headers.contains_key(HOST), HeaderValue::from_str(authority.as_str())) {
            head.headers.insert(HOST, host_header);
        }
        let idle_client = self.idle_clients.lock().get_mut(&port).and_then(Vec::pop);
        let mut client = idle_client.unwrap_or_else(|| Client::new(self.net.clone(), self.timeout).with_port(port));
        let response = client.call(&host, Request::from_parts(head, Full::from(body.into()))).await;
        self.idle_clients.lock().entry(port).or_default().push(client);
        response
    }
}

#[cfg(test)]
mod tests {
    use axum::Router;
    use axum::routing::get;

    use super::*;
    use crate::net::http::serve;
    use crate::node::{Node, NodeFuture};
    use crate::test_cluster::Cluster;

    fn start_hello_server(node: Node) -> NodeFuture {
        let router = Router::new().route("/hello", get(|| async { "hello" }));
        Box::pin(async move { serve(&node.net, router).await })
    }

    #[test]
    fn sends_concurrent_requests_and_reports_unsent_requests() {
        let mut cluster = Cluster::start_node(2, start_hello_server);
        let fetch = |http: HttpClient, uri: &'static str| async move {
            let response = http.execute(Request::get(uri).body("").expect("the request is well formed")).await?;
            Ok::<_, CallError>((response.status().as_u16(), response.into_body()))
        };
        let responses = cluster.run_client(|net| async move {
            let http = HttpClient::new(net, Duration::from_secs(1));
            let (first_response, second_response) =
                futures::join!(fetch(http.clone(), "http://n1/hello"), fetch(http.clone(), "http://n2:80/hello?x=1"));
            [
                first_response,
                second_response,
                fetch(http.clone(), "http://n1:81/hello").await,
                fetch(http, "/hello").await,
            ]
        });
        let hello_response = Ok((200, Bytes::from_static(b"hello")));
        assert_eq!(responses[..2], [hello_response.clone(), hello_response]);
        assert!(responses[2..].iter().all(|response| matches!(response, Err(CallError::NotSent(_)))), "{responses:?}");
    }
}
