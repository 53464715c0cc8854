//! Tells which findings occurred in which scenario. The results name only the first run of each finding.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use super::finding::Finding;
use super::outcome::Outcome;
use crate::execution::journal::{self, JournalError};
use crate::execution::record::{RunOutcome, RunRecord};
use crate::judge::Signature;
use crate::specification::spec::Cell;

/// The signatures of each scenario's failed runs, with the fault families of those runs.
#[derive(Default)]
pub(crate) struct Occurrences(BTreeMap<Cell, BTreeSet<(Signature, BTreeSet<String>)>>);

impl Occurrences {
    pub(crate) fn read(journal_path: &Path) -> Result<Occurrences, JournalError> {
        let mut occurrences = Occurrences::default();
        for record in journal::records(journal_path)? {
            let RunRecord { canary: false, cell, ended: RunOutcome::Judged(summary), .. } = record? else { continue };
            for finding in &summary.found {
                let occurrence = (finding.signature(&cell.system), finding.families(&summary));
                occurrences.0.entry(cell.clone()).or_default().insert(occurrence);
            }
        }
        Ok(occurrences)
    }

    /// Returns the findings that may have occurred in `cell`. Without a journal, those are all findings of its system.
    pub(crate) fn findings_in<'o>(&self, cell: &Cell, outcome: &'o Outcome) -> Vec<&'o Finding> {
        let Some(occurrences) = self.0.get(cell) else {
            return outcome.findings.iter().filter(|finding| finding.signature.system == cell.system_name()).collect();
        };
        let mut findings = Vec::new();
        for (signature, families) in occurrences {
            // A known issue can split a signature into findings with different faults.
            let candidates = outcome.findings.iter().filter(|finding| finding.signature == *signature);
            let (explained, others): (Vec<_>, _) = candidates.partition(|finding| finding.families.is_subset(families));
            findings.extend(if explained.is_empty() { others } else { explained });
        }
        findings
    }
}
