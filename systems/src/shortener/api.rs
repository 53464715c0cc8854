//! The link shortener's HTTP API, which all variants share.

use std::sync::Arc;

use axum::extract::rejection::{FormRejection, StringRejection};
use axum::extract::{FromRequestParts, Path, State};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use axum::{Form, Router};
use serde::Deserialize;

use super::headers::{IfMatchCondition, has_cache_directive, parse_if_match};
use super::{
    FencedWriteResult, Links, LockResult, MicroOperation, Target, TransactionResult, Unavailable, WriteResult,
    short_code,
};
use crate::annotations::failures::FailureReason;

pub use super::client::FENCING_TOKEN;
#[doc(hidden)]
pub use crate::compat::in_shortener_api::*;
pub use crate::net::call::EFFECT_HEADER;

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

#[derive(Deserialize)]
struct LinkForm {
    url: Option<String>,
    alias: Option<String>,
}

async fn create_link(
    State(links): State<SharedLinks>,
    headers: HeaderMap,
    form: Result<Form<LinkForm>, FormRejection>,
) -> Response {
    let (url, alias) = match parse_link_form(form) {
        Ok(url_and_alias) => url_and_alias,
        Err(reason) => return invalid_request_response(&reason),
    };
    let (code, result) = if let Some(alias) = alias {
        let result = links.claim(&alias, &url).await;
        (alias, result)
    } else {
        let code = short_code(&url);
        let result = links.create(&code, &url).await;
        (code, result)
    };
    write_result_response(result, StatusCode::CONFLICT, || {
        (StatusCode::CREATED, [(header::LOCATION, short_link(&headers, &code))], code).into_response()
    })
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
    headers: HeaderMap,
    form: Result<Form<LinkForm>, FormRejection>,
) -> Response {
    let (url, _) = match parse_link_form(form) {
        Ok(url_and_alias) => url_and_alias,
        Err(reason) => return invalid_request_response(&reason),
    };
    if let Some(token) = headers.get(&FENCING_TOKEN) {
        let Some(token) = parse_u64_header(token) else {
            return invalid_request_response("Fencing-Token must be a whole number");
        };
        return fenced_write_response(links.retarget_fenced(&code, token, &url).await, url);
    }
    let result = match parse_if_match(&headers) {
        Ok(None) => links.retarget(&code, &url).await,
        Ok(Some(IfMatchCondition::Any)) => links.retarget(&code, &url).await.map(refused_if_absent),
        Ok(Some(IfMatchCondition::OneOf(allowed_urls))) => retarget_if_one_of(&links, &code, &allowed_urls, &url).await,
        Err(()) => return invalid_request_response("If-Match must be `*` or urls in double quotes"),
    };
    write_result_response(result, StatusCode::PRECONDITION_FAILED, || url.into_response())
}

/// The maximum number of compare-and-set attempts for one write. Concurrent writes can force a retry.
pub(super) const MAX_CAS_ATTEMPTS: usize = 8;

/// The reason why a write gives up after [`MAX_CAS_ATTEMPTS`].
pub(super) const CONTENTION: FailureReason = FailureReason::Design("other requests kept changing this link");

/// Returns the error for a write to `code` that lost every attempt.
pub(super) fn contention_error(code: &str) -> Unavailable {
    Unavailable::NoEffect(CONTENTION.sent_as(format!("others wrote {code} {MAX_CAS_ATTEMPTS} times in between")))
}

/// Retargets a link if its current target is in `allowed_urls`. Each attempt is one compare-and-set. A rejected attempt
/// returns the current target, which the next attempt expects. The rejection is final only if that target is not in
/// `allowed_urls`.
async fn retarget_if_one_of(
    links: &SharedLinks,
    code: &str,
    allowed_urls: &[String],
    url: &str,
) -> Result<WriteResult, Unavailable> {
    // A target is never empty, so the empty string never matches.
    let mut expected_url = allowed_urls.first().map_or("", String::as_str);
    for _ in 0..MAX_CAS_ATTEMPTS {
        let result = links.compare_and_set(code, expected_url, url).await?;
        let WriteResult::Refused(Some(current_url)) = &result else { return Ok(result) };
        match allowed_urls.iter().find(|allowed_url| *allowed_url == current_url) {
            Some(matching_url) if matching_url != expected_url => expected_url = matching_url,
            _ => return Ok(result),
        }
    }
    Err(contention_error(code))
}

/// Turns `Absent` into `Refused`, because `If-Match: *` fails if the resource does not exist.
fn refused_if_absent(result: WriteResult) -> WriteResult {
    if result == WriteResult::Absent { WriteResult::Refused(None) } else { result }
}

/// Follows a link. A client can use `Cache-Control` to request only this node's cached copy or to bypass the cache (RFC
/// 9111, section 5.2.1). A HEAD request does not count as following the link.
async fn follow_link(
    method: Method,
    State(links): State<SharedLinks>,
    PathName(code): PathName,
    headers: HeaderMap,
) -> Response {
    let result = if method == Method::HEAD {
        links.look(&code).await
    } else if has_cache_directive(&headers, "only-if-cached") {
        links.follow_cached(&code).await
    } else if has_cache_directive(&headers, "no-cache") {
        links.follow_fresh(&code).await
    } else {
        links.follow(&code).await
    };
    match result {
        Ok(Some(target)) => redirect_response(target),
        Ok(None) => not_found_response(),
        Err(error) => error.into_response(),
    }
}

/// Builds a redirect to the winning URL. Each retained sibling is listed in a separate `Link` header (RFC 8288).
fn redirect_response(target: Target) -> Response {
    let mut response = (StatusCode::FOUND, [(header::LOCATION, target.url.clone())], target.url).into_response();
    for sibling in target.siblings {
        let link = HeaderValue::from_str(&format!("<{sibling}>; rel=\"alternate\""));
        response.headers_mut().extend(link.ok().map(|link| (header::LINK, link)));
    }
    response
}

async fn get_redirect_count(State(links): State<SharedLinks>, PathName(code): PathName) -> Result<String, Unavailable> {
    Ok(format!("Redirects: {}", links.redirects(&code).await?))
}

async fn delete_link(State(links): State<SharedLinks>, PathName(code): PathName) -> Response {
    write_result_response(links.delete(&code).await, StatusCode::CONFLICT, || StatusCode::NO_CONTENT.into_response())
}

async fn run_transaction(State(links): State<SharedLinks>, body: Result<String, StringRejection>) -> Response {
    let micro_operations = match parse_transaction(body) {
        Ok(micro_operations) => micro_operations,
        Err(reason) => return invalid_request_response(&reason),
    };
    match links.transact(micro_operations).await {
        Ok(TransactionResult::Yes(results)) => {
            ([(header::CONTENT_TYPE, "application/json")], results.to_string()).into_response()
        }
        Ok(TransactionResult::Aborted(reason)) => (StatusCode::CONFLICT, reason).into_response(),
        Err(error) => error.into_response(),
    }
}

async fn acquire_lock(State(links): State<SharedLinks>, PathName(name): PathName) -> Response {
    match links.lock(&name).await {
        Ok(LockResult::Granted(token)) => token.to_string().into_response(),
        Ok(LockResult::Held) => (StatusCode::CONFLICT, "held").into_response(),
        Err(error) => error.into_response(),
    }
}

/// Releases a lock. With `If-Match: "<token>"`, the lock is released only if the token belongs to the current holder.
async fn release_lock(State(links): State<SharedLinks>, PathName(name): PathName, headers: HeaderMap) -> Response {
    let result = match parse_if_match(&headers) {
        Ok(None) => links.unlock(&name, None).await,
        Ok(Some(IfMatchCondition::Any)) => links.unlock(&name, None).await.map(refused_if_absent),
        Ok(Some(IfMatchCondition::OneOf(entity_tags))) => {
            match entity_tags.iter().map(|tag| tag.parse().ok()).collect::<Option<Vec<u64>>>() {
                Some(tokens) => unlock_with_any_token(&links, &name, &tokens).await,
                None => return invalid_request_response(INVALID_TOKEN_MESSAGE),
            }
        }
        Err(()) => return invalid_request_response(INVALID_TOKEN_MESSAGE),
    };
    write_result_response(result, StatusCode::PRECONDITION_FAILED, || StatusCode::NO_CONTENT.into_response())
}

const INVALID_TOKEN_MESSAGE: &str = "If-Match must be `*` or fencing tokens in double quotes";

/// Releases a lock if the holder's token is in `tokens`. One pass is enough, because a rejected token never becomes the
/// holder's token again.
async fn unlock_with_any_token(links: &SharedLinks, name: &str, tokens: &[u64]) -> Result<WriteResult, Unavailable> {
    // A token is never 0, so this unlock is rejected, and the rejection identifies the current holder.
    let mut result = if tokens.is_empty() { links.unlock(name, Some(0)).await? } else { WriteResult::Refused(None) };
    for token in tokens {
        result = links.unlock(name, Some(*token)).await?;
        if result == WriteResult::Done {
            break;
        }
    }
    Ok(result)
}

/// Builds the response to a write with a fencing token. If the token is stale, the body contains the newest token.
fn fenced_write_response(result: Result<FencedWriteResult, Unavailable>, url: String) -> Response {
    match result {
        Ok(FencedWriteResult::Done) => url.into_response(),
        Ok(FencedWriteResult::Absent) => not_found_response(),
        Ok(FencedWriteResult::Stale(newest_token)) => {
            (StatusCode::PRECONDITION_FAILED, newest_token.to_string()).into_response()
        }
        Err(error) => error.into_response(),
    }
}

fn parse_u64_header(header: &HeaderValue) -> Option<u64> {
    header.to_str().ok()?.parse().ok()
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
fn write_result_response(
    result: Result<WriteResult, Unavailable>,
    refusal_status: StatusCode,
    on_success: impl FnOnce() -> Response,
) -> Response {
    match result {
        Ok(WriteResult::Done) => on_success(),
        Ok(WriteResult::Absent) => not_found_response(),
        Ok(WriteResult::Refused(current_url)) => (refusal_status, current_url.unwrap_or_default()).into_response(),
        Err(error) => error.into_response(),
    }
}

fn unknown_route_response() -> Response {
    (StatusCode::NOT_FOUND, "oops").into_response()
}

fn not_found_response() -> Response {
    (StatusCode::NOT_FOUND, "Not Found").into_response()
}

fn invalid_request_response(reason: &str) -> Response {
    (StatusCode::UNPROCESSABLE_ENTITY, reason.to_owned()).into_response()
}
