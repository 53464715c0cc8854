//! Parses the text format of Plume, `PolySI` and `IsoVista`, in which each line is `r(key,value,session,transaction)`
//! or `w(…)`.
//!
//! A transaction consists of the lines that have the same session and transaction ID. Aborted transactions have the ID
//! -1.

use std::collections::BTreeMap;

use super::cursor::ReadContext;
use super::input::Input;
use super::sessions::{MICRO_OP_BYTES, MicroOp, Transaction, add_sessions, parse_token, replace_initial_zero};
use super::{FormatError, Sink};
use crate::excerpt::truncate_for_display;

pub(super) fn parse(input: &mut Input<'_>, sink: &mut Sink) -> Result<(), FormatError> {
    let context = &mut sink.context;
    let mut sessions: Vec<(u64, Vec<Transaction>)> = Vec::new();
    let mut session_indices = BTreeMap::new();
    let mut transaction_indices = BTreeMap::new();
    let mut previous_txn = None;
    input.for_each_line(|text| {
        let (step, session, txn_id) = parse_step(text, context)?;
        context.charge_memory(MICRO_OP_BYTES)?;
        let index = *session_indices.entry(session).or_insert_with(|| {
            sessions.push((session, Vec::new()));
            sessions.len() - 1
        });
        let transactions = &mut sessions[index].1;
        // All aborted transactions have the same ID, so only adjacent lines belong to the same aborted transaction.
        let is_same_txn = previous_txn == Some((session, txn_id));
        let is_aborted = txn_id == -1;
        if is_aborted && !is_same_txn {
            transaction_indices.remove(&(session, txn_id));
        }
        let index = *transaction_indices.entry((session, txn_id)).or_insert_with(|| {
            transactions.push(Transaction { steps: Vec::new(), is_aborted });
            transactions.len() - 1
        });
        transactions[index].steps.push(step);
        previous_txn = Some((session, txn_id));
        Ok(())
    })?;
    replace_initial_zero(&mut sessions);
    add_sessions(sessions, input.line, sink)
}

fn parse_step(text: &str, context: &mut ReadContext) -> Result<(MicroOp, u64, i64), String> {
    let syntax_error =
        || format!("expected `r(key,value,session,transaction)` or `w(…)`, found `{}`", truncate_for_display(text));
    let (name, rest) = text.split_once('(').ok_or_else(syntax_error)?;
    let is_write = match name.trim() {
        "r" => false,
        "w" => true,
        _ => return Err(syntax_error()),
    };
    let mut parts = rest.strip_suffix(')').ok_or_else(syntax_error)?.split(',');
    let (Some(key), Some(value), Some(session), Some(transaction), None) =
        (parts.next(), parts.next(), parts.next(), parts.next(), parts.next())
    else {
        return Err(syntax_error());
    };
    if key.trim().is_empty() || value.trim().is_empty() {
        return Err(syntax_error());
    }
    let session = session.trim().parse().map_err(|_| syntax_error())?;
    let transaction = transaction.trim().parse().map_err(|_| syntax_error())?;
    Ok((MicroOp { is_write, key: parse_token(key, context), value: parse_token(value, context) }, session, transaction))
}
