//! The parts of a config file that describe the clients: the workload tables, the client program and the retry
//! settings.

use std::num::NonZeroU8;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::config_types::request::Request;
use crate::config_types::template::NodeContext;
use crate::config_types::words::Words;

/// The requests that implement the register workloads.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Registers {
    /// Reads `{key}`.
    pub read: Request,
    /// Sets `{key}` to `{value}`.
    pub write: Request,
    /// Sets `{key}` to `{value}` if it currently holds `{old}`. Otherwise the server must reject the request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cas: Option<Request>,
}

/// The requests that implement the set workload, which uses a single set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Set {
    /// The number of `{key}`s to spread the set over, so that each shard of a cluster holds a part of the set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub parts: Option<NonZeroU8>,
    /// Adds `{value}` to the set.
    pub add: Request,
    /// Reads the whole set. If the request contains `{value}`, it instead checks whether that value is in the set.
    pub read: Request,
}

impl Set {
    /// Returns the key of the part of the set that `number` maps to. Returns an empty string if the set is not split or
    /// `number` is `None`.
    pub fn part_key(&self, number: Option<u64>) -> String {
        self.parts.zip(number).map_or_default(|(parts, number)| format!("k{}", number % u64::from(parts.get())))
    }
}

/// The requests that implement the counter workload.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Counter {
    /// Increments `{key}` by one.
    pub increment: Request,
    /// Reads `{key}`.
    pub read: Request,
}

/// The requests that implement the list-append workload.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Lists {
    /// Appends `{value}` to `{key}`.
    pub append: Request,
    /// Reads `{key}`.
    pub read: Request,
}

/// The requests for a workload in which each transaction appends to and reads several lists.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Transactions {
    /// Appends `{value}` to `{key}`.
    pub append: Request,
    /// Reads `{key}`.
    pub read: Request,
}

/// A user-supplied program that performs the client operations.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ClientProgram {
    /// The program and its arguments. Each client runs its own instance.
    pub command: Words<NodeContext>,
    /// The workloads that the program supports.
    pub does: Vec<ClientWorkload>,
    /// How long a client holds a lock. Defaults to 100 ms.
    #[serde(default, skip_serializing_if = "Option::is_none", with = "crate::config_types::some_duration")]
    pub hold: Option<Duration>,
}

/// A workload that a client program supports, defined by the operations that the program must implement.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ClientWorkload {
    /// `read` and `write` a key.
    Registers,
    /// `read`, `write` and `cas`. The value of a `cas` holds the expected value and the new value.
    CasRegisters,
    /// `add` a number to the set, and `read` the whole set.
    Set,
    /// `increment` a key by one, and `read` it.
    Counter,
    /// `txn` with a single step: `["append", KEY, NUMBER]` or `["r", KEY, null]`. The response to a read replaces the
    /// null with the list.
    Lists,
    /// `txn` with several append and read steps.
    Transactions,
    /// `acquire` and `release` a key. Both operations carry a value that is unique to the lock holder.
    Lock,
    /// `enqueue` a number at a key, `dequeue` a number, and `drain` the queue. A number may be delivered more than
    /// once.
    Queue,
    /// The same operations as `Queue`, but no number may be delivered more than once.
    ExactlyOnceQueue,
}

/// Where a client retries a request that had no effect.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Retry {
    /// The client never retries.
    #[default]
    Never,
    /// The client retries at the node that the response redirects to.
    Redirects,
    /// The client follows redirects. If a node cannot serve the request and gives no redirect, the client tries the
    /// next node.
    AnyNode,
}

/// How clients discover the node to send requests to, in the way that Redis clients query a Sentinel.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Discover {
    /// The name of the service (`[services.NAME]` or `[also.NAME]`) whose nodes receive the discovery request. Defaults
    /// to the client-facing nodes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at: Option<String>,
    /// The discovery request. The value in its response is the name or address of a node.
    pub ask: Request,
}
