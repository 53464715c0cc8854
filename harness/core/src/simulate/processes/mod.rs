//! Nodes that are real Linux programs: they run under virtual time, and what they send goes through the simulated network.
//!
//! The engine of [`netsplit_processes`] runs all programs of a run on the simulation's thread, between its steps: after each step the
//! programs go on until the simulation's time, and what they sent leaves their hosts with the next one. So every nemesis, the message
//! log and the clients meet a program as they meet any other node.
//!
//! | part | what it is |
//! |---|---|
//! | `engine` | the programs of a run, and how they go on with simulated time |
//! | `host` | a node's host: it starts the program, and listens for clients |
//! | `client` | clients that are programs |
//! | `connection` | carries the bytes of a client's connection, both ways |
//! | `links` | the links between the programs, with the simulation's faults |
//! | `machine` | faults of machines: clocks, disks, pauses, crashes |
//! | `pace` | what programs are busy with where simulated time hardly moves |
//! | `files` | the folder of a run, and what is in it before the programs start |
//! | `log` | what programs log, in the run's log |
//! | `floods` | limits on the output of programs |
//! | `ready` | waits until clients can use the nodes |
//! | `startup_loops` | ends a run whose programs keep failing during startup |
//! | `monotonic` | asks nodes for numbers that must never go down |
//! | `support` | checks whether this machine can run real programs |

mod client;
mod connection;
mod engine;
mod files;
mod floods;
mod host;
mod links;
mod log;
mod machine;
mod monotonic;
mod pace;
mod ready;
mod startup_loops;
mod support;

use std::time::Duration;

use netsplit_processes::Error;

use crate::cluster::ProgramsNotAllowedError;
pub use crate::cluster::node_program::{NodeProgram, address};
#[doc(hidden)]
pub use crate::compat::in_simulate_processes::*;
use crate::recording::{EarlyEnd, Panicked};
pub(crate) use engine::Programs;
pub use support::{probe_engine, require_engine};

/// Why the programs of a case can't run, or could not run on.
#[derive(Debug, thiserror::Error)]
pub enum ProgramError {
    /// The engine can't run here, or a program did what can't be repeated.
    #[error("{0}{alternatives}", alternatives = support::alternatives(.0))]
    Engine(#[from] netsplit_processes::Error),
    /// Nobody here has chosen to run them.
    #[error(transparent)]
    NotAllowed(#[from] ProgramsNotAllowedError),
    /// A node has no program.
    #[error("node `{0}` has no program to run. Set `command` in the config file")]
    Missing(String),
    /// A panic of netsplit's own code: programs panic in processes of their own.
    #[error("netsplit panicked at {location}: {message}. This is a bug in netsplit, not in the programs under test")]
    Panicked {
        /// What it said.
        message: String,
        /// Where.
        location: String,
    },
    /// A program is not there.
    #[error(
        "`{0}` is not installed: it was not found on the PATH. Install it, or use its full path in the config \
         file"
    )]
    NotInstalled(String),
    /// A node could not be used when the main phase began.
    #[error("{node} did not start within {} ({answer}). {log}", humantime::format_duration(*within))]
    NotReady {
        /// The node.
        node: String,
        /// How long it had, in simulated time.
        within: Duration,
        /// What became of the last try to use it.
        answer: String,
        /// How its program ended, or its last lines.
        log: String,
    },
    /// A file of a node can't be written.
    #[error("cannot write the file `{name}` for node `{node}`: {reason}")]
    File {
        /// The node.
        node: String,
        /// The name of the file.
        name: String,
        /// Why.
        reason: String,
    },
    /// A client's program ended, or wrote something else than an answer.
    #[error("{0}")]
    Client(String),
    /// There is no folder for the run.
    #[error("cannot create a temporary directory for the programs: {0}. Check that TMPDIR is writable")]
    Folder(String),
}

impl ProgramError {
    /// Whether every other run of this cluster would end so, too.
    #[doc(hidden)]
    pub fn affects_all_runs(&self) -> bool {
        !matches!(self, ProgramError::Engine(Error::NotRepeatable { .. } | Error::Excess { .. } | Error::System { .. }))
    }

    /// A program that took more than it may is a finding; an `Err` if it is none.
    pub(crate) fn into_finding(self) -> Result<Panicked, ProgramError> {
        match self {
            ProgramError::Engine(Error::Excess { ref node, ref program, ref excess }) => Ok(Panicked {
                message: self.to_string(),
                location: node.clone(),
                backtrace: "the program was stopped because it exceeded a resource limit".into(),
                end: EarlyEnd::Excess(format!("{program} on `{node}` {excess}")),
            }),
            error => Err(error),
        }
    }
}
