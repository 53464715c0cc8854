//! An HTTP server and client for the simulated network. The client never retries, and its errors state whether a
//! request may have taken effect.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::routing::get;
use bytes::{Bytes, BytesMut};
use futures::TryFutureExt;
use http_body_util::{BodyExt, Full};
use hyper::body::{Body, Incoming};
use hyper::client::conn::http1::SendRequest;
use hyper::service::{Service, service_fn};
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use hyper_util::service::TowerToHyperService;

use super::drain::OpenRequests;
use crate::causes::StreamCauses;
use crate::net::call::CallError;
use crate::net::{Backend, Net, Stream, browser_guard};
use crate::node::process::Process;
use crate::node::{HTTP_PORT, NodeError, spawn};

/// Serves `router` on [`HTTP_PORT`] until the host is stopped. After a stop signal, the node completes its requests first.
pub async fn serve(net: &Net, router: Router) -> Result<(), NodeError> {
    let listener = net.listen(HTTP_PORT).await?;
    let router = match net.index_page.clone() {
        Some(page) => router.merge(Router::new().route("/", get(async move || page.to_string()))),
        None => router,
    };

    let open_requests = OpenRequests::default();
    if let Some(node) = Process::current().as_ref().and_then(|process| process.node.as_ref()) {
        node.lifecycle.before_stop(open_requests.clone().drain(net.timeout_scale()));
    }
    loop {
        spawn(serve_connection(listener.accept().await?, router.clone(), open_requests.clone()));
    }
}

/// Serves the requests of one connection.
pub(crate) async fn serve_connection(stream: Stream, router: Router, open_requests: OpenRequests) {
    let router = match &stream.net.backend {
        // Only `netsplit serve` has an address book. Its nodes call each other by name.
        Backend::Real(Some(addresses)) => {
            browser_guard::protect(router, addresses.keys().map(|(host, _)| host.clone()))
        }
        _ => router,
    };
    let service = traced_service(&stream, router, open_requests);
    let mut server = hyper::server::conn::http1::Builder::new();
    // The `Date` header reads the real clock.
    server.auto_date_header(stream.net.is_real());

    if let Err(error) = server.serve_connection(TokioIo::new(stream), service).with_upgrades().await {
        tracing::debug!("connection closed: {error}");
    }
}

/// Returns a service that passes each request on `stream` to `router`, with the request as the parent of its work.
fn traced_service(
    stream: &Stream,
    router: Router,
    open_requests: OpenRequests,
) -> impl Service<Request<Incoming>, Response = axum::response::Response, Error = Infallible, Future: Send> + use<> {
    let router = TowerToHyperService::new(router);
    let causes = stream.causes();
    let peer = stream.peer().clone();

    service_fn(move |request: Request<Incoming>| {
        let parents = causes.request();
        parents.in_scope(|| tracing::debug!("receives {} {} from {peer}", request.method(), request.uri()));

        let causes = causes.clone();
        let open_request = open_requests.open();
        let response = router.call(request).inspect_ok(move |response| {
            drop(open_request);
            tracing::debug!("responds with {}", response.status());
            causes.write_for_current_task();
        });
        parents.scope(Box::pin(response))
    })
}

/// An HTTP client that keeps one connection per node and reconnects after any failure.
#[derive(Debug)]
pub struct Client {
    net: Net,
    port: u16,
    timeout: Duration,
    connections: BTreeMap<Arc<str>, Connection>,
    /// The maximum size of a response body in bytes, and the error for a larger body.
    body_limit: Option<(usize, CallError)>,
    /// Named numbers from earlier responses that the client's user needs later, such as lock tokens.
    pub notes: BTreeMap<String, u64>,
}

/// A client's open connection to one node.
#[derive(Debug)]
pub(crate) struct Connection {
    pub(crate) sender: SendRequest<Full<Bytes>>,
    pub(crate) causes: StreamCauses,
}

impl Client {
    /// Creates a client whose calls time out after `timeout`.
    pub fn new(net: Net, timeout: Duration) -> Client {
        Client {
            port: net.http_port,
            net,
            timeout,
            connections: BTreeMap::new(),
            body_limit: None,
            notes: BTreeMap::new(),
        }
    }

    /// Sets the server port, which defaults to [`HTTP_PORT`].
    #[must_use]
    pub fn with_port(self, port: u16) -> Client {
        Client { port, ..self }
    }

    /// Makes a call fail with `error` as soon as the response body is known to exceed `max_bytes`.
    #[must_use]
    pub fn with_body_limit(self, max_bytes: usize, error: CallError) -> Client {
        Client { body_limit: Some((max_bytes, error)), ..self }
    }

    /// Creates a client with the same settings and separate connections, for concurrent requests.
    #[must_use]
    pub fn clone_without_connections(&self) -> Client {
        Client {
            body_limit: self.body_limit.clone(),
            ..Client::new(self.net.clone(), self.timeout).with_port(self.port)
        }
    }

    /// Closes the connection to `node`. The next call opens a new one.
    pub fn disconnect(&mut self, node: &str) {
        self.connections.remove(node);
    }

    /// Sends `request` to `node` and waits for the complete response.
    pub async fn call(&mut self, node: &Arc<str>, request: Request<Full<Bytes>>) -> Result<Response<Bytes>, CallError> {
        let start_time = tokio::time::Instant::now();
        let mut connection = self.take_connection(node).await?;
        let remaining_time = self.timeout.saturating_sub(start_time.elapsed());
        let exchange = async {
            connection.causes.write_for_current_task();
            let response = connection.sender.send_request(request).await?;
            let (head, body) = response.into_parts();
            Ok::<_, hyper::Error>(self.read_body(body).await?.map(|body| Response::from_parts(head, body)))
        };
        match tokio::time::timeout(remaining_time, exchange).await {
            Ok(Ok(response)) => {
                let response = response?;
                connection.causes.adopt_reply();
                self.connections.insert(node.clone(), connection);
                Ok(response)
            }
            Ok(Err(error)) => Err(CallError::broken_connection(node, error)),
            Err(_) => Err(CallError::no_reply(node, self.timeout)),
        }
    }

    /// Reads the entire body. The inner error means that the body exceeded the size limit.
    async fn read_body(&self, mut body: Incoming) -> hyper::Result<Result<Bytes, CallError>> {
        let mut bytes = BytesMut::new();
        loop {
            let min_body_bytes = body.size_hint().lower().saturating_add(bytes.len() as u64);
            if let Some((_, error)) =
                self.body_limit.as_ref().filter(|(max_bytes, _)| min_body_bytes > *max_bytes as u64)
            {
                return Ok(Err(error.clone()));
            }
            let Some(frame) = body.frame().await else { return Ok(Ok(bytes.freeze())) };
            if let Some(data) = frame?.data_ref() {
                bytes.extend_from_slice(data);
            }
        }
    }

    /// Returns a connection that is ready to send. The connection is removed from the pool, so a failed connection is
    /// never reused.
    async fn take_connection(&mut self, node: &Arc<str>) -> Result<Connection, CallError> {
        if let Some(mut connection) = self.connections.remove(node)
            && connection.sender.ready().await.is_ok()
        {
            return Ok(connection);
        }
        let stream = self.net.connect(node, self.port, self.timeout).await?;
        handshake(stream).await.map_err(|error| CallError::unreachable(node, format!("no HTTP with {node}: {error}")))
    }
}

pub(crate) async fn handshake(stream: Stream) -> hyper::Result<Connection> {
    let causes = stream.causes();
    let net = stream.net.clone();
    let (sender, connection) = hyper::client::conn::http1::handshake(TokioIo::new(stream)).await?;
    net.spawn(async move {
        if let Err(error) = connection.await {
            tracing::trace!("connection closed: {error}");
        }
    });
    Ok(Connection { sender, causes })
}
