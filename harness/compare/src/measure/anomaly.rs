//! Lists the anomalies of a run, and relates each to the system's guarantee.

use std::cell::LazyCell;

use netsplit_checker::Value;
use netsplit_core::judge::guarantee::Guarantee;
use netsplit_report::context::ReportContext;
use netsplit_report::{AnomalyClass, Report};
use netsplit_runtime::system::Level;
use serde::Serialize;

use super::claim::{excluded_families, tests_safety};
use super::metrics::Tally;
use super::metrics::freshness::Freshness;
use super::scenario::Run;
use crate::judge::Overall;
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
    pub(crate) run: Run,
    /// The checker's finding, or `None` if the checkers accepted the run.
    pub signature: Option<Signature>,
    /// The key on which a metric counted the anomaly.
    pub key: Option<Value>,
}

impl Anomaly {
    /// Creates an anomaly on `key` that the system's guarantee allows, and that no checker reported.
    pub fn allowed(name: &str, run: Run, key: Value) -> Anomaly {
        Anomaly {
            name: name.to_owned(),
            status: AnomalyStatus::Allowed,
            class: AnomalyClass::TradeOff,
            run,
            signature: None,
            key: Some(key),
        }
    }

    /// Returns whether the anomaly disproves the claim that its run was checked for.
    pub(crate) fn refutes_claim(&self) -> bool {
        self.is_safety_finding() && self.status == AnomalyStatus::Violation
    }

    /// Returns whether a checker rejected the values that the system returned or stored.
    pub(crate) fn is_safety_finding(&self) -> bool {
        self.signature.as_ref().is_some_and(|signature| tests_safety(&signature.checker))
    }
}

/// Returns the anomalies that the metrics counted, followed by the other findings of the checkers.
pub fn find_all(run: &Run, trial: &Trial, freshness: &Freshness, duplicate_aliases: &Tally) -> Vec<Anomaly> {
    let Trial { case, recording, results } = trial;
    let context =
        LazyCell::new(|| ReportContext::new(&Report { case, recording, results, replay: "", frequency: None }));
    let new_anomaly = |name: &str, signature: Option<&Signature>, key: Option<&Value>| Anomaly {
        name: name.to_owned(),
        status: signature.map_or(AnomalyStatus::Allowed, |signature| status_of(trial, signature)),
        class: signature.map_or(AnomalyClass::TradeOff, |signature| AnomalyClass::of_finding(&context, signature)),
        run: run.clone(),
        signature: signature.cloned(),
        key: key.cloned(),
    };
    let signatures = trial.signatures();
    let safety_findings = || signatures.iter().filter(|signature| tests_safety(&signature.checker));
    let level = trial.case.claimed_level();
    let mut anomalies = Vec::new();
    for (name, tally) in [
        (LOST_WRITE, &freshness.lost_writes),
        (STALE_READ, &freshness.stale_reads),
        (DUPLICATE_ALIAS, duplicate_aliases),
    ] {
        let Some(key) = &tally.example_key else { continue };
        let finding = safety_findings().find(|signature| signature.anomaly == name).or(safety_findings().next());
        // A run can violate a weak model and also have anomalies that the model allows.
        let is_allowed = match name {
            STALE_READ => !matches!(level, Level::Linearizable | Level::Serializable),
            DUPLICATE_ALIAS => level == Level::Eventual,
            _ => false,
        };
        if is_allowed {
            anomalies.push(new_anomaly(name, None, Some(key)));
        } else if finding.is_some() || trial.results.overall != Overall::Unknown {
            anomalies.push(new_anomaly(name, finding, Some(key)));
        }
    }
    // The linearizability checker calls a duplicate alias a lost update.
    let is_listed = |signature: &Signature| signature.anomaly == "lost-update" && duplicate_aliases.ratio.hits > 0;
    let other_findings = signatures.iter().filter(|signature| !is_listed(signature));
    anomalies.extend(other_findings.map(|signature| new_anomaly(&signature.anomaly, Some(signature), None)));
    anomalies
}

fn status_of(trial: &Trial, signature: &Signature) -> AnomalyStatus {
    let guarantee = Guarantee::for_finding(&trial.case, &signature.checker, &signature.anomaly);
    if !excluded_families(&trial.case).is_empty() {
        AnomalyStatus::UntoleratedFault
    } else if guarantee.is_some_and(|guarantee| guarantee.is_disclaimed(&trial.case)) {
        AnomalyStatus::Allowed
    } else {
        AnomalyStatus::Violation
    }
}
