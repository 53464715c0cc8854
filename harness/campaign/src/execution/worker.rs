//! The campaign's handle to a worker process. It sends one request at a time, and kills the worker if a run hangs or
//! exceeds the memory limit.
//!
//! Each run gets a fresh thread in the worker, so thread-local state never leaks between runs. Starting a process per
//! run would cost more than a small run. A failure that a thread cannot contain (an infinite loop, an abort, a stack
//! overflow or memory exhaustion) ends the worker, and the next run gets a new worker.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::process::{Child, ChildStdin, Command, Stdio};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::thread::JoinHandle;
use std::time::Duration;

use netsplit_runtime::platform::between_runs;

use super::clock::now;
use super::memory;
use super::protocol::{self, Reply, Request, Response};
use crate::specification::spec::Limits;

/// The hidden subcommand that starts a worker.
pub const WORKER_SUBCOMMAND: &str = "campaign-worker";

/// The number of bytes to retain from the end of a worker's standard error.
const STDERR_TAIL_BYTES: usize = 2000;

/// The time that an idle worker has to exit before it is killed.
const EXIT_TIMEOUT: Duration = Duration::from_secs(2);

/// The maximum length of a line of worker output, in bytes.
pub(crate) const MAX_LINE_BYTES: u64 = 1 << 20;

/// The reason why a request got no response. The worker process is no longer running.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum WorkerError {
    /// The worker did not respond within the time limit.
    #[error("a run timed out (see --run-timeout)")]
    Hung,
    /// The worker exceeded the memory limit.
    #[error("a run exceeded the memory limit (see --memory)")]
    OutOfMemory,
    /// The request was canceled.
    #[error("the campaign ran out of time or was interrupted")]
    Stopped,
    /// The worker exited unexpectedly. Holds its exit status and the end of its standard error.
    #[error("a worker process failed: {0}")]
    Ended(String),
}

/// A child process that executes runs.
pub struct Worker {
    child: Child,
    stdin: Option<ChildStdin>,
    replies: Receiver<Response>,
    /// The result of `stderr_reader`, once the worker has exited.
    stderr_tail: Vec<u8>,
    stderr_reader: Option<JoinHandle<Vec<u8>>>,
    limits: Limits,
}

impl Worker {
    /// Starts a worker process from the current executable.
    pub fn start(limits: Limits) -> io::Result<Worker> {
        let mut command = Command::new(std::env::current_exe()?);
        command.arg(WORKER_SUBCOMMAND).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = between_runs(|| command.spawn())?;
        let (sender, replies) = mpsc::channel();
        let mut output = BufReader::new(child.stdout.take().expect("the stream is piped"));
        std::thread::spawn(move || {
            while let Some(line) = read_line(&mut output) {
                // Ignore lines that are not protocol messages, such as output from node code.
                if let Some(reply) = protocol::parse_reply(&line)
                    && sender.send(reply).is_err()
                {
                    return;
                }
            }
        });
        let stderr = child.stderr.take().expect("the stream is piped");
        let stderr_reader = std::thread::spawn(move || capture_tail(stderr));
        Ok(Worker {
            stdin: child.stdin.take(),
            child,
            replies,
            stderr_tail: Vec::new(),
            stderr_reader: Some(stderr_reader),
            limits,
        })
    }

    /// Sends a request and waits for the response. Each heartbeat resets the timeout. Kills the worker if `should_stop`
    /// returns `true` or a limit is exceeded.
    pub(crate) fn exchange(
        &mut self,
        request: &Request,
        should_stop: &dyn Fn() -> bool,
    ) -> Result<Response, WorkerError> {
        let line = protocol::encode_line(request);
        let is_sent = self.stdin.as_mut().is_some_and(|requests| requests.write_all(line.as_bytes()).is_ok());
        if !is_sent {
            return Err(self.wait_for_exit());
        }
        let timeout = Duration::from_secs(self.limits.seconds);
        let mut last_heartbeat = now();
        loop {
            if should_stop() {
                return Err(self.kill_with(WorkerError::Stopped));
            }
            match self.replies.recv_timeout(Duration::from_millis(memory::POLL_INTERVAL_MS)) {
                Ok(Response { reply: Reply::Alive, .. }) => last_heartbeat = now(),
                Ok(response) => return Ok(response),
                Err(RecvTimeoutError::Disconnected) => return Err(self.wait_for_exit()),
                Err(RecvTimeoutError::Timeout) if last_heartbeat.elapsed() >= timeout => {
                    return Err(self.kill_with(WorkerError::Hung));
                }
                Err(RecvTimeoutError::Timeout) => {
                    let resident_bytes = memory::resident_bytes(&self.child).unwrap_or(0);
                    if resident_bytes > self.limits.memory_mib << 20 {
                        return Err(self.kill_with(WorkerError::OutOfMemory));
                    }
                }
            }
        }
    }

    fn kill_with(&mut self, error: WorkerError) -> WorkerError {
        self.kill();
        error
    }

    /// Waits for a worker that has closed its pipes to exit, and returns an error with its exit status and standard
    /// error.
    fn wait_for_exit(&mut self) -> WorkerError {
        self.stdin = None;
        let status = self.child.wait().map_or_else(|error| error.to_string(), |status| status.to_string());
        if let Some(stderr_reader) = self.stderr_reader.take() {
            self.stderr_tail = stderr_reader.join().unwrap_or_default();
        }
        let stderr_tail = String::from_utf8_lossy(&self.stderr_tail);
        let last_lines: Vec<&str> = stderr_tail.lines().map(str::trim).filter(|line| !line.is_empty()).collect();
        WorkerError::Ended(if last_lines.is_empty() { status } else { format!("{status}: {}", last_lines.join(" | ")) })
    }

    fn kill(&mut self) {
        self.stdin = None;
        let _ignored = self.child.kill();
        let _ignored = self.child.wait();
    }
}

/// Ends the worker process. An instrumented worker writes its profile only if it exits by itself.
impl Drop for Worker {
    fn drop(&mut self) {
        self.stdin = None;
        let _disconnected = self.replies.recv_timeout(EXIT_TIMEOUT);
        self.kill();
    }
}

/// Reads the next line, or at most `MAX_LINE_BYTES` of it. Returns `None` at the end of the stream.
fn read_line(output: &mut impl BufRead) -> Option<String> {
    let mut bytes = Vec::new();
    let bytes_read = output.take(MAX_LINE_BYTES).read_until(b'\n', &mut bytes).ok()?;
    (bytes_read > 0).then(|| String::from_utf8_lossy(&bytes).into_owned())
}

fn capture_tail(mut stderr: impl Read) -> Vec<u8> {
    let mut tail = Vec::new();
    let mut chunk = [0; 1024];
    while let Ok(bytes_read @ 1..) = stderr.read(&mut chunk) {
        tail.extend(&chunk[..bytes_read]);
        let excess_bytes = tail.len().saturating_sub(STDERR_TAIL_BYTES);
        tail.drain(..excess_bytes);
    }

    tail
}
