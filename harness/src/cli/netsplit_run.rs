//! Implements `netsplit check` for a history that netsplit recorded. The capsule next to the history determines which
//! checkers to use.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use netsplit_checker::judge::Judgement;
use netsplit_checker::linearizable::is_disagreement;
use netsplit_checker::verdict::catch_panic;
use netsplit_checker::{Checker, History};
use netsplit_core::judge::assessment::DISAGREEMENT;
use netsplit_core::judge::guarantee::Guarantee;
use netsplit_core::model;
use netsplit_report::assessment_text;

use super::CliError;
use super::check::{Notes, history_size, report_verdict};
use super::search_flags::SearchFlags;
use crate::capsule::Capsule;
use crate::judge::worst_exit_code;
use crate::plan::case::Case;
use crate::registry::Registry;

/// The names under which a run stores its history. A user may have compressed the file.
const HISTORY_FILES: [&str; 4] = ["history.jsonl", "history.csv", "history.jsonl.gz", "history.csv.gz"];

/// Returns the capsule of the run that recorded the history file, or `None` if the file is not part of a netsplit run.
pub(super) fn find_capsule(history_path: &Path) -> Option<PathBuf> {
    let is_history = HISTORY_FILES.contains(&history_path.file_name()?.to_str()?);
    Some(history_path.with_file_name("capsule.json")).filter(|capsule| is_history && capsule.is_file())
}

/// Returns the test case that produced the history file.
pub(super) fn find_case(history_path: &Path, registry: &Registry) -> Option<Case> {
    Capsule::read(&find_capsule(history_path)?, registry).ok().map(|(_, case)| case)
}

/// Checks the history with the checkers of `case`, and returns the exit code of the most severe verdict.
pub(super) fn check(
    path: &Path,
    case: &Case,
    history: &History,
    flags: SearchFlags,
    notes: &mut Notes,
) -> Result<u8, CliError> {
    notes.add(format!(
        "using the checkers of the original run (system `{}`, workload `{}`) for {}; use --model to override",
        case.system.name,
        case.workload.name,
        model::name(case.checked_level())
    ));

    let mut checks = case.deployment().history_checks(case, history, &BTreeMap::new());
    flags.apply(&mut checks.checkers, notes);

    let exit_code = run_checkers(path, &checks.checkers, &checks.history)?;

    let guarantees = checks.checkers.iter().filter_map(|checker| Guarantee::for_checker(case, checker.name()));
    let names: Vec<String> = guarantees.map(|guarantee| guarantee.name).collect();
    if exit_code == 0 {
        notes.warn_of(assessment_text::unconfirmed_model(case.model(), names.iter().map(String::as_str)));
    }
    Ok(exit_code)
}

/// Prints the verdict of each checker, and returns the most severe exit code.
pub(super) fn run_checkers(path: &Path, checkers: &[Box<dyn Checker>], history: &History) -> Result<u8, CliError> {
    let mut exit_codes = Vec::new();
    for checker in checkers {
        let verdict = catch_panic(|| checker.check(history));
        if is_disagreement(&verdict) {
            return Err(CliError::internal(format!("{}: {DISAGREEMENT} with this history", path.display())));
        }

        let judgement = Judgement { verdict, levels: BTreeMap::new(), proven: BTreeMap::new() };
        exit_codes.push(report_verdict(path, checker.name(), &judgement, history_size(history)));
    }
    Ok(worst_exit_code(exit_codes.into_iter()))
}
