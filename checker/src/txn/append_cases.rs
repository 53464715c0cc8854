//! The anomalies of lists that need no cycle: they show in one read, or in one order of appends.

use std::collections::{BTreeMap, BTreeSet};

use super::analysis::Analysis;
use super::append::{List, Lists};
use super::decode::{Fate, Txns};
use super::model::Anomaly;
use crate::Value;
use crate::finding::Finding;
use crate::finding::transactions::TransactionAnomaly;

/// What a transaction must read next in a list, by what it did to it so far.
#[derive(Default)]
struct Seen<'h> {
    /// The last read.
    read: Option<&'h [Value]>,
    /// The appends since.
    appended: Vec<&'h Value>,
    /// Elements read so far that this transaction had not appended by then.
    foreign: BTreeSet<&'h Value>,
}

impl Seen<'_> {
    fn allows(&self, list: &[Value]) -> bool {
        let rest = match self.read {
            Some(read) if list.len() == read.len() + self.appended.len() => {
                list.starts_with(read).then(|| &list[read.len()..])
            }
            Some(_) => None,
            None => list.len().checked_sub(self.appended.len()).map(|start| &list[start..]),
        };
        rest.is_some_and(|rest| rest.iter().eq(self.appended.iter().copied()))
    }
}

/// Transactions that contradict themselves: reads that don't follow from the transaction's own earlier reads and
/// appends, and reads of what it appended only later.
pub(crate) fn internal(txns: &Txns, analysis: &mut Analysis, findings: &mut Vec<Finding>) {
    for (txn, fate) in txns.fates() {
        if fate != Fate::Committed || txns.mops(txn).len() < 2 {
            continue;
        }
        let index = txns.index(txn);
        let mops = txns.mops(txn);
        let written: BTreeSet<u32> = mops.iter().filter(|mop| mop.write).map(|mop| mop.key).collect();
        let mut seen: BTreeMap<u32, Seen> = BTreeMap::new();
        for mop in mops {
            let key = txns.keys[mop.key as usize];
            let seen = seen.entry(mop.key).or_default();
            if mop.write {
                if seen.foreign.contains(mop.value) {
                    let anomaly = TransactionAnomaly::FutureRead { reader: index, element: mop.value.clone() };
                    analysis.add_finding(key, anomaly, findings);
                }
                seen.appended.push(mop.value);
                continue;
            }
            let list = mop.value.as_list().unwrap_or(&[]);
            if !seen.allows(list) {
                let anomaly = TransactionAnomaly::Internal { reader: index, list: mop.value.clone() };
                analysis.add_finding(key, anomaly, findings);
            }
            if written.contains(&mop.key) {
                seen.foreign.extend(list);
            }
            seen.read = Some(list);
            seen.appended.clear();
        }
    }
}

/// What single reads of a list show: repeated elements, elements from nowhere, of aborted transactions, or from
/// within one; and two reads that no one order explains.
pub(crate) fn reads(lists: &Lists, key: usize, analysis: &mut Analysis, findings: &mut Vec<Finding>) {
    let list = &lists.keys[key];
    let longest = Faults::of(list.longest, list, lists.txns);
    let first = list.reads.iter().find(|(_, read)| read.len() == list.longest.len());
    for (reader, read) in &list.reads {
        let prefix = list.longest.starts_with(read);
        if let Some((other, _)) = first.filter(|_| !prefix) {
            let seen = |txn: u32, read: &[Value]| (lists.txns.index(txn), Value::list(read.to_vec()));
            let reads = || [seen(*reader, read), seen(*other, list.longest)];
            // Copying long lists is expensive, and only the first few cases are kept.
            if analysis.has_room_for(Anomaly::IncompatibleOrder) {
                analysis.add_finding(lists.key(key), TransactionAnomaly::IncompatibleOrder(reads()), findings);
            }
        }
        let own;
        let faults = if prefix {
            &longest
        } else {
            own = Faults::of(read, list, lists.txns);
            &own
        };
        faults.report(lists, key, *reader, read, analysis, findings);
        intermediate(lists, key, *reader, read, analysis, findings);
    }
}

fn intermediate(
    lists: &Lists,
    key: usize,
    reader: u32,
    read: &[Value],
    analysis: &mut Analysis,
    findings: &mut Vec<Finding>,
) {
    let Some(append) = read.last().and_then(|last| lists.keys[key].append(last)) else { return };
    if append.intermediate && append.txn != reader {
        let anomaly = TransactionAnomaly::IntermediateRead {
            reader: lists.txns.index(reader),
            writer: lists.txns.index(append.txn),
            element: append.element.clone(),
        };
        analysis.add_finding(lists.key(key), anomaly, findings);
    }
}

/// The first place of each fault in a read: reads that are prefixes share those of the longest.
struct Faults {
    repeated: Option<usize>,
    garbage: Option<usize>,
    aborted: Option<usize>,
}

impl Faults {
    fn of(read: &[Value], list: &List, txns: &Txns) -> Faults {
        let mut places: Vec<(&Value, usize)> = read.iter().zip(0..).collect();
        places.sort_unstable();
        let repeated = places.windows(2).filter(|pair| pair[0].0 == pair[1].0).map(|pair| pair[1].1).min();
        let at = |fault: &dyn Fn(&Value) -> bool| read.iter().position(fault);
        let garbage = at(&|element| list.append(element).is_none());
        let fails = list.appends.iter().any(|append| txns.fate(append.txn) == Fate::Aborted);
        let aborted = |element: &Value| list.append(element).is_some_and(|a| txns.fate(a.txn) == Fate::Aborted);
        Faults { repeated, garbage, aborted: if fails { at(&aborted) } else { None } }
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
        let (b, name) = (lists.txns.index(reader), lists.key(key));
        let inside = |place: Option<usize>| place.and_then(|place| read.get(place));
        if let Some(element) = inside(self.repeated) {
            let anomaly = TransactionAnomaly::Duplicate { reader: b, element: element.clone() };
            analysis.add_finding(name, anomaly, findings);
        }
        if let Some(element) = inside(self.garbage) {
            let anomaly = TransactionAnomaly::NeverAppended { reader: b, element: element.clone() };
            analysis.add_finding(name, anomaly, findings);
        }
        if let Some(element) = inside(self.aborted) {
            let Some(append) = lists.keys[key].append(element) else { return };
            let a = lists.txns.index(append.txn);
            let anomaly = TransactionAnomaly::AbortedRead { reader: b, writer: a, element: element.clone() };
            analysis.add_finding(name, anomaly, findings);
        }
    }
}

/// Answered appends on top of aborted ones. Appends of unknown fate in between may belong to either, so they are passed
/// over.
pub(crate) fn dirty_updates(lists: &Lists, key: usize, analysis: &mut Analysis, findings: &mut Vec<Finding>) {
    let mut aborted: Option<(u32, &Value)> = None;
    for (element, writer) in &lists.keys[key].order {
        let Some(writer) = writer else { continue };
        match lists.txns.fate(*writer) {
            Fate::Aborted => aborted = Some((*writer, element)),
            Fate::Indeterminate => {}
            Fate::Committed => {
                let Some((failed, below)) = aborted.take() else { continue };
                let (a, b, name) = (lists.txns.index(failed), lists.txns.index(*writer), lists.key(key));
                let anomaly =
                    TransactionAnomaly::DirtyUpdate { committed: (b, (*element).clone()), failed: (a, below.clone()) };
                analysis.add_finding(name, anomaly, findings);
            }
        }
    }
}
