//! Prints what a range of seeds has not tested.

use netsplit_core::plan::default_mix::count_scenarios;
use netsplit_diagnosis::checks::goals::{Goals, describe_miss};

use super::FinishedRun;
use crate::cli::output::{is_verbose, print_info};
use crate::judge::coverage::Coverage;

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

/// Prints the `sometimes` conditions that no run observed. Returns `true` if they make the batch inconclusive, which is
/// never the case for a single seed.
pub(super) fn report_goals(finished_runs: &[FinishedRun], seed_count: u64) -> bool {
    let mut goals = Goals::default();
    finished_runs.iter().filter(|run| run.results.was_checked()).for_each(|run| goals.merge(&run.notes.goals));
    let missed_goals = goals.missed();
    let label = if seed_count > 1 { "inconclusive:" } else { "note   " };
    for name in missed_goals.iter().take(MAX_LISTED_TARGETS) {
        print_info(&format!("{label} {}", describe_miss(name)));
    }
    if missed_goals.len() > MAX_LISTED_TARGETS {
        print_info(&format!("{label} {} conditions in total were never observed", missed_goals.len()));
    }
    seed_count > 1 && !missed_goals.is_empty()
}

/// Prints how many of an application's scenarios have run, and the seeds for the other scenarios.
pub(super) fn report_scenarios(finished_runs: &[FinishedRun]) {
    if let [first_run, _, ..] = finished_runs
        && let Some(count) = count_scenarios(&first_run.case)
    {
        let seeds: Vec<u64> = finished_runs.iter().map(|run| run.case.seed).collect();
        print_info(&format!("covered {}", describe_scenarios(&seeds, count)));
    }
}

/// `seeds` are in ascending order. A seed that could not run leaves a gap.
fn describe_scenarios(seeds: &[u64], count: u64) -> String {
    let is_missing = |candidate: &u64| seeds.iter().all(|seed| seed % count != candidate % count);
    let first_seed = seeds[0] % count;
    let missing_seeds: Vec<u64> = (first_seed..first_seed + count).filter(is_missing).collect();
    match missing_seeds.first().zip(missing_seeds.last()) {
        Some((first, last)) => format!(
            "{} of {count} scenarios; `--seeds {first}..{}` runs the rest",
            count - missing_seeds.len() as u64,
            last + 1
        ),
        None => format!("all {count} scenarios; more seeds repeat them with other times"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_suggested_seeds_complete_the_list() {
        assert_eq!(describe_scenarios(&[0, 1], 5), "2 of 5 scenarios; `--seeds 2..5` runs the rest");
        assert_eq!(describe_scenarios(&[9, 11, 12], 5), "3 of 5 scenarios; `--seeds 5..9` runs the rest");
        assert!(describe_scenarios(&[4, 5, 6], 2).starts_with("all 2 "));
    }
}
