//! Completes the HTTP router of an example system.

use axum::http::StatusCode;
use axum::{Extension, Router};

/// Gives the handlers of `routes` access to `service` through an [`Extension`], and rejects all other routes.
///
/// `Router::with_state` would compile the routing code again for each type of service.
pub(crate) fn with_service<S: Clone + Send + Sync + 'static>(routes: Router, service: S) -> Router {
    routes.fallback(unknown_route).layer(Extension(service))
}

async fn unknown_route() -> (StatusCode, &'static str) {
    (StatusCode::NOT_FOUND, "oops")
}
