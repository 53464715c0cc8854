//! Merges overlapping faults. When overlapping faults cause a failure together, none can be removed alone, but a single
//! fault can replace them.

use std::mem::discriminant;

use netsplit_core::plan::Plan;
use netsplit_core::shrink::Search;
use netsplit_core::simulate::SimulationError;
use netsplit_nemesis::{Fault, Schedule, Step, Target};

/// Tries to merge faults that stop hosts in the same way at the same time. Tries all such groups at once, then each
/// group separately.
pub(super) fn merge_overlapping_stops(search: &mut Search<'_>) -> Result<(), SimulationError> {
    loop {
        let plan = search.plan().clone();
        let groups = overlapping_groups(&plan.schedule);
        let group_selections = groups.chunks(groups.len().max(1)).chain(groups.chunks(1));
        let schedules = group_selections
            .flat_map(|groups| MERGE_STRATEGIES.map(|strategy| merge_groups(&plan.schedule, groups, strategy)));
        if search.try_candidates(schedules.map(|schedule| Plan { schedule, ..plan.clone() }))?.is_none() {
            return Ok(());
        }
    }
}

/// Returns the schedule with each group of overlapping stop faults merged into a single fault.
pub(super) fn merge_all_groups(schedule: &Schedule) -> Schedule {
    merge_groups(schedule, &overlapping_groups(schedule), MERGE_STRATEGIES[0])
}

/// The functions that select the start time and the end time when two faults are merged.
type MergeStrategy = [fn(u64, u64) -> u64; 2];

/// The three intervals that a merged fault can cover:
///
/// 1. The time during which all hosts were down.
/// 2. The time from the last failure to the last recovery.
/// 3. The time during which any host was down.
const MERGE_STRATEGIES: [MergeStrategy; 3] = [[u64::max, u64::min], [u64::max, u64::max], [u64::min, u64::max]];

/// Returns the groups of stop faults (crashes, power losses or pauses) that are of the same kind and all overlap in
/// time.
fn overlapping_groups(schedule: &Schedule) -> Vec<Vec<&Step>> {
    let mut groups: Vec<Vec<&Step>> = Vec::new();
    for step in schedule.iter().filter(|step| stopped_hosts_mut(&mut step.fault.clone()).is_some()) {
        let overlaps_step = |other_step: &&Step| {
            discriminant(&other_step.fault) == discriminant(&step.fault)
                && step.at_ms < other_step.ends_ms()
                && other_step.at_ms < step.ends_ms()
        };
        match groups.iter_mut().find(|group| group.iter().all(overlaps_step)) {
            Some(group) => group.push(step),
            None => groups.push(vec![step]),
        }
    }
    groups.retain(|group| group.len() > 1);
    groups
}

fn stopped_hosts_mut(fault: &mut Fault) -> Option<&mut Vec<Target>> {
    match fault {
        Fault::Crash { hosts } | Fault::PowerLoss { hosts, .. } | Fault::Pause { hosts } => Some(hosts),
        _ => None,
    }
}

fn merge_groups(schedule: &Schedule, groups: &[Vec<&Step>], [select_start, select_end]: MergeStrategy) -> Schedule {
    let mut schedule = schedule.clone();
    for group in groups {
        let mut merged_step = group[0].clone();
        for other_step in &group[1..] {
            let ends_ms = select_end(merged_step.ends_ms(), other_step.ends_ms());
            merged_step.at_ms = select_start(merged_step.at_ms, other_step.at_ms);
            merged_step.lasts_ms = ends_ms - merged_step.at_ms;
            let merged_hosts = stopped_hosts_mut(&mut merged_step.fault).expect("a group has only stops");
            merged_hosts.retain(|host| !other_step.fault.targets().contains(host));
            merged_hosts.extend_from_slice(other_step.fault.targets());
        }
        schedule.retain(|step| !group.contains(&step));
        schedule.push(merged_step);
    }
    schedule.sort_by_key(|step| (step.at_ms, step.id));
    schedule
}

#[cfg(test)]
mod tests {
    use super::*;

    fn crash_step(id: u32, at_ms: u64, lasts_ms: u64, hosts: &[&str]) -> Step {
        let hosts = hosts.iter().map(|host| Target::Host((*host).to_owned())).collect();
        Step { id, at_ms, lasts_ms, mid_sync: false, fault: Fault::Crash { hosts } }
    }

    #[test]
    fn merges_only_overlapping_crashes() {
        let later_crash = crash_step(2, 450, 100, &["n3"]);
        let schedule =
            vec![crash_step(0, 100, 300, &["n1"]), crash_step(1, 200, 300, &["n1", "n2"]), later_crash.clone()];
        let expected = [(200, 200), (200, 300), (100, 400)]
            .map(|(at_ms, lasts_ms)| vec![crash_step(0, at_ms, lasts_ms, &["n1", "n2"]), later_crash.clone()]);
        assert_eq!(
            MERGE_STRATEGIES.map(|strategy| merge_groups(&schedule, &overlapping_groups(&schedule), strategy)),
            expected
        );
    }
}
