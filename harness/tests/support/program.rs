//! The program as a person runs it: what it printed, and the code that it ended with.

use std::process::Command;

/// Where cargo put the program.
pub(crate) const NETSPLIT_BINARY: &str = env!("CARGO_BIN_EXE_netsplit");

/// The program, without arguments yet.
pub(crate) fn netsplit() -> Command {
    Command::new(NETSPLIT_BINARY)
}

/// How a command ended, and what it printed.
pub(crate) struct CommandOutput {
    pub(crate) code: i32,
    pub(crate) stdout: String,
    pub(crate) stderr: String,
}

impl CommandOutput {
    /// What it printed on both, standard output first.
    pub(crate) fn combined_output(&self) -> String {
        format!("{}{}", self.stdout, self.stderr)
    }
}

/// Runs a command, with nothing to read, to its end.
#[track_caller]
pub(crate) fn run_to_completion(command: &mut Command) -> CommandOutput {
    let output = command.output().expect("the program starts");
    let [stdout, stderr] =
        [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).expect("it prints text"));
    let Some(code) = output.status.code() else {
        panic!("{command:?} ended by {}\nstdout: {stdout}\nstderr: {stderr}", output.status)
    };
    CommandOutput { code, stdout, stderr }
}

/// Runs a command that must end with `code`.
#[track_caller]
pub(crate) fn run_expecting_exit(code: i32, command: &mut Command) -> CommandOutput {
    let result = run_to_completion(command);
    let CommandOutput { stdout, stderr, .. } = &result;
    assert_eq!(result.code, code, "the exit code of {command:?}\nstdout: {stdout}\nstderr: {stderr}");
    result
}
