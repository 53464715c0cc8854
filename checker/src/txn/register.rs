//! Analyzes transactions that read registers and write unique values to them. Reads do not reveal a key's version
//! order, so the order is inferred from assumptions about the system (Kingsbury & Alvaro, "Elle", VLDB 2020, section
//! 5).

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};

use hashbrown::HashMap;

use super::analysis::{Analysis, add_order_edges};
use super::append::key_evidence;
use super::cycles::Dependency;
use super::decode::{Mop, TxnOutcome, Txns};
use super::graph::{Builder, RW, WR, WW};
use super::model::{Anomaly, Model};
use super::versions::{Versions, external_accesses};
use crate::hash::BuildWordHasher;
use crate::{Checker, History, Value, Verdict};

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
    pub unwritten: Unwritten,
}

/// How to interpret a value that was read but never written. This does not follow from the model: netsplit's histories
/// begin with empty keys, but published histories may begin in the middle of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unwritten {
    /// The read is a garbage read, which is an anomaly.
    Garbage,
    /// The value is the key's initial value, provided that it is the only such value and no read found the key empty.
    Initial,
}

impl Assumptions {
    /// All assumptions that strict serializability implies.
    pub const ALL: Assumptions =
        Assumptions { wfr_keys: true, sequential_keys: true, linearizable_keys: true, unwritten: Unwritten::Garbage };
    /// No assumptions.
    pub const NONE: Assumptions = Assumptions {
        wfr_keys: false,
        sequential_keys: false,
        linearizable_keys: false,
        unwritten: Unwritten::Garbage,
    };
    /// The assumptions behind the published verdicts of third-party histories.
    pub const PUBLISHED: Assumptions = Assumptions { unwritten: Unwritten::Initial, ..Assumptions::ALL };

    /// Returns the assumptions that `model` implies, which can therefore soundly be used to refute it.
    ///
    /// Read committed implies writes-follow-reads: a write ordered before the version that its own transaction read
    /// would create a cycle.
    pub fn implied_by(model: Model) -> Assumptions {
        let implied = model.implied();
        Assumptions {
            wfr_keys: implied.contains(&Model::ReadCommitted),
            sequential_keys: implied.contains(&Model::StrongSessionSerializable),
            linearizable_keys: implied.contains(&Model::StrictSerializable),
            unwritten: Unwritten::Garbage,
        }
    }
}

/// Checks transactions that read registers and write unique values to them.
#[derive(Clone, Copy, Debug)]
pub struct RwRegister {
    /// The model that the system claims to provide.
    pub expected: Model,
    /// The per-key assumptions. An invalid verdict means that either the model or one of these assumptions is violated.
    pub assumptions: Assumptions,
}

impl RwRegister {
    /// Creates a checker for `expected` that uses only the assumptions that `expected` implies.
    pub fn expecting(expected: Model) -> RwRegister {
        RwRegister { expected, assumptions: Assumptions::implied_by(expected) }
    }
}

impl Default for RwRegister {
    fn default() -> RwRegister {
        RwRegister::expecting(Model::StrictSerializable)
    }
}

impl Checker for RwRegister {
    fn name(&self) -> &'static str {
        "rw-register"
    }

    fn check(&self, history: &History) -> Verdict {
        analyze(history, self.assumptions).verdict(self.expected)
    }
}

/// Finds the anomalies in a history of register transactions.
pub fn analyze(history: &History, assumptions: Assumptions) -> Analysis {
    let mut analysis = Analysis::default();
    let txns = match Txns::decode(history, "w") {
        Ok(txns) => txns,
        Err(problem) => {
            analysis.problem = Some(problem);
            return analysis.finish();
        }
    };
    analysis.vacuous = !txns.has_reads();
    let writes = Writes::new(&txns);
    let initial_values = writes.initial_values(&txns, assumptions.unwritten);
    check_internal_consistency(&txns, &mut analysis);
    writes.check_reads(&txns, &initial_values, &mut analysis);
    super::lost_update::find_lost_updates(&txns, &mut analysis, &mut Vec::new(), |mop| mop.value);
    let duplicates = writes.duplicate_writes(&txns);
    let remaining_txns = match duplicates.first_key_value() {
        None => txns,
        Some((_, problem)) => {
            analysis.problem = Some(problem.clone());
            // The registers without duplicate writes may still reveal an anomaly.
            txns.without_keys(&duplicates.into_keys().collect())
        }
    };
    let versions = Versions::infer(&remaining_txns, assumptions, &initial_values, &mut analysis);
    let mut graph = Builder::new(remaining_txns.all.len());
    add_dependency_edges(&remaining_txns, &writes, &versions, &mut graph);
    add_order_edges(&remaining_txns, &mut graph);
    analysis.add_cycles(
        &graph.build(),
        &remaining_txns,
        |step| explain(&remaining_txns, &versions, step),
        &mut Vec::new(),
    );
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

/// An index of all writes in a history.
pub(crate) struct Writes<'h> {
    /// `(key, value, transaction, is_overwritten)`, sorted. The flag is set if the same transaction wrote the key
    /// again.
    all: Vec<(u32, &'h Value, u32, bool)>,
    /// The index in `all` of the first write of each key and value.
    first_index: HashMap<(u32, &'h Value), usize, BuildWordHasher>,
}

impl<'h> Writes<'h> {
    pub(crate) fn new(txns: &Txns<'h>) -> Writes<'h> {
        let mut all: Vec<(u32, &'h Value, u32, bool)> = Vec::new();
        for (txn, _) in txns.outcomes() {
            let mut last_write: BTreeMap<u32, usize> = BTreeMap::new();
            for mop in txns.mops(txn).iter().filter(|mop| mop.is_write) {
                if let Some(previous) = last_write.insert(mop.key, all.len()) {
                    all[previous].3 = true;
                }
                all.push((mop.key, mop.value, txn, false));
            }
        }
        // If a value was written twice, sort the aborted write last so that lookups find the other one.
        let is_aborted = |txn: u32| txns.outcome(txn) == TxnOutcome::Aborted;
        all.sort_by(|a, b| {
            compare_writes(a, (b.0, b.1)).then_with(|| (is_aborted(a.2), a.2).cmp(&(is_aborted(b.2), b.2)))
        });
        let mut first_index = HashMap::with_capacity_and_hasher(all.len(), BuildWordHasher::default());
        for (position, (key, value, ..)) in all.iter().enumerate() {
            first_index.entry((*key, *value)).or_insert(position);
        }
        Writes { all, first_index }
    }

    /// Returns the transaction that wrote `value` to `key`, and whether that transaction later overwrote it.
    pub(crate) fn writer(&self, key: u32, value: &Value) -> Option<(u32, bool)> {
        let (_, _, txn, is_overwritten) = self.all[*self.first_index.get(&(key, value))?];
        Some((txn, is_overwritten))
    }

    /// Returns the keys whose writes are ambiguous to readers, each with an error message. A key is ambiguous if a
    /// value was written to it twice, or if nil was written to it.
    pub(crate) fn duplicate_writes(&self, txns: &Txns) -> BTreeMap<u32, String> {
        let is_not_aborted = |txn: u32| txns.outcome(txn) != TxnOutcome::Aborted;
        let duplicates = self.all.windows(2).filter(|pair| {
            (pair[0].0, pair[0].1) == (pair[1].0, pair[1].1) && is_not_aborted(pair[0].2) && is_not_aborted(pair[1].2)
        });
        let message = |pair: &[(u32, &Value, u32, bool)]| {
            let (a, b, key) = (txns.index(pair[0].2), txns.index(pair[1].2), txns.keys[pair[0].0 as usize]);
            format!("#{a} and #{b} both wrote {} to {key}; written values must be unique", pair[0].1)
        };
        let mut keys = BTreeMap::new();
        for pair in duplicates {
            keys.entry(pair[0].0).or_insert_with(|| message(pair));
        }
        for (key, _, txn, _) in self.all.iter().filter(|write| write.1.is_nil() && is_not_aborted(write.2)) {
            let (a, key_name) = (txns.index(*txn), txns.keys[*key as usize]);
            let message =
                || format!("#{a} wrote nil to {key_name}, which reads cannot distinguish from the initial value");
            keys.entry(*key).or_insert_with(message);
        }
        keys
    }

    /// Infers the value that each key had before the history began. This is the only value that was read from the key
    /// but never written, unless a read found the key empty. The result is empty for [`Unwritten::Garbage`].
    pub(crate) fn initial_values(&self, txns: &Txns<'h>, unwritten: Unwritten) -> BTreeMap<u32, &'h Value> {
        if unwritten == Unwritten::Garbage {
            return BTreeMap::new();
        }
        let mut unwritten_values: BTreeMap<u32, BTreeSet<&Value>> = BTreeMap::new();
        for mop in txns.outcomes().flat_map(|(txn, _)| txns.mops(txn)).filter(|mop| !mop.is_write) {
            if self.writer(mop.key, mop.value).is_none() {
                unwritten_values.entry(mop.key).or_default().insert(mop.value);
            }
        }
        let single_value = |(key, values): (u32, BTreeSet<&'h Value>)| match Vec::from_iter(values)[..] {
            [value] if !value.is_nil() => Some((key, value)),
            _ => None,
        };
        unwritten_values.into_iter().filter_map(single_value).collect()
    }

    fn check_reads(&self, txns: &Txns, initial_values: &BTreeMap<u32, &Value>, analysis: &mut Analysis) {
        for (txn, _) in txns.outcomes() {
            let b = txns.index(txn);
            let mops = txns.mops(txn);
            for (position, mop) in (0..).zip(mops).filter(|(_, mop)| !mop.is_write && !mop.value.is_nil()) {
                let (key, value) = (txns.keys[mop.key as usize], mop.value);
                if initial_values.get(&mop.key) == Some(&value) {
                    continue;
                }
                let Some((writer, is_intermediate)) = self.writer(mop.key, value) else {
                    let summary = || format!("#{b} read {value} from {key}, but that value was never written");
                    analysis.add(Anomaly::GarbageRead, || key_evidence(key, summary(), vec![b], b));
                    continue;
                };
                let a = txns.index(writer);
                if txns.outcome(writer) == TxnOutcome::Aborted {
                    let summary = || format!("#{b} read {value} from {key}, but #{a}, which wrote that value, failed");
                    analysis.add(Anomaly::G1a, || key_evidence(key, summary(), vec![a, b], b));
                } else if writer == txn {
                    let is_matching_write =
                        |earlier: &Mop| earlier.is_write && earlier.key == mop.key && earlier.value == value;
                    if !mops[..position].iter().any(is_matching_write) {
                        let summary = || format!("#{b} read {value} from {key} before writing that value itself");
                        analysis.add(Anomaly::FutureRead, || key_evidence(key, summary(), vec![b], b));
                    }
                } else if is_intermediate {
                    let summary = || {
                        format!(
                            "#{b} read {value} from {key}, an intermediate value that #{a} overwrote before committing"
                        )
                    };
                    analysis.add(Anomaly::G1b, || key_evidence(key, summary(), vec![a, b], b));
                }
            }
        }
    }
}

fn check_internal_consistency(txns: &Txns, analysis: &mut Analysis) {
    for (txn, outcome) in txns.outcomes() {
        if outcome != TxnOutcome::Committed || txns.mops(txn).len() < 2 {
            continue;
        }
        let mut state: BTreeMap<u32, &Value> = BTreeMap::new();
        for mop in txns.mops(txn) {
            let previous = state.insert(mop.key, mop.value).filter(|previous| !mop.is_write && *previous != mop.value);
            if let Some(previous) = previous {
                analysis.add(Anomaly::Internal, || {
                    let (index, key) = (txns.index(txn), txns.keys[mop.key as usize]);
                    let summary = format!(
                        "#{index} read {} from {key}, although {key} was {previous} earlier in the same transaction",
                        mop.value
                    );
                    key_evidence(key, summary, vec![index], index)
                });
                break;
            }
        }
    }
}

fn add_dependency_edges(txns: &Txns, writes: &Writes, versions: &Versions, graph: &mut Builder) {
    let is_not_aborted = |txn: &u32| txns.outcome(*txn) != TxnOutcome::Aborted;
    let mut readers: Vec<Vec<u32>> = vec![Vec::new(); versions.all.len()];
    let mut version_writers: Vec<Option<u32>> = vec![None; versions.all.len()];
    for (txn, outcome) in txns.outcomes().filter(|(txn, _)| is_not_aborted(txn)) {
        for (key, access) in external_accesses(txns.mops(txn)) {
            if let Some(read) = access.read.filter(|_| outcome == TxnOutcome::Committed) {
                if let Some(writer) = writes.writer(key, read).map(|w| w.0).filter(is_not_aborted) {
                    graph.add_edge(writer, txn, WR);
                }
                readers[versions.version_id(key, read) as usize].push(txn);
            }
            if let Some(written) = access.written {
                version_writers[versions.version_id(key, written) as usize] = Some(txn);
            }
        }
    }
    for successors in versions.order_edges.chunk_by(|a, b| a.0 == b.0) {
        let version = successors[0].0 as usize;
        let overwriters: Vec<u32> =
            successors.iter().filter_map(|(_, overwriters)| version_writers[*overwriters as usize]).collect();
        if let Some(writer) = version_writers[version] {
            for overwriter in &overwriters {
                graph.add_edge(writer, *overwriter, WW);
            }
        }
        graph.connect_all(&readers[version], &overwriters, RW);
    }
}

/// Describes in words why one transaction must precede another.
fn explain(txns: &Txns, versions: &Versions, step: Dependency) -> String {
    let (a, b) = (txns.index(step.from), txns.index(step.to));
    let source_accesses = external_accesses(txns.mops(step.from));
    for (key_id, target) in external_accesses(txns.mops(step.to)) {
        let Some(source) = source_accesses.get(&key_id) else { continue };
        let key = txns.keys[key_id as usize];
        let follows =
            |v: &Value, w: &Value| versions.follows(versions.version_id(key_id, v), versions.version_id(key_id, w));
        match (step.kind, source.read, source.written, target.read, target.written) {
            (WR, _, Some(v), Some(w), _) if v == w => return format!("#{b} read {v} from {key}, which #{a} wrote"),
            (WW, _, Some(v), _, Some(w)) if follows(v, w) => {
                return format!("#{a} wrote {v} to {key}, and #{b}'s {w} is a later version");
            }
            (RW, Some(v), _, _, Some(w)) if follows(v, w) => {
                return format!("#{a} read {v} from {key}, and #{b}'s {w} is a later version");
            }
            _ => {}
        }
    }
    format!("#{b} depends on #{a}")
}
