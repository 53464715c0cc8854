//! The outcome as `JUnit` XML, which every CI shows: a suite a system, a test a cell.

use std::fmt::Write;

use super::accepted::Seen;
use super::findings::{Finding, First};
use super::outcome::{CellOutcome, Outcome};
use super::regressions::Kept;
use super::spec::Spec;
use super::summary;
use crate::report::count;
use crate::untrusted::escaped_for_file;

/// The text of `junit.xml`.
pub fn xml(outcome: &Outcome) -> String {
    let mut suites = outcome.systems().into_iter().map(|system| suite_of(outcome, system)).collect::<Vec<_>>();
    suites.push(own_suite(outcome));
    let count = |of: fn(&Case) -> bool| suites.iter().flat_map(|suite| &suite.cases).filter(|case| of(case)).count();
    let mut text = String::from("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n");
    let (tests, failures, errors) = (count(|_| true), count(Case::is_failure), count(Case::is_error));
    let Spec { name, shard, .. } = &outcome.campaign;
    let name = escaped(&if shard.is_part() { format!("{name}, shard {shard}") } else { name.clone() });
    let time = seconds(outcome.runs.simulated_ms);
    writeln!(
        text,
        "<testsuites name=\"{name}\" tests=\"{tests}\" failures=\"{failures}\" errors=\"{errors}\" time=\"{time}\">"
    )
    .expect(MEMORY);
    for suite in &suites {
        suite.write(&mut text);
    }
    text.push_str("</testsuites>\n");
    text
}

fn seconds(milliseconds: u64) -> String {
    format!("{}.{:03}", milliseconds / 1000, milliseconds % 1000)
}

const MEMORY: &str = "writing to memory does not fail";

struct Suite {
    name: String,
    cases: Vec<Case>,
}

struct Case {
    name: String,
    said: String,
    shown: Shown,
    /// How long its runs took in simulated time, which every machine agrees on.
    simulated_ms: u64,
}

enum Shown {
    Passed,
    Skipped(String),
    Failure(String, String),
    Error(String, String),
}

impl Case {
    fn is_failure(&self) -> bool {
        matches!(self.shown, Shown::Failure(..))
    }

    fn is_error(&self) -> bool {
        matches!(self.shown, Shown::Error(..))
    }

    fn is_skipped(&self) -> bool {
        matches!(self.shown, Shown::Skipped(_))
    }

    fn write(&self, suite: &str, text: &mut String) {
        let (suite, name) = (escaped(suite), escaped(&self.name));
        write!(
            text,
            "    <testcase classname=\"{suite}\" name=\"{name}\" time=\"{}\">\n      ",
            seconds(self.simulated_ms)
        )
        .expect(MEMORY);
        match &self.shown {
            Shown::Passed => {}
            Shown::Skipped(why) => element(text, "skipped", why, why),
            Shown::Failure(what, body) => element(text, "failure", what, body),
            Shown::Error(what, body) => element(text, "error", what, body),
        }
        writeln!(text, "<system-out>{}</system-out>\n    </testcase>", escaped(&self.said)).expect(MEMORY);
    }
}

/// GitLab shows the text of an element and not its message, so the text says what the message says, too.
fn element(text: &mut String, name: &str, what: &str, body: &str) {
    let whole = if body.starts_with(what) { body.to_owned() } else { format!("{what}\n{body}") };
    write!(text, "<{name} message=\"{}\">{}</{name}>\n      ", escaped(what), escaped(&whole)).expect(MEMORY);
}

impl Suite {
    fn write(&self, text: &mut String) {
        let count = |of: fn(&Case) -> bool| self.cases.iter().filter(|case| of(case)).count();
        writeln!(
            text,
            "  <testsuite name=\"{}\" tests=\"{}\" failures=\"{}\" errors=\"{}\" skipped=\"{}\" time=\"{}\">",
            escaped(&self.name),
            self.cases.len(),
            count(Case::is_failure),
            count(Case::is_error),
            count(Case::is_skipped),
            seconds(self.cases.iter().map(|case| case.simulated_ms).sum()),
        )
        .expect(MEMORY);
        for case in &self.cases {
            case.write(&self.name, text);
        }
        text.push_str("  </testsuite>\n");
    }
}

fn suite_of(outcome: &Outcome, system: &str) -> Suite {
    let cells = outcome.cells.iter().filter(|cell| cell.cell.system == system);
    Suite { name: system.into(), cases: cells.map(|cell| case(outcome, cell)).collect() }
}

/// A finding is reported where it was first seen; cells that only saw it again fail too, and say where it is.
fn case(outcome: &Outcome, cell: &CellOutcome) -> Case {
    let own = |finding: &&Finding| finding.first.cell == cell.cell;
    let found: Vec<&Finding> = outcome.new_findings().filter(own).collect();
    let known = outcome.findings.iter().filter(|finding| finding.signature.system == cell.cell.system);
    let known: Option<Vec<&Seen>> = known.map(|finding| outcome.accepted(finding)).collect();
    let runs = &cell.runs;
    let lost = outcome.unfinished.iter().find(|one| one.first.cell == cell.cell);
    let shown = if let Some(first) = found.first() {
        Shown::Failure(first.title(), found.iter().map(|finding| describe(finding)).collect::<Vec<_>>().join("\n"))
    } else if let (Some([first, ..]), true) = (known.as_deref(), runs.broken() > 0) {
        Shown::Skipped(first.describe())
    } else if runs.broken() > 0 {
        let what = runs.describe();
        Shown::Failure(what, "The finding is described under an earlier test case of this system.".into())
    } else if let Some(one) = lost {
        Shown::Error(format!("{}: {}", one.kind, count(one.runs, "run")), format!("{}\n{}", one.why, one.command))
    } else if runs.without_verdict() > 0 {
        Shown::Error(
            format!("{} did not finish", count(runs.without_verdict(), "run")),
            "The error is described under an earlier test case of this system.".into(),
        )
    } else if runs.unknown > 0 {
        Shown::Skipped(format!("inconclusive: a checker could not decide in {} of {} runs", runs.unknown, runs.runs()))
    } else if runs.runs() == 0 {
        Shown::Skipped("this scenario was not run".into())
    } else if runs.is_vacuous() {
        Shown::Skipped("inconclusive: no run could have detected a failure".into())
    } else {
        Shown::Passed
    };
    Case {
        name: format!("{} under {}", cell.cell.workload, cell.cell.nemesis),
        said: runs.describe(),
        shown,
        simulated_ms: runs.simulated_ms,
    }
}

/// What a finding is, and how to see it again.
fn describe(finding: &Finding) -> String {
    let mut lines =
        vec![finding.title(), format!("{}, first with seed {}", summary::frequency(finding), finding.first.seed)];
    if let Some(shrunk) = &finding.shrunk {
        lines.push(shrunk.summary.clone());
        lines.extend(shrunk.steps.iter().map(|step| format!("- {step}")));
    }
    lines.extend(finding.not_shrunk.clone());
    lines.extend(finding.folder.as_ref().map(|folder| summary::replay(finding, folder)));
    lines.join("\n")
}

/// What the campaign says of itself: the canary, the runs that two processes did, the kept capsules.
fn own_suite(outcome: &Outcome) -> Suite {
    let canary = outcome.canary.describe();
    let alive = if outcome.canary.alive {
        Shown::Passed
    } else {
        Shown::Error("the canary self-check failed".into(), canary.to_string())
    };
    let again = &outcome.again;
    let same = match again.differ.first() {
        None => Shown::Passed,
        Some(first) => Shown::Error(
            format!("{} of {} repeated runs were not deterministic", again.differing, again.runs),
            format!("First occurrence: {}, seed {}", first.cell, first.seed),
        ),
    };
    let mut cases = vec![
        Case { name: "canary".into(), said: canary.to_string(), shown: alive, simulated_ms: 0 },
        Case {
            name: "determinism".into(),
            said: format!("{} repeated in a second process", count(again.runs, "run")),
            shown: same,
            simulated_ms: 0,
        },
    ];
    if outcome.campaign.shard.is_part() {
        let (name, said) =
            (format!("shard {}", outcome.campaign.shard), "Run `netsplit merge` to combine the shards.".into());
        cases.push(Case { name, said, shown: Shown::Passed, simulated_ms: 0 });
    }
    let of_no_cell = |first: &First| outcome.cells.iter().all(|cell| cell.cell != first.cell);
    cases.extend(outcome.unfinished.iter().filter(|one| of_no_cell(&one.first)).map(|one| Case {
        name: format!("{} in {}", one.kind, one.first.cell),
        said: String::new(),
        shown: Shown::Error(
            format!("{}: {}", one.kind, count(one.runs, "run")),
            format!("{}\n{}", one.why, one.command),
        ),
        simulated_ms: 0,
    }));
    // What an earlier campaign found may be of a cell that this one has not.
    let carried = outcome.new_findings().filter(|finding| of_no_cell(&finding.first));
    cases.extend(carried.map(|finding| Case {
        name: finding.title(),
        said: String::new(),
        shown: Shown::Failure(finding.title(), describe(finding)),
        simulated_ms: 0,
    }));
    if outcome.missing > 0 || !outcome.missing_shards.is_empty() || !outcome.cut_short.is_empty() {
        let mut why = format!("Missing runs: {}", outcome.missing);
        outcome.missing_shards.iter().for_each(|shard| why.extend(["\nMissing shard: ", shard]));
        outcome.cut_short.iter().for_each(|what| why.extend(["\n", what]));
        let shown = Shown::Error("the campaign is incomplete".into(), why);
        cases.push(Case { name: "completeness".into(), said: String::new(), shown, simulated_ms: 0 });
    }
    cases.extend(outcome.regressions.iter().map(|one| {
        let shown = match one.kept {
            Kept::Same | Kept::Differs => Shown::Passed,
            Kept::Unreached | Kept::Skipped => Shown::Skipped(one.why.clone()),
            Kept::Broken => Shown::Failure("the bug reproduces".into(), one.why.clone()),
            Kept::Stale => Shown::Error("the regression test cannot run".into(), one.why.clone()),
        };
        let said = if one.kept == Kept::Differs { one.why.clone() } else { String::new() };
        Case { name: format!("regression test {}", one.file), said, shown, simulated_ms: 0 }
    }));
    Suite { name: "netsplit".into(), cases }
}

/// For XML 1.0, which has no form at all for most control characters.
fn escaped(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for c in escaped_for_file(text).chars() {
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
    fn nothing_that_a_run_says_can_break_the_document() {
        assert_eq!(escaped("a<b>&\"c\"\u{0}\u{1b}[31m\n"), "a&lt;b&gt;&amp;&quot;c&quot;\\u{0}\\u{1b}[31m&#10;");
    }
}
