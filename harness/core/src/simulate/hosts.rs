//! The hosts of a run: the nodes and Redis, and their simulated machines, which persist across process restarts.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use netsplit_nemesis::Step;
use netsplit_nemesis::inject::{Machine, Machines, ProgramFaultEvent, ThreadControl};
use netsplit_runtime::net::Net;
use netsplit_runtime::net::conditions::LinkConditions;
use netsplit_runtime::net::message_log::Recorder;
use netsplit_runtime::node::clock::{Clock, START_TIME};
use netsplit_runtime::node::disk::{DiskFault, SimulatedDisk};
use netsplit_runtime::node::monitor::InvariantMonitor;
use netsplit_runtime::node::pause::PauseGate;
use netsplit_runtime::node::rng::labeled_rng;
use netsplit_runtime::node::{Node, REDIS_HOST};
use netsplit_runtime::redis::host;
use netsplit_runtime::system::parameters::Parameters;
use turmoil::Sim;

use super::SimulationError;
use super::leader::LeaderTracker;
use super::processes::Programs;
use super::supervisor::Supervisor;
use crate::plan::PROMPT_REPLICATION_FORMAT;
use crate::plan::case::Case;
use crate::recording::log;
use crate::simulate::redis_kind::Redis;

/// The secret that the nodes of a run share.
const CLUSTER_SECRET: &str = "netsplit";

/// All hosts except the client host.
pub(crate) struct Hosts {
    machines: BTreeMap<String, Machine>,
    redis: Redis,
    recorder: Recorder,
    link_conditions: LinkConditions,
    timeout_scale: u32,
    parameters: Parameters,
    monitor: InvariantMonitor,
    supervisor: Supervisor,
    /// The real programs, if any host runs one.
    programs: Option<Programs>,
    /// The observed leader among the real programs.
    pub(super) leader_tracker: LeaderTracker,
}

impl Hosts {
    pub(crate) fn new(
        case: &Case,
        recorder: Recorder,
        redis: Redis,
        supervisor: Supervisor,
        monitor: InvariantMonitor,
    ) -> Result<Hosts, SimulationError> {
        let machine = |host: &String| Machine {
            disk: SimulatedDisk::with_sync_latency(case.sync_latency(host)),
            // The clocks of programs are set between two steps, so use a time source that also works there.
            clock: Clock::from_time_source(|| START_TIME + log::now()),
            pause_gate: PauseGate::for_host(host),
            threads: ThreadControl::default(),
        };
        let mut machines: BTreeMap<String, Machine> =
            case.cluster().hosts().into_iter().map(|host| (host.clone(), machine(&host))).collect();
        // A service of an application can also be called `redis`, but that is an ordinary node.
        if let Some(machine) = machines.get_mut(REDIS_HOST).filter(|_| case.system.redis.is_some()) {
            machine.disk = redis.disk.clone();
        }
        let programs = Programs::new(case, &machines)?;
        let link_conditions = LinkConditions::without_faults(case.seed);
        Ok(Hosts {
            machines,
            redis,
            recorder,
            link_conditions,
            timeout_scale: case.node_timeout_scale(),
            parameters: if case.format < PROMPT_REPLICATION_FORMAT {
                case.variant().parameters_with_batches()
            } else {
                case.variant().parameters
            },
            monitor,
            supervisor,
            programs,
            leader_tracker: LeaderTracker::default(),
        })
    }

    /// Returns the network handle for `host`.
    pub(crate) fn net(&self, host: &str) -> Net {
        Net::simulated(host.into(), self.recorder.clone(), self.link_conditions.clone())
            .with_timeout_scale(self.timeout_scale)
            .with_parameters(self.parameters)
    }

    /// Registers every host with the simulation, which starts it now and again after every crash.
    pub(crate) fn start(&self, sim: &mut Sim<'_>, case: &Case) {
        let system = case.system;
        if let Some((programs, node_index)) = self.find_program(REDIS_HOST).filter(|_| system.redis.is_some()) {
            self.start_program(sim, programs, node_index, REDIS_HOST);
        } else if let Some(fsync) = system.redis {
            let (net, redis, gate) =
                (self.net(REDIS_HOST), self.redis.clone(), self.machines[REDIS_HOST].pause_gate.clone());
            let (supervisor, monitor) = (self.supervisor.clone(), self.monitor.clone());
            sim.host(REDIS_HOST, move || {
                let (net, redis, monitor) = (net.clone(), redis.clone(), monitor.clone());
                let process = Box::pin(async move { host::serve(net, redis.start(&monitor)?, fsync).await });
                supervisor.clone().supervise(REDIS_HOST.to_owned(), gate.clone(), process)
            });
        }
        if let Some(protocol) = case.deployment().message_protocol() {
            protocol.start_services(sim, case.seed, &|name| self.net(name));
        }
        for name in &case.nodes {
            match self.find_program(name) {
                Some((programs, node_index)) => self.start_program(sim, programs, node_index, name),
                None => self.start_node(sim, case, name),
            }
        }
    }

    fn start_program(&self, sim: &mut Sim<'_>, programs: &Programs, node_index: usize, name: &str) {
        let (programs, net, gate) = (programs.clone(), self.net(name), self.machines[name].pause_gate.clone());
        let (supervisor, name) = (self.supervisor.clone(), name.to_owned());
        sim.host(name.clone(), move || {
            let process = Box::pin(programs.clone().run_node(node_index, net.clone()));
            supervisor.clone().supervise(name.clone(), gate.clone(), process)
        });
    }

    /// Returns the simulated disk of each host. Real programs do not store their files there.
    pub(crate) fn disks(&self) -> BTreeMap<String, SimulatedDisk> {
        self.machines.iter().map(|(host, machine)| (host.clone(), machine.disk.clone())).collect()
    }

    /// Returns the real programs of the run, if there are any.
    pub(crate) fn programs(&self) -> Option<Programs> {
        self.programs.clone()
    }

    /// Returns the programs and the node index of `host`, if the host runs a real program.
    fn find_program(&self, host: &str) -> Option<(&Programs, usize)> {
        let programs = self.programs.as_ref()?;
        Some((programs, programs.find_node_index(host)?))
    }

    /// Registers a Rust node. Each incarnation of the node gets its own RNG.
    fn start_node(&self, sim: &mut Sim<'_>, case: &Case, name: &str) {
        let id: Arc<str> = name.into();
        let peers: Vec<Arc<str>> =
            case.nodes.iter().filter(|peer| *peer != name).map(|peer| peer.as_str().into()).collect();
        let (net, monitor, machine) = (self.net(name), self.monitor.clone(), self.machines[name].clone());
        let (seed, system, incarnation_counter) = (case.seed, case.system, Cell::new(0_u64));
        let supervisor = self.supervisor.clone();
        sim.host(name, move || {
            let incarnation = incarnation_counter.replace(incarnation_counter.get() + 1);
            let node = Node {
                id: id.clone(),
                peers: peers.clone(),
                cookie: CLUSTER_SECRET.into(),
                rng: labeled_rng(seed, &format!("node {id} life {incarnation}")),
                disk: machine.disk.disk(),
                clock: machine.clock.clone(),
                net: net.clone(),
                board: monitor.clone(),
            };
            monitor.record_process_reset(&id);
            supervisor.clone().supervise(id.to_string(), machine.pause_gate.clone(), (system.start)(node))
        });
    }
}

impl Machines for Hosts {
    fn crashed(&mut self, host: &str) {
        if let Some((programs, node_index)) = self.find_program(host) {
            programs.kill(node_index);
        } else {
            self.monitor.record_process_reset(&host.into());
        }
    }

    fn lost_power(&mut self, host: &str, torn_permille: u16) -> u64 {
        if let Some((programs, node_index)) = self.find_program(host) {
            return programs.lose_power(node_index, torn_permille);
        }
        let Some(Machine { disk, .. }) = self.machines.get(host) else { return 0 };
        let previous_fault = disk.current_fault();
        disk.set_fault(DiskFault { torn_permille, ..previous_fault });
        let lost_bytes = disk.lose_unsynced() as u64;
        disk.set_fault(previous_fault);
        lost_bytes
    }

    fn forgot(&mut self, host: &str) -> u64 {
        if let Some((programs, node_index)) = self.find_program(host) {
            return programs.wipe_disk(node_index);
        }
        self.machines.get(host).map_or(0, |machine| machine.disk.wipe() as u64)
    }

    fn machine(&self, host: &str) -> Option<&Machine> {
        self.machines.get(host)
    }

    fn flip_bit(&mut self, host: &str, at_permille: u16, bit: u8) -> bool {
        if let Some((programs, node_index)) = self.find_program(host) {
            return programs.flip_bit(node_index, at_permille, bit);
        }
        self.machines.get(host).is_some_and(|machine| machine.disk.flip_bit(at_permille, bit))
    }

    fn reconnected(&mut self, a: &str, b: &str) {
        if let Some(programs) = &self.programs {
            programs.lose_connections(a, b);
        }
    }

    fn widened(&mut self, from: &str, to: &str, delay: Duration) {
        if let Some(programs) = &self.programs {
            programs.flush_throttled_link(from, to, delay);
        }
    }

    fn begin_program_fault(&mut self, step: &Step, hosts: &[String]) {
        if let Some(programs) = &self.programs {
            programs.begin_fault(step, hosts);
        }
    }

    fn end_program_fault(&mut self, step_id: u32) {
        if let Some(programs) = &self.programs {
            programs.end_fault(step_id);
        }
    }

    fn is_shutting_down(&self, step_id: u32) -> bool {
        self.programs.as_ref().is_some_and(|programs| programs.is_shutting_down(step_id))
    }

    fn poll_program_faults(&mut self) -> Vec<ProgramFaultEvent> {
        self.programs.as_ref().map(Programs::poll_faults).unwrap_or_default()
    }

    fn link_conditions(&self) -> &LinkConditions {
        &self.link_conditions
    }

    fn leader(&self) -> Option<String> {
        self.monitor.leader().map(|leader| leader.to_string()).or_else(|| self.leader_tracker.likely_leader())
    }
}
