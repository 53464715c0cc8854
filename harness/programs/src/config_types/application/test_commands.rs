//! The `[test_commands]` table, which names a directory of Antithesis test commands.

use std::path::Path;
use std::time::Duration;

use serde::{Deserialize, Serialize};

/// The name of the workload that runs the test commands.
pub const TEST_COMMANDS_WORKLOAD: &str = "test-commands";

/// The settings for the test commands, and the commands that were found when the config was read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub struct TestCommands {
    /// The directory of one test template, or of several templates. A relative path starts at the config file's
    /// directory, and an absolute path is a path inside the services.
    pub directory: String,
    /// The service on whose node the commands run.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub service: Option<String>,
    /// The maximum number of commands that start per second.
    pub max_rate: u32,
    /// The time that a command may run once the faults have ended.
    #[serde(with = "crate::config_types::duration")]
    pub timeout: Duration,
    /// The commands. netsplit fills this in; it is not written in the config file.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub found: Vec<TestCommand>,
}

impl Default for TestCommands {
    fn default() -> TestCommands {
        TestCommands {
            directory: "/opt/antithesis/test/v1".to_owned(),
            service: None,
            max_rate: 2,
            timeout: Duration::from_mins(2),
            found: Vec::new(),
        }
    }
}

impl TestCommands {
    /// Returns the names of the templates, sorted.
    pub fn templates(&self) -> Vec<&str> {
        let mut names: Vec<&str> = self.found.iter().map(|command| command.template.as_str()).collect();
        names.sort_unstable();
        names.dedup();
        names
    }

    /// Returns the template that the run with this seed uses. Consecutive seeds use the templates in turn.
    pub fn template_for_seed(&self, seed: u64) -> Option<&str> {
        let templates = self.templates();
        let index = seed.checked_rem(templates.len() as u64)?;
        templates.get(usize::try_from(index).ok()?).copied()
    }
}

/// One executable file of a test template.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TestCommand {
    /// The name of the command in histories and findings. It is the file name, extended if that name is not unique.
    pub name: String,
    /// The kind, which determines when the command runs.
    pub kind: TestCommandKind,
    /// The name of the template. A run uses the commands of only one template.
    pub template: String,
    /// The service on whose node the command runs, or `None` for the machine that no fault affects.
    pub service: Option<String>,
    /// The interpreter in the script's first line, with its argument. It is empty for a compiled program.
    pub interpreter: Vec<String>,
    /// The path of the file, in the same form as [`TestCommands::directory`].
    pub path: String,
}

impl TestCommand {
    /// Returns the program and its arguments. A relative path starts at `project_dir`.
    pub fn argv(&self, project_dir: &Path) -> Vec<String> {
        self.interpreter.iter().cloned().chain([project_dir.join(&self.path).display().to_string()]).collect()
    }
}

/// The kind of a test command, which is the prefix of its file name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TestCommandKind {
    /// Runs alone before the faults begin.
    First,
    /// Runs repeatedly, together with other parallel drivers.
    ParallelDriver,
    /// Runs repeatedly, but never together with another driver.
    SerialDriver,
    /// Runs once, as the only driver of a run.
    SingletonDriver,
    /// Runs repeatedly, together with any driver.
    Anytime,
    /// Runs alone after the faults have ended and the other commands have been killed.
    Eventually,
    /// Runs alone after the faults have ended and the other commands have exited.
    Finally,
}

impl TestCommandKind {
    /// The prefix of each kind.
    pub const PREFIXES: [(&str, TestCommandKind); 7] = [
        ("first_", TestCommandKind::First),
        ("parallel_driver_", TestCommandKind::ParallelDriver),
        ("serial_driver_", TestCommandKind::SerialDriver),
        ("singleton_driver_", TestCommandKind::SingletonDriver),
        ("anytime_", TestCommandKind::Anytime),
        ("eventually_", TestCommandKind::Eventually),
        ("finally_", TestCommandKind::Finally),
    ];

    /// Returns the kind of the command with this file name.
    pub fn from_file_name(name: &str) -> Option<TestCommandKind> {
        Self::PREFIXES.into_iter().find(|(prefix, _)| name.starts_with(prefix)).map(|(_, kind)| kind)
    }

    /// Returns whether commands of this kind are operations of the main phase.
    pub fn is_operation(self) -> bool {
        !matches!(self, TestCommandKind::First | TestCommandKind::Eventually | TestCommandKind::Finally)
    }
}
