//! Checks sessions for serializability and snapshot isolation by searching over the progress of each session (Biswas &
//! Enea, OOPSLA 2019, sections 4 and 5). The search is polynomial for a fixed number of sessions, and visits a bounded
//! number of states.

use std::collections::{BTreeMap, BTreeSet};

use super::decode::Txns;
use super::session::Sessions;
use crate::{Cause, Evidence, Verdict};

/// The kind of order to search for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum OrderKind {
    /// A serial order of whole transactions.
    Serial,
    /// An order in which each transaction first performs all its reads, and later all its writes. No other transaction
    /// may write the same keys in between.
    Snapshot,
}

/// The maximum number of states to visit before the verdict becomes unknown.
const MAX_STATES: usize = 300_000;

/// The progress of each session: twice the number of finished transactions, plus one if the next transaction has read
/// but not yet written.
type State = Vec<u32>;

struct OrderSearch<'s> {
    sessions: &'s Sessions,
    level: OrderKind,
    /// The transactions whose real-time order must be respected, or `None` to ignore real time.
    real_time_txns: Option<&'s Txns<'s>>,
    /// The readers of each version. A version is identified by its key and its writer.
    readers: BTreeMap<(u32, Option<u32>), Vec<u32>>,
    /// The session of each transaction, and its position in that session.
    session_position: Vec<(usize, u32)>,
    /// The versions that each transaction read, as `(key, writer)`.
    reads: Vec<BTreeSet<(u32, Option<u32>)>>,
}

/// Searches for an order that satisfies `level`. If `real_time_txns` is given, the order must also respect real time.
pub(crate) fn search_for_order(sessions: &Sessions, level: OrderKind, real_time_txns: Option<&Txns>) -> Verdict {
    let search = OrderSearch::new(sessions, level, real_time_txns);
    let initial_frame = Frame { state: vec![0; sessions.txns_by_session.len()], latest_writers: BTreeMap::new() };
    let mut visited: BTreeSet<State> = BTreeSet::from([initial_frame.state.clone()]);
    let mut stack = vec![(initial_frame, 0)];
    while let Some((frame, next_session)) = stack.last_mut() {
        if search.is_complete(&frame.state) {
            return Verdict::VALID;
        }
        if *next_session >= sessions.txns_by_session.len() {
            stack.pop();
            continue;
        }
        let session = *next_session;
        *next_session += 1;
        let Some(successor) = search.step(frame, session) else { continue };
        // A read-only step cannot block other sessions, so there is no need to try any other step first.
        if search.next_is_read_only(&frame.state, session) {
            *next_session = usize::MAX;
        }
        if visited.len() >= MAX_STATES {
            return Verdict::Unknown(Cause::States(MAX_STATES as u64));
        }
        if visited.insert(successor.state.clone()) {
            stack.push((successor, 0));
        }
    }
    let (anomaly, description) = match level {
        OrderKind::Serial => ("not-serializable", "no serial order of the transactions explains every read"),
        OrderKind::Snapshot => ("not-snapshot-isolation", "no order of snapshots and commits explains every read"),
    };
    let constraint = if real_time_txns.is_some() { "real time" } else { "session order" };
    let summary = format!("{description}; every order that respects {constraint} was tried");
    let steps = vec![summary.clone()];
    Verdict::Invalid(vec![Evidence { anomaly: anomaly.to_owned(), summary, steps, ..Evidence::default() }])
}

/// A search state, together with the current version of each key.
#[derive(Clone)]
struct Frame {
    state: State,
    latest_writers: BTreeMap<u32, u32>,
}

impl<'s> OrderSearch<'s> {
    fn new(sessions: &'s Sessions, level: OrderKind, real_time_txns: Option<&'s Txns<'s>>) -> OrderSearch<'s> {
        let txn_count = sessions.is_present.len();
        let mut search = OrderSearch {
            sessions,
            level,
            real_time_txns,
            readers: BTreeMap::new(),
            session_position: vec![(0, 0); txn_count],
            reads: vec![BTreeSet::new(); txn_count],
        };
        for (session, session_txns) in sessions.txns_by_session.iter().enumerate() {
            for (position, txn) in (0..).zip(session_txns) {
                search.session_position[*txn as usize] = (session, position);
                let reads = sessions.versions_read_by(*txn);
                for read in &reads {
                    search.readers.entry(*read).or_default().push(*txn);
                }
                search.reads[*txn as usize] = reads;
            }
        }
        search
    }

    fn is_complete(&self, state: &State) -> bool {
        state
            .iter()
            .zip(&self.sessions.txns_by_session)
            .all(|(position, session_txns)| *position as usize == 2 * session_txns.len())
    }

    fn next_txn(&self, state: &State, session: usize) -> Option<u32> {
        self.sessions.txns_by_session[session].get(state[session] as usize / 2).copied()
    }

    fn next_is_read_only(&self, state: &State, session: usize) -> bool {
        self.next_txn(state, session).is_some_and(|txn| self.sessions.writes[txn].is_empty())
    }

    /// Returns whether an unscheduled transaction completed before `txn` was invoked.
    fn is_blocked_by_real_time(&self, txns: &Txns, state: &State, txn: u32) -> bool {
        let invoked_at = txns.by_id[txn as usize].invoked_at;
        let next_txns = (0..state.len()).filter_map(|session| self.next_txn(state, session));
        next_txns
            .filter(|other| *other != txn)
            .any(|other| txns.by_id[other as usize].completed_at.is_some_and(|completed_at| completed_at < invoked_at))
    }

    /// Returns the state after the next step of `session`, or `None` if that step is not possible yet.
    fn step(&self, frame: &Frame, session: usize) -> Option<Frame> {
        let txn = self.next_txn(&frame.state, session)?;
        if self.real_time_txns.is_some_and(|txns| self.is_blocked_by_real_time(txns, &frame.state, txn)) {
            return None;
        }
        let writes = &self.sessions.writes[txn];
        let is_read_phase = frame.state[session].is_multiple_of(2);
        let mut successor = frame.clone();
        if is_read_phase {
            let latest_writer = |key: &u32| frame.latest_writers.get(key).copied();
            if !self.reads[txn as usize].iter().all(|(key, from)| latest_writer(key) == *from) {
                return None;
            }
            if self.level == OrderKind::Snapshot && !writes.is_empty() {
                // Two transactions that write the same key must not overlap.
                let is_in_progress = |other: usize| frame.state[other] % 2 == 1;
                let has_conflict = (0..frame.state.len()).filter(|other| is_in_progress(*other)).any(|other| {
                    let other_writes = self.next_txn(&frame.state, other).map(|other| &self.sessions.writes[other]);
                    other_writes.into_iter().flatten().any(|key| writes.binary_search(key).is_ok())
                });
                successor.state[session] += 1;
                return (!has_conflict).then_some(successor);
            }
        }
        // A version must not be overwritten while another transaction still has to read it.
        let has_yet_to_read = |reader: &u32| {
            let (session, position) = self.session_position[*reader as usize];
            *reader != txn && frame.state[session] <= 2 * position
        };
        for key in writes {
            let version = (*key, frame.latest_writers.get(key).copied());
            if self.readers.get(&version).is_some_and(|readers| readers.iter().any(has_yet_to_read)) {
                return None;
            }
            successor.latest_writers.insert(*key, txn);
        }
        successor.state[session] = (frame.state[session] / 2 + 1) * 2;
        Some(successor)
    }
}
