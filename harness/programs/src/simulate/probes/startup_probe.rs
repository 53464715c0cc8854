//! Measures how long the services of an application need to start, so that a config does not need `startup_timeout`.
//!
//! A probe is a run without faults in which the main phase begins soon after the services are ready, instead of at the
//! time in the plan. Later plans use that time. Links and disks have the same speed during every startup, so the time
//! varies little between seeds.

use std::collections::BTreeSet;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use netsplit_core::plan::case::Case;
use netsplit_core::plan::{Plan, to_millis};
use netsplit_core::simulate::{Recording, SimulationError, on_run_thread};

use crate::config_types::application::calls::ObservedCall;
use crate::config_types::{ProgramConfig, ProgramPlan};
use crate::simulate::debug::DebugOptions;
use crate::simulate::run::{Observations, Purpose, record};

/// The part of the safety margin that does not grow with the startup time.
const FIXED_MARGIN: Duration = Duration::from_secs(1);

/// The time that a workload's setup gets, in addition to the time for each of its operations.
const SETUP_TIME: Duration = Duration::from_secs(3);
const SETUP_TIME_PER_OPERATION: Duration = Duration::from_millis(250);

/// The result of a probe.
pub(crate) struct MeasuredStartup {
    /// The time at which the main phase can begin.
    pub(crate) start: Duration,
    /// The services that exited with status 0 during startup.
    pub(crate) jobs: BTreeSet<String>,
}

/// Runs a case without faults. Returns the case as it really ran, the recording, and the calls between the nodes during
/// the main phase.
///
/// If the config's startup time has not been measured yet, the returned case has the measured time in its plan and in
/// its config. Otherwise, this function is an ordinary run. No check is evaluated.
pub(super) fn run_and_observe(case: &Case) -> Result<(Case, Recording, Vec<ObservedCall>), SimulationError> {
    let outcome = on_run_thread(|| record(case, Purpose::Probe, &DebugOptions::default(), &AtomicBool::new(false)));
    let recording = outcome.result.map_err(|unfinished_run| unfinished_run.reason)?;
    let Observations { startup: measurement, calls } = outcome.observations;

    let measured_case = measurement.and_then(|measurement| case.with_plan(measurement.apply(&case.plan)).ok());
    Ok((measured_case.unwrap_or_else(|| case.clone()), recording, calls))
}

/// Returns the start of the main phase, in whole seconds, if the last service became ready at `ready_at`. The result is
/// after `now`, and no later than the start in `plan`.
pub(crate) fn start_with_margin(ready_at: Duration, now: Duration, plan: &Plan) -> Duration {
    let setup_time = match u32::try_from(plan.setup.len()).unwrap_or(u32::MAX) {
        0 => Duration::ZERO,
        operation_count => SETUP_TIME + SETUP_TIME_PER_OPERATION * operation_count,
    };
    let request_timeout = plan.request_timeout();
    let step_time = plan.program_config().map(|cluster| cluster.application.setup_time(request_timeout));
    let setup_time = setup_time.max(step_time.unwrap_or_default());
    let start = (ready_at + ready_at / 3 + FIXED_MARGIN).max(now) + setup_time;
    Duration::from_secs(start.as_secs() + 1).min(plan.main_phase().start)
}

impl MeasuredStartup {
    /// Returns `plan` with its main phase moved to the measured start, and with the detected jobs marked as such.
    fn apply(&self, plan: &Plan) -> Plan {
        let mut plan = plan.clone();
        let shift_ms = plan.start_ms.saturating_sub(to_millis(self.start));
        let operation_times = plan.scripts.iter_mut().flatten().map(|planned_op| &mut planned_op.at_ms);
        for time_ms in operation_times.chain([&mut plan.start_ms, &mut plan.length_ms]) {
            *time_ms = time_ms.saturating_sub(shift_ms);
        }
        if let Some(mut cluster) = plan.program_config().cloned() {
            cluster.start = self.start;
            cluster.application.measure_startup = false;
            for (name, service) in &mut cluster.application.services {
                service.job |= self.jobs.contains(name);
            }
            // These are the programs that have just run, so they were already approved.
            cluster.allow();
            plan.set_program_config(cluster);
        }
        plan
    }
}
