//! The link shortener's HTTP API, which all variants share.

use std::sync::Arc;

use axum::extract::rejection::{FormRejection, StringRejection};
use axum::extract::{FromRequestParts, Path, State};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, header};
use axum::response::{IntoResponse, Response, Result};
use axum::routing::{get, post};
use axum::{Form, Router};
use serde::Deserialize;

use super::headers::has_cache_directive;
use super::preconditions::{MALFORMED, Preconditions, with_tag};
use super::{
    FencedWriteResult, Links, LockResult, MicroOperation, Target, TransactionResult, Unavailable, WriteResult,
    short_code,
};
use crate::annotations::failures::FailureReason;

pub use crate::net::call::EFFECT_HEADER;
pub use netsplit_runtime::clients::shortener::FENCING_TOKEN;

/// The maximum length of a URL, in bytes.
const MAX_URL_BYTES: usize = 2048;

/// The maximum length of an alias, in bytes.
const MAX_ALIAS_BYTES: usize = 128;

/// The link store behind the routes. It is a trait object so that all variants share the same route code.
type SharedLinks = Arc<dyn Links>;

/// Builds the HTTP router on top of a variant's link store.
pub fn router(links: impl Links) -> Router {
    shared_router(Arc::new(links))
}

/// Builds the router. This function is not generic, so the routes are compiled only once.
fn shared_router(links: SharedLinks) -> Router {
    Router::new()
        .route("/", post(create_link))
        .route("/txn", post(run_transaction))
        .route("/locks/{name}", post(acquire_lock).delete(release_lock))
        .route("/{code}", get(follow_link).put(update_link).delete(delete_link))
        .route("/{code}/aggregates", get(get_redirect_count))
        .fallback(async || unknown_route_response())
        .with_state(links)
}

/// Extracts the path segment that names a link or a lock. A segment that is not valid text results in a 404 response.
struct PathName(String);

impl<S: Send + Sync> FromRequestParts<S> for PathName {
    type Rejection = Response;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<PathName, Response> {
        let path = Path::<String>::from_request_parts(parts, state).await;
        path.map(|Path(name)| PathName(name)).map_err(|_| unknown_route_response())
    }
}

/// Rejects a `Fencing-Token` on a write that cannot enforce it. Otherwise, a former lock holder could still write.
struct NoFencingToken;

impl<S: Send + Sync> FromRequestParts<S> for NoFencingToken {
    type Rejection = Unavailable;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<NoFencingToken, Unavailable> {
        if parts.headers.contains_key(FENCING_TOKEN) {
            return Err(Unavailable::NotOffered("a fencing token on this request"));
        }
        Ok(NoFencingToken)
    }
}

#[derive(Deserialize)]
struct LinkForm {
    url: Option<String>,
    alias: Option<String>,
}

async fn create_link(
    State(links): State<SharedLinks>,
    _: NoFencingToken,
    preconditions: Preconditions,
    headers: HeaderMap,
    form: Result<Form<LinkForm>, FormRejection>,
) -> Result<Response> {
    let (url, alias) = parse_link_form(form).map_err(invalid_request)?;
    // The resource `/` has no representation.
    preconditions.check(None)?;

    let (code, result) = if let Some(alias) = alias {
        let result = links.claim(&alias, &url).await?;
        (alias, result)
    } else {
        let code = short_code(&url);
        let result = links.create(&code, &url).await?;
        (code, result)
    };
    let created = (StatusCode::CREATED, [(header::LOCATION, short_link(&headers, &code))], code);
    Ok(write_response(result, StatusCode::CONFLICT, with_tag(created, &url)))
}

/// Returns the short link's URL, using the host from the request's `Host` header. Returns a relative URL if there is no
/// valid `Host` header.
fn short_link(headers: &HeaderMap, code: &str) -> String {
    let host = headers.get(header::HOST).and_then(|host| host.to_str().ok());
    host.map_or_else(|| format!("/{code}"), |host| format!("http://{host}/{code}"))
}

async fn update_link(
    State(links): State<SharedLinks>,
    PathName(code): PathName,
    preconditions: Preconditions,
    headers: HeaderMap,
    form: Result<Form<LinkForm>, FormRejection>,
) -> Result<Response> {
    let (url, _) = parse_link_form(form).map_err(invalid_request)?;
    let token = headers.get(&FENCING_TOKEN).map(parse_token).transpose().map_err(invalid_request)?;

    let attempt = |expected_url: Option<String>| async {
        let fenced_result = match (token, expected_url) {
            // An update never creates a link, so this request only reads, and needs no compare-and-set.
            _ if preconditions.require_absence() => Err(links.look(&code).await?.map(|target| target.url)),
            (None, None) => return Ok(links.retarget(&code, &url).await?),
            (None, Some(expected_url)) => return Ok(links.compare_and_set(&code, &expected_url, &url).await?),
            (Some(token), None) => Ok(links.retarget_fenced(&code, token, &url).await?),
            (Some(token), Some(expected_url)) => {
                links.compare_and_set_fenced(&code, token, &expected_url, &url).await?
            }
        };
        reject_stale_token(fenced_result)
    };
    let result = preconditions.write(&code, attempt).await?;
    Ok(write_response(result, StatusCode::PRECONDITION_FAILED, url))
}

/// Turns a stale token into an error response, whose body is the newest token. An `Err` argument holds the current
/// target, which was not the expected target.
fn reject_stale_token(result: Result<FencedWriteResult, Option<String>>) -> Result<WriteResult> {
    match result {
        Ok(FencedWriteResult::Done) => Ok(WriteResult::Done),
        Ok(FencedWriteResult::Absent) => Ok(WriteResult::Absent),
        Ok(FencedWriteResult::Stale(newest)) => Err((StatusCode::PRECONDITION_FAILED, newest.to_string()).into()),
        Err(current_url) => Ok(WriteResult::Refused(current_url)),
    }
}

/// The maximum number of compare-and-set attempts for one write. Concurrent writes can force a retry.
pub(super) const MAX_CAS_ATTEMPTS: usize = 8;

/// The reason why a write gives up after [`MAX_CAS_ATTEMPTS`].
pub(super) const CONTENTION: FailureReason = FailureReason::Design("other requests kept changing this link");

/// Returns the error for a write to `code` that lost every attempt.
pub(super) fn contention_error(code: &str, attempt_count: usize) -> Unavailable {
    Unavailable::NoEffect(CONTENTION.sent_as(format!("others wrote {code} {attempt_count} times in between")))
}

/// Follows a link. A client can use `Cache-Control` to request only this node's cached copy or to bypass the cache (RFC
/// 9111, section 5.2.1). A HEAD request does not count as following the link. A redirect takes precedence over
/// preconditions (RFC 9110, section 13.2.1).
async fn follow_link(
    method: Method,
    State(links): State<SharedLinks>,
    PathName(code): PathName,
    headers: HeaderMap,
) -> Result<Response> {
    let target = if method == Method::HEAD {
        links.look(&code).await?
    } else if has_cache_directive(&headers, "only-if-cached") {
        links.follow_cached(&code).await?
    } else if has_cache_directive(&headers, "no-cache") {
        links.follow_fresh(&code).await?
    } else {
        links.follow(&code).await?
    };
    let Some(target) = target else { return Ok(not_found_response()) };

    let mut response = redirect_response(target);
    if method != Method::HEAD
        && let Err(error) = links.count_redirect(&code).await
    {
        tracing::debug!("redirects although the click may not be counted: {error}");
        response.headers_mut().insert(EFFECT_HEADER, HeaderValue::from_static("unknown"));
    }
    Ok(response)
}

/// Builds a redirect to the winning URL. Each retained sibling is listed in a separate `Link` header (RFC 8288).
fn redirect_response(target: Target) -> Response {
    let mut response =
        (StatusCode::FOUND, [(header::LOCATION, target.url.clone())], target.url.clone()).into_response();
    for sibling in target.siblings {
        let link = HeaderValue::from_str(&format!("<{sibling}>; rel=\"alternate\""));
        response.headers_mut().extend(link.ok().map(|link| (header::LINK, link)));
    }
    with_tag(response, &target.url)
}

async fn get_redirect_count(
    State(links): State<SharedLinks>,
    PathName(code): PathName,
    preconditions: Preconditions,
) -> Result<Response> {
    let count = links.redirects(&code).await?.to_string();
    Ok(match preconditions.check(Some(&count)) {
        Ok(()) => with_tag(format!("Redirects: {count}"), &count),
        Err(status) => with_tag(status, &count),
    })
}

async fn delete_link(
    State(links): State<SharedLinks>,
    PathName(code): PathName,
    preconditions: Preconditions,
    headers: HeaderMap,
) -> Result<Response> {
    let token = headers.get(&FENCING_TOKEN).map(parse_token).transpose().map_err(invalid_request)?;

    let attempt = |expected_url: Option<String>| async {
        match (token, expected_url) {
            (None, None) => Ok(links.delete(&code).await?),
            (None, Some(expected_url)) => Ok(links.compare_and_delete(&code, &expected_url).await?),
            (Some(token), expected_url) => {
                reject_stale_token(links.delete_fenced(&code, token, expected_url.as_deref()).await?)
            }
        }
    };
    let result = preconditions.write(&code, attempt).await?;

    let refusal_status = if preconditions.is_empty() { StatusCode::CONFLICT } else { StatusCode::PRECONDITION_FAILED };
    Ok(write_response(result, refusal_status, StatusCode::NO_CONTENT))
}

async fn run_transaction(
    State(links): State<SharedLinks>,
    _: NoFencingToken,
    preconditions: Preconditions,
    body: Result<String, StringRejection>,
) -> Result<Response> {
    let micro_operations = parse_transaction(body).map_err(invalid_request)?;
    // The resource `/txn` has no representation.
    preconditions.check(None)?;

    Ok(match links.transact(micro_operations).await? {
        TransactionResult::Yes(results) => {
            ([(header::CONTENT_TYPE, "application/json")], results.to_string()).into_response()
        }
        TransactionResult::Aborted(reason) => (StatusCode::CONFLICT, reason).into_response(),
    })
}

async fn acquire_lock(
    State(links): State<SharedLinks>,
    _: NoFencingToken,
    PathName(name): PathName,
    preconditions: Preconditions,
) -> Result<Response> {
    // Only a free lock can be acquired, and a free lock has no representation.
    preconditions.check(None)?;

    Ok(match links.lock(&name).await? {
        LockResult::Granted(token) => with_tag(token.to_string(), &token.to_string()),
        LockResult::Held => (StatusCode::CONFLICT, "held").into_response(),
    })
}

/// Releases a lock. With `If-Match: "<token>"`, the lock is released only if the token belongs to the current holder.
async fn release_lock(
    State(links): State<SharedLinks>,
    _: NoFencingToken,
    PathName(name): PathName,
    preconditions: Preconditions,
) -> Result<Response> {
    let attempt = |expected_tag: Option<String>| async {
        // Like the empty tag, the token 0 never matches.
        let token = expected_tag.map(|tag| if tag.is_empty() { Ok(0) } else { tag.parse() });
        Ok(links.unlock(&name, token.transpose().map_err(|_| MALFORMED)?).await?)
    };
    let result = preconditions.write(&name, attempt).await?;
    Ok(write_response(result, StatusCode::PRECONDITION_FAILED, StatusCode::NO_CONTENT))
}

fn parse_token(header: &HeaderValue) -> Result<u64, String> {
    let token = header.to_str().ok().and_then(|text| text.parse().ok());
    token.ok_or_else(|| "Fencing-Token must be a whole number".to_owned())
}

/// Validates a form and returns its URL and optional alias, or an error message.
fn parse_link_form(form: Result<Form<LinkForm>, FormRejection>) -> Result<(String, Option<String>), String> {
    let Form(fields) = form.map_err(|error| error.body_text())?;
    let url = fields.url.ok_or("the form field `url` is missing")?;
    validate_url(&url)?;
    let alias = fields.alias.filter(|alias| !alias.is_empty());
    if alias.as_deref().is_some_and(|alias| !is_valid_alias(alias)) {
        return Err(format!("an alias is 1 to {MAX_ALIAS_BYTES} letters, digits, `-`, `_`, `.` or `~`, and no route"));
    }
    Ok((url, alias))
}

/// Parses a transaction, and validates the URLs that it writes.
fn parse_transaction(body: Result<String, StringRejection>) -> Result<Vec<MicroOperation>, String> {
    let micro_operations = MicroOperation::parse(&body.map_err(|error| error.body_text())?)?;
    for micro_operation in &micro_operations {
        if let MicroOperation::Write(_, url) = micro_operation {
            validate_url(url)?;
        }
    }
    Ok(micro_operations)
}

/// Checks that a link may redirect to `url`.
fn validate_url(url: &str) -> Result<(), &'static str> {
    let (scheme, after_scheme) = url.split_once("://").unwrap_or_default();
    if !["http", "https"].iter().any(|allowed_scheme| scheme.eq_ignore_ascii_case(allowed_scheme)) {
        return Err("the url must begin with http:// or https://");
    }
    if after_scheme.is_empty() || after_scheme.starts_with(['/', '?', '#']) {
        return Err("the url has no host");
    }
    if url.len() > MAX_URL_BYTES {
        return Err("the url is longer than 2048 bytes");
    }
    // URLs cannot contain these characters (RFC 3986, appendix C). They would also terminate the URL in a `Link` or
    // `If-Match` header.
    if !url.bytes().all(|byte| byte.is_ascii_graphic() && !b"<>\"".contains(&byte)) {
        return Err("the url holds a character that must be percent-encoded");
    }
    Ok(())
}

/// Returns whether `GET /alias` would reach the link. The alias must be a single path segment with no special meaning.
fn is_valid_alias(alias: &str) -> bool {
    let is_unreserved = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.~".contains(&byte);
    alias.len() <= MAX_ALIAS_BYTES && alias.bytes().all(is_unreserved) && !["txn", ".", ".."].contains(&alias)
}

/// Builds the response to a write. A rejected write gets the status `refusal_status`, with the current URL as the body.
fn write_response(result: WriteResult, refusal_status: StatusCode, success: impl IntoResponse) -> Response {
    match result {
        WriteResult::Done => success.into_response(),
        WriteResult::Absent => not_found_response(),
        WriteResult::Refused(current_url) => (refusal_status, current_url.unwrap_or_default()).into_response(),
    }
}

fn unknown_route_response() -> Response {
    (StatusCode::NOT_FOUND, "oops").into_response()
}

fn not_found_response() -> Response {
    (StatusCode::NOT_FOUND, "Not Found").into_response()
}

fn invalid_request(reason: String) -> (StatusCode, String) {
    (StatusCode::UNPROCESSABLE_ENTITY, reason)
}
