//! From the finished runs of a campaign to its findings and its files: the same for a campaign that one machine did, and for one that
//! was merged.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

use super::clock::Clock;
use super::findings::{self, Due, Finding};
use super::folder::{self, RESULTS, RUNS, put};
use super::outcome::{Gaps, Known, Outcome};
use super::pool::Pool;
use super::protocol::{Reply, Request, Shrink, Shrunk};
use super::run::Event;
use super::since::Earlier;
use super::spec::Spec;
use super::worker::Lost;
use super::{CampaignError, github, junit, summary};
use crate::jobs::{Halted, Jobs};
use crate::untrusted;

/// The file in a finding's folder that says what it is: with it the search needs not be done again.
const FOUND: &str = "finding.json";

/// Finished runs, and what else is needed to say what they come to.
pub(super) struct Finish<'a> {
    pub(super) spec: &'a Spec,
    /// Where the runs are, and all files go.
    pub(super) folder: &'a Path,
    /// What was shrunk in one of these folders is taken from there.
    pub(super) others: &'a [PathBuf],
    pub(super) jobs: &'a Jobs<'a>,
    pub(super) clock: &'a Clock,
    /// The campaign that it is compared with; the last one in the same place, if none is named.
    pub(super) since: Option<Earlier>,
    /// Why there are no more runs, if the campaign was stopped.
    pub(super) interrupted: Option<String>,
}

impl Finish<'_> {
    /// Gathers the findings, and writes everything that is a function of the runs. If it was stopped, what is known is written as well,
    /// and an `Err` says so: only what has ended has [`RESULTS`].
    pub(super) fn run(
        self,
        known: Known,
        mut gaps: Gaps,
        watch: &mut dyn FnMut(Event<'_>),
    ) -> Result<Outcome, CampaignError> {
        let Finish { spec, folder, jobs, .. } = self;
        let runs = folder.join(RUNS);
        let (stop, given_up) = (|| (jobs.stop)() || self.clock.is_over(), AtomicBool::new(false));
        let (clock, stopped, at_a_time) = (self.clock, jobs.stop, jobs.at_a_time);
        let pool = Pool::new(spec.limits, &stop);
        let searches =
            Searches { spec, folder, others: self.others, clock, at_a_time, pool, stopped, given_up: &given_up };
        let mut all = findings::gather(&runs, |due| {
            watch(Event::Shrinks(due.len()));
            let found = jobs.all(due, |one| searches.one(one, due.len()));
            match found {
                Ok(found) => Ok(found),
                Err(Halted::Failed(error)) => Err(error),
                // Nothing is searched now; what was found before the stop is there.
                Err(Halted::Stopped { .. }) => due.iter().map(|one| searches.one(one, due.len())).collect(),
            }
        })?;
        let earlier = if spec.shard.is_part() { None } else { self.since.or_else(|| Earlier::find(folder, spec)) };
        let since = earlier.as_ref().map(|earlier| {
            earlier.compare(spec, folder, &mut all, |file, finding| {
                watch(Event::TriesAgain(finding));
                searches.pool.replay_for(file, &finding.signature, at_a_time)
            })
        });
        let since = since.transpose()?;
        let unshrunk = || "interrupted while shrinking; all runs are complete".to_owned();
        let interrupted = self.interrupted.clone().or_else(|| given_up.load(Ordering::Relaxed).then(unshrunk));
        gaps.cut_short.extend(interrupted.clone());
        let mut outcome = Outcome::of(spec, &runs, all, known, gaps)?;
        if !spec.shard.is_part() {
            outcome.remember(since, earlier.as_ref());
        }
        let issues = folder.join("issues");
        for (issue, number) in github::issues(&outcome, usize::MAX).iter().zip(1..) {
            folder::make(&issues)?;
            put(&issues, &format!("{number:03}.md"), &format!("# {}\n\n{}", issue.title, issue.body))?;
        }
        put(folder, "junit.xml", &junit::xml(&outcome))?;
        put(folder, SUMMARY, &summary::markdown(&outcome))?;
        if let Some(why) = interrupted {
            let known = folder.join(SUMMARY);
            let what = format!("{why}; partial results are in {}; add --resume to continue", known.display());
            return Err(CampaignError::Stopped(what));
        }
        put(folder, RESULTS, &outcome.json())?;
        Ok(outcome)
    }
}

/// The summary for people.
pub(super) const SUMMARY: &str = "summary.md";

/// The searches for the smallest run of each finding.
struct Searches<'a> {
    spec: &'a Spec,
    folder: &'a Path,
    others: &'a [PathBuf],
    clock: &'a Clock,
    at_a_time: usize,
    pool: Pool<'a>,
    stopped: &'a (dyn Fn() -> bool + Sync),
    /// Whether one was given up since the campaign was stopped.
    given_up: &'a AtomicBool,
}

impl Searches<'_> {
    /// One of so many.
    fn one(&self, due: &Due, searches: usize) -> Result<Finding, CampaignError> {
        let name = due.folder();
        let own = self.folder.join("findings").join(&name);
        let known = self.others.iter().map(|other| other.join("findings").join(&name));
        let known = known.into_iter().find(|other| other.join(FOUND).exists());
        if let (Some(other), false) = (known, own.join(FOUND).exists()) {
            folder::copy(&other, &own)?;
        }
        if own.join(FOUND).exists() {
            return searched_before(&own.join(FOUND), due);
        }
        let finding = self.searched(due, &own, &name, searches);
        if finding.folder.is_some() {
            put(&own, FOUND, &untrusted::pretty_json(&finding))?;
        }
        Ok(finding)
    }

    /// The smallest run, else the run itself, else only that it was seen.
    fn searched(&self, due: &Due, folder: &Path, name: &str, searches: usize) -> Finding {
        let found = |shrunk: Option<Shrunk>, not_shrunk, has_folder: bool| Finding {
            signature: due.signature.clone(),
            families: shrunk.as_ref().map_or_else(|| due.families.clone(), |shrunk| shrunk.families.clone()),
            runs: 0,
            first: due.first.clone(),
            shown_by: BTreeMap::new(),
            shrunk,
            not_shrunk,
            folder: has_folder.then(|| format!("findings/{name}")),
        };
        if !due.is_shrunk {
            return found(None, Some("the campaign reached its limit on findings to shrink".into()), false);
        }
        let time = self.clock.of_search(searches, self.at_a_time);
        let most = if time.is_some_and(|time| time.is_zero()) { 0 } else { self.spec.candidates };
        let ask = |most| {
            let request = Request::Shrink(Shrink {
                draw: self.spec.draw(&due.first.cell, due.first.seed),
                without_faults: due.families.is_empty(),
                signature: due.signature.clone(),
                most,
                most_ms: time.map(|time| u64::try_from(time.as_millis()).unwrap_or(u64::MAX)),
                folder: folder.to_owned(),
                name: Path::new("findings").join(name),
            });
            match self.pool.ask(&request, false) {
                Ok(Reply::Shrunk(shrunk)) => Ok(shrunk),
                Ok(Reply::Failed(why)) => Err(why),
                Ok(other) => Err(format!("unexpected response from a worker process: {other:?}")),
                Err(lost) => {
                    let is_given_up = lost == Lost::Stopped && (self.stopped)();
                    self.given_up.fetch_or(is_given_up, Ordering::Relaxed);
                    Err(lost.to_string())
                }
            }
        };
        let why = match ask(most) {
            Ok(shrunk) => return found(Some(shrunk), None, true),
            Err(why) => format!("shrinking failed: {why}"),
        };
        match ask(0) {
            Ok(whole) => found(Some(whole), Some(why), true),
            Err(_) => found(None, Some(why), false),
        }
    }
}

/// What an earlier search left in the file at `path`.
fn searched_before(path: &Path, due: &Due) -> Result<Finding, CampaignError> {
    let named = |why: &dyn std::fmt::Display| {
        CampaignError::Unusable(format!("{}: {why}; delete its directory to shrink the finding again", path.display()))
    };
    let found: Finding = untrusted::json(path).map_err(|error| named(&error))?;
    let is_it = found.signature == due.signature && found.first == due.first;
    if is_it { Ok(found) } else { Err(named(&"the file describes a different finding")) }
}
