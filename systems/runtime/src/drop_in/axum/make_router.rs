//! The services that `serve` accepts. axum's own bound names `IncomingStream`, which only axum can create.

use std::convert::Infallible;
use std::net::SocketAddr;

use axum::Router;
use axum::extract::Request;
use axum::extract::connect_info::{Connected, IntoMakeServiceWithConnectInfo};
use axum::response::Response;
use axum::routing::{IntoMakeService, MethodRouter};
use futures::FutureExt;
use tower_service::Service;

/// Creates the router for each connection.
pub trait MakeRouter: Send + Sync + 'static {
    /// Returns the router for a connection from `peer`.
    fn make_router(&mut self, peer: SocketAddr) -> Router;
}

impl MakeRouter for Router {
    fn make_router(&mut self, _peer: SocketAddr) -> Router {
        self.clone()
    }
}

impl MakeRouter for MethodRouter {
    fn make_router(&mut self, _peer: SocketAddr) -> Router {
        Router::new().fallback_service(self.clone())
    }
}

impl<S> MakeRouter for IntoMakeService<S>
where
    S: Service<Request, Response = Response, Error = Infallible, Future: Send> + Clone + Send + Sync + 'static,
{
    fn make_router(&mut self, peer: SocketAddr) -> Router {
        let Ok(service) = self.call(peer).now_or_never().expect("axum only clones the service");
        Router::new().fallback_service(service)
    }
}

impl<S, C: Connected<SocketAddr>> MakeRouter for IntoMakeServiceWithConnectInfo<S, C>
where
    S: Service<Request, Response = Response, Error = Infallible, Future: Send> + Clone + Send + Sync + 'static,
{
    fn make_router(&mut self, peer: SocketAddr) -> Router {
        let Ok(service) = self.call(peer).now_or_never().expect("axum only clones the service");
        Router::new().fallback_service(service)
    }
}
