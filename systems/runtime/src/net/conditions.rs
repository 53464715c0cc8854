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

use crate::net::packets::{Passage, Passages};
use crate::net::traffic::Traffic;
use crate::node::dice::dice;

#[doc(hidden)]
pub use crate::compat::conditions_aliases::*;

/// How long TCP waits before it sends a lost segment again.
pub(crate) const RETRANSMISSION: Duration = Duration::from_millis(200);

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
    pub fn worse(self, other: Conditions) -> Conditions {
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
pub(crate) enum Fate {
    Delivered,
    Lost,
    Doubled,
    Overtaken,
    /// A bit is flipped, chosen by this number.
    Damaged(u32),
    /// It arrives so much later.
    Delayed(Duration),
    /// It arrives, and so much later again.
    Echoed(Duration),
}

/// How late a message is that is late, in milliseconds: some by less than a time-out, some by more than an election.
const LATE_MS: std::ops::RangeInclusive<u64> = 50..=2500;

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
    impaired: Arc<AtomicBool>,
    links: Arc<Mutex<Links>>,
    traffic: Traffic,
    passages: Passages,
}

/// By sender, then by receiver.
type Links = BTreeMap<String, BTreeMap<String, Link>>;

#[derive(Debug)]
struct Link {
    conditions: Conditions,
    dice: ChaCha8Rng,
    counts: MessageFaultCounts,
    /// When all that was sent so far will have left, in simulated time.
    free_at: Duration,
}

impl LinkConditions {
    /// All links are perfect until [`LinkConditions::set`]. Each direction of each link draws from a random stream of its own, of `seed`.
    pub fn perfect(seed: u64) -> LinkConditions {
        let (impaired, links, traffic, passages) = Default::default();
        LinkConditions { seed, impaired, links, traffic, passages }
    }

    /// How packets of real programs pass from one host to another from now on, and what that adds to their latency. Those of simulated
    /// sockets have it from turmoil.
    pub fn set_passage(&self, from: &str, to: &str, passage: Passage, delay: Duration) {
        self.passages.set(from, to, passage, delay);
    }

    pub(super) fn passages(&self) -> &Passages {
        &self.passages
    }

    /// What nodes say to one another on these links.
    pub fn traffic(&self) -> &Traffic {
        &self.traffic
    }

    /// Sets the conditions for messages from one host to another.
    pub fn set(&self, from: &str, to: &str, conditions: Conditions) {
        self.impaired.store(true, Ordering::Relaxed);
        let mut links = self.links.lock().expect("the mutex is not poisoned");
        let link = links.entry(from.to_owned()).or_default().entry(to.to_owned()).or_insert_with(|| Link {
            conditions: Conditions::default(),
            dice: dice(self.seed, &format!("weather {from} to {to}")),
            counts: MessageFaultCounts::default(),
            free_at: Duration::ZERO,
        });
        link.conditions = conditions;
        if conditions.bytes_per_s.is_none() {
            // What waited has left.
            link.free_at = Duration::ZERO;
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
    pub(crate) fn queue(&self, from: &str, to: &str, size_bytes: usize, now: Duration) -> Option<Duration> {
        let mut links = self.impaired_links()?;
        let link = links.get_mut(from)?.get_mut(to)?;
        let bytes_per_s = u64::from(link.conditions.bytes_per_s?.max(1));
        let takes_us = (size_bytes as u64).saturating_mul(1_000_000) / bytes_per_s;
        link.free_at = link.free_at.max(now) + Duration::from_micros(takes_us);
        link.counts.queued += 1;
        Some(link.free_at)
    }

    /// Whether a link is narrow: when it is no more, what waited leaves at once.
    pub(crate) fn is_narrow(&self, from: &str, to: &str) -> bool {
        let links = self.impaired_links();
        let link = links.as_ref().and_then(|links| links.get(from)?.get(to));
        link.is_some_and(|link| link.conditions.bytes_per_s.is_some())
    }

    fn impaired_links(&self) -> Option<MutexGuard<'_, Links>> {
        self.impaired.load(Ordering::Relaxed).then(|| self.links.lock().expect("the mutex is not poisoned"))
    }

    /// Draws what happens to a frame between nodes.
    pub(crate) fn fate(&self, from: &str, to: &str) -> Fate {
        self.draw(from, to, true).unwrap_or(Fate::Delivered)
    }

    /// Draws whether TCP must send a segment again.
    pub(crate) fn retransmits(&self, from: &str, to: &str) -> bool {
        matches!(self.draw(from, to, false), Some(Fate::Lost | Fate::Damaged(_)))
    }

    /// Of a segment of TCP, which is no frame, nobody ever sees that it was doubled or overtaken: it is not counted.
    fn draw(&self, from: &str, to: &str, framed: bool) -> Option<Fate> {
        let mut links = self.impaired_links()?;
        let Link { conditions, dice, counts, .. } = links.get_mut(from)?.get_mut(to)?;
        if *conditions == Conditions::default() {
            return None;
        }
        let mut happens = |permille: u16, count: &mut u64, seen: bool| {
            let happens = dice.random_range(0..1000) < permille;
            *count += u64::from(happens && seen);
            happens
        };
        Some(if happens(conditions.loss_permille, &mut counts.lost, true) {
            Fate::Lost
        } else if happens(conditions.duplication_permille, &mut counts.doubled, framed) {
            Fate::Doubled
        } else if happens(conditions.reordering_permille, &mut counts.overtaken, framed) {
            Fate::Overtaken
        } else if happens(conditions.corruption_permille, &mut counts.damaged, true) {
            Fate::Damaged(dice.random())
        } else if framed
            && conditions.delay_permille > 0
            && happens(conditions.delay_permille, &mut counts.delayed, true)
        {
            // Where no message is late nothing is drawn for it: a stored plan goes on as it did.
            Fate::Delayed(Duration::from_millis(dice.random_range(LATE_MS)))
        } else if framed && conditions.echo_permille > 0 && happens(conditions.echo_permille, &mut counts.echoed, true)
        {
            Fate::Echoed(Duration::from_millis(dice.random_range(LATE_MS)))
        } else {
            Fate::Delivered
        })
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::{Conditions, Fate, LinkConditions};

    #[test]
    fn each_direction_has_its_own_weather_and_its_own_dice() {
        let links = LinkConditions::perfect(7);
        links.set("a", "b", Conditions { loss_permille: 500, ..Conditions::default() });
        let fates = |links: &LinkConditions| (0..100).map(|_| links.fate("a", "b")).collect::<Vec<_>>();
        let first = fates(&links);
        let lost = first.iter().filter(|fate| **fate == Fate::Lost).count();
        assert!((30..70).contains(&lost), "{lost} of 100");
        assert_eq!(links.fault_counts("a", "b").lost, lost as u64);
        assert_eq!(links.fate("b", "a"), Fate::Delivered);
        let again = LinkConditions::perfect(7);
        again.set("b", "a", Conditions { loss_permille: 500, ..Conditions::default() });
        again.set("a", "b", Conditions { loss_permille: 500, ..Conditions::default() });
        assert_eq!(fates(&again), first);
    }

    #[test]
    fn bytes_queue_on_a_narrow_link_until_it_is_wide_again() {
        let (links, second) = (LinkConditions::perfect(7), Duration::from_secs(1));
        assert_eq!(links.queue("a", "b", 1000, second), None);
        links.set("a", "b", Conditions { bytes_per_s: Some(500), ..Conditions::default() });
        assert_eq!(links.queue("a", "b", 1000, second), Some(3 * second));
        assert_eq!(
            links.queue("a", "b", 500, 2 * second),
            Some(4 * second),
            "a message queues behind earlier messages"
        );
        assert_eq!(links.queue("b", "a", 500, second), None, "each direction has its own queue");
        links.set("a", "b", Conditions::default());
        assert!(!links.is_narrow("a", "b"));
        assert_eq!(links.fault_counts("a", "b").queued, 2);
        links.set("a", "b", Conditions { bytes_per_s: Some(500), ..Conditions::default() });
        assert_eq!(links.queue("a", "b", 500, 2 * second), Some(3 * second), "the queue has drained by then");
    }
}
