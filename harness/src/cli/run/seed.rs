//! Sends each seed of a batch through the [pipeline], and keeps the data for the summary.

use std::path::{Path, PathBuf};
use std::time::Duration;

use netsplit_campaign::execution::record::{RunOutcome, RunSummary};
use netsplit_core::judge::assessment::{Assessment, DISAGREEMENT};
use netsplit_core::judge::availability::MainPhase;
use netsplit_core::judge::coverage::Coverage;
use netsplit_core::judge::{Overall, Results};
use netsplit_core::pipeline::{self, Contents, Trial};
use netsplit_core::plan::case::Case;
use netsplit_core::report::Report;
use netsplit_core::{capsule, optional_step, pause};

use super::Batch;
use super::notes::RunNotes;
use super::seed_error::{SeedError, handle_unfinished};
use super::seed_output::format_node_logs;
use crate::cli::saved_results::keep_failing_run;
use crate::cli::{CliError, Result, allocator, write_error};

/// The maximum batch size for which every run keeps all of its files. In a larger batch, valid runs keep only the files
/// needed to regenerate the rest.
const MAX_RUNS_WITH_REPORTS: u64 = 50;

/// The data that stays in memory after a run's files are written.
pub(in crate::cli) struct FinishedRun {
    pub(in crate::cli) case: Case,
    pub(in crate::cli) results: Results,
    pub(in crate::cli) assessment: Assessment,
    pub(in crate::cli) dir: PathBuf,
    pub(super) outcome: RunOutcome,
    pub(super) coverage: Coverage,
    /// The anomaly in the title of the report, which labels the run in a range of seeds.
    pub(super) anomaly_name: Option<String>,
    /// The share of the main phase's operations that succeeded.
    pub(super) success_percent: usize,
    pub(in crate::cli) longest_pause: Duration,
    pub(in crate::cli) notes: RunNotes,
    /// The log lines that are yet to be printed.
    pub(super) log_lines: Vec<String>,
    /// The complete run, retained only if it is among the first runs with one of its findings. It is used for shrinking
    /// and for the summary.
    pub(in crate::cli) failure: Option<Trial>,
}

impl FinishedRun {
    /// Returns an error if the two engines disagreed about the linearizability of this run.
    pub(super) fn require_agreement(&self) -> Result<()> {
        if self.assessment.porcupine.disagreed > 0 {
            return Err(CliError::internal(format!("{DISAGREEMENT} with the files in {}", self.dir.display())));
        }
        Ok(())
    }
}

impl Batch<'_> {
    /// Runs one seed. In a range of seeds, a run whose random faults made it test nothing gives way to a replacement.
    pub(super) fn run_or_replace(&self, seed: u64) -> Result<FinishedRun, SeedError> {
        let original = self.run_seed(seed)?;
        let replacements = self.source.replacement_seeds(&original.case).map(|seed| self.run_seed(seed));
        let is_wasted = |run: &FinishedRun| run.assessment.is_wasted && self.seed_count() > 1;
        netsplit_core::plan::seeds::replace_if_wasted(original, replacements, is_wasted)
    }

    fn run_seed(&self, seed: u64) -> Result<FinishedRun, SeedError> {
        self.run_case(self.source.generate_case(seed).map_err(|error| SeedError::Run(error.to_string()))?)
    }

    /// Runs one plan, and keeps the data for the summary.
    pub(super) fn run_case(&self, case: Case) -> Result<FinishedRun, SeedError> {
        let dir = self.out_dir.join(self.dir_name(&case));
        let mut trial = pipeline::run(case).map_err(|unfinished_run| handle_unfinished(&dir, unfinished_run))?;
        let has_failed = !trial.signatures().is_empty();
        self.save_before_verdict(&mut trial, &dir).map_err(|error| SeedError::Fatal(error.message))?;

        let operations = trial.recording.history.operations().unwrap_or_default();
        let main_phase = MainPhase::new(&trial.case, &operations);
        let success_percent = main_phase.success_percent();
        let longest_pause = pause::of_run(&trial.case, &trial.recording, &trial.results, &main_phase.operations);

        let name_anomaly = || optional_step::attempt("naming the anomaly", || Report::new(&trial).anomaly_name())?;
        Ok(FinishedRun {
            case: trial.case.clone(),
            results: trial.results.clone(),
            assessment: trial.assessment().clone(),
            dir,
            outcome: RunOutcome::Judged(RunSummary::from_trial(&trial)),
            coverage: Coverage::from_run(&trial.case, &trial.recording),
            anomaly_name: (has_failed && self.seed_count() > 1).then(name_anomaly).flatten(),
            success_percent,
            longest_pause,
            notes: RunNotes::collect(&trial),
            log_lines: if self.print_log { format_node_logs(&trial) } else { Vec::new() },
            failure: has_failed.then_some(trial),
        })
    }

    /// Saves a run. The report of a single run's failure waits until the verdict has been printed.
    fn save_before_verdict(&self, trial: &mut Trial, dir: &Path) -> Result<()> {
        if trial.signatures().is_empty() {
            return save(trial, dir, if self.wants_reports(trial) { Contents::Reports } else { Contents::Data });
        }

        save(trial, dir, Contents::Evidence)?;
        if self.seed_count() > 1 { save(trial, dir, Contents::Reports) } else { Ok(()) }
    }

    /// Writes the report that [`Batch::save_before_verdict`] has skipped.
    pub(super) fn save_after_verdict(&self, run: &mut FinishedRun) -> Result<()> {
        match &mut run.failure {
            Some(trial) if self.seed_count() == 1 => {
                allocator::release_free_pages();
                save(trial, &run.dir, Contents::Reports)
            }
            _ => Ok(()),
        }
    }

    fn wants_reports(&self, Trial { case, results, .. }: &Trial) -> bool {
        // The first seed always keeps its report, because the summary links to it if all runs are valid.
        let may_be_first = case.seed == self.seeds.start || !self.seeds.contains(&case.seed);
        let is_wanted = self.seed_count() <= MAX_RUNS_WITH_REPORTS || may_be_first || self.print_log;
        is_wanted || results.overall != Overall::Valid || case.is_nondeterministic()
    }
}

fn save(trial: &mut Trial, dir: &Path, contents: Contents<'_>) -> Result<()> {
    let result = pipeline::save(trial, dir, contents, |files| {
        keep_failing_run(dir, files)?;
        capsule::write_run_dir(dir, files)?;
        capsule::update_latest_link(dir)
    });
    result.map_err(|error| write_error(dir, &error))
}
