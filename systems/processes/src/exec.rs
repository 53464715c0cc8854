//! The types for running an additional command on a node, and for capturing the writes to a file.

use std::path::PathBuf;
use std::time::Duration;

use crate::program::NodeId;

/// The directory in which programs find the file of [`Engine::capture_file`](crate::Engine::capture_file).
pub const CAPTURE_DIRECTORY: &str = "/dev/shm/netsplit-output";

/// The number of bytes that are kept from the start of a command's standard output.
pub const MAX_EXEC_STDOUT_BYTES: usize = 1 << 20;

/// The number of bytes that are kept from the end of a command's standard error.
pub const MAX_EXEC_STDERR_BYTES: usize = 64 << 10;

/// Identifies a command that [`Engine::exec`](crate::Engine::exec) has started.
#[derive(Debug, PartialEq, Eq)]
pub struct ExecId {
    pub(crate) node: NodeId,
    pub(crate) number: u64,
}

/// A file that exists while a command runs. The file is in memory, so disk faults do not affect it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InputFile {
    /// The environment variable that receives the file's absolute path.
    pub variable: String,
    /// The name of the file, without a directory.
    pub file_name: String,
    /// The contents of the file.
    pub contents: Vec<u8>,
}

/// The reason that a command ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExecEnd {
    /// The command exited with this code, or was terminated by the signal with the negated number.
    Exited(i32),
    /// The command was killed together with its node.
    NodeKilled,
    /// The command was still running when [`Engine::finish_exec`](crate::Engine::finish_exec) was called.
    Canceled,
}

/// The result and the output of a command.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ExecOutcome {
    /// The reason that the command ended.
    pub end: ExecEnd,
    /// The first [`MAX_EXEC_STDOUT_BYTES`] of the standard output.
    pub stdout: Vec<u8>,
    /// The last [`MAX_EXEC_STDERR_BYTES`] of the standard error.
    pub stderr: Vec<u8>,
    /// Whether the standard output was longer than `stdout`.
    pub is_truncated: bool,
}

/// The state of a command that [`Engine::open_console`](crate::Engine::open_console) has started.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConsoleState {
    /// Input or output was copied, so the command can continue at the current virtual time.
    Active,
    /// Only input can make the command continue.
    NeedsInput,
    /// The command waits for input, and also for a timer, the disk or the network.
    NeedsInputOrTime,
    /// The command waits for a timer, the disk or the network.
    NeedsTime,
    /// The command has ended with this exit code or negated signal number, and the console is closed.
    Exited(i32),
}

/// A host directory that stores part of the files that a node has written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FileLayer {
    /// The mount point without its leading slash, or `project` for the project directory.
    pub name: PathBuf,
    /// The directory on the host. It may not exist, and it may be inside the directory of another layer.
    pub host_dir: PathBuf,
}

/// One write to the file of [`Engine::capture_file`](crate::Engine::capture_file).
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct CapturedWrite {
    /// The node of the writing process.
    pub node: NodeId,
    /// A number that identifies the writing process within the run.
    pub process: u64,
    /// The virtual time of the write.
    pub time: Duration,
    /// The written bytes.
    pub bytes: Vec<u8>,
}
