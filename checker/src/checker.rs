//! The [`Checker`] trait, which every checker implements.

use crate::data::DataType;
use crate::engine::Engine;
use crate::verdict::CrossCheck;
use crate::{History, Limits, Verdict};

/// A pure function from a history to a verdict, with bounded resource usage.
///
/// # Examples
///
/// A custom checker implements two methods. This checker reports an empty history as a vacuous pass:
///
/// ```
/// use netsplit_checker::{Checker, History, Verdict};
///
/// struct NotEmpty;
///
/// impl Checker for NotEmpty {
///     fn name(&self) -> &'static str {
///         "not-empty"
///     }
///
///     fn check(&self, history: &History) -> Verdict {
///         Verdict::Valid { vacuous: history.is_empty().then(|| "the history is empty".to_owned()) }
///     }
/// }
///
/// assert_ne!(NotEmpty.check(&History::default()), Verdict::VALID);
/// ```
pub trait Checker: Send + Sync {
    /// Returns the name that identifies this checker in reports and findings.
    fn name(&self) -> &'static str;

    /// Returns the verdict for `history`, whose invocations and completions must pair up (see [`History::operations`]).
    fn check(&self, history: &History) -> Verdict;

    /// Compares this checker's `verdict` on `history` with that of porcupine-rs. Returns `None` if the verdict is not
    /// about linearizability, or if the `porcupine` feature is off.
    #[doc(hidden)]
    fn cross_check(&self, _history: &History, _verdict: &Verdict) -> Option<CrossCheck> {
        None
    }

    /// Returns what the checker takes the operations to mean, if their writes are meant to last.
    #[doc(hidden)]
    fn data_type(&self) -> Option<DataType> {
        None
    }

    /// Selects the algorithm that decides linearizability. Returns `false` if the checker uses none.
    #[doc(hidden)]
    fn set_engine(&mut self, _engine: Engine) -> bool {
        false
    }

    /// Sets the limits of the search. Returns `false` if the checker does not search.
    #[doc(hidden)]
    fn set_limits(&mut self, _limits: Limits) -> bool {
        false
    }
}
