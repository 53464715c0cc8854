//! Decodes the operations of a history into calls, the form in which a model reads them.

use crate::history::{Events, OperationScratch};
use crate::models::{Call, Model, PENDING, Specification, Undecodable};

use super::split::ObjectHistory;

/// A list of calls that have been decoded for the model `M`.
pub(crate) type DecodedCalls<M> = Vec<Call<<M as Model>::Op, <M as Model>::Ret>>;

/// Decodes the calls of one part of a history, in invocation order.
pub(crate) fn decode_calls<S: Specification, E: Events>(
    specification: &S,
    part: &ObjectHistory<'_, E>,
) -> Result<DecodedCalls<S::Model>, Undecodable> {
    decode_calls_where(specification, part, |_| true)
}

/// Like `calls`, but only decodes the operations whose invocation position satisfies `should_include`.
pub(crate) fn decode_calls_where<S: Specification, E: Events>(
    specification: &S,
    part: &ObjectHistory<'_, E>,
    should_include: impl Fn(usize) -> bool,
) -> Result<DecodedCalls<S::Model>, Undecodable> {
    let (mut calls, mut scratch) = (Vec::new(), OperationScratch::default());
    for &pair in part.pairs.iter().filter(|pair| should_include(pair.invoked_at as usize)) {
        let operation = part.operation(pair, &mut scratch);
        let Some((op, ret_value)) = specification.decode(&operation)? else { continue };
        // A read without a result constrains nothing, so it is dropped.
        if ret_value.is_none() && S::Model::is_read(&op, None) {
            continue;
        }
        let ret = if ret_value.is_some() {
            operation.completed_at.map_or(PENDING, |position| position as u64)
        } else {
            PENDING
        };
        let (index, process) = (operation.index(), operation.process());
        calls.push(Call { index, process, call: operation.invoked_at as u64, ret, op, ret_value });
    }
    Ok(calls)
}
