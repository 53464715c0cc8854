//! Shrinking passes that make a plan's times easy to read by closing long idle gaps and moving events apart.

use netsplit_checker::Kind;
use netsplit_workloads::Workload;

use super::Search;
use super::passes::{pin_to_recorded_times, truncate_plan};
use crate::plan::{Delay, Plan, to_millis};
use crate::simulate::SimulationError;

/// Gaps are shortened by multiples of this duration, so that round times stay round.
const GAP_UNIT_MS: u64 = 1000;

/// The distances to try between two events, widest first.
const SPACINGS_MS: [u64; 5] = [100, 50, 20, 10, 5];

/// The most events that are moved apart. Nobody reads a longer plan event by event.
const MAX_SPACED_EVENTS: usize = 24;

/// The latency that is assigned to links whose latency does not affect the failure.
const DEFAULT_LATENCY_MS: u64 = 10;

/// Shortens long idle gaps by shifting all later events earlier.
pub fn close_gaps(search: &mut Search<'_>) -> Result<(), SimulationError> {
    let workload = search.workload();
    loop {
        let plan = search.plan().clone();
        // Keep the startup time of real programs. With less time, they fail in ways that are specific to a cluster that
        // has not formed yet.
        let mut times_ms = plan.event_times_ms();
        times_ms.extend((!search.trial.case.settings().needs_startup_time).then_some(0));
        times_ms.extend([plan.start_ms, plan.length_ms]);
        times_ms.sort_unstable();

        let gaps = times_ms.windows(2).filter(|pair| pair[1] - pair[0] > GAP_UNIT_MS);
        let shift_ms = |pair: &[u64]| (pair[1] - pair[0] - 1) / GAP_UNIT_MS * GAP_UNIT_MS;
        if search.try_candidates(gaps.map(|pair| shift_earlier(&plan, pair[1], shift_ms(pair), workload)))?.is_none() {
            return Ok(());
        }
    }
}

/// Shifts the plan's operations and faults earlier, to the start of the main phase.
pub fn shift_to_start(search: &Search<'_>, plan: &Plan) -> Plan {
    let first_event_ms = plan.event_times_ms().first().copied().unwrap_or(0);
    // Shift by whole seconds, so that events keep their phase relative to a server's once-per-second tasks.
    let shift_ms = first_event_ms.saturating_sub(plan.start_ms) / GAP_UNIT_MS * GAP_UNIT_MS;
    shift_earlier(plan, first_event_ms, shift_ms, search.workload())
}

/// Returns a plan in which every time at or after `from_ms` is `shift_ms` earlier. A fault that spans the gap becomes
/// shorter.
fn shift_earlier(plan: &Plan, from_ms: u64, shift_ms: u64, workload: &Workload) -> Plan {
    let shift_time = |ms: u64| if ms >= from_ms { ms - shift_ms } else { ms };
    let mut plan = plan.clone();
    plan.retime(shift_time);
    plan.start_ms = shift_time(plan.start_ms);
    truncate_plan(&plan, plan.length_ms, workload)
}

/// Resets the latencies and disks that do not matter, and moves the events apart. The quiet period is unchanged, because
/// even a correct system needs that time to converge.
pub fn tidy_up(search: &mut Search<'_>) -> Result<(), SimulationError> {
    let plan = search.plan().clone();
    // Real programs need the time before the main phase to start up.
    if plan.setup.is_empty() && plan.start_ms > 0 && !search.trial.case.settings().needs_startup_time {
        search.try_candidates(std::iter::once(Plan { start_ms: 0, ..plan }))?;
    }
    reset_latencies(search)?;
    reset_disks(search)?;
    space_out(search)
}

/// Delays each event in turn to a round time, as far from the previous event or response as the failure allows.
fn space_out(search: &mut Search<'_>) -> Result<(), SimulationError> {
    for index in 0.. {
        let plan = pin_to_recorded_times(search);
        let times_ms = plan.event_times_ms();
        if index >= times_ms.len() || times_ms.len() > MAX_SPACED_EVENTS || times_ms[index] >= plan.length_ms {
            break;
        }

        let at_ms = times_ms[index];
        let responses = search.trial.recording.history.events().filter(|event| event.kind != Kind::Invoke);
        let responses_ms = responses.map(|event| to_millis(event.time)).filter(|ms| *ms <= at_ms);
        let previous_ms = responses_ms.chain(times_ms[..index].iter().copied()).max();

        let delays_ms = SPACINGS_MS.into_iter().map(|spacing_ms| {
            let earliest_ms = previous_ms.map_or(0, |ms| ms + spacing_ms);
            at_ms.max(earliest_ms).next_multiple_of(spacing_ms) - at_ms
        });
        search.try_candidates(delays_ms.take_while(|ms| *ms > 0).map(|ms| with_delay(&plan, index, ms)))?;
    }
    Ok(())
}

/// Returns a plan in which entry `index` of [`Plan::event_times_ms`] and all later events happen `delay_ms` later.
/// Among events with the same time, faults come first.
fn with_delay(plan: &Plan, index: usize, delay_ms: u64) -> Plan {
    let length_ms = (plan.length_ms + delay_ms).next_multiple_of(SPACINGS_MS[0]);
    let mut earlier_times_ms = plan.event_times_ms()[..index].to_vec();

    let mut delayed_plan = plan.clone();
    delayed_plan.retime(|ms| match earlier_times_ms.iter().position(|earlier_ms| *earlier_ms == ms) {
        Some(position) => earlier_times_ms.remove(position),
        None if ms >= plan.length_ms => length_ms,
        None => ms + delay_ms,
    });
    delayed_plan
}

/// Resets as many links as possible to the default latency.
fn reset_latencies(search: &mut Search<'_>) -> Result<(), SimulationError> {
    let is_default = |plan: &Plan, ms: &Delay| {
        *ms == Delay::Fixed(DEFAULT_LATENCY_MS) || ms.max() == 0 && plan.deployment.has_local_network()
    };
    super::ddmin::ddmin(
        search,
        |plan| (0..plan.latencies.len()).filter(|index| !is_default(plan, &plan.latencies[*index].ms)).collect(),
        |plan, indices: &[usize]| {
            let mut plan = plan.clone();
            for index in indices {
                plan.latencies[*index].ms = Delay::Fixed(DEFAULT_LATENCY_MS);
            }
            plan
        },
    )
}

/// Resets as many slow disks as possible to the normal sync time.
fn reset_disks(search: &mut Search<'_>) -> Result<(), SimulationError> {
    super::ddmin::ddmin(
        search,
        |plan| plan.syncs_ms.keys().cloned().collect(),
        |plan, hosts: &[String]| {
            let mut plan = plan.clone();
            plan.syncs_ms.retain(|host, _| !hosts.contains(host));
            plan
        },
    )
}
