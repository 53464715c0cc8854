//! Collects the guesses about a file's columns and outcomes that can change a verdict, and describes each kind once.

use super::columns::Column;
use crate::excerpt::truncate_for_display;
use crate::judge::Assumption;
use crate::{Kind, Value};

/// The guesses that were made while reading one file.
#[derive(Debug, Default)]
pub(super) struct Guesses {
    /// The name of a column that is used as the key, but is not named like a key.
    key_column: Option<String>,
    /// The first line whose outcome was inferred to be `fail`.
    first_fail: Option<u64>,
    /// The first line whose outcome was inferred to be `info`.
    first_info: Option<u64>,
    /// The name of an update that returned its amount.
    unchecked_op: Option<String>,
    /// The name of an operation whose result no model reads.
    op_with_dropped_result: Option<String>,
}

/// Returns whether a column's name leaves open if the column separates independent objects, as `path` does.
pub(super) fn is_guessed_key(column: Column, name: &str) -> bool {
    column == Column::Key && !name.eq_ignore_ascii_case("k") && !name.to_ascii_lowercase().contains("key")
}

impl Guesses {
    /// Records that the column `name` is read as `column`.
    pub(super) fn record_column(&mut self, column: Column, name: &str) {
        if self.key_column.is_none() && is_guessed_key(column, name) {
            self.key_column = Some(truncate_for_display(name.escape_debug()));
        }
    }

    /// Records that the operation on `line` has the outcome `kind`, although the file does not use that word.
    pub(super) fn record_outcome(&mut self, kind: Kind, line: u64) {
        let first_line = match kind {
            Kind::Fail => &mut self.first_fail,
            Kind::Info => &mut self.first_info,
            Kind::Invoke | Kind::Ok => return,
        };
        *first_line = Some(first_line.map_or(line, |first_line| first_line.min(line)));
    }

    /// Records that the update `op_name` returned its amount, which may be the new value of a counter.
    pub(super) fn record_unchecked_result(&mut self, op_name: &str) {
        self.unchecked_op.get_or_insert_with(|| op_name.to_owned());
    }

    /// Records that `result` is omitted from the history, unless it adds no information.
    pub(super) fn record_dropped_result(&mut self, op_name: &str, argument: &Value, result: &Value) {
        let is_empty = matches!(result, Value::Nil | Value::Bool(_) | Value::Int(0)) || result.as_text() == Some("");
        if !is_empty && result != argument {
            self.op_with_dropped_result.get_or_insert_with(|| truncate_for_display(op_name));
        }
    }

    /// Records that an update returned a number other than its amount. The model then interprets all such numbers.
    pub(super) fn record_counter_result(&mut self) {
        self.unchecked_op = None;
    }

    /// Returns one line for each kind of guess, with the way to make it explicit.
    pub(super) fn warnings(&self) -> Vec<String> {
        let mut warnings = Vec::new();
        if let Some(name) = &self.key_column {
            warnings.push(format!("assuming that `{name}` is the key; to confirm, name it `key`"));
        }
        if let Some(name) = &self.unchecked_op {
            warnings.push(Assumption::ResultsAreAcknowledgments(name.clone()).to_string());
        }
        if let Some(name) = &self.op_with_dropped_result {
            warnings.push(format!("the results of `{name}` are not checked; they count only as acknowledgments"));
        }

        let fail = self.first_fail.map(|line| format!("line {line} had no effect (`fail`)"));
        let info = self.first_info.map(|line| format!("line {line} has an unknown outcome (`info`)"));
        let outcomes: Vec<String> = fail.into_iter().chain(info).collect();
        if !outcomes.is_empty() {
            warnings.push(format!(
                "assuming that {}, like all similar lines; to choose, record only ok, fail or info",
                outcomes.join(" and ")
            ));
        }
        warnings
    }
}
