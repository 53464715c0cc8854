//! The hosts of a run: the nodes and Redis, and their simulated machines, which persist across process restarts.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use futures::future::select;
use netsplit_nemesis::inject::{FaultImpacts, Machine, Machines, ProgramFaultEvent, ThreadControl};
use netsplit_nemesis::{Fault, Step};
use netsplit_runtime::net::Net;
use netsplit_runtime::net::conditions::LinkConditions;
use netsplit_runtime::net::message_log::Recorder;
use netsplit_runtime::net::tcp::{Kernel, boot};
use netsplit_runtime::node::clock::{Clock, START_TIME};
use netsplit_runtime::node::disk::{Backup, DiskFault, SimulatedDisk};
use netsplit_runtime::node::lifecycle::StartReason;
use netsplit_runtime::node::lifecycle::operated::receive_member_lists;
use netsplit_runtime::node::monitor::InvariantMonitor;
use netsplit_runtime::node::pause::PauseGate;
use netsplit_runtime::node::process::Process;
use netsplit_runtime::node::rng::labeled_rng;
use netsplit_runtime::node::skipped_time::{MAX_AWAITED_LIFETIME, SkippedTime};
use netsplit_runtime::node::{Node, NodeFuture, REDIS_HOST};
use netsplit_runtime::redis::{AppendFsync, EmbeddedRedis, host};
use netsplit_runtime::system::parameters::{Parameters, Value};
use turmoil::Sim;

use super::connection_faults::ConnectionFaults;
use super::operator::{GracefulStops, Operator};
use super::supervisor::Supervisor;
use crate::plan::case::Case;
use crate::plan::{CLIENTS, to_millis};
use crate::recording::log_capture;

/// The secret that the nodes of a run share.
const CLUSTER_SECRET: &str = "netsplit";

/// All hosts except the client host. Clones refer to the same hosts.
#[derive(Clone)]
pub struct Hosts {
    /// The disk, the clock and the pause gate of each host.
    pub machines: BTreeMap<String, Machine>,
    pub(super) link_conditions: LinkConditions,
    connection_faults: ConnectionFaults,
    /// The effects of the actions that have started since the last poll.
    started_actions: Vec<ProgramFaultEvent>,
    timeout_scale: u32,
    parameters: Parameters,
    pub(super) recorder: Recorder,
    pub(super) monitor: InvariantMonitor,
    pub(super) supervisor: Supervisor,
    pub(super) operator: Operator,
    graceful_stops: GracefulStops,
    /// The last copy of each host's disk.
    backups: Rc<RefCell<BTreeMap<String, Backup>>>,
    is_resized: bool,
}

impl Hosts {
    pub(super) fn new(case: &Case, impacts: FaultImpacts) -> Hosts {
        let mut machines = BTreeMap::new();
        for host in case.cluster().hosts() {
            let machine = Machine {
                disk: SimulatedDisk::with_sync_latency(case.sync_latency(&host)),
                // Unlike turmoil's clock, this time source also works between two steps.
                clock: Clock::from_time_source(|| {
                    START_TIME + Process::current_time().unwrap_or_else(log_capture::now)
                }),
                pause_gate: PauseGate::for_host(&host),
                threads: ThreadControl::default(),
            };
            machines.insert(host, machine);
        }

        let monitor = InvariantMonitor::default();
        Hosts {
            machines,
            link_conditions: LinkConditions::without_faults(case.seed).with_kernels(),
            connection_faults: ConnectionFaults::default(),
            started_actions: Vec::new(),
            timeout_scale: case.node_timeout_scale(),
            parameters: node_parameters(case),
            recorder: Recorder::default(),
            operator: Operator::new(case, impacts, monitor.clone()),
            monitor,
            supervisor: Supervisor::default(),
            graceful_stops: GracefulStops::default(),
            backups: Rc::default(),
            is_resized: case.schedule.iter().any(|step| matches!(step.fault, Fault::Leave { .. })),
        }
    }

    /// Returns the network handle for `host`.
    pub fn net(&self, host: &str) -> Net {
        Net::simulated(host.into(), self.recorder.clone(), self.link_conditions.clone())
            .with_timeout_scale(self.timeout_scale)
    }

    /// Returns a function that tells why a process on `host` would start at the time of the call.
    pub fn start_reason_of(&self, host: &str) -> impl Fn() -> StartReason + use<> {
        let operator = self.operator.clone();
        let host = host.to_owned();
        move || operator.start_reason(&host)
    }

    /// Returns the simulated disk of each host.
    pub fn disks(&self) -> BTreeMap<String, SimulatedDisk> {
        self.machines.iter().map(|(host, machine)| (host.clone(), machine.disk.clone())).collect()
    }

    /// Registers a node that runs the system's code.
    pub fn start_node(&self, sim: &mut Sim<'_>, case: &Case, name: &str) {
        let id: Arc<str> = name.into();
        let peers: Vec<Arc<str>> =
            case.nodes.iter().filter(|peer| *peer != name).map(|peer| peer.as_str().into()).collect();
        let net = self.net(name);
        let monitor = self.monitor.clone();
        let machine = self.machines[name].clone();
        let supervisor = self.supervisor.clone();
        let operator = self.operator.clone();
        let is_resized = self.is_resized;
        let parameters = self.parameters;
        let seed = case.seed;
        let system = case.system;
        let skipped_time = skipped_time(case);
        let start_count = Cell::new(0_u64);

        self.add_host(sim, name, move || {
            // A restarted node must not repeat the random choices of its previous life.
            let incarnation = start_count.replace(start_count.get() + 1);
            let node = Node {
                id: id.clone(),
                peers: peers.clone(),
                cookie: CLUSTER_SECRET.into(),
                parameters,
                rng: labeled_rng(seed, &format!("node {id} life {incarnation}")),
                disk: machine.disk.disk(),
                clock: machine.clock.clone(),
                net: net.clone(),
                board: monitor.clone(),
                lifecycle: operator.start_process(&id),
                skipped_time: skipped_time.clone(),
            };

            monitor.record_process_reset(&id);
            let gate = machine.pause_gate.clone();
            let process = Process::for_node(&node, gate.clone(), log_capture::time_between_steps());
            let mut main_task = (system.start)(node.clone());
            if is_resized {
                main_task =
                    Box::pin(select(main_task, Box::pin(receive_member_lists(node))).map(|end| end.factor_first().0));
            }
            process.run(supervisor.clone().supervise(id.to_string(), gate, main_task))
        });
    }

    /// Registers the simulated Redis, if the system uses Redis. Each start loads the append-only file from its disk.
    pub fn start_redis(&self, sim: &mut Sim<'_>, case: &Case) {
        let Some(fsync) = case.system.redis else { return };
        let appendfsync = AppendFsync::of_host(fsync, self.parameters);
        let net = self.net(REDIS_HOST);
        let monitor = self.monitor.clone();
        let machine = self.machines[REDIS_HOST].clone();

        self.start_process(sim, REDIS_HOST, move || {
            let net = net.clone();
            let monitor = monitor.clone();
            let Machine { disk, clock, .. } = machine.clone();
            Box::pin(async move {
                let redis = EmbeddedRedis::load(disk.disk(), fsync.torn_transaction_policy())?
                    .with_clock(clock)
                    .with_monitor(&monitor, &REDIS_HOST.into());
                host::serve(net, redis, appendfsync).await
            })
        });
    }

    /// Registers a host with the simulation, which calls `start` now and again after every crash.
    pub fn start_process(&self, sim: &mut Sim<'_>, name: &str, start: impl Fn() -> NodeFuture + 'static) {
        let supervisor = self.supervisor.clone();
        let gate = self.machines[name].pause_gate.clone();
        let host = name.to_owned();

        self.add_host(sim, name, move || supervisor.clone().supervise(host.clone(), gate.clone(), start()));
    }

    /// Registers a host that runs its kernel, and the process from `start` unless a fault keeps it down.
    fn add_host<F>(&self, sim: &mut Sim<'_>, name: &str, start: impl Fn() -> F + 'static)
    where
        F: Future<Output = turmoil::Result> + 'static,
    {
        let kernel = self.kernel(name);
        sim.host(name, move || boot(kernel.clone(), &start));
    }

    /// Registers a host that no fault stops. The simulation ends when all such hosts have finished their `task`.
    pub fn start_client(&self, sim: &mut Sim<'_>, name: &str, task: impl Future<Output = turmoil::Result> + 'static) {
        let operator =
            (self.is_resized && name == CLIENTS).then(|| self.operator.clone().send_member_lists(self.net(name)));
        let task = async move {
            let _operator_task = operator.map(tokio::task::spawn_local);
            task.await
        };
        sim.client(name, boot(self.kernel(name), || task));
    }

    /// Returns the kernel of `host`, if the hosts of this run have kernels.
    pub(super) fn kernel(&self, host: &str) -> Option<Kernel> {
        self.link_conditions.kernel(host)
    }
}

fn skipped_time(case: &Case) -> SkippedTime {
    let expiry = case.settled_at().saturating_sub(Duration::from_millis(case.tick_ms));
    SkippedTime {
        warm_up: case.past_traffic.clone().map(|traffic| (case.main_phase().start, Arc::new(traffic))),
        expiry: (case.variant().cache_lifetime > MAX_AWAITED_LIFETIME).then_some(expiry),
    }
}

impl Machines for Hosts {
    fn machine(&self, host: &str) -> Option<&Machine> {
        self.machines.get(host)
    }

    fn link_conditions(&self) -> &LinkConditions {
        &self.link_conditions
    }

    fn leader(&self) -> Option<String> {
        self.monitor.leader().map(|leader| leader.to_string())
    }

    fn crashed(&mut self, host: &str) {
        self.monitor.record_process_reset(&host.into());
    }

    fn lost_power(&mut self, host: &str, torn_permille: u16) -> u64 {
        let Some(Machine { disk, .. }) = self.machines.get(host) else { return 0 };

        let previous_fault = disk.current_fault();
        disk.set_fault(DiskFault { torn_permille, ..previous_fault });
        let lost_bytes = disk.lose_unsynced() as u64;
        disk.set_fault(previous_fault);

        lost_bytes
    }

    fn forgot(&mut self, host: &str) -> u64 {
        self.machines.get(host).map_or(0, |machine| machine.disk.wipe() as u64)
    }

    fn back_up(&mut self, host: &str) {
        if let Some(machine) = self.machines.get(host) {
            self.backups.borrow_mut().insert(host.to_owned(), machine.disk.back_up());
        }
    }

    fn restore(&mut self, host: &str) {
        if let Some(backup) = self.backups.borrow_mut().remove(host) {
            self.machines[host].disk.restore(backup);
        }
    }

    fn flip_bit(&mut self, host: &str, at_permille: u16, bit: u8) -> bool {
        self.machines.get(host).is_some_and(|machine| machine.disk.flip_bit(at_permille, bit))
    }

    fn begin_program_fault(&mut self, step: &Step, hosts: &[String]) {
        self.connection_faults.begin(step, hosts, self.machines.keys());
        self.graceful_stops.begin(step, hosts, to_millis(log_capture::time_between_steps()));

        let Fault::Exec { command, .. } = &step.fault else { return };
        for process in hosts.iter().filter_map(|host| Process::on_host(host)) {
            if process.start_action(command) {
                self.started_actions.push(ProgramFaultEvent::Effect { step_id: step.id, label: "actions started" });
            }
        }
    }

    fn end_program_fault(&mut self, step_id: u32) {
        self.connection_faults.end(step_id);
        self.graceful_stops.end(step_id);
    }

    fn is_shutting_down(&self, step_id: u32) -> bool {
        self.graceful_stops.is_shutting_down(step_id)
    }

    fn poll_program_faults(&mut self) -> Vec<ProgramFaultEvent> {
        let mut events = self.connection_faults.poll(&self.link_conditions);
        events.append(&mut self.started_actions);
        events.extend(self.graceful_stops.poll(to_millis(log_capture::time_between_steps())));
        events
    }
}

/// Returns the parameters in the system's name, followed by the thresholds that the plan makes small.
fn node_parameters(case: &Case) -> Parameters {
    let given = case.variant().parameters;
    let small: Vec<_> =
        case.small_thresholds().map(|(parameter, value)| (parameter.name, Value::Count(value))).collect();
    if small.is_empty() { given } else { Parameters([given.0, &small].concat().leak()) }
}
