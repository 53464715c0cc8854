//! The errors that keep the programs of a run from starting or finishing.

use std::time::Duration;

use netsplit_core::recording::{EarlyEnd, EarlyTermination};
use netsplit_core::simulate::{ErrorScope, SimulationError};
use netsplit_runtime::platform::{Error, Platform};

use crate::config_types::ProgramsNotAllowedError;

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
    /// The disk of this node is too large for a `restore` fault.
    #[error("cannot back up node `{0}`: its files exceed 2 GiB. Store less data, or choose another nemesis")]
    BackupTooLarge(String),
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

impl From<ProgramError> for SimulationError {
    fn from(error: ProgramError) -> SimulationError {
        let scope = match error {
            ProgramError::NotReady { .. } => ErrorScope::Startup,
            ProgramError::Engine(Error::NotRepeatable { .. } | Error::Excess { .. } | Error::System { .. }) => {
                ErrorScope::OneRun
            }
            _ => ErrorScope::AllRuns,
        };
        SimulationError::new(scope, error)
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
