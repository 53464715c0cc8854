//! Change IDs (dots), which record who made a change and when, and version vectors, which record the changes that a
//! replica has seen.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};
use smol_str::SmolStr;

use super::clock::Timestamp;

/// One incarnation of a node. A crashed incarnation may have shared changes that never reached its disk, so the next
/// incarnation must use a different name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Actor(SmolStr);

impl Actor {
    /// Creates an actor with a name such as `n1#2`.
    pub(super) fn new(node: &str, incarnation: u64) -> Actor {
        Actor(format!("{node}#{incarnation}").into())
    }

    pub(super) fn node(&self) -> &str {
        self.0.rsplit_once('#').map_or(&self.0, |(node, _)| node)
    }
}

impl fmt::Display for Actor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl Ord for Actor {
    /// Compares the names. They are so short that a loop is faster than the call to `memcmp` that strings make.
    fn cmp(&self, other: &Actor) -> Ordering {
        self.0.bytes().cmp(other.0.bytes())
    }
}

impl PartialOrd for Actor {
    fn partial_cmp(&self, other: &Actor) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

/// The unique ID of a change. Dots are ordered by timestamp, and the actor breaks ties.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Dot {
    /// The time of the change.
    pub(super) at: Timestamp,
    /// The actor that made the change.
    pub(super) by: Actor,
}

/// A version vector, which covers each actor's changes up to a timestamp (Parker et al., "Detection of Mutual
/// Inconsistency in Distributed Systems", 1983). An actor's timestamps increase monotonically, so they work as well as
/// counters.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct VersionVector(BTreeMap<Actor, Timestamp>);

impl VersionVector {
    pub(super) fn covers(&self, dot: &Dot) -> bool {
        self.latest_timestamp(&dot.by) >= dot.at
    }

    /// Returns the timestamp of the latest change seen from `actor`, or the zero timestamp if there is none.
    pub(super) fn latest_timestamp(&self, actor: &Actor) -> Timestamp {
        self.0.get(actor).copied().unwrap_or_default()
    }

    pub(super) fn observe(&mut self, dot: Dot) {
        let latest_timestamp = self.0.entry(dot.by).or_default();
        *latest_timestamp = dot.at.max(*latest_timestamp);
    }

    /// Merges `other`, so that this vector covers every change that either vector covered.
    pub(super) fn merge(&mut self, other: &VersionVector) {
        for (actor, timestamp) in other.iter() {
            self.observe(Dot { at: timestamp, by: actor.clone() });
        }
    }

    /// Returns the entries that `other` does not cover.
    pub(super) fn newer_than(&self, other: &VersionVector) -> VersionVector {
        let mut newer_entries = BTreeMap::new();
        for (actor, &timestamp, covered_until) in other.join(&self.0) {
            if timestamp > covered_until {
                newer_entries.insert(actor.clone(), timestamp);
            }
        }
        VersionVector(newer_entries)
    }

    /// Returns the entries for which `other` has a different timestamp.
    pub(super) fn different_from(&self, other: &VersionVector) -> impl Iterator<Item = (&Actor, Timestamp)> {
        other.join(&self.0).filter(|(_, own, other)| *own != other).map(|(actor, &own, _)| (actor, own))
    }

    /// Returns each entry of `by_actor` with the latest timestamp of its actor. Both maps are sorted, so a single pass
    /// replaces a lookup for each actor.
    pub(super) fn join<'a, T>(
        &self,
        by_actor: &'a BTreeMap<Actor, T>,
    ) -> impl Iterator<Item = (&'a Actor, &'a T, Timestamp)> {
        let mut entries = self.0.iter();
        let mut next_entry = entries.next();
        by_actor.iter().map(move |(actor, value)| {
            while let Some((known_actor, &timestamp)) = next_entry {
                let order = known_actor.cmp(actor);
                if order.is_gt() {
                    break;
                }
                next_entry = entries.next();
                if order.is_eq() {
                    return (actor, value, timestamp);
                }
            }
            (actor, value, Timestamp::default())
        })
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (&Actor, Timestamp)> {
        self.0.iter().map(|(actor, timestamp)| (actor, *timestamp))
    }

    /// Returns whether this vector covers every change that `other` covers.
    pub(super) fn includes(&self, other: &VersionVector) -> bool {
        self.join(&other.0).all(|(_, &timestamp, covered_until)| timestamp <= covered_until)
    }
}
