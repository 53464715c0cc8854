//! The distributed transactions of a run, from the steps that the nodes reported.

use std::collections::BTreeMap;
use std::time::Duration;

use netsplit_runtime::annotations::{ProtocolStep, TransactionStep};
use netsplit_runtime::causes::Parents;

use super::context::ReportContext;

/// A step of one node in the transaction of a client operation.
pub(crate) struct NodeStep<'r> {
    pub(crate) at: Duration,
    pub(crate) node: &'r str,
    pub(crate) id: &'r str,
    pub(crate) operation: u64,
    pub(crate) kind: TransactionStep,
    pub(crate) parents: Parents,
}

/// Returns all steps in order. A step after a restart gets the operation of its transaction's first step.
pub(crate) fn steps<'r>(context: &ReportContext<'r>) -> Vec<NodeStep<'r>> {
    let mut operations = BTreeMap::new();
    let steps = context.protocol_steps().filter_map(|(event, parents)| {
        let ProtocolStep::Transaction { id, step, .. } = &event.step else { return None };
        let operation = (*operations.entry(id).or_insert(parents.operation))?;
        Some(NodeStep { at: event.at, node: &event.node, id, operation, kind: *step, parents })
    });
    steps.collect()
}
