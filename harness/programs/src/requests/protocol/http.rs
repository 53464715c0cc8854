//! Decides the outcome of a table's HTTP request from its response.

use netsplit_core::recording::error_kinds::{ErrorKind, record_error_kind};
use netsplit_runtime::net::call::CallError;
use serde_json::Value as Json;

use crate::requests::{
    AttemptError, AttemptResult, HttpResponse, RedirectTarget, RequestPurpose, ResponseClass, ResponseInterpreter,
    Sender, WriteEffect, excerpt, parse_embedded_json, reports_deferral,
};

/// The texts that Python, Ruby, Go and JavaScript print for the result of a function that returns nothing.
const PRINTED_NULLS: &[&str] = &["None", "nil", "<nil>", "undefined"];

/// Returns the meaning of a status that the config does not list.
fn classify_status(response: &HttpResponse, interpreter: &ResponseInterpreter<'_>) -> ResponseClass {
    let is_read = interpreter.purpose.is_read();
    let selects_location =
        interpreter.request.header.as_ref().is_some_and(|name| name.eq_ignore_ascii_case("location"));
    match response.status {
        301..=303 | 307 | 308 if is_read && selects_location && response.leaves_application => ResponseClass::Ok,
        404 | 410 if is_read && interpreter.request.none.is_none() => ResponseClass::None,
        200..=299 if interpreter.purpose == RequestPurpose::Ready => ResponseClass::Ok,
        // A partial list would look like lost writes.
        206 if is_read => ResponseClass::Unknown,
        429 if is_read => ResponseClass::Refused,
        status => Sender::Table.classify_status(status),
    }
}

/// Decides the outcome of a request from its response.
pub(crate) fn interpret(interpreter: &ResponseInterpreter<'_>, response: &HttpResponse) -> AttemptResult {
    let ResponseInterpreter { request, purpose: intent, .. } = *interpreter;
    let status = response.status;
    let text = response.text();
    let reason = format!("{status} {}", excerpt(&text));
    let configured_class = interpreter.configured_class(Some(status), &text);
    let class = configured_class.unwrap_or_else(|| classify_status(response, interpreter));
    let location = response.redirect_location().map(RedirectTarget::parse);
    if status >= 500 && configured_class.is_none() {
        record_error_kind(ErrorKind::ServerError(status), CallError::Lost(reason.clone()));
    }
    let error = match (class, location) {
        (ResponseClass::None, _) => return Ok(None),
        (ResponseClass::Ok, _) => {
            let content =
                request.header.as_ref().map_or_else(|| text.as_ref().into(), |name| response.header(name).into());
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
    let ResponseInterpreter { request, purpose: intent, .. } = *interpreter;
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
        _ if has_no_result => Ok(WriteEffect::Applied),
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
