//! Inspects a run for `netsplit replay`: saves its files, and stops it at a given time.
//!
//! Debugging options are not part of the plan, and they never change the run before it stops.

pub(super) mod capture;
pub(super) mod core_dumps;
mod gdb;
mod node_files;
mod traces;

use std::collections::BTreeMap;
use std::time::Duration;

pub use crate::diagnosis::debug_options::{
    DebugError, DebugOptions, DebugOutput, GdbOptions, NODES_DIR, StopAction, TraceOptions,
};
use netsplit_core::notice;
use netsplit_core::plan::case::Case;
use netsplit_core::recording::format_timestamp;
use netsplit_core::simulate::RunState;
use netsplit_core::simulate::shared_history::SharedHistory;
use netsplit_runtime::node::disk::SimulatedDisk;

use super::processes::Programs;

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
