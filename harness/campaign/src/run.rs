//! Runs a campaign from start to finish.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

use netsplit_programs::ProgramRegistry;

pub use crate::event::Event;
use crate::execution::archives;
use crate::execution::clock::BudgetClock;
use crate::execution::directory::{self, CODE_FILE, JOURNAL_FILE, RESULTS_FILE, SPEC_FILE};
use crate::execution::journal::{self, Journal, OpenJournal};
use crate::execution::lock::lock_dir;
use crate::execution::pool::Pool;
use crate::execution::protocol::Request;
use crate::execution::record::{AssessedRecord, RunOutcome, RunRecord};
use crate::execution::session::{Ending, Session};
use crate::finalize::{Finalizer, recording_request};
use crate::findings::changes::EarlierCampaign;
use crate::findings::code::Code;
use crate::findings::known_issues::KnownIssue;
use crate::findings::outcome::{KnownBugs, MissingParts, Outcome};
use crate::findings::{MAX_SHRUNK_SIGNATURES, PendingFinding};
use crate::jobs::Jobs;
use crate::narrowing::narrow_findings;
use crate::plan::seeds;
use crate::regressions::{self, Regression, RegressionStatus};
use crate::report::format_count;
use crate::specification::spec::Spec;
use crate::specification::tasks::Task;
use crate::{CampaignError, Result, capsule, untrusted};

/// A campaign's configuration and output directory.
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
    /// The campaigns to compare with, oldest first. Defaults to the previous campaign in the same location.
    pub baseline: Vec<PathBuf>,
    /// Whether the campaign may pass although a `sometimes` condition was never true.
    pub ignore_sometimes: bool,
    /// Whether the campaign is inconclusive if no run reaches one of the marks of a Rust system.
    pub require_coverage: bool,
    /// Whether to skip the runs after the first run that has a new finding or does not finish. They count as missing.
    pub stop_at_first_failure: bool,
    /// The messages about skipped scenarios from [`Spec::from_options`], which the results repeat.
    pub skipped: Vec<String>,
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
    /// must therefore be `netsplit::main`.
    pub fn run(&self, options: &RunOptions, jobs: &Jobs<'_>, on_event: &mut dyn FnMut(Event<'_>)) -> Result<Outcome> {
        let Campaign { spec, folder: dir, .. } = self;
        let baseline = EarlierCampaign::read_baseline(&options.baseline)?;
        let clock = BudgetClock::new(spec);
        let _lock = lock_dir(dir)?;
        let code = Code::current(spec);
        let resumes = self.should_resume(&code)?;
        if !resumes {
            archives::archive(dir)?;
        }
        let _claim = directory::claim(dir)?;
        let open = if resumes { resume_campaign } else { start_campaign };
        let open_journal = open(dir, spec, &code)?;
        let mut session = Session { skipped: options.skipped.clone(), ..Session::default() };
        session.write(dir)?;
        on_event(Event::Begins(open_journal.completed_runs));
        // Only the first shard replays the regression tests.
        let regressions = self.regressions.as_deref().filter(|_| spec.shard.index() == 1);
        let regressions =
            regressions.map_or(Ok(Vec::new()), |dir| run_regression_tests(dir, self, &clock, jobs, on_event))?;
        let (ending, run_count) = execute_runs(self, open_journal, options, &clock, jobs, on_event)?;
        session.ending = ending;
        journal::sort(&dir.join(JOURNAL_FILE))?;
        let known_bugs = KnownBugs { regressions, accepted: self.accepted.clone() };
        let finalizer = Finalizer {
            spec,
            code,
            dir,
            shard_dirs: &[],
            jobs,
            clock: &clock,
            baseline,
            interruption_reason: (ending == Ending::Interrupted)
                .then(|| format!("interrupted after {run_count} completed runs")),
            session: Some(session),
            ignore_sometimes: options.ignore_sometimes,
            require_coverage: options.require_coverage,
        };
        finalizer.run(known_bugs, MissingParts::default(), on_event)
    }

    /// Decides whether to continue the campaign in the output directory. Otherwise, it is archived.
    ///
    /// A campaign with other seeds belongs to another night, and a damaged campaign cannot continue.
    fn should_resume(&self, code: &Code) -> Result<bool> {
        let Campaign { spec, folder: dir, resume, .. } = self;
        let Ok(saved_spec) = untrusted::read_json::<Spec>(&dir.join(SPEC_FILE)) else { return Ok(false) };
        if !archives::has_campaign(dir) || saved_spec.first_seed != spec.first_seed {
            return Ok(false);
        }

        let is_finished = dir.join(RESULTS_FILE).exists();
        let journal_path = dir.join(JOURNAL_FILE);
        let is_damaged = is_finished && EarlierCampaign::read(dir).is_err()
            || journal_path.exists() && journal::salvage(&journal_path, drop).is_some();
        if is_damaged {
            return Ok(false);
        }

        let is_same = saved_spec.is_same_as(spec) && Code::read(dir).difference(code).is_none();
        if is_same && !is_finished && !resume {
            return Err(CampaignError::Unusable(format!(
                "{} contains an unfinished campaign with the same options; add --resume to continue it, or choose other --seeds or a different --out",
                dir.display()
            )));
        }
        Ok(*resume)
    }
}

/// Starts a new campaign in `dir`, which has no campaign.
fn start_campaign(dir: &Path, spec: &Spec, code: &Code) -> Result<OpenJournal> {
    let journal = OpenJournal::create(&dir.join(JOURNAL_FILE), spec)?;
    directory::write_atomic(dir, CODE_FILE, &code.to_json())?;
    directory::write_spec(dir, spec)?;
    Ok(journal)
}

/// Resumes the interrupted campaign in `dir`.
fn resume_campaign(dir: &Path, spec: &Spec, code: &Code) -> Result<OpenJournal> {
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

    // Without its journal, the campaign starts again.
    let path = dir.join(JOURNAL_FILE);
    if !path.exists() {
        return Ok(OpenJournal::create(&path, spec)?);
    }
    Journal::reopen(&path, spec).map_err(|error| CampaignError::Unusable(error.to_string()))
}

fn run_regression_tests(
    dir: &Path,
    Campaign { spec, accepted: known_issues, .. }: &Campaign,
    clock: &BudgetClock,
    jobs: &Jobs<'_>,
    on_event: &mut dyn FnMut(Event<'_>),
) -> Result<Vec<Regression>> {
    let files = regressions::list_capsules(dir).map_err(|error| CampaignError::at(dir, error))?;
    let should_stop = || (jobs.stop)() || clock.should_stop_regressions();
    let pool = Pool::new(spec.limits, &should_stop);
    on_event(Event::Replays(dir, files.len()));
    let replay = |file: &PathBuf| {
        let regression = skip_if_unrelated(spec, file, pool.replay(file, jobs.at_a_time))
            .reject_untracked_failures(|signature| known_issues.iter().any(|issue| issue.tracks(signature)));
        on_event(Event::Replayed(file, &regression));
        regression
    };
    Ok(files.iter().map(replay).collect())
}

/// Marks a regression test as skipped if it cannot run and this campaign does not test its system. The campaign that
/// tests the system is responsible for it.
fn skip_if_unrelated(spec: &Spec, file: &Path, regression: Regression) -> Regression {
    let has_lost_config = || {
        capsule::Capsule::read(file, &crate::registry::Registry::builtin().with_programs())
            .is_ok_and(|(capsule, _)| netsplit_programs::project::lacks_project(&capsule, file))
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
    let is_new = |run: &PendingFinding| !known_issues.iter().any(|issue| issue.has_signature(&run.signature));
    !matches!(record.ended, RunOutcome::Judged(_)) || PendingFinding::from_record(record).iter().any(is_new)
}

/// Executes a run. If its faults made it test nothing, the first replacement that tests something takes its place.
fn execute_or_replace(
    pool: &Pool<'_>,
    spec: &Spec,
    known_issues: &[KnownIssue],
    task: &Task,
) -> Option<AssessedRecord> {
    let original = pool.execute_and_assess(task)?;
    let replacements = spec.replacements(task).map(|task| pool.execute_and_assess(&task).ok_or(()));
    let mut entry = seeds::replace_if_wasted(original, replacements, AssessedRecord::is_wasted).ok()?;

    if let Some(assessment) = &mut entry.assessment {
        assessment.replacements = u64::from(entry.record.seed != task.draw.seed);
    }
    narrow_findings(&mut entry.record, spec, known_issues, pool);
    Some(entry)
}

/// Returns whether to write a run to the journal, after the earlier runs have led to `ending`.
///
/// A resumed campaign would skip a gap in the journal, so the runs after a stopped run are discarded. But the end of the
/// budget can abandon a slow run long after later runs have failed, and the campaign must not pass without them.
fn is_kept(record: &RunRecord, ending: Ending, is_budget_spent: bool) -> bool {
    let has_failed = record.has_finding() || record.ended.failure_kind().is_some();
    ending == Ending::Completed || is_budget_spent && has_failed
}

/// Executes the remaining runs in parallel and writes them to the journal in order. Returns what ended the runs, and
/// the number of completed runs.
fn execute_runs(
    Campaign { spec, folder: dir, accepted: known_issues, .. }: &Campaign,
    OpenJournal { mut journal, mut completed_runs, mut completed_canary_runs, remaining }: OpenJournal,
    options: &RunOptions,
    clock: &BudgetClock,
    jobs: &Jobs<'_>,
    on_event: &mut dyn FnMut(Event<'_>),
) -> Result<(Ending, u64)> {
    let should_stop = || (jobs.stop)() || clock.is_expired();
    let pool = Pool::new(spec.limits, &should_stop);
    // When resuming, assume that the earlier runs may have had findings.
    let has_findings = AtomicBool::new(completed_runs > 0);
    let mut ending = Ending::Completed;
    let mut write_error = None;

    let journal_path = dir.join(JOURNAL_FILE);
    let resumed_failures = journal::records(&journal_path)?.flatten().flat_map(|run| PendingFinding::from_record(&run));
    let mut signatures: BTreeSet<_> = resumed_failures.map(|run| run.signature).collect();

    jobs.for_each_ordered(
        remaining.positions(),
        |position| match spec.task(remaining.number_at(position)) {
            _ if clock.should_stop_runs(has_findings.load(Ordering::Relaxed)) => TaskResult::Stopped,
            // An interruption may have cut the repetitions of a run short, so a resumed campaign executes that run again.
            Some(task) => execute_or_replace(&pool, spec, known_issues, &task)
                .filter(|_| !(jobs.stop)())
                .map_or(TaskResult::Stopped, |entry| TaskResult::Completed(Box::new(entry))),
            None => TaskResult::OtherShard,
        },
        |_, result| {
            match result {
                TaskResult::OtherShard => {}
                TaskResult::Completed(entry)
                    if write_error.is_some() || !is_kept(&entry.record, ending, clock.is_expired()) => {}
                TaskResult::Stopped => ending = ending.max(Ending::Budget),
                TaskResult::Completed(entry) => {
                    // If the campaign never gets to shrink a failure, the next campaign needs this recording to check it.
                    for run in PendingFinding::from_record(&entry.record) {
                        if signatures.len() < MAX_SHRUNK_SIGNATURES && signatures.insert(run.signature.clone()) {
                            let params = spec.run_params(&run.first.cell, run.first.seed);
                            let request = recording_request(&run, params, dir, &format!("findings/{}", run.dir_name()));
                            let _best_effort = pool.send(&Request::Shrink(request), false);
                        }
                    }
                    write_error = journal.append_assessed(&entry).err();
                    let record = entry.record;
                    completed_runs += u64::from(!record.canary);
                    completed_canary_runs += u64::from(record.canary);
                    has_findings.fetch_or(record.has_finding(), Ordering::Relaxed);
                    if options.stop_at_first_failure && is_new_failure(&record, known_issues) {
                        ending = Ending::FirstFailure;
                    }
                    on_event(Event::Ran(&record));
                }
            }
            ending == Ending::Completed && write_error.is_none()
        },
    );
    if let Some(error) = write_error {
        return Err(CampaignError::Files(journal_path, error));
    }

    if spec.shard_runs().is_some_and(|total| completed_runs + completed_canary_runs >= total) {
        ending = Ending::Completed;
    } else if (jobs.stop)() {
        ending = Ending::Interrupted;
    }
    Ok((ending, completed_runs))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::specification::spec::Cell;

    #[test]
    fn a_failure_after_an_abandoned_run_is_kept_if_the_budget_is_spent() {
        let cell = Cell::new("redis", "set", "none");
        let record = RunRecord { number: 9, canary: false, cell, seed: 0, ended: RunOutcome::Hung { seconds: 1 } };
        assert_eq!([true, false].map(|is_spent| is_kept(&record, Ending::Budget, is_spent)), [true, false]);
    }
}
