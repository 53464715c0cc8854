//! Salvages the findings of a campaign that has no usable `results.json`, because it was interrupted, killed or damaged.
//!
//! The journal names every failed run, and the directory of each finding describes itself, so either source is enough.

use std::path::Path;

use super::finding::Finding;
use super::grouping::{MAX_SHRUNK_RUNS, PendingFinding};
use super::tally::Tally;
use crate::execution::directory::{FINDING_FILE, JOURNAL_FILE, RESULTS_FILE};
use crate::execution::journal;
use crate::execution::session::Session;
use crate::untrusted;

/// What remains of a campaign.
#[derive(Default)]
pub(super) struct Remains {
    pub(super) runs: Tally,
    /// The triggers of the campaign's own findings, and of the findings that it carried over.
    pub(super) findings: Vec<Finding>,
    /// The first damage in the journal. It may hide a failed run.
    pub(super) journal_error: Option<String>,
}

impl Remains {
    pub(super) fn read(dir: &Path) -> Remains {
        let mut remains = Remains { findings: saved_findings(dir), ..Remains::default() };
        let journal_error = journal::salvage(&dir.join(JOURNAL_FILE), |record| {
            if !record.canary {
                remains.runs.add_run(&record.ended);
            }
            for run in PendingFinding::from_record(&record) {
                remains.add(&run);
            }
        });
        let missing_runs = || match Session::read(dir) {
            Some(session) => session.describe_missing_runs(dir, remains.runs.runs()),
            None => (dir.join(RESULTS_FILE).exists() && remains.runs.runs() == 0)
                .then(|| format!("{JOURNAL_FILE} has no runs")),
        };
        Remains { journal_error: journal_error.map(|error| error.to_string()).or_else(missing_runs), ..remains }
    }

    /// Adds a failed run, unless a known trigger explains it.
    fn add(&mut self, run: &PendingFinding) {
        let mut triggers = self.findings.iter().filter(|finding| finding.signature == run.signature);
        if triggers.clone().count() < MAX_SHRUNK_RUNS && !triggers.any(|other| other.families.is_subset(&run.families))
        {
            self.findings.push(run.unshrunk("its campaign did not finish".to_owned()));
        }
    }
}

/// Returns the triggers that have a readable directory in the campaign directory `dir`.
pub(super) fn saved_findings(dir: &Path) -> Vec<Finding> {
    let entries = ["findings", "triggers"].into_iter().flat_map(|name| dir.join(name).read_dir()).flatten().flatten();
    let mut findings: Vec<Finding> =
        entries.flat_map(|entry| untrusted::read_json(&entry.path().join(FINDING_FILE))).collect();
    findings.sort_by(|first, second| first.folder.cmp(&second.folder));
    findings
}
