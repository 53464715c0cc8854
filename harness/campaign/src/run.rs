//! A campaign from its first run to its outcome.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

use super::CampaignError;
use super::accepted::Accepted;
use super::clock::Clock;
use super::findings::Finding;
use super::finish::Finish;
use super::folder::{self, Begun, RUNS};
use super::lock::lock;
use super::outcome::{Gaps, Known, Outcome};
use super::pool::Pool;
use super::record::RunRecord;
use super::regressions::{self, Kept, Regression};
use super::since::Earlier;
use super::spec::Spec;
use crate::capsule;
use crate::jobs::Jobs;

/// A campaign, and where it is done.
///
/// ```no_run
/// use netsplit_core::registry::Registry;
/// use netsplit_campaign::file::CampaignOptions;
/// use netsplit_campaign::run::Campaign;
/// use netsplit_campaign::{CampaignError, folder, serve, shard::Shard, spec::Spec};
/// use netsplit_campaign::jobs::Jobs;
///
/// fn main() -> Result<(), CampaignError> {
///     let registry = Registry::builtin();
///     serve::serve_if_worker(&registry);
///     let options = CampaignOptions { systems: vec!["raft".into()], ..CampaignOptions::default() };
///     let (spec, _left_out) = Spec::of(options, Shard::default(), &registry)?;
///     let campaign = Campaign { folder: folder::usual(&spec), spec, regressions: None, accepted: Vec::new(), resume: false };
///     let outcome = campaign.run(&Jobs::quiet(), &mut |_| ())?;
///     println!("{}: {} findings", outcome.verdict, outcome.findings.len());
///     Ok(())
/// }
/// ```
#[derive(Clone, Debug)]
pub struct Campaign {
    /// What is run.
    pub spec: Spec,
    /// Where its files go.
    pub folder: PathBuf,
    /// The folder of the kept capsules, which the first shard replays before anything else.
    pub regressions: Option<PathBuf>,
    /// The findings that the project has accepted for a while.
    pub accepted: Vec<Accepted>,
    /// Whether it goes on with what is in its folder.
    pub resume: bool,
}

/// What happens in a campaign, as it happens.
#[derive(Clone, Copy, Debug)]
pub enum Event<'a> {
    /// Its folder is there; so many runs are done already.
    Begins(u64),
    /// So many kept capsules of this folder are about to be replayed.
    Replays(&'a Path, usize),
    /// The kept capsule in this file was replayed.
    Replayed(&'a Path, &'a Regression),
    /// A run has ended, and is written.
    Ran(&'a RunRecord),
    /// This folder is no shard that can be merged, and why.
    LeftOut(&'a Path, &'a str),
    /// The run that showed this finding of an earlier campaign is about to be tried again.
    TriesAgain(&'a Finding),
    /// So many findings are about to be shrunk.
    Shrinks(usize),
}

/// What became of a number.
enum Turn {
    /// It is another shard's.
    NotOwn,
    /// It was run.
    Ran(Box<RunRecord>),
    /// The budget is spent, or it was stopped.
    Over,
}

impl Campaign {
    /// Does all of it. The runs are done in processes of their own, which are this program again: its `main` must be
    /// `netsplit::main`, or begin with [`super::serve::serve_if_worker`].
    pub fn run(&self, jobs: &Jobs<'_>, watch: &mut dyn FnMut(Event<'_>)) -> Result<Outcome, CampaignError> {
        self.run_since(None, jobs, watch)
    }

    /// The same, and says what is new since the campaign in the folder `since`; since the last one in the same place, if none is named.
    pub fn run_since(
        &self,
        since: Option<&Path>,
        jobs: &Jobs<'_>,
        watch: &mut dyn FnMut(Event<'_>),
    ) -> Result<Outcome, CampaignError> {
        let Campaign { spec, folder, .. } = self;
        let since = since.map(Earlier::read).transpose()?;
        let clock = Clock::new(spec);
        let _lock = lock(folder)?;
        let begun = if self.resume { folder::resume(folder, spec)? } else { folder::begin(folder, spec)? };
        watch(Event::Begins(begun.done));
        // One machine replays the kept capsules: that of the first shard.
        let kept = self.regressions.as_deref().filter(|_| spec.shard.part() == 1);
        let kept = kept.map(|kept| replayed(kept, spec, &clock, jobs, watch)).transpose()?;
        let interrupted = conduct(spec, begun, &folder.join(RUNS), &clock, jobs, watch)?;
        let known = Known { regressions: kept.unwrap_or_default(), accepted: self.accepted.clone() };
        let finish = Finish { spec, folder, others: &[], jobs, clock: &clock, since, interrupted };
        finish.run(known, Gaps::default(), watch)
    }
}

fn replayed(
    folder: &Path,
    spec: &Spec,
    clock: &Clock,
    jobs: &Jobs<'_>,
    watch: &mut dyn FnMut(Event<'_>),
) -> Result<Vec<Regression>, CampaignError> {
    let files = regressions::capsules(folder)
        .map_err(|error| CampaignError::Unusable(format!("{}: {error}", folder.display())))?;
    let stop = || (jobs.stop)() || clock.ends_kept();
    let pool = Pool::new(spec.limits, &stop);
    watch(Event::Replays(folder, files.len()));
    let replay = |file: &PathBuf| {
        let one = of_this_campaign(spec, file, pool.replay(file, jobs.at_a_time));
        watch(Event::Replayed(file, &one));
        one
    };
    Ok(files.iter().map(replay).collect())
}

/// What can't be run, and is of a service that this campaign does not test, is for the campaign that does.
fn of_this_campaign(spec: &Spec, file: &Path, one: Regression) -> Regression {
    match capsule::names(file) {
        Some((system, _)) if one.kept == Kept::Stale && spec.cells.iter().all(|cell| cell.system != system) => {
            let why = format!(
                "this campaign does not test `{}`, and the capsule cannot run here: {}",
                system.escape_debug(),
                one.why
            );
            Regression { kept: Kept::Skipped, why, ..one }
        }
        _ => one,
    }
}

/// Does the runs that are missing, several at a time, each written when it and all before it have ended. What is returned says how far
/// it came if it was stopped.
fn conduct(
    spec: &Spec,
    Begun { mut journal, mut done, next }: Begun,
    runs: &Path,
    clock: &Clock,
    jobs: &Jobs<'_>,
    watch: &mut dyn FnMut(Event<'_>),
) -> Result<Option<String>, CampaignError> {
    let stop = || (jobs.stop)() || clock.is_over();
    let pool = Pool::new(spec.limits, &stop);
    // Of what was there before it is not known whether anything was found.
    let has_findings = AtomicBool::new(done > 0);
    let (mut ended, mut failure) = (false, None);
    jobs.in_order(
        next..spec.total().unwrap_or(u64::MAX),
        |number| match spec.task(number) {
            _ if clock.ends_runs(has_findings.load(Ordering::Relaxed)) => Turn::Over,
            Some(task) => pool.record(&task).map_or(Turn::Over, |record| Turn::Ran(Box::new(record))),
            None => Turn::NotOwn,
        },
        |_, step| {
            match step {
                Turn::NotOwn => {}
                Turn::Over => ended = true,
                // What ended after the budget did is not written: no run before it is left out.
                // Nor is what ended after a run that could not be written.
                Turn::Ran(_) if ended || failure.is_some() => {}
                Turn::Ran(record) => {
                    failure = journal.add(&record).err();
                    done += 1;
                    has_findings.fetch_or(record.has_finding(), Ordering::Relaxed);
                    watch(Event::Ran(&record));
                }
            }
            !ended && failure.is_none()
        },
    );
    match failure {
        Some(error) => Err(CampaignError::Files(runs.into(), error)),
        None if (jobs.stop)() && spec.own_total().is_none_or(|own| done < own) => {
            Ok(Some(format!("interrupted after {done} completed runs")))
        }
        None => Ok(None),
    }
}
