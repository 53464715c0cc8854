//! What clients do, and which checkers judge it.
//!
//! A workload writes each client's whole script before the run starts: the same operations at the same times whatever the
//! faults do, so that removing a fault or an operation changes nothing else.
//!
//! What a workload is made of:
//!
//! | part | what it is |
//! |---|---|
//! | [`Workload`], [`Shape`] | a workload as data, and the size of the run that it plans for |
//! | [`op`] | an operation, and the script of a client |
//! | [`load`] | how many clients ask how fast, and on which keys: another for each seed |
//! | [`client`] | how an operation becomes a call to a node |
//! | [`promise`] | the consistency that a history is held to |
//! | [`outcome()`] | how the history records the end of a call |
//!
//! The modules [`read_write`], [`objects`], [`mutex`] and [`queue`] build workloads for a client that you provide. The
//! other workloads call the example systems. Select them by name, because their modules are internal.
//!
//! The workloads, by what their clients use:
//!
//! | part | what clients do |
//! |---|---|
//! | [`register`], [`retarget`], [`crowd`], [`read_write`] | read and write registers |
//! | [`objects`] | use registers, sets, counters and lists over a client of any protocol |
//! | [`mutex`], [`queue`] | use locks and queues over such a client |
//! | [`claim`], [`siblings`], [`lifecycle`], [`aba`] | claim aliases, and delete them |
//! | [`set`], [`set_rmw`], [`counter`] | add to sets and counters |
//! | [`append`], [`swap`] | run transactions |
//! | [`lock`], [`bids`], [`job`] | do what only one may do at a time |
//! | [`ping`], [`words`], [`mail`], [`names`], [`presence`] | use counters of pings, word counts, mailboxes, global names, process groups |
//! | [`children`] | give jobs to named processes, wherever they run |
//!
//! **Architecture invariant:** operations come from the plan's dice, never from what the run shows.

#[doc(hidden)]
pub mod aba;
#[doc(hidden)]
pub mod append;
#[doc(hidden)]
pub mod bids;
#[doc(hidden)]
pub mod children;
#[doc(hidden)]
pub mod claim;
pub mod client;
mod compat;
#[doc(hidden)]
pub mod counter;
#[doc(hidden)]
pub mod crowd;
#[doc(hidden)]
pub mod job;
#[doc(hidden)]
pub mod lifecycle;
#[doc(hidden)]
pub mod load;
#[doc(hidden)]
pub mod lock;
#[doc(hidden)]
pub mod mail;
pub mod mutex;
#[doc(hidden)]
pub mod names;
pub mod objects;
pub mod op;
#[doc(hidden)]
pub mod ping;
#[doc(hidden)]
pub mod presence;
pub mod promise;
pub mod queue;
pub mod read_write;
#[doc(hidden)]
pub mod register;
#[doc(hidden)]
pub mod retarget;
#[doc(hidden)]
pub mod set;
#[doc(hidden)]
pub mod set_rmw;
#[doc(hidden)]
pub mod siblings;
#[doc(hidden)]
pub mod swap;
mod transaction;
#[doc(hidden)]
pub mod words;

use std::time::Duration;

use netsplit_checker::{Checker, Outcome, Value};
use netsplit_runtime::net::Net;
use netsplit_runtime::net::call::CallError;
use netsplit_runtime::system::Offer;
use rand_chacha::ChaCha8Rng;

#[doc(hidden)]
pub use crate::compat::in_root::*;
pub use client::{Client, Invocation, over_http};
pub use op::{Op, Planned, Script};
pub use promise::ConsistencyGuarantee;

/// The size of a run: what a workload plans its operations for.
#[derive(Clone, Debug)]
pub struct Shape {
    /// The names of the nodes.
    pub nodes: Vec<String>,
    /// How many clients there are.
    pub clients: usize,
    /// Length of the main phase.
    pub length: Duration,
    /// Operations per second, of all clients together.
    pub rate: u32,
}

/// What the clients of a run do, and how that is judged.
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
    /// Its name on the command line.
    pub name: &'static str,
    /// What it does, in one line.
    pub about: &'static str,
    /// What a system must offer for it.
    pub needs: &'static [Offer],
    /// Plans the operations of every client before the run starts.
    pub generate: fn(&mut ChaCha8Rng, &Shape) -> Vec<Script>,
    /// The operations that must be acknowledged before the main phase and its faults begin.
    pub setup: fn(&[Script]) -> Vec<Op>,
    /// The final reads, after all faults are healed; each is asked of every node.
    pub finale: fn(&[Script]) -> Vec<Op>,
    /// Makes a client on this network; each of its calls has this deadline.
    pub client: fn(Net, Duration) -> Box<dyn Client>,
    /// The checkers that judge the history, for the consistency that the system promises.
    pub checkers: fn(ConsistencyGuarantee) -> Vec<Box<dyn Checker>>,
    /// Whether an operation only reads, as the checkers' models see it: one without an answer is then recorded as failed.
    pub pure: fn(&Op) -> bool,
}

/// How the history records the end of a call: `ok`, `fail` if it surely had no effect, else `info`.
pub fn outcome(result: &Result<Value, CallError>, is_read_only: bool) -> Outcome<'_> {
    match result {
        Ok(value) => Outcome::Ok(value),
        Err(CallError::NotSent(_) | CallError::Refused(_)) => Outcome::Fail,
        Err(CallError::Lost(_)) if is_read_only => Outcome::Fail,
        Err(CallError::Lost(_)) => Outcome::Info,
    }
}
