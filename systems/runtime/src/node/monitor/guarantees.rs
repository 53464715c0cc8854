//! What nodes promise of anything: all say the same of it, and who told another that it has it has it after a restart, too.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::{Invariant, InvariantMonitor, Observation};

/// What nodes have on their disks because they said so to others: for each node and kind, by its name, a rank that never falls.
#[derive(Debug, Default)]
pub(super) struct AcknowledgedState(BTreeMap<(Arc<str>, &'static str), BTreeMap<String, AcknowledgedVersion>>);

/// The highest rank in which a thing was relied on, and when that was first said.
type AcknowledgedVersion = ((u64, u64), Observation);

impl InvariantMonitor {
    /// `node` says this of something on which all nodes must agree.
    pub fn check_agreement(&self, node: &Arc<str>, kind: &'static str, key: String, value: &str) {
        let mut state = self.state();
        let invariant = Invariant::Agreed(kind, key);
        let observation = || Observation { said: value.to_owned(), ..Observation::new(node, 0) };
        match state.first_observations.get(&invariant).cloned() {
            Some(first) if first.said != value => state.record_violation(invariant, first, observation()),
            Some(_) => {}
            None => _ = state.first_observations.insert(invariant, observation()),
        }
    }

    /// Another node heard from `node` that it has this on its disk, in this rank or a higher one.
    pub fn record_acknowledged(&self, node: &Arc<str>, kind: &'static str, key: &str, version: (u64, u64)) {
        let mut state = self.state();
        let acknowledged = state.acknowledged.0.entry((node.clone(), kind)).or_default();
        if acknowledged.get(key).is_none_or(|(known_version, _)| *known_version < version) {
            acknowledged.insert(key.to_owned(), (version, Observation::new(node, 0)));
        }
    }

    /// `node` starts, and has each thing of this kind on its disk in the rank that `recovered_version` says; `None` if
    /// it does not have it.
    pub fn check_recovered(
        &self,
        node: &Arc<str>,
        kind: &'static str,
        recovered_version: impl Fn(&str) -> Option<(u64, u64)>,
    ) {
        let mut state = self.state();
        let Some(acknowledged) = state.acknowledged.0.get(&(node.clone(), kind)) else { return };
        let lost_item = acknowledged.iter().find(|(key, (version, _))| recovered_version(key) < Some(*version));
        if let Some((key, (_, first))) = lost_item.map(|(key, entry)| (key.clone(), entry.clone())) {
            state.record_violation(Invariant::Kept(node.clone(), kind, key), first, Observation::new(node, 0));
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
        let (monitor, [a, b]) = (InvariantMonitor::default(), ["a", "b"].map(Arc::from));
        monitor.check_agreement(&a, "transaction", "1".into(), "commit");
        monitor.check_agreement(&b, "transaction", "1".into(), "commit");
        monitor.check_agreement(&b, "transaction", "2".into(), "abort");
        assert_eq!(violated_invariants(&monitor), []);
        monitor.check_agreement(&a, "transaction", "2".into(), "commit");
        assert_eq!(violated_invariants(&monitor), [Invariant::Agreed("transaction", "2".into())]);
    }

    #[test]
    fn detects_acknowledged_state_lost_in_a_restart() {
        let violations_after_recovery = |version: Option<(u64, u64)>| {
            let (monitor, [a, b]) = (InvariantMonitor::default(), ["a", "b"].map(Arc::from));
            monitor.record_acknowledged(&a, "link", "x", (1, 7));
            monitor.record_acknowledged(&a, "link", "x", (1, 5));
            monitor.check_recovered(&b, "link", |_| None);
            monitor.check_recovered(&a, "vote", |_| None);
            monitor.check_recovered(&a, "link", |_| version);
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
