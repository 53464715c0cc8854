//! The members whose votes and logs count toward a majority (dissertation, chapter 4).
//!
//! A voter is a name together with a disk. A replaced or restored node is therefore no voter, until the leader adds it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::node::lifecycle::Member;
use crate::node::majority;

/// A configuration of the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Voters {
    /// The disk of each voter.
    pub(super) disks: BTreeMap<Arc<str>, u64>,
    /// The number of the member list that the leader was following. A leader with an older list must not undo the change.
    pub(super) list: u64,
}

impl Voters {
    /// Returns the voters of a new cluster.
    pub(super) fn of_founders(founders: &BTreeSet<Arc<str>>) -> Voters {
        Voters { disks: founders.iter().map(|name| (name.clone(), 0)).collect(), list: 0 }
    }

    pub(super) fn contains(&self, name: &str, disk: u64) -> bool {
        self.disks.get(name) == Some(&disk)
    }

    pub(super) fn contains_member(&self, member: &Member) -> bool {
        self.contains(&member.name, member.disk)
    }

    pub(super) fn majority(&self) -> usize {
        majority(self.disks.len())
    }
}
