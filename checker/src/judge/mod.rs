//! Looks up a checker by model name and runs it. The model names are those used by published histories.

mod absent;
mod clocks;
mod deletes;
#[doc(hidden)]
pub mod inference;
mod initial;
mod interpretation;
#[doc(hidden)]
pub mod readings;
mod registry;
mod remarks;
mod results;
mod tuples;
mod unreadable;
mod vacuity;

use std::collections::BTreeMap;

use crate::collect_map::CollectMap;
use crate::linearizable::{self, Options, UnknownModel};
use crate::objects::counter::Counter;
use crate::objects::pn_counter::PnCounter;
use crate::registers::causal::Causal;
use crate::registers::convergence::Convergence;
use crate::registers::sequential::Sequential;
use crate::registers::session::{Guarantee, Session};
use crate::txn::bank::Bank;
use crate::txn::register_levels::{levels_with_unwritten_policy, with_initial_as_nil};
use crate::txn::{self, Model, UnwrittenValuePolicy, predicates};
use crate::verdict::catch_panic;
use crate::{Checker, History, Operation, Outcome, Value, Verdict};

#[doc(hidden)]
pub use interpretation::Interpretation;
#[doc(hidden)]
pub use remarks::Remark;

/// The models that are not in [`linearizable::NAMES`], [`registry`] or the other lists of this module.
const OTHER_MODELS: &[&str] = &["counter", "pn-counter(final reads)", "bank", "register/sequential"];

/// The models of transactions.
const TRANSACTION_MODELS: &[&str] = &[
    "list-append",
    "rw-register",
    "rw-register(session)/read-committed",
    "rw-register(session)/read-atomic",
    "rw-register(session)/causal",
    "rw-register(session)/snapshot-isolation",
    "rw-register(session)/serializable",
];

/// An error that prevents a history from being checked.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum JudgeError {
    /// The model does not exist, or its initial value is invalid.
    #[error(transparent)]
    Model(#[from] UnknownModel),
    /// The transactional model has no such isolation level.
    #[error("unknown level `{level}` for `{model}`; expected one of {}", isolation_levels(model).join(", "))]
    Level {
        /// The name of the model.
        model: String,
        /// The unrecognized isolation level.
        level: String,
    },
}

/// The result of checking a history against a model.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Judgement {
    /// The verdict for the requested model.
    pub verdict: Verdict,
    /// The verdict for each isolation level by name, if the model has levels.
    ///
    /// For `rw-register`, the version order of each key is inferred under the same assumptions as in published analyses
    /// ([`txn::Assumptions::PUBLISHED`]). An invalid verdict for a weaker level means that the history violates either
    /// the level or these assumptions.
    pub levels: BTreeMap<&'static str, Verdict>,
    /// The verdict for each isolation level based only on its definition. A level is valid only if that has been
    /// proven.
    pub proven: BTreeMap<&'static str, Verdict>,
}

impl From<Verdict> for Judgement {
    fn from(verdict: Verdict) -> Judgement {
        Judgement { verdict, levels: BTreeMap::new(), proven: BTreeMap::new() }
    }
}

/// Returns the name of every model that [`judge`] supports.
pub fn model_names() -> impl Iterator<Item = &'static str> {
    [linearizable::NAMES, OTHER_MODELS, &MULTI_KEY_MODELS, TRANSACTION_MODELS]
        .concat()
        .into_iter()
        .chain(registry::EMPTY_START_MODELS.iter().map(|(name, ..)| *name))
}

/// Returns whether the events of a `model` history must pair into operations. Histories of the other models are
/// sometimes published with only the completions, or with only some invocations.
pub fn requires_paired_events(model: &str) -> bool {
    !matches!(model, "unordered-queue(naive)" | "long-fork" | "causal-reverse" | "comments")
}

/// Returns whether the model constrains real-time order, so that it cannot be checked without timestamps. This only
/// covers transactional models, because only their histories are published without timestamps.
pub fn needs_real_time(model: &str) -> bool {
    let (workload, _, required_level) = parse_txn_model(model);
    matches!(workload, "list-append" | "rw-register") && required_level.is_some_and(Model::respects_real_time)
}

/// Checks `history` against the model named `model`, whose initial state is `init` (see [`linearizable::by_name`]).
/// `options` configures the searches.
///
/// Transactions are checked for strict serializability by default. To select another level, append it after a slash, as
/// in `list-append/serializable`. Registers are then assumed to provide only the per-key guarantees that this level
/// implies. With the prefix `independent-`, each value is a `[key value]` tuple, and each key is checked separately.
///
/// If the model cannot parse an operation, the verdict is unknown, unless another key has a violation.
///
/// # Examples
///
/// The read starts after the write has completed, but returns the initial value:
///
/// ```
/// use netsplit_checker::linearizable::Options;
/// use netsplit_checker::{Verdict, formats, judge};
///
/// let edn = br"
///     {:process 0, :type :invoke, :f :write, :value 1}
///     {:process 0, :type :ok,     :f :write, :value 1}
///     {:process 1, :type :invoke, :f :read,  :value nil}
///     {:process 1, :type :ok,     :f :read,  :value nil}";
/// let history = formats::read(&edn[..], None).expect("the history is valid EDN").history;
///
/// let result = judge::judge("register", None, &history, Options::default()).expect("the model exists");
/// assert!(matches!(result.verdict, Verdict::Invalid(_)));
/// ```
pub fn judge(model: &str, init: Option<&str>, history: &History, options: Options) -> Result<Judgement, JudgeError> {
    Interpretation::new(model, init, history).judge(options)
}

/// Checks a history that is already in the form that the checker of `model` expects.
fn check(model: &str, init: Option<&str>, history: &History, options: Options) -> Result<Judgement, JudgeError> {
    if let Some(judgement) = check_transactions_with_init(model, init, history)? {
        return Ok(judgement);
    }
    if let Some((model, level)) = model.split_once('/').filter(|(model, _)| !isolation_levels(model).is_empty()) {
        return Err(JudgeError::Level { model: model.to_owned(), level: level.to_owned() });
    }
    let checker = build_checker(model, init, options)?;
    let verdict = catch_panic(|| checker.check(history));
    Ok(if matches!(model, "total-queue" | "at-least-once-queue") { require_drain(verdict, history) } else { verdict }
        .into())
}

/// Removes the lost values from the verdict on a queue, unless a client found the queue empty after the last enqueue.
fn require_drain(verdict: Verdict, history: &History) -> Verdict {
    let Verdict::Invalid(mut violations) = verdict else { return verdict };
    let mut last_operations = history.invoked_operations().rev().take_while(|operation| operation.f() != "enqueue");
    let is_empty =
        |dequeue: Operation<'_>| dequeue.outcome() == Outcome::Fail || dequeue.response() == Some(&Value::Nil);
    if !history.operation_names().any(|name| name == "drain") && !last_operations.any(is_empty) {
        violations.retain(|evidence| evidence.anomaly != "lost");
    }

    let reason =
        "the queue was never found empty at the end, so values may still be in it; use --model unordered-queue";
    if violations.is_empty() { Verdict::undecided(reason) } else { Verdict::Invalid(violations) }
}

/// Returns the isolation levels of a transactional model, or an empty list for any other model.
pub fn isolation_levels(model: &str) -> Vec<&'static str> {
    match model {
        "list-append" | "rw-register" => Model::ALL.iter().map(|level| level.name()).collect(),
        "rw-register(session)" => {
            model_names().filter_map(|name| name.strip_prefix(model)?.strip_prefix('/')).collect()
        }
        _ => Vec::new(),
    }
}

/// The models that check all keys together rather than each key separately.
const MULTI_KEY_MODELS: [&str; 7] = [
    "sequential",
    "causal",
    "causal-memory",
    "read-your-writes",
    "monotonic-reads",
    "monotonic-writes",
    "writes-follow-reads",
];

/// Returns whether `model` constrains the order of each client's own operations, and not real time.
fn needs_sessions(model: &str) -> bool {
    model == "register/sequential" || MULTI_KEY_MODELS.contains(&model)
}

/// Returns whether the checker of `model` searches within [`Options::limits`].
#[doc(hidden)]
pub fn uses_limits(model: &str) -> bool {
    needs_sessions(model) || linearizable::NAMES.contains(&model)
}

/// Checks a history in which each key is a separate object.
fn check_each_key(
    model: &str,
    init: Option<&str>,
    history: &History,
    options: Options,
) -> Result<Judgement, JudgeError> {
    if MULTI_KEY_MODELS.contains(&model) || linearizable::NAMES.contains(&model) {
        return check(model, init, history, options);
    }
    let mut histories_by_key: BTreeMap<Value, History> = BTreeMap::new();
    for event in history.client_events() {
        histories_by_key.entry(event.key.clone()).or_default().push(event);
    }
    let mut combined_result: Option<Judgement> = None;
    for history in histories_by_key.values() {
        let mut result = check(model, init, history, options)?;
        if let Some(previous) = combined_result.take() {
            // A key that is vacuously valid does not weaken another key's valid verdict.
            let worst_verdict = |a: Verdict, b: Verdict| match (a, b) {
                (Verdict::VALID, Verdict::Valid { .. }) | (Verdict::Valid { .. }, Verdict::VALID) => Verdict::VALID,
                (a, b) => a.worst(b),
            };
            result.verdict = worst_verdict(previous.verdict, result.verdict);
            for (levels, previous) in [(&mut result.levels, previous.levels), (&mut result.proven, previous.proven)] {
                for (level, verdict) in previous {
                    let key_verdict = levels.remove(level).unwrap_or(Verdict::VALID);
                    levels.insert(level, worst_verdict(verdict, key_verdict));
                }
            }
        }
        combined_result = Some(result);
    }
    combined_result.map_or_else(|| check(model, init, &History::default(), options), Ok)
}

/// Returns the names of the strongest isolation levels that hold. No returned level is implied by another.
pub fn strongest_levels(levels: &BTreeMap<&'static str, Verdict>) -> Vec<&'static str> {
    let valid_level =
        |(name, verdict): (&&str, &Verdict)| Model::from_name(name).filter(|_| *verdict == Verdict::VALID);
    let valid_levels: Vec<Model> = levels.iter().filter_map(valid_level).collect();
    let is_implied =
        |model: &Model| valid_levels.iter().any(|other| other != model && other.implied_models().contains(model));
    valid_levels.iter().filter(|model| !is_implied(model)).map(|model| model.name()).collect()
}

/// Parses the initial value of a register in its published form, such as `nil`, `0` or `"A"`.
pub fn parse_initial_value(init: Option<&str>) -> Result<Value, JudgeError> {
    Ok(linearizable::parse_initial("register", init)?)
}

/// Checks that [`judge`] accepts the model name and initial value, without needing a history.
pub fn validate_model(model: &str, init: Option<&str>) -> Result<(), JudgeError> {
    judge(model, init, &History::default(), Options::default()).map(|_| ())
}

fn build_checker(model: &str, init: Option<&str>, options: Options) -> Result<Box<dyn Checker>, UnknownModel> {
    let (parse_initial, limits) = (|| linearizable::parse_initial(model, init), options.limits);
    Ok(match model {
        "counter" => {
            Box::new(Counter { initial: parse_counter_initial(model, init)?, settled_from: None, may_lag: false })
        }
        "pn-counter(final reads)" => {
            Box::new(PnCounter { initial: parse_counter_initial(model, init)?, settled_from: options.final_from })
        }
        "bank" => {
            let bank = Bank::from_description(init.unwrap_or_default());
            Box::new(bank.ok_or_else(|| UnknownModel::initial(model, init))?)
        }
        "register/sequential" | "sequential" => Box::new(Sequential { initial: parse_initial()?, limits }),
        "causal" => Box::new(Convergence { initial: parse_initial()?, limits }),
        "causal-memory" => Box::new(Causal { initial: parse_initial()?, limits, ..Causal::default() }),
        _ => {
            if let Some(guarantee) = Guarantee::ALL.into_iter().find(|guarantee| guarantee.name() == model) {
                Box::new(Session { initial: parse_initial()?, limits, ..Session::new(guarantee) })
            } else if let Some((.., make_checker)) =
                registry::EMPTY_START_MODELS.iter().find(|(name, ..)| *name == model)
            {
                require_empty_initial(model, init).map(|()| make_checker())?
            } else {
                linearizable::by_name(model, init, options)?
            }
        }
    })
}

/// Parses the initial value of a counter.
fn parse_counter_initial(model: &str, init: Option<&str>) -> Result<i64, UnknownModel> {
    match linearizable::parse_initial(model, init)? {
        Value::Nil => Ok(0),
        Value::Int(initial) => Ok(initial),
        _ => Err(UnknownModel::initial(model, init)),
    }
}

/// Returns an error unless `init` is absent or describes an empty object.
fn require_empty_initial(model: &str, init: Option<&str>) -> Result<(), UnknownModel> {
    let is_empty = matches!(init.unwrap_or_default().trim(), "" | "nil" | "null" | "[]" | "#{}" | "{}");
    if is_empty { Ok(()) } else { Err(UnknownModel::initial(model, init)) }
}

/// Splits a transactional model name into the workload, the level name if there is one, and the level to check.
fn parse_txn_model(model: &str) -> (&str, Option<&str>, Option<Model>) {
    let (workload, level) = model.split_once('/').map_or((model, None), |(workload, level)| (workload, Some(level)));
    (workload, level, level.map_or(Some(Model::StrictSerializable), Model::from_name))
}

/// Checks transactions whose keys start at `init`. Returns `None` if `model` is not a transactional model.
fn check_transactions_with_init(
    model: &str,
    init: Option<&str>,
    history: &History,
) -> Result<Option<Judgement>, UnknownModel> {
    let (workload, _, required_level) = parse_txn_model(model);
    if workload == "rw-register" && init == Some(initial::UNKNOWN) {
        return Ok(check_transactions(model, UnwrittenValuePolicy::Initial, history));
    }
    if workload == "rw-register" && required_level.is_some() && require_empty_initial(model, init).is_err() {
        let history = with_initial_as_nil(history, &linearizable::parse_initial(model, init)?);
        return Ok(check_transactions(model, UnwrittenValuePolicy::Garbage, &history));
    }
    let judgement = check_transactions(model, UnwrittenValuePolicy::Garbage, history);
    judgement.map(|judgement| require_empty_initial(model, init).map(|()| judgement)).transpose()
}

fn check_transactions(model: &str, unwritten_policy: UnwrittenValuePolicy, history: &History) -> Option<Judgement> {
    let for_all_levels = |verdict: &dyn Fn(Model) -> Verdict| {
        Model::ALL.iter().map(|level| (level.name(), verdict(*level))).collect_map()
    };
    let (workload, level, required_level) = parse_txn_model(model);
    let required_level = required_level?;
    Some(match workload {
        "list-append" => {
            let analysis = txn::analyze_list_append(history);
            let verdict_for =
                |model| if level.is_some() { analysis.strict_verdict(model) } else { analysis.verdict(model) };
            Judgement {
                verdict: verdict_for(required_level),
                levels: for_all_levels(&verdict_for),
                proven: for_all_levels(&|model| analysis.strict_verdict(model)),
            }
        }
        "rw-register" => {
            let item_histories = predicates::to_item_histories(history);
            let check_levels = |is_level_named: bool| match &item_histories {
                None => levels_with_unwritten_policy(history, is_level_named, unwritten_policy),
                Some(Ok(item_histories)) => predicates::decide_levels(item_histories, |history| {
                    levels_with_unwritten_policy(history, is_level_named, unwritten_policy)
                }),
                Some(Err(reason)) => predicates::unknown_verdicts(reason),
            };
            let levels = check_levels(level.is_some());
            let is_already_proven = level.is_some() || levels[&Model::StrictSerializable] == Verdict::VALID;
            let proven = if is_already_proven { by_level_name(&levels) } else { by_level_name(&check_levels(true)) };
            Judgement { verdict: levels[&required_level].clone(), levels: by_level_name(&levels), proven }
        }
        "rw-register(session)" => session_judgement(txn::levels_up_to(history, required_level), required_level)?,
        _ => return None,
    })
}

fn session_judgement(mut levels: BTreeMap<Model, Verdict>, required_level: Model) -> Option<Judgement> {
    let levels_by_name = by_level_name(&levels);
    let mut proven_levels = levels_by_name.clone();
    // In this model, a snapshot respects the order of its process, so it includes everything that happened before.
    if levels.get(&Model::SnapshotIsolation) == Some(&Verdict::VALID) {
        proven_levels.remove(Model::Causal.name());
    }
    Some(Judgement { verdict: levels.remove(&required_level)?, levels: levels_by_name, proven: proven_levels })
}

fn by_level_name(levels: &BTreeMap<Model, Verdict>) -> BTreeMap<&'static str, Verdict> {
    levels.iter().map(|(level, verdict)| (level.name(), verdict.clone())).collect_map()
}

#[cfg(test)]
mod tests;
