//! Levels of registers by searches that need no order of versions: for histories that are small enough.

use super::decode::Txns;
use super::model::Model;
use super::order;
use super::register::Writes;
use super::session::Sessions;
use crate::{Cause, History, Verdict};

/// As many versions in all states on the way to an answer are held at most.
const MAX_STORED_VERSIONS: usize = 4_000_000;
/// As many sessions are searched through.
const MAX_SESSIONS: usize = 200;
/// As many transactions that nothing orders are searched through, and as many are followed to what they depend on.
const MAX_TXNS: (usize, usize) = (64, 2000);

/// Decides levels of unique reads and writes without inferring the order of versions first.
pub(crate) struct ExactChecker<'h> {
    txns: Txns<'h>,
    writes: Writes<'h>,
    ordered_sessions: Sessions,
}

impl<'h> ExactChecker<'h> {
    /// `None` for a history of which nothing can be decided so.
    pub(crate) fn new(history: &'h History) -> Option<ExactChecker<'h>> {
        let txns = Txns::decode(history, "w").ok()?;
        let writes = Writes::new(&txns);
        if !writes.duplicate_writes(&txns).is_empty() || !txns.has_reads() {
            return None;
        }
        let ordered_sessions = Sessions::new(&txns, &writes, true).ok()?;
        Some(ExactChecker { txns, writes, ordered_sessions })
    }

    /// The verdict on a level; `None` if it can't be decided so.
    pub(crate) fn decide(&self, level: Model) -> Option<Verdict> {
        let ExactChecker { txns, writes, ordered_sessions } = self;
        let count = txns.all.len();
        let is_small = ordered_sessions.txns_by_session.len() <= MAX_SESSIONS
            && count * (txns.keys.len() + ordered_sessions.txns_by_session.len()) <= MAX_STORED_VERSIONS;
        let search =
            |sessions: &Sessions, level, real_time| is_small.then(|| order::search(sessions, level, real_time));
        let unordered_sessions = || Sessions::new(txns, writes, false).ok();
        let search_without_session_order = |level| match search(ordered_sessions, level, None)? {
            Verdict::Invalid(_) if count <= MAX_TXNS.0 => search(&unordered_sessions()?, level, None),
            Verdict::Invalid(_) => Some(Verdict::Unknown(Cause::Undecided(
                "a violation was found only when the order within each session is enforced".into(),
            ))),
            verdict => Some(verdict),
        };
        match level {
            Model::Causal if count > MAX_TXNS.1 => None,
            // Read committed of sessions is more than Adya's: its reads are monotonic.
            Model::MonotonicAtomicView | Model::ReadAtomic => Some(unordered_sessions()?.check_axiom(level, txns)),
            Model::Causal => Some(ordered_sessions.check_axiom(level, txns)),
            Model::SnapshotIsolation => search_without_session_order(order::Level::Snapshot),
            Model::Serializable => search_without_session_order(order::Level::Serial),
            Model::StrongSessionSnapshotIsolation => search(ordered_sessions, order::Level::Snapshot, None),
            Model::StrongSessionSerializable => search(ordered_sessions, order::Level::Serial, None),
            Model::StrongSnapshotIsolation => search(ordered_sessions, order::Level::Snapshot, Some(txns)),
            Model::StrictSerializable => search(ordered_sessions, order::Level::Serial, Some(txns)),
            _ => None,
        }
    }
}
