//! Takes one plan through every stage of a run. `netsplit run` calls [`run`] once for each seed.
//!
//! A search, such as shrinking, needs no reports. It calls [`Trial::outline`], which returns the verdict.

use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use crate::capsule::OutputFiles;
use crate::judge::assessment::Assessment;
use crate::judge::{Results, Run};
use crate::pause;
use crate::plan::case::Case;
use crate::run_files::{ReportRequest, data_files, files_without_reports};
use crate::simulate::{self, UnfinishedRun};
pub use crate::trial::{Frequency, Trial};

/// Simulates, checks, judges and reports one run.
///
/// `case` is its plan, which lists every request and every fault before anything runs. [`Case::generate`] derives a plan from
/// a seed, and the [exhaustive search](crate::exhaustive) derives one from each placement of a fault.
pub fn run(case: Case, command: &impl Command) -> Result<SavedTrial, RunError> {
    let dir = command.directory(&case);

    // Simulate: the nodes run on turmoil, the nemesis injects the faults, and the clients record the history.
    let recording = simulate::run_outline(&case).map_err(|run| RunError::Simulate(dir.clone(), Box::new(run)))?;

    // Check: the checkers search the history for violations of the model that the run's contract names.
    let run = Run::new(&case, &recording);
    let verdicts = run.check();

    // Judge: a pass needs evidence that the run could have failed (`judge/decide.rs`). The verdict also covers panics,
    // stuck nodes and faults without effect.
    let results = Results::new(&run, &recording, verdicts);

    // The assessment adds the anomalies that the design allows, the results under other models, and the opinion of
    // porcupine-rs.
    let assessment = run.assess(&results);
    let success_percent = run.main_phase.success_percent();
    let longest_pause = pause::of_run(&case, &recording, &run.main_phase.operations);

    let mut trial = Trial { case, recording, results };

    let save = |trial: &Trial, files: io::Result<OutputFiles>| {
        files.and_then(|files| command.save(trial, &dir, &files)).map_err(|error| RunError::Report(dir.clone(), error))
    };

    // Report: the files present these results. A failure is saved first, and then replayed to record what each node held
    // and sent.
    if !trial.signatures().is_empty() {
        save(&trial, files_without_reports(&trial, &assessment, command.redis_version()))?;
        trial.add_details();
    }
    let files = if command.wants_reports(&trial.case, &trial.results) {
        ReportRequest::new(&trial, &assessment, &dir).files(command.redis_version())
    } else {
        data_files(&trial, &assessment, command.redis_version())
    };
    save(&trial, files)?;

    Ok(SavedTrial { trial, assessment, success_percent, longest_pause, dir })
}

/// The choices that the command line makes for its runs.
pub trait Command {
    /// Returns the directory for the files of a run.
    fn directory(&self, case: &Case) -> PathBuf;

    /// Returns whether a run gets all of its files, or only those from which the others can be regenerated.
    fn wants_reports(&self, case: &Case, results: &Results) -> bool;

    /// Returns the version of the real Redis server, if the runs use one.
    fn redis_version(&self) -> Option<&str>;

    /// Stores the files of a run in `dir`.
    fn save(&self, trial: &Trial, dir: &Path, files: &OutputFiles) -> io::Result<()>;
}

/// A run that has passed through every stage.
pub struct SavedTrial {
    /// The plan, the recording and the verdict.
    pub trial: Trial,
    /// What the verdict means.
    pub assessment: Assessment,
    /// The share of the main phase's operations that succeeded.
    pub success_percent: usize,
    /// The longest time in which no read, or no other request, succeeded.
    pub longest_pause: Duration,
    /// The directory that has the run's files.
    pub dir: PathBuf,
}

/// The stage that failed, with the run's directory.
pub enum RunError {
    /// The run did not finish.
    Simulate(PathBuf, Box<UnfinishedRun>),
    /// The files could not be written.
    Report(PathBuf, io::Error),
}
