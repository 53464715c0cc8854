//! Runs the clients as tasks on a single host. Each client performs its share of the setup, then its script, and then
//! its share of the final reads, which read every object from every node. One client then performs any quiet phase.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use netsplit_checker::{Event, Kind, Outcome};
use netsplit_runtime::causes::Parents;
use netsplit_runtime::net::Net;
use netsplit_runtime::node::process::Process;
use netsplit_runtime::node::rng::labeled_rng;
use netsplit_workloads::{Client, Op, PlannedOp, Workload, outcome, quiet};
use rand::seq::IndexedRandom;
use tokio::task::spawn_local;
use tokio::time::{Instant, sleep, sleep_until};
use turmoil::Sim;

use super::RunState;
use super::load_balancer::LoadBalancer;
use super::operator::Operator;
use super::progress::ProgressTracker;
use super::readiness::wait_until_ready;
use super::shared_history::{self, SharedHistory};
use crate::plan::case::Case;
use crate::plan::{CLIENTS, FINAL_READ_RETRY_MS, Plan};
use crate::recording::action_record::is_refusal;
use crate::recording::log_capture;

/// The delay before a client retries a setup operation or a final read.
pub const RETRY_DELAY: Duration = Duration::from_millis(FINAL_READ_RETRY_MS);

/// Registers the client host, which runs one task for each script. The simulation ends when they have all finished.
pub fn start(sim: &mut Sim<'_>, state: &RunState) {
    let net = state.hosts.net(CLIENTS);
    let clients = run_clients(state.clone(), net.clone());
    state.hosts.start_client(sim, CLIENTS, async move { Process::for_clients(net).run(clients).await });
}

async fn run_clients(state: RunState, net: Net) -> turmoil::Result {
    let start_time = Instant::now();
    wait_until_ready(&state).await;

    let mut tasks = Vec::new();
    for index in 0..state.case.scripts.len() {
        let case = state.case.clone();
        let task = ClientTask::new(&state, index, case.create_client(net.clone()), start_time);
        tasks.push(spawn_local(async move { task.run(&case).await }));
    }

    let mut quiet_client = None;
    for task in tasks {
        quiet_client = quiet_client.or(task.await?);
    }
    if let Some(mut task) = quiet_client {
        task.run_quiet_phase(&state.case, net).await;
    }
    Ok(())
}

/// One client, which performs one operation at a time and records it.
pub struct ClientTask {
    /// Sends the requests.
    pub client: Box<dyn Client>,
    /// The history that receives the operations.
    pub history_writer: SharedHistory,
    /// The responses that all clients have received.
    pub tracker: ProgressTracker,
    /// The position of the client's script in the plan.
    pub index: usize,
    /// The process ID under which operations are recorded. It changes after every `info` outcome.
    process_id: u64,
    client_count: usize,
    workload: &'static Workload,
    operator: Operator,
    load_balancer: LoadBalancer,
    start_time: Instant,
}

impl ClientTask {
    /// Creates the client for script `index`. The times in the plan count from `start_time`.
    pub fn new(state: &RunState, index: usize, client: Box<dyn Client>, start_time: Instant) -> ClientTask {
        ClientTask {
            client,
            history_writer: state.history.clone(),
            tracker: state.progress.clone(),
            index,
            process_id: index as u64,
            client_count: state.case.scripts.len(),
            workload: state.case.workload,
            operator: state.hosts.operator.clone(),
            load_balancer: LoadBalancer::new(state),
            start_time,
        }
    }

    /// Returns the client if it has more work. Otherwise, its connections close at once.
    async fn run(mut self, case: &Case) -> Option<ClientTask> {
        self.run_setup(case).await;
        self.run_main_phase(case, &case.scripts[self.index]).await;

        // A final read must reach the node that it names.
        self.client.stop_failover();
        sleep_until(self.instant_at(case.settled_ms())).await;
        self.run_final_reads(case).await;
        self.finish_final_reads(case).await
    }

    /// Ends this client's share of the final reads. The last client to do so repeats the disputed reads. Returns the client if
    /// it performs the quiet phase.
    pub async fn finish_final_reads(mut self, case: &Case) -> Option<ClientTask> {
        if self.tracker.count_finished_client() == self.client_count {
            self.repeat_disputed_reads(case).await;
        }
        self.has_quiet_phase(case).then_some(self)
    }

    /// Converts a time in the plan to an instant.
    pub fn instant_at(&self, ms: u64) -> Instant {
        self.start_time + Duration::from_millis(ms)
    }

    /// Returns this client's share of the operations of the setup or of the final reads.
    fn share<T, I: Iterator<Item = T>>(&self, plan: &Plan, operations: I) -> impl Iterator<Item = T> + use<T, I> {
        let share_count = self.client_count.min(plan.settings().max_setup_clients);
        let index = self.index;
        operations.skip(index).step_by(share_count).take_while(move |_| index < share_count)
    }

    /// Performs this client's share of the setup. Each operation is retried until it succeeds or the main phase starts.
    pub async fn run_setup(&mut self, plan: &Plan) {
        for (op_index, op) in self.share(plan, plan.setup.iter().enumerate()) {
            for node in plan.nodes.iter().cycle().skip(op_index) {
                if Instant::now() + RETRY_DELAY >= self.instant_at(plan.start_ms) {
                    break;
                }
                if !self.client.prepare_setup(op).await {
                    break;
                }
                if self.invoke(&self.load_balancer.route(node), op).await.is_ok() {
                    break;
                }
                sleep(RETRY_DELAY).await;
            }
        }
    }

    /// Executes the script until the main phase ends, and then waits for the operator.
    pub async fn run_main_phase(&mut self, plan: &Plan, script: &[PlannedOp]) {
        for PlannedOp { at_ms, node, op } in script {
            sleep_until(self.instant_at(*at_ms)).await;
            if Instant::now() >= self.instant_at(plan.length_ms) {
                break;
            }

            if self.client.prepare(op).await {
                self.send(plan, node, op).await;
            }
        }

        let deadline = self.instant_at(plan.settled_ms() + plan.recovery_ms);
        while self.operator.has_work() && Instant::now() + RETRY_DELAY < deadline {
            sleep(RETRY_DELAY).await;
        }
    }

    /// Sends a scripted request to the `planned` node. If the plan retries requests, an attempt that certainly had no effect
    /// is followed by one at the next node, until the request's timeout has passed.
    async fn send(&mut self, plan: &Plan, planned: &str, op: &Op) {
        let mut node = self.load_balancer.route(planned);
        if !plan.retries_requests {
            self.attempt(&node, op).await;
            return;
        }

        let deadline = (Instant::now() + plan.request_timeout()).min(self.instant_at(plan.length_ms));
        let mut tried = Vec::new();
        let mut first_invocation = None;
        loop {
            if self.load_balancer.must_reconnect(&node) {
                self.client.disconnect(&node);
            }
            let Attempt { invocation, kind, error } = self.attempt(&node, op).await;
            match first_invocation {
                Some(first) => self.history_writer.record_retry(invocation, first),
                None => first_invocation = Some(invocation),
            }

            let Some(error) = error else { return };
            self.load_balancer.note_failure(&node, &error);
            tried.push(node);
            let may_retry = kind == Kind::Fail && Instant::now() < deadline;
            let Some(next) = self.load_balancer.next_after(&tried).filter(|_| may_retry) else { return };
            node = next;
        }
    }

    /// Returns this client's share of the final reads, each with its node.
    pub fn final_reads<'p>(&self, plan: &'p Plan) -> Vec<(Arc<str>, &'p Op)> {
        let reads = plan.finale_nodes.iter().flat_map(|node| plan.finale.iter().map(move |op| (node, op)));
        self.share(plan, reads).map(|(node, op)| (node.as_str().into(), op)).collect()
    }

    /// Retries each final read until it succeeds or the recovery time has passed.
    async fn run_final_reads(&mut self, plan: &Plan) {
        let deadline = self.instant_at(plan.settled_ms() + plan.recovery_ms);

        for (node, op) in self.final_reads(plan) {
            let mut is_retry = false;
            while self.client.can_send(&node, op)
                && let Err(reason) = self.invoke(&node, op).await
            {
                let is_overdue = Instant::now() + RETRY_DELAY >= deadline;
                if is_overdue && self.tracker.try_abandon(&node, reason, is_retry) {
                    break;
                }

                is_retry = true;
                sleep(RETRY_DELAY).await;
            }
        }
    }

    /// Returns whether this client performs the quiet phase.
    fn has_quiet_phase(&self, plan: &Plan) -> bool {
        self.index == 0 && !plan.quiet_phase.is_empty()
    }

    /// Sends the [quiet requests](quiet), provided that every node has recovered.
    pub async fn run_quiet_phase(&mut self, case: &Case, net: Net) {
        if !self.has_quiet_phase(case) || !self.tracker.stuck_nodes(case).is_empty() {
            return;
        }

        for round in quiet::rounds(&case.quiet_phase) {
            sleep(Duration::from_millis(case.quiet_ms)).await;
            // A fault or an idle timeout may have broken the old connections.
            self.client = case.create_client(net.clone());

            for op in round {
                // A repeated read goes to the same node, and so meets that node's cache.
                let mut rng = labeled_rng(case.seed, &[op.key(), &op.f, op.arg(0)].concat());
                let named_node = case.finale_nodes.iter().find(|node| *node == op.arg(0));
                if let Some(node) = named_node.or(case.finale_nodes.choose(&mut rng))
                    && self.client.prepare(op).await
                {
                    let _recorded = self.invoke(&node.as_str().into(), op).await;
                }
            }
        }
    }

    /// Performs one operation, and records its invocation and completion. Returns the error text if the system did not
    /// handle the operation. A refusal, such as "sold out", counts as handled.
    pub async fn invoke(&mut self, node: &Arc<str>, op: &Op) -> Result<(), String> {
        self.attempt(node, op).await.error.map_or(Ok(()), Err)
    }

    async fn attempt(&mut self, node: &Arc<str>, op: &Op) -> Attempt {
        let process_id = self.process_id;
        let key = op.key_value();
        let argument = self.client.invocation_value(op);
        let invocation = shared_history::invocation(process_id, node, &op.f, &key, &argument);
        let invocation_index = self.history_writer.record_client_event(invocation);

        let parents = Parents::of_operation(invocation_index as u64);
        parents.in_scope(|| log_event(process_id, node, invocation));
        let result = parents.scope(pin!(self.client.invoke(node, op))).await;

        // A client that fails over gets its response from another node.
        let responder = self.client.ended_at();
        if let Some(responder) = &responder {
            self.history_writer.set_invocation_node(invocation_index, responder);
        }
        let node = responder.as_ref().unwrap_or(node);

        let is_read = (self.workload.pure)(op);
        let (kind, value) = match outcome(&result, is_read) {
            Outcome::Ok(value) => {
                self.tracker.record_response(node, !is_read);
                (Kind::Ok, value.clone())
            }
            Outcome::Fail => (Kind::Fail, self.client.failure_value(op)),
            Outcome::Info => {
                // The operation may still take effect, so its process stays open and the client continues as a new one.
                self.process_id += self.client_count as u64;
                (Kind::Info, self.client.failure_value(op))
            }
        };

        let error = result.err().map(|error| error.describe());
        let completion = Event { node: Some(node), kind, value: &value, error: error.as_deref(), ..invocation };
        parents.in_scope(|| log_event(process_id, node, completion));
        self.history_writer.record_client_event(completion);
        Attempt { invocation: invocation_index as u64, kind, error: error.filter(|_| !is_refusal(&value)) }
    }
}

/// The outcome of one request to one node.
struct Attempt {
    /// The index of the invocation in the history.
    invocation: u64,
    kind: Kind,
    /// The error, unless the system handled the request.
    error: Option<String>,
}

/// Writes an invocation or a completion to the debug log.
fn log_event(process_id: u64, node: &str, Event { kind, f, key, value, error, .. }: Event<'_>) {
    if !tracing::enabled!(tracing::Level::DEBUG) {
        return;
    }

    let kind = format!("{kind:?}").to_lowercase();
    log_capture::with_host(CLIENTS, || tracing::debug!(process = process_id, %node, %key, %value, error, "{kind} {f}"));
}
