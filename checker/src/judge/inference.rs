//! Infers which models fit the operations of a history, in order to suggest a model when the user specified the wrong
//! model or none.

use std::borrow::Cow;
use std::collections::BTreeSet;

use super::registry::EMPTY_START_MODELS;
use super::results::UpdateResults;
use super::{MULTI_KEY_MODELS, tuples};
use crate::linearizable::Options;
use crate::{History, Kind, Value, Verdict};

const REGISTER_OPS: &[&str] = &["read", "write", "cas", "claim", "create", "delete"];
const COUNTER_OPS: &[&str] = &["add", "inc", "increment", "dec", "decrement", "read"];

/// The models with [`REGISTER_OPS`], in addition to [`MULTI_KEY_MODELS`].
const REGISTER_MODELS: [&str; 5] = ["register", "cas-register", "independent-register", "claim", "register/sequential"];

/// The operations of each other model that is not in the [`registry`](super::registry). Transactional models are
/// distinguished by their steps instead.
const MODEL_OPERATIONS: &[(&str, &[&str])] = &[
    ("kv", &["get", "put", "append"]),
    ("set-lin", &["add", "remove", "read"]),
    ("counter", COUNTER_OPS),
    ("counter-lin", COUNTER_OPS),
    ("pn-counter(final reads)", COUNTER_OPS),
    ("fifo-queue", &["enqueue", "dequeue"]),
    ("unordered-queue", &["enqueue", "dequeue"]),
    ("stack", &["push", "pop"]),
    ("mutex", &["acquire", "release"]),
    ("owner-mutex", &["acquire", "release"]),
    ("reentrant-mutex", &["acquire", "release"]),
    ("bank", &["transfer", "read"]),
    ("multi-register", &["txn"]),
];

/// Alternative names for operations, each with the name that the models use.
const ALIASES: [(&str, &str); 19] = [
    ("r", "read"),
    ("w", "write"),
    ("get", "read"),
    ("load", "read"),
    ("put", "write"),
    ("set", "write"),
    ("store", "write"),
    ("update", "write"),
    ("push", "enqueue"),
    ("pop", "dequeue"),
    ("del", "delete"),
    ("remove", "delete"),
    // Maelstrom's broadcast workload behaves like a set.
    ("broadcast", "add"),
    ("insert", "add"),
    ("lock", "acquire"),
    ("unlock", "release"),
    ("put", "enqueue"),
    ("take", "dequeue"),
    ("new-id", "generate"),
];

/// Returns the operations of a model, or `None` if the model is not identified by its operation names.
pub(crate) fn model_operations(model: &str) -> Option<&'static [&'static str]> {
    all_models().find(|(name, _)| *name == model).map(|(_, operations)| operations)
}

pub(super) fn is_register(model: &str) -> bool {
    model_operations(model) == Some(REGISTER_OPS)
}

pub(super) fn is_counter(model: &str) -> bool {
    model_operations(model) == Some(COUNTER_OPS)
}

/// Returns whether `op_name` changes a counter.
pub(crate) fn is_counter_update(op_name: &str) -> bool {
    op_name != "read" && COUNTER_OPS.contains(&op_name)
}

/// Returns whether `op_name` is `read` or one of its aliases.
pub(crate) fn is_read(op_name: &str) -> bool {
    matches!(op_name, "read" | "r" | "get" | "load")
}

/// Returns whether `op_name` returns a value that another operation stored.
pub(super) fn returns_value(op_name: &str) -> bool {
    is_read(op_name) || matches!(op_name, "dequeue" | "pop")
}

/// Returns every model that is identified by its operation names, along with those names.
fn all_models() -> impl Iterator<Item = (&'static str, &'static [&'static str])> {
    let registry_models = EMPTY_START_MODELS.iter().map(|(name, operations, _)| (*name, *operations));
    let register_models = REGISTER_MODELS.into_iter().chain(MULTI_KEY_MODELS).map(|name| (name, REGISTER_OPS));
    register_models
        .chain(MODEL_OPERATIONS.iter().copied())
        .chain(registry_models)
        .filter(|(_, operations)| !operations.is_empty())
}

/// Returns the operation in `model_ops` that `op_name` is an alias for, if any.
fn resolve_alias(model_ops: &[&str], op_name: &str) -> Option<&'static str> {
    ALIASES.into_iter().find(|(alias, name)| *alias == op_name && model_ops.contains(name)).map(|(_, name)| name)
}

/// Returns whether `op_name` is one of `model_ops`, or an alias of one.
fn is_supported(model_ops: &[&str], op_name: &str) -> bool {
    model_ops.contains(&op_name) || resolve_alias(model_ops, op_name).is_some()
}

/// Returns the history with its operations renamed to the names that `model` uses.
pub(crate) fn normalize_op_names<'h>(model: &str, history: &'h History) -> Cow<'h, History> {
    let Some(operations) = model_operations(model) else { return Cow::Borrowed(history) };
    let history = replace_aliases(operations, history);
    if operations == REGISTER_OPS { super::deletes::rename_unconditional_deletes(history) } else { history }
}

fn replace_aliases<'h>(operations: &[&str], history: &'h History) -> Cow<'h, History> {
    let mut renamed = Cow::Borrowed(history);
    for alias in history.operation_names().filter(|name| !operations.contains(name)) {
        if let Some(name) = resolve_alias(operations, alias) {
            renamed.to_mut().rename(alias, name);
        }
    }
    renamed
}

/// A summary of a history's operations and value shapes, used to infer its model.
#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "each flag records an independent property of the reads")]
struct HistoryProfile<'h> {
    op_names: Vec<&'h str>,
    /// The names of the transaction steps that occur.
    step_names: BTreeSet<&'h str>,
    /// Whether any read returned a list.
    has_list_read: bool,
    /// Whether any read returned a map.
    has_map_read: bool,
    /// Whether any read returned a single integer.
    has_int_read: bool,
    /// Whether any operation other than a read had a list as its argument.
    has_list_argument: bool,
    /// Whether no operation had an argument and every result was an integer.
    only_returns_ints: bool,
}

/// The maximum number of operation names to collect. No model has this many operations.
const MAX_OP_NAMES: usize = 32;

/// The steps of register transactions that may include predicate reads.
const PREDICATE_TXN_STEPS: [&str; 5] = ["w", "r", "rp", "insert", "delete"];

/// The number of transactions that are inspected for step names.
const TXN_SAMPLE_SIZE: usize = 1000;

impl<'h> HistoryProfile<'h> {
    fn from_history(history: &'h History) -> HistoryProfile<'h> {
        let op_names = history.operation_names().take(MAX_OP_NAMES).collect();
        let mut profile = HistoryProfile { op_names, only_returns_ints: true, ..HistoryProfile::default() };
        let mut sampled_txns = 0;
        let has_tuples = tuples::has_keyed_reads(history) || tuples::counts_by_key(history);
        for event in history.client_events() {
            let op_name = event.f;
            profile.only_returns_ints &= match event.kind {
                Kind::Ok => matches!(event.value, Value::Int(_)),
                _ => event.value.is_nil(),
            };
            let value = match event.value.as_list() {
                Some([_, value]) if has_tuples => value,
                _ => event.value,
            };
            let Value::List(items) = value else {
                let is_ok = event.kind == Kind::Ok;
                profile.has_int_read |= is_ok && is_read(op_name) && matches!(value, Value::Int(_));
                // A register for each key may hold any map.
                let is_map = value.as_refused().is_none() && value.as_map().is_some();
                profile.has_map_read |= is_ok && op_name == "read" && is_map && !has_tuples;
                continue;
            };
            profile.has_list_read |= is_read(op_name) && event.kind == Kind::Ok;
            profile.has_list_argument |= !is_read(op_name) && event.kind == Kind::Invoke;
            if sampled_txns < TXN_SAMPLE_SIZE {
                let steps = items.iter().filter_map(|item| item.as_list()?.first()?.as_text());
                profile.step_names.extend(steps);
                sampled_txns += 1;
            }
        }
        profile
    }

    fn uses_only(&self, operations: &[&str]) -> bool {
        self.op_names.iter().all(|f| is_supported(operations, f))
    }

    fn has_only_steps(&self, allowed_steps: &[&str]) -> bool {
        !self.step_names.is_empty() && self.step_names.iter().all(|step| allowed_steps.contains(step))
    }

    /// Returns the transactional models that fit the history's steps.
    fn transactional_models(&self) -> &'static [&'static str] {
        if self.has_only_steps(&["append", "r"]) && self.step_names.contains("append") {
            &["list-append"]
        } else if self.has_only_steps(&["w", "r"]) {
            if self.op_names.contains(&"read") { &["long-fork", "rw-register"] } else { &["rw-register"] }
        } else if self.has_only_steps(&PREDICATE_TXN_STEPS) {
            &["rw-register"]
        } else if self.has_only_steps(&["read", "write", "r", "w"]) {
            &["multi-register"]
        } else if self.has_only_steps(&["send", "poll", "rebalance"]) {
            &["kafka"]
        } else {
            &[]
        }
    }
}

/// Returns the models that support all operations in `history`, most likely first. The result is empty if no model fits
/// or the history has no operations.
pub fn matching_models(history: &History) -> Vec<&'static str> {
    models_for(history, &HistoryProfile::from_history(history))
}

fn models_for(history: &History, profile: &HistoryProfile<'_>) -> Vec<&'static str> {
    if profile.op_names.is_empty() {
        return Vec::new();
    }
    let txn_models = profile.transactional_models();
    let has_op = |f: &str| profile.op_names.contains(&f);
    // Transactions with unrecognized steps fit no model, regardless of the other operations.
    if !txn_models.is_empty() || has_op("txn") {
        return txn_models.to_vec();
    }
    let candidates: &[&str] = if has_op("cas") || has_op("claim") {
        &["cas-register"]
    } else if profile.op_names == ["insert"] {
        &["adya-g2"]
    } else if profile.uses_only(&["acquire", "release"]) && has_reentrant_acquire(history) {
        &["reentrant-mutex", "mutex"]
    } else if has_op("push") {
        &["stack", "fifo-queue"]
    } else if profile.has_map_read {
        &["bank", "swap", "monotonic-cycle"]
    } else if has_op("get") && has_op("append") {
        &["kv"]
    } else if profile.has_list_read && !profile.has_list_argument {
        &["set-full", "set", "set-lin", "causal-reverse", "bank"]
    } else if profile.uses_only(COUNTER_OPS) && returns_counter_values(history, profile) {
        &["counter-lin", "counter"]
    } else if profile.has_int_read {
        &["register", "counter", "counter-lin"]
    } else {
        &[
            "register",
            "set-full",
            "counter",
            "bank",
            "total-queue",
            "fifo-queue",
            "unordered-queue",
            "stack",
            "mutex",
            "unique-ids",
            "kv",
            "kafka",
            "swap",
            "auction",
        ]
    };
    let fits = |model: &&str| model_operations(model).is_some_and(|model_ops| profile.uses_only(model_ops));
    let matching_models: Vec<&str> = candidates.iter().copied().filter(fits).collect();
    // A single operation that returns integers suggests a clock, a revision counter or an ID generator.
    if matching_models.is_empty() && profile.only_returns_ints && profile.op_names.len() == 1 {
        return vec!["timestamps", "revisions", "unique-ids"];
    }
    if matching_models.is_empty() && !profile.has_map_read {
        return all_models().map(|(model, _)| model).filter(fits).take(3).collect();
    }
    matching_models
}

/// Returns the model to use when the user specifies none. Returns `None` if the choice is uncertain, such as when the
/// history contains only reads.
pub fn infer_model(history: &History) -> Option<&'static str> {
    let profile = HistoryProfile::from_history(history);
    let is_read = |name: &&str| matches!(*name, "read" | "r" | "get");
    let names = if profile.transactional_models().is_empty() {
        profile.op_names.clone()
    } else {
        profile.step_names.iter().copied().collect()
    };
    // A read may list the written values in any order, so such a list does not imply these models.
    let is_inferable = |model: &&str| !matches!(*model, "causal-reverse" | "comments");
    let best_match = models_for(history, &profile).first().copied().filter(is_inferable);
    // The names `push` and `pop` also fit a queue.
    let verdict_of = |model| super::judge(model, None, history, Options::default()).map(|result| result.verdict);
    let is_queue =
        || verdict_of("stack").is_ok_and(|stack| stack.is_invalid()) && verdict_of("fifo-queue") == Ok(Verdict::VALID);
    let best_match = best_match.filter(|model| *model != "stack" || !is_queue());
    // A lock that is acquired twice is either reentrant or broken. Generated numbers may need to increase or only to be
    // unique.
    best_match.filter(|model| !names.iter().all(is_read) && !matches!(*model, "reentrant-mutex" | "timestamps"))
}

/// Returns whether `model` has every operation of `history`, and its reads can return what the history's reads did.
pub fn fits(model: &str, history: &History) -> bool {
    let profile = HistoryProfile::from_history(history);
    let has_other_reads = match model {
        "set-full" => profile.has_int_read && !profile.has_list_read,
        _ => is_counter(model) && profile.has_list_read && !profile.has_int_read,
    };
    !profile.op_names.is_empty() && !has_other_reads && unknown_operation(model, history).is_none()
}

/// Returns an operation of `history` that no model has, under that name or an alias.
pub fn unrecognized_operation(history: &History) -> Option<&str> {
    history.operation_names().find(|f| !is_known_operation(f))
}

/// Returns whether any model has the operation `op_name`, under that name or an alias.
fn is_known_operation(op_name: &str) -> bool {
    all_models().any(|(_, names)| is_supported(names, op_name))
}

/// Returns whether the updates return the value of a counter. An `add` alone may also return the size of a set.
fn returns_counter_values(history: &History, profile: &HistoryProfile<'_>) -> bool {
    let results = UpdateResults::find(history);
    results.are_counter_values() && (profile.has_int_read || results.op_name() != Some("add"))
}

/// Returns whether a process acquired a lock that it already held.
fn has_reentrant_acquire(history: &History) -> bool {
    let mut holders = BTreeSet::new();
    history.client_events().filter(|event| event.kind == Kind::Ok).any(|event| match event.f {
        "acquire" | "lock" => !holders.insert(event.process),
        _ => {
            holders.remove(&event.process);
            false
        }
    })
}

/// Returns an operation or transaction step in `history` that `model` does not support. If another model supports all
/// of them, the user probably specified the wrong model.
pub fn unknown_operation<'h>(model: &str, history: &'h History) -> Option<&'h str> {
    let model = model.strip_prefix("independent-").filter(|inner_model| *inner_model != "register").unwrap_or(model);
    let workload = model.split('/').next().unwrap_or(model);
    let supported_steps: &[&str] = match workload {
        "list-append" => &["append", "r"],
        "rw-register" => &PREDICATE_TXN_STEPS,
        "rw-register(session)" => &["w", "r"],
        _ => {
            let model_ops = model_operations(model)?;
            return history.operation_names().find(|f| !is_supported(model_ops, f));
        }
    };

    let profile = HistoryProfile::from_history(history);
    let unsupported_step = profile.step_names.iter().find(|step| !supported_steps.contains(step)).copied();
    unsupported_step.or_else(|| {
        if profile.step_names.is_empty() { profile.op_names.iter().find(|f| **f != "txn").copied() } else { None }
    })
}
