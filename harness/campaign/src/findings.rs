//! What the runs of a campaign found, each finding once.
//!
//! Two runs show one bug if they have one signature, and if the faults that the first of them needs, once it is shrunk, are
//! among those of the second. So a stale read that needs no fault at all is one finding, under whatever faults it is seen, and a
//! write that is lost to a crash is another than one that is lost to a cut. What a run shows without its faults, too, needs none. The first run in the order of the campaign stands for
//! a finding: what is found does not depend on how many machines looked.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use serde::{Deserialize, Serialize};

use super::journal::{self, JournalError};
use super::protocol::ShrinkSummary;
use super::record::{RunOutcome, RunRecord};
use super::spec::Cell;
#[doc(hidden)]
pub use crate::compat::in_findings::*;
use crate::judge::signature::Signature;

/// So many findings of one signature are told apart; runs that need yet other faults are counted with the first.
const MAX_FINDINGS_PER_SIGNATURE: usize = 4;

/// So many signatures are shrunk; of more there is only the first run.
const MAX_SHRUNK_SIGNATURES: usize = 50;

/// A finding.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Finding {
    /// What was seen, in which system.
    pub signature: Signature,
    /// The families of the faults that it needs.
    pub families: BTreeSet<String>,
    /// In how many runs.
    pub runs: u64,
    /// The first of them.
    pub first: FirstRun,
    /// What the operation asked that can't be explained, each with the first run in which it did: a `read` that is stale is one thing,
    /// a `cas` that went through another.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub shown_by: BTreeMap<String, FirstRun>,
    /// The smallest run that shows it, if there is one.
    pub shrunk: Option<ShrinkSummary>,
    /// Why there is none.
    pub not_shrunk: Option<String>,
    /// Where its report and capsule are, in the folder of the campaign.
    pub folder: Option<String>,
}

impl Finding {
    /// `raft/linearizable/stale-read under crash, partition`
    ///
    /// The wording must not change: the title identifies the finding in stored results and in GitHub issues.
    pub fn title(&self) -> String {
        let families: Vec<&str> = self.families.iter().map(String::as_str).collect();
        let faults = if families.is_empty() { "no fault".to_owned() } else { families.join(", ") };
        format!("{} under {faults}", self.signature)
    }
}

/// The first run that showed something.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FirstRun {
    /// Its number.
    pub number: u64,
    /// What was run.
    #[serde(flatten)]
    pub cell: Cell,
    /// Its seed.
    pub seed: u64,
}

/// A run that stands for a finding that is not known yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PendingFinding {
    /// What it shows.
    pub signature: Signature,
    /// The run.
    pub first: FirstRun,
    /// The families of its faults.
    pub families: BTreeSet<String>,
    /// Whether it is worth a search for the smallest run.
    pub is_shrunk: bool,
}

impl PendingFinding {
    /// The name of the folder of its files.
    pub fn dir_name(&self) -> String {
        let FirstRun { number, cell, seed } = &self.first;
        let Signature { checker, anomaly, .. } = &self.signature;
        // What tells it from all others comes first, since long lists of nemeses are cut off.
        let unique_prefix = format!("{}-{checker}-{anomaly}-{number}", cell.system);
        let name = format!("{unique_prefix}-{}-{seed}-{}", cell.workload, cell.nemesis);
        name.chars().map(|c| if c.is_ascii_alphanumeric() { c } else { '-' }).take(200).collect()
    }
}

/// What is known of a signature.
#[derive(Default)]
struct SignatureGroup {
    findings: Vec<Finding>,
    /// Runs that were shrunk to a finding that was known already, by their numbers, and its place.
    duplicates: BTreeMap<u64, usize>,
}

impl SignatureGroup {
    /// The place of the finding that a run with these faults is of. One that shows nothing without its faults may still be of a finding
    /// that needs none, and only its smallest run tells: so it is of that one only if enough were tried.
    fn finding_index(&self, number: u64, families: &BTreeSet<String>) -> Option<usize> {
        let position_where = |predicate: &dyn Fn(&Finding) -> bool| self.findings.iter().position(predicate);
        let is_match = |finding: &Finding| {
            finding.families.is_subset(families) && (families.is_empty() || !finding.families.is_empty())
        };
        let matched_index = self.duplicates.get(&number).copied().or_else(|| position_where(&is_match));
        let limit_reached = self.findings.len() + self.duplicates.len() >= MAX_FINDINGS_PER_SIGNATURE;
        let fault_free_index = || position_where(&|finding| finding.families.is_empty());
        matched_index.or_else(|| limit_reached.then(|| fault_free_index().unwrap_or(0)))
    }

    fn add(&mut self, finding: Finding) {
        match self.findings.iter().position(|existing| existing.families == finding.families) {
            Some(index) => drop(self.duplicates.insert(finding.first.number, index)),
            None => self.findings.push(finding),
        }
    }
}

/// Finds them all: `shrink` is asked for the findings of several runs at a time, and answers in their order.
pub fn gather<E: From<JournalError>>(
    runs: &Path,
    mut shrink: impl FnMut(&[PendingFinding]) -> Result<Vec<Finding>, E>,
) -> Result<Vec<Finding>, E> {
    let mut groups: BTreeMap<Signature, SignatureGroup> = BTreeMap::new();
    loop {
        let pending = scan_journal(runs, &mut groups)?;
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

/// Counts the runs of what is known; of each signature, the first run that is of nothing known.
fn scan_journal(
    journal_path: &Path,
    groups: &mut BTreeMap<Signature, SignatureGroup>,
) -> Result<Vec<PendingFinding>, JournalError> {
    for finding in groups.values_mut().flat_map(|group| &mut group.findings) {
        finding.runs = 0;
        finding.shown_by.clear();
    }
    let mut pending: BTreeMap<Signature, PendingFinding> = BTreeMap::new();
    for record in journal::records(journal_path)? {
        let record = record?;
        let RunRecord { canary: false, number, cell, seed, ended: RunOutcome::Judged(numbers) } = record else {
            continue;
        };
        for anomaly in &numbers.found {
            let signature = anomaly.signature(&cell.system);
            let families = if anomaly.without_faults { BTreeSet::new() } else { numbers.families.clone() };
            let first = FirstRun { number, cell: cell.clone(), seed };
            let group = groups.get_mut(&signature);
            if let Some(finding) =
                group.and_then(|group| group.finding_index(number, &families).map(|index| &mut group.findings[index]))
            {
                finding.runs += 1;
                if let Some(culprit) = &anomaly.culprit {
                    finding.shown_by.entry(culprit.clone()).or_insert(first);
                }
            } else {
                let candidate = PendingFinding { signature: signature.clone(), first, families, is_shrunk: true };
                pending.entry(signature).or_insert(candidate);
            }
        }
    }
    let mut pending: Vec<PendingFinding> = pending.into_values().collect();
    pending.sort_by_key(|pending| pending.first.number);
    let known_signatures = groups.len();
    for (index, pending) in pending.iter_mut().enumerate() {
        pending.is_shrunk = groups.contains_key(&pending.signature) || known_signatures + index < MAX_SHRUNK_SIGNATURES;
    }
    Ok(pending)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::journal::Journal;
    use crate::judge::Overall;
    use crate::record::{RunFinding, RunSummary};

    fn string_set(families: &[&str]) -> BTreeSet<String> {
        families.iter().map(|family| (*family).to_owned()).collect()
    }

    fn record(number: u64, anomaly: &str, families: &[&str]) -> RunRecord {
        let numbers = RunSummary {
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
                culprit: None,
            }],
            families: string_set(families),
            again: None,
        };
        let cell = Cell { system: "s".into(), workload: "w".into(), nemesis: "n".into() };
        RunRecord { number, canary: false, cell, seed: number, ended: RunOutcome::Judged(numbers) }
    }

    #[test]
    fn detects_invalid_names_in_a_record() {
        assert_eq!(record(0, "not-read-atomic", &["partition"]).find_invalid_name(), None);
        for invalid_name in ["<b>", "\u{1b}[31m", "`", "a\nb"] {
            assert_eq!(record(0, invalid_name, &[]).find_invalid_name(), Some(invalid_name));
            assert_eq!(record(0, "lost", &[invalid_name]).find_invalid_name(), Some(invalid_name));
        }
    }

    fn mark_fault_free(mut record: RunRecord) -> RunRecord {
        let RunOutcome::Judged(numbers) = &mut record.ended else { panic!("the run has a verdict") };
        numbers.found[0].without_faults = true;
        record
    }

    /// Gathers, where a run needs the first of its families only; what is found is `anomaly families first×runs`.
    fn summarize_findings(records: &[RunRecord]) -> Vec<String> {
        summarize_findings_with(records, |pending| pending.families.iter().take(1).cloned().collect())
    }

    fn summarize_findings_with(
        records: &[RunRecord],
        needed_families: fn(&PendingFinding) -> BTreeSet<String>,
    ) -> Vec<String> {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("runs.jsonl");
        let mut journal = Journal::create(&path).unwrap();
        for record in records {
            journal.add(record).unwrap();
        }
        let findings: Result<_, JournalError> = gather(&path, |pending| {
            let shrunk = pending.iter().map(|pending| Finding {
                signature: pending.signature.clone(),
                families: needed_families(pending),
                runs: 0,
                first: pending.first.clone(),
                shown_by: BTreeMap::new(),
                shrunk: None,
                not_shrunk: None,
                folder: None,
            });
            Ok(shrunk.collect())
        });
        let description = |finding: &Finding| {
            let families: Vec<_> = finding.families.iter().map(String::as_str).collect();
            format!("{} {} {}x{}", finding.signature.anomaly, families.join("+"), finding.first.number, finding.runs)
        };
        findings.unwrap().iter().map(description).collect()
    }

    #[test]
    fn groups_runs_that_include_the_needed_faults() {
        let records = [
            record(0, "lost", &["crash", "slow"]),
            record(1, "lost", &["crash", "pause"]),
            record(2, "lost", &["pause", "slow"]),
            record(3, "lost", &["slow"]),
            record(4, "lost", &["pause", "slow"]),
            record(5, "stale", &["slow"]),
        ];
        assert_eq!(
            summarize_findings(&records),
            ["lost crash 0x2", "lost pause 2x2", "lost slow 3x1", "stale slow 5x1"]
        );
    }

    #[test]
    fn fault_free_failures_form_one_finding() {
        let fault_free_run = |number, families| mark_fault_free(record(number, "stale", families));
        assert_eq!(
            summarize_findings(&[
                record(0, "stale", &[]),
                fault_free_run(1, &["crash"]),
                fault_free_run(2, &["slow", "skew"])
            ]),
            ["stale  0x3"]
        );
    }

    #[test]
    fn separates_fault_free_from_fault_dependent_failures() {
        let fault_free_run = |number| mark_fault_free(record(number, "stale", &["crash", "slow"]));
        let fault_dependent_run = |number| record(number, "stale", &["crash", "slow"]);
        assert_eq!(
            summarize_findings(&[fault_dependent_run(0), fault_free_run(1), fault_dependent_run(2)]),
            ["stale crash 0x2", "stale  1x1"]
        );
        assert_eq!(
            summarize_findings(&[fault_free_run(0), fault_dependent_run(1), fault_dependent_run(2)]),
            ["stale  0x1", "stale crash 1x2"]
        );
    }

    /// Where faults only change what happens by chance, every smallest run is without them.
    #[test]
    fn runs_that_shrink_to_no_faults_form_one_finding() {
        let records: Vec<_> = (0..9).map(|number| record(number, "stale", &["slow"])).collect();
        let findings = summarize_findings_with(&records, |_| BTreeSet::new());
        assert_eq!(findings, ["stale  0x9"]);
    }

    #[test]
    fn limits_the_findings_per_signature() {
        let families = ["a", "b", "c", "d", "e", "f"];
        let records: Vec<_> = (0..).zip(&families).map(|(number, family)| record(number, "lost", &[family])).collect();
        assert_eq!(summarize_findings(&records), ["lost a 0x3", "lost b 1x1", "lost c 2x1", "lost d 3x1"]);
    }
}
