//! Protects an HTTP server on the loopback interface from the pages that the user's browser has open.
//!
//! A page can send a request to a local port (cross-site request forgery), or point its own host name at 127.0.0.1 (DNS
//! rebinding). The checks follow the W3C's "Fetch Metadata Request Headers".

use std::sync::Arc;

use axum::Router;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, StatusCode, header};
use axum::middleware::{self, Next};
use axum::response::{IntoResponse, Response};

/// Makes `router` reject requests from other sites, and requests for any host but localhost and `other_hosts`.
pub fn protect(router: Router, other_hosts: impl IntoIterator<Item = Arc<str>>) -> Router {
    let hosts: Arc<[Arc<str>]> = other_hosts.into_iter().chain(["127.0.0.1".into(), "localhost".into()]).collect();
    router.layer(middleware::from_fn_with_state(hosts, reject_foreign_request))
}

async fn reject_foreign_request(State(hosts): State<Arc<[Arc<str>]>>, request: Request, next: Next) -> Response {
    // Every browser sends this header, but a handwritten client may not.
    let Some(host) = request.headers().get(header::HOST) else { return next.run(request).await };
    let host = host.to_str().unwrap_or_default();
    let name = host.rsplit_once(':').map_or(host, |(name, _port)| name);

    if !hosts.iter().any(|own_name| own_name.eq_ignore_ascii_case(name)) {
        return (StatusCode::MISDIRECTED_REQUEST, "this server accepts requests only for localhost and 127.0.0.1\n")
            .into_response();
    }
    if is_from_other_site(request.headers(), host) {
        return (StatusCode::FORBIDDEN, "this server accepts no requests from other sites\n").into_response();
    }
    next.run(request).await
}

/// Returns whether a page of another site sent the request. A link that opens in a tab does not count, because users
/// share addresses.
fn is_from_other_site(headers: &HeaderMap, host: &str) -> bool {
    if headers.get(header::ORIGIN).is_some_and(|origin| *origin != format!("http://{host}")) {
        return true;
    }

    // Requests for images and frames have no `Origin`. Another port of this host is `same-site`.
    let has = |name: &str, expected: &str| headers.get(name).is_some_and(|value| value == expected);
    let is_foreign = has("sec-fetch-site", "cross-site") || has("sec-fetch-site", "same-site");
    let is_prefetch = headers.contains_key("sec-purpose");
    let opens_tab = has("sec-fetch-mode", "navigate") && has("sec-fetch-dest", "document") && !is_prefetch;
    is_foreign && !opens_tab
}
