//! Splits the response of each operation into its data, such as the value that was read, and its outcome words.
//!
//! Clients log whatever the server returned: `OK`, a value, a version, the number of changed keys or an error message.

use std::borrow::Cow;
use std::cmp::Reverse;

use super::fields::implied_role;
use super::question::Inference;
use super::table::{Layout, Table};
use crate::Value;
use crate::hash::HashSet;
use crate::records::{Code, Field};
use crate::vocabulary::operations::Class;
use crate::vocabulary::outcomes::{Meaning, http_status, is_failure, parse_change};
use crate::vocabulary::roles::Role;

/// The conventions that the responses of a file follow.
pub(super) struct Responses<'t, 'r> {
    table: &'t Table<'r>,
    /// The field that has the values that reads returned.
    returned: Option<&'r Field>,
    /// Whether that field also has the outcomes of reads.
    is_result_returned: bool,
    /// The distinct numbers and booleans that unconditional writes returned, up to a few.
    write_codes: HashSet<Value>,
    /// Whether every number that an update returned is an HTTP status code.
    pub(super) has_status_codes: bool,
}

/// The number of distinct responses from which they are data, such as versions, and not codes.
pub(super) const MANY_CODES: usize = 5;

impl<'t, 'r> Responses<'t, 'r> {
    pub(super) fn find(table: &'t Table<'r>, inference: &mut Inference) -> Responses<'t, 'r> {
        let mut responses = Responses {
            table,
            returned: None,
            is_result_returned: false,
            write_codes: HashSet::default(),
            has_status_codes: false,
        };
        responses.survey_updates();

        responses.returned = responses.find_returned_field(inference);
        if let Some(field) = responses.returned {
            responses.is_result_returned = !table.fields.names(Role::Value).contains(&field.name);
            if responses.is_result_returned {
                inference.reading.fields.entry(Role::Result).or_insert_with(|| vec![field.name.clone()]);
            }
        }
        responses
    }

    fn survey_updates(&mut self) {
        let mut has_other_numbers = false;
        for row in self.table.completions().filter(|row| self.table.class(*row) != Class::Read) {
            let Some(response) = self.of_update(row).map(|field| field.value(row)) else { continue };
            if response.as_int().is_some_and(|number| number != 0) {
                self.has_status_codes |= http_status(&response).is_some();
                has_other_numbers |= http_status(&response).is_none();
            }
            let is_code = matches!(*response, Value::Int(_) | Value::Bool(_));
            if is_code && self.table.class(row) == Class::Write && self.write_codes.len() < MANY_CODES {
                self.write_codes.insert(response.into_owned());
            }
        }
        self.has_status_codes &= !has_other_numbers;
    }

    /// Chooses the field in which the reads have the most written values, or else the most data.
    fn find_returned_field(&self, inference: &Inference) -> Option<&'r Field> {
        let Table { fields, .. } = self.table;
        let reads = self.table.completions().filter(|row| self.table.class(*row) == Class::Read);
        let is_in_response = |field: &&Field| {
            let parent = field.name.rsplit_once('.').and_then(|(parent, _)| implied_role(parent));
            let is_open = !inference.stated.fields.contains_key(&Role::Result);
            let is_only_read =
                || self.table.completions().all(|row| self.table.class(row) == Class::Read || field.is_nil(row));
            is_open && (matches!(parent, Some((Role::Value | Role::Result, _))) || is_only_read())
        };

        let named = fields.all(Role::Result).iter().chain(fields.all(Role::Value)).copied();
        let members = fields.unknown.iter().copied().filter(is_in_response);
        let count_written = |field: &Field| {
            self.table.completions().filter(|row| self.table.is_written(*row, &field.value(*row))).count()
        };
        let has_sets = |field: &Field| {
            self.table.completions().any(|row| self.table.name(row).text == "add")
                && field.stored_values().any(|(_, cell)| cell.as_list().is_some())
        };
        let mut candidates: Vec<&Field> = named.filter(|field| reads.clone().any(|row| !field.is_nil(row))).collect();
        let has_data = |field: &&Field| reads.clone().any(|row| self.is_data(row, &field.value(row)));
        if !candidates.iter().any(has_data) {
            let mut members: Vec<&Field> =
                members.filter(|field| count_written(field) > 0 || has_sets(field)).collect();
            members.sort_by_cached_key(|field| Reverse(count_written(field)));
            candidates.splice(0..0, members);
        }
        if candidates.len() < 2 {
            return candidates.first().copied();
        }

        candidates.into_iter().min_by_key(|field| {
            let mut written: HashSet<Code> = HashSet::default();
            let mut data: HashSet<Cow<'_, Value>> = HashSet::default();
            for row in reads.clone() {
                let cell = field.value(row);
                written.extend(self.table.is_written(row, &cell).then(|| field.code(row)));
                data.extend((!data.contains(&cell) && self.is_data(row, &cell)).then_some(cell));
            }
            let has_outcomes = reads.clone().any(|row| self.is_outcome_of_read(row, &field.value(row)));
            (Reverse(written.len()), Reverse(data.len()), has_outcomes)
        })
    }

    /// Returns whether a cell of a read shows that the read succeeded. A failed read may have a zero value or a word.
    fn is_data(&self, row: usize, cell: &Value) -> bool {
        let is_zero_value = match cell {
            Value::Nil | Value::Bool(false) | Value::Int(-1 | 0) => true,
            Value::Text(text) => text.is_empty(),
            Value::List(items) => items.is_empty(),
            _ => false,
        };
        !is_zero_value && !self.is_outcome_of_read(row, cell)
    }

    /// Returns whether a cell of a read is a known outcome. A word that was written to the key is a value.
    fn is_outcome_of_read(&self, row: usize, cell: &Value) -> bool {
        let is_word = match cell {
            Value::Int(_) => self.has_status_codes && http_status(cell).is_some(),
            Value::Bool(_) => true,
            Value::Text(_) if self.table.is_written(row, cell) => return false,
            Value::Text(_) | Value::Map(_) => Meaning::of_word(cell).is_some() || is_failure(cell),
            _ => false,
        };
        is_word && !self.table.is_written(row, cell)
    }

    /// Returns the value that the read in `row` returned.
    #[inline]
    pub(super) fn of_read(&self, row: usize) -> Cow<'r, Value> {
        let Some(field) = self.returned else { return Cow::Borrowed(&Value::Nil) };
        let cell = field.value(row);
        if self.is_result_returned && self.is_outcome_of_read(row, &cell) {
            return self.table.cell(Role::Value, row);
        }
        cell
    }

    /// Returns whether `row` is a read that returned something, and therefore succeeded. A step of a transaction can
    /// still be rolled back.
    pub(super) fn returns_data(&self, row: usize) -> bool {
        self.table.class(row) == Class::Read
            && !self.table.fields.has(Role::Txn)
            && self.is_data(row, &self.of_read(row))
    }

    /// Returns whether the value of a read's record is its argument and not its result.
    pub(super) fn has_read_arguments(&self) -> bool {
        self.table.layout == Layout::Events || self.is_result_returned
    }

    /// Returns the field that has the response of an update, unless the update only returned its argument.
    #[inline]
    pub(super) fn of_update(&self, row: usize) -> Option<&'r Field> {
        let Table { fields, layout, .. } = self.table;
        let field = fields.filled(Role::Result, row);
        let field = field.or_else(|| fields.filled(Role::Value, row).filter(|_| *layout == Layout::Events))?;
        let invocation = self.table.invocation_of(row);
        if invocation != row
            && field.code(invocation) == field.code(row)
            && self.table.fields.get(Role::Value).is_some_and(|value| std::ptr::eq(value, field))
        {
            return None;
        }

        let response = field.value(row);
        (response != self.table.argument(row) && response != self.table.cell(Role::Value, invocation)).then_some(field)
    }

    /// Returns whether the cell of `field`, which is a value or a result, is an outcome word in `row`.
    #[inline]
    pub(super) fn is_word(&self, field: &Field, row: usize) -> bool {
        let is_same = |other: Option<&Field>| other.is_some_and(|other| std::ptr::eq(other, field));
        let is_result = || self.table.fields.all(Role::Result).iter().any(|result| is_same(Some(result)));
        let class = self.table.class(row);
        if class == Class::Read {
            return is_result() && (!is_same(self.returned) || self.is_outcome_of_read(row, &field.value(row)));
        }
        if !is_same(self.of_update(row)) {
            return false;
        }

        let response = field.value(row);
        match (class, &*response) {
            _ if response.as_refused().is_some() => false,
            (Class::Other, Value::Text(_)) => {
                is_result() && (Meaning::of_word(&response).is_some() || is_failure(&response))
            }
            (Class::Other | Class::Increment, Value::Int(_)) => self.has_status_codes && is_result(),
            (Class::Other, _) | (Class::Increment, Value::List(_)) => false,
            (Class::ConditionalWrite | Class::Delete, _) if self.reports_change(class, &response) => false,
            (Class::ConditionalWrite, Value::Int(_)) => self.has_status_codes || self.has_exit_codes(),
            // Some stores return the previous value.
            (_, Value::Text(_) | Value::Int(_)) => self.has_status_codes || !self.table.is_written(row, &response),
            _ => true,
        }
    }

    fn has_exit_codes(&self) -> bool {
        self.write_codes.contains(&Value::Int(0)) && self.write_codes.len() < MANY_CODES
    }

    /// Returns whether a conditional write or a delete reports if it changed its key. It does not if unconditional
    /// writes respond in the same way.
    pub(super) fn reports_change(&self, class: Class, response: &Value) -> bool {
        let is_shared = match response {
            Value::Int(_) => self.has_exit_codes() || self.has_status_codes,
            Value::Bool(_) => self.write_codes.contains(&Value::Bool(class == Class::Delete)),
            _ => false,
        };
        !is_shared && parse_change(response).is_some()
    }
}
