//! The options and the results of a replay that is inspected. `netsplit-programs` performs the inspection.

use std::collections::BTreeSet;
use std::io;
use std::path::PathBuf;
use std::time::Duration;

use netsplit_core::recording::Recording;

use crate::diagnosis::records::crashes::ProgramCrash;

/// The subdirectory of the output directory that contains the files of each node.
pub const NODES_DIR: &str = "nodes";

/// The subdirectory of the output directory that contains the core dumps.
pub const CORES_DIR: &str = "cores";

/// The name of the packet capture in the output directory.
pub const CAPTURE_FILE: &str = "capture.pcapng";

const STRACE_FILE_PREFIX: &str = "strace-";

/// The options for inspecting a run. The default inspects nothing.
#[derive(Clone, Debug, Default)]
pub struct DebugOptions {
    /// An existing directory that receives the entries in [`DebugOptions::output_names`].
    pub out_dir: Option<PathBuf>,
    /// The simulated time at which the run stops. Faults that are due at this time are not applied.
    pub stop_at: Option<Duration>,
    /// The action to perform when the run stops.
    pub stop_action: Option<StopAction>,
    /// The packet capture and the system call logs to write.
    pub traces: TraceOptions,
    /// The process to debug. The run then continues past [`DebugOptions::stop_at`] until gdb disconnects.
    pub gdb: Option<GdbOptions>,
}

impl DebugOptions {
    /// Returns whether a replay with other options could write a trace with this name.
    pub fn is_trace_name(name: &str) -> bool {
        name == CAPTURE_FILE || name.starts_with(STRACE_FILE_PREFIX)
    }

    /// Returns the names of all files and directories that a run can create directly in [`DebugOptions::out_dir`].
    pub fn output_names(&self) -> Vec<String> {
        let mut names = vec![NODES_DIR.to_owned()];
        names.extend(self.traces.captures_packets.then(|| CAPTURE_FILE.to_owned()));
        names.extend(self.traces.strace_nodes.iter().map(|node| strace_file_name(node)));
        names.push(CORES_DIR.to_owned());
        names
    }
}

/// An action on a run that has stopped. The run ends after the action.
#[derive(Clone, Debug)]
pub enum StopAction {
    /// Runs a command on a node, connected to this process's standard streams.
    Exec {
        /// The name of the node.
        node: String,
        /// The program and its arguments. An empty list starts a shell.
        argv: Vec<String>,
    },
}

/// The traces that a replay writes to its output directory. The default writes none.
#[derive(Clone, Debug, Default)]
pub struct TraceOptions {
    /// Whether to capture all packets.
    pub captures_packets: bool,
    /// The nodes whose system calls are logged.
    pub strace_nodes: BTreeSet<String>,
}

/// Returns the name of a node's system call log.
pub fn strace_file_name(node: &str) -> String {
    format!("{STRACE_FILE_PREFIX}{node}.txt")
}

/// The process to debug with gdb.
#[derive(Clone, Debug)]
pub struct GdbOptions {
    /// The name of the node.
    pub node: String,
    /// The process ID that programs see. It is optional if the node has only one process.
    pub pid: Option<i32>,
    /// The additional arguments for gdb.
    pub arguments: Vec<String>,
    /// The index in [`Recording::crashes`] of the crash at which gdb starts, instead of at the time of the stop.
    pub crash_index: Option<usize>,
}

impl GdbOptions {
    /// Makes gdb start at the faulting instruction if the node crashes at the time of the violation in `recording`.
    pub fn stop_at_crash(&mut self, recording: &Recording, violation_time: Duration) {
        let is_violation = |crash: &ProgramCrash| self.selects(crash) && crash.coincides_with(violation_time);
        self.crash_index = recording.crashes().iter().position(is_violation);
    }

    /// Returns whether `crash` belongs to the selected node and process.
    pub fn selects(&self, crash: &ProgramCrash) -> bool {
        crash.node == self.node && self.pid.is_none_or(|pid| pid == crash.pid)
    }
}

/// The results of inspecting a run.
#[derive(Debug, Default)]
pub struct DebugOutput {
    /// The simulated time at which the run stopped, or `None` if the run reached its end.
    pub stopped_at: Option<Duration>,
    /// The exit code of the [`StopAction`], if it was performed.
    pub action_exit_code: Option<u8>,
    /// The first error that prevented part of the inspection.
    pub error: Option<DebugError>,
}

/// The reason that a run could not be inspected.
#[derive(Debug, thiserror::Error)]
pub enum DebugError {
    /// An output file could not be written.
    #[error("cannot write {}: {error}", path.display())]
    Write {
        /// The path of the file or directory.
        path: PathBuf,
        /// The operating system's error.
        error: io::Error,
    },
    /// The request cannot be fulfilled in this run. The message suggests a fix.
    #[error("{0}")]
    Usage(String),
    /// The engine or an external tool failed.
    #[error("{0}")]
    Failed(String),
}
