//! Analyzes transactions that read registers and write unique values to them. Reads do not reveal a key's version
//! order, so the order is inferred from assumptions about the system (Kingsbury & Alvaro, "Elle", VLDB 2020, section
//! 5).

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};

use super::analysis::{Analysis, add_order_edges};
use super::append::key_evidence;
use super::cycles::Dependency;
use super::decode::{Mop, TxnOutcome, Txns};
use super::graph::{GraphBuilder, RW, WR, WW};
use super::model::{Anomaly, Model};
use super::versions::{Versions, external_accesses};
use crate::collect_map::CollectMap;
use crate::hash::{BuildWordHasher, HashMap};
use crate::{History, Value};

/// The per-key assumptions that are used to infer version orders. The initial version (nil) always comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Assumptions {
    /// Writes follow reads: if a transaction reads and then writes a key, the written version directly follows the
    /// version that was read.
    pub wfr_keys: bool,
    /// Each key is sequentially consistent, so its versions respect the order within each process.
    pub sequential_keys: bool,
    /// Each key is linearizable, so its versions respect real-time order.
    pub linearizable_keys: bool,
    /// How to interpret a value that was read but never written.
    pub unwritten: UnwrittenValuePolicy,
}

/// How to interpret a value that was read but never written. This does not follow from the model: netsplit's histories
/// begin with empty keys, but published histories may begin in the middle of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UnwrittenValuePolicy {
    /// The read is a garbage read, which is an anomaly.
    Garbage,
    /// The value is the key's initial value, provided that it is the only such value and no read found the key empty.
    Initial,
}

impl Assumptions {
    /// All assumptions that strict serializability implies.
    pub const ALL: Assumptions = Assumptions {
        wfr_keys: true,
        sequential_keys: true,
        linearizable_keys: true,
        unwritten: UnwrittenValuePolicy::Garbage,
    };
    /// No assumptions.
    #[cfg(test)]
    pub(crate) const NONE: Assumptions = Assumptions {
        wfr_keys: false,
        sequential_keys: false,
        linearizable_keys: false,
        unwritten: UnwrittenValuePolicy::Garbage,
    };
    /// The assumptions behind the published verdicts of third-party histories.
    pub const PUBLISHED: Assumptions = Assumptions { unwritten: UnwrittenValuePolicy::Initial, ..Assumptions::ALL };

    /// Returns the assumptions that `model` implies, which can therefore soundly be used to refute it.
    ///
    /// Read committed implies writes-follow-reads: a write ordered before the version that its own transaction read
    /// would create a cycle.
    pub fn implied_by(model: Model) -> Assumptions {
        let implied = model.implied_models();
        Assumptions {
            wfr_keys: implied.contains(&Model::ReadCommitted),
            sequential_keys: implied.contains(&Model::StrongSessionSerializable),
            linearizable_keys: implied.contains(&Model::StrictSerializable),
            unwritten: UnwrittenValuePolicy::Garbage,
        }
    }
}

/// Finds the anomalies in a history of register transactions.
pub fn analyze(history: &History, assumptions: Assumptions) -> Analysis {
    let mut analysis = Analysis::default();
    let txns = match Txns::decode(history, "w") {
        Ok(txns) => txns,
        Err(problem) => return Analysis { problem: Some(problem), ..analysis }.finish(),
    };
    analysis.vacuous = !txns.has_reads();
    let writes = Writes::new(&txns);
    let initial_values = writes.initial_values(&txns, assumptions.unwritten);
    check_internal_consistency(&txns, &mut analysis);
    writes.check_reads(&txns, &initial_values, &mut analysis);
    let duplicates = writes.duplicate_writes(&txns);
    let remaining_txns = match duplicates.first_key_value() {
        None => txns,
        Some((_, problem)) => {
            analysis.problem = Some(problem.clone());
            // The registers without duplicate writes may still reveal an anomaly.
            txns.without_keys(&duplicates.into_keys().collect())
        }
    };
    super::lost_update::find_lost_updates(&remaining_txns, &mut analysis, |mop| mop.value);
    let versions = Versions::infer(&remaining_txns, assumptions, &initial_values, &mut analysis);
    let mut graph = GraphBuilder::new(remaining_txns.by_id.len());
    add_dependency_edges(&remaining_txns, &writes, &versions, &mut graph);
    add_order_edges(&remaining_txns, &mut graph);
    analysis.add_cycles(&graph.build(), &remaining_txns, |step| explain_dependency(&remaining_txns, &versions, step));
    analysis.finish()
}

/// Compares writes by key, then by value. Integers have a fast path, because they are the most common values and
/// histories are large.
fn compare_writes(write: &(u32, &Value, u32, bool), (key, value): (u32, &Value)) -> Ordering {
    write.0.cmp(&key).then_with(|| match (write.1, value) {
        (Value::Int(a), Value::Int(b)) => a.cmp(b),
        (a, b) => a.cmp(b),
    })
}

/// A read that did not observe the final write of another transaction that may have committed.
pub(crate) struct InvalidRead {
    anomaly: Anomaly,
    /// The history index of the transaction that wrote the value, or of the reader if there is none.
    writer_index: u64,
}

impl InvalidRead {
    /// Describes the read `mop` of the transaction `reader`.
    pub(crate) fn describe(&self, txns: &Txns, reader: u32, mop: &Mop) -> String {
        let read = format!("#{} read {} from {}", txns.history_index(reader), mop.value, txns.keys[mop.key as usize]);
        match self.anomaly {
            Anomaly::GarbageRead => format!("{read}, but that value was never written"),
            Anomaly::G1a => format!("{read}, but #{}, which wrote that value, failed", self.writer_index),
            Anomaly::FutureRead => format!("{read} before writing that value itself"),
            _ => format!("{read}, an intermediate value that #{} overwrote before committing", self.writer_index),
        }
    }
}

/// An index of all writes in a history.
pub(crate) struct Writes<'h> {
    /// `(key, value, transaction, is_overwritten)`, sorted. The flag is set if the same transaction wrote the key
    /// again.
    entries: Vec<(u32, &'h Value, u32, bool)>,
    /// The index in `entries` of the first write of each key and value.
    first_index: HashMap<(u32, &'h Value), usize>,
}

impl<'h> Writes<'h> {
    pub(crate) fn new(txns: &Txns<'h>) -> Writes<'h> {
        let mut entries: Vec<(u32, &'h Value, u32, bool)> = Vec::new();
        for (txn, _) in txns.outcomes() {
            let mut last_write: BTreeMap<u32, usize> = BTreeMap::new();
            for mop in txns.mops(txn).iter().filter(|mop| mop.is_write) {
                if let Some(previous) = last_write.insert(mop.key, entries.len()) {
                    entries[previous].3 = true;
                }
                entries.push((mop.key, mop.value, txn, false));
            }
        }
        // If a value was written twice, sort the aborted write last so that lookups find the other one.
        entries.sort_by(|a, b| {
            compare_writes(a, (b.0, b.1)).then_with(|| (txns.is_aborted(a.2), a.2).cmp(&(txns.is_aborted(b.2), b.2)))
        });
        let mut first_index = HashMap::with_capacity_and_hasher(entries.len(), BuildWordHasher::default());
        for (position, (key, value, ..)) in entries.iter().enumerate() {
            first_index.entry((*key, *value)).or_insert(position);
        }
        Writes { entries, first_index }
    }

    /// Returns the transaction that wrote `value` to `key`, and whether that transaction later overwrote it.
    pub(crate) fn writer(&self, key: u32, value: &Value) -> Option<(u32, bool)> {
        let (_, _, txn, is_overwritten) = self.entries[*self.first_index.get(&(key, value))?];
        Some((txn, is_overwritten))
    }

    /// Returns the transaction whose write the read `mop` of `reader` observed. A write of `reader` itself counts as a
    /// future read, so the caller must excuse the writes that precede `mop`.
    pub(crate) fn find_source(&self, txns: &Txns, reader: u32, mop: &Mop) -> Result<u32, InvalidRead> {
        let (anomaly, writer) = match self.writer(mop.key, mop.value) {
            None => (Anomaly::GarbageRead, reader),
            Some((writer, _)) if txns.is_aborted(writer) => (Anomaly::G1a, writer),
            Some((writer, _)) if writer == reader => (Anomaly::FutureRead, writer),
            Some((writer, true)) => (Anomaly::G1b, writer),
            Some((writer, false)) => return Ok(writer),
        };
        Err(InvalidRead { anomaly, writer_index: txns.history_index(writer) })
    }

    /// Returns whether `value` may have been written to `key` twice.
    fn has_second_writer(&self, txns: &Txns, key: u32, value: &Value) -> bool {
        let next_entry = self.first_index.get(&(key, value)).and_then(|first| self.entries.get(first + 1));
        next_entry.is_some_and(|(next_key, next_value, txn, _)| {
            (*next_key, *next_value) == (key, value) && !txns.is_aborted(*txn)
        })
    }

    /// Returns the keys whose writes are ambiguous to readers, each with an error message. A key is ambiguous if a
    /// value was written to it twice, or if nil was written to it.
    pub(crate) fn duplicate_writes(&self, txns: &Txns) -> BTreeMap<u32, String> {
        let is_not_aborted = |txn: u32| !txns.is_aborted(txn);
        let duplicate_pairs = self.entries.windows(2).filter(|pair| {
            (pair[0].0, pair[0].1) == (pair[1].0, pair[1].1) && is_not_aborted(pair[0].2) && is_not_aborted(pair[1].2)
        });
        let duplicate_message = |pair: &[(u32, &Value, u32, bool)]| {
            let (first_index, second_index, key) =
                (txns.history_index(pair[0].2), txns.history_index(pair[1].2), txns.keys[pair[0].0 as usize]);
            format!(
                "#{first_index} and #{second_index} both wrote {} to {key}; written values must be unique",
                pair[0].1
            )
        };
        let mut messages_by_key = BTreeMap::new();
        for pair in duplicate_pairs {
            messages_by_key.entry(pair[0].0).or_insert_with(|| duplicate_message(pair));
        }
        for (key, _, txn, _) in self.entries.iter().filter(|write| write.1.is_nil() && is_not_aborted(write.2)) {
            let (writer_index, key_name) = (txns.history_index(*txn), txns.keys[*key as usize]);
            let nil_message = || {
                format!(
                    "#{writer_index} wrote nil to {key_name}, which reads cannot distinguish from the initial value"
                )
            };
            messages_by_key.entry(*key).or_insert_with(nil_message);
        }
        messages_by_key
    }

    /// Infers the value that each key had before the history began. This is the only value that was read from the key
    /// but never written, unless a read found the key empty. The result is empty for [`UnwrittenValuePolicy::Garbage`].
    pub(crate) fn initial_values(
        &self,
        txns: &Txns<'h>,
        unwritten_policy: UnwrittenValuePolicy,
    ) -> BTreeMap<u32, &'h Value> {
        if unwritten_policy == UnwrittenValuePolicy::Garbage {
            return BTreeMap::new();
        }
        let mut unwritten_values: BTreeMap<u32, BTreeSet<&Value>> = BTreeMap::new();
        for mop in txns.committed().flat_map(|txn| txns.mops(txn)).filter(|mop| !mop.is_write) {
            if self.writer(mop.key, mop.value).is_none() {
                unwritten_values.entry(mop.key).or_default().insert(mop.value);
            }
        }
        let single_value = |(key, values): (u32, BTreeSet<&'h Value>)| match Vec::from_iter(values)[..] {
            [value] if !value.is_nil() => Some((key, value)),
            _ => None,
        };
        unwritten_values.into_iter().filter_map(single_value).collect_map()
    }

    fn check_reads(&self, txns: &Txns, initial_values: &BTreeMap<u32, &Value>, analysis: &mut Analysis) {
        for (txn, _) in txns.outcomes() {
            let reader_index = txns.history_index(txn);
            let mops = txns.mops(txn);
            for (position, mop) in (0..).zip(mops).filter(|(_, mop)| !mop.is_write && !mop.value.is_nil()) {
                let (key, value) = (txns.keys[mop.key as usize], mop.value);
                if initial_values.get(&mop.key) == Some(&value) {
                    continue;
                }
                let Err(read) = self.find_source(txns, txn, mop) else { continue };
                let is_matching_write =
                    |earlier: &Mop| earlier.is_write && earlier.key == mop.key && earlier.value == value;
                // The read may have observed another write of the same value, or an earlier write of its transaction.
                if self.has_second_writer(txns, mop.key, value) || mops[..position].iter().any(is_matching_write) {
                    continue;
                }
                analysis.add_anomaly(read.anomaly, || {
                    key_evidence(
                        key,
                        read.describe(txns, txn, mop),
                        vec![read.writer_index, reader_index],
                        reader_index,
                    )
                });
            }
        }
    }
}

fn check_internal_consistency(txns: &Txns, analysis: &mut Analysis) {
    for txn in txns.committed().filter(|txn| txns.mops(*txn).len() > 1) {
        let mut current_values: BTreeMap<u32, &Value> = BTreeMap::new();
        for mop in txns.mops(txn) {
            let conflicting_value = current_values
                .insert(mop.key, mop.value)
                .filter(|conflicting_value| !mop.is_write && *conflicting_value != mop.value);
            if let Some(conflicting_value) = conflicting_value {
                analysis.add_anomaly(Anomaly::Internal, || {
                    let (index, key) = (txns.history_index(txn), txns.keys[mop.key as usize]);
                    let summary = format!(
                        "#{index} read {} from {key}, although {key} was {conflicting_value} earlier in the same transaction",
                        mop.value
                    );
                    key_evidence(key, summary, vec![index], index)
                });
                break;
            }
        }
    }
}

fn add_dependency_edges(txns: &Txns, writes: &Writes, versions: &Versions, graph: &mut GraphBuilder) {
    let is_not_aborted = |txn: &u32| !txns.is_aborted(*txn);
    let mut version_readers: Vec<Vec<u32>> = vec![Vec::new(); versions.entries.len()];
    let mut version_writers: Vec<Option<u32>> = vec![None; versions.entries.len()];
    for txn in txns.not_aborted() {
        for (key, access) in external_accesses(txns.mops(txn)) {
            if let Some(read) = access.first_read.filter(|_| txns.outcome(txn) == TxnOutcome::Committed) {
                if let Some(writer) = writes.writer(key, read).map(|w| w.0).filter(is_not_aborted) {
                    graph.add_edge(writer, txn, WR);
                }
                version_readers[versions.version_id(key, read) as usize].push(txn);
            }
            if let Some(written_value) = access.last_write {
                version_writers[versions.version_id(key, written_value) as usize] = Some(txn);
            }
        }
    }
    for successors in versions.order_edges.chunk_by(|a, b| a.0 == b.0) {
        let version = successors[0].0 as usize;
        let overwriter_txns: Vec<u32> =
            successors.iter().filter_map(|(_, next_version)| version_writers[*next_version as usize]).collect();
        graph.connect_all(version_writers[version].as_slice(), &overwriter_txns, WW);
        graph.connect_all(&version_readers[version], &overwriter_txns, RW);
    }
}

/// Describes in words why one transaction must precede another.
fn explain_dependency(txns: &Txns, versions: &Versions, dependency: Dependency) -> String {
    let (from_index, to_index) = (txns.history_index(dependency.from), txns.history_index(dependency.to));
    let source_accesses = external_accesses(txns.mops(dependency.from));
    for (key_id, target_access) in external_accesses(txns.mops(dependency.to)) {
        let Some(source_access) = source_accesses.get(&key_id) else { continue };
        let key = txns.keys[key_id as usize];
        let is_later_version = |source_value: &Value, target_value: &Value| {
            versions
                .has_order_edge(versions.version_id(key_id, source_value), versions.version_id(key_id, target_value))
        };
        match (
            dependency.kind,
            source_access.first_read,
            source_access.last_write,
            target_access.first_read,
            target_access.last_write,
        ) {
            (WR, _, Some(source_value), Some(target_value), _) if source_value == target_value => {
                return format!("#{to_index} read {source_value} from {key}, which #{from_index} wrote");
            }
            (WW, _, Some(source_value), _, Some(target_value)) if is_later_version(source_value, target_value) => {
                return format!(
                    "#{from_index} wrote {source_value} to {key}, and #{to_index}'s {target_value} is a later version"
                );
            }
            (RW, Some(source_value), _, _, Some(target_value)) if is_later_version(source_value, target_value) => {
                return format!(
                    "#{from_index} read {source_value} from {key}, and #{to_index}'s {target_value} is a later version"
                );
            }
            _ => {}
        }
    }
    format!("#{to_index} depends on #{from_index}")
}
