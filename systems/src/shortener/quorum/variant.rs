//! The settings in which the variants of `quorum` differ.

use std::time::Duration;

use super::quorums::QuorumRule;
use super::version::VersionSource;

/// The settings that distinguish the variants.
#[derive(Clone, Copy, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "each variant changes its own setting")]
pub(super) struct VariantConfig {
    /// The quorum for a read or for the first phase of a write.
    pub(super) read_quorum: QuorumRule,
    /// The quorum for a write.
    pub(super) write_quorum: QuorumRule,
    pub(super) read_repair: ReadRepair,
    /// The source of version numbers.
    pub(super) version_source: VersionSource,
    /// Whether a replica syncs a write to disk before acknowledging it.
    pub(super) sync_before_ack: bool,
    /// The time between two syncs of a replica that does not sync each write.
    pub(super) sync_interval: Option<Duration>,
    /// Whether a hint counts toward a quorum.
    pub(super) is_sloppy: bool,
    /// The handoff policy for hints, or `None` if hinted handoff is disabled.
    pub(super) hinted_handoff: Option<HandoffPolicy>,
    pub(super) refill: Refill,
    /// Whether a round starts again when a reply shows that a node has a new disk.
    pub(super) uses_crash_vectors: bool,
    /// Whether a request needs a majority of the previous members too during a resize.
    pub(super) needs_both_lists: bool,
}

/// How a node with a new disk gets the links.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Refill {
    /// It copies from a replica of every write quorum, and serves nothing until then.
    BeforeServing,
    /// It serves at once, and copies in the meantime.
    InBackground,
    /// It copies from the first replica that replies.
    FromOnePeer,
}

/// When a read writes its value back, so that later reads cannot return an older value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ReadRepair {
    /// If the replies differ, unless a write quorum has reported the value.
    OnMismatch,
    /// Unless a write quorum has reported the value.
    Always,
    Off,
}

/// How a node delivers hints to their owner.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum HandoffPolicy {
    /// Retries until the owner has stored the hint.
    UntilStored,
    /// Tries once and then drops the hint.
    Once,
}
