//! `netsplit shrink`: from a capsule that shows an anomaly to the smallest that still does.

use std::path::{Path, PathBuf};
use std::time::Duration;

use super::output::{self, say};
use super::replay::{Consent, check_repeats, compare, on_other_engine, rerun};
use super::smallest::{Smallest, now};
use super::summary::print_summary;
use super::{Failure, bar, cores, interrupt, named_run};
use crate::again::Caller;
use crate::capsule;
use crate::real_duration;
use crate::registry::Registry;
use crate::shrink::{Options, Shrunk, Size, limits, shrink_within, work};

/// The default time budget for real programs.
const BUDGET_WITH_PROGRAMS: Duration = Duration::from_mins(5);

/// Arguments of `shrink`.
#[derive(clap::Args)]
#[command(after_help = "Examples:
  netsplit shrink
  netsplit shrink results/runs/redis-failover-set-partition-0 --budget 20m")]
pub(super) struct Arguments {
    /// A run directory, the name of a run in results/runs, or a capsule (replay file) [default: the latest run, or its
    /// shrunk version if there is one]
    #[arg(value_name = "RUN")]
    run: Option<PathBuf>,
    /// Maximum wall-clock time. When the time is up, netsplit saves the smallest failing run found so far [default: 300s for
    /// real programs, and a deterministic work limit for simulated systems]
    #[arg(long, value_name = "TIME", value_parser = budget)]
    budget: Option<Duration>,
    /// Number of runs to execute in parallel [default: number of CPU cores]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=1024))]
    jobs: Option<u16>,
    /// Output directory [default: the directory that contains the original run]
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    #[command(flatten)]
    consent: Consent,
}

/// A duration, or a number of seconds.
fn budget(text: &str) -> Result<Duration, String> {
    text.parse()
        .map_or_else(|_| real_duration::parse(text), |seconds| real_duration::validate(Duration::from_secs(seconds)))
}

/// The exit code is that of the verdict of the shrunk run, unless an interrupt ended the search.
pub(super) fn shrink(arguments: &Arguments, registry: &Registry) -> Result<u8, Failure> {
    interrupt::listen("stopping and saving the smallest run found so far");
    let path = capsule::capsule_of(&named_run::smallest(arguments.run.as_deref())?);
    let out = &arguments.out.clone().unwrap_or_else(|| named_run::beside(&path));
    arguments.consent.apply(&path, registry)?;
    check_repeats(&path, registry)?;
    let began = now();
    let (capsule, trial) = rerun(&path, registry)?;
    match compare(&path, &capsule, &trial) {
        Err(_) if capsule.is_of_other_engine() => say(&on_other_engine(&capsule, &trial)),
        same => same?,
    }
    let Some(signature) = trial.signatures().into_iter().next() else {
        let verdict = trial.results.overall.label();
        return Err(Failure::wrong_use(format!(
            "{}: the run is {verdict}, so there is no failure to shrink; pass a failing run",
            path.display()
        )));
    };
    super::make_folder(out)?;
    let before = Size::of(&trial.case);
    let bar = bar::searching();
    let (budget, max_work) = limits(&trial.case, arguments.budget, BUDGET_WITH_PROGRAMS, work::THOROUGH_LIMIT);
    let options = Options {
        jobs: arguments.jobs.map_or_else(cores, usize::from),
        budget: budget.saturating_sub(began.elapsed()),
        stop: &interrupt::came,
        progress: &|size, runs| bar::found(&bar, size, runs),
    };
    let ended = shrink_within(trial, &signature, &options, max_work);
    bar.finish_and_clear();
    let shrunk = ended.map_err(Failure::harness)?;
    let folder = out.join(format!("{}-shrunk", capsule::name(&shrunk.trial.case)));
    shrunk.trial.write(&folder, capsule.redis_version.as_deref()).map_err(|error| super::unwritten(&folder, &error))?;
    super::index(out)?;
    tell(&before, &shrunk, &folder, budget);
    let document = Smallest { before, shrunk, folder };
    output::tell("shrink", &document.document());
    let Smallest { shrunk, .. } = document;
    // Nobody is to take a search that was cut short for one that ended.
    let is_whole = shrunk.is_minimal || !interrupt::came();
    Ok(if is_whole { shrunk.trial.results.overall.exit_code() } else { interrupt::INTERRUPTED })
}

fn tell(before: &Size, shrunk: &Shrunk, folder: &Path, budget: Duration) {
    let Shrunk { trial, signature, is_minimal, runs } = shrunk;
    say(&signature.to_string());
    for line in table(before, &Size::of(&trial.case)) {
        say(&line);
    }
    say("");
    say(&if *is_minimal {
        format!("Minimal after {runs} runs: removing any single fault or operation makes the failure disappear.")
    } else if interrupt::came() {
        format!("Interrupted after {runs} runs. The result may not be minimal.")
    } else if budget == Duration::MAX {
        format!(
            "The work limit was reached after {runs} runs. The result may not be minimal; run `shrink` again to continue."
        )
    } else {
        let budget = humantime::format_duration(budget);
        format!("The {budget} budget ran out after {runs} runs. The result may not be minimal; try a larger --budget.")
    });
    say("The shrunk run was replayed twice with identical results.");
    say("");
    print_summary(trial, trial.results.evidence_of(signature));
    say(&format!("report  {}", folder.join("report.html").display()));
    say(&format!("replay  {}", Caller::here().replay(&folder.join("capsule.json"))));
}

/// What went from what to what.
fn table(before: &Size, after: &Size) -> Vec<String> {
    let seconds = |length: Duration| format!("{} s", length.as_secs_f64());
    let rows = [
        ("", "before".to_owned(), "after".to_owned()),
        ("faults", before.faults.to_string(), after.faults.to_string()),
        ("operations", before.operations.to_string(), after.operations.to_string()),
        ("setup", before.setup.to_string(), after.setup.to_string()),
        ("final reads", before.final_reads.to_string(), after.final_reads.to_string()),
        ("clients", before.clients.to_string(), after.clients.to_string()),
        ("keys", before.keys.to_string(), after.keys.to_string()),
        ("nodes", before.nodes.to_string(), after.nodes.to_string()),
        ("duration", seconds(before.length), seconds(after.length)),
    ];
    rows.iter().map(|(what, before, after)| format!("  {what:<12}{before:>9}{after:>9}")).collect()
}
