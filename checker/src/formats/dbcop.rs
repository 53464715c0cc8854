//! Parses dbcop histories (Biswas & Enea, OOPSLA 2019).
//!
//! The file is an object whose `data` field holds sessions. A session is a list of transactions, and a transaction is a
//! list of reads and writes. There are no timestamps. Both layouts that dbcop's versions have written are supported.

use super::cursor::{Cursor, ReadContext, decode_utf8, to_format_error};
use super::input::{Input, Syntax};
use super::json_scan::{find_array, top_level_fields};
use super::json_value::parse_single_value;
use super::transactions::{MICRO_OP_BYTES, MicroOp, Transaction, assume_initial_zero, build_history};
use super::{FormatError, ReadResult};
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

pub(super) fn read(input: &mut Input<'_>, context: &mut ReadContext) -> ReadResult {
    let mut sessions: Vec<(u64, Vec<Transaction>)> = Vec::new();
    if input.next_token(Syntax::Json)? == Some(b'{') {
        find_array(input, &[SESSIONS_FIELD])?;
    }
    let mut transaction_json = Vec::new();
    // The parser is either in the outer array of sessions or in one session's array of transactions.
    let mut in_session = false;
    loop {
        let line = input.line;
        match input.next_token(Syntax::Json)? {
            Some(b',') => {}
            Some(b'[') if !in_session => {
                in_session = true;
                sessions.push((sessions.len() as u64, Vec::new()));
            }
            Some(b']') if !in_session => break,
            Some(b']') => in_session = false,
            Some(b'{') if in_session => {
                input.read_form(b'{', Syntax::Json, &mut transaction_json)?;
                let transaction = parse_transaction(&transaction_json, line, context)?;
                sessions.last_mut().expect("a session was started").1.push(transaction);
            }
            _ => {
                return Err(FormatError::new(line, "expected an array of sessions, each an array of transactions"));
            }
        }
    }
    let mut warnings = vec!["read as a dbcop history, which has sessions but no timestamps".to_owned()];
    warnings.extend(assume_initial_zero(&mut sessions));
    let history = build_history(sessions, context).map_err(|reason| input.error(reason))?;
    Ok((history, warnings))
}

fn parse_transaction(
    transaction_json: &[u8],
    line: u64,
    context: &mut ReadContext,
) -> Result<Transaction, FormatError> {
    let text = decode_utf8(transaction_json, line)?;
    let memory_before = context.memory_used();
    let value =
        parse_single_value(&mut Cursor::new(text, context)).map_err(|error| to_format_error(error, text, line))?;
    context.restore_memory_used(memory_before);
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
