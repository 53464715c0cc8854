//! Defines what each isolation level forbids, and checks transactions with a known version order against those
//! definitions.
//!
//! A `ww` edge leads from the writer of a version to the writer of the next version. A `wr` edge leads from the writer
//! of a version to its reader. An `rw` edge leads from the reader of a version to the writer of the next version. A
//! transaction *misses* a write if it read an older version of that key.
//!
//! The levels forbid the following anomalies:
//!
//! - `read-uncommitted`: a cycle of `ww` edges (Adya 1999, PL-1).
//! - `read-committed`: a cycle of `ww` and `wr` edges, or a read of an aborted or intermediate version (Adya, PL-2).
//! - `monotonic-atomic-view`: missing a write of a transaction that the reader has already read from (Bailis et al.
//!   2014).
//! - `monotonic-view`: missing a write on which a version that the reader already read or overwrote depends (Adya,
//!   PL-2L).
//! - `monotonic-snapshot-read`: reads that cannot be placed at successive points of one commit order (Adya, PL-MSR).
//! - `cursor-stability`: overwriting a version that is newer than the version the transaction read (Adya, PL-CS).
//! - `consistent-view`, `forward-consistent-view`: a cycle with exactly one `rw` edge (Adya, PL-2+ and PL-FCV, without
//!   start times).
//! - `parallel-snapshot-isolation`: a cycle with exactly one `rw` edge (Cerone, Bernardi & Gotsman 2015; Cerone &
//!   Gotsman 2018).
//! - `read-atomic`: missing a write of any transaction that the reader reads from (Cerone et al.; Biswas & Enea 2019).
//! - `update-atomic`: missing a write of any transaction that the reader reads from or overwrites (Cerone et al.).
//! - `causal`: missing a write that happened before, including by process order (Biswas & Enea; Cerone et al.).
//! - `prefix`: a cycle in which each `rw` edge follows a `wr` edge (Cerone, Gotsman & Yang 2017).
//! - `snapshot-isolation`: a cycle without two adjacent `rw` edges (Cerone & Gotsman 2018).
//! - `update-serializable`: a cycle with at most one read-only transaction (Adya, PL-3U).
//! - `repeatable-read`, `serializable`: any cycle. The two differ only for predicates, which these histories lack
//!   (Adya, PL-2.99 and PL-3).
//!
//! The `strong-session-*` levels add process order to `ww`. The other `strong-*` levels and `strict-serializable` add
//! real-time order. Every level above read committed also requires a transaction to read its own writes.

use std::collections::BTreeMap;

use super::model::{Model, Scope};
use super::relation::Relation;

/// A read of another transaction's version, or of the initial version.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Read {
    pub(crate) key: u32,
    /// The transaction that wrote the version, or `None` for the initial version.
    pub(crate) writer: Option<usize>,
    /// The position of the read within its transaction.
    pub(crate) position: usize,
}

/// A subset of a history's transactions, with all known ordering between them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Subhistory {
    /// The reads of each transaction, in execution order.
    pub(crate) reads: Vec<Vec<Read>>,
    /// The keys that each transaction wrote, with the position of the first write to each key.
    pub(crate) writes: Vec<BTreeMap<u32, usize>>,
    /// The writers of each key, in version order.
    pub(crate) version_orders: BTreeMap<u32, Vec<usize>>,
    /// The `(earlier, later)` pairs in the process or real-time order that the levels being checked must respect.
    pub(crate) order_edges: Vec<(usize, usize)>,
}

/// A violation of an isolation level.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Violation {
    /// These transactions form a dependency cycle.
    Cycle(Vec<usize>),
    /// The transaction `reader` read `key` without seeing the write of the transaction `missed`.
    MissedWrite { reader: usize, key: u32, missed: usize },
}

impl Model {
    /// Returns the order that this level must respect in addition to data dependencies.
    pub(crate) fn scope(self) -> Scope {
        match self {
            Model::StrictSerializable
            | Model::StrongSnapshotIsolation
            | Model::StrongReadCommitted
            | Model::StrongReadUncommitted => Scope::Realtime,
            Model::StrongSessionSerializable
            | Model::StrongSessionSnapshotIsolation
            | Model::StrongSessionReadCommitted
            | Model::StrongSessionReadUncommitted
            | Model::Causal => Scope::Process,
            _ => Scope::Data,
        }
    }

    /// Returns whether this level requires a transaction to read its own writes.
    pub(crate) fn requires_read_own_writes(self) -> bool {
        !Model::StrongReadCommitted.implied_models().contains(&self)
    }
}

/// The dependency relations between the transactions of a [`Subhistory`].
pub(crate) struct Dependencies<'p> {
    subhistory: &'p Subhistory,
    ww: Relation,
    wr: Relation,
    rw: Relation,
    /// The process or real-time order that the level must respect.
    order: Relation,
}

impl<'p> Dependencies<'p> {
    pub(crate) fn new(subhistory: &'p Subhistory) -> Dependencies<'p> {
        let txn_count = subhistory.reads.len();
        let [mut ww, mut wr, mut rw, mut order] = [(); 4].map(|()| Relation::new(txn_count));
        for writers in subhistory.version_orders.values() {
            writers.windows(2).filter(|pair| pair[0] != pair[1]).for_each(|pair| ww.add(pair[0], pair[1]));
        }
        for (reader, reads) in subhistory.reads.iter().enumerate() {
            for read in reads {
                read.writer.into_iter().for_each(|from| wr.add(from, reader));
                if let Some(next) = subhistory.later_writers(read).next().filter(|next| *next != reader) {
                    rw.add(reader, next);
                }
            }
        }
        subhistory.order_edges.iter().for_each(|(first, second)| order.add(*first, *second));
        Dependencies { subhistory, ww, wr, rw, order }
    }

    /// Returns a violation of `level`, if there is one.
    pub(crate) fn find_violation(&self, level: Model) -> Option<Violation> {
        let visibility = self.wr.union(&self.order);
        let depends_on = self.ww.union(&visibility);
        let find_cycle = |relation: Relation| relation.shortest_cycle().map(Violation::Cycle);
        match level {
            Model::ReadUncommitted | Model::StrongSessionReadUncommitted | Model::StrongReadUncommitted => {
                find_cycle(self.ww.union(&self.order))
            }
            Model::ReadCommitted | Model::StrongSessionReadCommitted | Model::StrongReadCommitted => {
                find_cycle(depends_on)
            }
            Model::RepeatableRead
            | Model::Serializable
            | Model::StrongSessionSerializable
            | Model::StrictSerializable => find_cycle(depends_on.union(&self.rw)),
            Model::SnapshotIsolation | Model::StrongSessionSnapshotIsolation | Model::StrongSnapshotIsolation => {
                self.find_cycle_with_rw_after(&depends_on, &depends_on)
            }
            Model::Prefix => self.find_cycle_with_rw_after(&visibility, &depends_on),
            Model::UpdateSerializable => find_cycle(depends_on).or_else(|| self.find_update_cycle()),
            Model::MonotonicSnapshotRead => find_cycle(depends_on).or_else(|| self.find_snapshot_read_cycle()),
            _ => find_cycle(depends_on.clone()).or_else(|| {
                self.find_missed_write(level, &depends_on.transitive_closure(), &visibility.transitive_closure())
            }),
        }
    }

    /// Finds a cycle of `edges` and `rw` edges, in which each `rw` edge follows an edge of `leading`.
    fn find_cycle_with_rw_after(&self, leading: &Relation, edges: &Relation) -> Option<Violation> {
        let shortened = edges.union(&leading.compose(&self.rw)).shortest_cycle()?;
        let mut cycle = Vec::new();
        for (&from, &to) in shortened.iter().zip(shortened.iter().cycle().skip(1)) {
            cycle.push(from);
            // A composed edge skips the reader, without which the counterexample is not a cycle.
            if !edges.contains(from, to) {
                let mut txns = 0..self.subhistory.reads.len();
                cycle.extend(txns.find(|reader| leading.contains(from, *reader) && self.rw.contains(*reader, to)));
            }
        }
        Some(Violation::Cycle(cycle))
    }

    /// Finds a read that missed a write that `level` requires to be visible.
    fn find_missed_write(&self, level: Model, depends_on: &Relation, happened_before: &Relation) -> Option<Violation> {
        for (reader, reads) in self.subhistory.reads.iter().enumerate() {
            for read in reads {
                let is_visible = |writer: usize| match level {
                    Model::MonotonicAtomicView => {
                        reads.iter().any(|r| r.position < read.position && r.writer == Some(writer))
                    }
                    Model::MonotonicView => {
                        let leads_to = |source| source == writer || depends_on.contains(writer, source);
                        self.dependencies_before(reader, read.position).any(leads_to)
                    }
                    Model::ReadAtomic => self.wr.contains(writer, reader),
                    Model::UpdateAtomic => {
                        self.wr.contains(writer, reader) || self.subhistory.overwrites(reader, writer)
                    }
                    Model::Causal => happened_before.contains(writer, reader),
                    Model::CursorStability => self.subhistory.precedes(read.key, writer, reader),
                    _ => depends_on.contains(writer, reader),
                };
                let mut later_writers = self.subhistory.later_writers(read).filter(|writer| *writer != reader);
                if let Some(missed_txn) = later_writers.find(|writer| is_visible(*writer)) {
                    return Some(Violation::MissedWrite { reader, key: read.key, missed: missed_txn });
                }
            }
        }
        None
    }

    /// Returns the transactions whose versions `txn` read or overwrote before position `position`.
    fn dependencies_before(&self, txn: usize, position: usize) -> impl Iterator<Item = usize> + '_ {
        let read_sources = self.subhistory.reads[txn]
            .iter()
            .filter(move |earlier_read| earlier_read.position < position)
            .filter_map(|earlier_read| earlier_read.writer);
        let earlier_writes =
            self.subhistory.writes[txn].iter().filter(move |(_, write_position)| **write_position < position);
        read_sources.chain(earlier_writes.filter_map(move |(key, _)| {
            let version_order = &self.subhistory.version_orders[key];
            version_order
                .iter()
                .position(|writer| *writer == txn)?
                .checked_sub(1)
                .map(|previous| version_order[previous])
        }))
    }

    /// Finds a cycle with at most one read-only transaction.
    fn find_update_cycle(&self) -> Option<Violation> {
        let all_edges = self.ww.union(&self.wr).union(&self.rw);
        let has_writes = |txn: usize| !self.subhistory.writes[txn].is_empty();
        let txn_count = self.subhistory.reads.len();
        (0..txn_count).find_map(|reader| {
            let mut subgraph = Relation::new(txn_count);
            let is_included = |txn: usize| txn == reader || has_writes(txn);
            for (from, to) in (0..txn_count).flat_map(|from| (0..txn_count).map(move |to| (from, to))) {
                if all_edges.contains(from, to) && is_included(from) && is_included(to) {
                    subgraph.add(from, to);
                }
            }
            subgraph.shortest_cycle().map(Violation::Cycle)
        })
    }

    /// Finds a cycle in a graph that has a separate node for each read. Each read must match one point in the commit
    /// order. The transaction's later reads and its writes must come after that point.
    fn find_snapshot_read_cycle(&self) -> Option<Violation> {
        let txn_count = self.subhistory.reads.len();
        let reads: Vec<(usize, &Read)> = self
            .subhistory
            .reads
            .iter()
            .enumerate()
            .flat_map(|(txn, reads)| reads.iter().map(move |read| (txn, read)))
            .collect();
        let mut graph = Relation::new(txn_count + reads.len());
        for writers in self.subhistory.version_orders.values() {
            writers.windows(2).for_each(|pair| graph.add(pair[0], pair[1]));
        }
        for (read_node, (reader, read)) in (txn_count..).zip(&reads) {
            read.writer.into_iter().for_each(|from| graph.add(from, read_node));
            self.subhistory
                .later_writers(read)
                .next()
                .into_iter()
                .for_each(|next_writer| graph.add(read_node, next_writer));
            let next_read = reads.get(read_node - txn_count + 1).filter(|(next_read, _)| next_read == reader);
            graph.add(read_node, if next_read.is_some() { read_node + 1 } else { *reader });
        }
        graph.shortest_cycle().map(|cycle| {
            let mut txns: Vec<usize> =
                cycle.into_iter().map(|node| if node < txn_count { node } else { reads[node - txn_count].0 }).collect();
            txns.dedup();
            Violation::Cycle(txns)
        })
    }
}

impl Subhistory {
    /// Returns the writers of the versions that are newer than the version that `read` observed.
    fn later_writers(&self, read: &Read) -> impl Iterator<Item = usize> + '_ {
        let writers = self.version_orders.get(&read.key).map_or(&[][..], Vec::as_slice);
        let observed_position = read.writer.and_then(|from| writers.iter().rposition(|writer| *writer == from));
        writers[observed_position.map_or(0, |observed_position| observed_position + 1)..].iter().copied()
    }

    /// Returns whether both transactions wrote `key`, and `first` wrote the earlier version.
    fn precedes(&self, key: u32, first: usize, second: usize) -> bool {
        let position_of = |txn| self.version_orders.get(&key)?.iter().position(|writer| *writer == txn);
        position_of(second).is_some_and(|second| position_of(first).is_some_and(|first| first < second))
    }

    /// Returns whether `txn` wrote a later version of some key that `other` wrote.
    fn overwrites(&self, txn: usize, other: usize) -> bool {
        self.writes[txn].keys().any(|key| self.precedes(*key, other, txn))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Tries every way in which three transactions can read two keys, with two version orders.
    #[test]
    fn every_step_of_a_reported_cycle_is_a_dependency() {
        let mut cycle_count = 0;
        for choices in 0..2 * 4_usize.pow(6) {
            let choice = |digit: u32| choices / 4_usize.pow(digit) % 4;
            let reads_of = |txn: u32| {
                let read =
                    |key: u32| Read { key, writer: choice(2 * txn + key).checked_sub(1), position: key as usize };
                (0..2).map(read).filter(|read| read.writer != Some(txn as usize)).collect()
            };
            let subhistory = Subhistory {
                reads: (0..3).map(reads_of).collect(),
                writes: vec![BTreeMap::from([(0, 2), (1, 3)]); 3],
                version_orders: BTreeMap::from([(0, vec![0, 1, 2]), (1, vec![0, 1 + choice(6), 2 - choice(6)])]),
                order_edges: Vec::new(),
            };
            let dependencies = Dependencies::new(&subhistory);
            let edges = dependencies.ww.union(&dependencies.wr).union(&dependencies.rw);
            for level in Model::ALL {
                let Some(Violation::Cycle(cycle)) = dependencies.find_violation(*level) else { continue };
                cycle_count += 1;
                let mut steps = cycle.iter().zip(cycle.iter().cycle().skip(1));
                assert!(steps.all(|(from, to)| edges.contains(*from, *to)), "{level}: {cycle:?} in {subhistory:?}");
            }
        }
        assert!(cycle_count > 1000, "{cycle_count}");
    }
}
