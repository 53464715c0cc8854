//! The signature of a finding: its system, checker and anomaly.
//!
//! Two runs with the same signature most likely expose the same bug. Shrinking preserves the signature, so that a stale
//! read is not shrunk into an unrelated timeout.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::judge::Results;
use crate::plan::Plan;

/// The pseudo-checker name for nodes that failed to recover.
pub const RECOVERY_CHECKER: &str = "recovery";

/// Identifies the type of a finding, independently of the operations involved.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Signature {
    /// The name of the system.
    pub system: String,
    /// The name of the checker, or `recovery` for a node that failed to recover.
    pub checker: String,
    /// The standard name of the anomaly, or `stuck` for a node that failed to recover.
    pub anomaly: String,
}

/// Formats the signature as `SYSTEM/CHECKER/ANOMALY`, for example `redis-stale-cache/linearizable/stale-read`.
impl fmt::Display for Signature {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}/{}", self.system, self.checker, self.anomaly)
    }
}

impl Signature {
    /// Returns the distinct signatures in the results of a run of `plan`, in the order of the evidence.
    pub fn from_results(plan: &Plan, results: &Results) -> Vec<Signature> {
        let findings = results.evidence().map(|(checker, evidence)| (checker, evidence.anomaly.as_str()));
        let mut signatures = Vec::new();
        for (checker, anomaly) in findings.chain(results.stuck.iter().map(|_| (RECOVERY_CHECKER, "stuck"))) {
            let signature = Signature { system: plan.system.clone(), checker: checker.into(), anomaly: anomaly.into() };
            if !signatures.contains(&signature) {
                signatures.push(signature);
            }
        }
        signatures
    }
}

#[cfg(test)]
mod tests {
    use netsplit_checker::{Evidence, Verdict};

    use super::*;
    use crate::judge::CheckerResult;
    use crate::pipeline::Trial;
    use crate::plan::Config;
    use crate::plan::case::Case;
    use crate::recording::StuckNode;
    use crate::registry::Registry;

    #[test]
    fn each_anomaly_and_stuck_node_has_one_signature() {
        let config = Config { nemesis: "none".into(), ..Config::default() };
        let mut case = Case::generate(1, &config, &Registry::builtin()).expect("the names are known");
        case.plan.scripts.iter_mut().for_each(Vec::clear);
        let mut results = Trial::run(case.clone()).expect("the simulated Redis is always available").results;
        assert_eq!(Signature::from_results(&case, &results), []);
        let evidence_for = |anomaly: &str| Evidence { anomaly: anomaly.into(), ..Evidence::default() };
        let anomalies = vec![evidence_for("lost"), evidence_for("phantom"), evidence_for("lost")];
        results.verdicts = vec![CheckerResult { checker: "set-full".into(), verdict: Verdict::Invalid(anomalies) }];
        results.stuck = vec![StuckNode {
            node: "n1".into(),
            last_answer_ms: None,
            reason: "timeout".into(),
            cause: crate::recording::StuckCause::FinalRead,
        }];
        let signatures: Vec<String> =
            Signature::from_results(&case, &results).iter().map(ToString::to_string).collect();
        assert_eq!(signatures, ["redis/set-full/lost", "redis/set-full/phantom", "redis/recovery/stuck"]);
    }
}
