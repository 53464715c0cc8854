//! Stops programs gracefully, and kills their child processes.
//!
//! An exit that one of these faults causes is not recorded as an exit of the program's own. The program is restarted
//! regardless of its restart policy, as it is after any other fault.

use std::collections::BTreeMap;
use std::time::Duration;

use netsplit_core::plan::shutdown::DEFAULT_GRACE_MS;
use netsplit_core::recording::log_capture::with_host;
use netsplit_processes::Program;

use crate::diagnosis::records::node_errors::SUCCESSFUL_EXIT_LABEL;
use crate::simulate::processes::engine::{Programs, ProgramsState};
use crate::simulate::processes::log::format_status;

const SIGTERM: i32 = 15;

const ENV_PROGRAM: &str = "/usr/bin/env";

/// An exit within this time after a child process was killed counts as a result of that kill.
const CHILD_EXIT_WINDOW: Duration = Duration::from_secs(10);

/// The state of the `stop` and `kill-child` faults. The maps are keyed by node index.
#[derive(Default)]
pub(super) struct ProcessFaults {
    /// The programs that have been signaled and are not down yet.
    stops: Vec<Stop>,
    /// The last kill of a child process on each node.
    child_kills: BTreeMap<usize, ChildKill>,
    /// The first program of each node that has run another version.
    original_programs: BTreeMap<usize, Program>,
}

/// The changes with which a stopped program restarts.
#[derive(Clone)]
pub(super) struct Restart {
    pub(super) version: Option<String>,
    pub(super) has_new_address: bool,
}

struct Stop {
    step_id: u32,
    node_index: usize,
    /// The time at which the program is killed.
    deadline: Duration,
    restart: Restart,
}

struct ChildKill {
    step_id: u32,
    /// The node's start count at the time of the kill. The kill does not affect a later process.
    start_count: u64,
    at: Duration,
}

impl Programs {
    /// Returns whether a program that a step has signaled is still running.
    pub(crate) fn is_shutting_down(&self, step_id: u32) -> bool {
        self.0.borrow().faults.processes.stops.iter().any(|stop| stop.step_id == step_id)
    }
}

impl ProgramsState {
    /// Sends a node's program its stop signal.
    pub(super) fn begin_stop(&mut self, step_id: u32, node_index: usize, grace_ms: Option<u64>, restart: &Restart) {
        let node = &self.nodes[node_index];
        let service = self.faults.cluster.as_ref().and_then(|cluster| cluster.service_definition(&node.name));
        let signal = service.and_then(|service| service.stop_signal).unwrap_or(SIGTERM);
        let grace_ms = grace_ms.or(service.and_then(|service| service.stop_grace_ms)).unwrap_or(DEFAULT_GRACE_MS);
        if let Err(error) = self.engine.signal_main(node.id, signal) {
            self.fail(error);
        }
        let deadline = self.engine.now().saturating_add(Duration::from_millis(grace_ms));
        self.faults.processes.stops.push(Stop { step_id, node_index, deadline, restart: restart.clone() });
    }

    /// Completes the stops whose program has exited or has exceeded its grace period.
    pub(super) fn poll_stops(&mut self) {
        let is_complete = |stop: &mut Stop| {
            self.engine.now() >= stop.deadline || !self.engine.is_running(self.nodes[stop.node_index].id)
        };
        for stop in self.faults.processes.stops.extract_if(.., is_complete).collect::<Vec<_>>() {
            self.complete_stop(&stop);
        }
    }

    /// Kills the programs of a step that are still shutting down, because the main phase has ended.
    pub(super) fn end_stop(&mut self, step_id: u32) {
        for stop in self.faults.processes.stops.extract_if(.., |stop| stop.step_id == step_id).collect::<Vec<_>>() {
            self.complete_stop(&stop);
        }
    }

    fn complete_stop(&mut self, &Stop { step_id, node_index, ref restart, .. }: &Stop) {
        let node = &self.nodes[node_index];
        if self.engine.is_running(node.id) {
            with_host(&node.name, || tracing::warn!("nemesis: the program ignored its stop signal and is killed"));
            self.faults.count_effect(step_id, "programs killed after the grace period");
        }
        self.faults.take_down(step_id, &node.name);
        if let Some(version) = &restart.version {
            self.switch_version(node_index, version);
            self.faults.count_effect(step_id, "versions switched");
        }
        if restart.has_new_address {
            self.assign_new_address(node_index);
            self.faults.count_effect(step_id, "addresses changed");
        }
    }

    /// Replaces the program that a node starts from now on.
    fn switch_version(&mut self, node_index: usize, name: &str) {
        let programs = &mut self.faults.processes.original_programs;
        let original = programs.entry(node_index).or_insert_with(|| self.nodes[node_index].program.clone()).clone();
        // The config cannot define a version called `original`.
        let version = self.faults.cluster.as_ref().and_then(|cluster| cluster.application.versions.get(name));
        let command = version.and_then(|version| version.command.as_ref());
        // `env` finds the program on the node's own `PATH`, and then replaces itself with that program.
        let program = command.map_or_else(
            || original.clone(),
            |command| original.with_command(ENV_PROGRAM, self.faults.expand_command(command)),
        );
        let variables = version.into_iter().flat_map(|version| &version.environment);
        self.nodes[node_index].program =
            variables.fold(program, |program, (name, value)| program.env(name, self.faults.expand(value)));
    }

    /// Kills one child process of a node.
    pub(super) fn kill_child(&mut self, step_id: u32, node_index: usize, child_index: u32) {
        let node = &self.nodes[node_index];
        match self.engine.kill_child(node.id, child_index as usize) {
            Ok(Some(name)) => {
                with_host(&node.name, || tracing::warn!("nemesis: killed a child process ({})", name.escape_debug()));
                let kill = ChildKill { step_id, start_count: node.start_count, at: self.engine.now() };
                self.faults.processes.child_kills.insert(node_index, kill);
                self.faults.count_effect(step_id, "child processes killed");
            }
            Ok(None) => {}
            Err(error) => self.fail(error),
        }
    }

    /// Inspects the exit of a node's program. Returns `true` if a fault caused the exit.
    pub(super) fn intercept_exit(&mut self, node_index: usize, status: i32) -> bool {
        let (node, faults) = (&mut self.nodes[node_index], &mut self.faults);
        let stop_step_id =
            faults.processes.stops.iter().find(|stop| stop.node_index == node_index).map(|stop| stop.step_id);
        let child_kill = faults.processes.child_kills.remove(&node_index).filter(|kill| {
            kill.start_count == node.start_count
                && !node.is_preparing
                && self.engine.now() <= kill.at + CHILD_EXIT_WINDOW
        });
        match (stop_step_id, child_kill) {
            (Some(step_id), _) => faults.count_effect(step_id, "programs stopped"),
            (None, Some(ChildKill { step_id, .. })) => {
                faults.count_effect(step_id, if status == 0 { SUCCESSFUL_EXIT_LABEL } else { "programs that failed" });
                faults.take_down(step_id, &node.name);
            }
            (None, None) => return false,
        }
        node.log.copy_new_lines(&node.name);
        with_host(&node.name, || tracing::info!("nemesis: the program ended with {}", format_status(status)));
        true
    }
}
