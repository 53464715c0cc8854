//! The operator, which performs the deploys, replacements, restores and resizes of a plan one at a time.
//!
//! The injector stops the processes and changes the disks. The operator notifies the hosts, and decides when
//! an operation is complete. [`lifecycle`](netsplit_runtime::node::lifecycle) describes this from a node's side.
//!
//! | Module | Purpose |
//! |---|---|
//! | `member_lists` | Sends the lists of a resize over the network |
//! | `operation` | Describes the operation in progress |
//! | `stops` | Signals Rust nodes, and notices when they have drained |

mod member_lists;
mod operation;
mod stops;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use netsplit_nemesis::inject::FaultImpacts;
use netsplit_nemesis::{Fault, Step};
use netsplit_runtime::net::conditions::LinkConditions;
use netsplit_runtime::node::REDIS_HOST;
use netsplit_runtime::node::lifecycle::operated::{Host, RunningNode};
use netsplit_runtime::node::lifecycle::{Lifecycle, MemberList, StartReason};
use netsplit_runtime::node::monitor::InvariantMonitor;

use super::shared_history::SharedHistory;
use crate::plan::case::Case;
use crate::plan::to_millis;
use crate::recording::{Exit, StuckNode};
use operation::{Kind, Operation, Stage};
pub(super) use stops::GracefulStops;

/// A shared handle to the operator of a run. The default has no hosts, and is always idle.
#[derive(Clone, Default)]
pub(super) struct Operator(Rc<RefCell<State>>);

#[derive(Default)]
struct State {
    hosts: BTreeMap<String, Host>,
    /// The hosts that run Rust nodes.
    rust_nodes: BTreeSet<String>,
    /// The hosts that must listen for clients to be ready: Rust nodes, Redis, and each real program that has ever listened.
    listening_hosts: BTreeSet<String>,
    /// How often an operation has restarted each host.
    restarts: BTreeMap<String, u64>,
    list: MemberList,
    current: Option<Operation>,
    /// Whether an operation of the plan may still be waiting or in progress.
    has_work: bool,
    impacts: FaultImpacts,
    monitor: InvariantMonitor,
}

impl Operator {
    pub(super) fn new(case: &Case, impacts: FaultImpacts, monitor: InvariantMonitor) -> Operator {
        let mut founders: BTreeSet<Arc<str>> = case.nodes.iter().map(|node| node.as_str().into()).collect();
        for step in case.schedule.iter().filter(|step| step.adds_nodes()) {
            founders = member_lists::without(&founders, &step.fault.resolve_targets(None));
        }

        let to_host = |name: String| (name.clone(), Host::new(&name.into(), founders.clone()));
        let hosts = case.cluster().hosts().into_iter().map(to_host).collect();
        Operator(Rc::new(RefCell::new(State {
            hosts,
            listening_hosts: case.system.redis.iter().map(|_| REDIS_HOST.to_owned()).collect(),
            list: MemberList { members: founders, ..MemberList::default() },
            has_work: case.schedule.iter().any(|step| step.fault.is_operation()),
            impacts,
            monitor,
            ..State::default()
        })))
    }

    /// Returns the lifecycle for a new process of the Rust node on `host`.
    pub(super) fn start_process(&self, host: &str) -> Lifecycle {
        let mut state = self.0.borrow_mut();
        state.rust_nodes.insert(host.to_owned());
        state.listening_hosts.insert(host.to_owned());
        state.hosts[host].start_process()
    }

    /// Returns why a process on `host` would start now.
    pub(super) fn start_reason(&self, host: &str) -> StartReason {
        self.0.borrow().hosts.get(host).map_or(StartReason::Ordinary, |host| host.start_reason)
    }

    /// Returns whether the next operation may start.
    pub(super) fn is_idle(&self) -> bool {
        self.0.borrow().current.is_none()
    }

    /// Returns whether an operation of the plan may still be waiting or in progress.
    pub(super) fn has_work(&self) -> bool {
        self.0.borrow().has_work
    }

    /// Notes that the schedule has no step left.
    pub(super) fn finish_if_idle(&self) {
        let mut state = self.0.borrow_mut();
        state.has_work &= state.current.is_some();
    }

    /// Starts the operation of `step`, if it is one. `hosts` are its resolved targets.
    pub(super) fn begin(&self, step: &Step, hosts: Vec<String>) {
        let mut state = self.0.borrow_mut();
        let (kind, first_stage) = match step.fault {
            // The config of a real program decides when the program has started, and its scenarios overlap stops on purpose.
            Fault::Stop { .. } if hosts.iter().any(|host| state.rust_nodes.contains(host)) => {
                (Kind::Deploy, Stage::Stopping { running: hosts.clone() })
            }
            Fault::Replace { .. } => (Kind::Replacement, Stage::Lost),
            Fault::Restore { .. } => (Kind::Restore, Stage::BackedUp),
            Fault::Leave { .. } => {
                let members = member_lists::without(&state.list.members, &hosts);
                return state.begin_resize(step.id, hosts, members);
            }
            _ => return,
        };
        state.current = Some(Operation { step_id: step.id, kind, hosts, stage: first_stage });
    }

    /// Continues the operation of `step` at the end of the step. Call this before its hosts restart.
    pub(super) fn end(&self, step: &Step, hosts: &[String], history: &SharedHistory, now: Duration) {
        let state = &mut *self.0.borrow_mut();
        let Some(operation) = state.current.take_if(|operation| operation.step_id == step.id) else { return };
        match operation.stage {
            Stage::Stopping { running } => record_exits(history, now, &running, "it was killed after its grace period"),
            Stage::Lost => state.announce_new_disks(hosts, StartReason::Replacement),
            Stage::BackedUp => {
                let rust_nodes: Vec<String> =
                    hosts.iter().filter(|host| state.rust_nodes.contains(*host)).cloned().collect();
                record_exits(history, now, &rust_nodes, "it was killed for a restore");
                state.announce_new_disks(hosts, StartReason::Restore);
            }
            Stage::Starting { .. } | Stage::Resizing { .. } => unreachable!("a step ends once"),
        }
        state.begin_restart(step.id, operation.kind, hosts);
    }

    /// Lets the `hosts` of a `leave` step join again. Returns those that must first restart with an empty disk.
    pub(super) fn add_nodes(
        &self,
        step: &Step,
        mut hosts: Vec<String>,
        returns_empty: bool,
        history: &SharedHistory,
        now: Duration,
    ) -> Vec<String> {
        let state = &mut *self.0.borrow_mut();
        // Another step can have added a node already.
        hosts.retain(|host| !state.list.members.contains(host.as_str()));
        if !returns_empty || hosts.is_empty() {
            state.begin_addition(step.id, hosts);
            return Vec::new();
        }

        record_exits(history, now, &hosts, "it had left, and made way for an empty host");
        let exit_times = hosts.iter().map(|host| (host.clone(), to_millis(now)));
        state.impacts.update(step.id, |impact| impact.exited_ms.extend(exit_times));
        state.announce_new_disks(&hosts, StartReason::Replacement);
        state.begin_restart(step.id, Kind::Addition, &hosts);
        hosts
    }

    /// Looks at the hosts, and completes the operation if they have done their part. Call this between any two steps.
    pub(super) fn poll(&self, network: &LinkConditions, history: &SharedHistory, now: Duration) {
        let state = &mut *self.0.borrow_mut();
        if !state.has_work {
            return;
        }

        let is_listening = |host: &String| network.kernel(host).is_some_and(|kernel| kernel.serves_clients());
        state.listening_hosts.extend(state.hosts.keys().filter(|host| is_listening(host)).cloned());

        let Some(operation) = &mut state.current else { return };
        let is_complete = match &mut operation.stage {
            Stage::Stopping { running } => {
                let exited: Vec<String> = running.extract_if(.., |host| RunningNode::on_host(host).is_none()).collect();
                record_exits(history, now, &exited, "it had the stop signal");
                let exit_times = exited.into_iter().map(|host| (host, to_millis(now)));
                state.impacts.update(operation.step_id, |impact| impact.exited_ms.extend(exit_times));
                false
            }
            Stage::Lost | Stage::BackedUp => false,
            Stage::Starting { unready } => {
                unready.retain(|host| {
                    let is_catching_up = RunningNode::on_host(host).is_some_and(|node| node.is_catching_up());
                    is_catching_up || state.listening_hosts.contains(host) && !is_listening(host)
                });
                unready.is_empty()
            }
            Stage::Resizing { unapplied } => unapplied.is_empty() && state.list.previous.is_none(),
        };

        let Some(Operation { step_id, kind, hosts, stage }) = state.current.take_if(|_| is_complete) else { return };
        state.hosts.values_mut().for_each(|host| host.start_reason = StartReason::Ordinary);
        match (kind, stage) {
            (Kind::Addition, Stage::Starting { .. }) => state.begin_addition(step_id, hosts),
            _ => state.impacts.update(step_id, |impact| impact.completed_ms = Some(to_millis(now))),
        }
    }

    /// Returns whether a load balancer may send requests to `node`. It must be a member that no operation is working on.
    pub(super) fn is_in_service(&self, node: &str) -> bool {
        let state = self.0.borrow();
        let is_operated_on = state.current.as_ref().is_some_and(|operation| {
            !matches!(operation.stage, Stage::BackedUp) && operation.hosts.iter().any(|host| host == node)
        });
        state.list.members.contains(node) && !is_operated_on
    }

    /// Returns how often an operation has restarted `host`.
    pub(super) fn restarts(&self, host: &str) -> u64 {
        self.0.borrow().restarts.get(host).copied().unwrap_or_default()
    }

    /// Returns the hosts for which the operation in progress is waiting.
    pub(super) fn stuck_nodes(&self) -> Vec<StuckNode> {
        let state = self.0.borrow();
        state.current.as_ref().map_or_default(|operation| operation.stuck_nodes(state.list.number))
    }
}

impl State {
    fn begin_restart(&mut self, step_id: u32, kind: Kind, hosts: &[String]) {
        for host in hosts {
            *self.restarts.entry(host.clone()).or_default() += 1;
        }
        let stage = Stage::Starting { unready: hosts.to_vec() };
        self.current = Some(Operation { step_id, kind, hosts: hosts.to_vec(), stage });
    }

    fn announce_new_disks(&mut self, hosts: &[String], reason: StartReason) {
        for name in hosts {
            let Some(host) = self.hosts.get_mut(name) else { continue };
            host.start_reason = reason;
            host.member.disk += 1;
            self.monitor.record_member(&host.member);
            if name == REDIS_HOST {
                self.monitor.forget_agreements();
            }
        }
    }
}

/// Tells the checkers that the processes on `hosts` have lost their memory.
fn record_exits(history: &SharedHistory, now: Duration, hosts: &[String], reason: &str) {
    for host in hosts {
        history.record_exit(now, &Exit { at_ms: to_millis(now), host: host.clone(), reason: reason.to_owned() });
    }
}
