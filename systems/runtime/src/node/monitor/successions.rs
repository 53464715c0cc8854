//! The invariant of a refill: a replica that serves from a new disk has every write for which a quorum counted one of its
//! earlier disks. Otherwise, that write is on fewer replicas than a quorum.
//!
//! Source: the stable quorums of Michael, Ports, Sharma and Szekeres, "Recovering Shared Objects Without Stable Storage",
//! DISC 2017.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::{Invariant, InvariantMonitor, Observation};
use crate::node::lifecycle::Member;

/// Two numbers, of which the first takes precedence.
type Version = (u64, u64);

/// The succession of each node, for each kind of item.
#[derive(Debug, Default)]
pub(super) struct Successions(BTreeMap<(Arc<str>, &'static str), Succession>);

#[derive(Debug, Default)]
struct Succession {
    /// The highest version of each item for which a quorum has counted the node.
    counted: BTreeMap<String, (Version, Observation)>,
    last_refill: Option<Refill>,
}

/// The contents with which a new disk started to serve.
#[derive(Debug)]
struct Refill {
    disk: u64,
    versions: BTreeMap<String, Version>,
    observation: Observation,
}

impl Refill {
    fn lacks(&self, key: &str, version: Version) -> bool {
        self.versions.get(key).is_none_or(|own| *own < version)
    }
}

impl InvariantMonitor {
    /// Records that a write has completed, and that its quorum includes `member`.
    pub fn record_counted(&self, member: &Member, kind: &'static str, key: &str, version: Version) {
        let mut state = self.lock_state();
        let succession = state.successions.0.entry((member.name.clone(), kind)).or_default();
        let count = Observation::new(&member.name, 0);
        if succession.counted.get(key).is_none_or(|(known, _)| *known < version) {
            succession.counted.insert(key.to_owned(), (version, count.clone()));
        }

        if let Some(refill) = &succession.last_refill
            && member.disk < refill.disk
            && refill.lacks(key, version)
        {
            let refill = refill.observation.clone();
            state.record_violation(Invariant::Inherited(member.name.clone(), kind, key.to_owned()), count, refill);
        }
    }

    /// Checks the `versions` of the items with which the new disk `member` starts to serve.
    pub fn check_refilled(&self, member: &Member, kind: &'static str, versions: BTreeMap<String, Version>) {
        let mut state = self.lock_state();
        let succession = state.successions.0.entry((member.name.clone(), kind)).or_default();
        let observation = Observation::new(&member.name, 0);
        let refill = succession.last_refill.insert(Refill { disk: member.disk, versions, observation });

        if let Some((key, (_, count))) =
            succession.counted.iter().find(|(key, (version, _))| refill.lacks(key, *version))
        {
            let invariant = Invariant::Inherited(member.name.clone(), kind, key.clone());
            let count = count.clone();
            let refill = refill.observation.clone();
            state.record_violation(invariant, count, refill);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn disk(disk: u64) -> Member {
        Member { name: "n1".into(), disk }
    }

    #[test]
    fn a_new_disk_needs_the_writes_of_its_predecessor_whenever_they_complete() {
        for (counted_disk, refilled_version, is_counted_first, is_violated) in
            [(0, 2, true, false), (0, 1, true, true), (0, 2, false, false), (0, 1, false, true), (1, 1, false, false)]
        {
            let monitor = InvariantMonitor::default();
            let count = || monitor.record_counted(&disk(counted_disk), "link", "a", (0, 2));

            is_counted_first.then(count);
            monitor.check_refilled(&disk(1), "link", [("a".to_owned(), (0, refilled_version))].into());
            (!is_counted_first).then(count);

            assert_eq!(monitor.violations().len(), usize::from(is_violated), "{counted_disk} {refilled_version}");
        }
    }
}
