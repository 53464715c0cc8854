//! Writes the files that present a campaign's outcome.
//!
//! An error or a panic in one report affects neither the other reports nor the findings. It makes a campaign that would
//! have passed inconclusive.

use std::path::Path;

use netsplit_core::optional_step;

use super::coverage::CoverageTable;
use super::runs_table::RunsTable;
use super::{github, junit, page, summary};
use crate::execution::directory::{
    self, JOURNAL_FILE, PAGE_FILE, RUNS_FILE, SUMMARY_FILE, TRIGGERS_FILE, write_atomic,
};
use crate::findings::assessments::Assessments;
use crate::findings::occurrences::Occurrences;
use crate::findings::outcome::Outcome;
use crate::findings::triggers::OtherTriggers;
use crate::findings::verdict::set_verdict;
use crate::{CampaignError, Result, untrusted};

/// Runs one step of a report, and returns its error or its panic as a message.
pub(crate) fn attempt<T>(step: impl FnOnce() -> Result<T>) -> Result<T, String> {
    let result = optional_step::attempt("writing a report", step);
    result.ok_or("netsplit panicked while writing a report")?.map_err(|error| error.to_string())
}

/// Writes every report to `dir`, and adds the failures to `outcome`.
pub(crate) fn write_all(
    dir: &Path,
    outcome: &mut Outcome,
    triggers: &OtherTriggers,
    assessments: &Assessments,
    coverage: Result<Vec<CoverageTable>, String>,
) {
    let coverage = coverage.inspect_err(|reason| add_failure(outcome, reason.clone())).unwrap_or_default();

    let mut write = |report: &dyn Fn(&Outcome) -> Result<()>| {
        if let Err(reason) = attempt(|| report(outcome)) {
            add_failure(outcome, reason);
        }
    };
    write(&|_| write_atomic(dir, TRIGGERS_FILE, &untrusted::pretty_json(triggers)));
    write(&|_| write_runs_table(dir));
    write(&|outcome| write_issues(dir, outcome, triggers));
    write(&|outcome| write_junit(dir, outcome, assessments));
    write(&|outcome| write_atomic(dir, PAGE_FILE, &page::render(outcome, triggers, assessments, &coverage)));
    // The summary comes last, so that it names the failures of the other reports.
    write(&|outcome| write_atomic(dir, SUMMARY_FILE, &summary::render(outcome, triggers, assessments)));
}

fn add_failure(outcome: &mut Outcome, reason: String) {
    outcome.cut_short.push(reason);
    set_verdict(outcome);
    if let Some(entry) = outcome.nights.last_mut() {
        entry.verdict.clone_from(&outcome.verdict);
    }
}

fn write_runs_table(dir: &Path) -> Result<()> {
    RunsTable::from_journal(dir)?.write(dir).map(drop).map_err(|error| CampaignError::Files(dir.join(RUNS_FILE), error))
}

fn write_issues(dir: &Path, outcome: &Outcome, triggers: &OtherTriggers) -> Result<()> {
    let issues_dir = dir.join("issues");
    for (issue, number) in github::issues(outcome, triggers).iter().zip(1..) {
        directory::create_dir(&issues_dir)?;
        write_atomic(&issues_dir, &format!("{number:03}.md"), &format!("# {}\n\n{}", issue.title, issue.body))?;
    }
    Ok(())
}

fn write_junit(dir: &Path, outcome: &Outcome, assessments: &Assessments) -> Result<()> {
    let occurrences = Occurrences::read(&dir.join(JOURNAL_FILE))?;
    write_atomic(dir, "junit.xml", &junit::render(outcome, &occurrences, assessments.session.as_ref()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::execution::journal::Journal;
    use crate::findings::outcome::{KnownBugs, MissingParts};
    use crate::tests::test_spec;

    #[test]
    fn the_summary_names_the_reports_that_failed() {
        let temp_dir = tempfile::tempdir().unwrap();
        let dir = temp_dir.path();
        let journal = dir.join(JOURNAL_FILE);
        Journal::create(&journal).unwrap();
        std::fs::create_dir(dir.join(PAGE_FILE)).unwrap();
        let mut outcome = Outcome::from_journal(
            &test_spec(1, 1),
            &journal,
            Vec::new(),
            KnownBugs::default(),
            MissingParts::default(),
        )
        .unwrap();

        let coverage = attempt(|| panic!("planted"));
        write_all(dir, &mut outcome, &OtherTriggers::default(), &Assessments::default(), coverage);

        let summary = std::fs::read_to_string(dir.join(SUMMARY_FILE)).unwrap();
        assert!(summary.contains("panicked") && summary.contains(PAGE_FILE), "{summary}");
    }
}
