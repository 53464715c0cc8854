//! The HTTP API for process groups. `POST /groups/{group}/{member}` joins a group, `DELETE` on the same path leaves it,
//! and `GET /groups/{group}` lists the members.

use axum::Router;
use axum::extract::{Extension, Path};
use axum::response::Response;
use axum::routing::{get, post};

use super::GroupService;
use crate::net::json;
use crate::routes::with_service;

/// Builds a node's HTTP router.
pub(super) fn router<P: GroupService>(groups: P) -> Router {
    let routes = Router::new()
        .route("/groups/{group}", get(members::<P>))
        .route("/groups/{group}/{member}", post(join::<P>).delete(leave::<P>));
    with_service(routes, groups)
}

async fn join<P: GroupService>(
    Extension(groups): Extension<P>,
    Path((group, member)): Path<(String, String)>,
) -> Response {
    groups.join(&group, member);
    json::response(&true)
}

/// Removes the member, and responds with whether the member was present on this node.
async fn leave<P: GroupService>(
    Extension(groups): Extension<P>,
    Path((group, member)): Path<(String, String)>,
) -> Response {
    json::response(&groups.leave(&group, &member))
}

async fn members<P: GroupService>(Extension(groups): Extension<P>, Path(group): Path<String>) -> Response {
    json::response(&groups.members(&group))
}
