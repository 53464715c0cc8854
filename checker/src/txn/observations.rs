//! A representation of write-read dependencies and version orders that is shared by list and register histories.

use std::collections::{BTreeMap, BTreeSet};

use super::append::{Lists, key_evidence};
use super::append_cases::strip_own_appends;
use super::decode::{TxnOutcome, Txns};
use super::definitions::Read;
use super::graph::{GraphBuilder, RW, WR, WW};
use super::register::Writes;
use crate::history::to_u32;
use crate::{Evidence, Value, sort};

/// The writer that each read observed, and the known part of each key's version order.
#[derive(Clone, Debug, Default)]
pub(crate) struct Observations {
    /// The external reads of each transaction, in execution order.
    pub(crate) reads: Vec<Vec<Read>>,
    /// The keys that each transaction wrote, with the position of the first write to each key.
    pub(crate) writes: Vec<BTreeMap<u32, usize>>,
    /// Whether each transaction definitely took effect, because it either committed or was observed by a read.
    pub(crate) took_effect: Vec<bool>,
    /// For each key, the writers whose order is known, oldest first. `unordered_writers` holds the writers that follow
    /// them in an unknown order.
    pub(crate) ordered_writers: BTreeMap<u32, Vec<usize>>,
    pub(crate) unordered_writers: BTreeMap<u32, Vec<usize>>,
    /// The evidence for the first transaction that failed to read its own write, if any.
    pub(crate) missed_own_write: Option<Evidence>,
}

impl Observations {
    fn new(txns: &Txns) -> Observations {
        let txn_count = txns.by_id.len();
        let took_effect = txns.outcomes().map(|(_, outcome)| outcome == TxnOutcome::Committed).collect();
        let (reads, writes) = (vec![Vec::new(); txn_count], vec![BTreeMap::new(); txn_count]);
        Observations { reads, writes, took_effect, ..Observations::default() }
    }

    /// Records the keys that `txn` wrote, with the position of the first write to each key.
    fn record_writes(&mut self, txns: &Txns, txn: u32) {
        for (position, mop) in txns.mops(txn).iter().enumerate().filter(|(_, mop)| mop.is_write) {
            self.writes[txn as usize].entry(mop.key).or_insert(position);
        }
    }

    /// Records a read that does not reflect an earlier write of its own transaction.
    fn record_missed_own_write(&mut self, txns: &Txns, txn: u32, key: u32, value: &Value) {
        let (index, key) = (txns.history_index(txn), txns.keys[key as usize]);
        let summary = || format!("#{index} read {value} from {key}, which is missing its own earlier write");
        self.missed_own_write.get_or_insert_with(|| Evidence {
            anomaly: "internal".to_owned(),
            ..key_evidence(key, summary(), vec![index], index)
        });
    }

    /// Builds the observations for lists, whose reads reveal the order of their elements. The caller must ensure that
    /// no read is invalid on its own.
    pub(crate) fn from_lists(lists: &Lists<'_, '_>) -> Observations {
        let txns = lists.txns;
        let mut observations = Observations::new(txns);
        for (key, list) in (0..).zip(&lists.by_key) {
            let mut ordered_writers: Vec<usize> = list
                .element_order
                .iter()
                .filter_map(|(_, txn)| lists.unless_aborted(*txn))
                .map(|txn| txn as usize)
                .collect();
            ordered_writers.dedup();
            // An observed append took effect, even if it was never acknowledged.
            for txn in &ordered_writers {
                observations.took_effect[*txn] = true;
            }
            observations.ordered_writers.insert(key, ordered_writers);
        }
        for (key, list) in (0..).zip(&lists.by_key) {
            let key_writers = &observations.ordered_writers[&key];
            let unread_writers = lists.unread_writers(list).into_iter().map(|txn| txn as usize);
            let unread_writers =
                sort::unique(unread_writers.filter(|txn| observations.took_effect[*txn] && !key_writers.contains(txn)));
            observations.unordered_writers.insert(key, unread_writers);
        }
        for txn in txns.not_aborted() {
            observations.record_writes(txns, txn);
            let mut own_appends_by_key: BTreeMap<u32, Vec<&Value>> = BTreeMap::new();
            for (position, mop) in txns.mops(txn).iter().enumerate() {
                let own_appends = own_appends_by_key.entry(mop.key).or_default();
                if mop.is_write {
                    own_appends.push(mop.value);
                    continue;
                }
                let elements = mop.list();
                let foreign_prefix = strip_own_appends(elements, own_appends).unwrap_or_else(|| {
                    observations.record_missed_own_write(txns, txn, mop.key, mop.value);
                    elements
                });
                let list = &lists.by_key[mop.key as usize];
                let writer =
                    foreign_prefix.last().and_then(|last| list.find_append(last)).map(|append| append.txn as usize);
                if writer != Some(txn as usize) {
                    observations.reads[txn as usize].push(Read { key: mop.key, writer, position });
                }
            }
        }
        observations
    }

    /// Builds the observations for registers, whose version order is unknown. `initial_values` maps keys to their
    /// initial values. Returns `None` if some read is invalid on its own.
    pub(crate) fn from_registers(
        txns: &Txns,
        writes: &Writes,
        initial_values: &BTreeMap<u32, &Value>,
    ) -> Option<Observations> {
        let mut observations = Observations::new(txns);
        for (txn, _) in txns.outcomes() {
            let mut own_writes: BTreeMap<u32, &Value> = BTreeMap::new();
            for (position, mop) in txns.mops(txn).iter().enumerate() {
                if mop.is_write {
                    own_writes.insert(mop.key, mop.value);
                    continue;
                }
                match own_writes.get(&mop.key) {
                    Some(written_value) if *written_value == mop.value => continue,
                    Some(_) => observations.record_missed_own_write(txns, txn, mop.key, mop.value),
                    None => {}
                }
                let is_initial = mop.value.is_nil() || initial_values.get(&mop.key) == Some(&mop.value);
                let source_writer = match writes.writer(mop.key, mop.value) {
                    _ if is_initial => None,
                    Some((writer_txn, false)) if writer_txn != txn && !txns.is_aborted(writer_txn) => {
                        Some(writer_txn as usize)
                    }
                    _ => return None,
                };
                if let Some(source_writer) = source_writer {
                    observations.took_effect[source_writer] = true;
                }
                observations.reads[txn as usize].push(Read { key: mop.key, writer: source_writer, position });
            }
        }
        for txn in txns.not_aborted() {
            observations.record_writes(txns, txn);
            if observations.took_effect[txn as usize] {
                for key in observations.writes[txn as usize].keys() {
                    observations.unordered_writers.entry(*key).or_default().push(txn as usize);
                }
            }
        }
        Some(observations)
    }

    /// Adds the known data dependencies to `graph`. Process and real-time edges are not included.
    pub(crate) fn add_edges(&self, graph: &mut GraphBuilder) {
        let keys: BTreeSet<u32> = self.ordered_writers.keys().chain(self.unordered_writers.keys()).copied().collect();
        let mut readers: BTreeMap<(u32, Option<usize>), Vec<u32>> = BTreeMap::new();
        for (reader, reads) in self.reads.iter().enumerate() {
            for read in reads {
                read.writer.into_iter().for_each(|from| graph.add_edge(to_u32(from), to_u32(reader), WR));
                readers.entry((read.key, read.writer)).or_default().push(to_u32(reader));
            }
        }
        for key in keys {
            let unordered_writers: Vec<u32> =
                self.unordered_writers.get(&key).into_iter().flatten().map(|txn| to_u32(*txn)).collect();
            let mut previous_writer = None;
            for writer in self.ordered_writers.get(&key).into_iter().flatten() {
                let previous_readers = readers.get(&(key, previous_writer)).into_iter().flatten();
                previous_readers.for_each(|reader| graph.add_edge(*reader, to_u32(*writer), RW));
                if let Some(previous_writer) = previous_writer {
                    graph.add_edge(to_u32(previous_writer), to_u32(*writer), WW);
                }
                previous_writer = Some(*writer);
            }
            if let Some(last_writer) = previous_writer {
                graph.connect_all(&[to_u32(last_writer)], &unordered_writers, WW);
            }
            graph.connect_all(readers.get(&(key, previous_writer)).map_or(&[], Vec::as_slice), &unordered_writers, RW);
        }
    }
}
