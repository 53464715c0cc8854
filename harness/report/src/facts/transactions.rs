//! The distributed transactions of a run, from the steps that the nodes reported.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use netsplit_checker::Operation;
use netsplit_runtime::annotations::{ProtocolEvent, ProtocolStep, TransactionStep};
use netsplit_runtime::causes::Parents;
use netsplit_runtime::node::monitor::states::{NodeState, StateChange};

use super::context::ReportContext;
use super::counterexample::Scope;

/// The reported steps of one transaction.
pub(crate) struct Transaction<'e> {
    pub(crate) id: &'e str,
    pub(crate) coordinator: &'e str,
    /// The operation for which a node took the first step.
    operation: Option<u64>,
    pub(crate) steps: Vec<(TransactionStep, &'e ProtocolEvent)>,
    /// The parents of each step, in the same order.
    parents: Vec<Parents>,
}

impl<'e> Transaction<'e> {
    pub(crate) fn events(&self, kind: TransactionStep) -> impl Iterator<Item = &'e ProtocolEvent> {
        self.steps.iter().filter(move |(step, _)| *step == kind).map(|(_, event)| *event)
    }

    /// Returns the first time at which `node` performed the step `kind`.
    pub(crate) fn time_of(&self, node: &str, kind: TransactionStep) -> Option<Duration> {
        self.events(kind).find(|event| &*event.node == node).map(|event| event.at)
    }

    pub(crate) fn participants(&self) -> Vec<&'e str> {
        let nodes: BTreeSet<&str> = self.events(TransactionStep::Prepared).map(|event| &*event.node).collect();
        nodes.into_iter().collect()
    }

    /// Returns the time at which `node` restarted with a value that it had held before it applied its part.
    fn undo_time(&self, context: &ReportContext<'_>, node: &str) -> Option<Duration> {
        let apply_time = self.time_of(node, TransactionStep::Applied)?;
        let states: Vec<&NodeState> = context.states().iter().filter(|state| &*state.node == node).collect();
        let is_applied_value =
            |state: &&NodeState| state.at == apply_time && matches!(state.says, StateChange::Holds(..));
        let (earlier, later) = states.split_at(states.iter().position(is_applied_value)?);
        let StateChange::Holds(key, _) = &later[0].says else { return None };
        let has_key = |state: &&&NodeState| matches!(&state.says, StateChange::Holds(other_key, _) if other_key == key);
        let old_value = &earlier.iter().rfind(has_key)?.says;
        let (before_stop, after_stop) =
            later.split_at(later.iter().position(|state| state.says == StateChange::Nothing)?);
        let recovered = after_stop.iter().find(has_key)?;
        // A later transaction may have restored the old value legitimately.
        let is_undone = recovered.says == *old_value && before_stop.iter().all(|state| state.says != *old_value);
        is_undone.then_some(recovered.at)
    }

    /// Returns whether some participants, but not all, held their part at the time `at`.
    fn is_partly_applied(&self, context: &ReportContext<'_>, at: Duration) -> bool {
        let holds_part = |node: &&str| {
            self.time_of(node, TransactionStep::Applied).is_some_and(|time| time <= at)
                && self.undo_time(context, node).is_none_or(|time| at < time)
        };
        let participants = self.participants();
        participants.iter().any(holds_part) && !participants.iter().all(holds_part)
    }

    /// Returns the client operation that started the transaction.
    pub(crate) fn client_operation<'s, 'a>(&self, context: &'s ReportContext<'a>) -> Option<&'s Operation<'a>> {
        context.operation(self.operation?)
    }
}

/// Returns a transaction of the counterexample that was only partly applied while another of its operations ran.
pub(crate) fn find_partial<'e>(context: &ReportContext<'e>, scope: &Scope<'_, '_>) -> Option<Transaction<'e>> {
    let mut transactions = group_by_transaction(context, scope.end);
    if let Some(transaction) = scope.item.and_then(|id| transactions.remove(id)) {
        return Some(transaction);
    }

    let candidates = transactions.into_values().filter_map(|transaction| {
        let index = transaction.client_operation(context)?.index();
        let is_in_scope = scope.operations.iter().any(|operation| operation.index() == index);
        let overlaps_partial_state = |other: &&Operation<'_>| {
            let period = other.invocation.time..=context.end_time(other);
            let apply_times = transaction.events(TransactionStep::Applied).map(|event| event.at);
            let mut times = apply_times.filter(|at| period.contains(at)).chain([other.invocation.time]);
            other.index() != index && times.any(|at| transaction.is_partly_applied(context, at))
        };
        scope.operations.iter().any(overlaps_partial_state).then_some((is_in_scope, transaction))
    });
    // Every transaction is partly applied for a moment. A transaction that stays so matters more.
    let (_, transaction) = candidates
        .filter(|(is_in_scope, transaction)| *is_in_scope || transaction.is_partly_applied(context, scope.end))
        .min_by_key(|(is_in_scope, transaction)| (!transaction.is_partly_applied(context, scope.end), !is_in_scope))?;
    Some(transaction)
}

/// Returns whether a participant discarded its part of the operation `index`, although the coordinator decided to
/// commit or another participant applied its part.
pub(crate) fn was_aborted_by_a_participant(context: &ReportContext<'_>, index: u64) -> bool {
    group_by_transaction(context, Duration::MAX).values().any(|transaction| {
        let has_step = |step| transaction.events(step).next().is_some();
        has_step(TransactionStep::Aborted)
            && (has_step(TransactionStep::DecidedToCommit) || has_step(TransactionStep::Applied))
            && transaction.client_operation(context).is_some_and(|operation| operation.index() == index)
    })
}

/// Returns the client operation that started the transaction with this ID.
pub(crate) fn find_client_operation<'s, 'a>(context: &'s ReportContext<'a>, id: &str) -> Option<&'s Operation<'a>> {
    group_by_transaction(context, Duration::MAX).get(id)?.client_operation(context)
}

/// A step of one node in the transaction of a client operation.
pub(crate) struct NodeStep {
    pub(crate) at: Duration,
    pub(crate) operation: u64,
    pub(crate) kind: TransactionStep,
    pub(crate) parents: Parents,
}

/// Returns the steps of a node in order.
pub(crate) fn steps_at(context: &ReportContext<'_>, node: &str) -> Vec<NodeStep> {
    let mut steps = Vec::new();
    for transaction in group_by_transaction(context, Duration::MAX).values() {
        let Some(operation) = transaction.operation else { continue };
        for ((kind, event), parents) in transaction.steps.iter().zip(&transaction.parents) {
            if *event.node == *node {
                steps.push(NodeStep { at: event.at, operation, kind: *kind, parents: *parents });
            }
        }
    }
    steps.sort_by_key(|step| step.at);
    steps
}

/// Returns the transactions with their steps up to the time `end`.
fn group_by_transaction<'e>(context: &ReportContext<'e>, end: Duration) -> BTreeMap<&'e str, Transaction<'e>> {
    let mut transactions: BTreeMap<&str, Transaction<'_>> = BTreeMap::new();
    for (event, parents) in context.protocol_steps().take_while(|(event, _)| event.at <= end) {
        if let ProtocolStep::Transaction { id, coordinator, step } = &event.step {
            let new_transaction =
                Transaction { id, coordinator, operation: parents.operation, steps: Vec::new(), parents: Vec::new() };
            let transaction = transactions.entry(id).or_insert(new_transaction);
            transaction.steps.push((*step, event));
            transaction.parents.push(parents);
        }
    }
    transactions
}
