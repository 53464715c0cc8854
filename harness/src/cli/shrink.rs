//! `netsplit shrink`: reduces a failing run to the smallest run that has the same anomaly.

use std::path::PathBuf;
use std::time::Duration;

use netsplit_core::registry::Registry;
use netsplit_core::rerun_command::Launcher;
use netsplit_core::shrink::{ShrinkResult, Size, search_limits, work};
use netsplit_core::{capsule, real_duration};

use super::arguments::{JobsArgument, OpenArgument};
use super::auto_shrink::{ShrunkRun, now, shrink_with_progress};
use super::output::{self, print_info, print_verbatim};
use super::replay::{ProgramConsent, describe_revision, matches_capsule, require_replayable, rerun, verify_replay};
use super::shrink_progress::with_progress;
use super::summary::print_summary;
use super::{CliError, Result, interrupt, run_path};

/// The default time budget for real programs.
const REAL_PROGRAM_BUDGET: Duration = Duration::from_mins(5);

/// Arguments of `shrink`.
#[derive(clap::Args)]
#[command(after_help = "Examples:
  netsplit shrink
  netsplit shrink results/runs/redis-failover-set-partition-0 --budget 20m")]
pub(super) struct Arguments {
    /// A run directory, the name of a run in results/runs, or a capsule (replay file) [default: the latest run, or its
    /// shrunk version if there is one]
    run: Option<PathBuf>,
    /// Maximum wall-clock time. When the time is up, netsplit saves the smallest failing run found so far [default:
    /// 300s for real programs, and a deterministic work limit for simulated systems]
    #[arg(long, value_name = "TIME", value_parser = parse_budget)]
    budget: Option<Duration>,
    #[command(flatten)]
    jobs: JobsArgument,
    /// Output directory [default: the directory that contains the original run]
    #[arg(short, long, alias = "output", value_name = "DIR")]
    out: Option<PathBuf>,
    #[command(flatten)]
    open: OpenArgument,
    #[command(flatten)]
    consent: ProgramConsent,
}

/// Parses a duration with a unit, or a plain number of seconds.
fn parse_budget(text: &str) -> Result<Duration, String> {
    text.parse()
        .map_or_else(|_| real_duration::parse(text), |seconds| real_duration::validate(Duration::from_secs(seconds)))
}

/// Returns the exit code of the shrunk run's verdict, or 130 if shrinking was interrupted.
pub(super) fn shrink(arguments: &Arguments, registry: &Registry) -> Result<u8> {
    interrupt::install_handlers("stopping and saving the smallest run found so far");
    let path = capsule::capsule_path(&run_path::resolve_preferring_shrunk(arguments.run.as_deref())?);
    let out_dir = &arguments.out.clone().unwrap_or_else(|| run_path::derived_runs_dir(&path));
    arguments.consent.apply(&path, registry)?;
    require_replayable(&path, registry)?;
    let started_at = now();
    let (capsule, trial) = with_progress("replaying the original run", |_| rerun(&path, registry))?;
    match verify_replay(&path, &capsule, &trial) {
        Err(_) if capsule.is_from_other_revision() => print_info(describe_revision(matches_capsule(&trial, &capsule))),
        // A regression test runs the current config, so it need not match its recording.
        Err(_) if capsule.bug.is_some() => {}
        // Shrinking depends only on the history and the timing, not on the contents of messages and logs.
        Err(_) if matches_capsule(&trial, &capsule) => {}
        comparison => comparison?,
    }
    let signatures = trial.signatures();
    let recorded_signature = netsplit_core::regressions::recorded_signature(&path, &capsule);
    let Some(signature) =
        recorded_signature.filter(|recorded| signatures.contains(recorded)).or(signatures.into_iter().next())
    else {
        let verdict = trial.results.overall.label();
        let advice = if capsule.verdict.is_failure() {
            "`replay` looks for the recorded failure in variations of the run"
        } else {
            "pass a failing run"
        };
        return Err(CliError::usage(format!(
            "{}: the run is {verdict}, so there is no failure to shrink; {advice}",
            path.display()
        )));
    };
    let shrunk_name = format!("{}-shrunk", capsule::run_dir_name(&trial.case));
    super::prepare_indexed_runs_dir(out_dir, |name| name == shrunk_name)?;
    let original_size = Size::from_plan(&trial.case);
    let (budget, max_work) =
        search_limits(&trial.case, arguments.budget, REAL_PROGRAM_BUDGET, work::THOROUGH_WORK_LIMIT);
    let limits = (arguments.jobs.count(), budget.saturating_sub(started_at.elapsed()), max_work);
    let shrink_result = shrink_with_progress(trial, &signature, limits).map_err(CliError::internal)?;
    let dir = out_dir.join(format!("{}-shrunk", capsule::run_dir_name(&shrink_result.trial.case)));
    let saved = shrink_result.trial.write(&dir).and_then(|()| capsule::update_latest_link(&dir));
    saved.map_err(|error| super::write_error(&dir, &error))?;
    super::update_index(out_dir)?;

    let run = ShrunkRun { original_size, shrunk: shrink_result, dir };
    print_result(&run, budget);
    arguments.open.show_file(&run.dir.join("report.html"));
    output::emit_json("shrink", &run.to_json());

    // An interrupted search must not look like a completed search.
    let is_complete = run.shrunk.is_minimal || !interrupt::stop_requested();
    Ok(if is_complete { run.shrunk.trial.results.overall.exit_code() } else { interrupt::EXIT_INTERRUPTED })
}

fn print_result(ShrunkRun { original_size, shrunk, dir }: &ShrunkRun, budget: Duration) {
    let ShrinkResult { trial, signature, is_minimal, runs } = shrunk;
    print_info(&signature.to_string());
    for line in size_table(original_size, &Size::from_plan(&trial.case)) {
        print_info(&line);
    }
    print_info("");
    print_info(&if *is_minimal {
        format!("Minimal after {runs} runs: removing any single fault or operation makes the failure disappear.")
    } else if interrupt::stop_requested() {
        format!("Interrupted after {runs} runs. The result may not be minimal.")
    } else if budget == Duration::MAX {
        format!(
            "The work limit was reached after {runs} runs. The result may not be minimal; run `shrink` again to continue."
        )
    } else {
        let budget = humantime::format_duration(budget);
        format!("The {budget} budget ran out after {runs} runs. The result may not be minimal; try a larger --budget.")
    });
    print_info("The shrunk run was replayed twice with identical results.");
    print_info("");
    print_summary(trial, trial.results.evidence_of(signature));
    print_verbatim(&format!("report  {}", dir.join("report.html").display()));
    print_verbatim(&format!("replay  {}", Launcher::current().replay_command(&dir.join("capsule.json"))));
    super::summary::print_debug_command(trial, dir);
}

/// Formats a table that compares the run's size before and after shrinking.
fn size_table(size_before: &Size, size_after: &Size) -> Vec<String> {
    let row = |label: &str, cell: fn(&Size) -> String| {
        format!("  {label:<12}{:>9}{:>9}", cell(size_before), cell(size_after))
    };
    vec![
        format!("  {:<12}{:>9}{:>9}", "", "before", "after"),
        row("faults", |size| size.faults.to_string()),
        row("operations", |size| size.operations.to_string()),
        row("setup", |size| size.setup.to_string()),
        row("final reads", |size| size.final_reads.to_string()),
        row("clients", |size| size.clients.to_string()),
        row("keys", |size| size.keys.to_string()),
        row("nodes", |size| size.nodes.to_string()),
        row("duration", |size| format!("{} s", size.length.as_secs_f64())),
    ]
}
