//! Recognizes the names that third-party CSV and JSON files use for an operation's fields and outcomes.

use crate::Kind;

/// The meaning of a column or field in a third-party file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Column {
    Index,
    Time,
    /// The start time, in a file with one row per operation.
    Start,
    /// The end time, in a file with one row per operation.
    End,
    /// The operation's duration, used if the start or end time is missing.
    Duration,
    Process,
    /// The node that received the request.
    Node,
    /// The event type: `invoke`, `ok`, `fail` or `info`.
    Kind,
    /// The name of the operation (Jepsen's `f`), such as `read` or `write`.
    F,
    Key,
    Value,
    /// The operation's response or outcome.
    Result,
    Error,
    /// The outcome as a boolean or a status code. See [`OutcomeColumn`].
    Outcome(OutcomeColumn),
    /// The table or bucket that contains the key, in a file that has several.
    Store,
    /// The ID of the transaction that the row belongs to.
    Txn,
    /// Whether the operation is a final read.
    Final,
}

/// The meaning of an outcome column: the outcome that `true` represents, or the kind of code that the column holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum OutcomeColumn {
    /// `true` means success. `false` means an error, with an unknown effect.
    Succeeded,
    /// The inverse of `Succeeded`.
    Failed,
    /// `true` means that the operation took effect. `false` means that it never will.
    Committed,
    /// `true` means that the operation had no effect.
    Aborted,
    /// `true` means that the outcome is unknown.
    TimedOut,
    /// The column holds an HTTP status code.
    Status,
}

/// The accepted names of each column, in lowercase and without spaces or punctuation. The first name is the canonical
/// name, as used in netsplit's formats.
const COLUMN_NAMES: [(Column, &[&str]); 22] = [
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
    (Column::Final, &["final", "isfinal"]),
];

/// The unit suffixes of time columns, each with the power of ten that converts the unit to nanoseconds.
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

/// Looks up a column by name, ignoring case and punctuation.
///
/// If the name of a time column ends in a unit, also returns the power of ten that converts the unit to nanoseconds.
pub(super) fn parse_column(name: &str) -> Option<(Column, Option<i32>)> {
    let normalized_name = normalize(name);
    let lookup = |normalized_name: &str| {
        COLUMN_NAMES.iter().find(|(_, names)| names.contains(&normalized_name)).map(|(column, _)| *column)
    };
    let lookup_with_unit = || {
        let (unit, power) = TIME_UNITS.iter().find(|(unit, _)| normalized_name.ends_with(unit))?;
        let column = lookup(normalized_name.strip_suffix(unit)?)?;
        matches!(column, Column::Time | Column::Start | Column::End | Column::Duration)
            .then_some((column, Some(*power)))
    };
    lookup(&normalized_name).map(|column| (column, None)).or_else(lookup_with_unit)
}

fn normalize(name: &str) -> String {
    name.chars().filter(|c| c.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

/// Returns the canonical name of a column.
pub(super) fn canonical_name(column: Column) -> &'static str {
    COLUMN_NAMES.iter().find(|(candidate, _)| *candidate == column).map_or("", |(_, names)| names[0])
}

/// The names that third-party files use for event types. `error` does not say whether the operation took effect, so it
/// maps to `info` rather than `fail`.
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

/// Looks up an event type by name, ignoring case and punctuation.
pub(super) fn parse_kind(name: &str) -> Option<Kind> {
    // Fast path: nearly all files use the standard names, and a file can have millions of events.
    if let Some(standard_kind) = super::native::parse_kind(name) {
        return Some(standard_kind);
    }
    let normalized_name = normalize(name);
    KIND_NAMES.iter().find(|(_, names)| names.contains(&&*normalized_name)).map(|(kind, _)| *kind)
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
