//! Injects faults into a turmoil simulation that has its own clients, and records the history of those clients.
//!
//! The module `netsplit_testing::direct` has an example and describes which faults are available.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::future::Future;
use std::rc::Rc;
use std::time::{Duration, SystemTime};

use netsplit_checker::{Event, History, Kind, Outcome, Value};
use netsplit_nemesis::Cluster;
use netsplit_nemesis::inject::{FaultImpacts, Injector, Machine, Machines};
use netsplit_runtime::net::call::CallError;
use netsplit_runtime::net::conditions::LinkConditions;
use netsplit_workloads::{Op, outcome};
use turmoil::{Builder, Sim};

use super::operator::Operator;
use crate::plan::to_millis;
use crate::recording::EarlyTermination;
use crate::registry::{Registry, UnknownNameError};
use crate::simulate::fault_queue::{FaultQueue, apply_due_faults};
use crate::simulate::panics;
use crate::simulate::shared_history::{self, SharedHistory};

/// The fault families that turmoil supports natively.
const SUPPORTED_FAMILIES: &[&str] = &["none", "partition", "one-way", "flapping", "crash"];

/// The maximum simulated time that clients may keep running after the main phase.
const MAX_CLIENT_OVERRUN: Duration = Duration::from_mins(5);

/// The faults to inject into a simulation.
#[derive(Clone, Copy, Debug)]
pub struct FaultConfig<'a> {
    /// The hosts that faults can target, by their names in the simulation.
    pub hosts: &'a [&'a str],
    /// The comma-separated names of the nemeses that generate the faults.
    pub nemesis: &'a str,
    /// The length of the fault phase. All faults are healed by the end of it.
    pub length: Duration,
}

/// The reason that [`drive`] cannot run a simulation.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DriveError {
    /// The nemesis name is unknown.
    #[error(transparent)]
    Unknown(#[from] UnknownNameError),
    /// The nemesis generates faults that turmoil does not support.
    #[error("nemesis `{0}` is not supported in your own simulation. Use one of these: {list}", list = SUPPORTED_FAMILIES.join(", "))]
    Refused(&'static str),
}

/// The result of running a simulation with [`drive`].
#[derive(Clone, Debug)]
pub struct DriveOutcome {
    /// The client operations and the nemesis events.
    pub history: History,
    /// The simulated duration of the run.
    pub simulated: Duration,
    /// The panic or host error that ended the simulation early, if any.
    pub panicked: Option<EarlyTermination>,
}

/// Runs the simulation that `build_sim` builds until its clients finish, injecting the faults generated from `seed`.
///
/// `build_sim` receives a builder with the epoch and seeds already set, and a writer for the history. The clients must
/// run
/// on a host named [`crate::plan::CLIENTS`], so that partitions apply to them.
pub fn drive(
    seed: u64,
    config: &FaultConfig<'_>,
    registry: &Registry,
    build_sim: impl FnOnce(Builder, HistoryWriter) -> Sim<'static>,
) -> Result<DriveOutcome, DriveError> {
    let cluster =
        Cluster { nodes: config.hosts.iter().map(|&host| host.to_owned()).collect(), redis: None, leads: false };

    let nemeses = registry.parse_nemesis_list(config.nemesis)?;
    let is_supported =
        |families: &[&str]| !families.is_empty() && families.iter().all(|family| SUPPORTED_FAMILIES.contains(family));
    if let Some(nemesis) = nemeses.iter().find(|nemesis| !is_supported(nemesis.families)) {
        return Err(DriveError::Refused(nemesis.name));
    }
    let nemeses: Vec<_> = nemeses.into_iter().map(|nemesis| (nemesis, 1000)).collect();
    let schedule = crate::plan::faults::generate_schedule(seed, &nemeses, &cluster, config.length, None);

    let writer = HistoryWriter::default();
    let history_writer = writer.shared_history.clone();
    let result = panics::catch(|| {
        let mut builder = Builder::new();
        builder
            .epoch(SystemTime::UNIX_EPOCH)
            .rng_seed(seed)
            .simulation_duration(config.length + 2 * MAX_CLIENT_OVERRUN);
        let mut sim = build_sim(builder, writer);
        let machines = BareMachines(LinkConditions::without_faults(seed));
        let mut injector = Injector::new(cluster, BTreeMap::new(), machines, FaultImpacts::default());
        let length_ms = to_millis(config.length);
        let operator = Operator::default();
        let mut fault_queue = FaultQueue::new(&schedule, length_ms, length_ms);
        loop {
            apply_due_faults(&mut sim, &mut fault_queue, &mut injector, &operator, &history_writer);
            let step_result = sim.step();
            panics::check_no_panic()?;
            match step_result {
                Ok(true) => return Ok(sim.elapsed()),
                Ok(false) if sim.elapsed() > config.length + MAX_CLIENT_OVERRUN => {
                    return Err(format!("the clients did not end within {MAX_CLIENT_OVERRUN:?} after the faults"));
                }
                Ok(false) => {}
                Err(error) => return Err(format!("the simulation ended: {error}")),
            }
        }
    });
    let history = history_writer.take();
    let last_event_time = history.events().next_back().map_or(Duration::ZERO, |event| event.time);
    let simulated = result.as_ref().copied().unwrap_or(last_event_time);
    Ok(DriveOutcome { history, simulated, panicked: result.err() })
}

/// Hosts without a simulated disk, clock or pause gate.
struct BareMachines(LinkConditions);

impl Machines for BareMachines {
    fn machine(&self, _host: &str) -> Option<&Machine> {
        None
    }

    fn link_conditions(&self) -> &LinkConditions {
        &self.0
    }

    fn leader(&self) -> Option<String> {
        None
    }

    fn crashed(&mut self, _host: &str) {}

    fn lost_power(&mut self, _host: &str, _torn_permille: u16) -> u64 {
        0
    }

    fn forgot(&mut self, _host: &str) -> u64 {
        0
    }
}

/// Records the history of a simulation. Clones write to the same history.
#[derive(Clone, Default)]
pub struct HistoryWriter {
    shared_history: SharedHistory,
    process_count: Rc<Cell<u64>>,
}

impl HistoryWriter {
    /// Creates a client, which performs one operation at a time.
    pub fn client(&self) -> Client {
        Client { writer: self.clone(), process_id: self.next_process_id() }
    }

    fn next_process_id(&self) -> u64 {
        self.process_count.replace(self.process_count.get() + 1)
    }
}

/// A client whose operations are recorded in the history.
pub struct Client {
    writer: HistoryWriter,
    process_id: u64,
}

impl Client {
    /// Performs one operation on `host`, and records its invocation and completion. The error from `call` determines
    /// whether the outcome is `fail` or `info`.
    pub async fn invoke(
        &mut self,
        host: &str,
        op: &Op,
        call: impl Future<Output = Result<Value, CallError>>,
    ) -> Result<Value, CallError> {
        let history = &self.writer.shared_history;
        let key = op.key_value();
        let argument = op.value();
        let invocation = shared_history::invocation(self.process_id, host, &op.f, &key, &argument);
        history.record_client_event(invocation);

        let result = call.await;
        let (kind, value) = match outcome(&result, false) {
            Outcome::Ok(value) => (Kind::Ok, value),
            Outcome::Fail => (Kind::Fail, &argument),
            Outcome::Info => {
                // The operation may still take effect at any time, so this process ID must not be reused.
                self.process_id = self.writer.next_process_id();
                (Kind::Info, &argument)
            }
        };
        let error = result.as_ref().err().map(ToString::to_string);
        history.record_client_event(Event { kind, value, error: error.as_deref(), ..invocation });
        result
    }
}
