//! `netsplit run`: runs a range of seeds, prints the verdicts and writes the output files.

mod coverage;
mod program_notes;
mod seed;
mod seed_output;

use std::collections::BTreeSet;
use std::ops::Range;
use std::path::{Path, PathBuf};

use netsplit_campaign::jobs::Jobs;
use netsplit_core::capsule::run_dir_name_for;
use netsplit_core::deployment::Server;
use netsplit_core::judge::assessment::DISAGREEMENT;

use self::coverage::{report_coverage, report_goals, report_scenarios};
pub(super) use self::seed::FinishedRun;
use self::seed::SeedError;
use self::seed_output::{Layout, format_scenario, print_node_logs, print_run};
use super::config::{PlanArguments, PlanSource, seeds};
use super::output::{is_verbose, print_info, warn};
use super::programs::require_server_installed;
use super::progress_bar::progress_bar;
use super::summary::Summary;
use super::{
    CliError, EXIT_HARNESS_FAILURE, auto_shrink, cpu_count, interrupt, prepare_indexed_runs_dir, worst_exit_code,
};
use crate::cli::programs::require_engine;
use crate::judge::Overall;
use crate::judge::signature::Signature;
use crate::plan::case::Case;
use crate::plan::{Config, RedisKind};
use crate::registry::Registry;
use crate::report::format_count;
use crate::simulate::redis_server;

const EXAMPLES: &str = "\
Examples:
  Test the default system under partitions and crashes:
    netsplit run

  Test Raft with 20 seeds, each with a different mix of faults:
    netsplit run raft --nemesis swarm --seed 0..20

  Show why a CRDT is not linearizable:
    netsplit run crdt --model linearizable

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

pub(super) fn run(arguments: &Arguments, registry: &Registry) -> Result<u8, CliError> {
    let source = arguments.plan.plan_source(registry)?;

    // A configuration error affects every seed, so report it before any run starts.
    let first_case = source.generate_case(arguments.seed.start).map_err(CliError::usage)?;
    require_server_installed(&first_case.registry)?;

    let batch = Batch {
        source,
        seeds: arguments.seed.clone(),
        jobs: arguments.jobs,
        require_coverage: arguments.require,
        redis_version: real_redis_version(&first_case)?,
        out_dir: &arguments.out,
        print_log: false,
        shrink_failures: !arguments.no_shrink,
    };
    batch.source.warn_about_ignored_flags(&first_case, arguments.seed.clone());
    batch.run()
}

/// Returns the version of the installed Redis server, if `--redis server` asks for it.
fn real_redis_version(case: &Case) -> Result<Option<String>, CliError> {
    if case.redis == RedisKind::Embedded {
        return Ok(None);
    }
    if case.system.redis.is_none() {
        let name = case.system.name;
        return Err(CliError::usage(format!("system `{name}` does not use Redis; remove `--redis server`")));
    }

    require_engine()?;
    redis_server::installed_version().map(Some).map_err(CliError::usage)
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
        let first_case = self.source.generate_case(self.seeds.start).map_err(CliError::usage)?;
        prepare_indexed_runs_dir(self.out_dir, |name| self.may_write(name))?;
        interrupt::install_handlers("stopping after the current runs finish");
        self.print_header(&first_case);

        let (finished_runs, error_count) = self.run_seeds();
        // Seeds start in order, and every started seed is completed, so the skipped seeds are the end of the range.
        let skipped_seeds = self.seeds.start + (finished_runs.len() + error_count) as u64..self.seeds.end;

        let runs_to_shrink: &[FinishedRun] = if self.shrink_failures { &finished_runs } else { &[] };
        let trials = runs_to_shrink.iter().filter_map(|run| run.trial.as_ref());
        let shrunk_runs = auto_shrink::shrink_each_finding(trials, self)?;

        let summary = Summary {
            finished_runs: &finished_runs,
            error_count,
            skipped_seeds: &skipped_seeds,
            requested_runs: self.seed_count(),
            shrunk_runs: &shrunk_runs,
        };
        summary.print();
        super::update_index(self.out_dir)?;

        report_scenarios(&finished_runs);
        let misses_coverage = report_coverage(&finished_runs, self.require_coverage);
        let misses_goals = report_goals(&finished_runs, self.seed_count());

        if interrupt::stop_requested() && !skipped_seeds.is_empty() {
            return Err(interrupt::skipped_seeds_error(&skipped_seeds));
        }
        if let Some(run) = finished_runs.iter().find(|run| run.assessment.porcupine.disagreed > 0) {
            return Err(CliError::internal(format!("{DISAGREEMENT} with the files in {}", run.dir.display())));
        }
        if error_count > 0 {
            return Ok(EXIT_HARNESS_FAILURE);
        }

        let mut verdicts: Vec<Overall> = finished_runs.iter().map(|run| run.results.overall).collect();
        if misses_coverage || misses_goals {
            verdicts.push(Overall::Vacuous);
        }
        Ok(worst_exit_code(verdicts.into_iter().map(Overall::exit_code)))
    }

    fn seed_count(&self) -> u64 {
        self.seeds.end - self.seeds.start
    }

    pub(super) fn parallelism(&self) -> usize {
        self.jobs.map_or_else(cpu_count, usize::from)
    }

    fn varies_by_seed(&self) -> bool {
        self.seed_count() > 1 && self.source.varies_by_seed()
    }

    fn print_header(&self, first_case: &Case) {
        print_info(&format_header(first_case, self.varies_by_seed(), &self.seeds));

        let timeouts = first_case.node_kind().server().map(Server::timeouts).unwrap_or_default();
        if is_verbose() && !timeouts.is_empty() {
            let timeouts: Vec<String> = timeouts.iter().map(|timeout| format!("{} s", timeout.as_secs_f64())).collect();
            print_info(&format!("timeouts    {}", timeouts.join(", ")));
        }
    }

    /// Returns the name of a run's directory. It has the system as the user named it, so that a script can predict it.
    pub(super) fn dir_name(&self, case: &Case) -> String {
        run_dir_name_for(self.source.given_name, case)
    }

    /// Returns whether `name` is the directory of one of the runs, or of its shrunk version.
    fn may_write(&self, name: &str) -> bool {
        let system_name = netsplit_core::variant::file_name(self.source.given_name);
        let Some(scenario) = name.strip_prefix(&system_name) else { return false };
        let seeds = scenario.split('-').filter_map(|part| part.parse().ok()).filter(|seed| self.seeds.contains(seed));
        let mut cases = seeds.filter_map(|seed| self.source.generate_case(seed).ok());
        cases.any(|case| {
            let suffix = name.strip_prefix(&self.dir_name(&case));
            suffix.is_some_and(|suffix| suffix.is_empty() || suffix.starts_with('-') && suffix.ends_with("-shrunk"))
        })
    }

    /// Runs the seeds in parallel, and prints them in order. Returns the finished runs and the number of other seeds
    /// that were attempted.
    fn run_seeds(&self) -> (Vec<FinishedRun>, usize) {
        let bar = progress_bar(self.seed_count());
        let mut finished_runs = Vec::new();
        let mut seen_signatures = BTreeSet::new();
        let mut error_count = 0;
        let mut fatal_errors = BTreeSet::new();

        let handle_result = |seed, result: Result<FinishedRun, SeedError>| {
            bar.inc(1);
            let (message, should_continue) = match result {
                Ok(mut run) => {
                    let signatures = Signature::from_results(&run.case, &run.results);
                    if signatures.iter().all(|signature| seen_signatures.contains(signature)) {
                        run.trial = None;
                    }
                    seen_signatures.extend(signatures);

                    bar.suspend(|| self.print_seed(&run));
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
        };

        let jobs = Jobs { at_a_time: self.parallelism(), stop: &interrupt::stop_requested, progress: &|_, _| () };
        jobs.for_each_ordered(self.seeds.clone(), |seed| self.run_seed(seed), handle_result);

        bar.finish_and_clear();
        (finished_runs, error_count)
    }

    fn print_seed(&self, run: &FinishedRun) {
        let layout = match self.seed_count() {
            1 => Layout::Single,
            _ if self.varies_by_seed() => Layout::VariedRange,
            _ => Layout::Range,
        };
        print_run(run, layout);
        if self.print_log {
            print_node_logs(run);
        }
    }
}

/// Formats the header line, such as `redis · register · partition+crash · seed 0`.
fn format_header(first_case: &Case, varies_by_seed: bool, seeds: &Range<u64>) -> String {
    let scenario =
        if varies_by_seed { "workload and faults vary by seed".to_owned() } else { format_scenario(first_case) };
    let seeds = if seeds.end - seeds.start == 1 {
        format!("seed {}", seeds.start)
    } else {
        format!("seeds {}..{}", seeds.start, seeds.end)
    };

    // A design's guarantee can depend on its size.
    let node_count = first_case.nodes.len();
    let is_default_size = node_count == Config::default_nodes(&first_case.registry);
    let size = if is_default_size { String::new() } else { format!(" on {}", format_count(node_count, "node")) };
    format!("{}{size} · {scenario} · {seeds}", first_case.system.name)
}
