//! Finds the fields with unknown names that could be the key, the client, the transaction or a value, based on their
//! cells.

use std::cmp::Ordering;

use super::Reading;
use super::fields::last_part;
use super::intervals::Interval;
use super::question::{Doubt, Inference, Scope};
use super::table::{Layout, Table};
use crate::Value;
use crate::hash::{HashMap, HashSet};
use crate::records::{Code, Field, FormatError};
use crate::vocabulary::operations::Class;
use crate::vocabulary::outcomes::Meaning;
use crate::vocabulary::roles::{self, Role};
use crate::vocabulary::split_words;

/// Asks which fields are the key, and which hold values. Fails if only an unknown field can hold the written values.
pub(super) fn ask(table: &Table<'_>, inference: &mut Inference) -> Result<(), FormatError> {
    let unused_names = table.fields.unused_names(&inference.reading);
    let unknown: Vec<&Field> =
        table.fields.unknown.iter().copied().filter(|field| unused_names.contains(&field.name)).collect();

    if !inference.stated.fields.contains_key(&Role::Txn) && !table.fields.has(Role::Txn) {
        ask_about_transactions(table, &unknown, inference);
    }
    if !inference.stated.fields.contains_key(&Role::Key) {
        ask_about_keys(table, &unknown, inference);
    }
    if !inference.stated.fields.contains_key(&Role::Result) {
        ask_about_results(table, &unknown, inference);
    }
    if !inference.stated.fields.contains_key(&Role::Value) {
        ask_about_arguments(table, &unknown, inference)?;
    }
    if unknown.is_empty() { Ok(()) } else { require_expected_values(table, &unknown) }
}

fn ask_about_role(role: Role, field: &Field, inference: &mut Inference) {
    let [current, other] = [Vec::new(), vec![field.name.clone()]].map(|names| Reading::of_fields(role, names));
    inference.ask(Doubt::Role(field.name.clone(), role.name()), Scope::AnyVerdict, current, vec![other]);
}

fn ask_about_transactions(table: &Table<'_>, unknown: &[&Field], inference: &mut Inference) {
    let is_step = |row| matches!(table.class(row), Class::Read | Class::Write) || table.name(row).text == "append";
    if table.layout != Layout::Intervals || unknown.is_empty() || !table.invocations().all(is_step) {
        return;
    }
    for field in unknown.iter().filter(|field| !roles::is_label(&field.name) && may_be_transaction(field, table)) {
        ask_about_role(Role::Txn, field, inference);
    }
}

/// The ID of a transaction belongs to a few consecutive operations of one client.
fn may_be_transaction(field: &Field, table: &Table<'_>) -> bool {
    const MAX_STEPS: usize = 16;
    let mut current_ids: HashMap<u64, Code> = HashMap::default();
    let mut step_counts: HashMap<Code, usize> = HashMap::default();
    for row in table.invocations() {
        let Some(process) = table.clients.process(row).filter(|_| !field.is_nil(row)) else { return false };
        let continues = current_ids.insert(process, field.code(row)) == Some(field.code(row));
        let step_count = step_counts.entry(field.code(row)).or_default();
        if *step_count == MAX_STEPS || *step_count > 0 && !continues {
            return false;
        }
        *step_count += 1;
    }
    let long_count = step_counts.values().filter(|count| **count > 1).count();
    long_count > 1 && step_counts.len() > current_ids.len() && 3 * long_count >= step_counts.len()
}

/// Asks whether a field is the client, if operations overlap but never those that share its value. A client's own order
/// only matters among equal times.
pub(super) fn ask_about_clients(table: &Table<'_>, intervals: &[Interval], inference: &mut Inference) {
    const MIN_OVERLAPS: usize = 3;
    if table.fields.has(Role::Client)
        || table.fields.unknown.is_empty()
        || inference.stated.fields.contains_key(&Role::Client)
    {
        return;
    }

    let mut intervals = intervals.to_vec();
    intervals.sort_by_key(|interval| (interval.start, interval.end));
    if intervals.windows(2).filter(|pair| pair[1].start < pair[0].end).count() < MIN_OVERLAPS {
        return;
    }

    for field in &table.fields.unknown {
        let mut ends: HashMap<Code, i64> = HashMap::default();
        let to_gap =
            |interval: &Interval| Some(interval.start.cmp(&ends.insert(field.code(interval.row), interval.end)?));
        if intervals.iter().filter_map(to_gap).min() == Some(Ordering::Equal) && 3 * ends.len() <= intervals.len() {
            ask_about_role(Role::Client, field, inference);
        }
    }
}

fn ask_about_keys(table: &Table<'_>, unknown: &[&Field], inference: &mut Inference) {
    /// With more candidates, their combinations would be too many to try.
    const MAX_COMBINED_CANDIDATES: usize = 4;
    let key = table.fields.names(Role::Key);
    let mut ask = |doubted: Vec<String>, other_key| {
        let others = vec![Reading::of_fields(Role::Key, other_key)];
        inference.ask(Doubt::Key(doubted), Scope::Violations, Reading::of_fields(Role::Key, key.clone()), others);
    };

    // A name such as `url` or `bucket` does not settle that the field separates objects.
    for name in key
        .iter()
        .filter(|name| !split_words(last_part(name)).iter().any(|word| ["k", "key", "table"].contains(&&**word)))
    {
        ask(vec![name.clone()], key.iter().filter(|other| *other != name).cloned().collect());
    }

    // A number of an event or an operation does not repeat, so a field that has such a name may be a key instead.
    let numbers = [Role::Index, Role::Id].into_iter().filter_map(|role| table.fields.get(role));
    let numbers =
        numbers.filter(|_| table.layout != Layout::Events || table.pairing.is_by_client && !table.is_jepsen());
    let candidates = unknown.iter().copied().chain(numbers.filter(|_| key.is_empty()));
    let candidates: Vec<&Field> = candidates.filter(|field| may_be_key(field, table)).collect();

    let mut combinations: Vec<Vec<String>> = vec![Vec::new()];
    for field in &candidates {
        let count = if candidates.len() <= MAX_COMBINED_CANDIDATES { combinations.len() } else { 1 };
        let extended =
            combinations[..count].iter().map(|names| [&names[..], std::slice::from_ref(&field.name)].concat());
        combinations.extend(extended.collect::<Vec<_>>());
    }
    crate::sort::by_key(&mut combinations, Vec::len);
    for added in combinations.into_iter().skip(1) {
        ask(added.clone(), [key.clone(), added].concat());
    }
}

/// A key has several values, and a read shares one of them with another operation. An ID has a new value each time.
fn may_be_key(field: &Field, table: &Table<'_>) -> bool {
    // A key that differs between zones is the very violation that a replicated store must not have.
    if roles::is_label(&field.name) && table.fields.has(Role::Key) {
        return false;
    }

    // A file's own numbers increase, and there may be millions of them.
    if table.invocations().map(|row| field.code(row)).is_sorted_by(|first, second| first < second) {
        return false;
    }

    let mut of_reads = HashSet::default();
    let mut of_updates = HashSet::default();
    let mut count = 0;
    for row in table.invocations() {
        if table.class(row) == Class::Read { &mut of_reads } else { &mut of_updates }.insert(field.code(row));
        count += 1;
    }

    let distinct_count = of_reads.union(&of_updates).count();
    let only_names_the_operation = of_reads.is_disjoint(&of_updates)
        && (of_reads.len() == 1 && of_updates.len() == 1
            || of_reads.contains(&Code::NIL)
            || of_updates.contains(&Code::NIL));
    (2..count).contains(&distinct_count) && !only_names_the_operation
}

/// Asks whether an unknown field has the values that were read, if no read has a value. It also may if only reads
/// have it, and all its values were written.
fn ask_about_results(table: &Table<'_>, unknown: &[&Field], inference: &mut Inference) {
    let reads = table.completions().filter(|row| table.class(*row) == Class::Read);
    let has_value = |row| {
        [Role::Value, Role::Result].into_iter().any(|role| {
            let cell = table.cell(role, row);
            !matches!(*cell, Value::Nil | Value::Bool(_) | Value::Int(0))
                && cell.as_text() != Some("")
                && Meaning::of_word(&cell).is_none()
        })
    };
    let has_values = reads.clone().any(has_value);
    let scope = if has_values { Scope::AnyVerdict } else { Scope::Violations };
    let has_only_results = |field: &Field| {
        let mut rows = table.completions().filter(|row| !field.is_nil(*row));
        rows.all(|row| table.class(row) == Class::Read && table.is_written(row, &field.value(row)))
    };
    let unknown = unknown.iter().filter(|field| !has_values || has_only_results(field));

    let result = table.fields.names(Role::Result);
    let may_be_result = |row, cell: &Value| !cell.is_nil() && (cell.as_text().is_none() || table.is_written(row, cell));
    for field in unknown.filter(|field| reads.clone().any(|row| may_be_result(row, &field.value(row)))) {
        let other = Reading::of_fields(Role::Result, [vec![field.name.clone()], result.clone()].concat());
        let current = Reading::of_fields(Role::Result, result.clone());
        inference.ask(Doubt::Values(field.name.clone()), scope, current, vec![other]);
    }
}

/// Asks whether an unknown field has the arguments of the updates, if none of them has an argument.
fn ask_about_arguments(table: &Table<'_>, unknown: &[&Field], inference: &mut Inference) -> Result<(), FormatError> {
    let updates = table.invocations().filter(|row| table.class(*row).stores_argument());
    let Some(first_update) = updates.clone().next() else { return Ok(()) };
    if unknown.is_empty() {
        return Ok(());
    }
    if updates.clone().any(|row| !table.argument(row).is_nil()) {
        if table.class(first_update) == Class::Increment {
            ask_about_amounts(table, unknown, inference);
        }
        return Ok(());
    }

    let value = table.fields.names(Role::Value);
    let with_field =
        |field: &Field| Reading::of_fields(Role::Value, [value.clone(), vec![field.name.clone()]].concat());
    let candidates: Vec<&Field> =
        unknown.iter().copied().filter(|field| updates.clone().all(|row| !field.is_nil(row))).collect();
    // An increment needs no amount.
    if updates.clone().all(|row| table.class(row) == Class::Increment) {
        // A set can have any elements.
        let is_set =
            table.records.fields.iter().flat_map(Field::stored_values).any(|(_, cell)| cell.as_list().is_some());
        for field in candidates.into_iter().filter(|field| is_set || field.value(first_update).as_int().is_some()) {
            let scope = if is_amount(field, table) { Scope::AnyVerdict } else { Scope::Violations };
            let current = Reading::of_fields(Role::Value, value.clone());
            inference.ask(Doubt::Values(field.name.clone()), scope, current, vec![with_field(field)]);
        }
        return Ok(());
    }

    let options = match candidates[..] {
        [] => return Ok(()),
        [field] => with_field(field).to_options(),
        _ => "--field value=NAME".to_owned(),
    };
    Err(table.records.error_at(first_update, table.missing_role("has the values that were written", &options)))
}

/// Returns whether every increment has a number in `field`, and no other operation has.
fn is_amount(field: &Field, table: &Table<'_>) -> bool {
    table.invocations().all(|row| match table.class(row) {
        Class::Increment => field.value(row).as_int().is_some(),
        _ => field.is_nil(row) || *field.value(row) == Value::Int(0),
    })
}

/// Fails if a compare-and-set has only its new value, and an unknown field may have the expected value.
fn require_expected_values(table: &Table<'_>, unknown: &[&Field]) -> Result<(), FormatError> {
    let rows = table.invocations().filter(|row| table.name(*row).text == "cas");
    let mut candidates =
        unknown.iter().filter(|field| rows.clone().any(|row| table.is_written(row, &field.value(row))));
    let Some(row) = rows.clone().find(|row| table.argument(*row).as_list().is_none()) else { return Ok(()) };
    let Some(field) = candidates.next() else { return Ok(()) };
    let options = Reading::of_fields(Role::Expected, vec![field.name.clone()]).to_options();
    Err(table.records.error_at(row, table.missing_role("has the value that a `cas` expected", &options)))
}

/// Asks whether an unknown field has the amounts of the increments, so that their values are their results.
fn ask_about_amounts(table: &Table<'_>, unknown: &[&Field], inference: &mut Inference) {
    let value = table.fields.names(Role::Value);
    for field in unknown.iter().filter(|field| is_amount(field, table)) {
        let result = Reading::of_fields(Role::Result, [table.fields.names(Role::Result), value.clone()].concat());
        let other = result.merged(&Reading::of_fields(Role::Value, vec![field.name.clone()]));
        let current = Reading::of_fields(Role::Value, value.clone());
        inference.ask(Doubt::Values(field.name.clone()), Scope::AnyVerdict, current, vec![other]);
    }
}
