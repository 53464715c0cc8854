//! Infers as much as possible of each register's version order.

use std::collections::BTreeMap;

use super::analysis::Analysis;
use super::append::key_evidence;
use super::decode::{Mop, TxnOutcome, Txns};
use super::graph::{Builder, Traversal, WW};
use super::model::Anomaly;
use super::register::Assumptions;
use crate::Value;

/// A transaction's externally visible read and write of one key.
#[derive(Clone, Copy, Default)]
pub(crate) struct ExternalAccess<'h> {
    /// The first value that the transaction read, if it read the key before writing it.
    pub(crate) read: Option<&'h Value>,
    /// The last value that the transaction wrote.
    pub(crate) written: Option<&'h Value>,
}

/// Returns a transaction's externally visible reads and writes, by key.
pub(crate) fn external_accesses<'h>(mops: &[Mop<'h>]) -> BTreeMap<u32, ExternalAccess<'h>> {
    let mut keys: BTreeMap<u32, ExternalAccess> = BTreeMap::new();
    for mop in mops {
        let access = keys.entry(mop.key).or_default();
        if mop.is_write {
            access.written = Some(mop.value);
        } else if access.written.is_none() && access.read.is_none() {
            access.read = Some(mop.value);
        }
    }
    keys
}

type VersionPair = (u32, u32);

/// The versions of all keys, and the inferred order between them.
pub(crate) struct Versions<'h> {
    /// The key and value of each version, sorted.
    pub(crate) all: Vec<(u32, &'h Value)>,
    /// The `(earlier, later)` pairs of version numbers, sorted.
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
        static NIL: Value = Value::Nil;
        let mut all_versions: Vec<(u32, &'h Value)> = (0..).zip(&txns.keys).map(|(key, _)| (key, &NIL)).collect();
        for (txn, _) in txns.outcomes().filter(|(_, outcome)| *outcome != TxnOutcome::Aborted) {
            all_versions.extend(txns.mops(txn).iter().map(|mop| (mop.key, mop.value)));
        }
        all_versions.sort_unstable();
        all_versions.dedup();
        let mut versions = Versions { all: all_versions, order_edges: Vec::new() };
        let mut sources: Vec<(&str, Vec<VersionPair>)> =
            vec![("the initial version comes first", versions.initial_version_edges(initial_values))];
        if assumptions.wfr_keys {
            sources.push(("writes follow the transaction's reads", versions.writes_follow_reads(txns)));
        }
        if assumptions.sequential_keys {
            sources.push(("versions follow each process's order", versions.process_order_edges(txns)));
        }
        if assumptions.linearizable_keys {
            sources.push(("versions follow real time", versions.real_time_edges(txns)));
        }
        for (source, pairs) in sources {
            versions.merge(source, pairs, txns, analysis);
        }
        versions
    }

    /// Returns the number of a version.
    ///
    /// # Panics
    ///
    /// Panics unless the version is nil or a transaction that did not abort read or wrote it.
    pub(crate) fn version_id(&self, key: u32, value: &Value) -> u32 {
        let index = self.all.binary_search(&(key, value)).expect("every version was collected");
        u32::try_from(index).expect("versions are counted in 32 bits")
    }

    /// Returns whether there is a direct inferred edge from version `before` to version `after`.
    pub(crate) fn follows(&self, before: u32, after: u32) -> bool {
        self.order_edges.binary_search(&(before, after)).is_ok()
    }

    fn initial_version_edges(&self, initial_values: &BTreeMap<u32, &Value>) -> Vec<VersionPair> {
        let mut pairs = Vec::new();
        for key_versions in self.all.chunk_by(|a, b| a.0 == b.0) {
            let (key_id, _) = key_versions[0];
            let nil = self.version_id(key_id, &Value::Nil);
            let first = initial_values.get(&key_id).map_or(nil, |value| self.version_id(key_id, value));
            if first != nil {
                pairs.push((nil, first));
            }
            let later_versions = (0..)
                .zip(key_versions)
                .map(|(index, _)| nil + index)
                .filter(|version| *version != nil && *version != first);
            pairs.extend(later_versions.map(|version| (first, version)));
        }
        pairs
    }

    fn writes_follow_reads(&self, txns: &Txns) -> Vec<VersionPair> {
        let mut pairs = Vec::new();
        for (txn, _) in txns.outcomes().filter(|(_, outcome)| *outcome == TxnOutcome::Committed) {
            for (key, access) in external_accesses(txns.mops(txn)) {
                if let (Some(read), Some(written)) = (access.read, access.written) {
                    pairs.push((self.version_id(key, read), self.version_id(key, written)));
                }
            }
        }
        pairs
    }

    /// Returns, for each key, the first and last version that each transaction is known to have accessed.
    fn accesses_by_key(&self, txns: &Txns<'h>) -> BTreeMap<u32, Vec<(u32, VersionPair)>> {
        let mut keys: BTreeMap<u32, Vec<(u32, VersionPair)>> = BTreeMap::new();
        for (txn, _) in txns.outcomes().filter(|(_, outcome)| *outcome != TxnOutcome::Aborted) {
            for (key, ExternalAccess { read, written }) in external_accesses(txns.mops(txn)) {
                if let (Some(first), Some(last)) = (read.or(written), written.or(read)) {
                    keys.entry(key).or_default().push((txn, (self.version_id(key, first), self.version_id(key, last))));
                }
            }
        }
        keys
    }

    fn process_order_edges(&self, txns: &Txns<'h>) -> Vec<VersionPair> {
        let mut pairs = Vec::new();
        for accesses in self.accesses_by_key(txns).values() {
            let mut last_version: BTreeMap<u64, u32> = BTreeMap::new();
            for (txn, versions) in accesses {
                let process = txns.all[*txn as usize].process;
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
                let txn = &txns.all[*txn as usize];
                events.push((txn.invoked_at, index));
                events.extend(txn.completed_at.map(|completed_at| (completed_at, index)));
            }
            events.sort_unstable();
            let mut frontier: Vec<usize> = Vec::new();
            for (time, index) in events {
                let (txn, versions) = accesses[index];
                let txn = &txns.all[txn as usize];
                if time == txn.invoked_at {
                    pairs.extend(frontier.iter().map(|before| (accesses[*before].1.1, versions.0)));
                    continue;
                }
                frontier.retain(|before| txns.all[accesses[*before].0 as usize].completed_at > Some(txn.invoked_at));
                frontier.push(index);
            }
        }
        pairs
    }

    fn merge(&mut self, source: &str, pairs: Vec<VersionPair>, txns: &Txns, analysis: &mut Analysis) {
        let mut merged = self.order_edges.clone();
        merged.extend(pairs.into_iter().filter(|(before, after)| before != after));
        merged.sort_unstable();
        merged.dedup();
        let mut graph = Builder::new(self.all.len());
        for (before, after) in &merged {
            graph.add_edge(*before, *after, WW);
        }
        let (component, sizes) = graph.build().components(Traversal { mask: WW, no_adjacent_rw: false });
        let mut cycles: BTreeMap<u32, Vec<usize>> = BTreeMap::new();
        for (version, component_id) in
            component.iter().enumerate().filter(|(_, component_id)| sizes[**component_id as usize] > 1)
        {
            cycles.entry(*component_id).or_default().push(version);
        }
        if cycles.is_empty() {
            self.order_edges = merged;
            return;
        }
        for members in cycles.values() {
            analysis.add(Anomaly::CyclicVersions, || self.cycle_evidence(source, members, txns));
        }
    }

    fn cycle_evidence(&self, source: &str, members: &[usize], txns: &Txns) -> crate::Evidence {
        let key_id = self.all[members[0]].0;
        let key = txns.keys[key_id as usize];
        let values: Vec<String> = members.iter().map(|member| self.all[*member].1.to_string()).collect();
        let accesses_cycle =
            |mop: &Mop| mop.key == key_id && members.iter().any(|member| self.all[*member].1 == mop.value);
        let involved_txns = txns
            .outcomes()
            .filter(|(txn, outcome)| *outcome != TxnOutcome::Aborted && txns.mops(*txn).iter().any(accesses_cycle));
        let operations: Vec<u64> = involved_txns.map(|(txn, _)| txns.index(txn)).collect();
        let culprit = *operations.last().expect("some transaction accessed the versions in a cycle");
        let values = values.join(", ");
        key_evidence(
            key,
            format!("assuming that {source}, the versions {values} of {key} form a cycle"),
            operations,
            culprit,
        )
    }
}
