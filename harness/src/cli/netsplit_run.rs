//! Implements `netsplit check` for a history that netsplit recorded. The capsule next to the history determines which
//! checkers to use.

use std::collections::BTreeMap;
use std::path::Path;

use netsplit_checker::History;
use netsplit_checker::judge::Judgement;

use super::check::{history_size, report_verdict};
use super::history_source::display_path;
use super::output::warn;
use crate::capsule::Capsule;
use crate::judge::{run_checkers, worst_exit_code};
use crate::plan::case::Case;
use crate::registry::Registry;

/// Returns the test case that produced the history file, or `None` if the history is not part of a netsplit run.
pub(super) fn find_case(history_path: &Path) -> Option<Case> {
    let capsule_path = history_path.with_file_name("capsule.json");
    let has_standard_name =
        history_path.file_name().is_some_and(|name| name == "history.jsonl" || name == "history.jsonl.gz");
    let loaded_capsule = has_standard_name.then(|| Capsule::read(&capsule_path, &Registry::builtin()).ok())?;
    loaded_capsule.map(|(_, case)| case)
}

/// Checks the history with all checkers of the original run, and returns the exit code of the most severe verdict.
pub(super) fn check(path: &Path, case: &Case, history: &History) -> u8 {
    let (system, workload, level) = (case.system.name, case.workload.name, case.applicable_claim().level.description());
    warn(&format!(
        "{}: using the checkers of the original run (system `{system}`, workload `{workload}`, consistency model \
         {level}); use --model to override",
        display_path(path)
    ));
    worst_exit_code(run_checkers(case, history, &std::collections::BTreeMap::new()).into_iter().map(|checker_result| {
        let judgement = Judgement { verdict: checker_result.verdict, levels: BTreeMap::new(), proven: BTreeMap::new() };
        report_verdict(path, &checker_result.checker, &judgement, history_size(history))
    }))
}
