//! Applies the [check for lost writes](netsplit_checker::lost_writes) to a run.

use std::time::Duration;

use netsplit_checker::data::{Data, DataType};
use netsplit_checker::finding::Finding;
use netsplit_checker::{Checker, History, Operation, Verdict, lost_writes};
use netsplit_runtime::system::LossReason;

use super::assessment::contract::Circumstances;
use crate::model::Model;
use crate::plan::case::Case;
use crate::plan::default_mix::is_ping_pong_or_shortener;

/// The name of the checker.
pub const CHECKER_NAME: &str = "durable";

/// The most writes that get a counterexample. The assessment lists them all.
const MAX_COUNTEREXAMPLES: usize = 100;

/// Returns the reads and writes of a run of `case`, unless its workload cannot reveal a lost write.
pub fn decode<'h>(case: &Case, operations: &[Operation<'h>]) -> Option<Data<'h>> {
    let settled_at = Duration::from_millis(case.settled_ms());
    let first_final_read = operations.iter().find(|operation| operation.invocation.time >= settled_at);
    Some(Data::new(case.workload.data_type()?, operations, first_final_read.map_or(u64::MAX, Operation::index)))
}

/// Returns whether a live node gets no final reads. It may still have a write that the other nodes lack.
pub(crate) fn has_unread_node(case: &Case) -> bool {
    case.client_facing_nodes().iter().any(|node| !case.finale_nodes.contains(node) && !case.dead.contains(node))
}

/// Returns whether the verdict on `case` comes with the numbers of lost writes and stale reads.
pub(crate) fn shows_counts(case: &Case) -> bool {
    is_ping_pong_or_shortener(case.system) || case.model() == Some(Model::Durable)
}

/// A checker that rejects lost writes and accepts stale reads.
pub struct Durable {
    /// The meaning of the operations.
    pub data_type: DataType,
    /// The history index at which the final reads begin.
    pub settled_from: u64,
    /// The reasons that excuse a loss.
    pub allowed: Vec<LossReason>,
}

impl Checker for Durable {
    fn name(&self) -> &'static str {
        CHECKER_NAME
    }

    fn check(&self, history: &History) -> Verdict {
        self.check_with_findings(history, &mut Vec::new())
    }

    fn check_with_findings(&self, history: &History, findings: &mut Vec<Finding>) -> Verdict {
        let operations = match history.operations() {
            Ok(operations) => operations,
            Err(error) => return error.into(),
        };
        let data = Data::new(self.data_type, &operations, self.settled_from);
        let losses = lost_writes::find(&data);
        if losses.checked == 0 {
            return Verdict::vacuous("no final read could have revealed a lost write");
        }

        let circumstances = Circumstances::new(history, &operations);
        let forbidden = losses.lost.iter().filter(|loss| circumstances.find_reason(&self.allowed, loss).is_none());

        let mut evidence = Vec::new();
        for loss in forbidden.take(MAX_COUNTEREXAMPLES) {
            let finding = loss.to_finding(&data);
            evidence.push(finding.evidence().clone());
            findings.push(finding);
        }
        if evidence.is_empty() { Verdict::VALID } else { Verdict::Invalid(evidence) }
    }
}
