//! One life of a host's process, which owns every task on that host.
//!
//! A task from `tokio::spawn` inherits no task-local values. However, turmoil gives each life of each host its own tokio
//! runtime, so the runtime identifies the process.

mod freeze;

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::future::{Future, pending};
use std::rc::{Rc, Weak};
use std::sync::Arc;
use std::time::Duration;

use tokio::runtime::Handle;
use tokio::sync::Notify;
use tokio::task::{LocalEnterGuard, LocalSet};
use tokio::time::Instant;
use turmoil::net::TcpStream;

use super::Node;
use super::monitor::InvariantMonitor;
use super::pause::PauseGate;
use crate::context::RunContext;
use crate::net::Net;
use freeze::Freeze;

/// The process of a node, or of all clients.
pub struct Process {
    /// The node's environment, or `None` for the clients.
    pub node: Option<Node>,
    pub(crate) net: Net,
    pub(crate) gate: PauseGate,
    runtime: Handle,
    start_time: Duration,
    start_instant: Instant,
    /// The local tasks that were spawned outside of turmoil's `LocalSet`.
    local_tasks: LocalSet,
    /// The state of the current pause.
    freeze: RefCell<Option<Freeze>>,
    /// Whether a task outside of the gate has used the network since the last step.
    has_ungated_traffic: Cell<bool>,
    /// The connections that a crash has dropped so far, or `None` before the crash.
    crashed_connections: RefCell<Option<Vec<TcpStream>>>,
    /// The signal of each action that the node has waited for.
    actions: RefCell<BTreeMap<&'static str, Arc<Notify>>>,
}

impl Process {
    /// Registers the current runtime as the process of `node`, at the simulated time `now`.
    pub fn for_node(node: &Node, gate: PauseGate, now: Duration) -> Rc<Process> {
        Process::register(Some(node.clone()), node.net.clone(), gate, now)
    }

    /// Registers the current runtime as the process of the clients, at the start of a run.
    pub fn for_clients(net: Net) -> Rc<Process> {
        Process::register(None, net, PauseGate::default(), Duration::ZERO)
    }

    fn register(node: Option<Node>, net: Net, gate: PauseGate, start_time: Duration) -> Rc<Process> {
        let process = Rc::new(Process {
            node,
            net,
            gate,
            runtime: Handle::current(),
            start_time,
            start_instant: Instant::now(),
            local_tasks: LocalSet::new(),
            freeze: RefCell::default(),
            has_ungated_traffic: Cell::default(),
            crashed_connections: RefCell::default(),
            actions: RefCell::default(),
        });

        RunContext::with(|context| {
            let mut processes = context.processes.borrow_mut();
            processes.retain(|process| process.strong_count() > 0);
            processes.push(Rc::downgrade(&process));
        });
        process
    }

    /// Returns the process that is running, if any. This never panics, because the C library's clock can call it.
    pub fn current() -> Option<Rc<Process>> {
        let runtime_id = Handle::try_current().ok()?.id();
        Process::find(|process| process.runtime.id() == runtime_id)
    }

    /// Returns the process of `host`, unless it is down.
    pub fn on_host(host: &str) -> Option<Rc<Process>> {
        Process::find(|process| **process.net.host() == *host)
    }

    /// Returns the monitor that all nodes of the run share, unless they are all down.
    pub(crate) fn monitor() -> Option<InvariantMonitor> {
        Some(Process::find(|process| process.node.is_some())?.node.as_ref()?.board.clone())
    }

    fn find(is_wanted: impl Fn(&Rc<Process>) -> bool) -> Option<Rc<Process>> {
        RunContext::try_with(|context| {
            let processes = context.processes.try_borrow().ok()?;
            processes.iter().filter_map(Weak::upgrade).find(is_wanted)
        })
    }

    /// Returns the simulated time of the current process. Unlike turmoil's clock, it is also right during a restart.
    pub fn current_time() -> Option<Duration> {
        Process::current().map(|process| process.start_time + process.start_instant.elapsed())
    }

    /// Runs the main task. The process lives as long as the returned future.
    pub async fn run<T>(self: Rc<Process>, main_task: impl Future<Output = T>) -> T {
        tokio::select! {
            biased;
            output = main_task => output,
            output = self.local_tasks.run_until(pending()) => output,
        }
    }

    pub(crate) fn action_signal(&self, name: &'static str) -> Arc<Notify> {
        self.actions.borrow_mut().entry(name).or_default().clone()
    }

    /// Tells the node to perform the action `name`. Returns `false` if the node has never waited for it.
    pub fn start_action(&self, name: &str) -> bool {
        self.actions.borrow().get(name).inspect(|signal| signal.notify_one()).is_some()
    }

    fn has_tokio_tasks(&self) -> bool {
        self.runtime.metrics().num_alive_tasks() > 0
    }

    /// Extends the pause of each process to its tasks from `tokio::spawn`. Call this before every step. `max_duration`
    /// returns how long a pause that starts now can last.
    ///
    /// The error describes a task that ran although its process was paused.
    pub fn enforce_pauses(tick: Duration, max_duration: impl Fn() -> Duration) -> Result<(), String> {
        RunContext::with(|context| {
            for process in context.processes.borrow().iter().filter_map(Weak::upgrade) {
                let mut freeze = process.freeze.borrow_mut();
                if !process.gate.is_paused() {
                    *freeze = None;
                } else if let Some(freeze) = freeze.as_mut() {
                    freeze.check(&process)?;
                } else {
                    *freeze = Some(Freeze::start(&process, tick, max_duration()));
                }
            }
            Ok(())
        })
    }

    /// Announces that turmoil is about to drop all tasks of this process.
    pub fn begin_crash(&self) {
        *self.crashed_connections.borrow_mut() = Some(Vec::new());
    }
}

/// Closes the connections of the crashed tokio tasks, in the order of their addresses.
impl Drop for Process {
    fn drop(&mut self) {
        let mut connections = self.crashed_connections.take().unwrap_or_default();
        connections.sort_by_key(|connection| (connection.local_addr().ok(), connection.peer_addr().ok()));
        drop(connections);
    }
}

/// Closes `connection`, or leaves that to the end of a crash.
///
/// tokio drops the tasks of a runtime in an order that depends on their IDs, which all threads share. Peers must not
/// observe that order.
pub(crate) fn close_connection(connection: TcpStream) {
    if let Some(process) = Process::current()
        && let Some(connections) = process.crashed_connections.borrow_mut().as_mut()
    {
        connections.push(connection);
    }
}

/// Notes that the current task has used the network.
pub(crate) fn note_traffic() {
    if let Some(process) = process_of_ungated_task() {
        process.has_ungated_traffic.set(true);
    }
}

/// Lets a task from `tokio::spawn` call `spawn_local` while the guard exists. Other tasks need no guard.
pub(crate) fn allow_local_tasks() -> Option<LocalEnterGuard> {
    let process = process_of_ungated_task()?;
    process.has_tokio_tasks().then(|| process.local_tasks.enter())
}

fn process_of_ungated_task() -> Option<Rc<Process>> {
    if PauseGate::controls_current_task() { None } else { Process::current() }
}
