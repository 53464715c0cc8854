//! The operations and the time span of a checker's finding.

use std::collections::BTreeSet;

use netsplit_checker::{Evidence, Operation};
use netsplit_runtime::node::monitor::Violation;
use netsplit_runtime::node::monitor::states::StateChange;

use super::context::ReportContext;
use crate::judge::assessment::Anomaly;
use crate::judge::invariants::violation_to_result;

/// Returns the contradiction between nodes that `evidence` describes, if it describes one.
pub(crate) fn find_violation<'r>(context: &ReportContext<'r>, evidence: &Evidence) -> Option<&'r Violation> {
    context
        .recording
        .contradictions
        .iter()
        .find(|violation| violation_to_result(violation).evidence().iter().any(|own| own.summary == evidence.summary))
}

/// Returns the operations that `evidence` lists, its anomalous operation, and the supporting operations of its finding.
pub(crate) fn counterexample_operations<'s, 'a>(
    context: &'s ReportContext<'a>,
    evidence: &Evidence,
) -> Vec<&'s Operation<'a>> {
    let supporting_indices = evidence.typed.as_ref().map_or_default(|anomaly| anomaly.supporting_operations());
    let indices: BTreeSet<u64> =
        evidence.operations.iter().copied().chain(evidence.culprit).chain(supporting_indices).collect();
    indices.into_iter().filter_map(|index| context.operation(index)).collect()
}

/// Returns the group of lost writes of which `evidence` shows one: a final read that misses the write.
pub(crate) fn counted_loss<'s>(context: &'s ReportContext<'_>, evidence: &Evidence) -> Option<&'s Anomaly> {
    let read = context.operation(evidence.culprit?)?;
    if read.invocation().time < context.case.settled_at() {
        return None;
    }

    let cited: BTreeSet<&u64> = evidence.operations.iter().collect();
    context.assessment().losses().find(|losses| losses.indexes().any(|write| cited.contains(&write)))
}

/// Returns whether a checker calls a lost write a stale read.
pub(crate) fn is_stale_at_every_node(context: &ReportContext<'_>, evidence: &Evidence) -> bool {
    evidence.anomaly == "stale-read" && counted_loss(context, evidence).is_some()
}

/// Returns whether the nodes reported more than one period of leadership before the counterexample ended.
pub(crate) fn has_failover(context: &ReportContext<'_>) -> bool {
    let end = context.culprit_end_time();
    let leaderships = context.recording.states.iter().filter(|state| state.at <= end).filter_map(|state| {
        let StateChange::Role(text) = &state.says else { return None };
        let role = context.recording.typed_role(text)?;
        role.is_leader.then_some((&state.node, role.term))
    });
    leaderships.collect::<BTreeSet<_>>().len() > 1
}

/// Returns whether the evidence is a write whose loss is detected only at the end of the run, such as a job that is
/// never dequeued.
pub fn is_lost_until_end(evidence: &Evidence) -> bool {
    evidence.anomaly == "lost" && evidence.culprit.is_some() && evidence.culprit == evidence.operations.first().copied()
}
