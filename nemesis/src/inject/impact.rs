//! What the faults of a run hit, as far as the injector sees it: whom, and how much.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use crate::{DiskTrouble, Fault, MessageFault};

/// What one step of a schedule hit.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FaultImpact {
    /// When it began, in milliseconds; `None` if it never did.
    pub begun_ms: Option<u64>,
    /// The hosts that it aimed at; a leader by its name.
    pub hosts: Vec<String>,
    /// What it hit, in words, and how often.
    pub counts: BTreeMap<&'static str, u64>,
}

/// The impacts of all steps of a run, by the steps' ids; clones are the same.
#[derive(Clone, Debug, Default)]
pub struct FaultImpacts(Rc<RefCell<BTreeMap<u32, FaultImpact>>>);

impl FaultImpacts {
    /// Takes them out.
    pub fn take(&self) -> BTreeMap<u32, FaultImpact> {
        self.0.take()
    }

    pub(super) fn aimed(&self, step: u32, now_ms: u64, hosts: Vec<String>) {
        let mut impacts = self.0.borrow_mut();
        let impact = impacts.entry(step).or_default();
        (impact.begun_ms, impact.hosts) = (Some(now_ms), hosts);
    }

    pub(super) fn of(&self, step: u32) -> FaultImpact {
        self.0.borrow().get(&step).cloned().unwrap_or_default()
    }

    pub(super) fn count(&self, step: u32, what: &'static str, times: u64) {
        *self.0.borrow_mut().entry(step).or_default().counts.entry(what).or_default() += times;
    }
}

/// What a fault does to single messages; `None` if nothing does.
pub(super) fn word_of(fault: &Fault) -> Option<&'static str> {
    match fault {
        Fault::Weather { mishap: MessageFault::Loss, .. } => Some("messages lost"),
        Fault::Weather { mishap: MessageFault::Duplication, .. } => Some("messages doubled"),
        Fault::Weather { mishap: MessageFault::Reordering, .. } => Some("messages overtaken"),
        Fault::Weather { mishap: MessageFault::Corruption, .. } => Some("messages damaged"),
        Fault::Weather { mishap: MessageFault::Delay, .. } => Some("messages late"),
        Fault::Weather { mishap: MessageFault::Echo, .. } => Some("messages repeated late"),
        Fault::Throttle { .. } => Some("messages queued"),
        Fault::Cut { .. }
        | Fault::CutLinks { .. }
        | Fault::Isolate { .. }
        | Fault::OneWay { .. }
        | Fault::Flap { .. }
        | Fault::Crash { .. }
        | Fault::PowerLoss { .. }
        | Fault::Amnesia { .. }
        | Fault::Pause { .. }
        | Fault::Interleave { .. }
        | Fault::Skew { .. }
        | Fault::Slow { .. }
        | Fault::Disk { .. }
        | Fault::FlipBit { .. } => None,
    }
}

pub(super) fn word_of_disk(trouble: DiskTrouble) -> &'static str {
    match trouble {
        DiskTrouble::Full => "writes refused",
        DiskTrouble::SyncFails => "syncs failed",
        DiskTrouble::SyncLies => "syncs that did nothing",
        DiskTrouble::Slow(_) => "slow syncs",
    }
}
