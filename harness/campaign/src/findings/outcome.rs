//! The results of a campaign, as written to `results.json`. The schema is `harness/schema/campaign-results.json`.
//!
//! The results are computed from the completed runs and contain no information about the machine that executed them.

use serde::{Deserialize, Serialize};

use super::finding::{Finding, FirstRun};
use super::known_issues::{KnownIssue, KnownIssueReport, KnownIssueState};
use super::tally::Tally;
use crate::regressions::{Regression, RegressionStatus};
use crate::specification::canary::CanaryResult;
use crate::specification::spec::{Cell, Spec};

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
    pub never_observed: Vec<String>,
    /// The guesses on which the verdict of any run depends.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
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

/// The status of one finding across campaigns.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FindingChange {
    /// The title of the finding.
    pub finding: String,
    /// The date on which an ongoing finding first appeared, or on which a reappearing finding was last fixed. `None`
    /// for a finding that has never been seen before.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub since: Option<String>,
    /// The reason why the finding's status is unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub why: Option<String>,
}

/// The changes in findings since an earlier campaign.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CampaignDiff {
    /// The date of the earlier campaign.
    pub date: String,
    /// The commit that the earlier campaign tested.
    pub commit: Option<String>,
    /// The netsplit version that the earlier campaign used.
    pub netsplit: String,
    /// Findings that the earlier campaign did not have.
    pub new: Vec<FindingChange>,
    /// Earlier findings that still occur.
    pub still: Vec<FindingChange>,
    /// Earlier findings that no longer occur.
    pub gone: Vec<FindingChange>,
    /// Earlier findings whose status could not be determined.
    pub unclear: Vec<FindingChange>,
    /// Earlier findings that are not known to be fixed, with their files. These are the unclear findings and the
    /// findings that this campaign did not test. The next campaign checks them again.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub open: Vec<Finding>,
    /// The latest commits since the earlier campaign, with their subjects. Empty unless there are new findings.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub commits: Vec<String>,
}

/// A one-line summary of a campaign, kept in the history of recent campaigns.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HistoryEntry {
    /// The date of the campaign.
    pub date: String,
    /// The commit that the campaign tested.
    pub commit: Option<String>,
    /// The campaign's verdict.
    pub verdict: String,
    /// The number of runs.
    pub runs: u64,
    /// The total simulated time of the runs, in milliseconds.
    pub simulated_ms: u64,
    /// The number of findings.
    pub findings: u64,
    /// The titles of the new findings.
    pub new: Vec<String>,
    /// The titles of the fixed findings.
    pub gone: Vec<String>,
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

impl Outcome {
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

    /// Returns an informational message for each regression test that has the given status.
    pub fn regression_messages(&self, status: RegressionStatus) -> impl Iterator<Item = String> {
        let matching_regressions = self.regressions.iter().filter(move |regression| regression.kept == status);
        matching_regressions.map(|regression| format!("regression test {}: {}", regression.file, regression.why))
    }

    /// Returns a warning for each regression test that was skipped, and for each guess that affected a verdict.
    pub fn warnings(&self) -> impl Iterator<Item = String> {
        self.regression_messages(RegressionStatus::Skipped).chain(self.guesses.iter().cloned())
    }
}
