//! How an operation ended, as others say it: in words, in truth values, and in status codes of HTTP.

use super::columns::{self, OutcomeColumn};
use crate::{Kind, Value};

/// What is said of the end of an operation. Of several cells the one that leaves most open counts, so that nothing is taken for
/// refused that may have had an effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ReportedOutcome {
    /// It was answered.
    Succeeded,
    /// It was answered that nothing is there.
    Absent,
    /// It did not succeed, and nobody says whether it had an effect.
    Failed,
    /// It had no effect and never will.
    Refused,
    /// It may take effect at any time, or never.
    Unknown,
}

impl ReportedOutcome {
    /// The kind of event that ends it.
    pub(super) fn kind(self) -> Kind {
        match self {
            ReportedOutcome::Succeeded | ReportedOutcome::Absent => Kind::Ok,
            ReportedOutcome::Refused => Kind::Fail,
            ReportedOutcome::Failed | ReportedOutcome::Unknown => Kind::Info,
        }
    }

    /// What a word says, if it is one for an end.
    pub(super) fn from_name(value: &Value) -> Option<ReportedOutcome> {
        match columns::parse_kind(value.as_text()?)? {
            Kind::Invoke => None,
            Kind::Ok => Some(ReportedOutcome::Succeeded),
            Kind::Fail => Some(ReportedOutcome::Refused),
            Kind::Info => Some(ReportedOutcome::Unknown),
        }
    }

    /// The same of a word or a status code; `is_read` is whether the operation reads.
    pub(super) fn from_value(value: &Value, is_read: bool) -> Option<ReportedOutcome> {
        ReportedOutcome::from_name(value)
            .or_else(|| Some(ReportedOutcome::from_status(parse_http_status(value)?, is_read)))
    }

    /// What a column of this meaning says with `value`; `None` if nothing that it could mean.
    pub(super) fn from_column(column: OutcomeColumn, value: &Value, is_read: bool) -> Option<ReportedOutcome> {
        if column == OutcomeColumn::Status {
            // curl writes 0 where no answer came
            return if *value == Value::Int(0) {
                Some(ReportedOutcome::Unknown)
            } else {
                ReportedOutcome::from_value(value, is_read)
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

    /// RFC 9110, section 15. What a server could not do (5xx) it may still have done, and so may one behind a proxy.
    fn from_status(code: i64, is_read: bool) -> ReportedOutcome {
        match code {
            404 | 410 if is_read => ReportedOutcome::Absent,
            408 | 425 | 499 | 500.. => ReportedOutcome::Unknown,
            400..=498 => ReportedOutcome::Refused,
            _ => ReportedOutcome::Succeeded,
        }
    }
}

/// The status codes that servers send: other numbers are values.
const HTTP_STATUS_CODES: [i64; 29] = [
    200, 201, 202, 203, 204, 206, 301, 302, 304, 307, 308, 400, 401, 403, 404, 405, 408, 409, 410, 412, 413, 422, 425,
    429, 499, 500, 502, 503, 504,
];

/// The status code of HTTP that `value` is, if it is one, also as text such as `503 Service Unavailable`.
pub(super) fn parse_http_status(value: &Value) -> Option<i64> {
    let code = match value {
        Value::Int(code) => Some(*code),
        Value::Text(text) => text.split(' ').next().and_then(|token| token.parse().ok()),
        _ => None,
    };
    code.filter(|code| HTTP_STATUS_CODES.contains(code))
}

fn parse_bool(value: &Value) -> Option<bool> {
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

/// What the results of a file are: where writes are answered with status codes, those of reads are none of their values either.
#[derive(Debug, Default)]
pub(super) struct ResultClassifier {
    /// Whether a write was answered with a status code, and whether a read was with anything else.
    writes_return_status: bool,
    reads_return_values: bool,
    /// The line of the first read that was answered with nothing but a number that may be one.
    first_ambiguous_line: Option<u64>,
}

/// Operations that learn no more than that they are done.
const WRITE_OPS: [&str; 10] = ["write", "put", "set", "store", "update", "post", "patch", "insert", "create", "delete"];

impl ResultClassifier {
    /// Whether `result` is a status code and no value, beside the `value` in another column.
    pub(super) fn is_status(&mut self, f: &str, is_read: bool, value: &Value, result: &Value, line: u64) -> bool {
        let is_status = parse_http_status(result).is_some() && value != result;
        if !is_read {
            let is_write_status = is_status && WRITE_OPS.contains(&f);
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

    /// The line at which nothing says what was read, if there is one.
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
            Some(ReportedOutcome::Absent)
        );
    }
}
