//! Describes the protocol steps that led to a counterexample, based on the nodes' reports.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use netsplit_runtime::annotations::{ProtocolEvent, ProtocolStep};

use super::formatting::{format_count, format_list, format_timestamp};
use super::step::Step;
use super::transaction_trace;
use crate::facts::context::ReportContext;
use crate::facts::counterexample::Scope;
use crate::facts::transactions;

/// The maximum number of sentences about each kind of step. The most recent sentences are kept.
const MAX_SENTENCES: usize = 2;

/// Describes the reported protocol steps that concern the counterexample.
pub(crate) fn describe_steps(context: &ReportContext<'_>) -> Vec<Step> {
    let Some(scope) = Scope::new(context) else { return Vec::new() };
    let events = &context.recording.contents.annotations.protocol_events;
    let events = &events[..events.partition_point(|event| event.at <= scope.end)];
    let transaction = transactions::find_partial(context, &scope);
    [
        transaction
            .map(|transaction| transaction_trace::describe(context, &transaction, scope.end))
            .unwrap_or_default(),
        keep_most_recent(describe_ignored_logs(events)),
        keep_most_recent(describe_stand_ins(context, &scope)),
        describe_dropped_hints(context, &scope).into_iter().collect(),
    ]
    .concat()
}

fn keep_most_recent<T>(mut sentences: Vec<T>) -> Vec<T> {
    sentences.split_off(sentences.len().saturating_sub(MAX_SENTENCES))
}

/// Describes each recovery that ignored the end of a log.
fn describe_ignored_logs(events: &[ProtocolEvent]) -> Vec<Step> {
    let mut previous_sizes: BTreeMap<&str, usize> = BTreeMap::new();
    let sentences = events.iter().filter_map(|event| {
        let ProtocolStep::IgnoredLogTail { bytes } = event.step else { return None };
        let (time, node) = (format_timestamp(event.at), &event.node);
        let sentence = match previous_sizes.insert(node, bytes).filter(|previous_size| *previous_size < bytes) {
            None => format!("At {time}, {node} restarted, found an unreadable record in its log and left it there."),
            Some(previous_size) => format!(
                "At {time}, {node} restarted again, stopped reading at an unreadable record and ignored the {} that \
                 it had appended since its previous start.",
                format_count(bytes - previous_size, "byte")
            ),
        };
        Some(Step::on_host(event.at, node, sentence))
    });
    sentences.collect()
}

/// Names the replicas that a node stood in for during each operation of the counterexample.
fn describe_stand_ins(context: &ReportContext<'_>, scope: &Scope<'_, '_>) -> Vec<Step> {
    let sentences = scope.operations.iter().filter_map(|operation| {
        let steps =
            context.protocol_steps().filter(|(event, _)| event.at <= context.end_time(operation).min(scope.end));
        let replicas = steps.filter_map(|(event, parents)| match &event.step {
            ProtocolStep::StoodIn(replica) if parents.operation == Some(operation.index()) => Some(&**replica),
            _ => None,
        });
        let replicas: Vec<&str> = replicas.collect::<BTreeSet<_>>().into_iter().collect();
        let node = operation.invocation.node.as_deref().filter(|_| !replicas.is_empty())?;
        let sentence = format!(
            "During #{}, {node} got no result from {}, and counted a stand-in reply for each toward the quorum.",
            operation.index(),
            format_list(&replicas)
        );
        Some(Step::on_host(operation.invocation.time, node, sentence))
    });
    sentences.collect()
}

/// Names the replicas whose hints were dropped by the node that served a lost write.
fn describe_dropped_hints(context: &ReportContext<'_>, scope: &Scope<'_, '_>) -> Option<Step> {
    scope.operations.iter().filter(|operation| operation.f() != "read").find_map(|write| {
        let node = write.invocation.node.as_deref()?;
        let mut drop_times: BTreeMap<&str, Duration> = BTreeMap::new();
        let mut stand_ins = BTreeSet::new();
        for (event, parents) in
            context.protocol_steps().filter(|(event, _)| &*event.node == node && event.at <= scope.end)
        {
            match &event.step {
                ProtocolStep::StoodIn(replica) if parents.operation == Some(write.index()) => {
                    stand_ins.insert(replica);
                }
                ProtocolStep::DroppedHints(replica) if stand_ins.contains(replica) => {
                    drop_times.entry(replica).or_insert(event.at);
                }
                _ => {}
            }
        }
        let at = *drop_times.values().max()?;
        let time = format_timestamp(at);
        let replicas = format_list(&drop_times.into_keys().collect::<Vec<_>>());
        let sentence =
            format!("By {time}, {node} had dropped writes that it held for {replicas} after a failed delivery.");
        Some(Step::on_host(at, node, sentence))
    })
}
