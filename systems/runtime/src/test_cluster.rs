//! A small simulated cluster for the unit tests of this crate and of the example systems.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::future::Future;
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use turmoil::Sim;

use crate::net::Net;
use crate::net::conditions::LinkConditions;
use crate::net::message_log::Recorder;
use crate::net::tcp::boot;
use crate::node::clock::Clock;
use crate::node::disk::SimulatedDisk;
use crate::node::lifecycle::Lifecycle;
use crate::node::monitor::InvariantMonitor;
use crate::node::pause::PauseGate;
use crate::node::rng::labeled_rng;
use crate::node::skipped_time::SkippedTime;
use crate::node::{Node, NodeError, NodeFuture};
use crate::system::parameters::Parameters;

/// A cluster whose nodes all run the same code.
pub struct Cluster {
    /// The turmoil simulation that runs the nodes.
    pub sim: Sim<'static>,
    /// The fault conditions on the links between hosts.
    pub links: LinkConditions,
    /// The pause gate of each node, keyed by node name.
    pub pause_gates: BTreeMap<String, PauseGate>,
    /// The disk of each node, keyed by node name.
    pub disks: BTreeMap<String, SimulatedDisk>,
}

/// Creates a standalone node that uses this disk and has no peers.
pub fn standalone_node(name: &str, disk: &SimulatedDisk) -> Node {
    Node {
        id: name.into(),
        peers: Vec::new(),
        cookie: "cookie".into(),
        skipped_time: SkippedTime::default(),
        parameters: Parameters::DEFAULTS,
        rng: labeled_rng(1, name),
        disk: disk.disk(),
        clock: Clock::default(),
        net: Net::simulated(name.into(), Recorder::default(), LinkConditions::without_faults(1)),
        board: InvariantMonitor::default(),
        lifecycle: Lifecycle::fixed(&name.into(), [name.into()]),
    }
}

impl Cluster {
    /// Starts a cluster with the nodes `n1` to `n<node_count>`.
    pub fn start_node(node_count: usize, start: impl Fn(Node) -> NodeFuture + Clone + 'static) -> Cluster {
        let sim = turmoil::Builder::new()
            .epoch(SystemTime::UNIX_EPOCH)
            .rng_seed(1)
            .tick_duration(Duration::from_millis(5))
            .min_message_latency(Duration::from_millis(5))
            .max_message_latency(Duration::from_millis(5))
            .simulation_duration(Duration::from_mins(10))
            .tcp_capacity(4096)
            .udp_capacity(crate::net::datagram::QUEUE_CAPACITY)
            .build();
        let (links, monitor) = (LinkConditions::without_faults(1).with_kernels(), InvariantMonitor::default());
        let mut cluster = Cluster { sim, links, pause_gates: BTreeMap::new(), disks: BTreeMap::new() };
        let node_names: Vec<Arc<str>> = (1..=node_count).map(|n| format!("n{n}").into()).collect();
        for name in &node_names {
            let (gate, disk) = (PauseGate::default(), SimulatedDisk::default());
            let node = Node {
                peers: node_names.iter().filter(|peer| *peer != name).cloned().collect(),
                net: Net::simulated(name.clone(), Recorder::default(), cluster.links.clone()),
                board: monitor.clone(),
                lifecycle: Lifecycle::fixed(name, node_names.clone()),
                ..standalone_node(name, &disk)
            };
            cluster.pause_gates.insert(name.to_string(), gate.clone());
            cluster.disks.insert(name.to_string(), disk);
            let start = start.clone();
            let kernel = cluster.links.kernel(name);
            cluster
                .sim
                .host(name.as_ref(), move || boot(kernel.clone(), || gate.clone().run_gated(start(node.clone()))));
        }
        cluster
    }

    /// Kills the process of `host`. Its kernel closes the connections and refuses new ones.
    pub fn kill(&mut self, host: &str) {
        self.links.kernel(host).expect("the hosts have kernels").kill_process();
        self.sim.bounce(host);
    }

    /// Starts the process of `host` again, and kills it first if it is running.
    pub fn restart(&mut self, host: &str) {
        self.links.kernel(host).expect("the hosts have kernels").allow_process();
        self.sim.bounce(host);
    }

    /// Runs `client` on a separate host and returns its result.
    pub fn run_client<T: 'static, F: Future<Output = T> + 'static>(&mut self, client: impl FnOnce(Net) -> F) -> T {
        self.run_client_with_hook(client, |_, _| ())
    }

    /// Runs `client` on a separate host and returns its result. Calls `after_step` after every simulation step with the
    /// simulated time in milliseconds.
    pub fn run_client_with_hook<T: 'static, F: Future<Output = T> + 'static>(
        &mut self,
        client: impl FnOnce(Net) -> F,
        mut after_step: impl FnMut(&mut Cluster, u64),
    ) -> T {
        let result = Rc::new(RefCell::new(None));
        let client_name = format!("client-{}", self.sim.elapsed().as_millis());
        let client_future =
            client(Net::simulated(client_name.as_str().into(), Recorder::default(), self.links.clone()));
        let result_slot = result.clone();
        let client_future = boot(self.links.kernel(&client_name), || client_future);
        self.sim.client(client_name, async move {
            *result_slot.borrow_mut() = Some(client_future.await);
            Ok::<_, NodeError>(())
        });
        while result.borrow().is_none() {
            self.sim.step().expect("no host should exit");
            let now_ms = u64::try_from(self.sim.elapsed().as_millis()).unwrap_or(u64::MAX);
            after_step(self, now_ms);
        }
        result.take().expect("the loop exits only after the result is set")
    }
}
