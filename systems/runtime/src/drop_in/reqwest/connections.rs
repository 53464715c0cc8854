//! Sends one request, on an idle connection or on a new connection.

use std::io;

use http_body_util::Full;
use hyper::body::Incoming;
use tokio::runtime::{self, Handle};
use tokio::time::Instant;
use url::Position;

use super::conversions::IntoHeaderValue;
use super::error::Kind;
use super::header::{ACCEPT, HOST, HeaderValue};
use super::{ClientBuilder, Error, Request, Result, Url};
use crate::drop_in::tokio::tcp::open_stream;
use crate::net::Net;
use crate::net::http::{Connection, handshake};
use crate::node::HTTP_PORT;
use crate::sync::Mutex;

/// The connections of a client. A connection becomes idle when its last response body has arrived.
#[derive(Debug, Default)]
pub(super) struct Connections(Mutex<Vec<KeptConnection>>);

#[derive(Debug)]
struct KeptConnection {
    route: Route,
    connection: Connection,
    last_used_at: Instant,
}

#[derive(Debug, PartialEq, Eq)]
struct Route {
    /// The calling process. A client in a `static` variable is shared by all nodes of all runs.
    runtime: runtime::Id,
    host: String,
    port: u16,
}

impl Route {
    fn new(url: &Url, net: &Net) -> Result<Route> {
        // TLS is not simulated, so `https` means plain HTTP, also on the default port.
        let host = match (url.scheme(), url.host_str()) {
            ("https", _) if net.is_standalone() => {
                return Err(Error::builder("netsplit's drop-in `reqwest` has no TLS").with_url(url.clone()));
            }
            ("http" | "https", Some("localhost")) => "127.0.0.1",
            ("http" | "https", Some(host)) => host,
            _ => return Err(Error::builder("URL scheme is not allowed").with_url(url.clone())),
        };
        Ok(Route { runtime: Handle::current().id(), host: host.to_owned(), port: url.port().unwrap_or(HTTP_PORT) })
    }

    async fn connect(&self, net: &Net, settings: &ClientBuilder) -> io::Result<Connection> {
        let stream = open_stream(net, &self.host, self.port);
        let stream = match settings.connect_timeout {
            Some(timeout) => tokio::time::timeout(timeout, stream).await??,
            None => stream.await?,
        };

        if let Some(timeout) = settings.tcp_user_timeout {
            stream.set_user_timeout(timeout);
        }
        handshake(stream).await.map_err(io::Error::other)
    }

    fn connect_error(&self, source: io::Error) -> Error {
        Error::new(Kind::Connect, ConnectError { host: self.host.clone(), source })
    }
}

#[derive(Debug, thiserror::Error)]
#[error("no connection to {host}: {source}")]
struct ConnectError {
    host: String,
    source: io::Error,
}

impl Connections {
    pub(super) async fn send(
        &self,
        net: &Net,
        settings: &ClientBuilder,
        request: &Request,
    ) -> Result<hyper::Response<Incoming>> {
        let url = &request.url;
        let route = Route::new(url, net)?;
        let mut request = request.to_http(&url[Position::BeforePath..Position::AfterQuery])?.map(Full::new);
        let authority = &url[Position::BeforeHost..Position::AfterPort];
        request.headers_mut().entry(ACCEPT).or_insert(HeaderValue::from_static("*/*"));
        request.headers_mut().entry(HOST).or_insert(authority.into_header_value()?);

        loop {
            let idle_connection = self.take_idle(&route, settings);
            let is_reused = idle_connection.is_some();
            let mut connection = match idle_connection {
                Some(connection) => connection,
                None => route.connect(net, settings).await.map_err(|cause| route.connect_error(cause))?,
            };

            connection.causes.write_for_current_task();
            match connection.sender.try_send_request(request).await {
                Ok(response) => {
                    connection.causes.adopt_reply();
                    self.keep(route, connection, settings);
                    return Ok(response);
                }
                Err(mut error) => match error.take_message() {
                    // The idle connection closed before any of the request was written.
                    Some(unsent_request) if is_reused => request = unsent_request,
                    _ => return Err(Error::new(Kind::Request, error.into_error())),
                },
            }
        }
    }

    fn take_idle(&self, route: &Route, settings: &ClientBuilder) -> Option<Connection> {
        let has_expired = |kept: &KeptConnection| {
            kept.route == *route && settings.pool_idle_timeout.is_some_and(|limit| kept.last_used_at.elapsed() > limit)
        };
        let mut connections = self.0.lock();
        connections.retain(|kept| !kept.connection.sender.is_closed() && !has_expired(kept));

        let index = connections.iter().rposition(|kept| kept.route == *route && kept.connection.sender.is_ready())?;
        Some(connections.remove(index).connection)
    }

    fn keep(&self, route: Route, connection: Connection, settings: &ClientBuilder) {
        let mut connections = self.0.lock();
        if connections.iter().filter(|kept| kept.route == route).count() < settings.pool_max_idle_per_host {
            connections.push(KeptConnection { route, connection, last_used_at: Instant::now() });
        }
    }
}
