//! `netsplit explain`: tells the story of a run in the terminal.

use std::io::BufReader;
use std::path::{Path, PathBuf};
use std::time::Duration;

use console::Term;
use netsplit_checker::formats::{self, Format};

use super::output::{self, is_json, print, warn};
use super::replay::ProgramConsent;
use super::{CliError, run_path};
use crate::capsule::{Capsule, capsule_path};
use crate::judge::{Results, check_run};
use crate::plan::case::Case;
use crate::registry::Registry;
use crate::report::{Report, TerminalOptions};
use crate::rerun_command::Launcher;
use crate::simulate::{self, Recording};
use crate::untrusted;
use serde_json::json;

/// Arguments of `explain`.
#[derive(clap::Args)]
#[command(after_help = "Examples:
  netsplit explain
  netsplit explain results/runs/redis-failover-set-partition-0")]
pub(super) struct Arguments {
    /// A run directory, the name of a run in results/runs, or a capsule (replay file) [default: the latest run, or its
    /// shrunk version if there is one]
    run: Option<PathBuf>,
    /// Line width of the report [default: terminal width]
    #[arg(long, value_name = "COLUMNS", value_parser = clap::value_parser!(u16).range(40..=400))]
    width: Option<u16>,
    #[command(flatten)]
    consent: ProgramConsent,
}

/// The exit code is that of the run's verdict.
pub(super) fn explain(arguments: &Arguments, registry: &Registry) -> Result<u8, CliError> {
    let path = &run_path::resolve_preferring_shrunk(arguments.run.as_deref())?;
    let capsule_path = capsule_path(path);
    let (capsule, case) = super::replay::read_capsule(&capsule_path, registry)?;
    arguments.consent.apply(&capsule_path, registry)?;
    let (recording, results) = if path.is_dir() { read_or_run(path, &case)? } else { run_again(&capsule, &case)? };
    let replay = Launcher::current().replay_command(&capsule_path);
    let report = Report { case: &case, recording: &recording, results: &results, replay: &replay, frequency: None };
    output::emit_json("explain", &json!({ "folder": path, "markdown": report.markdown(), "results": results }));
    if !is_json() {
        // It has colours, and what it quotes has none.
        print(report.terminal(terminal_settings(arguments.width)).trim_end());
    }
    Ok(results.overall.exit_code())
}

/// Later than the end of the longest run that a plan can ask for: what files say that is later than this, no run left behind.
const MAX_RUN_DURATION: Duration = Duration::from_secs(1 << 32);

/// The run of a folder. Its files have no messages, so it is done again, unless another version did it and it comes out otherwise.
fn read_or_run(dir: &Path, case: &Case) -> Result<(Recording, Results), CliError> {
    let (recording, results) = read_saved_run(dir)?;
    let replay_result = simulate::run(case).ok().map(|recording| (check_run(case, &recording), recording));
    Ok(match replay_result {
        Some((replay_result, full_recording)) if replay_result.digest == results.digest => {
            (full_recording, Results { experiments: results.experiments, ..replay_result })
        }
        _ => (recording, results),
    })
}

/// What the files of a run hold: all but its messages and what its nodes logged.
fn read_saved_run(dir: &Path) -> Result<(Recording, Results), CliError> {
    let file_error = |name: &str| {
        let path = dir.join(name);
        move |error: &dyn std::fmt::Display| CliError::usage(format!("{}: {error}", path.display()))
    };
    let results: Results =
        untrusted::read_json(&dir.join("results.json")).map_err(|error| file_error("results.json")(&error))?;
    let history = untrusted::open(&dir.join("history.jsonl")).map_err(|error| file_error("history.jsonl")(&error))?;
    let imported = formats::read(BufReader::new(history), Some(Format::Jsonl))
        .map_err(|error| file_error("history.jsonl")(&error))?;
    let times = imported.history.events.iter().map(|event| event.time);
    if times.chain([results.simulated]).any(|time| time > MAX_RUN_DURATION) {
        return Err(file_error("history.jsonl")(&"the recorded times exceed the maximum length of a run"));
    }
    Ok((Recording { history: imported.history, ..Recording::default() }, results))
}

fn run_again(capsule: &Capsule, case: &Case) -> Result<(Recording, Results), CliError> {
    let recording = simulate::run(case).map_err(CliError::internal)?;
    let results = check_run(case, &recording);
    if results.digest != capsule.digest {
        warn("warning: this run differs from its capsule; use `netsplit replay` to see the first difference");
    }
    Ok((recording, results))
}

/// Colours only for a person at a terminal who does not mind them (<https://no-color.org>).
fn terminal_settings(width: Option<u16>) -> TerminalOptions {
    let width = width.map(usize::from).or_else(output::terminal_width).unwrap_or(100);
    TerminalOptions { width, is_coloured: Term::stdout().is_term() && console::colors_enabled() }
}
