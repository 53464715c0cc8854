//! Proves that a list-append history has no anomaly, in a fraction of the time that [`append`](super::append) needs to
//! search for each kind of anomaly. The proof applies only if every transaction committed.

use super::analysis::add_order_edges;
use super::decode::{Mop, TxnOutcome, Txns};
use super::graph::{GraphBuilder, RW, WR, WW};
use crate::Value;
use crate::history::to_u32;

/// The transactions that appended to and read one list.
#[derive(Default)]
struct ListAccesses<'h> {
    /// The longest read.
    order: &'h [Value],
    /// The elements that were read, as `(element, position)`, sorted by element.
    positions: Vec<(&'h Value, u32)>,
    /// The transaction that appended the element at each position.
    writers: Vec<Option<u32>>,
    /// The appends that were never read, as `(element, transaction)`.
    unread_appends: Vec<(&'h Value, u32)>,
    /// The most recently indexed append, as `(transaction, position)`. The position is `None` if it was never read.
    last_append: Option<(u32, Option<usize>)>,
    /// The reads, as `(number of elements read, transaction)`.
    readers: Vec<(u32, u32)>,
}

/// Returns `true` only if the transactions are strictly serializable. `false` proves nothing.
pub(super) fn is_clean(txns: &Txns<'_>) -> bool {
    if txns.outcomes().any(|(_, outcome)| outcome != TxnOutcome::Committed) {
        return false;
    }
    let Some(lists) = index_lists(txns) else { return false };
    if !txns.committed().all(|txn| is_consistent(txn, txns.mops(txn), &lists)) {
        return false;
    }

    let mut graph = GraphBuilder::new(txns.by_id.len());
    for list in lists {
        list.add_edges(&mut graph);
    }
    add_order_edges(txns, &mut graph);
    graph.build().cyclic_components(u8::MAX).is_empty()
}

/// Finds the writers and readers of each list. Returns `None` if two reads disagree on the order, or if an element is
/// duplicated, was read but never appended, or does not follow the previous element of its transaction.
fn index_lists<'h>(txns: &Txns<'h>) -> Option<Vec<ListAccesses<'h>>> {
    let mops = || txns.committed().flat_map(|txn| txns.mops(txn).iter().map(move |mop| (txn, mop)));
    let mut lists: Vec<ListAccesses<'h>> = txns.keys.iter().map(|_| ListAccesses::default()).collect();

    for (txn, read) in mops().filter(|(_, mop)| !mop.is_write) {
        if !lists[read.key as usize].index_read(txn, read) {
            return None;
        }
    }
    for list in &mut lists {
        list.positions = list.order.iter().zip(0..).collect();
        list.positions.sort_unstable();
        list.writers = vec![None; list.order.len()];
    }

    for (txn, append) in mops().filter(|(_, mop)| mop.is_write) {
        if !lists[append.key as usize].index_append(txn, append.value) {
            return None;
        }
    }
    for list in &mut lists {
        list.unread_appends.sort_unstable();
    }

    let all_unique = |elements: &[(&Value, u32)]| elements.windows(2).all(|pair| pair[0].0 != pair[1].0);
    let is_well_formed = |list: &ListAccesses<'_>| {
        list.writers.iter().all(Option::is_some) && all_unique(&list.positions) && all_unique(&list.unread_appends)
    };
    lists.iter().all(is_well_formed).then_some(lists)
}

/// Returns whether each read of `txn` is consistent with the transaction's own earlier steps, and sees no intermediate
/// state of another transaction.
fn is_consistent(txn: u32, mops: &[Mop<'_>], lists: &[ListAccesses<'_>]) -> bool {
    mops.iter().enumerate().filter(|(_, mop)| !mop.is_write).all(|(index, read)| {
        let list = &lists[read.key as usize];
        let length = read.list().len();
        let earlier_mops = mops[..index].iter().rev().filter(|other| other.key == read.key);
        let own_appends = earlier_mops.clone().take_while(|other| other.is_write).map(|append| append.value);
        let Some(prefix_len) = length.checked_sub(own_appends.clone().count()) else { return false };
        let previous_read = earlier_mops.clone().find(|other| !other.is_write);

        // If the read ends with another transaction's element, it must include all of that transaction's appends to
        // this list.
        let is_intermediate =
            length > 0 && length < list.order.len() && list.writers[length - 1] == list.writers[length];
        let ends_with_own_append = length > 0 && list.writers[length - 1] == Some(txn);
        // The read ends with an element that this transaction appends only later.
        let is_future_read = ends_with_own_append && prefix_len == length && previous_read.is_none();
        !is_future_read
            && previous_read.is_none_or(|previous| previous.list().len() == prefix_len)
            && list.order[prefix_len..length].iter().rev().eq(own_appends)
            && (ends_with_own_append || !is_intermediate && !list.last_writer_has_unread_append(length))
    })
}

impl<'h> ListAccesses<'h> {
    /// Records a read. Returns `false` if it is not a list, or if its order conflicts with an earlier read.
    fn index_read(&mut self, txn: u32, read: &Mop<'h>) -> bool {
        let elements = read.list();
        let agrees = elements.iter().zip(self.order).all(|(element, known)| element == known);
        if elements.len() > self.order.len() {
            self.order = elements;
        }
        self.readers.push((to_u32(elements.len()), txn));
        agrees && matches!(read.value, Value::Nil | Value::List(_))
    }

    /// Records an append. Returns `false` if its element already has a writer, or if it was read at another position
    /// than directly after the previous element of `txn`.
    fn index_append(&mut self, txn: u32, element: &'h Value) -> bool {
        let position = self.position_of(element);
        let previous_append = self.last_append.replace((txn, position));
        let Some(position) = position else {
            self.unread_appends.push((element, txn));
            return true;
        };

        let is_in_order = previous_append.is_none_or(|(previous_txn, previous_position)| {
            previous_txn != txn || previous_position.is_some_and(|previous| previous + 1 == position)
        });
        is_in_order && self.writers[position].replace(txn).is_none()
    }

    fn position_of(&self, element: &Value) -> Option<usize> {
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
