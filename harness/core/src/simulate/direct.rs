//! Injects faults into a turmoil simulation that has its own clients, and records the history of those clients.
//!
//! The module `netsplit_testing::direct` has an example and describes which faults are available.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::future::Future;
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use netsplit_checker::{History, Kind, Outcome, Value};
use netsplit_nemesis::inject::{FaultImpacts, Injector, Machine, Machines};
use netsplit_nemesis::{Cluster, Schedule};
use netsplit_runtime::net::call::CallError;
use netsplit_runtime::net::conditions::LinkConditions;
use netsplit_workloads::{Op, outcome};
use turmoil::{Builder, Sim};

use crate::recording::Panicked;
use crate::registry::{Registry, Unknown};
use crate::simulate::drive::{FaultQueue, apply_due_faults};
use crate::simulate::panics;
use crate::simulate::shared_history::{ClientEvent, SharedHistory};

/// The families of faults that turmoil itself can do.
const SUPPORTED_FAMILIES: &[&str] = &["none", "partition", "one-way", "flapping", "crash"];

/// The longest that clients may take after the main phase, in simulated time.
const MAX_CLIENT_OVERRUN: Duration = Duration::from_mins(5);

/// What is done to a simulation.
#[derive(Clone, Copy, Debug)]
pub struct FaultConfig<'a> {
    /// The hosts that faults can aim at, by the names that the simulation has them under.
    pub hosts: &'a [&'a str],
    /// Where the faults come from: names joined by commas.
    pub nemesis: &'a str,
    /// For how long there are faults; all have ended then.
    pub length: Duration,
}

/// Why a simulation is not driven.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DriveError {
    /// No nemesis has that name.
    #[error(transparent)]
    Unknown(#[from] Unknown),
    /// It draws what can't be done.
    #[error("nemesis `{0}` is not supported in your own simulation. Use one of these: {list}", list = SUPPORTED_FAMILIES.join(", "))]
    Refused(&'static str),
}

/// What a simulation left behind.
#[derive(Clone, Debug)]
pub struct DriveOutcome {
    /// What the clients saw, and what the nemesis did.
    pub history: History,
    /// Simulated time from start to end.
    pub simulated: Duration,
    /// The panic, or the error of a host, that ended it, if one did.
    pub panicked: Option<Panicked>,
}

/// Steps the simulation that `set_up` builds until its clients have ended, with the faults that `seed` draws. `set_up` gets a
/// builder whose epoch and seeds are set, and the scribe that writes the history; its clients run on a host of the name
/// [`crate::plan::CLIENTS`], so that cuts know them.
pub fn drive(
    seed: u64,
    config: &FaultConfig<'_>,
    registry: &Registry,
    set_up: impl FnOnce(Builder, HistoryWriter) -> Sim<'static>,
) -> Result<DriveOutcome, DriveError> {
    let cluster =
        Cluster { nodes: config.hosts.iter().map(|&host| host.to_owned()).collect(), redis: None, leads: false };
    let schedule = build_schedule(seed, config, &cluster, registry)?;
    let writer = HistoryWriter::default();
    let history_writer = writer.history_writer.clone();
    let result = panics::catch(|| {
        let mut builder = Builder::new();
        builder
            .epoch(SystemTime::UNIX_EPOCH)
            .rng_seed(seed)
            .simulation_duration(config.length + 2 * MAX_CLIENT_OVERRUN);
        let mut sim = set_up(builder, writer);
        let machines = BareMachines(LinkConditions::perfect(seed));
        let mut injector = Injector::new(cluster, BTreeMap::new(), machines, FaultImpacts::default());
        let length_ms = u64::try_from(config.length.as_millis()).unwrap_or(u64::MAX);
        let mut fault_queue = FaultQueue::new(&schedule, length_ms);
        loop {
            let now_ms = u64::try_from(sim.elapsed().as_millis()).unwrap_or(u64::MAX);
            apply_due_faults(&mut sim, &mut fault_queue, now_ms, &mut injector, &history_writer);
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
    let last_event_time = history.events.last().map_or(Duration::ZERO, |event| event.time);
    Ok(match result {
        Ok(simulated) => DriveOutcome { history, simulated, panicked: None },
        Err(panicked) => DriveOutcome { history, simulated: last_event_time, panicked: Some(panicked) },
    })
}

fn build_schedule(
    seed: u64,
    config: &FaultConfig<'_>,
    cluster: &Cluster,
    registry: &Registry,
) -> Result<Schedule, DriveError> {
    let nemeses = registry.nemeses_named(config.nemesis)?;
    let unsupported = nemeses.iter().find(|nemesis| {
        nemesis.families.is_empty() || nemesis.families.iter().any(|family| !SUPPORTED_FAMILIES.contains(family))
    });
    if let Some(nemesis) = unsupported {
        return Err(DriveError::Refused(nemesis.name));
    }
    let nemeses: Vec<_> = nemeses.into_iter().map(|nemesis| (nemesis, 1000)).collect();
    Ok(crate::plan::faults::generate_schedule(seed, &nemeses, cluster, config.length, None))
}

/// Machines of which nothing is known but their names.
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

/// Its name in version 0.1.0.
#[deprecated(since = "0.2.0", note = "renamed to `HistoryWriter`")]
pub type Scribe = HistoryWriter;

/// Writes the history of a simulation; clones write the same one.
#[derive(Clone, Default)]
pub struct HistoryWriter {
    history_writer: SharedHistory,
    process_count: Rc<Cell<u64>>,
}

impl HistoryWriter {
    /// A client, which asks one thing at a time.
    pub fn client(&self) -> Client {
        Client { writer: self.clone(), process: self.next_process() }
    }

    fn next_process(&self) -> u64 {
        self.process_count.replace(self.process_count.get() + 1)
    }
}

/// A client whose operations are written down.
pub struct Client {
    writer: HistoryWriter,
    process: u64,
}

impl Client {
    /// Does one operation at `host`, recorded on both ends. The error of `call` says what may be concluded from it.
    pub async fn invoke(
        &mut self,
        host: &str,
        op: &Op,
        call: impl Future<Output = Result<Value, CallError>>,
    ) -> Result<Value, CallError> {
        let (host, f): (Arc<str>, Arc<str>) = (host.into(), op.f.as_str().into());
        let record = |process, kind, value, error| {
            self.writer.history_writer.record_client_event(ClientEvent {
                process,
                node: &host,
                kind,
                f: &f,
                key: op.key_value(),
                value,
                error,
            });
        };
        record(self.process, Kind::Invoke, op.value(), None);
        let result = call.await;
        let error = result.as_ref().err().map(ToString::to_string);
        match outcome(&result, false) {
            Outcome::Ok(value) => record(self.process, Kind::Ok, value.clone(), None),
            Outcome::Fail => record(self.process, Kind::Fail, op.value(), error),
            Outcome::Info => {
                record(self.process, Kind::Info, op.value(), error);
                // It may take effect at any time: this process never asks again.
                self.process = self.writer.next_process();
            }
        }
        result
    }
}
