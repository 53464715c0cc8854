//! Runs the clients as tasks on a single host. Each client performs its share of the setup, then its script, and then
//! its share of the final reads, which read every object from every node.

mod final_phase;
mod retries;

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use netsplit_checker::{Kind, Outcome, Value};
use netsplit_workloads::{Client, Op, PlannedOp, Script, Workload, outcome};
use tokio::time::{Duration as Wait, Instant, sleep, sleep_until};
use turmoil::Sim;

use super::StuckNode;
use super::hosts::Hosts;
use super::leader::LeaderTracker;
use super::shared_history::{ClientEvent, SharedHistory};
use super::test_commands::TestRun;
use crate::config::EVIDENCE_FORMAT;
use crate::config::application::action_record::ActionRecord;
use crate::plan::case::Case;
use crate::plan::{CLIENTS, FINAL_READ_RETRY_MS, Plan};
use crate::simulate::tasks::spawn_task;
use final_phase::RecoveryPhase;

/// The delay before a client retries a setup operation or a final read.
const RETRY_DELAY: Wait = Wait::from_millis(FINAL_READ_RETRY_MS);

/// The factor by which the timeout grows when a final read of a real server is retried. Such a read may fetch thousands
/// of elements one at a time.
const FINAL_READ_TIMEOUT_FACTOR: u32 = 10;

/// The delays before a final action is repeated after an unexpected refusal. The client may have to log in again, or the
/// service may have to replace a broken connection.
const REFUSAL_DELAYS: [Wait; 4] = [RETRY_DELAY, RETRY_DELAY, Wait::from_secs(2), Wait::from_secs(30)];

/// Tracks when each node last responded, and whether it failed a final read.
#[derive(Clone, Default)]
pub(crate) struct ProgressTracker {
    progress_by_node: Arc<Mutex<BTreeMap<String, NodeProgress>>>,
}

#[derive(Default)]
struct NodeProgress {
    last_response_ms: Option<u64>,
    final_read_error: Option<String>,
}

impl ProgressTracker {
    fn record_response(&self, node: &str) {
        let now_ms = u64::try_from(netsplit_runtime::net::message_log::now().as_millis()).unwrap_or(u64::MAX);
        self.progress_by_node
            .lock()
            .expect("the mutex is not poisoned")
            .entry(node.to_owned())
            .or_default()
            .last_response_ms = Some(now_ms);
    }

    /// Returns whether a final read of `node` has been abandoned.
    fn is_stuck(&self, node: &str) -> bool {
        let progress = self.progress_by_node.lock().expect("the mutex is not poisoned");
        progress.get(node).is_some_and(|progress| progress.final_read_error.is_some())
    }

    fn record_abandoned_read(&self, node: &str, reason: String) {
        self.progress_by_node
            .lock()
            .expect("the mutex is not poisoned")
            .entry(node.to_owned())
            .or_default()
            .final_read_error
            .get_or_insert(reason);
    }

    /// Returns the nodes of `plan` for which a final read was abandoned.
    pub(crate) fn stuck_nodes(&self, plan: &Plan) -> Vec<StuckNode> {
        let progress = self.progress_by_node.lock().expect("the mutex is not poisoned");
        plan.nodes
            .iter()
            .filter_map(|node| {
                let progress = progress.get(node)?;
                let reason = progress.final_read_error.clone()?;
                Some(StuckNode { node: node.clone(), last_answer_ms: progress.last_response_ms, reason })
            })
            .collect()
    }
}

/// Starts all clients of `case` on the client host.
pub(crate) fn start_clients(
    sim: &mut Sim<'_>,
    case: &Case,
    hosts: &Hosts,
    history_writer: &SharedHistory,
    tracker: &ProgressTracker,
) {
    let (net, programs) = (hosts.net(CLIENTS), hosts.programs());
    let (plan, workload, case) = (Arc::new(case.plan.clone()), case.workload, case.clone());
    let (history_writer, tracker) = (history_writer.clone(), tracker.clone());
    let leader_tracker = case.settings().infers_leader.then(|| hosts.leader_tracker.clone());
    sim.client(CLIENTS, async move {
        let mut start_time = Instant::now();
        if let Some(programs) = &programs {
            programs.start_health_checks(&case, &net);
            programs.start_polling_counters(&case, &net);
            start_time = programs.wait_for_services(&plan, start_time).await;
        }
        if let Some(leader_tracker) = leader_tracker.clone().filter(|_| case.system.leads) {
            spawn_task(leader_tracker.poll_for_leader(case.clone(), net.clone()));
        }
        let (mut tasks, test_run) = (Vec::new(), TestRun::new(&plan, start_time));
        for client_index in 0..plan.scripts.len() {
            let program_client = programs.as_ref().and_then(|programs| programs.client(&case, client_index, &net));
            let program_client = test_run.as_ref().map(TestRun::client).or(program_client);
            let client_task = ClientTask {
                client: program_client.unwrap_or_else(|| case.create_client(net.clone())),
                workload,
                process_id: client_index as u64,
                client_count: plan.scripts.len() as u64,
                history_writer: history_writer.clone(),
                tracker: tracker.clone(),
                start_time,
                write_leader_tracker: leader_tracker.clone().filter(|_| !case.system.leads),
                extends_timeout: case.settings().may_miss_deadlines,
            };
            let extra_ops = if client_index == 0 { final_phase::reads_between_faults(&case) } else { Vec::new() };
            tasks.push(tokio::task::spawn_local(client_task.run(plan.clone(), client_index, extra_ops)));
        }
        let mut clients = Vec::new();
        for task in tasks {
            clients.extend(task.await?);
        }
        if let Some((settings, programs)) = case.recovery_settings().zip(programs) {
            let (history, watch) = (history_writer, programs.recovery_watch());
            RecoveryPhase { case: &case, settings, clients, history, watch, programs }.run().await;
        }
        super::checks::finish().await;
        if let Some(test_run) = test_run {
            test_run.finish().await;
        }
        Ok(())
    });
}

/// The state of one client task.
struct ClientTask {
    client: Box<dyn Client>,
    workload: &'static Workload,
    /// The process ID under which operations are recorded. It changes after every `info` outcome.
    process_id: u64,
    client_count: u64,
    history_writer: SharedHistory,
    tracker: ProgressTracker,
    start_time: Instant,
    /// Tracks which node acknowledges writes, for systems that cannot report their leader.
    write_leader_tracker: Option<LeaderTracker>,
    /// Whether the timeout is extended after a final read fails.
    extends_timeout: bool,
}

impl ClientTask {
    /// Runs the client's script together with `extra_ops`. If the plan uses the recovery checks, the client is returned
    /// for the [`RecoveryPhase`]. Otherwise it performs its final reads itself.
    async fn run(mut self, plan: Arc<Plan>, client_index: usize, extra_ops: Vec<PlannedOp>) -> Option<ClientTask> {
        self.run_setup(&plan, client_index).await;
        let mut script = Cow::Borrowed(&plan.scripts[client_index]);
        if !extra_ops.is_empty() {
            script.to_mut().extend(extra_ops);
            script.to_mut().sort_by_key(|planned_op| planned_op.at_ms);
        }
        self.run_main_phase(&plan, &script).await;
        self.client.stop_failover();
        if plan.recovery_settings().is_some() {
            return Some(self);
        }
        sleep_until(self.instant_at(plan.settled_ms())).await;
        self.run_final_reads(&plan, client_index, plan.settled_ms()).await;
        None
    }

    fn instant_at(&self, ms: u64) -> Instant {
        self.start_time + Duration::from_millis(ms)
    }

    /// Performs this client's share of the setup. Each operation is retried until it succeeds or the main phase starts.
    async fn run_setup(&mut self, plan: &Plan, client_index: usize) {
        for (op_index, op) in plan.setup.iter().enumerate().skip(client_index).step_by(plan.scripts.len()) {
            let mut nodes = plan.nodes.iter().cycle().skip(op_index);
            while let Some(node) = nodes.next()
                && Instant::now() + RETRY_DELAY < self.instant_at(plan.start_ms)
                && (!plan.runs_actions() || self.client.prepare(op).await)
                && self.invoke(&node.as_str().into(), op).await.is_err()
            {
                sleep(RETRY_DELAY).await;
            }
        }
    }

    /// Executes the script until the main phase ends.
    async fn run_main_phase(&mut self, plan: &Plan, script: &Script) {
        let nodes: BTreeMap<&str, Arc<str>> =
            plan.nodes.iter().map(|node| (node.as_str(), node.as_str().into())).collect();
        for planned_op in script {
            sleep_until(self.instant_at(planned_op.at_ms)).await;
            if Instant::now() >= self.instant_at(plan.length_ms) {
                return;
            }
            if !self.client.prepare(&planned_op.op).await {
                continue;
            }
            // A failed operation is recorded in the history and is never retried.
            let _recorded = self.invoke(&nodes[planned_op.node.as_str()], &planned_op.op).await;
        }
    }

    /// Performs this client's share of the final reads. Each read is retried until it succeeds or the recovery time has
    /// passed.
    ///
    /// A large number of reads can outlast the recovery time. A late read is still attempted twice, because the first
    /// attempt may use a connection that died silently when the node restarted.
    async fn run_final_reads(&mut self, plan: &Plan, client_index: usize, start_ms: u64) {
        let recovery_deadline = self.instant_at(start_ms + plan.recovery_ms);
        let reads = plan.finale_nodes.iter().flat_map(|node| plan.finale.iter().map(move |op| (node, op)));
        for (node, op) in reads.skip(client_index).step_by(plan.scripts.len()) {
            let node: Arc<str> = node.as_str().into();
            let mut is_retry = false;
            while self.client.can_send(&node, op)
                && let Err(reason) = self.invoke_final(plan, &node, op).await
            {
                let is_overdue = Instant::now() + RETRY_DELAY >= recovery_deadline
                    || final_phase::is_crash_looping(plan, &self.history_writer);
                if is_overdue && (is_retry || self.tracker.is_stuck(&node)) {
                    self.tracker.record_abandoned_read(&node, reason);
                    break;
                }
                is_retry = true;
                if self.extends_timeout {
                    self.client.wait_longer(Duration::from_millis(plan.deadline_ms) * FINAL_READ_TIMEOUT_FACTOR);
                }
                // The recovery checks wait for minutes, so the pauses grow to keep the history short.
                let backoff = plan.recovery_settings().map(|_| self.instant_at(start_ms).elapsed() / 8);
                let time_left = recovery_deadline.saturating_duration_since(Instant::now());
                sleep(backoff.unwrap_or_default().min(time_left).max(RETRY_DELAY)).await;
            }
        }
    }

    /// Performs a final operation, and repeats it a few times if it is an action that is refused unexpectedly.
    async fn invoke_final(&mut self, plan: &Plan, node: &Arc<str>, op: &Op) -> Result<(), String> {
        self.invoke(node, op).await?;
        for delay in REFUSAL_DELAYS.into_iter().filter(|_| plan.runs_actions() && plan.format >= EVIDENCE_FORMAT) {
            if !ActionRecord::from_value(&self.client.failure_value(op))
                .is_some_and(|record| record.is_unexpected_refusal())
            {
                break;
            }
            sleep(delay).await;
            self.invoke(node, op).await?;
        }
        Ok(())
    }

    /// Performs one operation, and records its invocation and completion. Returns the error text if it did not succeed.
    /// A refused action counts as a success here, because the refusal is a response.
    async fn invoke(&mut self, node: &Arc<str>, op: &Op) -> Result<(), String> {
        let op_name: Arc<str> = op.f.as_str().into();
        let invocation_index = self.history_writer.next_index();
        let invocation_value = self.client.invocation_value(op);
        self.record_event(node, &op_name, op, Kind::Invoke, invocation_value, None);
        let result = self.client.invoke(node, op).await;
        let responder = self
            .client
            .ended_at()
            .inspect(|responding_node| self.history_writer.set_invocation_node(invocation_index, responding_node));
        let node = responder.as_ref().unwrap_or(node);
        let error = result.as_ref().err().map(ToString::to_string);
        let failure_value = if result.is_err() { self.client.failure_value(op) } else { Value::Nil };
        let is_refusal = ActionRecord::from_value(&failure_value).is_some_and(|record| record.refused);
        match outcome(&result, (self.workload.pure)(op)) {
            Outcome::Ok(value) => {
                self.tracker.record_response(node);
                if let Some(leader_tracker) = self.write_leader_tracker.as_ref().filter(|_| !(self.workload.pure)(op)) {
                    leader_tracker.observe(std::slice::from_ref(node));
                }
                self.record_event(node, &op_name, op, Kind::Ok, value.clone(), None);
            }
            Outcome::Fail => self.record_event(node, &op_name, op, Kind::Fail, failure_value, error.clone()),
            Outcome::Info => {
                self.record_event(node, &op_name, op, Kind::Info, failure_value, error.clone());
                // The operation may still take effect, so its process stays open and the client continues under a new
                // process ID.
                self.process_id += self.client_count;
            }
        }
        error.filter(|_| !is_refusal).map_or(Ok(()), Err)
    }

    fn record_event(
        &self,
        node: &Arc<str>,
        op_name: &Arc<str>,
        op: &Op,
        kind: Kind,
        value: Value,
        error: Option<String>,
    ) {
        let process = self.process_id;
        self.history_writer.record_client_event(ClientEvent {
            process_id: process,
            node,
            kind,
            f: op_name,
            key: op.key_value(),
            value,
            error,
        });
    }
}
