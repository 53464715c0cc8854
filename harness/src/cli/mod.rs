//! The command line: its commands and their terminal output. `docs/verdicts.md` describes the exit codes.

mod allocator;
mod arguments;
mod auto_shrink;
mod bare_seeds;
mod bench;
mod bisect;
mod bytecode_hint;
mod campaign;
mod check;
mod check_determinism;
mod check_result;
mod compare;
mod config;
mod consistency_model;
mod crashes;
mod dependency;
mod doctor;
mod evidence;
mod explain;
mod grade;
mod help;
mod history_source;
mod ignored_flags;
mod interrupt;
mod limits;
mod list;
mod manifest;
mod matrix;
mod merge;
mod model_choice;
mod netsplit_run;
mod new;
mod out_dir;
mod output;
mod perturbed_host;
mod plan;
mod planted_bugs;
mod playground;
mod portability;
mod programs;
mod progress_bar;
#[cfg(test)]
mod reference;
mod replay;
mod run;
mod run_path;
mod saved_results;
mod search_flags;
mod serve;
mod shell;
mod short_help;
mod shrink;
mod shrink_progress;
mod strongest_model;
mod summary;
mod usage;
mod view;
mod wrap;

use std::path::Path;
use std::process::ExitCode;

use clap::{CommandFactory, FromArgMatches, Parser, Subcommand};
use netsplit_campaign::execution::worker;
use netsplit_campaign::jobs::{Jobs, JobsError};
use netsplit_campaign::{CampaignError, SweepError};
use netsplit_checker::Evidence;
use netsplit_compare::experiment::MeasureError;
use netsplit_core::deployment::Deployment;
use netsplit_core::judge::{EXIT_HARNESS_FAILURE, worst_exit_code};
use netsplit_core::notice;
use netsplit_core::plan::BadConfig;
use netsplit_core::registry::{Registry, UnknownNameError};
use netsplit_core::simulate::{ErrorScope, SimulationError};
use netsplit_learn::matrix::MatrixError;
use netsplit_programs::ProgramRegistry;
use tokio::runtime::{Builder, Runtime};

use crate::browse;
use out_dir::{prepare_indexed_runs_dir, prepare_output_dir, prepare_runs_dir, write_error, write_file};
use output::{print_important, print_info, warn};

/// The exit code for a usage error, such as invalid arguments or a file that does not parse.
const EXIT_USAGE: u8 = 64;

/// Deterministic chaos testing for distributed systems
///
/// netsplit runs a cluster on a simulated network, injects faults such as partitions and crashes, and checks the
/// recorded operations for consistency violations and lost writes. Simulated runs replay exactly from their seeds.
#[derive(Parser)]
#[command(name = "netsplit", version, after_help = help::EXAMPLES_AND_EXIT_CODES)]
struct Arguments {
    #[command(flatten)]
    output: output::Arguments,
    #[command(subcommand)]
    command: Command,
}

// Every visible command must also be listed in `help::COMMAND_GROUPS`.
#[derive(Subcommand)]
enum Command {
    /// Compare how systems handle partitions and crashes
    Compare(compare::Arguments),
    /// Test a system under faults and write a report
    ///
    /// netsplit runs the test once per random seed. The seed determines the run's faults and client operations.
    /// netsplit checks the results of those operations and shrinks each failure to a small example.
    Run(run::Arguments),
    /// Test a node that implements the Maelstrom protocol
    Maelstrom(Box<programs::MaelstromArguments>),
    /// Print a seed's fault schedule without running the test
    ///
    /// The output is a TOML file that you can edit and pass to `netsplit run --schedule`. For a config file, netsplit
    /// may first start the programs without faults to observe them.
    Plan(plan::Arguments),
    /// Repeat a saved run and verify that the result is the same
    ///
    /// Every run saves a replay file called a capsule. This command repeats the run from its capsule and checks that
    /// the verdict and the digest match the recorded values. The digest is a hash of the run's operations and network
    /// messages.
    Replay(replay::Arguments),
    /// Reduce a failing run to a minimal example
    ///
    /// netsplit repeatedly removes faults, operations, clients and nodes from the run, and keeps each change only if
    /// the same failure still occurs. The smaller run is saved in a directory whose name ends in `-shrunk`.
    Shrink(shrink::Arguments),
    /// Run each seed twice and verify that the runs are identical
    ///
    /// The two runs of a seed execute in separate processes. If the runs differ, netsplit prints the first difference
    /// and exits with code 70.
    #[command(name = "check-determinism", alias = "meta")]
    CheckDeterminism(check_determinism::Arguments),
    /// Internal: perform one run for `check-determinism`
    #[command(name = check_determinism::RECORD_COMMAND, hide = true)]
    Record,
    /// Run a system on real local sockets for manual testing
    ///
    /// Each node runs in its own process and listens only on 127.0.0.1. Node n1 accepts clients on --port, n2 on the
    /// next port, and so on. Each node also listens for connections from other nodes, on its client port plus 100.
    /// Press Ctrl-C to stop the cluster.
    Serve(serve::Arguments),
    /// Internal: run a program until the parent process exits
    #[command(name = serve::GUARD_COMMAND, hide = true)]
    Guard(serve::GuardArguments),
    /// Run a batch of tests in parallel and write reports for CI
    Campaign(Box<campaign::Arguments>),
    /// Internal: perform runs for `campaign`
    #[command(name = worker::WORKER_SUBCOMMAND, hide = true)]
    Worker,
    /// Combine the results of a sharded campaign
    Merge(merge::Arguments),
    /// Find the commit that introduced a bug, using git bisect
    Bisect(bisect::Arguments),
    /// Compare systems under every type of fault
    Matrix(matrix::Arguments),
    /// Measure how reliably netsplit detects deliberate bugs
    ///
    /// To check for false positives, the correct version of each system runs with the same seeds.
    #[command(name = "planted-bugs", alias = "zoo")]
    PlantedBugs(planted_bugs::Arguments),
    /// Browse runs and their reports in a web browser
    ///
    /// The web server accepts only local connections.
    View(view::Arguments),
    /// Break the example systems step by step in a browser
    ///
    /// The web server accepts only local connections, and runs only simulated systems.
    Playground(playground::Arguments),
    /// Check which stages of an exercise your server passes
    ///
    /// Start an exercise with `netsplit new --exercise`. The exit code is 0 if every stage passes, and 1 if one fails.
    Grade(grade::Arguments),
    /// Print the report of a run in the terminal
    ///
    /// The exit code reflects the run's verdict.
    #[command(alias = "report")]
    Explain(explain::Arguments),
    /// Check a history recorded by netsplit or another tool
    Check(check::Arguments),
    /// List the available systems, workloads, faults and models
    List(list::Arguments),
    /// Write a starting netsplit.toml for your application
    ///
    /// netsplit reads the Docker Compose file in the current directory, if there is one. It prints the local program
    /// that will run each service. An existing netsplit.toml is never overwritten.
    Init(programs::InitArguments),
    /// Create a Rust test project, an exercise or a config file
    ///
    /// With a NAME, this command creates a Rust crate that contains an example system and a test. With --exercise, it
    /// creates a Python starter. With --compose, it does the same as `netsplit init`.
    New(new::Arguments),
    /// Check which netsplit features work on this machine
    ///
    /// The command also verifies that a sample run is deterministic. It succeeds even if an optional feature is
    /// unavailable.
    Doctor(doctor::Arguments),
    /// Measure simulation speed on this machine
    Bench(bench::Arguments),
    /// Print a JSON Schema so editors can validate netsplit.toml
    Schema,
    /// Print a shell completion script
    Completions(shell::Arguments),
    /// Print the man page
    Man,
}

/// An error that prevents a command from reaching a verdict, with the exit code to return.
#[derive(Debug)]
struct CliError {
    exit_code: u8,
    message: String,
}

type Result<T, E = CliError> = std::result::Result<T, E>;

impl CliError {
    /// Creates a usage error. Newlines are escaped, so the message stays on one line even if it quotes untrusted names.
    fn usage(message: impl std::fmt::Display) -> CliError {
        CliError { exit_code: EXIT_USAGE, message: message.to_string().replace('\n', "\\n") }
    }

    /// Creates a usage error about the file at `path`.
    fn in_file(path: &Path, reason: impl std::fmt::Display) -> CliError {
        CliError::usage(format!("{}: {reason}", path.display()))
    }

    /// Creates an internal error (exit code 70).
    fn internal(message: impl std::fmt::Display) -> CliError {
        CliError { exit_code: EXIT_HARNESS_FAILURE, message: message.to_string() }
    }

    /// Creates the error of a command that was interrupted (exit code 130).
    fn interrupted(message: String) -> CliError {
        CliError { exit_code: interrupt::EXIT_INTERRUPTED, message }
    }
}

impl From<BadConfig> for CliError {
    fn from(error: BadConfig) -> CliError {
        CliError::usage(error)
    }
}

impl From<UnknownNameError> for CliError {
    fn from(error: UnknownNameError) -> CliError {
        CliError::usage(error)
    }
}

impl From<SimulationError> for CliError {
    fn from(error: SimulationError) -> CliError {
        CliError::internal(error)
    }
}

impl From<SweepError> for CliError {
    fn from(error: SweepError) -> CliError {
        match error {
            SweepError::Plan(error) => error.into(),
            SweepError::Files(path, error) => write_error(&path, &error),
            other_error => CliError::internal(other_error),
        }
    }
}

impl From<JobsError<SweepError>> for CliError {
    fn from(jobs_error: JobsError<SweepError>) -> CliError {
        interrupt::jobs_error(jobs_error, CliError::from)
    }
}

impl From<JobsError<MatrixError>> for CliError {
    fn from(jobs_error: JobsError<MatrixError>) -> CliError {
        interrupt::jobs_error(jobs_error, |error| match error {
            MatrixError::Sweep(error) => error.into(),
            MatrixError::Comparison(MeasureError::Plan(error)) => error.into(),
            MatrixError::Comparison(error) => CliError::internal(error),
        })
    }
}

impl From<CampaignError> for CliError {
    fn from(error: CampaignError) -> CliError {
        match error {
            CampaignError::Unusable(message) => CliError::usage(message),
            CampaignError::Files(path, error) => write_error(&path, &error),
            CampaignError::Journal(error) => CliError::internal(error),
            CampaignError::Stopped(message) => CliError::interrupted(message),
        }
    }
}

/// Runs the command-line program with this process's arguments, using the systems, workloads and nemeses in `registry`.
pub fn main(registry: &Registry) -> ExitCode {
    /// The default stack size of the main thread on Linux and macOS. Windows provides only 1 MiB.
    const STACK_BYTES: usize = 8 << 20;

    allocator::map_large_blocks();
    if !cfg!(windows) {
        return run_command(registry);
    }
    std::thread::scope(|scope| {
        let builder = std::thread::Builder::new().name("main".into()).stack_size(STACK_BYTES);
        let handle = builder.spawn_scoped(scope, || run_command(registry)).expect("the main thread should start");
        handle.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    })
}

/// Fails unless this machine has what `deployment` needs. Returns a sentence about each program that it found.
fn check_installation(deployment: &dyn Deployment) -> Result<Vec<String>> {
    deployment.check_installation().map_err(|error| match error.scope {
        ErrorScope::Flags => CliError::usage(error),
        _ => CliError::internal(error),
    })
}

fn run_command(registry: &Registry) -> ExitCode {
    // Allow negative numbers, so that `--seed -1` is reported as an invalid value instead of an unknown flag.
    let command =
        help::with_groups(Arguments::command()).mut_subcommands(|subcommand| subcommand.allow_negative_numbers(true));
    let parse_result =
        command.clone().try_get_matches().and_then(|matches| Ok((Arguments::from_arg_matches(&matches)?, matches)));
    let (arguments, matches) = match parse_result {
        Ok(parsed) => parsed,
        Err(error) => return usage::report_parse_error(&error, &command),
    };
    arguments.output.apply();
    notice::set_listener(warn);
    ignored_flags::record(&command, &matches);
    ignored_flags::warn_about_verbosity(matches.subcommand_name().unwrap_or_default());

    let result =
        bare_seeds::refuse_in_flag(&matches).and_then(|()| dispatch(arguments.command, &registry.with_programs()));
    match result.and_then(output::check_stdout) {
        Ok(exit_code) => {
            ignored_flags::warn_about_missing_json();
            ExitCode::from(exit_code)
        }
        Err(cli_error) if cli_error.exit_code == interrupt::EXIT_INTERRUPTED && interrupt::is_pipe_closed() => {
            ExitCode::from(interrupt::EXIT_CLOSED_PIPE)
        }
        Err(cli_error) => {
            warn(&cli_error.message);
            ExitCode::from(cli_error.exit_code)
        }
    }
}

fn dispatch(command: Command, registry: &Registry) -> Result<u8> {
    match command {
        Command::Compare(arguments) => compare::compare(&arguments, registry),
        Command::Run(arguments) => run::run(&arguments, registry),
        Command::Maelstrom(arguments) => programs::maelstrom(&arguments, registry),
        Command::Plan(arguments) => plan::plan(&arguments, registry),
        Command::Replay(arguments) => replay::replay(&arguments, registry),
        Command::Shrink(arguments) => shrink::shrink(&arguments, registry),
        Command::CheckDeterminism(arguments) => check_determinism::check_determinism(&arguments, registry),
        Command::Record => check_determinism::record_transcript(registry),
        Command::Serve(arguments) => serve::serve(&arguments, registry),
        Command::Guard(arguments) => serve::guard(&arguments),
        Command::Campaign(arguments) => campaign::campaign(&arguments, registry),
        Command::Worker => netsplit_campaign::execution::serve::serve(registry),
        Command::Merge(arguments) => merge::merge(&arguments),
        Command::Bisect(arguments) => bisect::bisect(&arguments, registry),
        Command::Matrix(arguments) => matrix::matrix(&arguments, registry),
        Command::PlantedBugs(arguments) => planted_bugs::planted_bugs(&arguments, registry),
        Command::View(arguments) => view::view(&arguments),
        Command::Playground(arguments) => playground::playground(&arguments, registry),
        Command::Grade(arguments) => grade::grade(&arguments, registry),
        Command::Explain(arguments) => explain::explain(&arguments, registry),
        Command::Check(arguments) => check::check(&arguments, registry),
        Command::List(arguments) => list::list(&arguments, registry),
        Command::Init(arguments) => programs::init(&arguments),
        Command::New(arguments) => new::new(&arguments),
        Command::Doctor(arguments) => doctor::doctor(&arguments, registry),
        Command::Bench(arguments) => bench::bench(&arguments, registry),
        Command::Completions(arguments) => shell::completions(&arguments),
        Command::Schema => shell::schema(),
        Command::Man => shell::man(),
    }
}

/// The maximum number of evidence steps to print for a violation.
const MAX_EVIDENCE_STEPS: usize = 20;

/// Prints a violation and its evidence in the terminal.
fn print_evidence(evidence: &Evidence) {
    output::print_indented(&format!("  {}: {}", name_anomaly(evidence), evidence.summary));
    print_steps(evidence);
    if !evidence.legal.is_empty() {
        output::print_indented(&format!("    allowed results: {}", evidence.legal.join(", ")));
    }
}

/// Returns the name of the anomaly, followed by its key if it has one.
fn name_anomaly(Evidence { anomaly, key, .. }: &Evidence) -> String {
    if key.is_empty() { anomaly.clone() } else { format!("{anomaly} on {key}") }
}

/// Prints the first steps of the evidence.
fn print_steps(evidence: &Evidence) {
    for step in evidence.steps.iter().take(MAX_EVIDENCE_STEPS) {
        output::print_indented(&format!("    - {step}"));
    }
    if evidence.steps.len() > MAX_EVIDENCE_STEPS {
        output::print_indented(&format!(
            "    - and {} more (see the report)",
            evidence.steps.len() - MAX_EVIDENCE_STEPS
        ));
    }
}

/// Returns the number of CPU cores, which is the default number of parallel runs.
fn cpu_count() -> usize {
    Jobs::quiet().at_a_time
}

/// Creates the runtime of a command that serves real sockets.
fn new_runtime() -> Result<Runtime> {
    Builder::new_current_thread().enable_all().build().map_err(CliError::internal)
}

/// Updates the index page of the runs in `dir`.
fn update_index(dir: &Path) -> Result<()> {
    if saved_results::has_campaign(dir) {
        warn(&format!("note: index.html and runs.csv in {} still describe the campaign there", dir.display()));
        return Ok(());
    }
    browse::index::update(dir).map_err(|error| write_error(&dir.join(browse::index::FILE), &error))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clap_definition_is_valid() {
        Arguments::command().debug_assert();
    }
}
