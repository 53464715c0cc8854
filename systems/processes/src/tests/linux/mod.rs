//! Compares the engine with plain Linux. Each source file in this directory runs once as an ordinary process and twice
//! under the engine.
//!
//! Each program prints only words and rounded numbers that are the same on every host, including a busy host. The first
//! line of each file names the software that depends on the tested behavior.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::thread;

use super::{find_program, run_to_exit};
use crate::{Engine, Program};

/// A program's standard output and exit status.
type ProgramResult = (String, i32);

/// Runs a command to completion without disturbing engines on other threads.
fn run_command(command: &mut Command) -> Output {
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    Engine::between_runs(|| command.spawn()).unwrap().wait_with_output().unwrap()
}

fn run_natively(command_line: &[PathBuf], dir: &Path) -> ProgramResult {
    let mut command = Command::new(&command_line[0]);
    command.args(&command_line[1..]).current_dir(dir).env_clear().env("PATH", "/usr/local/bin:/usr/bin:/bin");
    let output = run_command(command.env("LANG", "C.UTF-8").env("TZ", "UTC").env("HOME", dir));
    (String::from_utf8(output.stdout).unwrap(), output.status.code().unwrap_or(-1))
}

fn run_under_engine(program: &[PathBuf]) -> ProgramResult {
    let program = Program::new(&program[0]).args(&program[1..]).piped_stdio();
    let outcome = run_to_exit(1, &program);
    assert_eq!(outcome, run_to_exit(1, &program), "two runs of one seed");
    (outcome.stdout, outcome.status)
}

/// Returns the command line that runs a source file. A C file is first compiled into `dir`.
pub(super) fn build_command_line(source: &Path, dir: &Path) -> Vec<PathBuf> {
    if source.extension().is_some_and(|extension| extension == "py") {
        return vec![find_program("python3"), source.into()];
    }
    let executable = dir.join("program");
    let mut gcc = Command::new(find_program("gcc"));
    let compiler_output = run_command(gcc.args(["-O1", "-w", "-pthread", "-o"]).arg(&executable).arg(source));
    assert!(
        compiler_output.status.success(),
        "{}: {}",
        source.display(),
        String::from_utf8_lossy(&compiler_output.stderr)
    );
    vec![executable]
}

/// Returns the first line that differs between the two results, or both outputs in full if they differ in another way.
/// Returns `None` if the results are equal.
fn first_difference(linux_output: &ProgramResult, engine_output: &ProgramResult) -> Option<String> {
    let mut differing_lines = linux_output
        .0
        .lines()
        .zip(engine_output.0.lines())
        .filter(|(linux_line, engine_line)| linux_line != engine_line);
    let full_outputs =
        || (linux_output != engine_output).then_some((linux_output.0.as_str(), engine_output.0.as_str()));
    differing_lines
        .next()
        .or_else(full_outputs)
        .map(|(linux_text, engine_text)| format!("Linux: {linux_text}\nengine: {engine_text}"))
}

/// The number of native attempts. On a busy host, a native run occasionally gives a different result.
const MAX_NATIVE_ATTEMPTS: usize = 3;

/// The number of programs to compare in parallel. More would overload the host.
const PARALLELISM: usize = 4;

fn compare_with_linux(source: &Path) -> Option<String> {
    let dir = tempfile::tempdir().unwrap();
    let command_line = build_command_line(source, dir.path());
    let engine_result = run_under_engine(&command_line);
    let mut mismatch = None;
    for _ in 0..MAX_NATIVE_ATTEMPTS {
        mismatch = first_difference(&run_natively(&command_line, tempfile::tempdir().unwrap().path()), &engine_result);
        if mismatch.is_none() {
            break;
        }
    }
    mismatch
}

#[test]
fn programs_behave_as_on_plain_linux() {
    let dir = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/tests/linux");
    let sources = fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().path());
    let mut sources: Vec<PathBuf> =
        sources.filter(|path| path.extension().is_some_and(|extension| extension != "rs")).collect();
    sources.sort();
    assert_ne!(sources, [] as [PathBuf; 0]);
    let mut mismatches = Vec::new();
    for batch in sources.chunks(PARALLELISM) {
        thread::scope(|scope| {
            let handles =
                batch.iter().map(|source| (source, scope.spawn(|| compare_with_linux(source)))).collect::<Vec<_>>();
            for (source, handle) in handles {
                let difference = handle.join().unwrap_or_else(|_| Some("it panicked".to_owned()));
                mismatches.extend(difference.map(|difference| format!("{}\n{difference}", source.display())));
            }
        });
    }
    assert!(mismatches.is_empty(), "{}", mismatches.join("\n\n"));
}
