//! Shrinking passes that make a plan's times easy to read by closing long idle gaps and rounding times.

use netsplit_workloads::Workload;

use super::Search;
use super::passes::truncate_plan;
use crate::plan::Plan;
use crate::plan::disks::NormalDisks;
use crate::simulate::SimulationError;

/// Gaps are shortened by multiples of this duration, so that round times stay round.
const GAP_UNIT_MS: u64 = 1000;

/// The rounding units, coarsest first. Each unit either divides the preceding units or is at least as coarse as a tick.
const ROUNDING_UNITS_MS: [u64; 6] = [1000, 500, 100, 50, 20, 10];

/// The latency that is assigned to links whose latency does not affect the failure.
const DEFAULT_LATENCY_MS: u64 = 10;

/// Shortens long idle gaps by shifting all later events earlier.
pub fn close_gaps(search: &mut Search<'_>) -> Result<(), SimulationError> {
    let workload = search.workload();
    loop {
        let plan = search.plan().clone();
        // Keep the startup time of real programs. With less time, they fail in ways that are specific to a cluster that
        // has not formed yet.
        let mut event_times = if search.trial.case.settings().needs_startup_time { vec![] } else { vec![0] };
        event_times.push(plan.start_ms);
        event_times.extend(plan.schedule.iter().flat_map(|step| [step.at_ms, step.ends_ms().min(plan.length_ms)]));
        event_times.extend(plan.scripts.iter().flatten().map(|planned| planned.at_ms));
        event_times.push(plan.length_ms);
        event_times.sort_unstable();
        let gaps = event_times
            .windows(2)
            .filter(|pair| pair[1] - pair[0] > GAP_UNIT_MS)
            .map(|pair| (pair[1], pair[1] - pair[0]));
        let candidates = gaps
            .map(|(from_ms, gap_ms)| shift_earlier(&plan, from_ms, (gap_ms - 1) / GAP_UNIT_MS * GAP_UNIT_MS, workload));
        if search.try_candidates(candidates)?.is_none() {
            return Ok(());
        }
    }
}

/// Returns a plan in which every time at or after `from_ms` is `shift_ms` earlier. A fault that spans the gap becomes
/// shorter.
pub fn shift_earlier(plan: &Plan, from_ms: u64, shift_ms: u64, workload: &Workload) -> Plan {
    let shift_time = |ms: u64| if ms >= from_ms { ms - shift_ms } else { ms };
    let mut plan = plan.clone();
    for step in &mut plan.schedule {
        let ends_ms = shift_time(step.ends_ms().min(plan.length_ms));
        step.at_ms = shift_time(step.at_ms);
        step.lasts_ms = ends_ms - step.at_ms;
    }
    plan.scripts.iter_mut().flatten().for_each(|planned| planned.at_ms = shift_time(planned.at_ms));
    plan.start_ms = shift_time(plan.start_ms);
    let length_ms = shift_time(plan.length_ms);
    truncate_plan(&plan, length_ms, workload)
}

/// Rounds all times at once to the coarsest unit that reproduces the failure, then rounds each time individually. The
/// quiet period is unchanged if there are final reads, because even a correct system needs that time to converge.
pub fn round_times(search: &mut Search<'_>) -> Result<(), SimulationError> {
    let plan = search.plan().clone();
    // Real programs need the time before the main phase to start up.
    if plan.setup.is_empty() && plan.start_ms > 0 && !search.trial.case.settings().needs_startup_time {
        search.try_candidates(std::iter::once(Plan { start_ms: 0, ..plan }))?;
    }
    let plan = search.plan().clone();
    let time_indices = 0..times_mut(&mut plan.clone()).len();
    search.try_candidates(
        ROUNDING_UNITS_MS.iter().filter_map(|unit_ms| with_rounded_times(&plan, time_indices.clone(), *unit_ms)),
    )?;
    for index in time_indices {
        let plan = search.plan().clone();
        search.try_candidates(
            ROUNDING_UNITS_MS.iter().filter_map(|unit_ms| with_rounded_times(&plan, index..index + 1, *unit_ms)),
        )?;
    }
    reset_latencies(search)?;
    reset_disks(search)
}

/// Returns mutable references to the start time and duration of each fault, and the start time of each operation.
fn times_mut(plan: &mut Plan) -> Vec<&mut u64> {
    let fault_times = plan.schedule.iter_mut().flat_map(|step| [&mut step.at_ms, &mut step.lasts_ms]);
    fault_times.chain(plan.scripts.iter_mut().flatten().map(|planned| &mut planned.at_ms)).collect()
}

/// Returns the plan with the times at `indices` rounded to `unit_ms`. Returns `None` if no time becomes rounder, or if
/// the rounded times are out of order or out of range.
fn with_rounded_times(plan: &Plan, indices: std::ops::Range<usize>, unit_ms: u64) -> Option<Plan> {
    let mut rounded_plan = plan.clone();
    let (mut is_rounder, length_ms) = (false, plan.length_ms);
    for time in &mut times_mut(&mut rounded_plan)[indices] {
        let rounded_ms = (**time + unit_ms / 2) / unit_ms * unit_ms;
        let should_skip = roundness(rounded_ms) <= roundness(**time) || rounded_ms >= length_ms;
        if !should_skip {
            **time = rounded_ms;
            is_rounder = true;
        }
    }
    let are_scripts_sorted = rounded_plan.scripts.iter().all(|script| script.is_sorted_by_key(|planned| planned.at_ms));
    let are_faults_in_bounds =
        rounded_plan.schedule.iter().all(|step| step.lasts_ms > 0 && step.ends_ms() <= length_ms);
    (is_rounder
        && are_scripts_sorted
        && are_faults_in_bounds
        && rounded_plan.schedule.is_sorted_by_key(|step| step.at_ms))
    .then_some(rounded_plan)
}

/// Returns a score for how round a time is. A higher score means a rounder time.
fn roundness(ms: u64) -> usize {
    ROUNDING_UNITS_MS.len()
        - ROUNDING_UNITS_MS.iter().position(|unit_ms| ms.is_multiple_of(*unit_ms)).unwrap_or(ROUNDING_UNITS_MS.len())
}

/// Resets as many links as possible to the default latency.
fn reset_latencies(search: &mut Search<'_>) -> Result<(), SimulationError> {
    let is_default = |plan: &Plan, ms| ms == DEFAULT_LATENCY_MS || ms == 0 && plan.has_local_network();
    super::ddmin::ddmin(
        search,
        |plan| (0..plan.latencies.len()).filter(|index| !is_default(plan, plan.latencies[*index].ms)).collect(),
        |plan, indices: &[usize]| {
            let mut plan = plan.clone();
            for index in indices {
                plan.latencies[*index].ms = DEFAULT_LATENCY_MS;
            }
            plan
        },
    )
}

/// Resets as many slow disks as possible to the normal sync time.
fn reset_disks(search: &mut Search<'_>) -> Result<(), SimulationError> {
    let normal_disks = NormalDisks::of(&search.trial.case);
    super::ddmin::ddmin(
        search,
        |plan| normal_disks.slow_hosts(plan),
        |plan, hosts: &[String]| normal_disks.restore(plan, hosts),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rounder_times_are_multiples_of_larger_units() {
        let times = [4321, 4310, 4320, 4350, 4300, 4500, 4000, 0];
        let scores: Vec<usize> = times.iter().map(|ms| roundness(*ms)).collect();
        assert_eq!(scores, [0, 1, 2, 3, 4, 5, 6, 6]);
    }
}
