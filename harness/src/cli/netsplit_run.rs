//! Implements `netsplit check` for a history that netsplit recorded. The capsule next to the history, or else
//! the history's label, determines which checkers to use.

use std::path::{Path, PathBuf};

use netsplit_checker::judge::Judgement;
use netsplit_checker::linearizable::is_disagreement;
use netsplit_checker::{History, Verdict};
use netsplit_core::capsule::Capsule;
use netsplit_core::judge::assessment::DISAGREEMENT;
use netsplit_core::judge::decide::Untested;
use netsplit_core::judge::stored::{StoredRun, StoredVerdict};
use netsplit_core::judge::{CheckerResult, Overall};
use netsplit_core::plan::case::Case;
use netsplit_core::registry::Registry;
use netsplit_core::report::assessment_text;

use super::check::{CheckRequest, Notes};
use super::check_result::CheckResult;
use super::summary::print_rows;
use super::{CliError, Result, print_info};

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

/// Checks the history as its run was checked, and returns the exit code.
pub(super) fn check(request: CheckRequest<'_>, run: &StoredRun, history: &History, notes: &mut Notes) -> Result<u8> {
    notes.add(format!(
        "using the checkers of the original run (system `{:.200}`, workload `{}`) for {}; use --model to override",
        run.case.plan.system.escape_debug().to_string(),
        run.case.workload.name,
        run.case.checked_model().name()
    ));

    let StoredVerdict { overall, verdicts, vacuous, assessment, .. } =
        run.judge(history, |checkers| request.configure(checkers, notes));
    let mut untested = assessment.untested;
    for CheckerResult { checker, mut verdict } in verdicts {
        if overall == Overall::Vacuous && verdict == Verdict::VALID {
            verdict = Verdict::Valid { vacuous: vacuous.clone() };
        }
        report(request.path, &checker, verdict, std::mem::take(&mut untested), history)?;
    }

    print_rows(&assessment_text::rows(&assessment));
    if overall == Overall::Valid {
        assessment_text::suggestions(&assessment).into_iter().for_each(print_info);
    }
    Ok(overall.exit_code())
}

/// Prints the verdict of a checker, and returns its exit code.
pub(super) fn report(
    path: &Path,
    checker: &str,
    verdict: Verdict,
    untested: Untested,
    history: &History,
) -> Result<u8> {
    if is_disagreement(&verdict) {
        return Err(CliError::internal(format!("{}: {DISAGREEMENT} with this history", path.display())));
    }

    Ok(CheckResult::new(Judgement::from(verdict), untested, history).report(path, checker))
}
