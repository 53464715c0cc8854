//! Every checker by the name under which histories are published: from a model's name to a verdict.

#[doc(hidden)]
pub mod clocks;
#[doc(hidden)]
pub mod compact;
mod deletes;
#[doc(hidden)]
pub mod fitting;
mod registry;
mod remarks;

use std::borrow::Cow;
use std::collections::BTreeMap;

use crate::formats::independent::{answers_with_tuples, is_independent, split};
use crate::formats::spreadsheet::is_shortened;
use crate::linearizable::{self, Options, UnknownModel};
use crate::objects::counter::Counter;
use crate::objects::pn_counter::PnCounter;
use crate::registers::causal::Causal;
use crate::registers::convergence::Convergence;
use crate::registers::sequential::Sequential;
use crate::registers::session::{Guarantee, Session};
use crate::txn::bank::Bank;
use crate::txn::plain_sessions::PlainSessions;
use crate::txn::register_levels::{levels_assuming, with_initial_as_nil};
use crate::txn::{self, Model, Unwritten, predicates};
use crate::verdict::caught;
use crate::{Actor, Cause, Checker, Event, History, Kind, Value, Verdict};

#[doc(hidden)]
pub use remarks::remarks;

/// The models that are judged here besides the linearizable ones of [`linearizable::NAMES`] and those of [`registry`].
const OTHERS: &[&str] = &[
    "counter",
    "pn-counter(final reads)",
    "bank",
    "register/sequential",
    "sequential",
    "causal",
    "causal-memory",
    "read-your-writes",
    "monotonic-reads",
    "monotonic-writes",
    "writes-follow-reads",
    "list-append",
    "rw-register",
    "rw-register(session)/read-committed",
    "rw-register(session)/read-atomic",
    "rw-register(session)/causal",
    "rw-register(session)/snapshot-isolation",
    "rw-register(session)/serializable",
];

/// Why a history was not judged.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Unjudged {
    /// There is no such model, or its initial value can't be read.
    #[error(transparent)]
    Model(#[from] UnknownModel),
    /// Transactions have no such level.
    #[error("unknown level `{level}` for `{model}`; expected one of {}", levels(model).join(", "))]
    Level {
        /// The model, known.
        model: String,
        /// The level, unknown.
        level: String,
    },
}

/// What a history shows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Judgement {
    /// The verdict on the model's claim.
    pub verdict: Verdict,
    /// The verdict on each level of isolation by its name, where the model has levels. Those of `rw-register` assume of
    /// each key what its publishers do to learn the order of versions ([`txn::Assumptions::PUBLISHED`]): an invalid weaker level
    /// is one against the level or these assumptions.
    pub levels: BTreeMap<&'static str, Verdict>,
    /// The same by the definition of each level alone: valid only where it is proven.
    pub proven: BTreeMap<&'static str, Verdict>,
}

/// Every name that [`judge`] has a checker for.
pub fn names() -> impl Iterator<Item = &'static str> {
    linearizable::NAMES.iter().chain(OTHERS).copied().chain(registry::EMPTY.iter().map(|(name, ..)| *name))
}

/// Whether a history of `model` has to pair into operations; the others are also published as fragments, of which
/// only the completions or only some invocations are there.
pub fn needs_pairs(model: &str) -> bool {
    !matches!(model, "unordered-queue(naive)" | "long-fork" | "causal-reverse" | "comments")
}

/// Whether the model's claim is about real time, so that a history without times says nothing of it. It is asked of
/// transactions, the only ones that are published without.
pub fn needs_real_time(model: &str) -> bool {
    let (kind, _, claim) = claimed(model);
    matches!(kind, "list-append" | "rw-register") && claim.is_some_and(Model::keeps_real_time)
}

/// Judges `history` as one of `model`, which begins with `init` (see [`linearizable::by_name`]). `options` are those of
/// the searches. Transactions are held to strict serializability, or to a level that is named behind a slash, as in
/// `list-append/serializable`: then registers are assumed to keep only what that level implies of each key. Behind
/// `independent-` stands what every key of a history of tuples `[key value]` is.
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
pub fn judge(model: &str, init: Option<&str>, history: &History, options: Options) -> Result<Judgement, Unjudged> {
    let each = model.strip_prefix("independent-").filter(|each| *each != "register");
    let renamed = fitting::renamed(each.unwrap_or(model), history);
    let history = &*renamed;
    let holds_tuples = || model == "comments" && holds_tuples(history) || takes_keys_apart(model, history);
    if let Some(each) = each.or_else(|| holds_tuples().then_some(model)) {
        return independent(each, init, history, options);
    }
    // objects by keys all begin alike
    let init = init.map(|init| init.trim().trim_end_matches("per key").trim());
    if let Some(judgement) = transactions_from(model, init, history)? {
        return Ok(judgement);
    }
    if let Some((model, level)) = model.split_once('/').filter(|(model, _)| !levels(model).is_empty()) {
        return Err(Unjudged::Level { model: model.to_owned(), level: level.to_owned() });
    }
    let checker = checker(model, init, options)?;
    let verdict = unknown_operation(model, history).unwrap_or_else(|| caught(|| checker.check(history)));
    Ok(Judgement { verdict: doubted(verdict, history), levels: BTreeMap::new(), proven: BTreeMap::new() })
}

/// Whether the values of `history` are tuples `[key value]` of which `model` makes an object for each key: then a read is
/// invoked with `[key nil]`, as `jepsen.independent` does it.
pub fn takes_keys_apart(model: &str, history: &History) -> bool {
    let is_one = fitting::operations(model).is_some_and(|operations| !operations.contains(&"txn"));
    // the elements of a set may themselves be pairs: then a read that shows others has lost them
    let is_set = matches!(model, "set" | "set-full" | "set-lin");
    is_one && model != "independent-register" && is_independent(history) && (!is_set || answers_with_tuples(history))
}

/// The history as the checker of `model` reads it: with the names that the model has for operations, and with tuples
/// `[key value]` taken apart where [`takes_keys_apart`].
pub fn as_model<'h>(model: &str, history: &'h History) -> Cow<'h, History> {
    let renamed = fitting::renamed(model, history);
    if !takes_keys_apart(model, &renamed) {
        return renamed;
    }
    let tuples = renamed.into_owned();
    Cow::Owned(split(tuples))
}

/// Where a spreadsheet left digits out, two values may look alike or one like two, so that no contradiction is sure.
fn doubted(verdict: Verdict, history: &History) -> Verdict {
    let is_shortened = |value: &Value| matches!(value, Value::Number(number) if is_shortened(number));
    match history.events.iter().find(|event| is_shortened(&event.value)).filter(|_| verdict.is_invalid()) {
        Some(Event { index, value, .. }) => Verdict::Unknown(Cause::Undecided(format!(
            "#{index} contains {value}, a number that a spreadsheet rounded; save the column as text"
        ))),
        None => verdict,
    }
}

/// The models whose checkers look at nothing but their operations.
const CLOSED: [&str; 10] = [
    "set",
    "set-full",
    "counter",
    "pn-counter(final reads)",
    "bank",
    "total-queue",
    "causal-reverse",
    "comments",
    "kafka",
    "kafka(subscribe)",
];

/// Of a history with an operation that the model does not have nobody knows what it should show.
fn unknown_operation(model: &str, history: &History) -> Option<Verdict> {
    let known = fitting::operations(model).filter(|_| CLOSED.contains(&model))?;
    let of_clients = history.events.iter().filter(|event| matches!(event.process, Actor::Process(_)));
    let unknown = of_clients.map(|event| &*event.f).find(|f| !known.contains(f))?;
    let why =
        format!("the model has no operation `{}`; its operations are {}", unknown.escape_debug(), known.join(", "));
    Some(Verdict::Unknown(Cause::Undecided(why)))
}

/// The levels that a model of transactions can be held to; of any other model none.
pub fn levels(model: &str) -> Vec<&'static str> {
    match model {
        "list-append" | "rw-register" => Model::ALL.iter().map(|level| level.name()).collect(),
        "rw-register(session)" => names().filter_map(|name| name.strip_prefix(model)?.strip_prefix('/')).collect(),
        _ => Vec::new(),
    }
}

/// The models that are judged as a whole, their keys being only names in it.
const BY_KEYS: [&str; 7] = [
    "sequential",
    "causal",
    "causal-memory",
    "read-your-writes",
    "monotonic-reads",
    "monotonic-writes",
    "writes-follow-reads",
];

/// Whether everything that is written is a tuple `[key value]`, as where streams of comments have keys: a comment is none.
fn holds_tuples(history: &History) -> bool {
    let is_written = |event: &&Event| &*event.f == "write" && event.kind == Kind::Invoke;
    let mut written = history.events.iter().filter(is_written).peekable();
    written.peek().is_some() && written.all(|event| event.value.as_list().is_some_and(|tuple| tuple.len() == 2))
}

/// Judges a history whose values are tuples `[key value]`, each key with an object of its own.
fn independent(model: &str, init: Option<&str>, history: &History, options: Options) -> Result<Judgement, Unjudged> {
    let history = split(history.clone());
    if BY_KEYS.contains(&model) || linearizable::NAMES.contains(&model) {
        return judge(model, init, &history, options);
    }
    let mut keys: BTreeMap<Value, History> = BTreeMap::new();
    for event in history.events.into_iter().filter(|event| matches!(event.process, Actor::Process(_))) {
        keys.entry(event.key.clone()).or_default().events.push(event);
    }
    let mut all: Option<Judgement> = None;
    for history in keys.values() {
        let mut one = judge(model, init, history, options)?;
        if let Some(before) = all.take() {
            // a key with nothing to test takes nothing from another
            let worst = |a: Verdict, b: Verdict| match (a, b) {
                (Verdict::VALID, Verdict::Valid { .. }) | (Verdict::Valid { .. }, Verdict::VALID) => Verdict::VALID,
                (a, b) => a.worst(b),
            };
            one.verdict = worst(before.verdict, one.verdict);
            for (levels, before) in [(&mut one.levels, before.levels), (&mut one.proven, before.proven)] {
                for (level, verdict) in before {
                    let here = levels.remove(level).unwrap_or(Verdict::VALID);
                    levels.insert(level, worst(verdict, here));
                }
            }
        }
        all = Some(one);
    }
    all.map_or_else(|| judge(model, init, &History::default(), options), Ok)
}

/// The strongest of some levels of isolation that hold, by their names: none of them is implied by another.
pub fn strongest(levels: &BTreeMap<&'static str, Verdict>) -> Vec<&'static str> {
    let holds = |(name, verdict): (&&str, &Verdict)| Model::named(name).filter(|_| *verdict == Verdict::VALID);
    let holding: Vec<Model> = levels.iter().filter_map(holds).collect();
    let is_implied = |model: &Model| holding.iter().any(|other| other != model && other.implied().contains(model));
    holding.iter().filter(|model| !is_implied(model)).map(|model| model.name()).collect()
}

/// The value that a register begins with, as it is published: `nil`, `0`, `"A"`.
pub fn initial(init: Option<&str>) -> Result<Value, Unjudged> {
    Ok(linearizable::initial("register", init)?)
}

/// Whether [`judge`] knows the model and its initial value, before any history is read.
pub fn knows(model: &str, init: Option<&str>) -> Result<(), Unjudged> {
    judge(model, init, &History::default(), Options::default()).map(|_| ())
}

fn checker(model: &str, init: Option<&str>, options: Options) -> Result<Box<dyn Checker>, UnknownModel> {
    let (initial, limits) = (|| linearizable::initial(model, init), options.limits);
    Ok(match model {
        "counter" => Box::new(Counter { initial: whole(model, init)?, settled_from: None, may_lag: false }),
        "pn-counter(final reads)" => {
            Box::new(PnCounter { initial: whole(model, init)?, settled_from: options.final_from })
        }
        "bank" => {
            let described = Bank::described(init.unwrap_or_default());
            Box::new(described.ok_or_else(|| refused(model, init))?)
        }
        "register/sequential" | "sequential" => Box::new(Sequential { initial: initial()?, limits }),
        "causal" => Box::new(Convergence { initial: initial()?, limits }),
        "causal-memory" => Box::new(Causal { initial: initial()?, limits, ..Causal::default() }),
        _ => {
            if let Some(guarantee) = Guarantee::ALL.into_iter().find(|guarantee| guarantee.name() == model) {
                Box::new(Session { initial: initial()?, limits, ..Session::new(guarantee) })
            } else if let Some((.., checker)) = registry::EMPTY.iter().find(|(name, ..)| *name == model) {
                nothing(model, init).map(|()| checker())?
            } else {
                linearizable::by_name(model, init, options)?
            }
        }
    })
}

/// What a counter holds at first.
fn whole(model: &str, init: Option<&str>) -> Result<i64, UnknownModel> {
    match linearizable::initial(model, init)? {
        Value::Nil => Ok(0),
        Value::Int(initial) => Ok(initial),
        _ => Err(refused(model, init)),
    }
}

/// Refuses to begin with anything.
fn nothing(model: &str, init: Option<&str>) -> Result<(), UnknownModel> {
    let is_nothing = matches!(init.unwrap_or_default().trim(), "" | "nil" | "null" | "[]" | "#{}" | "{}");
    if is_nothing { Ok(()) } else { Err(refused(model, init)) }
}

fn refused(model: &str, init: Option<&str>) -> UnknownModel {
    UnknownModel::Initial { model: model.to_owned(), init: init.unwrap_or_default().to_owned() }
}

/// What a name of transactions is made of: what they work on, the level if one is named, and the level that is claimed.
fn claimed(model: &str) -> (&str, Option<&str>, Option<Model>) {
    let (kind, level) = model.split_once('/').map_or((model, None), |(kind, level)| (kind, Some(level)));
    (kind, level, level.map_or(Some(Model::StrictSerializable), Model::named))
}

/// Checks transactions whose keys start at `init`. Returns `None` if `model` is not a transactional model.
fn transactions_from(model: &str, init: Option<&str>, history: &History) -> Result<Option<Judgement>, UnknownModel> {
    let (kind, _, claim) = claimed(model);
    if kind == "rw-register" && claim.is_some() && nothing(model, init).is_err() {
        let history = with_initial_as_nil(history, &linearizable::initial(model, init)?);
        return Ok(transactions(model, Unwritten::Garbage, &history));
    }
    let judgement = transactions(model, unwritten_values(model, init), history);
    judgement.map(|judgement| nothing(model, init).map(|()| judgement)).transpose()
}

/// Decides how to treat values that were read but never written. They may be initial values only for a bare `rw-register` without
/// `init`, which checks a history as Elle does.
fn unwritten_values(model: &str, init: Option<&str>) -> Unwritten {
    if model == "rw-register" && init.is_none_or(str::is_empty) { Unwritten::Initial } else { Unwritten::Garbage }
}

fn transactions(model: &str, unwritten: Unwritten, history: &History) -> Option<Judgement> {
    let all = |verdict: &dyn Fn(Model) -> Verdict| -> BTreeMap<&'static str, Verdict> {
        Model::ALL.iter().map(|m| (m.name(), verdict(*m))).collect()
    };
    let (kind, level, claim) = claimed(model);
    let claim = claim?;
    Some(match kind {
        "list-append" => {
            let analysis = txn::analyze_list_append(history);
            let judge = |model| if level.is_some() { analysis.proven(model) } else { analysis.verdict(model) };
            Judgement { verdict: judge(claim), levels: all(&judge), proven: all(&|model| analysis.proven(model)) }
        }
        "rw-register" => {
            let items = predicates::by_items(history);
            let decide = |named: bool| match &items {
                None => levels_assuming(history, named, unwritten),
                Some(Ok(items)) => predicates::levels(items, |history| levels_assuming(history, named, unwritten)),
                Some(Err(why)) => predicates::undecided(why),
            };
            let levels = decide(level.is_some());
            let is_known = level.is_some() || levels[&Model::StrictSerializable] == Verdict::VALID;
            let proven = if is_known { levels.clone() } else { decide(true) };
            let verdict = levels[&claim].clone();
            Judgement {
                verdict,
                levels: all(&|model| levels[&model].clone()),
                proven: all(&|model| proven[&model].clone()),
            }
        }
        "rw-register(session)" => of_sessions(txn::levels_up_to(history, claim), claim)?,
        _ => return None,
    })
}

/// What [`judge`] says of plain sessions; `None` where the model is none of theirs.
pub fn plain_sessions(model: &str, init: Option<&str>, sessions: &PlainSessions) -> Option<Judgement> {
    let (kind, level, claim) = claimed(model);
    let claim = claim.filter(|_| kind == "rw-register(session)" && level.is_some())?;
    nothing(model, init).ok()?;
    of_sessions(sessions.levels_up_to(claim), claim)
}

fn of_sessions(mut levels: BTreeMap<Model, Verdict>, claim: Model) -> Option<Judgement> {
    let named: BTreeMap<_, _> = levels.iter().map(|(level, verdict)| (level.name(), verdict.clone())).collect();
    let mut proven = named.clone();
    // here a snapshot keeps the order of its process, and so all that happened before
    if levels.get(&Model::SnapshotIsolation) == Some(&Verdict::VALID) {
        proven.remove(Model::Causal.name());
    }
    Some(Judgement { verdict: levels.remove(&claim)?, levels: named, proven })
}

#[cfg(test)]
mod tests;
