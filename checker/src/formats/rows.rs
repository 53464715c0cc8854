//! Operations under the names that tables and JSON of others have: an event a row, a whole operation with its start and end, or
//! a step of a transaction.

use super::answers;
use super::columns::{self, Column, Ending};
use super::cursor::Shared;
use super::endings::Ended;
use super::fields::Fields;
use super::responses::{self, Response};
use super::steps::StepRow;
use super::third_party::Importer;
use crate::excerpt::{shortened, shown};
use crate::{Kind, Value};

/// The cells of one row, or the members of one object.
#[derive(Default)]
pub(super) struct Row {
    pub(super) fields: Fields,
    pub(super) start: Value,
    pub(super) end: Value,
    /// How long it took.
    pub(super) lasted: Value,
    pub(super) result: Value,
    /// What it says of its end besides.
    endings: Vec<(Ending, Value)>,
    store: Value,
    pub(super) txn: Value,
}

/// Operations that are given nothing: what stands beside them is what they saw.
const SEEING: [&str; 10] = ["read", "get", "select", "fetch", "dequeue", "pop", "poll", "generate", "drain", "take"];

impl Row {
    /// Where `column` goes.
    pub(super) fn cell(&mut self, column: Column) -> &mut Value {
        match column {
            Column::Index => &mut self.fields.index,
            Column::Time => &mut self.fields.time,
            Column::Start => &mut self.start,
            Column::End => &mut self.end,
            Column::Duration => &mut self.lasted,
            Column::Process => &mut self.fields.process,
            Column::Node => &mut self.fields.node,
            Column::Kind => &mut self.fields.kind,
            Column::F => &mut self.fields.f,
            Column::Key => &mut self.fields.key,
            Column::Value => &mut self.fields.value,
            Column::Result => &mut self.result,
            Column::Error => &mut self.fields.error,
            Column::Store => &mut self.store,
            Column::Txn => &mut self.txn,
            Column::Ending(ending) => {
                self.endings.push((ending, Value::Nil));
                &mut self.endings.last_mut().expect("an event was just pushed").1
            }
        }
    }

    /// Appends what the row says.
    pub(super) fn push(mut self, line: u64, importer: &mut Importer, shared: &mut Shared) -> Result<(), String> {
        self.unfold(shared)?;
        self.complete_times(importer, shared)?;
        if let Value::Text(f) = &self.fields.f
            && f.bytes().any(|byte| byte.is_ascii_uppercase() || byte == b':')
        {
            self.fields.f = Value::Text(shared.text(&f.trim_start_matches(':').to_ascii_lowercase()));
        }
        if !self.store.is_nil() {
            importer.has_stores = true;
            let store = std::mem::take(&mut self.store);
            let key = std::mem::take(&mut self.fields.key);
            self.fields.key = if key.is_nil() { store } else { Value::list([store, key]) };
        }
        if responses::is_no_error(&self.fields.error) {
            self.fields.error = Value::Nil;
        }
        // who writes numbers of processes as text writes all so
        if [&self.fields.process, &self.fields.index].into_iter().any(answers::is_quoted) {
            for value in [&mut self.fields.value, &mut self.fields.index, &mut self.result] {
                *value = answers::respelled(value, true);
            }
        }
        let is_step = !self.txn.is_nil() && self.fields.f.as_text() != Some("txn");
        if is_step && self.fields.kind.as_text().and_then(columns::kind) == Some(Kind::Invoke) {
            importer.steps.begin_alone((self.fields.process.clone(), self.txn.clone()))?;
        }
        let is_event = self.start.is_nil() && self.fields.kind.as_text().and_then(columns::kind).is_some();
        if is_step && is_event {
            shared.left_out.note(columns::name(Column::Txn));
        }
        if is_step && !is_event {
            let (txn, ended) = (std::mem::take(&mut self.txn), self.ended(importer, line, shared)?);
            let Row { fields, start, end, result, .. } = self;
            let row = StepRow { fields, start, end, result, ending: ended, line };
            importer.steps.add_step(txn, row, &mut importer.clock, shared)
        } else if self.start.is_nil() && self.end.is_nil() {
            self.event(line, importer, shared)
        } else {
            self.whole(line, importer, shared)
        }
    }

    /// Completes the times: of an operation that began or ended then and took so long.
    fn complete_times(&mut self, importer: &mut Importer, shared: &mut Shared) -> Result<(), String> {
        let lasted = std::mem::take(&mut self.lasted);
        if lasted.is_nil() {
            return Ok(());
        }
        // events and steps of transactions need no more than their order
        let is_event = self.fields.kind.as_text().and_then(columns::kind).is_some() || !self.txn.is_nil();
        let begins = match (self.start.is_nil(), self.end.is_nil()) {
            (true, true) if !is_event => {
                return Err(if self.fields.time.is_nil() {
                    format!("the row has a `{}`, but neither `start` nor `end`", importer.lengths.name)
                } else {
                    "the time could be either the start or the end of the operation; rename the column to \
                     `start` or `end`"
                        .to_owned()
                });
            }
            (false, true) => true,
            (true, false) => false,
            _ => {
                shared.left_out.note(&importer.lengths.name);
                return Ok(());
            }
        };
        let known = std::mem::take(if begins { &mut self.start } else { &mut self.end });
        let passed = importer.lengths.passed(&mut importer.clock, &known, &lasted)?;
        let passed = if begins { passed } else { format!("-{passed}") };
        let other = Value::list([known.clone(), Value::text(passed)]);
        (self.start, self.end) = if begins { (known, other) } else { (other, known) };
        Ok(())
    }

    /// Takes out of an object what was asked, and out of another what was answered, as Porcupine's operations have it.
    fn unfold(&mut self, shared: &mut Shared) -> Result<(), String> {
        let Value::Map(asked) = &self.fields.value else { return Ok(()) };
        if !self.fields.f.is_nil() {
            return Ok(());
        }
        let asked = std::sync::Arc::clone(asked);
        self.fields.value = Value::Nil;
        for (name, member) in asked.iter().filter(|(_, member)| !member.is_nil()) {
            let name = name.as_text().unwrap_or_default();
            match columns::column(name).map(|(column, _)| column) {
                Some(Column::F | Column::Kind) if self.fields.f.is_nil() => self.fields.f = member.clone(),
                Some(column @ (Column::Key | Column::Value | Column::Store)) => *self.cell(column) = member.clone(),
                _ => shared.left_out.note(name),
            }
        }
        if !matches!(self.fields.f, Value::Text(_)) {
            let found = shown(&self.fields.f);
            return Err(format!("the request must name an operation, such as get, put or append, found {found}"));
        }
        let Value::Map(answer) = &self.result else { return Ok(()) };
        let answer = std::sync::Arc::clone(answer);
        self.result = Value::Nil;
        for (name, member) in answer.iter().filter(|(_, member)| !member.is_nil()) {
            let name = name.as_text().unwrap_or_default();
            match columns::column(name).map(|(column, _)| column) {
                Some(Column::Value | Column::Result) => self.result = member.clone(),
                Some(column @ (Column::Error | Column::Ending(_))) => *self.cell(column) = member.clone(),
                _ => shared.left_out.note(name),
            }
        }
        if !self.sees() {
            self.result = Value::Nil;
        }
        Ok(())
    }

    pub(super) fn sees(&self) -> bool {
        self.fields.f.as_text().is_some_and(|f| SEEING.contains(&f))
    }

    /// Returns whether the `result` column holds an error message.
    fn has_error_result(&self) -> bool {
        let f = self.fields.f.as_text().unwrap_or_default();
        // For these operations, `false` and "not found" describe the state of the object.
        let reports_state = match self.result {
            Value::Bool(_) => !answers::is_unconditional_write(f),
            _ => answers::is_delete(f) && responses::key_existed(&self.result).is_some(),
        };
        let is_write =
            (answers::is_write(f) || answers::is_delete(f) || !self.txn.is_nil()) && !self.sees() && f != "r";
        self.result != self.fields.value
            && (responses::is_error_message(&self.result)
                || is_write && !reports_state && responses::classify(&self.result) == Response::Error)
    }

    /// How it ended by all that the row says of that, if anything; a result that is no value is taken.
    fn ended(&mut self, importer: &mut Importer, line: u64, shared: &mut Shared) -> Result<Option<Ended>, String> {
        let sees = self.sees();
        let f = self.fields.f.as_text().unwrap_or_default();
        let is_status = importer.results.is_status(f, sees, &self.fields.value, &self.result, line);
        let by_result = if is_status { Ended::of(&self.result, sees) } else { Ended::of_word(&self.result) };
        let is_error = by_result.is_none() && self.has_error_result();
        if by_result.is_some() {
            self.result = Value::Nil;
        } else if is_error {
            self.fields.error = std::mem::take(&mut self.result);
        }
        let mut ended = by_result.or(is_error.then_some(Ended::Failed));
        for (ending, cell) in std::mem::take(&mut self.endings) {
            if cell.is_nil() {
                continue;
            }
            let by_cell = Ended::stated(ending, &cell, sees);
            if by_cell.is_none() {
                shared.left_out.note(columns::name(Column::Ending(ending)));
            }
            ended = ended.max(by_cell);
        }
        if ended == Some(Ended::Absent) {
            (self.fields.value, self.result) = (Value::Nil, Value::Nil);
        }
        let stated = Ended::of(&self.fields.kind, sees);
        let is_kind = self.fields.kind.as_text().and_then(columns::kind).is_some();
        if stated.is_none() && !self.fields.kind.is_nil() && !is_kind {
            return Err(format!(
                "the outcome of an operation must be ok, fail or info, found {}",
                shown(&self.fields.kind)
            ));
        }
        Ok(ended.max(stated))
    }

    fn event(mut self, line: u64, importer: &mut Importer, shared: &mut Shared) -> Result<(), String> {
        let kind = self.fields.kind.as_text().and_then(columns::kind);
        if self.fields.kind.is_nil() {
            let f = self.fields.f.as_text().map_or_else(|| "it".to_owned(), |f| format!("`{}`", shortened(f)));
            return Err(format!("{f} has neither a `type` (invoke, ok, fail or info) nor `start` and `end`"));
        }
        let sees = self.sees();
        // jepsen-in-java gives every read a 0 to begin with; a list may name the key
        if kind == Some(Kind::Invoke) && sees && self.fields.value.as_list().is_none() {
            self.fields.value = Value::Nil;
        }
        if let Some(kind) = kind.filter(|kind| *kind != Kind::Invoke) {
            let ended = self.ended(importer, line, shared)?.map_or(kind, Ended::kind);
            self.fields.kind = Value::from(super::own::kind_name(ended));
            let is_delete = self.fields.f.as_text().is_some_and(answers::is_delete);
            if !self.result.is_nil() && (sees || is_delete || self.fields.value.is_nil()) {
                self.fields.value = self.result;
            }
        }
        importer.push(self.fields, line, shared)
    }

    fn whole(mut self, line: u64, importer: &mut Importer, shared: &mut Shared) -> Result<(), String> {
        let sees = self.sees();
        let is_transaction =
            self.fields.value.as_list().is_some_and(|steps| steps.iter().all(|step| step.as_list().is_some()));
        if self.fields.f.is_nil() && !is_transaction {
            return Err("the operation has no name; add a field `f`, such as read or write".to_owned());
        }
        let ended = self.ended(importer, line, shared)?;
        let result = std::mem::take(&mut self.result);
        let is_answered = !self.end.is_nil();
        let usual = if self.fields.error.is_nil() && is_answered { Kind::Ok } else { Kind::Info };
        let kind = ended.map_or(usual, Ended::kind);
        let fields = self.fields;
        let mut text = |kind: Kind| Value::Text(shared.text(super::own::kind_name(kind)));
        let (given, answer) = match (sees, !result.is_nil()) {
            (true, true) => (Value::Nil, result),
            (true, false) => (Value::Nil, fields.value),
            (false, true) => (fields.value, result),
            (false, false) => (fields.value.clone(), fields.value),
        };
        let completion = is_answered.then(|| Fields {
            kind: text(kind),
            process: fields.process.clone(),
            f: fields.f.clone(),
            key: fields.key.clone(),
            node: fields.node.clone(),
            value: if kind == Kind::Ok { answer } else { given.clone() },
            error: fields.error,
            time: self.end,
            ..Fields::default()
        });
        let invocation = Fields {
            kind: text(Kind::Invoke),
            process: fields.process,
            f: fields.f,
            key: fields.key,
            node: fields.node,
            value: given,
            time: self.start,
            ..Fields::default()
        };
        importer.push_whole((invocation, completion), line, shared)
    }
}
