//! Buggy variants of two-phase commit. Each variant disables one protocol rule but still claims serializability.

use super::{ProtocolConfig, Rule, TWO_PHASE_COMMIT, TWO_PHASE_CONFIG, start};
use crate::system::bugs::{self, Flaw, FlawKind, Trigger, source_file};
use crate::system::description::{FailureMode, LOST_WRITE_ANOMALIES, SystemDescription, TORN_TRANSACTION_ANOMALIES};
use crate::system::{BASELINE_FAULTS, Claim, Level, System};

const BUGGY_CLAIMS: &[Claim] = &[Claim { level: Level::Serializable, under: BASELINE_FAULTS, weakened: true }];

const fn config_without(rule: Rule) -> ProtocolConfig {
    ProtocolConfig { disabled_rule: Some(rule), ..TWO_PHASE_CONFIG }
}

/// A buggy variant in which the coordinator loses its commit decisions when it restarts.
pub const TWO_PHASE_COMMIT_FORGETFUL: System = System {
    name: "two-phase-commit-forgetful",
    about: "`two-phase-commit`, but the coordinator does not persist its commit decisions",
    gives_up: "atomicity: after a restart, the coordinator aborts a transaction that some participants have committed",
    claims: BUGGY_CLAIMS,
    story: SystemDescription {
        mechanism: "This variant is two-phase commit, except that the coordinator keeps its commit decisions only in \
                    memory.",
        failures: &[FailureMode {
            anomalies: TORN_TRANSACTION_ANOMALIES,
            steps: &[],
            remedy: "Write the commit decision to disk before notifying any participant.",
            variant: Some("two-phase-commit"),
            cost: "One fsync on the coordinator per transaction.",
        }],
    },
    start: |node| start(node, config_without(Rule::LogDecision)),
    ..TWO_PHASE_COMMIT
};

pub(crate) const TWO_PHASE_COMMIT_FORGETFUL_FLAW: Flaw = Flaw {
    variant: &TWO_PHASE_COMMIT_FORGETFUL,
    kind: FlawKind::Bug,
    correct_system: "two-phase-commit",
    description: "the coordinator does not save its commit decision to disk, so after a restart it tells \
                  participants to abort",
    source: source_file!("shortener/atomic_commit/coordinator.rs"),
    triggers: &[Trigger { workload: "swap", nemesis: "rolling-restart", anomalies: bugs::TORN_TRANSACTIONS }],
};

/// A buggy variant in which a participant loses its yes votes when it restarts.
pub const TWO_PHASE_COMMIT_BROKEN_PROMISE: System = System {
    name: "two-phase-commit-broken-promise",
    about: "`two-phase-commit`, but a participant votes yes without persisting its prepared state",
    gives_up: "atomicity: a restarted participant cannot commit a transaction that it voted for",
    claims: BUGGY_CLAIMS,
    story: SystemDescription {
        mechanism: "This variant is two-phase commit, except that a participant keeps its prepared state only in \
                    memory.",
        failures: &[FailureMode {
            anomalies: TORN_TRANSACTION_ANOMALIES,
            steps: &[],
            remedy: "Sync the prepared state to disk before voting yes.",
            variant: Some("two-phase-commit"),
            cost: "One fsync on each participant per transaction.",
        }],
    },
    start: |node| start(node, config_without(Rule::LogVote)),
    ..TWO_PHASE_COMMIT
};

pub(crate) const TWO_PHASE_COMMIT_BROKEN_PROMISE_FLAW: Flaw = Flaw {
    variant: &TWO_PHASE_COMMIT_BROKEN_PROMISE,
    kind: FlawKind::Bug,
    correct_system: "two-phase-commit",
    description: "a participant votes yes without saving the transaction to disk",
    source: source_file!("shortener/atomic_commit/shard.rs"),
    triggers: &[Trigger { workload: "swap", nemesis: "power-loss", anomalies: bugs::TORN_TRANSACTIONS }],
};

/// A buggy variant in which other transactions can write between a vote and the decision.
pub const TWO_PHASE_COMMIT_EARLY_RELEASE: System = System {
    name: "two-phase-commit-early-release",
    about: "`two-phase-commit`, but a participant releases its locks as soon as it votes",
    gives_up: "isolation: a transaction can observe or overwrite part of another transaction",
    claims: BUGGY_CLAIMS,
    story: SystemDescription {
        mechanism: "This variant is two-phase commit, except that a participant releases its locks as soon as it \
                    votes yes.",
        failures: &[FailureMode {
            anomalies: TORN_TRANSACTION_ANOMALIES,
            steps: &[],
            remedy: "Hold write locks until the decision has been applied (strict two-phase locking).",
            variant: Some("two-phase-commit"),
            cost: "Other transactions wait for the locks, including while the transaction is in doubt.",
        }],
    },
    start: |node| start(node, config_without(Rule::HoldLocks)),
    ..TWO_PHASE_COMMIT
};

pub(crate) const TWO_PHASE_COMMIT_EARLY_RELEASE_FLAW: Flaw = Flaw {
    variant: &TWO_PHASE_COMMIT_EARLY_RELEASE,
    kind: FlawKind::Bug,
    correct_system: "two-phase-commit",
    description: "a participant releases its locks as soon as it votes, before its writes are applied",
    source: source_file!("shortener/atomic_commit/shard.rs"),
    triggers: &[Trigger { workload: "swap", nemesis: "none", anomalies: bugs::TORN_TRANSACTIONS }],
};

/// A buggy variant in which a participant aborts unilaterally if it cannot reach the coordinator.
pub const TWO_PHASE_COMMIT_IMPATIENT: System = System {
    name: "two-phase-commit-impatient",
    about: "`two-phase-commit`, but an in-doubt participant aborts on a timeout (a heuristic decision)",
    gives_up: "atomicity: one participant can abort after the others have committed",
    claims: BUGGY_CLAIMS,
    story: SystemDescription {
        mechanism: "This variant is two-phase commit, except that an in-doubt participant aborts and releases its \
                    locks when the coordinator does not respond.",
        failures: &[FailureMode {
            anomalies: TORN_TRANSACTION_ANOMALIES,
            steps: &[],
            remedy: "After voting yes, wait for the coordinator's decision, however long it takes.",
            variant: Some("two-phase-commit"),
            cost: "Links stay locked while the coordinator is unreachable.",
        }],
    },
    start: |node| start(node, config_without(Rule::AwaitDecision)),
    ..TWO_PHASE_COMMIT
};

pub(crate) const TWO_PHASE_COMMIT_IMPATIENT_FLAW: Flaw = Flaw {
    variant: &TWO_PHASE_COMMIT_IMPATIENT,
    kind: FlawKind::Bug,
    correct_system: "two-phase-commit",
    description: "a participant that voted yes aborts if it cannot reach the coordinator",
    source: source_file!("shortener/atomic_commit/recovery.rs"),
    triggers: &[Trigger { workload: "swap", nemesis: "halves", anomalies: bugs::TORN_TRANSACTIONS }],
};

/// A buggy variant in which a shard appends to its log without truncating a torn record.
pub const TWO_PHASE_COMMIT_TORN_LOG: System = System {
    name: "two-phase-commit-torn-log",
    about: "`two-phase-commit`, but recovery does not truncate a torn record at the end of the log",
    gives_up: "durability: writes acknowledged after a torn write are lost at the next restart",
    claims: BUGGY_CLAIMS,
    story: SystemDescription {
        mechanism: "This variant is two-phase commit, except that recovery leaves a torn record in the log. On \
                    startup, a node reads its log only up to the first incomplete record.",
        failures: &[FailureMode {
            anomalies: LOST_WRITE_ANOMALIES,
            steps: &[],
            remedy: "Truncate a torn record before appending to the log, and refuse to start if the log is corrupt \
                     elsewhere.",
            variant: Some("two-phase-commit"),
            cost: "None.",
        }],
    },
    start: |node| start(node, config_without(Rule::TruncateTornTail)),
    ..TWO_PHASE_COMMIT
};

pub(crate) const TWO_PHASE_COMMIT_TORN_LOG_FLAW: Flaw = Flaw {
    variant: &TWO_PHASE_COMMIT_TORN_LOG,
    kind: FlawKind::Bug,
    correct_system: "two-phase-commit",
    description: "recovery leaves a half-written record in the log and appends after it, so the next recovery cannot \
                  read the later records",
    source: source_file!("shortener/atomic_commit/mod.rs"),
    triggers: &[Trigger {
        workload: "set",
        nemesis: "slow-disk,power-loss,rolling-restart",
        anomalies: bugs::LOST_WRITES,
    }],
};
