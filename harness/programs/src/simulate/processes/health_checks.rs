//! Waits until the nodes pass their health checks. Requests before that point would only show that programs need time
//! to start.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use netsplit_core::plan::case::Case;
use netsplit_runtime::net::Net;
use tokio::time::{Instant, sleep};

use super::ProgramError;
use super::engine::Programs;
use crate::config_types::{ProgramCluster, ProgramConfig, ProgramPlan};
use crate::simulate::tasks::spawn_task;

/// The delay before a failed health check is retried.
const RETRY_DELAY: Duration = Duration::from_millis(50);

impl Programs {
    /// Polls every node that serves clients until it is ready. The run fails if a node is not ready when the main phase
    /// starts. Does nothing if the main phase starts immediately.
    pub(crate) fn start_health_checks(&self, case: &Case, net: &Net) {
        if case.start_ms > 0 {
            // Services have their own detection of crash loops.
            if case.settings().checks_exits && case.program_config().is_none_or(ProgramCluster::has_command_nodes) {
                spawn_task(self.clone().watch_startup_loops(case.main_phase().start));
            }
            self.start_test_setup(case);
            for node in nodes_to_poll(case) {
                self.0.borrow_mut().services.pending_request_checks += 1;
                spawn_task(self.clone().wait_until_ready(case.clone(), net.clone(), node));
            }
        }
    }

    async fn wait_until_ready(self, case: Case, net: Net, node: String) {
        let node_kind = case.node_kind();
        let Some(server) = node_kind.server() else { return };
        let (start_time, startup_timeout) = (Instant::now(), case.main_phase().start);
        let host: Arc<str> = node.as_str().into();
        let mut previous_error = None;
        loop {
            let remaining_time = startup_timeout.saturating_sub(start_time.elapsed());
            let attempt = server.probe_readiness(&net, &host, remaining_time.min(case.request_timeout()));
            let Err(error) = attempt.await else { return self.0.borrow_mut().record_passed_request_check() };
            if start_time.elapsed() + RETRY_DELAY >= startup_timeout {
                let state = &mut *self.0.borrow_mut();
                let node_state =
                    state.nodes.iter().find(|node_state| node_state.name == node).expect("the node exists");
                let port = case.program_config().and_then(|cluster| cluster.ready.as_ref()?.port);
                let mut diagnosis = node_state.log.describe_state();
                if case.settings().diagnoses_config {
                    diagnosis = format!(
                        "{diagnosis} {}",
                        startup_advice(
                            node_state.log.exit_status(),
                            &node_state.listening_ports,
                            port.unwrap_or(state.port)
                        )
                    );
                }
                // If the startup timeout cut the last attempt short, the previous attempt's error is more informative.
                let error = previous_error.filter(|_| start_time.elapsed() >= startup_timeout).unwrap_or(error);
                // An error can quote a response body of several lines.
                let error = error.to_string().split_whitespace().collect::<Vec<_>>().join(" ");
                return state.fail(ProgramError::NotReady {
                    node,
                    within: startup_timeout,
                    answer: format!("last health check: {error}"),
                    log: diagnosis,
                });
            }
            previous_error = Some(error);
            sleep(RETRY_DELAY).await;
        }
    }
}

/// Returns the nodes that must accept connections on the config's `port`, or respond to its `health_check` request.
fn nodes_to_poll(case: &Case) -> Vec<String> {
    let Some(cluster) = case.program_config() else { return case.client_facing_nodes() };
    let Some(service) = cluster.client_service() else { return Vec::new() };
    // Actions and test commands have their own ports, so `port` may not apply to any service.
    let has_own_ports = case.workload.name == "actions" || case.test_commands().is_some();
    let uses_port = cluster.has_command_nodes() || cluster.ready.is_some() || !has_own_ports;
    if uses_port { cluster.service_nodes(service, &case.nodes) } else { Vec::new() }
}

/// Suggests a change to the config file, given the program's last exit, the ports it listens on, and the port that was
/// checked.
pub(super) fn startup_advice(exit_status: Option<i32>, listening_ports: &BTreeSet<u16>, client_port: u16) -> String {
    match exit_status {
        Some(0) => "Check that `command` keeps the server running in the foreground.".to_owned(),
        Some(_) => "Check `command` and the files and environment variables that the program needs.".to_owned(),
        None if listening_ports.is_empty() => {
            "It is not listening on any port yet. Check `command`, or raise `startup_timeout` if it needs more time."
                .to_owned()
        }
        None if listening_ports.contains(&client_port) => {
            "Check the `health_check` request, or raise `startup_timeout` if the program needs more time.".to_owned()
        }
        None => {
            let listening_ports = listening_ports.iter().map(ToString::to_string).collect::<Vec<_>>().join(" and ");
            format!(
                "It listens on port {listening_ports}, but clients connect to port {client_port}. Set `port` in the config file."
            )
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn advice_names_the_relevant_config_key() {
        for (exit_status, ports, expected) in [
            (Some(0), vec![], "foreground"),
            (Some(1), vec![80], "Check `command`"),
            (None, vec![], "not listening on any port"),
            (None, vec![80, 7000], "`health_check`"),
            (None, vec![8080], "listens on port 8080, but clients connect to port 80. Set `port`"),
        ] {
            let advice = startup_advice(exit_status, &BTreeSet::from_iter(ports), 80);
            assert!(advice.contains(expected), "{advice}");
        }
    }
}
