//! The interface between the stages of a run and the system under test.
//!
//! Each stage calls the [`Deployment`] of its case. [`Simulated`] runs Rust nodes, and its methods lead straight back
//! to the stages in this crate. `netsplit-host` has the only other implementation, which runs real programs.

mod node_kind;
mod protocols;
mod rust_nodes;
mod settings;

use std::any::Any;
use std::borrow::Cow;
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicBool;

use netsplit_runtime::annotations::crashes::ProgramCrash;
use netsplit_runtime::system::System;

pub(crate) use self::node_kind::LOCAL_REQUEST_TIMEOUT;
pub use self::node_kind::{
    ClientRun, DEFAULT_TICK_MS, MIN_RECOVERY_TIME, NodeKind, OuterPhases, Timing, client_facing_nodes,
    format_system_flags, node_names,
};
pub use self::protocols::{CallAttempt, MessageProtocol, RunSelection, Server};
pub use self::rust_nodes::RustNodes;
pub use self::settings::Settings;
use crate::capsule::Capsule;
use crate::config::ProgramCluster;
use crate::config::plugin::program_plugin;
use crate::judge::precedence::Sources;
use crate::judge::signature::Signature;
use crate::judge::sources::CommonSources;
use crate::judge::{HistoryChecks, Run};
use crate::model::Model;
use crate::pipeline::Trial;
use crate::plan::BadConfig;
use crate::plan::case::Case;
use crate::plan::default_mix::ScenarioLoad;
use crate::plan::faults::{FaultRequest, GeneratedFaults};
use crate::recording::Recording;
use crate::registry::Registry;
use crate::regressions::{LoadError, RuleStatus};
use crate::shrink::{self, Search};
use crate::simulate::{self, SimulationError, UnfinishedRun};

/// The behavior that depends on how the nodes run, in the order of the stages.
pub trait Deployment: Sync {
    /// Returns the load that suits the faults of `seed`, if `nemeses` stands for a list of scenarios.
    fn scenario_load(
        &self,
        _registry: &Registry,
        _system: &System,
        _seed: u64,
        _nemeses: &str,
    ) -> Option<ScenarioLoad> {
        None
    }

    /// Generates the faults of a plan.
    fn generate_faults(&self, request: FaultRequest<'_>) -> Result<GeneratedFaults, BadConfig>;

    /// Makes the last changes to a generated case, for scenarios that plan their requests and faults together.
    fn finish_case(&self, case: Case) -> Result<Case, BadConfig> {
        Ok(case)
    }

    /// Executes a case on a new thread, so that no thread-local state leaks between runs. The run ends early if another thread sets `cancel_flag`.
    fn record(&self, case: &Case, cancel_flag: &AtomicBool) -> Result<Recording, UnfinishedRun>;

    /// Like [`Deployment::record`], but may omit what only the report of a failure needs.
    fn record_outline(&self, case: &Case) -> Result<Recording, UnfinishedRun> {
        self.record(case, &AtomicBool::new(false))
    }

    /// Returns the checkers of the `chosen` model, or else of the system's claim.
    fn history_checks<'h>(&self, run: &Run<'h>, chosen: Option<Model>) -> HistoryChecks<'h>;

    /// Returns the sources of findings, given those that every run has.
    fn sources<'r>(&self, common: CommonSources<'r>) -> Box<dyn Sources + 'r>;

    /// Applies shrinking passes until the plan stops getting smaller.
    fn shrink(&self, search: &mut Search<'_>) -> Result<(), SimulationError>;
}

/// The deployment in which every host is Rust code inside the simulation.
pub struct Simulated;

impl Deployment for Simulated {
    fn generate_faults(&self, request: FaultRequest<'_>) -> Result<GeneratedFaults, BadConfig> {
        request.reject_configured_nemeses()?;
        Ok(request.generate(request.config.time_limit, None))
    }

    fn record(&self, case: &Case, cancel_flag: &AtomicBool) -> Result<Recording, UnfinishedRun> {
        Ok(simulate::record(case, simulate::Mode::Full, cancel_flag))
    }

    fn record_outline(&self, case: &Case) -> Result<Recording, UnfinishedRun> {
        Ok(simulate::record(case, simulate::Mode::Outline, &AtomicBool::new(false)))
    }

    fn history_checks<'h>(&self, run: &Run<'h>, chosen: Option<Model>) -> HistoryChecks<'h> {
        let checkers = run.guarantee(chosen).map(|guarantee| run.case.checkers(guarantee, run.errors));
        HistoryChecks { history: Cow::Borrowed(run.history), checkers: checkers.unwrap_or_default() }
    }

    fn sources<'r>(&self, common: CommonSources<'r>) -> Box<dyn Sources + 'r> {
        Box::new(common)
    }

    fn shrink(&self, search: &mut Search<'_>) -> Result<(), SimulationError> {
        shrink::passes::run_until_minimal(search)
    }
}

/// A deployment whose nodes a config describes. Its stored runs depend on files outside of their plans.
pub trait ConfiguredDeployment: Deployment {
    /// Returns the kind of the nodes in `cluster`.
    fn node_kind<'c>(&self, cluster: &'c ProgramCluster) -> Box<dyn NodeKind + 'c>;

    /// Returns the number of seeds that cover every scenario, if the faults of `case` are one of a list of scenarios.
    fn count_scenarios(&self, case: &Case) -> Option<u64>;

    /// Returns the files that hold the settings and secrets of a project, or nothing if the project cannot be read.
    fn settings_files(&self, _cluster: &ProgramCluster) -> Vec<PathBuf> {
        Vec::new()
    }

    /// Returns whether programs get the same memory addresses in every run on this machine.
    fn has_fixed_addresses(&self) -> bool;

    /// Returns the section of `log.txt` that lists `crashes`.
    fn describe_crashes(&self, crashes: &[ProgramCrash]) -> String;

    /// Applies the regression test in `file`, which holds `capsule`, to the config that its project has now.
    fn update_test(&self, file: &Path, capsule: &Capsule, registry: &Registry) -> Result<Case, LoadError>;

    /// Returns what the rule behind `signature` could see in `trial`.
    fn rule_status(&self, trial: &Trial, signature: &Signature) -> RuleStatus;
}

/// Explains why two runs of `cluster` with one seed may differ on this machine. Returns `None` if they must not.
#[doc(hidden)]
pub fn random_address_warning(cluster: Option<&crate::config::ProgramCluster>) -> Option<&'static str> {
    (cluster.is_some() && !configured().has_fixed_addresses()).then_some(
        "a repeated run differed and does not count, probably because memory addresses stay random here, as under a \
         container's default seccomp profile; verdicts are unaffected, but a failure may not replay",
    )
}

/// Returns the deployment for real programs.
pub(crate) fn configured() -> &'static dyn ConfiguredDeployment {
    let registered: &dyn Any = program_plugin().deployment;
    *registered.downcast_ref::<&dyn ConfiguredDeployment>().expect("the plugin registers this type")
}

/// Returns the deployment for real programs if the run has any, and otherwise [`Simulated`].
pub(crate) fn select(has_real_programs: bool) -> &'static dyn Deployment {
    if has_real_programs { configured() } else { &Simulated }
}

/// Returns the kind of the nodes in `cluster`, or [`RustNodes`] if there is no config.
pub fn node_kind(cluster: Option<&ProgramCluster>) -> Box<dyn NodeKind + '_> {
    match cluster {
        None => Box::new(RustNodes),
        Some(cluster) => configured().node_kind(cluster),
    }
}
