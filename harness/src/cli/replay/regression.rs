//! The part of `netsplit replay` that saves and runs regression tests.

use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering};

use netsplit_core::capsule::Capsule;
use netsplit_core::pipeline::Trial;
use netsplit_core::registry::Registry;
use netsplit_core::regressions::{self, RegressionStatus};
use netsplit_core::text::format_count;
use serde_json::json;

use super::{Arguments, load_scenario, print_result};
use crate::cli::output::{self, print_important, print_info};
use crate::cli::shrink_progress::with_progress;
use crate::cli::{CliError, Result, cpu_count, print_evidence};

/// Applies the scenario at `path` to the current config, and returns the exit code.
pub(super) fn run(path: &Path, arguments: &Arguments, registry: &Registry) -> Result<u8> {
    let (mut capsule, case) = load_scenario(path, registry)?;
    if let Some(variation) = arguments.shift {
        let case = case.with_plan(regressions::plan_variation(&case, variation))?;
        let trial = Trial::run(case)?;
        print_variation(path, variation, &trial);
        if let Some(file) = &arguments.keep {
            save(file, path, &capsule, &trial)?;
        }
        return Ok(trial.results.overall.exit_code());
    }
    let recorded = capsule.clone();
    if let Some(file) = &arguments.keep {
        capsule = save(file, path, &capsule, &Trial::run(case.clone())?)?;
    }
    let run_count = AtomicUsize::new(0);
    let result = with_progress("running the regression test", |progress| {
        regressions::replay_with_variations(&capsule, &case, cpu_count(), &|| {
            let runs = format_count(run_count.fetch_add(1, Ordering::Relaxed) + 1, "run");
            progress.set_text(format!("running the regression test: {runs}"));
        })
    })?;
    let results = &result.own.results;
    let is_same = super::matches_capsule(&result.own, &recorded);
    output::emit_json("replay", &print_result(path, &recorded, &result.own, is_same));
    if recorded.is_from_other_revision() {
        print_info(super::describe_revision(is_same));
    }

    let line = format!("{:<8} {}", result.kept.label(), result.explain(arguments.keep.as_deref().unwrap_or(path)));
    match result.kept {
        RegressionStatus::Same if arguments.keep.is_some() => {
            print_info("The bug does not occur in this run or in any variation of it.");
        }
        RegressionStatus::Same => {
            print_info("The replay is identical to the recorded run, and no variation reproduces the bug.");
        }
        RegressionStatus::Differs => print_info(&line),
        _ => print_important(&line),
    }
    let has_saved_failure = arguments.keep.is_some() && matches!(result.shown, Some((0, _)));
    Ok(if has_saved_failure { results.overall.exit_code() } else { result.kept.exit_code() })
}

/// Prints the findings of a variation, which has no recorded digest to compare with.
fn print_variation(path: &Path, variation: u64, trial: &Trial) {
    let results = &trial.results;
    print_info(&format!("verdict  {} (variation {variation} of {})", results.overall.label(), path.display()));
    results.evidence().for_each(|(_, evidence)| print_evidence(evidence));
    results.stuck.iter().for_each(|stuck| print_info(&stuck.to_string()));
    let document = json!({ "capsule": path, "shift": variation, "verdict": results.overall, "digest": results.digest });
    output::emit_json("replay", &document);
}

/// Fails if `file`, the value of `--keep`, exists and is not netsplit's output.
pub(super) fn require_replaceable(file: &Path) -> Result<()> {
    let name = file.file_name().unwrap_or_default().to_string_lossy();
    let dir = file.parent().unwrap_or(file);
    netsplit_core::output_dir::require_replaceable(dir, &[name]).map_err(CliError::usage)
}

/// Saves the run to `file` as a regression test for the bug that the capsule at `source_path` was recorded for.
fn save(file: &Path, source_path: &Path, capsule: &Capsule, trial: &Trial) -> Result<Capsule> {
    let saved = regressions::save(file, source_path, capsule, trial).map_err(|error| {
        CliError::usage(format!("cannot write {}: {error}; choose another path with --keep", file.display()))
    })?;
    let bug = saved.bug.clone().unwrap_or_default();
    let bug_name = bug.signature.as_ref().map_or_else(|| "any failure".into(), ToString::to_string);
    let commit = bug.commit.map_or_default(|commit| format!(", at commit {commit}"));
    print_info(&format!("saved    {} as a regression test for {bug_name}{commit}", file.display()));
    Ok(saved)
}
