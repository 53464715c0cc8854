//! Typed findings: the kind of each anomaly and the role of every operation in it.
//!
//! A checker describes a violation as data. Each kind of anomaly has one template that turns the data into English. The
//! template produces [`Evidence::summary`], and a report renders it again with a [`Context`] that adds node names,
//! times and the workload's own nouns.
//!
//! ```
//! use netsplit_checker::finding::Context;
//! use netsplit_checker::{Checker, formats, linearizable};
//!
//! let history = br#"
//!     {:process 0, :type :invoke, :f :claim, :value "a"}
//!     {:process 1, :type :invoke, :f :claim, :value "b"}
//!     {:process 0, :type :ok,     :f :claim, :value "a"}
//!     {:process 1, :type :ok,     :f :claim, :value "b"}"#;
//! let history = formats::read(&history[..], None).expect("the history is valid EDN").history;
//! let mut findings = Vec::new();
//! linearizable::register().check_with_findings(&history, &mut findings);
//! let context = Context::default().with_object("alias");
//! assert_eq!(findings[0].title(&context).predicate, "gave the same alias away twice");
//! ```

mod context;
pub(crate) mod data;
pub(crate) mod locks;
mod losses;
pub(crate) mod order;
pub(crate) mod processes;
pub(crate) mod registers;
pub(crate) mod replicas;
pub(crate) mod responses;
#[cfg(test)]
mod tests;
pub(crate) mod transactions;

use std::fmt::Debug;

pub use context::Context;

use crate::Evidence;

/// A kind of anomaly, with the operations and values that prove it. Operations are identified by their invocation
/// index.
pub(crate) trait Anomaly: Debug + Send + Sync {
    /// Returns whether this description is used only because no specific anomaly matched.
    fn is_fallback(&self) -> bool {
        false
    }

    /// Returns the headline of the finding.
    fn title(&self, context: &Context<'_>) -> Title;

    /// Describes the anomaly in complete sentences, without the final period. `key` is [`Evidence::key`].
    fn describe(&self, key: &str, context: &Context<'_>) -> String;

    /// Returns the operations that the description mentions and that [`Evidence::operations`] may omit.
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
    fn unexpected_value() -> Title {
        Title::new("Unexpected value", "returned a value that no client had written")
    }

    pub(crate) fn new(name: &'static str, predicate: impl Into<String>) -> Title {
        Title { name, predicate: predicate.into() }
    }
}

/// A violation that a checker found, as structured data. See
/// [`Checker::check_with_findings`](crate::Checker::check_with_findings).
#[derive(Debug)]
pub struct Finding {
    evidence: Evidence,
    anomaly: Box<dyn Anomaly>,
    /// The index of the offending read, if that read is a violation only because it started after the settle time.
    final_read: Option<u64>,
}

impl Finding {
    /// Creates a finding and renders the summary of its evidence.
    pub(crate) fn new(anomaly: impl Anomaly + 'static, evidence: Evidence) -> Finding {
        Finding::from_rendered_evidence(anomaly, evidence).with_rendered_summary()
    }

    /// Creates a finding for evidence that already has its summary.
    pub(crate) fn from_rendered_evidence(anomaly: impl Anomaly + 'static, evidence: Evidence) -> Finding {
        Finding { evidence, anomaly: Box::new(anomaly), final_read: None }
    }

    /// Records that the model allows stale reads before the history index `settled_from`, and renders the summary
    /// again.
    pub(crate) fn allow_stale_reads_until(mut self, settled_from: Option<u64>) -> Finding {
        self.final_read =
            self.evidence.culprit.filter(|read| settled_from.is_some_and(|settle_index| *read >= settle_index));
        self.with_rendered_summary()
    }

    fn with_rendered_summary(mut self) -> Finding {
        self.evidence.summary = self.summary();
        self
    }

    /// Returns the description for [`Evidence::summary`].
    pub(crate) fn summary(&self) -> String {
        self.describe(&Context::default())
    }

    /// Returns the evidence that the verdict contains for this finding.
    pub fn evidence(&self) -> &Evidence {
        &self.evidence
    }

    /// Returns the operations that the description mentions and that [`Evidence::operations`] may omit, such as a
    /// failed write whose value was read.
    pub fn supporting_operations(&self) -> Vec<u64> {
        self.anomaly.supporting_operations()
    }

    /// Returns two conditional writes that both took effect, although only one of them could.
    #[doc(hidden)]
    pub fn rivals(&self) -> Option<[u64; 2]> {
        self.anomaly.rivals()
    }

    /// Returns whether the finding only says that no order of the operations is valid.
    #[doc(hidden)]
    pub fn is_fallback(&self) -> bool {
        self.anomaly.is_fallback()
    }

    /// Returns the headline of the finding.
    pub fn title(&self, context: &Context<'_>) -> Title {
        self.anomaly.title(context)
    }

    /// Describes the violation in complete sentences, without the final period. Operations appear as `#index`.
    pub fn describe(&self, context: &Context<'_>) -> String {
        let description = self.anomaly.describe(&self.evidence.key, context);
        match self.final_read {
            Some(read) => format!(
                "{description}. Reads are allowed to be stale only until the cluster settles, and #{read} was a final \
                 read after the settle time"
            ),
            None => description,
        }
    }
}

/// Appends `new_findings` to `findings` and returns the evidence of the appended findings, for use in the verdict.
pub(crate) fn append_findings(new_findings: Vec<Finding>, findings: &mut Vec<Finding>) -> Vec<Evidence> {
    let evidence = new_findings.iter().map(|finding| finding.evidence.clone()).collect();
    findings.extend(new_findings);
    evidence
}
