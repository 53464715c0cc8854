//! Detects list anomalies that need no cycle search, because they show up in a single read or in one list's append
//! order.

use std::collections::{BTreeMap, BTreeSet};

use super::analysis::Analysis;
use super::append::{Append, List, Lists};
use super::decode::{TxnOutcome, Txns};
use super::model::Anomaly;
use crate::Value;
use crate::finding::Finding;
use crate::finding::transactions::TransactionAnomaly;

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
        let own_suffix = match self.last_read {
            Some(read) if list.len() == read.len() + self.appended_elements.len() => {
                list.starts_with(read).then(|| &list[read.len()..])
            }
            Some(_) => None,
            None => list.len().checked_sub(self.appended_elements.len()).map(|start| &list[start..]),
        };
        own_suffix.is_some_and(|own_suffix| own_suffix.iter().eq(self.appended_elements.iter().copied()))
    }
}

/// Finds transactions that contradict themselves. A read must be consistent with the transaction's own earlier reads
/// and appends, and must not return an element that the transaction appends later.
pub(crate) fn check_internal_consistency(lists: &Lists, analysis: &mut Analysis, findings: &mut Vec<Finding>) {
    let txns = lists.txns;
    for (txn, outcome) in txns.outcomes() {
        if outcome != TxnOutcome::Committed || txns.mops(txn).len() < 2 {
            continue;
        }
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
                    analysis.add_finding(key, anomaly, findings);
                }
                expected_list.appended_elements.push(mop.value);
                continue;
            }
            let list = mop.value.as_list().unwrap_or(&[]);
            if !expected_list.allows_read(list) {
                let anomaly = TransactionAnomaly::Internal { reader: index, list: mop.value.clone() };
                analysis.add_finding(key, anomaly, findings);
            }
            if written_keys.contains(&mop.key) {
                expected_list.read_elements.extend(list);
            }
            expected_list.last_read = Some(list);
            expected_list.appended_elements.clear();
        }
    }
}

/// Checks each read of one list for duplicate elements, elements that were never appended, aborted appends and
/// intermediate states. Also finds pairs of reads that disagree on the order.
pub(crate) fn check_reads(lists: &Lists, key: usize, analysis: &mut Analysis, findings: &mut Vec<Finding>) {
    let list = &lists.by_key[key];
    let longest_defects = ReadDefects::find(list.longest_read, list, lists.txns);
    let longest_read = list.reads.iter().find(|(_, read)| read.len() == list.longest_read.len());
    for (reader, read) in &list.reads {
        let is_prefix = list.longest_read.starts_with(read);
        if let Some((longest_reader, _)) = longest_read.filter(|_| !is_prefix) {
            let index_and_list = |txn: u32, read: &[Value]| (lists.txns.history_index(txn), Value::list(read.to_vec()));
            let reads = || [index_and_list(*reader, read), index_and_list(*longest_reader, list.longest_read)];
            // Copying long lists is expensive, and only the first few cases are kept.
            if analysis.has_room_for(Anomaly::IncompatibleOrder) {
                analysis.add_finding(lists.original_key(key), TransactionAnomaly::IncompatibleOrder(reads()), findings);
            }
        }
        let read_defects;
        let defects = if is_prefix {
            &longest_defects
        } else {
            read_defects = ReadDefects::find(read, list, lists.txns);
            &read_defects
        };
        defects.add_findings(lists, key, *reader, read, analysis, findings);
        check_intermediate_read(lists, key, *reader, read, analysis, findings);
    }
}

fn check_intermediate_read(
    lists: &Lists,
    key: usize,
    reader: u32,
    read: &[Value],
    analysis: &mut Analysis,
    findings: &mut Vec<Finding>,
) {
    let Some(append) = read.last().and_then(|last| lists.by_key[key].find_append(last)) else { return };
    if append.is_intermediate && append.txn != reader && lists.by_key[key].append_count(append.element, lists.txns) < 2
    {
        let anomaly = TransactionAnomaly::IntermediateRead {
            reader: lists.txns.history_index(reader),
            writer: lists.txns.history_index(append.txn),
            element: append.element.clone(),
        };
        analysis.add_finding(lists.original_key(key), anomaly, findings);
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

    /// Adds a finding for each anomaly in the list that `reader` read from `key`.
    fn add_findings(
        &self,
        lists: &Lists,
        key: usize,
        reader: u32,
        read: &[Value],
        analysis: &mut Analysis,
        findings: &mut Vec<Finding>,
    ) {
        let (reader_index, key_name) = (lists.txns.history_index(reader), lists.original_key(key));
        let element_at = |position: Option<usize>| position.and_then(|position| read.get(position));
        if let Some(element) = element_at(self.duplicate_position) {
            let anomaly = TransactionAnomaly::Duplicate { reader: reader_index, element: element.clone() };
            analysis.add_finding(key_name, anomaly, findings);
        }
        if let Some(element) = element_at(self.garbage_position) {
            let anomaly = TransactionAnomaly::NeverAppended { reader: reader_index, element: element.clone() };
            analysis.add_finding(key_name, anomaly, findings);
        }
        if let Some(element) = element_at(self.first_aborted_write) {
            let Some(append) = lists.by_key[key].find_append(element) else { return };
            let writer_index = lists.txns.history_index(append.txn);
            let anomaly = TransactionAnomaly::AbortedRead {
                reader: reader_index,
                writer: writer_index,
                element: element.clone(),
            };
            analysis.add_finding(key_name, anomaly, findings);
        }
    }
}

/// Finds a read that has an element of a transaction, but not the transaction's previous element before it. The
/// dependency graph cannot show this, because it has no edges within a transaction.
pub(crate) fn check_append_order(lists: &Lists, key: usize, analysis: &mut Analysis, findings: &mut Vec<Finding>) {
    let list = &lists.by_key[key];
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
        let anomaly = TransactionAnomaly::AppendOrder {
            reader: lists.txns.history_index(*reader),
            writer: lists.txns.history_index(append.txn),
            elements: [previous.clone(), append.element.clone()],
        };
        analysis.add_finding(lists.original_key(key), anomaly, findings);
    }
}

/// Finds committed appends that follow aborted appends. Indeterminate appends in between are skipped, because they may
/// have either committed or aborted.
pub(crate) fn check_dirty_updates(lists: &Lists, key: usize, analysis: &mut Analysis, findings: &mut Vec<Finding>) {
    let mut last_aborted_append: Option<(u32, &Value)> = None;
    for (element, writer) in &lists.by_key[key].element_order {
        let Some(writer) = writer else { continue };
        match lists.txns.outcome(*writer) {
            TxnOutcome::Aborted => last_aborted_append = Some((*writer, element)),
            TxnOutcome::Indeterminate => {}
            TxnOutcome::Committed => {
                let Some((aborted_txn, aborted_element)) = last_aborted_append.take() else { continue };
                let (aborted_index, committed_index, key_name) =
                    (lists.txns.history_index(aborted_txn), lists.txns.history_index(*writer), lists.original_key(key));
                let anomaly = TransactionAnomaly::DirtyUpdate {
                    committed_append: (committed_index, (*element).clone()),
                    failed_append: (aborted_index, aborted_element.clone()),
                };
                analysis.add_finding(key_name, anomaly, findings);
            }
        }
    }
}
