//! Runs a command inside the simulation, either on a node or on a machine that no fault affects.
//!
//! Any code on the run's thread can call [`spawn`]. The command starts after the current simulation step, and its
//! result is available after the step in which it ends.

use std::collections::BTreeMap;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

pub(crate) use netsplit_processes::InputFile;
use netsplit_runtime::context::RunContext;
use tokio::sync::oneshot;
use tokio::sync::oneshot::error::TryRecvError;

/// The host name of the machine that runs the commands without a node. All such commands of a run share the machine.
pub(crate) const COMMAND_HOST: &str = "netsplit-commands";

/// The maximum number of characters that [`ExecOutput::summary`] quotes.
const MAX_SUMMARY_CHARS: usize = 300;

/// A command to run.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub(crate) struct ExecRequest {
    /// The program and its arguments. A program name without a slash is searched on the command's `PATH`.
    pub(crate) argv: Vec<String>,
    /// The node whose files, environment and working directory the command uses. Without a node, the command runs in
    /// the project directory on [`COMMAND_HOST`].
    pub(crate) node: Option<String>,
    /// The environment variables to add.
    pub(crate) environment: BTreeMap<String, String>,
    /// The files to create for the command.
    pub(crate) input_files: Vec<InputFile>,
    /// The simulated time after which the command is killed. The time also passes while the node is paused.
    pub(crate) timeout: Duration,
}

impl ExecRequest {
    /// Creates a request to run `argv` on [`COMMAND_HOST`].
    pub(crate) fn new(argv: Vec<String>, timeout: Duration) -> ExecRequest {
        ExecRequest { argv, node: None, environment: BTreeMap::new(), input_files: Vec::new(), timeout }
    }

    /// Sets the node on which the command runs.
    #[must_use]
    pub(crate) fn on_node(self, node: Option<impl Into<String>>) -> ExecRequest {
        ExecRequest { node: node.map(Into::into), ..self }
    }

    /// Sets an environment variable.
    #[must_use]
    pub(crate) fn env(mut self, name: impl Into<String>, value: impl Into<String>) -> ExecRequest {
        self.environment.insert(name.into(), value.into());
        self
    }

    /// Adds a file called `file_name`, and sets the environment variable `variable` to its absolute path.
    #[must_use]
    pub(crate) fn input_file(mut self, variable: &str, file_name: &str, contents: Vec<u8>) -> ExecRequest {
        self.input_files.push(InputFile { variable: variable.to_owned(), file_name: file_name.to_owned(), contents });
        self
    }
}

/// The exit status and the output of a command. Bytes that are not valid UTF-8 are replaced.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ExecOutput {
    /// The exit code, or the negated number of the signal that terminated the command.
    pub(crate) status: i32,
    /// The first 1 MiB of the standard output.
    pub(crate) stdout: String,
    /// The last 64 KiB of the standard error.
    pub(crate) stderr: String,
    /// Whether the standard output was longer than `stdout`.
    pub(crate) is_truncated: bool,
}

impl ExecOutput {
    /// Returns whether the command exited with status 0.
    pub(crate) fn is_success(&self) -> bool {
        self.status == 0
    }

    /// Describes the exit in one line. The description quotes the last line of the standard error, or else the last
    /// line of the standard output.
    pub(crate) fn summary(&self) -> String {
        let exit = match self.status {
            status @ 0.. => format!("exit status {status}"),
            signal => format!("killed by signal {}", signal.unsigned_abs()),
        };
        let mut lines = self.stdout.lines().chain(self.stderr.lines()).map(str::trim);
        match lines.rfind(|line| !line.is_empty()) {
            Some(line) => format!("{exit}: {}", line.chars().take(MAX_SUMMARY_CHARS).collect::<String>()),
            None => exit,
        }
    }
}

/// The reason that a command has no exit status.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum ExecError {
    /// The run has no such node.
    #[error("there is no node `{node}`")]
    UnknownNode {
        /// The name in the request.
        node: String,
    },
    /// The node has crashed, has exited or has not started yet.
    #[error("{node} is down")]
    NodeDown {
        /// The name of the node.
        node: String,
    },
    /// The program does not exist or is not executable.
    #[error("`{program}` did not start: {reason}")]
    NotStarted {
        /// The program in the request.
        program: String,
        /// The operating system's error.
        reason: String,
    },
    /// The run is in real time or has no real programs.
    #[error("commands can only run together with real programs in simulated time")]
    Unsupported,
    /// The command was killed after its timeout.
    #[error("the command did not exit within {}", humantime::format_duration(*timeout))]
    TimedOut {
        /// The timeout in the request.
        timeout: Duration,
        /// The output until the command was killed.
        output: ExecOutput,
    },
    /// The node crashed, or its main program exited, while the command was running.
    #[error("{node} stopped while the command was running")]
    NodeStopped {
        /// The name of the node.
        node: String,
        /// The output until the command was killed.
        output: ExecOutput,
    },
}

impl ExecError {
    /// Returns whether the command may have had an effect.
    pub(crate) fn may_have_run(&self) -> bool {
        matches!(self, ExecError::TimedOut { .. } | ExecError::NodeStopped { .. })
    }
}

/// The result of a command.
pub(crate) type ExecResult = Result<ExecOutput, ExecError>;

/// A command that has been requested. Awaiting it returns the command's result, and dropping it kills the command.
#[derive(Debug)]
#[must_use = "dropping an `Execution` kills the command"]
pub(crate) struct Execution {
    /// `None` once the result has been taken.
    result_rx: Option<oneshot::Receiver<ExecResult>>,
}

impl Execution {
    /// Returns the result if the command has ended. The result is returned only once.
    pub(crate) fn try_take(&mut self) -> Option<ExecResult> {
        let result = match self.result_rx.as_mut()?.try_recv() {
            Ok(result) => result,
            Err(TryRecvError::Empty) => return None,
            Err(TryRecvError::Closed) => Err(ExecError::Unsupported),
        };
        self.result_rx = None;
        Some(result)
    }
}

impl Future for Execution {
    type Output = ExecResult;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<ExecResult> {
        let result_rx = self.result_rx.as_mut().expect("an execution is not polled after its result was taken");
        let result = ready!(Pin::new(result_rx).poll(context));
        self.result_rx = None;
        Poll::Ready(result.unwrap_or(Err(ExecError::Unsupported)))
    }
}

/// A command that has not started yet, and the channel for its result.
pub(super) type QueuedCommand = (ExecRequest, oneshot::Sender<ExecResult>);

/// The commands that start after the current step, or `None` if the run cannot run commands.
#[derive(Default)]
struct Queue(Option<Vec<QueuedCommand>>);

/// Starts a command after the current simulation step.
pub(crate) fn spawn(request: ExecRequest) -> Execution {
    let (result_tx, result_rx) = oneshot::channel();
    RunContext::with_extension(|Queue(queue)| {
        // Without a queue, the sender is dropped, and the result is `ExecError::Unsupported`.
        if let Some(queue) = queue {
            queue.push((request, result_tx));
        }
    });
    Execution { result_rx: Some(result_rx) }
}

/// Runs a command to completion.
pub(crate) async fn run(request: ExecRequest) -> ExecResult {
    spawn(request).await
}

/// Lets the current thread's run accept commands.
pub(crate) fn open_queue() {
    RunContext::with_extension(|Queue(queue)| *queue = Some(Vec::new()));
}

/// Returns the commands that were requested since the last call, in order.
pub(crate) fn take_queued() -> Vec<QueuedCommand> {
    RunContext::with_extension(|Queue(queue)| queue.as_mut().map_or_default(std::mem::take))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_without_programs_refuses_commands() {
        let mut execution = spawn(ExecRequest::new(vec!["true".into()], Duration::ZERO));
        assert_eq!(execution.try_take(), Some(Err(ExecError::Unsupported)));
        assert_eq!(execution.try_take(), None);
    }

    #[test]
    fn the_summary_prefers_the_standard_error() {
        let summary = |status, stdout: &str, stderr: &str| {
            ExecOutput { status, stdout: stdout.into(), stderr: stderr.into(), is_truncated: false }.summary()
        };
        assert_eq!(summary(1, "out\n", "Traceback\nKeyError: 3\n\n"), "exit status 1: KeyError: 3");
        assert_eq!(summary(2, "a\nb\n", " \n"), "exit status 2: b");
        assert_eq!(summary(-9, "", ""), "killed by signal 9");
    }
}
