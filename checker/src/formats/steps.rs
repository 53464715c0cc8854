//! Rows that are steps of transactions: reads and writes with the number of their transaction, which make one operation of
//! each, as Elle has it.

use std::collections::BTreeMap;

use super::cursor::Shared;
use super::endings::Ended;
use super::fields::Fields;
use super::times::Clock;
use crate::excerpt::shown;
use crate::{Kind, Value};

/// One transaction as far as it was read.
struct Transaction {
    /// The line of its first row.
    line: u64,
    process: Value,
    node: Value,
    start: Value,
    end: Value,
    /// When it began and ended, by the file's own clock.
    begun: Option<i128>,
    ended: Option<i128>,
    ending: Option<Ended>,
    /// Each step as it was asked and as it was answered.
    steps: Vec<[Value; 2]>,
}

/// The transactions of a file, in the order of their first rows.
#[derive(Default)]
pub(super) struct Steps {
    /// By process and number: clients may count each for themselves.
    numbers: BTreeMap<(Value, Value), usize>,
    all: Vec<Transaction>,
}

/// A row that describes one step of a transaction.
pub(super) struct StepRow {
    pub(super) fields: Fields,
    pub(super) start: Value,
    pub(super) end: Value,
    pub(super) result: Value,
    /// The outcome that the row states, if any.
    pub(super) ending: Option<Ended>,
    pub(super) line: u64,
}

/// All steps of a transaction, merged into one operation.
pub(super) struct MergedTransaction {
    /// The line of the transaction's first row.
    pub(super) line: u64,
    pub(super) invocation: Fields,
    pub(super) completion: Fields,
    /// Whether the transaction completed. This is always true in a file without times.
    pub(super) is_over: bool,
}

/// What a row does in its transaction.
enum Step {
    Read,
    Write(&'static str),
    /// It begins or ends it.
    Mark(Option<Ended>),
}

fn step(f: &str) -> Option<Step> {
    Some(match f {
        "r" | "read" | "get" | "select" | "fetch" => Step::Read,
        "w" | "write" | "put" | "set" | "store" | "update" | "insert" => Step::Write("w"),
        "append" => Step::Write("append"),
        "begin" | "start" => Step::Mark(None),
        "commit" => Step::Mark(Some(Ended::Answered)),
        "abort" | "rollback" => Step::Mark(Some(Ended::Refused)),
        _ => return None,
    })
}

impl Steps {
    /// Notes that an event begins the only step of a transaction of a process: events of several steps tell not how they are one.
    pub(super) fn begin_alone(&mut self, txn: (Value, Value)) -> Result<(), String> {
        let is_new = self.numbers.insert(txn, 0).is_none();
        let how =
            "several events have the same `txn`; write one row per step, with `start` and `end` instead of `type`";
        is_new.then_some(()).ok_or_else(|| how.to_owned())
    }

    /// Adds a row to its transaction.
    pub(super) fn add_step(
        &mut self,
        txn: Value,
        row: StepRow,
        clock: &mut Clock,
        shared: &mut Shared,
    ) -> Result<(), String> {
        let StepRow { fields, start, end, result, ending, line } = row;
        let f = fields.f.as_text().unwrap_or_default();
        let known = step(f)
            .ok_or_else(|| format!("a transaction step must be a read, write or append, found {}", shown(&fields.f)))?;
        let (begun, ended) = (clock.nanoseconds(&start), clock.nanoseconds(&end));
        shared.spend(size_of::<Transaction>())?;
        let next = self.all.len();
        let at = *self.numbers.entry((fields.process.clone(), txn)).or_insert(next);
        if at == next {
            self.all.push(Transaction {
                line,
                process: fields.process,
                node: fields.node,
                start: start.clone(),
                end: Value::Nil,
                begun,
                ended: None,
                ending: None,
                steps: Vec::new(),
            });
        }
        let transaction = &mut self.all[at];
        if begun < transaction.begun {
            (transaction.begun, transaction.start) = (begun, start);
        }
        if ended > transaction.ended {
            (transaction.ended, transaction.end) = (ended, end);
        }
        let mut ending = ending.or_else(|| (!fields.error.is_nil()).then_some(Ended::Unknown));
        let text = |name: &str| Value::from(name);
        match known {
            Step::Read => {
                let seen = if result.is_nil() { fields.value } else { result };
                let asked = Value::list([text("r"), fields.key.clone(), Value::Nil]);
                transaction.steps.push([asked, Value::list([text("r"), fields.key, seen])]);
            }
            Step::Write(name) => {
                let written = Value::list([text(name), fields.key, fields.value]);
                transaction.steps.push([written.clone(), written]);
            }
            Step::Mark(mark) => ending = ending.max(mark),
        }
        transaction.ending = transaction.ending.max(ending);
        Ok(())
    }

    /// Returns whether no row has started a transaction.
    pub(super) fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    /// Returns whether any transaction has a start time.
    pub(super) fn are_timed(&self) -> bool {
        self.all.iter().any(|transaction| !transaction.start.is_nil())
    }

    /// Returns one operation for each transaction, in the order of their first rows.
    pub(super) fn merge(self) -> impl Iterator<Item = MergedTransaction> {
        let are_timed = self.are_timed();
        self.all.into_iter().map(move |transaction| {
            let line = transaction.line;
            let (asked, answered): (Vec<Value>, Vec<Value>) =
                transaction.steps.into_iter().map(|[a, b]| (a, b)).unzip();
            let is_over = !are_timed || !transaction.end.is_nil();
            let usual = if is_over { Ended::Answered } else { Ended::Unknown };
            let kind = transaction.ending.unwrap_or(usual).kind();
            let fields = |kind: Kind, steps: Vec<Value>, time: Value| Fields {
                kind: Value::from(super::own::kind_name(kind)),
                process: transaction.process.clone(),
                f: Value::from("txn"),
                node: transaction.node.clone(),
                value: Value::list(steps),
                time,
                ..Fields::default()
            };
            let end = if kind == Kind::Ok { answered } else { asked.clone() };
            let invocation = fields(Kind::Invoke, asked, transaction.start.clone());
            let completion = fields(kind, end, transaction.end.clone());
            MergedTransaction { line, invocation, completion, is_over }
        })
    }
}
