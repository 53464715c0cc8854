//! What a campaign came to: the file `results.json`, by the schema in `harness/schema/campaign-results.json`.
//!
//! It is a function of the finished runs, and has nothing of the machine in it that they were done on.

use std::collections::BTreeMap;
use std::path::Path;

use serde::{Deserialize, Serialize};

use super::accepted::{KnownIssue, KnownIssueReport, KnownIssueState};
use super::canary::Canary;
use super::commits;
use super::findings::{Finding, FirstRun};
use super::journal::{self, JournalError};
use super::record::{RunOutcome, RunRecord};
use super::regressions::{Regression, RegressionStatus};
use super::since::{CampaignDiff, HistoryEntry};
use super::spec::{Cell, Spec};
use super::tally::Tally;
#[doc(hidden)]
pub use crate::compat::in_outcome::*;
use crate::date;
use crate::report::count;

/// What `results.json` says that it is.
const FILE_TYPE: &str = "netsplit campaign results";

/// The version of its schema.
pub const SCHEMA: u32 = 1;

/// What a campaign came to.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Outcome {
    /// Says what the file is.
    pub what: String,
    /// The version of the schema.
    pub schema: u32,
    /// The campaign.
    pub campaign: Spec,
    /// In a word: the worst of all below.
    pub verdict: String,
    /// The exit code that goes with it.
    pub exit_code: u8,
    /// Why it is not green, each reason in a line.
    pub reasons: Vec<String>,
    /// All runs but the canary's.
    pub runs: Tally,
    /// The same, cell by cell.
    pub cells: Vec<CellOutcome>,
    /// How the canary fared.
    pub canary: CanaryOutcome,
    /// What two processes came to, for the runs that two did.
    pub again: DeterminismCheck,
    /// What was found.
    pub findings: Vec<Finding>,
    /// Runs that ended without a verdict, each kind of each system once.
    pub unfinished: Vec<UnfinishedRuns>,
    /// What the kept capsules came to.
    pub regressions: Vec<Regression>,
    /// What became of the findings that the project has accepted.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub accepted: Vec<KnownIssueReport>,
    /// The day on which it ended.
    #[serde(default)]
    pub date: String,
    /// The commit that it tested, if its folder is in a repository of git's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub commit: Option<String>,
    /// What is new since an earlier campaign, if there is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub since: Option<CampaignDiff>,
    /// The last thirty campaigns in a line each, this one at the end.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub nights: Vec<HistoryEntry>,
    /// How many runs of the campaign are not there.
    pub missing: u64,
    /// The shards whose folders were not merged, as `2/3`.
    pub missing_shards: Vec<String>,
    /// What ended before its time, and where.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub cut_short: Vec<String>,
}

/// A cell of a campaign.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct CellOutcome {
    /// What was run.
    #[serde(flatten)]
    pub cell: Cell,
    /// How its runs ended.
    pub runs: Tally,
    /// The most that the share of broken runs can be, at 95 %, if none was broken.
    pub bound: Option<f64>,
}

/// How the canary fared.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CanaryOutcome {
    /// How many runs of it there were.
    pub runs: u64,
    /// In how many it showed.
    pub shown: u64,
    /// The fewest in which it must.
    pub least: u64,
    /// The most in which it may.
    pub most: u64,
    /// Whether it did.
    pub alive: bool,
}

impl CanaryOutcome {
    /// As a sentence.
    pub fn to_canary(&self) -> Canary {
        Canary { runs: self.runs, shown: self.shown }
    }
}

/// What two processes came to.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeterminismCheck {
    /// How many runs two processes did.
    pub runs: u64,
    /// Those in which they differ, the first few.
    pub differ: Vec<FirstRun>,
    /// How many they are.
    pub differing: u64,
}

/// Runs that ended without a verdict.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnfinishedRuns {
    /// `hang`, `out-of-memory`, `abort` or `not-run`.
    pub kind: String,
    /// How many runs of the system.
    pub runs: u64,
    /// The first of them.
    pub first: FirstRun,
    /// What became of it.
    pub why: String,
    /// The command that does the same run.
    pub command: String,
}

/// What a project knows before a campaign begins.
#[derive(Clone, Debug, Default)]
pub struct KnownBugs {
    /// What its kept capsules came to.
    pub regressions: Vec<Regression>,
    /// The findings that it has accepted for a while.
    pub accepted: Vec<KnownIssue>,
}

/// What is not there of a campaign.
#[derive(Clone, Debug, Default)]
pub struct Gaps {
    /// Shards, as `2/3`.
    pub shards: Vec<String>,
    /// What ended before its time, and where.
    pub cut_short: Vec<String>,
}

/// So many runs that differ are named.
const MAX_LISTED_MISMATCHES: usize = 10;

/// What is counted over all runs.
struct Totals {
    cells: BTreeMap<Cell, Tally>,
    canary: Canary,
    determinism: DeterminismCheck,
    unfinished: BTreeMap<(String, &'static str), UnfinishedRuns>,
    runs: u64,
}

impl Outcome {
    /// Of the finished runs in a file, with the findings that were gathered from them.
    pub fn from_journal(
        spec: &Spec,
        runs: &Path,
        findings: Vec<Finding>,
        known: KnownBugs,
        gaps: Gaps,
    ) -> Result<Outcome, JournalError> {
        let totals = Totals::from_journal(spec, runs)?;
        let mut total_tally = Tally::default();
        let cell = |cell: &Cell| {
            let runs = totals.cells.get(cell).copied().unwrap_or_default();
            CellOutcome {
                cell: cell.clone(),
                runs,
                bound: runs.failure_rate_bound().filter(|_| runs.conclusive_runs() > 0),
            }
        };
        let cells: Vec<CellOutcome> = spec.cells.iter().map(cell).collect();
        for cell in &cells {
            total_tally.add(&cell.runs);
        }
        let (min_detections, max_detections) = super::canary::expected_range(totals.canary.runs);
        let Canary { runs, shown } = totals.canary;
        let canary =
            CanaryOutcome { runs, shown, least: min_detections, most: max_detections, alive: totals.canary.passed() };
        // A budget that ends a campaign leaves nothing missing: that it does so is what it is for.
        let planned_runs = spec.shard_runs().filter(|_| spec.budget_seconds.is_none());
        let mut outcome = Outcome {
            what: FILE_TYPE.into(),
            schema: SCHEMA,
            campaign: spec.clone(),
            verdict: String::new(),
            exit_code: 0,
            reasons: Vec::new(),
            runs: total_tally,
            cells,
            canary,
            again: totals.determinism,
            accepted: known
                .accepted
                .iter()
                .map(|known_issue| known_issue.evaluate(&findings, &date::today()))
                .collect(),
            findings,
            unfinished: totals.unfinished.into_values().collect(),
            regressions: known.regressions,
            date: date::today(),
            commit: commits::current(Path::new(".")),
            since: None,
            nights: Vec::new(),
            missing: planned_runs.map_or(0, |planned_runs| planned_runs.saturating_sub(totals.runs)),
            missing_shards: gaps.shards,
            cut_short: gaps.cut_short,
        };
        super::verdict::set_verdict(&mut outcome);
        Ok(outcome)
    }

    /// All but the canary's, of one system.
    pub fn tally_for_system(&self, system: &str) -> Tally {
        let mut tally = Tally::default();
        for cell in self.cells.iter().filter(|cell| cell.cell.system == system) {
            tally.add(&cell.runs);
        }
        tally
    }

    /// The systems, in the order of the campaign, each once.
    pub fn systems(&self) -> Vec<&str> {
        let mut systems: Vec<&str> = Vec::new();
        for cell in &self.cells {
            if !systems.contains(&cell.cell.system.as_str()) {
                systems.push(&cell.cell.system);
            }
        }
        systems
    }

    /// The accepted finding that this one is, unless it is accepted no more.
    pub fn known_issue_for(&self, finding: &Finding) -> Option<&KnownIssueReport> {
        self.accepted
            .iter()
            .find(|known_issue| known_issue.state == KnownIssueState::Known && known_issue.accepted.matches(finding))
    }

    /// The findings that a campaign fails by.
    pub fn new_findings(&self) -> impl Iterator<Item = &Finding> {
        self.findings.iter().filter(|finding| self.known_issue_for(finding).is_none())
    }

    /// The verdict, what it leaves out, and if it is not that of the whole campaign, of which part: `valid except for 1 known issue,
    /// shard 3/8`.
    pub fn describe(&self) -> String {
        let known_issues = self.accepted.iter().filter(|issue| issue.state == KnownIssueState::Known).count();
        let verdict = super::verdict::label(&self.verdict);
        let text = if self.exit_code == 0 && known_issues > 0 {
            format!("{verdict} except for {}", count(known_issues, "known issue"))
        } else {
            verdict.to_owned()
        };
        let shard = self.campaign.shard;
        if shard.is_partial() { format!("{text}, shard {shard}") } else { text }
    }

    /// The kept capsules of which something is to be said that is no reason to fail, by what became of them.
    pub fn regression_messages(&self, status: RegressionStatus) -> impl Iterator<Item = String> {
        let matching = self.regressions.iter().filter(move |regression| regression.kept == status);
        matching.map(|regression| format!("regression test {}: {}", regression.file, regression.why))
    }

    /// What is to be said of kept capsules since they say nothing of the present state.
    pub fn warnings(&self) -> impl Iterator<Item = String> {
        [RegressionStatus::Unreached, RegressionStatus::Skipped]
            .into_iter()
            .flat_map(|status| self.regression_messages(status))
    }

    /// As the text of `results.json`.
    pub fn to_json(&self) -> String {
        crate::untrusted::pretty_json(self)
    }
}

impl Totals {
    fn from_journal(spec: &Spec, journal_path: &Path) -> Result<Totals, JournalError> {
        let mut totals = Totals {
            cells: BTreeMap::new(),
            canary: Canary { runs: 0, shown: 0 },
            determinism: DeterminismCheck::default(),
            unfinished: BTreeMap::new(),
            runs: 0,
        };
        for record in journal::records(journal_path)? {
            totals.add(spec, record?);
        }
        Ok(totals)
    }

    fn add(&mut self, spec: &Spec, record: RunRecord) {
        let RunRecord { number, canary, cell, seed, ended } = record;
        let run_id = FirstRun { number, cell: cell.clone(), seed };
        self.runs += 1;
        if let Some(kind) = ended.failure_kind() {
            let draw = if canary { super::canary::run_params(seed) } else { spec.run_params(&cell, seed) };
            let new_group = || UnfinishedRuns {
                kind: kind.into(),
                runs: 0,
                first: run_id.clone(),
                why: ended.to_string(),
                command: draw.command(),
            };
            self.unfinished.entry((cell.system.clone(), kind)).or_insert_with(new_group).runs += 1;
        }
        if canary {
            self.canary.runs += 1;
        } else {
            self.cells.entry(cell).or_default().add_run(&ended);
        }
        let RunOutcome::Judged(summary) = ended else { return };
        if canary && summary.found.iter().any(|finding| super::canary::is_canary_anomaly(&finding.anomaly)) {
            self.canary.shown += 1;
        }
        self.determinism.runs += u64::from(summary.again.is_some());
        if summary.has_digest_mismatch() {
            self.determinism.differing += 1;
            if self.determinism.differ.len() < MAX_LISTED_MISMATCHES {
                self.determinism.differ.push(run_id);
            }
        }
    }
}
