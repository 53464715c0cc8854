//! A completed run, and what its verdict means.

use crate::judge::assessment::Assessment;
use crate::judge::signature::Signature;
use crate::judge::{Results, Run, check_run};
use crate::plan::case::Case;
use crate::recording::digest;
use crate::simulate::{self, Recording, SimulationError};

/// How often the same result occurred in runs that differ only in their seeds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Frequency {
    /// The number of runs with the same result, which is at least 1.
    pub alike: u64,
    /// The total number of runs.
    pub runs: u64,
}

/// A completed run: its plan, its recording and its results.
#[derive(Clone, Debug)]
pub struct Trial {
    /// The validated plan that was executed.
    pub case: Case,
    /// The data recorded during the run.
    pub recording: Recording,
    /// The results of checking the recording.
    pub results: Results,
}

impl Trial {
    /// Runs `case` and checks the recording.
    pub fn run(case: Case) -> Result<Trial, SimulationError> {
        let recording = simulate::run(&case)?;
        let results = check_run(&case, &recording);
        Ok(Trial { case, recording, results })
    }

    /// Like [`Trial::run`], but faster, because the recording may lack the states of the nodes and the contents of messages.
    #[doc(hidden)]
    pub fn outline(case: Case) -> Result<Trial, SimulationError> {
        let recording = simulate::run_outline(&case).map_err(|unfinished_run| unfinished_run.reason)?;
        let results = check_run(&case, &recording);
        Ok(Trial { case, recording, results })
    }

    /// Replays an outline to record everything. The outline stays if the system does not repeat its run.
    #[doc(hidden)]
    pub fn add_details(&mut self) {
        if !self.recording.contents.is_outline() {
            return;
        }
        if let Ok(replay) = simulate::run(&self.case)
            && digest::compute(&replay) == self.results.digest
        {
            self.recording = replay;
        }
    }

    /// Returns the distinct signatures of the findings.
    pub fn signatures(&self) -> Vec<Signature> {
        Signature::from_results(&self.case, &self.results)
    }

    /// Returns the scope of the verdict. This runs further checkers, including porcupine-rs.
    #[doc(hidden)]
    pub fn assess(&self) -> Assessment {
        Run::new(&self.case, &self.recording).assess(&self.results)
    }
}
