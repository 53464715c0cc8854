//! Decides isolation levels of register histories by searches that do not need a version order. Only sufficiently small
//! histories are supported.

use super::decode::Txns;
use super::model::Model;
use super::order_search::{OrderKind, search_for_order};
use super::register::Writes;
use super::session::Sessions;
use crate::{History, Verdict};

/// The maximum total number of versions stored in the states on the current search path.
const MAX_STORED_VERSIONS: usize = 4_000_000;
/// The maximum number of sessions for which a search is attempted.
const MAX_SESSIONS: usize = 200;
/// The maximum number of transactions for a search that ignores session order, and for the causal consistency check.
const MAX_TXNS: (usize, usize) = (64, 2000);

/// Decides isolation levels for register histories with unique writes, without first inferring the version order.
pub(crate) struct ExactChecker<'h> {
    txns: Txns<'h>,
    writes: Writes<'h>,
    ordered_sessions: Sessions,
}

impl<'h> ExactChecker<'h> {
    /// Returns `None` if the history cannot be decoded, has duplicate writes or no reads, or contains a read that is
    /// invalid on its own.
    pub(crate) fn new(history: &'h History) -> Option<ExactChecker<'h>> {
        let txns = Txns::decode(history, "w").ok()?;
        let writes = Writes::new(&txns);
        if !writes.duplicate_writes(&txns).is_empty() || !txns.has_reads() {
            return None;
        }
        let ordered_sessions = Sessions::new(&txns, &writes, true).ok()?;
        Some(ExactChecker { txns, writes, ordered_sessions })
    }

    /// Returns the verdict for `level`, or `None` if this method cannot decide it.
    pub(crate) fn decide(&self, level: Model) -> Option<Verdict> {
        let ExactChecker { txns, writes, ordered_sessions } = self;
        let txn_count = txns.by_id.len();
        let is_small = ordered_sessions.txns_by_session.len() <= MAX_SESSIONS
            && txn_count * (txns.keys.len() + ordered_sessions.txns_by_session.len()) <= MAX_STORED_VERSIONS;
        let search = |sessions: &Sessions, level, real_time_txns| {
            is_small.then(|| search_for_order(sessions, level, real_time_txns))
        };
        let unordered_sessions = || Sessions::new(txns, writes, false).ok();
        let search_without_session_order = |level| match search(ordered_sessions, level, None)? {
            Verdict::Invalid(_) if txn_count <= MAX_TXNS.0 => search(&unordered_sessions()?, level, None),
            Verdict::Invalid(_) => {
                Some(Verdict::undecided("a violation was found only when the order within each session is enforced"))
            }
            verdict => Some(verdict),
        };
        match level {
            Model::Causal if txn_count > MAX_TXNS.1 => None,
            // The session-based read committed axiom is stronger than Adya's, because it also requires monotonic reads.
            Model::MonotonicAtomicView | Model::ReadAtomic => Some(unordered_sessions()?.check_axiom(level, txns)),
            Model::Causal => Some(ordered_sessions.check_axiom(level, txns)),
            Model::SnapshotIsolation => search_without_session_order(OrderKind::Snapshot),
            Model::Serializable => search_without_session_order(OrderKind::Serial),
            Model::StrongSessionSnapshotIsolation => search(ordered_sessions, OrderKind::Snapshot, None),
            Model::StrongSessionSerializable => search(ordered_sessions, OrderKind::Serial, None),
            Model::StrongSnapshotIsolation => search(ordered_sessions, OrderKind::Snapshot, Some(txns)),
            Model::StrictSerializable => search(ordered_sessions, OrderKind::Serial, Some(txns)),
            _ => None,
        }
    }
}
