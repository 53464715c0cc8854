//! `netsplit run`: runs a range of seeds, prints the verdicts and writes the output files.

mod coverage;
mod exhaustive;
mod notes;
mod seed;
mod seed_error;
mod seed_output;

use std::collections::BTreeSet;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

use netsplit_campaign::execution::directory::RUNS_FILE;
use netsplit_campaign::execution::record::RunOutcome;
use netsplit_campaign::jobs::Jobs;
use netsplit_campaign::output::runs_table::RunsTable;
use netsplit_campaign::specification::cell::Cell;
use netsplit_core::capsule::run_dir_name_for;
use netsplit_core::judge::assessment::Assessment;
use netsplit_core::judge::{Overall, Signature};
use netsplit_core::optional_step;
use netsplit_core::plan::case::Case;
use netsplit_core::plan::{RedisKind, Setting};
use netsplit_core::registry::Registry;

use self::coverage::{report_coverage, report_goals, report_scenarios};
pub(super) use self::seed::FinishedRun;
use self::seed_error::SeedError;
use self::seed_output::{Layout, print_run};
pub(super) use self::seed_output::{format_scenario, format_size};
use super::arguments::{FailFastArgument, JobsArgument, OpenArgument, SeedArguments, with_default};
use super::config::{PlanArguments, PlanSource};
use super::output::{print_info, print_verbatim, warn};
use super::progress_bar::progress_bar;
use super::saved_results::{has_campaign, keep_failing_rows};
use super::summary::Summary;
use super::{
    CliError, EXIT_HARNESS_FAILURE, Result, auto_shrink, interrupt, prepare_indexed_runs_dir, worst_exit_code,
    write_error,
};

const EXAMPLES: &str = "\
Examples:
  Test the default system under partitions and crashes:
    netsplit run

  Test Raft with 20 seeds, each with a different mix of faults:
    netsplit run raft --nemesis swarm --seeds 0..20

  Try every placement of one fault on three nodes:
    netsplit run raft --nodes 3 --exhaustive

  Show why a CRDT is not linearizable:
    netsplit run crdt --model linearizable

  Show that Redis loses acknowledged writes in a power loss:
    netsplit run redis-everysec --workload set --nemesis power-loss

  Read from one replica, and isolate n1 from 4 s to 7 s:
    netsplit run quorum:r=1 --fault isolate=n1,at=4s,for=3s

  Test your own server:
    netsplit run ./netsplit.toml --nemesis partition+crash

Each run writes its report (report.html and report.md), its operations (history.csv and history.jsonl), results.json, \
log.txt and a replay file, capsule.json. A range of seeds also writes runs.csv, with one row per run.";

/// Arguments of `run`.
#[derive(clap::Args)]
#[command(after_help = EXAMPLES, mut_arg("seed", with_default("0")))]
pub(super) struct Arguments {
    #[command(flatten)]
    plan: PlanArguments,
    #[command(flatten, next_help_heading = "Run options")]
    seeds: SeedArguments,
    #[command(flatten)]
    fail_fast: FailFastArgument,
    #[command(flatten)]
    jobs: JobsArgument,
    /// Require the selected faults to affect every possible target (such as each host or network link) in at least one
    /// run, and some run to reach each `sometimes!` mark. If either is missed, exit with code 2 (inconclusive)
    #[arg(long = "require-coverage", alias = "require")]
    require: bool,
    /// Try every placement of one partition, crash, power loss, pause or clock step, instead of random faults
    #[arg(
        long,
        conflicts_with_all = ["seeds", "schedule", "fault", "time_limit", "clients", "rate", "beyond", "core", "require"]
    )]
    exhaustive: bool,
    /// Report failures without shrinking them
    #[arg(long)]
    no_shrink: bool,
    /// Output directory. Each run gets its own subdirectory
    #[arg(short, long, alias = "output", value_name = "DIR", default_value = "results/runs")]
    out: PathBuf,
    #[command(flatten)]
    open: OpenArgument,
}

pub(super) fn run(arguments: &Arguments, registry: &Registry) -> Result<u8> {
    let mut source = arguments.plan.plan_source(registry)?;
    if arguments.exhaustive {
        source.config.left_to_seed.remove(&Setting::Nodes);
    }
    let seeds = arguments.seeds.or_first();

    // A configuration error affects every seed, so report it before any run starts.
    let first_case = source.generate_case(seeds.start)?;
    if first_case.redis == RedisKind::Server && first_case.system.redis.is_none() {
        let name = first_case.system.name;
        return Err(CliError::usage(format!("system `{name}` does not use Redis; remove `--redis server`")));
    }

    let batch = Batch {
        source,
        seeds: seeds.clone(),
        jobs: arguments.jobs,
        fail_fast: arguments.fail_fast.is_set,
        open: arguments.open,
        require_coverage: arguments.require,
        installed_programs: super::check_installation(&*first_case.deployment)?,
        out_dir: &arguments.out,
        print_log: false,
        shrink_failures: !arguments.no_shrink,
    };
    batch.source.warn_about_ignored_flags(&first_case, seeds);
    if arguments.exhaustive { batch.search(&first_case) } else { batch.run() }
}

/// A batch of runs over a range of seeds.
#[expect(clippy::struct_excessive_bools, reason = "each field is an independent flag")]
pub(super) struct Batch<'a> {
    /// Generates the plan for each seed.
    pub(super) source: PlanSource,
    /// The seeds to run.
    pub(super) seeds: Range<u64>,
    pub(super) jobs: JobsArgument,
    /// Whether to start no further run after a failure.
    pub(super) fail_fast: bool,
    pub(super) open: OpenArgument,
    /// Whether the batch is inconclusive unless its faults affect every possible target.
    pub(super) require_coverage: bool,
    /// The lines of the header about the programs that the runs use.
    pub(super) installed_programs: Vec<String>,
    /// The directory that contains the run directories.
    pub(super) out_dir: &'a Path,
    /// Whether to print the nodes' logs.
    pub(super) print_log: bool,
    /// Whether to shrink failing runs.
    pub(super) shrink_failures: bool,
}

impl Batch<'_> {
    /// Runs, checks and saves every seed, prints the results, and returns the exit code.
    pub(super) fn run(&self) -> Result<u8> {
        let first_case = self.source.generate_case(self.seeds.start)?;
        prepare_indexed_runs_dir(self.out_dir, |name| self.may_write(name))?;
        interrupt::install_handlers("stopping after the current runs finish");
        self.print_header(&first_case);

        let SeedResults { mut finished_runs, error_count, table } = self.run_seeds();
        // Seeds start in order, and every started seed is completed, so the skipped seeds are the end of the range.
        let skipped_seeds = self.seeds.start + (finished_runs.len() + error_count) as u64..self.seeds.end;

        let summary = Summary {
            finished_runs: &finished_runs,
            error_count,
            skipped_seeds: &skipped_seeds,
            requested_runs: self.seed_count(),
            shrunk_runs: &[],
        };
        summary.print_verdict();
        finished_runs.iter_mut().try_for_each(|run| self.save_after_verdict(run))?;
        let table_path = self.write_table(table)?;

        let shrunk_runs = auto_shrink::shrink_each_finding(&finished_runs, self)?;
        let summary = Summary {
            finished_runs: &finished_runs,
            error_count,
            skipped_seeds: &skipped_seeds,
            requested_runs: self.seed_count(),
            shrunk_runs: &shrunk_runs,
        };
        summary.emit_json();
        self.explain(&summary)?;
        if let Some(path) = table_path {
            print_verbatim(&format!("table   {}", path.display()));
        }

        report_scenarios(&finished_runs);
        let misses_coverage = report_coverage(&finished_runs, self.require_coverage);
        let misses_goals = report_goals(&finished_runs, self.seed_count(), self.require_coverage);

        if interrupt::stop_requested() && !skipped_seeds.is_empty() {
            return Err(interrupt::skipped_seeds_error(&skipped_seeds));
        }
        finished_runs.iter().try_for_each(FinishedRun::require_agreement)?;
        if error_count > 0 {
            return Ok(EXIT_HARNESS_FAILURE);
        }

        let verdicts = finished_runs.iter().map(|run| run.results.overall);
        let coverage_verdict = (misses_coverage || misses_goals).then_some(Overall::Vacuous);
        Ok(worst_exit_code(verdicts.chain(coverage_verdict).map(Overall::exit_code)))
    }

    /// Explains the worst run, after its verdict has been saved and printed.
    fn explain(&self, summary: &Summary<'_>) -> Result<()> {
        optional_step::attempt("explaining the run", || summary.print_worst_run());
        super::update_index(self.out_dir)?;
        if let Some(dir) = summary.shown_dir() {
            self.open.show_file(&dir.join("report.html"));
        }
        Ok(())
    }

    /// Returns the path of the table, if it was written.
    fn write_table(&self, table: RunsTable) -> Result<Option<PathBuf>> {
        let path = self.out_dir.join(RUNS_FILE);
        if self.seed_count() <= 1 || has_campaign(self.out_dir) {
            return Ok(None);
        }

        keep_failing_rows(self.out_dir, table.as_table())?;
        let is_written = table.write(self.out_dir).map_err(|error| write_error(&path, &error))?;
        Ok(is_written.then_some(path))
    }

    fn seed_count(&self) -> u64 {
        self.seeds.end - self.seeds.start
    }

    fn print_header(&self, first_case: &Case) {
        self.source.header(first_case, &self.seeds).iter().for_each(|line| print_info(line));
        self.installed_programs.iter().for_each(|line| print_info(line));
        if let Some(line) = first_case.deployment.describe_timeouts().filter(|_| super::output::is_verbose()) {
            print_info(&line);
        }

        let scale = first_case.node_timeout_scale();
        if scale > 1 {
            print_info(&format!("The nodes have {scale} times their usual timeouts, which lengthens every pause."));
        }
    }

    /// Returns the name of a run's directory. It has the system as the user named it, so that a script can predict it.
    pub(super) fn dir_name(&self, case: &Case) -> String {
        run_dir_name_for(self.source.given_name, case)
    }

    fn dir_prefix(&self) -> String {
        netsplit_core::variant::file_name(self.source.given_name)
    }

    /// Returns whether `name` is the directory of one of the runs, or of its shrunk version.
    fn may_write(&self, name: &str) -> bool {
        let Some(scenario) = name.strip_prefix(&self.dir_prefix()) else { return false };
        let seeds = scenario.split('-').filter_map(|part| part.parse().ok()).filter(|seed| self.seeds.contains(seed));
        let mut cases = seeds.filter_map(|seed| self.source.generate_case(seed).ok());
        cases.any(|case| {
            let suffix = name.strip_prefix(&self.dir_name(&case));
            suffix.is_some_and(|suffix| suffix.is_empty() || suffix.starts_with('-') && suffix.ends_with("-shrunk"))
        })
    }

    /// Runs the seeds in parallel, and prints them in order.
    fn run_seeds(&self) -> SeedResults {
        let bar = progress_bar(self.seed_count());
        let mut finished_runs = Vec::new();
        let mut kept_signatures = Vec::new();
        let mut table = RunsTable::default();
        let mut error_count = 0;
        let mut fatal_errors = BTreeSet::new();

        let handle_result = |seed, result: Result<FinishedRun, SeedError>| {
            bar.inc(1);
            let (message, should_continue) = match result {
                Ok(mut run) => {
                    let signatures = Signature::from_results(&run.case, &run.results);
                    let count = |signature| kept_signatures.iter().filter(|kept| *kept == signature).count();
                    if signatures.iter().all(|signature| count(signature) >= auto_shrink::MAX_RUNS_PER_FINDING) {
                        run.failure = None;
                    } else {
                        kept_signatures.extend(signatures);
                    }

                    if run.case.seed != seed {
                        let note = format!("Seed {seed} tested too little, so seed {} replaces it.", run.case.seed);
                        bar.suspend(|| print_info(&note));
                    }
                    bar.suspend(|| self.print_seed(&run));
                    run.log_lines = Vec::new();
                    table.add(&cell_of(&run.case), run.case.seed, &run.outcome, &run.assessment);
                    finished_runs.push(run);
                    return true;
                }
                Err(SeedError::Run(message)) => (message, true),
                Err(SeedError::Fatal(message)) => (message, false),
                Err(SeedError::Startup(message)) => (message, !finished_runs.is_empty()),
            };

            // Runs that were already in progress repeat the error that stops the batch.
            if should_continue || fatal_errors.insert(message.clone()) {
                bar.suspend(|| warn(&format!("seed {seed}: {message}")));
            }
            if let Ok(case) = self.source.generate_case(seed) {
                table.add(&cell_of(&case), seed, &RunOutcome::NotRun { why: message }, &Assessment::default());
            }
            error_count += 1;
            should_continue
        };

        let has_failed = AtomicBool::new(false);
        let run_seed = |seed| {
            let result = self.run_or_replace(seed);
            has_failed.fetch_or(!matches!(&result, Ok(run) if !run.results.overall.is_failure()), Ordering::Relaxed);
            result
        };
        let should_stop = || interrupt::stop_requested() || self.fail_fast && has_failed.load(Ordering::Relaxed);
        let jobs = Jobs { stop: &should_stop, ..interrupt::jobs(self.jobs.count()) };
        jobs.for_each_ordered(self.seeds.clone(), run_seed, handle_result);

        bar.finish_and_clear();
        SeedResults { finished_runs, error_count, table }
    }

    fn print_seed(&self, run: &FinishedRun) {
        let layout = match self.seed_count() {
            1 => Layout::Single,
            _ if self.source.varies_scenario(&run.case) => Layout::VariedRange,
            _ => Layout::Range,
        };
        print_run(run, layout);
        run.log_lines.iter().for_each(|line| print_verbatim(line));
    }
}

/// The results of the seeds that were started.
struct SeedResults {
    finished_runs: Vec<FinishedRun>,
    /// The number of seeds that could not run.
    error_count: usize,
    table: RunsTable,
}

fn cell_of(case: &Case) -> Cell {
    Cell::new(case.system.name, case.workload.name, &case.nemeses_and_thresholds())
}
