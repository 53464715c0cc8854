//! Clients that are programs: each reads operations and writes answers, and reaches the nodes over the simulated network.
//!
//! One that has not answered by its deadline is killed, and the next operation starts it anew: a late answer must not be
//! taken for the answer to the next, and a program may still wait on a connection that is dead.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use futures::future::LocalBoxFuture;
use netsplit_runtime::net::Net;
use netsplit_runtime::net::call::CallError;
use netsplit_workloads::{Client, Invocation, Op};
use tokio::sync::mpsc::{UnboundedReceiver, unbounded_channel};
use tokio::task::{JoinHandle, spawn_local};
use tokio::time::{sleep, timeout};

use super::NoPrograms;
use super::engine::Programs;
use crate::cluster::ClientVersion;
use crate::cluster::plugin::line_protocol;
use crate::plan::CLIENTS;
use crate::plan::case::Case;
use crate::program_output::{LineBuffer, MAX_LINE_BYTES};

/// How long a lock is held where the file does not say.
const HOLD: Duration = Duration::from_millis(100);

/// A drain may take so many times the deadline at its first try: what one has taken that is given up is gone.
const DRAIN_PATIENCE: u32 = 10;

/// A client with its program.
struct Talker {
    programs: Programs,
    /// The number of the program among all nodes.
    node: usize,
    net: Net,
    workload: &'static str,
    port: u16,
    deadline: Duration,
    drain_deadline: Duration,
    hold: Duration,
    restarts_after_info: bool,
    running: Option<Running>,
    ended_at: Option<Arc<str>>,
}

/// A program that runs.
struct Running {
    printed: UnboundedReceiver<Vec<u8>>,
    buffer: LineBuffer,
    /// The complete lines that it printed after its last response.
    lines: VecDeque<Vec<u8>>,
    /// Its last operation, if that acquired a lock.
    acquired: Option<Op>,
    /// Does what its host has to do for it, and ends with it.
    host: JoinHandle<Result<(), String>>,
}

impl Programs {
    /// The client of this number, if the clients of `case` are programs.
    pub(crate) fn client(&self, case: &Case, number: usize, net: &Net) -> Option<Box<dyn Client>> {
        let node = self.find(CLIENTS)? + number;
        let deadline = Duration::from_millis(case.deadline_ms);
        let (programs, net, workload, port) = (self.clone(), net.clone(), case.workload.name, self.0.borrow().port);
        let cluster = case.plan.cluster.as_ref();
        Some(Box::new(Talker {
            programs,
            node,
            net,
            workload,
            port,
            deadline,
            drain_deadline: deadline * DRAIN_PATIENCE,
            hold: cluster.and_then(|cluster| cluster.client.as_ref()?.hold).unwrap_or(HOLD),
            restarts_after_info: cluster
                .is_some_and(|it| it.client_version(case.plan.format) == ClientVersion::Format4Undated),
            running: None,
            ended_at: None,
        }))
    }
}

/// So many programs may end at an operation that no client has ever answered. One ends because its node is down; all do because they
/// don't know the operation, and would be started again for each of thousands.
const MOST_ENDS: u32 = 20;

/// What clients have answered, by the names of operations, and how many ended at each of the others.
#[derive(Default)]
pub(super) struct Answers {
    given: BTreeSet<String>,
    ended_at: BTreeMap<String, u32>,
}

impl Answers {
    fn given(&mut self, f: &str) {
        if !self.given.contains(f) {
            self.given.insert(f.to_owned());
        }
    }

    /// A client has ended at `f`; if no client can do that, which it says.
    fn never(&mut self, f: &str) -> Option<String> {
        if self.given.is_empty() {
            return Some("a client program exited before any client had responded".into());
        }
        let ended = self.ended_at.entry(f.to_owned()).or_default();
        *ended += 1;
        (*ended >= MOST_ENDS && !self.given.contains(f)).then(|| {
            format!("{ended} client programs exited on `{f}` operations, and none responded to this operation")
        })
    }
}

impl Client for Talker {
    fn wait_longer(&mut self, deadline: Duration) {
        self.deadline = deadline;
        // A final read has failed. A program that clings to a dead connection must not make its node look stuck.
        self.restarts_after_info = true;
    }

    fn prepare<'a>(&'a mut self, op: &'a Op) -> LocalBoxFuture<'a, bool> {
        async move {
            if self.holds(op) {
                sleep(self.hold).await;
            }
            op.f != "release" || self.holds(op)
        }
        .boxed_local()
    }

    fn ended_at(&self) -> Option<Arc<str>> {
        self.ended_at.clone()
    }

    fn invoke<'a>(&'a mut self, node: &'a Arc<str>, op: &'a Op) -> Invocation<'a> {
        async move {
            // One that ended after its last answer is started again.
            let running = self.running.take().filter(|running| !running.host.is_finished());
            let mut running = running.unwrap_or_else(|| self.start());
            self.ended_at = None;
            let deadline = if op.f == "drain" { self.drain_deadline } else { self.deadline };
            let line = match timeout(deadline, self.ask(&mut running, node, op)).await {
                Ok(Ok(line)) => line,
                Ok(Err(reason)) => {
                    let state = &mut *self.programs.0.borrow_mut();
                    if let Some(at) = state.answers.never(&op.f) {
                        state.fail(NoPrograms::Client(format!("{at}: {reason}")));
                    }
                    return Err(CallError::Lost(reason));
                }
                Err(_) => return Err(self.give_up(&running, format!("no answer within {deadline:?}"))),
            };
            self.programs.0.borrow_mut().answers.given(&op.f);
            self.ended_at = (line_protocol().responder)(&line).and_then(|named| self.programs.node_named(&named));
            match (line_protocol().response)(self.workload, op, &line) {
                Ok(Err(CallError::Lost(reason))) if self.restarts_after_info => Err(self.give_up(&running, reason)),
                Ok(answer) => {
                    running.acquired = (op.f == "acquire" && answer.is_ok()).then(|| op.clone());
                    self.running = Some(running);
                    answer
                }
                Err(reason) => {
                    self.programs.0.borrow_mut().fail(NoPrograms::Client(reason.clone()));
                    Err(CallError::Lost(reason))
                }
            }
        }
        .boxed_local()
    }
}

impl Talker {
    /// Whether its program holds what `release` gives back. One that has ended holds nothing.
    fn holds(&self, release: &Op) -> bool {
        let running = self.running.as_ref().filter(|running| !running.host.is_finished());
        running.and_then(|running| running.acquired.as_ref()).is_some_and(|acquire| acquire.args == release.args)
    }

    fn start(&self) -> Running {
        let (sends, printed) = unbounded_channel();
        self.programs.0.borrow_mut().nodes[self.node].printed = Some(sends);
        let orders = self.programs.0.borrow_mut().start(self.node);
        let host = self.programs.clone().serve(self.node, self.net.clone(), orders, None);
        let host = spawn_local(host.map(|ended| ended.map_err(|error| error.to_string())));
        Running { printed, buffer: LineBuffer::new(MAX_LINE_BYTES), lines: VecDeque::new(), acquired: None, host }
    }

    /// The line that answers `op`.
    async fn ask(&self, running: &mut Running, node: &Arc<str>, op: &Op) -> Result<String, String> {
        self.programs.write_question(self.node, node, self.port, op);
        // Unread output keeps counting, so that unsolicited lines cannot pile up.
        if running.lines.is_empty() && running.printed.is_empty() {
            self.programs.0.borrow_mut().nodes[self.node].stdout.bytes_since_request = 0;
        }
        let Running { printed, buffer, lines, host, .. } = running;
        loop {
            if let Some(line) = lines.pop_front() {
                return Ok(String::from_utf8_lossy(&line).trim_end().to_owned());
            }
            tokio::select! {
                biased;
                bytes = printed.recv() => lines.extend(buffer.push(&bytes.unwrap_or_default())),
                ended = &mut *host => {
                    let reason = ended.map_err(|error| error.to_string()).and_then(|ended| ended.map(|()| String::new()));
                    return Err(reason.unwrap_or_else(|reason| reason));
                }
            }
        }
    }

    /// Ends a program of which nobody knows what it does.
    fn give_up(&self, running: &Running, reason: String) -> CallError {
        running.host.abort();
        self.programs.kill(self.node);
        CallError::Lost(reason)
    }
}

impl Programs {
    /// The node of this name or address, with a port or without.
    fn node_named(&self, named: &str) -> Option<Arc<str>> {
        let (state, host) = (self.0.borrow(), named.split(':').next()?);
        let mut nodes = state.nodes.iter().filter(|node| node.name != CLIENTS);
        let node =
            nodes.find(|node| node.name == host || state.engine.real_addresses(&node.address.to_string()) == host)?;
        Some(node.name.as_str().into())
    }

    fn write_question(&self, client: usize, node: &str, port: u16, op: &Op) {
        let state = &mut *self.0.borrow_mut();
        let address = state.nodes.iter().find(|known| known.name == node).map(|known| known.address);
        let address =
            address.map(|address| state.engine.real_addresses(&format!("{address}:{port}"))).unwrap_or_default();
        let id = state.nodes[client].id;
        state.engine.write_input(id, (line_protocol().request)(node, &address, op).as_bytes());
    }
}
