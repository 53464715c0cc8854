//! Tests a stage in real-time mode. A campaign repeats its runs to shrink and report them, which this mode cannot do.

use std::ops::Range;
use std::path::{Path, PathBuf};

use netsplit_core::judge::Overall;
use netsplit_core::pipeline::Trial;
use netsplit_core::simulate::{ErrorScope, SimulationError};
use netsplit_programs::config_types::drills::RACES;
use netsplit_programs::simulate::ProgramError;

use super::{Stage, StageResult, StageStatus};
use crate::jobs::{Jobs, JobsError};
use crate::registry::Registry;
use crate::{CampaignError, Result};

/// The directory of the failed run, inside the directory of its stage.
const FAILED_RUN_DIR: &str = "failed-run";

/// The reason that a run did not pass.
enum Failure {
    Verdict(Box<Trial>),
    Unfinished(SimulationError),
}

/// The proxies accept connections slowly, so bursts of requests can time out. Other scenarios check availability.
fn has_passed(Trial { case, results, .. }: &Trial) -> bool {
    if case.nemesis == RACES.name && results.overall == Overall::Invalid {
        return results.stuck.is_empty() && results.evidence().all(|(checker, _)| checker == "availability");
    }
    results.overall == Overall::Valid
}

impl Stage {
    /// Runs the scenarios until a run fails. Writes that run to `dir` and returns it, because it cannot be replayed.
    pub fn run_seeds_in_real_time(
        &'static self,
        registry: &Registry,
        seeds: Range<u64>,
        dir: &Path,
        jobs: &Jobs<'_>,
    ) -> Result<(StageResult, Option<Trial>)> {
        let spec = self.campaign(registry, seeds.end - seeds.start, 0)?;
        let cases = seeds
            .flat_map(|seed| spec.cells.iter().map(move |cell| (cell, seed)))
            .map(|(cell, seed)| spec.run_params(cell, seed).generate_case(registry))
            .collect::<Result<Vec<_>, _>>()
            .map_err(|error| CampaignError::Unusable(error.to_string()))?;

        let outcome = jobs.try_map(&cases, |case| {
            let trial = Trial::run(case.clone()).map_err(Failure::Unfinished)?;
            if has_passed(&trial) { Ok(()) } else { Err(Failure::Verdict(Box::new(trial))) }
        });

        // Ctrl-C can also end the student's servers, which is not their failure.
        let status = match outcome {
            Ok(_) => StageStatus::Passed,
            Err(JobsError::Failed(failure)) if !(jobs.stop)() => match failure {
                Failure::Verdict(trial) => return Ok((self.save_failure(&trial, dir)?, Some(*trial))),
                Failure::Unfinished(error) if matches!(error.cause.downcast_ref(), Some(ProgramError::Engine(_))) => {
                    StageStatus::NotRun(error.to_string())
                }
                Failure::Unfinished(error) => {
                    let is_start_failure = error.scope == ErrorScope::Startup;
                    let result = StageResult::without_run(self, StageStatus::Failed(error.to_string()));
                    return Ok((StageResult { is_start_failure, ..result }, None));
                }
            },
            Err(_) => return Err(CampaignError::Stopped(format!("interrupted in the stage {}", self.name))),
        };
        Ok((StageResult::without_run(self, status), None))
    }

    fn save_failure(&'static self, trial: &Trial, dir: &Path) -> Result<StageResult> {
        let run_dir = dir.join(FAILED_RUN_DIR);
        trial
            .write(&run_dir)
            .and_then(|()| netsplit_core::capsule::update_latest_link(&run_dir))
            .map_err(|error| CampaignError::Files(run_dir, error))?;

        let signatures = trial.signatures();
        let scenario = self.scenario(&trial.case.nemesis);
        let reason = match signatures.first() {
            Some(signature) => super::describe_finding(signature, scenario),
            None => "a run was inconclusive".to_owned(),
        };
        Ok(StageResult {
            signatures: signatures.iter().map(ToString::to_string).collect(),
            run_dir: Some(PathBuf::from(FAILED_RUN_DIR)),
            scenario,
            ..StageResult::without_run(self, StageStatus::Failed(reason))
        })
    }
}
