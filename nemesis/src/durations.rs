//! Stretches faults so that real servers have time to react. A failover, a lease or a lock timeout takes seconds, and
//! most ordinary partitions heal sooner.

use std::time::Duration;

use rand::RngExt;
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha8Rng;

use crate::application::{KILL_CHILD, RESET};
use crate::crash::{FAST_RESTART, STAGGERED_RESTART};
use crate::each_node::{ISOLATE_EACH, POWER_OFF_EACH};
use crate::interleave::INTERLEAVE;
use crate::operations::{REPLACE, ROLLING_DEPLOY};
use crate::power::BLACKOUT;
use crate::{Nemesis, Schedule, Step};

/// The boundaries of the duration ranges. Each range between two adjacent values is equally likely.
const DURATION_BOUNDARIES_MS: [u64; 9] = [100, 200, 400, 800, 1600, 3500, 7000, 15_000, 30_000];

/// The nemeses whose timing is essential and must not be changed.
const FIXED_TIMING_NEMESES: [&str; 12] = [
    crate::chain::CHAIN.name,
    crate::disk_speeds::DISK_SPEEDS.name,
    ISOLATE_EACH.name,
    POWER_OFF_EACH.name,
    RESET.name,
    KILL_CHILD.name,
    ROLLING_DEPLOY.name,
    REPLACE.name,
    FAST_RESTART.name,
    STAGGERED_RESTART.name,
    BLACKOUT.name,
    INTERLEAVE.name,
];

/// Varies the fault durations in a schedule that `nemesis` generated for a main phase of `phase_length`.
///
/// Two out of three faults get a new duration, either between 0.1 and 30 s or up to 2.5 times one of the server's
/// `timeouts`. Overlapping faults are stretched together, later faults are shifted, and faults that no longer fit are
/// dropped.
pub fn vary_durations(
    rng: &mut ChaCha8Rng,
    nemesis: &Nemesis,
    schedule: Schedule,
    timeouts: &[Duration],
    phase_length: Duration,
) -> Schedule {
    if FIXED_TIMING_NEMESES.contains(&nemesis.name) {
        return schedule;
    }
    let mut stretched_schedule = Schedule::new();
    let (mut old_end_ms, mut new_end_ms) = (0, 0);
    for episode in group_overlapping(schedule) {
        let (old_start_ms, new_start_ms) = (episode[0].at_ms, new_end_ms + episode[0].at_ms - old_end_ms);
        let Some(remaining_ms) = to_ms(phase_length).checked_sub(new_start_ms).filter(|remaining_ms| *remaining_ms > 0)
        else {
            break;
        };
        old_end_ms = end_ms(&episode);
        let old_duration_ms = (old_end_ms - old_start_ms).max(1);
        let new_duration_ms = random_duration_ms(rng, old_duration_ms, timeouts).clamp(1, remaining_ms);
        // Sometimes leave time to recover. A server that never recovers acknowledges no writes, so it cannot lose any.
        let recovery_ms =
            timeouts.choose(rng).filter(|_| rng.random()).map_or(0, |timeout| to_ms(*timeout).min(remaining_ms));
        new_end_ms = new_start_ms + new_duration_ms + recovery_ms;
        let rescale = |at_ms: u64| new_start_ms + (at_ms - old_start_ms) * new_duration_ms / old_duration_ms;
        stretched_schedule.extend(episode.into_iter().map(|step| Step {
            at_ms: rescale(step.at_ms),
            lasts_ms: (rescale(step.ends_ms()) - rescale(step.at_ms)).max(1),
            ..step
        }));
    }
    stretched_schedule
}

fn random_duration_ms(rng: &mut ChaCha8Rng, old_duration_ms: u64, timeouts: &[Duration]) -> u64 {
    match (rng.random_range(0..3), timeouts.choose(rng)) {
        (0, _) => old_duration_ms,
        (1, Some(timeout)) => to_ms(*timeout).saturating_mul(rng.random_range(90..=250)) / 100,
        _ => {
            let range_index = rng.random_range(1..DURATION_BOUNDARIES_MS.len());
            rng.random_range(DURATION_BOUNDARIES_MS[range_index - 1]..=DURATION_BOUNDARIES_MS[range_index])
        }
    }
}

/// Groups overlapping steps. No two groups overlap in time.
fn group_overlapping(mut schedule: Schedule) -> Vec<Schedule> {
    schedule.sort_by_key(|step| step.at_ms);
    let mut groups: Vec<Schedule> = Vec::new();
    for step in schedule {
        match groups.last_mut() {
            Some(group) if step.at_ms < end_ms(group) => group.push(step),
            _ => groups.push(vec![step]),
        }
    }
    groups
}

fn end_ms(steps: &[Step]) -> u64 {
    steps.iter().map(Step::ends_ms).max().unwrap_or(0)
}

pub(crate) fn to_ms(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::partition::PARTITION;
    use crate::swizzle::SWIZZLE;
    use crate::tests::{cluster, rng, seconds};

    fn generate_varied_schedules(nemesis: &Nemesis, timeouts: &[Duration]) -> Vec<Schedule> {
        let generate = |seed| (nemesis.schedule)(&mut rng(seed), &cluster(3), seconds(40));
        (0..200)
            .map(|seed| vary_durations(&mut rng(!seed), nemesis, generate(seed), timeouts, seconds(40).length))
            .collect()
    }

    fn count_with_duration(schedules: &[Schedule], duration_range_ms: std::ops::Range<u64>) -> usize {
        schedules.iter().flatten().filter(|step| duration_range_ms.contains(&step.lasts_ms)).count()
    }

    #[test]
    fn partition_durations_cover_all_ranges_and_favor_just_over_a_timeout() {
        let (without_timeouts, with_timeouts) = (
            generate_varied_schedules(&PARTITION, &[]),
            generate_varied_schedules(&PARTITION, &[Duration::from_secs(4)]),
        );
        assert!(
            DURATION_BOUNDARIES_MS
                .windows(2)
                .all(|range| count_with_duration(&without_timeouts, range[0]..range[1]) > 30)
        );
        let percent_over_timeout = |schedules: &[Schedule]| {
            100 * count_with_duration(schedules, 5000..10_000) / count_with_duration(schedules, 0..u64::MAX)
        };
        assert!(percent_over_timeout(&with_timeouts) > 2 * percent_over_timeout(&without_timeouts));
        assert!(with_timeouts.iter().all(|schedule| schedule.windows(2).all(|pair| pair[0].ends_ms() < pair[1].at_ms)));
    }

    #[test]
    fn faults_end_within_the_phase_and_fast_restarts_stay_short() {
        for nemesis in [PARTITION, SWIZZLE] {
            assert!(
                generate_varied_schedules(&nemesis, &[Duration::MAX]).iter().all(|schedule| end_ms(schedule) <= 40_000)
            );
        }
        assert_eq!(count_with_duration(&generate_varied_schedules(&FAST_RESTART, &[]), 100..u64::MAX), 0);
    }
}
