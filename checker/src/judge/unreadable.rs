//! Finds the operations that a model cannot parse, and limits the verdict to what does not depend on them.
//!
//! Such an operation may have done anything to its key, so only a violation on another key is certain. An operation
//! without a key may have affected every key.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use super::Judgement;
use super::inference::{self, is_read};
use crate::data::CLEAR_OPERATION;
use crate::data::update_amount;
use crate::excerpt::truncate_for_display;
use crate::{History, Operation, Outcome, Value, Verdict};

/// The operations of a history that a model cannot parse.
pub(super) struct Unreadable {
    /// The description of the first such operation.
    pub(super) reason: String,
    /// The keys that these operations may have affected. Nil stands for every key.
    keys: BTreeSet<Value>,
}

/// The reason that a model cannot parse an operation.
enum Problem<'h> {
    /// The model has only these operations.
    Name(&'static [&'static str]),
    /// The value does not have the described shape.
    Shape(&'h Value, &'static str),
}

impl Unreadable {
    /// Returns `None` if `model` can parse every operation that may have taken effect. `is_split` is whether the keys
    /// were taken from `[key value]` tuples.
    pub(super) fn find(model: &str, history: &History, is_split: bool) -> Option<Unreadable> {
        // In a fragment that cannot be paired, each invocation is a pending operation.
        let operations =
            history.operations().unwrap_or_else(|_| history.invoked_operations().map(Operation::pending).collect());
        let names = operation_names(model);
        let needs_key = is_split && operations.iter().any(|operation| !operation.key().is_nil());
        // An element is only lost if the last read lacks it, so an earlier read that cannot be parsed changes nothing.
        let final_set_reads = if model == "set-full" { last_reads(&operations) } else { BTreeSet::new() };

        let has_collection = |operation: &Operation<'_>| match (operation.f(), operation.argument()) {
            ("cas", argument) => is_collection(argument.last_or_self()),
            (_, argument) => is_collection(argument),
        };
        let writes_collections = LazyCell::new(|| operations.iter().any(has_collection));

        let mut unreadable: Option<Unreadable> = None;
        for operation in operations.iter().filter(|operation| may_matter(operation)) {
            let (key, value) = (operation.key(), operation.argument());
            let problem = match (names, operation.outcome()) {
                (Some(names), _) if !is_known_name(names, operation.f()) => Problem::Name(names),
                _ if needs_key && key.is_nil() => Problem::Shape(value, "a tuple [key value]"),
                (_, Outcome::Ok(result))
                    if final_set_reads.contains(&operation.invoked_at()) && !is_list_or_nil(result) =>
                {
                    Problem::Shape(result, "a list of elements")
                }
                _ => {
                    let Some(problem) = shape_problem(model, operation, &|| *writes_collections) else { continue };
                    problem
                }
            };

            let reason = || problem.describe(operation);
            let keys =
                &mut unreadable.get_or_insert_with(|| Unreadable { reason: reason(), keys: BTreeSet::new() }).keys;
            keys.insert(key.clone());
            if matches!(problem, Problem::Name(_)) {
                // An unknown operation such as `rename` may name further keys in its argument.
                keys.extend(named_keys(value).filter(|key| !key.is_nil()).cloned());
            }
        }
        unreadable
    }

    /// Returns the part of `history` that the unreadable operations cannot have affected.
    pub(super) fn unaffected_part(&self, history: &History) -> History {
        if self.keys.contains(&Value::Nil) {
            return History::default();
        }
        let operations = history.operations().unwrap_or_default();
        let unaffected = operations.iter().filter(|operation| !self.keys.contains(operation.key()));
        let positions: BTreeSet<usize> = unaffected.flat_map(Operation::positions).collect();
        positions.into_iter().map(|position| history.event(position)).collect()
    }

    /// Makes every verdict about the unaffected part unknown, unless it is a violation.
    pub(super) fn limit(&self, judgement: &mut Judgement) {
        let Judgement { verdict, levels, proven } = judgement;
        for verdict in levels.values_mut().chain(proven.values_mut()).chain([verdict]) {
            if !verdict.is_invalid() {
                *verdict = Verdict::undecided(&self.reason);
            }
        }
    }
}

impl Problem<'_> {
    fn describe(&self, operation: &Operation<'_>) -> String {
        let index = operation.index();
        let f = operation.f().escape_debug();
        match self {
            Problem::Name(names) => {
                format!("#{index}: the model has no operation `{f}`; its operations are {}", names.join(", "))
            }
            Problem::Shape(value, expected) => {
                format!("#{index}: `{f}` has the value {}; expected {expected}", truncate_for_display(value))
            }
        }
    }
}

/// Returns whether the operation may have changed or observed anything.
fn may_matter(operation: &Operation<'_>) -> bool {
    match operation.outcome() {
        Outcome::Ok(_) => true,
        Outcome::Info => !is_read(operation.f()),
        Outcome::Fail => false,
    }
}

/// Returns the only operations that `model` understands, or `None` if its checker decides that for itself.
fn operation_names(model: &str) -> Option<&'static [&'static str]> {
    match model {
        // These checkers accept the operations on the guarded data, and any operation that returns numbers.
        "owner-mutex" | "reentrant-mutex" | "monotonic-cycle" => None,
        "unordered-queue(naive)" => Some(&["enqueue", "dequeue"]),
        "long-fork" => Some(&["read", "write", "txn"]),
        "mailbox" => Some(&["send", "read"]),
        "runs-once" => Some(&["start", "where", "read"]),
        _ => inference::model_operations(model),
    }
}

fn is_known_name(names: &[&str], f: &str) -> bool {
    names.contains(&f) || f == CLEAR_OPERATION && names.contains(&"delete")
}

/// Returns a problem with a value that the checker of `model` would skip or misread.
fn shape_problem<'h>(
    model: &str,
    operation: &Operation<'h>,
    writes_collections: &dyn Fn() -> bool,
) -> Option<Problem<'h>> {
    let argument = operation.argument();
    let result = operation.accepted_response();
    let expect = |value: &'h Value, is_valid: bool, shape| (!is_valid).then_some(Problem::Shape(value, shape));
    let workload = model.split(['/', '(']).next().unwrap_or(model);

    match (workload, operation.f(), result) {
        ("list-append" | "rw-register", f, _) if f != "txn" => {
            expect(argument, !argument.is_nil() || result.is_some_and(|result| !result.is_nil()), "a list of steps")
        }
        ("list-append", _, Some(steps)) => {
            let is_scalar_read = |step: &&Value| match step.as_list() {
                Some([f, _, list]) => f.as_text() == Some("r") && !is_list_or_nil(list),
                _ => false,
            };
            Some(Problem::Shape(steps.as_list()?.iter().find(is_scalar_read)?, "a read of a list"))
        }
        ("long-fork", "read" | "txn", Some(steps)) => {
            expect(steps, has_one_kind_of_step(steps), "only reads or only writes")
        }
        ("kafka", "send" | "poll" | "txn", Some(steps)) => expect(steps, steps.as_list().is_some(), "a list of steps"),
        ("word-count", "submit", _) => expect(argument, argument.as_text().is_some(), "a string"),
        ("counter" | "pn-counter" | "counter-lin", f, _) if f != "read" => {
            expect(argument, update_amount(operation).is_some(), "an integer")
        }
        // A register returns what was written, so this is a response that wraps the value.
        (_, "read", Some(result)) if inference::is_register(model) && is_collection(result) => expect(
            result,
            writes_collections(),
            "a value like those that were written; name its field with --field result=NAME",
        ),
        (_, "cas", _) => expect(argument, argument.as_list().is_some_and(|pair| pair.len() == 2), "a pair [old new]"),
        (_, "drain", Some(values)) => expect(values, is_list_or_nil(values), "a list"),
        (_, "acquire" | "release", Some(result)) => {
            expect(result, *result != Value::Bool(false), "the outcome `fail` if it had no effect")
        }
        _ => None,
    }
}

/// Returns whether `steps` is a list of only `r` steps or of only `w` steps.
fn has_one_kind_of_step(steps: &Value) -> bool {
    let is_named =
        |step: &Value, name: &str| matches!(step.as_list(), Some([f, _] | [f, _, _]) if f.as_text() == Some(name));
    let Some(steps) = steps.as_list() else { return false };
    ["r", "w"].into_iter().any(|name| steps.iter().all(|step| is_named(step, name)))
}

/// Returns whether `value` is a map or a list, other than redis-cli's `(nil)`.
fn is_collection(value: &Value) -> bool {
    value.as_map().is_some() || value.as_list().is_some_and(|items| items != [Value::Nil])
}

fn is_list_or_nil(value: &Value) -> bool {
    matches!(value.as_refused().unwrap_or(value), Value::Nil | Value::List(_))
}

/// Returns the invocation position of the last successful read of each key.
fn last_reads(operations: &[Operation<'_>]) -> BTreeSet<usize> {
    let mut last_reads = BTreeMap::new();
    for read in operations.iter().filter(|operation| is_read(operation.f()) && may_matter(operation)) {
        last_reads.insert(read.key(), read.invoked_at());
    }
    last_reads.into_values().collect()
}

/// Returns the argument and its direct members, any of which may be a key.
fn named_keys(argument: &Value) -> impl Iterator<Item = &Value> {
    let entries = argument.as_map().into_iter().flatten().flat_map(|(name, value)| [name, value]);
    argument.as_list().unwrap_or_default().iter().chain(entries).chain([argument])
}
