//! Gives the core the two deployments that have real programs: a config, and Rust nodes with a real Redis.
//!
//! The other parts of a config's [`Deployment`] are in the modules of their stages: `plan`, `shrink`, `report`
//! and `regressions`.

mod layout;
mod real_redis;
mod storage;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use netsplit_core::deployment::{Deployment, Loader, RustNodes};
use netsplit_core::judge::precedence::Sources;
use netsplit_core::judge::sources::CommonSources;
use netsplit_core::judge::{HistoryChecks, Judge, Run};
use netsplit_core::model::Model;
use netsplit_core::plan::case::Case;
use netsplit_core::plan::{CLIENTS, Plan};
use netsplit_core::recording::Recording;
use netsplit_core::registry::Registry;
use netsplit_core::simulate::{ErrorScope, Mode, SimulationError, Simulator, UnfinishedRun};
use netsplit_core::untrusted::sanitize;
use netsplit_processes::Engine;

use self::real_redis::RealRedis;
use crate::application::images;
use crate::config::migration;
use crate::config_types::{ProgramCluster, ProgramPlan};
use crate::diagnosis::sources::{ProgramSources, history_checks};
use crate::servers::{BUILT_IN_CLUSTERS, BuiltInServer};
use crate::simulate;

/// The methods of a [`Registry`] that concern real programs.
pub trait ProgramRegistry {
    /// Adds the support for real programs. The registry can then read their capsules and run a real Redis.
    #[must_use]
    fn with_programs(&self) -> Registry;

    /// Returns the registry for runs of `cluster`, or a clone of this registry if there is no cluster.
    #[must_use]
    fn with_optional_cluster(&self, cluster: Option<&ProgramCluster>) -> Registry;

    /// Returns the built-in configurations for well-known servers, which can be run by name.
    fn builtin_servers(&self) -> &'static [BuiltInServer];
}

impl ProgramRegistry for Registry {
    fn with_programs(&self) -> Registry {
        self.clone().with_loader(&ProgramLoader)
    }

    fn with_optional_cluster(&self, cluster: Option<&ProgramCluster>) -> Registry {
        cluster.map_or_else(|| self.clone(), |cluster| self.with_cluster(cluster))
    }

    fn builtin_servers(&self) -> &'static [BuiltInServer] {
        if self.offers_servers() { BUILT_IN_CLUSTERS } else { &[] }
    }
}

/// Returns the deployment of `cluster`, or else that of Rust nodes.
pub fn deployment_of(cluster: Option<&ProgramCluster>) -> &dyn Deployment {
    cluster.map_or(&RustNodes, |cluster| cluster)
}

struct ProgramLoader;

impl Loader for ProgramLoader {
    fn load(&self, config: &serde_json::Value, format: u32) -> Result<Arc<dyn Deployment>, String> {
        let mut cluster =
            ProgramCluster::from_json(config.clone()).map_err(|error| sanitize(&error.to_string(), 300))?;
        migration::upgrade(&mut cluster, format);
        Ok(Arc::new(cluster))
    }

    fn real_redis(&self) -> Arc<dyn Deployment> {
        Arc::new(RealRedis)
    }

    fn server_names(&self) -> Vec<&'static str> {
        BUILT_IN_CLUSTERS.iter().map(|server| server.name).collect()
    }
}

impl Deployment for ProgramCluster {}

impl Simulator for ProgramCluster {
    fn check_installation(&self) -> Result<Vec<String>, SimulationError> {
        let mut lines = Vec::new();
        let services = self.application.services.values();
        for image in services.filter_map(|service| service.image.as_deref()).collect::<BTreeSet<_>>() {
            let server =
                images::describe_installed(image).map_err(|error| SimulationError::new(ErrorScope::AllRuns, error))?;
            lines.extend(server.map(|server| format!("{image} runs as {server}")));
        }

        let hint = self.built_in_server().and_then(BuiltInServer::install_hint);
        hint.map_or(Ok(lines), |hint| Err(SimulationError::new(ErrorScope::AllRuns, hint)))
    }

    fn simulate(&self, case: &Case, _: Mode, cancel_flag: &AtomicBool) -> Result<Recording, UnfinishedRun> {
        simulate::run::run(case, cancel_flag)
    }

    fn random_address_warning(&self) -> Option<&'static str> {
        (!Engine::can_disable_aslr()).then_some(
            "a repeated run differed and does not count, probably because memory addresses stay random here, as under a \
             container's default seccomp profile; verdicts are unaffected, but a failure may not replay",
        )
    }
}

impl Judge for ProgramCluster {
    fn history_checks<'h>(&self, run: &Run<'h>, chosen: Option<Model>) -> HistoryChecks<'h> {
        history_checks(run, chosen)
    }

    fn sources<'r>(&self, common: CommonSources<'r>) -> Box<dyn Sources + 'r> {
        Box::new(ProgramSources::new(common))
    }

    /// A test command is not a single request.
    fn has_request_timeout(&self, plan: &Plan) -> bool {
        plan.test_commands().is_none()
    }

    /// The hosts of a fault decide whether it excuses a loss of data.
    fn needs_fault_hosts(&self, plan: &Plan) -> bool {
        plan.recovery_settings().is_some_and(|settings| settings.max_data_loss.is_some())
    }

    fn chooses_isolation_level(&self) -> bool {
        self.maelstrom.is_some()
    }

    fn disclaimed_guarantees(&self) -> &'static [&'static str] {
        self.built_in_server().map_or(&[], BuiltInServer::disclaimed_guarantees)
    }

    fn latency_advice(&self, plan: &Plan) -> Option<String> {
        let slowest_ms = plan.latencies.iter().filter(|link| link.b != CLIENTS).map(|link| link.ms.max()).max()?;
        if slowest_ms == 0 || !self.is_application() {
            return None;
        }
        Some(format!(
            "The simulated latency adds up to {} ms to each call between services. If a request makes many calls, set \
             `local_network = true`",
            2 * slowest_ms
        ))
    }
}
