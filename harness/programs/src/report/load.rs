//! Describes the load of a run and the timeouts of its programs.

use netsplit_core::deployment::{Layout, Server};
use netsplit_core::plan::case::Case;
use netsplit_core::plan::{Config, Plan};
use netsplit_core::shrink::Size;
use netsplit_core::text::format_count;

use crate::config_types::ProgramCluster;

/// Describes the load of a server's clients, with one string per line.
pub(super) fn describe_load(case: &Case) -> Vec<String> {
    let node_kind = case.node_kind();
    let Some((server, Config { clients, rate, .. })) = node_kind.server().zip(case.config.as_ref()) else {
        return Vec::new();
    };

    let load_summary =
        format!("{}, {} per second", format_count(*clients, "client"), format_count(*rate as usize, "operation"));
    let keys = server.key_distribution(case.workload, case.seed).map(|keys| keys.to_string());
    std::iter::once(load_summary).chain(keys).chain(describe_action_phases(case)).collect()
}

/// Describes how the operations of a plan with setup actions are divided. The history has the operations of all phases,
/// but shrinking counts the phases separately.
fn describe_action_phases(plan: &Plan) -> Option<String> {
    let size = Size::from_plan(plan);
    (plan.runs_actions() && size.setup > 0).then(|| {
        let (setup, main_phase) = (format_count(size.setup, "setup operation"), size.operations);
        format!("the plan has {setup}, {main_phase} in the main phase, and then each action once per replica")
    })
}

pub(super) fn describe_timeouts(cluster: &ProgramCluster) -> Option<String> {
    let timeouts = cluster.node_kind().server().map_or_default(Server::timeouts);
    let timeouts: Vec<String> = timeouts.iter().map(|timeout| format!("{} s", timeout.as_secs_f64())).collect();
    (!timeouts.is_empty()).then(|| format!("timeouts    {}", timeouts.join(", ")))
}
