//! Describes the bug that a regression capsule reproduces.

use std::collections::BTreeSet;

use netsplit_workloads::Op;
use serde::{Deserialize, Serialize};

use crate::judge::signature::Signature;

/// The bug that a regression capsule reproduces.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Bug {
    /// The project's git commit at the time the capsule was saved, with the suffix `-dirty` if there were uncommitted
    /// changes. `None` if git was not available.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub commit: Option<String>,
    /// The signature of the observed violation. If this is `None`, any violation counts as the bug.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub signature: Option<Signature>,
    /// The IDs of the faults that had an effect.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub faults: BTreeSet<u32>,
    /// The operations needed to trigger the bug, in invocation order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub operations: Vec<RequiredOperation>,
}

/// An operation that is needed to trigger a bug.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RequiredOperation {
    /// The node that the request is sent to.
    pub node: String,
    /// The requested operation.
    pub op: Op,
    /// If `true`, the request counts only if it receives a response. If `false`, sending it is enough.
    pub answered: bool,
}

impl Bug {
    /// Returns whether the fields that are printed unescaped contain only short, printable ASCII text. The capsule may
    /// be untrusted.
    pub(crate) fn is_safe_to_print(&self) -> bool {
        let is_valid_name = |text: &String| text.len() <= 256 && text.chars().all(|c| c.is_ascii_graphic() || c == ' ');
        let names =
            self.signature.iter().flat_map(|signature| [&signature.checker, &signature.anomaly, &signature.system]);
        names.chain(&self.commit).all(is_valid_name)
    }
}
