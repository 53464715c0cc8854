//! Describes the assumptions that are made when checking a history, so that they can be shown with the verdict.

use std::collections::{BTreeMap, BTreeSet};

use super::inference::{self, is_read};
use super::results::UpdateResults;
use super::{Interpretation, absent, parse_initial_value, tuples, unwritten_value_policy};
use crate::linearizable::rejections::is_rejection;
use crate::linearizable::{self, Options};
use crate::objects::kafka;
use crate::txn::UnwrittenValuePolicy;
use crate::txn::bank::Bank;
use crate::txn::register_levels::assumed_initial_value;
use crate::{Event, Evidence, History, Kind, Operation, Outcome, Value, Verdict};

/// An assumption about a history that can change its verdict. It is displayed as one line, which ends with the way to
/// choose otherwise.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Assumption {
    /// The values are `[key value]` tuples, and each key is an object of this model.
    #[error("assuming that values are [key value]; to confirm, use --model 'independent-{0}'")]
    Tuples(String),
    /// The pairs that are written are the values of one register of this model.
    #[error("assuming one register of pairs; for [key value] tuples, use --model independent-{0}")]
    PairsAreValues(String),
    /// A compare-and-set with three values is `[key old new]`.
    #[error("assuming that `cas` has [key old new]; to confirm, record [key [old new]]")]
    CasTriples,
    /// `""` means that there is no value.
    #[error("assuming that \"\" means no value; to treat it as a value, use --init nil")]
    EmptyStringIsNil,
    /// A counter that reads nil is 0.
    #[error("assuming that a counter that reads nil is 0; to ignore such reads, use --init 0")]
    NilCounterIsZero,
    /// Reads that returned nil have an unknown result.
    #[error(
        "{count} {reads} returned nil{suffix}; as in Knossos, nil is treated as an unknown result",
        reads = if *.count == 1 { "read" } else { "reads" },
        suffix = if *.is_after_write { " after a write had been acknowledged" } else { "" }
    )]
    NilReadsAreUnknown {
        /// The number of such reads.
        count: u64,
        /// Whether any of them followed a write.
        is_after_write: bool,
    },
    /// Keys start empty, although this value was observed before any write.
    #[error(
        "assuming that keys start empty; if they start at {0}, use --init {quote}{0}{quote}",
        quote = shell_quote(.0)
    )]
    StartsEmpty(Value),
    /// This word, which was never written, is a value and not an error or a missing key.
    #[error(
        "assuming that {0} is a value; record a missing key as nil, and an error as `info`{hint}",
        hint = marker_hint(.0)
    )]
    WordIsValue(Value),
    /// This word, which is the initial value without quotes, means that there is no value.
    #[error("assuming that {0} means no value; if it is a stored value, use --init '{0}'")]
    WordIsNil(Value),
    /// The value of an `add` is its amount and not its result.
    #[error("assuming that an increment's value is its amount; if it is the result, omit it")]
    AddsItsValue,
    /// The numbers that this update returned are not checked.
    #[error(
        "assuming that the numbers that `{0}` returned are only acknowledgments, which are not checked; \
         record an amount as the invocation's `value`"
    )]
    ResultsAreAcknowledgments(String),
    /// The number that an update returns is the value of the counter.
    #[error("assuming that updates return the counter's new or previous value; if not, omit their results")]
    ResultsAreCounterValues,
    /// The values that updates returned are only checked against the bounds of a read.
    #[error("the results of updates are checked like reads; to require exact results, use --model counter-lin")]
    ResultsAreReads,
    /// A conditional write is rejected only if its condition does not hold.
    #[error("assuming that a write is rejected only if its condition does not hold; if not, record it as `fail`")]
    RejectionShowsCondition,
    /// The model does not check whether the conditions of rejected writes held.
    #[error("only linearizability checks why a write was rejected; to check that, use --model cas-register")]
    RejectionsAreNotChecked,
    /// The test ended by polling every log.
    #[error("assuming that the test ended by polling every log; if not, record each consumer's `assign`")]
    LogsArePolled,
    /// This many acknowledged messages may still be waiting for a poll.
    #[error(
        "{0} {messages} at the end of the logs could not be checked; to check all, end the test by \
         polling every log until it returns nothing",
        messages = if *.0 == 1 { "message" } else { "messages" }
    )]
    UnpolledMessages(usize),
    /// Counters start at 0.
    #[error("assuming that counters start at 0; to choose, use --init")]
    StartsAtZero,
    /// An `add` without an amount adds 1.
    #[error("assuming that `add` without a value adds 1; if not, record the amount")]
    AddsOne,
    /// A value that was never written is the initial value of its key.
    #[error(
        "{value} was read from {key} but never written, so it is assumed to be the initial value; use \
         `--init nil` if all keys start empty"
    )]
    UnwrittenIsInitial {
        /// The key that was read.
        key: Value,
        /// The value that was read.
        value: Value,
    },
    /// The evidence shows this initial value as nil.
    #[error("the initial value {0} is shown as nil")]
    InitialIsShownAsNil(Value),
    /// Causal consistency includes convergence.
    #[error("`causal` is causal consistency with convergence; for causal memory, use `causal-memory`")]
    Convergence,
    /// The result of a delete shows whether the key existed.
    #[error("assuming that a delete's result shows whether the key existed; if not, omit the results")]
    DeleteReportsKey,
    /// Every read after the last update is a final read.
    #[error("assuming that reads after the last update are final; to choose, mark reads with `final?`")]
    FinalReads,
    /// The queue was empty at the end.
    #[error("assuming that the queue was drained; if not, use --model unordered-queue")]
    QueueIsDrained,
    /// The first read of a bank has the correct total.
    #[error("assuming that the first read has the correct total; to state the total, use --init")]
    FirstTotal,
    /// No account may be overdrawn.
    #[error("assuming no overdrafts; to allow them, use --init '{{:negative-balances? true}}'")]
    NoOverdraft,
}

/// Returns the quote that `value` needs on a command line.
fn shell_quote(value: &Value) -> &'static str {
    if value.as_text().is_some() { "'" } else { "" }
}

/// Suggests `--init` if `word` looks like the marker of a missing key.
fn marker_hint(word: &Value) -> String {
    let marker = absent::result_text(word).filter(|text| absent::is_marker(text));
    marker.map_or_else(String::new, |marker| {
        format!("; if an empty register returns it, use --init '{}'", marker.escape_debug())
    })
}

/// Returns the assumptions that the model's checker makes.
pub(super) fn about_model(interpretation: &Interpretation<'_>) -> Vec<Assumption> {
    let Interpretation { model, init, .. } = *interpretation;
    let mut assumptions = Vec::new();
    if model == "causal" {
        assumptions.push(Assumption::Convergence);
    }
    if unwritten_value_policy(model, init) == UnwrittenValuePolicy::Initial
        && let Some((key, value)) = assumed_initial_value(&interpretation.history)
    {
        assumptions.push(Assumption::UnwrittenIsInitial { key: key.clone(), value: value.clone() });
    }
    if let Some(value) =
        parse_initial_value(init).ok().filter(|value| !value.is_nil() && model.starts_with("rw-register"))
    {
        assumptions.push(Assumption::InitialIsShownAsNil(value));
    }
    assumptions
}

/// Returns the assumption about the results of updates that `verdict` may depend on.
pub(super) fn about_results(interpretation: &Interpretation<'_>, verdict: &Verdict) -> Option<Assumption> {
    let model = interpretation.model;
    let history = interpretation.history();
    let violations = if let Verdict::Invalid(violations) = verdict { &violations[..] } else { &[] };

    if inference::is_register(model) && history.events().any(is_rejection) {
        if !linearizable::NAMES.contains(&model) {
            return violations.is_empty().then_some(Assumption::RejectionsAreNotChecked);
        }
        let cited_indices: BTreeSet<&u64> = violations.iter().flat_map(|evidence| &evidence.operations).collect();
        let is_cited_rejection = |operation: &Operation<'_>| {
            operation.completion().is_some_and(is_rejection) && cited_indices.contains(&operation.index())
        };
        return history
            .operations()
            .ok()?
            .iter()
            .any(is_cited_rejection)
            .then_some(Assumption::RejectionShowsCondition);
    }

    let results = UpdateResults::find(history);
    if !interpretation.checks_results(&results) {
        return results.op_name().map(|name| Assumption::ResultsAreAcknowledgments(name.to_owned()));
    }
    if violations.is_empty() {
        return (model == "counter").then_some(Assumption::ResultsAreReads);
    }
    Some(Assumption::ResultsAreCounterValues)
}

/// Returns the assumption about the final polls of a log that `verdict` depends on.
pub(super) fn about_polls(interpretation: &Interpretation<'_>, verdict: &Verdict) -> Option<Assumption> {
    if !interpretation.model.starts_with("kafka") {
        return None;
    }
    match (kafka::count_unpolled_messages(interpretation.history()), verdict) {
        (Some(count @ 1..), Verdict::Valid { .. }) => Some(Assumption::UnpolledMessages(count)),
        (None, Verdict::Invalid(violations)) => {
            violations.iter().any(|evidence| evidence.anomaly == "unseen").then_some(Assumption::LogsArePolled)
        }
        _ => None,
    }
}

/// Returns an assumption without which a valid history could be invalid.
pub(super) fn behind_pass(interpretation: &Interpretation<'_>) -> Option<Assumption> {
    let has_no_total =
        || Bank::from_description(interpretation.init.unwrap_or_default()).is_some_and(|bank| bank.total.is_none());
    (interpretation.model == "bank" && has_no_total()).then_some(Assumption::FirstTotal)
}

/// Returns the assumptions without which an invalid history could be valid.
pub(super) fn behind_violations(
    interpretation: &Interpretation<'_>,
    violations: &[Evidence],
    options: Options,
) -> Vec<Assumption> {
    let model = interpretation.model;
    let history = interpretation.history();
    let operations = history.operations().unwrap_or_default();
    let culprit_indices: BTreeSet<u64> = violations.iter().filter_map(|evidence| evidence.culprit).collect();
    let is_culprit = |operation: &Operation<'_>| culprit_indices.contains(&operation.index());
    let has_anomaly = |name: &str| violations.iter().any(|evidence| evidence.anomaly == name);

    let mut assumptions = Vec::new();
    if !interpretation.has_stated_init() {
        if inference::is_register(model) || model == "kv" {
            assumptions.extend(unwritten_first_value(history).map(Assumption::StartsEmpty));
        } else if model.starts_with("rw-register/") {
            assumptions.extend(assumed_initial_value(history).map(|(_, value)| Assumption::StartsEmpty(value.clone())));
        } else if inference::is_counter(model) && first_reads(&operations).any(is_culprit) {
            assumptions.push(Assumption::StartsAtZero);
        }
    }
    if inference::is_register(model) && !interpretation.is_split && tuples::writes_only_pairs(history) {
        assumptions.push(Assumption::PairsAreValues(model.to_owned()));
    }
    if operations.iter().any(|operation| operation.f() == "delete" && is_culprit(operation)) {
        assumptions.push(Assumption::DeleteReportsKey);
    }
    let has_no_amount = |operation: &Operation<'_>| operation.f() == "add" && operation.argument().is_nil();
    if inference::is_counter(model) && operations.iter().any(has_no_amount) {
        assumptions.push(Assumption::AddsOne);
    }
    if inference::is_counter(model)
        && has_distinct_amounts(&operations)
        && UpdateResults::find(history).op_name().is_none()
    {
        assumptions.push(Assumption::AddsItsValue);
    }
    if (inference::is_register(model) || has_anomaly("never-written"))
        && !assumptions.iter().any(|other| matches!(other, Assumption::StartsEmpty(_)))
    {
        assumptions.extend(unwritten_word(&operations, &culprit_indices).cloned().map(Assumption::WordIsValue));
    }
    if model == "pn-counter(final reads)" && options.final_from.is_none() {
        assumptions.push(Assumption::FinalReads);
    }
    if matches!(model, "total-queue" | "at-least-once-queue")
        && has_anomaly("lost")
        && !operations.iter().any(|operation| operation.f() == "drain")
    {
        assumptions.push(Assumption::QueueIsDrained);
    }
    if model == "bank" && has_anomaly("negative-value") {
        assumptions.push(Assumption::NoOverdraft);
    }
    assumptions
}

/// Returns whether there are several increments, and none has the same value as another on its key. The results of Redis's
/// `INCR` look like that.
fn has_distinct_amounts(operations: &[Operation<'_>]) -> bool {
    let adds = || operations.iter().filter(|operation| operation.f() == "add").map(Operation::invocation);
    let amounts: BTreeSet<_> = adds().map(|add| (add.key, add.value)).collect();
    amounts.len() == adds().count()
        && amounts.iter().zip(amounts.iter().skip(1)).any(|(first, second)| first.0 == second.0)
}

/// Returns whether a result is text without a digit, such as `timeout`, or redis-cli's `(nil)`.
pub(super) fn is_word(result: &Value) -> bool {
    absent::result_text(result).is_some_and(|text| !text.contains(|c: char| c.is_ascii_digit()))
}

/// Returns a word that one of the culprits returned, although no operation wrote it to that key.
fn unwritten_word<'h>(operations: &[Operation<'h>], culprit_indices: &BTreeSet<u64>) -> Option<&'h Value> {
    let culprits = operations.iter().filter(|operation| culprit_indices.contains(&operation.index()));
    let results = culprits.filter_map(|read| Some((read.key(), read.completion()?.value)));
    let mut words: BTreeSet<_> = results.filter(|(_, result)| is_word(result)).collect();

    for operation in operations.iter().filter(|operation| !is_read(operation.f())) {
        let Event { key, value, .. } = operation.invocation();
        words.remove(&(key, value.last_or_self()));
    }
    words.first().map(|(_, word)| *word)
}

/// Returns the first successful read of each key.
fn first_reads<'o, 'h>(operations: &'o [Operation<'h>]) -> impl Iterator<Item = &'o Operation<'h>> {
    let mut read_keys = BTreeSet::new();
    operations
        .iter()
        .filter(move |operation| is_read(operation.f()) && operation.is_ok() && read_keys.insert(operation.key()))
}

/// Returns a scalar that could be the initial value of a register: it was never written to its key, and it was observed
/// by an operation that began before any update of that key was acknowledged.
pub(super) fn unwritten_first_value(history: &History) -> Option<Value> {
    let operations = history.iter_operations().ok()?;

    let mut first_acknowledgments: BTreeMap<Value, usize> = BTreeMap::new();
    let mut candidates = BTreeSet::new();
    for operation in operations.clone() {
        let (Outcome::Ok(result), Some(completed_at)) = (operation.outcome(), operation.completed_at()) else {
            continue;
        };
        let Event { key, value: argument, .. } = operation.invocation();
        if first_acknowledgments.get(key).is_some_and(|position| *position < operation.invoked_at()) {
            continue;
        }
        let observed_value = match (operation.f(), argument.as_list()) {
            ("cas", Some([old, _])) => old,
            (f, _) if is_read(f) => result,
            _ => &Value::Nil,
        };
        if matches!(observed_value, Value::Bool(_) | Value::Int(_) | Value::Text(_)) {
            candidates.insert((key.clone(), observed_value.clone()));
        }
        if !is_read(operation.f()) {
            let position = first_acknowledgments.entry(key.clone()).or_insert(completed_at);
            *position = completed_at.min(*position);
        }
    }

    for operation in operations {
        let Event { f, key, value, .. } = operation.invocation();
        if !is_read(f) {
            let written_value = value.last_or_self();
            candidates.remove(&(key.clone(), written_value.clone()));
        }
    }
    // `""` is the value of a missing key in the `kv` model.
    candidates.into_iter().map(|(_, value)| value).find(|value| value.as_text() != Some(""))
}

/// Returns whether the model treats a read that returned nil as an unknown result.
pub(super) fn ignores_nil_reads(model: &str, init: Option<&str>) -> bool {
    let has_initial_value = || parse_initial_value(init).is_ok_and(|initial| !initial.is_nil());
    matches!(model, "set" | "set-lin" | "multi-register")
        || (inference::is_register(model) || inference::is_counter(model)) && has_initial_value()
}

/// Counts the reads that returned nil. Returns `None` if there are none.
pub(super) fn ignored_nil_reads(history: &History) -> Option<Assumption> {
    // A nil read is a bare nil, a `[key nil]` tuple, or a transaction's read step whose value is nil or missing.
    let is_nil_step = |step: &Value| match step.as_list() {
        Some([f, _] | [f, _, Value::Nil]) => matches!(f.as_text(), Some("read" | "r")),
        _ => false,
    };
    let returned_nil = |event: &Event<'_>| match event.value.as_list() {
        None => event.value.is_nil(),
        Some([_, Value::Nil]) => true,
        Some(steps) => steps.iter().any(is_nil_step),
    };
    let (mut nil_count, mut has_write, mut has_nil_after_write) = (0_u64, false, false);
    let completions = history.client_events().filter(|event| event.kind == Kind::Ok);
    for event in completions {
        if matches!(event.f, "read" | "get" | "txn") && returned_nil(&event) {
            nil_count += 1;
            has_nil_after_write |= has_write;
        }
        has_write |= !matches!(event.f, "read" | "get");
    }
    (nil_count > 0).then_some(Assumption::NilReadsAreUnknown { count: nil_count, is_after_write: has_nil_after_write })
}
