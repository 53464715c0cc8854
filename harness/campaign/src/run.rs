//! A campaign from its first run to its outcome.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

use super::CampaignError;
use super::accepted::KnownIssue;
use super::clock::BudgetClock;
use super::findings::Finding;
use super::finish::Finalizer;
use super::folder::{self, JOURNAL_FILE, OpenJournal};
use super::lock::lock;
use super::outcome::{Gaps, KnownBugs, Outcome};
use super::pool::Pool;
use super::record::RunRecord;
use super::regressions::{self, Regression, RegressionStatus};
use super::since::EarlierCampaign;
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
    pub accepted: Vec<KnownIssue>,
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
enum TaskResult {
    /// It is another shard's.
    OtherShard,
    /// It was run.
    Completed(Box<RunRecord>),
    /// The budget is spent, or it was stopped.
    Stopped,
}

impl Campaign {
    /// Does all of it. The runs are done in processes of their own, which are this program again: its `main` must be
    /// `netsplit::main`, or begin with [`super::serve::serve_if_worker`].
    pub fn run(&self, jobs: &Jobs<'_>, on_event: &mut dyn FnMut(Event<'_>)) -> Result<Outcome, CampaignError> {
        self.run_since(None, jobs, on_event)
    }

    /// The same, and says what is new since the campaign in the folder `since`; since the last one in the same place, if none is named.
    pub fn run_since(
        &self,
        since: Option<&Path>,
        jobs: &Jobs<'_>,
        on_event: &mut dyn FnMut(Event<'_>),
    ) -> Result<Outcome, CampaignError> {
        let Campaign { spec, folder: dir, .. } = self;
        let since = since.map(EarlierCampaign::read).transpose()?;
        let clock = BudgetClock::new(spec);
        let _lock = lock(dir)?;
        let progress = if self.resume { folder::resume(dir, spec)? } else { folder::begin(dir, spec)? };
        on_event(Event::Begins(progress.completed_runs));
        // One machine replays the kept capsules: that of the first shard.
        let regressions = self.regressions.as_deref().filter(|_| spec.shard.index() == 1);
        let regressions = regressions
            .map(|regressions| run_regression_tests(regressions, spec, &clock, jobs, on_event))
            .transpose()?;
        let interrupted = execute_runs(spec, progress, &dir.join(JOURNAL_FILE), &clock, jobs, on_event)?;
        let known = KnownBugs { regressions: regressions.unwrap_or_default(), accepted: self.accepted.clone() };
        let finish = Finalizer { spec, dir, shard_dirs: &[], jobs, clock: &clock, baseline: since, interrupted };
        finish.run(known, Gaps::default(), on_event)
    }
}

fn run_regression_tests(
    dir: &Path,
    spec: &Spec,
    clock: &BudgetClock,
    jobs: &Jobs<'_>,
    on_event: &mut dyn FnMut(Event<'_>),
) -> Result<Vec<Regression>, CampaignError> {
    let files = regressions::list_capsules(dir)
        .map_err(|error| CampaignError::Unusable(format!("{}: {error}", dir.display())))?;
    let should_stop = || (jobs.stop)() || clock.should_stop_regressions();
    let pool = Pool::new(spec.limits, &should_stop);
    on_event(Event::Replays(dir, files.len()));
    let replay = |file: &PathBuf| {
        let regression = skip_if_unrelated(spec, file, pool.replay(file, jobs.at_a_time));
        on_event(Event::Replayed(file, &regression));
        regression
    };
    Ok(files.iter().map(replay).collect())
}

/// What can't be run, and is of a service that this campaign does not test, is for the campaign that does.
fn skip_if_unrelated(spec: &Spec, file: &Path, regression: Regression) -> Regression {
    match capsule::read_system_and_workload(file) {
        Some((system, _))
            if regression.kept == RegressionStatus::Stale && spec.cells.iter().all(|cell| cell.system != system) =>
        {
            let why = format!(
                "this campaign does not test `{}`, and the capsule cannot run here: {}",
                system.escape_debug(),
                regression.why
            );
            Regression { kept: RegressionStatus::Skipped, why, ..regression }
        }
        _ => regression,
    }
}

/// Does the runs that are missing, several at a time, each written when it and all before it have ended. What is returned says how far
/// it came if it was stopped.
fn execute_runs(
    spec: &Spec,
    OpenJournal { mut journal, completed_runs: mut done, next_run: next }: OpenJournal,
    journal_path: &Path,
    clock: &BudgetClock,
    jobs: &Jobs<'_>,
    on_event: &mut dyn FnMut(Event<'_>),
) -> Result<Option<String>, CampaignError> {
    let should_stop = || (jobs.stop)() || clock.is_expired();
    let pool = Pool::new(spec.limits, &should_stop);
    // Of what was there before it is not known whether anything was found.
    let has_findings = AtomicBool::new(done > 0);
    let (mut is_stopped, mut write_error) = (false, None);
    jobs.for_each_ordered(
        next..spec.total_runs().unwrap_or(u64::MAX),
        |number| match spec.task(number) {
            _ if clock.should_stop_runs(has_findings.load(Ordering::Relaxed)) => TaskResult::Stopped,
            Some(task) => {
                pool.execute(&task).map_or(TaskResult::Stopped, |record| TaskResult::Completed(Box::new(record)))
            }
            None => TaskResult::OtherShard,
        },
        |_, result| {
            match result {
                TaskResult::OtherShard => {}
                TaskResult::Stopped => is_stopped = true,
                // What ended after the budget did is not written: no run before it is left out.
                // Nor is what ended after a run that could not be written.
                TaskResult::Completed(_) if is_stopped || write_error.is_some() => {}
                TaskResult::Completed(record) => {
                    write_error = journal.add(&record).err();
                    done += 1;
                    has_findings.fetch_or(record.has_finding(), Ordering::Relaxed);
                    on_event(Event::Ran(&record));
                }
            }
            !is_stopped && write_error.is_none()
        },
    );
    match write_error {
        Some(error) => Err(CampaignError::Files(journal_path.into(), error)),
        None if (jobs.stop)() && spec.shard_runs().is_none_or(|shard_total| done < shard_total) => {
            Ok(Some(format!("interrupted after {done} completed runs")))
        }
        None => Ok(None),
    }
}
