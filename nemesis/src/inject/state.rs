//! Tracks the active faults and computes their combined effect on each link, process, clock and disk.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use netsplit_runtime::net::conditions::{Conditions, LinkConditions};
use netsplit_runtime::net::packets::Passage;
use netsplit_runtime::node::clock::Clock;
use netsplit_runtime::node::disk::DiskFault;
use netsplit_runtime::node::rng::labeled_rng;
use rand::RngExt;

use crate::class::FaultClass;
use crate::{CutKind, Delay, DiskFaultKind, Fault, MessageFault, Skew, Step};

/// How a link treats messages in the forward and backward directions. `None` means that messages pass.
pub(super) type PartitionState = [Option<CutKind>; 2];

/// The cap on an exponential delay, as a multiple of its mean.
const MAX_DELAY_MEAN_MULTIPLE: u64 = 8;

/// The resolution of an exponential delay, which is always a whole number of eighths of its mean.
const STEPS_PER_MEAN: u64 = 8;

/// A fault that is currently active.
#[derive(Clone, Debug)]
pub(super) struct ActiveFault {
    /// The ID of the schedule step that started this fault.
    pub(super) id: u32,
    pub(super) fault: Fault,
    /// The resolved target hosts. Empty for partitions that are defined by sides or links.
    pub(super) hosts: Vec<String>,
    /// The hosts that the fault keeps down. A program fault adds a host when its program has ended.
    pub(super) down_hosts: Vec<String>,
    started_at: Duration,
    /// The extra latency that this fault currently adds, in milliseconds.
    delay_ms: u64,
    /// The number of messages on the fault's links that this type of fault had already affected when it started.
    initial_affected_count: u64,
}

/// The active faults, and the hosts that are down for other reasons.
#[derive(Debug, Default)]
pub(super) struct FaultState {
    pub(super) faults: BTreeMap<u32, ActiveFault>,
    /// The hosts whose process exited on its own.
    pub(super) exited_hosts: BTreeSet<String>,
    /// The hosts that are permanently down.
    pub(super) dead_hosts: BTreeSet<String>,
}

impl FaultState {
    /// Returns the hosts whose process must not be running.
    pub(super) fn down_hosts(&self) -> BTreeSet<String> {
        self.faults
            .values()
            .flat_map(|fault| fault.down_hosts.iter().cloned())
            .chain(self.exited_hosts.union(&self.dead_hosts).cloned())
            .collect()
    }

    pub(super) fn is_powered_off(&self, host: &str) -> bool {
        self.dead_hosts.contains(host) || self.faults_on(host).any(|fault| fault.fault.class() == FaultClass::PowerOff)
    }

    pub(super) fn is_paused(&self, host: &str) -> bool {
        self.faults_on(host).any(|fault| fault.fault.class() == FaultClass::Pause)
    }

    /// Returns the seed for the host's thread order, or `None` for the default order.
    pub(super) fn thread_order_seed(&self, host: &str) -> Option<u32> {
        let order =
            |fault: &ActiveFault| if let Fault::Interleave { order, .. } = fault.fault { Some(order) } else { None };
        self.faults_on(host).filter_map(order).last()
    }

    /// Returns how the link treats messages in each direction. A dropping partition takes precedence over a stalling
    /// partition.
    pub(super) fn partition_state(&self, host_a: &str, host_b: &str) -> PartitionState {
        [(host_a, host_b), (host_b, host_a)].map(|(from, to)| {
            let partitions = self.faults.values().filter(|fault| fault.fault.blocks(&fault.hosts, from, to));
            partitions.filter_map(|fault| fault.fault.partition_kind()).max_by_key(|kind| *kind == CutKind::Drop)
        })
    }

    /// Returns the total extra latency that active faults add to the link.
    pub(super) fn delay_ms(&self, host_a: &str, host_b: &str) -> u64 {
        self.faults
            .values()
            .filter(|fault| fault.targets_either(host_a, host_b))
            .map(|active_fault| active_fault.delay_ms)
            .sum()
    }

    /// Returns the partition state and extra latency in one direction for the packets of real programs, which do not go
    /// through turmoil.
    pub(super) fn packet_delivery(&self, from: &str, to: &str) -> (Passage, Duration) {
        let delivery_state = match self.partition_state(from, to)[0] {
            None => Passage::Free,
            Some(CutKind::Stall) => Passage::Held,
            Some(CutKind::Drop) => Passage::Cut,
        };
        (delivery_state, Duration::from_millis(self.delay_ms(from, to)))
    }

    /// Returns the combined message faults on a link. If several faults have the same type, the highest rate applies.
    pub(super) fn conditions(&self, from: &str, to: &str) -> Conditions {
        let link_faults = self.faults.values().filter(|fault| fault.targets_either(from, to));
        link_faults.map(|fault| conditions_for(&fault.fault)).fold(Conditions::default(), Conditions::combine)
    }

    /// Returns the combined disk faults of `host`.
    pub(super) fn disk_faults(&self, host: &str) -> DiskFault {
        let mut combined_fault = DiskFault::default();
        for fault in self.faults_on(host) {
            let Fault::Disk { trouble, .. } = fault.fault else { continue };
            match trouble {
                DiskFaultKind::Full => combined_fault.full = true,
                DiskFaultKind::SyncFails => combined_fault.sync_fails = true,
                DiskFaultKind::SyncLies => combined_fault.sync_lies = true,
                DiskFaultKind::Slow(ms) => {
                    combined_fault.sync_delay = combined_fault.sync_delay.max(Duration::from_millis(ms));
                }
            }
        }
        combined_fault
    }

    /// Sets the host's clock to the sum of its active skews, including the drift accumulated since each skew began.
    pub(super) fn set_clock(&self, host: &str, clock: &Clock, now: Duration) {
        clock.reset_skew();
        let mut drift_ppm = 0;
        for fault in self.faults_on(host) {
            let Fault::Skew { clock: skew, .. } = fault.fault else { continue };
            match skew {
                Skew::Jump(ms) | Skew::Strobe(ms, _) => clock.jump(ms),
                Skew::Drift(ppm) => {
                    drift_ppm += ppm;
                    let elapsed_ms =
                        i64::try_from((now.saturating_sub(fault.started_at)).as_millis()).unwrap_or(i64::MAX);
                    clock.jump(elapsed_ms.saturating_mul(ppm) / 1_000_000);
                }
            }
        }
        clock.set_drift(drift_ppm, now);
    }

    /// Returns the active faults that target `host`.
    fn faults_on<'s>(&'s self, host: &'s str) -> impl Iterator<Item = &'s ActiveFault> {
        self.faults.values().filter(move |fault| fault.hosts.iter().any(|target| target == host))
    }
}

impl ActiveFault {
    pub(super) fn new(step: &Step, hosts: Vec<String>, now: Duration, link_conditions: &LinkConditions) -> ActiveFault {
        let delay_ms = match step.fault {
            Fault::Slow { delay, .. } => sample_delay_ms(delay, step.id, now),
            _ => 0,
        };
        let kills_immediately = step.fault.stops_processes() && !step.fault.acts_on_program();
        let mut fault = ActiveFault {
            id: step.id,
            down_hosts: if kills_immediately { hosts.clone() } else { Vec::new() },
            fault: step.fault.clone(),
            hosts,
            started_at: now,
            delay_ms,
            initial_affected_count: 0,
        };
        fault.initial_affected_count = fault.affected_message_count(link_conditions);
        fault
    }

    fn targets_either(&self, host_a: &str, host_b: &str) -> bool {
        self.hosts.iter().any(|host| host == host_a || host == host_b)
    }

    /// Returns the pairs of hosts whose link this fault affects.
    pub(super) fn affected_links(&self, all_hosts: &[String]) -> Vec<(String, String)> {
        let affects_all_host_links = self.fault.class().degrades_links();
        let affects_link = |host_a: &String, host_b: &String| {
            self.fault.blocks(&self.hosts, host_a, host_b)
                || self.fault.blocks(&self.hosts, host_b, host_a)
                || (affects_all_host_links && self.targets_either(host_a, host_b))
        };
        let mut pairs = Vec::new();
        for (index, host_a) in all_hosts.iter().enumerate() {
            pairs.extend(
                all_hosts[index + 1..]
                    .iter()
                    .filter(|host_b| affects_link(host_a, host_b))
                    .map(|host_b| (host_a.clone(), host_b.clone())),
            );
        }
        pairs
    }

    /// Returns the number of messages on the fault's links that have been affected since the fault began.
    pub(super) fn affected_message_count(&self, link_conditions: &LinkConditions) -> u64 {
        if !self.fault.affects_messages() {
            return 0;
        }
        let total_affected_count: u64 = link_conditions
            .links()
            .into_iter()
            .filter(|(from, to)| self.targets_either(from, to))
            .map(|(from, to)| {
                let counts = link_conditions.fault_counts(&from, &to);
                // The only other message fault is a throttle.
                let Fault::Weather { mishap, .. } = self.fault else { return counts.queued };
                match mishap {
                    MessageFault::Loss => counts.lost,
                    MessageFault::Duplication => counts.doubled,
                    MessageFault::Reordering => counts.overtaken,
                    MessageFault::Corruption => counts.damaged,
                    MessageFault::Delay => counts.delayed,
                    MessageFault::Echo => counts.echoed,
                }
            })
            .sum();
        total_affected_count - self.initial_affected_count
    }
}

fn conditions_for(fault: &Fault) -> Conditions {
    let mut conditions = Conditions::default();
    if let Fault::Throttle { bytes_per_s, .. } = fault {
        conditions.bytes_per_s = Some(*bytes_per_s);
    }
    if let Fault::Weather { mishap, permille, .. } = fault {
        match mishap {
            MessageFault::Loss => conditions.loss_permille = *permille,
            MessageFault::Duplication => conditions.duplication_permille = *permille,
            MessageFault::Reordering => conditions.reordering_permille = *permille,
            MessageFault::Corruption => conditions.corruption_permille = *permille,
            MessageFault::Delay => conditions.delay_permille = *permille,
            MessageFault::Echo => conditions.echo_permille = *permille,
        }
    }
    conditions
}

/// Samples a delay. The RNG is seeded only from the step ID and the time, so other faults cannot change the result.
fn sample_delay_ms(delay: Delay, step_id: u32, now: Duration) -> u64 {
    let mut rng = labeled_rng(u64::from(step_id), &format!("delay at {} ms", now.as_millis()));
    match delay {
        Delay::Constant(ms) => ms,
        Delay::Uniform(min_ms, max_ms) => rng.random_range(min_ms..=max_ms.max(min_ms)),
        Delay::Exponential(mean_ms) => {
            // Sample with repeated integer trials, because a floating-point logarithm can differ in its last bit
            // between machines.
            let should_continue = |_: &u64| rng.random_range(0..=STEPS_PER_MEAN) != 0;
            let step_count = (0..STEPS_PER_MEAN * MAX_DELAY_MEAN_MULTIPLE).take_while(should_continue).count() as u64;
            mean_ms * step_count / STEPS_PER_MEAN
        }
    }
}
