//! Records each node's role and stored values over time, for stepping through a run. These states do not affect the
//! verdict or the digest.

use std::sync::{Arc, MutexGuard};
use std::time::Duration;

use super::{InvariantMonitor, State};
use crate::annotations::storage::{Decision, LogEntry, Place, QuorumRead, Read, Rejection, StoredValue};
use crate::annotations::{
    Annotations, PlacementChange, PlacementEvent, ProtocolEvent, ProtocolStep, QuorumSizes, Role,
};
use crate::causes::{Focus, Parents};
use crate::net::debug_log::log_step;
use crate::net::message_log;

/// The limit on the recorded changes of a run. A node reports all of its values again after each restart, so the changes of
/// a long run grow faster than its history. A run that reaches the limit keeps none, because a part would mislead reports.
const MAX_CHANGES: usize = 1_000_000;

/// The limit on the recorded reads. Reports explain shrunk runs, which have far fewer.
const MAX_READS: usize = 50_000;

/// A change in the state that a node reports.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeState {
    /// The simulated time of the change.
    pub at: Duration,
    /// The node whose state changed.
    pub node: Arc<str>,
    /// The change.
    pub says: StateChange,
}

/// The kinds of state change that a node can report.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StateChange {
    /// The node's process stopped or is starting. The node has no role and no values until it reports them.
    Nothing,
    /// The node's role, including the term or epoch.
    Role(String),
    /// A key and the value that the node stores under it, or `None` if the key was removed.
    Holds(String, Option<String>),
}

impl State {
    /// Records a change and returns its index, unless the run has too many changes.
    fn publish(&mut self, change: NodeState, place: Place) -> Option<usize> {
        if self.published_changes.len() >= MAX_CHANGES {
            self.has_discarded_changes = true;
            self.published_changes = Vec::new();
            self.annotations.causes.states = Vec::new();
            self.annotations.storage.is_incomplete = true;
            self.annotations.storage.places = Vec::new();
            self.annotations.versions.clear();
            self.annotations.storage.values.clear();
            self.annotations.storage.log_entries = Vec::new();
        }
        if self.has_discarded_changes {
            return None;
        }

        self.published_changes.push(change);
        self.annotations.causes.states.push(Parents::current());
        self.annotations.storage.places.push(place);
        Some(self.published_changes.len() - 1)
    }
}

impl InvariantMonitor {
    /// Records the role of `node` as text, such as `follower, term 3`.
    pub fn record_role(&self, node: &Arc<str>, role: impl Into<String>) {
        self.record_change(node, StateChange::Role(role.into()), Place::Memory);
    }

    /// Records a description of the value that `node` stores under `key`, or `None` if the key was removed.
    pub fn record_value(&self, node: &Arc<str>, key: impl Into<String>, value: Option<String>) {
        self.publish_value(node, key.into(), value, Place::Unknown);
    }

    fn publish_value(&self, node: &Arc<str>, key: String, value: Option<String>, place: Place) -> Option<usize> {
        match &value {
            Some(value) => log_step(format_args!("now stores {key} = {}", value.escape_debug())),
            None => log_step(format_args!("no longer stores {key}")),
        }
        self.record_change(node, StateChange::Holds(key, value), place)
    }

    /// Records that the process of `node` stopped or is starting, which clears its leadership and its in-memory state.
    /// The simulated clock may be unavailable to the caller, so the change uses the time of the last recorded state.
    pub fn record_process_reset(&self, node: &Arc<str>) {
        self.record_follower(node);
        let mut state = self.lock_state();
        let time = state.published_changes.last().map_or(Duration::ZERO, |last_state| last_state.at);
        state.publish(NodeState { at: time, node: node.clone(), says: StateChange::Nothing }, Place::Memory);
    }

    /// Stops recording the states and the storage events.
    pub fn discard_states(&self) {
        self.lock_state().has_discarded_changes = true;
    }

    /// Returns the state, unless it keeps no changes.
    fn lock_if_recording(&self) -> Option<MutexGuard<'_, State>> {
        Some(self.lock_state()).filter(|state| !state.has_discarded_changes)
    }

    /// Removes and returns all recorded state changes, in order.
    pub fn take_states(&self) -> Vec<NodeState> {
        std::mem::take(&mut self.lock_state().published_changes)
    }

    /// Removes and returns the annotations of the states.
    pub fn take_annotations(&self) -> Annotations {
        std::mem::take(&mut self.lock_state().annotations)
    }

    /// Reports how many replicas must respond to a read and to a write.
    pub fn report_quorum_sizes(&self, read: usize, write: usize) {
        self.lock_state().annotations.quorum_sizes = Some(QuorumSizes { read, write });
    }

    /// Reports a broadcast or a multicast, which the simulated network cannot deliver.
    pub(crate) fn report_group_datagram(&self) {
        self.lock_state().annotations.has_group_datagrams = true;
    }

    pub(crate) fn report_mark(&self, name: &'static str) {
        self.lock_state().annotations.marks.insert(name, true);
    }

    /// Reports that the nodes exchange only gossip, whose messages have no name on the wire.
    pub fn report_gossip(&self) {
        self.lock_state().annotations.causes.has_only_gossip = true;
    }

    /// Reports the role of `node` both as text and as an annotation.
    pub fn report_role(&self, node: &Arc<str>, role: Role) {
        let text = match role.term {
            Some((term_name, term_number)) => format!("{}, {term_name} {term_number}", role.name),
            None => role.name.clone(),
        };
        self.lock_state().annotations.roles.insert(text.clone(), role);
        self.record_role(node, text);
    }

    /// Reports that `node` started, took over or stopped the supervised process `child`.
    pub fn report_placement(&self, node: &Arc<str>, child: &str, change: PlacementChange) {
        let event = PlacementEvent { at: message_log::now(), node: node.clone(), child: child.to_owned(), change };
        self.lock_state().annotations.placements.push(event);
    }

    /// Reports that `node` performed a step of its protocol.
    pub fn report_step(&self, node: &Arc<str>, step: ProtocolStep) {
        let event = ProtocolEvent { at: message_log::now(), node: node.clone(), step };
        let annotations = &mut self.lock_state().annotations;
        annotations.protocol_events.push(event);
        annotations.causes.steps.push(Parents::current());
    }

    fn record_change(&self, node: &Arc<str>, change: StateChange, place: Place) -> Option<usize> {
        let time = message_log::now();
        self.lock_state().publish(NodeState { at: time, node: node.clone(), says: change }, place)
    }
}

/// A handle through which one node reports its state. Clones write to the same monitor.
#[derive(Clone, Debug, Default)]
pub struct StateLog {
    node: Arc<str>,
    monitor: InvariantMonitor,
    /// The place of the values and log entries that this handle reports.
    place: Place,
}

impl StateLog {
    /// Creates a log that reports the state of `node` to `monitor`. A key that the node does not report is then absent.
    pub fn new(node: &Arc<str>, monitor: &InvariantMonitor) -> StateLog {
        monitor.lock_state().annotations.storage.reporting_hosts.insert(node.clone());
        StateLog { node: node.clone(), monitor: monitor.clone(), place: Place::Unknown }
    }

    /// Returns a handle for the values and log entries that are in `place`.
    #[must_use]
    pub fn in_place(&self, place: Place) -> StateLog {
        StateLog { place, ..self.clone() }
    }

    /// Reports whether a lookup in the node's cache found a fresh entry.
    pub fn report_cache_lookup(&self, is_hit: bool) {
        self.monitor.lock_state().annotations.cache_lookups.push((crate::net::message_log::now(), is_hit));
    }

    /// Reports that the node looks up `key` in its own state, if it does so for a client operation.
    pub fn report_read(&self, key: &str) {
        let Some(mut state) = self.monitor.lock_if_recording() else { return };
        let parents = Parents::current();
        let state_count = state.published_changes.len();
        let reads = &mut state.annotations.storage.reads;
        if parents.operation.is_some() && Focus::includes(parents) && reads.len() < MAX_READS {
            reads.push(Read {
                at: message_log::now(),
                node: self.node.clone(),
                key: key.to_owned(),
                state_count,
                parents,
            });
        }
    }

    /// Returns whether the run records states. If it does not, a node can skip the work of describing them.
    pub fn is_recording(&self) -> bool {
        self.monitor.lock_if_recording().is_some()
    }

    /// Yields `values` until the run stops recording states, which spares a restarted node from describing all its data.
    pub fn while_recording<I: IntoIterator>(&self, values: I) -> impl Iterator<Item = I::Item> {
        values.into_iter().take_while(|_| self.is_recording())
    }

    /// See [`InvariantMonitor::record_value`].
    pub fn record_value(&self, key: &str, value: Option<String>) {
        self.monitor.publish_value(&self.node, key.to_owned(), value, self.place);
    }

    /// Reports a stored value both as text and as an annotation, or `None` if the key was removed.
    pub fn report_value(&self, key: &str, value: Option<StoredValue>) {
        if !self.is_recording() {
            return;
        }

        let text = value.as_ref().map(StoredValue::to_string);
        let index = self.monitor.publish_value(&self.node, key.to_owned(), text, self.place);
        if let Some((index, value)) = index.zip(value) {
            let state = &mut *self.monitor.lock_state();
            state.annotations.versions.extend(value.version.as_ref().map(|version| (index, version.number())));
            state.annotations.storage.values.insert(index, value);
        }
    }

    /// Reports that the node received the value `offered`, and preferred its own value.
    pub fn report_rejection(&self, key: &str, offered: StoredValue, kept: StoredValue) {
        log_step(format_args!("keeps {kept} instead of {offered}"));
        let Some(mut state) = self.monitor.lock_if_recording() else { return };
        let rejection = Rejection {
            at: message_log::now(),
            node: self.node.clone(),
            key: key.to_owned(),
            offered,
            kept,
            parents: Parents::current(),
        };
        state.annotations.storage.rejections.push(rejection);
    }

    /// Reports a decision about a key, or about all keys. `text` follows the node's name in a report.
    pub fn report_decision(&self, key: Option<&str>, text: String) {
        log_step(format_args!("{text}"));
        let decision = Decision {
            at: message_log::now(),
            node: self.node.clone(),
            key: key.map(str::to_owned),
            text,
            parents: Parents::current(),
        };
        self.monitor.lock_state().annotations.storage.decisions.push(decision);
    }

    /// Reports that the simulated Redis lacks a command. Unlike a state, this makes the run inconclusive.
    pub(crate) fn report_unsupported_redis_command(&self, name: String) {
        self.monitor.lock_state().annotations.unsupported_redis_commands.insert(name);
    }

    /// Reports a new entry of the replicated log. See [`LogEntry`] for the arguments.
    pub fn report_log_entry(&self, index: u64, term: u64, write: Option<(&str, &str)>, appends: Vec<(String, String)>) {
        let Some(mut state) = self.monitor.lock_if_recording() else { return };
        let write = write.map(|(key, value)| (key.to_owned(), value.to_owned()));
        let entry = LogEntry {
            at: message_log::now(),
            node: self.node.clone(),
            index,
            term,
            write,
            appends,
            place: self.place,
            parents: Parents::current(),
        };
        state.annotations.storage.log_entries.push(entry);
    }

    /// Reports the replicas whose replies have just completed a read.
    pub fn report_quorum_read(&self, key: &str, replicas: Vec<Arc<str>>) {
        let Some(mut state) = self.monitor.lock_if_recording() else { return };
        let read = QuorumRead { key: key.to_owned(), replicas, parents: Parents::current() };
        if Focus::includes(read.parents) {
            state.annotations.storage.quorum_reads.push(read);
        }
    }

    /// See [`InvariantMonitor::report_role`].
    pub fn report_role(&self, role: Role) {
        self.monitor.report_role(&self.node, role);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_keeps_all_of_its_changes_or_none() {
        for (change_count, is_kept) in [(MAX_CHANGES, true), (MAX_CHANGES + 2, false)] {
            let monitor = InvariantMonitor::default();
            let log = StateLog::new(&"n1".into(), &monitor);
            log.report_log_entry(1, 1, None, Vec::new());
            for _ in 1..change_count {
                log.record_value("", None);
            }
            log.report_value("key", Some(StoredValue::new("value")));

            let storage = monitor.take_annotations().storage;
            assert_eq!([storage.values.len(), storage.log_entries.len()], [usize::from(is_kept); 2]);
            assert_eq!(monitor.take_states().len(), if is_kept { change_count } else { 0 });
        }
    }
}
