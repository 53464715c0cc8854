//! Combines the outcome words and the response of each operation into its completion.

use std::borrow::Cow;

use super::Reading;
use super::question::{Doubt, Inference, Scope};
use super::responses::Responses;
use super::survey::{Word, find_words, merge_messages};
use super::table::{Layout, Table};
use super::unknown_outcomes;
use super::words::{Style, Words};
use crate::records::{CodeMap, Field, FormatError};
use crate::vocabulary::operations::Class;
use crate::vocabulary::outcomes::{Meaning, is_timeout, parse_bool, parse_change};
use crate::vocabulary::roles::Role;
use crate::{Kind, Value};

/// The outcomes of a file's operations.
pub(super) struct Outcomes<'t, 'r> {
    table: &'t Table<'r>,
    pub(super) responses: Responses<'t, 'r>,
    /// The fields that have a word other than a success.
    sources: Vec<WordSource<'r>>,
    /// Whether a conditional write that returns 0 may have returned a version or the previous value.
    is_zero_ambiguous: bool,
}

struct WordSource<'r> {
    field: &'r Field,
    style: Style,
    /// Whether [`Meaning::Empty`] also applies to deletes, because some delete found its key.
    covers_deletes: bool,
    /// Whether the words apply to reads. A flag such as `applied` may be false for every read.
    covers_reads: bool,
    /// The meaning of each word that is not a success.
    meanings: CodeMap<Meaning>,
}

/// The type and the value of a completion.
pub(super) struct Completion<'r> {
    pub(super) kind: Kind,
    pub(super) value: Cow<'r, Value>,
}

impl<'t, 'r> Outcomes<'t, 'r> {
    pub(super) fn infer(table: &'t Table<'r>, inference: &mut Inference) -> Result<Outcomes<'t, 'r>, FormatError> {
        let responses = Responses::find(table, inference);
        let mut outcomes = Outcomes { table, responses, sources: Vec::new(), is_zero_ambiguous: false };

        // In an event, the value is also the response.
        let mut roles =
            vec![(Role::Type, Style::Outcome), (Role::Outcome, Style::Outcome), (Role::Result, Style::Response)];
        roles.extend((table.layout == Layout::Events).then_some((Role::Value, Style::Response)));
        for (role, style) in roles {
            table.fields.all(role).iter().for_each(|field| outcomes.add_source(field, style, inference));
        }
        // Jepsen's types already account for its own `:error`, but not for one in a response.
        for field in table.fields.all(Role::Error).iter().filter(|field| !table.is_jepsen() || field.name != "error") {
            outcomes.add_source(field, Style::Error, inference);
        }
        for field in &table.fields.unknown {
            if let Some(style) = unknown_outcomes::examine(field, table, &outcomes.responses, inference) {
                outcomes.add_source(field, style, inference);
            }
        }

        outcomes.ask_about_timeouts(inference);
        outcomes.is_zero_ambiguous = outcomes.is_zero_ambiguous();
        outcomes.check_reads_have_values()?;
        Ok(outcomes)
    }

    fn add_source(&mut self, field: &'r Field, style: Style, inference: &mut Inference) {
        // Next to words, an update without a response has the word nil.
        let has_error = |row| self.table.fields.filled(Role::Error, row).is_some();
        let is_silent_write = |row| self.table.class(row) == Class::Write && field.is_nil(row) && !has_error(row);
        let has_word = |row: &usize| self.responses.is_word(field, *row) || is_silent_write(*row);
        let rows = self.table.completions().filter(|row| style != Style::Response || has_word(row));
        let words = find_words(field, rows, self.table, &self.responses, usize::MAX).unwrap_or_default();

        let meanings = Words { field: &field.name, style, all: &words }.explain(inference);
        if !meanings.is_empty() {
            let is_found = |row| !field.is_nil(row) && !meanings.contains_key(&field.code(row));
            let covers_deletes = meanings.values().any(|meaning| *meaning == Meaning::Empty)
                && self.table.completions().any(|row| self.table.class(row) == Class::Delete && is_found(row));
            let of_reads: Vec<&Word> = words.iter().filter(|word| word.reads > 0).collect();
            let covers_reads = !matches!(of_reads[..], [word] if word.has_data && parse_bool(&word.value).is_some());
            self.sources.push(WordSource {
                field,
                style,
                covers_deletes,
                covers_reads,
                meanings: meanings.into_iter().collect(),
            });
        }
    }

    /// Asks whether an update that is marked as failed may have taken effect, if its error is a timeout.
    fn ask_about_timeouts(&self, inference: &mut Inference) {
        for field in self.sources.iter().filter(|source| source.style != Style::Response).map(|source| source.field) {
            let has_failed = |row: &usize| self.table.class(*row) != Class::Read && self.meaning(*row) == Meaning::Fail;
            if !field.stored_values().any(|(_, cell)| is_timeout(cell)) {
                continue;
            }
            let rows = self.table.completions().filter(has_failed);
            let words = find_words(field, rows, self.table, &self.responses, usize::MAX).unwrap_or_default();

            let is_open = |word: &&Word| inference.stated.meaning(&field.name, &word.text()).is_none();
            let timeouts = merge_messages(words);
            let timeouts: Vec<String> =
                timeouts.iter().filter(|word| is_timeout(&word.value)).filter(is_open).map(Word::text).collect();
            if !timeouts.is_empty() {
                let answer = |meaning| Reading::of_words(&field.name, &timeouts, meaning);
                let doubt = Doubt::Words { field: field.name.clone(), words: timeouts.clone() };
                inference.ask(doubt, Scope::Violations, answer(Meaning::Fail), vec![answer(Meaning::Info)]);
            }
        }
    }

    /// Returns the strongest meaning among the words of `row`.
    #[inline]
    pub(super) fn meaning(&self, row: usize) -> Meaning {
        let meanings = self.sources.iter().filter_map(|source| {
            let meaning = *source.meanings.get(source.field.code(row))?;
            let is_word = source.style != Style::Response || self.responses.is_word(source.field, row);
            let applies = match (meaning, self.table.class(row)) {
                (Meaning::Rejected, class) => class == Class::ConditionalWrite,
                (_, Class::Read) => source.covers_reads,
                (Meaning::Empty, class) => class == Class::Delete && source.covers_deletes,
                _ => true,
            };
            (is_word && applies).then_some(meaning)
        });
        meanings.max().unwrap_or(Meaning::Ok)
    }

    /// Returns the completion that `row` describes.
    #[inline]
    pub(super) fn completion(&self, row: usize) -> Completion<'r> {
        let class = self.table.class(row);
        match (self.meaning(row), class) {
            (Meaning::Invoke | Meaning::Ok, Class::Read) => Completion::ok(self.responses.of_read(row)),
            (Meaning::Invoke | Meaning::Ok, _) => self.successful_update(row, class),
            (Meaning::Empty | Meaning::Absent, Class::Read) => Completion::ok(Cow::Owned(Value::Nil)),
            (Meaning::Empty, _) | (Meaning::Absent, Class::Delete) => Completion::refused(Value::Nil),
            (Meaning::Rejected, _) => Completion::rejection(),
            (Meaning::Absent | Meaning::Fail, _) => self.without_response(row, Kind::Fail),
            (Meaning::Error | Meaning::Info, _) => self.without_response(row, Kind::Info),
        }
    }

    fn without_response(&self, row: usize, kind: Kind) -> Completion<'r> {
        let value = match self.table.class(row) {
            // The completion of a transaction that did not commit still has the results of its first steps.
            Class::Read | Class::Other if self.table.layout == Layout::Events => self.table.cell(Role::Value, row),
            Class::Read => Cow::Owned(Value::Nil),
            _ => self.table.argument(row),
        };
        Completion { kind, value }
    }

    /// Returns the response of an update, unless it is only an acknowledgment.
    fn data_of_update(&self, row: usize) -> Option<Cow<'r, Value>> {
        self.responses.of_update(row).filter(|field| !self.responses.is_word(field, row)).map(|field| field.value(row))
    }

    fn successful_update(&self, row: usize, class: Class) -> Completion<'r> {
        let argument = self.table.argument(row);
        let Some(response) = self.data_of_update(row) else { return self.acknowledgment(row, class, argument) };
        let change = parse_change(&response).filter(|_| self.responses.reports_change(class, &response));

        match (class, change) {
            _ if response.as_refused().is_some() => Completion::ok(response),
            (Class::Increment | Class::Other, _) => Completion::ok(response),
            // Only a register's delete has no argument. The result of a set's `remove` is not checked.
            (Class::Delete, _) if !argument.is_nil() && self.table.name(row).text == "remove" => {
                Completion::ok(argument)
            }
            (Class::Delete, Some(true)) => Completion::ok(Cow::Owned(Value::Bool(true))),
            (Class::Delete, Some(false)) => Completion::refused(Value::Nil),
            (Class::ConditionalWrite, Some(false)) if *response == Value::Int(0) && self.is_zero_ambiguous => {
                Completion { kind: Kind::Info, value: argument }
            }
            (Class::ConditionalWrite, Some(false)) => Completion::rejection(),
            (Class::ConditionalWrite, None) if response.as_text().is_some() && self.table.name(row).text != "cas" => {
                Completion::refused(response.into_owned())
            }
            _ => Completion::ok(argument),
        }
    }

    /// Returns the completion of an update that returned nothing but its argument or an acknowledgment.
    fn acknowledgment(&self, row: usize, class: Class, argument: Cow<'r, Value>) -> Completion<'r> {
        let Table { fields, layout, .. } = self.table;
        let echo = fields.filled(Role::Result, row);
        let echo = echo.or_else(|| fields.filled(Role::Value, row).filter(|_| *layout == Layout::Events));
        let has_echo = echo.is_some_and(|field| field.value(row) == argument);

        // An increment can return a number that equals its amount, so a missing result must stay missing.
        let is_missing = match class {
            Class::Increment => argument.as_int().is_some(),
            Class::Other => *layout == Layout::Events && !is_write_only_transaction(&argument),
            _ => false,
        };
        Completion::ok(if is_missing && !has_echo { Cow::Owned(Value::Nil) } else { argument })
    }

    /// Zero means that no key changed if the other conditional writes return 1 or an acknowledgment.
    fn is_zero_ambiguous(&self) -> bool {
        let successes = |class| {
            self.table
                .completions()
                .filter(move |row| self.table.class(*row) == class && self.meaning(*row) == Meaning::Ok)
        };
        let writes: Vec<usize> = successes(Class::ConditionalWrite).collect();
        let numbers: Vec<i64> = writes.iter().filter_map(|row| self.data_of_update(*row)?.as_int()).collect();
        if numbers.iter().any(|number| !matches!(number, 0 | 1)) {
            return true;
        }

        // If every conditional write returned 0 and one of their values was read, 0 may be an acknowledgment.
        let is_constant = !writes.is_empty() && numbers.len() == writes.len() && !numbers.contains(&1);
        is_constant && {
            let new_value = |row: &usize| innermost_last(&self.table.argument(*row)).clone();
            let new_values: crate::hash::HashSet<Value> = writes.iter().map(new_value).collect();
            successes(Class::Read).any(|row| new_values.contains(innermost_last(&self.responses.of_read(row))))
        }
    }

    /// Fails if reads say that they found a value, but no field has it.
    fn check_reads_have_values(&self) -> Result<(), FormatError> {
        let mut reads = self.table.completions().filter(|row| self.table.class(*row) == Class::Read);
        if !self.responses.has_status_codes || reads.clone().any(|row| !self.responses.of_read(row).is_nil()) {
            return Ok(());
        }
        match reads.find(|row| *self.table.cell(Role::Result, *row) == Value::Int(200)) {
            Some(row) => {
                let hint = self.table.missing_role("has the values that were read", "--field value=NAME");
                Err(self.table.records.error_at(row, format!("the results are status codes, and {hint}")))
            }
            None => Ok(()),
        }
    }
}

impl<'r> Completion<'r> {
    fn ok(value: Cow<'r, Value>) -> Completion<'r> {
        Completion { kind: Kind::Ok, value }
    }

    fn refused(current: Value) -> Completion<'r> {
        Completion::ok(Cow::Owned(Value::refused(current)))
    }

    /// See [`rejections`](crate::linearizable::rejections).
    fn rejection() -> Completion<'r> {
        Completion { kind: Kind::Fail, value: Cow::Owned(Value::Bool(false)) }
    }

    pub(super) fn is_rejection(&self) -> bool {
        self.kind == Kind::Fail && *self.value == Value::Bool(false)
    }
}

/// Returns `new` from `new`, `[old new]`, `[key new]` or `[key [old new]]`.
fn innermost_last(value: &Value) -> &Value {
    value.as_list().and_then(<[Value]>::last).map_or(value, innermost_last)
}

fn is_write_only_transaction(steps: &Value) -> bool {
    let is_write = |step: &Value| match step.as_list() {
        Some([name, _, _]) => matches!(name.as_text(), Some("w" | "append" | "write")),
        _ => false,
    };
    steps.as_list().is_some_and(|steps| steps.iter().all(is_write))
}
