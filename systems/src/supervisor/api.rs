//! The supervisor's HTTP API.
//!
//! - `PUT /children/{child}` starts a child.
//! - `POST /children/{child}/jobs` submits a job to a child.
//! - `GET /children/{child}/jobs` lists the jobs that a child has completed.
//! - `GET /children/{child}/nodes` lists the nodes that run a child.

use std::sync::Arc;

use axum::Router;
use axum::extract::{Extension, Path};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::routing::{get, put};

use super::{Reply, Request, Supervisor};
use crate::membership::HEARTBEAT_TIMEOUT;
use crate::net::call::Unavailable;
use crate::net::json;
use crate::routes::with_service;

/// Builds a node's HTTP router.
pub(super) fn router(supervisor: Supervisor) -> Router {
    let routes = Router::new()
        .route("/children/{child}", put(start_child))
        .route("/children/{child}/jobs", get(list_completed_jobs).post(submit_job))
        .route("/children/{child}/nodes", get(list_nodes));
    with_service(routes, supervisor)
}

/// Starts the child on its assigned node, unless it is already running.
async fn start_child(Extension(supervisor): Extension<Supervisor>, Path(child): Path<String>) -> Response {
    let view = supervisor.cluster_view();
    let node = view.locate_child(&child).unwrap_or_else(|| view.assigned_node(&child));
    to_response(supervisor.forward(node, Request::Start(child)).await)
}

async fn submit_job(
    Extension(supervisor): Extension<Supervisor>,
    Path(child): Path<String>,
    job_id: String,
) -> Response {
    let Ok(job_id) = job_id.parse() else {
        return (StatusCode::UNPROCESSABLE_ENTITY, "a job is a whole number").into_response();
    };
    to_response(supervisor.forward_to_child(&child, Request::Work(child.clone(), job_id)).await)
}

async fn list_completed_jobs(Extension(supervisor): Extension<Supervisor>, Path(child): Path<String>) -> Response {
    to_response(supervisor.forward_to_child(&child, Request::Done(child.clone())).await)
}

/// Lists the reachable nodes that report running the child.
async fn list_nodes(Extension(supervisor): Extension<Supervisor>, Path(child): Path<String>) -> Response {
    let view = supervisor.cluster_view();
    json::response(&view.nodes_running(&child))
}

impl Supervisor {
    /// Forwards a request to a node that runs the child.
    async fn forward_to_child(&self, child: &str, request: Request) -> Result<Reply, Unavailable> {
        match self.cluster_view().locate_child(child) {
            Some(node) => self.forward(node, request).await,
            None => Err(Unavailable::NoEffect(format!("{child} runs nowhere"))),
        }
    }

    async fn forward(&self, node: &Arc<str>, request: Request) -> Result<Reply, Unavailable> {
        if *node == self.node_id {
            return Ok(self.handle_request(&self.node_id, request).await);
        }
        Ok(self.peers.request(node, request, 3 * HEARTBEAT_TIMEOUT * self.peers.timeout_scale()).await?)
    }
}

fn to_response(reply: Result<Reply, Unavailable>) -> Response {
    match reply {
        Ok(Reply::Ok) => json::response(&true),
        Ok(Reply::Jobs(jobs)) => json::response(&jobs),
        Ok(Reply::NotHere) => Unavailable::NoEffect("the child has just moved".to_owned()).into_response(),
        Ok(Reply::NotCopied) => {
            Unavailable::MayTakeEffect("the next node has no copy of that yet".to_owned()).into_response()
        }
        Err(error) => error.into_response(),
    }
}
