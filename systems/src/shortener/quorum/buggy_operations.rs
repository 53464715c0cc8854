//! Buggy variants of `quorum` that fail only when a host is replaced or the cluster is resized.

use netsplit_runtime::system::parameters::Parameters;

use super::QUORUM;
use super::startup::start_altered;
use super::variant::Refill;
use crate::system::bugs::{self, Flaw, Trigger, source_file};
use crate::system::description::{LOST_WRITE_ANOMALIES, SystemDescription};
use crate::system::{System, claims, fixed_in};

const INCOMPLETE_REFILL: &[&str] = &["incomplete-refill", "stale-read", "non-linearizable", "lost"];

/// A buggy variant in which an empty replica reports that a link does not exist.
pub const QUORUM_SERVES_EMPTY: System = System {
    name: "quorum-serves-empty",
    about: "`quorum`, but a replacement serves requests before it has copied the links",
    gives_up: "fresh reads while a host is replaced",
    source: "scylladb/scylladb#7312",
    claims: claims::WEAKENED_BY_REPLACE,
    story: SystemDescription {
        mechanism: "This variant is `quorum`, except that a replacement counts toward quorums while it is still copying \
                    the links.",
        failures: &[fixed_in(
            "quorum",
            LOST_WRITE_ANOMALIES,
            "Let a replacement serve nothing until it has copied the links.",
            "The cluster has one replica fewer during the copy.",
        )],
    },
    start: |node| start_altered(node, Parameters::DEFAULTS, |variant| variant.refill = Refill::InBackground),
    ..QUORUM
};

pub(crate) const QUORUM_SERVES_EMPTY_FLAW: Flaw = Flaw::bug(
    &QUORUM_SERVES_EMPTY,
    "quorum",
    "a replacement counts toward quorums before it has copied the links",
    source_file!("shortener/quorum/transfer.rs"),
    &[Trigger::new("retarget", "replace", INCOMPLETE_REFILL)],
);

/// A buggy variant in which a replacement trusts a single replica.
pub const QUORUM_ONE_SOURCE: System = System {
    name: "quorum-one-source",
    about: "`quorum`, but a replacement copies the links from only one replica",
    gives_up: "durability: a replacement lacks the writes that its source has missed",
    source: "scylladb/scylladb#7359",
    claims: claims::WEAKENED_BY_REPLACE,
    story: SystemDescription {
        mechanism: "This variant is `quorum`, except that a replacement copies from the first replica that replies.",
        failures: &[fixed_in(
            "quorum",
            LOST_WRITE_ANOMALIES,
            "Copy from enough replicas to meet every write quorum: three of the four others in a cluster of five.",
            "A replacement copies each link several times, and needs that many replicas to be up.",
        )],
    },
    start: |node| start_altered(node, Parameters::DEFAULTS, |variant| variant.refill = Refill::FromOnePeer),
    ..QUORUM
};

pub(crate) const QUORUM_ONE_SOURCE_FLAW: Flaw = Flaw::bug(
    &QUORUM_ONE_SOURCE,
    "quorum",
    "a replacement copies from one replica, which may have missed writes",
    source_file!("shortener/quorum/transfer.rs"),
    &[Trigger::new("retarget", "replace,partition", INCOMPLETE_REFILL)],
);

/// A buggy variant in which a replacement can miss a write that is in flight.
pub const QUORUM_NO_CRASH_VECTORS: System = System {
    name: "quorum-no-crash-vectors",
    about: "`quorum`, but a write in flight still counts a disk that has been replaced",
    gives_up: "durability: a write that overlaps a replacement is on fewer replicas than a quorum",
    source: "Michael, Ports, Sharma, Szekeres 2017, \"Recovering Shared Objects Without Stable Storage\"",
    claims: claims::WEAKENED_BY_REPLACE,
    story: SystemDescription {
        mechanism: "This variant is `quorum`, except that a coordinator ignores the news that a replica has a new disk.",
        failures: &[fixed_in(
            "quorum",
            LOST_WRITE_ANOMALIES,
            "Send each replica's newest disk with every reply (a crash vector), and repeat a round that counted an \
             older disk.",
            "A few bytes per message, and one more round for the requests that meet a replacement.",
        )],
    },
    start: |node| start_altered(node, Parameters::DEFAULTS, |variant| variant.uses_crash_vectors = false),
    ..QUORUM
};

pub(crate) const QUORUM_NO_CRASH_VECTORS_FLAW: Flaw = Flaw::bug(
    &QUORUM_NO_CRASH_VECTORS,
    "quorum",
    "a write's quorum counts the reply of a disk that has been replaced since",
    source_file!("shortener/quorum/coordinator.rs"),
    &[Trigger::new("retarget", "replace,disk-speeds", INCOMPLETE_REFILL).on_nodes(3)],
);

/// A buggy variant whose quorums before and after a resize need not overlap.
pub const QUORUM_ONE_LIST: System = System {
    name: "quorum-one-list",
    about: "`quorum`, but requests need only a majority of the new members during a resize",
    gives_up: "fresh reads during a resize: the new members may not have the links yet",
    source: "Garage, \"Maintaining read-after-write consistency in all circumstances\" (December 2023)",
    claims: claims::WEAKENED_BY_RESIZE,
    story: SystemDescription {
        mechanism: "This variant is `quorum`, except that a node uses the new member list as soon as it receives the list.",
        failures: &[fixed_in(
            "quorum",
            LOST_WRITE_ANOMALIES,
            "Require a majority of both member lists until every new member has copied the links.",
            "Requests wait for two majorities during a resize.",
        )],
    },
    start: |node| start_altered(node, Parameters::DEFAULTS, |variant| variant.needs_both_lists = false),
    ..QUORUM
};

pub(crate) const QUORUM_ONE_LIST_FLAW: Flaw = Flaw::bug(
    &QUORUM_ONE_LIST,
    "quorum",
    "during a resize, a request ignores the previous members, which have the links",
    source_file!("shortener/quorum/coordinator.rs"),
    &[Trigger::new("retarget", "resize,partition", bugs::STALE_READS).on_nodes(3)],
);
