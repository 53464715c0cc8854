//! Lists the kinds of calls that the services make to each other in a run without faults.

use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use netsplit_core::plan::case::Case;
use netsplit_core::plan::{Config, Plan};
use netsplit_core::registry::Registry;
use netsplit_nemesis::NONE;

use super::startup_probe::run_and_observe;
use crate::config_types::ProgramCluster;
use crate::config_types::application::calls::ObservedCall;

/// The length of the observed main phase. It is long enough for the tasks that run every few seconds.
const OBSERVATION_TIME: Duration = Duration::from_secs(7);

/// The number of clients and the requests per second during the observation.
const OBSERVATION_LOAD: (usize, u32) = (4, 8);

/// The calls of each cluster that this process has observed.
static CALLS_BY_CLUSTER: Mutex<Vec<(ProgramCluster, Vec<ObservedCall>)>> = Mutex::new(Vec::new());

/// Returns the calls that the services of `cluster` make under a light load. Only the first call for a cluster performs
/// a run. The result is empty if the cluster cannot run, in which case its first real run reports the error.
pub fn observe_calls(cluster: &ProgramCluster) -> Vec<ObservedCall> {
    if let Some(topology) = &cluster.application.topology {
        return topology.calls.clone();
    }
    let mut cache = CALLS_BY_CLUSTER.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some((_, calls)) = cache.iter().find(|(known_cluster, _)| known_cluster == cluster) {
        return calls.clone();
    }
    let observation = light_load_case(cluster).and_then(|case| run_and_observe(&case).ok());
    let calls = observation.map_or_default(|(.., calls)| calls);
    cache.push((cluster.clone(), calls.clone()));
    calls
}

/// Returns a case without faults in which a few clients send requests.
pub(super) fn light_load_case(cluster: &ProgramCluster) -> Option<Case> {
    let registry = Registry::new(&[]).with_cluster(cluster);
    let (clients, rate) = OBSERVATION_LOAD;
    let defaults = Config::for_first_system(&registry)?;
    let config = Config { nemesis: NONE.name.into(), time_limit: OBSERVATION_TIME, clients, rate, ..defaults };
    let case = Case::generate(0, &config, &registry).ok()?;
    case.with_plan(Plan { finale: Vec::new(), quiet_phase: Vec::new(), quiet_ms: 0, ..case.plan.clone() }).ok()
}
