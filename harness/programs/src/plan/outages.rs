//! Adjusts the generated faults of small clusters of real programs, so that few runs are wasted.

use std::time::Duration;

use netsplit_core::plan::to_millis;
use netsplit_nemesis::class::FaultClass;
use netsplit_nemesis::target::sample_hosts;
use netsplit_nemesis::{Fault, Schedule, Step, Target};
use rand_chacha::ChaCha8Rng;

/// The number of hosts up to which overlapping faults often leave no majority.
const MAX_SMALL_CLUSTER_HOSTS: usize = 3;

/// The percentage of the main phase during which a small cluster may have no majority.
const MAX_OUTAGE_PERCENT: u64 = 30;

/// The percentage of the main phase during which a cluster must be able to serve requests. A conclusive run needs half
/// as much.
const MIN_SERVING_PERCENT: u64 = 20;

/// The maximum number of gaps that are made between frequent restarts.
const MAX_GAPS: u64 = 3;

/// The resolution at which outages are measured. A fault is never shortened to less than this duration.
const SLOT_MS: u64 = 100;

/// Replaces each partition that has an empty side with a partition that isolates one of `hosts`.
pub(super) fn fill_empty_sides(schedule: &mut Schedule, hosts: &[String], rng: &mut ChaCha8Rng) {
    for step in schedule.iter_mut().filter(|step| step.fault.is_noop()) {
        if let Fault::Cut { sides, .. } | Fault::Flap { sides, .. } = &mut step.fault {
            let side = sample_hosts(rng, hosts, 1);
            let other_side = hosts.iter().filter(|host| !side.contains(host)).cloned().collect();
            *sides = vec![side, other_side];
        }
    }
    schedule.retain(|step| !step.fault.is_noop());
}

/// Shortens the faults that would leave a small cluster without a majority for too much of the main phase. A cluster
/// that is down acknowledges no writes, so it cannot lose any. The schedule must be sorted by start time.
pub(super) fn limit_outages(schedule: &mut Schedule, hosts: &[String], phase_length: Duration) {
    if hosts.len() > MAX_SMALL_CLUSTER_HOSTS {
        return;
    }
    let slot_count = to_millis(phase_length).div_ceil(SLOT_MS);
    let mut down_by_slot: Vec<u8> = (0..slot_count).map(|_| 0).collect();
    let mut slots_left = slot_count * MAX_OUTAGE_PERCENT / 100;
    for step in schedule {
        let (down, first_slot) = (unavailable_hosts(step, hosts), step.at_ms / SLOT_MS);
        let slots = down_by_slot.iter_mut().skip(usize::try_from(first_slot).unwrap_or(usize::MAX));
        for (slot, already_down) in (first_slot..step.ends_ms().div_ceil(SLOT_MS)).zip(slots) {
            if has_majority(*already_down, hosts) && !has_majority(*already_down | down, hosts) {
                if slots_left == 0 {
                    step.lasts_ms = (slot * SLOT_MS).saturating_sub(step.at_ms).max(SLOT_MS).min(step.lasts_ms);
                    break;
                }
                slots_left -= 1;
            }
            *already_down |= down;
        }
    }
}

/// Drops some restarts of a majority if a server that needs `startup_time` would hardly ever serve a request between
/// them. The first few restarts then each hit a working server, and the later restarts stay close together. The
/// schedule must be sorted by start time.
pub(super) fn leave_time_to_serve(
    schedule: &mut Schedule,
    hosts: &[String],
    phase_length: Duration,
    startup_time: Duration,
) {
    let length_ms = to_millis(phase_length);
    let min_serving_ms = length_ms * MIN_SERVING_PERCENT / 100;
    // `startup_time` is an upper bound, which can be far too generous.
    let restart_ms = to_millis(startup_time).min(length_ms / 4);
    let stops_majority = |step: &Step| step.fault.stops_processes() && 2 * step.fault.targets().len() >= hosts.len();

    let mut serving_ms = 0;
    let mut ready_at_ms = 0;
    for step in schedule.iter().filter(|step| stops_majority(step)) {
        serving_ms += step.at_ms.saturating_sub(ready_at_ms);
        ready_at_ms = ready_at_ms.max(step.ends_ms() + restart_ms);
    }
    if serving_ms + length_ms.saturating_sub(ready_at_ms) >= min_serving_ms {
        return;
    }

    // The server may spend at most half of the main phase on the restarts in the gaps.
    let gap_count = (length_ms / 2 / restart_ms.max(1)).clamp(1, MAX_GAPS);
    let mut gaps_left = gap_count;
    let mut gap_end_ms = 0;
    schedule.retain(|step| {
        if !stops_majority(step) {
            return true;
        }
        if step.at_ms < gap_end_ms {
            return false;
        }
        if gaps_left > 0 {
            gaps_left -= 1;
            gap_end_ms = step.ends_ms() + restart_ms + min_serving_ms / gap_count;
        }
        true
    });
}

fn has_majority(down: u8, hosts: &[String]) -> bool {
    2 * usize::try_from(down.count_ones()).unwrap_or(usize::MAX) < hosts.len()
}

/// Returns a bit mask of the hosts that `step` stops or separates from the other hosts. The bit after the last host
/// represents a host that is chosen during the run.
fn unavailable_hosts(step: &Step, hosts: &[String]) -> u8 {
    let bit_of = |name: &String| 1 << hosts.iter().position(|host| host == name).unwrap_or(hosts.len());
    if let Fault::Cut { sides, .. } = &step.fault {
        let smaller_side = sides.iter().min_by_key(|side| side.len());
        return smaller_side.into_iter().flatten().fold(0, |mask, host| mask | bit_of(host));
    }
    let class = step.fault.class();
    if !step.fault.stops_processes() && class != FaultClass::Pause && class != FaultClass::Partition {
        return 0;
    }
    step.fault.targets().iter().map(Target::to_string).fold(0, |mask, host| mask | bit_of(&host))
}

#[cfg(test)]
mod tests {
    use netsplit_core::plan::faults::generate_schedule;
    use netsplit_nemesis::crash::CRASH;
    use netsplit_nemesis::partition::{BRIDGE, PARTITION};
    use netsplit_nemesis::power::BLACKOUT;
    use netsplit_nemesis::{Cluster, Nemesis};
    use netsplit_runtime::node::rng::labeled_rng;

    use super::*;

    const PHASE_LENGTH: Duration = Duration::from_secs(30);

    fn generate(seed: u64, nemesis: &Nemesis, host_count: usize) -> (Schedule, Vec<String>) {
        let nodes: Vec<String> = (1..=host_count).map(|number| format!("n{number}")).collect();
        let cluster = Cluster { nodes: nodes.clone(), redis: None, leads: false };
        (generate_schedule(seed, &[(nemesis, 1000)], &cluster, PHASE_LENGTH, Some(&[])), nodes)
    }

    #[test]
    fn every_partition_of_two_hosts_separates_them() {
        for (nemesis, seed) in [PARTITION, BRIDGE].iter().flat_map(|nemesis| (0..50).map(move |seed| (nemesis, seed))) {
            let (mut schedule, hosts) = generate(seed, nemesis, 2);
            let step_count = schedule.len();
            fill_empty_sides(&mut schedule, &hosts, &mut labeled_rng(seed, "test"));
            assert_eq!(schedule.len(), step_count);
            assert!(schedule.iter().all(|step| step.fault.blocks(&step.fault.resolve_targets(None), "n1", "n2")));
        }
    }

    #[test]
    fn blackouts_leave_a_slow_server_time_to_serve() {
        for (host_count, seed) in [1, 3, 5].into_iter().flat_map(|count| (0..20).map(move |seed| (count, seed))) {
            let (original, hosts) = generate(seed, &BLACKOUT, host_count);
            let adjust = |startup_ms| {
                let mut schedule = original.clone();
                leave_time_to_serve(&mut schedule, &hosts, PHASE_LENGTH, Duration::from_millis(startup_ms));
                schedule
            };
            assert_eq!(adjust(100), original);

            let schedule = adjust(3000);
            assert_eq!(schedule[0], original[0]);
            assert_eq!(schedule.last(), original.last());
            assert!(schedule[..4].windows(2).all(|pair| pair[1].at_ms >= pair[0].ends_ms() + 5000), "{schedule:?}");
        }
    }

    #[test]
    fn a_small_cluster_keeps_its_majority_for_most_of_the_run_and_all_of_its_faults() {
        for (host_count, seed) in [1, 3].into_iter().flat_map(|count| (0..100).map(move |seed| (count, seed))) {
            let (original, hosts) = generate(seed, &CRASH, host_count);
            let mut schedule = original.clone();
            limit_outages(&mut schedule, &hosts, PHASE_LENGTH);
            let is_outage = |step: &&Step| 2 * step.fault.targets().len() > host_count;
            let outage_ms: u64 = schedule.iter().filter(is_outage).map(|step| step.lasts_ms).sum();
            assert!(outage_ms < 11_000, "seed {seed}: {outage_ms} ms");
            for (before, after) in original.iter().zip(&schedule) {
                assert_eq!((before.at_ms, &before.fault), (after.at_ms, &after.fault));
                assert!(is_outage(&before) || before == after);
            }
        }
    }
}
