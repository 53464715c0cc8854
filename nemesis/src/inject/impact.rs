//! Records which hosts each fault affected and how often, as observed by the injector.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use crate::{DiskFaultKind, Fault, MessageFault};

/// The observed effect of one step of a schedule.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FaultImpact {
    /// The time at which the step began, in milliseconds, or `None` if it never began.
    pub begun_ms: Option<u64>,
    /// The time at which the step ended, in milliseconds, if the operator has moved its end.
    pub ended_ms: Option<u64>,
    /// The time at which the step's operation was complete, in milliseconds.
    pub completed_ms: Option<u64>,
    /// The time at which each Rust node exited after the step's stop signal or for an empty host, in milliseconds.
    pub exited_ms: BTreeMap<String, u64>,
    /// Whether the step began late, because an earlier operation was still in progress.
    pub is_postponed: bool,
    /// Whether the step never began, because an earlier operation lasted until the end of the main phase.
    pub is_skipped: bool,
    /// The hosts that the step targeted. A leader target is resolved to a host name.
    pub hosts: Vec<String>,
    /// The number of times each effect occurred, keyed by a label such as `messages lost`.
    pub counts: BTreeMap<&'static str, u64>,
}

/// The impacts of all steps of a run, keyed by step ID. Clones share the same data.
#[derive(Clone, Debug, Default)]
pub struct FaultImpacts(Rc<RefCell<BTreeMap<u32, FaultImpact>>>);

impl FaultImpacts {
    /// Removes and returns all recorded impacts.
    pub fn take(&self) -> BTreeMap<u32, FaultImpact> {
        self.0.take()
    }

    /// Changes the impact of a step.
    pub fn update(&self, step_id: u32, change: impl FnOnce(&mut FaultImpact)) {
        change(self.0.borrow_mut().entry(step_id).or_default());
    }

    pub(super) fn record_start(&self, step_id: u32, now_ms: u64, hosts: Vec<String>) {
        let mut impacts = self.0.borrow_mut();
        let impact = impacts.entry(step_id).or_default();
        (impact.begun_ms, impact.hosts) = (Some(now_ms), hosts);
    }

    pub(super) fn get(&self, step_id: u32) -> FaultImpact {
        self.0.borrow().get(&step_id).cloned().unwrap_or_default()
    }

    pub(super) fn add_count(&self, step_id: u32, label: &'static str, amount: u64) {
        *self.0.borrow_mut().entry(step_id).or_default().counts.entry(label).or_default() += amount;
    }
}

/// Returns the counter label for a fault that acts on individual messages, or `None` for other faults.
pub(super) fn message_fault_label(fault: &Fault) -> Option<&'static str> {
    match fault {
        Fault::Weather { mishap, .. } => Some(match mishap {
            MessageFault::Loss => "messages lost",
            MessageFault::Duplication => "messages doubled",
            MessageFault::Reordering => "messages overtaken",
            MessageFault::Corruption => "messages damaged",
            MessageFault::Delay => "messages late",
            MessageFault::Echo => "messages repeated late",
        }),
        Fault::Throttle { .. } => Some("messages queued"),
        _ => None,
    }
}

pub(super) fn disk_fault_label(fault: DiskFaultKind) -> &'static str {
    match fault {
        DiskFaultKind::Full => "writes refused",
        DiskFaultKind::SyncFails => "syncs failed",
        DiskFaultKind::SyncLies => "syncs that did nothing",
        DiskFaultKind::Slow(_) => "slow syncs",
    }
}
