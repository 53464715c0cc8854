//! Renders a campaign's outcome as `JUnit` XML for CI systems, with one test suite per system and one test case per
//! scenario.

use std::path::Path;
use std::time::Duration;

use netsplit_programs::diagnosis::checks::goals::describe_miss;
use quick_junit::{NonSuccessKind, Report, TestCaseStatus, TestSuite};

use super::{next_steps, summary};
use crate::execution::session::Session;
use crate::findings::known_issues::KnownIssueReport;
use crate::findings::occurrences::Occurrences;
use crate::findings::outcome::{CampaignDiff, CellOutcome, DeterminismCheck, Outcome, UnfinishedRuns};
use crate::findings::{Finding, FirstRun};
use crate::regressions::{Regression, RegressionStatus};
use crate::report::format_count;
use crate::specification::spec::Spec;
use crate::untrusted::escape_for_file;

/// Returns the contents of `junit.xml`.
pub(crate) fn render(outcome: &Outcome, occurrences: &Occurrences, session: Option<&Session>) -> String {
    let mut suites: Vec<_> =
        outcome.systems().into_iter().map(|system| system_suite(outcome, system, occurrences)).collect();
    let mut own_suite = self_check_suite(outcome);
    own_suite.cases.extend(session.into_iter().flat_map(|session| session_cases(session, outcome)));
    suites.push(own_suite);
    let Spec { name, shard, .. } = &outcome.campaign;
    let name = if shard.is_partial() { format!("{name}, shard {shard}") } else { name.clone() };
    render_suites(&name, suites)
}

/// Returns the skipped scenarios, and a test case with the real time. CI systems add up the times of the test cases.
fn session_cases(session: &Session, outcome: &Outcome) -> impl Iterator<Item = TestCase> {
    let duration = session.elapsed_ms.map(|elapsed_ms| TestCase {
        output: session.describe(&outcome.campaign),
        elapsed_ms,
        ..TestCase::new("duration".into(), TestStatus::Passed)
    });
    let skipped = |message: &String| TestCase::new(message.clone(), TestStatus::Skipped(message.clone()));
    session.skipped.iter().map(skipped).chain(duration)
}

pub(crate) fn render_suites(name: &str, suites: Vec<Suite>) -> String {
    let mut report = Report::new(escape_for_file(name));
    report.set_time(Duration::from_millis(
        suites.iter().flat_map(|suite| &suite.cases).map(|case| case.elapsed_ms).sum(),
    ));
    for Suite { name, cases } in suites {
        let mut suite = TestSuite::new(escape_for_file(&name));
        suite.set_time(Duration::from_millis(cases.iter().map(|case| case.elapsed_ms).sum()));
        suite.add_test_cases(cases.iter().map(|case| case.to_junit(&name)));
        report.add_test_suite(suite);
    }

    // The schema of Jenkins's xUnit plugin forbids this attribute on the root element.
    let skipped = format!(" skipped=\"{}\"", report.skipped);
    report.to_string().expect("writing to memory does not fail").replacen(&skipped, "", 1)
}

pub(crate) struct Suite {
    pub(crate) name: String,
    pub(crate) cases: Vec<TestCase>,
}

pub(crate) struct TestCase {
    pub(crate) name: String,
    /// The text of the `<system-out>` element.
    pub(crate) output: String,
    pub(crate) status: TestStatus,
    /// The real time, or 0 if it was not measured.
    pub(crate) elapsed_ms: u64,
}

pub(crate) enum TestStatus {
    Passed,
    /// The reason that the test case was skipped.
    Skipped(String),
    /// The message and the body of a `<failure>` element.
    Failure(String, String),
    /// The message and the body of an `<error>` element.
    Error(String, String),
}

impl TestCase {
    /// Returns a test case that has no output and no duration.
    fn new(name: String, status: TestStatus) -> TestCase {
        TestCase { name, output: String::new(), status, elapsed_ms: 0 }
    }

    /// Control characters become visible escape sequences, because XML 1.0 cannot represent most of them.
    fn to_junit(&self, suite_name: &str) -> quick_junit::TestCase {
        let (mut status, message, body) = match &self.status {
            TestStatus::Passed => (TestCaseStatus::success(), "", ""),
            TestStatus::Skipped(reason) => (TestCaseStatus::skipped(), &**reason, ""),
            TestStatus::Failure(message, body) => {
                (TestCaseStatus::non_success(NonSuccessKind::Failure), &**message, &**body)
            }
            TestStatus::Error(message, body) => {
                (TestCaseStatus::non_success(NonSuccessKind::Error), &**message, &**body)
            }
        };
        // GitLab displays an element's text but not its `message` attribute, so the text repeats the message.
        status
            .set_message(escape_for_file(message))
            .set_description(escape_for_file(format!("{message}\n{body}").trim_end()));
        let mut case = quick_junit::TestCase::new(escape_for_file(&self.name), status);
        case.set_classname(escape_for_file(suite_name))
            .set_time(Duration::from_millis(self.elapsed_ms))
            .set_system_out(escape_for_file(&self.output));
        case
    }
}

fn system_suite(outcome: &Outcome, system: &str, occurrences: &Occurrences) -> Suite {
    let cells = outcome.cells.iter().filter(|cell| cell.cell.system == system);
    Suite { name: system.into(), cases: cells.map(|cell| scenario_case(outcome, cell, occurrences)).collect() }
}

/// Builds the test case for a scenario. A finding is described in the scenario where it first occurred. Later scenarios
/// with the same finding also fail, and refer to that description.
fn scenario_case(
    outcome: &Outcome,
    CellOutcome { cell, runs: tally, .. }: &CellOutcome,
    occurrences: &Occurrences,
) -> TestCase {
    let first_seen_here = |finding: &&Finding| finding.first.cell == *cell;
    let new_findings: Vec<&Finding> = outcome.new_findings().filter(first_seen_here).collect();
    let findings = occurrences.findings_in(cell, outcome).into_iter();
    let known_issues: Option<Vec<&KnownIssueReport>> =
        findings.map(|finding| outcome.known_issue_for(finding)).collect();
    let unfinished_group = outcome.unfinished.iter().find(|entry| entry.first.cell == *cell);
    let status = if let Some(first) = new_findings.first() {
        let mut lines = vec![describe_finding(first, outcome)];
        lines
            .extend(new_findings[1..].iter().flat_map(|finding| [finding.title(), describe_finding(finding, outcome)]));
        TestStatus::Failure(first.title(), lines.join("\n"))
    } else if let (Some([first, ..]), true) = (known_issues.as_deref(), tally.failed_runs() > 0) {
        TestStatus::Skipped(first.describe())
    } else if tally.failed_runs() > 0 {
        TestStatus::Failure(
            tally.describe(),
            "The finding is described under an earlier test case of this system.".into(),
        )
    } else if let Some(entry) = unfinished_group {
        unfinished_status(entry)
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
        name: format!("{} under {}", cell.workload, cell.nemesis),
        output: tally.describe(),
        status,
        elapsed_ms: 0,
    }
}

fn unfinished_status(group: &UnfinishedRuns) -> TestStatus {
    let message = format!("{}: {}", group.kind, format_count(group.runs, "run"));
    TestStatus::Error(message, format!("{}\n{}", group.why, group.command))
}

/// Describes a finding and how to reproduce it. The caller adds the title.
fn describe_finding(finding: &Finding, outcome: &Outcome) -> String {
    let mut lines = vec![format!("{}, first with seed {}", finding.describe_frequency(), finding.first.seed)];
    if let Some(shrunk) = &finding.shrunk {
        lines.push(shrunk.summary.clone());
        lines.extend(shrunk.steps.iter().map(|step| format!("- {step}")));
    }
    lines.extend(finding.not_shrunk.clone());
    lines.extend(finding.folder.as_ref().map(|folder| next_steps::replay_command(finding, folder)));
    lines.extend(finding.folder.as_ref().and_then(|dir| next_steps::debug_command(finding, Path::new(dir), outcome)));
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

    let DeterminismCheck { runs, differ, differing } = &outcome.again;
    let determinism_status = match differ.first() {
        None => TestStatus::Passed,
        Some(FirstRun { cell, seed, .. }) => TestStatus::Error(
            format!("{differing} of {runs} repeated runs were not deterministic"),
            format!("First occurrence: {cell}, seed {seed}"),
        ),
    };

    let mut cases = vec![
        TestCase { name: "canary".into(), output: canary.to_string(), status: canary_status, elapsed_ms: 0 },
        TestCase {
            name: "determinism".into(),
            output: format!("{} repeated in a second process", format_count(*runs, "run")),
            status: determinism_status,
            elapsed_ms: 0,
        },
    ];
    if outcome.campaign.shard.is_partial() {
        let (name, output) =
            (format!("shard {}", outcome.campaign.shard), "Run `netsplit merge` to combine the shards.".into());
        cases.push(TestCase { name, output, status: TestStatus::Passed, elapsed_ms: 0 });
    }

    for change in outcome.since.iter().flat_map(|diff| &diff.unclear) {
        let reason = format!("inconclusive: {}", change.why.as_deref().unwrap_or_default());
        cases.push(TestCase::new(change.finding.clone(), TestStatus::Skipped(reason)));
    }
    for title in outcome.since.iter().flat_map(CampaignDiff::unchecked) {
        cases.push(TestCase::new(title, TestStatus::Skipped(summary::NOT_RECHECKED.into())));
    }
    for name in &outcome.never_observed {
        let reason = format!("inconclusive: {}", describe_miss(name));
        cases.push(TestCase::new(format!("sometimes: {name}"), TestStatus::Skipped(reason)));
    }

    let is_outside_scenarios = |first_run: &FirstRun| outcome.cells.iter().all(|cell| cell.cell != first_run.cell);
    for entry in outcome.unfinished.iter().filter(|entry| is_outside_scenarios(&entry.first)) {
        cases.push(TestCase::new(format!("{} in {}", entry.kind, entry.first.cell), unfinished_status(entry)));
    }

    // A finding that is carried over from an earlier campaign may belong to a scenario that this campaign does not
    // have.
    for finding in outcome.new_findings().filter(|finding| is_outside_scenarios(&finding.first)) {
        let status = TestStatus::Failure(finding.title(), describe_finding(finding, outcome));
        cases.push(TestCase::new(finding.title(), status));
    }

    if outcome.missing > 0 || !outcome.missing_shards.is_empty() || !outcome.cut_short.is_empty() {
        let mut reason = format!("Missing runs: {}", outcome.missing);
        outcome.missing_shards.iter().for_each(|shard| reason.extend(["\nMissing shard: ", shard]));
        outcome.cut_short.iter().for_each(|message| reason.extend(["\n", message]));
        let status = TestStatus::Error("the campaign is incomplete".into(), reason);
        cases.push(TestCase::new("completeness".into(), status));
    }

    for Regression { file, kept, why, .. } in &outcome.regressions {
        let status = match kept {
            RegressionStatus::Same | RegressionStatus::Differs => TestStatus::Passed,
            RegressionStatus::Unreached | RegressionStatus::Skipped => TestStatus::Skipped(why.clone()),
            RegressionStatus::Broken => TestStatus::Failure("the bug reproduces".into(), why.clone()),
            RegressionStatus::Stale => TestStatus::Error("the regression test cannot run".into(), why.clone()),
        };
        let output = if *kept == RegressionStatus::Differs { why.clone() } else { String::new() };
        cases.push(TestCase { name: format!("regression test {file}"), output, status, elapsed_ms: 0 });
    }
    Suite { name: "netsplit".into(), cases }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn escapes_markup_and_control_characters() {
        let status = TestStatus::Skipped("a<b>&\"c\"\u{0}\u{1b}[31m".into());
        let mut suite = TestSuite::new("s");
        suite.add_test_case(TestCase { name: "t".into(), output: String::new(), status, elapsed_ms: 0 }.to_junit("s"));
        let xml = Report::new("r").add_test_suite(suite).to_string().unwrap();
        assert!(xml.contains("message=\"a&lt;b&gt;&amp;&quot;c&quot;\\u{0}\\u{1b}[31m\""), "{xml}");
    }
}
