//! Lists the kinds of calls that the services make to each other in a run without faults.

use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use netsplit_nemesis::NONE;

use super::processes::{start_counting_calls, take_counted_calls};
use super::{Recording, SimulationError, log};
use crate::cluster::ProgramCluster;
use crate::cluster::application::calls::ObservedCall;
use crate::plan::case::Case;
use crate::plan::{Config, Plan};
use crate::registry::Registry;

/// The length of the observed main phase. It is long enough for the tasks that run every few seconds.
const OBSERVATION_TIME: Duration = Duration::from_secs(7);

/// The number of clients and the requests per second during the observation.
const OBSERVATION_LOAD: (usize, u32) = (4, 8);

/// The calls of each cluster that this process has observed.
static CALLS_BY_CLUSTER: Mutex<Vec<(ProgramCluster, Vec<ObservedCall>)>> = Mutex::new(Vec::new());

/// Returns the calls that the services of `cluster` make under a light load. Only the first call for a cluster performs
/// a run. The result is empty if the cluster cannot run, in which case its first real run reports the error.
pub fn observe_calls(cluster: &ProgramCluster) -> Vec<ObservedCall> {
    let mut cache = CALLS_BY_CLUSTER.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some((_, calls)) = cache.iter().find(|(known_cluster, _)| known_cluster == cluster) {
        return calls.clone();
    }
    let observation = light_load_case(cluster).and_then(|case| run_and_observe(&case).ok());
    let calls = observation.map(|(_, calls)| calls).unwrap_or_default();
    cache.push((cluster.clone(), calls.clone()));
    calls
}

/// Like [`run`](super::run), but also returns the calls between the nodes during the main phase.
pub fn run_and_observe(case: &Case) -> Result<(Recording, Vec<ObservedCall>), SimulationError> {
    let thread_builder = std::thread::Builder::new().name("run".into()).stack_size(16 << 20);
    std::thread::scope(|scope| {
        let run_case = || {
            start_counting_calls();
            let recording = super::run_on_current_thread(case, &log::Log::default())?;
            Ok((recording, take_counted_calls(case)))
        };
        let handle = thread_builder.spawn_scoped(scope, run_case).expect("a thread can be spawned");
        handle.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    })
}

fn light_load_case(cluster: &ProgramCluster) -> Option<Case> {
    let registry = Registry::new(&[]).with_cluster(cluster);
    let (clients, rate) = OBSERVATION_LOAD;
    let defaults = Config::for_first_system(&registry)?;
    let config = Config { nemesis: NONE.name.into(), time_limit: OBSERVATION_TIME, clients, rate, ..defaults };
    let case = Case::generate(0, &config, &registry).ok()?;
    case.with_plan(Plan { finale: Vec::new(), quiet_ms: 0, ..case.plan.clone() }).ok()
}
