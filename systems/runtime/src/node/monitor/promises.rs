//! What nodes promise of anything: all say the same of it, and who told another that it has it has it after a restart, too.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::{Invariant, InvariantMonitor, Observation};

/// What nodes have on their disks because they said so to others: for each node and kind, by its name, a rank that never falls.
#[derive(Debug, Default)]
pub(super) struct ReliedOn(BTreeMap<(Arc<str>, &'static str), BTreeMap<String, Relied>>);

/// The highest rank in which a thing was relied on, and when that was first said.
type Relied = ((u64, u64), Observation);

impl InvariantMonitor {
    /// `node` says this of something on which all nodes must agree.
    pub fn agree(&self, node: &Arc<str>, what: &'static str, which: String, said: &str) {
        let mut state = self.state();
        let invariant = Invariant::Agreed(what, which);
        let observation = || Observation { said: said.to_owned(), ..Observation::new(node, 0) };
        match state.first.get(&invariant).cloned() {
            Some(first) if first.said != said => state.contradict(invariant, first, observation()),
            Some(_) => {}
            None => _ = state.first.insert(invariant, observation()),
        }
    }

    /// Another node heard from `node` that it has this on its disk, in this rank or a higher one.
    pub fn rely(&self, node: &Arc<str>, what: &'static str, which: &str, rank: (u64, u64)) {
        let mut state = self.state();
        let relied_on = state.relied_on.0.entry((node.clone(), what)).or_default();
        if relied_on.get(which).is_none_or(|(known, _)| *known < rank) {
            relied_on.insert(which.to_owned(), (rank, Observation::new(node, 0)));
        }
    }

    /// `node` starts, and has each thing of this kind on its disk in the rank that `has` says; `None` if it does not have it.
    pub fn recover(&self, node: &Arc<str>, what: &'static str, has: impl Fn(&str) -> Option<(u64, u64)>) {
        let mut state = self.state();
        let Some(relied_on) = state.relied_on.0.get(&(node.clone(), what)) else { return };
        let forgotten = relied_on.iter().find(|(which, (rank, _))| has(which) < Some(*rank));
        if let Some((which, (_, first))) = forgotten.map(|(which, known)| (which.clone(), known.clone())) {
            state.contradict(Invariant::Kept(node.clone(), what, which), first, Observation::new(node, 0));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn broken(monitor: &InvariantMonitor) -> Vec<Invariant> {
        monitor.violations().into_iter().map(|one| one.invariant).collect()
    }

    #[test]
    fn what_one_node_says_no_other_denies() {
        let (monitor, [a, b]) = (InvariantMonitor::default(), ["a", "b"].map(Arc::from));
        monitor.agree(&a, "transaction", "1".into(), "commit");
        monitor.agree(&b, "transaction", "1".into(), "commit");
        monitor.agree(&b, "transaction", "2".into(), "abort");
        assert_eq!(broken(&monitor), []);
        monitor.agree(&a, "transaction", "2".into(), "commit");
        assert_eq!(broken(&monitor), [Invariant::Agreed("transaction", "2".into())]);
    }

    #[test]
    fn what_another_relies_on_is_there_after_a_restart() {
        let has = |rank: Option<(u64, u64)>| {
            let (monitor, [a, b]) = (InvariantMonitor::default(), ["a", "b"].map(Arc::from));
            monitor.rely(&a, "link", "x", (1, 7));
            monitor.rely(&a, "link", "x", (1, 5));
            monitor.recover(&b, "link", |_| None);
            monitor.recover(&a, "vote", |_| None);
            monitor.recover(&a, "link", |_| rank);
            broken(&monitor)
        };
        assert_eq!(has(Some((1, 7))), []);
        assert_eq!(has(Some((2, 0))), []);
        for less in [None, Some((1, 6)), Some((0, 9))] {
            assert_eq!(has(less), [Invariant::Kept("a".into(), "link", "x".into())], "{less:?}");
        }
    }
}
