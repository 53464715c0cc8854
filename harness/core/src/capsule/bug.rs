//! The bug that a capsule is kept for.

use std::collections::BTreeSet;

use netsplit_workloads::Op;
use serde::{Deserialize, Serialize};

use crate::judge::signature::Signature;

/// The bug that a capsule is kept for.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Bug {
    /// The commit of the project when it was kept, with `-dirty` if there were changes beside it; `None` without git.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub commit: Option<String>,
    /// What showed; `None` if that is not known, and whatever breaks a promise counts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub signature: Option<Signature>,
    /// The ids of the faults that hit something.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub faults: BTreeSet<u32>,
    /// The operations that it takes, in the order in which they were invoked.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub operations: Vec<RequiredOperation>,
}

/// An operation that a bug takes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RequiredOperation {
    /// The node that it is asked of.
    pub node: String,
    /// What is asked.
    pub op: Op,
    /// Whether it has to be answered, too.
    pub answered: bool,
}

impl Bug {
    /// Whether what is shown of it as it is, is what it claims to be: a capsule may be untrusted.
    pub(crate) fn is_safe_to_print(&self) -> bool {
        let is_valid_name = |text: &String| text.len() <= 256 && text.chars().all(|c| c.is_ascii_graphic() || c == ' ');
        let names =
            self.signature.iter().flat_map(|signature| [&signature.checker, &signature.anomaly, &signature.system]);
        names.chain(&self.commit).all(is_valid_name)
    }
}
