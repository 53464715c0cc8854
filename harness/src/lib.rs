//! netsplit runs a distributed system on a simulated network, injects faults, and checks whether the system kept its
//! consistency guarantees.
//!
//! ```text
//! seed ─▶ plan ─▶ simulate ─▶ history ─▶ checkers ─▶ verdicts ─▶ report
//! ```
//!
//! | To do this | Use |
//! |---|---|
//! | Write a node and a client | [`prelude`] and [`runtime`] |
//! | Run an existing `tokio`, `axum` or `reqwest` service | [`drop_in`] |
//! | Test a system from a `#[test]` | [`test()`] |
//! | Get the command line for your own system | [`main()`] and [`registry`] |
//! | Compare your own link shortener with the examples | [`design`] |
//! | Define a workload or a nemesis | [`workloads`] and [`nemesis`] |
//! | Generate a plan and run it | [`plan`] and [`pipeline`] |
//! | Run real programs from a config file | [`cluster`] |
//! | Inspect the result of a run | [`judge`], [`recording`] and [`report`] |
//! | Replay or shrink a run | [`capsule`] and [`shrink`] |
//! | Check a history without running anything | [`checker`] |
//! | Use the example systems | [`systems`] |
//!
//! If you only need [`test()`], depend on the `netsplit-testing` crate instead. It has the same [`prelude`], and it
//! does not compile the example systems or the command line. `netsplit new NAME` creates a crate that uses it.
//!
//! The default feature `porcupine` adds porcupine-rs. The feature `deterministic-deps` makes `HashMap`, `rand` and
//! `std::time` follow the run.
//!
//! # Example
//!
//! A run is deterministic, so the same plan always produces the same digest.
//!
//! ```
//! use std::time::Duration;
//!
//! use netsplit::pipeline::Trial;
//! use netsplit::plan::{Case, Config};
//! use netsplit::registry::Registry;
//!
//! let config = Config { system: "redis".into(), time_limit: Duration::from_secs(2), ..Config::default() };
//! let case = Case::generate(7, &config, &Registry::builtin())?;
//! let (first, second) = (Trial::run(case.clone())?, Trial::run(case)?);
//! assert_eq!(first.results.digest, second.results.digest);
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

#[doc(hidden)]
pub mod browse;
#[doc(hidden)]
pub mod cli;
#[doc(hidden)]
pub mod serve;

pub use netsplit_checker as checker;
pub use netsplit_runtime::{action, drop_in, hooks_of, rand, sometimes, threshold};
pub use netsplit_systems as systems;
pub use netsplit_testing::explore::{Exploration, ExplorationResult, TestFailure, test};
pub use netsplit_testing::{nemesis, prelude, runtime, workloads};

#[doc(inline)]
pub use cli::main;

// Each module below lists its items by name, so that a new internal item never becomes public.

/// Reads a capsule, which is the file that contains everything needed to replay a run.
pub mod capsule {
    pub use netsplit_core::capsule::{Capsule, CapsuleError, write_capsule};
}

/// Reads a config file for real programs. Pass the result to
/// [`Registry::with_cluster`](registry::Registry::with_cluster).
pub mod cluster {
    pub use netsplit_programs::ProgramRegistry;
    pub use netsplit_programs::config::{ConfigFileError, read};
    pub use netsplit_programs::config_types::{ProgramCluster, ProgramsNotAllowedError};
}

/// The items that your own link shortener needs besides the [`prelude`]. `netsplit new --design NAME` writes an example.
pub mod design {
    pub use netsplit_core::design::{Design, Parameter, Values};
    pub use netsplit_runtime::net::peers::Peers;
    pub use netsplit_runtime::net::{http, peers};
    pub use netsplit_runtime::node::journal::Journal;
    pub use netsplit_runtime::node::lifecycle::{MemberList, StartReason};
    pub use netsplit_runtime::system::{BASELINE_FAULTS, LossReason, baseline_faults_with};
    pub use netsplit_systems::shortener::{Links, Target, Unavailable, WriteResult, api};
}

/// Checks a run and holds the resulting verdicts.
pub mod judge {
    pub use netsplit_core::judge::signature::Signature;
    pub use netsplit_core::judge::{CheckerResult, Effect, Overall, Results, check_run};
}

/// Runs a plan and checks the result in one step.
pub mod pipeline {
    pub use netsplit_core::pipeline::{Contents, Trial};
}

/// Generates a plan, which contains every operation, fault and latency of a run.
pub mod plan {
    pub use netsplit_core::model::Model;
    pub use netsplit_core::plan::case::Case;
    pub use netsplit_core::plan::{
        BadConfig, CLIENTS, Config, Delay, Latency, LinkLatency, Plan, RedisKind, Setting, schedule,
    };
}

/// The history, network traffic and logs of a run.
pub mod recording {
    pub use netsplit_core::recording::log::{Log, LogLine};
    pub use netsplit_core::recording::{
        EarlyEnd, EarlyTermination, Exit, MonotonicReading, NodeFailure, Recording, StuckCause, StuckNode,
    };
}

/// Looks up systems, workloads and nemeses by name.
pub mod registry {
    pub use netsplit_core::registry::{NEMESES, Registry, UnknownNameError, UnsupportedWorkloadError, WORKLOADS};
    pub use netsplit_systems::catalog::{BUGGY_VARIANTS, SYSTEMS};
}

/// Renders a run as HTML, Markdown or terminal text.
pub mod report {
    pub use netsplit_core::report::{Frequency, Report, TerminalOptions};
    pub use netsplit_core::rerun_command::Launcher;
}

/// Reduces a failing plan to a minimal example.
pub mod shrink {
    pub use netsplit_core::shrink::{Options, ShrinkError, ShrinkResult, Size, shrink};
}

/// Executes a plan without checking the result, or injects faults into your own turmoil simulation.
pub mod simulate {
    pub use netsplit_core::simulate::{ErrorScope, SimulationError, run};
    pub use netsplit_programs::simulate::ProgramError;
    pub use netsplit_testing::direct;
}
