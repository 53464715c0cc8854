//! Runs the commands that the config defines as faults.

use std::collections::BTreeMap;
use std::time::Duration;

use netsplit_core::recording::log_capture::with_host;
use netsplit_core::untrusted::sanitize;

use super::ProgramFaults;
use crate::exec::{self, ExecRequest, Execution};

/// The time after which a fault command is killed.
const COMMAND_TIMEOUT: Duration = Duration::from_mins(1);

/// The maximum length of a failed command's description in the log, in characters.
const MAX_REASON_CHARS: usize = 300;

/// The state of the `exec` faults.
#[derive(Default)]
pub(super) struct CommandFaults {
    running: Vec<RunningCommand>,
    /// The `heal` command and the target nodes of each active step, keyed by step ID.
    heal_commands: BTreeMap<u32, (Vec<String>, Vec<String>)>,
    /// The `heal` commands of ended steps. Each starts when its node is up and the step's `run` command has finished.
    due_heal_commands: Vec<(u32, String, Vec<String>)>,
}

struct RunningCommand {
    step_id: u32,
    node: String,
    /// The command if it is a `heal` command, which is repeated if its node is down.
    heal_command: Option<Vec<String>>,
    execution: Execution,
}

impl CommandFaults {
    fn start(&mut self, step_id: u32, node: String, command: &[String], is_heal: bool) {
        let execution = exec::spawn(ExecRequest::new(command.to_vec(), COMMAND_TIMEOUT).on_node(Some(&node)));
        self.running.push(RunningCommand { step_id, node, heal_command: is_heal.then(|| command.to_vec()), execution });
    }
}

impl ProgramFaults {
    /// Starts the fault command called `name` on each of `nodes`.
    pub(super) fn begin_command(&mut self, step_id: u32, nodes: &[String], name: &str) {
        let definition = self.cluster.as_ref().and_then(|cluster| cluster.application.fault_commands.get(name));
        let definition = definition.expect("a validated plan names only the commands of its config");
        let command = self.expand_command(&definition.run);
        let heal_command = definition.heal.as_ref().map(|command| self.expand_command(command));
        for node in nodes {
            self.commands.start(step_id, node.clone(), &command, false);
        }
        self.commands.heal_commands.extend(heal_command.map(|heal| (step_id, (heal, nodes.to_vec()))));
    }

    /// Schedules the `heal` command of a step, if there is one.
    pub(super) fn end_command(&mut self, step_id: u32) {
        if let Some((command, nodes)) = self.commands.heal_commands.remove(&step_id) {
            self.commands.due_heal_commands.extend(nodes.into_iter().map(|node| (step_id, node, command.clone())));
        }
    }

    /// Records the results of the commands that have finished, and starts the `heal` commands that are due.
    pub(super) fn poll_commands(&mut self) {
        for mut command in std::mem::take(&mut self.commands.running) {
            let (step_id, result) = (command.step_id, command.execution.try_take());
            let reason = match (result, command.heal_command.clone()) {
                (None, _) => {
                    self.commands.running.push(command);
                    continue;
                }
                (Some(Err(exec::ExecError::NodeDown { .. })), Some(heal_command)) => {
                    self.commands.due_heal_commands.push((step_id, command.node, heal_command));
                    continue;
                }
                (Some(Ok(output)), heal_command) if output.is_success() => {
                    if heal_command.is_none() {
                        self.count_effect(step_id, "commands completed");
                    }
                    continue;
                }
                (Some(Ok(output)), _) => output.summary(),
                (Some(Err(error)), _) => {
                    if error.may_have_run() {
                        self.count_effect(step_id, "commands interrupted");
                    }
                    error.to_string()
                }
            };
            let reason = sanitize(&reason, MAX_REASON_CHARS);
            with_host(&command.node, || tracing::warn!("nemesis: the command of fault {step_id} failed: {reason}"));
        }
        for (step_id, node, command) in std::mem::take(&mut self.commands.due_heal_commands) {
            if self.commands.running.iter().any(|running| running.step_id == step_id && running.node == node) {
                self.commands.due_heal_commands.push((step_id, node, command));
            } else {
                self.commands.start(step_id, node, &command, true);
            }
        }
    }
}
