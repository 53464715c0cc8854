//! The link shortener's client. It wraps the HTTP API in typed calls and converts each response into an observed
//! result.

use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use bytes::Bytes;
use http_body_util::Full;
use hyper::header::{CACHE_CONTROL, CONTENT_TYPE, HOST, HeaderName, HeaderValue, IF_MATCH, LINK, LOCATION};
use hyper::{Method, Request, Response, StatusCode};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use crate::annotations::failures::FailureReason;
use crate::net::call::{CallError, EFFECT_HEADER, body_text, classify_failure};
use crate::net::http;
use crate::system::Offer;

/// The offer of a design whose update does not read first, and so creates a link that does not exist.
pub const UPSERTS: Offer = Offer::Other("updates that create a link");

/// The offer of a design in which concurrent deletes of one link can all succeed, and no delete has a condition.
pub const OVERLAPPING_DELETES: Offer = Offer::Other("deletes that need no consensus");

/// The header that carries a lock's fencing token on a PUT. A link remembers the newest token it was written with and
/// rejects writes with older tokens.
pub const FENCING_TOKEN: HeaderName = HeaderName::from_static("fencing-token");

/// Returns the short code for a URL: the last 4 bytes of its SHA-256 hash, encoded as base64url without padding.
pub fn short_code(url: &str) -> String {
    let hash = Sha256::digest(url.as_bytes());
    URL_SAFE_NO_PAD.encode(&hash[hash.len() - 4..])
}

/// The definite result of a write to a link.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum WriteResult {
    /// The write succeeded.
    Done,
    /// The link does not exist.
    Absent,
    /// The write was rejected. The value is the link's current target, or `None` if the link does not exist.
    Refused(Option<String>),
}

/// The result of an attempt to acquire a lock.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LockResult {
    /// The lock was granted with this fencing token, which is higher than all earlier tokens.
    Granted(u64),
    /// Another client holds the lock.
    Held,
}

/// The result of a write that carries a fencing token.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FencedWriteResult {
    /// The write succeeded.
    Done,
    /// The link does not exist.
    Absent,
    /// The write was rejected because an earlier write used this newer token.
    Stale(u64),
}

/// A typed client for the link shortener's HTTP API.
#[derive(Debug)]
pub struct LinkClient<'c> {
    http: &'c mut http::Client,
}

impl<'c> LinkClient<'c> {
    /// Creates a client that sends its requests through `http`.
    pub fn new(http: &'c mut http::Client) -> LinkClient<'c> {
        LinkClient { http }
    }

    /// Creates a link whose code is derived from `url`.
    pub async fn create(&mut self, node: &Arc<str>, url: &str) -> Result<WriteResult, CallError> {
        let response = self.send(node, Method::POST, "/", None, &[("url", url)]).await?;
        parse_write_response(&response, &CREATE_STATUSES)
    }

    /// Creates a link under `alias` if the alias is not taken.
    pub async fn claim(&mut self, node: &Arc<str>, alias: &str, url: &str) -> Result<WriteResult, CallError> {
        let response = self.send(node, Method::POST, "/", None, &[("url", url), ("alias", alias)]).await?;
        parse_write_response(&response, &CREATE_STATUSES)
    }

    /// Creates or claims a link. A response that does not name the link's code is unexpected.
    pub async fn create_checked(
        &mut self,
        node: &Arc<str>,
        alias: Option<&str>,
        url: &str,
    ) -> Result<WriteResult, CallError> {
        let form: Vec<_> = [("url", url)].into_iter().chain(alias.map(|alias| ("alias", alias))).collect();
        let response = self.send(node, Method::POST, "/", None, &form).await?;

        let code = alias.map_or_else(|| short_code(url), str::to_owned);
        let is_short_link = |location: &HeaderValue| location.as_bytes().ends_with(format!("/{code}").as_bytes());
        let names_code = body_text(&response) == code && response.headers().get(LOCATION).is_none_or(is_short_link);
        parse_write_response(&response, if names_code { &CREATE_STATUSES } else { &[StatusCode::CONFLICT] })
    }

    /// Changes a link's target.
    pub async fn retarget(&mut self, node: &Arc<str>, code: &str, url: &str) -> Result<WriteResult, CallError> {
        let response = self.send(node, Method::PUT, &format!("/{code}"), None, &[("url", url)]).await?;
        parse_write_response(&response, &[StatusCode::OK, StatusCode::NOT_FOUND])
    }

    /// Changes a link's target to `new_url` if the current target is `expected_url`.
    pub async fn compare_and_set(
        &mut self,
        node: &Arc<str>,
        code: &str,
        expected_url: &str,
        new_url: &str,
    ) -> Result<WriteResult, CallError> {
        self.retarget_if_match(node, code, quote_etag(expected_url), new_url).await
    }

    /// Changes a link's target under any value of the `If-Match` header.
    pub async fn retarget_if_match(
        &mut self,
        node: &Arc<str>,
        code: &str,
        condition: String,
        url: &str,
    ) -> Result<WriteResult, CallError> {
        let response =
            self.send(node, Method::PUT, &format!("/{code}"), Some((IF_MATCH, condition)), &[("url", url)]).await?;
        parse_write_response(&response, &[StatusCode::OK, StatusCode::PRECONDITION_FAILED])
    }

    /// Sends an update with these headers, or a delete if there is no `url`.
    pub async fn write_with(
        &mut self,
        node: &Arc<str>,
        code: &str,
        headers: Vec<(&'static str, String)>,
        url: Option<&str>,
    ) -> Result<WriteResult, CallError> {
        let (method, success) =
            if url.is_some() { (Method::PUT, StatusCode::OK) } else { (Method::DELETE, StatusCode::NO_CONTENT) };
        let headers = headers.into_iter().map(|(name, value)| (HeaderName::from_static(name), value));
        let form = url.map(|url| ("url", url));
        let response = self.send(node, method, &format!("/{code}"), headers, form.as_slice()).await?;
        parse_write_response(&response, &[success, StatusCode::NOT_FOUND, StatusCode::PRECONDITION_FAILED])
    }

    /// Deletes a link.
    pub async fn delete(&mut self, node: &Arc<str>, code: &str) -> Result<WriteResult, CallError> {
        let response = self.send(node, Method::DELETE, &format!("/{code}"), None, &[]).await?;
        parse_write_response(&response, &[StatusCode::NO_CONTENT, StatusCode::NOT_FOUND])
    }

    /// Follows a link and returns its target, or `None` if the link does not exist.
    pub async fn follow(&mut self, node: &Arc<str>, code: &str) -> Result<Option<String>, CallError> {
        Ok(self.targets(node, code).await?.into_iter().next())
    }

    /// Follows a link and returns its target, followed by any siblings (concurrent targets that lost but were
    /// retained).
    pub async fn targets(&mut self, node: &Arc<str>, code: &str) -> Result<Vec<String>, CallError> {
        parse_redirect(&self.send(node, Method::GET, &format!("/{code}"), None, &[]).await?)
    }

    /// Like [`LinkClient::follow`], but the outcome is unknown if the service may not have counted the redirect.
    pub async fn click(&mut self, node: &Arc<str>, code: &str) -> Result<Option<String>, CallError> {
        let response = self.send(node, Method::GET, &format!("/{code}"), None, &[]).await?;
        if response.status() == StatusCode::FOUND && response.headers().contains_key(EFFECT_HEADER) {
            let reason = FailureReason::Design("the node redirected, but could not count the click");
            return Err(CallError::Lost(reason.sent_as("302: the click may not be counted")));
        }
        Ok(parse_redirect(&response)?.into_iter().next())
    }

    /// Like [`LinkClient::follow`], but bypasses the caches.
    pub async fn follow_fresh(&mut self, node: &Arc<str>, code: &str) -> Result<Option<String>, CallError> {
        let header = Some((CACHE_CONTROL, "no-cache".to_owned()));
        let response = self.send(node, Method::GET, &format!("/{code}"), header, &[]).await?;
        Ok(parse_redirect(&response)?.into_iter().next())
    }

    /// Like [`LinkClient::follow`], but does not count as a redirect.
    pub async fn look(&mut self, node: &Arc<str>, code: &str) -> Result<Option<String>, CallError> {
        self.try_look(node, code).await?
    }

    /// Like [`LinkClient::look`]. The inner error means that the service does not support `HEAD`.
    pub async fn try_look(
        &mut self,
        node: &Arc<str>,
        code: &str,
    ) -> Result<Result<Option<String>, CallError>, CallError> {
        let response = self.send(node, Method::HEAD, &format!("/{code}"), None, &[]).await?;
        Ok(match (response.status(), response.headers().get(LOCATION)) {
            (StatusCode::FOUND, Some(location)) => Ok(Some(String::from_utf8_lossy(location.as_bytes()).into_owned())),
            (StatusCode::NOT_FOUND, _) => Ok(None),
            (StatusCode::NOT_IMPLEMENTED, _) => Err(classify_failure(&response)),
            _ => Ok(Some(describe_unexpected(&response)?)),
        })
    }

    /// Returns the number of times that a link was followed.
    pub async fn redirect_count(&mut self, node: &Arc<str>, code: &str) -> Result<u64, CallError> {
        let response = self.send(node, Method::GET, &format!("/{code}/aggregates"), None, &[]).await?;
        let count = body_text(&response).strip_prefix("Redirects: ").and_then(|count| count.parse().ok());
        count.ok_or_else(|| classify_failure(&response))
    }

    /// Tries to acquire a lock.
    pub async fn lock(&mut self, node: &Arc<str>, name: &str) -> Result<LockResult, CallError> {
        let response = self.send(node, Method::POST, &format!("/locks/{name}"), None, &[]).await?;
        match (response.status(), body_text(&response).parse()) {
            (StatusCode::OK, Ok(token)) => Ok(LockResult::Granted(token)),
            (StatusCode::CONFLICT, _) => Ok(LockResult::Held),
            _ => Err(classify_failure(&response)),
        }
    }

    /// Releases a lock that was acquired with `token`.
    pub async fn unlock(&mut self, node: &Arc<str>, name: &str, token: u64) -> Result<WriteResult, CallError> {
        let etag = quote_etag(&token.to_string());
        let response = self.send(node, Method::DELETE, &format!("/locks/{name}"), Some((IF_MATCH, etag)), &[]).await?;
        parse_write_response(
            &response,
            &[StatusCode::NO_CONTENT, StatusCode::NOT_FOUND, StatusCode::PRECONDITION_FAILED],
        )
    }

    /// Changes a link's target, using a lock's fencing token.
    pub async fn retarget_fenced(
        &mut self,
        node: &Arc<str>,
        code: &str,
        token: u64,
        url: &str,
    ) -> Result<FencedWriteResult, CallError> {
        let header = Some((FENCING_TOKEN, token.to_string()));
        let response = self.send(node, Method::PUT, &format!("/{code}"), header, &[("url", url)]).await?;
        match (response.status(), body_text(&response).parse()) {
            (StatusCode::OK, _) => Ok(FencedWriteResult::Done),
            (StatusCode::NOT_FOUND, _) => Ok(FencedWriteResult::Absent),
            (StatusCode::PRECONDITION_FAILED, Ok(newest_token)) => Ok(FencedWriteResult::Stale(newest_token)),
            _ => Err(classify_failure(&response)),
        }
    }

    /// Runs a JSON list of micro-operations as one transaction, and returns the list with the results filled in. An
    /// aborted transaction has no effect.
    pub async fn transact(&mut self, node: &Arc<str>, operations_json: String) -> Result<String, CallError> {
        let request = Request::builder().method(Method::POST).uri("/txn").header(HOST, node.as_ref());
        let request = request.header(CONTENT_TYPE, "application/json").body(Full::new(operations_json.into()));
        let request = request.map_err(|error| CallError::NotSent(error.to_string()))?;
        let response = self.http.call(node, request).await?;
        match response.status() {
            StatusCode::OK => Ok(body_text(&response)),
            StatusCode::CONFLICT => Err(CallError::Refused(format!("aborted: {}", body_text(&response)))),
            _ => Err(classify_failure(&response)),
        }
    }

    async fn send(
        &mut self,
        node: &Arc<str>,
        method: Method,
        path: &str,
        headers: impl IntoIterator<Item = (HeaderName, String)>,
        form: &[(&str, &str)],
    ) -> Result<Response<Bytes>, CallError> {
        let mut request = Request::builder().method(method).uri(path).header(HOST, node.as_ref());
        for (name, value) in headers {
            request = request.header(name, value.into_bytes());
        }
        let mut body = Bytes::new();
        if !form.is_empty() {
            request = request.header(CONTENT_TYPE, "application/x-www-form-urlencoded");
            let fields: Vec<String> =
                form.iter().map(|(name, value)| format!("{name}={}", percent_encode(value))).collect();
            body = fields.join("&").into();
        }
        let request = request.body(Full::new(body)).map_err(|error| CallError::NotSent(error.to_string()))?;
        self.http.call(node, request).await
    }
}

/// The expected statuses for a request that creates a link.
const CREATE_STATUSES: [StatusCode; 2] = [StatusCode::CREATED, StatusCode::CONFLICT];

/// Converts the response to a write into its result. `expected_statuses` lists the statuses that are valid for the
/// request.
fn parse_write_response(
    response: &Response<Bytes>,
    expected_statuses: &[StatusCode],
) -> Result<WriteResult, CallError> {
    match response.status() {
        status if !expected_statuses.contains(&status) => {
            describe_unexpected(response).map(|description| WriteResult::Refused(Some(description)))
        }
        StatusCode::OK | StatusCode::CREATED | StatusCode::NO_CONTENT => Ok(WriteResult::Done),
        StatusCode::NOT_FOUND => Ok(WriteResult::Absent),
        StatusCode::CONFLICT | StatusCode::PRECONDITION_FAILED => {
            let current_target = body_text(response);
            Ok(WriteResult::Refused((!current_target.is_empty()).then_some(current_target)))
        }
        _ => Err(classify_failure(response)),
    }
}

fn parse_redirect(response: &Response<Bytes>) -> Result<Vec<String>, CallError> {
    match response.status() {
        StatusCode::FOUND => Ok(redirect_targets(response)),
        StatusCode::NOT_FOUND => Ok(Vec::new()),
        _ => describe_unexpected(response).map(|description| vec![description]),
    }
}

/// Returns a redirect's target, followed by its siblings. A browser uses the `Location` header, but a person reads the
/// body. If the two differ, the returned target contains both, so it cannot match any real link.
fn redirect_targets(response: &Response<Bytes>) -> Vec<String> {
    let header_text = |value: &HeaderValue| String::from_utf8_lossy(value.as_bytes()).into_owned();
    let (location, body) = (response.headers().get(LOCATION).map_or_default(header_text), body_text(response));
    let primary_target =
        if location == body { body } else { format!("{location:?} in the header and {body:?} in the text") };
    let sibling_links = response.headers().get_all(LINK).iter().map(header_text);
    let sibling_urls =
        sibling_links.map(|link| link.trim_start_matches('<').split('>').next().unwrap_or_default().to_owned());
    std::iter::once(primary_target).chain(sibling_urls).collect()
}

/// Converts an unexpected response into an observed value that no correct execution can explain. A server error or a
/// 422 (invalid request) is not an observation, and is returned as an error instead.
fn describe_unexpected(response: &Response<Bytes>) -> Result<String, CallError> {
    let status = response.status();
    if status.is_server_error() || status == StatusCode::UNPROCESSABLE_ENTITY {
        return Err(classify_failure(response));
    }

    let body = body_text(response);
    let value = format!("the answer {} {body:?}", status.as_u16());
    Ok(FailureReason::UnexpectedResponse(status.as_u16(), body).sent_as(value))
}

fn quote_etag(etag: &str) -> String {
    format!("\"{etag}\"")
}

/// Percent-encodes a form value.
fn percent_encode(value: &str) -> String {
    const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');
    utf8_percent_encode(value, RESERVED).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn response(status: u16, body: &'static str) -> Response<Bytes> {
        Response::builder().status(status).body(Bytes::from_static(body.as_bytes())).expect("the status code is valid")
    }

    #[test]
    fn parses_responses_to_writes() {
        for (status, body, expected) in [
            (200, "https://one.example", WriteResult::Done),
            (201, "code", WriteResult::Done),
            (204, "", WriteResult::Done),
            (404, "Not Found", WriteResult::Absent),
            (409, "https://one.example", WriteResult::Refused(Some("https://one.example".into()))),
            (412, "https://one.example", WriteResult::Refused(Some("https://one.example".into()))),
            (412, "", WriteResult::Refused(None)),
        ] {
            let response = response(status, body);
            assert_eq!(parse_write_response(&response, &[response.status()]), Ok(expected), "{status}");
        }
    }

    #[test]
    fn an_unexpected_status_is_recorded_as_a_refusal() {
        let result_for = |status| parse_write_response(&response(status, "what"), &CREATE_STATUSES);
        assert_eq!(result_for(200), Ok(WriteResult::Refused(Some("the answer 200 \"what\"".into()))));
        assert_eq!(result_for(404), Ok(WriteResult::Refused(Some("the answer 404 \"what\"".into()))));
        assert!(matches!((result_for(500), result_for(422)), (Err(CallError::Lost(_)), Err(CallError::Refused(_)))));
    }

    #[test]
    fn redirect_target_requires_matching_header_and_body() {
        let mut redirect = response(302, "https://one.example");
        assert_ne!(redirect_targets(&redirect), ["https://one.example"], "the response has no sibling header");
        redirect.headers_mut().insert(LOCATION, HeaderValue::from_static("https://one.example"));
        assert_eq!(redirect_targets(&redirect), ["https://one.example"]);
        let sibling = "<https://two.example>; rel=\"alternate\"";
        redirect.headers_mut().append(LINK, HeaderValue::from_static(sibling));
        assert_eq!(redirect_targets(&redirect), ["https://one.example", "https://two.example"]);
    }
}
