//! Buggy variants of `supervisor`. Each variant disables one rule but still claims eventual consistency.

use super::{SUPERVISOR, start};
use crate::system::bugs::{self, Flaw, Trigger, source_file};
use crate::system::description::SystemDescription;
use crate::system::{System, claims, fixed_in};

/// The correct system with its claim marked as weakened, so that the checkers must refute the claim.
const WEAKENED: System = System { claims: claims::WEAKENED_EVENTUAL, ..SUPERVISOR };

/// The rules that a buggy variant can disable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Rule {
    /// A handoff includes the child's state.
    HandOffState,
    /// A child merges the state from a handoff with its own state.
    MergeState,
    /// A restarted node resumes its children and runs them until they are handed off.
    ResumeChildren,
    /// If two instances of a child are running, only one instance keeps running.
    StopDuplicates,
    /// State is synced to disk before other nodes rely on it.
    SyncToDisk,
}

/// A buggy variant in which a child loses its state when it moves, like replying `:restart` to Swarm's
/// `:begin_handoff`.
pub const SUPERVISOR_NO_HANDOFF: System = System {
    name: "supervisor-no-handoff",
    about: "`supervisor` without handoff: a child loses its state when it moves",
    gives_up: "durability: acknowledged jobs are lost whenever a child moves",
    story: SystemDescription {
        mechanism: "This variant is `supervisor`, except that a child moves to its new node without its state.",
        failures: &[fixed_in(
            "supervisor",
            &["lost", "forgotten-promise"],
            "Hand off the child's state before stopping the child, and merge it into the state on the new \
             node.",
            "Each move sends the state over the network, and the state must be mergeable.",
        )],
    },
    start: |node| start(node, Some(Rule::HandOffState)),
    ..WEAKENED
};

pub(crate) const SUPERVISOR_NO_HANDOFF_FLAW: Flaw = Flaw::bug(
    &SUPERVISOR_NO_HANDOFF,
    "supervisor",
    "a child process moves to another node without its state",
    source_file!("supervisor/handoff.rs"),
    &[Trigger::new("children", "partition", bugs::LOST_WRITES)],
);

/// A buggy variant in which the state from a handoff overwrites the local state.
pub const SUPERVISOR_REPLACES: System = System {
    name: "supervisor-replaces",
    about: "`supervisor`, but a handoff overwrites the receiving child's state instead of being merged",
    gives_up: "durability: the jobs completed on one side of a partition are lost",
    story: SystemDescription {
        mechanism: "This variant is `supervisor`, except that a handoff replaces the state of a child that is already \
                    running.",
        failures: &[fixed_in(
            "supervisor",
            &["lost", "forgotten-promise"],
            "Merge the two states when two instances conflict.",
            "The state must be mergeable, such as a set or a per-node counter.",
        )],
    },
    start: |node| start(node, Some(Rule::MergeState)),
    ..WEAKENED
};

pub(crate) const SUPERVISOR_REPLACES_FLAW: Flaw = Flaw::bug(
    &SUPERVISOR_REPLACES,
    "supervisor",
    "when a child process moves to a node that already runs it, the incoming state overwrites the local \
     state",
    source_file!("supervisor/handoff.rs"),
    &[Trigger::new("children", "partition", bugs::LOST_WRITES)],
);

/// A buggy variant in which a restarted node has no children, like a restarted Swarm or Horde node.
pub const SUPERVISOR_NO_RESUME: System = System {
    name: "supervisor-no-resume",
    about: "`supervisor`, but a restarted node does not resume its children, so their saved state is never used",
    gives_up: "durability: a job is lost if both nodes that store it are down at the same time",
    story: SystemDescription {
        mechanism: "This variant is `supervisor`, except that a restarted node does not resume its children. Other \
                    nodes have started these children from their own backups, so the state on the restarted node's \
                    disk is never used.",
        failures: &[fixed_in(
            "supervisor",
            &["lost", "not-running"],
            "Resume each child after a restart, so that it hands off its state to the instance that replaced \
             it.",
            "After every restart, a child briefly runs twice.",
        )],
    },
    start: |node| start(node, Some(Rule::ResumeChildren)),
    ..WEAKENED
};

pub(crate) const SUPERVISOR_NO_RESUME_FLAW: Flaw = Flaw::bug(
    &SUPERVISOR_NO_RESUME,
    "supervisor",
    "a restarted node does not resume its child processes",
    source_file!("supervisor/mod.rs"),
    &[Trigger::new("children", "partition,crash", bugs::LOST_WRITES)],
);

/// A buggy variant in which both instances of a child keep running after a partition heals.
pub const SUPERVISOR_BOTH_STAY: System = System {
    name: "supervisor-both-stay",
    about: "`supervisor`, but duplicate children keep running after a partition heals",
    gives_up: "convergence: after a partition, a child can run twice forever",
    story: SystemDescription {
        mechanism: "This variant is `supervisor`, except that a node hands off a child only if the target node is not \
                    already running it.",
        failures: &[fixed_in(
            "supervisor",
            &["runs-twice", "lost", "divergence"],
            "Hand off the state of each duplicate to the instance that the ring selects, and then stop the \
             duplicate.",
            "None, provided that the state is mergeable.",
        )],
    },
    start: |node| start(node, Some(Rule::StopDuplicates)),
    ..WEAKENED
};

pub(crate) const SUPERVISOR_BOTH_STAY_FLAW: Flaw = Flaw::bug(
    &SUPERVISOR_BOTH_STAY,
    "supervisor",
    "when two nodes run the same child process, neither node stops its instance",
    source_file!("supervisor/handoff.rs"),
    &[Trigger::new("children", "partition", &["runs-twice", "lost"])],
);

/// A buggy variant in which nodes never sync to disk before other nodes rely on the data.
pub const SUPERVISOR_NO_FSYNC: System = System {
    name: "supervisor-no-fsync",
    about: "`supervisor`, but nodes acknowledge a job before syncing it to disk",
    gives_up: "durability: a job is lost if both nodes that store it lose power",
    story: SystemDescription {
        mechanism: "This variant is `supervisor`, except that nodes acknowledge jobs and handoffs as soon as they are \
                    in memory.",
        failures: &[fixed_in(
            "supervisor",
            &["lost", "forgotten-promise", "not-running"],
            "Sync the journal on both nodes before acknowledging a new process or a job.",
            "One fsync per job on each of the two nodes, in parallel.",
        )],
    },
    start: |node| start(node, Some(Rule::SyncToDisk)),
    ..WEAKENED
};

pub(crate) const SUPERVISOR_NO_FSYNC_FLAW: Flaw = Flaw::bug(
    &SUPERVISOR_NO_FSYNC,
    "supervisor",
    "nodes acknowledge a new process or a job before syncing it to disk",
    source_file!("supervisor/handoff.rs"),
    &[Trigger::new("children", "blackout", bugs::LOST_WRITES)],
);
