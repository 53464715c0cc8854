//! The parts of the command line that configure and start real programs.

mod init;
mod maelstrom;

use netsplit_programs::config_types::{ProgramCluster, ProgramConfig};
use netsplit_programs::simulate::probes::{timeouts, topology};
use netsplit_programs::simulate::processes;

pub(super) use self::init::{Arguments as InitArguments, create_config, init};
pub(super) use self::maelstrom::{Arguments as MaelstromArguments, maelstrom, parse_availability};
use netsplit_core::registry::Registry;
use netsplit_programs::simulate::ProgramError;

use super::{CliError, Result};

/// Fails if the platform does not support the engine.
pub(super) fn require_engine() -> Result<()> {
    processes::require_engine().map_err(CliError::internal)
}

/// Fills in the cluster's timeouts and the startup time of its services by observing a run without faults. The timeouts
/// are not observed if the config file lists them, or in real-time mode.
///
/// For an application, the run also shows which services call each other.
pub(super) fn with_observed_timeouts(registry: Registry) -> Registry {
    let Some(cluster) = registry.program_config().map(topology::decide_kind) else { return registry };
    let registry = if cluster.application.kind.is_some() { registry.with_cluster(&cluster) } else { registry };
    if cluster.application.topology.is_some() {
        return registry;
    }
    let cluster_without_timeouts =
        registry.program_config().filter(|cluster| cluster.timeouts.is_none() && !cluster.real_time);
    let Some(cluster) = cluster_without_timeouts.cloned() else { return with_measured_startup(registry) };
    registry
        .with_cluster(&timeouts::observe(&registry).unwrap_or(ProgramCluster { timeouts: Some(Vec::new()), ..cluster }))
}

/// Fills in the startup time of the cluster's services, unless the config file sets it.
pub(super) fn with_measured_startup(registry: Registry) -> Registry {
    let needs_probe = registry.program_config().is_some_and(|cluster| cluster.application.measure_startup);
    let measured_cluster = needs_probe.then(|| timeouts::measure_startup(&registry)).flatten();
    measured_cluster.map(|cluster| registry.with_cluster(&cluster)).unwrap_or(registry)
}

/// Returns whether this machine can never run the engine. Any other error must not weaken the checks.
pub(super) fn is_engine_unavailable() -> bool {
    use netsplit_runtime::platform::Error::{TracingForbidden, WrongSystem};

    matches!(processes::probe_engine(), Err(ProgramError::Engine(WrongSystem | TracingForbidden(_))))
}
