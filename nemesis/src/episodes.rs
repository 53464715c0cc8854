//! Generates the most common kind of schedule: a sequence of faults separated by fault-free periods.

use std::ops::RangeInclusive;

use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use crate::{Fault, Phase, Schedule, Step};

/// The time interval of one fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Episode {
    /// The start time, in milliseconds.
    pub(crate) at_ms: u64,
    /// The duration, in milliseconds.
    pub(crate) lasts_ms: u64,
}

/// Generates episodes that fill the main phase.
///
/// A long episode lasts 1 to 5 seconds and follows 1 to 4 fault-free seconds. In phases shorter than ten seconds, the
/// unit is a tenth of the phase instead of a second. One in three fault-free periods is replaced by a burst of short
/// episodes.
///
/// Short episodes matter because a fault does its damage when it starts or ends, by interrupting work in progress. A
/// process that restarts unnoticed, or a link that heals before a timeout, also produces states that a long fault never
/// does. Only a long fault leaves a node far behind, so short episodes never replace long episodes.
pub(crate) fn generate_episodes(rng: &mut ChaCha8Rng, phase: Phase) -> Vec<Episode> {
    let length_ms = phase.length_ms();
    let unit_ms = (length_ms / 10).clamp(1, 1000);
    let min_gap_ms = (unit_ms * u64::from(phase.calm_permille) / 1000).max(1);
    let mut episodes = Vec::new();
    let mut previous_end_ms = 0;
    loop {
        let at_ms = previous_end_ms + rng.random_range(min_gap_ms..=4 * min_gap_ms);
        let lasts_ms = rng.random_range(unit_ms..=5 * unit_ms);
        if at_ms + lasts_ms > length_ms {
            return episodes;
        }
        if rng.random_range(0..BURST_ONE_IN) == 0 {
            add_burst(rng, (previous_end_ms, at_ms), unit_ms, &mut episodes);
        }
        episodes.push(Episode { at_ms, lasts_ms });
        previous_end_ms = at_ms + lasts_ms;
    }
}

/// One in this many fault-free periods is replaced by a burst.
const BURST_ONE_IN: u32 = 3;

/// Appends short episodes between `from_ms` and `to_ms`. If the unit is one second, each episode and each gap lasts 50
/// to 800 ms.
fn add_burst(rng: &mut ChaCha8Rng, (from_ms, to_ms): (u64, u64), unit_ms: u64, episodes: &mut Vec<Episode>) {
    let short_range_ms = (unit_ms / 20).max(1)..=(unit_ms * 4 / 5).max(1);
    let mut at_ms = from_ms;
    loop {
        at_ms += rng.random_range(short_range_ms.clone());
        let lasts_ms = rng.random_range(short_range_ms.clone());
        if at_ms + lasts_ms >= to_ms {
            return;
        }
        episodes.push(Episode { at_ms, lasts_ms });
        at_ms += lasts_ms;
    }
}

/// Generates a schedule with one fault per episode.
pub fn fault_per_episode(
    rng: &mut ChaCha8Rng,
    phase: Phase,
    mut generate_fault: impl FnMut(&mut ChaCha8Rng) -> Fault,
) -> Schedule {
    let episodes = generate_episodes(rng, phase);
    into_schedule(episodes.into_iter().map(|Episode { at_ms, lasts_ms }| (at_ms, lasts_ms, generate_fault(rng))))
}

/// Like [`fault_per_episode`], but about half of the faults wait for a sync. Stopping a host does the most damage
/// during a sync.
pub(crate) fn fault_per_episode_mid_sync(
    rng: &mut ChaCha8Rng,
    phase: Phase,
    generate_fault: impl FnMut(&mut ChaCha8Rng) -> Fault,
) -> Schedule {
    let mut schedule = fault_per_episode(rng, phase, generate_fault);
    for step in &mut schedule {
        step.mid_sync = rng.random();
    }
    schedule
}

/// Converts `(start_ms, duration_ms, fault)` tuples to steps with sequential IDs.
pub(crate) fn into_schedule(faults: impl IntoIterator<Item = (u64, u64, Fault)>) -> Schedule {
    let steps = faults.into_iter().zip(0..);
    steps.map(|((at_ms, lasts_ms, fault), id)| Step { id, at_ms, lasts_ms, mid_sync: false, fault }).collect()
}

/// Generates consecutive faults until the phase ends. Each fault follows a gap, and then waits for its trigger, such as a
/// disk sync or a message in flight.
pub(crate) fn triggered_faults(
    rng: &mut ChaCha8Rng,
    phase: Phase,
    gap_ms: RangeInclusive<u64>,
    duration_range_ms: fn(&mut ChaCha8Rng) -> RangeInclusive<u64>,
    generate_fault: impl Fn(&mut ChaCha8Rng) -> Fault,
) -> Schedule {
    let mut faults = Vec::new();
    let mut end_ms = 0;
    loop {
        let at_ms = end_ms + rng.random_range(gap_ms.clone());
        let range_ms = duration_range_ms(rng);
        let lasts_ms = rng.random_range(range_ms);
        end_ms = at_ms + lasts_ms;
        if end_ms > phase.length_ms() {
            return into_schedule(faults).into_iter().map(|step| Step { mid_sync: true, ..step }).collect();
        }
        faults.push((at_ms, lasts_ms, generate_fault(rng)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::{rng, seconds};

    #[test]
    fn episodes_are_disjoint_vary_in_length_and_fit_the_phase() {
        for phase_secs in [1, 30, 300] {
            let mut all_episodes = Vec::new();
            for seed in 0..50 {
                let episodes = generate_episodes(&mut rng(seed), seconds(phase_secs));
                let end_times_ms: Vec<u64> = episodes.iter().map(|episode| episode.at_ms + episode.lasts_ms).collect();
                assert!(
                    episodes.iter().skip(1).zip(&end_times_ms).all(|(next, end)| next.at_ms > *end),
                    "{episodes:?}"
                );
                assert!(end_times_ms.iter().all(|end| *end <= phase_secs * 1000), "{episodes:?}");
                all_episodes.extend(episodes);
            }
            let unit_ms = 100 * phase_secs.min(10);
            let long_count = all_episodes.iter().filter(|episode| episode.lasts_ms >= unit_ms).count();
            assert!(all_episodes.iter().all(|episode| (1..=5 * unit_ms).contains(&episode.lasts_ms)));
            assert!(
                long_count > all_episodes.len() / 4 && long_count < all_episodes.len() * 3 / 4,
                "{long_count} of {} are long",
                all_episodes.len()
            );
        }
    }
}
