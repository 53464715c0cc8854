//! Performs a replay for debugging: with changed programs, with an output directory, or up to a given time.
//!
//! Such a replay is expected to differ from its capsule, so a difference is not an error.

use std::path::Path;
use std::time::Duration;

use netsplit_core::capsule::{Capsule, LOG_FILE};
use netsplit_core::pipeline::Trial;
use netsplit_core::plan::case::Case;
use netsplit_core::recording::Recording;
use netsplit_core::registry::Registry;
use netsplit_core::regressions;
use netsplit_programs::config_types::NO_REPLAY_REASON;
use netsplit_programs::diagnosis::debug_options::{DebugError, DebugOptions, DebugOutput, StopAction};
use netsplit_programs::simulate::run_with_debugging;
use serde_json::json;

use super::debug_flags::Until;
use super::failure::FailureStatus;
use super::out_dir::OutDir;
use super::{Arguments, require_runnable, stop};
use crate::cli::output::{self, print_important, print_info, print_progress};
use crate::cli::summary::print_summary;
use crate::cli::{CliError, Result};

/// Replays the capsule at `path`, and returns the exit code of the verdict or of the action at the stop.
pub(super) fn replay(path: &Path, arguments: &Arguments, registry: &Registry) -> Result<u8> {
    let (capsule, mut case) = super::read_for_run(path, registry)?;
    if let Some(variation) = arguments.shift {
        case = case.with_plan(regressions::plan_variation(&case, variation))?;
    }
    let (case, flags) = (arguments.changes.apply(case)?, &arguments.debug);
    if flags.until.is_some() && case.is_nondeterministic() {
        return Err(CliError::usage(format!("--until is not available: {NO_REPLAY_REASON}")));
    }
    let mut options = flags.to_options(&case)?;
    require_runnable(path, &capsule, &case)?;
    let prepare_dir = |dir: &Path| OutDir::prepare(dir, &options.output_names(), path);
    let out_dir = flags.out.as_deref().map(prepare_dir).transpose()?;
    match flags.until {
        Some(Until::Time(time)) => options.stop_at = Some(time),
        Some(Until::Violation) => {
            let violation = stop::find_violation(path, &capsule, &case, options.gdb.as_mut())?;
            options.stop_at = Some(violation.time);
            if let Some((StopAction::Exec { node, .. }, violation_node)) =
                options.stop_action.as_mut().zip(violation.node).filter(|_| flags.lacks_exec_node())
            {
                *node = violation_node;
            }
        }
        Some(Until::Crash) => super::gdb_flags::stop_at_first_crash(&case, &mut options)?,
        None => {}
    }

    let (recording, debug_output) = run(&case, &options, out_dir.as_ref())?;
    if options.stop_action.is_none() && (options.gdb.is_none() || options.out_dir.is_some()) {
        crate::cli::crashes::print_crashes(&recording);
    }
    // gdb can continue the run to its end.
    let was_completed_in_gdb = debug_output.stopped_at.is_none() && debug_output.action_exit_code.is_some();
    let exit_code = if let Some(stop_time) = options.stop_at.filter(|_| !was_completed_in_gdb) {
        report_stop(path, stop_time, &recording, &debug_output)?
    } else {
        let trial = Trial::check(case, recording);
        if let Some(out_dir) = &out_dir {
            out_dir.write_run(&trial)?;
        }
        report_run(path, &capsule, &trial);
        debug_output.action_exit_code.unwrap_or(trial.results.overall.exit_code())
    };
    let names = [vec!["report.html".to_owned(), LOG_FILE.to_owned()], options.output_names()].concat();
    let print = if options.stop_action.is_some() { print_progress } else { print_info };
    for entry in out_dir.iter().flat_map(|out_dir| out_dir.existing_paths(&names)) {
        print(&format!("saved    {}", entry.display()));
    }
    Ok(exit_code)
}

/// Runs the case. The log is saved even if the run does not reach its end.
fn run(case: &Case, options: &DebugOptions, out_dir: Option<&OutDir>) -> Result<(Recording, DebugOutput)> {
    let (result, mut debug_output) = run_with_debugging(case, options);
    match (&result, out_dir) {
        (Err(unfinished_run), Some(out_dir)) => out_dir.write_file(LOG_FILE, unfinished_run.log.as_bytes())?,
        (Ok(recording), Some(out_dir)) if options.stop_at.is_some() || debug_output.error.is_some() => {
            out_dir.write_partial_run(recording)?;
        }
        _ => {}
    }
    let recording = result.map_err(|unfinished_run| CliError::internal(unfinished_run.reason))?;
    match debug_output.error.take() {
        Some(error @ DebugError::Usage(_)) => Err(CliError::usage(error)),
        Some(error) => Err(CliError::internal(error)),
        None => Ok((recording, debug_output)),
    }
}

/// Reports a run that should have stopped at `stop_time`, and returns the exit code.
fn report_stop(path: &Path, stop_time: Duration, recording: &Recording, debug_output: &DebugOutput) -> Result<u8> {
    let Some(stopped_at) = debug_output.stopped_at else {
        return Err(CliError::usage(format!(
            "--until {} is after the end of the run, which is at {}",
            stop::format_time(stop_time),
            stop::format_time(recording.simulated)
        )));
    };
    if let Some(exit_code) = debug_output.action_exit_code {
        return Ok(exit_code);
    }
    stop::print_node_states(recording);
    output::emit_json("replay", &json!({ "capsule": path, "stopped_at_ms": stopped_at.as_millis() }));
    Ok(0)
}

/// Prints the result of a complete run, and whether the recorded failure still occurs.
fn report_run(path: &Path, capsule: &Capsule, trial: &Trial) {
    let (results, status) = (&trial.results, FailureStatus::new(path, capsule, trial));
    let is_identical = super::matches_capsule(trial, capsule);
    super::print_run_and_verdict(path, capsule, trial);
    print_info(&format!("digest   {} (capsule: {})", results.digest, capsule.digest));
    print_info(if is_identical {
        "The operations and the timing of the messages are the same as in the recorded run."
    } else if capsule.is_from_other_revision() {
        super::describe_revision(false)
    } else {
        "The replay differs from the recorded run."
    });
    print_important(&status.describe());
    match status {
        FailureStatus::Different { .. } | FailureStatus::Unidentified(_) | FailureStatus::New(_) => {
            print_summary(trial, results.evidence().next().map(|(_, evidence)| evidence));
        }
        FailureStatus::Inconclusive => {
            if let Some(reason) = &results.vacuous {
                print_info(&format!("reason   {reason}"));
            }
        }
        FailureStatus::Same(_) | FailureStatus::Gone | FailureStatus::NoFailure => {}
    }
    let document = json!({
        "capsule": path, "verdict": results.overall, "digest": results.digest, "same": is_identical,
        "failure": status.as_str(),
    });
    output::emit_json("replay", &document);
}
