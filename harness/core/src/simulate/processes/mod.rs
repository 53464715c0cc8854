//! Runs real Linux programs as nodes, in simulated time and on the simulated network.
//!
//! The engine in [`netsplit_processes`] runs all programs on the simulation's thread, between simulation steps. After
//! each step, the programs run until they reach the simulation's time, and the data that they sent leaves their hosts
//! in the next step. The nemeses, the message log and the clients therefore treat a program like any other node.
//!
//! | Module | Purpose |
//! |---|---|
//! | `engine` | Creates the programs of a run and advances them in simulated time |
//! | `host` | Starts a node's program and accepts client connections for it |
//! | `client` | Clients that are external programs |
//! | `commands` | Runs additional commands on the nodes, or on a separate machine |
//! | `session` | Runs the user's command on a node of a replay that has stopped |
//! | `connection` | Forwards the bytes of a client connection in both directions |
//! | `links` | Routes packets between programs, subject to network faults |
//! | `machine` | Applies clock faults, disk faults, pauses and crashes |
//! | `faults` | Applies faults to individual connections, requests and processes |
//! | `open_requests` | Finds requests that a program never completes |
//! | `slowdown` | Reports busy programs when simulated time advances slowly |
//! | `files` | Creates the run's directory and the programs' initial files |
//! | `log` | Copies program output to the run's log |
//! | `output_limits` | Limits the output of programs |
//! | `portability` | Hides the details of the host from the programs of new plans |
//! | `prepared_disks` | Runs the setup command of an image once, and caches the resulting disk |
//! | `services` | Starts and restarts the services of an application |
//! | `health_checks` | Waits until the nodes pass their health checks |
//! | `startup_loops` | Ends a run whose programs keep failing during startup |
//! | `test_setup` | Waits for `setup_complete`, and runs the `first_` test command |
//! | `assertions` | Captures the assertions inside the programs |
//! | `monotonic` | Polls nodes for counters that must never decrease |
//! | `traces` | Connects the programs to a packet capture and to system call logs |
//! | `debugger` | Exposes the crashes of programs and the gdb server |
//! | `platform_support` | Checks whether this machine can run real programs |

mod assertions;
mod client;
mod commands;
mod connection;
mod debugger;
mod engine;
mod faults;
mod files;
mod health_checks;
mod host;
mod links;
mod log;
mod machine;
mod monotonic;
mod open_requests;
mod output_limits;
mod platform_support;
mod portability;
mod prepared_disks;
mod services;
mod session;
mod slowdown;
mod startup_loops;
mod test_setup;
mod traces;

use std::time::Duration;

use netsplit_processes::Error;

#[doc(hidden)]
pub use crate::compat::in_simulate_processes::*;
use crate::config::ProgramsNotAllowedError;
pub use crate::config::node_program::{NodeProgram, address};
use crate::recording::{EarlyEnd, EarlyTermination};
pub(super) use connection::incoming_source_port;
pub(crate) use engine::Programs;
pub(crate) use faults::{start_counting_calls, take_counted_calls};
pub(crate) use open_requests::RecoveryWatch;
pub use platform_support::{probe_engine, require_engine};

/// The reason that the programs of a case could not be started or could not continue.
#[derive(Debug, thiserror::Error)]
pub enum ProgramError {
    /// The engine cannot run on this machine, or a program did something nondeterministic.
    #[error("{0}{alternatives}", alternatives = platform_support::suggest_alternatives(.0))]
    Engine(#[from] netsplit_processes::Error),
    /// The user has not authorized running these programs.
    #[error(transparent)]
    NotAllowed(#[from] ProgramsNotAllowedError),
    /// A node has no command.
    #[error("node `{0}` has no program to run. Set `command` in the config file")]
    Missing(String),
    /// netsplit's own code panicked. Programs run in separate processes, so they cannot cause this error by panicking.
    #[error("netsplit panicked at {location}: {message}. This is a bug in netsplit, not in the programs under test")]
    Panicked {
        /// The panic message.
        message: String,
        /// The source location of the panic.
        location: String,
    },
    /// A program is not installed.
    #[error(
        "`{0}` is not installed: it was not found on the PATH. Install it, or use its full path in the config \
         file"
    )]
    NotInstalled(String),
    /// A node was not ready when the main phase started.
    #[error("{node} did not start within {} ({answer}). {log}", humantime::format_duration(*within))]
    NotReady {
        /// The name of the node.
        node: String,
        /// The simulated time that the node was given to start.
        within: Duration,
        /// The result of the last health check.
        answer: String,
        /// A description of the program's exit, or its last log lines.
        log: String,
    },
    /// A node's file could not be written.
    #[error("cannot write the file `{name}` for node `{node}`: {reason}")]
    File {
        /// The name of the node.
        node: String,
        /// The name of the file.
        name: String,
        /// The underlying error.
        reason: String,
    },
    /// A client program exited, or printed something other than a valid response.
    #[error("{0}")]
    Client(String),
    /// The run's temporary directory could not be created.
    #[error("cannot create a temporary directory for the programs: {0}. Check that TMPDIR is writable")]
    Folder(String),
}

impl ProgramError {
    /// Returns whether every other run of this cluster would fail with the same error.
    #[doc(hidden)]
    pub fn affects_all_runs(&self) -> bool {
        !matches!(self, ProgramError::Engine(Error::NotRepeatable { .. } | Error::Excess { .. } | Error::System { .. }))
    }

    /// Converts an exceeded resource limit into a finding. Any other error is returned unchanged as `Err`.
    pub(crate) fn into_finding(self) -> Result<EarlyTermination, ProgramError> {
        match self {
            ProgramError::Engine(Error::Excess { ref node, ref program, ref excess }) => Ok(EarlyTermination {
                message: self.to_string(),
                location: node.clone(),
                backtrace: "the program was stopped because it exceeded a resource limit".into(),
                end: EarlyEnd::Excess(format!("{program} on `{node}` {excess}")),
            }),
            error => Err(error),
        }
    }
}
