//! The record of a completed run. Every later stage reads it, and none repeats its work.

use std::fmt;
use std::sync::OnceLock;

use netsplit_runtime::causes::Focus;

use crate::judge::assessment::Assessment;
use crate::judge::attribution::Attribution;
use crate::judge::signature::Signature;
use crate::judge::{Results, Run, check_run};
use crate::plan::case::Case;
use crate::recording::digest;
use crate::simulate::{self, Recording, SimulationError};

/// A completed run: its plan, its recording and its results.
#[derive(Clone, Debug)]
pub struct Trial {
    /// The validated plan that was executed.
    pub case: Case,
    /// The data recorded during the run.
    pub recording: Recording,
    /// The results of checking the recording.
    pub results: Results,
    pub(crate) conclusions: Conclusions,
}

/// Facts derived from the other fields of a [`Trial`]. A search needs none of them, so each is computed on first use.
#[derive(Default)]
pub(crate) struct Conclusions {
    pub(crate) assessment: OnceLock<Assessment>,
    pub(crate) attribution: OnceLock<Option<Box<Attribution>>>,
}

/// A trial is cloned in order to be changed, so the clone derives these facts again.
impl Clone for Conclusions {
    fn clone(&self) -> Conclusions {
        Conclusions::default()
    }
}

impl fmt::Debug for Conclusions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.assessment.fmt(f)
    }
}

impl Trial {
    /// Runs `case` and checks the recording.
    pub fn run(case: Case) -> Result<Trial, SimulationError> {
        let recording = simulate::run(&case)?;
        Ok(Trial::check(case, recording))
    }

    /// Like [`Trial::run`], but faster, because the recording may lack the states of the nodes and the contents of messages.
    pub fn outline(case: Case) -> Result<Trial, SimulationError> {
        let recording = simulate::run_outline(&case).map_err(|unfinished_run| unfinished_run.reason)?;
        Ok(Trial::check(case, recording))
    }

    /// Checks the `recording` of a run of `case`.
    pub fn check(case: Case, recording: Recording) -> Trial {
        let results = check_run(&case, &recording);
        Trial::new(case, recording, results)
    }

    /// Combines the parts of a run that has been checked before.
    pub fn new(case: Case, recording: Recording, results: Results) -> Trial {
        Trial { case, recording, results, conclusions: Conclusions::default() }
    }

    /// Replays an outline to record the details in `focus`. The outline stays if the system does not repeat its run.
    pub(crate) fn add_details(&mut self, focus: Focus) {
        if !self.recording.contents.is_outline() {
            return;
        }
        if let Ok(replay) = simulate::run_focused(&self.case, focus)
            && digest::compute(&replay) == self.results.digest
        {
            self.recording = replay;
        }
    }

    /// Returns the distinct signatures of the findings.
    pub fn signatures(&self) -> Vec<Signature> {
        Signature::from_results(&self.case, &self.results)
    }

    /// Returns the scope of the verdict. The first call runs further checkers, including porcupine-rs.
    pub fn assessment(&self) -> &Assessment {
        self.conclusions.assessment.get_or_init(|| Run::new(&self.case, &self.recording).assess(&self.results))
    }

    /// Makes `signature` the finding that reports and later commands follow.
    pub fn put_first(&mut self, signature: &Signature) {
        self.results.put_first(signature);
        self.conclusions = Conclusions::default();
    }
}
