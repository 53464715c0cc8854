//! Decodes the operations of a history into calls, which are the input to a model.

use crate::Operation;
use crate::models::{Call, Model, PENDING, Specification, Undecodable};

use super::split::ObjectHistory;

/// A list of calls that have been decoded for the model `M`.
pub(crate) type DecodedCalls<M> = Vec<Call<<M as Model>::Op, <M as Model>::Ret>>;

/// Decodes the calls on one object, in invocation order.
pub(crate) fn decode_calls<S: Specification>(
    specification: &S,
    object_history: &ObjectHistory<'_>,
) -> Result<DecodedCalls<S::Model>, Undecodable> {
    decode_calls_where(specification, object_history, &|_| true)
}

/// Returns copies of the calls at `positions`.
pub(super) fn select<C: Clone>(calls: &[C], positions: impl IntoIterator<Item = usize>) -> Vec<C> {
    positions.into_iter().map(|position| calls[position].clone()).collect()
}

/// Like `decode_calls`, but only decodes the operations whose invocation position satisfies `should_include`.
pub(crate) fn decode_calls_where<S: Specification>(
    specification: &S,
    object_history: &ObjectHistory<'_>,
    should_include: &dyn Fn(usize) -> bool,
) -> Result<DecodedCalls<S::Model>, Undecodable> {
    let mut calls = Vec::new();
    for &span in object_history.pairs.iter().filter(|span| should_include(span.invoked_at as usize)) {
        let operation = object_history.operation(span);
        let Some((op, ret_value)) = specification.decode(&operation)? else { continue };
        // A read without a result constrains nothing, so it is dropped.
        if ret_value.is_none() && S::Model::is_read(&op, None) {
            continue;
        }
        calls.push(new_call(&operation, op, ret_value));
    }
    Ok(calls)
}

/// Creates the call for `operation`. It is pending unless it has a result.
pub(super) fn new_call<Op, Ret>(operation: &Operation<'_>, op: Op, ret_value: Option<Ret>) -> Call<Op, Ret> {
    let ret = operation.completed_at().filter(|_| ret_value.is_some()).map_or(PENDING, |position| position as u64);
    Call {
        index: operation.index(),
        process: operation.process(),
        call: operation.invoked_at() as u64,
        ret,
        op,
        ret_value,
    }
}
