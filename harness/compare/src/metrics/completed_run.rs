//! A run that has been simulated, with the surroundings that its metrics need.

use std::ops::Range;
use std::time::Duration;

use netsplit_checker::Operation;
use netsplit_workloads::counter::COUNTER;

use crate::inputs::ComparisonSettings;
use crate::inputs::regions::Placement;
use crate::pipeline::Trial;
use crate::plans::{Clients, Run};

/// A run that has been simulated, and its surroundings.
#[derive(Clone, Copy)]
pub(crate) struct CompletedRun<'a> {
    pub(crate) run: &'a Run,
    pub(crate) trial: &'a Trial,
    pub(crate) placement: &'a Placement,
    pub(crate) settings: &'a ComparisonSettings,
    pub(crate) clients: &'a Clients,
}

impl CompletedRun<'_> {
    pub(super) fn main_phase(&self) -> Range<Duration> {
        self.trial.case.main_phase()
    }

    /// Returns the planned period of the first fault.
    pub(super) fn fault_period(&self) -> Range<Duration> {
        let period_ms = self.trial.case.schedule.first().map_or(0..0, |step| step.at_ms..step.ends_ms());
        Duration::from_millis(period_ms.start)..Duration::from_millis(period_ms.end)
    }

    /// Returns the part of a long fault in which the clients send requests.
    pub(super) fn load_period(&self) -> Range<Duration> {
        let start = self.fault_period().start;
        start..start + self.run.fault_length(self.settings)
    }

    /// Returns whether the reads return counts of clicks. A count that lags says nothing about the freshness of its link.
    pub(super) fn reads_click_counts(&self) -> bool {
        self.trial.case.workload.name == COUNTER.name
    }

    pub(super) fn is_probe(&self, request: &Operation<'_>) -> bool {
        self.clients.of(request.process()).is_probe
    }
}
