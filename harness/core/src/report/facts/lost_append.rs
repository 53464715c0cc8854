//! Recognizes a dependency cycle that results from a lost append.
//!
//! A transaction that misses an append must precede it, so a checker reports a lost append as a cycle.

use netsplit_checker::data::transaction_steps;
use netsplit_checker::{Evidence, Operation, Value};

use super::account::Write;
use super::account::operations::text;
use super::context::ReportContext;

/// The prefixes of the anomaly names of dependency cycles.
const CYCLE_NAMES: [&str; 5] = ["G0", "G1c", "G-single", "G-nonadjacent", "G2-item"];

/// An append of a committed transaction that no node has and no other transaction has read.
pub(crate) struct LostAppend<'h> {
    pub(crate) writer: u64,
    pub(crate) key: &'h Value,
    pub(crate) element: &'h Value,
}

impl<'h> LostAppend<'h> {
    /// Returns a lost append that another transaction of the cycle in `evidence` missed.
    pub(crate) fn find(context: &ReportContext<'h>, evidence: &Evidence) -> Option<LostAppend<'h>> {
        if !CYCLE_NAMES.iter().any(|name| evidence.anomaly.starts_with(name)) {
            return None;
        }
        let cycle: Vec<_> = context.operations_at(&evidence.operations).collect();
        let mut appends = cycle.iter().flat_map(|writer| {
            let appends = transaction_steps(writer.argument(), "append");
            appends.map(|(key, element)| LostAppend { writer: writer.index(), key, element })
        });
        appends
            .find(|append| cycle.iter().any(|other| append.conflicts_with(other)) && append.is_lost(context, evidence))
    }

    /// Returns whether `other` is another transaction that reads or appends to the same key.
    fn conflicts_with(&self, other: &Operation<'_>) -> bool {
        let mut steps = ["r", "append"].into_iter().flat_map(|function| transaction_steps(other.argument(), function));
        other.index() != self.writer && steps.any(|(key, _)| key == self.key)
    }

    /// Returns the list that `reader` read from the key, unless `reader` is the writer.
    fn list_read_by(&self, reader: &Operation<'h>) -> Option<&'h [Value]> {
        if reader.index() == self.writer {
            return None;
        }
        let (_, list) = transaction_steps(reader.response()?, "r").find(|(key, _)| *key == self.key)?;
        Some(list.as_list().unwrap_or_default())
    }

    fn is_lost(&self, context: &ReportContext<'h>, evidence: &Evidence) -> bool {
        let reads = || context.operations.iter().filter_map(|reader| Some((reader, self.list_read_by(reader)?)));
        if reads().any(|(_, list)| list.contains(self.element)) {
            return false;
        }

        // Without the states of the hosts or a final read, the append could merely be late.
        let write = Write::Value(self.writer, text(self.element));
        match context.miss(evidence).filter(|miss| miss.write == write) {
            Some(miss) => !miss.survives,
            None => reads().map(|(reader, _)| reader.invocation().time).max() >= Some(context.case.settled_at()),
        }
    }
}
