//! Compares a campaign's findings with those of an earlier campaign, and classifies each finding as new, ongoing or
//! fixed.
//!
//! A finding is ongoing if the earlier campaign had the same finding, under any trigger. An earlier finding can still
//! exist even if no current seed triggers it. The shrunk run of each trigger therefore runs as a regression test, and the
//! finding counts as fixed only if all of these tests pass.

use std::path::{Component, Path, PathBuf};
use std::time::SystemTime;

use super::code::Code;
use super::finding::Finding;
use super::known_issues::KnownIssue;
use super::outcome::{CampaignDiff, FindingChange, HistoryEntry, Outcome};
use super::triggers::{OtherTriggers, is_same_finding};
#[doc(hidden)]
pub use crate::compat::in_since::*;
use crate::execution::archives;
use crate::execution::directory::{self, RESULTS_FILE};
use crate::regressions::{Regression, RegressionStatus};
use crate::specification::spec::{Cell, Spec};
use crate::untrusted;
use crate::{CampaignError, commits};

/// The maximum number of campaigns kept in the history.
const MAX_HISTORY_LEN: usize = 30;

/// The results and the directory of an earlier campaign.
pub struct EarlierCampaign {
    dir: PathBuf,
    outcome: Outcome,
}

impl EarlierCampaign {
    /// Reads a campaign from its directory or from its `results.json`. The files are untrusted.
    pub(crate) fn read(path: &Path) -> Result<EarlierCampaign, CampaignError> {
        let file = if path.is_dir() { path.join(RESULTS_FILE) } else { path.to_owned() };
        let outcome: Result<Outcome, _> = untrusted::read_json(&file);
        let mut outcome = outcome.map_err(|error| {
            CampaignError::at(&file, format!("{error}; pass the output directory of a finished campaign"))
        })?;
        let dir = file.parent().map(Path::to_owned).unwrap_or_default();
        outcome.findings.extend(OtherTriggers::read(&dir).0.into_iter().filter(|trigger| trigger.folder.is_some()));
        if let Some(text) = outcome.reported_strings().find(|text| !is_safe_text(text)) {
            let message = format!("`{}` is too long or contains invalid characters", text.escape_debug());
            return Err(CampaignError::at(&file, message));
        }
        Ok(EarlierCampaign { dir, outcome })
    }

    /// Finds the most recent earlier campaign, either in `dir` or in a sibling directory for a campaign of the same
    /// name.
    pub(crate) fn find_latest(dir: &Path, spec: &Spec) -> Option<EarlierCampaign> {
        let pair_with_end_time = |path: PathBuf| {
            let end_time = path.join(RESULTS_FILE).metadata().and_then(|file| file.modified()).ok()?;
            Some((end_time, path))
        };
        let candidates = archives::archived_campaigns(dir).into_iter().chain(sibling_campaigns(dir, spec));
        let mut candidates: Vec<(SystemTime, PathBuf)> = candidates.filter_map(pair_with_end_time).collect();
        candidates.sort();
        candidates.iter().rev().find_map(|(_, path)| EarlierCampaign::read(path).ok())
    }

    /// Returns whether a campaign has the same runs as this one.
    pub(crate) fn is_repeated_by(&self, spec: &Spec, code: &Code) -> bool {
        let identity = |spec: &Spec| (spec.netsplit.clone(), spec.cluster.as_ref().map(|cluster| cluster.date.clone()));
        let earlier = &self.outcome.campaign;
        earlier.is_same_as(spec)
            && identity(earlier) == identity(spec)
            && Code::read(&self.dir).difference(code).is_none()
    }

    /// Gives the findings the name that their application has in `spec`, if both campaigns test the same config.
    pub(crate) fn with_names_of(mut self, spec: &Spec) -> EarlierCampaign {
        let Outcome { campaign, findings, since, .. } = &mut self.outcome;
        let Some((old, new)) = campaign.cluster.as_ref().zip(spec.cluster.as_ref()) else { return self };
        let findings = findings.iter_mut().chain(since.iter_mut().flat_map(|since| &mut since.open));
        for Finding { signature, .. } in findings {
            if old.file == new.file && signature.system == old.system().name {
                new.system().name.clone_into(&mut signature.system);
            }
        }
        self
    }

    /// Compares the `findings` of the current campaign, whose directory is `dir`, with this earlier campaign.
    ///
    /// `replay` replays the capsule of each earlier finding that the current runs did not trigger. If the finding
    /// reproduces, it is added to `findings` and its files are copied.
    ///
    /// A known issue that cannot be checked is no longer tracked, but only if the campaign `is_conclusive`. Otherwise,
    /// the system may just be broken for one night.
    pub(crate) fn compare(
        &self,
        spec: &Spec,
        dir: &Path,
        known_issues: &[KnownIssue],
        is_conclusive: bool,
        findings: &mut Vec<Finding>,
        mut replay: impl FnMut(&Path, &Finding) -> Regression,
    ) -> Result<CampaignDiff, CampaignError> {
        let Outcome { date, commit, campaign, .. } = &self.outcome;
        let (date, commit, netsplit) = (date.clone(), commit.clone(), campaign.netsplit.clone());
        let mut diff = CampaignDiff { date, commit, netsplit, ..CampaignDiff::default() };
        let is_same = |first: &Finding, second: &Finding| is_same_finding(first, second, known_issues);
        let mut passed: Vec<&Finding> = Vec::new();
        let mut unclear: Vec<(&Finding, String)> = Vec::new();
        for earlier in self.outcome.findings_and_unresolved() {
            let source_dir = self.finding_dir(earlier);
            let carry_over = || carry_over_finding(earlier, source_dir.as_deref(), dir);
            let has_same_trigger = |other: &Finding| {
                is_same(earlier, other) && other.families == earlier.families && other.folder.is_some()
            };
            if findings.iter().chain(&diff.open).any(has_same_trigger) {
                continue;
            }
            if findings.iter().any(|finding| is_same(earlier, finding)) || !self.is_tested(earlier, spec) {
                diff.open.extend(source_dir.is_some().then(carry_over).transpose()?);
                continue;
            }
            let result = source_dir.as_ref().map(|dir| replay(&dir.join("capsule.json"), earlier));
            match result.as_ref().map(|result| result.kept) {
                Some(RegressionStatus::Same | RegressionStatus::Differs) => passed.push(earlier),
                Some(RegressionStatus::Broken) => findings.push(carry_over()?),
                _ => unclear.push((
                    earlier,
                    result.map_or_else(|| "no recorded run is available".to_owned(), |result| result.why),
                )),
            }
        }
        for finding in &*findings {
            match self.outcome.findings_and_unresolved().find(|earlier| is_same(earlier, finding)) {
                Some(earlier) => diff.still.push(FindingChange::new(finding, Some(self.first_seen_date(earlier)))),
                None => diff.new.push(FindingChange::new(finding, self.last_fixed_date(finding))),
            }
        }
        // Each signature gets one status, and it is fixed only if none of its triggers remains.
        let mut reported: Vec<&Finding> = findings.iter().collect();
        for (earlier, reason) in unclear {
            if !is_conclusive || !known_issues.iter().any(|issue| issue.matches(earlier)) {
                diff.open.push(carry_over_finding(earlier, self.finding_dir(earlier).as_deref(), dir)?);
                if !reported.iter().any(|other| is_same(earlier, other)) {
                    diff.unclear.push(FindingChange {
                        why: Some(reason),
                        ..FindingChange::new(earlier, Some(self.first_seen_date(earlier)))
                    });
                }
            }
            reported.push(earlier);
        }
        for earlier in passed {
            if !reported.iter().copied().chain(&diff.open).any(|other| is_same(earlier, other)) {
                diff.gone.push(FindingChange::new(earlier, None));
                reported.push(earlier);
            }
        }
        if !diff.new.is_empty() {
            diff.commits = diff.commit.as_deref().map(commits::log_since).unwrap_or_default();
        }
        Ok(diff)
    }

    /// Returns whether `spec` tests the system and the workload of one of this campaign's findings. A config stays the same
    /// system when its main service, and with it its name, changes.
    fn is_tested(&self, finding: &Finding, spec: &Spec) -> bool {
        let config_file = |spec: &Spec| spec.cluster.as_ref()?.file.clone();
        let has_same_config = config_file(spec).is_some() && config_file(spec) == config_file(&self.outcome.campaign);
        let has_moved =
            config_file(spec).and(config_file(&self.outcome.campaign)).is_some_and(|file| !Path::new(&file).exists());
        if spec.name == self.outcome.campaign.name && (spec.has_own_rust_system() || has_moved) {
            // The system or the workload may have a new name.
            return true;
        }
        let first = &finding.first.cell;
        let has_system = |cell: &Cell| has_same_config || cell.system_name() == first.system_name();
        spec.cells.iter().any(|cell| has_system(cell) && cell.workload == first.workload)
    }

    /// Returns the directory of a finding's files, or `None` if it has no capsule or is outside the campaign directory.
    fn finding_dir(&self, finding: &Finding) -> Option<PathBuf> {
        let relative_dir = Path::new(finding.folder.as_ref()?);
        let is_inside = relative_dir.components().all(|part| matches!(part, Component::Normal(_)));
        let dir = self.dir.join(relative_dir);
        (is_inside && dir.join("capsule.json").is_file()).then_some(dir)
    }

    /// Returns the date on which a finding of this campaign first appeared.
    fn first_seen_date(&self, finding: &Finding) -> String {
        let signature = finding.signature.to_string();
        let mut changes = self.outcome.since.iter().flat_map(|since| since.still.iter().chain(&since.unclear));
        let ongoing_change = changes.find(|change| Finding::signature_in(&change.finding) == signature);
        ongoing_change.and_then(|change| change.since.clone()).unwrap_or_else(|| self.outcome.date.clone())
    }

    /// Returns the most recent date on which a reappearing finding was reported as fixed.
    fn last_fixed_date(&self, finding: &Finding) -> Option<String> {
        let is_this_finding = |title: &String| Finding::signature_in(title) == finding.signature.to_string();
        self.outcome
            .nights
            .iter()
            .rev()
            .find(|entry| entry.gone.iter().any(is_this_finding))
            .map(|entry| entry.date.clone())
    }
}

/// Returns the sibling directories that hold unsharded campaigns of the same name, such as `nightly-17` next to
/// `nightly-0`. Returns nothing unless `dir` has a default directory name.
fn sibling_campaigns(dir: &Path, spec: &Spec) -> Vec<PathBuf> {
    let prefix = format!("{}-", spec.name);
    let has_default_name =
        |path: &Path| path.file_name().is_some_and(|name| name.to_string_lossy().starts_with(&prefix));
    let parent = dir.parent().filter(|_| has_default_name(dir));
    let entries = parent.and_then(|parent| parent.read_dir().ok()).into_iter().flatten().flatten();
    let siblings = entries.map(|entry| entry.path()).filter(|path| has_default_name(path) && path != dir);
    let is_same_unsharded_campaign = |path: &PathBuf| {
        directory::read_spec(path).is_ok_and(|other| other.name == spec.name && !other.shard.is_partial())
    };
    siblings.filter(is_same_unsharded_campaign).collect()
}

/// Carries an earlier finding over to the campaign in `dir`, and copies the finding's files if it has any.
fn carry_over_finding(finding: &Finding, source_dir: Option<&Path>, dir: &Path) -> Result<Finding, CampaignError> {
    let Some(source_dir) = source_dir else { return Ok(Finding { folder: None, runs: 0, ..finding.clone() }) };
    let name = source_dir.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
    let name = format!("findings/earlier-{}", name.strip_prefix("earlier-").unwrap_or(&name));
    directory::copy_files(source_dir, &dir.join(&name))?;
    Ok(Finding { folder: Some(name), runs: 0, ..finding.clone() })
}

/// Returns `true` if `text` is short and has only the characters used in names, dates and commits. The text is printed
/// to terminals and in Markdown.
fn is_safe_text(text: &str) -> bool {
    text.len() < 1000 && text.chars().all(|c| c.is_ascii_alphanumeric() || "-_/.,+() ".contains(c))
}

impl FindingChange {
    fn new(finding: &Finding, since_date: Option<String>) -> FindingChange {
        FindingChange { finding: finding.title(), since: since_date, why: None }
    }
}

impl Outcome {
    /// Stores the comparison with the `earlier` campaign, and appends this campaign to the history inherited from it.
    pub fn record_history(&mut self, diff: Option<CampaignDiff>, earlier: Option<&EarlierCampaign>) {
        self.since = diff;
        super::verdict::set_verdict(self);
        let mut history = earlier.map(|earlier| earlier.outcome.nights.clone()).unwrap_or_default();
        let titles_of = |changes: &[FindingChange]| changes.iter().map(|change| change.finding.clone()).collect();
        let all_titles = || self.findings.iter().map(Finding::title).collect();
        history.push(HistoryEntry {
            date: self.date.clone(),
            commit: self.commit.clone(),
            verdict: self.verdict.clone(),
            runs: self.runs.runs(),
            simulated_ms: self.runs.simulated_ms,
            findings: self.findings.len() as u64,
            new: self.since.as_ref().map_or_else(all_titles, |diff| titles_of(&diff.new)),
            gone: self.since.as_ref().map_or_else(Vec::new, |diff| titles_of(&diff.gone)),
        });
        history.drain(..history.len().saturating_sub(MAX_HISTORY_LEN));
        self.nights = history;
    }

    /// Returns this campaign's findings, followed by the unresolved findings that it inherited.
    fn findings_and_unresolved(&self) -> impl Iterator<Item = &Finding> {
        self.findings.iter().chain(self.since.iter().flat_map(|since| &since.open))
    }

    /// Returns every string in these results that a later campaign may print.
    fn reported_strings(&self) -> impl Iterator<Item = &str> {
        let finding_strings = self.findings_and_unresolved().flat_map(|finding| {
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
