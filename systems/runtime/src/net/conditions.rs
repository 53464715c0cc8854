//! Per-link network faults: message loss, duplication, reordering and corruption, and bandwidth limits. turmoil
//! implements partitions and link latency.
//!
//! Loss and corruption strike packets. TCP retransmits a lost or corrupted segment (RFC 9293), and UDP does not. TCP also
//! hides duplicated and reordered segments, so those faults apply to datagrams and to the frames between peers instead.
//! On a bandwidth-limited link, all data queues behind earlier data.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, MutexGuard};
use std::time::Duration;

use rand::RngExt;
use rand_chacha::ChaCha8Rng;
use serde::{Deserialize, Serialize};

use crate::causes::{Blockages, LostSegment};
use crate::net::packets::{LinkStates, Passage};
use crate::net::readiness::ReadyHosts;
use crate::net::tcp::Kernel;
use crate::net::traffic::TrafficTracker;
use crate::node::rng::labeled_rng;
use crate::sync::Mutex;

/// The fault rates and bandwidth limit for one direction of a link. Rates are per thousand messages.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Conditions {
    /// The rate at which messages are lost.
    pub loss_permille: u16,
    /// The rate at which messages arrive twice.
    pub duplication_permille: u16,
    /// The rate at which a message is overtaken by the next message.
    pub reordering_permille: u16,
    /// The rate at which a bit in a message is flipped.
    pub corruption_permille: u16,
    /// The rate at which a message arrives long after messages that were sent later.
    pub delay_permille: u16,
    /// The rate at which a message arrives normally and then again much later.
    pub echo_permille: u16,
    /// The bandwidth limit, or `None` for unlimited bandwidth.
    pub bytes_per_s: Option<u32>,
}

impl Conditions {
    /// Combines two sets of conditions, using the higher rate for each fault and the lower bandwidth.
    #[must_use]
    pub fn combine(self, other: Conditions) -> Conditions {
        Conditions {
            loss_permille: self.loss_permille.max(other.loss_permille),
            duplication_permille: self.duplication_permille.max(other.duplication_permille),
            reordering_permille: self.reordering_permille.max(other.reordering_permille),
            corruption_permille: self.corruption_permille.max(other.corruption_permille),
            delay_permille: self.delay_permille.max(other.delay_permille),
            echo_permille: self.echo_permille.max(other.echo_permille),
            bytes_per_s: [self.bytes_per_s, other.bytes_per_s].into_iter().flatten().min(),
        }
    }
}

/// The outcome of sending one message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DeliveryOutcome {
    Delivered,
    /// The packet is dropped, or discarded because its checksum is wrong.
    Lost,
    Duplicated,
    Reordered,
    /// The message arrives after this additional delay.
    Delayed(Duration),
    /// The message arrives normally, and again after this delay.
    Echoed(Duration),
}

impl DeliveryOutcome {
    /// Returns the additional delay of each copy of a packet that arrives.
    pub(super) fn packet_delays(self) -> Vec<Duration> {
        match self {
            DeliveryOutcome::Lost => Vec::new(),
            DeliveryOutcome::Delivered => vec![Duration::ZERO],
            DeliveryOutcome::Duplicated => vec![Duration::ZERO; 2],
            DeliveryOutcome::Reordered => vec![REORDER_DELAY],
            DeliveryOutcome::Delayed(delay) => vec![delay],
            DeliveryOutcome::Echoed(delay) => vec![Duration::ZERO, delay],
        }
    }
}

/// The additional delay of a reordered packet, which lets the next packet overtake it.
const REORDER_DELAY: Duration = Duration::from_millis(20);

/// The kind of data for which an outcome is chosen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Unit {
    /// A packet that is a whole message, so that every fault applies.
    Datagram,
    /// A packet of TCP, which hides every fault but loss and corruption.
    Segment,
    /// A message on a connection between peers, whose segments take the loss and the corruption.
    Frame,
}

/// The range of delays for delayed and echoed messages. It spans from less than a timeout to more than an election.
const DELAY_RANGE_MS: std::ops::RangeInclusive<u64> = 50..=2500;

/// The number of messages on a link that each fault affected.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct MessageFaultCounts {
    /// Messages that were lost, including TCP segments that were then retransmitted.
    pub lost: u64,
    /// Messages that arrived twice.
    pub doubled: u64,
    /// Messages that were overtaken by the next message.
    pub overtaken: u64,
    /// Messages that were corrupted.
    pub damaged: u64,
    /// Messages that arrived late.
    pub delayed: u64,
    /// Messages that arrived normally and then again later.
    pub echoed: u64,
    /// Messages that were queued because of a bandwidth limit.
    pub queued: u64,
}

/// The conditions on all links in a run. Clones share the same state.
#[derive(Clone, Debug, Default)]
pub struct LinkConditions {
    seed: u64,
    /// Whether conditions were ever set on any link. Until then, sending a message skips the lock.
    has_conditions: Arc<AtomicBool>,
    links: Arc<Mutex<Links>>,
    traffic: TrafficTracker,
    link_states: LinkStates,
    pub(super) ready_hosts: ReadyHosts,
    blockages: Arc<Mutex<Blockages>>,
    lost_segments: Arc<Mutex<Vec<LostSegment>>>,
    /// The kernel of each host, or `None` if the hosts use turmoil's own TCP.
    kernels: Option<Arc<Mutex<BTreeMap<String, Kernel>>>>,
}

/// The state of each link, keyed by sender and then by receiver.
type Links = BTreeMap<String, BTreeMap<String, Link>>;

#[derive(Debug)]
struct Link {
    conditions: Conditions,
    rng: ChaCha8Rng,
    counts: MessageFaultCounts,
    /// The simulated time at which all queued data will have been transmitted.
    queue_drains_at: Duration,
}

impl LinkConditions {
    /// Creates a network that has no faults until [`LinkConditions::set`] is called. Each direction of each link has
    /// its own RNG, derived from `seed`.
    pub fn without_faults(seed: u64) -> LinkConditions {
        LinkConditions { seed, ..LinkConditions::default() }
    }

    /// Gives each host a [`Kernel`]. Every host must then be started with [`crate::net::tcp::boot`].
    #[must_use]
    pub fn with_kernels(self) -> LinkConditions {
        LinkConditions { kernels: Some(Arc::default()), ..self }
    }

    /// Returns the kernel of `host`, if the hosts have kernels.
    pub fn kernel(&self, host: &str) -> Option<Kernel> {
        let mut kernels = self.kernels.as_ref()?.lock();

        // A kernel that referred to the kernels would never be freed.
        let links = || LinkConditions { kernels: None, ..self.clone() };
        Some(kernels.entry(host.to_owned()).or_insert_with(|| Kernel::new(host, links())).clone())
    }

    /// Sets the link state and the additional latency for packets that real programs send from `from` to `to`. For
    /// simulated sockets, turmoil provides both.
    pub fn set_link_state(&self, from: &str, to: &str, state: Passage, delay: Duration) {
        self.link_states.set(from, to, state, delay);
    }

    /// Records the state that a link has from the time `now`.
    pub fn record_passage(&self, from: &str, to: &str, state: Passage, now: Duration) {
        let mut blockages = self.blockages.lock();
        let periods = blockages.entry((from.to_owned(), to.to_owned())).or_default();
        match periods.last_mut().filter(|period| period.end == Duration::MAX) {
            Some(period) if state == Passage::Free => period.end = now,
            None if state != Passage::Free => periods.push(now..Duration::MAX),
            _ => {}
        }
    }

    /// Removes and returns the periods in which links were blocked.
    pub fn take_blockages(&self) -> Blockages {
        std::mem::take(&mut self.blockages.lock())
    }

    /// Removes and returns the segments that the kernels have lost, ordered by time.
    pub fn take_lost_segments(&self) -> Vec<LostSegment> {
        let mut segments: Vec<_> = self.lost_segments.lock().drain(..).collect();
        segments.sort_by_key(|segment| segment.at);
        segments
    }

    pub(super) fn record_lost_segment(&self, segment: LostSegment) {
        self.lost_segments.lock().push(segment);
    }

    /// Returns whether conditions were ever set on any link.
    pub(super) fn has_conditions(&self) -> bool {
        self.has_conditions.load(Ordering::Relaxed)
    }

    pub(super) fn link_states(&self) -> &LinkStates {
        &self.link_states
    }

    /// Returns the tracker for the messages that nodes exchange on these links.
    pub fn traffic(&self) -> &TrafficTracker {
        &self.traffic
    }

    /// Sets the conditions for messages from one host to another.
    pub fn set(&self, from: &str, to: &str, conditions: Conditions) {
        self.has_conditions.store(true, Ordering::Relaxed);
        let mut links = self.links.lock();
        let link = links.entry(from.to_owned()).or_default().entry(to.to_owned()).or_insert_with(|| Link {
            conditions: Conditions::default(),
            rng: labeled_rng(self.seed, &format!("weather {from} to {to}")),
            counts: MessageFaultCounts::default(),
            queue_drains_at: Duration::ZERO,
        });
        link.conditions = conditions;
        if conditions.bytes_per_s.is_none() {
            // Removing the bandwidth limit drains the queue immediately.
            link.queue_drains_at = Duration::ZERO;
        }
    }

    /// Returns the `(from, to)` pair of every link on which conditions were ever set.
    pub fn links(&self) -> Vec<(String, String)> {
        let links = self.links.lock();
        links.iter().flat_map(|(from, links)| links.keys().map(|to| (from.clone(), to.clone()))).collect()
    }

    /// Returns the number of messages from `from` to `to` that each fault has affected so far.
    pub fn fault_counts(&self, from: &str, to: &str) -> MessageFaultCounts {
        let links = self.links.lock();
        links.get(from).and_then(|links| links.get(to)).map_or_default(|link| link.counts)
    }

    /// Queues `size_bytes` behind earlier data and returns the time at which the transmission completes. Returns `None`
    /// if the link has no bandwidth limit.
    pub(crate) fn enqueue(&self, from: &str, to: &str, size_bytes: usize, now: Duration) -> Option<Duration> {
        let mut links = self.lock_links_if_configured()?;
        let link = links.get_mut(from)?.get_mut(to)?;
        let bytes_per_s = u64::from(link.conditions.bytes_per_s?.max(1));
        let transmit_time_us = (size_bytes as u64).saturating_mul(1_000_000) / bytes_per_s;
        link.queue_drains_at = link.queue_drains_at.max(now) + Duration::from_micros(transmit_time_us);
        link.counts.queued += 1;
        Some(link.queue_drains_at)
    }

    /// Returns `true` if the link has a bandwidth limit. Queued data is released as soon as the limit is removed.
    pub(crate) fn is_throttled(&self, from: &str, to: &str) -> bool {
        let links = self.lock_links_if_configured();
        let link = links.as_ref().and_then(|links| links.get(from)?.get(to));
        link.is_some_and(|link| link.conditions.bytes_per_s.is_some())
    }

    /// Locks the link table. Returns `None` without locking if conditions were never set on any link.
    fn lock_links_if_configured(&self) -> Option<MutexGuard<'_, Links>> {
        self.has_conditions().then(|| self.links.lock())
    }

    /// Randomly chooses the outcome for a datagram.
    pub(crate) fn sample_datagram_outcome(&self, from: &str, to: &str) -> DeliveryOutcome {
        self.sample_outcome(from, to, Unit::Datagram).unwrap_or(DeliveryOutcome::Delivered)
    }

    /// Randomly chooses the outcome for a frame between peers.
    pub(crate) fn sample_frame_outcome(&self, from: &str, to: &str) -> DeliveryOutcome {
        self.sample_outcome(from, to, Unit::Frame).unwrap_or(DeliveryOutcome::Delivered)
    }

    /// Randomly decides whether a TCP segment is lost, or discarded because its checksum is wrong.
    pub(crate) fn loses_segment(&self, from: &str, to: &str) -> bool {
        self.sample_outcome(from, to, Unit::Segment) == Some(DeliveryOutcome::Lost)
    }

    /// Chooses and counts the outcome for one message. Returns `None` if the link has no faults.
    fn sample_outcome(&self, from: &str, to: &str, unit: Unit) -> Option<DeliveryOutcome> {
        let mut links = self.lock_links_if_configured()?;
        let Link { conditions, rng, counts, .. } = links.get_mut(from)?.get_mut(to)?;
        if *conditions == Conditions::default() {
            return None;
        }

        let is_packet = unit != Unit::Frame;
        let is_message = unit != Unit::Segment;
        let mut fault_occurs = |permille: u16, count: &mut u64, is_observable: bool| {
            let fault_occurs = rng.random_range(0..1000) < permille;
            *count += u64::from(fault_occurs && is_observable);
            fault_occurs
        };
        Some(if is_packet && fault_occurs(conditions.loss_permille, &mut counts.lost, true) {
            DeliveryOutcome::Lost
        } else if fault_occurs(conditions.duplication_permille, &mut counts.doubled, is_message) {
            DeliveryOutcome::Duplicated
        } else if fault_occurs(conditions.reordering_permille, &mut counts.overtaken, is_message) {
            DeliveryOutcome::Reordered
        } else if is_packet && fault_occurs(conditions.corruption_permille, &mut counts.damaged, true) {
            // Every bit fails the checksum.
            let _flipped_bit: u32 = rng.random();
            DeliveryOutcome::Lost
        } else if is_message
            && conditions.delay_permille > 0
            && fault_occurs(conditions.delay_permille, &mut counts.delayed, true)
        {
            DeliveryOutcome::Delayed(Duration::from_millis(rng.random_range(DELAY_RANGE_MS)))
        } else if is_message
            && conditions.echo_permille > 0
            && fault_occurs(conditions.echo_permille, &mut counts.echoed, true)
        {
            DeliveryOutcome::Echoed(Duration::from_millis(rng.random_range(DELAY_RANGE_MS)))
        } else {
            DeliveryOutcome::Delivered
        })
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::{Conditions, DeliveryOutcome, LinkConditions};

    #[test]
    fn each_direction_has_independent_conditions_and_rng() {
        let links = LinkConditions::without_faults(7);
        links.set("a", "b", Conditions { loss_permille: 500, ..Conditions::default() });
        let sample_outcomes =
            |links: &LinkConditions| (0..100).map(|_| links.sample_datagram_outcome("a", "b")).collect::<Vec<_>>();
        let first_outcomes = sample_outcomes(&links);
        let lost_count = first_outcomes.iter().filter(|outcome| **outcome == DeliveryOutcome::Lost).count();
        assert!((30..70).contains(&lost_count), "{lost_count} of 100");
        assert_eq!(links.fault_counts("a", "b").lost, lost_count as u64);
        assert_eq!(links.sample_datagram_outcome("b", "a"), DeliveryOutcome::Delivered);
        let same_seed_links = LinkConditions::without_faults(7);
        same_seed_links.set("b", "a", Conditions { loss_permille: 500, ..Conditions::default() });
        same_seed_links.set("a", "b", Conditions { loss_permille: 500, ..Conditions::default() });
        assert_eq!(sample_outcomes(&same_seed_links), first_outcomes);
    }

    #[test]
    fn data_queues_until_the_bandwidth_limit_is_removed() {
        let (links, one_second) = (LinkConditions::without_faults(7), Duration::from_secs(1));
        assert_eq!(links.enqueue("a", "b", 1000, one_second), None);
        links.set("a", "b", Conditions { bytes_per_s: Some(500), ..Conditions::default() });
        assert_eq!(links.enqueue("a", "b", 1000, one_second), Some(3 * one_second));
        assert_eq!(
            links.enqueue("a", "b", 500, 2 * one_second),
            Some(4 * one_second),
            "a message queues behind earlier messages"
        );
        assert_eq!(links.enqueue("b", "a", 500, one_second), None, "each direction has its own queue");
        links.set("a", "b", Conditions::default());
        assert!(!links.is_throttled("a", "b"));
        assert_eq!(links.fault_counts("a", "b").queued, 2);
        links.set("a", "b", Conditions { bytes_per_s: Some(500), ..Conditions::default() });
        assert_eq!(links.enqueue("a", "b", 500, 2 * one_second), Some(3 * one_second), "the queue has drained by then");
    }
}
