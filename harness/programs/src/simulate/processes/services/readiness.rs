//! Detects when the services are ready, and measures the startup time in a probe run.
//!
//! A health check starts a process, which costs CPU time. It therefore runs only during startup, only once the service
//! is likely to pass it, and only if something waits for the result.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use netsplit_core::plan::Plan;
use netsplit_core::recording::log_capture::with_host;
use netsplit_core::untrusted::sanitize;
use tokio::time::{Instant, sleep};

use super::{MIN_UPTIME, POLL_INTERVAL, Phase, Services};
use crate::config_types::application::service::HealthCheck;
use crate::exec::{self, ExecError, ExecRequest};
use crate::simulate::probes::startup_probe::{self, MeasuredStartup};
use crate::simulate::processes::engine::{Programs, ProgramsState};
use crate::simulate::tasks::spawn_task;

/// In a probe run, a service that does not listen on a port is ready once it has logged nothing for this long.
const QUIET_TIME: Duration = Duration::from_secs(2);

/// The longest wait for a service's log to become quiet, and for a service to open a port that it declares.
const MAX_SETTLE_TIME: Duration = Duration::from_secs(15);

/// The longest wait for a health check that no service depends on.
const MAX_OPTIONAL_CHECK_TIME: Duration = Duration::from_secs(30);

/// The shortest time between two attempts of a health check.
const MIN_CHECK_DELAY: Duration = Duration::from_millis(100);

/// How long before the main phase the services must be ready. A service's own error then precedes the error of a node
/// that does not respond to the config's `health_check` request.
const DEADLINE_MARGIN: Duration = Duration::from_millis(100);

/// The exit status with which a shell reports that a command was not found.
const NOT_FOUND_STATUS: i32 = 127;

/// The warnings that this process has printed. Each run would otherwise repeat them.
static PRINTED_WARNINGS: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());

/// The result of one attempt of a health check.
enum Health {
    Passed,
    Failed(String),
    /// The check's program is not installed.
    Missing(String),
}

/// The last change in a service's log.
#[derive(Default)]
struct LogActivity {
    counter: usize,
    changed_at: Duration,
}

impl Programs {
    /// Waits until all services are ready, and returns the instant from which the clients measure the plan's times.
    /// That instant is `run_start`, except in a probe run, in which the main phase begins as early as possible.
    ///
    /// The run fails if a service is not ready when the main phase begins.
    pub(crate) async fn wait_for_services(&self, plan: &Plan, run_start: Instant) -> Instant {
        let node_indices: Vec<usize> = self.0.borrow().services.nodes.keys().copied().collect();
        let planned_start = plan.main_phase().start;
        if node_indices.is_empty() || planned_start.is_zero() {
            return run_start;
        }
        for node_index in node_indices {
            spawn_task(self.clone().watch_service(node_index));
        }
        while !self.0.borrow().are_services_ready(0) {
            if run_start.elapsed() + DEADLINE_MARGIN >= planned_start {
                self.0.borrow_mut().fail_if_not_started();
                break;
            }
            sleep(POLL_INTERVAL).await;
        }
        let state = &mut *self.0.borrow_mut();
        for (index, node) in &mut state.services.nodes {
            node.is_server = !state.nodes[*index].listening_ports.is_empty();
        }
        if !state.services.is_probe {
            return run_start;
        }
        let start = startup_probe::start_with_margin(state.services.last_ready_at, run_start.elapsed(), plan);
        let completed_nodes = state.services.nodes.values().filter(|node| node.phase == Phase::Completed);
        state.services.measured_startup =
            Some(MeasuredStartup { start, jobs: completed_nodes.map(|node| node.info.name.clone()).collect() });
        state.services.main_phase_start = start;
        run_start.checked_sub(planned_start.saturating_sub(start)).unwrap_or(run_start)
    }

    /// Waits until a service is up and healthy, and then marks it as ready.
    async fn watch_service(self, node_index: usize) {
        let mut activity = LogActivity::default();
        let mut ready_at = loop {
            sleep(POLL_INTERVAL).await;
            let state = self.0.borrow();
            let node = &state.services.nodes[&node_index];
            if node.info.is_job || node.phase >= Phase::Ready {
                return;
            }
            if let Some(time) = state.up_since(node_index, &mut activity) {
                break time;
            }
        };
        let check = self.0.borrow().services.health_check_to_run(node_index);
        if let Some(check) = check {
            self.wait_until_healthy(node_index, &check).await;
            ready_at = self.0.borrow().engine.now();
        }
        let services = &mut self.0.borrow_mut().services;
        services.last_ready_at = services.last_ready_at.max(ready_at);
        services.nodes.entry(node_index).and_modify(|node| node.phase = node.phase.max(Phase::Ready));
    }

    /// Repeats a health check until it passes, or until it is clear that the run is better off without the check.
    async fn wait_until_healthy(&self, node_index: usize, check: &HealthCheck) {
        let (name, first_attempt) = (self.0.borrow().nodes[node_index].name.clone(), Instant::now());
        loop {
            let reason = match self.check_health(node_index, &name, check).await {
                Health::Passed => return,
                Health::Missing(program) => {
                    let message = format!(
                        "the health check of `{name}` needs `{program}`, which is not installed; netsplit only waits \
                         until the service is running"
                    );
                    return warn_once(&name, &self.0.borrow().secrets.masked(&message));
                }
                Health::Failed(reason) => reason,
            };
            {
                let state = &mut *self.0.borrow_mut();
                let is_startup_over = state.engine.now() >= state.services.main_phase_start;
                let Some(node) = state.services.nodes.get_mut(&node_index) else { return };
                if is_startup_over || node.phase == Phase::Completed {
                    return;
                }
                if !node.needs_health_check && first_attempt.elapsed() >= MAX_OPTIONAL_CHECK_TIME {
                    let message = format!("`{name}` fails its health check ({reason}); no service waits for the check");
                    return warn_once(&name, &state.secrets.masked(&message));
                }
                node.health_error = Some(reason);
            }
            // The delay grows slowly, so that one more attempt stays within the margin of the measured startup time.
            let delay = (first_attempt.elapsed() / 4).min(Duration::from_millis(check.interval_ms));
            sleep(delay.max(MIN_CHECK_DELAY)).await;
        }
    }

    async fn check_health(&self, node_index: usize, name: &str, check: &HealthCheck) -> Health {
        // In `curl -f URL || exit 1`, the exit status does not show that the program is missing.
        if let Some(program) = first_script_word(&check.command)
            && check.command[0].ends_with("sh")
            && self.0.borrow_mut().find_program(node_index, program).is_none()
        {
            return Health::Missing(program.to_owned());
        }
        let request = ExecRequest::new(check.command.clone(), Duration::from_millis(check.timeout_ms));
        match exec::run(request.on_node(Some(name))).await {
            Ok(output) if output.is_success() => Health::Passed,
            Ok(output) if output.status == NOT_FOUND_STATUS => Health::Missing(check.command.join(" ")),
            Ok(output) => Health::Failed(output.summary()),
            Err(ExecError::NotStarted { program, .. }) => Health::Missing(program),
            Err(error) => Health::Failed(error.to_string()),
        }
    }
}

impl Services {
    /// Returns a service's health check if anything waits for its result.
    fn health_check_to_run(&self, node_index: usize) -> Option<HealthCheck> {
        let node = &self.nodes[&node_index];
        let is_awaited = node.needs_health_check || node.info.is_dependency || self.is_probe || self.setup_needs_health;
        node.definition.health_check.clone().filter(|_| is_awaited)
    }
}

impl ProgramsState {
    /// Records that a node has responded to the config's `health_check` request.
    pub(crate) fn record_passed_request_check(&mut self) {
        self.services.pending_request_checks -= 1;
        self.services.last_ready_at = self.engine.now();
    }

    /// Returns whether all services are ready, and at most `max_pending_checks` request checks have not passed yet.
    pub(crate) fn are_services_ready(&self, max_pending_checks: usize) -> bool {
        self.services.pending_request_checks <= max_pending_checks
            && self.services.nodes.values().all(|node| node.phase >= Phase::Ready)
    }

    /// Returns the time at which a service finished starting, as far as its ports and its log show. Returns `None` if
    /// the service is still starting.
    fn up_since(&self, node_index: usize, activity: &mut LogActivity) -> Option<Duration> {
        let (node, program, now) = (&self.services.nodes[&node_index], &self.nodes[node_index], self.engine.now());
        if std::mem::replace(&mut activity.counter, program.log.activity_counter()) != activity.counter {
            activity.changed_at = now;
        }
        let (last_activity, uptime) = (activity.changed_at.max(node.running_since?), node.uptime(now));
        let ports = &program.listening_ports;
        if node.must_listen() {
            let declared_port = if node.info.is_dependency { node.info.port } else { node.definition.default_port() };
            let has_declared_port = declared_port.is_none_or(|port| ports.contains(&port));
            return (!ports.is_empty() && (has_declared_port || uptime >= MAX_SETTLE_TIME)).then_some(now);
        }
        if !ports.is_empty() {
            return Some(now);
        }
        // An exposed port may come from a Dockerfile that a worker shares, but a published port is meant to be opened.
        let publishes_port = node.definition.ports.iter().any(|port| port.published.is_some());
        let is_quiet = !publishes_port && now >= last_activity + QUIET_TIME;
        let has_settled = !self.services.is_probe || is_quiet || uptime >= MAX_SETTLE_TIME;
        (uptime >= MIN_UPTIME && has_settled).then_some(last_activity)
    }
}

/// Returns the program with which a shell command such as `sh -c "curl -f URL || exit 1"` begins. Returns `None` if the
/// command is not a shell command, or begins with anything but the plain name of a program.
fn first_script_word(command: &[String]) -> Option<&str> {
    const SHELL_WORDS: [&str; 22] = [
        "case", "cd", "command", "echo", "eval", "exec", "exit", "export", "false", "for", "if", "kill", "printf",
        "read", "set", "source", "test", "timeout", "true", "type", "until", "while",
    ];
    let [_, flag, script] = command else { return None };
    let word = script.split_whitespace().next().filter(|_| flag == "-c")?;
    let is_name = word.starts_with(|first: char| first.is_ascii_alphabetic())
        && word.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte));
    (is_name && !SHELL_WORDS.contains(&word)).then_some(word)
}

/// Writes a warning to the run's log, and shows it to the user unless an earlier run has done so.
fn warn_once(node: &str, message: &str) {
    let message = sanitize(message, 400);
    with_host(node, || tracing::warn!("{message}"));
    if PRINTED_WARNINGS.lock().unwrap_or_else(PoisonError::into_inner).insert(message.clone()) {
        netsplit_core::notice::emit(&message);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_the_program_of_a_shell_health_check() {
        for (script, expected) in [
            ("curl -f http://localhost/ || exit 1", Some("curl")),
            ("pg_isready -U shop", Some("pg_isready")),
            ("PGPASSWORD=a psql", None),
            ("exit 0", None),
            ("[ -f /ready ]", None),
            ("./check.sh", None),
        ] {
            assert_eq!(first_script_word(&["/bin/sh", "-c", script].map(str::to_owned)), expected, "{script}");
        }
    }
}
