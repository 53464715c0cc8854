//! The parts of a config file that describe the clients: the workload tables, the client program and the retry settings.

use std::num::NonZeroU8;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::request::Request;
use super::template::NodeContext;
use super::words::Words;

/// Registers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Registers {
    /// Reads `{key}`.
    pub read: Request,
    /// Sets `{key}` to `{value}`.
    pub write: Request,
    /// Sets `{key}` to `{value}` if it holds `{old}`, and refuses otherwise.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cas: Option<Request>,
}

/// One set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Set {
    /// It is spread over so many `{key}`s, so that each shard of a cluster has a part.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub parts: Option<NonZeroU8>,
    /// Adds `{value}`.
    pub add: Request,
    /// Reads all of it; or, if it names `{value}`, whether that is there.
    pub read: Request,
}

impl Set {
    /// The key of the part that has this number.
    pub fn part_key(&self, number: Option<u64>) -> String {
        self.parts
            .zip(number)
            .map(|(parts, number)| format!("k{}", number % u64::from(parts.get())))
            .unwrap_or_default()
    }
}

/// Counters.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Counter {
    /// Adds one to `{key}`.
    pub increment: Request,
    /// Reads `{key}`.
    pub read: Request,
}

/// Lists.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Lists {
    /// Appends `{value}` to `{key}`.
    pub append: Request,
    /// Reads `{key}`.
    pub read: Request,
}

/// Lists that whole transactions append to and read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Transactions {
    /// Appends `{value}` to `{key}`.
    pub append: Request,
    /// Reads `{key}`.
    pub read: Request,
}

/// A program that does what clients are to do.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ClientProgram {
    /// The program and its arguments; every client runs one.
    pub command: Words<NodeContext>,
    /// What it can do.
    pub does: Vec<ClientWorkload>,
    /// How long a client holds a lock: 100 ms if left out.
    #[serde(default, skip_serializing_if = "Option::is_none", with = "super::some_duration")]
    pub hold: Option<Duration>,
}

/// A workload, by the operations that it asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ClientWorkload {
    /// `read` and `write` a key.
    Registers,
    /// These, and `cas`, whose value is what it expects and what it writes.
    CasRegisters,
    /// `add` a number, and `read` all.
    Set,
    /// `increment` a key by one, and `read` it.
    Counter,
    /// `txn` of one step: `["append", KEY, NUMBER]`, or `["r", KEY, null]`, which is answered with a list in the place of the null.
    Lists,
    /// `txn` of several such steps.
    Transactions,
    /// `acquire` a key and `release` it, both with a value that no other holder has.
    Lock,
    /// `enqueue` a number at a key, `dequeue` one, and `drain` all; one may come out again.
    Queue,
    /// The same, and none may.
    ExactlyOnceQueue,
}

/// Where a request is sent again that had no effect.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Retry {
    /// Nowhere.
    #[default]
    Never,
    /// To the node that the answer names.
    Redirects,
    /// There, or if a node can't serve it and names none, to the next.
    AnyNode,
}

/// How clients find the node to ask, as those of Redis ask a Sentinel.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Discover {
    /// Who knows: the nodes of `[also.NAME]`, or if left out those that clients ask.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at: Option<String>,
    /// The request whose value is the name or address of a node.
    pub ask: Request,
}
