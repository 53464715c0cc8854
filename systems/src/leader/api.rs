//! The HTTP API for the singleton job. `POST /act` on any node runs the job once.

use axum::Router;
use axum::extract::Extension;
use axum::response::{IntoResponse, Response};
use axum::routing::post;

use super::job::JobDispatcher;
use crate::net::call::Unavailable;
use crate::net::json;
use crate::routes::with_service;

/// Builds a node's HTTP router.
pub(super) fn router(dispatcher: JobDispatcher) -> Router {
    let routes = Router::new().route("/act", post(run_job));
    with_service(routes, dispatcher)
}

/// Runs the job once. Every failure is reported as having no effect, because a number that no client receives is not
/// observable.
async fn run_job(Extension(dispatcher): Extension<JobDispatcher>) -> Response {
    match dispatcher.run_on_leader().await {
        Ok(job_run) => json::response(&job_run),
        Err(reason) => Unavailable::NoEffect(reason).into_response(),
    }
}
