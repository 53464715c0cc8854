//! Computes a campaign's verdict, exit code and failure reasons from its results.
//!
//! An occasional vacuous run is expected in a large batch. A cell is vacuous only if *none* of its runs is conclusive.

use netsplit_programs::diagnosis::checks::goals::describe_miss;
use netsplit_programs::diagnosis::records::node_errors::CRASH_ERROR_KIND;

use super::FirstRun;
use super::known_issues::KnownIssueState;
use super::outcome::{CellOutcome, DeterminismCheck, Outcome, UnfinishedRuns};
use crate::judge::worst_exit_code;
use crate::regressions::RegressionStatus;
use crate::report::format_count;
use crate::rerun_command::Launcher;

/// Returns the value of the `verdict` field in `results.json` for an exit code.
fn verdict_for_exit_code(exit_code: u8) -> &'static str {
    match exit_code {
        0 => "valid",
        1 => "invalid",
        2 => "unknown",
        3 => "liveness",
        _ => "failed",
    }
}

/// Converts a value of the `verdict` field to the name that summaries display.
pub(crate) fn display_name(verdict: &str) -> &str {
    match verdict {
        "unknown" => "inconclusive",
        "liveness" => "failed to recover",
        "failed" => "error",
        other => other,
    }
}

impl Outcome {
    /// Formats the verdict, with the number of known issues and the shard where they apply. For example:
    /// `valid except for 1 known issue, shard 3/8`.
    pub fn describe(&self) -> String {
        let known_issues = self.accepted.iter().filter(|issue| issue.state == KnownIssueState::Known).count();
        let verdict = verdict_name(self);
        let mut text = if self.exit_code == 0 && known_issues > 0 {
            format!("{verdict} except for {}", format_count(known_issues, "known issue"))
        } else {
            verdict.to_owned()
        };
        let unchecked_count = self.since.as_ref().map_or(0, |diff| diff.unchecked().len());
        if unchecked_count > 0 {
            text = format!("{text}, {} not rechecked", format_count(unchecked_count, "open finding"));
        }
        let shard = self.campaign.shard;
        if shard.is_partial() { format!("{text}, shard {shard}") } else { text }
    }
}

/// Names the verdict of `outcome`. A service that does not start has the exit code of an internal error, but not its name.
fn verdict_name(outcome: &Outcome) -> &str {
    if outcome.exit_code != 70 {
        return display_name(&outcome.verdict);
    }

    let passed_self_checks = outcome.canary.alive && outcome.again.differing == 0;
    let has_lost_worker = outcome.unfinished.iter().any(|runs| runs.kind == "abort");
    if passed_self_checks && !has_lost_worker { "could not run" } else { "internal error" }
}

/// Sets the verdict, the exit code and the reasons in `outcome`.
pub(crate) fn set_verdict(outcome: &mut Outcome) {
    let mut reasons = errors(outcome);
    reasons.extend(violations(outcome));
    reasons.extend(inconclusive_reasons(outcome));
    outcome.exit_code = worst_exit_code(reasons.iter().map(|(code, _)| *code));
    verdict_for_exit_code(outcome.exit_code).clone_into(&mut outcome.verdict);
    outcome.reasons = reasons.into_iter().map(|(_, reason)| reason).collect();
}

/// An exit code and the message that explains it.
type Reason = (u8, String);

/// Returns the errors that make the campaign's results untrustworthy.
fn errors(outcome: &Outcome) -> Vec<Reason> {
    let mut reasons = Vec::new();
    let canary = &outcome.canary;
    if !canary.alive {
        let risk = if canary.shown < canary.least {
            "netsplit may be missing bugs"
        } else {
            "netsplit is not behaving as calibrated"
        };
        reasons.push((70, format!("the canary self-check failed, so {risk}: {}", canary.to_canary())));
    }
    let DeterminismCheck { runs, differ, differing } = &outcome.again;
    if let Some(FirstRun { cell, seed, .. }) = differ.first() {
        let message =
            format!("{differing} of {runs} repeated runs were not deterministic (first: {cell}, seed {seed})");
        let command = Launcher::current().command("check-determinism");
        reasons.push((70, format!("{message}; run `{command}` on that scenario to see the first difference")));
    }
    for UnfinishedRuns { runs, first: FirstRun { cell, seed, .. }, why, .. } in &outcome.unfinished {
        let unfinished_text = format!("{} of {} did not finish", format_count(*runs, "run"), cell.system);
        reasons.push((70, format!("{unfinished_text} (first: {cell}, seed {seed}): {why}")));
    }
    reasons.extend(regression_reasons(outcome, RegressionStatus::Stale, 70, "cannot run"));
    reasons
}

/// Returns a reason for each new finding and each failed regression test.
fn violations(outcome: &Outcome) -> Vec<Reason> {
    let finding_reasons = outcome.new_findings().map(|finding| {
        let is_liveness_failure = finding.signature.checker == "recovery";
        let expired_issue = outcome
            .accepted
            .iter()
            .find(|entry| entry.state == KnownIssueState::Expired && entry.accepted.matches(finding));
        let expired_note = expired_issue.map_or_else(String::new, |entry| {
            format!("; its known-issue entry expired after {}", entry.accepted.until)
        });
        let same_signature_issues =
            outcome.accepted.iter().filter(|entry| entry.accepted.signature == finding.signature.to_string());
        let uncovered_note = same_signature_issues
            .flat_map(|entry| entry.accepted.unaccepted_operations(finding))
            .next()
            .map_or_else(String::new, |(function, first_run)| {
                let noun = if finding.signature.anomaly == CRASH_ERROR_KIND { "crashes" } else { "operations" };
                format!("; its known-issue entry does not cover `{function}` {noun} (first: seed {})", first_run.seed)
            });
        let frequency = finding.describe_frequency();
        (
            if is_liveness_failure { 3 } else { 1 },
            format!("{}: {frequency}{expired_note}{uncovered_note}", finding.title()),
        )
    });
    finding_reasons.chain(regression_reasons(outcome, RegressionStatus::Broken, 1, "failed")).collect()
}

/// Returns a reason with `exit_code` for each regression test that has `status`.
fn regression_reasons(outcome: &Outcome, status: RegressionStatus, exit_code: u8, problem: &str) -> Vec<Reason> {
    let tests = outcome.regressions.iter().filter(|test| test.kept == status);
    tests.map(|test| (exit_code, format!("regression test {} {problem}: {}", test.file, test.why))).collect()
}

/// Returns the reasons why the campaign is inconclusive.
fn inconclusive_reasons(outcome: &Outcome) -> Vec<Reason> {
    let mut reasons = Vec::new();
    for CellOutcome { cell, runs, .. } in &outcome.cells {
        if runs.is_vacuous() {
            reasons.push((2, format!("no run of {cell} could have detected a failure")));
        }
        if runs.unknown > 0 {
            reasons
                .push((2, format!("a checker could not decide in {} of {} runs of {cell}", runs.unknown, runs.runs())));
        }
    }
    reasons.extend(outcome.never_observed.iter().map(|name| (2, describe_miss(name))));
    reasons.extend(regression_reasons(outcome, RegressionStatus::Unreached, 2, "is inconclusive"));
    for change in outcome.since.iter().flat_map(|diff| &diff.unclear) {
        let finding = &change.finding;
        reasons.push((
            2,
            format!(
                "the earlier finding {finding} could not be rechecked; to stop tracking it, list it as a known issue"
            ),
        ));
    }
    if outcome.missing > 0 {
        reasons.push((2, format!("missing runs: {}", outcome.missing)));
    }
    if !outcome.missing_shards.is_empty() {
        reasons.push((2, format!("missing shards: {}", outcome.missing_shards.join(", "))));
    }
    reasons.extend(outcome.cut_short.iter().map(|description| (2, format!("incomplete results: {description}"))));
    // A single shard may skip cells. The whole campaign cannot pass unless every cell was run.
    let cells_without_runs = outcome.cells.iter().filter(|cell| cell.runs.runs() == 0).count();
    if outcome.runs.runs() == 0 || (cells_without_runs > 0 && !outcome.campaign.shard.is_partial()) {
        reasons.push((2, format!("{cells_without_runs} of {} scenarios were never run", outcome.cells.len())));
    }
    reasons
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stored_verdicts_keep_their_values_and_display_the_standard_names() {
        let stored_verdicts = [0, 1, 2, 3, 70].map(verdict_for_exit_code);
        assert_eq!(stored_verdicts, ["valid", "invalid", "unknown", "liveness", "failed"]);
        assert_eq!(
            stored_verdicts.map(display_name),
            ["valid", "invalid", "inconclusive", "failed to recover", "error"]
        );
    }
}
