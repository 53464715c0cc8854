//! The clients: tasks on one host, each with its share of the set-up and its script; then the final reads of every object from every node.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use netsplit_checker::{Kind, Outcome, Value};
use netsplit_workloads::{Client, Op, Script, Workload, outcome};
use tokio::time::{Duration as Wait, Instant, sleep, sleep_until};
use turmoil::Sim;

use super::Stuck;
use super::hosts::Hosts;
use super::leader::SeenLeaders;
use super::shared_history::{Entry, SharedHistory};
use crate::plan::case::Case;
use crate::plan::{AGAIN_MS, CLIENTS, Plan};

/// How long a client waits before it asks again for a final read.
const AGAIN: Wait = Wait::from_millis(AGAIN_MS);

/// A final read of a real server may take so many times the deadline: it may fetch thousands of elements one by one.
const PATIENCE: u32 = 10;

/// What the clients know of each node's progress.
#[derive(Clone, Default)]
pub(crate) struct Tally {
    progress: Arc<Mutex<BTreeMap<String, Progress>>>,
}

#[derive(Default)]
struct Progress {
    last_answer_ms: Option<u64>,
    unanswered: Option<String>,
}

impl Tally {
    fn answered(&self, node: &str) {
        let now_ms = u64::try_from(netsplit_runtime::net::message_log::now().as_millis()).unwrap_or(u64::MAX);
        self.progress.lock().expect("the mutex is not poisoned").entry(node.to_owned()).or_default().last_answer_ms =
            Some(now_ms);
    }

    /// Whether some final read of `node` was given up.
    fn is_stuck(&self, node: &str) -> bool {
        let progress = self.progress.lock().expect("the mutex is not poisoned");
        progress.get(node).is_some_and(|progress| progress.unanswered.is_some())
    }

    fn gave_up(&self, node: &str, reason: String) {
        self.progress
            .lock()
            .expect("the mutex is not poisoned")
            .entry(node.to_owned())
            .or_default()
            .unanswered
            .get_or_insert(reason);
    }

    /// The nodes of `plan` that left a final read unanswered.
    pub(crate) fn stuck(&self, plan: &Plan) -> Vec<Stuck> {
        let progress = self.progress.lock().expect("the mutex is not poisoned");
        plan.nodes
            .iter()
            .filter_map(|node| {
                let progress = progress.get(node)?;
                let reason = progress.unanswered.clone()?;
                Some(Stuck { node: node.clone(), last_answer_ms: progress.last_answer_ms, reason })
            })
            .collect()
    }
}

/// Starts all clients of `case` on their host.
pub(crate) fn start(sim: &mut Sim<'_>, case: &Case, hosts: &Hosts, history_writer: &SharedHistory, tally: &Tally) {
    let (net, programs) = (hosts.net(CLIENTS), hosts.programs());
    let (plan, workload, case) = (Arc::new(case.plan.clone()), case.workload, case.clone());
    let (history_writer, tally) = (history_writer.clone(), tally.clone());
    let leaders = case.settings().infers_leader.then(|| hosts.seen_leaders.clone());
    sim.client(CLIENTS, async move {
        let started = Instant::now();
        if let Some(programs) = &programs {
            programs.await_all(&case, &net);
            programs.watch_numbers(&case, &net);
        }
        if let Some(leaders) = leaders.clone().filter(|_| case.system.leads) {
            tokio::task::spawn_local(leaders.watch(case.clone(), net.clone()));
        }
        let mut running = Vec::new();
        for number in 0..plan.scripts.len() {
            let by_program = programs.as_ref().and_then(|programs| programs.client(&case, number, &net));
            let caller = Caller {
                client: by_program.unwrap_or_else(|| case.client(net.clone())),
                workload,
                process: number as u64,
                processes: plan.scripts.len() as u64,
                history_writer: history_writer.clone(),
                tally: tally.clone(),
                started,
                writers: leaders.clone().filter(|_| !case.system.leads),
                may_wait: case.settings().may_miss_deadlines,
            };
            running.push(tokio::task::spawn_local(caller.live(plan.clone(), number)));
        }
        for client in running {
            client.await?;
        }
        Ok(())
    });
}

/// One client.
struct Caller {
    client: Box<dyn Client>,
    workload: &'static Workload,
    process: u64,
    processes: u64,
    history_writer: SharedHistory,
    tally: Tally,
    started: Instant,
    /// Learns who acknowledges writes, where nodes do not say who leads.
    writers: Option<SeenLeaders>,
    /// Whether it waits longer for a final read that took too long.
    may_wait: bool,
}

impl Caller {
    async fn live(mut self, plan: Arc<Plan>, number: usize) {
        self.set_up(&plan, number).await;
        self.main_phase(&plan, &plan.scripts[number]).await;
        sleep_until(self.at(plan.settled_ms())).await;
        self.client.stop_failover();
        self.final_reads(&plan, number).await;
    }

    fn at(&self, ms: u64) -> Instant {
        self.started + Duration::from_millis(ms)
    }

    /// This client's share of the set-up, each operation repeated until it is answered or the main phase begins.
    async fn set_up(&mut self, plan: &Plan, number: usize) {
        for (at, op) in plan.setup.iter().enumerate().skip(number).step_by(plan.scripts.len()) {
            let mut nodes = plan.nodes.iter().cycle().skip(at);
            while let Some(node) = nodes.next()
                && Instant::now() + AGAIN < self.at(plan.start_ms)
                && self.invoke(&node.as_str().into(), op).await.is_err()
            {
                sleep(AGAIN).await;
            }
        }
    }

    /// The script, as far as the main phase reaches.
    async fn main_phase(&mut self, plan: &Plan, script: &Script) {
        let nodes: BTreeMap<&str, Arc<str>> =
            plan.nodes.iter().map(|node| (node.as_str(), node.as_str().into())).collect();
        for planned in script {
            sleep_until(self.at(planned.at_ms)).await;
            if Instant::now() >= self.at(plan.length_ms) {
                return;
            }
            if !self.client.prepare(&planned.op).await {
                continue;
            }
            // A failure is recorded and the client goes on: it never asks again.
            let _recorded = self.invoke(&nodes[planned.node.as_str()], &planned.op).await;
        }
    }

    /// This client's share of the final reads, each repeated until it is answered or the time for recovery is over.
    ///
    /// Many reads take longer than that, and even one whose turn comes late is tried twice: the first time it may go to a connection
    /// that ended with the node's former life, and nobody said so.
    async fn final_reads(&mut self, plan: &Plan, number: usize) {
        let end = self.at(plan.settled_ms() + plan.recovery_ms);
        let reads = plan.finale_nodes.iter().flat_map(|node| plan.finale.iter().map(move |op| (node, op)));
        for (node, op) in reads.skip(number).step_by(plan.scripts.len()) {
            let node: Arc<str> = node.as_str().into();
            let mut is_second = false;
            while let Err(reason) = self.invoke(&node, op).await {
                if Instant::now() + AGAIN >= end && (is_second || self.tally.is_stuck(&node)) {
                    self.tally.gave_up(&node, reason);
                    break;
                }
                is_second = true;
                if self.may_wait {
                    self.client.wait_longer(Duration::from_millis(plan.deadline_ms) * PATIENCE);
                }
                sleep(AGAIN).await;
            }
        }
    }

    /// One operation, recorded on both ends; an `Err` says why it was not answered.
    async fn invoke(&mut self, node: &Arc<str>, op: &Op) -> Result<(), String> {
        let f: Arc<str> = op.f.as_str().into();
        let invocation = self.history_writer.next_index();
        self.write(node, &f, op, Kind::Invoke, op.value(), None);
        let result = self.client.invoke(node, op).await;
        let ended_at = self.client.ended_at().inspect(|other| self.history_writer.move_to(invocation, other));
        let node = ended_at.as_ref().unwrap_or(node);
        let error = result.as_ref().err().map(ToString::to_string);
        match outcome(&result, (self.workload.pure)(op)) {
            Outcome::Ok(value) => {
                self.tally.answered(node);
                if let Some(writers) = self.writers.as_ref().filter(|_| !(self.workload.pure)(op)) {
                    writers.name(std::slice::from_ref(node));
                }
                self.write(node, &f, op, Kind::Ok, value.clone(), None);
            }
            Outcome::Fail => self.write(node, &f, op, Kind::Fail, op.value(), error.clone()),
            Outcome::Info => {
                self.write(node, &f, op, Kind::Info, op.value(), error.clone());
                self.process += self.processes;
            }
        }
        error.map_or(Ok(()), Err)
    }

    fn write(&self, node: &Arc<str>, f: &Arc<str>, op: &Op, kind: Kind, value: Value, error: Option<String>) {
        let process = self.process;
        self.history_writer.client(Entry { process, node, kind, f, key: op.key_value(), value, error });
    }
}
