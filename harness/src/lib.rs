//! netsplit: deploys small distributed systems in a simulated network, breaks it, and decides whether they kept what they
//! promise.
//!
//! ```text
//! seed ─▶ plan ─▶ simulate ─▶ history ─▶ checkers ─▶ verdicts ─▶ report
//! ```
//!
//! From the top to the bottom, each of these uses only what stands below it:
//!
//! | part | what is in it |
//! |---|---|
//! | [`cli`] | the program, a file for each command |
//! | [`browse`] | the page of all runs of a folder, and the server that shows it |
//! | [`sweep`] | many runs: the comparison, the planted bugs, campaigns, `#[test]`s |
//! | [`shrink`] | from a plan to the smallest one that shows the same |
//! | `lessons` | pages that play runs for people who are new to this |
//! | [`serve`] | the same nodes on real sockets |
//! | [`pipeline`] | plan, simulate, judge, report: all stages in a row |
//! | [`report`] | what people read of a run |
//! | [`simulate`] | from a plan to a recording: hosts, clients, faults |
//! | [`capsule`] | the files of a run |
//! | [`judge`] | from a recording to verdicts |
//! | [`plan`] | from a seed to a plan: the clients' operations, the faults, schedules by hand |
//! | [`registry`] | what there is to run, by name |
//! | `deployment` | what is tested, as all above know it: nodes in Rust, programs, or nodes that speak Maelstrom's protocol |
//! | [`cluster`] | clusters of real programs, as people describe them |
//! | [`maelstrom`] | Maelstrom's protocol |
//! | [`recording`] | what a run leaves behind, its digest, and where two runs differ |
//! | `builtin` | the tables of systems, workloads and nemeses |
//!
//! # Your own system
//!
//! A node is a future over a [`Node`](systems::node::Node), a client implements [`workloads::Client`], and a
//! [`System`](systems::system::System) says what it promises. Then a `#[test]` is [`test()`], and the whole program is [`main()`]
//! over a [`Registry`](registry::Registry). `netsplit new NAME` writes a crate that has all of it, the one in `template`. A service that
//! was written for `tokio`, `axum` and `reqwest` runs as it is, on what [`drop_in`] has under these names.
//!
//! **Architecture invariant:** imports go one way, which a test holds. A run is a pure function of its plan; only this package touches files,
//! threads and real time.

mod again;
pub mod browse;
mod builtin;
pub mod capsule;
pub mod cli;
pub mod cluster;
mod date;
mod deployment;
mod dialogue;
#[cfg(test)]
mod fuzz;
pub mod judge;
mod lessons;
pub mod maelstrom;
mod notice;
pub mod pipeline;
pub mod plan;
pub mod prelude;
mod program_output;
mod real_duration;
pub mod recording;
pub mod registry;
pub mod report;
pub mod serve;
pub mod shrink;
pub mod simulate;
pub mod sweep;
mod unknown;
mod untrusted;

pub use cli::main;
pub use netsplit_checker as checker;
pub use netsplit_nemesis as nemesis;
pub use netsplit_systems as systems;
pub use netsplit_systems::drop_in;
pub use netsplit_workloads as workloads;
pub use sweep::explore::test;

/// The paths of version 0.1.0.
mod released {
    pub use crate::capsule as store;
    pub use crate::cli as program;
    pub use crate::judge::{convergence, coverage, effects, signature};
    pub use crate::pipeline as trial;
    pub use crate::plan::{case, default_mix as suited, schedule, seeds};
    pub use crate::recording::{digest, transcript};
    pub use crate::simulate::{direct, redis_kind, redis_server};
    pub use crate::sweep::{
        campaign, comparison as matrix, counterexamples as gallery, explore, planted_bugs as zoo, speed, statistics,
        table as sheet,
    };
}
#[doc(hidden)]
pub use released::*;
