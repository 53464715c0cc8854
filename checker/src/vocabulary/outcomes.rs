//! The words, booleans and HTTP status codes with which files report the outcome of an operation.

use super::{is_listed, operations, split_words};
use crate::{Kind, Value};

/// The meaning of a word for the operation in whose record it appears.
///
/// If several fields say something, the greatest variant wins. An error therefore does not weaken a stated `fail`, and
/// an operation that may have taken effect is never taken to have failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Meaning {
    /// The record is an invocation.
    Invoke,
    /// The word gives no reason to doubt that the operation succeeded.
    Ok,
    /// A read or a delete found nothing, unless it had an error. A flag such as `found` is also false for writes.
    Empty,
    /// The operation returned an error, which does not say whether it took effect.
    Error,
    /// The key did not exist.
    Absent,
    /// The condition of a conditional write did not hold. The word says nothing about other operations.
    Rejected,
    /// The operation had no effect and never will.
    Fail,
    /// The operation may take effect at any time, or never.
    Info,
}

const MEANING_NAMES: [(Meaning, &str); 8] = [
    (Meaning::Invoke, "invoke"),
    (Meaning::Ok, "ok"),
    (Meaning::Empty, "empty"),
    (Meaning::Error, "error"),
    (Meaning::Absent, "absent"),
    (Meaning::Rejected, "rejected"),
    (Meaning::Fail, "fail"),
    (Meaning::Info, "info"),
];

/// Whole responses, in lowercase and without punctuation.
const RESPONSES: [(Meaning, &str); 5] = [
    (Meaning::Invoke, "invoke invocation invoked call request send start begin"),
    (Meaning::Ok, "return returned response recv receive complete completed done end finish noerror"),
    (Meaning::Absent, "absent miss missing notfound keynotfound nosuchkey errnokey keydoesnotexist"),
    (Meaning::Fail, "fail rejected refused abort aborted rollback rolledback"),
    (Meaning::Info, "info unknown timeout timedout indeterminate"),
];

/// A message with one of these words is an error.
const ERROR_WORDS: &str = "err error exception unavailable unreachable reset eof";

/// A message with one of these words is an error after which the request may still be in progress.
const TIMEOUT_WORDS: &str = "timeout timed deadline";

/// A message with one of these words is a failure, but the operation may or may not have had an effect.
const FAILURE_WORDS: &str = "fail failed failure";

/// A message with one of these words is not a success. It may also say that a key is missing.
const NEGATIONS: &str = "no not cannot";

/// A message with one of these words is an acknowledgment, if it otherwise only has numbers and names of operations.
const SUCCESS_WORDS: &str =
    "ok success succeeded ack acked acknowledged commit committed stored created deleted insert update";

/// The HTTP status codes that servers commonly send. In a response, any other number is data.
const HTTP_STATUS_CODES: [i64; 29] = [
    200, 201, 202, 203, 204, 206, 301, 302, 304, 307, 308, 400, 401, 403, 404, 405, 408, 409, 410, 412, 413, 422, 425,
    429, 499, 500, 502, 503, 504,
];

impl Meaning {
    pub(crate) fn name(self) -> &'static str {
        MEANING_NAMES[self as usize].1
    }

    pub(crate) fn from_name(name: &str) -> Option<Meaning> {
        MEANING_NAMES.iter().find(|(_, known)| *known == name).map(|(meaning, _)| *meaning)
    }

    /// Returns the meaning that a word has in any file.
    pub(crate) fn of_word(word: &Value) -> Option<Meaning> {
        if let Some(code) = http_status(word) {
            return Some(Meaning::of_http_status(code));
        }

        if let Some(members) = word.as_map() {
            let is_error = |(name, value): (&Value, &Value)| {
                !value.is_nil()
                    && name.as_text().is_some_and(|name| is_listed(&name.to_lowercase(), "error err exception"))
            };
            return members.iter().any(is_error).then_some(Meaning::Error);
        }

        // Erlang and Clojure clients return tuples such as `[:error :timeout]`.
        let text = word.as_list().and_then(<[Value]>::first).unwrap_or(word).as_text()?;
        let words = split_words(text);
        let response = words.concat();
        if let Some((meaning, _)) = RESPONSES.iter().find(|(_, responses)| is_listed(&response, responses)) {
            Some(*meaning)
        } else if has_any(&words, ERROR_WORDS) || has_any(&words, TIMEOUT_WORDS) {
            Some(Meaning::Error)
        } else {
            let is_neutral = |word: &String| {
                is_listed(word, SUCCESS_WORDS) || word.parse::<u64>().is_ok() || operations::is_known(word)
            };
            (has_any(&words, SUCCESS_WORDS) && words.iter().all(is_neutral)).then_some(Meaning::Ok)
        }
    }

    /// Follows RFC 9110, section 15. After a 5xx error, the server, or a server behind a proxy, may still have applied
    /// the request. A redirect may precede or follow the request's effect.
    pub(crate) fn of_http_status(code: i64) -> Meaning {
        match code {
            404 | 410 => Meaning::Absent,
            300..=399 | 408 | 425 | 499 | 500.. => Meaning::Info,
            400..=498 => Meaning::Fail,
            _ => Meaning::Ok,
        }
    }
}

fn has_any(words: &[String], list: &str) -> bool {
    words.iter().any(|word| is_listed(word, list))
}

/// Returns whether `word` rules out a success, as `failed` and -1 do.
pub(crate) fn is_failure(word: &Value) -> bool {
    word.as_int().is_some_and(i64::is_negative)
        || says_failed(word)
        || word.as_text().is_some_and(|text| has_any(&split_words(text), NEGATIONS))
}

/// Returns whether `word` is a message such as `request failed`.
pub(crate) fn says_failed(word: &Value) -> bool {
    word.as_text().is_some_and(|text| has_any(&split_words(text), FAILURE_WORDS))
}

/// Returns whether `word` is a message such as `timed out`.
pub(crate) fn is_timeout(word: &Value) -> bool {
    word.as_text().is_some_and(|text| has_any(&split_words(text), TIMEOUT_WORDS))
}

/// Returns the HTTP status code in a response such as `503` or `503 Service Unavailable`.
pub(crate) fn http_status(response: &Value) -> Option<i64> {
    let code = response.as_int().or_else(|| response.as_text()?.split(' ').next()?.parse().ok());
    code.filter(|code| HTTP_STATUS_CODES.contains(code))
}

/// Parses a boolean in any common spelling.
pub(crate) fn parse_bool(value: &Value) -> Option<bool> {
    match value {
        Value::Bool(flag) => Some(*flag),
        Value::Int(number @ (0 | 1)) => Some(*number == 1),
        Value::Text(text) => match text.to_ascii_lowercase().as_str() {
            "true" | "t" | "yes" | "y" | "1" => Some(true),
            "false" | "f" | "no" | "n" | "0" => Some(false),
            _ => None,
        },
        _ => None,
    }
}

/// Returns whether a conditional write or a delete changed its key, if the response is a boolean or the number of keys
/// that changed, like Redis's `(integer) 1`, SQL's `UPDATE 1` and `{"deleted": 1}`.
pub(crate) fn parse_change(response: &Value) -> Option<bool> {
    match response {
        Value::Text(text) => match split_words(text).split_first() {
            Some((first, [.., count])) if is_listed(first, "integer update insert delete") => {
                parse_bool(&Value::text(&**count))
            }
            _ => parse_bool(response),
        },
        Value::Map(members) => members.iter().find_map(|(name, count)| {
            let is_count = is_listed(&split_words(name.as_text()?).concat(), "deleted deletedcount existed");
            parse_bool(count).filter(|_| is_count)
        }),
        _ => parse_bool(response),
    }
}

const KIND_NAMES: [(Kind, &str); 4] =
    [(Kind::Invoke, "invoke"), (Kind::Ok, "ok"), (Kind::Fail, "fail"), (Kind::Info, "info")];

/// Returns Jepsen's name for a type of event.
pub(crate) fn kind_name(kind: Kind) -> &'static str {
    KIND_NAMES[kind as usize].1
}

/// Parses Jepsen's name for a type of event.
pub(crate) fn parse_kind(name: &str) -> Option<Kind> {
    KIND_NAMES.iter().find(|(_, known)| *known == name).map(|(kind, _)| *kind)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_definite_failure_means_fail() {
        for (word, meaning) in [
            ("write_ok", Some(Meaning::Ok)),
            ("200 OK", Some(Meaning::Ok)),
            ("409 Conflict", Some(Meaning::Fail)),
            ("503", Some(Meaning::Info)),
            ("timed-out", Some(Meaning::Info)),
            ("java.net.SocketTimeoutException", Some(Meaning::Error)),
            ("ErrNoKey", Some(Meaning::Absent)),
            ("leader not found", None),
            ("NOT_STORED", None),
            ("Failed", None),
            ("update_conflict", None),
            ("ack lost", None),
        ] {
            assert_eq!(Meaning::of_word(&word.into()), meaning, "{word}");
        }
    }
}
