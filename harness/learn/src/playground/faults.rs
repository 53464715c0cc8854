//! The faults of a run, as the diagram shows them.

use std::ops::Range;

use netsplit_nemesis::{Fault, Skew};

use crate::report::context::ReportContext;
use crate::report::message_trace;

/// A fault with its actual hosts and times.
pub(super) struct ActiveFault<'a> {
    fault: &'a Fault,
    hosts: Vec<String>,
    pub(super) period_ms: Range<u64>,
}

impl<'a> ActiveFault<'a> {
    pub(super) fn all(context: &ReportContext<'a>) -> Vec<ActiveFault<'a>> {
        let to_fault = |effect: &crate::judge::Effect| {
            let step = context.case.schedule.iter().find(|step| step.id == effect.step)?;
            let hosts = message_trace::target_hosts(context, step);
            Some(ActiveFault { fault: &step.fault, hosts, period_ms: effect.window_ms.0..effect.window_ms.1 })
        };
        context.results.effects.iter().filter_map(to_fault).collect()
    }

    /// Returns whether the fault stops the messages between two hosts, in at least one direction.
    pub(super) fn separates(&self, a: &str, b: &str) -> bool {
        self.fault.blocks(&self.hosts, a, b) || self.fault.blocks(&self.hosts, b, a)
    }

    pub(super) fn slows(&self, host: &String) -> bool {
        matches!(self.fault, Fault::Slow { .. } | Fault::Throttle { .. }) && self.hosts.contains(host)
    }

    /// Returns the words for the fault on the card of `host`.
    pub(super) fn label(&self, host: &String) -> Option<String> {
        let label = match self.fault {
            Fault::Cut { sides, .. } if sides.iter().min_by_key(|side| side.len())?.contains(host) => "cut off",
            Fault::Cut { .. } | Fault::CutLinks { .. } => return None,
            _ if !self.hosts.contains(host) => return None,
            Fault::Isolate { .. } => "cut off",
            Fault::Crash { .. } => "✕ crashed",
            Fault::PowerLoss { .. } => "✕ no power",
            Fault::Amnesia { .. } => "✕ disk lost",
            Fault::Replace { .. } => "✕ being replaced",
            Fault::Restore { .. } => "backed up",
            Fault::Leave { .. } => "not a member",
            Fault::Pause { .. } => "paused",
            Fault::Skew { clock: Skew::Jump(ms), .. } if ms % 1000 == 0 => {
                return Some(format!("wrong clock ({:+} s)", ms / 1000));
            }
            Fault::Skew { .. } => "wrong clock",
            other => other.family(),
        };
        Some(label.to_owned())
    }
}
