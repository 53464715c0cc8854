//! The signature of a finding: which anomaly, seen by which checker, in which system.
//!
//! Two runs with one signature most likely show one bug; shrinking keeps it, so that the explanation of a stale read
//! does not end as the explanation of a timeout.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::judge::Results;
use crate::plan::Plan;

/// The name under which nodes that do not come back are found; no checker's.
const RECOVERY_CHECKER: &str = "recovery";

/// What a finding is, whatever operations it was seen in.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Signature {
    /// The system.
    pub system: String,
    /// The checker, or `recovery`.
    pub checker: String,
    /// The field's name of what was seen, or `stuck`.
    pub anomaly: String,
}

/// `redis-stale-cache/linearizable/stale-read`
impl fmt::Display for Signature {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}/{}", self.system, self.checker, self.anomaly)
    }
}

impl Signature {
    /// Every signature in the results of a run of `plan`, in the order of the evidence, each once.
    pub fn all(plan: &Plan, results: &Results) -> Vec<Signature> {
        let new_signature = |checker: &str, anomaly: &str| Signature {
            system: plan.system.clone(),
            checker: checker.into(),
            anomaly: anomaly.into(),
        };
        let mut signatures: Vec<Signature> = Vec::new();
        let from_evidence = results.evidence().map(|(checker, evidence)| new_signature(checker, &evidence.anomaly));
        for signature in from_evidence.chain(results.stuck.iter().map(|_| new_signature(RECOVERY_CHECKER, "stuck"))) {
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
    use crate::recording::Stuck;
    use crate::registry::Registry;

    #[test]
    fn each_anomaly_and_stuck_node_has_one_signature() {
        let config = Config { nemesis: "none".into(), ..Config::default() };
        let mut case = Case::generate(1, &config, &Registry::builtin()).expect("the names are known");
        case.plan.scripts.iter_mut().for_each(Vec::clear);
        let mut results = Trial::run(case.clone()).expect("the simulated Redis is always available").results;
        assert_eq!(Signature::all(&case, &results), []);
        let evidence = |anomaly: &str| Evidence { anomaly: anomaly.into(), ..Evidence::default() };
        let anomalies = vec![evidence("lost"), evidence("phantom"), evidence("lost")];
        results.verdicts = vec![CheckerResult { checker: "set-full".into(), verdict: Verdict::Invalid(anomalies) }];
        results.stuck = vec![Stuck { node: "n1".into(), last_answer_ms: None, reason: "timeout".into() }];
        let signatures: Vec<String> = Signature::all(&case, &results).iter().map(ToString::to_string).collect();
        assert_eq!(signatures, ["redis/set-full/lost", "redis/set-full/phantom", "redis/recovery/stuck"]);
    }
}
