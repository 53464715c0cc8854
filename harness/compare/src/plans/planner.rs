//! Routes the requests of a run from the regions to the nodes, and distributes them over clients.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::take;
use std::ops::Range;

use netsplit_runtime::clients::shortener::short_code;
use netsplit_runtime::node::rng::labeled_rng;
use netsplit_runtime::node::skipped_time::{ALL_KEYS, PastTraffic};
use netsplit_workloads::retarget::{RETARGET, WITHOUT_CLICK, initial_url};
use netsplit_workloads::{Op, PlannedOp, Script};
use rand::RngExt;
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha8Rng;

use super::requests::{apply_default_workload, has_independent_requests, to_scripts};
use crate::inputs::regions::Placement;
use crate::inputs::{ComparisonSettings, has_registers};
use crate::plan::case::Case;
use crate::plan::to_millis;
use crate::statistics::{to_f64, to_u64};

/// The most links that one client creates before the main phase.
const LINKS_PER_CLIENT: usize = 3;

/// The longest replication delay that the probes wait for.
const MAX_SETTLE_MS: u64 = 600_000;

/// The purpose and the location of a client.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Client {
    pub(crate) is_probe: bool,
    pub(crate) region: usize,
}

impl Client {
    pub(super) fn workload(region: usize) -> Client {
        Client { is_probe: false, region }
    }

    pub(super) fn probe(region: usize) -> Client {
        Client { is_probe: true, region }
    }
}

/// The clients of a plan, starting with those of the workload. The list is empty if they have no location.
#[derive(Clone, Debug, Default)]
pub(crate) struct Clients(pub(crate) Vec<Client>);

impl Clients {
    /// Returns the client of a process. A client's later processes differ by multiples of the number of clients.
    pub(crate) fn of(&self, process: u64) -> Client {
        let index = usize::try_from(process).ok().and_then(|process| process.checked_rem(self.0.len()));
        index.map_or_default(|index| self.0[index])
    }
}

/// Hosts that clients avoid for a time.
pub(super) struct Avoided {
    pub(super) hosts: Vec<String>,
    /// The period of the fault.
    pub(super) period_ms: Range<u64>,
    /// Whether the hosts are only cut off, so that the clients of their region still reach them and nothing else.
    pub(super) is_isolated: bool,
}

/// Writes the requests of a plan. Times are in milliseconds from the start of the main phase.
pub(super) struct Planner<'a> {
    pub(super) case: &'a mut Case,
    pub(super) placement: &'a Placement,
    pub(super) settings: &'a ComparisonSettings,
    pub(super) rng: ChaCha8Rng,
    pub(super) avoided: Vec<Avoided>,
    /// The requests that do not wait for each other.
    requests: BTreeMap<Client, Vec<PlannedOp>>,
    /// The scripts of the clients whose requests do wait for each other.
    sessions: Vec<(Client, Script)>,
    /// The setup, the final reads and the keys of the default workload, if the run has it.
    setup: Vec<Op>,
    final_reads: Vec<Op>,
    quiet_phase: Vec<Op>,
    taken_keys: BTreeSet<String>,
    key_count: usize,
    /// The keys that must exist.
    used_keys: BTreeSet<usize>,
    written_keys: BTreeSet<usize>,
    write_count: usize,
    /// The share of a study's requests that each of its keys gets.
    pub(super) key_shares: BTreeMap<usize, f64>,
    pub(super) has_cache: bool,
}

impl<'a> Planner<'a> {
    pub(super) fn new(case: &'a mut Case, placement: &'a Placement, settings: &'a ComparisonSettings) -> Planner<'a> {
        Planner {
            rng: labeled_rng(case.seed, "traffic"),
            has_cache: !case.variant().cache_lifetime.is_zero(),
            case,
            placement,
            settings,
            avoided: Vec::new(),
            requests: BTreeMap::new(),
            sessions: Vec::new(),
            setup: Vec::new(),
            final_reads: Vec::new(),
            quiet_phase: Vec::new(),
            taken_keys: BTreeSet::new(),
            key_count: 0,
            used_keys: BTreeSet::new(),
            written_keys: BTreeSet::new(),
            write_count: 0,
            key_shares: BTreeMap::new(),
        }
    }

    pub(super) fn has_links(&self) -> bool {
        self.case.workload.name == RETARGET.name
    }

    /// Returns whether the system can receive probes.
    pub(super) fn has_registers(&self) -> bool {
        has_registers(self.case.workload)
    }

    /// Returns the time for which a node can miss a write although the network is healthy.
    pub(super) fn convergence_ms(&self) -> u64 {
        to_millis(self.case.variant().convergence_time)
    }

    /// Returns how long the requests run before a fault.
    pub(super) fn warm_up_ms(&self) -> u64 {
        to_millis(self.settings.warm_up())
    }

    /// Returns a time that covers two rounds of a write, and its way to the last node by gossip or with a heartbeat.
    pub(super) fn horizon_ms(&self) -> u64 {
        let heartbeat_ms = 200 * self.settings.timeout_scale();
        3 * self.round_trip_ms() + 2 * self.convergence_ms() + self.settle_ms().max(heartbeat_ms)
    }

    /// Returns the time that the config of a real program allows for the replication of a probe's key.
    pub(super) fn settle_ms(&self) -> u64 {
        if !self.case.settings().has_known_design && self.has_registers() {
            self.case.quiet_ms.clamp(1000, MAX_SETTLE_MS)
        } else {
            0
        }
    }

    /// Returns the longest round trip of the run.
    pub(super) fn round_trip_ms(&self) -> u64 {
        2 * self.case.latencies.iter().map(|link| link.ms.max()).max().unwrap_or_default()
    }

    /// Returns the lowest unused key. Shrinking finds a link by trying every lower number.
    pub(super) fn new_key(&mut self) -> usize {
        let key = (self.key_count..usize::MAX).find(|key| !self.taken_keys.contains(&self.key_name(*key)));
        let key = key.expect("the workload has finitely many keys");
        self.key_count = key + 1;
        key
    }

    fn key_name(&self, key: usize) -> String {
        if self.has_links() { short_code(&initial_url(key)) } else { format!("k{key}") }
    }

    /// Returns a plain read of a key that exists.
    pub(super) fn read(&mut self, key: usize) -> Op {
        self.used_keys.insert(key);
        self.lookup(key)
    }

    fn lookup(&self, key: usize) -> Op {
        self.lookup_by_name(&self.key_name(key))
    }

    pub(super) fn lookup_by_name(&self, key: &str) -> Op {
        Op::on(key, "read", if self.has_links() { &[WITHOUT_CLICK] } else { &[] })
    }

    /// Returns an update with a value that no other update has.
    pub(super) fn write(&mut self, key: usize) -> Op {
        self.written_keys.insert(key);
        self.write_count += 1;
        let op = if self.has_links() {
            Op::new("write", [format!("{}/{}", initial_url(key), self.write_count)])
        } else {
            Op::new("write", [self.write_count])
        };
        Op { key: self.read(key).key, ..op }
    }

    /// Chooses a region in proportion to its clients.
    pub(super) fn random_region(&mut self) -> usize {
        let regions = &self.placement.regions;
        regions.region_of_client(self.rng.random_range(0..regions.client_count()).into())
    }

    /// Returns whether a load balancer in `region` would use `node` at this time.
    fn is_usable(&self, node: &String, at_ms: u64, region: usize) -> bool {
        let delay_ms = self.placement.regions.failover_delay_ms();
        let is_noticed = |avoided: &&Avoided| {
            (avoided.period_ms.start.saturating_add(delay_ms)..avoided.period_ms.end).contains(&at_ms)
        };
        self.avoided.iter().filter(is_noticed).all(|Avoided { hosts, is_isolated, .. }| {
            let is_inside = *is_isolated && self.placement.region_of(&hosts[0]) == Some(region);
            hosts.contains(node) == is_inside
        })
    }

    /// Chooses one of the nearest usable nodes.
    pub(super) fn route(&mut self, at_ms: u64, region: usize) -> String {
        choose_node(&self.usable_nodes(at_ms, region), &mut self.rng)
    }

    fn usable_nodes(&self, at_ms: u64, region: usize) -> Vec<&'a String> {
        let nodes = self.placement.nearest_nodes(region, |node| self.is_usable(node, at_ms, region));
        if nodes.is_empty() { self.placement.nearest_nodes(region, |_| true) } else { nodes }
    }

    /// Plans a request that does not wait for other requests.
    pub(super) fn send(&mut self, client: Client, at_ms: u64, op: Op) {
        let node = self.route(at_ms, client.region);
        self.send_routed(client, PlannedOp { at_ms, node, op });
    }

    /// Like [`Planner::send`], for a request that already has its node.
    pub(super) fn send_routed(&mut self, client: Client, request: PlannedOp) {
        self.requests.entry(client).or_default().push(request);
    }

    /// Plans a probe client in `region` that sends each request after the previous one has completed.
    pub(super) fn add_session(&mut self, region: usize, script: Script) {
        self.sessions.push((Client::probe(region), script));
    }

    /// Sends the standard mix or the system's own workload during `period_ms`. Call this before planning any probe.
    pub(super) fn send_default_workload(&mut self, period_ms: &Range<u64>) {
        apply_default_workload(self.case, period_ms.end - period_ms.start);
        self.setup = take(&mut self.case.plan.setup);
        self.final_reads = take(&mut self.case.plan.finale);
        self.quiet_phase = take(&mut self.case.plan.quiet_phase);
        let is_independent = has_independent_requests(self.case);

        for mut script in take(&mut self.case.plan.scripts) {
            for request in &mut script {
                request.at_ms = request.at_ms - self.case.start_ms + period_ms.start;
                // The key of a ping is the node that receives it.
                if !self.is_usable(&request.node, request.at_ms, 0) && request.op.key() != request.node {
                    // The requests that only some designs get must not change the choices for the others.
                    let mut rng = labeled_rng(request.at_ms, "failover");
                    request.node = choose_node(&self.usable_nodes(request.at_ms, 0), &mut rng);
                }
                self.taken_keys.insert(request.op.key().to_owned());
            }
            script.retain(|request| request.at_ms < period_ms.end);

            if is_independent {
                self.requests.entry(Client::workload(0)).or_default().extend(script);
            } else {
                self.sessions.push((Client::workload(0), script));
            }
        }
    }

    /// Returns the keys to which the workload writes before `end_ms`.
    pub(super) fn keys_written_before(&self, end_ms: u64) -> BTreeSet<String> {
        let scripts = self.requests.iter().chain(self.sessions.iter().map(|(client, script)| (client, script)));
        let requests = scripts.filter(|(client, _)| !client.is_probe).flat_map(|(_, script)| script);
        let writes = requests.filter(|request| request.op.f != "read" && request.at_ms < end_ms);
        writes.map(|request| request.op.key().to_owned()).collect()
    }

    /// Limits the final reads of the standard mix to the keys to which it writes before `end_ms`.
    pub(super) fn limit_final_reads(&mut self, end_ms: u64) {
        let keys = self.keys_written_before(end_ms);
        self.final_reads.retain(|read| keys.contains(read.key()));
        self.quiet_phase.retain(|request| keys.contains(request.key()));
    }

    /// Ends the run with its main phase. Call this after the last update has been planned.
    pub(super) fn skip_final_reads(&mut self) {
        self.written_keys.clear();
        self.final_reads.clear();
        self.quiet_phase.clear();
        self.case.plan.quiet_ms = 0;
    }

    /// Describes a study's workload to the caches, which then start in their steady state.
    fn past_traffic(&self) -> Option<PastTraffic> {
        let traffic = self.settings.traffic.filter(|_| self.has_cache && !self.key_shares.is_empty())?;
        let hourly_requests = 3600.0 * f64::from(traffic.rate);
        let to_count = |number: f64| u32::try_from(to_u64(number)).expect("the rate of a study is limited");

        let regions = &self.placement.regions;
        let mut hourly_reads = BTreeMap::new();
        for region in regions.with_clients() {
            let nodes = self.placement.nearest_nodes(region, |_| true);
            let share = regions.client_share(region) / to_f64(nodes.len() as u64);
            for node in nodes {
                *hourly_reads.entry(node.clone()).or_default() += to_count(hourly_requests * traffic.reads * share);
            }
        }

        let to_entry = |(key, share): (&usize, &f64)| (self.key_name(*key), to_count(share * f64::from(ALL_KEYS)));
        Some(PastTraffic {
            hourly_reads,
            hourly_writes: to_count(hourly_requests * (1.0 - traffic.reads)),
            key_shares: self.key_shares.iter().map(to_entry).collect(),
        })
    }

    /// Stores the requests in the plan, with a setup that creates their links and final reads of the updated keys.
    pub(super) fn finish(mut self, length_ms: u64) -> Clients {
        let to_creation = |key: &usize| Op::on(&self.key_name(*key), "create", &[&initial_url(*key)]);
        let creations: Vec<Op> = self.used_keys.iter().filter(|_| self.has_links()).map(to_creation).collect();
        let reads: Vec<Op> = self.written_keys.iter().map(|key| self.lookup(*key)).collect();

        // Without faults, no request comes close to its timeout, and fewer clients open fewer connections.
        let spacing_ms = if self.case.schedule.is_empty() {
            250 * self.settings.timeout_scale()
        } else {
            self.case.deadline_ms + self.round_trip_ms()
        };
        let mut clients = take(&mut self.sessions);
        for (client, requests) in take(&mut self.requests) {
            let scripts = to_scripts(requests, spacing_ms + self.case.tick_ms);
            clients.extend(scripts.into_iter().map(|script| (client, script)));
        }
        clients.sort_by_key(|(client, _)| client.is_probe);

        let has_links = self.has_links();
        let past_traffic = self.past_traffic();
        let plan = &mut self.case.plan;
        plan.setup = [self.setup, creations].concat();
        plan.finale = [self.final_reads, reads].concat();
        plan.quiet_phase = self.quiet_phase;
        plan.past_traffic = past_traffic;
        plan.length_ms = plan.start_ms + length_ms;

        let min_clients = if has_links { plan.setup.len().div_ceil(LINKS_PER_CLIENT) } else { 1 };
        clients.resize(clients.len().max(min_clients), (Client::probe(0), Script::new()));
        clients.iter_mut().flat_map(|(_, script)| script).for_each(|request| request.at_ms += plan.start_ms);
        let (clients, scripts) = clients.into_iter().unzip();
        plan.scripts = scripts;
        Clients(clients)
    }
}

fn choose_node(nodes: &[&String], rng: &mut ChaCha8Rng) -> String {
    (*nodes.choose(rng).expect("a cluster has a node")).clone()
}
