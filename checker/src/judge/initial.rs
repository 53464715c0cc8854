//! Finds the values that the keys may have had before the history began.
//!
//! Keys start empty, and counters at 0, unless the user says otherwise. If an operation observes another value before any
//! update can have stored it, the history does not show whether that value was there before.

use std::collections::{BTreeMap, BTreeSet};

use super::inference::{self, is_read};
use crate::data::update_amount;
use crate::hash::{HashMap, HashSet};
use crate::reading::Reading;
use crate::reading::question::{Doubt, Question, Scope};
use crate::txn::register_levels::assumed_initial_value;
use crate::{History, Operation, Outcome, Value};

/// The initial value that lets each key start with the value that is first read from it.
pub(super) const UNKNOWN: &str = "unknown";

/// The kinds of object whose initial state can be unknown.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Object {
    Register,
    Counter,
    Set,
    /// Registers in transactions, whose checker finds the initial values itself.
    Transactional,
}

impl Object {
    pub(super) fn of_model(model: &str) -> Option<Object> {
        match model.split('/').next() {
            _ if inference::is_register(model) => Some(Object::Register),
            _ if inference::is_counter(model) => Some(Object::Counter),
            Some("set" | "set-full" | "set-lin") => Some(Object::Set),
            Some("rw-register") => Some(Object::Transactional),
            _ => None,
        }
    }
}

/// Returns the first value of each key that no update explains.
fn first_values(object: Object, history: &History) -> BTreeMap<&Value, Value> {
    if object == Object::Counter {
        return first_counts(history);
    }

    // Only a default such as 0 would also be the value of a failed update by chance.
    let may_explain = |update: &Operation<'_>| match update.outcome() {
        Outcome::Fail => *update.argument().last_or_self() != Value::Int(0),
        Outcome::Ok(_) | Outcome::Info => true,
    };
    let updates = history.invoked_operations().filter(|update| !is_read(update.f()) && may_explain(update));
    let mut deadlines: HashMap<&Value, usize> = HashMap::default();
    let mut first_writes: HashMap<(&Value, &Value), usize> = HashMap::default();
    for update in updates {
        let deadline = update.response().and(update.completed_at());
        let earliest = deadlines.entry(update.key()).or_insert(usize::MAX);
        *earliest = deadline.unwrap_or(usize::MAX).min(*earliest);
        if update.invoked_at() < *earliest || object == Object::Set {
            first_writes.entry((update.key(), update.argument().last_or_self())).or_insert(update.invoked_at());
        }
    }

    let mut values = BTreeMap::new();
    for operation in history.invoked_operations() {
        let (Some(observed), Some(completed_at)) = (observed_value(&operation), operation.completed_at()) else {
            continue;
        };
        let key = operation.key();
        if deadlines.get(key).is_some_and(|deadline| *deadline < operation.invoked_at()) || values.contains_key(key) {
            continue;
        }

        let is_unwritten = |value: &&Value| first_writes.get(&(key, *value)).is_none_or(|time| *time > completed_at);
        let value = match (object, observed) {
            (Object::Set, Value::List(elements)) => Value::list(elements.iter().filter(is_unwritten).cloned()),
            (Object::Register, _) if is_unwritten(&observed) && !is_written_during(history, &operation, observed) => {
                observed.clone()
            }
            _ => Value::Nil,
        };
        if !value.is_nil() && value != Value::list([]) {
            values.insert(key, value);
        }
    }
    values
}

/// The evidence for the initial value of one counter.
#[derive(Default)]
struct Count {
    /// The sum of the increments so far, or `None` before the first update.
    highest_sum: Option<i64>,
    before_updates: Option<i64>,
    /// The least start that explains the highest reads.
    least_start: i64,
    results: BTreeSet<i64>,
}

/// Returns the start of each counter that is read before any update, or that has several results above its updates.
fn first_counts(history: &History) -> BTreeMap<&Value, Value> {
    let mut counts: BTreeMap<&Value, Count> = BTreeMap::new();
    for position in 0..history.len() {
        let Some(operation) = history.operation_at(position).filter(|operation| !operation.had_no_effect()) else {
            continue;
        };
        let count = counts.entry(operation.key()).or_default();
        if position == operation.invoked_at() {
            if let Some(amount) = update_amount(&operation) {
                count.highest_sum = Some(count.highest_sum.unwrap_or(0).saturating_add(amount.max(0)));
            }
        } else if let Some(result) =
            operation.response().filter(|result| *result != operation.argument()).and_then(Value::as_int)
        {
            count.before_updates = count.before_updates.or(count.highest_sum.is_none().then_some(result));
            count.least_start = count.least_start.max(result.saturating_sub(count.highest_sum.unwrap_or(0)));
            count.results.extend((count.results.len() < 2).then_some(result));
        }
    }

    let start = |count: &Count| count.before_updates.or((count.results.len() > 1).then_some(count.least_start));
    let starts = counts.into_iter().filter_map(|(key, count)| Some((key, start(&count)?)));
    starts.filter(|(_, start)| *start != 0).map(|(key, start)| (key, Value::Int(start))).collect()
}

/// Returns whether a write of `value` began while `read` was open.
fn is_written_during(history: &History, read: &Operation<'_>, value: &Value) -> bool {
    let mut events = history.events_in(read.invoked_at()..read.completed_at().unwrap_or(history.len()));
    events.any(|event| !is_read(event.f) && event.key == read.key() && event.value.last_or_self() == value)
}

fn observed_value<'h>(operation: &Operation<'h>) -> Option<&'h Value> {
    let result = operation.response()?;
    match (operation.f(), operation.argument().as_list()) {
        _ if result.as_refused().is_some() => result.as_refused(),
        ("cas", Some([old, _])) => Some(old),
        (f, _) => is_read(f).then_some(result),
    }
}

/// Asks for the initial value, if the keys may not start empty.
///
/// A wrong key separates reads from their writes, and initial values could then explain anything. If the key `is_guessed`,
/// they must therefore be values that nothing wrote, or a single count.
pub(super) fn question(model: &str, history: &History, is_guessed: bool) -> Option<Question> {
    let object = Object::of_model(model)?;
    let values: BTreeSet<Value> = match object {
        Object::Transactional => assumed_initial_value(history).map(|(_, value)| value.clone()).into_iter().collect(),
        _ => first_values(object, history).into_values().collect(),
    };
    let first = values.first()?;
    if is_guessed && (if object == Object::Counter { values.len() > 1 } else { writes_any(history, &values) }) {
        return None;
    }

    let is_scalar = matches!(first, Value::Bool(_) | Value::Int(_))
        || first.as_text().is_some_and(|text| text.escape_debug().eq(text.chars()));
    let inits = (values.len() == 1 && is_scalar).then(|| first.to_string()).into_iter();
    let inits = inits.chain((!is_guessed || object != Object::Counter).then(|| UNKNOWN.to_owned()));
    Some(Question {
        doubt: Doubt::Initial(crate::excerpt::truncate_for_display(first)),
        current: Reading::of_init(Some(if object == Object::Counter { "0" } else { "nil" })),
        others: inits.map(|init| Reading::of_init(Some(&init))).collect(),
        scope: Scope::Violations,
    })
}

/// Returns whether an update stores one of `values` or of their elements, other than the common default 0.
fn writes_any(history: &History, values: &BTreeSet<Value>) -> bool {
    let elements = values.iter().flat_map(|value| value.as_list().unwrap_or_default());
    let candidates: HashSet<&Value> = values.iter().chain(elements).filter(|value| **value != Value::Int(0)).collect();
    let mut updates = history.invoked_operations().filter(|update| !is_read(update.f()));
    updates.any(|update| candidates.contains(update.argument().last_or_self()))
}

/// Returns the history that the same operations would have had if each key had started empty.
pub(super) fn without_first_values(object: Object, history: &History) -> History {
    let mut emptied = history.clone();
    let first_values = first_values(object, history);
    for (position, event) in history.events().enumerate() {
        let Some(first) = first_values.get(event.key) else { continue };
        let replace = |value: &Value| if value == first { Value::Nil } else { value.clone() };
        let has_count = || {
            is_read(event.f) || history.operation_at(position).is_some_and(|update| update.argument() != event.value)
        };

        let value = match (object, event.value, first) {
            (Object::Counter, Value::Int(count), Value::Int(first)) if has_count() => count.wrapping_sub(*first).into(),
            (Object::Set, Value::List(elements), Value::List(first)) => {
                let first: HashSet<&Value> = first.iter().collect();
                Value::list(elements.iter().filter(|element| !first.contains(element)).cloned())
            }
            (Object::Register, Value::List(pair), _) if event.f == "cas" => Value::list(pair.iter().map(replace)),
            (Object::Register, value, _) => {
                value.as_refused().map_or_else(|| replace(value), |current| Value::refused(replace(current)))
            }
            _ => continue,
        };
        emptied.set_value(position, &value);
    }
    emptied
}
