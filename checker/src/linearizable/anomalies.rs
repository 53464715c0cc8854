//! Identifies the kind of anomaly in each counterexample to linearizability.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::Linearizable;
use super::evidence::MAX_LISTED_OPS;
use super::split::ObjectHistory;
use crate::finding::order::NoValidOrder;
use crate::finding::{Anomaly, Context};
use crate::hash::HashMap;
use crate::models::Specification;
use crate::{Evidence, History, Operation, Value};

/// The maximum size of a counterexample that a model classifies. Classification can take cubic time, so a larger
/// counterexample gets the fallback description.
const MAX_CLASSIFIED_OPS: usize = 1_000;

impl<S: Specification> Linearizable<S> {
    /// Replaces the summary of a small counterexample with the description of its anomaly. The summary mentions only
    /// the operations that the evidence lists.
    pub(super) fn summarize(&self, object_history: &ObjectHistory<'_>, evidence: &mut Evidence) {
        if evidence.operations.len() > MAX_LISTED_OPS {
            return;
        }
        let operations = object_history.find_operations(&evidence.operations);
        if let Some(anomaly) = self.classify(&operations, evidence) {
            evidence.summary = anomaly.describe(&evidence.key, &Context::default());
        }
    }

    /// Attaches the typed anomaly to each violation. An anomaly can mention any operation on its object, including the
    /// failed operations that the engines never see.
    pub(super) fn attach_anomalies(&self, history: &History, violations: &mut [Evidence]) {
        let operations = history.iter_operations().expect("a history with a violation has paired events");
        let culprits: BTreeSet<u64> = violations.iter().filter_map(|evidence| evidence.culprit).collect();
        let keys_by_culprit: HashMap<u64, &Value> = operations
            .clone()
            .filter(|operation| culprits.contains(&operation.index()))
            .map(|culprit| (culprit.index(), self.specification.key(&culprit)))
            .collect();

        let mut operations_by_key: HashMap<&Value, Vec<Operation<'_>>> =
            keys_by_culprit.values().map(|&key| (key, Vec::new())).collect();
        for operation in operations {
            if let Some(key_operations) = operations_by_key.get_mut(self.specification.key(&operation)) {
                key_operations.push(operation);
            }
        }

        for evidence in violations {
            let Some(key) = evidence.culprit.and_then(|culprit| keys_by_culprit.get(&culprit)) else { continue };
            evidence.typed = if evidence.operations.len() <= MAX_CLASSIFIED_OPS {
                self.classify(&operations_by_key[key], evidence)
            } else {
                self.fallback_anomaly(&operations_by_key[key], evidence)
            };
        }
    }

    /// Returns the typed form of `evidence`. `operations` includes all operations that the evidence lists.
    pub(crate) fn classify(&self, operations: &[Operation<'_>], evidence: &Evidence) -> Option<Arc<dyn Anomaly>> {
        self.specification.classify(operations, evidence).or_else(|| self.fallback_anomaly(operations, evidence))
    }

    fn fallback_anomaly(&self, operations: &[Operation<'_>], evidence: &Evidence) -> Option<Arc<dyn Anomaly>> {
        let describe_op = |operation: &Operation<'_>| {
            let (op, ret) = self.specification.decode(operation).ok()??;
            Some(self.specification.say(&op, ret.as_ref()))
        };
        Some(Arc::new(NoValidOrder::from_evidence(operations, evidence, &describe_op)?))
    }
}
