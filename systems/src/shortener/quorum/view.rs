//! A node's knowledge of the cluster: the newest member list, and the newest disk of each node.
//!
//! Every request and every reply carries the view of its sender, and the receiver merges it into its own. A coordinator
//! counts only the replies that tell it nothing new, and otherwise starts its round again. This one rule protects the writes
//! that are in flight while a node copies the links:
//!
//! ```text
//! n1 stores w on n2, which is then replaced. The new n2 copies from n3, and only then does w reach n3.
//! ```
//!
//! The copy lacks `w`, so the reply of the old n2 must not count. The reply of n3 shows the new disk, and n1 sends `w` again.
//!
//! Sources: the disks are the *crash vector* of Michael, Ports, Sharma and Szekeres, "Recovering Shared Objects Without
//! Stable Storage" (DISC 2017). For the lists, see Lynch and Shvartsman, "RAMBO" (DISC 2002).

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::node::disk::{Disk, DiskError};
use crate::node::journal::{Journal, JournalError};
use crate::node::lifecycle::{Member, MemberList};
use crate::sync::Mutex;

/// The changes to the cluster that a node knows of. The default is the cluster as it was created.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct View {
    /// The newest member list after the first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) list: Option<MemberList>,
    /// The newest disk of each node that has been replaced or restored.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    disks: BTreeMap<Arc<str>, u64>,
}

impl View {
    pub(super) fn of_list(list: &MemberList) -> View {
        View { list: (list.number > 0).then(|| list.clone()), ..View::default() }
    }

    pub(super) fn of_member(member: &Member) -> View {
        let disk = (member.disk > 0).then(|| (member.name.clone(), member.disk));
        View { disks: disk.into_iter().collect(), ..View::default() }
    }

    pub(super) fn is_initial(&self) -> bool {
        self.list.is_none() && self.disks.is_empty()
    }

    /// Returns `node` with its newest disk.
    pub(super) fn member(&self, node: &Arc<str>) -> Member {
        Member { name: node.clone(), disk: self.disks.get(node).copied().unwrap_or(0) }
    }

    /// Returns whether `other` has a newer member list.
    pub(super) fn lacks_list_of(&self, other: &View) -> bool {
        let number = |view: &View| view.list.as_ref().map(|list| list.number);
        number(self) < number(other)
    }

    /// Returns whether `other` has a newer disk of any node.
    pub(super) fn lacks_disk_of(&self, other: &View) -> bool {
        other.disks.iter().any(|(node, disk)| self.member(node).disk < *disk)
    }

    fn merged_with(&self, other: &View) -> View {
        let mut merged = self.clone();
        if self.lacks_list_of(other) {
            merged.list.clone_from(&other.list);
        }
        for (node, disk) in &other.disks {
            merged.disks.insert(node.clone(), self.member(node).disk.max(*disk));
        }
        merged
    }
}

/// A node's own view, which survives a restart. Clones share the same state.
#[derive(Clone, Debug)]
pub(super) struct DurableView {
    journal: Journal<View>,
    view: Arc<Mutex<Arc<View>>>,
}

impl DurableView {
    pub(super) fn open(disk: &Disk) -> Result<DurableView, JournalError> {
        let (journal, mut views) = Journal::<View>::open(disk, "view")?;
        Ok(DurableView { journal, view: Arc::new(Mutex::new(Arc::new(views.pop().unwrap_or_default()))) })
    }

    pub(super) fn get(&self) -> Arc<View> {
        self.view.lock().clone()
    }

    /// Merges `other` into the view, and makes the result durable.
    pub(super) fn merge(&self, other: &View) -> Result<(), DiskError> {
        let mut view = self.view.lock();
        if view.lacks_list_of(other) || view.lacks_disk_of(other) {
            let merged = view.merged_with(other);
            self.journal.rewrite([&merged])?;
            *view = Arc::new(merged);
        }
        Ok(())
    }
}
