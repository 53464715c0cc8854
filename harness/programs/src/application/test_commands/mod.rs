//! Turns a directory of Antithesis test commands into a workload. The core runs the commands.
//!
//! | Module | Purpose |
//! |---|---|
//! | This module | Validates the config, and generates the operations of a run |
//! | `discovery` | Finds the commands when the config file is read |

mod discovery;
#[cfg(test)]
mod tests;

use std::time::Duration;

use netsplit_runtime::node::rng::labeled_rng;
use netsplit_runtime::system::Offer;
use netsplit_workloads::op::generate_scripts;
use netsplit_workloads::{Op, PlannedOp, Script, Workload, WorkloadShape};
use rand::RngExt;
use rand::seq::IndexedRandom;

use crate::config_types::application::test_commands::{
    TEST_COMMANDS_WORKLOAD, TestCommand, TestCommandKind as Kind, TestCommands,
};
use crate::config_types::{ProgramCluster, RecoverySettings, ValidationError, new_error};
use crate::placeholder_client::PLACEHOLDER_WORKLOAD;
pub(crate) use discovery::discover;

/// The maximum number of test commands in a config.
const MAX_COMMANDS: usize = 1000;

const MAX_RATE: u32 = 1000;
const MAX_TIMEOUT: Duration = Duration::from_hours(1);

/// The workload. Its operations depend on the config, so [`ProgramCluster::generate_test_commands`] generates them.
pub(crate) static WORKLOAD: Workload = Workload {
    name: TEST_COMMANDS_WORKLOAD,
    about: "run the Antithesis test commands in the config's `[test_commands]` directory",
    needs: &[Offer::Other(TEST_COMMANDS_WORKLOAD)],
    ..PLACEHOLDER_WORKLOAD
};

impl ProgramCluster {
    /// Returns the first mistake in the keys for assertions and test commands.
    pub(crate) fn find_test_command_error(&self) -> Option<ValidationError> {
        let application = &self.application;
        let engine_keys = [
            ("assertions", application.assertions == Some(true)),
            ("test_commands", application.test_commands.is_some()),
            ("wait_for_setup_complete", application.wait_for_setup_complete),
        ];
        if let Some((key, _)) = engine_keys.into_iter().find(|(_, is_set)| *is_set && self.real_time) {
            return Some(new_error(key, format!("`{key}` is not supported in real-time mode; remove one of the two")));
        }
        if application.wait_for_setup_complete && application.assertions == Some(false) {
            let reason = "`wait_for_setup_complete` needs the output of the SDK; remove `assertions = false`";
            return Some(new_error("wait_for_setup_complete", reason));
        }
        if self.start.is_zero() && (application.wait_for_setup_complete || application.test_commands.is_some()) {
            let reason = "`startup_timeout` is 0, which leaves no time for `setup_complete` or a `first_` command";
            return Some(new_error("startup_timeout", reason));
        }
        let has_recovery_bounds = application.recovery.as_ref().is_some_and(|r| *r != RecoverySettings::default());
        if has_recovery_bounds && application.test_commands.is_some() && self.workloads().len() == 1 {
            let reason = "`[recovery]` does not apply to test commands; check the recovery in an `eventually_` command";
            return Some(new_error("recovery", reason));
        }
        let (key, reason) = self.validate_test_commands(application.test_commands.as_ref()?).err()?;
        Some(new_error(&format!("test_commands.{key}"), reason))
    }

    /// Validates the table `[test_commands]`. An error contains a key and a message.
    fn validate_test_commands(&self, tests: &TestCommands) -> Result<(), (&'static str, String)> {
        if !(1..=MAX_RATE).contains(&tests.max_rate) {
            return Err(("max_rate", format!("`max_rate` is {}; it must be from 1 to {MAX_RATE}", tests.max_rate)));
        }
        if tests.timeout.is_zero() || tests.timeout > MAX_TIMEOUT {
            return Err(("timeout", "`timeout` must be more than 0 and at most one hour".into()));
        }
        if tests.found.len() > MAX_COMMANDS {
            return Err(("directory", format!("there are more than {MAX_COMMANDS} test commands")));
        }
        for name in tests.service.iter().chain(tests.found.iter().filter_map(|command| command.service.as_ref())) {
            let service = self.find_service(name).ok_or_else(|| ("service", self.unknown_service_message(name)))?;
            if service.is_job {
                let reason = format!("`{name}` exits during startup, so it cannot run commands; keep it running");
                return Err(("service", reason));
            }
        }
        Ok(())
    }

    /// Generates the operations of a run from the drivers and the `anytime_` commands of one template.
    pub(crate) fn generate_test_commands(&self, seed: u64, shape: &WorkloadShape) -> Vec<Script> {
        let Some(tests) = &self.application.test_commands else { return vec![Script::new(); shape.clients] };
        let (rng, template) = (&mut labeled_rng(seed, TEST_COMMANDS_WORKLOAD), tests.template_for_seed(seed));
        let commands_of = |kinds: &[Kind]| -> Vec<&TestCommand> {
            let is_match =
                |command: &&TestCommand| Some(&*command.template) == template && kinds.contains(&command.kind);
            tests.found.iter().filter(is_match).collect()
        };
        let drivers = commands_of(&[Kind::ParallelDriver, Kind::SerialDriver]);
        let singleton = commands_of(&[Kind::SingletonDriver]).choose(rng).copied();
        let singleton = singleton.filter(|_| drivers.is_empty() || rng.random());
        let repeated_commands = [commands_of(&[Kind::Anytime]), if singleton.is_some() { Vec::new() } else { drivers }];
        let repeated_commands = repeated_commands.concat();
        let to_op = |command: &TestCommand| Op::new::<bool>(&command.name, []);
        let mut scripts = Vec::new();
        if !repeated_commands.is_empty() {
            let shape = WorkloadShape { rate: shape.rate.min(tests.max_rate), ..shape.clone() };
            scripts =
                generate_scripts(rng, &shape, |rng| to_op(repeated_commands.choose(rng).expect("it is not empty")));
        }
        // The singleton driver has a client of its own, so that it does not block the `anytime_` commands.
        if let Some((command, node)) = singleton.zip(shape.nodes.first()) {
            scripts.truncate(shape.clients.max(2) - 1);
            scripts.push(vec![PlannedOp { at_ms: 0, node: node.clone(), op: to_op(command) }]);
        }
        for planned_op in scripts.iter_mut().flatten() {
            let command = tests.found.iter().find(|command| command.name == planned_op.op.f);
            if let Some(node) = command.and_then(|command| self.command_nodes(command, shape).choose(rng).cloned()) {
                planned_op.node = node;
            }
        }
        scripts.resize(scripts.len().max(1), Script::new());
        scripts
    }

    /// Returns the nodes of a command's service.
    fn command_nodes(&self, command: &TestCommand, shape: &WorkloadShape) -> Vec<String> {
        let Some(service) = &command.service else { return Vec::new() };
        // `--nodes` can change the number of nodes that receive client requests.
        let nodes = self.service_nodes(service, &shape.nodes);
        if nodes.is_empty() { self.service_nodes(service, &self.all_nodes()) } else { nodes }
    }
}
