//! Detects list anomalies that need no cycle search, because they show up in a single read or in one list's append
//! order.

use std::collections::{BTreeMap, BTreeSet};

use super::analysis::Analysis;
use super::append::{Append, List, Lists};
use super::decode::{TxnOutcome, Txns};
use super::findings::TransactionAnomaly;
use super::model::Anomaly;
use crate::Value;

/// A transaction's earlier operations on one list, which constrain its next read of that list.
#[derive(Default)]
struct ExpectedList<'h> {
    /// The result of the most recent read.
    last_read: Option<&'h [Value]>,
    /// The elements appended since the most recent read.
    appended_elements: Vec<&'h Value>,
    /// The elements that the transaction has read so far. Appending one of them later is a future read.
    read_elements: BTreeSet<&'h Value>,
}

impl ExpectedList<'_> {
    fn allows_read(&self, list: &[Value]) -> bool {
        strip_own_appends(list, &self.appended_elements)
            .is_some_and(|prefix| self.last_read.is_none_or(|read| read == prefix))
    }
}

/// Returns the part of `list` before `own_appends`, or `None` if `list` does not end with them.
pub(super) fn strip_own_appends<'h>(list: &'h [Value], own_appends: &[&Value]) -> Option<&'h [Value]> {
    let (prefix, suffix) = list.split_at(list.len().checked_sub(own_appends.len())?);
    suffix.iter().eq(own_appends.iter().copied()).then_some(prefix)
}

/// Finds transactions that contradict themselves. A read must be consistent with the transaction's own earlier reads
/// and appends, and must not return an element that the transaction appends later.
pub(crate) fn check_internal_consistency(lists: &Lists, analysis: &mut Analysis) {
    let txns = lists.txns;
    for txn in txns.committed().filter(|txn| txns.mops(*txn).len() > 1) {
        let index = txns.history_index(txn);
        let mops = txns.mops(txn);
        let written_keys: BTreeSet<u32> = mops.iter().filter(|mop| mop.is_write).map(|mop| mop.key).collect();
        let mut expected_lists: BTreeMap<u32, ExpectedList> = BTreeMap::new();
        for mop in mops {
            let key = txns.keys[mop.key as usize];
            let expected_list = expected_lists.entry(mop.key).or_default();
            if mop.is_write {
                let is_only_append = || lists.by_key[mop.key as usize].append_count(mop.value, txns) == 1;
                if expected_list.read_elements.contains(mop.value) && is_only_append() {
                    let anomaly = TransactionAnomaly::FutureRead { reader: index, element: mop.value.clone() };
                    analysis.add_typed_anomaly(key, anomaly);
                }
                expected_list.appended_elements.push(mop.value);
                continue;
            }
            let list = mop.list();
            if !expected_list.allows_read(list) {
                let anomaly = TransactionAnomaly::Internal { reader: index, list: mop.value.clone() };
                analysis.add_typed_anomaly(key, anomaly);
            }
            if written_keys.contains(&mop.key) {
                expected_list.read_elements.extend(list);
            }
            expected_list.last_read = Some(list);
            expected_list.appended_elements.clear();
        }
    }
}

/// Checks the reads and appends of every list.
pub(crate) fn check_lists(lists: &Lists, analysis: &mut Analysis) {
    for (list, key) in lists.by_key.iter().zip(&lists.txns.keys) {
        let mut checker = ListChecker { txns: lists.txns, list, key, analysis };
        checker.check_reads();
        checker.check_append_order();
        checker.check_dirty_updates();
    }
}

/// Reports the anomalies of one list.
struct ListChecker<'a> {
    txns: &'a Txns<'a>,
    list: &'a List<'a>,
    key: &'a Value,
    analysis: &'a mut Analysis,
}

impl ListChecker<'_> {
    fn report(&mut self, anomaly: TransactionAnomaly) {
        self.analysis.add_typed_anomaly(self.key, anomaly);
    }

    /// Checks each read of one list for duplicate elements, elements that were never appended, aborted appends and
    /// intermediate states. Also finds pairs of reads that disagree on the order.
    fn check_reads(&mut self) {
        let list = self.list;
        let longest_defects = ReadDefects::find(list.longest_read, list, self.txns);
        let longest_read = list.reads.iter().find(|(_, read)| read.len() == list.longest_read.len());
        for (reader, read) in &list.reads {
            let is_prefix = list.longest_read.starts_with(read);
            if let Some((longest_reader, _)) = longest_read.filter(|_| !is_prefix) {
                let index_and_list =
                    |txn: u32, read: &[Value]| (self.txns.history_index(txn), Value::list(read.to_vec()));
                let reads = || [index_and_list(*reader, read), index_and_list(*longest_reader, list.longest_read)];
                // Copying long lists is expensive, and only the first few cases are kept.
                if self.analysis.has_room_for(Anomaly::IncompatibleOrder) {
                    self.report(TransactionAnomaly::IncompatibleOrder(reads()));
                }
            }
            let defects = if is_prefix { &longest_defects } else { &ReadDefects::find(read, list, self.txns) };
            self.report_defects(defects, *reader, read);
            self.check_intermediate_read(*reader, read);
        }
    }

    fn check_intermediate_read(&mut self, reader: u32, read: &[Value]) {
        let Some(append) = read.last().and_then(|last| self.list.find_append(last)) else { return };
        if append.is_intermediate && append.txn != reader && self.list.append_count(append.element, self.txns) < 2 {
            self.report(TransactionAnomaly::IntermediateRead {
                reader: self.txns.history_index(reader),
                writer: self.txns.history_index(append.txn),
                element: append.element.clone(),
            });
        }
    }

    /// Adds a finding for each anomaly in the list that `reader` read.
    fn report_defects(&mut self, defects: &ReadDefects, reader: u32, read: &[Value]) {
        let reader = self.txns.history_index(reader);
        let element_at = |position: Option<usize>| position.and_then(|position| read.get(position));
        if let Some(element) = element_at(defects.duplicate_position) {
            self.report(TransactionAnomaly::Duplicate { reader, element: element.clone() });
        }
        if let Some(element) = element_at(defects.garbage_position) {
            self.report(TransactionAnomaly::NeverAppended { reader, element: element.clone() });
        }
        if let Some(element) = element_at(defects.first_aborted_write) {
            let Some(append) = self.list.find_append(element) else { return };
            let writer = self.txns.history_index(append.txn);
            self.report(TransactionAnomaly::AbortedRead { reader, writer, element: element.clone() });
        }
    }

    /// Finds a read that has an element of a transaction, but not the transaction's previous element before it. The
    /// dependency graph cannot show this, because it has no edges within a transaction.
    fn check_append_order(&mut self) {
        let list = self.list;
        let is_misplaced = |append: &&Append| {
            let previous = append.previous_element.and_then(|element| list.find_append(element));
            let (Some(previous), Some(position)) = (previous, append.position) else { return false };
            previous.position.is_none_or(|previous_position| previous_position > position)
        };
        let Some(append) = list.appends.iter().find(is_misplaced) else { return };

        // The list has no single order if its reads disagree, or if an element does not identify one append.
        let has_one_order = list.reads.iter().all(|(_, read)| list.longest_read.starts_with(read));
        let has_duplicates = list.appends.windows(2).any(|pair| pair[0].element == pair[1].element);
        let reader = list.reads.iter().find(|(_, read)| read.contains(append.element));
        if let (Some((reader, _)), Some(previous), true) =
            (reader, append.previous_element, has_one_order && !has_duplicates)
        {
            self.report(TransactionAnomaly::AppendOrder {
                reader: self.txns.history_index(*reader),
                writer: self.txns.history_index(append.txn),
                elements: [previous.clone(), append.element.clone()],
            });
        }
    }

    /// Finds committed appends that follow aborted appends. Indeterminate appends in between are skipped, because they
    /// may have either committed or aborted.
    fn check_dirty_updates(&mut self) {
        let mut last_aborted_append: Option<(u32, &Value)> = None;
        for (element, writer) in &self.list.element_order {
            let Some(writer) = writer else { continue };
            match self.txns.outcome(*writer) {
                TxnOutcome::Aborted => last_aborted_append = Some((*writer, element)),
                TxnOutcome::Indeterminate => {}
                TxnOutcome::Committed => {
                    let Some((aborted_txn, aborted_element)) = last_aborted_append.take() else { continue };
                    self.report(TransactionAnomaly::DirtyUpdate {
                        committed_append: (self.txns.history_index(*writer), (*element).clone()),
                        failed_append: (self.txns.history_index(aborted_txn), aborted_element.clone()),
                    });
                }
            }
        }
    }
}

/// The position of the first invalid element of each kind in a read. Reads that are prefixes of the longest read reuse
/// its result.
struct ReadDefects {
    duplicate_position: Option<usize>,
    garbage_position: Option<usize>,
    first_aborted_write: Option<usize>,
}

impl ReadDefects {
    fn find(read: &[Value], list: &List, txns: &Txns) -> ReadDefects {
        let mut positions: Vec<(&Value, usize)> = read.iter().zip(0..).collect();
        positions.sort_unstable();
        let repeats = positions.chunk_by(|a, b| a.0 == b.0).filter(|copies| copies.len() > 1);
        let surplus_copies = repeats.filter_map(|copies| copies.get(list.append_count(copies[0].0, txns).max(1)));
        let duplicate_position = surplus_copies.map(|(_, position)| *position).min();
        let first_position = |predicate: &dyn Fn(&Value) -> bool| read.iter().position(predicate);
        let garbage_position = first_position(&|element| list.find_append(element).is_none());
        let has_aborted_append = list.appends.iter().any(|append| txns.is_aborted(append.txn));
        let is_aborted = |element: &Value| list.find_append(element).is_some_and(|a| txns.is_aborted(a.txn));
        ReadDefects {
            duplicate_position,
            garbage_position,
            first_aborted_write: if has_aborted_append { first_position(&is_aborted) } else { None },
        }
    }
}
