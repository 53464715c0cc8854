//! Runs a program and its descendants in real time.

use std::fs::{File, OpenOptions};
use std::io::{self, Read, Write};
use std::path::Path;
use std::process::{self, ChildStdin, Command, Stdio};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};

use super::group::{self, Signal};
use super::streams::{InputWriter, LogWatcher};
use crate::output_limits::{input_limit_message, log_limit_message};
use crate::{Engine, Program};

/// The maximum number of chunks of standard output that wait in memory. After that the pipe fills up and the program
/// waits.
const MAX_QUEUED_CHUNKS: usize = 64;

/// A shell script that kills the program's process group if this process exits without doing so. The script detects
/// that exit when its standard input closes. A line of input means that the group has already been killed.
const GUARD_SCRIPT: &str = "read done || kill -9 \"-$0\"";

/// A running program and its process group. Dropping this value kills the whole group.
#[derive(Debug)]
pub(super) struct Child {
    process: process::Child,
    /// The shell that runs [`GUARD_SCRIPT`].
    guard_process: process::Child,
    stdout_chunks: Option<Receiver<Vec<u8>>>,
    input: Option<InputWriter>,
    log_watcher: Option<LogWatcher>,
}

impl Child {
    /// Starts a program in the directory `dir`. Its log output is appended to the file `log_path`.
    pub(super) fn start(program: &Program, dir: &Path, log_path: &Path) -> io::Result<Child> {
        let log = OpenOptions::new().create(true).append(true).open(log_path)?;
        let env_vars = program.environment.iter().map(|(name, value)| (name, Program::resolve_node_dir(value, dir)));
        let mut command = Command::new(&program.path);
        command.args(&program.arguments).env_clear().envs(env_vars);
        command.current_dir(dir).stderr(log.try_clone()?);
        group::lead_new_group(&mut command);
        if program.has_piped_stdio {
            command.stdin(Stdio::piped()).stdout(Stdio::piped());
        } else {
            command.stdin(Stdio::null()).stdout(log.try_clone()?);
        }
        let mut process = Engine::between_runs(|| command.spawn())?;
        let stdout_chunks = process.stdout.take().map(|mut stdout| {
            let (sender, stdout_chunks) = sync_channel(MAX_QUEUED_CHUNKS);
            std::thread::spawn(move || forward_output(&mut stdout, &sender));
            stdout_chunks
        });
        let mut guard = Command::new("sh");
        guard.args(["-c", GUARD_SCRIPT, &process.id().to_string()]).stdin(Stdio::piped());
        group::lead_new_group(&mut guard);
        guard.stdout(Stdio::null()).stderr(Stdio::null());
        match Engine::between_runs(|| guard.spawn()) {
            Ok(guard_process) => {
                Child { process, guard_process, stdout_chunks, input: None, log_watcher: None }.attach_streams(log)
            }
            Err(error) => {
                process.kill()?;
                process.wait()?;
                Err(error)
            }
        }
    }

    fn attach_streams(mut self, log: File) -> io::Result<Child> {
        let leader_pid = self.process.id();
        self.input = self.process.stdin.take().map(InputWriter::new).transpose()?;
        self.log_watcher = Some(LogWatcher::new(log, move || group::send_signal(leader_pid, Signal::Kill))?);
        Ok(self)
    }

    /// Describes the limit that the program has exceeded, if any.
    pub(super) fn exceeded_limit(&self) -> Option<String> {
        let log_message = self.log_watcher.as_ref().is_some_and(LogWatcher::exceeds_limit).then(log_limit_message);
        log_message.or_else(|| self.input.as_ref().is_some_and(InputWriter::exceeds_limit).then(input_limit_message))
    }

    /// Returns the PID of the program's first process, which is also the ID of its process group.
    pub(super) fn pid(&self) -> u32 {
        self.process.id()
    }

    /// Returns the chunks of standard output that have arrived since the last call.
    pub(super) fn take_stdout(&self) -> impl Iterator<Item = Vec<u8>> {
        self.stdout_chunks.iter().flat_map(Receiver::try_iter).take(MAX_QUEUED_CHUNKS + 1)
    }

    pub(super) fn write_input(&mut self, bytes: &[u8]) {
        if let Some(input) = &self.input {
            input.write(bytes);
        }
    }

    /// Returns the exit code or the negated number of the terminating signal. Returns `None` while the program is
    /// running.
    pub(super) fn exit_status(&mut self) -> io::Result<Option<i32>> {
        Ok(self.process.try_wait()?.map(group::exit_code))
    }

    /// Sends a signal to the program's whole process group.
    pub(super) fn signal(&self, signal: Signal) {
        group::send_signal(self.process.id(), signal);
    }
}

impl Drop for Child {
    fn drop(&mut self) {
        // The watcher must not signal the group after its ID has been released.
        self.log_watcher = None;
        self.signal(Signal::Kill);
        let _ = self.process.wait();
        let write_result = self.guard_process.stdin.take().map(|mut stdin: ChildStdin| stdin.write_all(b"\n"));
        // If the write fails, the guard has either exited or would signal a group that no longer exists.
        if !matches!(write_result, Some(Ok(()))) {
            let _ = self.guard_process.kill();
        }
        let _ = self.guard_process.wait();
    }
}

/// Forwards chunks of output until the program closes the pipe or the receiver is dropped.
fn forward_output(output: &mut impl Read, sender: &SyncSender<Vec<u8>>) {
    let mut buffer = vec![0; 64 << 10];
    while let Ok(bytes_read @ 1..) = output.read(&mut buffer) {
        if sender.send(buffer[..bytes_read].to_vec()).is_err() {
            return;
        }
    }
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use std::sync::mpsc::RecvTimeoutError;
    use std::time::Duration;

    use super::*;

    /// Starts a shell that spawns a child and waits for it.
    fn start_shell_with_child(dir: &Path) -> Child {
        let program = Program::new("/bin/sh").args(["-c", "sleep 1000 & echo started; wait"]).piped_stdio();
        let child = Child::start(&program, dir, &dir.join("output")).expect("the shell starts");
        while child.take_stdout().next().is_none() {
            std::thread::sleep(Duration::from_millis(1));
        }
        child
    }

    /// Returns whether all processes that could write to the program's output have exited.
    fn is_output_closed(stdout_chunks: &Receiver<Vec<u8>>) -> bool {
        stdout_chunks.recv_timeout(Duration::from_secs(20)) == Err(RecvTimeoutError::Disconnected)
    }

    #[test]
    fn kills_the_process_group_on_drop_or_parent_exit() {
        let dir = tempfile::tempdir().expect("the temporary directory is created");
        let mut child = start_shell_with_child(dir.path());
        let stdout_chunks = child.stdout_chunks.take().expect("standard I/O is connected");
        drop(child);
        assert!(is_output_closed(&stdout_chunks));

        let mut child = start_shell_with_child(dir.path());
        // Closing the guard's standard input simulates the exit of this process.
        drop(child.guard_process.stdin.take());
        assert!(is_output_closed(&child.stdout_chunks.take().expect("standard I/O is connected")));
    }
}
