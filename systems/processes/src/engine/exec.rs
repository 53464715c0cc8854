//! Runs an additional command on a node, as `docker exec` does.
//!
//! The command's processes belong to the node, so they share its files, network, clock and faults. They do not descend
//! from the node's main process, and their output does not go to the node's log.

use std::collections::{BTreeMap, VecDeque};
use std::fs::File;
use std::io::{self, Read};
use std::os::fd::OwnedFd;
use std::os::unix::fs::MetadataExt;
use std::path::PathBuf;
use std::process::Stdio;

use crate::engine::console::Console;
use crate::engine::start::start_error;
use crate::engine::transfer::{STDOUT_WRITE_COST, set_nonblocking, write_buffers};
use crate::engine::{Action, Call, CallResult, Engine, ProcessId};
use crate::exec::{ExecEnd, ExecId, ExecOutcome, InputFile, MAX_EXEC_STDERR_BYTES, MAX_EXEC_STDOUT_BYTES};
use crate::{Error, NodeId, Program};

/// The maximum number of bytes that Linux transfers in one call. See `write(2)`.
const MAX_WRITE_BYTES: u64 = 0x7fff_f000;

/// The commands of one node.
#[derive(Debug, Default)]
pub(crate) struct Execs {
    // An entry outlives `finish_exec` while the command has background processes, which may still write to its pipes.
    by_number: BTreeMap<u64, Exec>,
    last_number: u64,
    /// The command that is connected to this process's standard streams, if any.
    pub(crate) console: Option<Console>,
}

#[derive(Debug)]
struct Exec {
    /// The process that the engine started.
    root: ProcessId,
    /// `None` while the root process is running.
    end: Option<ExecEnd>,
    /// Whether the caller has taken the outcome.
    is_finished: bool,
    stdout: OutputStream,
    stderr: OutputStream,
}

/// The part of a long output that is kept.
#[derive(Clone, Copy, Debug)]
enum Retention {
    Head(usize),
    Tail(usize),
}

/// The standard output or standard error of a command.
#[derive(Debug)]
struct OutputStream {
    /// The read end of the pipe. The engine intercepts `write`, so only calls such as `sendfile` fill the pipe.
    pipe: File,
    inode: u64,
    retention: Retention,
    bytes: VecDeque<u8>,
    is_truncated: bool,
}

impl Engine {
    /// Starts an additional program on a node. Its standard input is empty.
    pub fn exec(&mut self, node: NodeId, program: &Program, input_files: &[InputFile]) -> Result<ExecId, Error> {
        let create_stream = |retention| OutputStream::new(retention).map_err(Error::system("creating a pipe"));
        let (stdout, stdout_writer) = create_stream(Retention::Head(MAX_EXEC_STDOUT_BYTES))?;
        let (stderr, stderr_writer) = create_stream(Retention::Tail(MAX_EXEC_STDERR_BYTES))?;
        let node_state = &mut self.nodes[node.0];
        node_state.execs.last_number += 1;
        let number = node_state.execs.last_number;
        let mut program = program.clone();
        for InputFile { variable, file_name, contents } in input_files {
            let directory = input_directory(number);
            node_state.create_memory_file(&directory, file_name, contents).map_err(start_error(&program))?;
            program = program.env(variable, directory.join(file_name));
        }
        let root = self
            .spawn(node, &program, [Stdio::null(), stdout_writer.into(), stderr_writer.into()])
            .inspect_err(|_| self.nodes[node.0].remove_memory_directory(&input_directory(number)))?;
        self.tasks.process_mut(root).exec_number = Some(number);
        self.nodes[node.0].execs.by_number.insert(number, Exec { root, end: None, is_finished: false, stdout, stderr });
        Ok(ExecId { node, number })
    }

    /// Returns whether a command is still running.
    pub fn is_exec_running(&self, id: &ExecId) -> bool {
        self.nodes[id.node.0].execs.by_number[&id.number].end.is_none()
    }

    /// Returns the outcome of a command. If the command is still running, all its processes are killed first.
    #[expect(clippy::needless_pass_by_value, reason = "a command can be finished only once")]
    pub fn finish_exec(&mut self, id: ExecId) -> Result<ExecOutcome, Error> {
        let ExecId { node, number } = id;
        let end = self.nodes[node.0].execs.get_mut(number).end;
        if end.is_none() {
            self.kill_all(|process| process.node == node && process.exec_number == Some(number))?;
        }
        let node_state = &mut self.nodes[node.0];
        node_state.remove_memory_directory(&input_directory(number));
        let exec = node_state.execs.get_mut(number);
        exec.is_finished = true;
        let (stdout, stderr) = (exec.stdout.take(), exec.stderr.take());
        let outcome = ExecOutcome {
            end: end.unwrap_or(ExecEnd::Canceled),
            stdout,
            stderr,
            is_truncated: exec.stdout.is_truncated,
        };
        let has_processes =
            |number: u64| self.tasks.node_processes(node).any(|process| process.exec_number == Some(number));
        node_state.execs.by_number.retain(|&number, exec| !exec.is_finished || has_processes(number));
        Ok(outcome)
    }

    /// Handles a write to the standard output or standard error of a command. `inode` identifies the pipe.
    pub(crate) fn write_exec_output(&mut self, call: &Call, inode: u64) -> CallResult {
        let node = &mut self.nodes[call.node.0];
        node.clock.charge_reads(STDOUT_WRITE_COST);
        let mut stream = node.execs.streams_mut().find(|stream| stream.inode == inode);
        let mut total_bytes = 0;
        for (address, length) in write_buffers(call)? {
            let length = length.min(MAX_WRITE_BYTES - total_bytes);
            total_bytes += length;
            if let Some(stream) = &mut stream {
                stream.drain_pipe();
                let (offset, count) = stream.range_to_keep(length as usize);
                stream.append(&call.memory().read_bytes(address.wrapping_add(offset as u64), count)?);
            }
        }
        Ok(Action::Return(total_bytes as i64))
    }
}

/// Returns the directory that contains the input files of a command.
fn input_directory(number: u64) -> PathBuf {
    format!("/dev/shm/netsplit-input-{number}").into()
}

impl Execs {
    fn get_mut(&mut self, number: u64) -> &mut Exec {
        self.by_number.get_mut(&number).expect("a command is removed only after its ID has been consumed")
    }

    fn streams_mut(&mut self) -> impl Iterator<Item = &mut OutputStream> {
        self.by_number.values_mut().flat_map(|exec| [&mut exec.stdout, &mut exec.stderr])
    }

    /// Returns whether `inode` is the pipe for the standard output or standard error of a command.
    pub(crate) fn is_output_pipe(&self, inode: u64) -> bool {
        self.by_number.values().any(|exec| exec.stdout.inode == inode || exec.stderr.inode == inode)
    }

    /// Empties the pipes, so that a process that is waiting for space can continue.
    pub(crate) fn drain_pipes(&mut self) {
        self.streams_mut().for_each(OutputStream::drain_pipe);
    }

    /// Records the exit of a process. This ends a command if the process is the command's root.
    pub(crate) fn record_exit(&mut self, process: ProcessId, status: i32) {
        if let Some(console) = &mut self.console {
            console.record_exit(process, status);
        }
        if let Some(exec) = self.by_number.values_mut().find(|exec| exec.root == process) {
            exec.end.get_or_insert(ExecEnd::Exited(status));
        }
    }

    /// Records that the running commands are about to be killed with their node.
    pub(crate) fn record_node_kill(&mut self) {
        for exec in self.by_number.values_mut() {
            exec.end.get_or_insert(ExecEnd::NodeKilled);
        }
    }
}

impl OutputStream {
    /// Creates a stream, and returns it together with the write end of its pipe.
    fn new(retention: Retention) -> io::Result<(OutputStream, OwnedFd)> {
        let (reader, writer) = io::pipe()?;
        let pipe = File::from(OwnedFd::from(reader));
        set_nonblocking(&pipe, true)?;
        let inode = pipe.metadata()?.ino();
        Ok((OutputStream { pipe, inode, retention, bytes: VecDeque::new(), is_truncated: false }, writer.into()))
    }

    /// Returns the offset and the length of the part of a write that [`OutputStream::append`] needs.
    fn range_to_keep(&self, length: usize) -> (usize, usize) {
        match self.retention {
            // The additional byte shows that the output was truncated.
            Retention::Head(max_bytes) => (0, length.min(max_bytes - self.bytes.len() + 1)),
            Retention::Tail(max_bytes) => (length.saturating_sub(max_bytes), length.min(max_bytes)),
        }
    }

    fn append(&mut self, bytes: &[u8]) {
        self.bytes.extend(bytes);
        let (Retention::Head(max_bytes) | Retention::Tail(max_bytes)) = self.retention;
        let excess_bytes = self.bytes.len().saturating_sub(max_bytes);
        self.is_truncated |= excess_bytes > 0;
        match self.retention {
            Retention::Head(_) => self.bytes.truncate(max_bytes),
            Retention::Tail(_) => drop(self.bytes.drain(..excess_bytes)),
        }
    }

    fn drain_pipe(&mut self) {
        let mut bytes = Vec::new();
        // An error means that the pipe is empty.
        let _ = self.pipe.read_to_end(&mut bytes);
        self.append(&bytes);
    }

    fn take(&mut self) -> Vec<u8> {
        self.drain_pipe();
        std::mem::take(&mut self.bytes).into()
    }
}
