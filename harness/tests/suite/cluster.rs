//! Runs a three-node cluster of any system in a simulation. A test scenario sends HTTP requests to the nodes and can
//! inject faults between requests.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use http_body_util::Full;
use hyper::{Request, Response};
use netsplit_runtime::net::http::Client;
use netsplit_runtime::node::clock::Clock;
use netsplit_runtime::node::disk::SimulatedDisk;
use netsplit_runtime::node::lifecycle::Lifecycle;
use netsplit_runtime::node::rng::labeled_rng;
use netsplit_runtime::node::skipped_time::SkippedTime;
use netsplit_runtime::redis::aof::TornTransactionPolicy;
use netsplit_runtime::redis::{AppendFsync, EmbeddedRedis, host};
use netsplit_runtime::system::parameters::Parameters;
use netsplit_systems::net::Net;
use netsplit_systems::net::conditions::LinkConditions;
use netsplit_systems::net::message_log::Recorder;
use netsplit_systems::node::monitor::InvariantMonitor;
use netsplit_systems::node::{Node, NodeError, REDIS_HOST};
use netsplit_systems::system::System;
use turmoil::Sim;

/// The names of the cluster's three nodes.
pub(crate) const NODES: [&str; 3] = ["n1", "n2", "n3"];

/// A host action that the scenario has requested. The action is applied between two simulation steps.
enum HostAction {
    Crash(String),
    LosePower(String),
    EraseDisk(String),
    Restart(String),
}

/// The handle that a scenario uses to send requests and inject faults.
pub(crate) struct TestCluster {
    client: Client,
    pending_actions: Rc<RefCell<Vec<HostAction>>>,
}

/// An HTTP response. If the request failed without a response, `status` is 0 and `body` holds the error message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct HttpResponse {
    pub(crate) status: u16,
    pub(crate) headers: BTreeMap<String, String>,
    pub(crate) body: String,
}

/// Starts three nodes of `system`, waits long enough for a leader election, and then runs `scenario` and returns its
/// result.
pub(crate) fn run_scenario<T: 'static>(
    system: &'static System,
    scenario: impl AsyncFnOnce(&mut TestCluster) -> T + 'static,
) -> T {
    run_scenario_with_cookies(system, |_| "cookie", scenario)
}

/// Like [`run_scenario`], but calls `cookie_for_node` with each node's name to get the node's cluster cookie.
pub(crate) fn run_scenario_with_cookies<T: 'static>(
    system: &'static System,
    cookie_for_node: fn(&str) -> &'static str,
    scenario: impl AsyncFnOnce(&mut TestCluster) -> T + 'static,
) -> T {
    let mut sim = build_simulation();
    let link_conditions = LinkConditions::without_faults(1);
    let mut disks = BTreeMap::from([(REDIS_HOST.to_owned(), SimulatedDisk::default())]);
    start_redis(&mut sim, system, &link_conditions, &disks[REDIS_HOST]);
    let monitor = InvariantMonitor::default();
    for name in NODES {
        let disk = disks.entry(name.to_owned()).or_default();
        start_node(&mut sim, system, (name, cookie_for_node(name)), disk, &link_conditions, &monitor);
    }
    let (pending_actions, result) = (Rc::new(RefCell::new(Vec::new())), Rc::new(RefCell::new(None)));
    let client =
        Client::new(Net::simulated("client".into(), Recorder::default(), link_conditions), Duration::from_secs(1));
    let mut cluster = TestCluster { client, pending_actions: pending_actions.clone() };
    let result_slot = result.clone();
    sim.client("client", async move {
        cluster.sleep_ms(1500).await;
        *result_slot.borrow_mut() = Some(scenario(&mut cluster).await);
        Ok::<_, NodeError>(())
    });
    while result.borrow().is_none() {
        sim.step().expect("no host ends");
        for action in pending_actions.take() {
            match action {
                HostAction::Crash(host) => sim.crash(host),
                HostAction::LosePower(host) => {
                    sim.crash(host.as_str());
                    disks[&host].lose_unsynced();
                }
                HostAction::EraseDisk(host) => {
                    sim.crash(host.as_str());
                    disks[&host].wipe();
                }
                HostAction::Restart(host) => sim.bounce(host),
            }
        }
    }
    result.take().expect("the loop ends when there is one")
}

fn build_simulation() -> Sim<'static> {
    let tick = Duration::from_millis(5);
    let mut builder = turmoil::Builder::new();
    builder.epoch(SystemTime::UNIX_EPOCH).rng_seed(1).tick_duration(tick).tcp_capacity(4096);
    builder.min_message_latency(tick).max_message_latency(tick).simulation_duration(Duration::from_mins(10));
    builder.build()
}

fn start_redis(sim: &mut Sim<'_>, system: &System, link_conditions: &LinkConditions, disk: &SimulatedDisk) {
    let Some(fsync) = system.redis else { return };
    let (net, disk) = (Net::simulated(REDIS_HOST.into(), Recorder::default(), link_conditions.clone()), disk.clone());
    sim.host(REDIS_HOST, move || {
        let (net, disk) = (net.clone(), disk.clone());
        async move {
            host::serve(
                net,
                EmbeddedRedis::load(disk.disk(), TornTransactionPolicy::CutOff)?,
                AppendFsync::of_host(fsync, Parameters::DEFAULTS),
            )
            .await
        }
    });
}

fn start_node(
    sim: &mut Sim<'_>,
    system: &'static System,
    (name, cookie): (&str, &'static str),
    disk: &SimulatedDisk,
    link_conditions: &LinkConditions,
    monitor: &InvariantMonitor,
) {
    let id: Arc<str> = name.into();
    let peers: Vec<Arc<str>> = NODES.iter().filter(|peer| **peer != name).map(|peer| (*peer).into()).collect();
    let (net, disk, start_count) =
        (Net::simulated(id.clone(), Recorder::default(), link_conditions.clone()), disk.clone(), Cell::new(0));
    let monitor = monitor.clone();
    sim.host(name, move || {
        start_count.set(start_count.get() + 1);
        (system.start)(Node {
            id: id.clone(),
            peers: peers.clone(),
            cookie: cookie.into(),
            skipped_time: SkippedTime::default(),
            parameters: Parameters::DEFAULTS,
            rng: labeled_rng(start_count.get(), &id),
            disk: disk.disk(),
            clock: Clock::default(),
            net: net.clone(),
            board: monitor.clone(),
            lifecycle: Lifecycle::fixed(&id, NODES.map(Arc::from)),
        })
    });
}

impl TestCluster {
    /// Sends an HTTP request to `node`. A non-empty `body` is sent as a URL-encoded form.
    pub(crate) async fn request(
        &mut self,
        node: &str,
        method: &str,
        path: &str,
        headers: &[(&str, &str)],
        body: &str,
    ) -> HttpResponse {
        let mut request = Request::builder().method(method).uri(path).header("host", node);
        if !body.is_empty() {
            request = request.header("content-type", "application/x-www-form-urlencoded");
        }
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        let request = request
            .body(Full::new(Bytes::copy_from_slice(body.as_bytes())))
            .expect("the tests send only supported requests");
        match self.client.call(&node.into(), request).await {
            Ok(response) => HttpResponse::from_response(&response),
            Err(error) => HttpResponse { status: 0, headers: BTreeMap::new(), body: error.to_string() },
        }
    }

    /// Creates a short link for `url`.
    pub(crate) async fn create_link(&mut self, node: &str, url: &str) -> HttpResponse {
        self.request(node, "POST", "/", &[], &format!("url={url}")).await
    }

    /// Requests the short link `code`. The redirect is returned, not followed.
    pub(crate) async fn lookup_link(&mut self, node: &str, code: &str) -> HttpResponse {
        self.request(node, "GET", &format!("/{code}"), &[], "").await
    }

    /// Returns whether `node` has the link `code` in its local cache. The node does not consult any other host.
    pub(crate) async fn has_cached(&mut self, node: &str, code: &str) -> bool {
        let response =
            self.request(node, "GET", &format!("/{code}"), &[("cache-control", "max-stale, Only-If-Cached")], "").await;
        assert!([302, 504].contains(&response.status), "{response:?}");
        response.status == 302
    }

    /// Returns each node's report of the redirect count for the link `code`.
    pub(crate) async fn redirect_counts(&mut self, code: &str) -> [String; 3] {
        let mut counts = <[String; 3]>::default();
        for (count, node) in counts.iter_mut().zip(NODES) {
            *count = self.request(node, "GET", &format!("/{code}/aggregates"), &[], "").await.body;
        }
        counts
    }

    /// Partitions the hosts in `side_a` from the hosts in `side_b`. All messages between the two groups are dropped.
    #[expect(clippy::unused_self, reason = "network faults are requested through the scene")]
    pub(crate) fn partition(&self, side_a: &[&str], side_b: &[&str]) {
        host_pairs(side_a, side_b).for_each(|(host_a, host_b)| turmoil::partition(host_a, host_b));
    }

    /// Heals the partition between the two groups of hosts.
    #[expect(clippy::unused_self, reason = "network faults are requested through the scene")]
    pub(crate) fn heal(&self, side_a: &[&str], side_b: &[&str]) {
        host_pairs(side_a, side_b).for_each(|(host_a, host_b)| turmoil::repair(host_a, host_b));
    }

    /// Kills the process on `host`.
    pub(crate) fn crash(&self, host: &str) {
        self.pending_actions.borrow_mut().push(HostAction::Crash(host.to_owned()));
    }

    /// Simulates a power loss on `host`, which kills its process and discards unsynced data.
    pub(crate) fn lose_power(&self, host: &str) {
        self.pending_actions.borrow_mut().push(HostAction::LosePower(host.to_owned()));
    }

    /// Kills the process on `host`, and gives the host an empty disk.
    pub(crate) fn erase_disk(&self, host: &str) {
        self.pending_actions.borrow_mut().push(HostAction::EraseDisk(host.to_owned()));
    }

    /// Restarts the process on `host`.
    pub(crate) fn restart(&self, host: &str) {
        self.pending_actions.borrow_mut().push(HostAction::Restart(host.to_owned()));
    }

    /// Sleeps for `ms` milliseconds of simulated time.
    pub(crate) async fn sleep_ms(&self, ms: u64) {
        tokio::time::sleep(Duration::from_millis(ms)).await;
    }
}

fn host_pairs<'a>(side_a: &'a [&'a str], side_b: &'a [&'a str]) -> impl Iterator<Item = (&'a str, &'a str)> {
    side_a.iter().flat_map(|host_a| side_b.iter().map(|host_b| (*host_a, *host_b)))
}

impl HttpResponse {
    fn from_response(response: &Response<Bytes>) -> HttpResponse {
        let header_to_string =
            |value: &hyper::header::HeaderValue| String::from_utf8_lossy(value.as_bytes()).into_owned();
        HttpResponse {
            status: response.status().as_u16(),
            headers: response
                .headers()
                .iter()
                .map(|(name, value)| (name.to_string(), header_to_string(value)))
                .collect(),
            body: String::from_utf8_lossy(response.body()).into_owned(),
        }
    }

    /// Returns the value of the header `name`, or an empty string if the header is missing.
    pub(crate) fn header(&self, name: &str) -> &str {
        self.headers.get(name).map_or("", String::as_str)
    }
}
