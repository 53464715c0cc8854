//! `raft`: every node replicates the same log of commands, and a majority decides which entries are committed.
//!
//! | Module | Purpose | Source |
//! |---|---|---|
//! | `log` | The log | Section 5.3 of the paper |
//! | `election` | Leader election | Sections 5.2, 5.4.1 |
//! | `replication` | Log replication and reads | Sections 5.3, 5.4.2, 8 |
//! | `snapshot` | Log compaction | Section 7 |
//! | `lease` | Reads without a round trip | Dissertation, section 6.4.1 |
//! | `voters`, `reconfiguration` | Changes of the members, and handovers | Dissertation, chapter 4 and section 3.10 |
//! | `consensus` | One node's state machine, without I/O | Figure 2 |
//! | `durable` | The state that survives a crash | Figure 2 |
//! | `super::state_machine` | Applies the commands in the log | Section 2; dissertation, section 6.3 |
//! | `node`, `startup` | The event loop, with networking, journal and timers | |
//! | `operations` | The node's part in deploys, replacements, restores and resizes | |
//! | `service` | Forwards client requests from any node to the leader | Section 8 |
//! | `causes` | Tells reports which message and operation led to each change | |
//! | `parameters` | The election timeout and the kind of read | Dissertation, section 6.4 |
//! | [`buggy`] | Buggy variants | |
//!
//! Source: Diego Ongaro and John Ousterhout, "In Search of an Understandable Consensus Algorithm", USENIX ATC 2014.

pub mod buggy;
mod causes;
#[cfg(test)]
mod cluster_tests;
mod consensus;
mod durable;
mod election;
mod lease;
mod log;
mod node;
mod operations;
pub(crate) mod parameters;
mod reconfiguration;
mod replication;
#[cfg(test)]
mod rule_tests;
#[cfg(test)]
mod safety_tests;
mod service;
mod snapshot;
mod startup;
mod voters;

use axum::Router;

use crate::node::{Node, NodeFuture};
use crate::system::description::SystemDescription;
use crate::system::{Offer, System, claims};

netsplit_runtime::hooks_of!("raft", "registry-raft");

/// A Raft safety rule that a buggy variant can disable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum SafetyRule {
    /// Records are synced to disk before any message that depends on them is sent.
    SyncBeforeSend,
    /// A client gets a response only after its command is committed.
    CommitBeforeReply,
    /// A read goes through the log, unless the parameter `reads` selects another path.
    ReadFromLeader,
    /// An entry is committed only when a full majority has it.
    MajorityCommits,
    /// A node votes only for a candidate whose log is at least as up to date as its own.
    CompareLogs,
    /// A command that appears twice in the log takes effect only once.
    DeduplicateCommands,
    /// A node with a new disk is a new member, which has no vote until it has caught up.
    LearnBeforeVoting,
    /// A leader changes the voters only after it has committed an entry in its own term.
    CommitBeforeChange,
}

/// The safety rules that a node follows. At most one rule is disabled.
#[derive(Clone, Copy, Debug)]
struct SafetyRules {
    disabled_rule: Option<SafetyRule>,
}

impl SafetyRules {
    const ALL: SafetyRules = SafetyRules { disabled_rule: None };

    const fn without(rule: SafetyRule) -> SafetyRules {
        SafetyRules { disabled_rule: Some(rule) }
    }

    fn is_enabled(self, rule: SafetyRule) -> bool {
        self.disabled_rule != Some(rule)
    }
}

pub(crate) use service::RaftLinks;

/// Starts a Raft node for another system that stores its state as replicated links. `build_router` builds the HTTP
/// router for that system's clients.
pub(crate) fn start(node: Node, build_router: fn(RaftLinks) -> Router) -> NodeFuture {
    startup::start_serving(node, SafetyRules::ALL, build_router)
}

/// The correct implementation. It is linearizable, and available on any side of a partition that has a majority.
pub const RAFT: System = System {
    name: "raft",
    about: "link shortener on a Raft replicated log",
    gives_up: "availability without a majority, and for up to a second during an election",
    source: "Ongaro & Ousterhout 2014, \"In Search of an Understandable Consensus Algorithm\"",
    offers: Offer::ALL_SHORTENER_FEATURES,
    redis: None,
    leads: true,
    claims: claims::ALWAYS_LINEARIZABLE,
    story: SystemDescription {
        mechanism: "The nodes elect one leader per term. The leader appends each command to its log and replicates \
                    the log to the followers. A command is committed once a majority has it on disk. The leader then \
                    applies the command and responds. By default, a read of a link also goes through the log.",
        failures: &[],
    },
    start: |node| startup::start(node, SafetyRules::ALL),
};
