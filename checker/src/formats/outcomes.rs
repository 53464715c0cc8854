//! Interprets the outcomes in third-party histories, which may be strings, booleans or HTTP status codes.

use super::columns::{self, OutcomeColumn};
use super::responses::{ResponseKind, classify};
use crate::{Kind, Value};

/// The outcome that a file reports for an operation.
///
/// If several cells report an outcome, the greatest variant wins. `Unknown` is the greatest, so that an operation that
/// may have taken effect is not treated as refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ReportedOutcome {
    /// The operation succeeded.
    Succeeded,
    /// The operation succeeded and found that the key does not exist.
    KeyNotFound,
    /// The operation returned an error, and the file does not say whether it took effect.
    Failed,
    /// The operation had no effect and never will.
    Refused,
    /// The operation may take effect at any time, or never.
    Unknown,
}

impl ReportedOutcome {
    /// Returns the type of the completion event for this outcome.
    pub(super) fn kind(self) -> Kind {
        match self {
            ReportedOutcome::Succeeded | ReportedOutcome::KeyNotFound => Kind::Ok,
            ReportedOutcome::Refused => Kind::Fail,
            ReportedOutcome::Failed | ReportedOutcome::Unknown => Kind::Info,
        }
    }

    /// Parses an outcome name such as `ok` or `timeout`. Returns `None` for any other value.
    pub(super) fn from_name(value: &Value) -> Option<ReportedOutcome> {
        match columns::parse_kind(value.as_text()?)? {
            Kind::Invoke => None,
            Kind::Ok => Some(ReportedOutcome::Succeeded),
            Kind::Fail => Some(ReportedOutcome::Refused),
            Kind::Info => Some(ReportedOutcome::Unknown),
        }
    }

    /// Parses an outcome name or an HTTP status code. `is_read` is whether the operation is a read.
    pub(super) fn from_value(value: &Value, is_read: bool) -> Option<ReportedOutcome> {
        ReportedOutcome::from_name(value)
            .or_else(|| Some(ReportedOutcome::from_status(parse_http_status(value)?, is_read)))
    }

    /// Interprets `value` as a cell in the given type of outcome column. Returns `None` if the value is not valid for
    /// that column.
    pub(super) fn from_column(column: OutcomeColumn, value: &Value, is_read: bool) -> Option<ReportedOutcome> {
        if column == OutcomeColumn::Status {
            let error_outcome = || (classify(value) == ResponseKind::Error).then_some(ReportedOutcome::Failed);
            return match value {
                // curl reports status 0 if it received no response.
                Value::Int(0) => Some(ReportedOutcome::Unknown),
                Value::Int(code @ 200..600) => Some(ReportedOutcome::from_status(*code, is_read)),
                _ => ReportedOutcome::from_value(value, is_read).or_else(error_outcome),
            };
        }
        let Some(flag) = parse_bool(value) else { return ReportedOutcome::from_name(value) };
        Some(match (column, flag) {
            (OutcomeColumn::Succeeded | OutcomeColumn::Committed, true)
            | (OutcomeColumn::Failed | OutcomeColumn::Aborted | OutcomeColumn::TimedOut, false)
            | (OutcomeColumn::Status, _) => ReportedOutcome::Succeeded,
            (OutcomeColumn::Succeeded, false) | (OutcomeColumn::Failed, true) => ReportedOutcome::Failed,
            (OutcomeColumn::Committed, false) | (OutcomeColumn::Aborted, true) => ReportedOutcome::Refused,
            (OutcomeColumn::TimedOut, true) => ReportedOutcome::Unknown,
        })
    }

    /// Maps an HTTP status code to an outcome (RFC 9110, section 15). After a 5xx error, the server, or a server behind
    /// a proxy, may still have applied the request. A redirect may precede or follow the request's effect.
    fn from_status(code: i64, is_read: bool) -> ReportedOutcome {
        match code {
            404 | 410 if is_read => ReportedOutcome::KeyNotFound,
            300..=399 | 408 | 425 | 499 | 500.. => ReportedOutcome::Unknown,
            400..=498 => ReportedOutcome::Refused,
            _ => ReportedOutcome::Succeeded,
        }
    }
}

/// The HTTP status codes that servers commonly send. Other numbers are treated as values.
const HTTP_STATUS_CODES: [i64; 29] = [
    200, 201, 202, 203, 204, 206, 301, 302, 304, 307, 308, 400, 401, 403, 404, 405, 408, 409, 410, 412, 413, 422, 425,
    429, 499, 500, 502, 503, 504,
];

/// Returns the HTTP status code in `value`, if any. Also accepts text such as `503 Service Unavailable`.
pub(super) fn parse_http_status(value: &Value) -> Option<i64> {
    let code = match value {
        Value::Int(code) => Some(*code),
        Value::Text(text) => text.split(' ').next().and_then(|token| token.parse().ok()),
        _ => None,
    };
    code.filter(|code| HTTP_STATUS_CODES.contains(code))
}

pub(super) fn parse_bool(value: &Value) -> Option<bool> {
    match value {
        Value::Bool(flag) => Some(*flag),
        Value::Int(0) => Some(false),
        Value::Int(1) => Some(true),
        Value::Text(text) => match text.to_ascii_lowercase().as_str() {
            "true" | "t" | "yes" | "y" | "1" => Some(true),
            "false" | "f" | "no" | "n" | "0" => Some(false),
            _ => None,
        },
        _ => None,
    }
}

/// Tracks whether a file's result column holds status codes or values. If writes return status codes, the results of
/// reads are not values either.
#[derive(Debug, Default)]
pub(super) struct StatusCodeDetector {
    /// Whether any write returned a status code.
    writes_return_status: bool,
    /// Whether any read returned something other than a status code or an outcome name.
    reads_return_values: bool,
    /// The line of the first read that has no value and returned a number that could be a status code.
    first_ambiguous_line: Option<u64>,
}

/// The operations that return only an acknowledgment.
const WRITE_OPS: [&str; 10] = ["write", "put", "set", "store", "update", "post", "patch", "insert", "create", "delete"];

impl StatusCodeDetector {
    /// Returns whether `result` is a status code rather than a value. `value` is the row's cell in the value column.
    pub(super) fn is_status(&mut self, op_name: &str, is_read: bool, value: &Value, result: &Value, line: u64) -> bool {
        let is_status = parse_http_status(result).is_some() && value != result;
        if !is_read {
            let is_write_status = is_status && WRITE_OPS.contains(&op_name);
            self.writes_return_status |= is_write_status;
            return is_write_status;
        }
        if is_status && value.is_nil() {
            self.first_ambiguous_line.get_or_insert(line);
            return false;
        }
        self.reads_return_values |= !is_status && !result.is_nil() && ReportedOutcome::from_name(result).is_none();
        is_status
    }

    /// Returns the line of the first read that has a status code but no value, if the result column only holds status
    /// codes.
    pub(super) fn first_read_without_value(&self) -> Option<u64> {
        self.first_ambiguous_line.filter(|_| self.writes_return_status && !self.reads_return_values)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn maps_only_definite_failures_to_fail() {
        let kind_for =
            |column, value: Value| ReportedOutcome::from_column(column, &value, false).map(ReportedOutcome::kind);
        assert_eq!(kind_for(OutcomeColumn::Succeeded, Value::Bool(false)), Some(Kind::Info));
        assert_eq!(kind_for(OutcomeColumn::Committed, Value::Bool(false)), Some(Kind::Fail));
        assert_eq!(kind_for(OutcomeColumn::TimedOut, Value::text("True")), Some(Kind::Info));
        assert_eq!(kind_for(OutcomeColumn::TimedOut, Value::Int(5000)), None);
        let statuses =
            [200, 204, 409, 429, 408, 500, 503, 0].map(|code| kind_for(OutcomeColumn::Status, Value::Int(code)));
        let [ok, fail, info] = [Kind::Ok, Kind::Fail, Kind::Info].map(Some);
        assert_eq!(statuses, [ok, ok, fail, fail, info, info, info, info]);
        assert_eq!(
            ReportedOutcome::from_column(OutcomeColumn::Status, &Value::Int(404), true),
            Some(ReportedOutcome::KeyNotFound)
        );
    }
}
