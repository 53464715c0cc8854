//! `netsplit explain`: prints a run's report in the terminal.

use std::io::{BufReader, Read};
use std::path::{Path, PathBuf};
use std::time::Duration;

use console::Term;
use netsplit_checker::Verdict;
use netsplit_checker::formats::{self, Format};
use netsplit_core::capsule::capsule_path;
use netsplit_core::judge::{CheckerResult, Results, check_run, run_checkers};
use netsplit_core::pipeline::Trial;
use netsplit_core::plan::case::Case;
use netsplit_core::recording::{Recording, digest};
use netsplit_core::registry::Registry;
use netsplit_core::report::{Report, TerminalOptions};
use netsplit_core::rerun_command::Launcher;
use netsplit_core::{simulate, untrusted};
use serde_json::json;

use super::arguments::OpenArgument;
use super::output::{self, is_json, print, warn};
use super::replay::ProgramConsent;
use super::{CliError, Result, history_source, ignored_flags, run_path};

/// Arguments of `explain`.
#[derive(clap::Args)]
#[command(after_help = "Examples:
  netsplit explain
  netsplit explain results/runs/redis-failover-set-partition-0")]
pub(super) struct Arguments {
    /// A run directory, the name of a run in results/runs, or a capsule (replay file) [default: the latest run, or its
    /// shrunk version if there is one]
    run: Option<PathBuf>,
    /// Line width of the report, from 40 to 400 [default: terminal width]
    #[arg(long, value_name = "COLUMNS", value_parser = clap::value_parser!(u16).range(40..=400))]
    width: Option<u16>,
    #[command(flatten)]
    consent: ProgramConsent,
    #[command(flatten)]
    open: OpenArgument,
}

/// Prints the report and returns the exit code of the run's verdict.
pub(super) fn explain(arguments: &Arguments, registry: &Registry) -> Result<u8> {
    let path = &run_path::resolve_preferring_shrunk(arguments.run.as_deref())?;
    let to_hint = |error| history_hint(path).unwrap_or(error);
    arguments.consent.apply(&capsule_path(path), registry).map_err(to_hint)?;
    if is_json() {
        ignored_flags::warn(&["--width"], "to JSON output");
    }
    let exit_code = print_report(path, arguments.width, registry).map_err(to_hint)?;

    let page = capsule_path(path).with_file_name("report.html");
    if page.is_file() {
        arguments.open.show_file(&page);
    } else {
        ignored_flags::warn(&["--open"], "to a run without report.html; `netsplit view --open` generates the page");
    }
    Ok(exit_code)
}

/// Returns an error that points to `check` if `path` has no capsule, but may be a history or another tool's run.
fn history_hint(path: &Path) -> Option<CliError> {
    const SEARCHED_BYTES: u64 = 1 << 16;
    let has_capsule = if path.is_dir() {
        capsule_path(path).exists()
    } else {
        let mut start = Vec::new();
        untrusted::open(path).ok()?.take(SEARCHED_BYTES).read_to_end(&mut start).ok()?;
        String::from_utf8_lossy(&start).contains("\"netsplit capsule\"")
    };
    (!has_capsule && history_source::resolve_history_file(path).is_file()).then(|| {
        let path = untrusted::shell_quote(&path.to_string_lossy());
        let command = Launcher::current().command("check");
        CliError::usage(format!("{path}: not a netsplit capsule or run; to check a history, use `{command} {path}`"))
    })
}

/// Loads the run of a run directory or a capsule, with its recorded finding first.
pub(super) fn load_trial(path: &Path, registry: &Registry) -> Result<Trial> {
    let capsule_path = capsule_path(path);
    let (capsule, case) = super::replay::read_for_run(&capsule_path, registry)?;
    let replay = || {
        super::replay::require_runnable(&capsule_path, &capsule, &case)?;
        Ok(simulate::run(&case)?)
    };
    let (recording, mut results) = if path.is_dir() {
        load_run_dir(path, &case, replay)?
    } else {
        let recording = replay()?;
        let results = check_run(&case, &recording);
        (recording, results)
    };
    if !path.is_dir() && results.digest != capsule.digest && capsule.bug.is_none() {
        let command = Launcher::current().command("replay");
        warn(&format!("warning: this run differs from its capsule; use `{command}` to compare them"));
    }
    if let Some(signature) = netsplit_core::regressions::recorded_signature(&capsule_path, &capsule) {
        results.put_first(&signature);
    }
    Ok(Trial::new(case, recording, results))
}

/// Prints the JSON document of the report for the run at `path`. Does nothing in text mode.
pub(super) fn emit_report(path: &Path, trial: &Trial) {
    let capsule = capsule_path(path);
    let report = Report::new(trial).with_capsule(&Launcher::current(), &capsule);
    output::emit_json("explain", &json!({ "folder": path, "markdown": report.markdown(), "results": trial.results }));
}

/// Prints the report of a run directory or a capsule, and returns the exit code of its verdict.
fn print_report(path: &Path, width: Option<u16>, registry: &Registry) -> Result<u8> {
    let trial = load_trial(path, registry)?;
    emit_report(path, &trial);

    let capsule = capsule_path(path);
    let report = Report::new(&trial).with_capsule(&Launcher::current(), &capsule);
    if !is_json() {
        // Print the report without sanitizing it, because it contains color codes. The text that it quotes contains
        // none.
        print(report.terminal(terminal_options(width)).trim_end());
    }
    Ok(trial.results.overall.exit_code())
}

/// An upper bound on the duration of any valid plan. A file with a later timestamp cannot come from a real run.
const MAX_RUN_DURATION: Duration = Duration::from_secs(1 << 32);

/// Loads the run in `dir`. The saved files do not include network messages, so the run is replayed. If the replay fails
/// or differs, for example because another version recorded the run, the saved files are used instead.
fn load_run_dir(dir: &Path, case: &Case, replay: impl FnOnce() -> Result<Recording>) -> Result<(Recording, Results)> {
    let (recording, mut results) = read_saved_run(dir)?;
    let reason = match replay() {
        Ok(full_recording) if digest::compute(&full_recording) == results.digest => {
            let replayed = check_run(case, &full_recording);
            return Ok((full_recording, Results { experiments: results.experiments, ..replayed }));
        }
        Ok(_) => "the replay differs from the recorded run".to_owned(),
        Err(error) => error.message,
    };
    warn(&format!("warning: this report lacks the messages and logs that report.html has: {reason}"));
    add_typed_anomalies(&mut results, case, &recording);
    Ok((recording, results))
}

/// Checks the saved history to obtain the typed anomalies, which `results.json` does not store. The saved verdicts do not
/// change, because another version may have reached them. Steps are not compared, because a deployment may add steps.
fn add_typed_anomalies(saved: &mut Results, case: &Case, recording: &Recording) {
    if saved.evidence().next().is_none() {
        return;
    }

    let current = run_checkers(case, &recording.history, &recording.annotations.errors);
    for result in &mut saved.verdicts {
        let Verdict::Invalid(violations) = &mut result.verdict else { continue };
        for evidence in violations {
            let same_violation = current.iter().flat_map(CheckerResult::evidence).find(|other| {
                (&other.anomaly, &other.summary, &other.operations, &other.key)
                    == (&evidence.anomaly, &evidence.summary, &evidence.operations, &evidence.key)
            });
            evidence.typed = same_violation.and_then(|other| other.typed.clone());
        }
    }
}

/// Reads a run from its saved files, which contain everything except network messages and node logs.
fn read_saved_run(dir: &Path) -> Result<(Recording, Results)> {
    let results_path = dir.join("results.json");
    let results: Results =
        untrusted::read_json(&results_path).map_err(|error| CliError::in_file(&results_path, error))?;

    let history_path = dir.join("history.jsonl");
    let history_file = untrusted::open(&history_path).map_err(|error| CliError::in_file(&history_path, error))?;
    let imported = formats::read(BufReader::new(history_file), Some(Format::Jsonl))
        .map_err(|error| CliError::in_file(&history_path, error))?;
    let times = imported.history.events().map(|event| event.time);
    if times.chain([results.simulated]).any(|time| time > MAX_RUN_DURATION) {
        return Err(CliError::in_file(&history_path, "the recorded times exceed the maximum length of a run"));
    }
    Ok((Recording { history: imported.history, ..Recording::default() }, results))
}

/// Returns the report's width and color settings. Color is used only on a terminal, and respects
/// <https://no-color.org>.
fn terminal_options(width: Option<u16>) -> TerminalOptions {
    let width = width.map(usize::from).or_else(output::terminal_width).unwrap_or(output::DEFAULT_COLUMNS);
    TerminalOptions { width, is_coloured: Term::stdout().is_term() && console::colors_enabled() }
}
