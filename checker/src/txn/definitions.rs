//! What each level forbids, held against transactions whose versions have a known order.
//!
//! `ww` leads from the writer of a version to that of the next, `wr` to whoever read it, `rw` from a reader to the writer of the
//! next version, which the reader missed. A transaction *misses* a write if it read an older version of the key.
//!
//! | level | no order of versions may have | source |
//! |---|---|---|
//! | `read-uncommitted` | a cycle of `ww` | Adya 1999, PL-1 |
//! | `read-committed` | a cycle of `ww`, `wr`; a read of what was aborted or overwritten at once | Adya, PL-2 |
//! | `monotonic-atomic-view` | a read that misses a write of whom the transaction had read from before | Bailis et al. 2014 |
//! | `monotonic-view` | the same of all on whom something depended that the transaction had read or overwritten before | Adya, PL-2L |
//! | `monotonic-snapshot-read` | reads that lie at no point of one order of all commits, each at a later one | Adya, PL-MSR |
//! | `cursor-stability` | a write over a version that came after what its transaction had read | Adya, PL-CS |
//! | `consistent-view`, `forward-consistent-view` | a cycle with one `rw` | Adya, PL-2+ and PL-FCV, where no start of a transaction is known |
//! | `parallel-snapshot-isolation` | the same | Cerone, Bernardi & Gotsman 2015; Cerone & Gotsman 2018 |
//! | `read-atomic` | a read that misses a write of whom the transaction read from | Cerone et al.; Biswas & Enea 2019 |
//! | `update-atomic` | the same, also of whose writes it overwrote | Cerone et al. |
//! | `causal` | the same of all that happened before, each process's order included | Biswas & Enea; Cerone et al. |
//! | `prefix` | a cycle in which each `rw` follows a `wr` | Cerone, Gotsman & Yang 2017 |
//! | `snapshot-isolation` | a cycle without two `rw` in a row | Cerone & Gotsman 2018 |
//! | `update-serializable` | a cycle of transactions of which all but one write | Adya, PL-3U |
//! | `repeatable-read`, `serializable` | any cycle; they differ in predicates, which no history here has | Adya, PL-2.99 and PL-3 |
//!
//! `strong-session-…` adds the order of each process to `ww`, `strong-…` and `strict-serializable` real time. All but the levels
//! up to read committed also demand that a transaction reads back what it wrote.

use std::collections::BTreeMap;

use super::model::{Model, Scope};
use super::relation::Relation;

/// A read of another transaction's version, or of the initial one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Read {
    pub(crate) key: u32,
    pub(crate) from: Option<usize>,
    /// Its place in the transaction.
    pub(crate) position: usize,
}

/// Some transactions, with every order that is known between them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Subhistory {
    /// In the order in which each read.
    pub(crate) reads: Vec<Vec<Read>>,
    /// The keys that each wrote, with the place of the first write.
    pub(crate) writes: Vec<BTreeMap<u32, usize>>,
    /// The writers of each key, in the order of their versions.
    pub(crate) versions: BTreeMap<u32, Vec<usize>>,
    /// Which come before which by the order that the levels keep, as pairs.
    pub(crate) order_edges: Vec<(usize, usize)>,
}

/// What contradicts a level.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Violation {
    /// These precede each other in a cycle.
    Cycle(Vec<usize>),
    /// A reader of this key missed what another wrote.
    MissedWrite { reader: usize, key: u32, missed: usize },
}

impl Model {
    /// Which order a level keeps besides the data's.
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

    /// Whether a transaction has to read back what it wrote itself.
    pub(crate) fn reads_own_writes(self) -> bool {
        !Model::StrongReadCommitted.implied().contains(&self)
    }
}

/// The dependencies between the transactions of a part.
pub(crate) struct Dependencies<'p> {
    subhistory: &'p Subhistory,
    ww: Relation,
    wr: Relation,
    rw: Relation,
    order: Relation,
}

impl<'p> Dependencies<'p> {
    pub(crate) fn new(subhistory: &'p Subhistory) -> Dependencies<'p> {
        let size = subhistory.reads.len();
        let [mut ww, mut wr, mut rw, mut order] = [(); 4].map(|()| Relation::new(size));
        for writers in subhistory.versions.values() {
            writers.windows(2).filter(|pair| pair[0] != pair[1]).for_each(|pair| ww.add(pair[0], pair[1]));
        }
        for (reader, reads) in subhistory.reads.iter().enumerate() {
            for read in reads {
                read.from.into_iter().for_each(|from| wr.add(from, reader));
                subhistory
                    .later_writers(read)
                    .next()
                    .filter(|next| *next != reader)
                    .into_iter()
                    .for_each(|next| rw.add(reader, next));
            }
        }
        subhistory.order_edges.iter().for_each(|(first, second)| order.add(*first, *second));
        Dependencies { subhistory, ww, wr, rw, order }
    }

    /// What contradicts `level`, if anything does.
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
                find_cycle(depends_on.union(&depends_on.compose(&self.rw)))
            }
            Model::Prefix => find_cycle(visibility.union(&visibility.compose(&self.rw)).union(&self.ww)),
            Model::UpdateSerializable => find_cycle(depends_on).or_else(|| self.find_update_cycle()),
            Model::MonotonicSnapshotRead => find_cycle(depends_on).or_else(|| self.find_snapshot_read_cycle()),
            _ => find_cycle(depends_on.clone())
                .or_else(|| self.find_missed_write(level, &depends_on.closure(), &visibility.closure())),
        }
    }

    /// A read that missed a write of somebody whom `level` makes visible there.
    fn find_missed_write(&self, level: Model, depends_on: &Relation, happened_before: &Relation) -> Option<Violation> {
        for (reader, reads) in self.subhistory.reads.iter().enumerate() {
            for read in reads {
                let is_visible = |writer: usize| match level {
                    Model::MonotonicAtomicView => {
                        reads.iter().any(|r| r.position < read.position && r.from == Some(writer))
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
                let mut missed_writer = self.subhistory.later_writers(read).filter(|writer| *writer != reader);
                if let Some(missed_writer) = missed_writer.find(|writer| is_visible(*writer)) {
                    return Some(Violation::MissedWrite { reader, key: read.key, missed: missed_writer });
                }
            }
        }
        None
    }

    /// On whom a transaction depended by what it did before a place.
    fn dependencies_before(&self, txn: usize, position: usize) -> impl Iterator<Item = usize> + '_ {
        let read =
            self.subhistory.reads[txn].iter().filter(move |read| read.position < position).filter_map(|read| read.from);
        let writes = self.subhistory.writes[txn].iter().filter(move |(_, writes)| **writes < position);
        read.chain(writes.filter_map(move |(key, _)| {
            let writers = &self.subhistory.versions[key];
            writers.iter().position(|writer| *writer == txn)?.checked_sub(1).map(|previous| writers[previous])
        }))
    }

    /// A cycle of transactions that write, or of these and one other.
    fn find_update_cycle(&self) -> Option<Violation> {
        let all_edges = self.ww.union(&self.wr).union(&self.rw);
        let has_writes = |txn: usize| !self.subhistory.writes[txn].is_empty();
        let size = self.subhistory.reads.len();
        (0..size).find_map(|reader| {
            let mut subgraph = Relation::new(size);
            let is_included = |txn: usize| txn == reader || has_writes(txn);
            for (from, to) in (0..size).flat_map(|from| (0..size).map(move |to| (from, to))) {
                if all_edges.contains(from, to) && is_included(from) && is_included(to) {
                    subgraph.add(from, to);
                }
            }
            subgraph.shortest_cycle().map(Violation::Cycle)
        })
    }

    /// A cycle where each read is by itself: one point in time must explain it, and later reads and the writes come later.
    fn find_snapshot_read_cycle(&self) -> Option<Violation> {
        let size = self.subhistory.reads.len();
        let reads: Vec<(usize, &Read)> = self
            .subhistory
            .reads
            .iter()
            .enumerate()
            .flat_map(|(txn, reads)| reads.iter().map(move |read| (txn, read)))
            .collect();
        let mut graph = Relation::new(size + reads.len());
        for writers in self.subhistory.versions.values() {
            writers.windows(2).for_each(|pair| graph.add(pair[0], pair[1]));
        }
        for (point, (reader, read)) in (size..).zip(&reads) {
            read.from.into_iter().for_each(|from| graph.add(from, point));
            self.subhistory.later_writers(read).next().into_iter().for_each(|next| graph.add(point, next));
            let next = reads.get(point - size + 1).filter(|(next, _)| next == reader);
            graph.add(point, if next.is_some() { point + 1 } else { *reader });
        }
        graph.shortest_cycle().map(|cycle| {
            let mut txns: Vec<usize> =
                cycle.into_iter().map(|node| if node < size { node } else { reads[node - size].0 }).collect();
            txns.dedup();
            Violation::Cycle(txns)
        })
    }
}

impl Subhistory {
    /// Who wrote the versions after the one that was read.
    fn later_writers(&self, read: &Read) -> impl Iterator<Item = usize> + '_ {
        let writers = self.versions.get(&read.key).map_or(&[][..], Vec::as_slice);
        let observed_position = read.from.and_then(|from| writers.iter().rposition(|writer| *writer == from));
        writers[observed_position.map_or(0, |observed_position| observed_position + 1)..].iter().copied()
    }

    /// Whether one wrote an earlier version of the key than the other, who wrote one too.
    fn precedes(&self, key: u32, first: usize, second: usize) -> bool {
        let position_of = |txn| self.versions.get(&key)?.iter().position(|writer| *writer == txn);
        position_of(second).is_some_and(|second| position_of(first).is_some_and(|first| first < second))
    }

    /// Whether a transaction wrote a later version of some key that `other` wrote.
    fn overwrites(&self, txn: usize, other: usize) -> bool {
        self.writes[txn].keys().any(|key| self.precedes(*key, other, txn))
    }
}
