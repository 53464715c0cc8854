//! Faults that overlap do their harm together: none of them can be left out alone, but one can take their place.

use std::mem::discriminant;

use netsplit_nemesis::{Fault, Schedule, Step, Target};

use super::Search;
use crate::plan::Plan;
use crate::simulate::redis_kind::NoRedis;

/// Tries one fault in the place of several that stop hosts in the same way at the same time: for all such groups at once, then for each.
pub(super) fn stops(search: &mut Search<'_>) -> Result<(), NoRedis> {
    loop {
        let plan = search.plan().clone();
        let groups = groups(&plan.schedule);
        let choices = groups.chunks(groups.len().max(1)).chain(groups.chunks(1));
        let schedules = choices.flat_map(|groups| SPANS.map(|span| merged(&plan.schedule, groups, span)));
        if search.advance(schedules.map(|schedule| Plan { schedule, ..plan.clone() }))?.is_none() {
            return Ok(());
        }
    }
}

/// The schedule with one fault for each such group.
pub(super) fn all(schedule: &Schedule) -> Schedule {
    merged(schedule, &groups(schedule), SPANS[0])
}

/// Which of two beginnings is kept, and which of two ends.
type Span = [fn(u64, u64) -> u64; 2];

/// While all hosts were down, until the last was back, and while any was down.
const SPANS: [Span; 3] = [[u64::max, u64::min], [u64::max, u64::max], [u64::min, u64::max]];

/// Stops of one kind that have a moment in common.
fn groups(schedule: &Schedule) -> Vec<Vec<&Step>> {
    let mut groups: Vec<Vec<&Step>> = Vec::new();
    for step in schedule.iter().filter(|step| hosts(&mut step.fault.clone()).is_some()) {
        let meets = |other: &&Step| {
            discriminant(&other.fault) == discriminant(&step.fault)
                && step.at_ms < other.ends_ms()
                && other.at_ms < step.ends_ms()
        };
        match groups.iter_mut().find(|group| group.iter().all(meets)) {
            Some(group) => group.push(step),
            None => groups.push(vec![step]),
        }
    }
    groups.retain(|group| group.len() > 1);
    groups
}

#[deny(clippy::wildcard_enum_match_arm)]
fn hosts(fault: &mut Fault) -> Option<&mut Vec<Target>> {
    match fault {
        Fault::Crash { hosts } | Fault::PowerLoss { hosts, .. } | Fault::Pause { hosts } => Some(hosts),
        Fault::Cut { .. }
        | Fault::CutLinks { .. }
        | Fault::Isolate { .. }
        | Fault::OneWay { .. }
        | Fault::Flap { .. }
        | Fault::Amnesia { .. }
        | Fault::Interleave { .. }
        | Fault::Skew { .. }
        | Fault::Slow { .. }
        | Fault::Weather { .. }
        | Fault::Throttle { .. }
        | Fault::Disk { .. }
        | Fault::FlipBit { .. } => None,
    }
}

fn merged(schedule: &Schedule, groups: &[Vec<&Step>], [begins, ends]: Span) -> Schedule {
    let mut schedule = schedule.clone();
    for group in groups {
        let mut one = group[0].clone();
        for other in &group[1..] {
            let ends_ms = ends(one.ends_ms(), other.ends_ms());
            one.at_ms = begins(one.at_ms, other.at_ms);
            one.lasts_ms = ends_ms - one.at_ms;
            let all = hosts(&mut one.fault).expect("a group has only stops");
            all.retain(|host| !other.fault.targets().contains(host));
            all.extend_from_slice(other.fault.targets());
        }
        schedule.retain(|step| !group.contains(&step));
        schedule.push(one);
    }
    schedule.sort_by_key(|step| (step.at_ms, step.id));
    schedule
}

#[cfg(test)]
mod tests {
    use super::*;

    fn crash(id: u32, at_ms: u64, lasts_ms: u64, hosts: &[&str]) -> Step {
        let hosts = hosts.iter().map(|host| Target::Host((*host).to_owned())).collect();
        Step { id, at_ms, lasts_ms, mid_sync: false, fault: Fault::Crash { hosts } }
    }

    #[test]
    fn crashes_with_a_moment_in_common_become_one_and_others_stay() {
        let later = crash(2, 450, 100, &["n3"]);
        let schedule = vec![crash(0, 100, 300, &["n1"]), crash(1, 200, 300, &["n1", "n2"]), later.clone()];
        let expected = [(200, 200), (200, 300), (100, 400)]
            .map(|(at_ms, lasts_ms)| vec![crash(0, at_ms, lasts_ms, &["n1", "n2"]), later.clone()]);
        assert_eq!(SPANS.map(|span| merged(&schedule, &groups(&schedule), span)), expected);
    }
}
