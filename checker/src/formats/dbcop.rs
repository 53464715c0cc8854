//! The histories of dbcop (Biswas & Enea, OOPSLA 2019): an object whose `data` holds sessions of transactions of reads and
//! writes, without any real time, in the two shapes that its versions wrote.

use super::FormatError;
use super::cursor::{Cursor, Shared, located, utf8};
use super::input::{Input, Syntax};
use super::json_scan::{find_array, members};
use super::json_value::only_value;
use super::transactions::{MICRO_OP_BYTES, MicroOp, Transaction, begin_at_zero, history};
use crate::{History, Value};

/// Under this name the sessions stand in the file's object.
const SESSIONS: &str = "data";

/// Whether a file that begins with `first` is one.
pub(super) fn is_one(first: &str) -> bool {
    let dense: String = first.chars().filter(|c| !c.is_whitespace()).take(1 << 12).collect();
    let holds_sessions = || members(first).iter().any(|(name, value)| *name == SESSIONS && *value == b'[');
    let is_object = dense.starts_with('{') && dense.contains("\"data\":[[") && holds_sessions();
    (is_object || dense.starts_with("[[{")) && dense.contains("\"events\":[")
}

pub(super) fn read(input: &mut Input<'_>, shared: &mut Shared) -> Result<(History, Vec<String>), FormatError> {
    shared.real_time = false;
    let mut sessions: Vec<(u64, Vec<Transaction>)> = Vec::new();
    if input.next_token(Syntax::Json)? == Some(b'{') {
        find_array(input, &[SESSIONS])?;
    }
    let mut form = Vec::new();
    // inside the array of sessions or, one deeper, of a session's transactions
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
                input.form(b'{', Syntax::Json, &mut form)?;
                let transaction = parsed(&form, line, shared)?;
                sessions.last_mut().expect("a session was started").1.push(transaction);
            }
            _ => {
                let reason = "expected an array of sessions, each an array of transactions".to_owned();
                return Err(FormatError { line, reason });
            }
        }
    }
    let mut warnings = vec!["read as a dbcop history, which has sessions but no timestamps".to_owned()];
    warnings.extend(begin_at_zero(&mut sessions));
    let history = history(sessions, shared).map_err(|reason| FormatError { line: input.line, reason })?;
    Ok((history, warnings))
}

fn parsed(form: &[u8], line: u64, shared: &mut Shared) -> Result<Transaction, FormatError> {
    let text = utf8(form, line)?;
    let spent = shared.spent();
    let value = only_value(&mut Cursor::new(text, shared)).map_err(|problem| located(problem, text, line))?;
    shared.restore(spent);
    let fail = |reason: String| FormatError { line, reason };
    let transaction = transaction(&value)
        .ok_or_else(|| fail("expected a transaction whose `events` are each a `Read` or a `Write`".to_owned()))?;
    shared.spend(MICRO_OP_BYTES * transaction.steps.len()).map_err(fail)?;
    Ok(transaction)
}

fn transaction(value: &Value) -> Option<Transaction> {
    let fields = value.as_map()?;
    let is = |name: &str, truth: bool| fields.get(&Value::from(name)) == Some(&Value::Bool(truth));
    let events = fields.get(&Value::from("events"))?.as_list()?;
    let steps = events.iter().map(steps_of).collect::<Option<Vec<_>>>()?;
    Some(Transaction {
        steps: steps.into_iter().flatten().collect(),
        aborted: is("committed", false) || is("success", false),
    })
}

/// A read or a write, or nothing if it did not succeed.
fn steps_of(event: &Value) -> Option<Vec<MicroOp>> {
    let fields = event.as_map()?;
    let field = |fields: &std::collections::BTreeMap<Value, Value>, name: &str| fields.get(&Value::from(name)).cloned();
    let (write, fields) = match (field(fields, "Write"), field(fields, "Read")) {
        (Some(write), None) => (true, write),
        (None, Some(read)) => (false, read),
        _ => (field(fields, "write")? == Value::Bool(true), event.clone()),
    };
    let fields = fields.as_map()?;
    if field(fields, "success") == Some(Value::Bool(false)) {
        return Some(Vec::new());
    }
    let value = field(fields, "version").or_else(|| field(fields, "value"))?;
    Some(vec![MicroOp { write, key: field(fields, "variable")?, value }])
}
