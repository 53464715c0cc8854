//! The kinds of calls that the services of an application make to each other.

use netsplit_nemesis::CallPhase;
use serde::{Deserialize, Serialize};

/// One kind of request that a node sent to another node in a run without faults.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ObservedCall {
    /// The node that sent the request.
    pub caller: String,
    /// The node that received the request.
    pub server: String,
    /// The name of the request, such as `COMMIT` or `POST /charges`.
    pub request: String,
    /// The consequences that the request can have.
    pub kind: CallKind,
    /// The mean time between two such requests, in milliseconds.
    pub interval_ms: u64,
    /// The messages that generated faults replace with an error response. The list is empty for an unknown protocol.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub error_phases: Vec<CallPhase>,
}

/// The consequences that a request can have, starting with the kind whose failure is most likely to reveal a bug.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CallKind {
    /// The request completes a unit of work: an SQL `COMMIT`, or an HTTP request such as a `POST`.
    Commit,
    /// The request may change data.
    Write,
    /// The request only reads data or maintains the connection.
    Read,
}
