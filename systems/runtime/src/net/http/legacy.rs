//! The responses of the link shortener in plans that lack `Behavior::ShortenerResponses`.
//!
//! The router of a design does not know the plan, so it marks the new behavior with an extension of the response.

use axum::Router;
use axum::http::header::ETAG;
use axum::middleware::map_response;
use axum::response::{IntoResponse, Response};

use crate::behavior::Behavior;
use crate::net::Net;
use crate::net::call::Unavailable;

/// Marks a response that had no `ETag`.
#[derive(Clone, Copy, Debug)]
pub struct WasUntagged;

/// Marks a redirect that failed with this error.
#[derive(Clone, Debug)]
pub struct WasUnavailable(pub Unavailable);

/// Returns a router that responds as it does in the format of the plan.
pub(super) fn with_older_responses(router: Router, net: &Net) -> Router {
    if net.has(Behavior::ShortenerResponses) { router } else { router.layer(map_response(restore)) }
}

async fn restore(mut response: Response) -> Response {
    if let Some(WasUnavailable(error)) = response.extensions_mut().remove() {
        return error.into_response();
    }
    if response.extensions().get::<WasUntagged>().is_some() {
        response.headers_mut().remove(ETAG);
    }
    response
}
