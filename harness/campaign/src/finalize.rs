//! Turns a campaign's finished runs into findings and output files. Single-machine campaigns and merged campaigns share
//! this code.

use std::convert::Infallible;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

use netsplit_programs::diagnosis::checks::goals::describe_unreached_marks;

use crate::event::Event;
use crate::execution::clock::BudgetClock;
use crate::execution::directory::{self, FINDING_FILE, JOURNAL_FILE, RESULTS_FILE, SUMMARY_FILE, write_atomic};
use crate::execution::journal;
use crate::execution::pool::Pool;
use crate::execution::protocol::{Reply, Request, ShrinkRequest, ShrinkSummary};
use crate::execution::session::{Ending, Session};
use crate::execution::worker::WorkerError;
use crate::findings::assessments::Assessments;
use crate::findings::changes::EarlierCampaign;
use crate::findings::code::Code;
use crate::findings::known_issues::KnownIssue;
use crate::findings::outcome::{CampaignDiff, KnownBugs, MissingParts, Outcome};
use crate::findings::{self, Finding, FirstRun, PendingFinding, triggers};
use crate::jobs::Jobs;
use crate::output::{coverage, reports};
use crate::plan::to_millis;
use crate::regressions::{Regression, RegressionStatus};
use crate::specification::spec::{RunParams, Spec};
use crate::{CampaignError, Result, untrusted};

const REPETITION_WARNING: &str =
    "this campaign repeats the seeds of the previous one on the same code; choose new ones with `--seeds`";

/// The inputs for computing a campaign's outcome from its finished runs.
pub(super) struct Finalizer<'a> {
    pub(super) spec: &'a Spec,
    /// The code that the runs tested.
    pub(super) code: Code,
    /// The campaign's directory, which contains the journal and receives all output files.
    pub(super) dir: &'a Path,
    /// Directories of other shards. Findings that were already shrunk there are copied instead of being shrunk again.
    pub(super) shard_dirs: &'a [PathBuf],
    pub(super) jobs: &'a Jobs<'a>,
    pub(super) clock: &'a BudgetClock,
    /// The campaign to compare with. Defaults to the previous campaign in the same location.
    pub(super) baseline: Option<EarlierCampaign>,
    /// The reason that the runs ended early, if the campaign was interrupted.
    pub(super) interruption_reason: Option<String>,
    pub(super) session: Option<Session>,
    pub(super) ignore_sometimes: bool,
    pub(super) require_coverage: bool,
}

impl Finalizer<'_> {
    /// Collects the findings and writes all files that are derived from the runs.
    ///
    /// If the campaign was interrupted, this writes the partial results and returns an error. Only a completed campaign
    /// has a [`RESULTS_FILE`] file.
    pub(super) fn run(
        mut self,
        mut known_bugs: KnownBugs,
        mut gaps: MissingParts,
        on_event: &mut dyn FnMut(Event<'_>),
    ) -> Result<Outcome> {
        let Finalizer { spec, dir, jobs, .. } = self;
        let journal_path = dir.join(JOURNAL_FILE);
        let (should_stop, search_abandoned) = (|| (jobs.stop)() || self.clock.is_expired(), AtomicBool::new(false));

        let shrinker = FindingShrinker {
            spec,
            dir,
            shard_dirs: self.shard_dirs,
            clock: self.clock,
            parallelism: jobs.at_a_time,
            pool: Pool::new(spec.limits, &should_stop),
            is_interrupted: jobs.stop,
            search_abandoned: &search_abandoned,
        };
        for issue in &mut known_bugs.accepted {
            let (system, rest) = issue.signature.split_once('/').unwrap_or_default();
            if let Some(name) = spec.current_name_of(system) {
                issue.signature = format!("{name}/{rest}");
            }
        }
        let known_issues = &known_bugs.accepted;
        let mut is_first_batch = true;
        let all_triggers = findings::find_triggers(&journal_path, known_issues, |pending| {
            let shrink_count = pending.iter().filter(|run| run.is_shrunk).count();
            if shrink_count > 0 {
                on_event(Event::Shrinks(shrink_count));
            }
            // The first batch has the first run of every signature. Only a known issue can split a signature in two findings.
            let starts_findings = std::mem::take(&mut is_first_batch);
            let shrink = |run: &PendingFinding| {
                let may_be_finding =
                    starts_findings || known_issues.iter().any(|issue| issue.has_signature(&run.signature));
                shrinker.load_or_shrink(run, if may_be_finding { "findings" } else { "triggers" }, shrink_count)
            };
            // After a stop, no new search runs. The fallback only loads the findings that were shrunk before the stop.
            let shrunk_findings = jobs.try_map(pending, |run| Ok::<_, Infallible>(shrink(run)));
            Ok::<_, CampaignError>(shrunk_findings.unwrap_or_else(|_| pending.iter().map(shrink).collect()))
        })?;
        let (mut all_findings, other_triggers) = triggers::combine(all_triggers, known_issues);
        let mut baseline = if spec.shard.is_partial() {
            None
        } else {
            EarlierCampaign::find_latest(self.baseline.take(), dir, spec, self.shard_dirs)
        };
        let is_repetition = baseline.as_ref().is_some_and(|earlier| earlier.is_repeated_by(spec, &self.code));
        let changes = baseline
            .as_mut()
            .map(|baseline| self.recheck(baseline, shrinker, known_issues, &mut all_findings, on_event))
            .transpose()?;
        if (jobs.stop)() && changes.as_ref().is_some_and(|diff| !diff.unclear.is_empty()) {
            search_abandoned.store(true, Ordering::Relaxed);
        }
        let mut interruption_reason = self.interruption_reason;
        if search_abandoned.load(Ordering::Relaxed) {
            interruption_reason
                .get_or_insert("interrupted while shrinking or rechecking findings; all runs are complete".to_owned());
        }
        gaps.cut_short.extend(interruption_reason.clone());
        gaps.cut_short.extend(baseline.iter().flat_map(|earlier| earlier.losses.clone()));
        let mut outcome = Outcome::from_journal(spec, &journal_path, all_findings, known_bugs, gaps)?;
        outcome.guesses.extend(baseline.iter().flat_map(|earlier| earlier.warnings.clone()));
        if is_repetition {
            outcome.guesses.push(REPETITION_WARNING.to_owned());
        }
        outcome.commit = self.code.commit;
        let coverage = reports::attempt(|| Ok(coverage::tables(&outcome, &journal_path)?));
        if spec.cluster.is_none() && !self.require_coverage && !outcome.never_observed.is_empty() {
            outcome.guesses.push(describe_unreached_marks(&std::mem::take(&mut outcome.never_observed)));
        }
        if self.ignore_sometimes {
            outcome.never_observed.clear();
        }
        if !spec.shard.is_partial() {
            outcome.record_history(changes, baseline.as_ref());
        }
        if let Some(mut session) = self.session {
            if interruption_reason.is_some() {
                session.ending = Ending::Interrupted;
            }
            if self.shard_dirs.is_empty() && (spec.budget_seconds.is_some() || interruption_reason.is_some()) {
                session.elapsed_ms = Some(to_millis(self.clock.elapsed()));
            }
            session.runs = outcome.runs.runs();
            session.write(dir)?;
        }
        let assessments = Assessments::read(dir)?;
        reports::write_all(dir, &mut outcome, &other_triggers, &assessments, coverage);
        if let Some(reason) = interruption_reason {
            let summary_file = dir.join(SUMMARY_FILE);
            let message =
                format!("{reason}; partial results are in {}; add --resume to continue", summary_file.display());
            return Err(CampaignError::Stopped(message));
        }
        write_atomic(dir, RESULTS_FILE, &untrusted::pretty_json(&assessments.with_outcome(&outcome)))?;
        Ok(outcome)
    }

    /// Compares `findings` with those of `baseline`, and adds the earlier findings that still reproduce.
    fn recheck(
        &self,
        baseline: &mut EarlierCampaign,
        shrinker: FindingShrinker<'_>,
        known_issues: &[KnownIssue],
        findings: &mut Vec<Finding>,
        on_event: &mut dyn FnMut(Event<'_>),
    ) -> Result<CampaignDiff> {
        let Finalizer { spec, dir, jobs, .. } = *self;
        let other_checkout = self.code.source_difference(&Code::from_git(spec));
        let repairs = tempfile::tempdir().map_err(|error| CampaignError::Files(std::env::temp_dir(), error))?;
        if other_checkout.is_none() {
            let earlier_spec = baseline.with_earlier_size(spec);
            let shrinker = FindingShrinker {
                spec: &earlier_spec,
                dir: repairs.path(),
                shard_dirs: &[],
                parallelism: 1,
                ..shrinker
            };
            baseline.repair(spec, repairs.path(), |run, batch_size| {
                Some(shrinker.load_or_shrink(run, "findings", batch_size)).filter(|finding| finding.shrunk.is_some())
            });
        }
        // A recheck decides the verdict, so the time budget does not end it.
        let pool = Pool::new(spec.limits, jobs.stop);
        let is_conclusive = other_checkout.is_none()
            && journal::records(&dir.join(JOURNAL_FILE))?.flatten().any(|record| record.is_conclusive());
        baseline.compare(spec, dir, known_issues, is_conclusive, findings, |file, finding| {
            if let Some(difference) = &other_checkout {
                let why = format!("this checkout is not the code that the runs tested: {difference}");
                return Regression::new(String::new(), RegressionStatus::Unreached, why);
            }
            on_event(Event::TriesAgain(finding));
            // A recheck runs under the name that its capsule has.
            let mut signature = finding.signature.clone();
            if let Some((system, _)) = crate::capsule::read_system_and_workload(file) {
                signature.system = system;
            }
            pool.replay_for(file, &signature, jobs.at_a_time)
        })
    }
}

/// Shrinks the first run of each finding.
struct FindingShrinker<'a> {
    spec: &'a Spec,
    dir: &'a Path,
    shard_dirs: &'a [PathBuf],
    clock: &'a BudgetClock,
    parallelism: usize,
    pool: Pool<'a>,
    is_interrupted: &'a (dyn Fn() -> bool + Sync),
    /// Whether any search was abandoned because the campaign was interrupted.
    search_abandoned: &'a AtomicBool,
}

impl FindingShrinker<'_> {
    /// Returns the finding for a pending run, reusing a saved result if there is one. `batch_size` is the number of
    /// searches that share the time budget.
    fn load_or_shrink(&self, pending: &PendingFinding, parent: &str, batch_size: usize) -> Finding {
        let dir_name = format!("{parent}/{}", pending.dir_name());
        let finding_dir = self.dir.join(&dir_name);
        if let Some(finding) = load_saved_finding(&finding_dir, pending) {
            return finding;
        }
        for source_dir in self.shard_dirs.iter().map(|dir| dir.join(&dir_name)).filter(|_| pending.is_shrunk) {
            if let Some(finding) = load_saved_finding(&source_dir, pending)
                && directory::copy_files(&source_dir, &finding_dir).is_ok()
            {
                return finding;
            }
        }
        let finding = self.shrink(pending, &dir_name, batch_size);
        if finding.folder.is_some() {
            // This file only saves a second search. The results have the finding too.
            let _best_effort = write_atomic(&finding_dir, FINDING_FILE, &untrusted::pretty_json(&finding));
        }
        finding
    }

    /// Returns the parameters of a run, with the date of the shard that executed it.
    fn run_params(&self, run: &FirstRun) -> RunParams {
        let mut params = self.spec.run_params(&run.cell, run.seed);
        let mut shards = self.shard_dirs.iter().filter_map(|dir| directory::read_spec(dir).ok());
        let original = shards.find_map(|shard| shard.task(run.number)?.draw.cluster);
        if let Some((cluster, original)) = params.cluster.as_mut().zip(original) {
            cluster.date = original.date;
        }
        params
    }

    /// Shrinks the run. If shrinking fails, saves the original run instead. If that also fails, returns a finding
    /// without files.
    fn shrink(&self, pending: &PendingFinding, dir_name: &str, batch_size: usize) -> Finding {
        if !pending.is_shrunk {
            return pending.unshrunk("the campaign reached its limit on findings to shrink".into());
        }
        let make_finding = |shrunk: ShrinkSummary, not_shrunk| Finding {
            families: shrunk.families.clone(),
            shrunk: Some(shrunk),
            not_shrunk,
            folder: Some(dir_name.to_owned()),
            ..pending.unshrunk(String::new())
        };
        let time_limit = self.clock.time_per_search(batch_size, self.parallelism);
        let max_candidates =
            if time_limit.is_some_and(|time_limit| time_limit.is_zero()) { 0 } else { self.spec.candidates };
        let request_shrink = |max_candidates| {
            let request = Request::Shrink(ShrinkRequest {
                most: max_candidates,
                most_ms: time_limit.map(to_millis),
                ..recording_request(pending, self.run_params(&pending.first), self.dir, dir_name)
            });
            match self.pool.send(&request, false) {
                Ok(Reply::Shrunk(shrunk)) => Ok(shrunk),
                Ok(Reply::Failed(reason)) => Err(reason),
                Ok(reply) => Err(reply.describe_unexpected()),
                Err(worker_error) => {
                    let was_interrupted = worker_error == WorkerError::Stopped && (self.is_interrupted)();
                    self.search_abandoned.fetch_or(was_interrupted, Ordering::Relaxed);
                    Err(worker_error.to_string())
                }
            }
        };
        let reason = match request_shrink(max_candidates) {
            Ok(shrunk) => return make_finding(shrunk, None),
            Err(reason) => format!("shrinking failed: {reason}"),
        };
        match request_shrink(0) {
            Ok(original_run) => make_finding(original_run, Some(reason)),
            Err(_) => pending.unshrunk(reason),
        }
    }
}

/// Returns the request that saves a failed run in the subdirectory `name` of `dir`, without shrinking it.
pub(super) fn recording_request(run: &PendingFinding, params: RunParams, dir: &Path, name: &str) -> ShrinkRequest {
    ShrinkRequest {
        draw: params,
        families: run.families.clone(),
        signature: run.signature.clone(),
        most: 0,
        most_ms: None,
        folder: dir.join(name),
        name: name.into(),
    }
}

/// Loads the finding that an earlier search saved in `dir`, unless its files are missing or damaged.
fn load_saved_finding(dir: &Path, pending: &PendingFinding) -> Option<Finding> {
    crate::capsule::read_system_and_workload(&dir.join("capsule.json"))?;
    let finding: Finding = untrusted::read_json(&dir.join(FINDING_FILE)).ok()?;
    (finding.signature == pending.signature && finding.first == pending.first).then_some(finding)
}
