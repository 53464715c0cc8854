//! Shared code for the formats that only list sessions of read/write transactions, without timestamps.

use std::collections::BTreeSet;

use super::cursor::ReadContext;
use super::{FormatError, Sink, Token};
use crate::Value;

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

/// Replaces the reads of 0 with nil, for every key to which 0 was never written. In the formats of Plume and dbcop, 0 is
/// the initial value.
pub(super) fn replace_initial_zero(sessions: &mut [(u64, Vec<Transaction>)]) {
    const ZERO: Value = Value::Int(0);
    let steps = sessions.iter().flat_map(|(_, transactions)| transactions).flat_map(|transaction| &transaction.steps);
    let keys_written_zero: BTreeSet<Value> =
        steps.filter(|step| step.is_write && step.value == ZERO).map(|step| step.key.clone()).collect();
    for step in
        sessions.iter_mut().flat_map(|(_, transactions)| transactions).flat_map(|transaction| &mut transaction.steps)
    {
        if !step.is_write && step.value == ZERO && !keys_written_zero.contains(&step.key) {
            step.value = Value::Nil;
        }
    }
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

/// Adds one record for the completion of each transaction. Each session becomes the process with the same number.
pub(super) fn add_sessions(
    sessions: Vec<(u64, Vec<Transaction>)>,
    line: u64,
    sink: &mut Sink,
) -> Result<(), FormatError> {
    sink.records.has_real_time = false;
    let names = [Value::text("r"), Value::text("w")];
    for (session, transactions) in sessions {
        for transaction in transactions {
            let to_list =
                |step: MicroOp| Value::list([names[usize::from(step.is_write)].clone(), step.key, step.value]);
            let process = i64::try_from(session).map_or_else(|_| Value::Number(session.to_string().into()), Value::Int);
            let cells = [
                ("process", Token::Value(process)),
                ("type", Token::Text(if transaction.is_aborted { "fail" } else { "ok" }.into())),
                ("f", Token::Text("txn".into())),
                ("value", Token::Value(Value::list(transaction.steps.into_iter().map(to_list)))),
            ];
            sink.add(line, cells)?;
        }
    }
    Ok(())
}
