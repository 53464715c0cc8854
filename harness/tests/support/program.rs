//! Runs the `netsplit` binary and captures its output and exit code.

use std::process::Command;

/// The path of the `netsplit` binary that Cargo built.
pub(crate) const NETSPLIT_BINARY: &str = env!("CARGO_BIN_EXE_netsplit");

/// The value of `NETSPLIT_DATE` in tests. Without it, a seed would give real programs a different run every day.
pub(crate) const START_DATE: &str = "2027-01-02";

/// Returns a command that runs the `netsplit` binary, with no arguments.
pub(crate) fn netsplit() -> Command {
    let mut command = Command::new(NETSPLIT_BINARY);
    command.env("NETSPLIT_DATE", START_DATE);
    // On GitHub, the tests' campaigns would otherwise annotate the job that runs the tests.
    command.env_remove("GITHUB_ACTIONS").env_remove("GITHUB_STEP_SUMMARY");
    command
}

/// The exit code and the output of a finished command.
pub(crate) struct CommandOutput {
    /// The exit code.
    pub(crate) code: i32,
    pub(crate) stdout: String,
    pub(crate) stderr: String,
}

impl CommandOutput {
    /// Returns stdout followed by stderr.
    pub(crate) fn combined_output(&self) -> String {
        format!("{}{}", self.stdout, self.stderr)
    }
}

/// Runs a command to completion with no input on stdin. Panics if the command is killed by a signal.
#[track_caller]
pub(crate) fn run_to_completion(command: &mut Command) -> CommandOutput {
    let output = command.output().expect("the program starts");
    let [stdout, stderr] =
        [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).expect("it prints text"));
    let Some(code) = output.status.code() else {
        panic!("{command:?} ended by {}\nstdout: {stdout}\nstderr: {stderr}", output.status)
    };
    // Such a bug does not change the exit code.
    assert!(!stderr.contains("but the verdict is not affected"), "{command:?} has a bug:\n{stderr}");
    CommandOutput { code, stdout, stderr }
}

/// Runs a command to completion and asserts that its exit code is `expected_code`.
#[track_caller]
pub(crate) fn run_expecting_exit(expected_code: i32, command: &mut Command) -> CommandOutput {
    let result = run_to_completion(command);
    let CommandOutput { stdout, stderr, .. } = &result;
    assert_eq!(result.code, expected_code, "the exit code of {command:?}\nstdout: {stdout}\nstderr: {stderr}");
    result
}
