//! Hidden aliases that keep the names of earlier releases compiling. New code should not use these names.

use std::path::Path;
use std::time::Duration;

use crate::execution::journal::{Journal, JournalError};
use crate::execution::pool::Pool;
use crate::execution::protocol::{Reply, Request};
use crate::execution::record::{RunOutcome, RunRecord, RunSummary};
use crate::execution::worker::{Worker, WorkerError};
use crate::findings::known_issues::{KnownIssue, KnownIssueReport};
use crate::findings::outcome::{KnownBugs, MissingParts, Outcome};
use crate::findings::tally::Tally;
use crate::findings::{Finding, FirstRun, PendingFinding};
use crate::jobs::{Jobs, JobsError};
use crate::output::github::{Artifact, Issue};
use crate::pipeline::Trial;
use crate::plan::BadConfig;
use crate::plan::case::Case;
use crate::registry::{Registry, UnknownNameError};
use crate::regressions::RegressionStatus;
use crate::run::{Campaign, Event};
use crate::specification::canary::CanaryResult;
use crate::specification::options::CampaignOptions;
use crate::specification::scenarios::{ScenarioSelection, SelectedScenarios};
use crate::specification::shard::Shard;
use crate::specification::spec::{Cell, RunParams, RunSize, Spec};
use crate::specification::tasks::Task;
use crate::{Result, SweepError};

/// Old names of items in `crate::findings::known_issues`.
pub(crate) mod in_accepted {
    pub use crate::findings::known_issues::{
        DEFAULT_FILE as FILE, KnownIssue as Accepted, KnownIssueReport as Seen, KnownIssueState as State,
    };
}

/// Old names of items in `crate::specification::canary`.
pub(crate) mod in_canary {
    pub use crate::specification::canary::{
        CanaryResult as Canary, DEFAULT_RUNS as RUNS, EXPECTED_RATE as SHARE, expected_range as interval,
        is_canary_anomaly as is_shown_by, run_params as draw, test_case as case,
    };
}

/// Old names of items in `crate::specification::cell`.
pub(crate) mod in_cell {
    pub use crate::specification::cell::RunParams as Draw;
}

/// Old names of items in `crate::specification::scenarios`.
pub(crate) mod in_cells {
    pub use crate::specification::scenarios::{ScenarioSelection as Choice, SelectedScenarios as Chosen};
}

/// Old names of items in `crate::counterexamples`.
pub(crate) mod in_counterexamples {
    pub use crate::counterexamples::shrink_bounded as smallest;
}

/// Old names of items in `crate::execution::directory`.
pub(crate) mod in_folder {
    pub use crate::execution::directory::default_dir as usual;
}

/// Old names of items in `crate::jobs`.
pub(crate) mod in_jobs {
    pub use crate::jobs::JobsError as Halted;
}

/// Old names of items in `crate::execution::journal`.
pub(crate) mod in_journal {
    pub use crate::execution::journal::{JournalError as BadJournal, merge_journals as join};
}

/// Old names of items in `crate::findings::outcome`.
pub(crate) mod in_outcome {
    pub use crate::findings::outcome::{
        DeterminismCheck as Again, KnownBugs as Known, MissingParts as Gaps, UnfinishedRuns as Unfinished,
    };
}

/// Old names of items in `crate::execution::protocol`.
pub(crate) mod in_protocol {
    pub use crate::execution::protocol::{PlanSize as Sizes, ShrinkRequest as Shrink, ShrinkSummary as Shrunk};
}

/// Old names of items in `crate::execution::record`.
pub(crate) mod in_record {
    pub use crate::execution::record::{
        RunFinding as Found, RunOutcome as Ended, RunSummary as Numbers, fault_families as families,
    };
}

/// Old names of items in `crate::specification::shard`.
pub(crate) mod in_shard {
    pub use crate::specification::shard::gitlab_matrix_job as matrix_job;
}

/// Old names of items in `crate::findings::changes`.
pub(crate) mod in_since {
    pub use crate::findings::outcome::{CampaignDiff as Since, FindingChange as Change, HistoryEntry as Night};
}

/// Old names of items in `crate::specification::spec`.
pub(crate) mod in_spec {
    pub use crate::specification::spec::{FILE_TYPE as MARK, RunParams as Draw, RunSize as Size};
}

/// Old names of items in `crate::statistics`.
pub(crate) mod in_statistics {
    pub use crate::statistics::wilson_interval as wilson;
}

/// Old names of items in `crate::output::summary`.
pub(crate) mod in_summary {
    pub use crate::output::next_steps::bisect_command as bisect;
    pub use crate::output::summary::{
        change_lines as changes, issue_body as body, known_issue_lines as accepted, render_markdown as markdown,
        summary_lines as lines, systems_table as systems,
    };
}

/// Old names of items in `crate::execution::worker`.
pub(crate) mod in_worker {
    pub use crate::execution::worker::{WORKER_SUBCOMMAND as COMMAND, WorkerError as Lost};
}

/// Old names of items in `crate::output::github`.
pub(crate) mod in_github {
    pub use crate::output::github::close_issue as close;
}

/// Old names of items in `crate::output::junit`.
pub(crate) mod in_junit {
    pub use crate::output::junit::render_xml as xml;
}

#[doc(hidden)]
impl KnownIssue {
    pub fn is(&self, finding: &Finding) -> bool {
        self.matches(finding)
    }

    pub fn others<'a>(&'a self, finding: &'a Finding) -> impl Iterator<Item = (&'a String, &'a FirstRun)> {
        self.unaccepted_operations(finding)
    }
}

#[doc(hidden)]
impl CanaryResult {
    pub fn is_alive(self) -> bool {
        self.passed()
    }

    pub fn tells_blindness(self) -> bool {
        self.has_enough_runs()
    }
}

#[doc(hidden)]
impl RunSize {
    pub fn of_length(length: Duration) -> RunSize {
        Self::with_length(length)
    }
}

#[doc(hidden)]
impl RunParams {
    pub fn case(&self, registry: &Registry) -> Result<Case, BadConfig> {
        self.generate_case(registry)
    }

    pub fn command(&self) -> String {
        self.rerun_command()
    }

    pub fn command_for(&self, seeds: &str) -> String {
        self.rerun_command_for_seeds(seeds)
    }

    pub fn trial(&self, registry: &Registry) -> Result<Trial, SweepError> {
        self.run(registry)
    }
}

#[doc(hidden)]
impl CampaignOptions {
    pub fn read(text: &str) -> Result<CampaignOptions, String> {
        Self::parse(text)
    }
}

#[doc(hidden)]
impl PendingFinding {
    pub fn folder(&self) -> String {
        self.dir_name()
    }
}

#[doc(hidden)]
impl Artifact {
    pub fn at(url: &str) -> Option<Artifact> {
        Self::from_url(url)
    }
}

#[doc(hidden)]
impl Outcome {
    pub fn of(
        spec: &Spec,
        runs: &Path,
        findings: Vec<Finding>,
        known: KnownBugs,
        gaps: MissingParts,
    ) -> Result<Outcome, JournalError> {
        Self::from_journal(spec, runs, findings, known, gaps)
    }

    pub fn of_system(&self, system: &str) -> Tally {
        self.tally_for_system(system)
    }

    pub fn accepted(&self, finding: &Finding) -> Option<&KnownIssueReport> {
        self.known_issue_for(finding)
    }

    pub fn remarks(&self, status: RegressionStatus) -> impl Iterator<Item = String> {
        self.regression_messages(status)
    }

    pub fn json(&self) -> String {
        self.to_json()
    }
}

#[doc(hidden)]
impl Pool<'_> {
    pub fn record(&self, task: &Task) -> Option<RunRecord> {
        self.execute(task)
    }

    pub fn ask(&self, request: &Request, fresh_worker: bool) -> Result<Reply, WorkerError> {
        self.send(request, fresh_worker)
    }
}

#[doc(hidden)]
impl RunOutcome {
    pub fn kind(&self) -> Option<&'static str> {
        self.failure_kind()
    }
}

#[doc(hidden)]
impl RunRecord {
    pub fn strange_name(&self) -> Option<&str> {
        self.find_invalid_name()
    }
}

#[doc(hidden)]
impl RunSummary {
    pub fn of(trial: &Trial) -> RunSummary {
        Self::from_trial(trial)
    }

    pub fn differs(&self) -> bool {
        self.has_digest_mismatch()
    }
}

#[doc(hidden)]
impl Shard {
    pub fn part(self) -> u64 {
        self.index()
    }

    pub fn of(self) -> u64 {
        self.count()
    }

    pub fn is_part(self) -> bool {
        self.is_partial()
    }

    pub fn has(self, number: u64) -> bool {
        self.owns(number)
    }
}

#[doc(hidden)]
impl Spec {
    pub fn of(options: CampaignOptions, shard: Shard, registry: &Registry) -> Result<(Spec, Vec<String>)> {
        Self::from_options(options, shard, registry)
    }

    pub fn goes_on_here(&self) -> bool {
        self.is_version_compatible()
    }

    pub fn total(&self) -> Option<u64> {
        self.total_runs()
    }

    pub fn draw(&self, cell: &Cell, seed: u64) -> RunParams {
        self.run_params(cell, seed)
    }

    pub fn seeds_in_words(&self) -> String {
        self.format_seeds()
    }

    pub fn own_total(&self) -> Option<u64> {
        self.shard_runs()
    }
}

#[doc(hidden)]
impl Tally {
    pub fn without_verdict(&self) -> u64 {
        self.runs_without_verdict()
    }

    pub fn count(&mut self, outcome: &RunOutcome) {
        self.add_run(outcome);
    }

    pub fn broken(&self) -> u64 {
        self.failed_runs()
    }

    pub fn telling(&self) -> u64 {
        self.conclusive_runs()
    }

    pub fn bound(&self) -> Option<f64> {
        self.failure_rate_bound()
    }
}

#[doc(hidden)]
impl Worker {
    pub fn ask(&mut self, request: &Request, should_stop: &dyn Fn() -> bool) -> Result<Reply, WorkerError> {
        self.send(request, should_stop)
    }
}

#[doc(hidden)]
impl ScenarioSelection {
    pub fn cells(&self, registry: &Registry) -> Result<SelectedScenarios, UnknownNameError> {
        self.expand(registry)
    }
}

#[doc(hidden)]
impl Issue {
    pub fn file(&self) -> std::io::Result<bool> {
        self.open_if_absent()
    }
}

#[doc(hidden)]
impl Journal {
    pub fn add(&mut self, record: &RunRecord) -> std::io::Result<()> {
        self.append(record)
    }
}

#[doc(hidden)]
impl Campaign {
    pub fn run_since(
        &self,
        baseline: Option<&Path>,
        jobs: &Jobs<'_>,
        on_event: &mut dyn FnMut(Event<'_>),
    ) -> Result<Outcome> {
        self.run_with_baseline(baseline, jobs, on_event)
    }
}

#[doc(hidden)]
impl Jobs<'_> {
    pub fn all<I: Sync, T: Send, E: Send>(
        &self,
        items: &[I],
        work: impl Fn(&I) -> Result<T, E> + Sync,
    ) -> Result<Vec<T>, JobsError<E>> {
        self.try_map(items, work)
    }

    pub fn in_order<T: Send>(
        &self,
        numbers: std::ops::Range<u64>,
        work: impl Fn(u64) -> T + Sync,
        on_result: impl FnMut(u64, T) -> bool,
    ) {
        self.for_each_ordered(numbers, work, on_result);
    }
}
