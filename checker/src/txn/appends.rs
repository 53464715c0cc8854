//! A memory-efficient strict serializability check for simple list-append histories. A million transactions fit in a
//! few hundred megabytes. Violations are explained separately by [`analyze`](super::analyze_list_append).

use std::collections::BTreeSet;

use super::graph::{GraphBuilder, PROCESS, RW, WR, WW};
use crate::hash::HashMap;
use crate::history::compact::{HistorySize, to_u32};
use crate::sort;

/// A compact history of committed list-append transactions, in which all reads of a list agree on the order of its
/// elements.
#[derive(Clone, Debug, Default)]
pub struct CompactAppendHistory {
    txns: Vec<Txn>,
    steps: Vec<Step>,
    /// Maps each key to its index in `lists`, which holds the longest read of each list.
    list_ids: HashMap<i64, u32>,
    lists: Vec<Vec<i64>>,
    element_count: usize,
}

#[derive(Clone, Copy, Debug)]
struct Txn {
    process: u32,
    invoked_at: u32,
    completed_at: u32,
    /// The index of the transaction's first step in `steps`.
    first_step: u32,
}

#[derive(Clone, Copy, Debug)]
struct Step {
    /// The index of the list in `lists`.
    list_id: u32,
    kind: StepKind,
}

#[derive(Clone, Copy, Debug)]
enum StepKind {
    Append(i64),
    /// A read that returned this many elements.
    Read(u32),
}

/// The transactions that appended to and read one list.
#[derive(Default)]
struct ListAccesses {
    /// The elements that were read, as `(element, position)`, sorted by element.
    positions: Vec<(i64, u32)>,
    /// The transaction that appended the element at each position.
    writers: Vec<Option<u32>>,
    /// The appends that were never read, as `(element, transaction)`.
    unread_appends: Vec<(i64, u32)>,
    /// The most recently indexed append, as `(transaction, position)`. The position is `None` if it was never read.
    last_append: Option<(usize, Option<usize>)>,
    /// The reads, as `(number of elements read, transaction)`.
    readers: Vec<(u32, u32)>,
}

impl CompactAppendHistory {
    pub(crate) fn size_bytes(&self) -> usize {
        let txn_bytes = self.txns.len() * size_of::<Txn>() + self.steps.len() * size_of::<Step>();
        txn_bytes + self.element_count * size_of::<i64>() + self.lists.len() * 64
    }

    /// Starts a transaction. The steps added next belong to it. `invoked_at` and `completed_at` are event positions in
    /// the history.
    pub(crate) fn begin_txn(&mut self, process: u32, invoked_at: u32, completed_at: u32) {
        self.txns.push(Txn { process, invoked_at, completed_at, first_step: to_u32(self.steps.len()) });
    }

    fn intern_list(&mut self, key: i64) -> u32 {
        let next_id = to_u32(self.lists.len());
        let list_id = *self.list_ids.entry(key).or_insert(next_id);
        if list_id == next_id {
            self.lists.push(Vec::new());
        }
        list_id
    }

    pub(crate) fn record_append(&mut self, key: i64, element: i64) {
        let list_id = self.intern_list(key);
        self.steps.push(Step { list_id, kind: StepKind::Append(element) });
    }

    /// Records a read. Returns `None` if its element order conflicts with an earlier read.
    pub(crate) fn record_read(&mut self, key: i64, elements: &[i64]) -> Option<()> {
        let list = self.intern_list(key);
        let longest_read = &mut self.lists[list as usize];
        if elements.len() > longest_read.len() {
            elements.starts_with(longest_read).then_some(())?;
            self.element_count += elements.len() - longest_read.len();
            longest_read.extend_from_slice(&elements[longest_read.len()..]);
        } else if !longest_read.starts_with(elements) {
            return None;
        }
        self.steps.push(Step { list_id: list, kind: StepKind::Read(to_u32(elements.len())) });
        Some(())
    }

    /// Returns the size of the history.
    pub fn size(&self) -> HistorySize {
        let processes = sort::unique(self.txns.iter().map(|txn| txn.process));
        HistorySize { operations: self.txns.len() as u64, processes: processes.len(), keys: 1 }
    }

    fn steps_of(&self, txn: usize) -> &[Step] {
        let end = self.txns.get(txn + 1).map_or(self.steps.len(), |next| next.first_step as usize);
        &self.steps[self.txns[txn].first_step as usize..end]
    }

    /// Returns the keys of all lists used by transactions that are internally inconsistent or part of a dependency
    /// cycle. Analyzing only these lists finds the same anomalies, because no transaction in a cycle touches another
    /// list.
    ///
    /// The set is empty if the history is strictly serializable. Returns `None` if this check cannot decide, or if the
    /// history has no read of an element.
    pub fn anomalous_keys(self) -> Option<BTreeSet<i64>> {
        // Transactions may complete in a different order than they were invoked.
        let has_reads = self.steps.iter().any(|step| matches!(step.kind, StepKind::Read(1..)));
        let list_accesses = self.index_lists().filter(|_| has_reads)?;
        let mut suspect_txns: Vec<usize> =
            (0..self.txns.len()).filter(|txn| !self.is_consistent(*txn, &list_accesses)).collect();
        let mut graph = GraphBuilder::new(self.txns.len());
        for list in list_accesses {
            list.add_edges(&mut graph);
        }
        let mut last_txn_by_process: HashMap<u32, u32> = HashMap::default();
        let mut time_points = Vec::with_capacity(2 * self.txns.len());
        for (txn_id, txn) in (0..).zip(&self.txns) {
            if let Some(previous) = last_txn_by_process.insert(txn.process, txn_id) {
                graph.add_edge(previous, txn_id, PROCESS);
            }
            time_points.extend([(txn.invoked_at as usize, txn_id, false), (txn.completed_at as usize, txn_id, true)]);
        }
        graph.add_real_time_edges(time_points);
        let cyclic_nodes = graph.build().cyclic_components(u8::MAX).into_iter().flatten();
        suspect_txns.extend(cyclic_nodes.map(|node| node as usize).filter(|node| *node < self.txns.len()));
        let suspect_list_ids: BTreeSet<u32> =
            suspect_txns.into_iter().flat_map(|txn| self.steps_of(txn)).map(|step| step.list_id).collect();
        Some(self.list_ids.iter().filter(|(_, list)| suspect_list_ids.contains(list)).map(|(key, _)| *key).collect())
    }

    /// Finds the writers and readers of each list. Returns `None` if an element is duplicated, was read but never
    /// appended, or does not follow the previous element of its transaction.
    fn index_lists(&self) -> Option<Vec<ListAccesses>> {
        let mut lists: Vec<ListAccesses> = self
            .lists
            .iter()
            .map(|order| {
                let mut positions: Vec<(i64, u32)> = order.iter().copied().zip(0..).collect();
                positions.sort_unstable();
                ListAccesses { positions, writers: vec![None; order.len()], ..ListAccesses::default() }
            })
            .collect();
        for txn in 0..self.txns.len() {
            for step in self.steps_of(txn) {
                let list = &mut lists[step.list_id as usize];
                match step.kind {
                    StepKind::Append(element) => list.index_append(txn, element)?,
                    StepKind::Read(length) => list.readers.push((length, to_u32(txn))),
                }
            }
        }
        let all_unique = |elements: &[(i64, u32)]| elements.windows(2).all(|pair| pair[0].0 != pair[1].0);
        let is_well_formed = |list: &ListAccesses| {
            list.writers.iter().all(Option::is_some) && all_unique(&list.positions) && all_unique(&list.unread_appends)
        };
        for list in &mut lists {
            list.unread_appends.sort_unstable();
        }
        lists.iter().all(is_well_formed).then_some(lists)
    }

    /// Returns whether each read of `txn` is consistent with the transaction's own earlier steps, and sees no
    /// intermediate state of another transaction.
    fn is_consistent(&self, txn: usize, lists: &[ListAccesses]) -> bool {
        let steps = self.steps_of(txn);
        steps.iter().enumerate().all(|(index, step)| {
            let StepKind::Read(length) = step.kind else { return true };
            let (list, length) = (&lists[step.list_id as usize], length as usize);
            let earlier_steps = || steps[..index].iter().rev().filter(|other| other.list_id == step.list_id);
            let own_appends: Vec<i64> = earlier_steps()
                .map_while(|other| if let StepKind::Append(element) = other.kind { Some(element) } else { None })
                .collect();
            let order = &self.lists[step.list_id as usize];
            let Some(prefix_len) = length.checked_sub(own_appends.len()) else { return false };
            let matches_previous_read = earlier_steps().find_map(|other| match other.kind {
                StepKind::Read(length) => Some(length as usize == prefix_len),
                StepKind::Append(_) => None,
            });
            // If the read ends with another transaction's element, it must include all of that transaction's appends to
            // this list.
            let is_intermediate =
                length > 0 && length < order.len() && list.writers[length - 1] == list.writers[length];
            let ends_with_own_append = length > 0 && list.writers[length - 1] == Some(to_u32(txn));
            // The read ends with an element that this transaction appends only later.
            let is_future_read = ends_with_own_append && own_appends.is_empty() && matches_previous_read.is_none();
            !is_future_read
                && matches_previous_read.unwrap_or(true)
                && order[prefix_len..length].iter().eq(own_appends.iter().rev())
                && (ends_with_own_append || !is_intermediate && !list.last_writer_has_unread_append(length))
        })
    }
}

impl ListAccesses {
    /// Records an append. Returns `None` if its element already has a writer, or if it was read at another position
    /// than directly after the previous element of `txn`.
    fn index_append(&mut self, txn: usize, element: i64) -> Option<()> {
        let position = self.position_of(element);
        let previous_append = self.last_append.replace((txn, position));
        let Some(position) = position else {
            self.unread_appends.push((element, to_u32(txn)));
            return Some(());
        };

        let is_in_order = previous_append.is_none_or(|(previous_txn, previous_position)| {
            previous_txn != txn || previous_position.is_some_and(|previous| previous + 1 == position)
        });
        (is_in_order && self.writers[position].replace(to_u32(txn)).is_none()).then_some(())
    }

    fn position_of(&self, element: i64) -> Option<usize> {
        let index = self.positions.partition_point(|(other, _)| *other < element);
        self.positions.get(index).filter(|(other, _)| *other == element).map(|(_, position)| *position as usize)
    }

    /// Returns whether a read of `length` elements reaches the end of the known order, and the writer of its last
    /// element also made an unread append.
    fn last_writer_has_unread_append(&self, length: usize) -> bool {
        length == self.writers.len()
            && length > 0
            && self.unread_appends.iter().any(|(_, txn)| Some(*txn) == self.writers[length - 1])
    }

    fn add_edges(mut self, graph: &mut GraphBuilder) {
        self.readers.sort_unstable();
        let writers: Vec<u32> = self.writers.into_iter().flatten().collect();
        for pair in writers.windows(2) {
            graph.add_edge(pair[0], pair[1], WW);
        }
        for (length, reader) in &self.readers {
            let length = *length as usize;
            if let Some(writer) = length.checked_sub(1).map(|last| writers[last]) {
                graph.add_edge(writer, *reader, WR);
            }
            if let Some(next) = writers.get(length) {
                graph.add_edge(*reader, *next, RW);
            }
        }
        let full_readers = self.readers.iter().filter(|(length, _)| *length as usize == writers.len());
        let full_readers: Vec<u32> = full_readers.map(|(_, reader)| *reader).collect();
        let unread_writers: Vec<u32> = self.unread_appends.iter().map(|(_, txn)| *txn).collect();
        graph.connect_all(writers.last().copied().as_slice(), &unread_writers, WW);
        graph.connect_all(&full_readers, &unread_writers, RW);
    }
}
