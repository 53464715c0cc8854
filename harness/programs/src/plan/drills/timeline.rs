//! Builds a plan from requests and faults that are added in chronological order.

use std::collections::BTreeSet;

use netsplit_core::plan::case::Case;
use netsplit_core::plan::{Latency, Plan};
use netsplit_nemesis::{CLIENTS, CutKind, DiskFaultKind, Fault, Schedule, Step, Target};
use netsplit_runtime::node::rng::labeled_rng;
use netsplit_runtime::system::Level;
use netsplit_workloads::claim::CLAIM;
use netsplit_workloads::{Op, PlannedOp, Script};
use rand::RngExt;
use rand::seq::SliceRandom;
use rand_chacha::ChaCha8Rng;

/// The time for a request in a healthy cluster.
pub(super) const REQUEST_MS: u64 = 250;

/// The time for a request that waits for an unreachable peer twice, with the starter's timeout of 300 ms.
pub(super) const SLOW_REQUEST_MS: u64 = 800;

/// The time in which background replication usually reaches every node.
pub(super) const GOSSIP_MS: u64 = 1500;

const DOWNTIME_MS: u64 = 100;
const STARTUP_MS: u64 = 1500;
const FAST_LINK_MS: u64 = 5;

/// The time for a sync on a slow disk. It exceeds `STARTUP_MS`, so a starting node is still in its first sync by then.
const SLOW_SYNC_MS: u64 = 2 * SLOW_REQUEST_MS;

/// After a power loss with this share, a file that was rewritten in place has its old contents, cut to its new length.
const ONLY_TRUNCATION_PERMILLE: u16 = 1;

/// The number of final reads of linearizable replicas. These reads are expensive, and only show that a node recovered.
const RECOVERY_READS: usize = 2;

/// The way in which the nodes share their data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Design {
    SingleNode,
    /// The nodes keep their data in another service.
    SharedStore,
    /// The nodes are linearizable replicas.
    Quorum,
    /// The nodes are replicas that converge.
    Gossip,
}

/// The number of times that each fault interrupts a recovery.
#[derive(Clone, Copy)]
pub(super) struct Interruptions {
    /// The power fails during the first sync, then during the second, and so on. This damages a file that has shrunk.
    pub(super) power_losses: u64,
    /// A crash usually follows the first truncation, unless a sync precedes it. This empties a file of any length.
    pub(super) crashes: u64,
}

#[derive(Default)]
struct Client {
    script: Script,
    idle_from_ms: u64,
    connected_nodes: BTreeSet<String>,
    /// The nodes that restarted after the client connected. The client's next request to such a node would fail.
    broken_connections: BTreeSet<String>,
}

/// A plan under construction. Sending a request does not advance its time.
pub(super) struct Timeline<'c> {
    pub(super) design: Design,
    /// The nodes, in an order that depends on the seed. A single node plays all three roles.
    pub(super) roles: [&'c str; 3],
    pub(super) rng: ChaCha8Rng,
    /// The latencies between the hosts, from which each packet gets a random entry.
    pub(super) latencies_ms: &'static [u64],
    case: &'c Case,
    now_ms: u64,
    last_number: usize,
    clients: Vec<Client>,
    schedule: Schedule,
}

impl<'c> Timeline<'c> {
    pub(super) fn new(case: &'c Case) -> Timeline<'c> {
        let servers = case.client_facing_nodes();
        let design = match servers.len() {
            1 => Design::SingleNode,
            count if count < case.nodes.len() => Design::SharedStore,
            _ if case.applicable_claim().level == Level::Linearizable => Design::Quorum,
            _ => Design::Gossip,
        };

        // Node names often break ties, so two consecutive seeds try both orders of each pair.
        let mut nodes: Vec<&String> = case.nodes.iter().filter(|node| servers.contains(node)).collect();
        nodes.shuffle(&mut labeled_rng(case.seed / 2, &case.nemesis));
        if case.seed % 2 == 1 {
            nodes.reverse();
        }

        Timeline {
            design,
            roles: std::array::from_fn(|index| nodes[index % nodes.len()].as_str()),
            rng: labeled_rng(case.seed, "drill"),
            latencies_ms: &[FAST_LINK_MS],
            case,
            now_ms: case.start_ms,
            last_number: 0,
            clients: Vec::new(),
            schedule: Schedule::new(),
        }
    }

    /// Returns three orders of the nodes, in which every node plays every role once.
    pub(super) fn rotations(&self) -> [[&'c str; 3]; 3] {
        let [a, b, c] = self.roles;
        [[a, b, c], [b, c, a], [c, a, b]]
    }

    /// Returns the nodes and the hosts of their services.
    pub(super) fn hosts(&self) -> Vec<&'c str> {
        self.case.nodes.iter().map(String::as_str).collect()
    }

    pub(super) fn has_aliases(&self) -> bool {
        self.case.registry.workload(CLAIM.name).is_ok()
    }

    pub(super) fn unique_number(&mut self) -> usize {
        self.last_number += 1;
        self.last_number
    }

    pub(super) fn wait(&mut self, duration_ms: u64) {
        self.now_ms += duration_ms;
    }

    pub(super) fn wait_up_to(&mut self, max_ms: u64) {
        self.now_ms += self.rng.random_range(0..=max_ms);
    }

    /// Waits until the earlier writes should be visible at every node of a healthy cluster.
    pub(super) fn wait_for_replication(&mut self) {
        self.wait(if self.design == Design::Gossip { GOSSIP_MS } else { 2 * REQUEST_MS });
    }

    /// Sends a request from an idle client. A client with an open connection is preferred, because it has no delay.
    pub(super) fn send(&mut self, node: &str, op: Op) {
        let usable_clients = (0..self.clients.len()).filter(|index| {
            let client = &self.clients[*index];
            client.idle_from_ms <= self.now_ms && !client.broken_connections.contains(node)
        });
        let best_client = usable_clients.min_by_key(|index| !self.clients[*index].connected_nodes.contains(node));
        let index = best_client.unwrap_or_else(|| {
            self.clients.push(Client::default());
            self.clients.len() - 1
        });

        let client = &mut self.clients[index];
        client.script.push(PlannedOp { at_ms: self.now_ms, node: node.to_owned(), op });
        client.connected_nodes.insert(node.to_owned());
        client.idle_from_ms = self.now_ms + SLOW_REQUEST_MS;
    }

    /// Keeps `fault` active for the time that `steps` takes. A fault that real-time mode cannot inject is left out.
    pub(super) fn during(&mut self, fault: Fault, steps: impl FnOnce(&mut Self)) {
        let at_ms = self.now_ms;
        steps(self);

        if self.supports(&fault) {
            self.schedule.push(Step { id: 0, at_ms, lasts_ms: self.now_ms - at_ms, mid_sync: false, fault });
        }
    }

    /// Cuts the power of `hosts` and waits until they serve again. Real-time mode crashes them instead.
    pub(super) fn restart(&mut self, hosts: &[&str], torn_permille: u16) {
        self.cut_power(hosts, torn_permille);
        self.wait_for_startup(hosts);
    }

    /// Restarts `node` and interrupts its recovery. Each interruption needs its own start. Real-time mode cannot time
    /// them, and restarts the node only once.
    ///
    /// The node's latest writes must follow its previous start. Otherwise that start has already compacted them.
    pub(super) fn restart_and_interrupt_recovery(&mut self, node: &str, interruptions: Interruptions) {
        let slow_disk = slow_disks(&[node]);
        if !self.supports(&slow_disk) {
            return self.restart(&[node], ONLY_TRUNCATION_PERMILLE);
        }

        self.during(slow_disk, |timeline| {
            for finished_syncs in 0..interruptions.power_losses {
                timeline.cut_power(&[node], ONLY_TRUNCATION_PERMILLE);
                timeline.wait(STARTUP_MS + finished_syncs * SLOW_SYNC_MS);
            }
        });
        self.cut_power(&[node], ONLY_TRUNCATION_PERMILLE);

        for _ in 0..interruptions.crashes {
            self.schedule_crash_at_file_operation(node, 2 * STARTUP_MS);
            self.wait(2 * STARTUP_MS);
        }
        self.wait_for_startup(&[node]);
    }

    /// The crash waits for a file operation during the first half of `lasts_ms`.
    fn schedule_crash_at_file_operation(&mut self, node: &str, lasts_ms: u64) {
        let fault = Fault::Crash { hosts: targets(&[node]) };
        self.schedule.push(Step { id: 0, at_ms: self.now_ms, lasts_ms, mid_sync: true, fault });
    }

    /// Cuts the power of `hosts`, and does not wait until they serve again.
    pub(super) fn cut_power(&mut self, hosts: &[&str], torn_permille: u16) {
        let power_loss = Fault::PowerLoss { hosts: targets(hosts), torn_permille };
        let fault = if self.supports(&power_loss) { power_loss } else { Fault::Crash { hosts: targets(hosts) } };
        self.during(fault, |timeline| timeline.wait(DOWNTIME_MS));
    }

    /// Kills `node` while it stores the write that `send` starts, usually between a truncation and the next write.
    pub(super) fn crash_during_write(&mut self, node: &str, send: impl FnOnce(&mut Self)) {
        self.schedule_crash_at_file_operation(node, REQUEST_MS);
        send(self);

        self.wait(REQUEST_MS);
        self.wait_for_startup(&[node]);
    }

    /// Waits until `hosts`, which have just been started again, serve requests.
    pub(super) fn wait_for_startup(&mut self, hosts: &[&str]) {
        for client in &mut self.clients {
            let broken_nodes = client.connected_nodes.iter().filter(|node| hosts.contains(&node.as_str()));
            client.broken_connections.extend(broken_nodes.cloned());
        }
        self.wait(STARTUP_MS);
    }

    /// Returns a fault that drops the messages from all other hosts to `node`.
    pub(super) fn drop_messages_to(&self, node: &str) -> Fault {
        let from = self.case.nodes.iter().filter(|host| *host != node).cloned().collect();
        Fault::OneWay { from, to: vec![node.to_owned()] }
    }

    /// Returns a fault that stalls the threads of `node`. Its strength is random, so use a new fault for each attempt.
    pub(super) fn stall_threads(&mut self, node: &str) -> Fault {
        Fault::Interleave { hosts: targets(&[node]), order: self.rng.random() }
    }

    fn supports(&self, fault: &Fault) -> bool {
        self.case.node_kind().unsupported_reason(fault.family()).is_none()
    }

    pub(super) fn into_plan(self) -> Plan {
        let scripts: Vec<Script> = self.clients.into_iter().map(|client| client.script).collect();
        let mut finale = (self.case.workload.finale)(&scripts);
        if self.design == Design::Quorum {
            finale.truncate(RECOVERY_READS);
        }

        let latencies = self.case.latencies.iter().map(|link| {
            let choices_ms = if link.b == CLIENTS { &[FAST_LINK_MS] } else { self.latencies_ms };
            Latency { ms: choices_ms.iter().copied().collect(), ..link.clone() }
        });

        Plan {
            latencies: latencies.collect(),
            length_ms: self.now_ms,
            schedule: netsplit_core::plan::faults::number_steps(self.schedule),
            setup: Vec::new(),
            scripts,
            finale,
            quiet_phase: Vec::new(),
            ..self.case.plan.clone()
        }
    }
}

pub(super) fn targets(hosts: &[&str]) -> Vec<Target> {
    hosts.iter().map(|host| Target::Host((*host).to_owned())).collect()
}

pub(super) fn isolate(node: &str) -> Fault {
    Fault::Isolate { kind: CutKind::Drop, hosts: targets(&[node]) }
}

/// Returns a fault that holds the messages between two nodes, and delivers them when it ends.
pub(super) fn stall_link(a: &str, b: &str) -> Fault {
    Fault::CutLinks { kind: CutKind::Stall, links: vec![(a.to_owned(), b.to_owned())] }
}

/// Returns a fault under which a sync outlasts several requests.
pub(super) fn slow_disks(hosts: &[&str]) -> Fault {
    Fault::Disk { hosts: targets(hosts), trouble: DiskFaultKind::Slow(SLOW_SYNC_MS) }
}
