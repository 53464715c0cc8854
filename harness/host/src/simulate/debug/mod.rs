//! Inspects a run for `netsplit replay`: saves its files, and stops it at a given time.
//!
//! Debugging options are not part of the plan, and they never change the run before it stops.

pub(super) mod capture;
pub(super) mod core_dumps;
mod gdb;
mod node_files;
mod traces;

use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;
use std::time::Duration;

use netsplit_core::notice;
use netsplit_core::plan::case::Case;
use netsplit_core::recording::format_timestamp;
use netsplit_core::simulate::RunState;
use netsplit_core::simulate::shared_history::SharedHistory;
use netsplit_runtime::node::disk::SimulatedDisk;

pub use self::gdb::GdbOptions;
use super::processes::Programs;
pub use traces::TraceOptions;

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
    /// Returns the names of all files and directories that a run can create directly in [`DebugOptions::out_dir`].
    pub fn output_names(&self) -> Vec<String> {
        let mut names = Vec::new();
        names.push(NODES_DIR.to_owned());
        names.extend(self.traces.file_names());
        names.push(core_dumps::CORES_DIR.to_owned());
        names
    }
}

/// The subdirectory of the output directory that contains the files of each node.
pub const NODES_DIR: &str = "nodes";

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

/// The inspection of one run. Its methods are the hooks that the simulation calls on the run's thread.
pub(super) struct Inspector<'a> {
    case: &'a Case,
    options: &'a DebugOptions,
    output: DebugOutput,
    disks: BTreeMap<String, SimulatedDisk>,
    history: SharedHistory,
    gdb_state: gdb::GdbState,
}

impl<'a> Inspector<'a> {
    pub(super) fn new(state: &'a RunState, options: &'a DebugOptions) -> Inspector<'a> {
        Inspector {
            case: &state.case,
            options,
            output: DebugOutput::default(),
            disks: state.hosts.disks(),
            history: state.history.clone(),
            gdb_state: gdb::GdbState::default(),
        }
    }

    /// Returns whether the run must stop at the simulated time `now`, which is between two steps.
    pub(super) fn is_stop_due(&self, now: Duration) -> bool {
        if self.options.gdb.is_some() {
            return self.gdb_state == gdb::GdbState::Ended;
        }
        self.options.stop_at.is_some_and(|stop_at| now >= stop_at)
    }

    /// Handles the stop of the run at `now`. All programs are still alive, and all their threads are blocked.
    pub(super) fn stop(&mut self, now: Duration, programs: Option<&Programs>) {
        self.output.stopped_at = Some(now);
        let faults = self.history.active_faults();
        let fault_list = if faults.is_empty() { "none".to_owned() } else { faults.join("; ") };
        notice::emit(&format!("stopped at {}; active faults: {fault_list}", format_timestamp(now)));
        self.save_node_files(programs);
        let Some((action, programs)) = self.options.stop_action.as_ref().zip(programs) else { return };
        let result = match action {
            StopAction::Exec { node, argv } => programs.run_session(self.case, node, argv),
        };
        self.output.action_exit_code = self.keep_error(result);
    }

    /// Finishes the inspection after the run has ended, stopped or failed. The engine still exists.
    pub(super) fn finish(&mut self, programs: Option<&Programs>) {
        self.finish_gdb(programs);
        self.finish_traces(programs);
        if self.output.stopped_at.is_none() {
            self.save_node_files(programs);
        }
    }

    pub(super) fn into_output(self) -> DebugOutput {
        self.output
    }

    /// Copies the files of every node to the output directory, if there is one.
    fn save_node_files(&mut self, programs: Option<&Programs>) {
        let Some(out_dir) = &self.options.out_dir else { return };
        let result = self.disks.iter().try_for_each(|(node, disk)| {
            let path = out_dir.join(NODES_DIR).join(node_files::to_file_name(node));
            let layers = programs.and_then(|programs| Some(programs.file_layers(programs.find_node_index(node)?)));
            let result = match layers {
                Some(layers) => node_files::save_layers(&layers, &path),
                None => node_files::save_simulated_disk(disk, &path),
            };
            result.map_err(|error| DebugError::Write { path, error })
        });
        self.keep_error(result);
    }

    /// Returns the value of `result`, or stores its error unless an earlier error is stored.
    fn keep_error<T>(&mut self, result: Result<T, DebugError>) -> Option<T> {
        result.map_err(|error| self.output.error.get_or_insert(error)).ok()
    }
}
