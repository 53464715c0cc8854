//! Buggy variants of `quorum`. Each variant breaks one rule of the algorithm but still claims a guarantee that it no
//! longer provides.

use netsplit_runtime::system::parameters::Parameters;

use super::quorums::QuorumRule;
use super::startup::{start, start_altered};
use super::variant::HandoffPolicy;
use super::version::VersionSource;
use super::{QUORUM, parameters};
use crate::system::bugs::{self, Flaw, Trigger, source_file};
use crate::system::description::{FailureMode, LOST_WRITE_ANOMALIES, STALE_READ_ANOMALIES, SystemDescription};
use crate::system::{BASELINE_FAULTS, Claim, Level, System, claims, fixed_in};

/// The correct system with its claim marked as weakened, so that the checkers must refute the claim.
const WEAKENED: System = System { claims: claims::WEAKENED_LINEARIZABLE, ..QUORUM };

/// A buggy variant in which a read can return an in-progress write that the next read misses.
pub const QUORUM_NO_WRITE_BACK: System = System {
    name: "quorum-no-write-back",
    about: "`quorum` without read repair",
    gives_up: "linearizability: a read can return the old URL after another read has returned the new URL",
    source: "Lamport 1986, \"On interprocess communication\" (regular registers)",
    story: SystemDescription {
        mechanism: "Every node stores a versioned replica of every link. A write reads the highest version from a \
                    majority, then stores a higher version on a majority. A read returns the highest version from a \
                    majority but does not write that version back.",
        failures: &[fixed_in(
            "quorum",
            STALE_READ_ANOMALIES,
            "Write the value back to a majority before returning it (read repair).",
            "A second round trip for reads that overlap a write.",
        )],
    },
    start: |node| start(node, parameters::NO_WRITE_BACK),
    ..WEAKENED
};

pub(crate) const QUORUM_NO_WRITE_BACK_FLAW: Flaw = Flaw::trade_off(
    &QUORUM_NO_WRITE_BACK,
    "quorum",
    "a read returns a value without first copying it to a majority (read repair)",
    source_file!("shortener/quorum/register.rs"),
    &[Trigger::new("retarget", "mid-write", bugs::STALE_READS)],
);

/// A buggy variant in which a read quorum does not have to include the latest write.
pub const QUORUM_WEAK: System = System {
    name: "quorum-weak",
    about: "`quorum`, but reads and writes wait for only one replica (R + W ≤ N)",
    gives_up: "fresh reads: a read can miss any number of acknowledged writes",
    source: "DeCandia et al. 2007 (Dynamo), section 4.5",
    story: SystemDescription {
        mechanism: "Every node stores a versioned replica of every link. A read or write completes as soon as one \
                    replica responds.",
        failures: &[fixed_in(
            "quorum",
            STALE_READ_ANOMALIES,
            "Make the read and write quorums overlap (R + W > N).",
            "Each request waits for a majority, and the minority side of a partition is unavailable.",
        )],
    },
    start: |node| start(node, parameters::WEAK),
    ..WEAKENED
};

pub(crate) const QUORUM_WEAK_FLAW: Flaw = Flaw::trade_off(
    &QUORUM_WEAK,
    "quorum",
    "a read can miss every replica that has a write, because their quorums need not overlap (R + W ≤ N)",
    source_file!("shortener/quorum/quorums.rs"),
    &[Trigger::new("retarget", "partition", bugs::STALE_READS)],
);

/// A last-write-wins variant that orders writes by wall-clock time. It loses writes under clock skew.
pub const QUORUM_LWW: System = System {
    name: "quorum-lww",
    about: "`quorum` with last-write-wins: versions are wall-clock timestamps",
    gives_up: "acknowledged writes from a node whose clock is behind",
    source: "Kingsbury 2013, \"Call me maybe: Riak\" and \"Cassandra\"",
    claims: &[
        claims::holds(Level::Linearizable, claims::WITHOUT_SKEW),
        claims::weakened(Level::Linearizable, BASELINE_FAULTS),
    ],
    story: SystemDescription {
        mechanism: "Every node stores a replica of every link. Each write has a timestamp from the wall clock of the \
                    node that coordinated it. The highest timestamp wins.",
        failures: &[CLOCK_SKEW_FAILURE],
    },
    start: |node| start(node, parameters::LWW),
    ..QUORUM
};

pub(crate) const QUORUM_LWW_FLAW: Flaw = Flaw::trade_off(
    &QUORUM_LWW,
    "quorum",
    "the write with the highest wall-clock timestamp wins, even if it happened first",
    source_file!("shortener/quorum/version.rs"),
    &[Trigger::new("retarget", "skew", bugs::STALE_READS)],
);

pub(super) const CLOCK_SKEW_FAILURE: FailureMode = fixed_in(
    "quorum",
    LOST_WRITE_ANOMALIES,
    "Use a version counter that is first read from a majority, instead of a timestamp.",
    "None in this system, because an update already starts by reading the link. A blind write would need an \
     extra round trip.",
);

/// An always-writable variant in which nodes store hints for unreachable replicas. It loses linearizability as soon as
/// a hint is used.
pub const QUORUM_SLOPPY: System = System {
    name: "quorum-sloppy",
    about: "`quorum` with sloppy quorums and hinted handoff",
    gives_up: "fresh reads during a partition; if both sides update the same link, one update is lost",
    source: "DeCandia et al. 2007 (Dynamo), section 4.6; the coordinator stores the hints, as in Cassandra",
    claims: SLOPPY_CLAIMS,
    story: SystemDescription {
        mechanism: "This variant is `quorum` with sloppy quorums. When a replica is unreachable, the coordinating \
                    node stores a hint and counts it toward the quorum. The node delivers the hint when the replica \
                    is reachable again.",
        failures: &[SLOPPY_QUORUM_FAILURE],
    },
    start: |node| start(node, parameters::SLOPPY_QUORUMS),
    ..QUORUM
};

pub(crate) const QUORUM_SLOPPY_FLAW: Flaw = Flaw::trade_off(
    &QUORUM_SLOPPY,
    "quorum",
    "a node stands in for replicas that it cannot reach and counts them toward the quorum (a sloppy \
     quorum)",
    source_file!("shortener/quorum/coordinator.rs"),
    &[Trigger::new("retarget", "partition", bugs::STALE_READS)],
);

pub(super) const SLOPPY_QUORUM_FAILURE: FailureMode = fixed_in(
    "quorum",
    LOST_WRITE_ANOMALIES,
    "Use strict quorums: count only the real replicas, and reject a request that cannot reach a majority.",
    "The minority side of a partition is unavailable.",
);

/// A variant that combines sloppy quorums with last-write-wins, like Riak with `allow_mult` disabled.
pub const QUORUM_SLOPPY_LWW: System = System {
    name: "quorum-sloppy-lww",
    about: "`quorum-sloppy` with last-write-wins: versions are wall-clock timestamps",
    gives_up: "fresh reads during a partition; only the update with the highest timestamp survives",
    source: "Kingsbury 2013, \"Call me maybe: Riak\"",
    story: SystemDescription {
        failures: &[FailureMode { variant: Some("quorum-sloppy"), ..CLOCK_SKEW_FAILURE }, SLOPPY_QUORUM_FAILURE],
        ..QUORUM_SLOPPY.story
    },
    start: |node| start(node, parameters::SLOPPY_LWW),
    claims: SLOPPY_LWW_CLAIMS,
    ..QUORUM_SLOPPY
};

pub(crate) const QUORUM_SLOPPY_LWW_FLAW: Flaw = Flaw {
    variant: &QUORUM_SLOPPY_LWW,
    triggers: &[Trigger::new("retarget", "partition", bugs::STALE_READS)],
    ..QUORUM_LWW_FLAW
};

const SLOPPY_CLAIMS: &[Claim] = &[
    claims::holds(Level::Linearizable, &["none"]),
    claims::weakened(Level::Linearizable, &["partition"]),
    claims::holds(Level::Eventual, BASELINE_FAULTS),
];

/// The claims of `quorum-sloppy-lww`. If a clock jumps backward, a node's later write gets the older version.
const SLOPPY_LWW_CLAIMS: &[Claim] = &[
    claims::holds(Level::Linearizable, &["none"]),
    claims::weakened(Level::Linearizable, &["partition"]),
    claims::holds(Level::Eventual, claims::WITHOUT_SKEW),
    claims::weakened(Level::Eventual, BASELINE_FAULTS),
];

/// A buggy variant in which write quorums do not always overlap read quorums.
pub const QUORUM_OFF_BY_ONE: System = System {
    name: "quorum-off-by-one",
    about: "`quorum`, but the write quorum is one replica too small (R + W = N)",
    gives_up: "fresh reads: a read quorum can miss an acknowledged write",
    source: "Gifford 1979, \"Weighted voting for replicated data\"",
    story: SystemDescription {
        mechanism: "This variant is `quorum`, except that the write quorum is one replica too small to overlap every \
                    read quorum.",
        failures: &[fixed_in(
            "quorum",
            STALE_READ_ANOMALIES,
            "Wait for a majority of the replicas (N / 2 + 1).",
            "Each write waits for one more replica.",
        )],
    },
    // Deliberate bug in `quorum-off-by-one`.
    start: |node| {
        let minority = (node.all_nodes().len() - node.majority()).max(1);
        start_altered(node, Parameters::DEFAULTS, |variant| variant.write_quorum = QuorumRule::Any(minority))
    },
    ..WEAKENED
};

pub(crate) const QUORUM_OFF_BY_ONE_FLAW: Flaw = Flaw::bug(
    &QUORUM_OFF_BY_ONE,
    "quorum",
    "a write waits for too few replicas to overlap with every read (R + W = N)",
    source_file!("shortener/quorum/buggy.rs"),
    &[Trigger::new("retarget", "flapping", bugs::STALE_READS)],
);

/// A buggy variant in which replicas acknowledge writes that are only in memory.
pub const QUORUM_NO_FSYNC: System = System {
    name: "quorum-no-fsync",
    about: "`quorum`, but replicas acknowledge a write before syncing it to disk",
    gives_up: "durability: acknowledged writes are lost when several nodes lose power",
    story: SystemDescription {
        mechanism: "This variant is `quorum`, except that a replica acknowledges a write as soon as the write is in \
                    memory.",
        failures: &[fixed_in(
            "quorum",
            LOST_WRITE_ANOMALIES,
            "Sync the journal to disk before a replica acknowledges a write.",
            "One fsync before every acknowledgment.",
        )],
    },
    start: |node| start_altered(node, Parameters::DEFAULTS, |variant| variant.sync_before_ack = false),
    ..WEAKENED
};

pub(crate) const QUORUM_NO_FSYNC_FLAW: Flaw = Flaw::bug(
    &QUORUM_NO_FSYNC,
    "quorum",
    "replicas acknowledge a write before syncing it to disk",
    source_file!("shortener/quorum/replica.rs"),
    &[Trigger::new("retarget", "power-loss", bugs::STALE_READS)],
);

/// A buggy variant in which two writers can generate the same version. Each replica keeps the write that arrives first.
pub const QUORUM_TIED: System = System {
    name: "quorum-tied",
    about: "`quorum` without a tiebreaker, so concurrent writes can get the same version",
    gives_up: "agreement between replicas after concurrent writes",
    story: SystemDescription {
        mechanism: "This variant is `quorum`, except that a version does not include the writer's name. Two writers \
                    that read the same version therefore choose the same next version.",
        failures: &[fixed_in(
            "quorum",
            &["stale-read", "non-linearizable", "divergence"],
            "Break ties by the writer's node name, so that all replicas choose the same winner.",
            "A few bytes per version.",
        )],
    },
    start: |node| {
        start_altered(node, Parameters::DEFAULTS, |variant| variant.version_source = VersionSource::CounterOnly)
    },
    ..WEAKENED
};

pub(crate) const QUORUM_TIED_FLAW: Flaw = Flaw::bug(
    &QUORUM_TIED,
    "quorum",
    "version numbers have no tiebreaker, so each replica keeps whichever of two concurrent writes \
     arrives first",
    source_file!("shortener/quorum/version.rs"),
    &[Trigger::new("retarget", "none", bugs::STALE_READS)],
);

/// A buggy variant that drops a hint if the first handoff attempt fails.
pub const QUORUM_SLOPPY_FORGETFUL: System = System {
    name: "quorum-sloppy-forgetful",
    about: "`quorum-sloppy`, but a hint is dropped if the first handoff fails",
    gives_up: "durability: links created on one side of a partition can be lost",
    claims: claims::WEAKENED_EVENTUAL,
    story: SystemDescription {
        mechanism: "This variant is `quorum-sloppy`, except that a node tries only once to deliver each hint.",
        failures: &[fixed_in(
            "quorum-sloppy",
            LOST_WRITE_ANOMALIES,
            "Keep each hint until the target replica has acknowledged it.",
            "Disk space for hints while a replica is unreachable.",
        )],
    },
    start: |node| {
        start_altered(node, parameters::SLOPPY_QUORUMS, |variant| variant.hinted_handoff = Some(HandoffPolicy::Once))
    },
    ..QUORUM_SLOPPY
};

pub(crate) const QUORUM_SLOPPY_FORGETFUL_FLAW: Flaw = Flaw::bug(
    &QUORUM_SLOPPY_FORGETFUL,
    "quorum-sloppy",
    "a node that stores a write for an unreachable replica (a hint) drops it after one failed delivery",
    source_file!("shortener/quorum/coordinator.rs"),
    &[Trigger::new("set", "partition", bugs::LOST_WRITES)],
);
