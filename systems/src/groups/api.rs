//! The HTTP API for process groups. `POST /groups/{group}/{member}` joins a group, `DELETE` on the same path leaves it,
//! and `GET /groups/{group}` lists the members.

use axum::Router;
use axum::extract::{Path, State};
use axum::http::StatusCode;
use axum::response::Response;
use axum::routing::{get, post};

use super::GroupService;
use crate::net::json;

/// Builds a node's HTTP router.
pub(super) fn router<P: GroupService>(groups: P) -> Router {
    Router::new()
        .route("/groups/{group}", get(members::<P>))
        .route("/groups/{group}/{member}", post(join::<P>).delete(leave::<P>))
        .fallback(|| async { (StatusCode::NOT_FOUND, "oops") })
        .with_state(groups)
}

async fn join<P: GroupService>(State(groups): State<P>, Path((group, member)): Path<(String, String)>) -> Response {
    groups.join(&group, member);
    json::response(&true)
}

/// Removes the member, and responds with whether the member was present on this node.
async fn leave<P: GroupService>(State(groups): State<P>, Path((group, member)): Path<(String, String)>) -> Response {
    json::response(&groups.leave(&group, &member))
}

async fn members<P: GroupService>(State(groups): State<P>, Path(group): Path<String>) -> Response {
    json::response(&groups.members(&group))
}
