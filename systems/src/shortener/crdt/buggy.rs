//! Buggy variants of `crdt`. Each variant breaks one rule but still claims eventual consistency.

use super::CRDT;
use super::variant::{CORRECT_CONFIG, MergeStrategy, VariantConfig, start};
use crate::system::bugs::{self, Flaw, Trigger, source_file};
use crate::system::description::SystemDescription;
use crate::system::{Level, System, baseline_faults_with, claims, fixed_in};

/// The correct system with its claim marked as weakened, so that the checkers must refute the claim.
const WEAKENED: System = System { claims: claims::WEAKENED_EVENTUAL, ..CRDT };

/// A buggy variant in which a peer's state overwrites the local state.
pub const CRDT_LOSSY: System = System {
    name: "crdt-lossy",
    about: "`crdt`, but a peer's state overwrites the local state instead of being merged",
    gives_up: "concurrent updates to a link: some are lost, and redirect counts can decrease",
    story: SystemDescription {
        mechanism: "Every node stores all links, serves requests from its local replica and pulls changes from its \
                    peers. The pulled state overwrites the local state.",
        failures: &[fixed_in(
            "crdt",
            &["overwritten", "divergence", "lost", "below-lower-bound", "stale-read", "non-linearizable"],
            "Merge the two copies instead of overwriting one of them.",
            "Each copy needs metadata that records which nodes have updated it.",
        )],
    },
    start: |node| start(node, VariantConfig { merge_strategy: MergeStrategy::Replace, ..CORRECT_CONFIG }),
    ..WEAKENED
};

pub(crate) const CRDT_LOSSY_FLAW: Flaw = Flaw::bug(
    &CRDT_LOSSY,
    "crdt",
    "a node overwrites its own copy of a link with a peer's copy instead of merging the two",
    source_file!("shortener/crdt/store.rs"),
    &[Trigger::new("counter", "none", &["below-lower-bound", "inexact-final-read"])],
);

/// A buggy variant that counts the same redirects again on every merge.
pub const CRDT_SUM: System = System {
    name: "crdt-sum",
    about: "`crdt`, but merging adds up the redirect counts instead of taking the maximum",
    gives_up: "correct redirect counts: they grow with every merge",
    story: SystemDescription {
        mechanism: "This variant is `crdt`, except that a merge adds up the two redirect counts for each node instead \
                    of taking the maximum.",
        failures: &[fixed_in(
            "crdt",
            &["above-upper-bound", "inexact-final-read"],
            "Take the maximum of each node's count, which makes the merge idempotent.",
            "None. The messages stay the same.",
        )],
    },
    start: |node| start(node, VariantConfig { merge_strategy: MergeStrategy::AddCounts, ..CORRECT_CONFIG }),
    ..WEAKENED
};

pub(crate) const CRDT_SUM_FLAW: Flaw = Flaw::bug(
    &CRDT_SUM,
    "crdt",
    "merging two replicas adds their counts instead of taking the maximum",
    source_file!("shortener/crdt/store.rs"),
    &[Trigger::new("counter", "none", bugs::OVERCOUNTS)],
);

/// A buggy variant in which a node acknowledges a change before syncing it to disk.
pub const CRDT_NO_FSYNC: System = System {
    name: "crdt-no-fsync",
    about: "`crdt`, but a node acknowledges a write before syncing it to disk",
    gives_up: "durability: a write is lost if every node that has it loses power before syncing it",
    story: SystemDescription {
        mechanism: "This variant is `crdt`, except that a node acknowledges a write as soon as the write is in memory.",
        failures: &[fixed_in(
            "crdt",
            &["lost", "below-lower-bound", "inexact-final-read", "divergence"],
            "Sync the journal to disk before acknowledging a write.",
            "One fsync per write.",
        )],
    },
    start: |node| start(node, VariantConfig { sync_before_ack: false, ..CORRECT_CONFIG }),
    ..WEAKENED
};

pub(crate) const CRDT_NO_FSYNC_FLAW: Flaw = Flaw::bug(
    &CRDT_NO_FSYNC,
    "crdt",
    "a node acknowledges a write before syncing it to disk",
    source_file!("shortener/crdt/store.rs"),
    &[Trigger::new("set", "power-loss", bugs::LOST_WRITES)],
);

/// A buggy variant in which a replica that has not seen a deletion restores the deleted link.
pub const CRDT_RESURRECTS: System = System {
    name: "crdt-resurrects",
    about: "`crdt`, but merging ignores deletions, so a deleted link comes back",
    gives_up: "deletions",
    story: SystemDescription {
        mechanism: "This variant is `crdt`, except that a merge keeps every URL that either replica has, including \
                    deleted URLs.",
        failures: &[fixed_in(
            "crdt",
            &["overwritten", "divergence", "lost"],
            "Track which updates each replica has seen. If a replica has seen a URL and no longer has it, the \
             URL was deleted.",
            "A version vector per link, or a tombstone per deletion.",
        )],
    },
    start: |node| start(node, VariantConfig { merge_strategy: MergeStrategy::KeepRemoved, ..CORRECT_CONFIG }),
    ..WEAKENED
};

pub(crate) const CRDT_RESURRECTS_FLAW: Flaw = Flaw::bug(
    &CRDT_RESURRECTS,
    "crdt",
    "merging two replicas ignores deletions",
    source_file!("shortener/crdt/store.rs"),
    &[Trigger::new("lifecycle", "none", &["overwritten", "divergence"])],
);

/// A buggy variant in which two lives of a node can share an actor.
pub const CRDT_REUSED_ACTOR: System = System {
    name: "crdt-reused-actor",
    about: "`crdt`, but a restored node continues with the incarnation numbers of its backup",
    gives_up: "correct redirect counts: the peers ignore the first redirects of a reused actor",
    source: "basho/riak_kv#679",
    claims: &[claims::weakened(Level::Eventual, baseline_faults_with!("replace", "restore"))],
    story: SystemDescription {
        mechanism: "This variant is `crdt`, except that a node takes its next incarnation number from its disk, even if \
                    that disk is empty or old.",
        failures: &[fixed_in(
            "crdt",
            &["repeated-life", "below-lower-bound", "inexact-final-read", "lost"],
            "Give each disk its own incarnation numbers, so that a restored node is a new actor.",
            "One more entry in the version vectors for each restore.",
        )],
    },
    start: |node| start(node, VariantConfig { skips_lost_incarnations: false, ..CORRECT_CONFIG }),
    ..CRDT
};

pub(crate) const CRDT_REUSED_ACTOR_FLAW: Flaw = Flaw::bug(
    &CRDT_REUSED_ACTOR,
    "crdt",
    "a replaced or restored node reuses an actor, whose higher counts then hide its new ones",
    source_file!("shortener/crdt/store.rs"),
    &[Trigger::new("retarget", "replace", &["repeated-life"])],
);
