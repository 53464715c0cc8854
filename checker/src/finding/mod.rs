//! Typed findings: the kind of each anomaly and the role of every operation in it.
//!
//! A checker describes a violation as data. Each kind of anomaly has one template that turns the data into English. The
//! template produces [`Evidence::summary`], and a report renders it again with a [`Context`] that adds node names,
//! times and the workload's own nouns.
//!
//! This module has the templates that need only a history. A template that needs the types of one checker or model is a
//! submodule of that checker or model.
//!
//! ```
//! use netsplit_checker::finding::Context;
//! use netsplit_checker::{Checker, Verdict, formats, linearizable};
//!
//! let history = br#"
//!     {:process 0, :type :invoke, :f :claim, :value "a"}
//!     {:process 1, :type :invoke, :f :claim, :value "b"}
//!     {:process 0, :type :ok,     :f :claim, :value "a"}
//!     {:process 1, :type :ok,     :f :claim, :value "b"}"#;
//! let history = formats::read(&history[..], None).expect("the history is valid EDN").history;
//! let Verdict::Invalid(evidence) = linearizable::register().check(&history) else { panic!("both claims won") };
//! let anomaly = evidence[0].typed.as_ref().expect("the register model has typed anomalies");
//! let context = Context::default().with_object("alias");
//! assert_eq!(anomaly.title(&context).predicate, "gave the same alias away twice");
//! ```

pub(crate) mod context;
pub(crate) mod data;
mod evidence;
mod final_read;
pub(crate) mod locks;
pub(crate) mod order;
pub(crate) mod processes;
pub(crate) mod replicas;
#[cfg(test)]
mod tests;

use std::fmt::Debug;
use std::panic::RefUnwindSafe;

pub use context::Context;
pub use evidence::Evidence;

/// A kind of anomaly, with the operations and values that prove it. Operations are identified by their invocation
/// index.
pub trait Anomaly: Debug + Send + Sync + RefUnwindSafe {
    /// Returns whether this description is used only because no specific anomaly matched.
    fn is_fallback(&self) -> bool {
        false
    }

    /// Returns the headline of the finding.
    fn title(&self, context: &Context<'_>) -> Title;

    /// Describes the anomaly in complete sentences, without the final period. Operations appear as `#index`. `key` is
    /// [`Evidence::key`].
    fn describe(&self, key: &str, context: &Context<'_>) -> String;

    /// Returns the operations that the description mentions and that [`Evidence::operations`] may omit, such as a
    /// failed write whose value was read.
    fn supporting_operations(&self) -> Vec<u64> {
        Vec::new()
    }

    /// Returns two conditional writes that both took effect, although only one of them could.
    fn rivals(&self) -> Option<[u64; 2]> {
        None
    }
}

/// The headline of a finding, in two parts that go before and after the name of the system.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Title {
    /// The name of the anomaly, such as `Lost write`.
    pub name: &'static str,
    /// The phrase that describes the system's incorrect behavior, such as `dropped an acknowledged write`.
    pub predicate: String,
}

impl Title {
    /// The title of every anomaly in which a read returns a value that was never written.
    pub(crate) fn unexpected_value() -> Title {
        Title::new("Unexpected value", "returned a value that no client had written")
    }

    pub(crate) fn new(name: &'static str, predicate: impl Into<String>) -> Title {
        Title { name, predicate: predicate.into() }
    }
}
