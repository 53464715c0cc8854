//! Selects the test commands of a run, and runs a single command.

use std::path::PathBuf;
use std::time::Duration;

use netsplit_core::plan::Plan;
use netsplit_core::recording::log_capture::with_host;
use netsplit_core::untrusted::sanitize;
use netsplit_runtime::node::rng::labeled_rng;
use rand::seq::IndexedRandom;

use crate::config_types::application::test_commands::{TestCommand, TestCommandKind};
use crate::config_types::{ProgramConfig, ProgramPlan};
use crate::exec::{self, COMMAND_HOST, ExecError, ExecOutput, ExecRequest, ExecResult};

/// The number of lines at the end of a command's output that are copied to the run's log.
const MAX_LOGGED_LINES: usize = 40;

/// The maximum length of a line of output, in characters.
const MAX_LINE_CHARS: usize = 400;

/// The test template of a run.
pub(crate) struct Template {
    /// Each command, with the nodes of its service.
    commands: Vec<(TestCommand, Vec<String>)>,
    /// The project directory as the nodes see it.
    project_dir: PathBuf,
    seed: u64,
    /// The time that a command may run once the faults have ended.
    pub(super) timeout: Duration,
}

impl Template {
    /// Returns the template that `plan` runs, or `None` if the plan has another workload.
    pub(crate) fn select(plan: &Plan) -> Option<Template> {
        let (cluster, tests) = plan.program_config().zip(plan.test_commands())?;
        // The operations take precedence over the seed, because a regression test varies the seed of its plan.
        let first_op = plan.scripts.iter().flatten().next();
        let first_command = first_op.and_then(|planned| tests.found.iter().find(|found| found.name == planned.op.f));
        let name = first_command.map(|command| &*command.template).or_else(|| tests.template_for_seed(plan.seed))?;
        let with_nodes = |command: &TestCommand| {
            let nodes = command.service.iter().flat_map(|service| cluster.service_nodes(service, &plan.nodes));
            (command.clone(), nodes.collect())
        };
        Some(Template {
            commands: tests.found.iter().filter(|command| command.template == name).map(with_nodes).collect(),
            project_dir: cluster.mounts().path_in_node(cluster.config_dir()),
            seed: plan.seed,
            timeout: tests.timeout,
        })
    }

    /// Returns the command called `name`.
    pub(super) fn find(&self, name: &str) -> Option<&TestCommand> {
        self.commands.iter().map(|(command, _)| command).find(|command| command.name == name)
    }

    /// Chooses a random command of one of these kinds. The choice depends only on the seed.
    pub(super) fn choose(&self, kinds: &[TestCommandKind]) -> Option<&TestCommand> {
        let commands = self.commands.iter().map(|(command, _)| command);
        let candidates: Vec<&TestCommand> = commands.filter(|command| kinds.contains(&command.kind)).collect();
        let label = format!("test command {}", candidates.first()?.name);
        candidates.choose(&mut labeled_rng(self.seed, &label)).copied()
    }

    /// Returns the `first_` command of the run.
    pub(crate) fn first_command(&self) -> Option<&TestCommand> {
        self.choose(&[TestCommandKind::First])
    }

    /// Returns a node of the command's service, or `None` if the command has no service.
    pub(crate) fn choose_node(&self, command: &TestCommand) -> Option<String> {
        let (_, nodes) = self.commands.iter().find(|(candidate, _)| candidate.name == command.name)?;
        // If shrinking has removed the service's nodes, running the command fails.
        nodes.choose(&mut labeled_rng(self.seed, &command.name)).or(command.service.as_ref()).cloned()
    }

    /// Runs a command, and copies the end of its output to the run's log.
    pub(crate) async fn run(&self, command: &TestCommand, node: Option<&str>, timeout: Duration) -> ExecResult {
        let result = exec::run(ExecRequest::new(command.argv(&self.project_dir), timeout).on_node(node)).await;
        let (lines, ending) = match &result {
            Ok(output) => (last_lines(output, MAX_LOGGED_LINES), format!("exit status {}", output.status)),
            Err(error @ (ExecError::TimedOut { output, .. } | ExecError::NodeStopped { output, .. })) => {
                (last_lines(output, MAX_LOGGED_LINES), error.to_string())
            }
            Err(error) => (Vec::new(), error.to_string()),
        };
        let name = sanitize(&command.name, MAX_LINE_CHARS);
        with_host(node.unwrap_or(COMMAND_HOST), || {
            for line in lines.iter().chain([&sanitize(&ending, MAX_LINE_CHARS)]) {
                tracing::info!("{name}: {line}");
            }
        });
        result
    }
}

/// Returns the last `count` lines of a command's standard output followed by its standard error, escaped for display.
pub(super) fn last_lines(output: &ExecOutput, count: usize) -> Vec<String> {
    let lines = output.stdout.lines().chain(output.stderr.lines()).filter(|line| !line.trim().is_empty());
    let mut lines: Vec<String> = lines.rev().take(count).map(|line| sanitize(line, MAX_LINE_CHARS)).collect();
    lines.reverse();
    lines
}
