//! Traces the copies of a committed log entry that a node later lacked or replaced.

use std::collections::BTreeSet;
use std::time::Duration;

use netsplit_checker::Evidence;
use netsplit_runtime::annotations::storage::LogEntry;
use netsplit_runtime::node::monitor::{Invariant, Violation};

use super::scene::Aspect;
use super::{Account, FactKind, Holder, Origin, Scene};
use crate::facts::context::ReportContext;
use crate::facts::counterexample::find_violation;
use crate::facts::replicas::Replica;

/// Returns the account of a lost log entry, or `None` if the anomaly is of another kind.
pub(super) fn trace<'r>(context: &ReportContext<'r>, evidence: &Evidence) -> Option<Account<'r>> {
    let Violation { invariant, first: commit, second: contradiction } = find_violation(context, evidence)?;
    let (Invariant::Committed(index) | Invariant::Complete(index) | Invariant::Removed(_, index)) = *invariant else {
        return None;
    };
    let mut scene = Scene::new(context, BTreeSet::new(), Aspect::Value);
    for replica in &mut scene.replicas {
        replica.log.retain(|(period, entry)| entry.index == index && period.start <= contradiction.at);
    }
    let entry_at = |replica: &Replica<'r>, at: Duration| -> Option<&'r LogEntry> {
        let mut entries = replica.log.iter();
        entries.find(|(period, entry)| entry.term == commit.term && period.contains(&at)).map(|(_, entry)| *entry)
    };

    let mut account = Account::default();
    let to_holder = |replica: &Replica<'r>| {
        let durability = replica.entry_durability(entry_at(replica, commit.at)?, commit.at);
        Some(Holder { host: replica.name.clone(), durability })
    };
    let holders: Vec<Holder> = scene.replicas.iter().filter_map(to_holder).collect();
    if holders.is_empty() {
        return None;
    }
    account.add(commit.at, &commit.node, FactKind::Committed { index, term: commit.term, holders });

    for replica in &scene.replicas {
        let last_copy = replica.log.iter().rfind(|(_, entry)| entry.term == commit.term);
        let Some((period, entry)) = last_copy.filter(|(period, _)| period.end <= contradiction.at) else { continue };
        let kind = match replica.outage_at(period.end) {
            Some(outage) => FactKind::Stopped {
                family: outage.family,
                durability: replica.entry_durability(entry, period.end),
                has_restarted: outage.period.end <= contradiction.at,
            },
            None => FactKind::Replaced { by: None, origin: Origin::default() },
        };
        account.add(period.end, &replica.name, kind);
    }

    if let Some((at, leader, role)) = scene.elections(contradiction.at).into_iter().skip(1).next_back() {
        let lacks_write = at >= commit.at && entry_at(leader, at).is_none();
        account.add(at, &leader.name, FactKind::Elected { role: role.clone(), lacks_write });
    }
    Some(account.with_scene(scene))
}
