//! The faults in force, and what all of them together mean for each link, process, clock and disk.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use netsplit_runtime::net::conditions::{Conditions, LinkConditions};
use netsplit_runtime::net::packets::Passage;
use netsplit_runtime::node::clock::Clock;
use netsplit_runtime::node::dice::labeled_rng;
use netsplit_runtime::node::disk::DiskFault;
use rand::Rng;

use crate::class::FaultClass;
use crate::{CutKind, Delay, DiskFaultKind, Fault, MessageFault, Skew, Step};

/// What a link does with messages, there and back: `None` lets them pass.
pub(super) type Flow = [Option<CutKind>; 2];

/// The longest latency that an exponential delay can come to, in means.
const MAX_MEAN_MULTIPLE: u64 = 8;

/// An exponential delay is a whole number of eighths of its mean.
const STEPS_PER_MEAN: u64 = 8;

/// A fault that is there now.
#[derive(Clone, Debug)]
pub(super) struct ActiveFault {
    pub(super) id: u32,
    pub(super) fault: Fault,
    /// Whom it hits, for a fault that aims at hosts one by one.
    pub(super) hosts: Vec<String>,
    started_at: Duration,
    /// What a slow link adds now.
    delay_ms: u64,
    /// How many messages such faults had hit on its links before it.
    earlier_hits: u64,
}

/// All faults in force.
#[derive(Debug, Default)]
pub(super) struct State {
    pub(super) faults: BTreeMap<u32, ActiveFault>,
    /// Hosts whose process ended by itself.
    pub(super) exited: BTreeSet<String>,
    /// Hosts that never come back.
    pub(super) dead: BTreeSet<String>,
}

impl State {
    /// The hosts whose process must not run.
    pub(super) fn down_hosts(&self) -> BTreeSet<String> {
        let stopping_faults = self.faults.values().filter(|fault| fault.fault.stops_processes());
        stopping_faults
            .flat_map(|fault| fault.hosts.iter().cloned())
            .chain(self.exited.union(&self.dead).cloned())
            .collect()
    }

    pub(super) fn is_paused(&self, host: &str) -> bool {
        self.faults_on(host).any(|fault| fault.fault.class() == FaultClass::Pause)
    }

    /// In which order its threads run, if not in the usual one.
    pub(super) fn thread_order(&self, host: &str) -> Option<u32> {
        let order =
            |fault: &ActiveFault| if let Fault::Interleave { order, .. } = fault.fault { Some(order) } else { None };
        self.faults_on(host).filter_map(order).last()
    }

    /// A cut that drops outweighs any that stall.
    pub(super) fn flow(&self, a: &str, b: &str) -> Flow {
        [(a, b), (b, a)].map(|(from, to)| {
            let partitions = self.faults.values().filter(|fault| fault.fault.blocks(&fault.hosts, from, to));
            partitions.filter_map(|fault| fault.fault.partition_kind()).max_by_key(|kind| *kind == CutKind::Drop)
        })
    }

    /// What slow links add, together.
    pub(super) fn delay_ms(&self, a: &str, b: &str) -> u64 {
        self.faults
            .values()
            .filter(|fault| fault.hosts.iter().any(|host| host == a || host == b))
            .map(|active_fault| active_fault.delay_ms)
            .sum()
    }

    /// The same for packets of real programs in one direction, which turmoil does not carry.
    pub(super) fn passage(&self, from: &str, to: &str) -> (Passage, Duration) {
        let passage = match self.flow(from, to)[0] {
            None => Passage::Free,
            Some(CutKind::Stall) => Passage::Held,
            Some(CutKind::Drop) => Passage::Cut,
        };
        (passage, Duration::from_millis(self.delay_ms(from, to)))
    }

    /// What all faults together do to messages, each at its highest rate.
    pub(super) fn conditions(&self, from: &str, to: &str) -> Conditions {
        let link_faults =
            self.faults.values().filter(|fault| fault.hosts.iter().any(|host| host == from || host == to));
        link_faults.map(|fault| conditions_for(&fault.fault)).fold(Conditions::default(), Conditions::combine)
    }

    /// All troubles of a disk at once.
    pub(super) fn disk_faults(&self, host: &str) -> DiskFault {
        let mut combined = DiskFault::default();
        for fault in self.faults_on(host) {
            let Fault::Disk { trouble, .. } = fault.fault else { continue };
            match trouble {
                DiskFaultKind::Full => combined.full = true,
                DiskFaultKind::SyncFails => combined.sync_fails = true,
                DiskFaultKind::SyncLies => combined.sync_lies = true,
                DiskFaultKind::Slow(ms) => {
                    combined.sync_delay = combined.sync_delay.max(Duration::from_millis(ms));
                }
            }
        }
        combined
    }

    /// Sets a clock to the sum of its skews, each as far as it has come since it began.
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
        clock.drift(drift_ppm, now);
    }

    /// The faults that aim at `host`.
    fn faults_on<'s>(&'s self, host: &'s str) -> impl Iterator<Item = &'s ActiveFault> {
        self.faults.values().filter(move |fault| fault.hosts.iter().any(|target| target == host))
    }
}

impl ActiveFault {
    pub(super) fn new(step: &Step, hosts: Vec<String>, now: Duration, links: &LinkConditions) -> ActiveFault {
        let delay_ms = match step.fault {
            Fault::Slow { delay, .. } => sample_delay_ms(delay, step.id, now),
            Fault::Cut { .. }
            | Fault::CutLinks { .. }
            | Fault::Isolate { .. }
            | Fault::OneWay { .. }
            | Fault::Flap { .. }
            | Fault::Crash { .. }
            | Fault::PowerLoss { .. }
            | Fault::Amnesia { .. }
            | Fault::Pause { .. }
            | Fault::Interleave { .. }
            | Fault::Skew { .. }
            | Fault::Weather { .. }
            | Fault::Throttle { .. }
            | Fault::Disk { .. }
            | Fault::FlipBit { .. } => 0,
        };
        let mut fault =
            ActiveFault { id: step.id, fault: step.fault.clone(), hosts, started_at: now, delay_ms, earlier_hits: 0 };
        fault.earlier_hits = fault.affected_message_count(links);
        fault
    }

    /// The pairs of hosts whose link it touches.
    pub(super) fn affected_links(&self, all_hosts: &[String]) -> Vec<(String, String)> {
        let affects_all_host_links = self.fault.class().degrades_links();
        let touches = |a: &String, b: &String| {
            self.fault.blocks(&self.hosts, a, b)
                || self.fault.blocks(&self.hosts, b, a)
                || (affects_all_host_links && (self.hosts.contains(a) || self.hosts.contains(b)))
        };
        let mut pairs = Vec::new();
        for (index, a) in all_hosts.iter().enumerate() {
            pairs.extend(all_hosts[index + 1..].iter().filter(|b| touches(a, b)).map(|b| (a.clone(), b.clone())));
        }
        pairs
    }

    /// How many messages on its links were hit since it began.
    pub(super) fn affected_message_count(&self, links: &LinkConditions) -> u64 {
        if !self.fault.affects_messages() {
            return 0;
        }
        let total: u64 = links
            .links()
            .into_iter()
            .filter(|(from, to)| self.hosts.contains(from) || self.hosts.contains(to))
            .map(|(from, to)| {
                let counts = links.fault_counts(&from, &to);
                match self.fault {
                    Fault::Weather { mishap: MessageFault::Loss, .. } => counts.lost,
                    Fault::Weather { mishap: MessageFault::Duplication, .. } => counts.doubled,
                    Fault::Weather { mishap: MessageFault::Reordering, .. } => counts.overtaken,
                    Fault::Weather { mishap: MessageFault::Corruption, .. } => counts.damaged,
                    Fault::Weather { mishap: MessageFault::Delay, .. } => counts.delayed,
                    Fault::Weather { mishap: MessageFault::Echo, .. } => counts.echoed,
                    Fault::Throttle { .. } => counts.queued,
                    Fault::Cut { .. }
                    | Fault::CutLinks { .. }
                    | Fault::Isolate { .. }
                    | Fault::OneWay { .. }
                    | Fault::Flap { .. }
                    | Fault::Crash { .. }
                    | Fault::PowerLoss { .. }
                    | Fault::Amnesia { .. }
                    | Fault::Pause { .. }
                    | Fault::Interleave { .. }
                    | Fault::Skew { .. }
                    | Fault::Slow { .. }
                    | Fault::Disk { .. }
                    | Fault::FlipBit { .. } => 0,
                }
            })
            .sum();
        total - self.earlier_hits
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

/// Drawn from a stream of the step and the time alone, so that no other fault changes it.
fn sample_delay_ms(delay: Delay, id: u32, now: Duration) -> u64 {
    let mut rng = labeled_rng(u64::from(id), &format!("delay at {} ms", now.as_millis()));
    match delay {
        Delay::Constant(ms) => ms,
        Delay::Uniform(min, max) => rng.random_range(min..=max.max(min)),
        Delay::Exponential(mean) => {
            // Counted in tosses of whole numbers: a logarithm may differ in its last bit from one machine to the next.
            let should_continue = |_: &u64| rng.random_range(0..=STEPS_PER_MEAN) != 0;
            let eighths = (0..STEPS_PER_MEAN * MAX_MEAN_MULTIPLE).take_while(should_continue).count() as u64;
            mean * eighths / STEPS_PER_MEAN
        }
    }
}
