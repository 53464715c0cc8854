//! Connects each stage of a run to the code for real programs.

use std::path::Path;
use std::sync::atomic::AtomicBool;

use netsplit_checker::History;
use netsplit_runtime::annotations::crashes::ProgramCrash;
use netsplit_runtime::system::System;

use crate::capsule::Capsule;
use crate::config::ProgramCluster;
use crate::deployment::{ConfiguredDeployment, Deployment, DeploymentFactory, NodeKind, Simulated};
use crate::judge::HistoryChecks;
use crate::judge::checks::blind_spots::rule_status;
use crate::judge::precedence::Sources;
use crate::judge::program_sources::{ProgramSources, history_checks};
use crate::judge::signature::Signature;
use crate::judge::sources::CommonSources;
use crate::pipeline::Trial;
use crate::plan::case::Case;
use crate::plan::configured::{count_scenarios, generate_faults, scenario_load};
use crate::plan::default_mix::ScenarioLoad;
use crate::plan::faults::{FaultRequest, GeneratedFaults};
use crate::plan::{BadConfig, drills};
use crate::recording::Recording;
use crate::recording::crashes::format_log_section;
use crate::recording::error_kinds::ErrorKinds;
use crate::registry::Registry;
use crate::regressions::{LoadError, RuleStatus, checkout};
use crate::shrink::{Search, rounds};
use crate::simulate::debug::DebugOptions;
use crate::simulate::program_run::{self, Purpose};
use crate::simulate::{SimulationError, UnfinishedRun};

/// The deployment in which at least one host runs a real program.
pub(crate) struct RealPrograms;

impl Deployment for RealPrograms {
    fn scenario_load(&self, registry: &Registry, system: &System, seed: u64, nemeses: &str) -> Option<ScenarioLoad> {
        scenario_load(registry, system, seed, nemeses)
    }

    fn generate_faults(&self, request: FaultRequest<'_>) -> Result<GeneratedFaults, BadConfig> {
        generate_faults(request)
    }

    fn finish_case(&self, case: Case) -> Result<Case, BadConfig> {
        drills::apply(case)
    }

    fn record(&self, case: &Case, cancel_flag: &AtomicBool) -> Result<Recording, UnfinishedRun> {
        program_run::record(case, Purpose::Test, &DebugOptions::default(), cancel_flag).result
    }

    fn history_checks<'h>(&self, case: &Case, history: &'h History, errors: &ErrorKinds) -> HistoryChecks<'h> {
        history_checks(case, history, errors)
    }

    fn sources<'r>(&self, common: CommonSources<'r>) -> Box<dyn Sources + 'r> {
        Box::new(ProgramSources::new(common))
    }

    fn shrink(&self, search: &mut Search<'_>) -> Result<(), SimulationError> {
        // Rust nodes are cheap to run even if their Redis is real.
        if search.trial.case.settings().has_expensive_runs {
            rounds::run_until_confirmed(search)
        } else {
            Simulated.shrink(search)
        }
    }
}

impl ConfiguredDeployment for RealPrograms {
    fn node_kind<'c>(&self, cluster: &'c ProgramCluster) -> Box<dyn NodeKind + 'c> {
        let factory = inventory::iter::<DeploymentFactory>.into_iter().next();
        factory.expect("a crate that runs configs links `netsplit-programs`").0(cluster)
    }

    fn count_scenarios(&self, case: &Case) -> Option<u64> {
        count_scenarios(case)
    }

    fn describe_crashes(&self, crashes: &[ProgramCrash]) -> String {
        format_log_section(crashes)
    }

    fn update_test(&self, file: &Path, capsule: &Capsule, registry: &Registry) -> Result<Case, LoadError> {
        checkout::update_test(file, capsule, registry)
    }

    fn rule_status(&self, trial: &Trial, signature: &Signature) -> RuleStatus {
        rule_status(trial, signature)
    }
}
