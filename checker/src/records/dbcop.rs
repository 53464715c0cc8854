//! Parses dbcop histories (Biswas & Enea, OOPSLA 2019).
//!
//! The file is an object whose `data` field holds sessions. A session is a list of transactions, and a transaction is a
//! list of reads and writes. There are no timestamps. Both layouts that dbcop's versions have written are supported.

use super::cursor::{Cursor, ReadContext};
use super::input::{Input, Syntax};
use super::json_scan::{find_array, top_level_fields};
use super::json_value::parse_value;
use super::sessions::{MICRO_OP_BYTES, MicroOp, Transaction, add_sessions, replace_initial_zero};
use super::{FormatError, Sink};
use crate::Value;

/// The name of the top-level field that holds the sessions.
const SESSIONS_FIELD: &str = "data";

/// Returns whether a file that starts with `prefix` is a dbcop history.
pub(super) fn is_dbcop_history(prefix: &str) -> bool {
    let without_whitespace: String = prefix.chars().filter(|c| !c.is_whitespace()).take(1 << 12).collect();
    let holds_sessions =
        || top_level_fields(prefix).iter().any(|(name, value)| *name == SESSIONS_FIELD && *value == b'[');
    let is_object =
        without_whitespace.starts_with('{') && without_whitespace.contains("\"data\":[[") && holds_sessions();
    (is_object || without_whitespace.starts_with("[[{")) && without_whitespace.contains("\"events\":[")
}

pub(super) fn parse(input: &mut Input<'_>, sink: &mut Sink) -> Result<(), FormatError> {
    let mut sessions: Vec<(u64, Vec<Transaction>)> = Vec::new();
    if input.next_token(Syntax::Json)? == Some('{') {
        find_array(input, &[SESSIONS_FIELD])?;
    }
    // The parser is either in the outer array of sessions or in one session's array of transactions.
    let mut in_session = false;
    loop {
        match input.peek_token(Syntax::Json)? {
            Some(',') => {}
            Some('[') if !in_session => {
                in_session = true;
                sessions.push((sessions.len() as u64, Vec::new()));
            }
            Some(']') if !in_session => break,
            Some(']') => in_session = false,
            Some('{') if in_session => {
                let transaction = parse_transaction(input, &mut sink.context)?;
                sessions.last_mut().expect("a session was started").1.push(transaction);
                continue;
            }
            _ => return Err(input.error("expected an array of sessions, each an array of transactions")),
        }
        input.consume(1, 0)?;
    }
    replace_initial_zero(&mut sessions);
    add_sessions(sessions, input.line, sink)
}

fn parse_transaction(input: &mut Input<'_>, context: &mut ReadContext) -> Result<Transaction, FormatError> {
    let line = input.line;
    let used_bytes = context.memory_used();
    let value = input.parse_form(|text| {
        let mut cursor = Cursor::new(text, context);
        Ok((parse_value(&mut cursor)?, cursor.offset))
    })?;
    context.restore_memory_used(used_bytes);

    let transaction = transaction_from_value(&value).ok_or_else(|| {
        FormatError::new(line, "expected a transaction whose `events` are each a `Read` or a `Write`")
    })?;
    context.charge_memory(MICRO_OP_BYTES * transaction.steps.len()).map_err(|reason| FormatError { line, reason })?;
    Ok(transaction)
}

fn transaction_from_value(value: &Value) -> Option<Transaction> {
    let has_flag = |name, expected| value.field(name) == Some(&Value::Bool(expected));
    let events = value.field("events")?.as_list()?;
    let steps = events.iter().map(event_to_micro_ops).collect::<Option<Vec<_>>>()?;
    Some(Transaction {
        steps: steps.into_iter().flatten().collect(),
        is_aborted: has_flag("committed", false) || has_flag("success", false),
    })
}

/// Converts a dbcop event to a single read or write, or to an empty list if it did not succeed. Returns `None` if the
/// event is malformed.
fn event_to_micro_ops(event: &Value) -> Option<Vec<MicroOp>> {
    let (is_write, access) = match (event.field("Write"), event.field("Read")) {
        (Some(write), None) => (true, write),
        (None, Some(read)) => (false, read),
        _ => (*event.field("write")? == Value::Bool(true), event),
    };
    if access.field("success") == Some(&Value::Bool(false)) {
        return Some(Vec::new());
    }
    let value = access.field("version").or_else(|| access.field("value"))?.clone();
    Some(vec![MicroOp { is_write, key: access.field("variable")?.clone(), value }])
}
