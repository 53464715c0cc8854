//! The HTTP interface: `POST /act` has the job act once, from any node.

use axum::Router;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::routing::post;

use super::job::JobDispatcher;
use crate::net::call::Unavailable;
use crate::net::json;

/// The routes of a node.
pub(super) fn router(dispatcher: JobDispatcher) -> Router {
    Router::new().route("/act", post(act)).fallback(|| async { (StatusCode::NOT_FOUND, "oops") }).with_state(dispatcher)
}

/// A number that nobody was told is no effect that anybody can see.
async fn act(State(dispatcher): State<JobDispatcher>) -> Response {
    match dispatcher.run_on_leader().await {
        Ok(act) => json::response(&act),
        Err(reason) => Unavailable::NoEffect(reason).into_response(),
    }
}
