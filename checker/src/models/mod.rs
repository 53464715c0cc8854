//! Sequential specifications, which define how an object behaves without concurrency (Herlihy & Wing 1990, section 2).
//!
//! A [`Model`] is a state machine. A [`Specification`] decodes the operations of a history into the model's operations.
//! Each model has its own file.

mod call;
pub mod counter;
pub(crate) mod effect;
pub mod fenced_mutex;
pub mod kv;
#[doc(hidden)]
pub mod link;
pub mod multi_register;
pub mod mutex;
mod near_linear;
pub mod queue;
pub mod reentrant_mutex;
pub mod register;
pub mod set;
pub mod stack;

use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Arc;

pub use call::{Call, PENDING};
pub use near_linear::{Decision, KnownObject, RegisterStep};
pub use register::{NilReads, RegisterSpec};

use crate::finding::Anomaly;
use crate::{Evidence, Operation, Value};

/// The state of a sequential object.
pub trait Model: Clone + Eq + Hash + Debug + Send + Sync {
    /// An operation on the object.
    type Op: Clone + Eq + Hash + Debug + Send + Sync;
    /// The response to an operation.
    type Ret: Clone + Eq + Hash + Debug + Send + Sync;

    /// Returns the state after `op` returns `ret`, or `None` if that response is illegal in this state.
    ///
    /// If `ret` is `None`, the response is unknown. A `None` result then means that the operation would have no effect
    /// in this state.
    #[must_use]
    fn step(&self, op: &Self::Op, ret: Option<&Self::Ret>) -> Option<Self>;

    /// Returns whether the operation with this response leaves every state unchanged. The search linearizes such
    /// operations as soon as they are legal.
    fn is_read(op: &Self::Op, ret: Option<&Self::Ret>) -> bool;

    /// Returns a human-readable description of the legal response to `op` in this state.
    fn legal(&self, op: &Self::Op) -> String;

    /// Returns the size of this state in bytes, including heap data.
    fn size_bytes(&self) -> usize {
        size_of::<Self>()
    }
}

/// A decoded operation and its response, if there was one.
pub type DecodedOp<M> = (<M as Model>::Op, Option<<M as Model>::Ret>);

/// A slice of calls on a model.
pub type Calls<M> = [Call<<M as Model>::Op, <M as Model>::Ret>];

/// Decodes the operations of a history into a model's operations.
///
/// A custom specification needs a [`Model`] and four required methods:
///
/// ```
/// use netsplit_checker::models::{DecodedOp, Model, Specification, Undecodable};
/// use netsplit_checker::{Checker, Linearizable, Operation, Outcome, Value, formats};
///
/// /// A switch whose `flip` operation returns the previous state.
/// #[derive(Clone, Debug, PartialEq, Eq, Hash)]
/// struct Switch(bool);
///
/// impl Model for Switch {
///     type Op = ();
///     type Ret = bool;
///     fn step(&self, _: &(), before: Option<&bool>) -> Option<Switch> {
///         before.is_none_or(|before| *before == self.0).then(|| Switch(!self.0))
///     }
///     fn is_read(_: &(), _: Option<&bool>) -> bool {
///         false
///     }
///     fn legal(&self, _: &()) -> String {
///         self.0.to_string()
///     }
/// }
///
/// struct Flips;
///
/// impl Specification for Flips {
///     type Model = Switch;
///     fn initial(&self) -> Switch {
///         Switch(false)
///     }
///     fn decode(&self, operation: &Operation<'_>) -> Result<Option<DecodedOp<Switch>>, Undecodable> {
///         Ok(Some(((), matches!(operation.outcome(), Outcome::Ok(Value::Bool(true))).then_some(true))))
///     }
///     fn tests(&self, _: &(), before: Option<&bool>) -> bool {
///         before.is_some()
///     }
///     fn say(&self, _: &(), before: Option<&bool>) -> String {
///         format!("flip {before:?}")
///     }
/// }
///
/// let flipped = br#"[{:process 0, :type :invoke, :f :flip, :value nil}
///                    {:process 0, :type :ok, :f :flip, :value true}]"#;
/// let history = formats::read(&flipped[..], None).expect("the input is a valid Jepsen history").history;
/// assert!(Linearizable::new(Flips).check(&history).is_invalid());
/// ```
pub trait Specification: Send + Sync {
    /// The model of the sequential object.
    type Model: Model;

    /// Returns the initial state.
    fn initial(&self) -> Self::Model;

    /// Decodes an operation. Returns `Ok(None)` if the operation can be ignored because it neither changed nor observed
    /// the state. This method is never called for failed operations.
    fn decode(&self, operation: &Operation<'_>) -> Result<Option<DecodedOp<Self::Model>>, Undecodable>;

    /// Returns the key of the object that the operation acts on. Each object is checked separately (locality, section
    /// 3.1). The key must come from the invocation, because the completion is not yet known.
    fn key<'h>(&self, operation: &Operation<'h>) -> &'h Value {
        operation.key()
    }

    /// Returns whether this response could have revealed a violation. A history with no such response is vacuous.
    fn tests(&self, op: &<Self::Model as Model>::Op, ret: Option<&<Self::Model as Model>::Ret>) -> bool;

    /// Returns whether a counterexample must keep this response, even if it arrived after the violation, because it
    /// limits the effect that the operation could have had before then.
    #[doc(hidden)]
    fn keeps_late_response(&self, _ret: &<Self::Model as Model>::Ret) -> bool {
        false
    }

    /// Returns a human-readable description of the operation, without its index.
    fn say(&self, op: &<Self::Model as Model>::Op, ret: Option<&<Self::Model as Model>::Ret>) -> String;

    /// Identifies the kind of anomaly in a counterexample. `operations` includes all operations that `evidence` lists.
    /// Only the built-in models have typed anomalies.
    #[doc(hidden)]
    fn classify(&self, _operations: &[Operation<'_>], _evidence: &Evidence) -> Option<Arc<dyn Anomaly>> {
        None
    }

    /// Converts the operation to a register step for the near-linear engine, if the model is a register. Returning
    /// `None` sends the object's whole history to the general engine.
    fn register_step<'a>(
        &self,
        _op: &'a <Self::Model as Model>::Op,
        _ret: Option<&'a <Self::Model as Model>::Ret>,
    ) -> Option<RegisterStep<'a>> {
        None
    }

    /// Converts a common operation directly to a register step. This is a fast path, because decoding a large history
    /// takes longer than checking it. Returning `None` falls back to decoding.
    ///
    /// The result must equal that of [`Specification::decode`] followed by [`Specification::register_step`]. In
    /// addition, [`Specification::tests`] must be true for the operation exactly when it completed and observed a
    /// value.
    fn register_step_of<'h>(&self, _operation: &Operation<'h>) -> Option<RegisterStep<'h>> {
        None
    }

    /// Returns the initial value of the register that [`Specification::register_step`] describes.
    fn register_initial(&self) -> Value {
        Value::Nil
    }

    /// Returns how the link shortener's specification applies to this object, if it does. porcupine-rs then uses that
    /// specification instead of this one.
    #[doc(hidden)]
    fn link_kind(&self) -> Option<link::LinkKind> {
        None
    }

    /// Identifies the object if it has a built-in near-linear engine. That engine takes precedence over
    /// [`Specification::near_linear`].
    fn known_object<'c>(&self, _calls: &'c Calls<Self::Model>) -> Option<KnownObject<'c>> {
        None
    }

    /// Runs a custom decision procedure for an object without a built-in engine. Returning `None` sends the calls to
    /// the general engine.
    fn near_linear(&self, _calls: &Calls<Self::Model>) -> Option<Decision> {
        None
    }

    /// Returns one flag per call, which is true for each pending call that the search can skip.
    fn needless(&self, calls: &Calls<Self::Model>) -> Vec<bool> {
        vec![false; calls.len()]
    }

    /// Returns groups of calls that can be removed together from a linearizable history without making it illegal.
    /// Individual reads can always be removed and need not be listed.
    fn bundles(&self, _calls: &Calls<Self::Model>) -> Vec<Vec<usize>> {
        Vec::new()
    }
}

/// The reason that a model cannot decode an operation.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Undecodable {
    /// The model has no such operation.
    #[error("#{index}: the model has no operation `{f}`; its operations are {known}")]
    UnknownF {
        /// The index of the event.
        index: u64,
        /// The operation's name, escaped.
        f: String,
        /// The operations that the model supports.
        known: &'static str,
    },
    /// The operation's value has the wrong type or structure.
    #[error("#{index}: `{f}` has the value {value}; expected {expected}")]
    Shape {
        /// The index of the event.
        index: u64,
        /// The operation's name, escaped.
        f: String,
        /// The actual value.
        value: String,
        /// A description of the expected value.
        expected: &'static str,
    },
}

impl Undecodable {
    pub(crate) fn unknown_operation(operation: &Operation<'_>, supported: &'static str) -> Undecodable {
        Undecodable::UnknownF {
            index: operation.index(),
            f: operation.f().escape_debug().to_string(),
            known: supported,
        }
    }

    fn wrong_shape(operation: &Operation<'_>, value: &Value, expected: &'static str) -> Undecodable {
        let index = operation.index();
        Undecodable::Shape { index, f: operation.f().escape_debug().to_string(), value: value.to_string(), expected }
    }
}

/// Returns the suffix for the description of an operation that may not have returned.
fn outcome_note<Ret>(ret: Option<&Ret>) -> &'static str {
    if ret.is_some() { "" } else { " (outcome unknown)" }
}
