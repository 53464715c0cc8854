//! The reasons for which a design may lose an acknowledged write.

use serde::{Deserialize, Serialize};

/// A reason for which a design may lose an acknowledged write. It excuses a loss only in a run that had the reason.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum LossReason {
    /// A node granted an alias that another node had already granted.
    AliasRace,
    /// A delete removed only the writes that its node had seen, so an older write survived.
    DeleteRace,
    /// A wrong clock gave an earlier update a later timestamp.
    ClockSkew,
    /// An update asked no replica that had the previous version, so it chose a lower version.
    DisjointQuorums,
    /// During a fault, an update asked substitutes instead of the replicas that had the previous version.
    SloppyQuorum,
    /// Every disk that had the write lost synced data, or its node never recovered.
    LostDisk,
}

impl LossReason {
    /// Returns a phrase that can follow "because of".
    pub fn description(self) -> &'static str {
        match self {
            LossReason::AliasRace => "a race for an alias",
            LossReason::DeleteRace => "a race with a delete",
            LossReason::ClockSkew => "clock skew",
            LossReason::DisjointQuorums => "quorums that do not overlap",
            LossReason::SloppyQuorum => "a sloppy quorum",
            LossReason::LostDisk => "a lost disk",
        }
    }
}
