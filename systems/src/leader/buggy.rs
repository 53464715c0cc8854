//! Buggy variants of `leader`: leases without fencing, leases timed by the wall clock, and votes that are lost on
//! restart.

use super::{CORRECT_RULES, ClockKind, LEADER, SafetyRules, start};
use crate::system::bugs::{self, Flaw, Trigger, source_file};
use crate::system::description::{FailureMode, SystemDescription};
use crate::system::{System, claims, fixed_in};

/// The correct system with its claim marked as weakened, so that the checkers must refute the claim.
const WEAKENED: System = System { claims: claims::WEAKENED_LINEARIZABLE, ..LEADER };

/// The failure that a lease alone cannot prevent: an action takes time, and the lease can expire before the action
/// completes.
const LATE_WRITE_FAILURE: FailureMode = fixed_in(
    "leader",
    bugs::SPLIT_BRAIN,
    "Give each lease a higher fencing token than the last, and make the storage reject older tokens.",
    "The storage must persist the highest token it has seen and check it on every access.",
);

/// A buggy variant whose storage does not check fencing tokens.
pub const LEADER_NO_FENCE: System = System {
    name: "leader-no-fence",
    about: "`leader` without fencing: the storage accepts writes with an outdated token",
    gives_up: "mutual exclusion when the leader is paused for longer than its lease",
    story: SystemDescription {
        mechanism: "A node becomes leader when a majority grants it a lease, and remains leader until it fails to \
                    renew the lease. The storage does not check fencing tokens.",
        failures: &[LATE_WRITE_FAILURE],
    },
    start: |node| start(node, SafetyRules { enforces_fencing: false, ..CORRECT_RULES }),
    ..WEAKENED
};

pub(crate) const LEADER_NO_FENCE_FLAW: Flaw = Flaw::bug(
    &LEADER_NO_FENCE,
    "leader",
    "the storage does not check fencing tokens",
    source_file!("leader/voter.rs"),
    &[Trigger::new("job", "pause,leader", bugs::SPLIT_BRAIN)],
);

/// A buggy variant that does not check fencing tokens and also times leases with the wall clock.
pub const LEADER_WALL_CLOCK: System = System {
    name: "leader-wall-clock",
    about: "`leader` without fencing, and with leases timed by each node's wall clock",
    gives_up: "mutual exclusion when clocks jump",
    story: SystemDescription {
        mechanism: "A node becomes leader when a majority grants it a lease. Each node uses its own wall clock to \
                    decide when the lease expires. The storage does not check fencing tokens.",
        failures: &[
            fixed_in(
                "leader-no-fence",
                bugs::SPLIT_BRAIN,
                "Time leases with a monotonic clock. Only fencing tokens also protect against a pause.",
                "None. A lease needs only elapsed time.",
            ),
            LATE_WRITE_FAILURE,
        ],
    },
    start: |node| {
        start(node, SafetyRules { enforces_fencing: false, clock_kind: ClockKind::WallClock, ..CORRECT_RULES })
    },
    ..WEAKENED
};

pub(crate) const LEADER_WALL_CLOCK_FLAW: Flaw = Flaw::bug(
    &LEADER_WALL_CLOCK,
    "leader",
    "leases are timed by each node's wall clock, which can jump",
    source_file!("leader/mod.rs"),
    &[Trigger::new("job", "pause,skew", bugs::SPLIT_BRAIN)],
);

/// A buggy variant in which a restarted voter forgets its vote and can vote again.
pub const LEADER_DOUBLE_VOTE: System = System {
    name: "leader-double-vote",
    about: "`leader`, but a restarted node forgets its votes, so it can vote twice for one token",
    gives_up: "unique fencing tokens after voters restart",
    story: SystemDescription {
        mechanism: "A node becomes leader when a majority grants it a lease with a higher fencing token than the \
                    voters have seen. A voter does not restore its votes when it restarts.",
        failures: &[fixed_in(
            "leader",
            bugs::SPLIT_BRAIN,
            "Write each vote to disk before granting it, and restore the vote after a restart.",
            "One fsync per vote.",
        )],
    },
    start: |node| start(node, SafetyRules { persists_promised_token: false, ..CORRECT_RULES }),
    ..WEAKENED
};

pub(crate) const LEADER_DOUBLE_VOTE_FLAW: Flaw = Flaw::bug(
    &LEADER_DOUBLE_VOTE,
    "leader",
    "a node forgets its votes when it restarts",
    source_file!("leader/voter.rs"),
    &[Trigger::new("job", "crash", bugs::SPLIT_BRAIN)],
);
