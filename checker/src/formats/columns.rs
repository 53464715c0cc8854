//! The names that others give to the fields of an operation and to its outcomes, in tables and in JSON.

use crate::Kind;

/// What a column or field of others holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Column {
    Index,
    Time,
    /// When the operation began, where a row is a whole one.
    Start,
    /// When it ended.
    End,
    /// How long it took, where one of the two is missing.
    Duration,
    Process,
    Node,
    Kind,
    F,
    Key,
    Value,
    /// What was answered, or how it ended.
    Result,
    Error,
    /// How it ended, in a truth value or a number; see [`Ending`].
    Outcome(OutcomeColumn),
    /// What holds the key, where keys of several tables or buckets are told apart.
    Store,
    /// The transaction that a row is a step of.
    Txn,
}

/// What a column about the end of an operation says where it is true, or which numbers it holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum OutcomeColumn {
    /// It was answered; else it failed, and nobody says whether it had an effect.
    Succeeded,
    /// The same the other way round.
    Failed,
    /// It took effect, and else it never will.
    Committed,
    /// It had no effect.
    Aborted,
    /// Nobody knows.
    TimedOut,
    /// A status code of HTTP.
    Status,
}

/// Names without spaces and signs, in lower case; the first of each column is the one of our own formats.
const COLUMN_NAMES: [(Column, &[&str]); 21] = [
    (Column::Index, &["index", "idx", "seq", "sequence", "eventindex"]),
    (Column::Time, &["time", "timestamp", "ts", "datetime", "at", "when", "eventtime"]),
    (
        Column::Start,
        &[
            "start",
            "begin",
            "call",
            "started",
            "startedat",
            "starttime",
            "begintime",
            "calltime",
            "invokedat",
            "beganat",
            "starttimestamp",
            "startts",
            "tstart",
            "sentat",
        ],
    ),
    (
        Column::End,
        &[
            "end",
            "finish",
            "return",
            "ended",
            "endedat",
            "endtime",
            "finished",
            "finishtime",
            "returntime",
            "returnedat",
            "completedat",
            "stop",
            "finishedat",
            "stoppedat",
            "endtimestamp",
            "endts",
            "tend",
            "receivedat",
        ],
    ),
    (
        Column::Duration,
        &["duration", "latency", "elapsed", "took", "responsetime", "elapsedtime", "latencytime", "rtt", "dur"],
    ),
    (
        Column::Process,
        &[
            "process",
            "client",
            "clientid",
            "processid",
            "proc",
            "worker",
            "workerid",
            "thread",
            "threadid",
            "session",
            "sessionid",
            "actor",
            "goroutine",
            "vu",
            "connection",
            "connectionid",
            "caller",
        ],
    ),
    (Column::Node, &["node", "server", "host", "replica", "endpoint"]),
    (Column::Kind, &["type", "event", "kind", "phase", "eventtype", "status", "outcome"]),
    (
        Column::F,
        &["f", "op", "operation", "function", "action", "method", "command", "cmd", "optype", "verb", "operationname"],
    ),
    (Column::Key, &["key", "k", "register", "object", "resource", "dbkey", "path", "url", "uri"]),
    (Column::Value, &["value", "val", "v", "argument", "arg", "args", "input", "payload", "dbvalue", "body"]),
    (Column::Result, &["result", "output", "answer", "response", "returned", "returnvalue", "ret", "reply"]),
    (Column::Error, &["error", "err", "reason", "exception", "message"]),
    (
        Column::Outcome(OutcomeColumn::Succeeded),
        &["success", "succeeded", "successful", "issuccess", "ok", "isok", "acknowledged", "acked", "ack", "accepted"],
    ),
    (Column::Outcome(OutcomeColumn::Failed), &["fail", "failed", "isfailed", "iserror", "haserror"]),
    (Column::Outcome(OutcomeColumn::Committed), &["committed", "iscommitted", "applied"]),
    (Column::Outcome(OutcomeColumn::Aborted), &["aborted", "isaborted", "rolledback", "refused", "rejected"]),
    (Column::Outcome(OutcomeColumn::TimedOut), &["timedout", "istimeout", "istimedout", "timeout"]),
    (
        Column::Outcome(OutcomeColumn::Status),
        &["statuscode", "httpstatus", "httpstatuscode", "httpcode", "responsecode", "responsestatus"],
    ),
    (Column::Store, &["table", "tablename", "collection", "bucket", "keyspace", "namespace"]),
    (Column::Txn, &["txn", "txnid", "tx", "txid", "transaction", "transactionid"]),
];

/// How long a unit of time is, as columns of times name it at their end.
const TIME_UNITS: [(&str, i32); 13] = [
    ("unixnano", 0),
    ("nanoseconds", 0),
    ("nanos", 0),
    ("ns", 0),
    ("microseconds", 3),
    ("micros", 3),
    ("us", 3),
    ("milliseconds", 6),
    ("millis", 6),
    ("ms", 6),
    ("seconds", 9),
    ("secs", 9),
    ("sec", 9),
];

/// The column of that name in any case, with any signs between its words; and of times the power of ten that makes
/// nanoseconds of its unit, if the name tells it.
pub(super) fn parse_column(name: &str) -> Option<(Column, Option<i32>)> {
    let normalized: String = name.chars().filter(|c| c.is_alphanumeric()).flat_map(char::to_lowercase).collect();
    let lookup = |normalized: &str| {
        COLUMN_NAMES.iter().find(|(_, names)| names.contains(&normalized)).map(|(column, _)| *column)
    };
    let with_unit = || {
        let (unit, power) = TIME_UNITS.iter().find(|(unit, _)| normalized.ends_with(unit))?;
        let column = lookup(normalized.strip_suffix(unit)?)?;
        matches!(column, Column::Time | Column::Start | Column::End | Column::Duration)
            .then_some((column, Some(*power)))
    };
    lookup(&normalized).map(|column| (column, None)).or_else(with_unit)
}

/// What we call a column.
pub(super) fn canonical_name(column: Column) -> &'static str {
    COLUMN_NAMES.iter().find(|(candidate, _)| *candidate == column).map_or("", |(_, names)| names[0])
}

/// What others call the kinds of events. An `error` says not whether there was an effect, so it is none of `fail`.
const KIND_NAMES: [(Kind, &[&str]); 4] = [
    (Kind::Invoke, &["invoke", "invocation", "invoked", "call", "request", "start", "begin"]),
    (
        Kind::Ok,
        &[
            "ok",
            "success",
            "succeeded",
            "return",
            "returned",
            "response",
            "complete",
            "completed",
            "done",
            "end",
            "finish",
        ],
    ),
    (Kind::Fail, &["fail", "failed", "failure", "rejected", "refused", "aborted"]),
    (Kind::Info, &["info", "unknown", "timeout", "timedout", "indeterminate", "error"]),
];

/// The kind of that name in any case.
pub(super) fn parse_kind(name: &str) -> Option<Kind> {
    // nearly all files have our names, and a million of them
    if let Some(standard_kind) = super::native::parse_kind(name) {
        return Some(standard_kind);
    }
    let normalized: String = name.chars().filter(|c| c.is_alphanumeric()).flat_map(char::to_lowercase).collect();
    KIND_NAMES.iter().find(|(_, names)| names.contains(&&*normalized)).map(|(kind, _)| *kind)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_are_found_in_any_case_and_with_their_unit() {
        assert_eq!(parse_column("Process"), Some((Column::Process, None)));
        assert_eq!(parse_column("client_id"), Some((Column::Process, None)));
        assert_eq!(parse_column("Start Time (ms)"), Some((Column::Start, Some(6))));
        assert_eq!(parse_column("time_ns"), Some((Column::Time, Some(0))));
        assert_eq!(parse_column("latency_ms"), Some((Column::Duration, Some(6))));
        assert_eq!((parse_column("attempts"), parse_column("keys"), parse_column("")), (None, None, None));
    }

    #[test]
    fn error_and_timeout_map_to_info() {
        assert_eq!(
            ["OK", "Failed", "timed-out", "error", "odd"].map(parse_kind),
            [Some(Kind::Ok), Some(Kind::Fail), Some(Kind::Info), Some(Kind::Info), None]
        );
    }
}
