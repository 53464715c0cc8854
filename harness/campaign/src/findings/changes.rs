//! Compares a campaign's findings with those of an earlier campaign, and classifies each finding as new, ongoing or
//! fixed.
//!
//! A finding is ongoing if the earlier campaign had the same finding, under any trigger. An earlier finding can still
//! exist even if no current seed triggers it. The shrunk run of each trigger therefore runs as a regression test, and the
//! finding counts as fixed only if all of these tests pass.
//!
//! An interrupted or damaged campaign adds its findings to those of the campaign before it, and never removes any.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use super::code::Code;
use super::finding::Finding;
use super::grouping::{MAX_SHRUNK_SIGNATURES, PendingFinding};
use super::known_issues::KnownIssue;
use super::outcome::{CampaignDiff, FindingChange, HistoryEntry, Outcome};
use super::recovery::{self, Remains};
use super::triggers::{OtherTriggers, is_same_finding};
use crate::execution::archives;
use crate::execution::directory::{self, JOURNAL_FILE, RESULTS_FILE, SPEC_FILE, TRIGGERS_FILE};
use crate::judge::Signature;
use crate::regressions::{Regression, RegressionStatus};
use crate::report::formatting::{format_count, format_list};
use crate::specification::spec::{Cell, Spec};
use crate::{CampaignError, Result, capsule, commits, untrusted};

/// The maximum number of campaigns kept in the history.
const MAX_HISTORY_LEN: usize = 30;

/// The limit on a message about an interrupted or damaged campaign. Its files may be a download.
const MAX_MESSAGE_CHARS: usize = 1000;

/// The open findings and the history that a campaign inherits.
#[derive(Default)]
pub struct EarlierCampaign {
    /// The directories that may have the files of the findings, newest first.
    dirs: Vec<PathBuf>,
    spec: Option<Spec>,
    date: String,
    commit: Option<String>,
    /// Every trigger that is not known to be fixed.
    findings: Vec<Finding>,
    /// The findings that are older than this campaign, with the dates on which they first appeared.
    ongoing: Vec<FindingChange>,
    nights: Vec<HistoryEntry>,
    /// Describes each campaign that was interrupted or damaged since the last complete results.
    pub(crate) warnings: Vec<String>,
    /// Describes the damage that may have destroyed a finding.
    pub(crate) losses: Vec<String>,
}

impl EarlierCampaign {
    /// Reads a campaign from its directory or from its `results.json`. The files are untrusted.
    pub(crate) fn read(path: &Path) -> Result<EarlierCampaign> {
        let file = if path.is_dir() { path.join(RESULTS_FILE) } else { path.to_owned() };
        let outcome = untrusted::read_json(&file).map_err(|error| {
            CampaignError::at(&file, format!("{error}; pass the output directory of a finished campaign"))
        })?;
        let Outcome { campaign, date, commit, mut findings, since, nights, .. } = outcome;
        let CampaignDiff { still, unclear, open, .. } = since.unwrap_or_default();

        let dir = file.parent().map_or_default(Path::to_owned);
        let triggers = untrusted::read_json(&dir.join(TRIGGERS_FILE));
        let triggers = triggers.map_or_else(|_| recovery::saved_findings(&dir), |OtherTriggers(triggers)| triggers);
        findings.extend(open);

        let ongoing = [still, unclear].concat();
        let spec = Some(campaign);
        let mut earlier = EarlierCampaign { spec, date, commit, findings, ongoing, nights, ..Self::default() };
        earlier.add_findings(triggers.into_iter().filter(|trigger| trigger.folder.is_some()));
        earlier.dirs.push(dir);
        if let Some(text) = earlier.reported_strings().find(|text| !is_safe_text(text)) {
            let message = format!("`{}` is too long or contains invalid characters", text.escape_debug());
            return Err(CampaignError::at(&file, message));
        }
        Ok(earlier)
    }

    /// Reads the last finished campaign in `paths`, and adds the unfinished or damaged campaigns that follow it.
    pub(crate) fn read_baseline(paths: &[PathBuf]) -> Result<Option<EarlierCampaign>> {
        for path in paths.iter().filter(|path| !path.join(JOURNAL_FILE).exists()) {
            EarlierCampaign::read(path)?;
        }
        let series: Vec<PathBuf> = paths.iter().flat_map(|path| with_archives(path)).collect();
        Ok(EarlierCampaign::from_series(None, &series))
    }

    /// Returns what the campaign in `dir` inherits from `baseline`, and from the unfinished campaigns in its own location
    /// and in those of its shards. The default `baseline` is the latest campaign in `dir` or in a sibling directory.
    pub(crate) fn find_latest(
        baseline: Option<EarlierCampaign>,
        dir: &Path,
        spec: &Spec,
        shard_dirs: &[PathBuf],
    ) -> Option<EarlierCampaign> {
        let mut series = archives::archived_campaigns(dir);
        let siblings = sibling_campaigns(dir, spec);
        if !siblings.is_empty() {
            series.extend(siblings.iter().flat_map(|sibling| with_archives(sibling)));
            series.sort_by_cached_key(|dir| archives::end_time(dir));
        }

        let mut earlier = EarlierCampaign::from_series(baseline, &series);
        for shard_dir in shard_dirs {
            let archives = archives::archived_campaigns(shard_dir);
            for dir in archives.iter().rev().take_while(|dir| EarlierCampaign::read(dir).is_err()) {
                earlier.get_or_insert_default().recover(dir);
            }
        }
        earlier.map(|earlier| earlier.with_names_of(spec))
    }

    /// Adds the unfinished campaigns at the end of `series` to `baseline`, which defaults to the last finished campaign.
    fn from_series(baseline: Option<EarlierCampaign>, series: &[PathBuf]) -> Option<EarlierCampaign> {
        let read = |(index, dir): (usize, &PathBuf)| Some((index + 1, EarlierCampaign::read(dir).ok()?));
        let (finished_count, finished) = series.iter().enumerate().rev().find_map(read).unzip();

        let mut earlier = baseline.or(finished);
        for dir in &series[finished_count.unwrap_or(0)..] {
            earlier.get_or_insert_default().recover(dir);
        }
        // Older campaigns have copies of the findings, in case a directory is damaged.
        earlier.as_mut()?.dirs.extend(series.iter().rev().cloned());
        earlier
    }

    /// Adds what remains of the campaign in `dir`, whose results are missing or damaged.
    fn recover(&mut self, dir: &Path) {
        let Remains { runs, mut findings, journal_error } = Remains::read(dir);
        findings.retain(|finding| finding_strings(finding).all(|text| is_safe_text(text)));
        let spec = untrusted::read_json::<Spec>(&dir.join(SPEC_FILE)).ok().filter(|spec| is_safe_text(&spec.netsplit));
        let (verdict, problem) = if dir.join(RESULTS_FILE).exists() {
            ("damaged", "has a damaged results.json")
        } else {
            ("interrupted", "did not finish and has no results.json")
        };

        let titles = titles_by_signature(&findings);
        let warning = format!(
            "the earlier campaign in {} {problem}; it completed {}{}{}, and this campaign takes over {}",
            dir.display(),
            format_count(runs.runs(), "run"),
            spec.as_ref().map_or_default(describe_scope),
            match runs.hung + runs.out_of_memory + runs.aborted {
                0 => String::new(),
                count => format!(", of which {count} hung, aborted or ran out of memory"),
            },
            if titles.is_empty() { "no finding from it".to_owned() } else { format_list(&titles) },
        );
        self.warnings.push(untrusted::sanitize(&warning, MAX_MESSAGE_CHARS));
        self.losses.extend(journal_error.map(|error| {
            untrusted::sanitize(&format!("findings of an earlier campaign may be lost: {error}"), MAX_MESSAGE_CHARS)
        }));

        // The inherited findings keep their dates.
        let dated =
            self.findings.iter().map(|finding| FindingChange::new(finding, Some(self.first_seen_date(finding))));
        self.ongoing = dated.collect();
        self.date = archives::end_time(dir).map_or_else(crate::date::today, archives::format_date);
        self.commit = Code::read(dir).commit.filter(|commit| is_safe_text(commit));

        // A shard is only a part of its night.
        if spec.as_ref().is_none_or(|spec| !spec.shard.is_partial()) {
            let is_new = |finding: &&Finding| self.findings.iter().all(|other| other.signature != finding.signature);
            self.nights.push(HistoryEntry {
                date: self.date.clone(),
                commit: self.commit.clone(),
                verdict: verdict.to_owned(),
                runs: runs.runs(),
                simulated_ms: runs.simulated_ms,
                findings: titles.len() as u64,
                new: titles_by_signature(findings.iter().filter(is_new)),
                gone: Vec::new(),
            });
        }
        self.spec = self.spec.take().or(spec);
        self.dirs.push(dir.to_owned());
        self.add_findings(findings);
    }

    /// Adds the triggers that are not yet known.
    fn add_findings(&mut self, findings: impl IntoIterator<Item = Finding>) {
        for finding in findings {
            let is_known = |other: &Finding| {
                other.signature == finding.signature
                    && other.first == finding.first
                    && other.families.is_subset(&finding.families)
            };
            if !self.findings.iter().any(is_known) {
                self.findings.push(finding);
            }
        }
    }

    /// Calls `shrink` for each finding that was never shrunk or has lost its files. `shrink` writes the files to `dir`.
    ///
    /// Only a shrunk run shows which faults a failure needs, and therefore whether it is a known issue.
    pub(crate) fn repair(
        &mut self,
        spec: &Spec,
        dir: &Path,
        mut shrink: impl FnMut(&PendingFinding, usize) -> Option<Finding>,
    ) {
        let is_incomplete = |index: &usize| {
            let finding = &self.findings[*index];
            self.is_tested(finding, spec) && (finding.shrunk.is_none() || self.finding_dir(finding).is_none())
        };
        let indices: Vec<usize> = (0..self.findings.len()).filter(is_incomplete).take(MAX_SHRUNK_SIGNATURES).collect();
        for index in &indices {
            let finding = &mut self.findings[*index];
            if let Some(shrunk) = shrink(&PendingFinding::from_finding(finding), indices.len()) {
                *finding = Finding { shown_by: std::mem::take(&mut finding.shown_by), ..shrunk };
            }
        }
        self.dirs.insert(0, dir.to_owned());
    }

    /// Returns `spec` with this campaign's run size, so that an earlier seed generates the same run.
    pub(crate) fn with_earlier_size(&self, spec: &Spec) -> Spec {
        Spec { size: self.spec.as_ref().unwrap_or(spec).size, ..spec.clone() }
    }

    /// Returns whether a campaign has the same runs as this one.
    pub(crate) fn is_repeated_by(&self, spec: &Spec, code: &Code) -> bool {
        let identity = |spec: &Spec| (spec.netsplit.clone(), spec.cluster.as_ref().map(|cluster| cluster.date.clone()));
        self.spec.as_ref().is_some_and(|earlier| earlier.is_same_as(spec) && identity(earlier) == identity(spec))
            && self.warnings.is_empty()
            && Code::read(&self.dirs[0]).difference(code).is_none()
    }

    /// Gives the findings the name that their application has in `spec`, if both campaigns test the same config.
    fn with_names_of(mut self, spec: &Spec) -> EarlierCampaign {
        let old = self.spec.as_ref().and_then(|earlier| earlier.cluster.as_ref());
        let Some((old, new)) = old.zip(spec.cluster.as_ref()) else { return self };
        for Finding { signature, .. } in &mut self.findings {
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
    ) -> Result<CampaignDiff> {
        let netsplit = self.spec.as_ref().unwrap_or(spec).netsplit.clone();
        let mut diff =
            CampaignDiff { date: self.date.clone(), commit: self.commit.clone(), netsplit, ..CampaignDiff::default() };
        let is_same = |first: &Finding, second: &Finding| is_same_finding(first, second, known_issues);
        let mut passed: Vec<&Finding> = Vec::new();
        let mut unclear: Vec<(&Finding, String)> = Vec::new();
        for earlier in &self.findings {
            let source_dir = self.finding_dir(earlier);
            let carry_over = || carry_over_finding(earlier, source_dir.as_deref(), dir);
            let has_same_trigger = |other: &Finding| {
                is_same(earlier, other) && other.families == earlier.families && other.folder.is_some()
            };
            if findings.iter().chain(&diff.open).any(has_same_trigger) {
                continue;
            }
            // A trigger without files cannot be checked, so it is tracked only if nothing else represents its finding.
            let has_recurred = findings.iter().any(|finding| is_same(earlier, finding));
            let has_files = |other: &Finding| is_same(earlier, other) && self.finding_dir(other).is_some();
            if source_dir.is_none() && (has_recurred || self.findings.iter().any(has_files)) {
                continue;
            }
            if has_recurred || !self.is_tested(earlier, spec) {
                diff.open.push(carry_over()?);
                continue;
            }
            let is_tracked = |signature: &Signature| {
                findings.iter().chain(&self.findings).any(|finding| finding.signature == *signature)
                    || known_issues.iter().any(|issue| issue.tracks(signature))
            };
            let result = source_dir
                .as_ref()
                .map(|dir| replay(&dir.join("capsule.json"), earlier).reject_untracked_failures(is_tracked));
            match result.as_ref().map(|result| result.kept) {
                Some(RegressionStatus::Same | RegressionStatus::Differs) => passed.push(earlier),
                Some(RegressionStatus::Broken) => findings.push(carry_over()?),
                _ => unclear.push((
                    earlier,
                    result.map_or_else(|| "its recorded run is missing or damaged".to_owned(), |result| result.why),
                )),
            }
        }
        for finding in &*findings {
            match self.findings.iter().find(|earlier| is_same(earlier, finding)) {
                Some(earlier) => diff.still.push(FindingChange::new(finding, Some(self.first_seen_date(earlier)))),
                None => diff.new.push(FindingChange::new(finding, self.last_date(finding, |night| &night.gone))),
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
            diff.commits = diff.commit.as_deref().map_or_default(commits::log_since);
        }
        Ok(diff)
    }

    /// Returns whether `spec` tests the system and the workload of one of this campaign's findings. A config stays the same
    /// system when its main service, and with it its name, changes.
    fn is_tested(&self, finding: &Finding, spec: &Spec) -> bool {
        let earlier = self.spec.as_ref().unwrap_or(spec);
        let config_file = |spec: &Spec| spec.cluster.as_ref()?.file.clone();
        let has_same_config = config_file(spec).is_some() && config_file(spec) == config_file(earlier);
        let has_moved = config_file(spec).and(config_file(earlier)).is_some_and(|file| !Path::new(&file).exists());
        if spec.name == earlier.name && (spec.has_own_rust_system() || has_moved) {
            // The system or the workload may have a new name.
            return true;
        }
        let first = &finding.first.cell;
        let has_system = |cell: &Cell| has_same_config || cell.system_name() == first.system_name();
        spec.cells.iter().any(|cell| has_system(cell) && cell.workload == first.workload)
    }

    /// Returns a directory that has a readable capsule of a finding.
    fn finding_dir(&self, finding: &Finding) -> Option<PathBuf> {
        // A run is saved under its usual name even if its campaign had no time to shrink it.
        let folder = finding.folder.clone().unwrap_or_else(|| PendingFinding::from_finding(finding).dir_name());
        let name = Path::new(&folder).file_name()?.to_str()?;
        let name = name.strip_prefix("earlier-").unwrap_or(name);

        let folders = ["findings/", "findings/earlier-", "triggers/"].map(|prefix| format!("{prefix}{name}"));
        let mut dirs = self.dirs.iter().flat_map(|dir| folders.iter().map(|folder| dir.join(folder)));
        dirs.find(|dir| capsule::read_system_and_workload(&dir.join("capsule.json")).is_some())
    }

    /// Returns the date on which a finding of this campaign first appeared.
    fn first_seen_date(&self, finding: &Finding) -> String {
        let change = self.ongoing.iter().find(|change| finding.has_signature_of(&change.finding));
        let date = change.and_then(|change| change.since.clone());
        date.or_else(|| self.last_date(finding, |night| &night.new)).unwrap_or_else(|| self.date.clone())
    }

    /// Returns the date of the last campaign that has `finding` among its `titles`.
    fn last_date(&self, finding: &Finding, titles: fn(&HistoryEntry) -> &Vec<String>) -> Option<String> {
        let night = self.nights.iter().rfind(|night| titles(night).iter().any(|title| finding.has_signature_of(title)));
        night.map(|night| night.date.clone())
    }

    /// Returns every string in these results that a later campaign may print.
    fn reported_strings(&self) -> impl Iterator<Item = &String> {
        let history_strings = self.nights.iter().flat_map(|entry| {
            let fields = [&entry.date, &entry.verdict].into_iter().chain(&entry.commit);
            fields.chain(&entry.new).chain(&entry.gone)
        });
        let change_strings = self.ongoing.iter().flat_map(|change| change.since.iter().chain([&change.finding]));
        let header_strings = self.spec.iter().map(|spec| &spec.netsplit).chain([&self.date]).chain(&self.commit);
        header_strings
            .chain(self.findings.iter().flat_map(finding_strings))
            .chain(history_strings)
            .chain(change_strings)
    }
}

fn finding_strings(Finding { signature, families, .. }: &Finding) -> impl Iterator<Item = &String> {
    [&signature.system, &signature.checker, &signature.anomaly].into_iter().chain(families)
}

/// Returns the title of the first trigger of each signature.
fn titles_by_signature<'a>(triggers: impl IntoIterator<Item = &'a Finding>) -> Vec<String> {
    let mut signatures = BTreeSet::new();
    triggers.into_iter().filter(|trigger| signatures.insert(&trigger.signature)).map(Finding::title).collect()
}

/// Names the systems and the seeds of a campaign, as in ` of raft and redis with seeds 0..8`.
fn describe_scope(spec: &Spec) -> String {
    let systems: BTreeSet<_> = spec.cells.iter().map(|cell| &cell.system).collect();
    format!(" of {} with seeds {}", format_list(&Vec::from_iter(systems)), spec.format_seeds())
}

/// Returns the campaigns in `dir`, oldest first.
fn with_archives(dir: &Path) -> Vec<PathBuf> {
    archives::archived_campaigns(dir).into_iter().chain([dir.to_owned()]).collect()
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
        if let Ok(other) = directory::read_spec(path) {
            return other.name == spec.name && !other.shard.is_partial();
        }
        // The name of the directory identifies a campaign whose specification is damaged.
        let seed = path.file_name().and_then(|name| name.to_str()?.strip_prefix(&prefix)?.parse::<u64>().ok());
        seed.is_some() && path.join(JOURNAL_FILE).exists()
    };
    siblings.filter(is_same_unsharded_campaign).collect()
}

/// Carries an earlier finding over to the campaign in `dir`, and copies the finding's files if it has any.
fn carry_over_finding(finding: &Finding, source_dir: Option<&Path>, dir: &Path) -> Result<Finding> {
    let Some(source_dir) = source_dir else { return Ok(Finding { folder: None, runs: 0, ..finding.clone() }) };
    let name = source_dir.file_name().unwrap_or_default().to_string_lossy();
    let name = format!("findings/earlier-{}", name.strip_prefix("earlier-").unwrap_or(&name));
    directory::copy_files(source_dir, &dir.join(&name))?;
    Ok(Finding { folder: Some(name), runs: 0, ..finding.clone() })
}

/// Returns `true` if `text` is short and has only the characters used in names, dates and commits. The text is printed
/// to terminals and in Markdown.
fn is_safe_text(text: &str) -> bool {
    text.len() < 1000 && text.chars().all(|c| c.is_ascii_alphanumeric() || "-_/.,+() ".contains(c))
}

impl CampaignDiff {
    /// Returns the titles of the open findings that the campaign did not check, because it lacks their system or workload.
    pub(crate) fn unchecked(&self) -> Vec<String> {
        let reported = self.new.iter().chain(&self.still).chain(&self.unclear);
        let is_unchecked = |open: &&Finding| !reported.clone().any(|change| open.has_signature_of(&change.finding));
        titles_by_signature(self.open.iter().filter(is_unchecked))
    }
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
        let mut history = earlier.map_or_default(|earlier| earlier.nights.clone());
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
}
