//! Infers as much as possible of each register's version order.

use std::collections::BTreeMap;

use super::analysis::Analysis;
use super::append::key_evidence;
use super::decode::{Mop, TxnOutcome, Txns};
use super::graph::{GraphBuilder, WW};
use super::model::Anomaly;
use super::register::Assumptions;
use crate::history::to_u32;
use crate::{Value, sort};

/// A transaction's externally visible read and write of one key.
#[derive(Clone, Copy, Default)]
pub(crate) struct ExternalAccess<'h> {
    /// The first value that the transaction read, if it read the key before writing it.
    pub(crate) first_read: Option<&'h Value>,
    /// The last value that the transaction wrote.
    pub(crate) last_write: Option<&'h Value>,
}

/// Returns a transaction's externally visible reads and writes, by key.
pub(crate) fn external_accesses<'h>(mops: &[Mop<'h>]) -> BTreeMap<u32, ExternalAccess<'h>> {
    let mut accesses: BTreeMap<u32, ExternalAccess> = BTreeMap::new();
    for mop in mops {
        let access = accesses.entry(mop.key).or_default();
        if mop.is_write {
            access.last_write = Some(mop.value);
        } else if access.last_write.is_none() && access.first_read.is_none() {
            access.first_read = Some(mop.value);
        }
    }
    accesses
}

/// A pair of version IDs. A version ID is an index into the sorted list of all versions.
type VersionPair = (u32, u32);

/// The versions of all keys, and the inferred order between them.
pub(crate) struct Versions<'h> {
    /// The key and value of each version, sorted.
    pub(crate) entries: Vec<(u32, &'h Value)>,
    /// The `(earlier, later)` pairs of version IDs, sorted.
    pub(crate) order_edges: Vec<VersionPair>,
}

impl<'h> Versions<'h> {
    /// Infers the version order by applying each assumption in turn. If an assumption creates a cycle, the cycle is
    /// reported and the assumption is skipped. `initial_values` contains the known non-nil initial values.
    pub(crate) fn infer(
        txns: &Txns<'h>,
        assumptions: Assumptions,
        initial_values: &BTreeMap<u32, &Value>,
        analysis: &mut Analysis,
    ) -> Versions<'h> {
        let initial_versions = (0..).zip(&txns.keys).map(|(key, _)| (key, &Value::Nil));
        let accessed_versions = txns.not_aborted().flat_map(|txn| txns.mops(txn)).map(|mop| (mop.key, mop.value));
        let mut versions =
            Versions { entries: sort::unique(initial_versions.chain(accessed_versions)), order_edges: Vec::new() };
        let mut edges_by_assumption: Vec<(&str, Vec<VersionPair>)> =
            vec![("the initial version comes first", versions.initial_version_edges(initial_values))];
        if assumptions.wfr_keys {
            edges_by_assumption
                .push(("writes follow the transaction's reads", versions.writes_follow_reads_edges(txns)));
        }
        if assumptions.sequential_keys {
            edges_by_assumption.push(("versions follow each process's order", versions.process_order_edges(txns)));
        }
        if assumptions.linearizable_keys {
            edges_by_assumption.push(("versions follow real time", versions.real_time_edges(txns)));
        }
        for (assumption, edges) in edges_by_assumption {
            versions.add_edges_unless_cyclic(assumption, edges, txns, analysis);
        }
        versions
    }

    /// Returns the ID of a version.
    ///
    /// # Panics
    ///
    /// Panics if the version is not nil and was read or written only by aborted transactions, or by no transaction.
    pub(crate) fn version_id(&self, key: u32, value: &Value) -> u32 {
        to_u32(self.entries.binary_search(&(key, value)).expect("every version was collected"))
    }

    /// Returns whether there is a direct inferred edge from version `before` to version `after`.
    pub(crate) fn has_order_edge(&self, before: u32, after: u32) -> bool {
        self.order_edges.binary_search(&(before, after)).is_ok()
    }

    fn initial_version_edges(&self, initial_values: &BTreeMap<u32, &Value>) -> Vec<VersionPair> {
        let mut pairs = Vec::new();
        for key_versions in self.entries.chunk_by(|a, b| a.0 == b.0) {
            let (key_id, _) = key_versions[0];
            let nil_version = self.version_id(key_id, &Value::Nil);
            let initial_version =
                initial_values.get(&key_id).map_or(nil_version, |value| self.version_id(key_id, value));
            if initial_version != nil_version {
                pairs.push((nil_version, initial_version));
            }
            let later_versions = (0..)
                .zip(key_versions)
                .map(|(index, _)| nil_version + index)
                .filter(|version| *version != nil_version && *version != initial_version);
            pairs.extend(later_versions.map(|version| (initial_version, version)));
        }
        pairs
    }

    fn writes_follow_reads_edges(&self, txns: &Txns) -> Vec<VersionPair> {
        let mut pairs = Vec::new();
        for txn in txns.committed() {
            for (key, access) in external_accesses(txns.mops(txn)) {
                if let (Some(read), Some(written)) = (access.first_read, access.last_write) {
                    pairs.push((self.version_id(key, read), self.version_id(key, written)));
                }
            }
        }
        pairs
    }

    /// Returns, for each key, the first and last version that each transaction is known to have accessed.
    fn accesses_by_key(&self, txns: &Txns<'h>) -> BTreeMap<u32, Vec<(u32, VersionPair)>> {
        let mut accesses: BTreeMap<u32, Vec<(u32, VersionPair)>> = BTreeMap::new();
        for txn in txns.not_aborted() {
            for (key, ExternalAccess { first_read: read, last_write: written }) in external_accesses(txns.mops(txn)) {
                if let (Some(first), Some(last)) = (read.or(written), written.or(read)) {
                    accesses
                        .entry(key)
                        .or_default()
                        .push((txn, (self.version_id(key, first), self.version_id(key, last))));
                }
            }
        }
        accesses
    }

    fn process_order_edges(&self, txns: &Txns<'h>) -> Vec<VersionPair> {
        let mut pairs = Vec::new();
        for accesses in self.accesses_by_key(txns).values() {
            let mut last_version: BTreeMap<u64, u32> = BTreeMap::new();
            for (txn, versions) in accesses {
                let process = txns.by_id[*txn as usize].process;
                if let Some(previous) = last_version.get(&process) {
                    pairs.push((*previous, versions.0));
                }
                if txns.outcome(*txn) == TxnOutcome::Committed {
                    last_version.insert(process, versions.1);
                }
            }
        }
        pairs
    }

    /// Infers version edges by sweeping over each key's events in real-time order. The frontier holds only the most
    /// recently completed transactions, which keeps the number of edges small.
    fn real_time_edges(&self, txns: &Txns<'h>) -> Vec<VersionPair> {
        let mut pairs = Vec::new();
        for accesses in self.accesses_by_key(txns).values() {
            let mut events = Vec::new();
            for (index, (txn, _)) in accesses.iter().enumerate() {
                let txn = &txns.by_id[*txn as usize];
                events.push((txn.invoked_at, index));
                events.extend(txn.completed_at.map(|completed_at| (completed_at, index)));
            }
            events.sort_unstable();
            let mut frontier: Vec<usize> = Vec::new();
            for (time, index) in events {
                let (txn, versions) = accesses[index];
                let txn = &txns.by_id[txn as usize];
                if time == txn.invoked_at {
                    pairs.extend(frontier.iter().map(|before| (accesses[*before].1.1, versions.0)));
                    continue;
                }
                frontier.retain(|before| txns.by_id[accesses[*before].0 as usize].completed_at > Some(txn.invoked_at));
                frontier.push(index);
            }
        }
        pairs
    }

    fn add_edges_unless_cyclic(
        &mut self,
        assumption: &str,
        new_edges: Vec<VersionPair>,
        txns: &Txns,
        analysis: &mut Analysis,
    ) {
        let new_edges = new_edges.into_iter().filter(|(before, after)| before != after);
        let merged_edges = sort::unique(self.order_edges.iter().copied().chain(new_edges));
        let mut graph = GraphBuilder::new(self.entries.len());
        for (before, after) in &merged_edges {
            graph.add_edge(*before, *after, WW);
        }
        let cycles = graph.build().cyclic_components(WW);
        if cycles.is_empty() {
            self.order_edges = merged_edges;
            return;
        }
        for members in &cycles {
            analysis.add_anomaly(Anomaly::CyclicVersions, || self.cycle_evidence(assumption, members, txns));
        }
    }

    fn cycle_evidence(&self, assumption: &str, cycle_versions: &[u32], txns: &Txns) -> crate::Evidence {
        let versions: Vec<_> = cycle_versions.iter().map(|version| self.entries[*version as usize]).collect();
        let key = txns.keys[versions[0].0 as usize];
        let values: Vec<String> = versions.iter().map(|(_, value)| value.to_string()).collect();
        let touches_cycle = |mop: &Mop| versions.contains(&(mop.key, mop.value));
        let involved_txns = txns.not_aborted().filter(|txn| txns.mops(*txn).iter().any(touches_cycle));
        let operations: Vec<u64> = involved_txns.map(|txn| txns.history_index(txn)).collect();
        let culprit = *operations.last().expect("some transaction accessed the versions in a cycle");
        let values = values.join(", ");
        key_evidence(
            key,
            format!("assuming that {assumption}, the versions {values} of {key} form a cycle"),
            operations,
            culprit,
        )
    }
}
