//! The HTTP interface: `PUT /names/{name}` with a process starts it under that name, `GET /names/{name}` calls it.

use axum::Router;
use axum::extract::{Path, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::routing::put;

use super::{NameRegistry, RegistrationOutcome};
use crate::net::json;

/// The routes of a node.
pub(super) fn router<N: NameRegistry>(registry: N) -> Router {
    Router::new()
        .route("/names/{name}", put(register::<N>).get(call::<N>))
        .fallback(|| async { (StatusCode::NOT_FOUND, "oops") })
        .with_state(registry)
}

/// The process that holds the name: the one that was to get it, or with 409 another.
async fn register<N: NameRegistry>(State(registry): State<N>, Path(name): Path<String>, process: String) -> Response {
    match registry.register(&name, &process).await {
        Ok(RegistrationOutcome::Granted) => json::response(&process),
        Ok(RegistrationOutcome::AlreadyHeld(holder)) => (StatusCode::CONFLICT, json::response(&holder)).into_response(),
        Err(error) => error.into_response(),
    }
}

/// The process that answered; `null` if nobody has the name.
async fn call<N: NameRegistry>(State(registry): State<N>, Path(name): Path<String>) -> Response {
    match registry.call(&name).await {
        Ok(process) => json::response(&process),
        Err(error) => error.into_response(),
    }
}
