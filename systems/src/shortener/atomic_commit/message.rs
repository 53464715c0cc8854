//! The messages that nodes exchange in the atomic commit protocols.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::locks::LockMode;
use crate::shortener::state_machine::{Outcome, Proposal};
use crate::shortener::transaction::Write;

/// A transaction ID, which identifies the coordinator and its sequence number for the transaction.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Txn {
    pub(super) coordinator: Arc<str>,
    /// The coordinator's incarnation number. The field name appears in a run's log.
    pub(super) life: u64,
    /// The coordinator's sequence number for the transaction, within its incarnation.
    pub(super) number: u64,
}

impl fmt::Display for Txn {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}/{}", self.coordinator, self.life, self.number)
    }
}

/// A request to a participant or a coordinator.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Request {
    /// Executes a command whose links are all on this shard.
    Run(Proposal),
    /// Requests the number of times that a link was followed.
    Redirects(String),
    /// Locks these links for a transaction and reads them.
    Read(Txn, Vec<(String, LockMode)>),
    /// Requests a vote on committing the transaction with these writes to this shard. The last field lists all
    /// participants that have writes.
    Prepare(Txn, Vec<Write>, Vec<Arc<str>>),
    /// Announces that all participants voted yes. Only three-phase commit sends this request.
    PreCommit(Txn),
    /// Announces the decision: commit if `true`, abort if `false`.
    End(Txn, bool),
    /// Requests the status of the transaction.
    Stand(Txn),
}

/// The reply to a [`Request`].
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Reply {
    /// The outcome of a command, or a link's redirect count.
    Outcome(Outcome),
    /// Another transaction has locked a link. The request had no effect and never will.
    Busy,
    /// The target and the history of each link, in request order.
    Read(Vec<(Option<String>, Vec<i64>)>),
    Vote(Vote),
    /// The request was recorded durably.
    Done,
    /// The status of a transaction, in reply to [`Request::Stand`].
    Stands(TxnStatus),
}

/// A participant's vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Vote {
    /// The participant can commit, even if it crashes after voting.
    Yes,
    /// The participant has no writes, so the decision does not affect it.
    ReadOnly,
    /// The participant cannot commit because it no longer holds the locks.
    No,
}

/// The status of a transaction on one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct TxnStatus {
    /// The node's decision in its role as coordinator.
    pub(super) coordinator: Decision,
    /// The node's progress in its role as participant.
    pub(super) participant: ParticipantStage,
}

/// A coordinator's decision for a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Decision {
    /// The coordinator has not decided yet.
    Open,
    Commit,
    /// There is no record of a commit: abort is presumed.
    NoRecord,
}

/// A participant's progress through the commit protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum ParticipantStage {
    /// The participant has not voted, and it will vote no.
    NotVoted,
    /// The participant voted yes. If it has restarted since, it may have missed decisions by other nodes.
    Prepared {
        /// Whether the participant has restarted since it voted.
        restarted: bool,
    },
    /// The participant voted yes and knows that all participants voted yes.
    PreCommitted {
        /// Whether the participant has restarted since it voted.
        restarted: bool,
    },
    Aborted,
    Committed,
}

impl ParticipantStage {
    /// Returns the stage of an in-doubt transaction that was recovered from the journal.
    pub(super) fn after_restart(is_pre_committed: bool) -> ParticipantStage {
        if is_pre_committed {
            ParticipantStage::PreCommitted { restarted: true }
        } else {
            ParticipantStage::Prepared { restarted: true }
        }
    }
}
