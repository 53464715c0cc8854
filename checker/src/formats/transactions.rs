//! Shared code for the formats that only list sessions of read/write transactions, without timestamps.

use std::collections::BTreeSet;
use std::time::Duration;

use super::cursor::ReadContext;
use super::owned::{Actor, Event};
use crate::{Kind, Value};

/// A single read or write in a transaction. Elle calls this a micro-operation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct MicroOp {
    pub(super) is_write: bool,
    pub(super) key: Value,
    pub(super) value: Value,
}

/// A transaction in a session.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Transaction {
    pub(super) steps: Vec<MicroOp>,
    pub(super) is_aborted: bool,
}

/// The estimated memory for one micro-operation, both during parsing and as a value in the invocation and the
/// completion.
pub(super) const MICRO_OP_BYTES: usize = size_of::<MicroOp>() + 10 * size_of::<Value>();

/// The warning that [`assume_initial_zero`] returns.
pub(super) const INITIAL_ZERO_WARNING: &str =
    "0 was read from a key that it was never written to; assuming that 0 is the initial value";

/// Treats 0 as the initial value of every key to which 0 was never written, by replacing reads of 0 with nil. Returns a
/// warning if any read was changed.
pub(super) fn assume_initial_zero(sessions: &mut [(u64, Vec<Transaction>)]) -> Option<String> {
    const ZERO: Value = Value::Int(0);
    let steps = sessions.iter().flat_map(|(_, transactions)| transactions).flat_map(|transaction| &transaction.steps);
    let keys_written_zero: BTreeSet<Value> =
        steps.filter(|step| step.is_write && step.value == ZERO).map(|step| step.key.clone()).collect();
    let mut has_changed = false;
    for step in
        sessions.iter_mut().flat_map(|(_, transactions)| transactions).flat_map(|transaction| &mut transaction.steps)
    {
        if !step.is_write && step.value == ZERO && !keys_written_zero.contains(&step.key) {
            (step.value, has_changed) = (Value::Nil, true);
        }
    }
    has_changed.then(|| INITIAL_ZERO_WARNING.to_owned())
}

/// Parses a token as an integer if possible, and as text otherwise.
pub(super) fn parse_token(text: &str, context: &mut ReadContext) -> Value {
    let text = text.trim();
    match text.parse() {
        Ok(n) => Value::Int(n),
        Err(_) if text.trim_start_matches('-').bytes().all(|byte| byte.is_ascii_digit()) => {
            Value::Number(context.intern(text))
        }
        Err(_) => Value::Text(context.intern(text)),
    }
}

/// Builds a history that lists the sessions one after another. Each session becomes the process with the same number,
/// and each transaction becomes an invocation and a completion.
pub(super) fn build_history(
    sessions: Vec<(u64, Vec<Transaction>)>,
    context: &mut ReadContext,
) -> Result<Vec<Event>, String> {
    context.has_real_time_order = false;
    let (txn_name, read_name, write_name) = (context.intern("txn"), context.intern("r"), context.intern("w"));
    let mut events = Vec::new();
    for (session, transactions) in sessions {
        for transaction in transactions {
            context.charge_memory(2 * size_of::<Event>())?;
            let steps_to_value = |include_results: bool| {
                Value::list(transaction.steps.iter().map(|step| {
                    let name = Value::Text(if step.is_write { &write_name } else { &read_name }.clone());
                    let step_value = if include_results || step.is_write { step.value.clone() } else { Value::Nil };
                    Value::list([name, step.key.clone(), step_value])
                }))
            };
            let completion_kind = if transaction.is_aborted { Kind::Fail } else { Kind::Ok };
            for kind in [Kind::Invoke, completion_kind] {
                events.push(Event {
                    index: u64::try_from(events.len()).expect("a history has fewer than 2^64 events"),
                    time: Duration::ZERO,
                    process: Actor::Process(session),
                    node: None,
                    kind,
                    f: txn_name.clone(),
                    key: Value::Nil,
                    value: steps_to_value(kind == Kind::Ok),
                    error: None,
                });
            }
        }
    }
    Ok(events)
}
