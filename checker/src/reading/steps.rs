//! Assembles transactions from files that have one read or write per record, with the ID of its transaction. Each
//! transaction becomes a single operation, as in Elle.

use super::build::is_final;
use super::intervals::{self, Interval};
use super::outcomes::Outcomes;
use super::question::Inference;
use super::table::{Layout, Table};
use super::ties::NEVER;
use crate::excerpt::quote_name;
use crate::hash::{HashMap, HashSet};
use crate::records::{Code, FormatError, Records, Token};
use crate::vocabulary::operations::{self, Class};
use crate::vocabulary::outcomes::{Meaning, kind_name};
use crate::vocabulary::roles::Role;
use crate::{Kind, Value};

/// The part that a record has in its transaction.
enum Step {
    Read,
    Write(&'static str),
    /// A begin, commit or abort, with the outcome that it implies.
    Marker(Meaning),
}

fn step_of(table: &Table<'_>, row: usize) -> Option<Step> {
    Some(match (&*operations::normalize(&table.name(row).text), table.class(row)) {
        ("r" | "read" | "get", _) => Step::Read,
        ("insert", _) | (_, Class::Write) => Step::Write("w"),
        ("append", _) => Step::Write("append"),
        ("begin" | "start" | "commit", _) => Step::Marker(Meaning::Ok),
        ("abort" | "rollback", _) => Step::Marker(Meaning::Fail),
        _ => return None,
    })
}

/// Returns the ID of the transaction of `row`. It includes the client, which may number its own transactions.
fn transaction_of(table: &Table<'_>, row: usize) -> Result<(Option<u64>, Code), usize> {
    let code = table.fields.filled(Role::Txn, row).ok_or(row)?.code(row);
    Ok((table.clients.process(row), code))
}

/// Returns whether the records are steps. Fails if operations that share a transaction cannot be its steps.
pub(super) fn has_steps(table: &Table<'_>) -> Result<bool, FormatError> {
    let Some(field) = table.fields.get(Role::Txn) else { return Ok(false) };
    let rows = table.invocations().filter(|row| table.name(*row).text != "txn");
    let mut transactions = HashSet::default();
    let repeat = rows.clone().find(|row| !transactions.insert(transaction_of(table, *row)));
    let other_row = table.invocations().find(|row| step_of(table, *row).is_none());

    match (repeat, other_row) {
        (Some(row), _) if table.layout == Layout::Events => {
            let name = quote_name(&field.name);
            let advice = "write one row per step, with `start` and `end` instead of `type`";
            Err(table.records.error_at(row, format!("several events have the same {name}; {advice}")))
        }
        (Some(_), Some(row)) => {
            let name = quote_name(&table.name(row).text);
            Err(table
                .records
                .error_at(row, format!("a transaction step must be a read, write or append, found {name}")))
        }
        _ => Ok(table.layout != Layout::Events && other_row.is_none()),
    }
}

/// A transaction that is being assembled from its steps.
struct Transaction {
    /// The times of the whole transaction, and its first row.
    interval: Interval,
    meaning: Meaning,
    is_final: bool,
    steps: Vec<Value>,
}

/// Returns one record for each transaction, in the order of their first steps.
pub(super) fn merge(
    table: &Table<'_>,
    outcomes: &Outcomes<'_, '_>,
    inference: &mut Inference,
) -> Result<Records, FormatError> {
    let has_times = table.layout == Layout::Intervals;
    let intervals = if has_times { intervals::find(table, inference)?.all } else { Vec::new() };
    let intervals: HashMap<usize, Interval> = intervals.into_iter().map(|interval| (interval.row, interval)).collect();

    let mut transactions: Vec<Transaction> = Vec::new();
    let mut positions = HashMap::default();
    for row in table.invocations() {
        let interval = intervals.get(&row).copied().unwrap_or(Interval { row, start: 0, end: 0 });
        let position = *positions.entry(transaction_of(table, row)).or_insert(transactions.len());
        if position == transactions.len() {
            transactions.push(Transaction { interval, meaning: Meaning::Ok, is_final: false, steps: Vec::new() });
        }
        transactions[position].add(table, outcomes, interval);
    }

    let mut records = Records::new(table.records.format);
    for transaction in transactions {
        let row = records.add_row(table.records.line_of(transaction.interval.row));
        for (name, value) in transaction.into_cells(table, has_times) {
            let number = records.field_number(name);
            records.fields[number].set(row, Token::Value(value));
        }
    }
    Ok(records)
}

impl Transaction {
    fn add(&mut self, table: &Table<'_>, outcomes: &Outcomes<'_, '_>, Interval { row, start, end }: Interval) {
        // Only the last step shows whether the transaction ended.
        self.interval.start = self.interval.start.min(start);
        self.interval.end = if self.interval.end == NEVER { end } else { self.interval.end.max(end) };
        self.is_final |= is_final(table, row);

        let key = table.key(row).into_owned();
        let mut meaning = outcomes.meaning(row);
        match step_of(table, row).expect("every record is a step") {
            Step::Read => {
                self.steps.push(Value::list(["r".into(), key, outcomes.completion(row).value.into_owned()]));
                meaning = if matches!(meaning, Meaning::Empty | Meaning::Absent) { Meaning::Ok } else { meaning };
            }
            Step::Write(name) => self.steps.push(Value::list([name.into(), key, table.argument(row).into_owned()])),
            Step::Marker(implied) => meaning = meaning.max(implied),
        }
        self.meaning = self.meaning.max(meaning);
    }

    fn into_cells(self, table: &Table<'_>, has_times: bool) -> Vec<(&'static str, Value)> {
        let Interval { row, start, end } = self.interval;
        let kind = match self.meaning {
            Meaning::Invoke | Meaning::Ok | Meaning::Empty => Kind::Ok,
            Meaning::Absent | Meaning::Rejected | Meaning::Fail => Kind::Fail,
            Meaning::Error | Meaning::Info => Kind::Info,
        };
        let mut cells = vec![
            ("client", table.cell(Role::Client, row).into_owned()),
            ("node", table.cell(Role::Node, row).into_owned()),
            ("f", "txn".into()),
            ("value", Value::list(self.steps)),
            (if has_times { "outcome" } else { "type" }, kind_name(kind).into()),
            ("final", Value::Bool(self.is_final)),
        ];
        if has_times {
            cells.extend([("start_ns", start.into()), ("end_ns", if end == NEVER { Value::Nil } else { end.into() })]);
        }
        cells
    }
}
