//! Reports the requirements and omissions of a model that may surprise the reader of a verdict.

use super::results::UpdateResults;
use super::{Interpretation, inference};
use crate::linearizable::rejections::is_rejection;
use crate::objects::kafka;
use crate::txn::bank::Bank;
use crate::{Value, Verdict, linearizable};

/// A property of a model that bears on a verdict. It is displayed as one line.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Remark {
    /// Causal consistency includes convergence.
    #[error("`causal` is causal consistency with convergence; for causal memory, use `causal-memory`")]
    Convergence,
    /// The evidence shows this initial value as nil.
    #[error("the initial value {0} is shown as nil")]
    InitialIsShownAsNil(Value),
    /// The values that updates returned are only checked against the bounds of a read.
    #[error("the results of updates are checked like reads; to require exact results, use --model counter-lin")]
    ResultsAreReads,
    /// The model does not check whether the conditions of rejected writes held.
    #[error("only linearizability checks why a write was rejected; to check that, use --model cas-register")]
    RejectionsAreNotChecked,
    /// The model requires the test to end by polling every log.
    #[error("without an `assign` or `subscribe`, the test must end by polling every log")]
    LogsArePolled,
    /// This many acknowledged messages may still be waiting for a poll.
    #[error(
        "{0} {messages} at the end of the logs could not be checked; to check all, end the test by \
         polling every log until it returns nothing",
        messages = if *.0 == 1 { "message" } else { "messages" }
    )]
    UnpolledMessages(usize),
    /// Every read after the last update is a final read.
    #[error("every read after the last update is final; to choose, mark reads with `final?`")]
    FinalReads,
    /// The reads of a bank are only compared with each other.
    #[error("the totals are only compared with each other; to state the total, use --init")]
    FirstTotal,
    /// No account may be overdrawn.
    #[error("`bank` forbids overdrafts; to allow them, use --init '{{:negative-balances? true}}'")]
    NoOverdraft,
}

impl Interpretation<'_> {
    /// Returns the remarks that bear on `verdict`.
    pub fn remarks(&self, verdict: &Verdict) -> Vec<Remark> {
        let remark = match verdict {
            Verdict::Invalid(violations) => {
                self.remark_on_violations(|anomaly| violations.iter().any(|evidence| evidence.anomaly == anomaly))
            }
            Verdict::Valid { vacuous: None } => self.remark_on_pass(),
            Verdict::Valid { .. } | Verdict::Unknown(_) => None,
        };
        remark.into_iter().chain((self.model == "causal").then_some(Remark::Convergence)).collect()
    }

    fn remark_on_violations(&self, has_anomaly: impl Fn(&str) -> bool) -> Option<Remark> {
        match self.model.split(['/', '(']).next() {
            Some("rw-register") => {
                Some(self.initial_value()).filter(|value| !value.is_nil()).map(Remark::InitialIsShownAsNil)
            }
            Some("kafka") if has_anomaly("unseen") => {
                kafka::count_unpolled_messages(self.history()).is_none().then_some(Remark::LogsArePolled)
            }
            Some("pn-counter") => self.final_from.is_none().then_some(Remark::FinalReads),
            Some("bank") => has_anomaly("negative-value").then_some(Remark::NoOverdraft),
            _ => None,
        }
    }

    fn remark_on_pass(&self) -> Option<Remark> {
        let history = self.history();
        match self.model {
            "counter" => self.checks_results(&UpdateResults::find(history)).then_some(Remark::ResultsAreReads),
            "bank" => {
                let bank = Bank::from_description(self.init().unwrap_or_default());
                bank.is_some_and(|bank| bank.total.is_none()).then_some(Remark::FirstTotal)
            }
            model if model.starts_with("kafka") => {
                kafka::count_unpolled_messages(history).filter(|count| *count > 0).map(Remark::UnpolledMessages)
            }
            model if inference::is_register(model) && !linearizable::NAMES.contains(&model) => {
                history.events().any(is_rejection).then_some(Remark::RejectionsAreNotChecked)
            }
            _ => None,
        }
    }
}
