//! Workloads: the operations that clients perform, and the checkers for those operations.
//!
//! A workload generates each client's entire script before the run starts. The operations and their times do not depend
//! on the faults, so removing a fault or an operation leaves the rest of the plan unchanged.
//!
//! A workload consists of these parts:
//!
//! | Item | Purpose |
//! |---|---|
//! | [`Workload`], [`WorkloadShape`] | Describe a workload and the size of a run. |
//! | [`op`] | Defines operations and client scripts. |
//! | [`load`] | Varies the number of clients, the request rate and the keys by seed. |
//! | [`quiet`] | Schedules the requests that follow the final reads. |
//! | [`client`] | Sends an operation to a node. |
//! | [`guarantee`] | Defines the consistency model that a history is checked against. |
//! | [`outcome()`] | Converts the result of a call to an outcome in the history. |
//!
//! The modules [`read_write`], [`objects`], [`mutex`] and [`queue`] build workloads for a client that you provide. The
//! other workloads call the example systems. Select them by name, because their modules are internal.
//!
//! | Module | Operations |
//! |---|---|
//! | [`register`], [`retarget`], [`crowd`], [`read_write`] | Read and write registers. |
//! | [`link_api`] | Send every request for a link. |
//! | [`objects`] | Use registers, sets, counters and lists through any client. |
//! | [`mutex`], [`queue`] | Use locks and queues through any client. |
//! | [`claim`], [`siblings`], [`lifecycle`], [`aba`] | Claim and delete aliases. |
//! | [`set`], [`set_rmw`], [`counter`] | Add to sets and counters. |
//! | [`append`], [`swap`] | Run transactions. |
//! | [`lock`], [`bids`], [`job`] | Perform actions that require mutual exclusion. |
//! | [`ping`], [`words`], [`mail`] | Count pings, count words and send messages. |
//! | [`names`], [`presence`] | Register global names and join process groups. |
//! | [`children`] | Send jobs to named processes. |
//!
//! **Architecture invariant:** operations are generated from the plan's seed. They never depend on events in the run.

pub mod aba;
pub mod append;
pub mod bids;
pub mod children;
pub mod claim;
pub mod client;
pub mod counter;
pub mod crowd;
pub mod guarantee;
pub mod job;
mod lasting;
pub mod lifecycle;
pub mod link_api;
pub mod load;
pub mod lock;
pub mod mail;
pub mod mutex;
pub mod names;
pub mod objects;
pub mod op;
pub mod ping;
pub mod presence;
pub mod queue;
pub mod quiet;
pub mod read_write;
pub mod register;
pub mod retarget;
pub mod set;
pub mod set_rmw;
pub mod siblings;
pub mod swap;
mod transaction;
pub mod words;

use std::time::Duration;

use netsplit_checker::data::DataType;
use netsplit_checker::{Checker, Outcome, Value};
use netsplit_runtime::clients::shortener::WriteResult;
use netsplit_runtime::net::Net;
use netsplit_runtime::net::call::CallError;
use netsplit_runtime::system::{Level, Offer};
use rand_chacha::ChaCha8Rng;

pub use client::{Client, Invocation};
use client::{OpResult, http_client};
pub use guarantee::ConsistencyGuarantee;
pub use op::{Op, PlannedOp, Script};

/// The size of the run that a workload generates operations for.
#[derive(Clone, Debug)]
pub struct WorkloadShape {
    /// The names of the nodes.
    pub nodes: Vec<String>,
    /// The number of clients.
    pub clients: usize,
    /// The duration of the main phase.
    pub length: Duration,
    /// The total number of operations per second across all clients.
    pub rate: u32,
}

/// The operations that the clients of a run perform, and the checkers for those operations.
///
/// # Examples
///
/// The easiest way to define a workload is to adapt an existing one. This workload reads and writes registers with your
/// own [`Client`], and skips the final reads:
///
/// ```
/// use std::time::Duration;
///
/// use netsplit_runtime::net::Net;
/// use netsplit_workloads::read_write::read_write;
/// use netsplit_workloads::{Client, Workload};
///
/// fn my_workload(connect: fn(Net, Duration) -> Box<dyn Client>) -> Workload {
///     Workload { name: "my-registers", finale: |_| Vec::new(), ..read_write(connect) }
/// }
/// ```
#[derive(Clone, Copy)]
pub struct Workload {
    /// The workload's name on the command line.
    pub name: &'static str,
    /// A one-line description of the workload.
    pub about: &'static str,
    /// The features that a system must support to run this workload.
    pub needs: &'static [Offer],
    /// Generates every client's script before the run starts.
    pub generate: fn(&mut ChaCha8Rng, &WorkloadShape) -> Vec<Script>,
    /// Returns the operations that must be acknowledged before the main phase and its faults begin.
    pub setup: fn(&[Script]) -> Vec<Op>,
    /// Returns the final reads, which are sent to every node after all faults have healed.
    pub finale: fn(&[Script]) -> Vec<Op>,
    /// Creates a client on the given network, with the given timeout for each call.
    pub client: fn(Net, Duration) -> Box<dyn Client>,
    /// Returns the checkers for the consistency model that the system guarantees.
    pub checkers: fn(ConsistencyGuarantee) -> Vec<Box<dyn Checker>>,
    /// Returns whether the checkers' models treat an operation as read-only. A read-only operation that gets no
    /// response is recorded as `fail`.
    pub pure: fn(&Op) -> bool,
}

impl Workload {
    /// Returns whether any node can serve each request. The requests of other workloads may be about the node that gets them.
    pub fn can_use_any_node(&self) -> bool {
        self.needs.contains(&Offer::Links)
    }

    /// Returns the operations' data type, or `None` if they cannot reveal a lost write. A workload declares this through
    /// its checkers, so a workload that adapts an existing workload inherits its data type.
    pub fn data_type(&self) -> Option<DataType> {
        let checkers = (self.checkers)(ConsistencyGuarantee { level: Level::Eventual, settled_from: 0 });
        checkers.iter().find_map(|checker| checker.data_type())
    }
}

/// Returns the error for an operation that the workload does not have.
fn unknown_operation(name: &str) -> CallError {
    CallError::NotSent(format!("no operation `{name}` in this workload"))
}

/// Converts the response to a write for which only success or refusal matters.
fn require_success(response: &WriteResult, op: &Op) -> OpResult {
    match response {
        WriteResult::Done => Ok(op.value()),
        refusal => Err(CallError::Refused(format!("{refusal:?}"))),
    }
}

/// Maps the result of a call to its outcome in the history: `ok` on success, `fail` if it certainly had no effect, and
/// `info` otherwise.
pub fn outcome(result: &Result<Value, CallError>, is_read_only: bool) -> Outcome<'_> {
    match result {
        Ok(value) => Outcome::Ok(value),
        Err(CallError::NotSent(_) | CallError::Refused(_)) => Outcome::Fail,
        Err(CallError::Lost(_)) if is_read_only => Outcome::Fail,
        Err(CallError::Lost(_)) => Outcome::Info,
    }
}
