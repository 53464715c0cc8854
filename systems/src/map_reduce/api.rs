//! The HTTP API for word counts. `PUT /jobs/{name}` submits a text, and `GET /jobs/{name}` returns the count of each
//! word.

use std::time::Duration;

use axum::Router;
use axum::extract::{Extension, Path};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::routing::put;
use tokio::time::{Instant, sleep};

use super::coordinator::POLL_INTERVAL;
use super::{JobStatus, MapReduceNode, REQUEST_TIMEOUT, Reply, Request};
use crate::net::call::CallError;
use crate::net::call::Unavailable;
use crate::net::json;
use crate::routes::with_service;

/// The time that a job takes on a local network.
const LOCAL_JOB_TIME: Duration = Duration::from_millis(200);

/// Builds a node's HTTP router.
pub(super) fn router(node: MapReduceNode) -> Router {
    let routes = Router::new().route("/jobs/{name}", put(submit).get(get_result));
    with_service(routes, node)
}

async fn submit(Extension(node): Extension<MapReduceNode>, Path(job): Path<String>, text: String) -> Response {
    let coordinator_id = node.coordinator_for(&job).clone();
    match node.send_request(&coordinator_id, Request::Submit { job, text }, REQUEST_TIMEOUT).await {
        Ok(Reply::Done) => (StatusCode::ACCEPTED, "true").into_response(),
        Err(CallError::NotSent(reason)) => Unavailable::NoEffect(reason).into_response(),
        unexpected_result => {
            Unavailable::MayTakeEffect(format!("{coordinator_id}: {unexpected_result:?}")).into_response()
        }
    }
}

/// Responds with the word counts, with `null` for an unknown job, or with status 503 for an unfinished job. On a
/// slow network, the request waits for as long as the network delays a job.
async fn get_result(Extension(node): Extension<MapReduceNode>, Path(job): Path<String>) -> Response {
    let coordinator_id = node.coordinator_for(&job).clone();
    let deadline = Instant::now() + LOCAL_JOB_TIME * (node.peers.timeout_scale() - 1);
    let reply = loop {
        let reply = node.send_request(&coordinator_id, Request::Ask { job: job.clone() }, REQUEST_TIMEOUT).await;
        if !matches!(reply, Ok(Reply::State(JobStatus::Running))) || Instant::now() >= deadline {
            break reply;
        }
        sleep(POLL_INTERVAL).await;
    };
    match reply {
        Ok(Reply::State(JobStatus::Done(counts))) => json::response(&Some(counts)),
        Ok(Reply::State(JobStatus::Unknown)) => json::response(&()),
        Ok(Reply::State(JobStatus::Running)) => Unavailable::NoEffect("the job is not done".into()).into_response(),
        unexpected_result => Unavailable::NoEffect(format!("{coordinator_id}: {unexpected_result:?}")).into_response(),
    }
}
