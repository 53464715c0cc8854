//! Prints what a range of seeds has not tested.

use netsplit_core::judge::coverage::Coverage;
use netsplit_core::judge::scenario_coverage::{RunCoverage, ScenarioCoverage};
use netsplit_programs::diagnosis::checks::goals::{Goals, describe_miss, describe_unreached_marks};

use super::FinishedRun;
use crate::cli::output::{is_verbose, print_info, warn};

/// The maximum number of missed coverage targets to list.
const MAX_LISTED_TARGETS: usize = 12;

/// Prints the combined fault coverage of the runs, and the missed targets if `require_coverage` is set. Returns `true`
/// if coverage is required but incomplete.
pub(super) fn report_coverage(finished_runs: &[FinishedRun], require_coverage: bool) -> bool {
    let mut coverage = Coverage::default();
    for run in finished_runs {
        coverage.merge(&run.coverage);
    }
    let lines = if require_coverage || is_verbose() { coverage.summary_lines() } else { Vec::new() };
    for (index, line) in lines.iter().enumerate() {
        print_info(&format!("{:<8}{line}", if index == 0 { "covered" } else { "" }));
    }
    let missing_targets = coverage.uncovered_goals();
    if !require_coverage || missing_targets.is_empty() {
        return false;
    }
    let listed_targets = missing_targets.iter().take(MAX_LISTED_TARGETS).cloned().collect::<Vec<_>>().join("; ");
    let unlisted_count = missing_targets.len().saturating_sub(MAX_LISTED_TARGETS);
    let unlisted_suffix = if unlisted_count > 0 { format!("; and {unlisted_count} more") } else { String::new() };
    print_info(&format!("missing {listed_targets}{unlisted_suffix}"));
    print_info(
        "inconclusive: --require-coverage was not met; run more seeds or choose faults that reach the missing targets",
    );
    true
}

/// Prints the `sometimes` conditions and the marks that no run observed. Returns `true` if they make the batch
/// inconclusive. A condition does that in a range of seeds, and a mark only if coverage is required.
pub(super) fn report_goals(finished_runs: &[FinishedRun], seed_count: u64, require_coverage: bool) -> bool {
    let mut goals = Goals::default();
    finished_runs.iter().filter(|run| run.results.was_checked()).for_each(|run| goals.merge(&run.notes.goals));
    let missed_goals = goals.missed();
    let has_marks = finished_runs.iter().any(|run| !run.case.registry.hooks(run.case.system).marks.is_empty());
    if has_marks && !missed_goals.is_empty() {
        let marks = describe_unreached_marks(&missed_goals);
        if require_coverage {
            warn(&format!("--require-coverage was not met: {marks}"));
        } else if seed_count > 1 {
            print_info(&format!("note    {marks}"));
        }
        return require_coverage;
    }

    let label = if seed_count > 1 { "inconclusive:" } else { "note   " };
    for name in missed_goals.iter().take(MAX_LISTED_TARGETS) {
        print_info(&format!("{label} {}", describe_miss(name)));
    }
    if missed_goals.len() > MAX_LISTED_TARGETS {
        print_info(&format!("{label} {} conditions in total were never observed", missed_goals.len()));
    }
    seed_count > 1 && !missed_goals.is_empty()
}

/// Prints how many of an application's scenarios a range of seeds has covered.
pub(super) fn report_scenarios(finished_runs: &[FinishedRun]) {
    let mut coverage = ScenarioCoverage::default();
    for run in finished_runs {
        coverage.add(run.case.seed, &RunCoverage::new(&run.case, &run.results));
    }

    if finished_runs.len() > 1
        && let Some(text) = coverage.describe()
    {
        print_info(&format!("covered {text}"));
    }
}
