//! Looks up linearizability models by their published names, and parses their initial values.

use std::collections::BTreeMap;

use super::rejections::WithRejections;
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

/// The options for a checker that is created by [`by_name`].
#[derive(Clone, Copy, Debug, Default)]
pub struct Options {
    /// The resource limits for the search.
    pub limits: Limits,
    /// The engine that performs the check.
    pub engine: Engine,
    /// How to interpret a register read that returns nil. By default, this depends on the initial value.
    pub nil_reads: Option<NilReads>,
    /// The index of the first final read, if the history marks final reads
    /// ([`Imported::final_from`](crate::formats::Imported::final_from)).
    pub final_from: Option<u64>,
}

/// An error from looking up a model.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum UnknownModel {
    /// No linearizability model has this name.
    #[error("unknown linearizability model `{0}`; expected one of {list}", list = NAMES.join(", "))]
    Name(String),
    /// The initial value is not valid for the model.
    #[error("`{init}` is not a valid initial value for `{model}`")]
    Initial {
        /// The model's name.
        model: String,
        /// The initial value as it was given.
        init: String,
    },
}

impl UnknownModel {
    /// Creates the error for an initial value that `model` does not accept.
    pub(crate) fn initial(model: &str, init: Option<&str>) -> UnknownModel {
        UnknownModel::Initial { model: model.to_owned(), init: init.unwrap_or_default().to_owned() }
    }
}

/// The model names that [`by_name`] accepts.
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

/// Creates the checker for a model name such as `cas-register`.
///
/// `init` is the initial value in its published form, such as `nil`, `0`, `"A"` or `{:x 0 :y 0}`, optionally followed
/// by ` per key`. If `init` is `None`, the object starts empty.
pub fn by_name(name: &str, init: Option<&str>, options: Options) -> Result<Box<dyn Checker>, UnknownModel> {
    let invalid_initial_error = || UnknownModel::initial(name, init);
    let init = init.map_or("", |init| init.trim().trim_end_matches("per key").trim());
    Ok(match name {
        "register" | "cas-register" | "independent-register" | "claim" => {
            let initial = parse_scalar(init).ok_or_else(invalid_initial_error)?;
            let mut specification = RegisterSpec::new(initial);
            specification.tuples = name == "independent-register";
            if let Some(nil_reads) = options.nil_reads {
                specification.nil_reads = nil_reads;
            }
            Box::new(WithRejections(Linearizable::new(specification).limits(options.limits).engine(options.engine)))
        }
        "multi-register" => {
            let initial = parse_scalar_map(init).ok_or_else(invalid_initial_error)?;
            boxed_checker(MultiRegisterSpec { initial }, options)
        }
        "kv" => match parse_scalar(init).ok_or_else(invalid_initial_error)? {
            Value::Nil => boxed_checker(KvSpec::default(), options),
            Value::Text(initial) => boxed_checker(KvSpec { initial }, options),
            _ => return Err(invalid_initial_error()),
        },
        "counter-lin" => match parse_scalar(init).ok_or_else(invalid_initial_error)? {
            Value::Nil => boxed_checker(CounterSpec { initial: 0 }, options),
            Value::Int(initial) => boxed_checker(CounterSpec { initial }, options),
            _ => return Err(invalid_initial_error()),
        },
        "set-lin" | "fifo-queue" | "unordered-queue" | "stack" | "mutex" | "owner-mutex" | "fenced-mutex"
        | "reentrant-mutex"
            if !["", "nil", "[]", "#{}", "unlocked"].contains(&init) =>
        {
            return Err(invalid_initial_error());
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

/// Returns a checker for a register that starts empty and supports `read`, `write`, `create` and `delete`.
pub fn register() -> Linearizable<RegisterSpec> {
    Linearizable::new(RegisterSpec::new(Value::Nil))
}

/// Returns a checker for a register that starts empty and also supports compare-and-set.
pub fn cas_register() -> Linearizable<RegisterSpec> {
    register()
}

fn boxed_checker<S: Specification<Model: 'static> + 'static>(specification: S, options: Options) -> Box<dyn Checker> {
    Box::new(Linearizable::new(specification).limits(options.limits).engine(options.engine))
}

/// Parses the initial value of a register in the same way as [`by_name`], for use with any consistency model.
pub(crate) fn parse_initial(model: &str, init: Option<&str>) -> Result<Value, UnknownModel> {
    parse_scalar(init.unwrap_or_default().trim()).ok_or_else(|| UnknownModel::initial(model, init))
}

/// Parses an integer, a string, a boolean or nil.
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
    let string_contents = text.strip_prefix('"').and_then(|text| text.strip_suffix('"'));
    string_contents.or_else(|| text.strip_prefix(':')).map(Value::text)
}

/// Parses an EDN map of names to scalars, such as `{:x 0 :y 0}`.
fn parse_scalar_map(text: &str) -> Option<BTreeMap<Value, Value>> {
    if text.is_empty() {
        return Some(BTreeMap::new());
    }
    split_map(text)?.iter().map(|[name, value]| Some((parse_scalar(name)?, parse_scalar(value)?))).collect()
}

/// Splits a flat map such as `{:x 0, :y 1}` into its keys and values.
pub(crate) fn split_map(text: &str) -> Option<Vec<[&str; 2]>> {
    let map_body = text.strip_prefix('{')?.strip_suffix('}')?;
    let tokens: Vec<&str> = map_body.split([' ', ',']).filter(|token| !token.is_empty()).collect();
    let (pairs, rest) = tokens.as_chunks::<2>();
    rest.is_empty().then(|| pairs.to_vec())
}
