//! Formats a campaign's results as Markdown, for `summary.md` and CI job pages, and as text for the terminal.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::time::Duration;

use netsplit_core::report::table::Table;

use super::next_steps::{self, SuspectRange, abbreviate_commit};
use crate::execution::protocol::PlanSize;
use crate::findings::assessments::{self, Assessments};
use crate::findings::known_issues::KnownIssueState;
use crate::findings::outcome::{CellOutcome, FindingChange, Outcome};
use crate::findings::triggers::{OtherTriggers, describe_trigger};
use crate::findings::{Finding, verdict};
use crate::regressions::RegressionStatus;
use crate::report::{escaped_for_markdown, format_count};
use crate::specification::spec::DEFAULT_NAME;

const WRITE_CANNOT_FAIL: &str = "writing to memory does not fail";

/// The maximum number of findings shown in full on one page.
const MAX_DETAILED_FINDINGS: usize = 20;

/// The maximum size of the evidence shown for a finding, in bytes. A GitHub issue is limited to 65,536 characters and a
/// job summary to 1 MiB. The run's report has the full evidence.
const MAX_EVIDENCE_BYTES: usize = 40_000;

/// Explains why an open finding has no other status.
pub(super) const NOT_RECHECKED: &str = "not rechecked because this campaign does not test the system or the workload";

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
        let tally = outcome.tally_for_system(system);
        let inconclusive = tally.vacuous + tally.unknown;
        let counts =
            [tally.runs(), tally.valid, tally.invalid, tally.liveness, inconclusive, tally.runs_without_verdict()]
                .map(|n| n.to_string());
        table.rows.push([vec![system.to_owned()], counts.to_vec(), vec![tally.format_failure_rate()]].concat());
    }
    table
}

/// Like [`systems_table`], but also names the guarantees that the runs were checked for.
pub fn guarantees_table(outcome: &Outcome, assessments: &Assessments) -> Table {
    let mut table = systems_table(outcome);
    table.head.push("checked for".to_owned());
    for row in &mut table.rows {
        row.push(assessments.name_guarantees(&row[0]));
    }
    table
}

/// Returns the limits of the verdict, and the result of the cross-check.
pub fn assessment_lines(outcome: &Outcome, assessments: &Assessments) -> Vec<String> {
    let mut entries: Vec<Entry> = assessments.limits(outcome).into_iter().map(|line| ("note", line)).collect();
    entries.extend(assessments.describe_cross_checks().map(|text| ("checked", format!("linearizability: {text}"))));
    entries.extend(scope_entries(outcome, assessments));
    aligned_lines(&entries)
}

/// Returns what the campaign covered, and what ended it.
fn scope_entries(outcome: &Outcome, assessments: &Assessments) -> impl Iterator<Item = Entry> {
    let ending = assessments.session.as_ref().map(|session| ("ended", session.describe(&outcome.campaign)));
    assessments.scenarios.describe().map(|text| ("covered", text)).into_iter().chain(ending)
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
    let tally = &outcome.runs;
    let count_with_status = |status| outcome.regressions.iter().filter(|regression| regression.kept == status).count();
    let mut lines = vec![
        ("result", tally.describe()),
        ("canary", outcome.canary.to_canary().to_string()),
        (
            "repeated",
            format!(
                "{} in a second process to check determinism; {} differed",
                format_count(outcome.again.runs, "run"),
                outcome.again.differing
            ),
        ),
    ];
    if !outcome.regressions.is_empty() {
        let total = format_count(outcome.regressions.len(), "regression test");
        let (failed_count, unrunnable_count) =
            (count_with_status(RegressionStatus::Broken), count_with_status(RegressionStatus::Stale));
        let mut parts = vec![format!("{total}: {failed_count} failed, {unrunnable_count} could not run")];
        for (status, label) in [
            (RegressionStatus::Unreached, "inconclusive"),
            (RegressionStatus::Differs, "passed with a changed trace"),
            (RegressionStatus::Skipped, "skipped"),
        ] {
            if count_with_status(status) > 0 {
                parts.push(format!("{} {label}", count_with_status(status)));
            }
        }
        lines.push(("replayed", parts.join(", ")));
    }
    lines.push((
        "total",
        format!(
            "{} operations, {} messages, {} ({} took effect), {} of simulated time",
            tally.operations,
            tally.messages,
            format_count(tally.faults, "fault"),
            tally.effective,
            format_simulated_time(tally.simulated_ms),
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
    let Some(diff) = &outcome.since else { return Vec::new() };
    let commit = diff.commit.as_ref().map_or_default(|commit| format!(", commit {}", abbreviate_commit(commit)));
    let baseline = format!(" since {}{commit}, netsplit {}", diff.date, diff.netsplit);
    let format_line = |label: &'static str, baseline: &str, changes: &[FindingChange], date_prefix: &str| {
        let descriptions: Vec<String> = changes.iter().map(|change| describe_change(change, date_prefix)).collect();
        match descriptions.len() {
            0 => (label, format!("none{baseline}")),
            count => (label, format!("{count}{baseline}: {}", descriptions.join("; "))),
        }
    };
    let mut lines = vec![
        format_line("new", &baseline, &diff.new, "reappeared after a fix on"),
        format_line("ongoing", "", &diff.still, "since"),
        format_line("fixed", "", &diff.gone, ""),
    ];
    if !diff.unclear.is_empty() {
        lines.push(format_line("unclear", "", &diff.unclear, "since"));
    }
    let unchecked = diff.unchecked();
    if !unchecked.is_empty() {
        lines.push(("open", format!("{}, {NOT_RECHECKED}: {}", unchecked.len(), unchecked.join("; "))));
    }
    lines
}

fn describe_change(change: &FindingChange, date_prefix: &str) -> String {
    let date_suffix = change.since.as_ref().map_or_default(|date| format!(" ({date_prefix} {date})"));
    let reason_suffix = change.why.as_ref().map_or_default(|reason| format!(": {reason}"));
    format!("{}{date_suffix}{reason_suffix}", change.finding)
}

/// Returns a table of recent campaigns, newest first.
pub(crate) fn history_table(outcome: &Outcome) -> Table {
    let mut table = Table::new(&["date", "commit", "verdict", "runs", "simulated time", "findings", "new", "fixed"]);
    for entry in outcome.nights.iter().rev() {
        let simulated_time = format_simulated_time(entry.simulated_ms);
        let counts = [entry.findings, entry.new.len() as u64, entry.gone.len() as u64].map(|number| number.to_string());
        let commit = entry.commit.as_deref().map_or_default(abbreviate_commit);
        let leading_cells = [&entry.date, commit, verdict::display_name(&entry.verdict)].map(str::to_owned);
        table.rows.push([&leading_cells[..], &[entry.runs.to_string(), simulated_time], &counts].concat());
    }
    table
}

/// Returns the contents of `summary.md`.
pub(crate) fn render(outcome: &Outcome, triggers: &OtherTriggers, assessments: &Assessments) -> String {
    let spec = &outcome.campaign;
    let name =
        if spec.name == DEFAULT_NAME { String::new() } else { format!(" `{}`", escaped_for_markdown(&spec.name)) };
    let mut text = format!(
        "# netsplit campaign{name}: {}\n\n{}netsplit completed {} of {} with seeds {}{}. A scenario combines a system, a workload and a set of faults.\n\n",
        outcome.describe(),
        markdown_list(&change_entries(outcome)),
        format_count(outcome.runs.runs(), "run"),
        format_count(spec.cells.len(), "scenario"),
        spec.format_seeds(),
        if spec.shard.is_partial() { format!(" (shard {})", spec.shard) } else { String::new() },
    );
    text.extend(outcome.reasons.iter().map(|reason| list_item(reason)));
    let warnings = outcome.warnings().map(|remark| ("Warning", remark));
    let remarks: Vec<(&str, String)> =
        warnings.chain(outcome.regression_messages(RegressionStatus::Differs).map(|remark| ("Note", remark))).collect();
    text.extend(remarks.iter().map(|(label, remark)| format!("- {label}: {}\n", escaped_for_markdown(remark))));
    if !outcome.reasons.is_empty() || !remarks.is_empty() {
        text.push('\n');
    }
    text.push_str(&guarantees_table(outcome, assessments).markdown());
    text.push('\n');
    let mut entries = summary_entries(outcome);
    entries.extend(scope_entries(outcome, assessments));
    entries.extend(assessments.skipped().iter().map(|message| ("skipped", message.clone())));
    text.push_str(markdown_list(&entries).trim_end());
    text.push('\n');
    if outcome.new_findings().next().is_some() {
        writeln!(text, "\n## Findings\n\n{FINDINGS_LEGEND}").expect(WRITE_CANNOT_FAIL);
    }
    for finding in outcome.new_findings().take(MAX_DETAILED_FINDINGS) {
        write!(text, "\n### {}\n\n", escaped_for_markdown(&finding.title())).expect(WRITE_CANNOT_FAIL);
        text.push_str(&issue_body(finding, outcome));
        text.push_str(&list_triggers(finding, outcome, triggers));
    }

    let omitted_count = outcome.new_findings().count().saturating_sub(MAX_DETAILED_FINDINGS);
    if omitted_count > 0 {
        writeln!(text, "\nSee `results.json` for {omitted_count} more.").expect(WRITE_CANNOT_FAIL);
    }
    if !outcome.accepted.is_empty() {
        text.push_str("\n## Known issues\n\n");
        text.extend(known_issue_lines(outcome).map(|line| list_item(&line)));
    }
    let never_run = never_run_lines(outcome, assessments);
    if !never_run.is_empty() {
        text.push_str("\n## Scenarios that never ran\n\n");
        text.extend(never_run.iter().map(|line| list_item(line)));
    }
    write_assessments(outcome, assessments, &mut text);
    if outcome.nights.len() > 1 {
        write!(text, "\n## The last {} campaigns\n\n{}", outcome.nights.len(), history_table(outcome).markdown())
            .expect(WRITE_CANNOT_FAIL);
    }
    text
}

/// Names the scenarios without a run, with one line for each system and workload.
fn never_run_lines(outcome: &Outcome, assessments: &Assessments) -> Vec<String> {
    // The other shards have the remaining scenarios.
    if outcome.campaign.shard.is_partial() {
        return Vec::new();
    }

    let mut nemeses: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for CellOutcome { cell, .. } in outcome.cells.iter().filter(|cell| cell.runs.runs() == 0) {
        nemeses.entry(format!("{}/{}", cell.system, cell.workload)).or_default().push(cell.nemesis.replace(',', "+"));
    }

    let cells = nemeses.iter().map(|(name, nemeses)| format!("{name} under {}", nemeses.join(", ")));
    let seeds = assessments.scenarios.never_run().into_iter();
    cells.chain(seeds.map(|seeds| format!("the application's scenarios of `--seeds {seeds:?}`"))).collect()
}

fn write_assessments(outcome: &Outcome, assessments: &Assessments, text: &mut String) {
    for (index, (system, assessment)) in assessments.of_systems(outcome).enumerate() {
        if index == 0 {
            text.push_str("\n## Scope of the verdict\n\n");
        }

        writeln!(text, "- **{}**", escaped_for_markdown(system)).expect(WRITE_CANNOT_FAIL);
        for line in assessments::describe(assessment) {
            writeln!(text, "  - {}", escaped_for_markdown(&line)).expect(WRITE_CANNOT_FAIL);
        }
    }
}

fn list_item(text: &str) -> String {
    format!("- {}\n", escaped_for_markdown(text))
}

fn format_simulated_time(ms: u64) -> String {
    humantime::format_duration(Duration::from_secs(ms / 1000)).to_string()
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
        let has_signature = |finding: &Finding| finding.signature.to_string() == issue.accepted.signature;
        let status = match issue.state {
            KnownIssueState::Known if issue.runs == 0 => {
                "a failing run from an earlier campaign still fails".to_owned()
            }
            KnownIssueState::Known => format!("seen in {}", format_count(issue.runs, "run")),
            KnownIssueState::Expired => format!("expired, and seen in {}", format_count(issue.runs, "run")),
            KnownIssueState::Gone if outcome.findings.iter().any(has_signature) => {
                "not seen with these faults and operations, but the same failure has another trigger".to_owned()
            }
            KnownIssueState::Gone => "not seen in this campaign (once the bug is fixed, delete this entry so that it \
                                      cannot hide a regression)"
                .to_owned(),
        };
        format!("{}; {status}", issue.describe())
    })
}

/// Lists the other triggers of a finding in Markdown.
pub(crate) fn list_triggers(finding: &Finding, outcome: &Outcome, triggers: &OtherTriggers) -> String {
    let mut text = String::new();
    for trigger in triggers.of(finding, outcome).into_iter().take(MAX_DETAILED_FINDINGS) {
        let location =
            trigger.folder.clone().unwrap_or_else(|| format!("{}, seed {}", trigger.first.cell, trigger.first.seed));
        text.push_str(&list_item(&format!("{}: {location}", describe_trigger(trigger))));
    }
    if text.is_empty() { text } else { format!("\nThe same failure also occurred under other faults:\n\n{text}") }
}

/// Formats a finding as the body of an issue: its frequency, its evidence and the commands that reproduce it.
pub fn issue_body(finding: &Finding, outcome: &Outcome) -> String {
    let first_run = &finding.first;
    let mut text = match finding.runs {
        0 => "No run in this campaign failed in this way, but a failing run from an earlier campaign still fails.\n"
            .to_owned(),
        runs => format!(
            "{} failed in this way. The first failure was in scenario `{}` with seed {}.\n",
            format_count(runs, "run"),
            first_run.cell,
            first_run.seed
        ),
    };
    if let Some(shrunk) = &finding.shrunk {
        let (size_before, size_after) = &shrunk.sizes;
        let size = |size: &PlanSize| {
            format!(
                "{}, {} and {}",
                format_count(size.faults, "fault"),
                format_count(size.operations, "operation"),
                format_count(size.nodes, "node")
            )
        };
        write!(text, "\n{}\n\n", escaped_for_markdown(&shrunk.summary)).expect(WRITE_CANNOT_FAIL);
        let mut steps = shrunk.steps.iter().map(|step| list_item(step));
        let evidence_start = text.len();
        while let Some(step) = steps.next() {
            if text.len() - evidence_start + step.len() > MAX_EVIDENCE_BYTES {
                writeln!(text, "- See the report for {}.", format_count(1 + steps.count(), "more step"))
                    .expect(WRITE_CANNOT_FAIL);
                break;
            }
            text.push_str(&step);
        }
        let (size_before, size_after) = (size(size_before), size(size_after));
        let size_sentence = if size_before == size_after {
            format!("The failing run has {size_after}, and shrinking removed none of them.")
        } else {
            format!("netsplit shrank the failing run from {size_before} to {size_after}.")
        };
        let minimality_sentence =
            if shrunk.is_minimal { "The result is minimal." } else { "A smaller failing run may exist." };
        write!(text, "\n{size_sentence} {minimality_sentence}\n").expect(WRITE_CANNOT_FAIL);
    }
    if let Some(reason) = &finding.not_shrunk {
        write!(text, "\nThe failing run was not shrunk: {}\n", escaped_for_markdown(reason)).expect(WRITE_CANNOT_FAIL);
    }
    if let Some(range) = SuspectRange::find(finding, &outcome.nights) {
        write!(text, "\n{}\n\n", range.describe()).expect(WRITE_CANNOT_FAIL);
        text.extend(range.commits().iter().map(|commit| list_item(commit)));
    }

    let commands = next_steps::commands(finding, outcome);
    write!(text, "\n{}\n\n```sh\n{commands}```\n", next_steps::INSTRUCTIONS).expect(WRITE_CANNOT_FAIL);
    text
}
