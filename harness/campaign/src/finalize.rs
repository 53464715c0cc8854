//! Turns a campaign's finished runs into findings and output files. Single-machine campaigns and merged campaigns share
//! this code.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

use netsplit_diagnosis::checks::goals::describe_unreached_marks;

use crate::CampaignError;
use crate::event::Event;
use crate::execution::clock::BudgetClock;
use crate::execution::directory::{self, JOURNAL_FILE, RESULTS_FILE, RUNS_FILE, write_atomic};
use crate::execution::journal;
use crate::execution::pool::Pool;
use crate::execution::protocol::{Reply, Request, ShrinkRequest, ShrinkSummary};
use crate::execution::worker::WorkerError;
use crate::findings::assessments::Assessments;
use crate::findings::changes::EarlierCampaign;
use crate::findings::code::Code;
use crate::findings::occurrences::Occurrences;
use crate::findings::outcome::{KnownBugs, MissingParts, Outcome};
use crate::findings::{self, Finding, FirstRun, PendingFinding, triggers};
use crate::jobs::{Jobs, JobsError};
use crate::output::runs_table::RunsTable;
use crate::output::{coverage, github, junit, page, summary};
use crate::plan::to_millis;
use crate::regressions::{Regression, RegressionStatus};
use crate::specification::spec::{RunParams, Spec};
use crate::untrusted;

/// The file that describes a finding in its directory. If the file exists, the finding does not need to be shrunk
/// again.
const FINDING_FILE: &str = "finding.json";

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
    pub(super) ignore_sometimes: bool,
    pub(super) require_coverage: bool,
}

impl Finalizer<'_> {
    /// Collects the findings and writes all files that are derived from the runs.
    ///
    /// If the campaign was interrupted, this writes the partial results and returns an error. Only a completed campaign
    /// has a [`RESULTS_FILE`] file.
    pub(super) fn run(
        self,
        mut known_bugs: KnownBugs,
        mut gaps: MissingParts,
        on_event: &mut dyn FnMut(Event<'_>),
    ) -> Result<Outcome, CampaignError> {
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
                    starts_findings || known_issues.iter().any(|issue| issue.signature == run.signature.to_string());
                shrinker.load_or_shrink(run, if may_be_finding { "findings" } else { "triggers" }, shrink_count)
            };
            match jobs.try_map(pending, shrink) {
                Ok(shrunk_findings) => Ok(shrunk_findings),
                Err(JobsError::Failed(error)) => Err(error),
                // After a stop, no new search runs. This only loads the findings that were shrunk before the stop.
                Err(JobsError::Stopped { .. }) => pending.iter().map(shrink).collect(),
            }
        })?;
        let (mut all_findings, other_triggers) = triggers::combine(all_triggers, known_issues);
        let baseline = if spec.shard.is_partial() {
            None
        } else {
            self.baseline.or_else(|| EarlierCampaign::find_latest(dir, spec)).map(|earlier| earlier.with_names_of(spec))
        };
        let changes = baseline.as_ref().map(|baseline| {
            let other_checkout = self.code.source_difference(&Code::from_git(spec));
            // A recheck decides the verdict, so the time budget does not end it.
            let pool = Pool::new(spec.limits, jobs.stop);
            let is_conclusive = other_checkout.is_none()
                && journal::records(&journal_path)?.flatten().any(|record| record.is_conclusive());
            baseline.compare(spec, dir, known_issues, is_conclusive, &mut all_findings, |file, finding| {
                if let Some(difference) = &other_checkout {
                    let why = format!("this checkout is not the code that the runs tested: {difference}");
                    return Regression { file: String::new(), kept: RegressionStatus::Unreached, why };
                }
                on_event(Event::TriesAgain(finding));
                // A recheck runs under the name that its capsule has.
                let mut signature = finding.signature.clone();
                if let Some((system, _)) = crate::capsule::read_system_and_workload(file) {
                    signature.system = system;
                }
                pool.replay_for(file, &signature, jobs.at_a_time)
            })
        });
        let changes = changes.transpose()?;
        if (jobs.stop)() && changes.as_ref().is_some_and(|diff| !diff.unclear.is_empty()) {
            search_abandoned.store(true, Ordering::Relaxed);
        }
        let mut interruption_reason = self.interruption_reason;
        if search_abandoned.load(Ordering::Relaxed) {
            interruption_reason
                .get_or_insert("interrupted while shrinking or rechecking findings; all runs are complete".to_owned());
        }
        gaps.cut_short.extend(interruption_reason.clone());
        let mut outcome = Outcome::from_journal(spec, &journal_path, all_findings, known_bugs, gaps)?;
        if baseline.as_ref().is_some_and(|earlier| earlier.is_repeated_by(spec, &self.code)) {
            outcome.guesses.push(REPETITION_WARNING.to_owned());
        }
        outcome.commit = self.code.commit;
        let coverage = coverage::tables(&outcome, &journal_path)?;
        if spec.cluster.is_none() && !self.require_coverage && !outcome.never_observed.is_empty() {
            outcome.guesses.push(describe_unreached_marks(&std::mem::take(&mut outcome.never_observed)));
        }
        if self.ignore_sometimes {
            outcome.never_observed.clear();
        }
        if !spec.shard.is_partial() {
            outcome.record_history(changes, baseline.as_ref());
        }
        let assessments = Assessments::read(dir)?;
        write_atomic(dir, directory::PAGE_FILE, &page::render(&outcome, &other_triggers, &assessments, &coverage))?;
        write_summaries(dir, &outcome, &other_triggers, &assessments)?;
        if let Some(reason) = interruption_reason {
            let summary_file = dir.join(SUMMARY_FILE);
            let message =
                format!("{reason}; partial results are in {}; add --resume to continue", summary_file.display());
            return Err(CampaignError::Stopped(message));
        }
        write_atomic(dir, RESULTS_FILE, &untrusted::pretty_json(&assessments.with_outcome(&outcome)))?;
        Ok(outcome)
    }
}

fn write_summaries(
    dir: &Path,
    outcome: &Outcome,
    triggers: &triggers::OtherTriggers,
    assessments: &Assessments,
) -> Result<(), CampaignError> {
    let issues_dir = dir.join("issues");
    for (issue, number) in github::issues_with_triggers(outcome, triggers, usize::MAX).iter().zip(1..) {
        directory::create_dir(&issues_dir)?;
        write_atomic(&issues_dir, &format!("{number:03}.md"), &format!("# {}\n\n{}", issue.title, issue.body))?;
    }
    write_atomic(dir, directory::TRIGGERS_FILE, &untrusted::pretty_json(triggers))?;
    RunsTable::from_journal(dir)?.write(dir).map_err(|error| CampaignError::Files(dir.join(RUNS_FILE), error))?;
    let occurrences = Occurrences::read(&dir.join(JOURNAL_FILE))?;
    write_atomic(dir, "junit.xml", &junit::render_with_occurrences(outcome, &occurrences))?;
    write_atomic(dir, SUMMARY_FILE, &summary::render(outcome, triggers, assessments))
}

/// The file name of the human-readable summary.
pub(super) const SUMMARY_FILE: &str = "summary.md";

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
    fn load_or_shrink(
        &self,
        pending: &PendingFinding,
        parent: &str,
        batch_size: usize,
    ) -> Result<Finding, CampaignError> {
        let dir_name = format!("{parent}/{}", pending.dir_name());
        let finding_dir = self.dir.join(&dir_name);
        let has_finding = |dir: &PathBuf| dir.join(FINDING_FILE).exists();
        if pending.is_shrunk
            && !has_finding(&finding_dir)
            && let Some(source_dir) = self.shard_dirs.iter().map(|dir| dir.join(&dir_name)).find(has_finding)
        {
            directory::copy_files(&source_dir, &finding_dir)?;
        }
        if has_finding(&finding_dir) {
            return load_saved_finding(&finding_dir.join(FINDING_FILE), pending);
        }
        let finding = self.shrink(pending, &finding_dir, &dir_name, batch_size);
        if finding.folder.is_some() {
            write_atomic(&finding_dir, FINDING_FILE, &untrusted::pretty_json(&finding))?;
        }
        Ok(finding)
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
    fn shrink(&self, pending: &PendingFinding, dir: &Path, dir_name: &str, batch_size: usize) -> Finding {
        let make_finding = |shrunk: Option<ShrinkSummary>, not_shrunk_reason, has_dir: bool| Finding {
            signature: pending.signature.clone(),
            families: shrunk.as_ref().map_or_else(|| pending.families.clone(), |shrunk| shrunk.families.clone()),
            runs: 0,
            first: pending.first.clone(),
            shown_by: BTreeMap::new(),
            shrunk,
            not_shrunk: not_shrunk_reason,
            folder: has_dir.then(|| dir_name.to_owned()),
        };
        if !pending.is_shrunk {
            return make_finding(None, Some("the campaign reached its limit on findings to shrink".into()), false);
        }
        let time_limit = self.clock.time_per_search(batch_size, self.parallelism);
        let max_candidates =
            if time_limit.is_some_and(|time_limit| time_limit.is_zero()) { 0 } else { self.spec.candidates };
        let request_shrink = |max_candidates| {
            let request = Request::Shrink(ShrinkRequest {
                draw: self.run_params(&pending.first),
                without_faults: pending.families.is_empty(),
                signature: pending.signature.clone(),
                most: max_candidates,
                most_ms: time_limit.map(to_millis),
                folder: dir.to_owned(),
                name: dir_name.into(),
            });
            match self.pool.send(&request, false) {
                Ok(Reply::Shrunk(shrunk)) => Ok(shrunk),
                Ok(Reply::Failed(reason)) => Err(reason),
                Ok(unexpected_reply) => Err(format!("unexpected response from a worker process: {unexpected_reply:?}")),
                Err(worker_error) => {
                    let was_interrupted = worker_error == WorkerError::Stopped && (self.is_interrupted)();
                    self.search_abandoned.fetch_or(was_interrupted, Ordering::Relaxed);
                    Err(worker_error.to_string())
                }
            }
        };
        let reason = match request_shrink(max_candidates) {
            Ok(shrunk) => return make_finding(Some(shrunk), None, true),
            Err(reason) => format!("shrinking failed: {reason}"),
        };
        match request_shrink(0) {
            Ok(original_run) => make_finding(Some(original_run), Some(reason), true),
            Err(_) => make_finding(None, Some(reason), false),
        }
    }
}

/// Loads the finding that an earlier search saved at `path`.
fn load_saved_finding(path: &Path, pending: &PendingFinding) -> Result<Finding, CampaignError> {
    let file_error = |reason: &dyn std::fmt::Display| {
        CampaignError::at(path, format!("{reason}; delete its directory to shrink the finding again"))
    };
    let finding: Finding = untrusted::read_json(path).map_err(|error| file_error(&error))?;
    let is_match = finding.signature == pending.signature && finding.first == pending.first;
    if is_match { Ok(finding) } else { Err(file_error(&"the file describes a different finding")) }
}
