//! The HTTP interface: `POST` and `DELETE /groups/{group}/{member}` to join and to leave, `GET /groups/{group}` for its members.

use axum::Router;
use axum::extract::{Path, State};
use axum::http::StatusCode;
use axum::response::Response;
use axum::routing::{get, post};

use super::Presence;
use crate::net::json;

/// The routes of a node.
pub(super) fn router<P: Presence>(groups: P) -> Router {
    Router::new()
        .route("/groups/{group}", get(members::<P>))
        .route("/groups/{group}/{member}", post(join::<P>).delete(leave::<P>))
        .fallback(|| async { (StatusCode::NOT_FOUND, "oops") })
        .with_state(groups)
}

async fn join<P: Presence>(State(groups): State<P>, Path((group, member)): Path<(String, String)>) -> Response {
    groups.join(&group, member);
    json::response(&true)
}

/// Whether the member was at this node.
async fn leave<P: Presence>(State(groups): State<P>, Path((group, member)): Path<(String, String)>) -> Response {
    json::response(&groups.leave(&group, &member))
}

async fn members<P: Presence>(State(groups): State<P>, Path(group): Path<String>) -> Response {
    json::response(&groups.members(&group))
}
