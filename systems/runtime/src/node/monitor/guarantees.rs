//! General-purpose invariants: all nodes agree on an item's value, and state that a node acknowledged to another node
//! survives a restart.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::{Invariant, InvariantMonitor, Observation};
use crate::node::lifecycle::Member;

/// The state that each node has acknowledged as durable. For each member, kind and key, it stores a version that never
/// decreases.
#[derive(Debug, Default)]
pub(super) struct AcknowledgedState(BTreeMap<(Member, &'static str), BTreeMap<String, AcknowledgedVersion>>);

/// The highest acknowledged version of an item, and the first observation of that version.
type AcknowledgedVersion = ((u64, u64), Observation);

impl InvariantMonitor {
    /// Records the value that `node` reports for an item on which all nodes must agree. `kind` is the item's kind, and
    /// `key` is its key.
    pub fn check_agreement(&self, node: &Arc<str>, kind: &'static str, key: String, value: &str) {
        let mut state = self.lock_state();
        let invariant = Invariant::Agreed(kind, key);
        let new_observation = || Observation { said: value.to_owned(), ..Observation::new(node, 0) };
        match state.first_observations.get(&invariant).cloned() {
            Some(first_observation) if first_observation.said != value => {
                state.record_violation(invariant, first_observation, new_observation());
            }
            Some(_) => {}
            None => _ = state.first_observations.insert(invariant, new_observation()),
        }
    }

    /// Forgets the agreed values, because the host that decided them has lost its data.
    pub fn forget_agreements(&self) {
        self.lock_state().first_observations.retain(|invariant, _| !matches!(invariant, Invariant::Agreed(..)));
    }

    /// Records that `node` acknowledged to another node that an item is durable at version `version` or higher.
    pub fn record_acknowledged(&self, node: &Arc<str>, kind: &'static str, key: &str, version: (u64, u64)) {
        let member = self.lock_state().member(node);
        self.record_acknowledged_by(&member, kind, key, version);
    }

    /// Like [`InvariantMonitor::record_acknowledged`], for an acknowledgment that may come from an earlier disk of the node.
    pub fn record_acknowledged_by(&self, member: &Member, kind: &'static str, key: &str, version: (u64, u64)) {
        let mut state = self.lock_state();
        let acknowledged_items = state.acknowledged_items.0.entry((member.clone(), kind)).or_default();
        if acknowledged_items.get(key).is_none_or(|(known_version, _)| *known_version < version) {
            acknowledged_items.insert(key.to_owned(), (version, Observation::new(&member.name, 0)));
        }
    }

    /// Checks that the restarted `node` still has every acknowledged item of this kind. `recovered_version` returns the
    /// recovered version for a key, or `None` if the item is missing.
    pub fn check_recovered(
        &self,
        node: &Arc<str>,
        kind: &'static str,
        recovered_version: impl Fn(&str) -> Option<(u64, u64)>,
    ) {
        let mut state = self.lock_state();
        let Some(acknowledged_items) = state.acknowledged_items.0.get(&(state.member(node), kind)) else { return };
        let lost_item = acknowledged_items.iter().find(|(key, (version, _))| recovered_version(key) < Some(*version));
        if let Some((key, (_, first_observation))) = lost_item.map(|(key, entry)| (key.clone(), entry.clone())) {
            state.record_violation(
                Invariant::Kept(node.clone(), kind, key),
                first_observation,
                Observation::new(node, 0),
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn violated_invariants(monitor: &InvariantMonitor) -> Vec<Invariant> {
        monitor.violations().into_iter().map(|violation| violation.invariant).collect()
    }

    #[test]
    fn detects_nodes_that_disagree_on_a_value() {
        let (monitor, [node_a, node_b]) = (InvariantMonitor::default(), ["a", "b"].map(Arc::from));
        monitor.check_agreement(&node_a, "transaction", "1".into(), "commit");
        monitor.check_agreement(&node_b, "transaction", "1".into(), "commit");
        monitor.check_agreement(&node_b, "transaction", "2".into(), "abort");
        assert_eq!(violated_invariants(&monitor), []);
        monitor.check_agreement(&node_a, "transaction", "2".into(), "commit");
        assert_eq!(violated_invariants(&monitor), [Invariant::Agreed("transaction", "2".into())]);
    }

    #[test]
    fn detects_acknowledged_state_lost_in_a_restart() {
        let violations_after_recovery = |version: Option<(u64, u64)>| {
            let (monitor, [node_a, node_b]) = (InvariantMonitor::default(), ["a", "b"].map(Arc::from));
            monitor.record_acknowledged(&node_a, "link", "x", (1, 7));
            monitor.record_acknowledged(&node_a, "link", "x", (1, 5));
            monitor.check_recovered(&node_b, "link", |_| None);
            monitor.check_recovered(&node_a, "vote", |_| None);
            monitor.check_recovered(&node_a, "link", |_| version);
            violated_invariants(&monitor)
        };
        assert_eq!(violations_after_recovery(Some((1, 7))), []);
        assert_eq!(violations_after_recovery(Some((2, 0))), []);
        for older_version in [None, Some((1, 6)), Some((0, 9))] {
            assert_eq!(
                violations_after_recovery(older_version),
                [Invariant::Kept("a".into(), "link", "x".into())],
                "{older_version:?}"
            );
        }
    }
}
