//! Measures how long a design needs to start, to complete a request and to fail over.

use std::time::Duration;

use netsplit_checker::Operation;
use netsplit_nemesis::{Fault, Target};

use super::{SearchError, placements, with_fault};
use crate::pause::{served_at, wait_of_any_cause};
use crate::plan::case::Case;
use crate::plan::{Plan, to_millis};
use crate::simulate;

/// The most moments before a fault at which writes start. A longer request skips some ticks.
const MAX_MOMENTS: u64 = 32;

/// The same for real programs, which a burst of clients can overload.
const MAX_REAL_PROGRAM_MOMENTS: u64 = 4;

/// The times of one design, in milliseconds.
#[derive(Clone, Copy, Debug, Default)]
#[expect(clippy::struct_field_names, reason = "the suffix is the unit")]
pub(super) struct Pace {
    /// The time at which the first write succeeded.
    pub(super) ready_ms: u64,
    /// The longest latency of a write after that.
    pub(super) request_ms: u64,
    /// The time between two moments at which writes start before the fault.
    pub(super) step_ms: u64,
    /// The longest wait that ended while a host was still down.
    pub(super) failover_ms: u64,
}

impl Pace {
    /// Runs `base` once for each host that the design could depend on, and takes that host down.
    pub(super) fn measure(base: &Case) -> Result<Pace, SearchError> {
        let is_expensive = base.settings().has_expensive_runs;
        let mut targets: Vec<Target> = base.fallible_hosts().into_iter().map(Target::Host).collect();
        if base.system.leads {
            targets = vec![Target::Leader];
        }

        let mut pace = Pace::default();
        for target in targets.into_iter().take(if is_expensive { 1 } else { usize::MAX }) {
            // A silent host takes longer to detect than one whose connections close.
            let fault = if placements::supported_families(base).any(|family| family == "power-loss") {
                Fault::PowerLoss { hosts: vec![target], torn_permille: 0 }
            } else {
                Fault::Crash { hosts: vec![target] }
            };
            let plan = Plan {
                finale: Vec::new(),
                quiet_phase: Vec::new(),
                quiet_ms: 0,
                ..with_fault_in_middle(base, Some(&fault))
            };
            let case = base.with_plan(plan)?;
            pace.add_run(
                &case,
                &simulate::run_outline(&case).map_err(|run| run.reason)?.history.operations().unwrap_or_default(),
            );
        }

        let max_moments = if is_expensive { MAX_REAL_PROGRAM_MOMENTS } else { MAX_MOMENTS };
        pace.step_ms = pace.request_ms.div_ceil(max_moments).max(1).next_multiple_of(base.tick_ms);
        pace.request_ms = pace.request_ms.next_multiple_of(pace.step_ms);
        Ok(pace)
    }

    fn add_run(&mut self, case: &Case, operations: &[Operation<'_>]) {
        let step = &case.schedule[0];
        let outage = Duration::from_millis(step.at_ms)..Duration::from_millis(step.ends_ms());

        let writes = operations.iter().filter(|request| request.f() != "read");
        let early_writes = writes.filter_map(|write| Some(write.invocation().time..served_at(write)?));
        let early_writes = early_writes.filter(|write| write.end < outage.start);
        let ready_at = early_writes.clone().map(|write| write.end).min().unwrap_or_default();
        self.ready_ms = self.ready_ms.max(to_millis(ready_at));

        for write in early_writes.filter(|write| write.start >= ready_at) {
            self.request_ms = self.request_ms.max(to_millis(write.end.saturating_sub(write.start)));
        }

        // A service that stays down has no failover to wait for.
        let wait_ms = to_millis(wait_of_any_cause(operations, &outage));
        if wait_ms + case.deadline_ms < step.lasts_ms {
            self.failover_ms = self.failover_ms.max(wait_ms);
        }
    }
}

/// Returns the plan of `base`, with any fault from a fifth to nine tenths of its main phase.
pub(super) fn with_fault_in_middle(base: &Case, fault: Option<&Fault>) -> Plan {
    let tenth_ms = ((base.length_ms - base.start_ms) / 10).next_multiple_of(base.tick_ms);
    with_fault(base.plan.clone(), fault, base.start_ms + 2 * tenth_ms, 7 * tenth_ms)
}
