//! Runs the services of an application as Docker Compose would: in dependency order, and with their restart policies.
//!
//! | Module | Purpose |
//! |---|---|
//! | This module | Tracks the phase of each service, and decides when a service starts and restarts |
//! | `container` | Gives a service its files, its host names and its program |
//! | `readiness` | Detects when services are ready, and runs their health checks |
//! | `startup_errors` | Explains why a service did not start |

mod container;
mod readiness;
mod startup_errors;

use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use netsplit_core::plan::Plan;
use netsplit_core::recording::log_capture::with_host;
use tokio::time::sleep;

use super::engine::{Programs, ProgramsState};
use crate::config_types::application::lookup::ServiceInfo;
use crate::config_types::application::service::{RestartPolicy, Service, StartCondition};
use crate::config_types::{ProgramCluster, ProgramConfig, ProgramPlan};
use crate::simulate::probes::startup_probe::MeasuredStartup;
use crate::simulate::run::Purpose;
pub(super) use container::Container;

/// The interval at which tasks check the phases of services during startup.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The time after which a running program counts as started, even if it does not listen on a port. Programs need almost
/// no simulated time to load, so this replaces the head start that a dependency has on a real machine.
const MIN_UPTIME: Duration = Duration::from_secs(1);

/// A program that exits this soon after a fault has restarted it is started again, whatever its restart policy is.
const FAILED_RESTART_WINDOW: Duration = Duration::from_secs(10);

/// The number of failures during startup after which a service with a restart policy is in a crash loop.
const MAX_STARTUP_FAILURES: usize = 5;

/// The services of a run. It is empty for a config that has no Compose file and no images.
#[derive(Default)]
pub(super) struct Services {
    /// The nodes that run a service, keyed by node index.
    nodes: BTreeMap<usize, ServiceNode>,
    /// The service nodes that each node waits for before its first start, keyed by node index.
    dependencies: BTreeMap<usize, Vec<(usize, StartCondition)>>,
    pub(super) main_phase_start: Duration,
    /// Whether the run measures how long the services need to start.
    is_probe: bool,
    /// The result of that measurement.
    pub(super) measured_startup: Option<MeasuredStartup>,
    /// Whether the setup waits for the health check of every service.
    setup_needs_health: bool,
    /// The tmpfs mounts, keyed by service.
    tmpfs: BTreeMap<String, Vec<std::path::PathBuf>>,
    /// The number of nodes that have not responded to the config's own `health_check` request yet.
    pub(super) pending_request_checks: usize,
    /// The latest time at which a node became ready.
    last_ready_at: Duration,
}

/// A node that runs a service.
struct ServiceNode {
    info: ServiceInfo,
    definition: Rc<Service>,
    phase: Phase,
    /// The time at which the current process started, or `None` if the service's command is not running.
    running_since: Option<Duration>,
    startup_failures: usize,
    /// The number of exits since the workload began, or since a fault last stopped the program.
    exit_count: u32,
    /// Whether another service has the condition `service_healthy` on this service.
    needs_health_check: bool,
    /// The result of the last failed health check.
    health_error: Option<String>,
    /// Whether the program was listening on a port when the main phase began.
    is_server: bool,
    /// Whether the restart policy keeps the program down after its last exit.
    stays_down: bool,
}

/// The progress of a service's first start. Faults do not change it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Phase {
    /// The service is waiting for its dependencies.
    Waiting,
    Starting,
    Ready,
    /// The service was a one-shot job and has exited with status 0.
    Completed,
}

impl Services {
    /// Creates the services of `plan`. A node's index is its position in `plan.nodes`.
    pub(super) fn new(plan: &Plan, purpose: Purpose) -> Services {
        let Some(cluster) = plan.program_config().filter(|cluster| !cluster.application.services.is_empty()) else {
            return Services::default();
        };
        let new_node = |(index, node): (usize, &String)| Some((index, ServiceNode::new(cluster, node)?));
        let mut services = Services {
            nodes: plan.nodes.iter().enumerate().filter_map(new_node).collect(),
            main_phase_start: plan.main_phase().start,
            is_probe: purpose == Purpose::Probe && cluster.application.measure_startup,
            setup_needs_health: !plan.setup.is_empty(),
            tmpfs: cluster.application.tmpfs.clone(),
            ..Services::default()
        };
        if plan.test_commands().is_some() {
            // netsplit sends no requests itself, so a service without ports need not listen.
            for node in services.nodes.values_mut() {
                node.info.receives_requests &= !node.definition.ports.is_empty();
            }
        }
        services.dependencies = (0..plan.nodes.len()).map(|index| (index, services.dependencies_of(index))).collect();
        services
    }

    /// Returns the nodes in a node's `depends_on`. The application's own code also waits for every database and broker,
    /// because on a real machine those are usually up before the application has finished loading.
    fn dependencies_of(&self, node_index: usize) -> Vec<(usize, StartCondition)> {
        let node = self.nodes.get(&node_index);
        let condition_for = |other: &ServiceNode| {
            let is_implied = node.is_none_or(|node| !node.info.is_dependency)
                && other.info.is_dependency
                && other.definition.depends_on.is_empty();
            let declared = node.and_then(|node| node.definition.depends_on.get(&other.info.name)).copied();
            declared.or(is_implied.then_some(StartCondition::Started))
        };
        self.nodes.iter().filter_map(|(index, other)| Some((*index, condition_for(other)?))).collect()
    }

    /// Returns whether the node runs a service.
    fn contains(&self, node_index: usize) -> bool {
        self.nodes.contains_key(&node_index)
    }

    /// Returns the first dependency of a node that does not meet its condition at the time `now`.
    fn unmet_dependency(&self, node_index: usize, now: Duration) -> Option<usize> {
        let is_met = |node: &ServiceNode, condition| match condition {
            StartCondition::Completed => node.phase == Phase::Completed,
            StartCondition::Started if !node.info.is_dependency => {
                node.phase >= Phase::Ready || node.uptime(now) >= MIN_UPTIME
            }
            StartCondition::Started | StartCondition::Healthy => node.phase >= Phase::Ready,
        };
        let mut dependencies = self.dependencies.get(&node_index)?.iter();
        dependencies.find(|(index, condition)| !is_met(&self.nodes[index], *condition)).map(|(index, _)| *index)
    }

    /// Records that a node has started its setup command or, if `is_preparing` is false, its main command.
    pub(super) fn record_start(&mut self, node_index: usize, is_preparing: bool, now: Duration) {
        if let Some(node) = self.nodes.get_mut(&node_index) {
            node.phase = node.phase.max(Phase::Starting);
            // The last process did not exit, so this is a manual start, with which Docker resets its count.
            if node.running_since.is_some() {
                node.exit_count = 0;
            }
            node.running_since = (!is_preparing).then_some(now);
        }
    }
}

impl ServiceNode {
    /// Returns `None` if `node` does not run a service of the application.
    fn new(cluster: &ProgramCluster, node: &str) -> Option<ServiceNode> {
        let definition = Rc::new(cluster.service_definition(node)?.clone());
        let info = cluster.find_service(cluster.service_name_of(node)?)?;
        let waits_for_health = |other: &Service| other.depends_on.get(&info.name) == Some(&StartCondition::Healthy);
        Some(ServiceNode {
            needs_health_check: cluster.application.services.values().any(waits_for_health),
            info,
            definition,
            phase: Phase::Waiting,
            running_since: None,
            startup_failures: 0,
            exit_count: 0,
            health_error: None,
            is_server: false,
            stays_down: false,
        })
    }

    fn uptime(&self, now: Duration) -> Duration {
        self.running_since.map_or(Duration::ZERO, |start| now.saturating_sub(start))
    }

    /// Returns whether the service is of no use unless it listens on a port.
    fn must_listen(&self) -> bool {
        let serves_clients = self.info.receives_requests && self.definition.default_port().is_some();
        !self.info.is_job && (serves_clients || self.info.is_dependency)
    }

    /// Returns whether the restart policy restarts the program after an exit with `status`.
    fn restarts_after(&self, status: i32) -> bool {
        match self.definition.restart {
            RestartPolicy::No => false,
            RestartPolicy::OnFailure => status != 0 && !self.is_out_of_restarts(),
            RestartPolicy::Always => true,
        }
    }

    fn is_out_of_restarts(&self) -> bool {
        self.definition.max_restarts.is_some_and(|limit| self.exit_count > limit)
    }
}

impl Programs {
    /// Waits until a node may start its program. Never returns for a one-shot job that has already completed.
    pub(super) async fn wait_for_dependencies(&self, node_index: usize) {
        if self.0.borrow().services.nodes.get(&node_index).is_some_and(|node| node.phase == Phase::Completed) {
            return std::future::pending().await;
        }
        // A phase never goes back, but a dependency's uptime does, so only the first start waits.
        let is_blocked = |state: &ProgramsState| {
            state.nodes[node_index].start_count == 0
                && state.services.unmet_dependency(node_index, state.engine.now()).is_some()
        };
        while is_blocked(&self.0.borrow()) {
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Returns whether the restart policy of the service on `host` keeps it down after its last exit.
    pub(crate) fn stays_down(&self, host: &str) -> bool {
        let index = self.find_node_index(host);
        index.is_some_and(|index| self.0.borrow().services.nodes.get(&index).is_some_and(|node| node.stays_down))
    }
}

impl ProgramsState {
    /// Returns the text that is appended to the description of a node's exit.
    pub(super) fn restart_note(&self, node_index: usize) -> &'static str {
        let Some(node) = self.services.nodes.get(&node_index).filter(|node| node.stays_down) else { return "" };
        match node.definition.restart {
            _ if node.is_out_of_restarts() => " (it stays down, because it has reached its limit of restarts)",
            RestartPolicy::No => " (it stays down, because it has no restart policy)",
            RestartPolicy::OnFailure => " (it stays down, because it restarts only after a failure)",
            RestartPolicy::Always => "",
        }
    }

    /// Applies a service's restart policy after its program has exited, and fails the run if the service cannot start.
    /// Returns `true` if the exit completed a one-shot job, in which case it is not recorded as an exit.
    pub(super) fn handle_service_exit(&mut self, node_index: usize, status: i32) -> bool {
        let (now, program) = (self.engine.now(), &mut self.nodes[node_index]);
        let is_startup = now < self.services.main_phase_start;
        let Some(node) = self.services.nodes.get_mut(&node_index) else { return false };
        // An operator who restarts a service also retries if the restart fails, for example during a partition.
        let is_failed_restart = program.start_count > 1
            && (node.uptime(now) < FAILED_RESTART_WINDOW || node.is_server && program.listening_ports.is_empty());
        node.running_since = None;
        node.exit_count += u32::from(!is_startup);
        node.stays_down = node.is_out_of_restarts() || !node.restarts_after(status) && !is_failed_restart;
        if !is_startup {
            return false;
        }
        if status == 0 && !node.must_listen() {
            self.services.last_ready_at = now;
            if !node.info.is_job && node.restarts_after(status) {
                node.phase = Phase::Ready;
                return false;
            }
            node.phase = Phase::Completed;
            program.log.copy_new_lines(&program.name);
            with_host(&program.name, || tracing::info!("the one-shot job has completed"));
            // A container stops together with its main process.
            if let Err(error) = self.engine.kill(program.id) {
                self.fail(error);
            }
            return true;
        }
        node.startup_failures += 1;
        let (is_final, is_looping) = (!node.restarts_after(status), node.startup_failures >= MAX_STARTUP_FAILURES);
        let is_making_progress = |other: &ServiceNode| other.phase == Phase::Starting && other.startup_failures == 0;
        if is_final || is_looping && !self.services.nodes.values().any(is_making_progress) {
            let error = self.exit_error(node_index, status);
            self.fail(error);
        }
        false
    }
}
