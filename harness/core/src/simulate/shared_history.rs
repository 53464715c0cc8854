//! Records the history of a run. All writers share one index counter, so the order of the history is the order in which
//! events happened.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use netsplit_checker::{Actor, Event, History, Kind, Value};
use netsplit_nemesis::Step;
use netsplit_runtime::net::message_log;

use crate::plan::Plan;
use crate::recording::Exit;

/// The name of the event that records a process's own exit.
const EXIT_EVENT: &str = "exit";

/// A shared handle for appending to a run's history.
#[derive(Clone, Default)]
pub struct SharedHistory {
    history: Arc<Mutex<History>>,
    /// Whether the key of a fault's event lists the affected hosts, which `max_data_loss` needs.
    lists_fault_hosts: bool,
    /// The description of each active fault, keyed by step ID.
    active_faults: Arc<Mutex<BTreeMap<u32, String>>>,
    /// See [`Recording::retries`](crate::recording::Recording::retries).
    retries: Arc<Mutex<BTreeMap<u64, u64>>>,
}

/// Returns an invocation on `node`. Its index and its time are assigned when it is recorded.
pub(super) fn invocation<'e>(
    process_id: u64,
    node: &'e str,
    f: &'e str,
    key: &'e Value,
    value: &'e Value,
) -> Event<'e> {
    Event { node: Some(node), key, value, ..Event::new(Actor::Process(process_id), Kind::Invoke, f) }
}

impl SharedHistory {
    pub(super) fn for_plan(plan: &Plan) -> SharedHistory {
        SharedHistory { lists_fault_hosts: plan.deployment.needs_fault_hosts(plan), ..SharedHistory::default() }
    }

    /// Records a client's invocation or completion at the current time, and returns its index.
    pub(crate) fn record_client_event(&self, event: Event<'_>) -> usize {
        self.append(Event { time: message_log::now(), ..event })
    }

    /// Records that the invocation with index `retry` repeats the request of the invocation with index `first`.
    pub(super) fn record_retry(&self, retry: u64, first: u64) {
        self.retries.lock().expect("the mutex is not poisoned").insert(retry, first);
    }

    /// Removes and returns the retries.
    pub(super) fn take_retries(&self) -> BTreeMap<u64, u64> {
        std::mem::take(&mut self.retries.lock().expect("the mutex is not poisoned"))
    }

    /// Changes the node of a recorded invocation to the node that completed the operation, after other nodes had
    /// refused it.
    pub(crate) fn set_invocation_node(&self, invocation_index: usize, node: &str) {
        self.lock().set_node(invocation_index, Some(node));
    }

    /// Records the start or the end of a fault, with its target hosts.
    pub(crate) fn record_fault(&self, time: Duration, step: &Step, hosts: &[String], is_start: bool) {
        let family = step.fault.family();
        let event_name = if is_start { family.to_owned() } else { format!("heal-{family}") };
        let description = step.fault.describe(hosts);
        let value = Value::text(format!("{}: {description}", step.id));
        let index = self.record_info("nemesis", time, None, &event_name, &value);
        if self.lists_fault_hosts {
            self.lock().set_key(index, &Value::list(hosts.iter().map(|host| Value::from(host.as_str()))));
        }
        let mut active_faults = self.active_faults.lock().expect("the mutex is not poisoned");
        if is_start {
            active_faults.insert(step.id, description);
        } else {
            active_faults.remove(&step.id);
        }
    }

    /// Returns the descriptions of the faults that have started and not ended.
    pub fn active_faults(&self) -> Vec<String> {
        self.active_faults.lock().expect("the mutex is not poisoned").values().cloned().collect()
    }

    /// Records that a node is permanently down.
    pub(crate) fn record_permanent_crash(&self, time: Duration, node: &str) {
        self.record_info(
            "nemesis",
            time,
            Some(node),
            "dead",
            &Value::text(format!("{node} is dead and does not come back")),
        );
    }

    /// Records that a process exited on its own.
    pub(crate) fn record_exit(&self, time: Duration, exit: &Exit) {
        self.record_info(
            "supervisor",
            time,
            Some(&exit.host),
            EXIT_EVENT,
            &Value::text(format!("{}: {}", exit.host, exit.reason)),
        );
    }

    /// Returns the number of processes that have exited on their own since `time`.
    pub fn exit_count_since(&self, time: Duration) -> usize {
        let is_exit = |event: &Event<'_>| !event.is_client() && event.f == EXIT_EVENT;
        self.lock().events().rev().take_while(|event| event.time >= time).filter(is_exit).count()
    }

    /// Records an event at the current time that belongs to no client, so that consistency checkers ignore it.
    pub fn record_observation(&self, actor: &str, name: &str, value: &Value) {
        self.record_info(actor, message_log::now(), None, name, value);
    }

    fn record_info(&self, actor: &str, time: Duration, node: Option<&str>, event_name: &str, value: &Value) -> usize {
        self.append(Event { time, node, value, ..Event::new(Actor::Other(actor), Kind::Info, event_name) })
    }

    /// Calls `read` with the history so far.
    pub fn inspect<T>(&self, read: impl FnOnce(&History) -> T) -> T {
        read(&self.lock())
    }

    /// Removes and returns the history.
    pub(crate) fn take(&self) -> History {
        std::mem::take(&mut self.lock())
    }

    fn append(&self, event: Event<'_>) -> usize {
        let mut history = self.lock();
        let index = history.len();
        history.push(Event { index: index as u64, ..event });
        index
    }

    fn lock(&self) -> MutexGuard<'_, History> {
        self.history.lock().expect("the mutex is not poisoned")
    }
}
