//! Observes which services of an application call each other, and which timeouts they use.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use netsplit_runtime::net::message_log::{MessageEvent, MessageLog};

use super::observation_cache;
use super::observed_calls::light_load_case;
use super::startup_probe::run_and_observe;
use super::timeouts::most_frequent_timers;
use crate::config_types::application::recovery::RecoverySettings;
use crate::config_types::application::topology::{ConfigKind, ServiceLink, Topology};
use crate::config_types::{ProgramCluster, ProgramConfig, Timeout};

/// The longest timer that counts as the timeout of a request. Longer timers usually close idle connections.
const MAX_REQUEST_TIMEOUT: Duration = Duration::from_secs(15);

/// Decides whether `cluster` is an application, and stores the decision together with the observations.
pub fn decide_kind(cluster: &ProgramCluster) -> ProgramCluster {
    if let Some(mut application) = observe_application(cluster) {
        application.application.kind = Some(ConfigKind::Application);
        return application;
    }
    let mut server = cluster.clone();
    // The replicas talked to each other. Such a server does not redeliver jobs after an hour.
    if server.is_application() {
        server.application.kind = Some(ConfigKind::Server);
        server.application.recovery.iter_mut().for_each(RecoverySettings::skip_wait_for_redelivery);
    }
    server
}

/// Returns `cluster` with the topology, the timeouts and the startup time that a run under a light load shows. Timeouts
/// that the config lists are kept.
///
/// Returns `None` if the config does not describe an application, or if the replicas of a `command` talk to each
/// other. If the application cannot run, the topology is empty and the first real run reports the error.
pub fn observe_application(cluster: &ProgramCluster) -> Option<ProgramCluster> {
    if !cluster.is_application() {
        return None;
    }
    if let Some(observed_cluster) = observation_cache::load(cluster) {
        return Some(observed_cluster);
    }
    let observation = light_load_case(cluster).and_then(|case| run_and_observe(&case).ok());
    let (measured_cluster, recording, calls) =
        observation.map_or_default(|(case, recording, calls)| (case.program_config().cloned(), recording, calls));
    let mut observed_cluster = measured_cluster.unwrap_or_else(|| cluster.clone());
    let mut links = find_links(&observed_cluster, &recording.record);
    let is_replicated = |link: &ServiceLink| link.caller == link.callee;
    let may_be_server =
        cluster.application.kind.is_none() && cluster.has_command_nodes() && cluster.application.services.is_empty();
    if may_be_server && links.iter().any(is_replicated) {
        return None;
    }
    links.retain(|link| !is_replicated(link));
    let mut timers = recording.timers;
    timers.retain(|timer, _| *timer <= MAX_REQUEST_TIMEOUT);
    let mut timeouts = most_frequent_timers(&timers);
    timeouts.sort_unstable();
    observed_cluster.timeouts.get_or_insert_with(|| timeouts.into_iter().map(Timeout).collect());
    let mut extensions = recording.files_read.iter().filter_map(|path| path.extension());
    let runs_python = extensions.any(|extension| extension == "py" || extension == "pyc");
    let topology = observed_cluster.application.topology.insert(Topology::default());
    topology.links = links;
    topology.calls = calls;
    topology.runs_python = runs_python;
    // A run that could not start has no recording.
    if !recording.files_read.is_empty() {
        observation_cache::store(cluster, &observed_cluster, &recording.files_read);
    }
    Some(observed_cluster)
}

/// Returns the links between the long-running services, busiest first.
fn find_links(cluster: &ProgramCluster, message_log: &MessageLog) -> Vec<ServiceLink> {
    let services: Vec<Option<&str>> = message_log
        .hosts
        .iter()
        .map(|host| cluster.service_name_of(host).filter(|_| !cluster.is_job_node(host)))
        .collect();
    let mut message_counts: BTreeMap<(&str, &str), u64> = BTreeMap::new();
    for message in message_log.messages.iter().filter(|message| message.what == MessageEvent::Send && message.dialled) {
        if let Some(link) = services[usize::from(message.from)].zip(services[usize::from(message.to)]) {
            *message_counts.entry(link).or_default() += 1;
        }
    }
    let mut links = Vec::from_iter(message_counts);
    links.sort_by_key(|(_, count)| Reverse(*count));
    links
        .into_iter()
        .map(|((caller, callee), _)| ServiceLink { caller: caller.into(), callee: callee.into() })
        .collect()
}
