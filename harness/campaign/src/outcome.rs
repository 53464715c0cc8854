//! The results of a campaign, as written to `results.json`. The schema is `harness/schema/campaign-results.json`.
//!
//! The results are computed from the completed runs and contain no information about the machine that executed them.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use netsplit_diagnosis::checks::goals::Goals;
use serde::{Deserialize, Serialize};

use super::canary::CanaryResult;
use super::changes::{CampaignDiff, HistoryEntry};
use super::commits;
use super::findings::{Finding, FirstRun};
use super::journal::{self, JournalError};
use super::known_issues::{KnownIssue, KnownIssueReport, KnownIssueState};
use super::record::{RunOutcome, RunRecord};
use super::regressions::{Regression, RegressionStatus};
use super::spec::{Cell, Spec};
use super::tally::Tally;
#[doc(hidden)]
pub use crate::compat::in_outcome::*;
use crate::date;
use crate::report::format_count;

/// The value of the `what` field, which identifies the file type of `results.json`.
const FILE_TYPE: &str = "netsplit campaign results";

/// The limits on the guesses in the results. A journal may be a download.
const MAX_GUESSES: usize = 50;
const MAX_GUESS_CHARS: usize = 1000;

/// The schema version of `results.json`.
pub const SCHEMA: u32 = 1;

/// The results of a campaign.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Outcome {
    /// Identifies the file type. Always `netsplit campaign results`.
    pub what: String,
    /// The schema version.
    pub schema: u32,
    /// The campaign's configuration.
    pub campaign: Spec,
    /// The overall verdict, which is the most severe result in any of the fields below.
    pub verdict: String,
    /// The process exit code for the verdict.
    pub exit_code: u8,
    /// The reasons why the campaign did not pass, one line each.
    pub reasons: Vec<String>,
    /// Run counts for the whole campaign, excluding canary runs.
    pub runs: Tally,
    /// Run counts for each cell.
    pub cells: Vec<CellOutcome>,
    /// The result of the canary runs.
    pub canary: CanaryOutcome,
    /// The result of the determinism check, which repeats some runs in a second process.
    pub again: DeterminismCheck,
    /// The bugs that the campaign found.
    pub findings: Vec<Finding>,
    /// Runs that ended without a verdict, grouped by system and kind of failure.
    pub unfinished: Vec<UnfinishedRuns>,
    /// The result of each regression test.
    pub regressions: Vec<Regression>,
    /// The status of each of the project's known issues.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub accepted: Vec<KnownIssueReport>,
    /// The date on which the campaign ended.
    #[serde(default)]
    pub date: String,
    /// The commit that was tested, if the working directory is in a Git repository.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub commit: Option<String>,
    /// The changes since an earlier campaign, if there is an earlier campaign.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub since: Option<CampaignDiff>,
    /// Summaries of the last 30 campaigns, ending with this campaign.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub nights: Vec<HistoryEntry>,
    /// The number of planned runs that have no record, excluding canary runs.
    pub missing: u64,
    /// The shards whose directories were not merged, such as `2/3`.
    pub missing_shards: Vec<String>,
    /// Describes each part of the campaign that ended early, and where it stopped.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub cut_short: Vec<String>,
    /// The names of the `sometimes` checks and assertions that were true in no run. A single shard has none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[doc(hidden)]
    pub never_observed: Vec<String>,
    /// The guesses on which the verdict of any run depends.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[doc(hidden)]
    pub guesses: Vec<String>,
}

/// The results for one cell of a campaign.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct CellOutcome {
    /// The cell that was run.
    #[serde(flatten)]
    pub cell: Cell,
    /// The cell's run counts, by outcome.
    pub runs: Tally,
    /// The 95% upper confidence bound on the failure rate, if no run failed.
    pub bound: Option<f64>,
}

/// The result of the canary runs, which check that the campaign still detects a known bug.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CanaryOutcome {
    /// The number of canary runs.
    pub runs: u64,
    /// The number of canary runs that detected the bug.
    pub shown: u64,
    /// The minimum expected value of `shown`.
    pub least: u64,
    /// The maximum expected value of `shown`.
    pub most: u64,
    /// Whether `shown` is in the expected range.
    pub alive: bool,
}

impl CanaryOutcome {
    /// Converts the counts to a [`CanaryResult`], which can be displayed as a sentence.
    pub fn to_canary(&self) -> CanaryResult {
        CanaryResult { runs: self.runs, shown: self.shown }
    }
}

/// The result of the determinism check, which repeats some runs in a second process and compares the digests.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeterminismCheck {
    /// The number of runs that were repeated in a second process.
    pub runs: u64,
    /// The first few runs whose digests differed.
    pub differ: Vec<FirstRun>,
    /// The total number of runs whose digests differed.
    pub differing: u64,
}

/// A group of runs of one system that ended without a verdict in the same way.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnfinishedRuns {
    /// The kind of failure: `hang`, `out-of-memory`, `abort` or `not-run`.
    pub kind: String,
    /// The number of runs in the group.
    pub runs: u64,
    /// The first run in the group.
    pub first: FirstRun,
    /// The reason why the first run has no verdict.
    pub why: String,
    /// The command that reproduces the first run.
    pub command: String,
}

/// The project's regression test results and known issues, which are available before a campaign's runs start.
#[derive(Clone, Debug, Default)]
pub struct KnownBugs {
    /// The result of each regression test.
    pub regressions: Vec<Regression>,
    /// The known issues, which are findings that the project has temporarily accepted.
    pub accepted: Vec<KnownIssue>,
}

/// The parts of a campaign that are missing or incomplete.
#[derive(Clone, Debug, Default)]
pub struct MissingParts {
    /// The missing shards, such as `2/3`.
    pub shards: Vec<String>,
    /// Describes each part of the campaign that ended early, and where it stopped.
    pub cut_short: Vec<String>,
}

/// The maximum number of nondeterministic runs that the results list.
const MAX_LISTED_MISMATCHES: usize = 10;

/// Totals accumulated over all runs in the journal.
struct Totals {
    /// The run counts for each cell.
    cells: BTreeMap<Cell, Tally>,
    canary: CanaryResult,
    determinism: DeterminismCheck,
    /// The runs without a verdict, grouped by system name and kind of failure.
    unfinished_groups: BTreeMap<(String, &'static str), UnfinishedRuns>,
    goals: Goals,
    guesses: BTreeSet<String>,
}

impl Outcome {
    /// Computes the results from the journal at `journal_path` and the findings collected from its runs.
    pub fn from_journal(
        spec: &Spec,
        journal_path: &Path,
        findings: Vec<Finding>,
        known_bugs: KnownBugs,
        gaps: MissingParts,
    ) -> Result<Outcome, JournalError> {
        let totals = Totals::from_journal(spec, journal_path)?;
        let mut total_tally = Tally::default();
        let cell = |cell: &Cell| {
            let tally = totals.cells.get(cell).copied().unwrap_or_default();
            CellOutcome {
                cell: cell.clone(),
                runs: tally,
                bound: tally.failure_rate_bound().filter(|_| tally.conclusive_runs() > 0),
            }
        };
        let cells: Vec<CellOutcome> = spec.cells.iter().map(cell).collect();
        for cell in &cells {
            total_tally.add(&cell.runs);
        }
        let (min_detections, max_detections) = super::canary::expected_range(totals.canary.runs);
        let CanaryResult { runs: canary_runs, shown: detections } = totals.canary;
        let canary = CanaryOutcome {
            runs: canary_runs,
            shown: detections,
            least: min_detections,
            most: max_detections,
            alive: totals.canary.passed(),
        };
        // A campaign with a time budget is expected to stop early, so its remaining runs do not count as missing.
        let planned_runs = spec.shard_scenario_runs().filter(|_| spec.budget_seconds.is_none());
        let mut cut_short = gaps.cut_short;
        if planned_runs == Some(total_tally.runs()) && canary_runs < spec.shard_canary_runs() {
            cut_short.push(format!("the canary completed {canary_runs} of {} runs", spec.shard_canary_runs()));
        }

        let mut outcome = Outcome {
            what: FILE_TYPE.into(),
            schema: SCHEMA,
            campaign: spec.to_stored(),
            verdict: String::new(),
            exit_code: 0,
            reasons: Vec::new(),
            runs: total_tally,
            cells,
            canary,
            again: totals.determinism,
            accepted: known_bugs
                .accepted
                .iter()
                .map(|known_issue| known_issue.evaluate(&findings, &date::today()))
                .collect(),
            findings,
            unfinished: totals.unfinished_groups.into_values().collect(),
            regressions: known_bugs.regressions,
            date: date::today(),
            commit: commits::current_commit(Path::new(".")),
            since: None,
            nights: Vec::new(),
            missing: planned_runs.map_or(0, |planned_runs| planned_runs.saturating_sub(total_tally.runs())),
            missing_shards: gaps.shards,
            cut_short,
            never_observed: if spec.shard.is_partial() { Vec::new() } else { totals.goals.missed() },
            guesses: totals.guesses.iter().take(MAX_GUESSES).cloned().collect(),
        };
        super::verdict::set_verdict(&mut outcome);
        Ok(outcome)
    }

    /// Returns the run counts for one system, excluding canary runs.
    pub fn tally_for_system(&self, system: &str) -> Tally {
        let mut tally = Tally::default();
        for cell in self.cells.iter().filter(|cell| cell.cell.system == system) {
            tally.add(&cell.runs);
        }
        tally
    }

    /// Returns the distinct system names, in campaign order.
    pub fn systems(&self) -> Vec<&str> {
        let mut systems: Vec<&str> = Vec::new();
        for cell in &self.cells {
            if !systems.contains(&cell.cell.system.as_str()) {
                systems.push(&cell.cell.system);
            }
        }
        systems
    }

    /// Returns the known issue that matches `finding`, or `None` if no known issue currently covers it.
    pub fn known_issue_for(&self, finding: &Finding) -> Option<&KnownIssueReport> {
        self.accepted
            .iter()
            .find(|known_issue| known_issue.state == KnownIssueState::Known && known_issue.accepted.matches(finding))
    }

    /// Returns the findings that are not known issues. These findings fail the campaign.
    pub fn new_findings(&self) -> impl Iterator<Item = &Finding> {
        self.findings.iter().filter(|finding| self.known_issue_for(finding).is_none())
    }

    /// Formats the verdict, with the number of known issues and the shard where they apply. For example:
    /// `valid except for 1 known issue, shard 3/8`.
    pub fn describe(&self) -> String {
        let known_issues = self.accepted.iter().filter(|issue| issue.state == KnownIssueState::Known).count();
        let verdict = super::verdict::describe(self);
        let text = if self.exit_code == 0 && known_issues > 0 {
            format!("{verdict} except for {}", format_count(known_issues, "known issue"))
        } else {
            verdict.to_owned()
        };
        let shard = self.campaign.shard;
        if shard.is_partial() { format!("{text}, shard {shard}") } else { text }
    }

    /// Returns an informational message for each regression test that has the given status.
    pub fn regression_messages(&self, status: RegressionStatus) -> impl Iterator<Item = String> {
        let matching_regressions = self.regressions.iter().filter(move |regression| regression.kept == status);
        matching_regressions.map(|regression| format!("regression test {}: {}", regression.file, regression.why))
    }

    /// Returns a warning for each regression test that was skipped, and for each guess that affected a verdict.
    pub fn warnings(&self) -> impl Iterator<Item = String> {
        self.regression_messages(RegressionStatus::Skipped).chain(self.guesses.iter().cloned())
    }

    /// Serializes the results as the contents of `results.json`.
    pub fn to_json(&self) -> String {
        crate::untrusted::pretty_json(self)
    }
}

impl Totals {
    fn from_journal(spec: &Spec, journal_path: &Path) -> Result<Totals, JournalError> {
        let mut totals = Totals {
            cells: BTreeMap::new(),
            canary: CanaryResult { runs: 0, shown: 0 },
            determinism: DeterminismCheck::default(),
            unfinished_groups: BTreeMap::new(),
            goals: Goals::default(),
            guesses: BTreeSet::new(),
        };
        for record in journal::records(journal_path)? {
            totals.add(spec, record?);
        }
        Ok(totals)
    }

    fn add(&mut self, spec: &Spec, record: RunRecord) {
        let RunRecord { number, canary: is_canary, cell, seed, ended: outcome } = record;
        let run_id = FirstRun { number, cell: cell.clone(), seed };
        if let Some(kind) = outcome.failure_kind() {
            let run_params = if is_canary { super::canary::run_params(seed) } else { spec.run_params(&cell, seed) };
            let new_group = || UnfinishedRuns {
                kind: kind.into(),
                runs: 0,
                first: run_id.clone(),
                why: outcome.to_string(),
                command: run_params.rerun_command(),
            };
            self.unfinished_groups.entry((cell.system.clone(), kind)).or_insert_with(new_group).runs += 1;
        }
        if is_canary {
            self.canary.runs += 1;
        } else {
            self.cells.entry(cell).or_default().add_run(&outcome);
        }
        let RunOutcome::Judged(summary) = outcome else { return };
        if is_canary && summary.found.iter().any(|finding| super::canary::is_canary_anomaly(&finding.anomaly)) {
            self.canary.shown += 1;
        }
        self.goals.merge(&summary.sometimes);
        self.guesses.extend(summary.guesses.iter().map(|guess| crate::untrusted::sanitize(guess, MAX_GUESS_CHARS)));
        self.determinism.runs += u64::from(summary.again.is_some());
        if summary.has_digest_mismatch() {
            self.determinism.differing += 1;
            if self.determinism.differ.len() < MAX_LISTED_MISMATCHES {
                self.determinism.differ.push(run_id);
            }
        }
    }
}
