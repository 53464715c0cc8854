//! The catalog entry of `crdt`: its guarantees, and the text for listings and reports.

use super::variant::{CORRECT_CONFIG, start};
use crate::system::description::SystemDescription;
use crate::system::{LossReason, Offer, System, claims, fixed_in};

/// Any other lost write is a bug.
pub(super) const LOSS_REASONS: &[LossReason] =
    &[LossReason::AliasRace, LossReason::DeleteRace, LossReason::ClockSkew, LossReason::LostDisk];

/// The CRDT-based link shortener. Every live node serves requests, and all nodes eventually converge.
pub const CRDT: System = System {
    name: "crdt",
    about: "link shortener on conflict-free replicated data types (CRDTs), synchronized by gossip",
    gives_up: "fresh reads and unique aliases: concurrent claims all succeed, and the losers are kept as siblings",
    source: "Shapiro et al., Conflict-free Replicated Data Types (SSS 2011); Kulkarni et al., HLC (OPODIS 2014)",
    offers: &[Offer::Links, Offer::Retarget, Offer::Claim, Offer::Siblings, Offer::Delete, Offer::Count],
    redis: None,
    leads: false,
    claims: claims::RESIZABLE_EVENTUAL,
    story: SystemDescription {
        mechanism: "Every node stores all links and serves requests from its local replica. A node syncs each change \
                    to disk before acknowledging it, and pulls missing changes from its peers (anti-entropy). Merging \
                    gives the same result in any order. Among concurrent updates, the highest hybrid logical clock \
                    timestamp wins, and the other updates are kept as siblings.",
        failures: &[
            fixed_in(
                "quorum",
                &["stale-read", "non-linearizable", "below-lower-bound", "went-back"],
                "Use a majority quorum for every read and write.",
                "At least one round trip per request, and no service on the minority side of a partition.",
            ),
            fixed_in(
                "quorum",
                &["lost"],
                "Order the writes with version numbers from a majority quorum, instead of with clocks.",
                "Two round trips per write, and no service on the minority side of a partition.",
            ),
            fixed_in(
                "raft",
                &["lost-delete"],
                "Order the deletes and the other writes in one place, or by consensus.",
                "A round trip to a majority for each write, and no writes on the minority side of a partition.",
            ),
            fixed_in(
                "raft",
                &["lost-update"],
                "Decide each claim in one place, or by consensus.",
                "A round trip to a majority for each claim, and no claims on the minority side of a partition.",
            ),
        ],
    },
    start: |node| start(node, CORRECT_CONFIG),
};
