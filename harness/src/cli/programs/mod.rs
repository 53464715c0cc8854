//! The parts of the command line that configure and start real programs.

mod init;
mod maelstrom;

use std::collections::BTreeSet;

use netsplit_programs::application::images;
use netsplit_programs::config_types::{ProgramCluster, ProgramConfig};
use netsplit_programs::servers::BuiltInServer;
use netsplit_programs::simulate::probes::{timeouts, topology};
use netsplit_programs::simulate::processes;

pub(super) use self::init::{Arguments as InitArguments, create_config, init};
pub(super) use self::maelstrom::{Arguments as MaelstromArguments, maelstrom, parse_availability};
use netsplit_core::plan::RedisKind;
use netsplit_core::plan::case::Case;
use netsplit_core::registry::Registry;
use netsplit_core::simulate::ProgramError;
use netsplit_programs::redis_server;

use super::{CliError, Result, print_info};

/// Fails if the platform does not support the engine.
pub(super) fn require_engine() -> Result<()> {
    processes::require_engine().map_err(CliError::internal)
}

/// Fails unless the programs of `case` are installed. Returns the version of Redis, if `--redis server` asks for it.
pub(super) fn require_programs(case: &Case) -> Result<Option<String>> {
    require_server_installed(&case.registry)?;
    if case.redis == RedisKind::Embedded {
        return Ok(None);
    }
    if case.system.redis.is_none() {
        let name = case.system.name;
        return Err(CliError::usage(format!("system `{name}` does not use Redis; remove `--redis server`")));
    }

    require_engine()?;
    redis_server::installed_version().map(Some).map_err(CliError::usage)
}

/// Like [`require_server_installed`], but prints nothing.
pub(super) fn require_installed(cluster: &ProgramCluster) -> Result<()> {
    let mut image_names = cluster.application.services.values().filter_map(|service| service.image.as_deref());
    image_names.try_for_each(images::require_installed).map_err(CliError::internal)?;

    require_built_in_server(cluster)
}

/// Returns an error with the installation hint if the cluster is a built-in server that is not installed.
fn require_built_in_server(cluster: &ProgramCluster) -> Result<()> {
    let hint = cluster.built_in_server().and_then(BuiltInServer::install_hint);
    hint.map_or(Ok(()), |hint| Err(CliError::internal(hint)))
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

/// Fails with the install command if a built-in server or the server of an image is not installed. Prints the server
/// that replaces each image.
pub(super) fn require_server_installed(registry: &Registry) -> Result<()> {
    let Some(cluster) = registry.program_config() else { return Ok(()) };
    let services = cluster.application.services.values();
    for image in services.filter_map(|service| service.image.as_deref()).collect::<BTreeSet<_>>() {
        if let Some(server) = images::describe_installed(image).map_err(CliError::internal)? {
            print_info(&format!("{image} runs as {server}"));
        }
    }
    require_built_in_server(cluster)
}

/// Returns whether this machine can never run the engine. Any other error must not weaken the checks.
pub(super) fn is_engine_unavailable() -> bool {
    use netsplit_runtime::platform::Error::{TracingForbidden, WrongSystem};

    matches!(processes::probe_engine(), Err(ProgramError::Engine(WrongSystem | TracingForbidden(_))))
}
