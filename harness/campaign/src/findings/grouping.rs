//! Groups a campaign's failing runs by their signature and by the faults that trigger them. [`super::triggers`] then
//! combines the groups into findings.
//!
//! A run belongs to a group if it includes all faults that the group's first run still needs after shrinking. An anomaly
//! that also occurs when the run's faults are removed counts as needing no fault.
//!
//! Each group is represented by its first run in campaign order, so the result does not depend on the number of machines.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use super::finding::{Finding, FirstRun};
use super::known_issues::KnownIssue;
use crate::execution::journal::{self, JournalError};
use crate::execution::record::{RunFinding, RunOutcome, RunRecord};
use crate::judge::Signature;

/// The number of runs that are shrunk for one signature. Further runs keep all of their faults as their trigger.
pub(super) const MAX_SHRUNK_RUNS: usize = 4;

/// The same limit for the runs that have both faults that a known issue lists and other faults. Further runs count as
/// that issue, because they passed without its faults.
const MAX_SHRUNK_RUNS_FOR_KNOWN_ISSUE: usize = 12;

/// The maximum number of signatures to shrink. For further signatures, only the first run is reported.
pub(crate) const MAX_SHRUNK_SIGNATURES: usize = 50;

/// A failing run that matches no existing finding, and is waiting to be shrunk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PendingFinding {
    /// The signature of the failure.
    pub signature: Signature,
    /// The run in which the failure first occurred.
    pub first: FirstRun,
    /// The fault families that were injected in the run.
    pub families: BTreeSet<String>,
    /// Whether the run should be shrunk. This is `false` once too many runs have been shrunk.
    pub is_shrunk: bool,
}

impl PendingFinding {
    /// Returns one entry for each anomaly of a run. A canary run has none.
    pub(crate) fn from_record(record: &RunRecord) -> Vec<PendingFinding> {
        let RunRecord { canary: false, number, cell, seed, ended: RunOutcome::Judged(summary) } = record else {
            return Vec::new();
        };
        let to_pending = |anomaly: &RunFinding| PendingFinding {
            signature: anomaly.signature(&cell.system),
            first: FirstRun { number: *number, cell: cell.clone(), seed: *seed },
            families: anomaly.families(summary),
            is_shrunk: true,
        };
        summary.found.iter().map(to_pending).collect()
    }

    /// Returns the first run of an existing finding.
    pub(crate) fn from_finding(finding: &Finding) -> PendingFinding {
        let Finding { signature, first, families, .. } = finding.clone();
        PendingFinding { signature, first, families, is_shrunk: true }
    }

    /// Returns a finding without files, which was not shrunk for `reason`.
    pub(crate) fn unshrunk(&self, reason: String) -> Finding {
        let PendingFinding { signature, first, families, .. } = self.clone();
        let shown_by = BTreeMap::new();
        Finding { signature, families, runs: 0, first, shown_by, shrunk: None, not_shrunk: Some(reason), folder: None }
    }

    /// Returns the name of the directory for the finding's files.
    pub fn dir_name(&self) -> String {
        let FirstRun { number, cell, seed } = &self.first;
        let Signature { checker, anomaly, .. } = &self.signature;
        // Put the unique part first, because a long list of nemeses is truncated.
        let unique_prefix = format!("{}-{checker}-{anomaly}-{number}", cell.system);
        let name = format!("{unique_prefix}-{}-{seed}-{}", cell.workload, cell.nemesis);
        name.chars().map(|c| if c.is_ascii_alphanumeric() { c } else { '-' }).take(200).collect()
    }
}

/// The findings that share one signature.
#[derive(Default)]
struct SignatureGroup {
    findings: Vec<Finding>,
    /// Runs that shrank to an existing finding. Maps each run number to the finding's index in `findings`.
    duplicates: BTreeMap<u64, usize>,
}

impl SignatureGroup {
    /// Returns the index of the finding that a run with these faults belongs to, or `None` if the run must be shrunk
    /// first.
    ///
    /// A run that passes without its faults may still belong to a finding that needs no fault, and only shrinking can
    /// determine that. The run is therefore assigned to such a finding only if no more runs can be shrunk. The same
    /// holds if a known issue accepts the finding, but not all faults of the run.
    fn finding_index(
        &self,
        run_number: u64,
        families: &BTreeSet<String>,
        known_issues: &[KnownIssue],
    ) -> Option<usize> {
        let own_finding = || self.findings.iter().position(|finding| finding.first.number == run_number);
        let is_match = |finding: &Finding| {
            if !finding.families.is_subset(families) {
                return false;
            }
            let is_accepted = |faults| known_issues.iter().any(|issue| issue.covers(&finding.signature, faults));
            if is_accepted(&finding.families) && !is_accepted(families) {
                return !finding.families.is_empty() && self.run_count() >= MAX_SHRUNK_RUNS_FOR_KNOWN_ISSUE;
            }
            families.is_empty() || !finding.families.is_empty() || self.run_count() >= MAX_SHRUNK_RUNS
        };
        let best_match = || {
            (0..self.findings.len())
                .rev()
                .filter(|index| is_match(&self.findings[*index]))
                .max_by_key(|index| !self.findings[*index].families.is_empty())
        };
        self.duplicates.get(&run_number).copied().or_else(own_finding).or_else(best_match)
    }

    /// Returns the number of runs that have been examined one by one.
    fn run_count(&self) -> usize {
        self.findings.len() + self.duplicates.len()
    }

    fn should_shrink(&self, run: &PendingFinding, known_issues: &[KnownIssue]) -> bool {
        let is_accepted = |faults| known_issues.iter().any(|issue| issue.covers(&run.signature, faults));
        let accepted_count = self.findings.iter().filter(|finding| is_accepted(&finding.families)).count();
        if accepted_count == 0 || is_accepted(&run.families) {
            return self.run_count() < MAX_SHRUNK_RUNS;
        }
        // The first failure outside a known issue needs a report, even after many accepted runs.
        self.run_count() < MAX_SHRUNK_RUNS_FOR_KNOWN_ISSUE * if accepted_count == self.findings.len() { 2 } else { 1 }
    }

    fn add(&mut self, finding: Finding) {
        match self.findings.iter().position(|existing| existing.families == finding.families) {
            Some(index) => drop(self.duplicates.insert(finding.first.number, index)),
            None => self.findings.push(finding),
        }
    }
}

/// Groups the runs in the journal at `journal_path` into findings, and keeps apart the runs that `known_issues` do not
/// cover. `shrink` is called with batches of pending runs, and must return their findings in the same order.
pub(crate) fn find_triggers<E: From<JournalError>>(
    journal_path: &Path,
    known_issues: &[KnownIssue],
    mut shrink: impl FnMut(&[PendingFinding]) -> Result<Vec<Finding>, E>,
) -> Result<Vec<Finding>, E> {
    let mut groups: BTreeMap<Signature, SignatureGroup> = BTreeMap::new();
    loop {
        let pending = scan_journal(journal_path, known_issues, &mut groups)?;
        if pending.is_empty() {
            let mut findings: Vec<Finding> = groups.into_values().flat_map(|group| group.findings).collect();
            findings.sort_by_key(|finding| finding.first.number);
            return Ok(findings);
        }
        for finding in shrink(&pending)? {
            groups.entry(finding.signature.clone()).or_default().add(finding);
        }
    }
}

/// Recounts the runs of each existing finding. For each signature, returns the first run that matches no finding.
fn scan_journal(
    journal_path: &Path,
    known_issues: &[KnownIssue],
    groups: &mut BTreeMap<Signature, SignatureGroup>,
) -> Result<Vec<PendingFinding>, JournalError> {
    for finding in groups.values_mut().flat_map(|group| &mut group.findings) {
        finding.runs = 0;
        finding.shown_by.clear();
    }
    let mut pending: BTreeMap<Signature, PendingFinding> = BTreeMap::new();
    for record in journal::records(journal_path)? {
        let record = record?;
        let RunOutcome::Judged(summary) = &record.ended else { continue };
        let mut counted = BTreeSet::new();
        for (run, anomaly) in PendingFinding::from_record(&record).into_iter().zip(&summary.found) {
            if let Some(finding) = groups.get_mut(&run.signature).and_then(|group| {
                group.finding_index(record.number, &run.families, known_issues).map(|index| &mut group.findings[index])
            }) {
                finding.runs += u64::from(counted.insert(run.signature));
                if let Some(culprit) = &anomaly.culprit {
                    finding.shown_by.entry(culprit.clone()).or_insert(run.first);
                }
            } else {
                pending.entry(run.signature.clone()).or_insert(run);
            }
        }
    }
    let mut pending: Vec<PendingFinding> = pending.into_values().collect();
    pending.sort_by_key(|pending| pending.first.number);
    let known_signature_count = groups.len();
    for (index, pending) in pending.iter_mut().enumerate() {
        pending.is_shrunk = match groups.get(&pending.signature) {
            Some(group) => group.should_shrink(pending, known_issues),
            None => known_signature_count + index < MAX_SHRUNK_SIGNATURES,
        };
    }
    Ok(pending)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::execution::journal::Journal;
    use crate::execution::record::{RunFinding, RunSummary};
    use crate::judge::Overall;
    use crate::specification::cell::Cell;

    fn string_set(families: &[&str]) -> BTreeSet<String> {
        families.iter().map(|family| (*family).to_owned()).collect()
    }

    fn failing_record(number: u64, anomaly: &str, families: &[&str]) -> RunRecord {
        let summary = RunSummary {
            overall: Overall::Invalid,
            digest: String::new(),
            operations: 1,
            answered: 1,
            messages: 1,
            simulated_ms: 1,
            faults: 1,
            effective: 1,
            found: vec![RunFinding {
                checker: "c".into(),
                anomaly: anomaly.into(),
                without_faults: false,
                unlisted_families: BTreeSet::new(),
                culprit: None,
            }],
            families: string_set(families),
            again: None,
            sometimes: netsplit_programs::diagnosis::checks::goals::Goals::default(),
            guesses: Vec::new(),
        };
        let cell = Cell { system: "s".into(), workload: "w".into(), nemesis: "n".into() };
        RunRecord { number, canary: false, cell, seed: number, ended: RunOutcome::Judged(summary) }
    }

    #[test]
    fn detects_invalid_names_in_a_record() {
        assert_eq!(failing_record(0, "not-read-atomic", &["partition"]).find_invalid_name(), None);
        for invalid_name in ["<b>", "\u{1b}[31m", "`", "a\nb"] {
            assert_eq!(failing_record(0, invalid_name, &[]).find_invalid_name(), Some(invalid_name));
            assert_eq!(failing_record(0, "lost", &[invalid_name]).find_invalid_name(), Some(invalid_name));
        }
    }

    fn mark_fault_free(mut record: RunRecord) -> RunRecord {
        let RunOutcome::Judged(summary) = &mut record.ended else { panic!("the run has a verdict") };
        summary.found[0].without_faults = true;
        record
    }

    /// Groups the records, assuming that each run needs only its first fault family. Each finding is formatted as
    /// `anomaly families first×runs`.
    fn summarize_findings(records: &[RunRecord]) -> Vec<String> {
        summarize_findings_with(records, None, |pending| pending.families.iter().take(1).cloned().collect())
    }

    fn summarize_findings_with(
        records: &[RunRecord],
        combine_under: Option<&[&str]>,
        needed_families: fn(&PendingFinding) -> BTreeSet<String>,
    ) -> Vec<String> {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("runs.jsonl");
        let mut journal = Journal::create(&path).unwrap();
        for record in records {
            journal.append(record).unwrap();
        }
        let known_issues = Vec::from_iter(combine_under.map(|families| KnownIssue {
            signature: "s/c/lost".into(),
            under: Some(string_set(families)),
            operations: None,
            reason: String::new(),
            until: String::new(),
        }));
        let findings: Result<_, JournalError> = find_triggers(&path, &known_issues, |pending| {
            let shrunk_findings = pending.iter().map(|pending| Finding {
                signature: pending.signature.clone(),
                families: needed_families(pending),
                runs: 0,
                first: pending.first.clone(),
                shown_by: BTreeMap::new(),
                shrunk: None,
                not_shrunk: None,
                folder: None,
            });
            Ok(shrunk_findings.collect())
        });
        let describe = |finding: &Finding| {
            let families: Vec<_> = finding.families.iter().map(String::as_str).collect();
            format!("{} {} {}x{}", finding.signature.anomaly, families.join("+"), finding.first.number, finding.runs)
        };
        let mut findings = findings.unwrap();
        if combine_under.is_some() {
            findings = crate::findings::triggers::combine(findings, &known_issues).0;
        }
        findings.iter().map(describe).collect()
    }

    #[test]
    fn groups_runs_that_include_the_needed_faults() {
        let records = [
            failing_record(0, "lost", &["crash", "slow"]),
            failing_record(1, "lost", &["crash", "pause"]),
            failing_record(2, "lost", &["pause", "slow"]),
            failing_record(3, "lost", &["slow"]),
            failing_record(4, "lost", &["pause", "slow"]),
            failing_record(5, "stale", &["slow"]),
        ];
        assert_eq!(
            summarize_findings(&records),
            ["lost crash 0x2", "lost pause 2x2", "lost slow 3x1", "stale slow 5x1"]
        );
    }

    #[test]
    fn fault_free_failures_form_one_finding() {
        let fault_free_run = |number, families| mark_fault_free(failing_record(number, "stale", families));
        assert_eq!(
            summarize_findings(&[
                failing_record(0, "stale", &[]),
                fault_free_run(1, &["crash"]),
                fault_free_run(2, &["slow", "skew"])
            ]),
            ["stale  0x3"]
        );
    }

    #[test]
    fn separates_fault_free_from_fault_dependent_failures() {
        let fault_free_run = |number| mark_fault_free(failing_record(number, "stale", &["crash", "slow"]));
        let fault_dependent_run = |number| failing_record(number, "stale", &["crash", "slow"]);
        assert_eq!(
            summarize_findings(&[fault_dependent_run(0), fault_free_run(1), fault_dependent_run(2)]),
            ["stale crash 0x2", "stale  1x1"]
        );
        assert_eq!(
            summarize_findings(&[fault_free_run(0), fault_dependent_run(1), fault_dependent_run(2)]),
            ["stale  0x1", "stale crash 1x2"]
        );
    }

    /// If the faults trigger the bug only by changing the timing, every shrunk run is free of faults.
    #[test]
    fn runs_that_shrink_to_no_faults_form_one_finding() {
        let records: Vec<_> = (0..9).map(|number| failing_record(number, "stale", &["slow"])).collect();
        let findings = summarize_findings_with(&records, None, |_| BTreeSet::new());
        assert_eq!(findings, ["stale  0x9"]);
    }

    #[test]
    fn a_run_with_an_accepted_fault_may_still_have_another_trigger() {
        let records = [
            failing_record(0, "lost", &["b"]),
            failing_record(1, "lost", &["a", "b"]),
            failing_record(2, "lost", &["b", "c"]),
        ];
        let findings =
            summarize_findings_with(&records, Some(&["b"]), |run| run.families.iter().take(1).cloned().collect());
        assert_eq!(findings, ["lost b 0x2", "lost a 1x1"]);
    }

    #[test]
    fn a_known_issue_never_covers_a_run_that_fails_without_its_faults() {
        let mut records: Vec<_> = (0..20).map(|number| failing_record(number, "lost", &["a", "b"])).collect();
        let RunOutcome::Judged(summary) = &mut records[19].ended else { panic!("the run has a verdict") };
        summary.found[0].unlisted_families = string_set(&["b"]);

        let findings =
            summarize_findings_with(&records, Some(&["a"]), |run| run.families.iter().take(1).cloned().collect());
        assert_eq!(findings, ["lost a 0x19", "lost b 19x1"]);
    }

    #[test]
    fn triggers_form_one_finding_unless_a_known_issue_separates_them() {
        let families = ["a", "b", "c", "d", "e", "f"];
        let records: Vec<_> =
            (0..).zip(&families).map(|(number, family)| failing_record(number, "lost", &[family])).collect();
        let combine = |accepted| summarize_findings_with(&records, Some(accepted), |run| run.families.clone());
        assert_eq!(combine(&[]), ["lost a 0x6"]);
        assert_eq!(combine(&families[..5]), ["lost a 0x5", "lost f 5x1"]);
    }
}
