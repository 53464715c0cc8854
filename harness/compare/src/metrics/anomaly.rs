//! Lists the anomalies in the assessment of a run, each with what is needed to show an example.

use std::cmp::Reverse;

use netsplit_checker::Value;
use netsplit_core::judge::assessment::{self, AnomalyClass, AnomalyKind, Assessment, Basis};
use netsplit_core::model::Model;
use netsplit_runtime::system::LossReason;
use serde::Serialize;

use super::claim::tests_safety;
use crate::judge::signature::Signature;
use crate::pipeline::Trial;

/// A read missed a completed write.
pub const STALE_READ: &str = "stale-read";
/// An acknowledged write was missing from the final reads.
pub const LOST_WRITE: &str = "lost";
/// Several clients got the same alias.
pub const DUPLICATE_ALIAS: &str = "double-claim";
/// A node of a real program exited by itself.
pub(crate) const CRASH: &str = "crashed";
/// The service did not resume after the faults had ended.
pub(crate) const FAILED_RECOVERY: &str = "stuck";
/// A request got a 5xx response although nothing had failed.
pub(crate) const SERVER_ERROR: &str = "server-error";

/// How an anomaly relates to the system's guarantee.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum AnomalyStatus {
    /// The anomaly violates the guarantee.
    Violation,
    /// The system does not claim to tolerate the faults of the run.
    UntoleratedFault,
    /// The system's consistency model or its documentation allows the anomaly.
    Allowed,
}

impl From<Basis> for AnomalyStatus {
    fn from(basis: Basis) -> AnomalyStatus {
        match basis {
            Basis::UncoveredFaults => AnomalyStatus::UntoleratedFault,
            _ if basis.is_binding() => AnomalyStatus::Violation,
            _ => AnomalyStatus::Allowed,
        }
    }
}

/// An anomaly that a checker reported or a metric counted.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Anomaly {
    /// The name of the anomaly, such as `stale-read`.
    pub name: String,
    /// How the anomaly relates to the guarantee.
    pub status: AnomalyStatus,
    /// Whether it is a bug. A trade-off can violate the guarantee that netsplit tests.
    pub class: AnomalyClass,
    /// The declared reason for which the design allows a lost write.
    pub reason: Option<LossReason>,
    /// The checker's finding, or `None` if the checkers accepted the run.
    pub signature: Option<Signature>,
    /// The key on which a metric counted the anomaly.
    pub key: Option<Value>,
}

impl Anomaly {
    /// Creates an anomaly without a key or a checker's finding.
    pub fn new(name: &str, assessment: &Assessment, basis: Basis) -> Anomaly {
        Anomaly {
            name: name.to_owned(),
            status: basis.into(),
            class: assessment.class(basis),
            reason: None,
            signature: None,
            key: None,
        }
    }

    /// Describes a group of counted anomalies by the key that has the most.
    pub fn counted(trial: &Trial, assessment: &Assessment, group: &assessment::Anomaly) -> Anomaly {
        let name = name_of(group.kind);
        let key = group.operations.iter().min_by_key(|(_, indexes)| Reverse(indexes.len())).map(|(key, _)| key.clone());

        // A run can violate a weak model and also have anomalies that the model allows.
        let mut findings = trial.signatures();
        findings.retain(|Signature { checker, .. }| tests_safety(checker) && assessment.basis(checker) == group.basis);
        let signature = findings.into_iter().min_by_key(|finding| finding.anomaly != name);

        Anomaly { reason: group.reason, signature, key, ..Anomaly::new(name, assessment, group.basis) }
    }

    /// Returns the same anomaly on `key`.
    #[must_use]
    pub fn with_key(self, key: Value) -> Anomaly {
        Anomaly { key: Some(key), ..self }
    }

    /// Returns the model whose checker shows the anomaly, unless the run's own checkers do.
    pub fn revealing_model(&self) -> Option<Model> {
        if self.name == LOST_WRITE && self.key.is_some() {
            return Some(Model::Durable);
        }
        self.signature.is_none().then_some(Model::LINEARIZABLE)
    }

    /// Returns whether the anomaly disproves the claim that its run was checked for.
    pub(crate) fn refutes_claim(&self) -> bool {
        self.is_safety_finding() && self.status == AnomalyStatus::Violation
    }

    /// Returns whether a write was lost only because it raced with a claim or a delete.
    pub(crate) fn is_race(&self) -> bool {
        matches!(self.reason, Some(LossReason::AliasRace | LossReason::DeleteRace))
    }

    /// Returns whether a checker rejected the values that the system returned or stored.
    pub(crate) fn is_safety_finding(&self) -> bool {
        self.signature.as_ref().is_some_and(|signature| tests_safety(&signature.checker))
    }
}

/// Returns the name of a counted anomaly.
pub fn name_of(kind: AnomalyKind) -> &'static str {
    match kind {
        AnomalyKind::LostWrite => LOST_WRITE,
        AnomalyKind::StaleRead => STALE_READ,
        AnomalyKind::DoubleClaim => DUPLICATE_ALIAS,
    }
}

/// Returns the counted anomalies, followed by the findings of the checkers.
pub fn find_all(trial: &Trial, assessment: &Assessment) -> Vec<Anomaly> {
    let mut anomalies: Vec<Anomaly> =
        assessment.anomalies.iter().map(|group| Anomaly::counted(trial, assessment, group)).collect();

    // The linearizability checker calls a duplicate alias a lost update, and a lost write a stale read.
    let is_counted = |finding: &Signature| {
        anomalies.iter().any(|counted| match finding.anomaly.as_str() {
            "lost-update" => counted.name == DUPLICATE_ALIAS,
            STALE_READ => counted.name == LOST_WRITE && counted.signature.as_ref() == Some(finding),
            _ => false,
        })
    };
    let mut findings = trial.signatures();
    findings.retain(|finding| !is_counted(finding));

    for signature in findings {
        let anomaly = Anomaly::new(&signature.anomaly, assessment, assessment.basis(&signature.checker));
        anomalies.push(Anomaly { signature: Some(signature), ..anomaly });
    }
    anomalies
}
