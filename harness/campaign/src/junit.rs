//! Renders a campaign's outcome as `JUnit` XML for CI systems, with one test suite per system and one test case per
//! scenario.

use std::fmt::Write;
use std::path::Path;

use super::findings::{Finding, FirstRun};
use super::known_issues::KnownIssueReport;
use super::outcome::{CellOutcome, Outcome};
use super::regressions::RegressionStatus;
use super::spec::Spec;
use super::summary;
#[doc(hidden)]
pub use crate::compat::in_junit::*;
use crate::judge::checks::goals::describe_miss;
use crate::report::format_count;
use crate::untrusted::escape_for_file;

/// Returns the contents of `junit.xml`.
pub fn render_xml(outcome: &Outcome) -> String {
    let mut suites = outcome.systems().into_iter().map(|system| system_suite(outcome, system)).collect::<Vec<_>>();
    suites.push(self_check_suite(outcome));
    let count_cases = |predicate: fn(&TestCase) -> bool| {
        suites.iter().flat_map(|suite| &suite.cases).filter(|case| predicate(case)).count()
    };
    let mut text = String::from("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n");
    let (tests, failures, errors) =
        (count_cases(|_| true), count_cases(TestCase::is_failure), count_cases(TestCase::is_error));
    let Spec { name, shard, .. } = &outcome.campaign;
    let name = escape_xml(&if shard.is_partial() { format!("{name}, shard {shard}") } else { name.clone() });
    let total_seconds = format_seconds(outcome.runs.simulated_ms);
    writeln!(
        text,
        "<testsuites name=\"{name}\" tests=\"{tests}\" failures=\"{failures}\" errors=\"{errors}\" time=\"{total_seconds}\">"
    )
    .expect(WRITE_CANNOT_FAIL);
    for suite in &suites {
        suite.write_xml(&mut text);
    }
    text.push_str("</testsuites>\n");
    text
}

fn format_seconds(milliseconds: u64) -> String {
    format!("{}.{:03}", milliseconds / 1000, milliseconds % 1000)
}

const WRITE_CANNOT_FAIL: &str = "writing to memory does not fail";

struct Suite {
    name: String,
    cases: Vec<TestCase>,
}

struct TestCase {
    name: String,
    /// The text of the `<system-out>` element.
    output: String,
    status: TestStatus,
    /// The total simulated time of the runs. Unlike real time, it is the same on every machine.
    simulated_ms: u64,
}

enum TestStatus {
    Passed,
    /// The reason that the test case was skipped.
    Skipped(String),
    /// The message and the body of a `<failure>` element.
    Failure(String, String),
    /// The message and the body of an `<error>` element.
    Error(String, String),
}

impl TestCase {
    fn is_failure(&self) -> bool {
        matches!(self.status, TestStatus::Failure(..))
    }

    fn is_error(&self) -> bool {
        matches!(self.status, TestStatus::Error(..))
    }

    fn is_skipped(&self) -> bool {
        matches!(self.status, TestStatus::Skipped(_))
    }

    fn write_xml(&self, suite_name: &str, xml: &mut String) {
        let (suite_name, name) = (escape_xml(suite_name), escape_xml(&self.name));
        write!(
            xml,
            "    <testcase classname=\"{suite_name}\" name=\"{name}\" time=\"{}\">\n      ",
            format_seconds(self.simulated_ms)
        )
        .expect(WRITE_CANNOT_FAIL);
        match &self.status {
            TestStatus::Passed => {}
            TestStatus::Skipped(reason) => write_element(xml, "skipped", reason, None),
            TestStatus::Failure(message, body) => write_element(xml, "failure", message, Some(body)),
            TestStatus::Error(message, body) => write_element(xml, "error", message, Some(body)),
        }
        writeln!(xml, "<system-out>{}</system-out>\n    </testcase>", escape_xml(&self.output))
            .expect(WRITE_CANNOT_FAIL);
    }
}

/// Writes a status element. GitLab displays an element's text but not its `message` attribute, so the text repeats the
/// message.
fn write_element(xml: &mut String, tag: &str, message: &str, body: Option<&str>) {
    let full_text = body.map_or_else(|| message.to_owned(), |body| format!("{message}\n{body}"));
    write!(xml, "<{tag} message=\"{}\">{}</{tag}>\n      ", escape_xml(message), escape_xml(&full_text))
        .expect(WRITE_CANNOT_FAIL);
}

impl Suite {
    fn write_xml(&self, xml: &mut String) {
        let count_cases = |predicate: fn(&TestCase) -> bool| self.cases.iter().filter(|case| predicate(case)).count();
        writeln!(
            xml,
            "  <testsuite name=\"{}\" tests=\"{}\" failures=\"{}\" errors=\"{}\" skipped=\"{}\" time=\"{}\">",
            escape_xml(&self.name),
            self.cases.len(),
            count_cases(TestCase::is_failure),
            count_cases(TestCase::is_error),
            count_cases(TestCase::is_skipped),
            format_seconds(self.cases.iter().map(|case| case.simulated_ms).sum()),
        )
        .expect(WRITE_CANNOT_FAIL);
        for case in &self.cases {
            case.write_xml(&self.name, xml);
        }
        xml.push_str("  </testsuite>\n");
    }
}

fn system_suite(outcome: &Outcome, system: &str) -> Suite {
    let cells = outcome.cells.iter().filter(|cell| cell.cell.system == system);
    Suite { name: system.into(), cases: cells.map(|cell| scenario_case(outcome, cell)).collect() }
}

/// Builds the test case for a scenario. A finding is described in the scenario where it first occurred. Later scenarios
/// with the same finding also fail, and refer to that description.
fn scenario_case(outcome: &Outcome, cell: &CellOutcome) -> TestCase {
    let first_seen_here = |finding: &&Finding| finding.first.cell == cell.cell;
    let new_findings: Vec<&Finding> = outcome.new_findings().filter(first_seen_here).collect();
    let known_issues = outcome.findings.iter().filter(|finding| finding.signature.system == cell.cell.system);
    let known_issues: Option<Vec<&KnownIssueReport>> =
        known_issues.map(|finding| outcome.known_issue_for(finding)).collect();
    let tally = &cell.runs;
    let unfinished_group = outcome.unfinished.iter().find(|entry| entry.first.cell == cell.cell);
    let status = if let Some(first) = new_findings.first() {
        let mut lines = vec![describe_finding(first, outcome)];
        lines
            .extend(new_findings[1..].iter().flat_map(|finding| [finding.title(), describe_finding(finding, outcome)]));
        TestStatus::Failure(first.title(), lines.join("\n"))
    } else if let (Some([first, ..]), true) = (known_issues.as_deref(), tally.failed_runs() > 0) {
        TestStatus::Skipped(first.describe())
    } else if tally.failed_runs() > 0 {
        let message = tally.describe();
        TestStatus::Failure(message, "The finding is described under an earlier test case of this system.".into())
    } else if let Some(entry) = unfinished_group {
        TestStatus::Error(
            format!("{}: {}", entry.kind, format_count(entry.runs, "run")),
            format!("{}\n{}", entry.why, entry.command),
        )
    } else if tally.runs_without_verdict() > 0 {
        TestStatus::Error(
            format!("{} did not finish", format_count(tally.runs_without_verdict(), "run")),
            "The error is described under an earlier test case of this system.".into(),
        )
    } else if tally.unknown > 0 {
        TestStatus::Skipped(format!(
            "inconclusive: a checker could not decide in {} of {} runs",
            tally.unknown,
            tally.runs()
        ))
    } else if tally.runs() == 0 {
        TestStatus::Skipped("this scenario was not run".into())
    } else if tally.is_vacuous() {
        TestStatus::Skipped("inconclusive: no run could have detected a failure".into())
    } else {
        TestStatus::Passed
    };
    TestCase {
        name: format!("{} under {}", cell.cell.workload, cell.cell.nemesis),
        output: tally.describe(),
        status,
        simulated_ms: tally.simulated_ms,
    }
}

/// Describes a finding and how to reproduce it. The caller adds the title.
fn describe_finding(finding: &Finding, outcome: &Outcome) -> String {
    let mut lines = vec![format!("{}, first with seed {}", summary::describe_frequency(finding), finding.first.seed)];
    if let Some(shrunk) = &finding.shrunk {
        lines.push(shrunk.summary.clone());
        lines.extend(shrunk.steps.iter().map(|step| format!("- {step}")));
    }
    lines.extend(finding.not_shrunk.clone());
    lines.extend(finding.folder.as_ref().map(|folder| summary::replay_command(finding, folder)));
    lines.extend(finding.folder.as_ref().and_then(|dir| summary::debug_command(finding, Path::new(dir), outcome)));
    lines.join("\n")
}

/// Builds the suite of campaign-level checks, including the canary, the determinism check and the regression tests.
fn self_check_suite(outcome: &Outcome) -> Suite {
    let canary = outcome.canary.to_canary();
    let canary_status = if outcome.canary.alive {
        TestStatus::Passed
    } else {
        TestStatus::Error("the canary self-check failed".into(), canary.to_string())
    };
    let repeated_runs = &outcome.again;
    let determinism_status = match repeated_runs.differ.first() {
        None => TestStatus::Passed,
        Some(first_mismatch) => TestStatus::Error(
            format!("{} of {} repeated runs were not deterministic", repeated_runs.differing, repeated_runs.runs),
            format!("First occurrence: {}, seed {}", first_mismatch.cell, first_mismatch.seed),
        ),
    };
    let mut cases = vec![
        TestCase { name: "canary".into(), output: canary.to_string(), status: canary_status, simulated_ms: 0 },
        TestCase {
            name: "determinism".into(),
            output: format!("{} repeated in a second process", format_count(repeated_runs.runs, "run")),
            status: determinism_status,
            simulated_ms: 0,
        },
    ];
    if outcome.campaign.shard.is_partial() {
        let (name, output) =
            (format!("shard {}", outcome.campaign.shard), "Run `netsplit merge` to combine the shards.".into());
        cases.push(TestCase { name, output, status: TestStatus::Passed, simulated_ms: 0 });
    }
    cases.extend(outcome.never_observed.iter().map(|name| TestCase {
        name: format!("sometimes: {name}"),
        output: String::new(),
        status: TestStatus::Skipped(format!("inconclusive: {}", describe_miss(name))),
        simulated_ms: 0,
    }));
    let is_outside_scenarios = |first_run: &FirstRun| outcome.cells.iter().all(|cell| cell.cell != first_run.cell);
    cases.extend(outcome.unfinished.iter().filter(|entry| is_outside_scenarios(&entry.first)).map(|entry| TestCase {
        name: format!("{} in {}", entry.kind, entry.first.cell),
        output: String::new(),
        status: TestStatus::Error(
            format!("{}: {}", entry.kind, format_count(entry.runs, "run")),
            format!("{}\n{}", entry.why, entry.command),
        ),
        simulated_ms: 0,
    }));
    // A finding that is carried over from an earlier campaign may belong to a scenario that this campaign does not
    // have.
    let carried_findings = outcome.new_findings().filter(|finding| is_outside_scenarios(&finding.first));
    cases.extend(carried_findings.map(|finding| TestCase {
        name: finding.title(),
        output: String::new(),
        status: TestStatus::Failure(finding.title(), describe_finding(finding, outcome)),
        simulated_ms: 0,
    }));
    if outcome.missing > 0 || !outcome.missing_shards.is_empty() || !outcome.cut_short.is_empty() {
        let mut reason = format!("Missing runs: {}", outcome.missing);
        outcome.missing_shards.iter().for_each(|shard| reason.extend(["\nMissing shard: ", shard]));
        outcome.cut_short.iter().for_each(|message| reason.extend(["\n", message]));
        let status = TestStatus::Error("the campaign is incomplete".into(), reason);
        cases.push(TestCase { name: "completeness".into(), output: String::new(), status, simulated_ms: 0 });
    }
    cases.extend(outcome.regressions.iter().map(|entry| {
        let status = match entry.kept {
            RegressionStatus::Same | RegressionStatus::Differs => TestStatus::Passed,
            RegressionStatus::Unreached | RegressionStatus::Skipped => TestStatus::Skipped(entry.why.clone()),
            RegressionStatus::Broken => TestStatus::Failure("the bug reproduces".into(), entry.why.clone()),
            RegressionStatus::Stale => TestStatus::Error("the regression test cannot run".into(), entry.why.clone()),
        };
        let output = if entry.kept == RegressionStatus::Differs { entry.why.clone() } else { String::new() };
        TestCase { name: format!("regression test {}", entry.file), output, status, simulated_ms: 0 }
    }));
    Suite { name: "netsplit".into(), cases }
}

/// Escapes text for XML 1.0. Control characters become visible escape sequences, because XML 1.0 cannot represent most
/// of them.
fn escape_xml(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for c in escape_for_file(text).chars() {
        match c {
            '&' => out.push_str("&amp;"),
            '<' => out.push_str("&lt;"),
            '>' => out.push_str("&gt;"),
            '"' => out.push_str("&quot;"),
            '\n' => out.push_str("&#10;"),
            c => out.push(c),
        }
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn escapes_markup_and_control_characters() {
        assert_eq!(escape_xml("a<b>&\"c\"\u{0}\u{1b}[31m\n"), "a&lt;b&gt;&amp;&quot;c&quot;\\u{0}\\u{1b}[31m&#10;");
    }
}
