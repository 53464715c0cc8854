//! The errors that prevent a run from finishing. A run with only Rust nodes never has one.

use std::time::Duration;

use netsplit_runtime::platform::{Error, Platform};

use crate::recording::{EarlyEnd, EarlyTermination};

/// An error that prevented a case from running to completion, and that is unrelated to the correctness of the system.
#[derive(Debug, thiserror::Error)]
pub enum SimulationError {
    /// The nodes' programs cannot run on this machine, or behaved nondeterministically.
    #[error(transparent)]
    Programs(#[from] ProgramError),
}

/// The error of a run that did not finish, together with its partial log.
#[derive(Debug)]
pub struct UnfinishedRun {
    /// The reason that the run did not finish.
    pub reason: SimulationError,
    /// The log of the nodes. Empty if no node had started.
    pub log: String,
}

/// The error returned when a capsule would run programs that the user has not allowed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the capsule would run programs on this machine: {0}; if you trust the capsule, add --run-programs")]
pub struct ProgramsNotAllowedError(pub String);

/// The reason that the programs of a case could not be started or could not continue.
#[derive(Debug, thiserror::Error)]
pub enum ProgramError {
    /// The engine cannot run on this machine, or a program did something nondeterministic.
    #[error("{0}{alternatives}", alternatives = suggest_alternatives(.0))]
    Engine(#[from] Error),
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
    pub fn affects_all_runs(&self) -> bool {
        !matches!(self, ProgramError::Engine(Error::NotRepeatable { .. } | Error::Excess { .. } | Error::System { .. }))
    }

    /// Converts an exceeded resource limit into a finding. Any other error is returned unchanged as `Err`.
    pub fn into_finding(self) -> Result<EarlyTermination, ProgramError> {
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

/// Returns suggested alternatives to append to `error` if the engine is unavailable. Returns an empty string for other
/// errors.
fn suggest_alternatives(error: &Error) -> String {
    let platform = Platform::current();
    let fix = match error {
        Error::TracingForbidden(_) => {
            "allow ptrace (in Docker: `--cap-add SYS_PTRACE` and the default seccomp profile)"
        }
        Error::WrongSystem if cfg!(all(windows, target_arch = "x86_64")) => "use WSL 2",
        Error::WrongSystem => "use an x86-64 Linux machine or a full virtual machine",
        _ => return String::new(),
    };
    let real_time_hint = if platform.supports_real_time() {
        "; use `netsplit run --real-time` with a config file or a built-in server (no replay)"
    } else {
        ""
    };
    format!(". Alternatives: {fix}{real_time_hint}; or run a simulated system (`netsplit list systems`)")
}
