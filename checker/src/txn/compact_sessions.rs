//! A compact representation of session histories with integer keys and values, which is the form of large published
//! histories. Files are parsed directly into this representation.

use std::collections::{BTreeMap, BTreeSet};

use super::Model;
use super::decode::{Mop, Txns};
use super::session::{Read, Sessions, check_levels, levels_to_check};
use crate::hash::{BuildWordHasher, HashMap};
use crate::history::compact::HistorySize;
use crate::{Value, Verdict};

/// A read or write within a transaction.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Step {
    pub(crate) is_write: bool,
    pub(crate) key: i64,
    /// The value that was written or read, or `None` if a read found no value.
    pub(crate) value: Option<i64>,
}

/// Committed transactions, grouped by session and in session order.
pub struct CompactSessions {
    /// For each transaction, its session number and the end of its range in `steps`.
    txns: Vec<(u64, usize)>,
    session_count: usize,
    /// The steps of all transactions. Their keys are indices into `keys`.
    steps: Vec<Step>,
    keys: Vec<i64>,
}

/// The most recent write to a key, as `(transaction, value)`.
type LastWrite = (u32, i64);

impl CompactSessions {
    /// Creates a history with `session_count` sessions. Each item of `txns` is a transaction's session number and
    /// steps.
    pub(crate) fn new<'s>(session_count: usize, txns: impl Iterator<Item = (u64, &'s [Step])>) -> CompactSessions {
        let mut key_ids: HashMap<i64, i64> = HashMap::default();
        let mut history = CompactSessions { txns: Vec::new(), session_count, steps: Vec::new(), keys: Vec::new() };
        for (session, steps) in txns {
            for step in steps {
                let next_key_id = i64::try_from(history.keys.len()).expect("keys fit into memory");
                let key = *key_ids.entry(step.key).or_insert_with(|| {
                    history.keys.push(step.key);
                    next_key_id
                });
                history.steps.push(Step { key, ..*step });
            }
            history.txns.push((session, history.steps.len()));
        }
        history
    }

    /// Returns the size of the history.
    pub fn size(&self) -> HistorySize {
        HistorySize { operations: self.txns.len() as u64, processes: self.session_count, keys: 1 }
    }

    /// Returns whether any transaction wrote a value.
    pub fn has_writes(&self) -> bool {
        self.steps.iter().any(|step| step.is_write && step.value.is_some())
    }

    /// Returns whether any transaction read a value.
    #[doc(hidden)]
    pub fn has_read_value(&self) -> bool {
        self.steps.iter().any(|step| !step.is_write && step.value.is_some())
    }

    /// Returns the same verdicts as [`levels_up_to`](super::levels_up_to) would for this history.
    pub fn levels_up_to(&self, strongest: Model) -> BTreeMap<Model, Verdict> {
        let invalid_txn_steps = match self.resolve_reads() {
            Ok(sessions) => {
                let mut txns = Txns::with_keys(Vec::new());
                self.txns.iter().for_each(|(session, _)| txns.push_committed(*session, std::iter::empty()));
                return sessions.decide_levels(levels_to_check(strongest, &txns), &txns);
            }
            Err(invalid_txn_steps) => invalid_txn_steps,
        };
        // The keys of the offending transaction are enough to show why its read is invalid. Pass the steps on those
        // keys to the general checker.
        let relevant_keys: Option<BTreeSet<i64>> =
            invalid_txn_steps.map(|steps| steps.iter().map(|step| step.key).collect());
        let is_relevant = |step: &Step| relevant_keys.as_ref().is_none_or(|keys| keys.contains(&step.key));
        let keys: Vec<Value> = self.keys.iter().map(|key| Value::Int(*key)).collect();
        let relevant_steps: Vec<(&Step, Value)> = self
            .steps
            .iter()
            .filter(|step| is_relevant(step))
            .map(|step| (step, step.value.map_or(Value::Nil, Value::Int)))
            .collect();
        let mut txns = Txns::with_keys(keys.iter().collect());
        let mut remaining_steps = &relevant_steps[..];
        for (session, steps) in self.transactions() {
            let (txn_steps, later_steps) =
                remaining_steps.split_at(steps.iter().filter(|step| is_relevant(step)).count());
            txns.push_committed(
                session,
                txn_steps.iter().map(|(step, value)| Mop { is_write: step.is_write, key: key_id(step), value }),
            );
            remaining_steps = later_steps;
        }
        check_levels(&txns, strongest)
    }

    /// Returns the session number and the steps of each transaction.
    fn transactions(&self) -> impl Iterator<Item = (u64, &[Step])> {
        let start_offsets = [0].into_iter().chain(self.txns.iter().map(|(_, end)| *end));
        self.txns.iter().zip(start_offsets).map(|((session, end), begin)| (*session, &self.steps[begin..*end]))
    }

    /// Matches each read to its write and returns the resulting sessions. A read must return its own transaction's
    /// latest write, another transaction's final write, or the initial value.
    ///
    /// On failure, returns the steps of the first transaction with an invalid read, or `None` if the written values are
    /// not unique.
    fn resolve_reads(&self) -> Result<Sessions, Option<&[Step]>> {
        let mut sessions = Sessions { key_count: self.keys.len(), ..Sessions::default() };
        let mut last_write_by_key: Vec<Option<LastWrite>> = vec![None; self.keys.len()];
        let mut writers: HashMap<(u32, i64), u32> = HashMap::with_capacity_and_hasher(
            self.steps.iter().filter(|step| step.is_write).count(),
            BuildWordHasher::default(),
        );
        let mut written_keys = Vec::new();
        let (mut previous_session, mut txn) = (None, 0);
        for (session, steps) in self.transactions() {
            written_keys.clear();
            for step in steps.iter().filter(|step| step.is_write) {
                let (key, value) = (key_id(step), step.value.ok_or(None)?);
                match last_write_by_key[key as usize].replace((txn, value)) {
                    // No other transaction may read a value that its own transaction overwrote.
                    Some((writer, previous_value)) if writer == txn => {
                        writers.insert((key, previous_value), OVERWRITTEN);
                    }
                    _ => written_keys.push(key),
                }
                if writers.insert((key, value), txn).is_some() {
                    return Err(None);
                }
            }
            written_keys.sort_unstable();
            sessions.writes.push(written_keys.iter().copied());
            let is_same_session = previous_session.replace(session) == Some(session);
            if !is_same_session {
                sessions.txns_by_session.push(Vec::new());
            }
            sessions.predecessors.push(is_same_session.then(|| txn - 1));
            sessions.txns_by_session.last_mut().into_iter().for_each(|session_txns| session_txns.push(txn));
            txn += 1;
        }
        last_write_by_key.fill(None);
        let mut reads = Vec::new();
        for (txn, (_, steps)) in (0..).zip(self.transactions()) {
            reads.clear();
            for step in steps {
                let key = key_id(step);
                let last_write = &mut last_write_by_key[key as usize];
                match (step.is_write, last_write.filter(|(writer, _)| *writer == txn)) {
                    (true, _) => *last_write = step.value.map(|value| (txn, value)),
                    (false, Some((_, value))) if step.value == Some(value) => {}
                    (false, Some(_)) => return Err(Some(steps)),
                    (false, None) => {
                        let source_writer = step.value.map(|value| writers.get(&(key, value)).copied());
                        let is_valid_read = source_writer.is_none_or(|source_writer| {
                            source_writer.is_some_and(|writer_txn| writer_txn != txn && writer_txn != OVERWRITTEN)
                        });
                        if !is_valid_read {
                            return Err(Some(steps));
                        }
                        let source_writer = source_writer.flatten();
                        reads.push(Read { key, writer: source_writer });
                    }
                }
            }
            sessions.reads.push(reads.drain(..));
        }
        sessions.is_present = vec![true; self.txns.len()];
        Ok(sessions)
    }
}

/// The sentinel writer of a value that its own transaction overwrote.
const OVERWRITTEN: u32 = u32::MAX;

/// Returns the key number of `step`.
fn key_id(step: &Step) -> u32 {
    u32::try_from(step.key).expect("a file in memory has fewer than 2^32 keys")
}
