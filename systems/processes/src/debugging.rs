//! The types for reporting crashes and for selecting a process to debug.

use std::ffi::OsString;
use std::io;
use std::path::PathBuf;
use std::time::Duration;

use crate::program::NodeId;

/// A process that was killed by a signal such as `SIGSEGV` or `SIGABRT`. A signal that the program handles is not a
/// crash.
#[derive(Debug)]
#[non_exhaustive]
pub struct Crash {
    /// The node of the process.
    pub node: NodeId,
    /// The virtual time of the crash.
    pub time: Duration,
    /// The process ID that programs see.
    pub pid: i32,
    /// The file name of the executable.
    pub program: String,
    /// The number of the signal.
    pub signal: i32,
    /// The address that caused the fault, if the kernel reported an address.
    pub fault_address: Option<u64>,
    /// The outcome of writing the core dump, or `None` if no core dump was due.
    pub core: Option<io::Result<CoreFile>>,
}

/// A core dump in ELF format.
#[derive(Debug)]
#[non_exhaustive]
pub struct CoreFile {
    /// The path of the file.
    pub path: PathBuf,
    /// The arguments with which gdb opens the file together with its executable and libraries.
    pub gdb_arguments: Vec<OsString>,
    /// Whether memory was omitted because of the size limit.
    pub is_truncated: bool,
}

/// The amount of data in a core dump.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CoreContents {
    /// Only the data that is needed for a backtrace of the crashing thread.
    Backtrace,
    /// All threads and up to 512 MiB of memory.
    Full,
}

/// A running process of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ProcessInfo {
    /// The process ID that programs see. It is the same in every replay.
    pub pid: i32,
    /// The process ID of the parent, if the parent runs on the node.
    pub parent_pid: Option<i32>,
    /// The number of threads.
    pub thread_count: usize,
    /// The arguments of the process, separated by spaces.
    pub command_line: String,
}
