//! Models by the names under which histories are published, with their initial value in words.

use std::collections::BTreeMap;

use super::{Engine, Linearizable};
use crate::limits::Limits;
use crate::models::counter::CounterSpec;
use crate::models::fenced_mutex::FencedMutexSpec;
use crate::models::kv::KvSpec;
use crate::models::multi_register::MultiRegisterSpec;
use crate::models::mutex::MutexSpec;
use crate::models::queue::QueueSpec;
use crate::models::reentrant_mutex::ReentrantMutexSpec;
use crate::models::set::SetSpec;
use crate::models::stack::StackSpec;
use crate::models::{NilReads, RegisterSpec, Specification};
use crate::{Checker, Value};

/// How a checker made by [`by_name`] goes about it.
#[derive(Clone, Copy, Debug, Default)]
pub struct Options {
    /// How far to search.
    pub limits: Limits,
    /// Who decides.
    pub engine: Engine,
    /// What a nil read of a register says, where its initial value does not decide it.
    pub nil_reads: Option<NilReads>,
    /// The index from which on reads are final, where the history marks them
    /// ([`Imported::final_from`](crate::formats::Imported::final_from)).
    pub final_from: Option<u64>,
}

/// Why there is no such checker.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum UnknownModel {
    /// No linearizability model has this name.
    #[error("unknown linearizability model `{0}`; expected one of {list}", list = NAMES.join(", "))]
    Name(String),
    /// The initial value can't be read.
    #[error("`{init}` is not a valid initial value for `{model}`")]
    Initial {
        /// The model's name.
        model: String,
        /// What was given.
        init: String,
    },
}

/// The names that [`by_name`] knows.
pub const NAMES: &[&str] = &[
    "register",
    "cas-register",
    "independent-register",
    "claim",
    "multi-register",
    "kv",
    "set-lin",
    "fifo-queue",
    "unordered-queue",
    "stack",
    "counter-lin",
    "mutex",
    "owner-mutex",
    "fenced-mutex",
    "reentrant-mutex",
];

/// The checker of a model by its published name, such as `cas-register`, with the initial value as it is published:
/// `nil`, `0`, `"A"`, `{:x 0 :y 0}`, also with ` per key`. Without one the object begins empty.
pub fn by_name(name: &str, init: Option<&str>, options: Options) -> Result<Box<dyn Checker>, UnknownModel> {
    let bad_initial = || UnknownModel::Initial { model: name.to_owned(), init: init.unwrap_or_default().to_owned() };
    let init = init.map_or("", |init| init.trim().trim_end_matches("per key").trim());
    Ok(match name {
        "register" | "cas-register" | "independent-register" | "claim" => {
            let initial = parse_scalar(init).ok_or_else(bad_initial)?;
            let mut specification = RegisterSpec::new(initial);
            specification.tuples = name == "independent-register";
            if let Some(nil_reads) = options.nil_reads {
                specification.nil_reads = nil_reads;
            }
            boxed_checker(specification, options)
        }
        "multi-register" => {
            let initial = parse_scalar_map(init).ok_or_else(bad_initial)?;
            boxed_checker(MultiRegisterSpec { initial }, options)
        }
        "kv" => match parse_scalar(init).ok_or_else(bad_initial)? {
            Value::Nil => boxed_checker(KvSpec::default(), options),
            Value::Text(initial) => boxed_checker(KvSpec { initial }, options),
            _ => return Err(bad_initial()),
        },
        "counter-lin" => match parse_scalar(init).ok_or_else(bad_initial)? {
            Value::Nil => boxed_checker(CounterSpec { initial: 0 }, options),
            Value::Int(initial) => boxed_checker(CounterSpec { initial }, options),
            _ => return Err(bad_initial()),
        },
        "set-lin" | "fifo-queue" | "unordered-queue" | "stack" | "mutex" | "owner-mutex" | "fenced-mutex"
        | "reentrant-mutex"
            if !["", "nil", "[]", "#{}", "unlocked"].contains(&init) =>
        {
            return Err(bad_initial());
        }
        "set-lin" => boxed_checker(SetSpec, options),
        "fifo-queue" | "unordered-queue" => boxed_checker(QueueSpec { ordered: name == "fifo-queue" }, options),
        "stack" => boxed_checker(StackSpec, options),
        "mutex" | "owner-mutex" => boxed_checker(MutexSpec { owners: name == "owner-mutex" }, options),
        "fenced-mutex" => boxed_checker(FencedMutexSpec, options),
        "reentrant-mutex" => boxed_checker(ReentrantMutexSpec, options),
        _ => return Err(UnknownModel::Name(name.to_owned())),
    })
}

/// A register that begins empty, with `read`, `write`, `create`, `delete`.
pub fn register() -> Linearizable<RegisterSpec> {
    Linearizable::new(RegisterSpec::new(Value::Nil))
}

/// A register that begins empty, with compare-and-set besides.
pub fn cas_register() -> Linearizable<RegisterSpec> {
    register()
}

/// A name that the first to ask for it gets: `claim` and `read`.
pub fn claim() -> Linearizable<RegisterSpec> {
    register()
}

fn boxed_checker<S: Specification<Model: 'static> + 'static>(specification: S, options: Options) -> Box<dyn Checker> {
    Box::new(Linearizable::new(specification).limits(options.limits).engine(options.engine))
}

/// The initial value of a register under any condition, as [`by_name`] reads it.
pub(crate) fn parse_initial(model: &str, init: Option<&str>) -> Result<Value, UnknownModel> {
    let text = init.unwrap_or_default();
    parse_scalar(text.trim()).ok_or_else(|| UnknownModel::Initial { model: model.to_owned(), init: text.to_owned() })
}

/// A number, a string, a truth value or nil.
fn parse_scalar(text: &str) -> Option<Value> {
    match text {
        "" | "nil" | "null" => return Some(Value::Nil),
        "true" => return Some(Value::Bool(true)),
        "false" => return Some(Value::Bool(false)),
        _ => {}
    }
    if let Ok(n) = text.parse() {
        return Some(Value::Int(n));
    }
    let quoted = text.strip_prefix('"').and_then(|text| text.strip_suffix('"'));
    quoted.or_else(|| text.strip_prefix(':')).map(Value::text)
}

/// An EDN map of names to scalars: `{:x 0 :y 0}`.
fn parse_scalar_map(text: &str) -> Option<BTreeMap<Value, Value>> {
    if text.is_empty() {
        return Some(BTreeMap::new());
    }
    let inner = text.strip_prefix('{')?.strip_suffix('}')?;
    let tokens: Vec<&str> = inner.split([' ', ',']).filter(|token| !token.is_empty()).collect();
    let (pairs, rest) = tokens.as_chunks::<2>();
    if !rest.is_empty() {
        return None;
    }
    pairs.iter().map(|[name, value]| Some((parse_scalar(name)?, parse_scalar(value)?))).collect()
}
