//! The members of a cluster, and the lists in which the operator announces them.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

/// One disk of a node. A node with a new disk is a new member, because it has lost the votes and the data of the old one.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Member {
    /// The name of the node.
    pub name: Arc<str>,
    /// The number of times that the node has been replaced or restored.
    pub disk: u64,
}

impl Member {
    /// Returns the text that [`fmt::Display`] writes.
    pub(crate) fn label(&self) -> Arc<str> {
        if self.disk == 0 { self.name.clone() } else { format!("{} (disk {})", self.name, self.disk + 1).into() }
    }
}

impl fmt::Display for Member {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.label())
    }
}

/// The nodes that belong to the cluster.
///
/// A resize has two lists with the same `members`. The first also has the `previous` members, and requires the nodes to move
/// their data. The second follows when every node has applied the first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberList {
    /// The position of the list among all lists, starting at 0.
    pub number: u64,
    /// The names of the members.
    pub members: BTreeSet<Arc<str>>,
    /// The members before the resize that is in progress, if there is one.
    pub previous: Option<BTreeSet<Arc<str>>>,
}

impl MemberList {
    /// Returns whether `node` is a member, or is still leaving.
    pub fn involves(&self, node: &str) -> bool {
        self.members.contains(node) || self.is_leaving(node)
    }

    /// Returns whether the resize in progress adds `node`.
    pub fn is_joining(&self, node: &str) -> bool {
        self.members.contains(node) && self.previous.as_ref().is_some_and(|previous| !previous.contains(node))
    }

    /// Returns whether the resize in progress removes `node`.
    pub fn is_leaving(&self, node: &str) -> bool {
        !self.members.contains(node) && self.previous.as_ref().is_some_and(|previous| previous.contains(node))
    }
}
