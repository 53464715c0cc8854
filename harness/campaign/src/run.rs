//! Runs a campaign from start to finish.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

use super::CampaignError;
use super::assessments::AssessedRecord;
use super::changes::EarlierCampaign;
use super::clock::BudgetClock;
use super::directory::{self, JOURNAL_FILE};
use super::finalize::Finalizer;
use super::findings::Finding;
use super::journal::{self, OpenJournal};
use super::known_issues::KnownIssue;
use super::lock::lock_dir;
use super::outcome::{KnownBugs, MissingParts, Outcome};
use super::pool::Pool;
use super::record::{RunOutcome, RunRecord};
use super::regressions::{self, Regression, RegressionStatus};
use super::spec::Spec;
use super::tasks::Task;
use crate::capsule;
use crate::jobs::Jobs;
use crate::plan::seeds;

/// A campaign's configuration and output directory.
///
/// ```no_run
/// use netsplit_core::registry::Registry;
/// use netsplit_campaign::options::CampaignOptions;
/// use netsplit_campaign::run::Campaign;
/// use netsplit_campaign::{CampaignError, directory, serve, shard::Shard, spec::Spec};
/// use netsplit_campaign::jobs::Jobs;
///
/// fn main() -> Result<(), CampaignError> {
///     let registry = Registry::builtin();
///     serve::serve_if_worker(&registry);
///     let options = CampaignOptions { systems: vec!["raft".into()], ..CampaignOptions::default() };
///     let (spec, _skipped) = Spec::from_options(options, Shard::default(), &registry)?;
///     let folder = directory::default_dir(&spec);
///     let campaign = Campaign { folder, spec, regressions: None, accepted: Vec::new(), resume: false };
///     let outcome = campaign.run(&Jobs::quiet(), &mut |_| ())?;
///     println!("{}: {} findings", outcome.verdict, outcome.findings.len());
///     Ok(())
/// }
/// ```
#[derive(Clone, Debug)]
pub struct Campaign {
    /// Specifies the runs to execute.
    pub spec: Spec,
    /// The output directory.
    pub folder: PathBuf,
    /// The directory of regression tests, which the first shard replays before its other runs.
    pub regressions: Option<PathBuf>,
    /// The known issues, which are findings that the project has temporarily accepted.
    pub accepted: Vec<KnownIssue>,
    /// Whether to resume from the runs that are already in the output directory.
    pub resume: bool,
}

/// The settings that affect how a campaign is judged, but not the plans of its runs.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct RunOptions {
    /// The directory of the campaign to compare with. Defaults to the previous campaign in the same location.
    pub baseline: Option<PathBuf>,
    /// Whether the campaign may pass although a `sometimes` condition was never true.
    pub ignore_sometimes: bool,
    /// Whether to skip the runs after the first run that has a new finding or does not finish. They count as missing.
    pub stop_at_first_failure: bool,
}

/// A progress event from a running campaign.
#[derive(Clone, Copy, Debug)]
pub enum Event<'a> {
    /// The output directory is ready. Holds the number of runs that were already complete, without the canary.
    Begins(u64),
    /// Regression tests are about to be replayed. Holds their directory and their count.
    Replays(&'a Path, usize),
    /// The regression test in this file was replayed.
    Replayed(&'a Path, &'a Regression),
    /// A run finished and was written to the journal.
    Ran(&'a RunRecord),
    /// This directory cannot be merged as a shard, for the given reason.
    LeftOut(&'a Path, &'a str),
    /// The run that produced this finding in an earlier campaign is about to be retried.
    TriesAgain(&'a Finding),
    /// This many findings are about to be shrunk.
    Shrinks(usize),
}

/// The result of processing one run number.
enum TaskResult {
    /// The run belongs to another shard.
    OtherShard,
    /// The run was executed.
    Completed(Box<AssessedRecord>),
    /// The time budget is exhausted, or the campaign was interrupted.
    Stopped,
}

impl Campaign {
    /// Runs the whole campaign and returns its results.
    ///
    /// The runs execute in worker processes, which are new instances of the current executable. Its `main` function
    /// must therefore be `netsplit::main`, or start by calling [`super::serve::serve_if_worker`].
    pub fn run(&self, jobs: &Jobs<'_>, on_event: &mut dyn FnMut(Event<'_>)) -> Result<Outcome, CampaignError> {
        self.run_with_baseline(None, jobs, on_event)
    }

    /// Like [`Self::run`], but reports the changes since the campaign in the directory `baseline`. If `baseline` is
    /// `None`, compares with the previous campaign in the same location.
    pub fn run_with_baseline(
        &self,
        baseline: Option<&Path>,
        jobs: &Jobs<'_>,
        on_event: &mut dyn FnMut(Event<'_>),
    ) -> Result<Outcome, CampaignError> {
        self.run_with_options(
            &RunOptions { baseline: baseline.map(Path::to_owned), ..RunOptions::default() },
            jobs,
            on_event,
        )
    }

    /// Like [`Self::run`], but with further options.
    pub fn run_with_options(
        &self,
        options: &RunOptions,
        jobs: &Jobs<'_>,
        on_event: &mut dyn FnMut(Event<'_>),
    ) -> Result<Outcome, CampaignError> {
        let Campaign { spec, folder: dir, .. } = self;
        let baseline = options.baseline.as_deref().map(EarlierCampaign::read).transpose()?;
        let clock = BudgetClock::new(spec);
        let _lock = lock_dir(dir)?;
        let code = crate::code::Code::current(spec);
        let resumes = self.resume && directory::has_campaign(dir);
        if !resumes {
            directory::archive_finished_campaign(dir)?;
        }
        let _claim = directory::claim(dir)?;
        let open = if resumes { directory::resume_campaign } else { directory::start_campaign };
        let open_journal = open(dir, spec, &code)?;
        on_event(Event::Begins(open_journal.completed_runs));
        // Only the first shard replays the regression tests.
        let regressions = self.regressions.as_deref().filter(|_| spec.shard.index() == 1);
        let regressions = regressions
            .map(|regressions| run_regression_tests(regressions, spec, &clock, jobs, on_event))
            .transpose()?;
        let interruption_reason =
            execute_runs(self, open_journal, &dir.join(JOURNAL_FILE), options, &clock, jobs, on_event)?;
        journal::sort(&dir.join(JOURNAL_FILE))?;
        let known_bugs = KnownBugs { regressions: regressions.unwrap_or_default(), accepted: self.accepted.clone() };
        let finalizer = Finalizer {
            spec,
            code,
            dir,
            shard_dirs: &[],
            jobs,
            clock: &clock,
            baseline,
            interruption_reason,
            ignore_sometimes: options.ignore_sometimes,
        };
        finalizer.run(known_bugs, MissingParts::default(), on_event)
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

/// Marks a regression test as skipped if it cannot run and this campaign does not test its system. The campaign that
/// tests the system is responsible for it.
fn skip_if_unrelated(spec: &Spec, file: &Path, regression: Regression) -> Regression {
    let has_lost_config = || {
        capsule::Capsule::read(file, &crate::registry::Registry::builtin()).is_ok_and(|(capsule, _)| {
            let has_config = capsule.plan.cluster.as_ref().is_some_and(|cluster| cluster.file.is_some());
            capsule.require_project().is_err() || has_config && capsule.find_current_config(file).is_err()
        })
    };
    if regression.kept == RegressionStatus::Stale
        && spec.cluster.as_ref().is_some_and(|cluster| cluster.file.is_some())
        && has_lost_config()
    {
        let why = format!("{}. If the config has a new name, replace the old name in the test", regression.why);
        return Regression { kept: RegressionStatus::Unreached, why, ..regression };
    }
    match capsule::read_system_and_workload(file) {
        Some((system, _))
            if regression.kept == RegressionStatus::Stale
                && spec.cells.iter().all(|cell| cell.system_name() != system) =>
        {
            let reason = format!(
                "this campaign does not test `{}`, and the capsule cannot run here: {}",
                system.escape_debug(),
                regression.why
            );
            // A user's binary contains all systems of its crate, so this system has been renamed or removed.
            if spec.has_own_rust_system() {
                let why = format!("{reason}. After a rename, replace the old name in the file instead");
                return Regression { kept: RegressionStatus::Unreached, why, ..regression };
            }
            Regression { kept: RegressionStatus::Skipped, why: reason, ..regression }
        }
        _ => regression,
    }
}

/// Returns whether a run did not finish, or has a finding whose signature no known issue has.
fn is_new_failure(record: &RunRecord, known_issues: &[KnownIssue]) -> bool {
    let RunOutcome::Judged(summary) = &record.ended else { return true };
    let mut signatures = summary.found.iter().map(|finding| finding.signature(&record.cell.system).to_string());
    !record.canary && signatures.any(|signature| known_issues.iter().all(|issue| issue.signature != signature))
}

/// Executes a run. If its faults made it test nothing, the first replacement that tests something takes its place.
fn execute_or_replace(pool: &Pool<'_>, spec: &Spec, task: &Task) -> Option<AssessedRecord> {
    let original = pool.execute_and_assess(task)?;
    let replacements = spec.replacements(task).map(|task| pool.execute_and_assess(&task).ok_or(()));
    seeds::replace_if_wasted(original, replacements, |entry| entry.record.is_wasted()).ok()
}

/// Executes the remaining runs in parallel and writes them to the journal in order. Returns a progress message if the
/// campaign was interrupted.
fn execute_runs(
    Campaign { spec, accepted: known_issues, .. }: &Campaign,
    OpenJournal { mut journal, mut completed_runs, mut completed_canary_runs, remaining }: OpenJournal,
    journal_path: &Path,
    options: &RunOptions,
    clock: &BudgetClock,
    jobs: &Jobs<'_>,
    on_event: &mut dyn FnMut(Event<'_>),
) -> Result<Option<String>, CampaignError> {
    let should_stop = || (jobs.stop)() || clock.is_expired();
    let pool = Pool::new(spec.limits, &should_stop);
    // When resuming, assume that the earlier runs may have had findings.
    let has_findings = AtomicBool::new(completed_runs > 0);
    let (mut is_stopped, mut write_error) = (false, None);
    jobs.for_each_ordered(
        remaining.positions(),
        |position| match spec.task(remaining.number_at(position)) {
            _ if clock.should_stop_runs(has_findings.load(Ordering::Relaxed)) => TaskResult::Stopped,
            Some(task) => execute_or_replace(&pool, spec, &task)
                .map_or(TaskResult::Stopped, |entry| TaskResult::Completed(Box::new(entry))),
            None => TaskResult::OtherShard,
        },
        |_, result| {
            match result {
                TaskResult::OtherShard => {}
                TaskResult::Stopped => is_stopped = true,
                // Discard results that follow a stopped run or a failed write, so that the journal has no gaps.
                TaskResult::Completed(_) if is_stopped || write_error.is_some() => {}
                TaskResult::Completed(entry) => {
                    write_error = journal.append_assessed(&entry).err();
                    let record = entry.record;
                    completed_runs += u64::from(!record.canary);
                    completed_canary_runs += u64::from(record.canary);
                    has_findings.fetch_or(record.has_finding(), Ordering::Relaxed);
                    is_stopped = options.stop_at_first_failure && is_new_failure(&record, known_issues);
                    on_event(Event::Ran(&record));
                }
            }
            !is_stopped && write_error.is_none()
        },
    );
    match write_error {
        Some(error) => Err(CampaignError::Files(journal_path.into(), error)),
        None if (jobs.stop)()
            && spec.shard_runs().is_none_or(|shard_total| completed_runs + completed_canary_runs < shard_total) =>
        {
            Ok(Some(format!("interrupted after {completed_runs} completed runs")))
        }
        None => Ok(None),
    }
}
