//! The HTTP API for the singleton job. `POST /act` on any node runs the job once.

use axum::Router;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::routing::post;

use super::job::JobDispatcher;
use crate::net::call::Unavailable;
use crate::net::json;

/// Builds a node's HTTP router.
pub(super) fn router(dispatcher: JobDispatcher) -> Router {
    Router::new()
        .route("/act", post(run_job))
        .fallback(|| async { (StatusCode::NOT_FOUND, "oops") })
        .with_state(dispatcher)
}

/// Runs the job once. Every failure is reported as having no effect, because a number that no client receives is not
/// observable.
async fn run_job(State(dispatcher): State<JobDispatcher>) -> Response {
    match dispatcher.run_on_leader().await {
        Ok(job_run) => json::response(&job_run),
        Err(reason) => Unavailable::NoEffect(reason).into_response(),
    }
}
