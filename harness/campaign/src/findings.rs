//! What the runs of a campaign found, each finding once.
//!
//! Two runs show one bug if they have one signature, and if the faults that the first of them needs, once it is shrunk, are
//! among those of the second. So a stale read that needs no fault at all is one finding, under whatever faults it is seen, and a
//! write that is lost to a crash is another than one that is lost to a cut. What a run shows without its faults, too, needs none. The first run in the order of the campaign stands for
//! a finding: what is found does not depend on how many machines looked.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use serde::{Deserialize, Serialize};

use super::journal::{self, BadJournal};
use super::protocol::Shrunk;
use super::record::{Ended, RunRecord};
use super::spec::Cell;
use crate::judge::signature::Signature;

/// So many findings of one signature are told apart; runs that need yet other faults are counted with the first.
const MOST_ALIKE: usize = 4;

/// So many signatures are shrunk; of more there is only the first run.
const MOST_SHRUNK: usize = 50;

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
    pub first: First,
    /// What the operation asked that can't be explained, each with the first run in which it did: a `read` that is stale is one thing,
    /// a `cas` that went through another.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub shown_by: BTreeMap<String, First>,
    /// The smallest run that shows it, if there is one.
    pub shrunk: Option<Shrunk>,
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
        let under = if families.is_empty() { "no fault".to_owned() } else { families.join(", ") };
        format!("{} under {under}", self.signature)
    }
}

/// The first run that showed something.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct First {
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
pub struct Due {
    /// What it shows.
    pub signature: Signature,
    /// The run.
    pub first: First,
    /// The families of its faults.
    pub families: BTreeSet<String>,
    /// Whether it is worth a search for the smallest run.
    pub is_shrunk: bool,
}

impl Due {
    /// The name of the folder of its files.
    pub fn folder(&self) -> String {
        let First { number, cell, seed } = &self.first;
        let Signature { checker, anomaly, .. } = &self.signature;
        // What tells it from all others comes first, since long lists of nemeses are cut off.
        let what = format!("{}-{checker}-{anomaly}-{number}", cell.system);
        let name = format!("{what}-{}-{seed}-{}", cell.workload, cell.nemesis);
        name.chars().map(|c| if c.is_ascii_alphanumeric() { c } else { '-' }).take(200).collect()
    }
}

/// What is known of a signature.
#[derive(Default)]
struct Alike {
    findings: Vec<Finding>,
    /// Runs that were shrunk to a finding that was known already, by their numbers, and its place.
    tried: BTreeMap<u64, usize>,
}

impl Alike {
    /// The place of the finding that a run with these faults is of. One that shows nothing without its faults may still be of a finding
    /// that needs none, and only its smallest run tells: so it is of that one only if enough were tried.
    fn place(&self, number: u64, families: &BTreeSet<String>) -> Option<usize> {
        let having = |is_it: &dyn Fn(&Finding) -> bool| self.findings.iter().position(is_it);
        let is_known = |finding: &Finding| {
            finding.families.is_subset(families) && (families.is_empty() || !finding.families.is_empty())
        };
        let known = self.tried.get(&number).copied().or_else(|| having(&is_known));
        let is_enough = self.findings.len() + self.tried.len() >= MOST_ALIKE;
        let calm = || having(&|finding| finding.families.is_empty());
        known.or_else(|| is_enough.then(|| calm().unwrap_or(0)))
    }

    fn add(&mut self, finding: Finding) {
        match self.findings.iter().position(|known| known.families == finding.families) {
            Some(place) => drop(self.tried.insert(finding.first.number, place)),
            None => self.findings.push(finding),
        }
    }
}

/// Finds them all: `shrink` is asked for the findings of several runs at a time, and answers in their order.
pub fn gather<E: From<BadJournal>>(
    runs: &Path,
    mut shrink: impl FnMut(&[Due]) -> Result<Vec<Finding>, E>,
) -> Result<Vec<Finding>, E> {
    let mut known: BTreeMap<Signature, Alike> = BTreeMap::new();
    loop {
        let due = pass(runs, &mut known)?;
        if due.is_empty() {
            let mut all: Vec<Finding> = known.into_values().flat_map(|alike| alike.findings).collect();
            all.sort_by_key(|finding| finding.first.number);
            return Ok(all);
        }
        for finding in shrink(&due)? {
            known.entry(finding.signature.clone()).or_default().add(finding);
        }
    }
}

/// Counts the runs of what is known; of each signature, the first run that is of nothing known.
fn pass(runs: &Path, known: &mut BTreeMap<Signature, Alike>) -> Result<Vec<Due>, BadJournal> {
    for finding in known.values_mut().flat_map(|alike| &mut alike.findings) {
        finding.runs = 0;
        finding.shown_by.clear();
    }
    let mut due: BTreeMap<Signature, Due> = BTreeMap::new();
    for record in journal::records(runs)? {
        let record = record?;
        let RunRecord { canary: false, number, cell, seed, ended: Ended::Judged(numbers) } = record else { continue };
        for found in &numbers.found {
            let signature = found.signature(&cell.system);
            let families = if found.without_faults { BTreeSet::new() } else { numbers.families.clone() };
            let first = First { number, cell: cell.clone(), seed };
            let alike = known.get_mut(&signature);
            if let Some(finding) =
                alike.and_then(|alike| alike.place(number, &families).map(|place| &mut alike.findings[place]))
            {
                finding.runs += 1;
                if let Some(culprit) = &found.culprit {
                    finding.shown_by.entry(culprit.clone()).or_insert(first);
                }
            } else {
                let one = Due { signature: signature.clone(), first, families, is_shrunk: true };
                due.entry(signature).or_insert(one);
            }
        }
    }
    let mut due: Vec<Due> = due.into_values().collect();
    due.sort_by_key(|due| due.first.number);
    let before = known.len();
    for (place, due) in due.iter_mut().enumerate() {
        due.is_shrunk = known.contains_key(&due.signature) || before + place < MOST_SHRUNK;
    }
    Ok(due)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::journal::Journal;
    use crate::judge::Overall;
    use crate::record::{Found, Numbers};

    fn set(families: &[&str]) -> BTreeSet<String> {
        families.iter().map(|family| (*family).to_owned()).collect()
    }

    fn record(number: u64, anomaly: &str, families: &[&str]) -> RunRecord {
        let numbers = Numbers {
            overall: Overall::Invalid,
            digest: String::new(),
            operations: 1,
            answered: 1,
            messages: 1,
            simulated_ms: 1,
            faults: 1,
            effective: 1,
            found: vec![Found { checker: "c".into(), anomaly: anomaly.into(), without_faults: false, culprit: None }],
            families: set(families),
            again: None,
        };
        let cell = Cell { system: "s".into(), workload: "w".into(), nemesis: "n".into() };
        RunRecord { number, canary: false, cell, seed: number, ended: Ended::Judged(numbers) }
    }

    #[test]
    fn a_name_that_nothing_here_has_is_strange() {
        assert_eq!(record(0, "not-read-atomic", &["partition"]).strange_name(), None);
        for strange in ["<b>", "\u{1b}[31m", "`", "a\nb"] {
            assert_eq!(record(0, strange, &[]).strange_name(), Some(strange));
            assert_eq!(record(0, "lost", &[strange]).strange_name(), Some(strange));
        }
    }

    fn showing_without_faults(mut record: RunRecord) -> RunRecord {
        let Ended::Judged(numbers) = &mut record.ended else { panic!("the run has a verdict") };
        numbers.found[0].without_faults = true;
        record
    }

    /// Gathers, where a run needs the first of its families only; what is found is `anomaly families first×runs`.
    fn gathered(records: &[RunRecord]) -> Vec<String> {
        gathered_by(records, |due| due.families.iter().take(1).cloned().collect())
    }

    fn gathered_by(records: &[RunRecord], needs: fn(&Due) -> BTreeSet<String>) -> Vec<String> {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("runs.jsonl");
        let mut journal = Journal::create(&path).unwrap();
        for record in records {
            journal.add(record).unwrap();
        }
        let found: Result<_, BadJournal> = gather(&path, |due| {
            let shrunk = due.iter().map(|due| Finding {
                signature: due.signature.clone(),
                families: needs(due),
                runs: 0,
                first: due.first.clone(),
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
        found.unwrap().iter().map(description).collect()
    }

    #[test]
    fn runs_that_have_the_faults_that_a_finding_needs_are_of_that_finding() {
        let records = [
            record(0, "lost", &["crash", "slow"]),
            record(1, "lost", &["crash", "pause"]),
            record(2, "lost", &["pause", "slow"]),
            record(3, "lost", &["slow"]),
            record(4, "lost", &["pause", "slow"]),
            record(5, "stale", &["slow"]),
        ];
        assert_eq!(gathered(&records), ["lost crash 0x2", "lost pause 2x2", "lost slow 3x1", "stale slow 5x1"]);
    }

    #[test]
    fn what_needs_no_fault_is_one_finding_under_whatever_faults() {
        let calm = |number, families| showing_without_faults(record(number, "stale", families));
        assert_eq!(
            gathered(&[record(0, "stale", &[]), calm(1, &["crash"]), calm(2, &["slow", "skew"])]),
            ["stale  0x3"]
        );
    }

    #[test]
    fn what_shows_without_its_faults_too_is_another_finding_than_what_needs_them() {
        let calm = |number| showing_without_faults(record(number, "stale", &["crash", "slow"]));
        let needing = |number| record(number, "stale", &["crash", "slow"]);
        assert_eq!(gathered(&[needing(0), calm(1), needing(2)]), ["stale crash 0x2", "stale  1x1"]);
        assert_eq!(gathered(&[calm(0), needing(1), needing(2)]), ["stale  0x1", "stale crash 1x2"]);
    }

    /// Where faults only change what happens by chance, every smallest run is without them.
    #[test]
    fn a_bug_that_needs_no_fault_is_one_finding_though_some_runs_show_it_only_with_theirs() {
        let records: Vec<_> = (0..9).map(|number| record(number, "stale", &["slow"])).collect();
        let found = gathered_by(&records, |_| BTreeSet::new());
        assert_eq!(found, ["stale  0x9"]);
    }

    #[test]
    fn no_signature_has_more_than_a_few_findings() {
        let families = ["a", "b", "c", "d", "e", "f"];
        let records: Vec<_> = (0..).zip(&families).map(|(number, family)| record(number, "lost", &[family])).collect();
        assert_eq!(gathered(&records), ["lost a 0x3", "lost b 1x1", "lost c 2x1", "lost d 3x1"]);
    }
}
