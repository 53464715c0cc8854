//! Checks isolation levels for sessions of reads and unique writes, without using real time.
//!
//! A history satisfies read committed, read atomic or causal consistency if the session order, the write-read
//! dependencies and the constraints from the level's axiom are acyclic (Biswas & Enea, OOPSLA 2019; Møldrup &
//! Pavlogiannis, "AWDIT", PLDI 2025). The stronger levels are NP-hard to check, and use a bounded search (see
//! [`super::order_search`]).

use std::collections::{BTreeMap, BTreeSet};

use super::cycles::{find_shortest_cycle, format_cycle};
use super::decode::{TxnOutcome, Txns};
use super::graph::{GraphBuilder, PROCESS, WR, WW};
use super::model::Model;
use super::order_search::{OrderKind, search_for_order};
use super::register::Writes;
use super::rows::Rows;
use super::versions::external_accesses;
use crate::collect_map::CollectMap;
use crate::{Evidence, History, Value, Verdict};

/// The levels that [`levels_up_to`] decides, from weakest to strongest.
pub const SESSION_LEVELS: [Model; 5] =
    [Model::ReadCommitted, Model::ReadAtomic, Model::Causal, Model::SnapshotIsolation, Model::Serializable];

/// A read of another transaction's write, or of the initial version.
#[derive(Default)]
pub(super) struct Read {
    pub(super) key: u32,
    /// The transaction that wrote the value, or `None` for the initial version, which precedes every write.
    pub(super) writer: Option<u32>,
}

/// The sessions of a history, with the reads and writes of each transaction.
#[derive(Default)]
pub(crate) struct Sessions {
    /// For each transaction, its predecessor in its session.
    pub(crate) predecessors: Vec<Option<u32>>,
    /// The number of keys.
    pub(super) key_count: usize,
    /// For each transaction, the sorted keys that it writes.
    pub(crate) writes: Rows<u32>,
    /// For each transaction, its reads in execution order.
    pub(super) reads: Rows<Read>,
    /// For each transaction, whether it took effect or may have taken effect.
    pub(crate) is_present: Vec<bool>,
    /// The transactions of each session, in order.
    pub(crate) txns_by_session: Vec<Vec<u32>>,
}

/// The maximum number of transactions for which levels stronger than the requested level are also checked. Those levels
/// may need a search.
const MAX_TXNS_FOR_ALL_LEVELS: usize = 200;

/// Decides [`SESSION_LEVELS`] for `history`, but stops at `strongest` unless the history is small. Each process is
/// treated as a session, and only the order within a session matters.
pub fn levels_up_to(history: &History, strongest: Model) -> BTreeMap<Model, Verdict> {
    match Txns::decode(history, "w") {
        Ok(txns) => check_levels(&txns, strongest),
        Err(problem) => SESSION_LEVELS.iter().map(|level| (*level, Verdict::undecided(&problem))).collect_map(),
    }
}

/// Returns the levels to decide when `strongest` is the requested level.
fn levels_to_check(strongest: Model, txns: &Txns) -> &'static [Model] {
    let last_level_index = SESSION_LEVELS
        .iter()
        .position(|level| *level == strongest)
        .filter(|_| txns.by_id.len() > MAX_TXNS_FOR_ALL_LEVELS);
    last_level_index.map_or(&SESSION_LEVELS[..], |index| &SESSION_LEVELS[..=index])
}

/// Like [`levels_up_to`], but for decoded transactions.
pub(super) fn check_levels(txns: &Txns, strongest: Model) -> BTreeMap<Model, Verdict> {
    let requested_levels = levels_to_check(strongest, txns);
    let for_all_levels =
        |verdict: &Verdict| requested_levels.iter().map(|level| (*level, verdict.clone())).collect_map();
    let writes = Writes::new(txns);
    if let Some((_, problem)) = writes.duplicate_writes(txns).pop_first() {
        return for_all_levels(&Verdict::undecided(problem));
    }
    match Sessions::new(txns, &writes, true) {
        Ok(sessions) => sessions.decide_levels(requested_levels, txns),
        Err(verdict) => for_all_levels(&verdict),
    }
}

impl Sessions {
    /// Groups `txns` into sessions. If `keep_session_order` is `false`, each transaction forms its own session. Returns
    /// the verdict as the error if a read is invalid at every level.
    pub(super) fn new(txns: &Txns, writes: &Writes, keep_session_order: bool) -> Result<Sessions, Verdict> {
        let txn_count = txns.by_id.len();
        let (predecessors, is_present) = (vec![None; txn_count], vec![false; txn_count]);
        let mut sessions = Sessions { predecessors, is_present, key_count: txns.keys.len(), ..Sessions::default() };
        let mut session_by_process: BTreeMap<u64, usize> = BTreeMap::new();
        for (txn, outcome) in txns.outcomes() {
            sessions.reads.push(external_reads(txns, writes, txn)?);
            let written_keys =
                external_accesses(txns.mops(txn)).into_iter().filter(|(_, access)| access.last_write.is_some());
            sessions.writes.push(written_keys.map(|(key, _)| key).filter(|_| outcome != TxnOutcome::Aborted));
            if outcome == TxnOutcome::Aborted {
                continue;
            }
            sessions.is_present[txn as usize] = true;
            let session =
                *session_by_process.entry(txns.by_id[txn as usize].process).or_insert(sessions.txns_by_session.len());
            if session == sessions.txns_by_session.len() {
                sessions.txns_by_session.push(Vec::new());
            }
            sessions.predecessors[txn as usize] = sessions.txns_by_session[session].last().copied();
            sessions.txns_by_session[session].push(txn);
            // An indeterminate transaction may take effect at any later time, so the process's later transactions form
            // a new session.
            if outcome == TxnOutcome::Indeterminate || !keep_session_order {
                session_by_process.remove(&txns.by_id[txn as usize].process);
            }
        }
        Ok(sessions)
    }

    /// Returns the distinct `(key, writer)` pairs that `txn` read. A writer of `None` means the initial version.
    pub(crate) fn versions_read_by(&self, txn: u32) -> BTreeSet<(u32, Option<u32>)> {
        self.reads[txn].iter().map(|read| (read.key, read.writer)).collect()
    }

    /// Decides the levels in `requested_levels`, which must be ordered from weakest to strongest. Evidence refers to
    /// the operations of `txns`.
    fn decide_levels(&self, requested_levels: &[Model], txns: &Txns) -> BTreeMap<Model, Verdict> {
        // Start with the strongest level that needs no search. If it holds, so do the weaker levels.
        let strongest_cheap_level = requested_levels[requested_levels.len().min(3) - 1];
        let cheap_level_verdict = self.decide_level(strongest_cheap_level, txns);
        let mut verdicts = BTreeMap::new();
        let mut violation: Option<Verdict> = None;
        for level in requested_levels.iter().copied() {
            // A violation of one level also violates every stronger level.
            let is_known = level == strongest_cheap_level
                || strongest_cheap_level.implied_models().contains(&level) && cheap_level_verdict == Verdict::VALID;
            let compute_verdict =
                || if is_known { cheap_level_verdict.clone() } else { self.decide_level(level, txns) };
            let verdict = violation.clone().unwrap_or_else(compute_verdict);
            if verdict.is_invalid() {
                violation = Some(verdict.clone());
            }
            verdicts.insert(level, verdict);
        }
        verdicts
    }

    fn decide_level(&self, level: Model, txns: &Txns) -> Verdict {
        match level {
            Model::SnapshotIsolation => search_for_order(self, OrderKind::Snapshot, None),
            Model::Serializable => search_for_order(self, OrderKind::Serial, None),
            _ => self.check_axiom(level, txns),
        }
    }

    /// Checks that the ordering constraints from the axiom of `level` are acyclic.
    pub(super) fn check_axiom(&self, level: Model, txns: &Txns) -> Verdict {
        let mut graph = GraphBuilder::new(self.is_present.len());
        let mut stale_initial_read: Option<(u32, u32)> = None;
        for txn in self.present_txns() {
            if let Some(predecessor) = self.predecessors[txn as usize] {
                graph.add_edge(predecessor, txn, PROCESS);
            }
            for from in self.reads[txn].iter().filter_map(|read| read.writer) {
                graph.add_edge(from, txn, WR);
            }
        }
        let mut add_constraint = |earlier: u32, reader: u32, read: &Read| match read.writer {
            Some(from) => graph.add_edge(earlier, from, WW),
            None => stale_initial_read = stale_initial_read.or(Some((earlier, reader))),
        };
        match level {
            Model::ReadCommitted | Model::MonotonicAtomicView => self.apply_read_committed_axiom(&mut add_constraint),
            Model::ReadAtomic => self.apply_read_atomic_axiom(&mut add_constraint),
            _ => try_verdict!(self.apply_causal_axiom(&mut add_constraint)),
        }
        if let Some((writer, reader)) = stale_initial_read {
            let (writer_index, reader_index) = (txns.history_index(writer), txns.history_index(reader));
            let summary = format!(
                "#{reader_index} sees #{writer_index}, but read the initial version of a key that #{writer_index} wrote"
            );
            return violation(level, summary, vec![writer_index, reader_index], Vec::new());
        }
        let Some(cycle) = find_shortest_cycle(&graph.build()) else { return Verdict::VALID };
        let steps = cycle.iter().map(|step| {
            let (from_index, to_index) = (txns.history_index(step.from), txns.history_index(step.to));
            match step.kind {
                PROCESS => format!("#{from_index} precedes #{to_index} in its session"),
                WR => format!("#{to_index} read a value written by #{from_index}, so #{from_index} precedes #{to_index}"),
                _ => format!(
                    "a transaction that sees #{from_index} read #{to_index}'s value of a key that #{from_index} also wrote, so #{from_index} \
                     precedes #{to_index}"
                ),
            }
        });
        let operations: Vec<u64> = cycle.iter().map(|step| txns.history_index(step.from)).collect();
        let summary = format!("no commit order satisfies {level}: {} is a cycle", format_cycle(&operations));
        violation(level, summary, operations, steps.collect())
    }

    pub(super) fn present_txns(&self) -> impl Iterator<Item = u32> + '_ {
        (0..).zip(&self.is_present).filter(|(_, present)| **present).map(|(txn, _)| txn)
    }
}

/// Returns the reads in `txn` that observe other transactions or the initial version. Returns the verdict as the error
/// if a read contradicts its own transaction, or returns a value that is unwritten, aborted or intermediate.
fn external_reads(txns: &Txns, writes: &Writes, txn: u32) -> Result<Vec<Read>, Verdict> {
    let mut own_writes: BTreeMap<u32, &Value> = BTreeMap::new();
    let mut reads = Vec::new();
    let index = txns.history_index(txn);
    let reject = |summary: String| Err(violation(Model::ReadCommitted, summary, vec![index], Vec::new()));
    for mop in txns.mops(txn) {
        let (key, value) = (txns.keys[mop.key as usize], mop.value);
        if mop.is_write {
            own_writes.insert(mop.key, value);
        } else if let Some(written_value) = own_writes.get(&mop.key) {
            if *written_value != value {
                return reject(format!("#{index} read {value} from {key} after writing {written_value} itself"));
            }
        } else if value.is_nil() {
            reads.push(Read { key: mop.key, writer: None });
        } else {
            match writes.find_source(txns, txn, mop) {
                Ok(source) => reads.push(Read { key: mop.key, writer: Some(source) }),
                Err(error) => return reject(error.describe(txns, txn, mop)),
            }
        }
    }
    Ok(reads)
}

/// Builds the verdict for a violation of `level`.
fn violation(level: Model, summary: String, operations: Vec<u64>, mut steps: Vec<String>) -> Verdict {
    if steps.is_empty() {
        steps.push(summary.clone());
    }
    Verdict::Invalid(vec![
        Evidence { anomaly: format!("not-{level}"), summary, operations, steps, ..Evidence::default() }.sorted(),
    ])
}
