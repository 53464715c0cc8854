//! Runs a campaign from start to finish.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

use crate::CampaignError;
use crate::capsule;
pub use crate::event::Event;
use crate::execution::archives;
use crate::execution::clock::BudgetClock;
use crate::execution::directory::{self, CODE_FILE, JOURNAL_FILE};
use crate::execution::journal::{self, Journal, OpenJournal};
use crate::execution::lock::lock_dir;
use crate::execution::pool::Pool;
use crate::execution::record::{AssessedRecord, RunOutcome, RunRecord};
use crate::finalize::Finalizer;
use crate::findings::changes::EarlierCampaign;
use crate::findings::code::Code;
use crate::findings::known_issues::KnownIssue;
use crate::findings::outcome::{KnownBugs, MissingParts, Outcome};
use crate::jobs::Jobs;
use crate::plan::seeds;
use crate::regressions::{self, Regression, RegressionStatus};
use crate::report::format_count;
use crate::specification::spec::Spec;
use crate::specification::tasks::Task;

/// A campaign's configuration and output directory.
///
/// ```no_run
/// use netsplit_core::registry::Registry;
/// use netsplit_campaign::specification::options::CampaignOptions;
/// use netsplit_campaign::run::Campaign;
/// use netsplit_campaign::CampaignError;
/// use netsplit_campaign::execution::{directory, serve};
/// use netsplit_campaign::specification::{shard::Shard, spec::Spec};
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
    /// Whether the campaign is inconclusive if no run reaches one of the marks of a Rust system.
    pub require_coverage: bool,
    /// Whether to skip the runs after the first run that has a new finding or does not finish. They count as missing.
    pub stop_at_first_failure: bool,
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
    /// must therefore be `netsplit::main`, or start by calling [`crate::execution::serve::serve_if_worker`].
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
        let code = Code::current(spec);
        let resumes = self.resume && archives::has_campaign(dir);
        if !resumes {
            archives::archive_finished_campaign(dir)?;
        }
        let _claim = directory::claim(dir)?;
        let open = if resumes { resume_campaign } else { start_campaign };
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
            require_coverage: options.require_coverage,
        };
        finalizer.run(known_bugs, MissingParts::default(), on_event)
    }
}

/// Starts a new campaign in `dir`, which has no campaign.
fn start_campaign(dir: &Path, spec: &Spec, code: &Code) -> Result<OpenJournal, CampaignError> {
    directory::write_atomic(dir, CODE_FILE, &code.to_json())?;
    directory::write_spec(dir, spec)?;
    Ok(OpenJournal::create(&dir.join(JOURNAL_FILE), spec)?)
}

/// Resumes the interrupted campaign in `dir`.
fn resume_campaign(dir: &Path, spec: &Spec, code: &Code) -> Result<OpenJournal, CampaignError> {
    let saved_spec = directory::read_spec(dir)?;
    if let Some(difference) = Code::read(dir).difference(code) {
        return Err(CampaignError::Unusable(format!(
            "the campaign in {} tested other code: {difference}; restore that code, or choose a different --out",
            dir.display()
        )));
    }
    if !saved_spec.is_same_as(spec) {
        return Err(CampaignError::Unusable(format!(
            "{} contains a different campaign ({}, seeds {}); --resume requires the same options as the original command, and the same config",
            dir.display(),
            format_count(saved_spec.cells.len(), "scenario"),
            saved_spec.format_seeds()
        )));
    }

    // The campaign may have been killed before it created its journal.
    let path = dir.join(JOURNAL_FILE);
    if !path.exists() {
        return Ok(OpenJournal::create(&path, spec)?);
    }
    Journal::reopen(&path, spec).map_err(|error| CampaignError::Unusable(error.to_string()))
}

fn run_regression_tests(
    dir: &Path,
    spec: &Spec,
    clock: &BudgetClock,
    jobs: &Jobs<'_>,
    on_event: &mut dyn FnMut(Event<'_>),
) -> Result<Vec<Regression>, CampaignError> {
    let files = regressions::list_capsules(dir).map_err(|error| CampaignError::at(dir, error))?;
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
    let mut entry = seeds::replace_if_wasted(original, replacements, AssessedRecord::is_wasted).ok()?;

    if let Some(assessment) = &mut entry.assessment {
        assessment.replacements = u64::from(entry.record.seed != task.draw.seed);
    }
    Some(entry)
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
