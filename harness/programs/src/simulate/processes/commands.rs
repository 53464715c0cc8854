//! Starts the commands that were requested with [`exec::spawn`], enforces their timeouts and delivers their results.

use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::time::Duration;

use netsplit_core::plan::case::Case;
use netsplit_processes::{Cluster, Engine, Error, ExecEnd, ExecId, ExecOutcome, Program};
use tokio::sync::oneshot;

use super::ProgramError;
use super::engine::{ProgramNode, ProgramsState};
use super::machine::MachineState;
use crate::config_types::node_program::NodeProgram;
use crate::config_types::{Mounts, ProgramConfig};
use crate::exec::{self, COMMAND_HOST, ExecError, ExecOutput, ExecRequest, ExecResult};

/// The address of [`COMMAND_HOST`].
const COMMAND_HOST_ADDRESS: Ipv4Addr = Ipv4Addr::new(10, 0, 255, 3);

/// The exit status of a command that netsplit has killed with `SIGKILL`.
const KILLED_STATUS: i32 = -9;

/// The commands of a run.
pub(super) struct Commands {
    running: Vec<RunningCommand>,
    mounts: Mounts,
    /// The project directory as the nodes see it.
    project_dir: Option<PathBuf>,
    /// The `PATH` on [`COMMAND_HOST`].
    search_path: Option<String>,
    /// The index of [`COMMAND_HOST`] among the nodes. The machine is added on first use, because programs can see it in
    /// `/etc/hosts`.
    host_index: Option<usize>,
}

struct RunningCommand {
    id: ExecId,
    node_index: usize,
    started_at: Duration,
    timeout: Duration,
    result_tx: oneshot::Sender<ExecResult>,
}

impl Commands {
    /// Creates the state for a run of `case`, which must run on the current thread.
    pub(super) fn new(case: &Case, engine: &Cluster, mounts: &Mounts, search_path: Option<String>) -> Commands {
        if matches!(engine, Cluster::Virtual(_)) {
            exec::open_queue();
        }
        let project_dir = case.program_config().map(|cluster| mounts.path_in_node(cluster.config_dir()));
        Commands { running: Vec::new(), mounts: mounts.clone(), project_dir, search_path, host_index: None }
    }
}

impl ProgramsState {
    /// Starts the commands that were requested during the last step.
    pub(super) fn start_commands(&mut self) {
        for (request, result_tx) in exec::take_queued() {
            if result_tx.is_closed() {
                continue;
            }
            match self.start_command(&request) {
                Ok((id, node_index)) => {
                    let (started_at, timeout) = (self.engine.now(), request.timeout);
                    self.commands.running.push(RunningCommand { id, node_index, started_at, timeout, result_tx });
                }
                Err(error) => drop(result_tx.send(Err(error))),
            }
        }
    }

    /// Delivers the results of the commands that have ended. Kills the commands that have timed out, that were
    /// abandoned, or whose node has stopped.
    pub(super) fn finish_commands(&mut self) -> Result<(), Error> {
        let Cluster::Virtual(engine) = &mut self.engine else { return Ok(()) };
        for command in std::mem::take(&mut self.commands.running) {
            let node = &self.nodes[command.node_index];
            let is_node_up = self.commands.host_index == Some(command.node_index) || engine.is_running(node.id);
            let has_time_left = engine.now().saturating_sub(command.started_at) < command.timeout;
            if engine.is_exec_running(&command.id) && is_node_up && has_time_left && !command.result_tx.is_closed() {
                self.commands.running.push(command);
                continue;
            }
            let outcome = engine.finish_exec(command.id)?;
            let output = |status| to_output(&outcome, status);
            let result = match outcome.end {
                ExecEnd::Exited(status) => Ok(output(status)),
                ExecEnd::Canceled if is_node_up => {
                    Err(ExecError::TimedOut { timeout: command.timeout, output: output(KILLED_STATUS) })
                }
                ExecEnd::Canceled | ExecEnd::NodeKilled => {
                    Err(ExecError::NodeStopped { node: node.name.clone(), output: output(KILLED_STATUS) })
                }
            };
            // Sending fails if the command was abandoned.
            drop(command.result_tx.send(result));
        }
        Ok(())
    }

    /// Starts a command. Returns its ID and the index of its node.
    fn start_command(&mut self, request: &ExecRequest) -> Result<(ExecId, usize), ExecError> {
        let not_started = |reason: String| ExecError::NotStarted {
            program: request.argv.first().cloned().unwrap_or_default(),
            reason,
        };
        let (path, arguments) = request.argv.split_first().ok_or_else(|| not_started("the command is empty".into()))?;
        let (node_index, program) = if let Some(name) = &request.node {
            let node_index = self.find_running_node(name)?;
            (node_index, self.nodes[node_index].program.with_command(path, arguments))
        } else {
            let node_index = self.command_host_index().map_err(|error| not_started(error.to_string()))?;
            (node_index, self.command_host_program(node_index, path, arguments))
        };
        let program = request.environment.iter().fold(program, |program, (name, value)| program.env(name, value));
        let node = self.nodes[node_index].id;
        match self.virtual_engine()?.exec(node, &program, &request.input_files) {
            Ok(id) => Ok((id, node_index)),
            Err(Error::NotStarted { error, .. }) => Err(not_started(error.to_string())),
            Err(error) => {
                let reason = error.to_string();
                self.fail(error);
                Err(not_started(reason))
            }
        }
    }

    fn virtual_engine(&mut self) -> Result<&mut Engine, ExecError> {
        match &mut self.engine {
            Cluster::Virtual(engine) => Ok(engine),
            Cluster::Real(_) => Err(ExecError::Unsupported),
        }
    }

    /// Returns the index of the node called `name`, if its main program is running.
    fn find_running_node(&mut self, name: &str) -> Result<usize, ExecError> {
        let node_index = self.nodes.iter().position(|node| node.name == name);
        let node_index = node_index.ok_or_else(|| ExecError::UnknownNode { node: name.to_owned() })?;
        let ProgramNode { id, is_preparing, .. } = self.nodes[node_index];
        if is_preparing || !self.virtual_engine()?.is_running(id) {
            return Err(ExecError::NodeDown { node: name.to_owned() });
        }
        Ok(node_index)
    }

    /// Returns the index of [`COMMAND_HOST`], and adds the machine if necessary.
    fn command_host_index(&mut self) -> Result<usize, ProgramError> {
        if let Some(index) = self.commands.host_index {
            return Ok(index);
        }
        // The nemesis does not know this host name, so no fault affects the machine or its links.
        let identity = (COMMAND_HOST, COMMAND_HOST, COMMAND_HOST_ADDRESS);
        let machine = MachineState::default();
        // The main program never starts. It only provides the environment and the mounts.
        let environment = self.commands.search_path.iter().map(|path| ("PATH".to_owned(), path.clone())).collect();
        let program = NodeProgram { command: vec!["/bin/sh".to_owned()], environment, ..NodeProgram::default() };
        let node = ProgramNode::new(&mut self.engine, identity, program, &self.commands.mounts, machine)?;
        self.transport.add_host(node.address, node.id);
        self.transport.allow_loopback_access(node.address);
        self.links.add_host(node.address, COMMAND_HOST);
        self.nodes.push(node);
        self.provide_python(self.nodes.len() - 1);
        Ok(*self.commands.host_index.insert(self.nodes.len() - 1))
    }

    /// Returns the program for a command on [`COMMAND_HOST`].
    fn command_host_program(&self, node_index: usize, path: &str, arguments: &[String]) -> Program {
        let program = self.nodes[node_index].program.with_command(path, arguments);
        self.commands.project_dir.iter().fold(program, Program::current_dir)
    }
}

fn to_output(outcome: &ExecOutcome, status: i32) -> ExecOutput {
    ExecOutput {
        status,
        stdout: String::from_utf8_lossy(&outcome.stdout).into_owned(),
        stderr: String::from_utf8_lossy(&outcome.stderr).into_owned(),
        is_truncated: outcome.is_truncated,
    }
}
