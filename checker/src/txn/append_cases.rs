//! Detects list anomalies that need no cycle search, because they show up in a single read or in one list's append
//! order.

use std::collections::{BTreeMap, BTreeSet};

use super::analysis::Analysis;
use super::append::{List, Lists};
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
    appended: Vec<&'h Value>,
    /// The elements that the transaction has read so far. Appending one of them later is a future read.
    read_elements: BTreeSet<&'h Value>,
}

impl ExpectedList<'_> {
    fn allows(&self, list: &[Value]) -> bool {
        let rest = match self.last_read {
            Some(read) if list.len() == read.len() + self.appended.len() => {
                list.starts_with(read).then(|| &list[read.len()..])
            }
            Some(_) => None,
            None => list.len().checked_sub(self.appended.len()).map(|start| &list[start..]),
        };
        rest.is_some_and(|rest| rest.iter().eq(self.appended.iter().copied()))
    }
}

/// Finds transactions that contradict themselves. A read must be consistent with the transaction's own earlier reads
/// and appends, and must not return an element that the transaction appends later.
pub(crate) fn internal(txns: &Txns, analysis: &mut Analysis, findings: &mut Vec<Finding>) {
    for (txn, outcome) in txns.outcomes() {
        if outcome != TxnOutcome::Committed || txns.mops(txn).len() < 2 {
            continue;
        }
        let index = txns.index(txn);
        let mops = txns.mops(txn);
        let written_keys: BTreeSet<u32> = mops.iter().filter(|mop| mop.is_write).map(|mop| mop.key).collect();
        let mut expected: BTreeMap<u32, ExpectedList> = BTreeMap::new();
        for mop in mops {
            let key = txns.keys[mop.key as usize];
            let expected = expected.entry(mop.key).or_default();
            if mop.is_write {
                if expected.read_elements.contains(mop.value) {
                    let anomaly = TransactionAnomaly::FutureRead { reader: index, element: mop.value.clone() };
                    analysis.add_finding(key, anomaly, findings);
                }
                expected.appended.push(mop.value);
                continue;
            }
            let list = mop.value.as_list().unwrap_or(&[]);
            if !expected.allows(list) {
                let anomaly = TransactionAnomaly::Internal { reader: index, list: mop.value.clone() };
                analysis.add_finding(key, anomaly, findings);
            }
            if written_keys.contains(&mop.key) {
                expected.read_elements.extend(list);
            }
            expected.last_read = Some(list);
            expected.appended.clear();
        }
    }
}

/// Checks each read of one list for duplicate elements, elements that were never appended, aborted appends and
/// intermediate states. Also finds pairs of reads that disagree on the order.
pub(crate) fn check_reads(lists: &Lists, key: usize, analysis: &mut Analysis, findings: &mut Vec<Finding>) {
    let list = &lists.keys[key];
    let longest_defects = ReadDefects::find(list.longest, list, lists.txns);
    let longest_read = list.reads.iter().find(|(_, read)| read.len() == list.longest.len());
    for (reader, read) in &list.reads {
        let is_prefix = list.longest.starts_with(read);
        if let Some((other, _)) = longest_read.filter(|_| !is_prefix) {
            let seen = |txn: u32, read: &[Value]| (lists.txns.index(txn), Value::list(read.to_vec()));
            let reads = || [seen(*reader, read), seen(*other, list.longest)];
            // Copying long lists is expensive, and only the first few cases are kept.
            if analysis.has_room_for(Anomaly::IncompatibleOrder) {
                analysis.add_finding(lists.key(key), TransactionAnomaly::IncompatibleOrder(reads()), findings);
            }
        }
        let read_defects;
        let defects = if is_prefix {
            &longest_defects
        } else {
            read_defects = ReadDefects::find(read, list, lists.txns);
            &read_defects
        };
        defects.report(lists, key, *reader, read, analysis, findings);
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
    let Some(append) = read.last().and_then(|last| lists.keys[key].find_append(last)) else { return };
    if append.intermediate && append.txn != reader {
        let anomaly = TransactionAnomaly::IntermediateRead {
            reader: lists.txns.index(reader),
            writer: lists.txns.index(append.txn),
            element: append.element.clone(),
        };
        analysis.add_finding(lists.key(key), anomaly, findings);
    }
}

/// The position of the first invalid element of each kind in a read. Reads that are prefixes of the longest read reuse
/// its result.
struct ReadDefects {
    repeated: Option<usize>,
    garbage: Option<usize>,
    aborted: Option<usize>,
}

impl ReadDefects {
    fn find(read: &[Value], list: &List, txns: &Txns) -> ReadDefects {
        let mut positions: Vec<(&Value, usize)> = read.iter().zip(0..).collect();
        positions.sort_unstable();
        let repeated = positions.windows(2).filter(|pair| pair[0].0 == pair[1].0).map(|pair| pair[1].1).min();
        let first_position = |predicate: &dyn Fn(&Value) -> bool| read.iter().position(predicate);
        let garbage = first_position(&|element| list.find_append(element).is_none());
        let has_aborted_append = list.appends.iter().any(|append| txns.outcome(append.txn) == TxnOutcome::Aborted);
        let aborted =
            |element: &Value| list.find_append(element).is_some_and(|a| txns.outcome(a.txn) == TxnOutcome::Aborted);
        ReadDefects { repeated, garbage, aborted: if has_aborted_append { first_position(&aborted) } else { None } }
    }

    fn report(
        &self,
        lists: &Lists,
        key: usize,
        reader: u32,
        read: &[Value],
        analysis: &mut Analysis,
        findings: &mut Vec<Finding>,
    ) {
        let (b, key_name) = (lists.txns.index(reader), lists.key(key));
        let element_at = |position: Option<usize>| position.and_then(|position| read.get(position));
        if let Some(element) = element_at(self.repeated) {
            let anomaly = TransactionAnomaly::Duplicate { reader: b, element: element.clone() };
            analysis.add_finding(key_name, anomaly, findings);
        }
        if let Some(element) = element_at(self.garbage) {
            let anomaly = TransactionAnomaly::NeverAppended { reader: b, element: element.clone() };
            analysis.add_finding(key_name, anomaly, findings);
        }
        if let Some(element) = element_at(self.aborted) {
            let Some(append) = lists.keys[key].find_append(element) else { return };
            let a = lists.txns.index(append.txn);
            let anomaly = TransactionAnomaly::AbortedRead { reader: b, writer: a, element: element.clone() };
            analysis.add_finding(key_name, anomaly, findings);
        }
    }
}

/// Finds committed appends that follow aborted appends. Indeterminate appends in between are skipped, because they may
/// have either committed or aborted.
pub(crate) fn check_dirty_updates(lists: &Lists, key: usize, analysis: &mut Analysis, findings: &mut Vec<Finding>) {
    let mut aborted: Option<(u32, &Value)> = None;
    for (element, writer) in &lists.keys[key].order {
        let Some(writer) = writer else { continue };
        match lists.txns.outcome(*writer) {
            TxnOutcome::Aborted => aborted = Some((*writer, element)),
            TxnOutcome::Indeterminate => {}
            TxnOutcome::Committed => {
                let Some((aborted_txn, aborted_element)) = aborted.take() else { continue };
                let (a, b, key_name) = (lists.txns.index(aborted_txn), lists.txns.index(*writer), lists.key(key));
                let anomaly = TransactionAnomaly::DirtyUpdate {
                    committed: (b, (*element).clone()),
                    failed: (a, aborted_element.clone()),
                };
                analysis.add_finding(key_name, anomaly, findings);
            }
        }
    }
}
