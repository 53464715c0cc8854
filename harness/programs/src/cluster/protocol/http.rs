//! Builds HTTP requests, and decides the outcome of a response according to RFC 9110, section 15.

use axum::http::{self, Response, header};
use bytes::Bytes;
use http_body_util::Full;
use netsplit_runtime::net::call::CallError;
use serde_json::Value as Json;

use super::compression::decode_body;
use crate::cluster::ClientVersion;
use crate::cluster::ask::About;
use crate::cluster::outcome::{Declared, Effect, Intent, Interpreter, Outcome};
use crate::cluster::route::{Miss, Place};
use crate::cluster::values::{brief, parse, unreadable};

/// Builds the request for `node`. The config's headers replace the default headers.
pub(crate) fn build_request(
    interpreter: &Interpreter<'_>,
    node: &str,
    (method, path): (&str, &str),
    about: About<'_>,
) -> Result<http::Request<Full<Bytes>>, CallError> {
    let request = interpreter.request;
    let body = request.body.as_ref().map(|body| about.fill(body)).unwrap_or_default();
    // hyper sends `Content-Length` only for a non-empty body, but these methods always need it (RFC 9110, section 8.6).
    let needs_length = body.is_empty()
        && ["POST", "PUT", "PATCH"].contains(&method)
        && interpreter.version == ClientVersion::Current
        && !request.headers.keys().any(|name| name.eq_ignore_ascii_case("transfer-encoding"));
    let defaults = [
        (header::HOST, node, true),
        (header::CONTENT_TYPE, "application/json", body.trim_start().starts_with(['{', '['])),
        (header::CONTENT_LENGTH, "0", needs_length),
    ];
    let mut builder = http::Request::builder().method(method).uri(path);
    for (name, value, applies) in defaults {
        if applies && !request.headers.keys().any(|own| own.eq_ignore_ascii_case(name.as_str())) {
            builder = builder.header(name, value);
        }
    }
    for (name, value) in &request.headers {
        builder = builder.header(name, about.fill(value));
    }
    builder.body(Full::new(body.into())).map_err(|error| CallError::NotSent(format!("invalid request: {error}")))
}

/// Returns the meaning of a status that the config does not list.
fn classify_status(status: u16, interpreter: &Interpreter<'_>) -> Declared {
    let (is_read, is_current) = (interpreter.intent.is_read(), interpreter.version == ClientVersion::Current);
    match status {
        404 | 410 if is_read && interpreter.request.none.is_none() => Declared::None,
        // 202 only promises an attempt, and 207 has a separate status for each part.
        202 | 207 if is_current && interpreter.intent != Intent::Ready => Declared::Unknown,
        // A part of a list looks like lost writes.
        206 if is_read => Declared::Unknown,
        // etcd responds with 429 to a write that exceeds its quota, and may apply the write anyway.
        429 if is_current && !is_read => Declared::Unknown,
        200..=299 => Declared::Ok,
        // A write may be answered with 301 to 303 after it was applied, and 408 may come from a proxy.
        307 | 308 | 400..=407 | 409..=451 | 501 => Declared::Refused,
        _ => Declared::Unknown,
    }
}

/// Decides the outcome of a request from its response.
pub(crate) fn interpret(interpreter: &Interpreter<'_>, response: &Response<Bytes>) -> Outcome {
    let Interpreter { request, intent, .. } = *interpreter;
    let status = response.status().as_u16();
    let header = |name: &str| response.headers().get(name).and_then(|value| value.to_str().ok());
    let body = decode_body(response.headers(), response.body().clone()).map_err(unreadable)?;
    let text = String::from_utf8_lossy(&body);
    let reason = format!("{status} {}", brief(&text));
    let declared = interpreter.declared(Some(status), &text);
    let meaning = declared.unwrap_or_else(|| classify_status(status, interpreter));
    let location = header("location").filter(|_| (300..400).contains(&status)).map(Place::of);
    let miss = match (meaning, location) {
        (Declared::None, _) => return Ok(None),
        (Declared::Ok, _) => {
            let content = request.header.as_ref().map_or_else(|| text.as_ref().into(), |name| header(name).into());
            if intent.is_read() {
                return interpreter.read(content);
            }
            let is_listed = interpreter.declared(None, &text) == Some(Declared::Ok);
            let effect = if is_listed { Effect::Applied } else { write_effect(interpreter, status, content)? };
            let Err(miss) = effect.into_result(if effect == Effect::Unknown { &reason } else { &text }) else {
                return Ok(None);
            };
            miss
        }
        (Declared::Refused | Declared::Unavailable, Some(location)) => Miss::Moved(reason, location),
        (Declared::Unknown, Some(location)) if intent.is_read() && request.get.is_some() => {
            Miss::Moved(reason, location)
        }
        (Declared::Unavailable, _) => Miss::Misdirected(CallError::Refused(reason)),
        (Declared::Refused, _) if status == 421 => Miss::Misdirected(CallError::Refused(reason)),
        (Declared::Refused, _) if matches!(status, 429 | 500 | 502..) => Miss::Unavailable(CallError::Refused(reason)),
        (Declared::Refused, _) => Miss::Final(CallError::Refused(reason)),
        (Declared::Unknown, _) if intent.is_read() && status == 503 => Miss::Unavailable(CallError::Lost(reason)),
        (Declared::Unknown, _) => Miss::Final(CallError::Lost(reason)),
    };
    Err(interpreter.follow_redirect(miss, &text))
}

/// Decides the effect of a write whose status reports success. `content` is the body or the selected header.
fn write_effect(interpreter: &Interpreter<'_>, status: u16, content: Json) -> Result<Effect, CallError> {
    let Interpreter { request, intent, version, .. } = *interpreter;
    let parsed = parse(content.clone())?;
    let has_no_content = parsed == "" || parsed.is_null() && request.header.is_none();
    if request.has_selector() {
        return if has_no_content { Ok(Effect::Unknown) } else { interpreter.effect(content) };
    }
    // `{}` and `[]` are common acknowledgments that carry no result.
    let has_no_result = has_no_content || parsed.as_object().is_some_and(serde_json::Map::is_empty);
    let has_no_result = has_no_result || parsed.as_array().is_some_and(Vec::is_empty);
    match intent {
        _ if has_no_result || version != ClientVersion::Current => Ok(Effect::Applied),
        Intent::Cas | Intent::Write if !request.ok.contains(&status) => interpreter.effect(content),
        _ => Ok(Effect::Applied),
    }
}
