//! `netsplit check` of a history of netsplit's own: beside it lies the capsule, which says what the run was held to.

use std::collections::BTreeMap;
use std::path::Path;

use netsplit_checker::History;
use netsplit_checker::judge::Judgement;

use super::check::{history_size, report_verdict};
use super::output::warn;
use super::source::display_path;
use crate::capsule::Capsule;
use crate::judge::{run_checkers, worst_exit_code};
use crate::plan::case::Case;
use crate::registry::Registry;

/// The run of which `history` is the file; `None` for a history from elsewhere.
pub(super) fn find_case(history: &Path) -> Option<Case> {
    let capsule = history.with_file_name("capsule.json");
    let has_standard_name = history.file_name().is_some_and(|name| name == "history.jsonl");
    let loaded_capsule = has_standard_name.then(|| Capsule::read(&capsule, &Registry::builtin()).ok())?;
    loaded_capsule.map(|(_, case)| case)
}

/// Judges the history by all checkers of its run; returns the exit code of the worst verdict.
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
