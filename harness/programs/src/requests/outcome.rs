//! The rules for `ok`, `fail` and `info` that all protocols share.
//!
//! A write is `ok` only if it certainly took effect, and `fail` only if it certainly did not. Every other write is
//! `info`. The modules in `protocol` classify statuses and error codes. This module applies the config's overrides and
//! interprets returned values.

use netsplit_runtime::net::call::CallError::{self, Lost, Refused};
use serde_json::Value as Json;

use self::RequestPurpose::{Cas, Read, ReadList, Ready, Write};
use self::WriteEffect::{Applied, NotApplied, Unknown};
use super::conventions::{Listing, find_listed};
use super::selector::{apply_selector, select_value};
use super::values::{
    excerpt, is_absent_value, parse_embedded_json, parse_integer, reports_missing_key, to_plain_text, unwrap_scalar,
};
use super::{AttemptError, RedirectTarget};
use crate::config_types::Request;

/// The purpose of a request, which determines how its response is interpreted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RequestPurpose {
    /// A readiness check.
    Ready,
    /// An unconditional write, add, increment or append.
    Write,
    /// A compare-and-set.
    Cas,
    /// A read of one value.
    Read,
    /// A read of a whole set or list.
    ReadList,
}

impl RequestPurpose {
    pub(crate) fn is_read(self) -> bool {
        matches!(self, Read | ReadList)
    }
}

/// The effect of a write, as far as the response proves it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum WriteEffect {
    Applied,
    NotApplied,
    Unknown,
}

impl WriteEffect {
    /// Converts the effect to the result of a write. `reason` describes the response.
    pub(crate) fn into_result(self, reason: &str) -> AttemptResult {
        match self {
            Applied => Ok(None),
            NotApplied => Err(Refused(excerpt(reason)).into()),
            Unknown => Err(Lost(excerpt(reason)).into()),
        }
    }
}

/// The config key that lists a response, and so determines its meaning.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ResponseClass {
    /// The response leaves the outcome unknown.
    Unknown,
    /// The request had no effect, and another node may be able to serve it.
    Unavailable,
    /// The request had no effect.
    Refused,
    /// The value that was read does not exist.
    None,
    /// The request succeeded.
    Ok,
}

/// The result of one attempt at one node. The value is `None` for a write, and for a read of a missing value.
pub(crate) type AttemptResult = Result<Option<Json>, AttemptError>;

/// The response texts that confirm a compare-and-set or set membership.
const AFFIRMATIVE_WORDS: &[&str] =
    &["ok", "t", "true", "yes", "done", "success", "stored", "swapped", "updated", "applied", "committed"];

/// A text that starts with one of these prefixes may report that a request was not carried out.
const NEGATIVE_PREFIXES: &[&str] = &[
    "err",
    "fail",
    "abort",
    "conflict",
    "denied",
    "mismatch",
    "no ",
    "not ",
    "not_",
    "pending",
    "queued",
    "refus",
    "reject",
    "retry",
    "timeout",
    "timed out",
    "unavailable",
];

/// The words with which a server accepts a write that it applies later.
const DEFERRAL_WORDS: &[&str] = &["queued", "pending"];

const ERROR_FIELD_NAMES: &[&str] = &["error", "errors", "err", "errmsg"];
const SUCCESS_FIELD_NAMES: &[&str] = &["ok", "success", "succeeded", "applied", "committed", "acknowledged"];
const STATUS_FIELD_NAMES: &[&str] = &["status", "result"];

/// The context that is needed to interpret a response.
#[derive(Clone, Copy)]
pub(crate) struct ResponseInterpreter<'r> {
    pub(crate) request: &'r Request,
    pub(crate) purpose: RequestPurpose,
    pub(crate) key: &'r str,
    /// Whether the guarantee allows a write to take effect after its response.
    pub(crate) allows_deferred_writes: bool,
}

impl ResponseInterpreter<'_> {
    /// Looks up the response in the config. Texts take precedence over statuses, and cautious outcomes take precedence
    /// over `ok`.
    pub(crate) fn configured_class(&self, status: Option<u16>, text: &str) -> Option<ResponseClass> {
        let (request, options) = (self.request, &self.request.options);
        let none_statuses: Vec<u16> = request.none_statuses().collect();
        let mut listings: Vec<Listing<'_>> = vec![
            (ResponseClass::Unknown, &options.unknown_outcome.texts, &options.unknown_outcome.statuses),
            (ResponseClass::Unavailable, &request.unavailable, &[]),
            (ResponseClass::Refused, &options.refused_texts, &request.refused),
            (ResponseClass::None, &options.extra_none.texts, &none_statuses),
            (ResponseClass::Ok, &options.ok_texts, &request.ok),
        ];
        listings.retain(|(class, ..)| *class != ResponseClass::None || self.purpose.is_read());
        find_listed(&listings, status, &[text])
    }

    /// Applies the config's overrides to a Redis or SQL response. `default_outcome` computes the outcome if the config
    /// does not list `text`.
    pub(crate) fn with_overrides(&self, text: &str, default_outcome: impl FnOnce() -> AttemptResult) -> AttemptResult {
        let outcome = match self.configured_class(None, text) {
            Some(ResponseClass::Ok | ResponseClass::None) => Ok(None),
            Some(ResponseClass::Unknown) => Unknown.into_result(text),
            Some(ResponseClass::Refused) => NotApplied.into_result(text),
            Some(ResponseClass::Unavailable) => match default_outcome() {
                Err(redirect @ AttemptError::Redirected(..)) => Err(redirect),
                _ => Err(AttemptError::Misdirected(Refused(excerpt(text)))),
            },
            None => default_outcome(),
        };
        outcome.map_err(|error| self.check_for_redirect(error, text))
    }

    /// Converts a rejection into a redirect if the request's `redirect` selector finds a node in the response.
    pub(crate) fn check_for_redirect(&self, error: AttemptError, text: &str) -> AttemptError {
        let redirect_target =
            self.request.redirect.as_ref().and_then(|selector| {
                apply_selector(selector, "", text.into(), false).and_then(parse_embedded_json).ok()
            });
        // The port next to a leader's name is often its peer port, so only the host is used.
        let host = redirect_target
            .filter(|redirect_target| !redirect_target.is_null())
            .and_then(|redirect_target| RedirectTarget::parse(&to_plain_text(&redirect_target)).host);
        match error {
            // A leader's name alone does not prove that the write failed. A leader that is deposed during a write also
            // reports its successor.
            AttemptError::Final(Refused(reason))
            | AttemptError::Misdirected(Refused(reason))
            | AttemptError::Unavailable(Refused(reason) | Lost(reason))
                if host.is_some() =>
            {
                AttemptError::Redirected(reason, RedirectTarget { host, ..RedirectTarget::default() })
            }
            error => error,
        }
    }

    /// Extracts the value from the successful response to a read.
    pub(crate) fn interpret_read(&self, response: Json) -> AttemptResult {
        let selected_value = select_value(self.request, response.clone(), self.key, self.purpose == ReadList);
        let has_value =
            self.request.value.is_some() && selected_value.as_ref().is_ok_and(|value| !is_absent_value(value));
        // Some servers report errors, including an absent key, in a successful response.
        match error_text(&parse_embedded_json(response)?).filter(|_| !has_value) {
            Some(error) if reports_missing_key(&error) => Ok(None),
            Some(error) => Err(Lost(excerpt(&error)).into()),
            None => Ok(Some(selected_value?).filter(|value| !value.is_null())),
        }
    }

    /// Interprets the value that a write, a compare-and-set or a readiness check returned.
    pub(crate) fn write_effect(&self, response: Json) -> Result<WriteEffect, CallError> {
        let value = unwrap_scalar(select_value(self.request, response.clone(), self.key, false)?)?;
        let has_selector = self.request.has_selector();
        let is_false = value == false || value.as_str().is_some_and(|text| text.eq_ignore_ascii_case("false"));
        Ok(match self.purpose {
            Ready if value.is_null() || has_selector && (is_false || value == "") => NotApplied,
            Ready | Read | ReadList => Applied,
            _ if is_absent_value(&value) && error_text(&parse_embedded_json(response)?).is_some() => Unknown,
            Cas if is_absent_value(&value) => NotApplied,
            Cas if is_affirmative(&value) || value == self.key => Applied,
            Cas if value.is_object() && !reports_failure(&value) && self.is_all_positive(&value) => Applied,
            Cas => Unknown,
            Write if has_selector && is_false => NotApplied,
            Write if is_absent_value(&value) || reports_failure(&value) => Unknown,
            Write => Applied,
        })
    }

    /// Returns whether no part of a document could be the negative result of a compare-and-set.
    fn is_all_positive(&self, value: &Json) -> bool {
        match value {
            Json::Object(members) => members.values().all(|member| self.is_all_positive(member)),
            _ => is_affirmative(value) || value == self.key,
        }
    }

    /// Interprets the value in a Redis reply or a SQL result.
    pub(crate) fn interpret_value(&self, value: Json) -> AttemptResult {
        if self.purpose.is_read() {
            return self.interpret_read(value);
        }
        let text = to_plain_text(&value);
        match self.write_effect(value)? {
            Unknown => Unknown.into_result(&format!("the result does not confirm the write: {text}")),
            effect => effect.into_result(if text == "null" { "nothing" } else { &text }),
        }
    }
}

/// Returns whether a value is true, a positive integer or a word such as `OK`.
pub(crate) fn is_affirmative(value: &Json) -> bool {
    let is_affirmative_word = |text: &str| AFFIRMATIVE_WORDS.iter().any(|word| text.eq_ignore_ascii_case(word));
    *value == true
        || parse_integer(value).is_some_and(|number| number > 0)
        || value.as_str().is_some_and(is_affirmative_word)
}

fn is_negative_text(text: &str) -> bool {
    let normalized_text = excerpt(text).to_ascii_lowercase();
    normalized_text == "no"
        || NEGATIVE_PREFIXES.iter().any(|prefix| normalized_text.starts_with(prefix))
        || reports_missing_key(text)
}

/// Returns whether a response only states that the write was queued, as `queued` and `{"status": "pending"}` do.
pub(crate) fn reports_deferral(response: &Json) -> bool {
    let is_deferral_word = |value: &Json| {
        value.as_str().is_some_and(|text| DEFERRAL_WORDS.iter().any(|word| text.trim().eq_ignore_ascii_case(word)))
    };
    let Some(members) = response.as_object() else { return is_deferral_word(response) };
    let mut other_members = members.clone();
    other_members.retain(|name, value| !(STATUS_FIELD_NAMES.contains(&name.as_str()) && is_deferral_word(value)));
    other_members.len() < members.len() && !reports_failure(&other_members.into())
}

/// Returns the error in a successful response, if the response is an error text or has a JSON member such as `error`.
fn error_text(response: &Json) -> Option<String> {
    match response {
        Json::String(text) => is_negative_text(text).then(|| text.clone()),
        Json::Object(members) => {
            let error =
                ERROR_FIELD_NAMES.iter().filter_map(|name| members.get(*name)).find(|error| !is_absent_value(error));
            let mut statuses = STATUS_FIELD_NAMES.iter().filter_map(|name| members.get(*name)?.as_str());
            (error.is_some() || has_error_code(response) || statuses.any(is_negative_text))
                .then(|| response.to_string())
        }
        _ => None,
    }
}

/// Returns whether an envelope such as `{"code": 0, "msg": "ok", "data": 17}` has a code other than 0 or an HTTP success.
fn has_error_code(response: &Json) -> bool {
    let code = response.get("code").and_then(parse_integer).filter(|code| !matches!(code, 0 | 200..=299 | 404));
    code.is_some() && (response.get("msg").is_some() || response.get("message").is_some())
}

/// Returns whether a successful response is a GraphQL response with errors, whose data is missing or incomplete.
pub(crate) fn has_graphql_errors(response: &Json) -> bool {
    let is_envelope = response
        .as_object()
        .is_some_and(|members| members.keys().all(|name| ["data", "errors", "extensions"].contains(&name.as_str())));
    is_envelope
        && response["errors"]
            .get(0)
            .is_some_and(|error| error.get("message").is_some() || response.get("data").is_some())
}

/// Returns whether a JSON object explicitly says that the request failed. Unlike [`reports_failure`], this accepts the
/// states of an application's objects, such as `{"status": "pending"}`.
pub(crate) fn has_failure_flag(response: &Json) -> bool {
    let has_error =
        ERROR_FIELD_NAMES.iter().any(|name| response.get(name).is_some_and(|error| !is_absent_value(error)));
    let has_failed_status = ["error", "fail", "failed", "failure"].iter().any(|status| response["status"] == *status);
    let says_success = ["msg", "message"].iter().any(|name| is_affirmative(&response[name]));
    has_error
        || has_failed_status
        || has_error_code(response) && !says_success && response.get("id").is_none()
        || response["ok"] == false
        || response["success"] == false
}

/// Returns whether a JSON object reports a failure and describes nothing else, such as a job that has failed.
pub(crate) fn is_error_envelope(response: &Json) -> bool {
    let is_envelope_field = |name: &String| {
        [ERROR_FIELD_NAMES, SUCCESS_FIELD_NAMES, STATUS_FIELD_NAMES, &["code", "message", "msg", "detail", "data"]]
            .iter()
            .any(|names| names.contains(&name.as_str()))
    };
    has_failure_flag(response) && response.as_object().is_some_and(|members| members.keys().all(is_envelope_field))
}

/// Returns whether `text` is a whole HTML document.
pub(crate) fn is_html_page(text: &str) -> bool {
    ["<!doctype html", "<html"]
        .iter()
        .any(|tag| text.trim_start().get(..tag.len()).is_some_and(|start| start.eq_ignore_ascii_case(tag)))
}

/// Returns whether the result of a write suggests that the write failed.
pub(crate) fn reports_failure(value: &Json) -> bool {
    error_text(value).is_some()
        || parse_integer(value).is_some_and(i64::is_negative)
        || SUCCESS_FIELD_NAMES.iter().any(|name| value.get(name).is_some_and(is_absent_value))
}
