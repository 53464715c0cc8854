//! Buggy variants of `leader`: leases without fencing, leases timed by the wall clock, and votes that are lost on
//! restart.

use super::{CORRECT_RULES, ClockKind, LEADER, SafetyRules, start};
use crate::system::bugs::{self, Flaw, FlawKind, Trigger, source_file};
use crate::system::description::{FailureMode, SystemDescription};
use crate::system::{System, claims};

const SPLIT_BRAIN_ANOMALIES: &[&str] = &["two-leaders", "duplicated", "went-back"];

const FENCING_FIX: &str =
    "Give each lease a higher fencing token than the last, and make the storage reject older tokens.";

const FENCING_COST: &str = "The storage must persist the highest token it has seen and check it on every access.";

/// The failure that a lease alone cannot prevent: an action takes time, and the lease can expire before the action
/// completes.
const LATE_WRITE_FAILURE: FailureMode = FailureMode {
    anomalies: SPLIT_BRAIN_ANOMALIES,
    steps: &[],
    remedy: FENCING_FIX,
    variant: Some("leader"),
    cost: FENCING_COST,
};

/// A buggy variant whose storage does not check fencing tokens.
pub const LEADER_NO_FENCE: System = System {
    name: "leader-no-fence",
    about: "`leader` without fencing: the storage accepts writes with an outdated token",
    gives_up: "mutual exclusion when the leader is paused for longer than its lease",
    claims: claims::WEAKENED_LINEARIZABLE,
    story: SystemDescription {
        mechanism: "A node becomes leader when a majority grants it a lease, and remains leader until it fails to \
                    renew the lease. The storage does not check fencing tokens.",
        failures: &[LATE_WRITE_FAILURE],
    },
    start: |node| start(node, SafetyRules { enforces_fencing: false, ..CORRECT_RULES }),
    ..LEADER
};

pub(crate) const LEADER_NO_FENCE_FLAW: Flaw = Flaw {
    variant: &LEADER_NO_FENCE,
    kind: FlawKind::Bug,
    correct_system: "leader",
    description: "the storage does not check fencing tokens",
    source: source_file!("leader/voter.rs"),
    triggers: &[Trigger { workload: "job", nemesis: "pause,leader", anomalies: bugs::SPLIT_BRAIN }],
};

/// A buggy variant that does not check fencing tokens and also times leases with the wall clock.
pub const LEADER_WALL_CLOCK: System = System {
    name: "leader-wall-clock",
    about: "`leader` without fencing, and with leases timed by each node's wall clock",
    gives_up: "mutual exclusion when clocks jump",
    claims: claims::WEAKENED_LINEARIZABLE,
    story: SystemDescription {
        mechanism: "A node becomes leader when a majority grants it a lease. Each node uses its own wall clock to \
                    decide when the lease expires. The storage does not check fencing tokens.",
        failures: &[
            FailureMode {
                anomalies: SPLIT_BRAIN_ANOMALIES,
                steps: &[],
                remedy: "Time leases with a monotonic clock. Only fencing tokens also protect against a pause.",
                variant: Some("leader-no-fence"),
                cost: "None. A lease needs only elapsed time.",
            },
            LATE_WRITE_FAILURE,
        ],
    },
    start: |node| {
        start(node, SafetyRules { enforces_fencing: false, clock_kind: ClockKind::WallClock, ..CORRECT_RULES })
    },
    ..LEADER
};

pub(crate) const LEADER_WALL_CLOCK_FLAW: Flaw = Flaw {
    variant: &LEADER_WALL_CLOCK,
    kind: FlawKind::Bug,
    correct_system: "leader",
    description: "leases are timed by each node's wall clock, which can jump",
    source: source_file!("leader/mod.rs"),
    triggers: &[Trigger { workload: "job", nemesis: "pause,skew", anomalies: bugs::SPLIT_BRAIN }],
};

/// A buggy variant in which a restarted voter forgets its vote and can vote again.
pub const LEADER_DOUBLE_VOTE: System = System {
    name: "leader-double-vote",
    about: "`leader`, but a restarted node forgets its votes, so it can vote twice for one token",
    gives_up: "unique fencing tokens after voters restart",
    claims: claims::WEAKENED_LINEARIZABLE,
    story: SystemDescription {
        mechanism: "A node becomes leader when a majority grants it a lease with a higher fencing token than the \
                    voters have seen. A voter does not restore its votes when it restarts.",
        failures: &[FailureMode {
            anomalies: SPLIT_BRAIN_ANOMALIES,
            steps: &[],
            remedy: "Write each vote to disk before granting it, and restore the vote after a restart.",
            variant: Some("leader"),
            cost: "One fsync per vote.",
        }],
    },
    start: |node| start(node, SafetyRules { persists_promised_token: false, ..CORRECT_RULES }),
    ..LEADER
};

pub(crate) const LEADER_DOUBLE_VOTE_FLAW: Flaw = Flaw {
    variant: &LEADER_DOUBLE_VOTE,
    kind: FlawKind::Bug,
    correct_system: "leader",
    description: "a node forgets its votes when it restarts",
    source: source_file!("leader/voter.rs"),
    triggers: &[Trigger { workload: "job", nemesis: "crash", anomalies: bugs::SPLIT_BRAIN }],
};
