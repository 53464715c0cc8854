//! The HTTP API for the registry. `PUT /names/{name}` starts the process in the request body under that name, and
//! `GET /names/{name}` calls the process.

use axum::Router;
use axum::extract::{Extension, Path};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response, Result};
use axum::routing::put;

use super::{NameRegistry, RegistrationOutcome};
use crate::net::json;
use crate::routes::with_service;

/// Builds a node's HTTP router.
pub(super) fn router<N: NameRegistry>(registry: N) -> Router {
    let routes = Router::new().route("/names/{name}", put(register::<N>).get(call::<N>));
    with_service(routes, registry)
}

/// Registers a process and responds with the name's holder. The status is 409 if another process already holds the
/// name.
async fn register<N: NameRegistry>(
    Extension(registry): Extension<N>,
    Path(name): Path<String>,
    process: String,
) -> Result<Response> {
    Ok(match registry.register(&name, &process).await? {
        RegistrationOutcome::Granted => json::response(&process),
        RegistrationOutcome::AlreadyHeld(holder) => (StatusCode::CONFLICT, json::response(&holder)).into_response(),
    })
}

/// Calls the named process and responds with its identity, or with `null` if the name is not registered.
async fn call<N: NameRegistry>(Extension(registry): Extension<N>, Path(name): Path<String>) -> Result<Response> {
    Ok(json::response(&registry.call(&name).await?))
}
