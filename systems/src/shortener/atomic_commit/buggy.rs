//! Buggy variants of two-phase commit. Each variant disables one protocol rule but still claims serializability.

use super::{ProtocolConfig, Rule, TWO_PHASE_COMMIT, TWO_PHASE_CONFIG, start};
use crate::system::bugs::{self, Flaw, Trigger, source_file};
use crate::system::description::{LOST_WRITE_ANOMALIES, SystemDescription, TORN_TRANSACTION_ANOMALIES};
use crate::system::{BASELINE_FAULTS, Level, System, claims, fixed_in};

/// The correct system with its claim marked as weakened, so that the checkers must refute the claim.
const WEAKENED: System =
    System { claims: &[claims::weakened(Level::Serializable, BASELINE_FAULTS)], ..TWO_PHASE_COMMIT };

const fn config_without(rule: Rule) -> ProtocolConfig {
    ProtocolConfig { disabled_rule: Some(rule), ..TWO_PHASE_CONFIG }
}

/// A buggy variant in which the coordinator loses its commit decisions when it restarts.
pub const TWO_PHASE_COMMIT_FORGETFUL: System = System {
    name: "two-phase-commit-forgetful",
    about: "`two-phase-commit`, but the coordinator does not persist its commit decisions",
    gives_up: "atomicity: after a restart, the coordinator aborts a transaction that some participants have committed",
    story: SystemDescription {
        mechanism: "This variant is two-phase commit, except that the coordinator keeps its commit decisions only in \
                    memory.",
        failures: &[fixed_in(
            "two-phase-commit",
            TORN_TRANSACTION_ANOMALIES,
            "Write the commit decision to disk before notifying any participant.",
            "One fsync on the coordinator per transaction.",
        )],
    },
    start: |node| start(node, config_without(Rule::LogDecision)),
    ..WEAKENED
};

pub(crate) const TWO_PHASE_COMMIT_FORGETFUL_FLAW: Flaw = Flaw::bug(
    &TWO_PHASE_COMMIT_FORGETFUL,
    "two-phase-commit",
    "the coordinator does not save its commit decision to disk, so after a restart it tells \
     participants to abort",
    source_file!("shortener/atomic_commit/coordinator.rs"),
    &[Trigger::new("swap", "rolling-restart", bugs::TORN_TRANSACTIONS)],
);

/// A buggy variant in which a participant loses its yes votes when it restarts.
pub const TWO_PHASE_COMMIT_BROKEN_PROMISE: System = System {
    name: "two-phase-commit-broken-promise",
    about: "`two-phase-commit`, but a participant votes yes without persisting its prepared state",
    gives_up: "atomicity: a restarted participant cannot commit a transaction that it voted for",
    story: SystemDescription {
        mechanism: "This variant is two-phase commit, except that a participant keeps its prepared state only in \
                    memory.",
        failures: &[fixed_in(
            "two-phase-commit",
            TORN_TRANSACTION_ANOMALIES,
            "Sync the prepared state to disk before voting yes.",
            "One fsync on each participant per transaction.",
        )],
    },
    start: |node| start(node, config_without(Rule::LogVote)),
    ..WEAKENED
};

pub(crate) const TWO_PHASE_COMMIT_BROKEN_PROMISE_FLAW: Flaw = Flaw::bug(
    &TWO_PHASE_COMMIT_BROKEN_PROMISE,
    "two-phase-commit",
    "a participant votes yes without saving the transaction to disk",
    source_file!("shortener/atomic_commit/shard.rs"),
    &[Trigger::new("swap", "power-loss", bugs::TORN_TRANSACTIONS)],
);

/// A buggy variant in which other transactions can write between a vote and the decision.
pub const TWO_PHASE_COMMIT_EARLY_RELEASE: System = System {
    name: "two-phase-commit-early-release",
    about: "`two-phase-commit`, but a participant releases its locks as soon as it votes",
    gives_up: "isolation: a transaction can observe or overwrite part of another transaction",
    story: SystemDescription {
        mechanism: "This variant is two-phase commit, except that a participant releases its locks as soon as it \
                    votes yes.",
        failures: &[fixed_in(
            "two-phase-commit",
            TORN_TRANSACTION_ANOMALIES,
            "Hold write locks until the decision has been applied (strict two-phase locking).",
            "Other transactions wait for the locks, including while the transaction is in doubt.",
        )],
    },
    start: |node| start(node, config_without(Rule::HoldLocks)),
    ..WEAKENED
};

pub(crate) const TWO_PHASE_COMMIT_EARLY_RELEASE_FLAW: Flaw = Flaw::bug(
    &TWO_PHASE_COMMIT_EARLY_RELEASE,
    "two-phase-commit",
    "a participant releases its locks as soon as it votes, before its writes are applied",
    source_file!("shortener/atomic_commit/shard.rs"),
    &[Trigger::new("swap", "none", bugs::TORN_TRANSACTIONS)],
);

/// A buggy variant in which a participant aborts unilaterally if it cannot reach the coordinator.
pub const TWO_PHASE_COMMIT_IMPATIENT: System = System {
    name: "two-phase-commit-impatient",
    about: "`two-phase-commit`, but an in-doubt participant aborts on a timeout (a heuristic decision)",
    gives_up: "atomicity: one participant can abort after the others have committed",
    story: SystemDescription {
        mechanism: "This variant is two-phase commit, except that an in-doubt participant aborts and releases its \
                    locks when the coordinator does not respond.",
        failures: &[fixed_in(
            "two-phase-commit",
            TORN_TRANSACTION_ANOMALIES,
            "After voting yes, wait for the coordinator's decision, however long it takes.",
            "Links stay locked while the coordinator is unreachable.",
        )],
    },
    start: |node| start(node, config_without(Rule::AwaitDecision)),
    ..WEAKENED
};

pub(crate) const TWO_PHASE_COMMIT_IMPATIENT_FLAW: Flaw = Flaw::bug(
    &TWO_PHASE_COMMIT_IMPATIENT,
    "two-phase-commit",
    "a participant that voted yes aborts if it cannot reach the coordinator",
    source_file!("shortener/atomic_commit/recovery.rs"),
    &[Trigger::new("swap", "halves", bugs::TORN_TRANSACTIONS)],
);

/// A buggy variant in which a shard appends to its log without truncating a torn record.
pub const TWO_PHASE_COMMIT_TORN_LOG: System = System {
    name: "two-phase-commit-torn-log",
    about: "`two-phase-commit`, but recovery does not truncate a torn record at the end of the log",
    gives_up: "durability: writes acknowledged after a torn write are lost at the next restart",
    story: SystemDescription {
        mechanism: "This variant is two-phase commit, except that recovery leaves a torn record in the log. On \
                    startup, a node reads its log only up to the first incomplete record.",
        failures: &[fixed_in(
            "two-phase-commit",
            LOST_WRITE_ANOMALIES,
            "Truncate a torn record before appending to the log, and refuse to start if the log is corrupt \
             elsewhere.",
            "None.",
        )],
    },
    start: |node| start(node, config_without(Rule::TruncateTornTail)),
    ..WEAKENED
};

pub(crate) const TWO_PHASE_COMMIT_TORN_LOG_FLAW: Flaw = Flaw::bug(
    &TWO_PHASE_COMMIT_TORN_LOG,
    "two-phase-commit",
    "recovery leaves a half-written record in the log and appends after it, so the next recovery cannot \
     read the later records",
    source_file!("shortener/atomic_commit/mod.rs"),
    &[Trigger::new("set", "slow-disk,power-loss,rolling-restart", bugs::LOST_WRITES)],
);
