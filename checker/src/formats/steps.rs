//! Assembles transactions from files that have one read or write per row, tagged with a transaction ID. Each
//! transaction becomes a single operation, as in Elle.

use std::collections::BTreeMap;

use super::cursor::ReadContext;
use super::fields::Fields;
use super::outcomes::{ReportedOutcome, parse_bool};
use super::times::TimestampParser;
use crate::excerpt::describe_value;
use crate::{Kind, Value};

/// A transaction that is being assembled from its rows.
#[derive(Default)]
struct Transaction {
    /// The line of its first row.
    line: u64,
    process: Value,
    node: Value,
    start: Value,
    end: Value,
    /// The parsed start and end times, in nanoseconds on the file's clock.
    start_ns: Option<i128>,
    end_ns: Option<i128>,
    outcome: Option<ReportedOutcome>,
    /// Whether the last row has a start time but no end time.
    is_last_step_open: bool,
    /// Whether any row is marked as final.
    is_final: bool,
    /// The invocation and completion form of each step.
    steps: Vec<(Value, Value)>,
}

/// The transactions of a file, in order of their first rows.
#[derive(Default)]
pub(super) struct TransactionTable {
    /// Maps a process and transaction ID to an index. The key includes the process because each client may number its
    /// own transactions.
    indices: BTreeMap<(Value, Value), usize>,
    transactions: Vec<Transaction>,
}

/// A row that describes one step of a transaction.
pub(super) struct StepRow {
    pub(super) fields: Fields,
    pub(super) start: Value,
    pub(super) end: Value,
    pub(super) result: Value,
    /// The outcome that the row states, if any.
    pub(super) outcome: Option<ReportedOutcome>,
    pub(super) line: u64,
}

/// All steps of a transaction, merged into one operation.
pub(super) struct MergedTransaction {
    /// The line of the transaction's first row.
    pub(super) line: u64,
    pub(super) invocation: Fields,
    pub(super) completion: Fields,
    /// Whether the transaction completed. This is always true in a file without times.
    pub(super) is_completed: bool,
}

/// The role of a row in its transaction.
enum StepKind {
    Read,
    Write(&'static str),
    /// A begin, commit or abort marker, with the outcome that it implies.
    Marker(Option<ReportedOutcome>),
}

fn parse_step_kind(op_name: &str) -> Option<StepKind> {
    Some(match op_name {
        "r" | "read" | "get" | "select" | "fetch" => StepKind::Read,
        "w" | "write" | "put" | "set" | "store" | "update" | "insert" => StepKind::Write("w"),
        "append" => StepKind::Write("append"),
        "begin" | "start" => StepKind::Marker(None),
        "commit" => StepKind::Marker(Some(ReportedOutcome::Succeeded)),
        "abort" | "rollback" => StepKind::Marker(Some(ReportedOutcome::Refused)),
        _ => return None,
    })
}

impl TransactionTable {
    /// Records the invocation of a single-step transaction. Fails if the transaction ID repeats, because separate
    /// events do not show how several steps form one transaction.
    pub(super) fn begin_single_step_txn(&mut self, txn: (Value, Value)) -> Result<(), String> {
        let is_new = self.indices.insert(txn, 0).is_none();
        let message =
            "several events have the same `txn`; write one row per step, with `start` and `end` instead of `type`";
        is_new.then_some(()).ok_or_else(|| message.to_owned())
    }

    /// Adds a row to its transaction as a step.
    pub(super) fn add_step(
        &mut self,
        txn: Value,
        row: StepRow,
        timestamp_parser: &mut TimestampParser,
        context: &mut ReadContext,
    ) -> Result<(), String> {
        let StepRow { fields, start, end, result, outcome, line } = row;
        let step_kind = parse_step_kind(fields.op_name()).ok_or_else(|| {
            format!("a transaction step must be a read, write or append, found {}", describe_value(&fields.f))
        })?;
        let (start_ns, end_ns) = (timestamp_parser.parse_nanos(&start), timestamp_parser.parse_nanos(&end));
        context.charge_memory(size_of::<Transaction>())?;
        let next_index = self.transactions.len();
        let index = *self.indices.entry((fields.process.clone(), txn)).or_insert(next_index);
        if index == next_index {
            self.transactions.push(Transaction {
                line,
                process: fields.process,
                node: fields.node,
                start: start.clone(),
                start_ns,
                ..Transaction::default()
            });
        }
        let transaction = &mut self.transactions[index];
        if start_ns < transaction.start_ns {
            (transaction.start_ns, transaction.start) = (start_ns, start);
        }
        if end_ns > transaction.end_ns {
            (transaction.end_ns, transaction.end) = (end_ns, end);
        }
        transaction.is_last_step_open = start_ns.is_some() && end_ns.is_none();
        transaction.is_final |= parse_bool(&fields.is_final) == Some(true);
        let mut outcome = outcome.or_else(|| (!fields.error.is_nil()).then_some(ReportedOutcome::Unknown));
        match step_kind {
            StepKind::Read => {
                let read_value = if result.is_nil() { fields.value } else { result };
                let request = Value::list([Value::text("r"), fields.key.clone(), Value::Nil]);
                transaction.steps.push((request, Value::list([Value::text("r"), fields.key, read_value])));
            }
            StepKind::Write(name) => {
                let write_step = Value::list([Value::text(name), fields.key, fields.value]);
                transaction.steps.push((write_step.clone(), write_step));
            }
            StepKind::Marker(marker_outcome) => outcome = outcome.max(marker_outcome),
        }
        transaction.outcome = transaction.outcome.max(outcome);
        Ok(())
    }

    /// Returns whether no row has started a transaction.
    pub(super) fn is_empty(&self) -> bool {
        self.transactions.is_empty()
    }

    /// Returns whether any transaction has a start time.
    pub(super) fn has_timestamps(&self) -> bool {
        self.transactions.iter().any(|transaction| !transaction.start.is_nil())
    }

    /// Returns one operation for each transaction, in the order of their first rows.
    pub(super) fn merge(self) -> impl Iterator<Item = MergedTransaction> {
        let has_timestamps = self.has_timestamps();
        self.transactions.into_iter().map(move |transaction| {
            let (request_steps, response_steps): (Vec<Value>, Vec<Value>) = transaction.steps.into_iter().unzip();
            let is_completed = !has_timestamps || !transaction.end.is_nil() && !transaction.is_last_step_open;
            let default_outcome = if is_completed { ReportedOutcome::Succeeded } else { ReportedOutcome::Unknown };
            let kind = transaction.outcome.unwrap_or(default_outcome).kind();
            let make_fields = |kind: Kind, steps: Vec<Value>, time: Value| Fields {
                kind: Value::from(super::native::kind_name(kind)),
                process: transaction.process.clone(),
                f: Value::from("txn"),
                node: transaction.node.clone(),
                value: Value::list(steps),
                time,
                is_final: Value::Bool(transaction.is_final),
                ..Fields::default()
            };
            let completion_steps = if kind == Kind::Ok { response_steps } else { request_steps.clone() };
            let invocation = make_fields(Kind::Invoke, request_steps, transaction.start.clone());
            let completion = make_fields(kind, completion_steps, transaction.end.clone());
            MergedTransaction { line: transaction.line, invocation, completion, is_completed }
        })
    }
}
