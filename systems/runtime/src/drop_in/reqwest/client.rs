//! Sends requests and follows their redirects.

use std::sync::Arc;

use super::connections::Connections;
use super::error::Kind;
use super::redirect::{self, Policy};
use super::timeouts::Timeouts;
use super::{ClientBuilder, Error, IntoUrl, Method, Request, RequestBuilder, Response, Result};
use crate::drop_in::{current_context, current_net};
use crate::net::Net;

/// An HTTP client. Clones share the same connections.
#[derive(Clone, Debug)]
pub struct Client(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    settings: ClientBuilder,
    /// The network on which the client was created, for tasks that have none.
    net: Option<Net>,
    connections: Connections,
}

macro_rules! request_methods {
    ($($name:ident $method:ident),*) => {
        $(#[doc = concat!("A ", stringify!($method), " request.")]
        pub fn $name(&self, url: impl IntoUrl) -> RequestBuilder {
            self.request(Method::$method, url)
        })*
    };
}

impl Default for Client {
    fn default() -> Client {
        Client::new()
    }
}

impl Client {
    /// Creates a client with the default settings.
    pub fn new() -> Client {
        Client::with_settings(ClientBuilder::new())
    }

    /// Returns a builder for a client with other settings.
    pub fn builder() -> ClientBuilder {
        ClientBuilder::new()
    }

    pub(super) fn with_settings(settings: ClientBuilder) -> Client {
        let net = current_context().ok().map(|context| context.net);
        Client(Arc::new(Shared { settings, net, connections: Connections::default() }))
    }

    request_methods!(get GET, post POST, put PUT, patch PATCH, delete DELETE, head HEAD);

    /// Starts building a request with the given method and URL.
    pub fn request(&self, method: Method, url: impl IntoUrl) -> RequestBuilder {
        RequestBuilder::new(self.clone(), method, url.as_ref())
    }

    /// Sends a request, follows its redirects, and waits for the response headers. A request that a server may have
    /// received is never retried.
    pub fn execute(&self, request: Request) -> impl Future<Output = Result<Response>> + Send + use<> {
        let shared = self.0.clone();
        let url = request.url.clone();
        Box::pin(async move {
            shared
                .execute(request)
                .await
                .map_err(|error| if error.url().is_some() { error } else { error.with_url(url) })
        })
    }
}

impl Shared {
    async fn execute(&self, mut request: Request) -> Result<Response> {
        for (name, value) in &self.settings.default_headers {
            request.headers.entry(name).or_insert_with(|| value.clone());
        }

        let net = match current_net() {
            Ok(net) => net,
            Err(error) => self.net.clone().ok_or(Error::new(Kind::Connect, error))?,
        };
        let timeouts = Timeouts::start(request.timeout.or(self.settings.timeout), self.settings.read_timeout);
        timeouts.limit(Kind::Request, self.follow_redirects(&net, request, timeouts)).await
    }

    async fn follow_redirects(&self, net: &Net, mut request: Request, timeouts: Timeouts) -> Result<Response> {
        let policy: Arc<Policy> = self.settings.redirect.clone().unwrap_or_default();
        let mut requested_urls = Vec::new();
        loop {
            request.url.set_fragment(None);
            requested_urls.push(request.url.clone());
            let response = self.connections.send(net, &self.settings, &request).await?;
            let response = Response::new(response, request.url.clone(), timeouts);

            let Some(url) = policy.next_url(&response, &requested_urls)? else { return Ok(response) };
            redirect::retarget(&mut request, response.status(), url, self.settings.referer);
        }
    }
}
