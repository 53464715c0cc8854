//! What is new since an earlier campaign: what was not there then, what still is, and what is gone.
//!
//! A finding is known if the earlier campaign had one of its signature that needs no other faults. One that no seed of today shows may
//! still be there: its smallest run is run again, with small shifts, and only what shows in none of them is gone.

use std::path::{Component, Path, PathBuf};
use std::time::SystemTime;

use serde::{Deserialize, Serialize};

use super::findings::Finding;
use super::folder::{self, RESULTS_FILE};
use super::outcome::Outcome;
use super::regressions::{Regression, RegressionStatus};
use super::spec::{Cell, Spec};
use super::{CampaignError, archives, commits};
#[doc(hidden)]
pub use crate::compat::in_since::*;
use crate::untrusted;

/// So many campaigns are remembered.
const MAX_HISTORY_LEN: usize = 30;

/// A finding over several campaigns.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FindingChange {
    /// Its title.
    pub finding: String,
    /// Since which day it is as it is: there, or for a new one that came back, gone. Not said for one that was never seen before.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub since: Option<String>,
    /// Why it is not known what became of it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub why: Option<String>,
}

/// What is new since an earlier campaign.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CampaignDiff {
    /// The day of the earlier one.
    pub date: String,
    /// The commit that it tested.
    pub commit: Option<String>,
    /// The version of netsplit that it ran.
    pub netsplit: String,
    /// What was not there.
    pub new: Vec<FindingChange>,
    /// What was there and is.
    pub still: Vec<FindingChange>,
    /// What was there and is not.
    pub gone: Vec<FindingChange>,
    /// What was there, and nobody knows whether it is.
    pub unclear: Vec<FindingChange>,
    /// What was there and is not known to be gone, with its files: what is unclear, and what was not tested this time. The next campaign
    /// looks for it again.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub open: Vec<Finding>,
    /// If something is new, the last commits since then, each with its subject.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub commits: Vec<String>,
}

/// A campaign in one line.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HistoryEntry {
    /// Its day.
    pub date: String,
    /// The commit that it tested.
    pub commit: Option<String>,
    /// What it came to.
    pub verdict: String,
    /// Its runs.
    pub runs: u64,
    /// The time that they simulated, in milliseconds.
    pub simulated_ms: u64,
    /// How many findings there were.
    pub findings: u64,
    /// Those that were new.
    pub new: Vec<String>,
    /// Those that were gone.
    pub gone: Vec<String>,
}

/// An earlier campaign, and where its files are.
pub struct EarlierCampaign {
    dir: PathBuf,
    outcome: Outcome,
}

impl EarlierCampaign {
    /// The campaign in a folder, which may be a stranger's, or in its `results.json`.
    pub(super) fn read(path: &Path) -> Result<EarlierCampaign, CampaignError> {
        let file = if path.is_dir() { path.join(RESULTS_FILE) } else { path.to_owned() };
        let outcome: Result<Outcome, _> = untrusted::read_json(&file);
        let outcome = outcome.map_err(|error| {
            CampaignError::Unusable(format!(
                "{}: {error}; pass the output directory of a finished campaign",
                file.display()
            ))
        })?;
        let dir = file.parent().map(Path::to_owned).unwrap_or_default();
        if let Some(text) = outcome.reported_strings().find(|text| !is_safe_text(text)) {
            let message =
                format!("{}: `{}` is too long or contains invalid characters", file.display(), text.escape_debug());
            return Err(CampaignError::Unusable(message));
        }
        Ok(EarlierCampaign { dir, outcome })
    }

    /// The last one in the same place: in this folder, or in one beside it that is named after the same campaign.
    pub(super) fn find_latest(dir: &Path, spec: &Spec) -> Option<EarlierCampaign> {
        let with_end_time = |path: PathBuf| {
            let with_end_time = path.join(RESULTS_FILE).metadata().and_then(|file| file.modified()).ok()?;
            Some((with_end_time, path))
        };
        let candidates = archives::campaigns(dir).into_iter().chain(sibling_campaigns(dir, spec));
        let mut candidates: Vec<(SystemTime, PathBuf)> = candidates.filter_map(with_end_time).collect();
        candidates.sort();
        candidates.iter().rev().find_map(|(_, path)| EarlierCampaign::read(path).ok())
    }

    /// What is new since then, given what the present campaign found in `dir`. What shows in none of its runs, and
    /// still does in the earlier one, is added with its files. `replay` does that run again, whose capsule is in a
    /// file.
    pub(super) fn compare(
        &self,
        spec: &Spec,
        dir: &Path,
        findings: &mut Vec<Finding>,
        mut replay: impl FnMut(&Path, &Finding) -> Regression,
    ) -> Result<CampaignDiff, CampaignError> {
        let Outcome { date, commit, campaign, .. } = &self.outcome;
        let (date, commit, netsplit) = (date.clone(), commit.clone(), campaign.netsplit.clone());
        let mut diff = CampaignDiff { date, commit, netsplit, ..CampaignDiff::default() };
        let earlier_findings: Vec<&Finding> = self.findings_and_unresolved().collect();
        let matches = match_findings(&earlier_findings, findings);
        for (finding, matched_index) in findings.iter().zip(&matches) {
            match matched_index {
                Some(matched_index) => diff
                    .still
                    .push(FindingChange::new(finding, Some(self.first_seen(earlier_findings[*matched_index])))),
                None => diff.new.push(FindingChange::new(finding, self.last_fixed_date(finding))),
            }
        }
        let unmatched =
            earlier_findings.iter().enumerate().filter(|(matched_index, _)| !matches.contains(&Some(*matched_index)));
        for (_, earlier_finding) in unmatched {
            let (first_seen, files) = (Some(self.first_seen(earlier_finding)), self.finding_dir(earlier_finding));
            let carry_over = || carry_over_finding(earlier_finding, files.as_deref(), dir);
            if !is_tested(earlier_finding, spec) {
                diff.open.push(carry_over()?);
                continue;
            }
            let (status, why) = match &files {
                Some(files) => {
                    let regression = replay(&files.join("capsule.json"), earlier_finding);
                    (regression.kept, regression.why)
                }
                None => (
                    RegressionStatus::Skipped,
                    "not seen in this campaign, and no recorded run is available to replay".to_owned(),
                ),
            };
            match status {
                RegressionStatus::Same | RegressionStatus::Differs => {
                    diff.gone.push(FindingChange::new(earlier_finding, None))
                }
                RegressionStatus::Broken => {
                    diff.still.push(FindingChange::new(earlier_finding, first_seen));
                    findings.push(carry_over()?);
                }
                RegressionStatus::Unreached | RegressionStatus::Stale | RegressionStatus::Skipped => {
                    diff.unclear
                        .push(FindingChange { why: Some(why), ..FindingChange::new(earlier_finding, first_seen) });
                    diff.open.push(carry_over()?);
                }
            }
        }
        if !diff.new.is_empty() {
            diff.commits = diff.commit.as_deref().map(commits::log_since).unwrap_or_default();
        }
        Ok(diff)
    }

    /// What it found, and what was open then.
    fn findings_and_unresolved(&self) -> impl Iterator<Item = &Finding> {
        self.outcome.findings.iter().chain(self.outcome.since.iter().flat_map(|since| &since.open))
    }

    /// Where the files of a finding are, if there are some; never outside of the campaign's folder.
    fn finding_dir(&self, finding: &Finding) -> Option<PathBuf> {
        let name = Path::new(finding.folder.as_ref()?);
        let is_inside = name.components().all(|part| matches!(part, Component::Normal(_)));
        let dir = self.dir.join(name);
        (is_inside && dir.join("capsule.json").is_file()).then_some(dir)
    }

    /// The day since which a finding of this campaign is there.
    fn first_seen(&self, finding: &Finding) -> String {
        let title = finding.title();
        let mut changes = self.outcome.since.iter().flat_map(|since| since.still.iter().chain(&since.unclear));
        let ongoing = changes.find(|change| change.finding == title);
        ongoing.and_then(|change| change.since.clone()).unwrap_or_else(|| self.outcome.date.clone())
    }

    /// The last day on which a finding was gone that is there again.
    fn last_fixed_date(&self, finding: &Finding) -> Option<String> {
        let title = finding.title();
        self.outcome.nights.iter().rev().find(|entry| entry.gone.contains(&title)).map(|entry| entry.date.clone())
    }
}

/// The folders of other campaigns of the same name, if this one has the usual name of a folder: `nightly-17` beside `nightly-0`.
fn sibling_campaigns(dir: &Path, spec: &Spec) -> Vec<PathBuf> {
    let prefix = format!("{}-", spec.name);
    let has_default_name =
        |path: &Path| path.file_name().is_some_and(|name| name.to_string_lossy().starts_with(&prefix));
    let parent = dir.parent().filter(|_| has_default_name(dir));
    let entries = parent.and_then(|parent| parent.read_dir().ok()).into_iter().flatten().flatten();
    let siblings = entries.map(|entry| entry.path()).filter(|path| has_default_name(path) && path != dir);
    let is_same_unsharded_campaign = |path: &PathBuf| {
        folder::read_spec(path).is_ok_and(|other| other.name == spec.name && !other.shard.is_partial())
    };
    siblings.filter(is_same_unsharded_campaign).collect()
}

/// Whether a campaign looks where a finding was.
fn is_tested(finding: &Finding, spec: &Spec) -> bool {
    let Cell { system, workload, .. } = &finding.first.cell;
    spec.cells.iter().any(|cell| cell.system == *system && cell.workload == *workload)
}

/// A finding of an earlier campaign with its files, if it has some, as one of that in `dir`.
fn carry_over_finding(finding: &Finding, source_dir: Option<&Path>, dir: &Path) -> Result<Finding, CampaignError> {
    let Some(source_dir) = source_dir else { return Ok(Finding { folder: None, runs: 0, ..finding.clone() }) };
    let name = source_dir.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
    let name = format!("findings/earlier-{}", name.strip_prefix("earlier-").unwrap_or(&name));
    folder::copy_files(source_dir, &dir.join(&name))?;
    Ok(Finding { folder: Some(name), runs: 0, ..finding.clone() })
}

/// The place among the known ones of each finding; none of what is new. It is the one that needs the same faults; else one that needs
/// some of them only, and that no other finding is for certain.
fn match_findings(known: &[&Finding], findings: &[Finding]) -> Vec<Option<usize>> {
    let index = |predicate: &dyn Fn(usize, &Finding) -> bool| {
        known.iter().enumerate().position(|(index, known)| predicate(index, known))
    };
    let exact_match = |finding: &Finding| {
        index(&|_, known| known.signature == finding.signature && known.families == finding.families)
    };
    let exact_matches: Vec<Option<usize>> = findings.iter().map(exact_match).collect();
    let subset_match = |finding: &Finding| {
        index(&|index, known| {
            let is_subset_match = known.signature == finding.signature && known.families.is_subset(&finding.families);
            is_subset_match && !exact_matches.contains(&Some(index))
        })
    };
    findings.iter().zip(&exact_matches).map(|(finding, index)| index.or_else(|| subset_match(finding))).collect()
}

/// Whether a text has only what names, days and commits are made of: others end up in terminals and in Markdown.
fn is_safe_text(text: &str) -> bool {
    text.len() < 1000 && text.chars().all(|c| c.is_ascii_alphanumeric() || "-_/.,+() ".contains(c))
}

impl FindingChange {
    fn new(finding: &Finding, since: Option<String>) -> FindingChange {
        FindingChange { finding: finding.title(), since, why: None }
    }
}

impl Outcome {
    /// Notes what is new since the `earlier` campaign, and this one in a line after it.
    pub fn record_history(&mut self, since: Option<CampaignDiff>, earlier: Option<&EarlierCampaign>) {
        self.since = since;
        let mut history = earlier.map(|earlier| earlier.outcome.nights.clone()).unwrap_or_default();
        let titles = |changes: &[FindingChange]| changes.iter().map(|change| change.finding.clone()).collect();
        let all_titles = || self.findings.iter().map(Finding::title).collect();
        history.push(HistoryEntry {
            date: self.date.clone(),
            commit: self.commit.clone(),
            verdict: self.verdict.clone(),
            runs: self.runs.runs(),
            simulated_ms: self.runs.simulated_ms,
            findings: self.findings.len() as u64,
            new: self.since.as_ref().map_or_else(all_titles, |since| titles(&since.new)),
            gone: self.since.as_ref().map_or_else(Vec::new, |since| titles(&since.gone)),
        });
        history.drain(..history.len().saturating_sub(MAX_HISTORY_LEN));
        self.nights = history;
    }

    /// All of it that a later campaign tells.
    fn reported_strings(&self) -> impl Iterator<Item = &str> {
        let open = self.since.iter().flat_map(|since| &since.open);
        let finding_strings = self.findings.iter().chain(open).flat_map(|finding| {
            let signature = &finding.signature;
            let names = [&signature.system, &signature.checker, &signature.anomaly];
            names.into_iter().chain(&finding.families)
        });
        let history_strings = self.nights.iter().flat_map(|entry| {
            let fields = [&entry.date, &entry.verdict].into_iter().chain(&entry.commit);
            fields.chain(&entry.new).chain(&entry.gone)
        });
        let changes = self.since.iter().flat_map(|since| since.still.iter().chain(&since.unclear));
        let change_strings = changes.flat_map(|change| change.since.iter().chain([&change.finding]));
        let header_strings = [&self.date, &self.campaign.netsplit].into_iter().chain(&self.commit);
        header_strings.chain(finding_strings).chain(history_strings).chain(change_strings).map(String::as_str)
    }
}
