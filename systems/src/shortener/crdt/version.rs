//! Change IDs (dots), which record who made a change and when, and version vectors, which record the changes that a
//! replica has seen.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};
use smol_str::SmolStr;

use super::clock::Timestamp;

/// One incarnation of a node. A crashed incarnation may have shared changes that never reached its disk, so the next
/// incarnation must use a different name.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(from = "SmolStr", into = "SmolStr")]
pub(super) struct Actor {
    /// The first bytes of the name. They decide most comparisons, which are far slower for strings.
    prefix: u64,
    name: SmolStr,
}

impl Actor {
    /// Creates an actor with a name such as `n1#2`.
    pub(super) fn new(node: &str, incarnation: u64) -> Actor {
        SmolStr::from(format!("{node}#{incarnation}")).into()
    }

    pub(super) fn node(&self) -> &str {
        self.name.rsplit_once('#').map_or(&self.name, |(node, _)| node)
    }
}

impl From<SmolStr> for Actor {
    fn from(name: SmolStr) -> Actor {
        let first_bytes = std::array::from_fn(|index| name.as_bytes().get(index).copied().unwrap_or(0));
        Actor { prefix: u64::from_be_bytes(first_bytes), name }
    }
}

impl From<Actor> for SmolStr {
    fn from(actor: Actor) -> SmolStr {
        actor.name
    }
}

impl fmt::Display for Actor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name)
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
        if self.is_empty() {
            self.clone_from(other);
            return;
        }
        for (actor, timestamp) in other.iter() {
            self.observe(Dot { at: timestamp, by: actor.clone() });
        }
    }

    /// Returns the entries for which `other` has a different timestamp.
    pub(super) fn different_from(&self, other: &VersionVector) -> impl Iterator<Item = (&Actor, Timestamp)> {
        self.iter().filter(|(actor, timestamp)| *timestamp != other.latest_timestamp(actor))
    }

    pub(super) fn len(&self) -> usize {
        self.0.len()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (&Actor, Timestamp)> {
        self.0.iter().map(|(actor, timestamp)| (actor, *timestamp))
    }

    /// Returns whether this vector covers every change that `other` covers.
    pub(super) fn includes(&self, other: &VersionVector) -> bool {
        other.iter().all(|(actor, timestamp)| timestamp <= self.latest_timestamp(actor))
    }
}
