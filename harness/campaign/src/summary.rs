//! The outcome for people: as Markdown, for a file and a CI's page, and as a sheet for a terminal.

use std::fmt::Write;
use std::path::Path;
use std::time::Duration;

use super::accepted::State;
use super::canary::Canary;
use super::commits;
use super::findings::Finding;
use super::outcome::Outcome;
use super::protocol::Sizes;
use super::regressions::Kept;
use super::since::Change;
use super::verdict;
use crate::again::Caller;
use crate::report::{count, escaped_for_markdown};
use netsplit_report::table::Table;

const MEMORY: &str = "writing to memory does not fail";

/// So many findings are shown in full on one page.
const MOST_TOLD: usize = 20;

/// The longest evidence that is shown of a finding, in bytes: an issue of GitHub's has room for 65536 characters, and the page of a job
/// for a mebibyte. The report has all of it.
const LONGEST_EVIDENCE_BYTES: usize = 40_000;

/// Explains the format of [`Finding::title`] to a reader who has not seen one before.
const FINDINGS_LEGEND: &str = "A finding is a group of runs that failed in the same way. Its title has the form \
    `system/checker/anomaly`, followed by the faults that trigger it.";

/// Returns the number of runs with each verdict, per system.
pub fn systems(outcome: &Outcome) -> Table {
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
        let runs = outcome.of_system(system);
        let inconclusive = runs.vacuous + runs.unknown;
        let numbers = [runs.runs(), runs.valid, runs.invalid, runs.liveness, inconclusive, runs.without_verdict()]
            .map(|n| n.to_string());
        table.rows.push([vec![system.to_owned()], numbers.to_vec(), vec![runs.failure_rate()]].concat());
    }
    table
}

/// What the whole campaign did, in lines.
pub fn lines(outcome: &Outcome) -> Vec<String> {
    let runs = &outcome.runs;
    let canary = Canary { runs: outcome.canary.runs, shown: outcome.canary.shown };
    let kept = |kept: Kept| outcome.regressions.iter().filter(|one| one.kept == kept).count();
    let mut lines = vec![
        format!("result   {}", runs.describe()),
        format!("canary   {canary}"),
        format!(
            "repeated {} in a second process to check determinism; {} differed",
            count(outcome.again.runs, "run"),
            outcome.again.differing
        ),
    ];
    if !outcome.regressions.is_empty() {
        let all = count(outcome.regressions.len(), "regression test");
        let (broken, stale) = (kept(Kept::Broken), kept(Kept::Stale));
        let mut line = format!("replayed {all}: {broken} failed, {stale} could not run");
        for (kind, what) in [
            (Kept::Unreached, "inconclusive"),
            (Kept::Differs, "passed with a changed trace"),
            (Kept::Skipped, "skipped"),
        ] {
            if kept(kind) > 0 {
                write!(line, ", {} {what}", kept(kind)).expect(MEMORY);
            }
        }
        lines.push(line);
    }
    lines.push(format!(
        "total    {} operations, {} messages, {} faults ({} took effect), {} of simulated time",
        runs.operations,
        runs.messages,
        runs.faults,
        runs.effective,
        humantime::format_duration(Duration::from_secs(runs.simulated_ms / 1000)),
    ));
    lines
}

/// What is new since an earlier campaign, in lines: `new      1 since 2026-12-23, commit 1a2b3c4d5e6f, netsplit 0.2.0: …`. None if there
/// is no earlier one.
pub fn changes(outcome: &Outcome) -> Vec<String> {
    let Some(since) = &outcome.since else { return Vec::new() };
    let commit = since.commit.as_ref().map(|commit| format!(", commit {}", short(commit))).unwrap_or_default();
    let then = format!(" since {}{commit}, netsplit {}", since.date, since.netsplit);
    let line = |name: &str, then: &str, changes: &[Change], word: &str| {
        let all: Vec<String> = changes.iter().map(|change| describe(change, word)).collect();
        let number = if all.is_empty() { "none".to_owned() } else { all.len().to_string() };
        let colon = if all.is_empty() { "" } else { ": " };
        format!("{name:<8} {number}{then}{colon}{}", all.join("; "))
    };
    let mut lines = vec![
        line("new", &then, &since.new, "reappeared after a fix on"),
        line("ongoing", "", &since.still, "since"),
        line("fixed", "", &since.gone, ""),
    ];
    if !since.unclear.is_empty() {
        lines.push(line("unclear", "", &since.unclear, "since"));
    }
    lines
}

fn describe(change: &Change, word: &str) -> String {
    let since = change.since.as_ref().map(|day| format!(" ({word} {day})")).unwrap_or_default();
    let why = change.why.as_ref().map(|why| format!(": {why}")).unwrap_or_default();
    format!("{}{since}{why}", change.finding)
}

/// A commit as people write it.
fn short(commit: &str) -> &str {
    commits::plain(commit).and_then(|commit| commit.get(..12)).unwrap_or(commit)
}

/// The last campaigns, the newest first.
fn nights(outcome: &Outcome) -> Table {
    let mut table = Table::new(&["date", "commit", "verdict", "runs", "simulated time", "findings", "new", "fixed"]);
    for night in outcome.nights.iter().rev() {
        let simulated = humantime::format_duration(Duration::from_secs(night.simulated_ms / 1000)).to_string();
        let numbers =
            [night.findings, night.new.len() as u64, night.gone.len() as u64].map(|number| number.to_string());
        let commit = night.commit.as_deref().map(short).unwrap_or_default();
        let what = [&night.date, commit, verdict::label(&night.verdict)].map(str::to_owned);
        table.rows.push([&what[..], &[night.runs.to_string(), simulated], &numbers].concat());
    }
    table
}

/// The text of `summary.md`.
pub fn markdown(outcome: &Outcome) -> String {
    let spec = &outcome.campaign;
    let mut text = format!(
        "# netsplit campaign `{}`: {}\n\n{}netsplit completed {} of {} with seeds {}{}. A scenario combines a system, a workload and a set of faults.\n\n",
        escaped_for_markdown(&spec.name),
        outcome.describe(),
        listed(&changes(outcome)),
        count(outcome.runs.runs(), "run"),
        count(spec.cells.len(), "scenario"),
        spec.seeds_in_words(),
        if spec.shard.is_part() { format!(" (shard {})", spec.shard) } else { String::new() },
    );
    text.extend(outcome.reasons.iter().map(|reason| format!("- {}\n", escaped_for_markdown(reason))));
    let warnings = outcome.warnings().map(|remark| ("Warning", remark));
    let remarks: Vec<(&str, String)> =
        warnings.chain(outcome.remarks(Kept::Differs).map(|remark| ("Note", remark))).collect();
    text.extend(remarks.iter().map(|(word, remark)| format!("- {word}: {}\n", escaped_for_markdown(remark))));
    if !outcome.reasons.is_empty() || !remarks.is_empty() {
        text.push('\n');
    }
    text.push_str(&systems(outcome).markdown());
    text.push('\n');
    text.push_str(listed(&lines(outcome)).trim_end());
    text.push('\n');
    if outcome.new_findings().next().is_some() {
        writeln!(text, "\n## Findings\n\n{FINDINGS_LEGEND}").expect(MEMORY);
    }
    outcome.new_findings().take(MOST_TOLD).for_each(|finding| tell(finding, outcome, &mut text));
    let more = outcome.new_findings().count().saturating_sub(MOST_TOLD);
    if more > 0 {
        writeln!(text, "\nSee `results.json` for {more} more.").expect(MEMORY);
    }
    if !outcome.accepted.is_empty() {
        text.push_str("\n## Known issues\n\n");
        text.extend(accepted(outcome).map(|line| format!("- {}\n", escaped_for_markdown(&line))));
    }
    if outcome.nights.len() > 1 {
        write!(text, "\n## The last {} campaigns\n\n{}", outcome.nights.len(), nights(outcome).markdown())
            .expect(MEMORY);
    }
    text
}

/// Lines that begin with a name, as a list with an empty line after it; nothing of none.
fn listed(lines: &[String]) -> String {
    let line = |line: &String| {
        let (name, description) = line.split_once(' ').unwrap_or((line, ""));
        format!("- **{name}**: {}\n", escaped_for_markdown(description.trim_start()))
    };
    let text: String = lines.iter().map(line).collect();
    if text.is_empty() { text } else { text + "\n" }
}

/// What became of the findings that the project has accepted.
pub fn accepted(outcome: &Outcome) -> impl Iterator<Item = String> {
    outcome.accepted.iter().map(|one| {
        let seen = match one.state {
            State::Known => format!("seen in {}", count(one.runs, "run")),
            State::Expired => format!("expired, and seen in {}", count(one.runs, "run")),
            State::Gone => {
                "not seen in this campaign (once the bug is fixed, delete this entry so that it cannot hide a regression)".to_owned()
            }
        };
        format!("{}; {seen}", one.describe())
    })
}

/// Describes how often a finding occurred, such as `3 runs failed`.
pub fn frequency(finding: &Finding) -> String {
    match finding.runs {
        0 => "a failing run from an earlier campaign still fails".to_owned(),
        runs => format!("{} failed", count(runs, "run")),
    }
}

fn tell(finding: &Finding, outcome: &Outcome, text: &mut String) {
    write!(text, "\n### {}\n\n", escaped_for_markdown(&finding.title())).expect(MEMORY);
    text.push_str(&body(finding, outcome));
}

/// The command that replays a finding, from the folder of the campaign.
pub(super) fn replay(finding: &Finding, folder: &str) -> String {
    Caller::of(&finding.signature.system).replay(&Path::new(folder).join("capsule.json"))
}

/// The command that finds the commit that brought a finding, if it is new since one that is known.
pub fn bisect(finding: &Finding, folder: &Path, outcome: &Outcome) -> Option<String> {
    let since = outcome.since.as_ref().filter(|since| since.commit.is_some() && since.commit != outcome.commit)?;
    let is_new = since.new.iter().any(|change| change.finding == finding.title());
    is_new.then(|| Caller::of(&finding.signature.system).command(&format!("bisect {}", folder.display())))
}

/// A finding as an issue's text: what, how often, why, and how to see it again.
pub fn body(finding: &Finding, outcome: &Outcome) -> String {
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
        let size = |size: &Sizes| {
            format!(
                "{}, {} and {}",
                count(size.faults, "fault"),
                count(size.operations, "operation"),
                count(size.nodes, "node")
            )
        };
        write!(text, "\n{}\n\n", escaped_for_markdown(&shrunk.summary)).expect(MEMORY);
        let mut steps = shrunk.steps.iter().map(|step| format!("- {}\n", escaped_for_markdown(step)));
        let written_bytes = text.len();
        while let Some(step) = steps.next() {
            if text.len() - written_bytes + step.len() > LONGEST_EVIDENCE_BYTES {
                writeln!(text, "- See the report for {}.", count(1 + steps.count(), "more step")).expect(MEMORY);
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
        write!(text, "\n{change} {minimal}\n").expect(MEMORY);
    }
    if let Some(why) = &finding.not_shrunk {
        write!(text, "\nThe failing run was not shrunk: {}\n", escaped_for_markdown(why)).expect(MEMORY);
    }
    let draw = outcome.campaign.draw(&first.cell, first.seed);
    text.push_str("\n```sh\n");
    if finding.runs > 0 {
        writeln!(text, "# Reproduce the original run:\n{}", draw.command()).expect(MEMORY);
    }
    if let Some(folder) = &finding.folder {
        writeln!(text, "# Replay the recorded run, from the campaign's output directory:\n{}", replay(finding, folder))
            .expect(MEMORY);
        text.extend(
            bisect(finding, Path::new(folder), outcome)
                .map(|command| format!("# Find the commit that introduced the failure:\n{command}\n")),
        );
    }
    text.push_str("```\n");
    text
}
