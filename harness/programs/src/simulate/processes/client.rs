//! Clients that are external programs. Each program reads operations, writes responses, and reaches the nodes over the
//! simulated network.
//!
//! A program that does not respond before its timeout is killed, and the next operation restarts it. This prevents a
//! late response from being attributed to the next operation, and recovers a program that is blocked on a dead
//! connection.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use futures::future::LocalBoxFuture;
use netsplit_core::plan::CLIENTS;
use netsplit_core::plan::case::Case;
use netsplit_runtime::net::Net;
use netsplit_runtime::net::call::CallError;
use netsplit_workloads::{Client, Invocation, Op};
use tokio::sync::mpsc::{UnboundedReceiver, unbounded_channel};
use tokio::task::{JoinHandle, spawn_local};
use tokio::time::{sleep, timeout};

use super::ProgramError;
use super::engine::Programs;
use crate::config_types::ProgramConfig;
use crate::program_output::{LineBuffer, MAX_LINE_BYTES};
use crate::workloads::line_protocol;

/// The time for which a client holds a lock, unless the config file overrides it.
const DEFAULT_LOCK_HOLD_TIME: Duration = Duration::from_millis(100);

/// The factor by which the timeout of a `drain` exceeds the normal timeout, even on the first attempt. An abandoned
/// drain loses the elements that it has already removed.
const DRAIN_TIMEOUT_FACTOR: u32 = 10;

/// A client that delegates its operations to an external program.
struct ProgramClient {
    programs: Programs,
    /// The index of the client program in the list of nodes.
    node_index: usize,
    net: Net,
    workload: &'static str,
    port: u16,
    request_timeout: Duration,
    drain_timeout: Duration,
    lock_hold_time: Duration,
    /// Whether the program is restarted after an operation ends with an `info` outcome.
    restarts_after_info: bool,
    process: Option<ClientProcess>,
    /// The node that served the last operation, if the program reported it.
    responder: Option<Arc<str>>,
}

/// A running client program.
struct ClientProcess {
    stdout_rx: UnboundedReceiver<Vec<u8>>,
    buffer: LineBuffer,
    /// The complete lines that the program printed after its last response.
    lines: VecDeque<Vec<u8>>,
    /// The program's last operation, if that operation acquired a lock.
    held_lock: Option<Op>,
    /// The task that serves the program's host. It finishes when the program exits.
    host_task: JoinHandle<Result<(), String>>,
}

impl Programs {
    /// Returns the client with index `client_index`, or `None` if the clients of `case` are not programs.
    pub(crate) fn client(&self, case: &Case, client_index: usize, net: &Net) -> Option<Box<dyn Client>> {
        let node_index = self.find_node_index(CLIENTS)? + client_index;
        let request_timeout = case.request_timeout();
        let cluster = case.program_config();
        Some(Box::new(ProgramClient {
            programs: self.clone(),
            node_index,
            net: net.clone(),
            workload: case.workload.name,
            port: self.0.borrow().port,
            request_timeout,
            drain_timeout: request_timeout * DRAIN_TIMEOUT_FACTOR,
            lock_hold_time: cluster.and_then(|cluster| cluster.client.as_ref()?.hold).unwrap_or(DEFAULT_LOCK_HOLD_TIME),
            restarts_after_info: false,
            process: None,
            responder: None,
        }))
    }
}

/// The run is aborted once this many client programs have exited on an operation type that has never received a
/// response.
///
/// A single exit can be caused by a node that is down. Repeated exits mean that the program does not support the
/// operation, and would be restarted thousands of times.
const MAX_EXITS_PER_OPERATION: u32 = 20;

/// Tracks which operation types client programs have responded to, and how many programs exited on each type.
#[derive(Default)]
pub(super) struct ResponseTracker {
    responded_ops: BTreeSet<String>,
    exit_counts: BTreeMap<String, u32>,
}

impl ResponseTracker {
    fn record_response(&mut self, op_name: &str) {
        if !self.responded_ops.contains(op_name) {
            self.responded_ops.insert(op_name.to_owned());
        }
    }

    /// Records that a client program exited during operation `op_name`. Returns an error message if the programs appear
    /// unable to perform the operation.
    fn record_exit(&mut self, op_name: &str) -> Option<String> {
        if self.responded_ops.is_empty() {
            return Some("a client program exited before any client had responded".into());
        }
        let exit_count = self.exit_counts.entry(op_name.to_owned()).or_default();
        *exit_count += 1;
        (*exit_count >= MAX_EXITS_PER_OPERATION && !self.responded_ops.contains(op_name)).then(|| {
            format!(
                "{exit_count} client programs exited on `{op_name}` operations, and none responded to this operation"
            )
        })
    }
}

impl Client for ProgramClient {
    fn wait_longer(&mut self, request_timeout: Duration) {
        self.request_timeout = request_timeout;
        // A final read has failed. Restart the program after errors, so that a dead connection does not make its node
        // appear stuck.
        self.restarts_after_info = true;
    }

    fn prepare<'a>(&'a mut self, op: &'a Op) -> LocalBoxFuture<'a, bool> {
        async move {
            if self.holds_lock(op) {
                sleep(self.lock_hold_time).await;
            }
            op.f != "release" || self.holds_lock(op)
        }
        .boxed_local()
    }

    fn ended_at(&self) -> Option<Arc<str>> {
        self.responder.clone()
    }

    fn invoke<'a>(&'a mut self, node: &'a Arc<str>, op: &'a Op) -> Invocation<'a> {
        async move {
            // Restart the program if it exited after its last response.
            let process = self.process.take().filter(|process| !process.host_task.is_finished());
            let mut process = process.unwrap_or_else(|| self.start());
            self.responder = None;
            let op_timeout = if op.f == "drain" { self.drain_timeout } else { self.request_timeout };
            let line = match timeout(op_timeout, self.request(&mut process, node, op)).await {
                Ok(Ok(line)) => line,
                Ok(Err(reason)) => {
                    let state = &mut *self.programs.0.borrow_mut();
                    if let Some(summary) = state.client_responses.record_exit(&op.f) {
                        state.fail(ProgramError::Client(format!("{summary}: {reason}")));
                    }
                    return Err(CallError::Lost(reason));
                }
                Err(_) => return Err(self.kill_and_fail(&process, format!("no answer within {op_timeout:?}"))),
            };
            self.programs.0.borrow_mut().client_responses.record_response(&op.f);
            self.responder = line_protocol::responding_node(&line).and_then(|name| self.programs.resolve_node(&name));
            match line_protocol::parse_response(self.workload, op, &line) {
                Ok(Err(CallError::Lost(reason))) if self.restarts_after_info => {
                    Err(self.kill_and_fail(&process, reason))
                }
                Ok(response) => {
                    process.held_lock = (op.f == "acquire" && response.is_ok()).then(|| op.clone());
                    self.process = Some(process);
                    response
                }
                Err(reason) => {
                    self.programs.0.borrow_mut().fail(ProgramError::Client(reason.clone()));
                    Err(CallError::Lost(reason))
                }
            }
        }
        .boxed_local()
    }
}

impl ProgramClient {
    /// Returns whether the program holds the lock that `release_op` would release. A program that has exited holds no
    /// lock.
    fn holds_lock(&self, release_op: &Op) -> bool {
        let process = self.process.as_ref().filter(|process| !process.host_task.is_finished());
        process
            .and_then(|process| process.held_lock.as_ref())
            .is_some_and(|acquire_op| acquire_op.args == release_op.args)
    }

    fn start(&self) -> ClientProcess {
        let (stdout_tx, stdout_rx) = unbounded_channel();
        self.programs.0.borrow_mut().nodes[self.node_index].stdout_tx = Some(stdout_tx);
        let commands_rx = self.programs.0.borrow_mut().start(self.node_index);
        let host_task = self.programs.clone().handle_commands(self.node_index, self.net.clone(), commands_rx, None);
        let host_task = spawn_local(host_task.map(|result| result.map_err(|error| error.to_string())));
        ClientProcess {
            stdout_rx,
            buffer: LineBuffer::new(MAX_LINE_BYTES),
            lines: VecDeque::new(),
            held_lock: None,
            host_task,
        }
    }

    /// Sends `op` to the program and returns the response line.
    async fn request(&self, process: &mut ClientProcess, node: &Arc<str>, op: &Op) -> Result<String, String> {
        self.programs.write_request(self.node_index, node, self.port, op);
        // The byte count is not reset while output is unread, so that unsolicited lines cannot accumulate without
        // limit.
        if process.lines.is_empty() && process.stdout_rx.is_empty() {
            self.programs.0.borrow_mut().nodes[self.node_index].stdout_meter.bytes_since_request = 0;
        }
        let ClientProcess { stdout_rx, buffer, lines, host_task, .. } = process;
        loop {
            if let Some(line) = lines.pop_front() {
                return Ok(String::from_utf8_lossy(&line).trim_end().to_owned());
            }
            tokio::select! {
                biased;
                bytes = stdout_rx.recv() => lines.extend(buffer.push(&bytes.unwrap_or_default())),
                result = &mut *host_task => {
                    return Err(result.map_or_else(|error| error.to_string(), |exit| exit.err().unwrap_or_default()));
                }
            }
        }
    }

    /// Kills a program whose state is unknown, and returns an indefinite error.
    fn kill_and_fail(&self, process: &ClientProcess, reason: String) -> CallError {
        process.host_task.abort();
        self.programs.kill(self.node_index);
        CallError::Lost(reason)
    }
}

impl Programs {
    /// Returns the node with the given name or address. A port suffix is ignored.
    fn resolve_node(&self, name_or_address: &str) -> Option<Arc<str>> {
        let (state, host) = (self.0.borrow(), name_or_address.split(':').next()?);
        let mut nodes = state.nodes.iter().filter(|node| node.name != CLIENTS);
        let node =
            nodes.find(|node| node.name == host || state.engine.real_addresses(&node.address.to_string()) == host)?;
        Some(node.name.as_str().into())
    }

    fn write_request(&self, client_index: usize, node: &str, port: u16, op: &Op) {
        let state = &mut *self.0.borrow_mut();
        let address = state.nodes.iter().find(|candidate| candidate.name == node).map(|candidate| candidate.address);
        let address = address.map_or_default(|address| state.engine.real_addresses(&format!("{address}:{port}")));
        let node_id = state.nodes[client_index].id;
        state.engine.write_input(node_id, line_protocol::format_request(node, &address, op).as_bytes());
    }
}
