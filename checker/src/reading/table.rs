//! A view of the records as operations: the name, key, argument and response of each.

use std::borrow::Cow;
use std::cell::OnceCell;

use super::clients::Clients;
use super::fields::{self, Fields};
use super::pairing::Pairing;
use super::question::Inference;
use super::settings::word_of;
use super::{Reading, clock};
use crate::Value;
use crate::excerpt::{describe_value, quote_name};
use crate::hash::HashSet;
use crate::records::{CodeMap, Field, Format, FormatError, Records};
use crate::vocabulary::operations::{self, Class};
use crate::vocabulary::outcomes::Meaning;
use crate::vocabulary::roles::Role;

/// How the records describe operations.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Layout {
    /// An operation has one record for its invocation and one for its completion.
    Events,
    /// An operation, or a step of a transaction, has one record with its start and end.
    Intervals,
    /// A transaction, or one of its steps, has one record without times.
    Sessions,
}

/// The part of a history that a record describes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RowKind {
    Invocation,
    Completion,
    /// An invocation and its completion.
    Operation,
    /// An event of the nemesis, or of another actor that is not a client.
    Action,
    /// A message in a log.
    Skipped,
}

/// The name of an operation.
pub(super) struct Name {
    pub(super) text: String,
    pub(super) class: Class,
}

/// The records of a file, and the roles of their fields.
pub(super) struct Table<'r> {
    pub(super) records: &'r Records,
    pub(super) fields: Fields<'r>,
    pub(super) layout: Layout,
    pub(super) kinds: Vec<RowKind>,
    pub(super) clients: Clients<'r>,
    pub(super) pairing: Pairing,
    /// The distinct names. The first one stands for a missing name.
    names: Vec<Name>,
    name_numbers: Vec<u16>,
    written: OnceCell<HashSet<(Value, Value)>>,
}

impl<'r> Table<'r> {
    pub(super) fn new(records: &'r Records, inference: &mut Inference) -> Result<Table<'r>, FormatError> {
        let stated = &inference.stated;
        let fields = Fields::assign(records, stated);
        fields::check_stated(records, &fields, stated)?;
        inference.reading.fields.extend(fields.to_settings());

        let mut kinds = classify_rows(records, &fields, stated)?;
        let clients = Clients::find(&fields, &mut kinds);
        let mut table = Table {
            records,
            layout: Layout::Events,
            fields,
            kinds,
            clients,
            pairing: Pairing::default(),
            names: vec![Name { text: "txn".to_owned(), class: Class::Other }],
            name_numbers: vec![0; records.len()],
            written: OnceCell::new(),
        };
        table.read_names(stated)?;
        table.choose_layout()?;
        if table.layout == Layout::Events || table.fields.has(Role::Start) && table.fields.has(Role::End) {
            inference.reading.fields.remove(&Role::Duration);
        }
        table.pairing = Pairing::find(&table)?;
        table.complete_names()?;
        Ok(table)
    }

    fn read_names(&mut self, stated: &Reading) -> Result<(), FormatError> {
        for field in self.fields.all(Role::F).to_vec().into_iter().rev() {
            let mut numbers: CodeMap<u16> = CodeMap::default();
            for row in (0..self.records.len()).filter(|row| !field.is_nil(*row)) {
                let number = match numbers.get(field.code(row)) {
                    Some(number) => *number,
                    None => self.add_name(field, row, stated).map_err(|reason| self.records.error_at(row, reason))?,
                };
                numbers.insert(field.code(row), number);
                self.name_numbers[row] = number;
            }
        }
        Ok(())
    }

    fn add_name(&mut self, field: &Field, row: usize, stated: &Reading) -> Result<u16, String> {
        let too_many = |_| format!("{} has too many names to be the operation", quote_name(&field.name));
        let number = u16::try_from(self.names.len()).map_err(too_many)?;
        self.names.push(read_name(field, row, stated)?);
        Ok(number)
    }

    fn choose_layout(&mut self) -> Result<(), FormatError> {
        let has = |role| self.fields.has(role);
        let is_transaction = |row| self.name(row).text == "txn" || has(Role::Txn) && has(Role::Client);
        let mut client_rows =
            (0..self.len()).filter(|row| !matches!(self.kinds[*row], RowKind::Action | RowKind::Skipped));

        self.layout = if self.kinds.contains(&RowKind::Invocation) || client_rows.clone().next().is_none() {
            Layout::Events
        } else if has(Role::Start) || has(Role::End) && has(Role::Duration) {
            Layout::Intervals
        } else if (has(Role::Type) || has(Role::Txn)) && client_rows.all(is_transaction) {
            Layout::Sessions
        } else if has(Role::Type) {
            Layout::Events
        } else {
            return Err(clock::missing_times_error(self));
        };

        if self.layout != Layout::Events {
            self.kinds
                .iter_mut()
                .filter(|kind| **kind == RowKind::Completion)
                .for_each(|kind| *kind = RowKind::Operation);
        }
        Ok(())
    }

    /// Gives a completion without a name that of its invocation. Only a transaction needs no name at all.
    fn complete_names(&mut self) -> Result<(), FormatError> {
        for row in 0..self.len() {
            if self.name_numbers[row] != 0 || matches!(self.kinds[row], RowKind::Action | RowKind::Skipped) {
                continue;
            }
            if self.kinds[row] == RowKind::Completion
                && let Some(invocation) = self.pairing.partner(row)
            {
                self.name_numbers[row] = self.name_numbers[invocation];
            } else if !fields::is_list_of_steps(&self.cell(Role::Value, row)) {
                let reason = match self.fields.get(Role::F) {
                    Some(field) => format!("{} is empty, so the operation has no name", quote_name(&field.name)),
                    None => self.missing_role(
                        "names the operation, such as read or write",
                        r#"--field f=NAME, or record a transaction as a `value` such as [["r","x",1],["w","x",2]]"#,
                    ),
                };
                return Err(self.records.error_at(row, reason));
            }
        }
        Ok(())
    }

    /// Says that no field is known that `does` something, and which `options` name that field.
    pub(super) fn missing_role(&self, does: &str, options: &str) -> String {
        format!("no known field {does}; choose among {} with {options}", fields::list_fields(self.records))
    }

    pub(super) fn len(&self) -> usize {
        self.records.len()
    }

    /// Returns whether the file is an event log as Jepsen writes it.
    pub(super) fn is_jepsen(&self) -> bool {
        self.layout != Layout::Intervals && is_jepsen(self.records, &self.fields)
    }

    pub(super) fn skipped_lines(&self) -> usize {
        self.records.skipped_lines + self.kinds.iter().filter(|kind| **kind == RowKind::Skipped).count()
    }

    /// Returns the rows that have the argument of a client's operation.
    pub(super) fn invocations(&self) -> impl Iterator<Item = usize> + Clone {
        (0..self.len()).filter(|row| matches!(self.kinds[*row], RowKind::Invocation | RowKind::Operation))
    }

    /// Returns the rows that have the outcome of a client's operation.
    pub(super) fn completions(&self) -> impl Iterator<Item = usize> + Clone {
        (0..self.len()).filter(|row| matches!(self.kinds[*row], RowKind::Completion | RowKind::Operation))
    }

    /// Returns the row that has the invocation of the operation that `row` is a part of.
    #[inline]
    pub(super) fn invocation_of(&self, row: usize) -> usize {
        if self.kinds[row] == RowKind::Completion { self.pairing.partner(row).unwrap_or(row) } else { row }
    }

    #[inline]
    pub(super) fn name(&self, row: usize) -> &Name {
        &self.names[usize::from(self.name_numbers[row])]
    }

    #[inline]
    pub(super) fn class(&self, row: usize) -> Class {
        self.name(row).class
    }

    /// Returns the cell of the best field of `role` that has one.
    #[expect(clippy::inline_always, reason = "this runs for every record")]
    #[inline(always)]
    pub(super) fn cell(&self, role: Role, row: usize) -> Cow<'r, Value> {
        match self.fields.all(role) {
            [] => Cow::Borrowed(&Value::Nil),
            [field] => field.value(row),
            _ => self.fields.filled(role, row).map_or_default(|field| field.value(row)),
        }
    }

    /// Returns the key in `row`, or else in the other row of its operation.
    #[inline]
    pub(super) fn key(&self, row: usize) -> Cow<'r, Value> {
        let cell = |field: &&'r Field| match self.pairing.partner(row) {
            Some(partner) if field.is_nil(row) => field.value(partner),
            _ => field.value(row),
        };
        match self.fields.all(Role::Key) {
            [] => Cow::Borrowed(&Value::Nil),
            [field] => cell(field),
            fields => Cow::Owned(Value::list(fields.iter().map(|field| cell(field).into_owned()))),
        }
    }

    /// Returns the argument of an update. As in Knossos, an invocation without a value takes that of its completion,
    /// because some clients only learn then which value they wrote.
    #[inline]
    pub(super) fn argument(&self, row: usize) -> Cow<'r, Value> {
        let row = self.invocation_of(row);
        let value = self.cell(Role::Value, row);
        let name = self.name(row);
        if name.class == Class::Read {
            return value;
        }
        if value.is_nil() && (matches!(name.class, Class::Write | Class::Insert) || name.text == "add") {
            let echo = self.pairing.partner(row).map(|completion| self.cell(Role::Value, completion));
            return echo
                .filter(|echo| echo.as_refused().is_none() && Meaning::of_word(echo).is_none())
                .unwrap_or(value);
        }
        if self.fields.has(Role::Expected) && name.text == "cas" && value.as_list().is_none() {
            return Cow::Owned(Value::list([self.cell(Role::Expected, row).into_owned(), value.into_owned()]));
        }
        value
    }

    /// Returns whether an update stores `value` in the key of `row`.
    pub(super) fn is_written(&self, row: usize, value: &Value) -> bool {
        let written = self.written.get_or_init(|| {
            let updates = self.invocations().filter(|row| self.class(*row).stores_argument());
            let updates = updates.filter(|row| self.class(*row) != Class::Increment);
            let new_value = |row| {
                let argument = self.argument(row);
                if self.name(row).text == "cas" { argument.last_or_self().clone() } else { argument.into_owned() }
            };
            updates.map(|row| (self.key(row).into_owned(), new_value(row))).collect()
        });
        !value.is_nil() && written.contains(&(self.key(row).into_owned(), value.clone()))
    }
}

fn is_jepsen(records: &Records, fields: &Fields<'_>) -> bool {
    matches!(records.format, Format::Edn | Format::JepsenLog | Format::Json) && fields.names(Role::Type) == ["type"]
}

/// Sorts the rows into invocations, completions and messages.
fn classify_rows(records: &Records, fields: &Fields<'_>, stated: &Reading) -> Result<Vec<RowKind>, FormatError> {
    const PARTS: [Role; 6] = [Role::F, Role::Key, Role::Value, Role::Result, Role::Start, Role::End];
    let type_field = fields.get(Role::Type);
    let mut meanings: CodeMap<Option<Meaning>> = CodeMap::default();
    let mut kinds = Vec::with_capacity(records.len());

    for row in 0..records.len() {
        let meaning = type_field.and_then(|field| {
            let meaning_of_cell = || fields::meaning_of(field, &word_of(&field.value(row)), stated);
            *meanings.get_or_insert_with(field.code(row), meaning_of_cell)
        });
        kinds.push(match (meaning, type_field) {
            (Some(Meaning::Invoke), _) => RowKind::Invocation,
            (Some(_), _) => RowKind::Completion,
            _ if fields.has(Role::F) && PARTS.iter().all(|role| fields.filled(*role, row).is_none()) => {
                RowKind::Skipped
            }
            (None, Some(field)) if field.is_nil(row) => {
                let reason = format!("{} is empty; expected invoke, ok, fail or info", quote_name(&field.name));
                return Err(records.error_at(row, reason));
            }
            (None, _) => RowKind::Completion,
        });
    }
    Ok(kinds)
}

fn read_name(field: &Field, row: usize, stated: &Reading) -> Result<Name, String> {
    let value = field.value(row);
    let word = word_of(&value);
    let is_stated = |(name, stated_word): &(String, String)| {
        [&*field.name, Role::F.name()].contains(&&**name) && stated_word.eq_ignore_ascii_case(&word)
    };
    let stated_name = stated.operations.iter().find(|(key, _)| is_stated(key)).map(|(_, name)| name);
    let Some(name) = stated_name.map(String::as_str).or(value.as_text()) else {
        let (name, word) = (quote_name(&field.name), describe_value(&value));
        return Err(format!("{name} must name an operation, found {word}; name it as in --field f:{word}=read"));
    };

    // A name that no model knows is kept, because a custom checker may expect that spelling.
    let text = if operations::is_known(name) { operations::normalize(name) } else { name.to_owned() };
    Ok(Name { class: Class::of(&text), text })
}
