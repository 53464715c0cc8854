//! The services and links of an application, in the form that scenarios aim faults at.

use crate::config_types::ProgramCluster;
use crate::plan::targeting::Targeting;

/// The nodes of one service.
pub(super) type Nodes = Vec<String>;

/// The nodes of a service, and the nodes of a service that it calls.
pub(super) type Link = (Nodes, Nodes);

/// The services of an application. One-shot jobs are not included.
pub(super) struct ServiceGraph {
    /// Every service, starting with the services that other services call.
    pub(super) services: Vec<Nodes>,
    /// The links between the services, busiest first.
    pub(super) links: Vec<Link>,
    /// The services that are not databases or brokers and that call other services or serve clients.
    pub(super) programs: Vec<Nodes>,
    /// The nodes that receive client requests.
    pub(super) client_facing: Nodes,
    pub(super) targeting: Targeting,
    /// Whether the config has a `[fault_commands.NAME]` table.
    pub(super) has_fault_commands: bool,
    /// Whether the config has a `[versions.NAME]` table.
    pub(super) has_versions: bool,
}

impl ServiceGraph {
    /// Builds the graph of the services on `nodes`. Without an observed topology, every program is assumed to call
    /// every other service that serves no clients.
    pub(super) fn new(config: &ProgramCluster, nodes: &[String]) -> ServiceGraph {
        let nodes_of = |name: &str| config.service_nodes(name, nodes);
        let mut infos = config.services();
        infos.retain(|info| !info.is_job && !nodes_of(&info.name).is_empty());
        let observed_links = config.application.topology.iter().flat_map(|topology| &topology.links);
        let mut links: Vec<Link> =
            observed_links.map(|link| (nodes_of(&link.caller), nodes_of(&link.callee))).collect();
        if links.is_empty() {
            for caller in infos.iter().filter(|info| info.receives_requests) {
                let callees = infos.iter().filter(|info| !info.receives_requests);
                links.extend(callees.map(|callee| (nodes_of(&caller.name), nodes_of(&callee.name))));
            }
        }
        links.retain(|(caller, callee)| !caller.is_empty() && !callee.is_empty() && caller != callee);
        let mut services: Vec<Nodes> = infos.iter().map(|info| nodes_of(&info.name)).collect();
        services.sort_by_key(|service| links.iter().position(|(_, callee)| callee == service).unwrap_or(usize::MAX));
        let is_only_called = |service: &Nodes| {
            links.iter().any(|(_, callee)| callee == service) && links.iter().all(|(caller, _)| caller != service)
        };
        let mut programs: Vec<Nodes> = infos
            .iter()
            .filter(|info| info.receives_requests || !info.is_dependency && !is_only_called(&nodes_of(&info.name)))
            .map(|info| nodes_of(&info.name))
            .collect();
        let client_facing = config.client_facing_nodes(nodes);
        // Background workers come first, because no client retries the work that they lose.
        programs.sort_by_key(|service| client_facing.contains(&service[0]));
        ServiceGraph {
            services,
            links,
            programs,
            client_facing,
            targeting: Targeting::new(config, nodes),
            has_fault_commands: !config.application.fault_commands.is_empty(),
            has_versions: !config.application.versions.is_empty(),
        }
    }

    /// Returns the services that other services call, and the databases and brokers.
    pub(super) fn dependencies(&self) -> Vec<Nodes> {
        let is_dependency = |service: &&Nodes| {
            !self.programs.contains(service) || self.links.iter().any(|(_, callee)| callee == *service)
        };
        self.services.iter().filter(is_dependency).cloned().collect()
    }

    /// Returns the nodes of all services that call `service`.
    pub(super) fn callers_of(&self, service: &Nodes) -> Nodes {
        self.links.iter().filter(|(_, callee)| callee == service).flat_map(|(caller, _)| caller.clone()).collect()
    }
}
