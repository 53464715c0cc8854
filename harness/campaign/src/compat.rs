//! Hidden aliases that keep the names of earlier releases compiling. New code should not use these names.

/// Old names of items in `crate::known_issues`.
pub(crate) mod in_accepted {
    pub use crate::known_issues::{
        DEFAULT_FILE as FILE, KnownIssue as Accepted, KnownIssueReport as Seen, KnownIssueState as State,
    };
}

/// Old names of items in `crate::canary`.
pub(crate) mod in_canary {
    pub use crate::canary::{CanaryResult as Canary, test_case as case};
    pub use crate::canary::{
        DEFAULT_RUNS as RUNS, EXPECTED_RATE as SHARE, expected_range as interval, is_canary_anomaly as is_shown_by,
        run_params as draw,
    };
}

/// Old names of items in `crate::cell`.
pub(crate) mod in_cell {
    pub use crate::cell::RunParams as Draw;
}

/// Old names of items in `crate::scenarios`.
pub(crate) mod in_cells {
    pub use crate::scenarios::{ScenarioSelection as Choice, SelectedScenarios as Chosen};
}

/// Old names of items in `crate::counterexamples`.
pub(crate) mod in_counterexamples {
    pub use crate::counterexamples::shrink_bounded as smallest;
}

/// Old names of items in `crate::findings`.
pub(crate) mod in_findings {
    pub use crate::findings::group_runs as gather;
    pub use crate::findings::{FirstRun as First, PendingFinding as Due};
}

/// Old names of items in `crate::directory`.
pub(crate) mod in_folder {
    pub use crate::directory::default_dir as usual;
}

/// Old names of items in `crate::jobs`.
pub(crate) mod in_jobs {
    pub use crate::jobs::JobsError as Halted;
}

/// Old names of items in `crate::journal`.
pub(crate) mod in_journal {
    pub use crate::journal::JournalError as BadJournal;
    pub use crate::journal::merge_journals as join;
}

/// Old names of items in `crate::outcome`.
pub(crate) mod in_outcome {
    pub use crate::outcome::MissingParts as Gaps;
    pub use crate::outcome::{DeterminismCheck as Again, KnownBugs as Known, UnfinishedRuns as Unfinished};
}

/// Old names of items in `crate::protocol`.
pub(crate) mod in_protocol {
    pub use crate::protocol::{PlanSize as Sizes, ShrinkRequest as Shrink, ShrinkSummary as Shrunk};
}

/// Old names of items in `crate::record`.
pub(crate) mod in_record {
    pub use crate::record::{
        RunFinding as Found, RunOutcome as Ended, RunSummary as Numbers, fault_families as families,
    };
}

/// Old names of items in `crate::shard`.
pub(crate) mod in_shard {
    pub use crate::shard::gitlab_matrix_job as matrix_job;
}

/// Old names of items in `crate::changes`.
pub(crate) mod in_since {
    pub use crate::outcome::{CampaignDiff as Since, FindingChange as Change, HistoryEntry as Night};
}

/// Old names of items in `crate::spec`.
pub(crate) mod in_spec {
    pub use crate::spec::{FILE_TYPE as MARK, RunParams as Draw};
}

/// Old names of items in `crate::statistics`.
pub(crate) mod in_statistics {
    pub use crate::statistics::wilson_interval as wilson;
}

/// Old names of items in `crate::summary`.
pub(crate) mod in_summary {
    pub use crate::next_steps::bisect_command as bisect;
    pub use crate::summary::{
        change_lines as changes, issue_body as body, known_issue_lines as accepted, render_markdown as markdown,
        summary_lines as lines, systems_table as systems,
    };
}

/// Old names of items in `crate::worker`.
pub(crate) mod in_worker {
    pub use crate::worker::WORKER_SUBCOMMAND as COMMAND;
    pub use crate::worker::WorkerError as Lost;
}

impl crate::known_issues::KnownIssue {
    #[doc(hidden)]
    pub fn is(&self, finding: &crate::findings::Finding) -> bool {
        self.matches(finding)
    }

    #[doc(hidden)]
    pub fn others<'a>(
        &'a self,
        finding: &'a crate::findings::Finding,
    ) -> impl Iterator<Item = (&'a String, &'a crate::findings::FirstRun)> {
        self.unaccepted_operations(finding)
    }
}

impl crate::canary::CanaryResult {
    #[doc(hidden)]
    pub fn is_alive(self) -> bool {
        self.passed()
    }

    #[doc(hidden)]
    pub fn tells_blindness(self) -> bool {
        self.has_enough_runs()
    }
}

impl crate::cell::RunSize {
    #[doc(hidden)]
    pub fn of_length(length: std::time::Duration) -> crate::cell::RunSize {
        Self::with_length(length)
    }
}

impl crate::cell::RunParams {
    #[doc(hidden)]
    pub fn case(
        &self,
        registry: &netsplit_core::registry::Registry,
    ) -> Result<netsplit_core::plan::case::Case, netsplit_core::plan::BadConfig> {
        self.generate_case(registry)
    }

    #[doc(hidden)]
    pub fn command(&self) -> String {
        self.rerun_command()
    }

    #[doc(hidden)]
    pub fn command_for(&self, seeds: &str) -> String {
        self.rerun_command_for_seeds(seeds)
    }

    #[doc(hidden)]
    pub fn trial(
        &self,
        registry: &netsplit_core::registry::Registry,
    ) -> Result<netsplit_core::pipeline::Trial, crate::SweepError> {
        self.run(registry)
    }
}

impl crate::options::CampaignOptions {
    #[doc(hidden)]
    pub fn read(text: &str) -> Result<crate::options::CampaignOptions, String> {
        Self::parse(text)
    }
}

impl crate::findings::PendingFinding {
    #[doc(hidden)]
    pub fn folder(&self) -> String {
        self.dir_name()
    }
}

impl crate::github::Artifact {
    #[doc(hidden)]
    pub fn at(url: &str) -> Option<crate::github::Artifact> {
        Self::from_url(url)
    }
}

impl crate::outcome::Outcome {
    #[doc(hidden)]
    pub fn of(
        spec: &crate::spec::Spec,
        runs: &std::path::Path,
        findings: Vec<crate::findings::Finding>,
        known: crate::outcome::KnownBugs,
        gaps: crate::outcome::MissingParts,
    ) -> Result<crate::outcome::Outcome, crate::journal::JournalError> {
        Self::from_journal(spec, runs, findings, known, gaps)
    }

    #[doc(hidden)]
    pub fn of_system(&self, system: &str) -> crate::tally::Tally {
        self.tally_for_system(system)
    }

    #[doc(hidden)]
    pub fn accepted(&self, finding: &crate::findings::Finding) -> Option<&crate::known_issues::KnownIssueReport> {
        self.known_issue_for(finding)
    }

    #[doc(hidden)]
    pub fn remarks(&self, status: netsplit_core::regressions::RegressionStatus) -> impl Iterator<Item = String> {
        self.regression_messages(status)
    }

    #[doc(hidden)]
    pub fn json(&self) -> String {
        self.to_json()
    }
}

impl crate::pool::Pool<'_> {
    #[doc(hidden)]
    pub fn record(&self, task: &crate::tasks::Task) -> Option<crate::record::RunRecord> {
        self.execute(task)
    }

    #[doc(hidden)]
    pub fn ask(
        &self,
        request: &crate::protocol::Request,
        fresh_worker: bool,
    ) -> Result<crate::protocol::Reply, crate::worker::WorkerError> {
        self.send(request, fresh_worker)
    }
}

impl crate::record::RunOutcome {
    #[doc(hidden)]
    pub fn kind(&self) -> Option<&'static str> {
        self.failure_kind()
    }
}

impl crate::record::RunRecord {
    #[doc(hidden)]
    pub fn strange_name(&self) -> Option<&str> {
        self.find_invalid_name()
    }
}

impl crate::record::RunSummary {
    #[doc(hidden)]
    pub fn of(trial: &netsplit_core::pipeline::Trial) -> crate::record::RunSummary {
        Self::from_trial(trial)
    }

    #[doc(hidden)]
    pub fn differs(&self) -> bool {
        self.has_digest_mismatch()
    }
}

impl crate::shard::Shard {
    #[doc(hidden)]
    pub fn part(self) -> u64 {
        self.index()
    }

    #[doc(hidden)]
    pub fn of(self) -> u64 {
        self.count()
    }

    #[doc(hidden)]
    pub fn is_part(self) -> bool {
        self.is_partial()
    }

    #[doc(hidden)]
    pub fn has(self, number: u64) -> bool {
        self.owns(number)
    }
}

impl crate::spec::Spec {
    #[doc(hidden)]
    pub fn of(
        options: crate::options::CampaignOptions,
        shard: crate::shard::Shard,
        registry: &netsplit_core::registry::Registry,
    ) -> Result<(crate::spec::Spec, Vec<String>), crate::CampaignError> {
        Self::from_options(options, shard, registry)
    }

    #[doc(hidden)]
    pub fn goes_on_here(&self) -> bool {
        self.is_version_compatible()
    }

    #[doc(hidden)]
    pub fn total(&self) -> Option<u64> {
        self.total_runs()
    }

    #[doc(hidden)]
    pub fn draw(&self, cell: &crate::cell::Cell, seed: u64) -> crate::cell::RunParams {
        self.run_params(cell, seed)
    }

    #[doc(hidden)]
    pub fn seeds_in_words(&self) -> String {
        self.format_seeds()
    }

    #[doc(hidden)]
    pub fn own_total(&self) -> Option<u64> {
        self.shard_runs()
    }
}

impl crate::tally::Tally {
    #[doc(hidden)]
    pub fn without_verdict(&self) -> u64 {
        self.runs_without_verdict()
    }

    #[doc(hidden)]
    pub fn count(&mut self, outcome: &crate::record::RunOutcome) {
        self.add_run(outcome);
    }

    #[doc(hidden)]
    pub fn broken(&self) -> u64 {
        self.failed_runs()
    }

    #[doc(hidden)]
    pub fn telling(&self) -> u64 {
        self.conclusive_runs()
    }

    #[doc(hidden)]
    pub fn bound(&self) -> Option<f64> {
        self.failure_rate_bound()
    }
}

impl crate::worker::Worker {
    #[doc(hidden)]
    pub fn ask(
        &mut self,
        request: &crate::protocol::Request,
        should_stop: &dyn Fn() -> bool,
    ) -> Result<crate::protocol::Reply, crate::worker::WorkerError> {
        self.send(request, should_stop)
    }
}

/// Old names of items in `crate`.
pub(crate) mod in_root {
    pub use crate::{
        changes as since, directory as folder, known_issues as accepted, options as file, scenarios as cells,
    };
}

/// Old names of items in `crate::github`.
pub(crate) mod in_github {
    pub use crate::github::close_issue as close;
}

/// Old names of items in `crate::junit`.
pub(crate) mod in_junit {
    pub use crate::junit::render_xml as xml;
}

impl crate::scenarios::ScenarioSelection {
    #[doc(hidden)]
    pub fn cells(
        &self,
        registry: &netsplit_core::registry::Registry,
    ) -> Result<crate::scenarios::SelectedScenarios, netsplit_core::registry::UnknownNameError> {
        self.expand(registry)
    }
}

impl crate::github::Issue {
    #[doc(hidden)]
    pub fn file(&self) -> std::io::Result<bool> {
        self.open_if_absent()
    }
}

impl crate::journal::Journal {
    #[doc(hidden)]
    pub fn add(&mut self, record: &crate::record::RunRecord) -> std::io::Result<()> {
        self.append(record)
    }
}

impl crate::run::Campaign {
    #[doc(hidden)]
    pub fn run_since(
        &self,
        baseline: Option<&std::path::Path>,
        jobs: &crate::jobs::Jobs<'_>,
        on_event: &mut dyn FnMut(crate::run::Event<'_>),
    ) -> Result<crate::outcome::Outcome, crate::CampaignError> {
        self.run_with_baseline(baseline, jobs, on_event)
    }
}

#[doc(hidden)]
impl crate::exercises::Stage {
    pub fn run_in_real_time(
        &'static self,
        registry: &crate::registry::Registry,
        seed_count: u64,
        dir: &std::path::Path,
        jobs: &crate::jobs::Jobs<'_>,
    ) -> Result<(crate::exercises::StageResult, Option<crate::pipeline::Trial>), crate::CampaignError> {
        self.run_seeds_in_real_time(registry, 0..seed_count, dir, jobs)
    }
}
