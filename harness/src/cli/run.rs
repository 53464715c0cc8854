//! `netsplit run`: runs a range of seeds, prints the verdicts and writes the output files.

mod coverage;
mod seed_output;

use std::collections::BTreeSet;
use std::io;
use std::ops::Range;
use std::path::{Path, PathBuf};

use netsplit_campaign::jobs::Jobs;
use netsplit_core::config::ProgramCluster;
use netsplit_core::deployment::Server;
use netsplit_diagnosis::activity::Activity;
use netsplit_diagnosis::checks::describe;
use netsplit_diagnosis::checks::goals::Goals;

use self::coverage::{report_coverage, report_goals, report_scenarios};
use self::seed_output::{print_node_logs, print_run};
use super::config::{PlanArguments, PlanSource, seeds};
use super::output::{is_verbose, print_info, warn};
use super::programs::require_server_installed;
use super::progress_bar::progress_bar;
use super::summary::Summary;
use super::{
    CliError, EXIT_HARNESS_FAILURE, auto_shrink, cpu_count, interrupt, prepare_indexed_runs_dir, worst_exit_code,
    write_error,
};
use crate::capsule::{self, Capsule, Reports};
use crate::cli::programs::require_engine;
use crate::judge::coverage::Coverage;
use crate::judge::misconfiguration_hint::misconfiguration_hint;
use crate::judge::signature::Signature;
use crate::judge::{Overall, Results};
use crate::pipeline::Trial;
use crate::plan::RedisKind;
use crate::plan::case::Case;
use crate::registry::Registry;
use crate::simulate::{ProgramError, SimulationError, UnfinishedRun, redis_server};
use crate::untrusted::escape_for_terminal;

const EXAMPLES: &str = "\
Examples:
  Test the default system under partitions and crashes:
    netsplit run

  Test Raft with 20 seeds, each with a different mix of faults:
    netsplit run raft --nemesis swarm --seed 0..20

  Show that Redis loses acknowledged writes in a power loss:
    netsplit run redis-everysec --workload set --nemesis power-loss

  Test your own server:
    netsplit run ./netsplit.toml --nemesis partition+crash";

/// Arguments of `run`.
#[derive(clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Arguments {
    #[command(flatten)]
    plan: PlanArguments,
    /// A seed, or a range of seeds. For example, `0..50` runs seeds 0 through 49
    #[arg(help_heading = "Run options", long, alias = "seeds", default_value = "0", value_parser = seeds)]
    seed: Range<u64>,
    /// Number of parallel runs [default: the number of CPU cores]
    #[arg(help_heading = "Run options", long, value_name = "N")]
    #[arg(value_parser = clap::value_parser!(u16).range(1..=1024))]
    jobs: Option<u16>,
    /// Require the selected faults to affect every possible target (such as each host or network link) in at least one
    /// run. If a target is missed, exit with code 2 (inconclusive)
    #[arg(help_heading = "Run options", long = "require-coverage", alias = "require")]
    require: bool,
    /// Report failures without shrinking them
    #[arg(help_heading = "Run options", long)]
    no_shrink: bool,
    /// Output directory. Each run gets its own subdirectory
    #[arg(help_heading = "Run options", long, value_name = "DIR", default_value = "results/runs")]
    out: PathBuf,
}

/// The reason that a seed did not produce a saved run.
enum SeedError {
    /// This seed could not run, but other seeds may succeed.
    Run(String),
    /// No seed can run.
    Fatal(String),
    /// The programs did not start. This is fatal unless an earlier seed finished.
    Startup(String),
    /// The output files could not be written, which is fatal for all seeds.
    Write(CliError),
}

/// The data that stays in memory after a run's files are written.
pub(super) struct FinishedRun {
    pub(super) case: Case,
    pub(super) results: Results,
    pub(super) dir: PathBuf,
    coverage: Coverage,
    /// The conditions that must be true in at least one run of the batch.
    goals: Goals,
    activity: Activity,
    /// The guesses on which the verdict depends.
    pub(super) guesses: Vec<String>,
    /// A line about the 5xx responses that are not violations.
    server_errors: Option<String>,
    /// Lines that describe the client load of this seed.
    load_description: Vec<String>,
    /// A line that states how long the `eventually` checks took to hold.
    convergence: Option<String>,
    /// A line that states how long the system needed to recover.
    recovery_time: Option<String>,
    /// The description and backtrace of the first crash, if the run is not valid.
    crash_lines: Vec<String>,
    /// A troubleshooting hint, if the history suggests that the test is misconfigured.
    pub(super) hint: Option<&'static str>,
    /// The complete run, retained only if it is the first run with one of its findings. It is used for shrinking and
    /// for the summary.
    pub(super) trial: Option<Trial>,
}

pub(super) fn run(arguments: &Arguments, registry: &Registry) -> Result<u8, CliError> {
    let source = arguments.plan.plan_source(registry)?;
    // A configuration error affects every seed, so report it before any run starts.
    let first_case = source.generate_case(arguments.seed.start).map_err(CliError::usage)?;
    require_server_installed(&first_case.registry)?;
    if arguments.plan.redis == RedisKind::Server && first_case.system.redis.is_none() {
        let name = first_case.system.name;
        return Err(CliError::usage(format!("system `{name}` does not use Redis; remove `--redis server`")));
    }
    let redis_version = match arguments.plan.redis {
        RedisKind::Embedded => None,
        RedisKind::Server => {
            require_engine()?;
            Some(redis_server::installed_version().map_err(CliError::usage)?)
        }
    };
    let Arguments { seed, jobs, require, no_shrink, out, .. } = arguments;
    let (seeds, shrink_failures) = (seed.clone(), !no_shrink);
    Batch {
        source,
        seeds,
        jobs: *jobs,
        require_coverage: *require,
        redis_version,
        out_dir: out,
        print_log: false,
        shrink_failures,
    }
    .run()
}

/// A batch of runs over a range of seeds.
pub(super) struct Batch<'a> {
    /// Generates the plan for each seed.
    pub(super) source: PlanSource,
    /// The seeds to run.
    pub(super) seeds: Range<u64>,
    /// The number of parallel runs. Defaults to the number of CPU cores.
    pub(super) jobs: Option<u16>,
    /// Whether the batch is inconclusive unless its faults affect every possible target.
    pub(super) require_coverage: bool,
    /// The version of the real Redis server, if the runs use one.
    pub(super) redis_version: Option<String>,
    /// The directory that contains the run directories.
    pub(super) out_dir: &'a Path,
    /// Whether to print the nodes' logs.
    pub(super) print_log: bool,
    /// Whether to shrink failing runs.
    pub(super) shrink_failures: bool,
}

impl Batch<'_> {
    /// Runs, checks and saves every seed, prints the results, and returns the exit code.
    pub(super) fn run(&self) -> Result<u8, CliError> {
        let Batch { source, seeds, require_coverage: coverage_required, out_dir: out, .. } = self;
        // A configuration error affects every seed, so report it before any run starts.
        let first_case = source.generate_case(seeds.start).map_err(CliError::usage)?;
        prepare_indexed_runs_dir(out, |name| self.may_write(name, &first_case))?;
        interrupt::install_handlers("stopping after the current runs finish");
        let seed_count = seeds.end - seeds.start;
        let varies_by_seed = seed_count > 1 && source.varies_by_seed();
        print_info(&format_header(&first_case, varies_by_seed, seeds));
        let timeouts = first_case.node_kind().server().map(Server::timeouts).unwrap_or_default();
        if is_verbose() && !timeouts.is_empty() {
            let timeouts: Vec<String> = timeouts.iter().map(|timeout| format!("{} s", timeout.as_secs_f64())).collect();
            print_info(&format!("timeouts    {}", timeouts.join(", ")));
        }
        let (finished_runs, error_count) = self.run_seeds(seed_count, varies_by_seed);
        // Seeds start in order, and every started seed is completed, so the skipped seeds are the end of the range.
        let skipped_seeds = seeds.start + (finished_runs.len() + error_count) as u64..seeds.end;
        let failing_trials = finished_runs.iter().filter_map(|run| run.trial.as_ref()).filter(|_| self.shrink_failures);
        let shrunk_runs = auto_shrink::shrink_each_finding(
            failing_trials,
            self.redis_version.as_deref(),
            out,
            self.jobs.map_or_else(cpu_count, usize::from),
        )?;
        Summary {
            finished_runs: &finished_runs,
            error_count,
            skipped_seeds: &skipped_seeds,
            requested_runs: seed_count,
            shrunk_runs: &shrunk_runs,
        }
        .print();
        super::update_index(out)?;
        report_scenarios(&finished_runs);
        let coverage_unmet = report_coverage(&finished_runs, *coverage_required);
        let coverage_unmet = report_goals(&finished_runs, seed_count) || coverage_unmet;
        if interrupt::stop_requested() && !skipped_seeds.is_empty() {
            return Err(interrupt::skipped_seeds_error(&skipped_seeds));
        }
        let extra_exit_codes = (0..error_count).map(|_| EXIT_HARNESS_FAILURE);
        let extra_exit_codes = extra_exit_codes.chain(coverage_unmet.then(|| Overall::Vacuous.exit_code()));
        Ok(worst_exit_code(finished_runs.iter().map(|run| run.results.overall.exit_code()).chain(extra_exit_codes)))
    }

    /// Returns whether `name` is the directory of one of the runs, or of its shrunk version.
    fn may_write(&self, name: &str, first_case: &Case) -> bool {
        let system_name = netsplit_core::variant::file_name(&first_case.plan.system);
        let Some(scenario) = name.strip_prefix(&system_name) else { return false };
        let seeds = scenario.split('-').filter_map(|part| part.parse().ok()).filter(|seed| self.seeds.contains(seed));
        let mut cases = seeds.filter_map(|seed| self.source.generate_case(seed).ok());
        cases.any(|case| {
            let suffix = name.strip_prefix(&capsule::run_dir_name(&case));
            suffix.is_some_and(|suffix| suffix.is_empty() || suffix.starts_with('-') && suffix.ends_with("-shrunk"))
        })
    }

    /// Runs each seed. Returns the finished runs and the number of seeds that could not run.
    fn run_seeds(&self, seed_count: u64, varies_by_seed: bool) -> (Vec<FinishedRun>, usize) {
        let bar = progress_bar(seed_count);
        let (mut finished_runs, mut error_count, mut seen_signatures) = (Vec::new(), 0, BTreeSet::new());
        let mut fatal_errors = BTreeSet::new();
        let parallelism = self.jobs.map_or_else(cpu_count, usize::from);
        let jobs = Jobs { at_a_time: parallelism, stop: &interrupt::stop_requested, progress: &|_, _| () };
        jobs.for_each_ordered(
            self.seeds.clone(),
            |seed| {
                // The first seed always keeps its report, because the summary links to it if all runs are valid.
                let keep_all_files = seed_count <= MAX_RUNS_WITH_REPORTS || seed == self.seeds.start || self.print_log;
                run_seed(seed, &self.source, self.redis_version.as_deref(), self.out_dir, keep_all_files)
            },
            |seed, result| {
                bar.inc(1);
                let (message, should_continue) = match result {
                    Ok(mut run) => {
                        let previous_signature_count = seen_signatures.len();
                        seen_signatures.extend(Signature::from_results(&run.case, &run.results));
                        run.trial = run.trial.filter(|_| seen_signatures.len() > previous_signature_count);
                        bar.suspend(|| {
                            print_run(&run, varies_by_seed);
                            if self.print_log {
                                print_node_logs(&run);
                            }
                        });
                        finished_runs.push(run);
                        return true;
                    }
                    Err(SeedError::Run(message)) => (message, true),
                    Err(SeedError::Fatal(message)) => (message, false),
                    Err(SeedError::Startup(message)) => (message, !finished_runs.is_empty()),
                    Err(SeedError::Write(error)) => (error.message, false),
                };
                // Runs that were already in progress repeat the error that stops the batch.
                if should_continue || fatal_errors.insert(message.clone()) {
                    bar.suspend(|| warn(&format!("seed {seed}: {message}")));
                }
                error_count += 1;
                should_continue
            },
        );
        bar.finish_and_clear();
        (finished_runs, error_count)
    }
}

/// Formats the header line, such as `redis · register · partition,crash · seed 0`.
fn format_header(first_case: &Case, varies_by_seed: bool, seeds: &Range<u64>) -> String {
    let (workload, nemesis) = (&first_case.plan.workload, &first_case.plan.nemesis);
    let scenario =
        if varies_by_seed { "workload and faults vary by seed".to_owned() } else { format!("{workload} · {nemesis}") };
    let seeds = if seeds.end - seeds.start == 1 {
        format!("seed {}", seeds.start)
    } else {
        format!("seeds {}..{}", seeds.start, seeds.end)
    };
    format!("{} · {scenario} · {seeds}", first_case.system.name)
}

/// The maximum batch size for which every run keeps all of its files. In a larger batch, valid runs keep only the files
/// needed to regenerate the rest.
const MAX_RUNS_WITH_REPORTS: u64 = 50;

/// The files that a valid run keeps in a large batch.
const MINIMAL_FILES: [&str; 3] = ["capsule.json", "results.json", "history.jsonl"];

/// Writes a run's files. Unless `keep_all_files` is set, a valid run that can be replayed gets only the files in
/// `MINIMAL_FILES`.
fn write_run(trial: &Trial, dir: &Path, redis_version: Option<&str>, keep_all_files: bool) -> io::Result<()> {
    if keep_all_files || trial.results.overall != Overall::Valid || trial.case.is_nondeterministic() {
        return trial.write(dir, redis_version);
    }
    let Trial { case, recording, results } = trial;
    let capsule = Capsule::new(case, results, redis_version.map(str::to_owned)).with_file_digests(recording);
    let mut files = capsule::output_files(&capsule, recording, results, Reports::default())?;
    files.retain(|(name, _)| MINIMAL_FILES.contains(name));
    capsule::write_run_dir(dir, &files)?;
    case.plan.cluster.iter().for_each(ProgramCluster::allow_persistently);
    capsule::update_latest_link(dir)
}

/// Plans, runs, checks and saves one seed.
fn run_seed(
    seed: u64,
    source: &PlanSource,
    redis_version: Option<&str>,
    out_dir: &Path,
    keep_all_files: bool,
) -> Result<FinishedRun, SeedError> {
    let case = source.generate_case(seed).map_err(|error| SeedError::Run(error.to_string()))?;
    let dir = out_dir.join(capsule::run_dir_name(&case));
    let trial = Trial::run_with_log(case).map_err(|unfinished_run| handle_unfinished(&dir, unfinished_run))?;
    write_run(&trial, &dir, redis_version, keep_all_files)
        .map_err(|error| SeedError::Write(write_error(&dir, &error)))?;
    super::bytecode_hint::warn_about_missing_bytecode(&trial.recording.files_read);
    let coverage = Coverage::from_run(&trial.case, &trial.recording);
    let hint = misconfiguration_hint(&trial.recording.history).filter(|_| trial.results.was_checked());
    let (load_description, case, results) =
        (source.describe_load(&trial.case), trial.case.clone(), trial.results.clone());
    let recovery_time = netsplit_diagnosis::recovery::describe_recovery_time(&case, &trial.recording, &results);
    let goals = Goals::from_run(&trial.recording);
    let server_errors = netsplit_diagnosis::server_errors::describe_tolerated(&case, &trial.recording);
    let activity = Activity::from_run(&case, &trial.recording);
    let guesses = netsplit_diagnosis::guesses::describe_all(&trial.recording);
    let convergence = describe::convergence(trial.recording.checks(), !case.schedule.is_empty());
    let crash_lines = super::crashes::summarize(&trial);
    let trial = Some(trial).filter(|trial| !trial.signatures().is_empty());
    Ok(FinishedRun {
        case,
        results,
        dir,
        coverage,
        goals,
        activity,
        guesses,
        server_errors,
        load_description,
        convergence,
        recovery_time,
        crash_lines,
        hint,
        trial,
    })
}

/// Saves the log of a run that did not finish to its directory, and returns the corresponding error.
fn handle_unfinished(dir: &Path, UnfinishedRun { reason, log }: UnfinishedRun) -> SeedError {
    let make_error = match &reason {
        SimulationError::Programs(ProgramError::NotReady { .. }) => SeedError::Startup,
        SimulationError::Programs(error) if error.affects_all_runs() => SeedError::Fatal,
        SimulationError::Programs(_) => SeedError::Run,
    };
    let mut message = reason.to_string();
    if !log.is_empty() {
        let text = format!("{log}{}\n", escape_for_terminal(&message)).into_bytes();
        match capsule::write_run_dir(dir, &vec![(capsule::LOG_FILE, text)])
            .and_then(|()| capsule::update_latest_link(dir))
        {
            Ok(()) => message = format!("{message}\n            log     {}", dir.join(capsule::LOG_FILE).display()),
            Err(error) => return SeedError::Write(write_error(dir, &error)),
        }
    }
    make_error(message)
}
