//! Connects each stage of a run to the code for real programs.

use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicBool;

use netsplit_core::capsule::Capsule;
use netsplit_core::config::ProgramCluster;
use netsplit_core::config::plugin::ProgramPlugin;
use netsplit_core::deployment::{ConfiguredDeployment, Deployment, NodeKind, Simulated};
use netsplit_core::judge::precedence::Sources;
use netsplit_core::judge::signature::Signature;
use netsplit_core::judge::sources::CommonSources;
use netsplit_core::judge::{HistoryChecks, Run};
use netsplit_core::model::Model;
use netsplit_core::pipeline::Trial;
use netsplit_core::plan::BadConfig;
use netsplit_core::plan::case::Case;
use netsplit_core::plan::default_mix::ScenarioLoad;
use netsplit_core::plan::faults::{FaultRequest, GeneratedFaults};
use netsplit_core::recording::Recording;
use netsplit_core::registry::Registry;
use netsplit_core::regressions::{LoadError, RuleStatus};
use netsplit_core::shrink::Search;
use netsplit_core::simulate::{SimulationError, UnfinishedRun};
use netsplit_diagnosis::checks::blind_spots::rule_status;
use netsplit_diagnosis::records::crashes::format_log_section;
use netsplit_diagnosis::sources::{ProgramSources, history_checks};
use netsplit_processes::Engine;
use netsplit_programs::node_kinds::{self, ProgramSupportImpl};
use netsplit_programs::servers::BUILT_IN_CLUSTERS;
use netsplit_runtime::annotations::crashes::ProgramCrash;
use netsplit_runtime::system::System;

use crate::plan::{count_scenarios, drills, generate_faults, scenario_load};
use crate::simulate::debug::DebugOptions;
use crate::simulate::run::{Purpose, record};
use crate::{regressions, shrink};

static DEPLOYMENT: &dyn ConfiguredDeployment = &RealPrograms;

inventory::submit! {
    ProgramPlugin { config_support: &ProgramSupportImpl, servers: BUILT_IN_CLUSTERS, deployment: &DEPLOYMENT }
}

/// The deployment in which at least one host runs a real program.
struct RealPrograms;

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
        netsplit_core::simulate::on_run_thread(|| record(case, Purpose::Test, &DebugOptions::default(), cancel_flag))
            .result
    }

    fn history_checks<'h>(&self, run: &Run<'h>, chosen: Option<Model>) -> HistoryChecks<'h> {
        history_checks(run, chosen)
    }

    fn sources<'r>(&self, common: CommonSources<'r>) -> Box<dyn Sources + 'r> {
        Box::new(ProgramSources::new(common))
    }

    fn shrink(&self, search: &mut Search<'_>) -> Result<(), SimulationError> {
        // Rust nodes are cheap to run even if their Redis is real.
        if search.trial.case.settings().has_expensive_runs {
            shrink::run_until_confirmed(search)
        } else {
            Simulated.shrink(search)
        }
    }
}

impl ConfiguredDeployment for RealPrograms {
    fn node_kind<'c>(&self, cluster: &'c ProgramCluster) -> Box<dyn NodeKind + 'c> {
        node_kinds::for_cluster(cluster)
    }

    fn count_scenarios(&self, case: &Case) -> Option<u64> {
        count_scenarios(case)
    }

    fn settings_files(&self, cluster: &ProgramCluster) -> Vec<PathBuf> {
        const MAX_CONFIG_BYTES: u64 = 1 << 20;

        let Some(file) = cluster.file.as_deref().map(Path::new) else { return Vec::new() };
        let text = netsplit_core::untrusted::read_text(file, MAX_CONFIG_BYTES).unwrap_or_default();
        let project = netsplit_programs::application::compose::load(file, &text);
        project.map(|project| Vec::from_iter(project.input_files)).unwrap_or_default()
    }

    fn has_fixed_addresses(&self) -> bool {
        Engine::can_disable_aslr()
    }

    fn describe_crashes(&self, crashes: &[ProgramCrash]) -> String {
        format_log_section(crashes)
    }

    fn update_test(&self, file: &Path, capsule: &Capsule, registry: &Registry) -> Result<Case, LoadError> {
        regressions::update_test(file, capsule, registry)
    }

    fn rule_status(&self, trial: &Trial, signature: &Signature) -> RuleStatus {
        rule_status(trial, signature)
    }
}
