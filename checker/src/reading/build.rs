//! Builds the history of a table, once its outcomes and its order are known.

use std::borrow::Cow;

use super::fields::REBALANCES;
use super::order::{self, Phase, Step};
use super::outcomes::{Completion, Outcomes};
use super::question::Inference;
use super::settings::Choice;
use super::table::{Layout, RowKind, Table};
use super::{Imported, Origin, numbers};
use crate::records::FormatError;
use crate::vocabulary::operations::{self, Class, STEP_NAMES};
use crate::vocabulary::outcomes::{parse_bool, parse_kind};
use crate::vocabulary::roles::Role;
use crate::{Actor, Event, History, Kind, Value};

pub(super) fn history(
    table: &Table<'_>,
    outcomes: &Outcomes<'_, '_>,
    inference: &mut Inference,
) -> Result<Imported, FormatError> {
    let sequence = order::find(table, outcomes, inference)?;
    let has_own_indices = table.layout == Layout::Events && !sequence.is_sorted && order::has_increasing_indices(table);
    let index_field = table.fields.get(Role::Index).filter(|_| has_own_indices);
    let cut_row = inference.stated.has(Choice::CutLastLine).then(|| table.len().saturating_sub(1));

    let event_count = if table.layout == Layout::Events { table.len() } else { 2 * table.len() };
    let mut builder = Builder { table, outcomes, history: History::with_capacity(event_count) };
    let mut final_from = None;
    for mut step in sequence.steps {
        // A read that was cut off has no result. Any other operation may have done anything from its start on.
        if Some(step.row) == cut_row {
            match (table.class(step.row), step.phase) {
                (Class::Read, Phase::Invocation) => {}
                (Class::Read, _) => step.phase = Phase::Abandonment,
                _ => break,
            }
        }

        let own_index = index_field.and_then(|field| field.code(step.row).as_decimal());
        let index = own_index.map_or(builder.history.len() as u64, |(index, _)| index);
        if final_from.is_none() && step.phase == Phase::Invocation && is_final(table, step.row) {
            final_from = Some(index);
        }
        builder.push(index, &step);
    }

    let mut imported = Imported::new(builder.history, table.records);
    numbers::unify_quoted_integers(table, &mut imported.history);
    imported.real_time &= table.layout != Layout::Sessions;
    imported.final_from = final_from;
    imported.origin = Origin {
        is_sorted_by_time: sequence.is_sorted,
        lacks_sessions: !sequence.has_sessions,
        is_jepsen: table.is_jepsen(),
        unpaired: table.pairing.unpaired.clone(),
        client_names: table.clients.renamed.clone(),
        ..Origin::default()
    };
    Ok(imported)
}

/// Returns whether either record of an operation marks it as final.
pub(super) fn is_final(table: &Table<'_>, row: usize) -> bool {
    let Some(field) = table.fields.get(Role::Final) else { return false };
    [row].into_iter().chain(table.pairing.partner(row)).any(|row| parse_bool(&field.value(row)) == Some(true))
}

struct Builder<'t, 'r> {
    table: &'t Table<'r>,
    outcomes: &'t Outcomes<'t, 'r>,
    history: History,
}

impl<'r> Builder<'_, 'r> {
    #[inline]
    fn push(&mut self, index: u64, step: &Step) {
        let Step { row, phase, time, process } = *step;
        let table = self.table;
        let is_action = table.kinds[row] == RowKind::Action;
        let content = match phase {
            _ if is_action => self.action(row),
            Phase::Invocation => Completion { kind: Kind::Invoke, value: self.argument(row) },
            Phase::Completion => self.outcomes.completion(row),
            Phase::Abandonment => Completion { kind: Kind::Info, value: self.argument(table.invocation_of(row)) },
        };
        let has_error =
            (phase != Phase::Invocation || table.kinds[row] != RowKind::Operation) && !content.is_rejection();

        let f = &table.name(row).text;
        let has_steps = !is_action && table.class(row) != Class::Write && matches!(&**f, "txn" | "send" | "poll");
        let value = if has_steps { self.with_normal_steps(row, content.value) } else { content.value };
        let actor = is_action.then(|| table.cell(Role::Client, row));
        let actor = actor.as_deref().map(to_text);
        let node = table.cell(Role::Node, row);
        let error = if has_error { table.cell(Role::Error, row) } else { Cow::Borrowed(&Value::Nil) };

        self.history.push(Event {
            index,
            time,
            process: actor.as_deref().map_or(Actor::Process(process), Actor::Other),
            node: (!node.is_nil()).then(|| to_text(&node)).as_deref(),
            kind: content.kind,
            f,
            key: &table.key(row),
            value: &value,
            error: (!error.is_nil()).then(|| to_text(&error)).as_deref(),
        });
    }

    fn action(&self, row: usize) -> Completion<'r> {
        let kind = self.table.cell(Role::Type, row).as_text().and_then(parse_kind).unwrap_or(Kind::Info);
        Completion { kind, value: self.table.cell(Role::Value, row) }
    }

    #[inline]
    fn argument(&self, row: usize) -> Cow<'r, Value> {
        let argument = self.table.argument(row);
        match self.table.class(row) {
            // Some clients invoke a read with a placeholder. A list may contain the key, and so may any value in Jepsen.
            Class::Read if self.outcomes.responses.has_read_arguments() => {
                if argument.as_list().is_some() || self.table.is_jepsen() { argument } else { Cow::Owned(Value::Nil) }
            }
            Class::Read => Cow::Owned(Value::Nil),
            Class::Other if self.table.layout != Layout::Events => map_steps(argument, without_result),
            _ => argument,
        }
    }

    /// Normalizes the names of the steps, and appends a step with the keys that a log consumer gained or lost.
    fn with_normal_steps(&self, row: usize, steps: Cow<'r, Value>) -> Cow<'r, Value> {
        let steps = map_steps(steps, with_normal_name);
        let rebalances = self.table.records.field(REBALANCES).map(|field| field.value(row));
        let entries = rebalances.as_deref().and_then(Value::as_list).unwrap_or_default();
        let keys: Vec<&Value> = entries.iter().filter_map(|entry| entry.field("keys")?.as_list()).flatten().collect();
        match steps.as_list() {
            Some(steps) if !keys.is_empty() => {
                let rebalance = Value::list([Value::text("rebalance")].into_iter().chain(keys.into_iter().cloned()));
                Cow::Owned(Value::list(steps.iter().cloned().chain([rebalance])))
            }
            _ => steps,
        }
    }
}

fn to_text(cell: &Value) -> Cow<'_, str> {
    cell.as_text().map_or_else(|| cell.to_string().into(), Cow::Borrowed)
}

/// Replaces each step for which `change` returns another.
fn map_steps(value: Cow<'_, Value>, change: fn(&Value) -> Option<Value>) -> Cow<'_, Value> {
    match value.as_list() {
        Some(steps) if steps.iter().any(|step| change(step).is_some()) => {
            Cow::Owned(Value::list(steps.iter().map(|step| change(step).unwrap_or_else(|| step.clone()))))
        }
        _ => value,
    }
}

fn without_result(step: &Value) -> Option<Value> {
    let [name, key, _] = step.as_list()? else { return None };
    name.as_text()?.eq_ignore_ascii_case("r").then(|| Value::list([name.clone(), key.clone(), Value::Nil]))
}

fn with_normal_name(step: &Value) -> Option<Value> {
    let (name, arguments) = step.as_list()?.split_first()?;
    let name = operations::normalize(name.as_text().filter(|name| !STEP_NAMES.contains(name))?);
    STEP_NAMES.contains(&&*name).then(|| Value::list([Value::text(name)].into_iter().chain(arguments.iter().cloned())))
}
