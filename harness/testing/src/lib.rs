//! Tests a distributed system that is written in Rust under simulated network, disk and clock faults.
//!
//! This crate is the part of `netsplit` that a `#[test]` needs. It does not compile the example systems or the
//! command-line program. `netsplit new NAME` creates a crate that uses it.
//!
//! A node is an async function that takes a [`Node`](runtime::node::Node). A client implements [`workloads::Client`],
//! and a [`System`](runtime::system::System) states the guarantees. [`test()`] then runs a range of seeds and shrinks
//! the first failure.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`prelude`] | Imports the names that most systems and clients need. |
//! | [`explore`] | Runs seeds from a `#[test]`, and stores a report for a failure. |
//! | [`registry`] | Lists systems, workloads and nemeses by name. |
//! | [`direct`] | Tests code that uses turmoil's sockets directly. |
//! | [`drop_in`] | Replaces parts of `tokio`, `axum` and `reqwest` in an existing service. |
//! | [`runtime`], [`workloads`], [`nemesis`], [`checker`] | Define nodes, workloads, faults and checkers. |

pub mod direct;
pub mod explore;
pub mod prelude;
pub mod runtime;

pub use netsplit_checker as checker;
pub use netsplit_core::registry;

pub use explore::test;
pub use netsplit_runtime::{drop_in, rand};

/// Defines faults as data. To write your own nemesis, define a [`Nemesis`](nemesis::Nemesis) that returns a schedule.
pub mod nemesis {
    pub use netsplit_nemesis::{
        CLIENTS, CallEffect, CallPhase, Cluster, CutKind, Delay, DiskFaultKind, Fault, MessageFault, NONE, Nemesis,
        Phase, Schedule, Skew, Step, Target,
    };
}

/// Defines what clients do, and which checkers test the result.
pub mod workloads {
    pub use netsplit_workloads::{
        Client, ConsistencyGuarantee, Invocation, Op, PlannedOp, Script, Workload, WorkloadShape, client, guarantee,
        mutex, objects, op, outcome, queue, read_write, retarget,
    };
}
