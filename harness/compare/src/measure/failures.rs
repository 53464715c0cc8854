//! Plans the runs in which a host or a region loses power while the clients send steady reads and updates.

use std::ops::Range;
use std::time::Duration;

use netsplit_nemesis::{Fault, Target};
use netsplit_workloads::PlannedOp;
use rand::Rng;

use super::client_view::ClientRegions;
use super::metrics::pause::{STEADY_KEYS, key_cycle};
use super::probes::{cut_off, set_faults};
use super::traffic::{Avoided, Planner};

/// The time between two of the updates whose survival shows the recovery point.
const EARLY_INTERVAL_MS: u64 = 100;

/// The updates that each region sends just before a loss, when they are most at risk.
const BURST_WRITES: u64 = 40;

/// How long a lost region outlives its links. A design that acknowledges a write before another region has it then loses
/// that write, however close the regions are.
const ISOLATED_MS: u64 = 5;

/// The timing of a failure.
#[derive(Clone, Copy)]
pub(super) struct Failure {
    pub(super) length: Duration,
    /// See [`super::metrics::pause::request_interval`].
    pub(super) interval: Duration,
}

pub(super) fn whole_ms(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}

pub(super) fn power_loss(hosts: &[String]) -> Fault {
    Fault::PowerLoss { hosts: hosts.iter().cloned().map(Target::Host).collect(), torn_permille: 0 }
}

/// Powers `hosts` off until the end of the run.
pub(super) fn plan_host_failure<'a>(mut planner: Planner<'a>, hosts: &'a [String], failure: Failure) -> ClientRegions {
    // The seeds meet different phases of the heartbeats.
    let failed_ms = whole_ms(key_cycle(failure.interval)) + planner.settle_ms() + planner.rng.random_range(0..200);
    let failed_ms = failed_ms.next_multiple_of(planner.case.tick_ms);
    let period_ms = failed_ms..failed_ms + whole_ms(failure.length);
    planner.avoided = Some(Avoided { hosts, period_ms: failed_ms..u64::MAX, is_isolated: false });
    send_steady_requests(&mut planner, &period_ms, failure.interval);

    set_faults(planner.case, vec![power_loss(hosts)], failed_ms, whole_ms(failure.length));
    finish_without_final_reads(planner, period_ms.end)
}

/// Cuts `hosts` off and powers them down. Every region's clients update many keys before that. At the end, while the hosts
/// are still down, the surviving regions are asked for each of these keys.
pub(super) fn plan_region_loss<'a>(mut planner: Planner<'a>, hosts: &'a [String], failure: Failure) -> ClientRegions {
    let exposure_ms = planner.convergence_ms() + 2 * planner.round_trip_ms();
    let lost_ms = 1000 + planner.settle_ms() + exposure_ms + planner.rng.random_range(0..=exposure_ms.max(200));
    let period_ms = lost_ms..lost_ms + whole_ms(failure.length);
    planner.avoided = Some(Avoided { hosts, period_ms: lost_ms..u64::MAX, is_isolated: false });
    let early_keys = send_early_writes(&mut planner, lost_ms);
    send_steady_requests(&mut planner, &period_ms, failure.interval);

    // Each client of a real program can be a process, so a few clients share the reads.
    let reads_per_client = if planner.case.cluster.is_some() { 8 } else { 1 };
    let mut survivors = planner.placement.nodes.clone();
    survivors.retain(|(node, _)| !hosts.contains(node));
    survivors.dedup_by_key(|(_, region)| *region);
    for (node, region) in survivors {
        for keys in early_keys.chunks(reads_per_client) {
            let to_read = |key: &usize| PlannedOp { at_ms: period_ms.end, node: node.clone(), op: planner.read(*key) };
            let script = keys.iter().map(to_read).collect();
            planner.add_session(region, script);
        }
    }

    let length_ms = period_ms.end + reads_per_client as u64 * planner.case.deadline_ms;
    // The partition also destroys the messages that are on their way out of the region.
    let mut faults = vec![cut_off(planner.case, hosts), power_loss(hosts)];
    faults.retain(|fault| !fault.is_noop());
    set_faults(planner.case, faults, lost_ms, length_ms - lost_ms);
    if let [_partition, power_loss] = &mut planner.case.plan.schedule[..] {
        power_loss.at_ms += ISOLATED_MS;
        power_loss.lasts_ms -= ISOLATED_MS;
    }
    finish_without_final_reads(planner, length_ms)
}

/// Updates a new key at a time until `lost_ms`, and returns the keys.
fn send_early_writes(planner: &mut Planner<'_>, lost_ms: u64) -> Vec<usize> {
    let burst_ms = planner.round_trip_ms() + 50;
    let burst = (1..=BURST_WRITES).map(|index| lost_ms - index * burst_ms / BURST_WRITES);
    let step_ms = usize::try_from(EARLY_INTERVAL_MS.max(lost_ms / 60)).unwrap_or(usize::MAX);
    let times: Vec<u64> = (0..lost_ms - burst_ms).step_by(step_ms).chain(burst).collect();
    let mut keys = Vec::new();
    for region in planner.placement.regions.with_clients() {
        for &at_ms in &times {
            let key = 2 * STEADY_KEYS as usize + keys.len();
            let op = planner.write(key);
            planner.send(at_ms, region, op);
            keys.push(key);
        }
    }
    keys
}

/// Sends a read and an update from each region in every interval, from shortly before the failure until its end. The
/// reads have their own keys, so a cache can serve them.
fn send_steady_requests(planner: &mut Planner<'_>, failure_ms: &Range<u64>, interval: Duration) {
    let key_count = STEADY_KEYS as usize;
    let first_ms = failure_ms.start.saturating_sub(whole_ms(key_cycle(interval)));
    let times = (first_ms..failure_ms.end).step_by(usize::try_from(whole_ms(interval)).unwrap_or(usize::MAX));
    for (index, at_ms) in times.enumerate() {
        for region in planner.placement.regions.with_clients() {
            let key = (index + region) % key_count;
            for op in [planner.write(key), planner.read(key_count + key)] {
                planner.send(at_ms, region, op);
            }
        }
    }
}

fn finish_without_final_reads(mut planner: Planner<'_>, length_ms: u64) -> ClientRegions {
    let spacing_ms = planner.case.deadline_ms + planner.round_trip_ms();
    planner.skip_final_reads();
    planner.finish(length_ms, spacing_ms)
}
