//! Finds runs that did not test the faults that they injected. [`decide`](crate::judge::decide) has the rules that need only
//! the history. The rules here also need to know which hosts and messages a fault affected.

use std::time::Duration;

use netsplit_checker::Operation;
use netsplit_nemesis::Step;
use netsplit_nemesis::class::FaultClass;

use super::Effect;
use crate::judge::availability::MIN_REQUESTS;
use crate::judge::sources::CommonSources;
use crate::recording::action_record::is_response;

/// Returns the reason if the run has faults, but none of them had an effect.
pub(in crate::judge) fn find_idle_faults(run: &CommonSources<'_>) -> Option<&'static str> {
    // No partition can affect nodes that never communicate, so they tolerate every partition.
    let ignores_partitions = run.case.settings().may_have_independent_nodes && !nodes_communicated(run);
    let is_testable = |step: &Step| !ignores_partitions || step.fault.class() != FaultClass::Partition;

    let has_testable_fault = run.case.schedule.iter().any(is_testable);
    let has_effect = run.fault_effects.iter().any(Effect::is_effective);
    (has_testable_fault && !has_effect).then_some("none of the planned faults affected a message or an operation")
}

fn nodes_communicated(run: &CommonSources<'_>) -> bool {
    let log = &run.recording.record;
    let is_node: Vec<bool> = log.hosts.iter().map(|host| run.case.nodes.iter().any(|node| **node == **host)).collect();
    log.messages.iter().any(|message| is_node[usize::from(message.from)] && is_node[usize::from(message.to)])
}

/// Returns the reason if faults restarted nodes that serve clients, but none of those nodes responded afterward. The
/// responses of other nodes do not show the state that a restarted node has lost.
pub(in crate::judge) fn find_untested_restarts(run: &CommonSources<'_>) -> Option<&'static str> {
    // A shrunk run keeps only the requests that showed its bug, which may all go to other nodes.
    if run.main_phase.operations.len() < MIN_REQUESTS {
        return None;
    }

    let client_facing_nodes = run.case.client_facing_nodes();
    let mut restarts: Vec<(&str, Duration)> = Vec::new();
    for step in &run.case.schedule {
        if step.fault.class().stops_processes()
            && step.ends_ms() <= run.case.length_ms
            && let Some(impact) = run.recording.impacts.get(&step.id)
        {
            let nodes = impact.hosts.iter().filter(|host| client_facing_nodes.contains(host));
            restarts.extend(nodes.map(|node| (node.as_str(), Duration::from_millis(step.ends_ms()))));
        }
    }

    let mut responses =
        run.operations.iter().rev().filter_map(Operation::completion).filter(|event| is_response(*event));
    // A node that ignores its final reads is stuck. One that redirects them responds under the name of another node.
    let gets_final_reads = |node: &str| run.case.has_final_ops() && run.case.finale_nodes.iter().any(|own| own == node);
    let is_tested = restarts.is_empty()
        || restarts.iter().any(|(node, _)| gets_final_reads(node))
        || responses
            .any(|response| restarts.iter().any(|&(node, time)| response.node == Some(node) && response.time > time));
    (!is_tested).then_some("no restarted node responded to a request after its restart")
}
