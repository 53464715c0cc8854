//! Converts the rows of third-party CSV files, and the objects of third-party JSON files, into events.
//!
//! A row is a single event, a complete operation with start and end times, or one step of a transaction.

use super::columns::{self, Column, OutcomeColumn};
use super::cursor::ReadContext;
use super::fields::Fields;
use super::never_returned::is_end_of_time;
use super::outcomes::ReportedOutcome;
use super::responses::{self, ResponseKind};
use super::result_words::{self, ResultWords};
use super::steps::StepRow;
use super::third_party::Importer;
use super::write_results::{is_conditional_write, is_delete};
use super::{names, native, write_results};
use crate::excerpt::{describe_value, truncate_for_display};
use crate::judge::inference::is_counter_update;
use crate::{Kind, Value};

/// The cells of a CSV row or the fields of a JSON object.
#[derive(Default)]
pub(super) struct Row {
    pub(super) fields: Fields,
    pub(super) start: Value,
    pub(super) end: Value,
    /// The duration of the operation.
    pub(super) duration: Value,
    pub(super) result: Value,
    /// The cells of any additional outcome columns.
    outcome_cells: Vec<(OutcomeColumn, Value)>,
    /// The table or bucket that contains the key.
    table_name: Value,
    /// The ID of the transaction that the row belongs to.
    pub(super) txn: Value,
}

/// The operations that take no argument. Their value is the result that they returned.
const READ_OPS: [&str; 12] =
    ["read", "get", "load", "new-id", "select", "fetch", "dequeue", "pop", "poll", "generate", "drain", "take"];

impl Row {
    /// Returns the field that stores the value of `column`.
    pub(super) fn cell_mut(&mut self, column: Column) -> &mut Value {
        match column {
            Column::Index => &mut self.fields.index,
            Column::Time => &mut self.fields.time,
            Column::Start => &mut self.start,
            Column::End => &mut self.end,
            Column::Duration => &mut self.duration,
            Column::Process => &mut self.fields.process,
            Column::Node => &mut self.fields.node,
            Column::Kind => &mut self.fields.kind,
            Column::F => &mut self.fields.f,
            Column::Key => &mut self.fields.key,
            Column::Value => &mut self.fields.value,
            Column::Result => &mut self.result,
            Column::Error => &mut self.fields.error,
            Column::Store => &mut self.table_name,
            Column::Txn => &mut self.txn,
            Column::Final => &mut self.fields.is_final,
            Column::Outcome(outcome_column) => {
                self.outcome_cells.push((outcome_column, Value::Nil));
                &mut self.outcome_cells.last_mut().expect("an event was just pushed").1
            }
        }
    }

    /// Adds the row to the importer as an event, a complete operation or a transaction step.
    pub(super) fn import(
        mut self,
        line: u64,
        importer: &mut Importer,
        context: &mut ReadContext,
    ) -> Result<(), String> {
        let is_nested = self.flatten_request(context)?;
        if let Some(name) = self.fields.f.as_text().and_then(names::respell) {
            self.fields.f = Value::Text(context.intern(&name));
        }
        if is_nested {
            self.flatten_response(importer, context);
        }
        let never_returned = is_end_of_time(&self.end) || is_end_of_time(&self.duration);
        if never_returned {
            importer.first_never_returned.get_or_insert(line);
            self.end = Value::Nil;
            self.duration = Value::Nil;
        }
        self.fill_in_times(importer, context)?;
        if !self.table_name.is_nil() {
            importer.has_table_names = true;
            let table_name = std::mem::take(&mut self.table_name);
            let key = std::mem::take(&mut self.fields.key);
            self.fields.key = if key.is_nil() { table_name } else { Value::list([table_name, key]) };
        }
        if responses::is_no_error(&self.fields.error) {
            self.fields.error = Value::Nil;
        }
        // A file that quotes its process numbers or indices is assumed to quote all numbers.
        if [&self.fields.process, &self.fields.index].into_iter().any(write_results::is_quoted_integer) {
            for value in [&mut self.fields.value, &mut self.fields.index, &mut self.result] {
                *value = write_results::convert_integers(value, true);
            }
        }
        let is_step = !self.txn.is_nil() && self.fields.op_name() != "txn";
        if is_step && self.fields.parsed_kind() == Some(Kind::Invoke) {
            importer.transactions.begin_single_step_txn((self.fields.process.clone(), self.txn.clone()))?;
        }
        let is_event = self.start.is_nil() && self.fields.parsed_kind().is_some();
        if is_step && is_event {
            context.ignored_fields.record(columns::canonical_name(Column::Txn));
        }

        let is_ambiguous = self.has_ambiguous_result();
        self.record_words(&mut importer.result_words);
        if is_step && !is_event {
            // The outcome of a step decides that of its transaction, so it cannot wait for later rows.
            if is_ambiguous && importer.result_words.is_value(&self.fields.key, &self.result) {
                self.fields.value = std::mem::take(&mut self.result);
            }
            let (txn, outcome) = (std::mem::take(&mut self.txn), self.take_outcome(importer, line, context)?);
            let outcome = outcome.max(never_returned.then_some(ReportedOutcome::Unknown));
            let Row { fields, start, end, result, .. } = self;
            let row = StepRow { fields, start, end, result, outcome, line };
            return importer.transactions.add_step(txn, row, &mut importer.timestamp_parser, context);
        }

        let word = is_ambiguous.then(|| std::mem::take(&mut self.result));
        if self.start.is_nil() && self.end.is_nil() && !never_returned {
            self.import_event(line, importer, context)?;
        } else {
            self.import_operation(line, importer, context)?;
        }
        word.map_or(Ok(()), |word| importer.defer_result(word, line, context))
    }

    /// Records what the row shows about the meaning of outcome words.
    fn record_words(&self, words: &mut ResultWords) {
        let Fields { key, value, .. } = &self.fields;
        if !self.is_read_or_read_step() {
            words.record_write(key, value);
        } else if !value.is_nil() && *value != self.result && !words.has_separate_values {
            words.has_separate_values = ReportedOutcome::from_name(&self.result).is_some();
        }
    }

    /// Returns whether the row is a read whose result may be either its outcome or its value.
    fn has_ambiguous_result(&self) -> bool {
        let cell_outcomes =
            self.outcome_cells.iter().filter_map(|(column, cell)| ReportedOutcome::from_column(*column, cell, true));
        self.is_read_or_read_step()
            && self.fields.value.is_nil()
            && self.fields.error.is_nil()
            && result_words::parse_outcome(&self.result).is_some()
            && cell_outcomes
                .chain(ReportedOutcome::from_value(&self.fields.kind, true))
                .all(|outcome| outcome == ReportedOutcome::Succeeded)
    }

    fn is_read_or_read_step(&self) -> bool {
        self.is_read() || self.fields.op_name() == "r"
    }

    /// Fills in a missing start or end time from the other time and the duration.
    fn fill_in_times(&mut self, importer: &mut Importer, context: &mut ReadContext) -> Result<(), String> {
        let duration = std::mem::take(&mut self.duration);
        if duration.is_nil() {
            return Ok(());
        }
        // Single events and transaction steps only need an order, so they need no start or end time.
        let is_event = self.fields.parsed_kind().is_some() || !self.txn.is_nil();
        let has_start = match (self.start.is_nil(), self.end.is_nil()) {
            (true, true) if !is_event => {
                return Err(if self.fields.time.is_nil() {
                    format!("the row has a `{}`, but neither `start` nor `end`", importer.duration_column.name)
                } else {
                    "the time could be either the start or the end of the operation; rename the column to \
                     `start` or `end`"
                        .to_owned()
                });
            }
            (false, true) => true,
            (true, false) => false,
            _ => {
                context.ignored_fields.record(&importer.duration_column.name);
                return Ok(());
            }
        };
        let known_time = std::mem::take(if has_start { &mut self.start } else { &mut self.end });
        let offset =
            importer.duration_column.duration_to_offset(&mut importer.timestamp_parser, &known_time, &duration)?;
        let offset = if has_start { offset } else { format!("-{offset}") };
        let derived_time = Value::list([known_time.clone(), Value::text(offset)]);
        (self.start, self.end) = if has_start { (known_time, derived_time) } else { (derived_time, known_time) };
        Ok(())
    }

    /// Flattens a nested request object, as found in Porcupine's operations. Returns whether there was such an object.
    fn flatten_request(&mut self, context: &mut ReadContext) -> Result<bool, String> {
        let Value::Map(request) = self.fields.value.clone() else { return Ok(false) };
        if !self.fields.f.is_nil() {
            return Ok(false);
        }
        self.fields.value = Value::Nil;
        for (name, member) in request.iter().filter(|(_, member)| !member.is_nil()) {
            let name = name.as_text().unwrap_or_default();
            match columns::parse_column(name).map(|(column, _)| column) {
                Some(Column::F | Column::Kind) if self.fields.f.is_nil() => self.fields.f = member.clone(),
                Some(column @ (Column::Key | Column::Value | Column::Store)) => *self.cell_mut(column) = member.clone(),
                _ => context.ignored_fields.record(name),
            }
        }
        if !matches!(self.fields.f, Value::Text(_)) {
            let actual = describe_value(&self.fields.f);
            return Err(format!("the request must name an operation, such as get, put or append, found {actual}"));
        }
        Ok(true)
    }

    /// Flattens the response to a nested request.
    fn flatten_response(&mut self, importer: &mut Importer, context: &mut ReadContext) {
        let Value::Map(response) = self.result.clone() else { return };
        self.result = Value::Nil;
        for (name, member) in response.iter().filter(|(_, member)| !member.is_nil()) {
            let name = name.as_text().unwrap_or_default();
            match columns::parse_column(name).map(|(column, _)| column) {
                Some(Column::Value | Column::Result) => self.result = member.clone(),
                Some(column @ (Column::Error | Column::Outcome(_))) => *self.cell_mut(column) = member.clone(),
                _ => context.ignored_fields.record(name),
            }
        }

        // One Go struct holds the responses to all operations, so a field that does not apply has its zero value.
        let f = self.fields.op_name();
        let is_result = self.is_read()
            || is_counter_update(f) && self.result.as_int().is_some()
            || is_conditional_write(f) && response.len() == 1;
        if !is_result {
            importer.guesses.record_dropped_result(f, &self.fields.value, &self.result);
            self.result = Value::Nil;
        }
    }

    pub(super) fn is_read(&self) -> bool {
        READ_OPS.contains(&self.fields.op_name())
    }

    /// Returns whether the `result` column holds an error message.
    fn has_error_result(&self) -> bool {
        let f = self.fields.op_name();
        // For these operations, `false` and "not found" describe the state of the object.
        let reports_state = match self.result {
            Value::Bool(_) => !write_results::is_unconditional_write(f),
            _ => is_delete(f) && responses::key_existed(&self.result).is_some(),
        };
        let is_write =
            (write_results::is_write(f) || is_delete(f) || !self.txn.is_nil()) && !self.is_read_or_read_step();
        self.result != self.fields.value
            && (responses::is_error_message(&self.result)
                || is_write && !reports_state && responses::classify(&self.result) == ResponseKind::Error)
    }

    /// Combines all of the row's outcome cells into one outcome, if there are any. Clears the result if it is an
    /// outcome rather than a value.
    fn take_outcome(
        &mut self,
        importer: &mut Importer,
        line: u64,
        context: &mut ReadContext,
    ) -> Result<Option<ReportedOutcome>, String> {
        // These are the outcomes that the `type` and `result` cells state with the words `ok`, `fail` and `info`.
        let stated_kinds = [&self.fields.kind, &self.result].map(|cell| cell.as_text().and_then(native::parse_kind));
        let is_read = self.is_read();
        let f = self.fields.op_name();
        // In an event, a result that equals the amount looks like no result.
        if is_counter_update(f) && self.result.as_int().is_some() && self.result == self.fields.value {
            importer.guesses.record_unchecked_result(f);
        }
        let is_status = importer.result_classifier.is_status(f, is_read, &self.fields.value, &self.result, line);
        let result_outcome = if is_status {
            ReportedOutcome::from_value(&self.result, is_read)
        } else {
            ReportedOutcome::from_name(&self.result)
        };
        let is_error = result_outcome.is_none() && self.has_error_result();
        if result_outcome.is_some() {
            self.result = Value::Nil;
        } else if is_error {
            self.fields.error = std::mem::take(&mut self.result);
        }
        let mut outcome = result_outcome.or(is_error.then_some(ReportedOutcome::Failed));
        for (outcome_column, cell) in std::mem::take(&mut self.outcome_cells) {
            if cell.is_nil() {
                continue;
            }
            let cell_outcome = ReportedOutcome::from_column(outcome_column, &cell, is_read);
            if cell_outcome.is_none() {
                context.ignored_fields.record(columns::canonical_name(Column::Outcome(outcome_column)));
            }
            outcome = outcome.max(cell_outcome);
        }
        if outcome == Some(ReportedOutcome::KeyNotFound) {
            (self.fields.value, self.result) = (Value::Nil, Value::Nil);
        }
        let type_outcome = ReportedOutcome::from_value(&self.fields.kind, is_read);
        let is_kind = self.fields.parsed_kind().is_some();
        if type_outcome.is_none() && !self.fields.kind.is_nil() && !is_kind {
            return Err(format!(
                "the outcome of an operation must be ok, fail or info, found {}",
                describe_value(&self.fields.kind)
            ));
        }

        let outcome = outcome.max(type_outcome);
        let error_kind = (!self.fields.error.is_nil()).then_some(Kind::Info);
        if let Some(kind) = outcome.map(ReportedOutcome::kind).or(error_kind)
            && !stated_kinds.contains(&Some(kind))
        {
            importer.guesses.record_outcome(kind, line);
        }
        Ok(outcome)
    }

    fn import_event(mut self, line: u64, importer: &mut Importer, context: &mut ReadContext) -> Result<(), String> {
        let kind = self.fields.parsed_kind();
        if self.fields.kind.is_nil() {
            let f =
                self.fields.f.as_text().map_or_else(|| "it".to_owned(), |f| format!("`{}`", truncate_for_display(f)));
            return Err(format!("{f} has neither a `type` (invoke, ok, fail or info) nor `start` and `end`"));
        }
        let is_read = self.is_read();
        // jepsen-in-java invokes every read with a placeholder value of 0. A list is kept, because it may contain the
        // key.
        if kind == Some(Kind::Invoke) && is_read && self.fields.value.as_list().is_none() {
            self.fields.value = Value::Nil;
        }
        if let Some(kind) = kind.filter(|kind| *kind != Kind::Invoke) {
            let completion_kind = self.take_outcome(importer, line, context)?.map_or(kind, ReportedOutcome::kind);
            self.fields.kind = Value::from(native::kind_name(completion_kind));
            let f = self.fields.op_name();
            let has_checked_result = is_read || is_delete(f) || is_conditional_write(f) || is_counter_update(f);
            if !self.result.is_nil() && (has_checked_result || self.fields.value.is_nil()) {
                self.fields.value = self.result;
            } else {
                importer.guesses.record_dropped_result(f, &self.fields.value, &self.result);
            }
        }
        importer.push(self.fields, line, context)
    }

    fn import_operation(mut self, line: u64, importer: &mut Importer, context: &mut ReadContext) -> Result<(), String> {
        let is_read = self.is_read();
        let is_transaction =
            self.fields.value.as_list().is_some_and(|steps| steps.iter().all(|step| step.as_list().is_some()));
        if self.fields.f.is_nil() && !is_transaction {
            return Err("the operation has no name; add a field `f`, such as read or write".to_owned());
        }
        let outcome = self.take_outcome(importer, line, context)?;
        let result = std::mem::take(&mut self.result);
        let is_completed = !self.end.is_nil();
        let default_kind = if self.fields.error.is_nil() && is_completed { Kind::Ok } else { Kind::Info };
        let kind = outcome.map_or(default_kind, ReportedOutcome::kind);
        let fields = self.fields;
        let mut kind_to_value = |kind: Kind| Value::Text(context.intern(native::kind_name(kind)));
        // These operations can return a number that equals their argument, so a missing result must stay missing.
        let returns_number = is_counter_update(fields.op_name()) || matches!(fields.op_name(), "claim" | "create");
        let (argument, response) = match (is_read, !result.is_nil()) {
            (true, true) => (Value::Nil, result),
            (true, false) => (Value::Nil, fields.value),
            (false, true) => (fields.value, result),
            (false, false) if returns_number && fields.value.as_int().is_some() => (fields.value, Value::Nil),
            (false, false) => (fields.value.clone(), fields.value),
        };
        let invocation = Fields {
            kind: kind_to_value(Kind::Invoke),
            process: fields.process,
            f: fields.f,
            key: fields.key,
            node: fields.node,
            value: argument,
            time: self.start,
            is_final: fields.is_final,
            ..Fields::default()
        };
        let completion = is_completed.then(|| Fields {
            kind: kind_to_value(kind),
            value: if kind == Kind::Ok { response } else { invocation.value.clone() },
            error: fields.error,
            time: self.end,
            ..invocation.clone()
        });
        importer.push_operation(invocation, completion, line, context)
    }
}
