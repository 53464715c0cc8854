//! Formats a campaign's results as Markdown, for `summary.md` and CI job pages, and as text for the terminal.

use std::fmt::Write;
use std::path::Path;
use std::time::Duration;

use super::accepted::KnownIssueState;
use super::canary::Canary;
use super::commits;
use super::findings::Finding;
use super::outcome::Outcome;
use super::protocol::PlanSize;
use super::regressions::RegressionStatus;
use super::since::FindingChange;
use super::verdict;
#[doc(hidden)]
pub use crate::compat::in_summary::*;
use crate::report::{count, escaped_for_markdown};
use crate::rerun_command::Launcher;
use netsplit_report::table::Table;

const WRITE_CANNOT_FAIL: &str = "writing to memory does not fail";

/// The maximum number of findings shown in full on one page.
const MAX_DETAILED_FINDINGS: usize = 20;

/// The maximum size of the evidence shown for a finding, in bytes. A GitHub issue is limited to 65,536 characters and a
/// job summary to 1 MiB. The run's report has the full evidence.
const MAX_EVIDENCE_BYTES: usize = 40_000;

/// Explains the format of [`Finding::title`] to a reader who has not seen one before.
const FINDINGS_LEGEND: &str = "A finding is a group of runs that failed in the same way. Its title has the form \
    `system/checker/anomaly`, followed by the faults that trigger it.";

/// Returns the number of runs with each verdict, per system.
pub fn systems_table(outcome: &Outcome) -> Table {
    let mut table = Table::new(&[
        "system",
        "runs",
        "valid",
        "invalid",
        "failed to recover",
        "inconclusive",
        "errors",
        "failure rate",
    ]);
    for system in outcome.systems() {
        let runs = outcome.tally_for_system(system);
        let inconclusive = runs.vacuous + runs.unknown;
        let counts = [runs.runs(), runs.valid, runs.invalid, runs.liveness, inconclusive, runs.without_verdict()]
            .map(|n| n.to_string());
        table.rows.push([vec![system.to_owned()], counts.to_vec(), vec![runs.failure_rate()]].concat());
    }
    table
}

/// The label and the text of a summary line.
type Entry = (&'static str, String);

/// Formats entries for the terminal, with their texts aligned.
fn aligned_lines(entries: &[Entry]) -> Vec<String> {
    entries.iter().map(|(label, text)| format!("{label:<8} {text}")).collect()
}

/// Returns the lines that summarize the whole campaign.
pub fn summary_lines(outcome: &Outcome) -> Vec<String> {
    aligned_lines(&summary_entries(outcome))
}

fn summary_entries(outcome: &Outcome) -> Vec<Entry> {
    let runs = &outcome.runs;
    let canary = Canary { runs: outcome.canary.runs, shown: outcome.canary.shown };
    let count_with_status = |count_with_status: RegressionStatus| {
        outcome.regressions.iter().filter(|regression| regression.kept == count_with_status).count()
    };
    let mut lines = vec![
        ("result", runs.describe()),
        ("canary", canary.to_string()),
        (
            "repeated",
            format!(
                "{} in a second process to check determinism; {} differed",
                count(outcome.again.runs, "run"),
                outcome.again.differing
            ),
        ),
    ];
    if !outcome.regressions.is_empty() {
        let total = count(outcome.regressions.len(), "regression test");
        let (broken, stale) = (count_with_status(RegressionStatus::Broken), count_with_status(RegressionStatus::Stale));
        let mut line = format!("{total}: {broken} failed, {stale} could not run");
        for (status, label) in [
            (RegressionStatus::Unreached, "inconclusive"),
            (RegressionStatus::Differs, "passed with a changed trace"),
            (RegressionStatus::Skipped, "skipped"),
        ] {
            if count_with_status(status) > 0 {
                write!(line, ", {} {label}", count_with_status(status)).expect(WRITE_CANNOT_FAIL);
            }
        }
        lines.push(("replayed", line));
    }
    lines.push((
        "total",
        format!(
            "{} operations, {} messages, {} faults ({} took effect), {} of simulated time",
            runs.operations,
            runs.messages,
            runs.faults,
            runs.effective,
            humantime::format_duration(Duration::from_secs(runs.simulated_ms / 1000)),
        ),
    ));
    lines
}

/// Returns the lines that list the changes since an earlier campaign, such as `new      1 since 2026-12-23, commit
/// 1a2b3c4d5e6f, netsplit 0.2.0: …`. Returns no lines if there is no earlier campaign.
pub fn change_lines(outcome: &Outcome) -> Vec<String> {
    aligned_lines(&change_entries(outcome))
}

fn change_entries(outcome: &Outcome) -> Vec<Entry> {
    let Some(since) = &outcome.since else { return Vec::new() };
    let commit =
        since.commit.as_ref().map(|commit| format!(", commit {}", abbreviate_commit(commit))).unwrap_or_default();
    let baseline = format!(" since {}{commit}, netsplit {}", since.date, since.netsplit);
    let format_line = |name: &'static str, baseline: &str, changes: &[FindingChange], date_prefix: &str| {
        let descriptions: Vec<String> = changes.iter().map(|change| describe_change(change, date_prefix)).collect();
        let number = if descriptions.is_empty() { "none".to_owned() } else { descriptions.len().to_string() };
        let colon = if descriptions.is_empty() { "" } else { ": " };
        (name, format!("{number}{baseline}{colon}{}", descriptions.join("; ")))
    };
    let mut lines = vec![
        format_line("new", &baseline, &since.new, "reappeared after a fix on"),
        format_line("ongoing", "", &since.still, "since"),
        format_line("fixed", "", &since.gone, ""),
    ];
    if !since.unclear.is_empty() {
        lines.push(format_line("unclear", "", &since.unclear, "since"));
    }
    lines
}

fn describe_change(change: &FindingChange, date_prefix: &str) -> String {
    let since = change.since.as_ref().map(|date| format!(" ({date_prefix} {date})")).unwrap_or_default();
    let why = change.why.as_ref().map(|why| format!(": {why}")).unwrap_or_default();
    format!("{}{since}{why}", change.finding)
}

/// Abbreviates a commit hash to 12 characters.
fn abbreviate_commit(commit: &str) -> &str {
    commits::parse_hash(commit).and_then(|commit| commit.get(..12)).unwrap_or(commit)
}

/// Returns a table of recent campaigns, newest first.
fn history_table(outcome: &Outcome) -> Table {
    let mut table = Table::new(&["date", "commit", "verdict", "runs", "simulated time", "findings", "new", "fixed"]);
    for entry in outcome.nights.iter().rev() {
        let simulated = humantime::format_duration(Duration::from_secs(entry.simulated_ms / 1000)).to_string();
        let counts = [entry.findings, entry.new.len() as u64, entry.gone.len() as u64].map(|number| number.to_string());
        let commit = entry.commit.as_deref().map(abbreviate_commit).unwrap_or_default();
        let leading_cells = [&entry.date, commit, verdict::label(&entry.verdict)].map(str::to_owned);
        table.rows.push([&leading_cells[..], &[entry.runs.to_string(), simulated], &counts].concat());
    }
    table
}

/// Returns the contents of `summary.md`.
pub fn markdown(outcome: &Outcome) -> String {
    let spec = &outcome.campaign;
    let mut text = format!(
        "# netsplit campaign `{}`: {}\n\n{}netsplit completed {} of {} with seeds {}{}. A scenario combines a system, a workload and a set of faults.\n\n",
        escaped_for_markdown(&spec.name),
        outcome.describe(),
        markdown_list(&change_entries(outcome)),
        count(outcome.runs.runs(), "run"),
        count(spec.cells.len(), "scenario"),
        spec.format_seeds(),
        if spec.shard.is_partial() { format!(" (shard {})", spec.shard) } else { String::new() },
    );
    text.extend(outcome.reasons.iter().map(|reason| format!("- {}\n", escaped_for_markdown(reason))));
    let warnings = outcome.warnings().map(|remark| ("Warning", remark));
    let remarks: Vec<(&str, String)> =
        warnings.chain(outcome.regression_messages(RegressionStatus::Differs).map(|remark| ("Note", remark))).collect();
    text.extend(remarks.iter().map(|(label, remark)| format!("- {label}: {}\n", escaped_for_markdown(remark))));
    if !outcome.reasons.is_empty() || !remarks.is_empty() {
        text.push('\n');
    }
    text.push_str(&systems_table(outcome).markdown());
    text.push('\n');
    text.push_str(markdown_list(&summary_entries(outcome)).trim_end());
    text.push('\n');
    if outcome.new_findings().next().is_some() {
        writeln!(text, "\n## Findings\n\n{FINDINGS_LEGEND}").expect(WRITE_CANNOT_FAIL);
    }
    outcome.new_findings().take(MAX_DETAILED_FINDINGS).for_each(|finding| write_finding(finding, outcome, &mut text));
    let omitted_count = outcome.new_findings().count().saturating_sub(MAX_DETAILED_FINDINGS);
    if omitted_count > 0 {
        writeln!(text, "\nSee `results.json` for {omitted_count} more.").expect(WRITE_CANNOT_FAIL);
    }
    if !outcome.accepted.is_empty() {
        text.push_str("\n## Known issues\n\n");
        text.extend(known_issue_lines(outcome).map(|line| format!("- {}\n", escaped_for_markdown(&line))));
    }
    if outcome.nights.len() > 1 {
        write!(text, "\n## The last {} campaigns\n\n{}", outcome.nights.len(), history_table(outcome).markdown())
            .expect(WRITE_CANNOT_FAIL);
    }
    text
}

/// Formats entries as a Markdown list with bold labels, followed by a blank line. Returns an empty string if there are
/// no entries.
fn markdown_list(entries: &[Entry]) -> String {
    let line = |(label, text): &Entry| format!("- **{label}**: {}\n", escaped_for_markdown(text));
    let text: String = entries.iter().map(line).collect();
    if text.is_empty() { text } else { text + "\n" }
}

/// Returns one status line for each known issue.
pub fn known_issue_lines(outcome: &Outcome) -> impl Iterator<Item = String> {
    outcome.accepted.iter().map(|issue| {
        let status = match issue.state {
            KnownIssueState::Known => format!("seen in {}", count(issue.runs, "run")),
            KnownIssueState::Expired => format!("expired, and seen in {}", count(issue.runs, "run")),
            KnownIssueState::Gone => {
                "not seen in this campaign (once the bug is fixed, delete this entry so that it cannot hide a regression)".to_owned()
            }
        };
        format!("{}; {status}", issue.describe())
    })
}

/// Describes how often a finding occurred, such as `3 runs failed`.
pub fn frequency(finding: &Finding) -> String {
    match finding.runs {
        0 => "a failing run from an earlier campaign still fails".to_owned(),
        runs => format!("{} failed", count(runs, "run")),
    }
}

fn write_finding(finding: &Finding, outcome: &Outcome, text: &mut String) {
    write!(text, "\n### {}\n\n", escaped_for_markdown(&finding.title())).expect(WRITE_CANNOT_FAIL);
    text.push_str(&issue_body(finding, outcome));
}

/// Returns the command that replays a finding from the campaign directory.
pub(super) fn replay_command(finding: &Finding, dir: &str) -> String {
    Launcher::for_system(&finding.signature.system).replay_command(&Path::new(dir).join("capsule.json"))
}

/// Returns the command that finds the commit that introduced a finding, if the finding is new since a known commit.
pub fn bisect_command(finding: &Finding, dir: &Path, outcome: &Outcome) -> Option<String> {
    let since = outcome.since.as_ref().filter(|since| since.commit.is_some() && since.commit != outcome.commit)?;
    let is_new = since.new.iter().any(|change| change.finding == finding.title());
    is_new.then(|| Launcher::for_system(&finding.signature.system).command(&format!("bisect {}", dir.display())))
}

/// Formats a finding as the body of an issue: its frequency, its evidence and the commands that reproduce it.
pub fn issue_body(finding: &Finding, outcome: &Outcome) -> String {
    let first = &finding.first;
    let mut text = match finding.runs {
        0 => "No run in this campaign failed in this way, but a failing run from an earlier campaign still fails.\n"
            .to_owned(),
        runs => format!(
            "{} failed in this way. The first failure was in scenario `{}` with seed {}.\n",
            count(runs, "run"),
            first.cell,
            first.seed
        ),
    };
    if let Some(shrunk) = &finding.shrunk {
        let (before, after) = &shrunk.sizes;
        let size = |size: &PlanSize| {
            format!(
                "{}, {} and {}",
                count(size.faults, "fault"),
                count(size.operations, "operation"),
                count(size.nodes, "node")
            )
        };
        write!(text, "\n{}\n\n", escaped_for_markdown(&shrunk.summary)).expect(WRITE_CANNOT_FAIL);
        let mut steps = shrunk.steps.iter().map(|step| format!("- {}\n", escaped_for_markdown(step)));
        let written_bytes = text.len();
        while let Some(step) = steps.next() {
            if text.len() - written_bytes + step.len() > MAX_EVIDENCE_BYTES {
                writeln!(text, "- See the report for {}.", count(1 + steps.count(), "more step"))
                    .expect(WRITE_CANNOT_FAIL);
                break;
            }
            text.push_str(&step);
        }
        let (before, after) = (size(before), size(after));
        let change = if before == after {
            format!("The failing run has {after}, and shrinking removed none of them.")
        } else {
            format!("netsplit shrank the failing run from {before} to {after}.")
        };
        let minimal = if shrunk.is_minimal { "The result is minimal." } else { "A smaller failing run may exist." };
        write!(text, "\n{change} {minimal}\n").expect(WRITE_CANNOT_FAIL);
    }
    if let Some(why) = &finding.not_shrunk {
        write!(text, "\nThe failing run was not shrunk: {}\n", escaped_for_markdown(why)).expect(WRITE_CANNOT_FAIL);
    }
    let params = outcome.campaign.run_params(&first.cell, first.seed);
    text.push_str("\n```sh\n");
    if finding.runs > 0 {
        writeln!(text, "# Reproduce the original run:\n{}", params.command()).expect(WRITE_CANNOT_FAIL);
    }
    if let Some(dir) = &finding.folder {
        writeln!(
            text,
            "# Replay the recorded run, from the campaign's output directory:\n{}",
            replay_command(finding, dir)
        )
        .expect(WRITE_CANNOT_FAIL);
        text.extend(
            bisect_command(finding, Path::new(dir), outcome)
                .map(|command| format!("# Find the commit that introduced the failure:\n{command}\n")),
        );
    }
    text.push_str("```\n");
    text
}
