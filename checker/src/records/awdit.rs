//! Parses the text format of AWDIT's tests.
//!
//! Each line is `r KEY VALUE` or `w KEY VALUE`. A line of `-` separates transactions, and a line of `=` separates
//! sessions.

use super::cursor::ReadContext;
use super::input::Input;
use super::sessions::{MICRO_OP_BYTES, MicroOp, Transaction, add_sessions, parse_token};
use super::{FormatError, Sink};
use crate::excerpt::truncate_for_display;

pub(super) fn parse(input: &mut Input<'_>, sink: &mut Sink) -> Result<(), FormatError> {
    let context = &mut sink.context;
    let mut sessions: Vec<(u64, Vec<Transaction>)> = vec![(0, Vec::new())];
    let mut transaction = Transaction::default();
    input.for_each_line(|text| {
        let is_separator = |separator: u8| text.bytes().all(|byte| byte == separator);
        if is_separator(b'-') {
            finish_transaction(&mut sessions, &mut transaction);
        } else if is_separator(b'=') {
            finish_transaction(&mut sessions, &mut transaction);
            let next_session = sessions.last().map_or(0, |(session, _)| session + 1);
            context.charge_memory(MICRO_OP_BYTES)?;
            sessions.push((next_session, Vec::new()));
        } else {
            context.charge_memory(MICRO_OP_BYTES)?;
            transaction.steps.push(parse_micro_op(text, context)?);
        }
        Ok(())
    })?;
    finish_transaction(&mut sessions, &mut transaction);
    add_sessions(sessions, input.line, sink)
}

/// Adds the transaction to the current session. An empty transaction is dropped, so a session may start or end with a
/// separator.
fn finish_transaction(sessions: &mut [(u64, Vec<Transaction>)], transaction: &mut Transaction) {
    let completed_txn = std::mem::take(transaction);
    if let Some((_, transactions)) = sessions.last_mut()
        && !completed_txn.steps.is_empty()
    {
        transactions.push(completed_txn);
    }
}

fn parse_micro_op(text: &str, context: &mut ReadContext) -> Result<MicroOp, String> {
    let mut tokens = text.split_ascii_whitespace();
    let is_write = match tokens.next() {
        Some("r") => Some(false),
        Some("w") => Some(true),
        _ => None,
    };
    match (is_write, tokens.next(), tokens.next(), tokens.next()) {
        (Some(is_write), Some(key), Some(value), None) => {
            Ok(MicroOp { is_write, key: parse_token(key, context), value: parse_token(value, context) })
        }
        _ => Err(format!(
            "expected `r KEY VALUE`, `w KEY VALUE` or a separator line, found `{}`",
            truncate_for_display(text)
        )),
    }
}
