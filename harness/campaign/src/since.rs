//! What is new since an earlier campaign: what was not there then, what still is, and what is gone.
//!
//! A finding is known if the earlier campaign had one of its signature that needs no other faults. One that no seed of today shows may
//! still be there: its smallest run is run again, with small shifts, and only what shows in none of them is gone.

use std::path::{Component, Path, PathBuf};
use std::time::SystemTime;

use serde::{Deserialize, Serialize};

use super::findings::Finding;
use super::folder::{self, RESULTS};
use super::outcome::Outcome;
use super::regressions::{Kept, Regression};
use super::spec::{Cell, Spec};
use super::{CampaignError, commits, earlier};
use crate::untrusted;

/// So many campaigns are remembered.
const MOST_NIGHTS: usize = 30;

/// A finding over several campaigns.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Change {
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
pub struct Since {
    /// The day of the earlier one.
    pub date: String,
    /// The commit that it tested.
    pub commit: Option<String>,
    /// The version of netsplit that it ran.
    pub netsplit: String,
    /// What was not there.
    pub new: Vec<Change>,
    /// What was there and is.
    pub still: Vec<Change>,
    /// What was there and is not.
    pub gone: Vec<Change>,
    /// What was there, and nobody knows whether it is.
    pub unclear: Vec<Change>,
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
pub struct Night {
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
pub struct Earlier {
    folder: PathBuf,
    outcome: Outcome,
}

impl Earlier {
    /// The campaign in a folder, which may be a stranger's, or in its `results.json`.
    pub(super) fn read(place: &Path) -> Result<Earlier, CampaignError> {
        let file = if place.is_dir() { place.join(RESULTS) } else { place.to_owned() };
        let outcome: Result<Outcome, _> = untrusted::json(&file);
        let outcome = outcome.map_err(|error| {
            CampaignError::Unusable(format!(
                "{}: {error}; pass the output directory of a finished campaign",
                file.display()
            ))
        })?;
        let folder = file.parent().map(Path::to_owned).unwrap_or_default();
        if let Some(text) = outcome.reported().find(|text| !is_plain(text)) {
            let what =
                format!("{}: `{}` is too long or contains invalid characters", file.display(), text.escape_debug());
            return Err(CampaignError::Unusable(what));
        }
        Ok(Earlier { folder, outcome })
    }

    /// The last one in the same place: in this folder, or in one beside it that is named after the same campaign.
    pub(super) fn find(folder: &Path, spec: &Spec) -> Option<Earlier> {
        let ended = |place: PathBuf| {
            let ended = place.join(RESULTS).metadata().and_then(|file| file.modified()).ok()?;
            Some((ended, place))
        };
        let places = earlier::campaigns(folder).into_iter().chain(beside(folder, spec));
        let mut places: Vec<(SystemTime, PathBuf)> = places.filter_map(ended).collect();
        places.sort();
        places.iter().rev().find_map(|(_, place)| Earlier::read(place).ok())
    }

    /// What is new since then, given what the present campaign found in `folder`. What shows in none of its runs, and still does in the
    /// earlier one, is added with its files. `replay` does that run again, whose capsule is in a file.
    pub(super) fn compare(
        &self,
        spec: &Spec,
        folder: &Path,
        findings: &mut Vec<Finding>,
        mut replay: impl FnMut(&Path, &Finding) -> Regression,
    ) -> Result<Since, CampaignError> {
        let Outcome { date, commit, campaign, .. } = &self.outcome;
        let (date, commit, netsplit) = (date.clone(), commit.clone(), campaign.netsplit.clone());
        let mut since = Since { date, commit, netsplit, ..Since::default() };
        let all: Vec<&Finding> = self.known().collect();
        let places = places(&all, findings);
        for (finding, place) in findings.iter().zip(&places) {
            match place {
                Some(place) => since.still.push(Change::new(finding, Some(self.first_seen(all[*place])))),
                None => since.new.push(Change::new(finding, self.last_gone(finding))),
            }
        }
        let unseen = all.iter().enumerate().filter(|(place, _)| !places.contains(&Some(*place)));
        for (_, known) in unseen {
            let (there_since, files) = (Some(self.first_seen(known)), self.files(known));
            let carried = || carried(known, files.as_deref(), folder);
            if !is_tested(known, spec) {
                since.open.push(carried()?);
                continue;
            }
            let (kept, why) = match &files {
                Some(files) => {
                    let one = replay(&files.join("capsule.json"), known);
                    (one.kept, one.why)
                }
                None => {
                    (Kept::Skipped, "not seen in this campaign, and no recorded run is available to replay".to_owned())
                }
            };
            match kept {
                Kept::Same | Kept::Differs => since.gone.push(Change::new(known, None)),
                Kept::Broken => {
                    since.still.push(Change::new(known, there_since));
                    findings.push(carried()?);
                }
                Kept::Unreached | Kept::Stale | Kept::Skipped => {
                    since.unclear.push(Change { why: Some(why), ..Change::new(known, there_since) });
                    since.open.push(carried()?);
                }
            }
        }
        if !since.new.is_empty() {
            since.commits = since.commit.as_deref().map(commits::after).unwrap_or_default();
        }
        Ok(since)
    }

    /// What it found, and what was open then.
    fn known(&self) -> impl Iterator<Item = &Finding> {
        self.outcome.findings.iter().chain(self.outcome.since.iter().flat_map(|since| &since.open))
    }

    /// Where the files of a finding are, if there are some; never outside of the campaign's folder.
    fn files(&self, finding: &Finding) -> Option<PathBuf> {
        let name = Path::new(finding.folder.as_ref()?);
        let is_inside = name.components().all(|part| matches!(part, Component::Normal(_)));
        let files = self.folder.join(name);
        (is_inside && files.join("capsule.json").is_file()).then_some(files)
    }

    /// The day since which a finding of this campaign is there.
    fn first_seen(&self, finding: &Finding) -> String {
        let title = finding.title();
        let mut known = self.outcome.since.iter().flat_map(|since| since.still.iter().chain(&since.unclear));
        let still = known.find(|change| change.finding == title);
        still.and_then(|change| change.since.clone()).unwrap_or_else(|| self.outcome.date.clone())
    }

    /// The last day on which a finding was gone that is there again.
    fn last_gone(&self, finding: &Finding) -> Option<String> {
        let title = finding.title();
        self.outcome.nights.iter().rev().find(|night| night.gone.contains(&title)).map(|night| night.date.clone())
    }
}

/// The folders of other campaigns of the same name, if this one has the usual name of a folder: `nightly-17` beside `nightly-0`.
fn beside(folder: &Path, spec: &Spec) -> Vec<PathBuf> {
    let prefix = format!("{}-", spec.name);
    let is_usual = |place: &Path| place.file_name().is_some_and(|name| name.to_string_lossy().starts_with(&prefix));
    let parent = folder.parent().filter(|_| is_usual(folder));
    let entries = parent.and_then(|parent| parent.read_dir().ok()).into_iter().flatten().flatten();
    let others = entries.map(|entry| entry.path()).filter(|place| is_usual(place) && place != folder);
    let is_whole =
        |place: &PathBuf| folder::read(place).is_ok_and(|other| other.name == spec.name && !other.shard.is_part());
    others.filter(is_whole).collect()
}

/// Whether a campaign looks where a finding was.
fn is_tested(finding: &Finding, spec: &Spec) -> bool {
    let Cell { system, workload, .. } = &finding.first.cell;
    spec.cells.iter().any(|cell| cell.system == *system && cell.workload == *workload)
}

/// A finding of an earlier campaign with its files, if it has some, as one of that in `folder`.
fn carried(finding: &Finding, files: Option<&Path>, folder: &Path) -> Result<Finding, CampaignError> {
    let Some(files) = files else { return Ok(Finding { folder: None, runs: 0, ..finding.clone() }) };
    let name = files.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
    let name = format!("findings/earlier-{}", name.strip_prefix("earlier-").unwrap_or(&name));
    folder::copy(files, &folder.join(&name))?;
    Ok(Finding { folder: Some(name), runs: 0, ..finding.clone() })
}

/// The place among the known ones of each finding; none of what is new. It is the one that needs the same faults; else one that needs
/// some of them only, and that no other finding is for certain.
fn places(known: &[&Finding], findings: &[Finding]) -> Vec<Option<usize>> {
    let place = |is_it: &dyn Fn(usize, &Finding) -> bool| {
        known.iter().enumerate().position(|(place, known)| is_it(place, known))
    };
    let same = |finding: &Finding| {
        place(&|_, known| known.signature == finding.signature && known.families == finding.families)
    };
    let certain: Vec<Option<usize>> = findings.iter().map(same).collect();
    let perhaps = |finding: &Finding| {
        place(&|place, known| {
            let needs_more = known.signature == finding.signature && known.families.is_subset(&finding.families);
            needs_more && !certain.contains(&Some(place))
        })
    };
    findings.iter().zip(&certain).map(|(finding, place)| place.or_else(|| perhaps(finding))).collect()
}

/// Whether a text has only what names, days and commits are made of: others end up in terminals and in Markdown.
fn is_plain(text: &str) -> bool {
    text.len() < 1000 && text.chars().all(|c| c.is_ascii_alphanumeric() || "-_/.,+() ".contains(c))
}

impl Change {
    fn new(finding: &Finding, since: Option<String>) -> Change {
        Change { finding: finding.title(), since, why: None }
    }
}

impl Outcome {
    /// Notes what is new since the `earlier` campaign, and this one in a line after it.
    pub fn remember(&mut self, since: Option<Since>, earlier: Option<&Earlier>) {
        self.since = since;
        let mut nights = earlier.map(|earlier| earlier.outcome.nights.clone()).unwrap_or_default();
        let titles = |changes: &[Change]| changes.iter().map(|change| change.finding.clone()).collect();
        let all = || self.findings.iter().map(Finding::title).collect();
        nights.push(Night {
            date: self.date.clone(),
            commit: self.commit.clone(),
            verdict: self.verdict.clone(),
            runs: self.runs.runs(),
            simulated_ms: self.runs.simulated_ms,
            findings: self.findings.len() as u64,
            new: self.since.as_ref().map_or_else(all, |since| titles(&since.new)),
            gone: self.since.as_ref().map_or_else(Vec::new, |since| titles(&since.gone)),
        });
        nights.drain(..nights.len().saturating_sub(MOST_NIGHTS));
        self.nights = nights;
    }

    /// All of it that a later campaign tells.
    fn reported(&self) -> impl Iterator<Item = &str> {
        let open = self.since.iter().flat_map(|since| &since.open);
        let of_findings = self.findings.iter().chain(open).flat_map(|finding| {
            let signature = &finding.signature;
            let names = [&signature.system, &signature.checker, &signature.anomaly];
            names.into_iter().chain(&finding.families)
        });
        let of_nights = self.nights.iter().flat_map(|night| {
            let words = [&night.date, &night.verdict].into_iter().chain(&night.commit);
            words.chain(&night.new).chain(&night.gone)
        });
        let changes = self.since.iter().flat_map(|since| since.still.iter().chain(&since.unclear));
        let of_changes = changes.flat_map(|change| change.since.iter().chain([&change.finding]));
        let own = [&self.date, &self.campaign.netsplit].into_iter().chain(&self.commit);
        own.chain(of_findings).chain(of_nights).chain(of_changes).map(String::as_str)
    }
}
