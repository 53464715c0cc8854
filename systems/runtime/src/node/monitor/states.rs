//! What nodes say of themselves as the run goes on: which role each has, and what it holds under a key. It is for whoever steps through
//! the run; nothing is judged by it, and a run's digest leaves it out.

use std::sync::Arc;
use std::time::Duration;

use super::InvariantMonitor;
use crate::annotations::{Annotations, Role};
#[doc(hidden)]
pub use crate::compat::in_node_monitor_states::*;
use crate::net::message_log;

/// A change of what a node says of itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeState {
    /// Since when.
    pub at: Duration,
    /// Which node.
    pub node: Arc<str>,
    /// What it says.
    pub says: StateChange,
}

/// What a node says of itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StateChange {
    /// Its process ended or begins: it has no role, and holds nothing until it says so.
    Nothing,
    /// Its role, and the term or epoch in which it has it.
    Role(String),
    /// What it holds under a key; `None` if it holds nothing there any more.
    Holds(String, Option<String>),
}

impl InvariantMonitor {
    /// `node` has this role: `follower, term 3`.
    pub fn record_role(&self, node: &Arc<str>, role: impl Into<String>) {
        self.record_change(node, StateChange::Role(role.into()));
    }

    /// `node` holds this under `key`, in words; `None` if it holds nothing there any more.
    pub fn record_value(&self, node: &Arc<str>, key: impl Into<String>, value: Option<String>) {
        self.record_change(node, StateChange::Holds(key.into(), value));
    }

    /// The process of `node` ended, or begins: it does not lead, and whatever it held in memory is gone. Whoever stops a host may ask
    /// before it has a clock, so that the time is that of the last word of anybody.
    pub fn record_process_reset(&self, node: &Arc<str>) {
        self.record_follower(node);
        let states = &mut self.state().states;
        let at = states.last().map_or(Duration::ZERO, |last| last.at);
        states.push(NodeState { at, node: node.clone(), says: StateChange::Nothing });
    }

    /// All that nodes said, in order.
    #[doc(hidden)]
    pub fn take_states(&self) -> Vec<NodeState> {
        std::mem::take(&mut self.state().states)
    }

    /// Removes and returns the annotations of the states.
    #[doc(hidden)]
    pub fn take_annotations(&self) -> Annotations {
        std::mem::take(&mut self.state().annotations)
    }

    /// Reports the role of `node` both as text and as an annotation.
    #[doc(hidden)]
    pub fn report_role(&self, node: &Arc<str>, role: Role) {
        let text = match role.term {
            Some((word, number)) => format!("{}, {word} {number}", role.name),
            None => role.name.clone(),
        };
        self.state().annotations.roles.insert(text.clone(), role);
        self.record_role(node, text);
    }

    fn record_change(&self, node: &Arc<str>, says: StateChange) {
        let at = message_log::now();
        self.state().states.push(NodeState { at, node: node.clone(), says });
    }
}

/// Where one node says what it holds; clones are the same.
#[derive(Clone, Debug, Default)]
#[doc(hidden)]
pub struct StateLog {
    node: Arc<str>,
    monitor: InvariantMonitor,
}

impl StateLog {
    /// Creates a log that reports the state of `node` to `monitor`.
    pub fn new(node: &Arc<str>, monitor: &InvariantMonitor) -> StateLog {
        StateLog { node: node.clone(), monitor: monitor.clone() }
    }

    /// See [`InvariantMonitor::record_value`].
    pub fn record_value(&self, key: &str, value: Option<String>) {
        self.monitor.record_value(&self.node, key, value);
    }

    /// Reports a stored value together with its version number, if it has a version.
    pub fn record_versioned_value(&self, key: &str, value: String, version: Option<u64>) {
        if let Some(version) = version {
            let state = &mut *self.monitor.state();
            state.annotations.versions.insert(state.states.len(), version);
        }
        self.record_value(key, Some(value));
    }

    /// See [`InvariantMonitor::report_role`].
    pub fn report_role(&self, role: Role) {
        self.monitor.report_role(&self.node, role);
    }
}
