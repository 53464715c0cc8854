//! Orders the actors by their latest activity. Every restart adds an actor, so a pull must skip those that have stopped.

use std::collections::BTreeMap;

use super::clock::Timestamp;
use super::version::{Actor, VersionVector};

/// The latest known timestamp of each actor, in the order in which this replica learned of them.
#[derive(Clone, Debug, Default)]
pub(super) struct ActivityLog {
    entries: BTreeMap<u64, (Actor, Timestamp)>,
    positions: BTreeMap<Actor, u64>,
}

/// A version vector that only grows, with its progress through one replica's [`ActivityLog`].
#[derive(Debug, Default)]
pub(super) struct PeerVersion {
    pub(super) vector: VersionVector,
    /// The vector covers every entry before this position.
    position: u64,
}

impl ActivityLog {
    /// Moves `actor` to the end of the log if `timestamp` is its latest.
    pub(super) fn observe(&mut self, actor: &Actor, timestamp: Timestamp) {
        let end = self.entries.last_key_value().map_or(0, |(position, _)| position + 1);
        let position = self.positions.entry(actor.clone()).or_insert(end);
        if self.entries.get(position).is_some_and(|(_, latest)| *latest >= timestamp) {
            return;
        }

        self.entries.remove(position);
        self.entries.insert(end, (actor.clone(), timestamp));
        *position = end;
    }

    /// Returns each actor whose latest timestamp `peer` does not cover, with the timestamp that it does cover.
    pub(super) fn ahead_of(&self, peer: &mut PeerVersion) -> Vec<(&Actor, Timestamp)> {
        let mut actors = Vec::new();
        for (position, (actor, latest)) in self.entries.range(peer.position..) {
            let covered_until = peer.vector.latest_timestamp(actor);
            if *latest > covered_until {
                actors.push((actor, covered_until));
            } else if actors.is_empty() {
                peer.position = position + 1;
            }
        }
        actors
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::super::version::Dot;
    use super::*;

    proptest! {
        #[test]
        fn the_log_agrees_with_a_comparison_of_all_actors(
            steps in prop::collection::vec((any::<bool>(), 0..4_u64, 1..20_u64), 1..60),
        ) {
            let mut log = ActivityLog::default();
            let mut own = VersionVector::default();
            let mut peer = PeerVersion::default();
            for (is_own, incarnation, time) in steps {
                let dot = Dot { at: Timestamp(time), by: Actor::new("n1", incarnation) };
                if is_own {
                    log.observe(&dot.by, dot.at);
                    own.observe(dot);
                } else {
                    peer.vector.observe(dot);
                }

                let mut actors: Vec<&Actor> = log.ahead_of(&mut peer).into_iter().map(|(actor, _)| actor).collect();
                actors.sort();
                let expected = own.iter().filter(|(actor, latest)| *latest > peer.vector.latest_timestamp(actor));
                prop_assert!(actors.into_iter().eq(expected.map(|(actor, _)| actor)));
            }
        }
    }
}
