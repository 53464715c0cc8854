//! The conditions on the links: how often the network loses, doubles, reorders or damages a single message, and how much a link
//! carries. Cuts and delays are turmoil's.
//!
//! A message between nodes is a frame on a link that promises no delivery: all of that can happen to it. HTTP and Redis go over TCP,
//! which hides it at the price of time: a segment that is lost or damaged is sent again after a time-out, and duplicates are thrown
//! away (RFC 9293; the first retransmission time-out of Linux). On a narrow link both wait until what was sent before has left.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use rand::Rng;
use rand_chacha::ChaCha8Rng;
use serde::{Deserialize, Serialize};

use crate::net::packets::{LinkStates, Passage};
use crate::net::traffic::Traffic;
use crate::node::dice::labeled_rng;

#[doc(hidden)]
pub use crate::compat::conditions_aliases::*;

/// How long TCP waits before it sends a lost segment again.
pub(crate) const RETRANSMISSION_TIMEOUT: Duration = Duration::from_millis(200);

/// How often which fault hits a message that is sent on one link in one direction, in thousandths.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Conditions {
    /// The message is lost.
    pub loss_permille: u16,
    /// It arrives twice.
    pub duplication_permille: u16,
    /// The next message overtakes it.
    pub reordering_permille: u16,
    /// A bit of it is flipped.
    pub corruption_permille: u16,
    /// It arrives long after others that were sent later.
    pub delay_permille: u16,
    /// It arrives, and long after that again.
    pub echo_permille: u16,
    /// How much the link carries; `None` for as much as is sent.
    pub bytes_per_s: Option<u32>,
}

impl Conditions {
    /// Both at once: the higher rate of each fault, and the lower bandwidth.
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

/// What happens to one message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DeliveryOutcome {
    Delivered,
    Lost,
    Duplicated,
    Reordered,
    /// A bit is flipped, chosen by this number.
    Corrupted(u32),
    /// It arrives so much later.
    Delayed(Duration),
    /// It arrives, and so much later again.
    Echoed(Duration),
}

/// How late a message is that is late, in milliseconds: some by less than a time-out, some by more than an election.
const DELAY_RANGE_MS: std::ops::RangeInclusive<u64> = 50..=2500;

/// How many messages on a link were hit by which fault.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct MessageFaultCounts {
    /// Lost, or sent again later by TCP.
    pub lost: u64,
    /// Arrived twice.
    pub doubled: u64,
    /// Overtaken by the next one.
    pub overtaken: u64,
    /// Damaged.
    pub damaged: u64,
    /// Arrived late.
    pub delayed: u64,
    /// Arrived, and later again.
    pub echoed: u64,
    /// Had to wait until a narrow link had room.
    pub queued: u64,
}

/// The conditions on all links of a run; clones are the same.
#[derive(Clone, Debug)]
pub struct LinkConditions {
    seed: u64,
    /// Whether any link was ever set: perfect ones cost nothing.
    is_impaired: Arc<AtomicBool>,
    links: Arc<Mutex<Links>>,
    traffic: Traffic,
    link_states: LinkStates,
}

/// By sender, then by receiver.
type Links = BTreeMap<String, BTreeMap<String, Link>>;

#[derive(Debug)]
struct Link {
    conditions: Conditions,
    rng: ChaCha8Rng,
    counts: MessageFaultCounts,
    /// When all that was sent so far will have left, in simulated time.
    queue_drains_at: Duration,
}

impl LinkConditions {
    /// All links are perfect until [`LinkConditions::set`]. Each direction of each link draws from a random stream of its own, of `seed`.
    pub fn perfect(seed: u64) -> LinkConditions {
        let (is_impaired, links, traffic, link_states) = Default::default();
        LinkConditions { seed, is_impaired, links, traffic, link_states }
    }

    /// How packets of real programs pass from one host to another from now on, and what that adds to their latency. Those of simulated
    /// sockets have it from turmoil.
    pub fn set_link_state(&self, from: &str, to: &str, state: Passage, delay: Duration) {
        self.link_states.set(from, to, state, delay);
    }

    pub(super) fn link_states(&self) -> &LinkStates {
        &self.link_states
    }

    /// What nodes say to one another on these links.
    pub fn traffic(&self) -> &Traffic {
        &self.traffic
    }

    /// Sets the conditions for messages from one host to another.
    pub fn set(&self, from: &str, to: &str, conditions: Conditions) {
        self.is_impaired.store(true, Ordering::Relaxed);
        let mut links = self.links.lock().expect("the mutex is not poisoned");
        let link = links.entry(from.to_owned()).or_default().entry(to.to_owned()).or_insert_with(|| Link {
            conditions: Conditions::default(),
            rng: labeled_rng(self.seed, &format!("weather {from} to {to}")),
            counts: MessageFaultCounts::default(),
            queue_drains_at: Duration::ZERO,
        });
        link.conditions = conditions;
        if conditions.bytes_per_s.is_none() {
            // What waited has left.
            link.queue_drains_at = Duration::ZERO;
        }
    }

    /// Every direction of a link that was ever set, as from and to.
    pub fn links(&self) -> Vec<(String, String)> {
        let links = self.links.lock().expect("the mutex is not poisoned");
        links.iter().flat_map(|(from, links)| links.keys().map(|to| (from.clone(), to.clone()))).collect()
    }

    /// How many messages from one host to another were hit so far.
    pub fn fault_counts(&self, from: &str, to: &str) -> MessageFaultCounts {
        let links = self.links.lock().expect("the mutex is not poisoned");
        links.get(from).and_then(|links| links.get(to)).map(|link| link.counts).unwrap_or_default()
    }

    /// When so many bytes that are sent `now` will have left, behind all that was sent before; `None` if nothing holds them up.
    pub(crate) fn enqueue(&self, from: &str, to: &str, size_bytes: usize, now: Duration) -> Option<Duration> {
        let mut links = self.impaired_links()?;
        let link = links.get_mut(from)?.get_mut(to)?;
        let bytes_per_s = u64::from(link.conditions.bytes_per_s?.max(1));
        let transmit_time_us = (size_bytes as u64).saturating_mul(1_000_000) / bytes_per_s;
        link.queue_drains_at = link.queue_drains_at.max(now) + Duration::from_micros(transmit_time_us);
        link.counts.queued += 1;
        Some(link.queue_drains_at)
    }

    /// Whether a link is narrow: when it is no more, what waited leaves at once.
    pub(crate) fn is_throttled(&self, from: &str, to: &str) -> bool {
        let links = self.impaired_links();
        let link = links.as_ref().and_then(|links| links.get(from)?.get(to));
        link.is_some_and(|link| link.conditions.bytes_per_s.is_some())
    }

    fn impaired_links(&self) -> Option<MutexGuard<'_, Links>> {
        self.is_impaired.load(Ordering::Relaxed).then(|| self.links.lock().expect("the mutex is not poisoned"))
    }

    /// Draws what happens to a frame between nodes.
    pub(crate) fn outcome(&self, from: &str, to: &str) -> DeliveryOutcome {
        self.sample_outcome(from, to, true).unwrap_or(DeliveryOutcome::Delivered)
    }

    /// Draws whether TCP must send a segment again.
    pub(crate) fn sample_retransmission(&self, from: &str, to: &str) -> bool {
        matches!(self.sample_outcome(from, to, false), Some(DeliveryOutcome::Lost | DeliveryOutcome::Corrupted(_)))
    }

    /// Of a segment of TCP, which is no frame, nobody ever sees that it was doubled or overtaken: it is not counted.
    fn sample_outcome(&self, from: &str, to: &str, is_framed: bool) -> Option<DeliveryOutcome> {
        let mut links = self.impaired_links()?;
        let Link { conditions, rng, counts, .. } = links.get_mut(from)?.get_mut(to)?;
        if *conditions == Conditions::default() {
            return None;
        }
        let mut fault_occurs = |permille: u16, count: &mut u64, is_observable: bool| {
            let fault_occurs = rng.random_range(0..1000) < permille;
            *count += u64::from(fault_occurs && is_observable);
            fault_occurs
        };
        Some(if fault_occurs(conditions.loss_permille, &mut counts.lost, true) {
            DeliveryOutcome::Lost
        } else if fault_occurs(conditions.duplication_permille, &mut counts.doubled, is_framed) {
            DeliveryOutcome::Duplicated
        } else if fault_occurs(conditions.reordering_permille, &mut counts.overtaken, is_framed) {
            DeliveryOutcome::Reordered
        } else if fault_occurs(conditions.corruption_permille, &mut counts.damaged, true) {
            DeliveryOutcome::Corrupted(rng.random())
        } else if is_framed
            && conditions.delay_permille > 0
            && fault_occurs(conditions.delay_permille, &mut counts.delayed, true)
        {
            // Where no message is late nothing is drawn for it: a stored plan goes on as it did.
            DeliveryOutcome::Delayed(Duration::from_millis(rng.random_range(DELAY_RANGE_MS)))
        } else if is_framed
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
        let links = LinkConditions::perfect(7);
        links.set("a", "b", Conditions { loss_permille: 500, ..Conditions::default() });
        let sample_outcomes = |links: &LinkConditions| (0..100).map(|_| links.outcome("a", "b")).collect::<Vec<_>>();
        let first_outcomes = sample_outcomes(&links);
        let lost_count = first_outcomes.iter().filter(|fate| **fate == DeliveryOutcome::Lost).count();
        assert!((30..70).contains(&lost_count), "{lost_count} of 100");
        assert_eq!(links.fault_counts("a", "b").lost, lost_count as u64);
        assert_eq!(links.outcome("b", "a"), DeliveryOutcome::Delivered);
        let same_seed_links = LinkConditions::perfect(7);
        same_seed_links.set("b", "a", Conditions { loss_permille: 500, ..Conditions::default() });
        same_seed_links.set("a", "b", Conditions { loss_permille: 500, ..Conditions::default() });
        assert_eq!(sample_outcomes(&same_seed_links), first_outcomes);
    }

    #[test]
    fn data_queues_until_the_bandwidth_limit_is_removed() {
        let (links, second) = (LinkConditions::perfect(7), Duration::from_secs(1));
        assert_eq!(links.enqueue("a", "b", 1000, second), None);
        links.set("a", "b", Conditions { bytes_per_s: Some(500), ..Conditions::default() });
        assert_eq!(links.enqueue("a", "b", 1000, second), Some(3 * second));
        assert_eq!(
            links.enqueue("a", "b", 500, 2 * second),
            Some(4 * second),
            "a message queues behind earlier messages"
        );
        assert_eq!(links.enqueue("b", "a", 500, second), None, "each direction has its own queue");
        links.set("a", "b", Conditions::default());
        assert!(!links.is_throttled("a", "b"));
        assert_eq!(links.fault_counts("a", "b").queued, 2);
        links.set("a", "b", Conditions { bytes_per_s: Some(500), ..Conditions::default() });
        assert_eq!(links.enqueue("a", "b", 500, 2 * second), Some(3 * second), "the queue has drained by then");
    }
}
