//! `netsplit check-determinism`: runs each plan in two separate processes and verifies that both record the same
//! events, message contents and program output.

use std::io::{Read, Write};
use std::path::Path;
use std::process::{Child, Command, Stdio};

use netsplit_core::pipeline::Trial;
use netsplit_core::plan::Plan;
use netsplit_core::plan::case::Case;
use netsplit_core::recording::content_digest::render_contents;
use netsplit_core::recording::transcript::{Difference, render_transcript};
use netsplit_core::registry::Registry;
use netsplit_processes::run_pinned_to_cpu;
use netsplit_programs::config_types::{NO_REPLAY_REASON, ProgramConfig};
use serde_json::json;

use super::arguments::{JobsArgument, SeedArguments};
use super::auto_shrink::now;
use super::config::PlanArguments;
use super::output::{self, print_info};
use super::perturbed_host::PerturbedHost;
use super::progress_bar::progress_bar;
use super::{CliError, Result, interrupt};

/// The name of the hidden subcommand that each of the two child processes runs.
pub(super) const RECORD_COMMAND: &str = "record";

/// The maximum size of the plan that `record` reads from standard input.
const MAX_PLAN_BYTES: u64 = 64 << 20;

/// Arguments of `check-determinism`.
#[derive(clap::Args)]
#[command(after_help = "Examples:
  netsplit check-determinism raft --seeds 0..20
  netsplit check-determinism ./netsplit.toml")]
pub(super) struct Arguments {
    #[command(flatten)]
    plan: PlanArguments,
    #[command(flatten)]
    seeds: SeedArguments,
    #[command(flatten)]
    jobs: JobsArgument,
}

/// Returns exit code 0 if every seed is deterministic. A difference is an internal error, caused either by netsplit or
/// by a system that has its own source of randomness.
pub(super) fn check_determinism(arguments: &Arguments, registry: &Registry) -> Result<u8> {
    interrupt::install_handlers("stopping after the current runs finish");
    let seeds = arguments.seeds.or_first();
    let source = arguments.plan.plan_source(registry)?;
    let first_case = source.generate_case(seeds.start)?;
    if first_case.is_nondeterministic() {
        return Err(CliError::usage(NO_REPLAY_REASON));
    }
    source.warn_about_ignored_flags(&first_case, seeds.clone());

    let seed_count = seeds.end - seeds.start;
    let bar = progress_bar(seed_count);
    let (mut passed_count, mut failure) = (0, None);
    let jobs = interrupt::jobs(arguments.jobs.count());
    jobs.for_each_ordered(
        seeds.clone(),
        |seed| run_twice(&source.generate_case(seed)?.plan),
        |seed, result| {
            bar.inc(1);
            match result {
                Ok(Ok(line_count)) => {
                    bar.suspend(|| {
                        output::emit_json("meta", &json!({ "seed": seed, "same": true, "lines": line_count }));
                        print_info(&format!(
                            "seed {seed:<6} deterministic: both runs produced the same {line_count} events and messages"
                        ));
                    });
                    passed_count += 1;
                }
                Ok(Err(difference)) => {
                    let message = format!("seed {seed}: {}", describe_difference(&difference));
                    if let Some(warning) = first_case.deployment.random_address_warning() {
                        output::emit_json("meta", &json!({ "seed": seed, "same": false, "lines": difference.line }));
                        bar.suspend(|| output::warn(&format!("{message}\nwarning: {warning}")));
                        passed_count += 1;
                    } else {
                        failure.get_or_insert(CliError::internal(message));
                    }
                }
                Err(error) => {
                    failure.get_or_insert(error);
                }
            }
            failure.is_none()
        },
    );
    bar.finish_and_clear();
    match failure {
        Some(failure) => Err(failure),
        None if passed_count < seed_count => {
            Err(interrupt::skipped_seeds_error(&(seeds.start + passed_count..seeds.end)))
        }
        None => Ok(0),
    }
}

/// Describes where the two runs of a determinism check first differ.
pub(super) fn describe_difference(difference: &Difference) -> String {
    let differing_lines = difference.describe("first run", "second run");
    format!("not deterministic: two runs first differ at line {}{differing_lines}", difference.line)
}

/// Runs the plan in two processes, and returns either the number of matching transcript lines or the first difference.
/// The second process runs under different host conditions (see [`PerturbedHost`]).
pub(super) fn run_twice(plan: &Plan) -> Result<Result<usize, Difference>> {
    let plan = serde_json::to_vec(plan).expect("plans serialize to JSON");
    let started_at = now();
    let first_transcript = wait_for_transcript(run_pinned_to_cpu(0, || spawn_recorder(&plan, None))?)?;
    let perturbed_host = PerturbedHost::start_after(started_at).map_err(CliError::internal)?;
    let second_transcript =
        wait_for_transcript(run_pinned_to_cpu(1, || spawn_recorder(&plan, Some(perturbed_host.temp_dir())))?)?;
    Ok(Difference::find_first(&first_transcript, &second_transcript)
        .map_or_else(|| Ok(first_transcript.lines().take_while(|line| !line.is_empty()).count()), Err))
}

/// Spawns a child process that runs the plan. If `temp_dir` is set, it becomes the child's `TMPDIR`.
fn spawn_recorder(plan: &[u8], temp_dir: Option<&Path>) -> Result<Child> {
    let spawn_error = |error| CliError::internal(format!("cannot start a netsplit subprocess: {error}"));
    let mut child = Command::new(std::env::current_exe().map_err(spawn_error)?)
        .envs(temp_dir.map(|temp_dir| ("TMPDIR", temp_dir)))
        .arg(RECORD_COMMAND)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .map_err(spawn_error)?;
    // Dropping stdin closes the pipe. This write cannot deadlock, because the child reads the whole plan before it
    // prints anything.
    child.stdin.take().expect("stdin is piped").write_all(plan).map_err(spawn_error)?;
    Ok(child)
}

fn wait_for_transcript(child: Child) -> Result<String> {
    let output = child.wait_with_output().map_err(CliError::internal)?;
    if output.status.success() {
        return Ok(String::from_utf8_lossy(&output.stdout).into_owned());
    }
    let stderr = String::from_utf8_lossy(&output.stderr);
    Err(CliError::internal(format!("a netsplit subprocess failed ({}): {}", output.status, stderr.trim())))
}

/// The entry point of the child process. Runs the plan from standard input and prints the run's transcript,
/// an empty line, and the contents of the run's messages and program output.
pub(super) fn record_transcript(registry: &Registry) -> Result<u8> {
    let mut bytes = Vec::new();
    std::io::stdin().take(MAX_PLAN_BYTES).read_to_end(&mut bytes).map_err(CliError::internal)?;
    let plan: Plan =
        serde_json::from_slice(&bytes).map_err(|error| CliError::usage(format!("invalid plan: {error}")))?;
    let case = Case::from_plan(plan, registry)?;
    // The plan comes from the parent process, so its programs are trusted.
    case.program_config().inspect(|cluster| cluster.allow());
    let trial = Trial::run(case)?;
    let text = render_transcript(&trial.recording) + "\n" + &render_contents(&trial.recording);
    std::io::stdout().write_all(text.as_bytes()).map_err(CliError::internal)?;
    Ok(0)
}
