//! Detects exits after which a service stays down, or would stay down in production.

use std::time::Duration;

use netsplit_core::plan::case::Case;
use netsplit_core::recording::{NodeFailure, Recording, format_timestamp};
use netsplit_core::untrusted::sanitize;
use netsplit_nemesis::inject::FaultImpact;

use crate::config_types::ProgramConfig;
use crate::config_types::application::service::RestartPolicy;
use crate::diagnosis::disturbances::Disturbances;
use crate::diagnosis::records::node_errors::SUCCESSFUL_EXIT_LABEL;
use crate::diagnosis::{crash_loops, crashes};

/// The anomaly name of a service that exited and was not restarted.
pub(super) const STAYED_DOWN: &str = "stayed-down";

/// The anomaly name of a program that reported success after its child was killed.
pub(super) const EXITED_SUCCESSFULLY: &str = "exited-successfully";

/// Returns the exit that a run reports under the name `anomaly`, or `None` if the anomaly is not about an exit.
pub fn find_failure(case: &Case, recording: &Recording, anomaly: &str) -> Option<NodeFailure> {
    if !case.settings().checks_exits {
        return None;
    }
    let failures = [
        crashes::find_crashes(case, recording),
        crash_loops::find_crash_loops(case, recording),
        find_successful_exits(case, recording),
        find_stopped_services(case, recording).failures,
    ];
    failures.into_iter().flatten().find(|failure| failure.kind == anomaly)
}

/// Returns whether the config lists the service of `node` in `recovery.allow_exit`.
pub(super) fn may_exit(case: &Case, node: &str) -> bool {
    case.program_config().is_some_and(|cluster| {
        cluster.application.recovery.as_ref().is_some_and(|settings| cluster.lists_node(&settings.allow_exit, node))
    })
}

/// Returns one finding for each killed child process after which its parent exited with status 0.
///
/// A supervisor that restarts only failed programs leaves such a program down, and no alert fires. Replacing the child
/// and exiting with an error are both correct.
pub(super) fn find_successful_exits(case: &Case, recording: &Recording) -> Vec<NodeFailure> {
    let is_harmless = |node: &String| {
        may_exit(case, node) || case.service(node).is_some_and(|service| service.restart == RestartPolicy::Always)
    };
    let to_failure = |impact: &FaultImpact| {
        Some(NodeFailure {
            at: Duration::from_millis(impact.begun_ms?),
            node: impact.hosts.join(" or "),
            kind: EXITED_SUCCESSFULLY,
            text: "exited with status 0 after one of its child processes was killed. It should replace the child, or \
                   exit with an error so that its supervisor restarts it"
                .to_owned(),
        })
    };
    let impacts = recording.impacts.values().filter(|impact| impact.counts.contains_key(SUCCESSFUL_EXIT_LABEL));
    impacts.filter(|impact| !impact.hosts.iter().all(is_harmless)).filter_map(to_failure).collect()
}

/// The services that exited after the startup, and that their restart policy left down.
#[derive(Default)]
pub(super) struct StoppedServices {
    pub(super) failures: Vec<NodeFailure>,
    /// The descriptions of the services that may only be slow one-shot jobs.
    pub(super) doubts: Vec<String>,
}

pub(super) fn find_stopped_services(case: &Case, recording: &Recording) -> StoppedServices {
    let disturbances = Disturbances::from_run(case, recording);
    let mut stopped = StoppedServices::default();
    for node in recording.annotations.stopped_services.iter().filter(|node| !may_exit(case, node)) {
        let Some(exit) = recording.exits.iter().rfind(|exit| exit.host == *node) else { continue };
        let at = Duration::from_millis(exit.at_ms);
        let status = recording.statuses.get(node).and_then(|statuses| statuses.last()).map(|(_, status)| *status);
        let advice = "If the exit is intended, list the service in `recovery.allow_exit`";
        let text = format!("exited and stayed down: {}. {advice}", sanitize(&exit.reason, 300));
        if status == Some(0) && disturbances.is_undisturbed_until(at) || disturbances.may_see_storage_failure(node, at)
        {
            stopped.doubts.push(format!("at {}, {node} {text}", format_timestamp(at)));
        } else {
            stopped.failures.push(NodeFailure { at, node: node.clone(), kind: STAYED_DOWN, text });
        }
    }
    stopped
}
