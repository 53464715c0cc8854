//! Chooses the nemeses for each visit to a workload, among the nemeses that the system claims to tolerate.

use netsplit_nemesis::application::{BLACK_HOLE, RESET};
use netsplit_nemesis::crash::{CRASH, FAST_RESTART, STAGGERED_RESTART};
use netsplit_nemesis::depose::DEPOSE;
use netsplit_nemesis::disk::FAILED_SYNC;
use netsplit_nemesis::idle_periods::IDLE_PERIODS;
use netsplit_nemesis::interleave::INTERLEAVE;
use netsplit_nemesis::leader::LEADER;
use netsplit_nemesis::message_faults::LATE_MESSAGES;
use netsplit_nemesis::mid_message::{MID_MESSAGE, MID_MESSAGE_CRASH};
use netsplit_nemesis::mid_write::MID_WRITE;
use netsplit_nemesis::partition::PARTITION;
use netsplit_nemesis::pause::PAUSE;
use netsplit_nemesis::power::{BLACKOUT, POWER_LOSS};
use netsplit_nemesis::skew::SKEW;
use netsplit_nemesis::swarm::SWARM;
use netsplit_nemesis::uneven_disks::{BUSY_DISKS, UNEVEN_DISKS};
use netsplit_nemesis::{NONE, Nemesis};
use netsplit_runtime::system::{Offer, System};

use super::required_faults;
use crate::plan::faults::is_mixed_by_default;
use crate::registry::Registry;

/// The faults for the first visits to a workload, in order:
///
/// - Partitions and crashes, which most systems are expected to tolerate.
/// - Slow disks, which expose nodes that do not wait for a sync.
/// - Blackouts, which expose premature acknowledgments.
/// - Faults in the middle of a write, which leave the write on only a few nodes.
/// - Power loss and pauses, which expose nodes that assume no time has passed. Connections also break or fall silent.
///
/// The number of entries is odd, so that each entry runs with both fast and slow disks.
pub(super) const INITIAL_FAULTS: &[&[Nemesis]] =
    &[&[PARTITION, CRASH], &[UNEVEN_DISKS, SKEW], &[BLACKOUT], &[MID_WRITE], &[POWER_LOSS, PAUSE, RESET, BLACK_HOLE]];

/// The faults for the first visits in a system with a leader. Repeated leader changes replace the slow disks. `DEPOSE`
/// and `BLACKOUT` appear twice because they expose election bugs.
const INITIAL_LEADER_FAULTS: &[&[Nemesis]] = &[
    &[PARTITION, CRASH],
    &[DEPOSE],
    &[BLACKOUT],
    &[MID_WRITE],
    &[DEPOSE, SKEW],
    &[POWER_LOSS, PAUSE, RESET, BLACK_HOLE],
    &[BLACKOUT],
];

/// The targeted faults for later visits:
///
/// - Faults between two protocol steps, including during idle periods in which no client overwrites an unfinished
///   write.
/// - Messages that arrive after the receiver has stopped expecting them.
/// - Disks that lose data after a failed sync.
/// - Processes that restart before their failure is detected.
/// - No faults, in which case every request must receive a response.
const TARGETED_FAULTS: &[&[Nemesis]] = &[
    &[MID_MESSAGE, IDLE_PERIODS],
    &[LATE_MESSAGES, FAST_RESTART, IDLE_PERIODS],
    &[FAILED_SYNC, POWER_LOSS],
    &[FAST_RESTART, IDLE_PERIODS],
    &[MID_MESSAGE],
    &[NONE],
];

/// The faults for a system whose strongest guarantee holds under crashes but not under partitions.
const CRASH_ONLY_FAULTS: &[&[Nemesis]] = &[
    &[CRASH],
    &[MID_MESSAGE_CRASH],
    &[POWER_LOSS, SKEW],
    &[MID_MESSAGE_CRASH, IDLE_PERIODS],
    &[BLACKOUT],
    &[FAST_RESTART, IDLE_PERIODS],
    &[NONE],
    &[SWARM],
];

/// The faults for real servers, one entry per visit. Each run takes seconds, so the faults that break the most servers
/// come first. The number of entries is odd, so that each entry runs with and without `interleave`.
const SERVER_FAULTS: &[&[Nemesis]] = &[
    &[PARTITION, CRASH],
    &[POWER_LOSS],
    &[PARTITION],
    &[NONE],
    &[STAGGERED_RESTART],
    &[PAUSE],
    &[LEADER],
    &[BLACKOUT, BUSY_DISKS],
    &[MID_MESSAGE],
    &[UNEVEN_DISKS, SKEW],
    &[SWARM],
    &[MID_WRITE],
    &[DEPOSE],
    &[LATE_MESSAGES, FAST_RESTART, IDLE_PERIODS],
    &[FAILED_SYNC, POWER_LOSS, PAUSE],
];

/// Returns the nemeses for a real server. Transaction anomalies can take thousands of commits to appear, and a server
/// commits little under faults. A transactional server therefore runs without faults on the second and third of every
/// four visits.
pub(super) fn server_nemeses(system: &System, visit_index: u64) -> String {
    let visit_index = match (system.offers.contains(&Offer::Transactions), visit_index % 4) {
        (true, 1 | 2) => return NONE.name.to_owned(),
        (true, _) => visit_index / 2,
        (false, _) => visit_index,
    };
    let index = usize::try_from(visit_index % SERVER_FAULTS.len() as u64).expect("the index is small");
    join_tolerated_nemeses(system, &[], SERVER_FAULTS[index].iter())
}

/// The table that supplies the faults for a visit.
#[derive(Clone, Copy)]
enum FaultSource {
    /// Uses [`INITIAL_FAULTS`] or [`INITIAL_LEADER_FAULTS`].
    Initial,
    /// Uses [`TARGETED_FAULTS`].
    Targeted,
    /// Uses a random mix of all faults that the system tolerates.
    Swarm,
}

/// The fault sources for a system with few workloads. Each workload first runs all the initial faults, and then repeats
/// this cycle.
const SOURCES_FOR_FEW_WORKLOADS: [FaultSource; 4] =
    [FaultSource::Swarm, FaultSource::Targeted, FaultSource::Initial, FaultSource::Targeted];

/// The fault sources for a system with many workloads, where a range of seeds visits each workload only a few times.
/// The first row applies to the early visits, and the second row then repeats.
const SOURCES_FOR_MANY_WORKLOADS: [[FaultSource; 6]; 2] = [
    [
        FaultSource::Initial,
        FaultSource::Initial,
        FaultSource::Targeted,
        FaultSource::Initial,
        FaultSource::Initial,
        FaultSource::Targeted,
    ],
    [
        FaultSource::Swarm,
        FaultSource::Initial,
        FaultSource::Swarm,
        FaultSource::Initial,
        FaultSource::Swarm,
        FaultSource::Targeted,
    ],
];

/// Returns the nemeses for a workload that has been visited `prior_visits` times, limited to the `required` faults and
/// those that the system claims to tolerate.
///
/// Adjacent workloads start with different faults, because a short range of seeds may visit each workload only once.
/// Every other visit uses uneven disk speeds, which exposes nodes that do not wait for a sync. The remaining visits use
/// fast disks and complete more operations. A system with a leader gets slightly slower disks only together with power
/// loss, because a leader that waits for its disk sends late heartbeats.
pub(super) fn nemeses_for_visit(
    registry: &Registry,
    system: &System,
    prior_visits: u64,
    slot: usize,
    has_many_workloads: bool,
) -> String {
    let required = required_faults(registry, system);
    let prior_visits = usize::try_from(prior_visits).unwrap_or(usize::MAX / 2);
    if let Some(index) = crash_only_index(system, required, prior_visits, slot) {
        return join_tolerated_nemeses(system, required, CRASH_ONLY_FAULTS[index % CRASH_ONLY_FAULTS.len()].iter());
    }
    let initial_faults = if system.leads { INITIAL_LEADER_FAULTS } else { INITIAL_FAULTS };
    let (source, index) = match prior_visits.checked_sub(initial_faults.len()) {
        later_visits if has_many_workloads => {
            (SOURCES_FOR_MANY_WORKLOADS[usize::from(later_visits.is_some())][prior_visits % 6], prior_visits)
        }
        None => (FaultSource::Initial, prior_visits),
        Some(later_visits) => match SOURCES_FOR_FEW_WORKLOADS[later_visits % 4] {
            FaultSource::Initial => (FaultSource::Initial, later_visits / 4 + 1),
            source => (source, later_visits / 2),
        },
    };
    let tolerated_fault_sets =
        || TARGETED_FAULTS.iter().copied().filter(|faults| tolerates_all(system, required, faults.iter()));
    let faults: &[Nemesis] = match source {
        FaultSource::Initial => initial_faults[(index + slot) % initial_faults.len()],
        FaultSource::Targeted => {
            tolerated_fault_sets().nth((index + slot) % tolerated_fault_sets().count().max(1)).unwrap_or(&[SWARM])
        }
        FaultSource::Swarm => &[SWARM],
    };
    if has_family(faults, "none") {
        return NONE.name.to_owned();
    }
    let (has_power_loss, has_slow_fault) = (has_family(faults, "power-loss"), has_family(faults, "slow"));
    let disk_nemesis = if system.leads {
        has_power_loss.then_some(&BUSY_DISKS)
    } else {
        ((prior_visits + slot) % 2 == 1 && !has_slow_fault).then_some(&UNEVEN_DISKS)
    };
    // Nodes that communicate only with Redis exchange no messages that could be delayed, so pause the nodes instead.
    let pause_nemesis = (system.redis.is_some() && has_family(faults, "reordering")).then_some(&PAUSE);
    let faults =
        faults.iter().filter(|nemesis| nemesis.families.iter().all(|family| is_mixed_by_default(registry, family)));
    join_tolerated_nemeses(system, required, faults.chain(pause_nemesis).chain(disk_nemesis))
}

/// Adds the `interleave` nemesis on odd seeds, so that every other run of real programs varies the thread order.
pub(super) fn with_interleaving(system: &System, seed: u64, nemeses: String) -> String {
    let has_threads = system.claim_under(INTERLEAVE.families).is_some();
    match nemeses.as_str() {
        _ if !has_threads || seed.is_multiple_of(2) => nemeses,
        "none" => INTERLEAVE.name.to_owned(),
        _ => format!("{nemeses},{}", INTERLEAVE.name),
    }
}

/// Joins the names of the nemeses that are `required` or that the system claims to tolerate. Falls back to a swarm if none
/// remain, unless the swarm would have none of the required faults.
pub(super) fn join_tolerated_nemeses<'n>(
    system: &System,
    required: &'n [Nemesis],
    candidates: impl Iterator<Item = &'n Nemesis>,
) -> String {
    let mut chosen: Vec<&Nemesis> = Vec::new();
    for nemesis in candidates {
        if tolerates_all(system, required, chosen.iter().copied().chain([nemesis])) {
            chosen.push(nemesis);
        }
    }

    if chosen.iter().all(|nemesis| nemesis.families.is_empty()) {
        let is_claimed = |nemesis: &Nemesis| system.claim_under(nemesis.families).is_some();
        if required.is_empty() || required.iter().any(is_claimed) {
            return SWARM.name.to_owned();
        }
        chosen = required.iter().collect();
    }
    chosen.iter().map(|nemesis| nemesis.name).collect::<Vec<_>>().join(",")
}

/// Returns whether a single claim of the system covers all of `nemeses`, apart from the `required` faults.
pub(super) fn tolerates_all<'n>(
    system: &System,
    required: &[Nemesis],
    nemeses: impl Iterator<Item = &'n Nemesis>,
) -> bool {
    let families = nemeses.flat_map(|nemesis| nemesis.families.iter().copied());
    let families: Vec<&str> = families.filter(|family| !has_family(required, family)).collect();
    system.claim_under(&families).is_some()
}

/// Returns an index into [`CRASH_ONLY_FAULTS`] if this visit uses crash-only faults. That applies to every visit if the
/// system gets no partitions, and to two of every three visits if it guarantees less under partitions.
fn crash_only_index(system: &System, required: &[Nemesis], visit_index: usize, slot: usize) -> Option<usize> {
    let claim_for = |nemesis: &Nemesis| system.claim_under(nemesis.families);
    let crash_claim = claim_for(&CRASH)?;
    match claim_for(&PARTITION) {
        None if required.is_empty() => Some(visit_index + slot),
        Some(partition_claim) if std::ptr::eq(crash_claim, partition_claim) => None,
        _ => (!visit_index.is_multiple_of(3)).then(|| visit_index - visit_index / 3 - 1),
    }
}

fn has_family(faults: &[Nemesis], family: &str) -> bool {
    faults.iter().any(|nemesis| nemesis.families.contains(&family))
}
