//! Change IDs (dots), which record who made a change and when, and version vectors, which record the changes that a
//! replica has seen.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::clock::Timestamp;

/// One incarnation of a node. A crashed incarnation may have shared changes that never reached its disk, so the next
/// incarnation must use a different name.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub(super) struct Actor {
    pub(super) node: Arc<str>,
    pub(super) incarnation: u64,
}

impl fmt::Display for Actor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}#{}", self.node, self.incarnation)
    }
}

/// Converts an actor to a string such as `n1#2`, because actors are used as keys in JSON objects.
impl From<Actor> for String {
    fn from(actor: Actor) -> String {
        actor.to_string()
    }
}

impl TryFrom<String> for Actor {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Actor, &'static str> {
        let (node, incarnation) = text.rsplit_once('#').ok_or("an actor is a node, `#` and a life")?;
        Ok(Actor { node: node.into(), incarnation: incarnation.parse().map_err(|_| "a life is a number")? })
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

    pub(super) fn iter(&self) -> impl Iterator<Item = (&Actor, Timestamp)> {
        self.0.iter().map(|(actor, timestamp)| (actor, *timestamp))
    }

    /// Returns whether this vector covers every change that `other` covers.
    pub(super) fn includes(&self, other: &VersionVector) -> bool {
        other.iter().all(|(actor, timestamp)| self.latest_timestamp(actor) >= timestamp)
    }
}
