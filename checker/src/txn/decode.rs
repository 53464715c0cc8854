//! Decodes operations into transactions of `[f k v]` micro-operations, as in Jepsen's `jepsen.txn`. Keys are replaced
//! by small integers.

use std::collections::BTreeSet;
use std::ops::Range;

use crate::hash::HashMap;
use crate::history::to_u32;
use crate::{History, Operation, Outcome, Value};

/// The outcome of a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TxnOutcome {
    /// The transaction completed successfully.
    Committed,
    /// The transaction definitely had no effect.
    Aborted,
    /// The transaction may or may not have taken effect.
    Indeterminate,
}

/// A micro-operation: one read or write inside a transaction.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Mop<'h> {
    /// Whether this is a write or append, rather than a read.
    pub(crate) is_write: bool,
    /// The index of the key in [`Txns::keys`].
    pub(crate) key: u32,
    /// The value that was written or read. Reads in transactions that did not commit are not decoded.
    pub(crate) value: &'h Value,
}

impl<'h> Mop<'h> {
    /// Returns the elements of the list that was read. Nil counts as an empty list.
    pub(crate) fn list(&self) -> &'h [Value] {
        self.value.as_list().unwrap_or(&[])
    }
}

/// A decoded transaction.
#[derive(Clone, Debug)]
pub(crate) struct Txn {
    /// The history index of the invocation.
    pub(crate) index: u64,
    /// The process that ran the transaction.
    pub(crate) process: u64,
    /// Whether the transaction committed.
    pub(crate) outcome: TxnOutcome,
    /// The position of the invocation in the history.
    pub(crate) invoked_at: usize,
    /// The position of the completion in the history, if the transaction committed.
    pub(crate) completed_at: Option<usize>,
    /// The range of this transaction in the list of all micro-operations.
    mop_range: Range<usize>,
}

/// All transactions of a history, in invocation order.
#[derive(Debug, Default)]
pub(crate) struct Txns<'h> {
    /// The transactions, indexed by transaction number.
    pub(crate) by_id: Vec<Txn>,
    /// The original keys, indexed by key number.
    pub(crate) keys: Vec<&'h Value>,
    /// The name of the micro-operation that writes, such as `w` or `append`.
    pub(crate) write_name: &'static str,
    mops: Vec<Mop<'h>>,
}

impl<'h> Txns<'h> {
    /// Decodes `history`. `write_name` is the name of the micro-operation that writes. Returns an error that identifies
    /// the operation if one is not a transaction of reads and writes.
    pub(crate) fn decode(history: &'h History, write_name: &'static str) -> Result<Txns<'h>, String> {
        let operations = history.iter_operations().map_err(|error| error.to_string())?;
        let mut txns = Txns { write_name, ..Txns::default() };
        let mut key_ids = HashMap::default();
        for operation in operations {
            txns.push_operation(&operation, write_name, &mut key_ids)?;
        }
        Ok(txns)
    }

    fn push_operation(
        &mut self,
        operation: &Operation<'h>,
        write_name: &str,
        key_ids: &mut HashMap<&'h Value, u32>,
    ) -> Result<(), String> {
        let (outcome, value) = match operation.outcome() {
            // A refusal means that the transaction did not happen. It reveals nothing else, because a transaction has
            // no single state to report.
            _ if operation.had_no_effect() => (TxnOutcome::Aborted, operation.argument()),
            Outcome::Ok(response) => (TxnOutcome::Committed, response),
            _ => (TxnOutcome::Indeterminate, operation.argument()),
        };
        let index = operation.index();
        let items = match value {
            Value::Nil => &[][..],
            value => value.as_list().ok_or_else(|| format!("#{index} is not a transaction: its value is {value}"))?,
        };
        let start = self.mops.len();
        for item in items {
            let Some((is_write, key, value)) = parse_mop(item, write_name) else {
                return Err(format!("#{index} contains {item}, which is neither [r k v] nor [{write_name} k v]"));
            };
            // The read results of a transaction that did not commit are unknown.
            if !is_write && outcome != TxnOutcome::Committed {
                continue;
            }
            let next_key_id = u32::try_from(key_ids.len()).map_err(|_| "more than 2^32 keys".to_owned())?;
            let key = *key_ids.entry(key).or_insert_with(|| {
                self.keys.push(key);
                next_key_id
            });
            self.mops.push(Mop { is_write, key, value });
        }
        self.by_id.push(Txn {
            index,
            process: operation.process(),
            outcome,
            invoked_at: operation.invoked_at(),
            completed_at: if outcome == TxnOutcome::Committed { operation.completed_at() } else { None },
            mop_range: start..self.mops.len(),
        });
        Ok(())
    }

    /// Returns a copy without the micro-operations on `keys`.
    pub(crate) fn without_keys(&self, keys: &BTreeSet<u32>) -> Txns<'h> {
        let mut filtered_txns =
            Txns { by_id: self.by_id.clone(), keys: self.keys.clone(), write_name: self.write_name, mops: Vec::new() };
        for txn in &mut filtered_txns.by_id {
            let start = filtered_txns.mops.len();
            filtered_txns.mops.extend(self.mops[txn.mop_range.clone()].iter().filter(|mop| !keys.contains(&mop.key)));
            txn.mop_range = start..filtered_txns.mops.len();
        }
        filtered_txns
    }

    /// Returns the micro-operations of `txn`, in order.
    pub(crate) fn mops(&self, txn: u32) -> &[Mop<'h>] {
        &self.mops[self.by_id[txn as usize].mop_range.clone()]
    }

    /// Returns the number and outcome of each transaction.
    pub(crate) fn outcomes(&self) -> impl Iterator<Item = (u32, TxnOutcome)> + '_ {
        (0..).zip(self.by_id.iter().map(|txn| txn.outcome))
    }

    /// Returns the transactions that committed.
    pub(crate) fn committed(&self) -> impl Iterator<Item = u32> {
        (0..to_u32(self.by_id.len())).filter(|txn| self.outcome(*txn) == TxnOutcome::Committed)
    }

    /// Returns the transactions that may have taken effect.
    pub(crate) fn not_aborted(&self) -> impl Iterator<Item = u32> {
        (0..to_u32(self.by_id.len())).filter(|txn| !self.is_aborted(*txn))
    }

    /// Returns the outcome of `txn`.
    pub(crate) fn outcome(&self, txn: u32) -> TxnOutcome {
        self.by_id[txn as usize].outcome
    }

    /// Returns whether `txn` definitely had no effect.
    pub(crate) fn is_aborted(&self, txn: u32) -> bool {
        self.outcome(txn) == TxnOutcome::Aborted
    }

    /// Returns the history index of `txn`, which identifies it in evidence.
    pub(crate) fn history_index(&self, txn: u32) -> u64 {
        self.by_id[txn as usize].index
    }

    /// Returns whether any committed transaction contains a read.
    pub(crate) fn has_reads(&self) -> bool {
        self.mops.iter().any(|mop| !mop.is_write)
    }
}

/// Parses a micro-operation into `(is_write, key, value)`.
fn parse_mop<'h>(item: &'h Value, write_name: &str) -> Option<(bool, &'h Value, &'h Value)> {
    match item.as_list()? {
        [f, key] if f.as_text()? == "r" => Some((false, key, &Value::Nil)),
        [f, key, value] => match f.as_text()? {
            "r" => Some((false, key, value)),
            name if name == write_name => Some((true, key, value)),
            _ => None,
        },
        _ => None,
    }
}
