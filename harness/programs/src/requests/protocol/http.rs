//! Builds HTTP requests, and decides the outcome of a response according to RFC 9110, section 15.

use axum::http::{self, Response, header};
use bytes::Bytes;
use http_body_util::Full;
use netsplit_core::config::ClientVersion;
use netsplit_runtime::net::call::CallError;
use serde_json::Value as Json;

use super::compression::decode_body;
use crate::requests::outcome::{
    AttemptResult, RequestPurpose, ResponseClass, ResponseInterpreter, WriteEffect, reports_deferral,
};
use crate::requests::requester::RequestArgs;
use crate::requests::route::{AttemptError, RedirectTarget};
use crate::requests::values::{excerpt, parse_embedded_json, unreadable_response_error};

/// The texts that Python, Ruby, Go and JavaScript print for the result of a function that returns nothing.
const PRINTED_NULLS: &[&str] = &["None", "nil", "<nil>", "undefined"];

/// Builds the request for `node`. The config's headers replace the default headers.
pub(crate) fn build_request(
    interpreter: &ResponseInterpreter<'_>,
    node: &str,
    (method, path): (&str, &str),
    args: RequestArgs<'_>,
) -> Result<http::Request<Full<Bytes>>, CallError> {
    let request = interpreter.request;
    let body = request.body.as_ref().map(|body| args.expand_template(body)).unwrap_or_default();
    // hyper sends `Content-Length` only for a non-empty body, but these methods always need it (RFC 9110, section 8.6).
    let needs_length = body.is_empty()
        && ["POST", "PUT", "PATCH"].contains(&method)
        && interpreter.version == ClientVersion::Current
        && !request.headers.keys().any(|name| name.eq_ignore_ascii_case("transfer-encoding"));
    let default_headers = [
        (header::HOST, node, true),
        (header::CONTENT_TYPE, "application/json", body.trim_start().starts_with(['{', '['])),
        (header::CONTENT_LENGTH, "0", needs_length),
    ];
    let mut builder = http::Request::builder().method(method).uri(path);
    for (name, value, is_applicable) in default_headers {
        if is_applicable
            && !request.headers.keys().any(|configured_name| configured_name.eq_ignore_ascii_case(name.as_str()))
        {
            builder = builder.header(name, value);
        }
    }
    for (name, value) in &request.headers {
        builder = builder.header(name, args.expand_template(value));
    }
    builder.body(Full::new(body.into())).map_err(|error| CallError::NotSent(format!("invalid request: {error}")))
}

/// Returns the meaning of a status that the config does not list.
fn classify_status(status: u16, interpreter: &ResponseInterpreter<'_>) -> ResponseClass {
    let (is_read, is_current_version) = (interpreter.purpose.is_read(), interpreter.version == ClientVersion::Current);
    match status {
        404 | 410 if is_read && interpreter.request.none.is_none() => ResponseClass::None,
        // 202 only means that the request was accepted, and 207 has a separate status for each part.
        202 | 207 if is_current_version && interpreter.purpose != RequestPurpose::Ready => ResponseClass::Unknown,
        // A partial list would look like lost writes.
        206 if is_read => ResponseClass::Unknown,
        // etcd responds with 429 to a write that exceeds its quota, and may apply the write anyway.
        429 if is_current_version && !is_read => ResponseClass::Unknown,
        200..=299 => ResponseClass::Ok,
        // A server may respond with 301 to 303 after it has applied a write, and 408 may come from a proxy.
        307 | 308 | 400..=407 | 409..=451 | 501 => ResponseClass::Refused,
        _ => ResponseClass::Unknown,
    }
}

/// Decides the outcome of a request from its response.
pub(crate) fn interpret(interpreter: &ResponseInterpreter<'_>, response: &Response<Bytes>) -> AttemptResult {
    let ResponseInterpreter { request, purpose: intent, .. } = *interpreter;
    let status = response.status().as_u16();
    let header_value = |name: &str| response.headers().get(name).and_then(|value| value.to_str().ok());
    let body = decode_body(response.headers(), response.body().clone()).map_err(unreadable_response_error)?;
    let text = String::from_utf8_lossy(&body);
    let reason = format!("{status} {}", excerpt(&text));
    let configured_class = interpreter.configured_class(Some(status), &text);
    let class = configured_class.unwrap_or_else(|| classify_status(status, interpreter));
    let location = header_value("location").filter(|_| (300..400).contains(&status)).map(RedirectTarget::parse);
    let error = match (class, location) {
        (ResponseClass::None, _) => return Ok(None),
        (ResponseClass::Ok, _) => {
            let content =
                request.header.as_ref().map_or_else(|| text.as_ref().into(), |name| header_value(name).into());
            if intent.is_read() {
                return interpreter.interpret_read(content);
            }
            let is_listed_as_ok = interpreter.configured_class(None, &text) == Some(ResponseClass::Ok);
            let effect =
                if is_listed_as_ok { WriteEffect::Applied } else { write_effect(interpreter, status, content)? };
            let Err(error) = effect.into_result(if effect == WriteEffect::Unknown { &reason } else { &text }) else {
                return Ok(None);
            };
            error
        }
        (ResponseClass::Refused | ResponseClass::Unavailable, Some(location)) => {
            AttemptError::Redirected(reason, location)
        }
        (ResponseClass::Unknown, Some(location)) if intent.is_read() && request.get.is_some() => {
            AttemptError::Redirected(reason, location)
        }
        (ResponseClass::Unavailable, _) => AttemptError::Misdirected(CallError::Refused(reason)),
        (ResponseClass::Refused, _) if status == 421 => AttemptError::Misdirected(CallError::Refused(reason)),
        (ResponseClass::Refused, _) if matches!(status, 429 | 500 | 502..) => {
            AttemptError::Unavailable(CallError::Refused(reason))
        }
        (ResponseClass::Refused, _) => AttemptError::Final(CallError::Refused(reason)),
        (ResponseClass::Unknown, _) if intent.is_read() && status == 503 => {
            AttemptError::Unavailable(CallError::Lost(reason))
        }
        (ResponseClass::Unknown, _) => AttemptError::Final(CallError::Lost(reason)),
    };
    Err(interpreter.check_for_redirect(error, &text))
}

/// Decides the effect of a write whose status reports success. `content` is the body or the selected header.
fn write_effect(interpreter: &ResponseInterpreter<'_>, status: u16, content: Json) -> Result<WriteEffect, CallError> {
    let ResponseInterpreter { request, purpose: intent, version, .. } = *interpreter;
    let parsed_content = parse_embedded_json(content.clone())?;
    let has_no_content = parsed_content == "" || parsed_content.is_null() && request.header.is_none();
    if request.has_selector() {
        return if has_no_content { Ok(WriteEffect::Unknown) } else { interpreter.write_effect(content) };
    }
    // `{}` and `[]` are common acknowledgments that carry no result.
    let has_no_result = has_no_content || parsed_content.as_object().is_some_and(serde_json::Map::is_empty);
    let has_no_result = has_no_result || parsed_content.as_array().is_some_and(Vec::is_empty);
    let is_printed_null = parsed_content.as_str().is_some_and(|text| PRINTED_NULLS.contains(&text.trim()));
    match intent {
        _ if has_no_result || version != ClientVersion::Current => Ok(WriteEffect::Applied),
        RequestPurpose::Write if is_printed_null => Ok(WriteEffect::Applied),
        RequestPurpose::Write if interpreter.allows_deferred_writes && reports_deferral(&parsed_content) => {
            Ok(WriteEffect::Applied)
        }
        RequestPurpose::Cas | RequestPurpose::Write if !request.ok.contains(&status) => {
            interpreter.write_effect(content)
        }
        _ => Ok(WriteEffect::Applied),
    }
}
