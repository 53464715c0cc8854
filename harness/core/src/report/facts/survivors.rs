//! Decides whether a write that a read missed still exists somewhere, which distinguishes a late write from a lost one.

use netsplit_checker::{Evidence, Operation};

use super::account::Loss;
use super::account::operations::unnamed_stale_read;
use super::context::ReportContext;
use super::counterexample::is_stale_at_every_node;

/// Returns whether a node still had the write that the anomalous read missed. The evidence is a state that a node
/// reported, or a final read at another node.
pub(crate) fn is_value_held_elsewhere(context: &ReportContext<'_>, evidence: &Evidence) -> bool {
    let Some(write) = context.missed_write(evidence) else { return false };
    let (key, value) = (write.key(), write.argument());
    let settle_time = context.case.settled_at();
    let final_reads =
        context.operations.iter().filter(|read| read.invocation().time >= settle_time && read.key() == key);
    let mut final_values = final_reads.filter_map(Operation::response);
    final_values.any(|result| result == value || result.as_list().is_some_and(|elements| elements.contains(value)))
        || context.miss(evidence).is_some_and(|miss| miss.survives)
}

/// Returns the loss of the last copy, if an operation that seems merely stale missed an acknowledged write.
pub(crate) fn final_loss<'c>(context: &'c ReportContext<'_>, evidence: &Evidence) -> Option<&'c Loss> {
    let seems_stale = evidence.anomaly == "stale-read" || unnamed_stale_read(context, evidence).is_some();
    let miss = context.miss(evidence).filter(|_| seems_stale)?;
    let is_acknowledged = context.operation(miss.write.operation())?.is_ok();
    miss.loss.as_ref().filter(|loss| loss.is_final && is_acknowledged)
}

/// Returns whether the evidence shows a lost write, although a checker may call it a stale read.
pub(crate) fn is_lost_write(context: &ReportContext<'_>, evidence: &Evidence) -> bool {
    evidence.anomaly == "lost" || is_stale_at_every_node(context, evidence) || final_loss(context, evidence).is_some()
}
