//! The messages between a coordinator and the replicas.

use serde::{Deserialize, Serialize};

use super::replica::Record;
use super::version::Versioned;

/// A request to a replica.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Request {
    /// Requests the replica's value for this link.
    Query(String),
    /// Stores these records, unless the replica has newer versions.
    Store(Vec<Record>),
    /// Says that the sender has restarted. After a power loss, it may not know of a write that it sent to only some replicas.
    Restarted,
    /// Requests the next page of all links, after the link with this code.
    Copy(Option<String>),
}

/// A replica's reply.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Reply {
    /// The replica's value for the link, if it has one.
    Held(Option<Versioned>),
    /// The replica has durably stored each link at the requested version or a newer version.
    Stored,
    /// The replica knows of the restart.
    Noted,
    /// A page of links, sorted by code. `more` is true if another page follows.
    Copied { records: Vec<Record>, more: bool },
    /// The replica's disk write failed, or its new disk has not been refilled yet.
    Failed,
}
