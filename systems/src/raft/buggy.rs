//! Buggy variants of Raft. Each variant disables one safety rule but still claims linearizability.

use super::{RAFT, SafetyRule, SafetyRules, startup};
use crate::system::bugs::{self, Flaw, Trigger, source_file};
use crate::system::description::{
    DUPLICATE_EXECUTION_ANOMALIES, LOST_WRITE_ANOMALIES, STALE_READ_ANOMALIES, SystemDescription,
};
use crate::system::{System, claims, fixed_in};

/// The correct system with its claim marked as weakened, so that the checkers must refute the claim.
const WEAKENED: System = System { claims: claims::WEAKENED_LINEARIZABLE, ..RAFT };

/// A buggy variant in which each node serves reads from its local state.
pub const RAFT_STALE_READ: System = System {
    name: "raft-stale-read",
    about: "`raft`, but every node serves reads from its local state",
    gives_up: "fresh reads",
    story: SystemDescription {
        mechanism: "This variant is Raft, except that any node serves reads from its local state without contacting \
                    the leader.",
        failures: &[fixed_in(
            "raft",
            STALE_READ_ANOMALIES,
            "Serve a read only after a majority has confirmed the leader and the commit index has been \
             applied (the read index protocol).",
            "One round trip per batch of reads, and no reads on the minority side of a partition.",
        )],
    },
    start: |node| startup::start(node, SafetyRules::without(SafetyRule::ReadFromLeader)),
    ..WEAKENED
};

pub(crate) const RAFT_STALE_READ_FLAW: Flaw = Flaw::trade_off(
    &RAFT_STALE_READ,
    "raft",
    "every node serves reads from its local state without asking the leader",
    source_file!("raft/startup.rs"),
    &[Trigger::new("register", "none", bugs::STALE_READS)],
);

/// A buggy variant in which a node votes and acknowledges entries before syncing them to disk.
pub const RAFT_NO_FSYNC: System = System {
    name: "raft-no-fsync",
    about: "`raft`, but the log is synced only once per second, and responses do not wait for it",
    gives_up: "durability: acknowledged writes are lost when several nodes lose power",
    story: SystemDescription {
        mechanism: "This variant is Raft, except that nodes send votes and acknowledgments before syncing them to \
                    disk.",
        failures: &[fixed_in(
            "raft",
            LOST_WRITE_ANOMALIES,
            "Sync the log to disk before sending any message that depends on it.",
            "One fsync before every vote and every acknowledgment.",
        )],
    },
    start: |node| startup::start(node, SafetyRules::without(SafetyRule::SyncBeforeSend)),
    ..WEAKENED
};

pub(crate) const RAFT_NO_FSYNC_FLAW: Flaw = Flaw::bug(
    &RAFT_NO_FSYNC,
    "raft",
    "nodes respond before syncing their log to disk",
    source_file!("raft/node.rs"),
    &[Trigger::new("register", "power-loss", &["lost", "stale-read", "non-linearizable"])],
);

/// A buggy variant in which the leader responds before a majority has the entry.
pub const RAFT_REPLY_BEFORE_COMMIT: System = System {
    name: "raft-reply-before-commit",
    about: "`raft`, but the leader acknowledges a write before it is committed",
    gives_up: "durability: acknowledged writes can be lost when the leader changes",
    story: SystemDescription {
        mechanism: "This variant is Raft, except that the leader responds as soon as the command is in its own log.",
        failures: &[fixed_in(
            "raft",
            LOST_WRITE_ANOMALIES,
            "Acknowledge a write only after a majority has the entry on disk.",
            "One round trip to a majority before every response.",
        )],
    },
    start: |node| startup::start(node, SafetyRules::without(SafetyRule::CommitBeforeReply)),
    ..WEAKENED
};

pub(crate) const RAFT_REPLY_BEFORE_COMMIT_FLAW: Flaw = Flaw::bug(
    &RAFT_REPLY_BEFORE_COMMIT,
    "raft",
    "the leader responds before a majority has stored the request",
    source_file!("raft/node.rs"),
    &[
        Trigger::new("register", "partition,crash", bugs::STALE_READS),
        Trigger::new("append", "partition,crash", bugs::LOST_APPENDS),
    ],
);

/// A buggy variant whose commit quorum is one node short of a majority.
pub const RAFT_MINORITY_COMMIT: System = System {
    name: "raft-minority-commit",
    about: "`raft`, but the commit quorum is one node short of a majority",
    gives_up: "durability: a new leader can be elected without the committed entries",
    story: SystemDescription {
        mechanism: "This variant is Raft, except that the commit quorum is too small. In a cluster of five nodes, the \
                    leader and one follower can commit a command.",
        failures: &[fixed_in(
            "raft",
            LOST_WRITE_ANOMALIES,
            "Commit an entry only when a majority has it. Any two majorities overlap in at least one node.",
            "Each commit waits for one more follower.",
        )],
    },
    start: |node| startup::start(node, SafetyRules::without(SafetyRule::MajorityCommits)),
    ..WEAKENED
};

pub(crate) const RAFT_MINORITY_COMMIT_FLAW: Flaw = Flaw::bug(
    &RAFT_MINORITY_COMMIT,
    "raft",
    "the leader commits an entry when one node fewer than a majority has it",
    source_file!("raft/replication.rs"),
    &[Trigger::new("register", "partition", bugs::STALE_READS)],
);

/// A buggy variant in which a node votes for the first candidate, even if the candidate's log is outdated.
pub const RAFT_ANY_LEADER: System = System {
    name: "raft-any-leader",
    about: "`raft`, but voters do not check that the candidate's log is up to date",
    gives_up: "durability: a leader with an outdated log overwrites committed entries",
    story: SystemDescription {
        mechanism: "This variant is Raft, except that a node votes for the first candidate in each term, regardless \
                    of the candidate's log.",
        failures: &[fixed_in(
            "raft",
            LOST_WRITE_ANOMALIES,
            "Vote only for a candidate whose log is at least as up to date as the voter's log (Raft paper, \
             section 5.4.1).",
            "Each vote request carries the candidate's last log index and term.",
        )],
    },
    start: |node| startup::start(node, SafetyRules::without(SafetyRule::CompareLogs)),
    ..WEAKENED
};

pub(crate) const RAFT_ANY_LEADER_FLAW: Flaw = Flaw::bug(
    &RAFT_ANY_LEADER,
    "raft",
    "nodes vote for a candidate without checking that its log is up to date",
    source_file!("raft/election.rs"),
    &[Trigger::new("register", "partition,crash", bugs::STALE_READS)],
);

/// A buggy variant in which a retried command takes effect twice.
pub const RAFT_REPEATS: System = System {
    name: "raft-repeats",
    about: "`raft` without deduplication, so a retried command is applied twice",
    gives_up: "exactly-once execution: redirects are counted twice, and a successful compare-and-set can be reported \
               as failed",
    story: SystemDescription {
        mechanism: "This variant is Raft, except that the state machine does not detect duplicate commands in the log.",
        failures: &[fixed_in(
            "raft",
            DUPLICATE_EXECUTION_ANOMALIES,
            "Store each result by session and command number, and return it for a duplicate (Raft \
             dissertation, section 6.3).",
            "The replicated state must include the results of all commands that may still be retried.",
        )],
    },
    start: |node| startup::start(node, SafetyRules::without(SafetyRule::DeduplicateCommands)),
    ..WEAKENED
};

pub(crate) const RAFT_REPEATS_FLAW: Flaw = Flaw::bug(
    &RAFT_REPEATS,
    "raft",
    "the state machine does not check for duplicates",
    source_file!("raft/startup.rs"),
    &[Trigger::new("counter", "duplication", bugs::OVERCOUNTS)],
);

/// A buggy variant in which an empty node counts toward a majority.
pub const RAFT_EMPTY_VOTES: System = System {
    name: "raft-empty-votes",
    about: "`raft`, but a replacement votes in the name of its predecessor",
    gives_up: "durability: an empty node can help to elect a leader that lacks committed entries",
    source: "tigerbeetle/tigerbeetle#2767",
    claims: claims::WEAKENED_BY_REPLACE,
    story: SystemDescription {
        mechanism: "This variant is Raft, except that a replacement is a voter from its start, although it has neither the \
                    log nor the votes of its predecessor.",
        failures: &[fixed_in(
            "raft",
            &["forgotten-vote", "two-votes-in-one-term", "lost", "stale-read", "non-linearizable"],
            "Treat a new disk as a new member, which must catch up before its vote counts.",
            "Two changes of the voters for each replacement.",
        )],
    },
    start: |node| startup::start(node, SafetyRules::without(SafetyRule::LearnBeforeVoting)),
    ..RAFT
};

pub(crate) const RAFT_EMPTY_VOTES_FLAW: Flaw = Flaw::bug(
    &RAFT_EMPTY_VOTES,
    "raft",
    "a replacement keeps the vote of its predecessor, whose log it does not have",
    source_file!("raft/startup.rs"),
    &[Trigger::new("register", "replace", &["forgotten-vote", "committed-entry-removed"])],
);

/// A buggy variant in which two leaders can commit competing changes of the voters.
pub const RAFT_EARLY_CHANGE: System = System {
    name: "raft-early-change",
    about: "`raft`, but a new leader changes the voters before it has committed an entry",
    gives_up: "durability: two competing changes can have majorities that share no node",
    source: "Ongaro 2015, \"bug in single-server membership changes\" (raft-dev)",
    claims: claims::WEAKENED_BY_RESIZE,
    story: SystemDescription {
        mechanism: "This variant is Raft, except that a leader appends a change of the voters as soon as it is elected.",
        failures: &[fixed_in(
            "raft",
            &["early-change-of-voters", "lost", "stale-read", "non-linearizable"],
            "Change the voters only after an entry of the leader's own term is committed.",
            "One round trip before the first change of each term.",
        )],
    },
    start: |node| startup::start(node, SafetyRules::without(SafetyRule::CommitBeforeChange)),
    ..RAFT
};

pub(crate) const RAFT_EARLY_CHANGE_FLAW: Flaw = Flaw::bug(
    &RAFT_EARLY_CHANGE,
    "raft",
    "a leader changes the voters before it has committed an entry in its term",
    source_file!("raft/reconfiguration.rs"),
    &[Trigger::new("register", "resize", &["early-change-of-voters"])],
);
