//! Chooses the workload and the faults for each seed when a command names only the system. All chosen faults are ones
//! that the system claims to tolerate.
//!
//! A bug often appears only with a specific workload and a specific kind of fault. Consecutive seeds therefore rotate
//! through all workloads, and each *visit* to a workload uses different faults: partitions and crashes, slow disks or
//! repeated leader failures, power loss on most nodes at once, partitions in the middle of writes and messages, delayed
//! messages, or no faults. Later visits also use a random mix for each seed. An application instead gets one
//! scenario of a few faults per seed.

use std::time::Duration;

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
use netsplit_runtime::system::{Level, Offer, System};
use netsplit_workloads::counter::{COUNTER, COUNTER_RETARGET};
use netsplit_workloads::lock::{LOCK, LOCK_DELETE};
use netsplit_workloads::{Workload, set_rmw};

use super::application::SeedScenario;
use super::faults::lead_in;
use crate::builtin::APPLICATION;
use crate::plan::Config;
use crate::registry::Registry;

/// Returns the workload name and the comma-separated nemesis names for `seed`. The values in `overrides` override the
/// rotation.
pub fn choose_workload_and_nemeses(
    registry: &Registry,
    system: &System,
    seed: u64,
    overrides: (Option<&str>, Option<&str>),
) -> (String, String) {
    let rotation = workload_rotation(registry, system);
    let rotation_len = rotation.len().max(1) as u64;
    let slot = usize::try_from(seed % rotation_len).expect("there are few workloads");
    // If the system supports no workload, the error is reported when the plan is generated.
    let workload_name =
        rotation.get(slot).map_or_else(|| Config::default().workload, |workload| workload.name.to_owned());
    let count_slots =
        |rotation: &[&Workload]| rotation.iter().filter(|workload| workload.name == workload_name).count() as u64;
    let (visit_index, slot) = if overrides.0.is_some() {
        (seed, 0)
    } else {
        (seed / rotation_len * count_slots(&rotation) + count_slots(&rotation[..slot]), slot)
    };
    let workload_name = substitute_extended_workload(registry, system, &workload_name, visit_index);
    let has_many_workloads = rotation.len() >= INITIAL_FAULTS.len();
    let is_server = registry.deployment().settings().uses_server_fault_mix;
    let select_nemeses = || {
        if is_server {
            server_nemeses(system, visit_index)
        } else {
            nemeses_for_visit(system, visit_index, slot, has_many_workloads)
        }
    };
    let default_nemeses = || {
        if uses_application_faults(registry) {
            APPLICATION.name.to_owned()
        } else {
            with_interleaving(system, seed, select_nemeses())
        }
    };
    (overrides.0.map_or(workload_name, str::to_owned), overrides.1.map_or_else(default_nemeses, str::to_owned))
}

/// Returns whether the default faults are the scenarios of the `application` nemesis.
pub fn uses_application_faults(registry: &Registry) -> bool {
    registry.cluster().is_some_and(|cluster| cluster.application.topology.is_some())
}

/// Returns the default length of the main phase for the seed's `nemeses`, which are separated by commas.
pub fn default_duration(registry: &Registry, system: &System, seed: u64, nemeses: &str) -> Duration {
    match registry.cluster() {
        Some(cluster) if nemeses == APPLICATION.name => {
            SeedScenario::choose(seed, cluster, system, &cluster.all_nodes()).preferred_length(lead_in(registry))
        }
        _ => Config::default().time_limit + lead_in(registry),
    }
}

/// Adds the `interleave` nemesis on odd seeds, so that every other run of real programs varies the thread order.
fn with_interleaving(system: &System, seed: u64, nemeses: String) -> String {
    let has_threads = system.claim_under(INTERLEAVE.families).is_some();
    match nemeses.as_str() {
        _ if !has_threads || seed.is_multiple_of(2) => nemeses,
        "none" => INTERLEAVE.name.to_owned(),
        _ => format!("{nemeses},{}", INTERLEAVE.name),
    }
}

#[doc(hidden)]
pub use crate::compat::in_plan_default_mix::*;
#[doc(hidden)]
pub use choose_workload_and_nemeses as suited;

/// Returns the extended version of the workload `name` if it is due on this visit and the system supports it. Otherwise
/// returns `name`.
fn substitute_extended_workload(registry: &Registry, system: &System, name: &str, visit_index: u64) -> String {
    let is_due = |(base_workload, extended_workload, due_visit): &&(Workload, Workload, u64)| {
        base_workload.name == name
            && visit_index % 3 == *due_visit
            && registry.check_supported(extended_workload, system).is_ok()
    };
    EXTENDED_WORKLOADS.iter().find(is_due).map_or(name, |(_, extended_workload, _)| extended_workload.name).to_owned()
}

/// Each entry lists a base workload, its extended version with additional operations, and the visit (modulo 3) on which
/// the extended version runs.
const EXTENDED_WORKLOADS: [(Workload, Workload, u64); 2] = [(COUNTER, COUNTER_RETARGET, 2), (LOCK, LOCK_DELETE, 1)];

/// Returns the order in which workloads rotate. For a transactional system, every other entry is a transaction
/// workload.
fn workload_rotation(registry: &Registry, system: &System) -> Vec<&'static Workload> {
    let workloads = rotated_workloads(registry, system);
    if !system.claims.iter().any(|claim| claim.level == Level::Serializable) {
        return workloads;
    }
    let (txn_workloads, other_workloads): (Vec<_>, Vec<_>) =
        workloads.iter().copied().partition(|workload| workload.needs.contains(&Offer::Transactions));
    if txn_workloads.is_empty() || other_workloads.is_empty() {
        return workloads;
    }
    txn_workloads
        .iter()
        .copied()
        .cycle()
        .zip(other_workloads)
        .flat_map(|(txn_workload, other_workload)| [txn_workload, other_workload])
        .collect()
}

/// The workloads that have no slot in the rotation. [`set_rmw`] tests an application on top of a store. The other two
/// are extended workloads, which share the slot of their base workload because they perform fewer of its operations.
const EXCLUDED_FROM_ROTATION: [&str; 3] = [set_rmw::SET_RMW.name, COUNTER_RETARGET.name, LOCK_DELETE.name];

/// Returns the workloads in the rotation: those that the system supports, that a correct implementation passes, and
/// that exercise their target behavior often enough.
pub fn rotated_workloads(registry: &Registry, system: &System) -> Vec<&'static Workload> {
    let is_included = |workload: &&&Workload| {
        registry.check_supported(workload, system).is_ok() && !EXCLUDED_FROM_ROTATION.contains(&workload.name)
    };
    registry.workloads().iter().filter(is_included).copied().collect()
}

/// The faults for the first visits to a workload, in order:
///
/// - Partitions and crashes, which most systems are expected to tolerate.
/// - Slow disks, which expose nodes that do not wait for a sync.
/// - Blackouts, which expose premature acknowledgments.
/// - Faults in the middle of a write, which leave the write on only a few nodes.
/// - Power loss and pauses, which expose nodes that assume no time has passed.
///
/// The number of entries is odd, so that each entry runs with both fast and slow disks.
const INITIAL_FAULTS: &[&[Nemesis]] =
    &[&[PARTITION, CRASH], &[UNEVEN_DISKS, SKEW], &[BLACKOUT], &[MID_WRITE], &[POWER_LOSS, PAUSE]];

/// The faults for the first visits in a system with a leader. Repeated leader changes replace the slow disks. `DEPOSE`
/// and `BLACKOUT` appear twice because they expose election bugs.
const INITIAL_LEADER_FAULTS: &[&[Nemesis]] =
    &[&[PARTITION, CRASH], &[DEPOSE], &[BLACKOUT], &[MID_WRITE], &[DEPOSE, SKEW], &[POWER_LOSS, PAUSE], &[BLACKOUT]];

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
fn server_nemeses(system: &System, visit_index: u64) -> String {
    let visit_index = match (system.offers.contains(&Offer::Transactions), visit_index % 4) {
        (true, 1 | 2) => return NONE.name.to_owned(),
        (true, _) => visit_index / 2,
        (false, _) => visit_index,
    };
    let index = usize::try_from(visit_index % SERVER_FAULTS.len() as u64).expect("the index is small");
    join_tolerated_nemeses(system, SERVER_FAULTS[index].iter())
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

/// Returns the default nemeses under which a campaign runs each workload of `system`: a swarm of the tolerated faults,
/// plus the faults that swarms never select.
pub fn campaign_nemeses(system: &System) -> Vec<String> {
    let non_swarm_nemeses: &[&str] =
        if system.leads { &["depose", "blackout,busy-disks"] } else { &["partition,uneven-disks"] };
    [SWARM.name].iter().chain(non_swarm_nemeses).map(|names| (*names).to_owned()).collect()
}

/// Returns the default nemeses of a campaign for `system` in `registry`.
pub fn default_campaign_nemeses(registry: &Registry, system: &System) -> Vec<String> {
    if uses_application_faults(registry) { vec![APPLICATION.name.to_owned()] } else { campaign_nemeses(system) }
}

/// Returns the nemeses for a workload that has been visited `prior_visits` times, limited to the faults that the system
/// claims to tolerate.
///
/// Adjacent workloads start with different faults, because a short range of seeds may visit each workload only once.
/// Every other visit uses uneven disk speeds, which exposes nodes that do not wait for a sync. The remaining visits use
/// fast disks and complete more operations. A system with a leader gets slightly slower disks only together with power
/// loss, because a leader that waits for its disk sends late heartbeats.
fn nemeses_for_visit(system: &System, prior_visits: u64, slot: usize, has_many_workloads: bool) -> String {
    let prior_visits = usize::try_from(prior_visits).unwrap_or(usize::MAX / 2);
    if let Some(index) = crash_only_index(system, prior_visits, slot) {
        return join_tolerated_nemeses(system, CRASH_ONLY_FAULTS[index % CRASH_ONLY_FAULTS.len()].iter());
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
    let tolerated_fault_sets = || TARGETED_FAULTS.iter().copied().filter(|faults| tolerates_all(system, faults.iter()));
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
    join_tolerated_nemeses(system, faults.iter().chain(pause_nemesis).chain(disk_nemesis))
}

/// Joins the names of the nemeses that the system claims to tolerate. Falls back to a swarm if none remain.
fn join_tolerated_nemeses<'n>(system: &System, candidates: impl Iterator<Item = &'n Nemesis>) -> String {
    let mut tolerated_nemeses: Vec<&Nemesis> = Vec::new();
    for nemesis in candidates {
        if tolerates_all(system, tolerated_nemeses.iter().copied().chain([nemesis])) {
            tolerated_nemeses.push(nemesis);
        }
    }
    if tolerated_nemeses.iter().all(|nemesis| nemesis.families.is_empty()) {
        return SWARM.name.to_owned();
    }
    tolerated_nemeses.iter().map(|nemesis| nemesis.name).collect::<Vec<_>>().join(",")
}

/// Returns whether a single claim of the system covers all of `nemeses`.
fn tolerates_all<'n>(system: &System, nemeses: impl Iterator<Item = &'n Nemesis>) -> bool {
    let families: Vec<&str> = nemeses.flat_map(|nemesis| nemesis.families.iter().copied()).collect();
    system.claim_under(&families).is_some()
}

/// Returns an index into [`CRASH_ONLY_FAULTS`] if this visit uses crash-only faults. That applies to every visit if the
/// system guarantees nothing under partitions, and to two of every three visits if it guarantees less under partitions.
fn crash_only_index(system: &System, visit_index: usize, slot: usize) -> Option<usize> {
    let claim_for = |nemesis: &Nemesis| system.claim_under(nemesis.families);
    let crash_claim = claim_for(&CRASH)?;
    match claim_for(&PARTITION) {
        None => Some(visit_index + slot),
        Some(partition_claim) if std::ptr::eq(crash_claim, partition_claim) => None,
        Some(_) => (!visit_index.is_multiple_of(3)).then(|| visit_index - visit_index / 3 - 1),
    }
}

fn has_family(faults: &[Nemesis], family: &str) -> bool {
    faults.iter().any(|nemesis| nemesis.families.contains(&family))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use netsplit_runtime::system::Claim;

    use super::*;
    use crate::plan::case::Case;
    use netsplit_systems::catalog::SYSTEMS;

    #[test]
    fn default_faults_stay_within_each_systems_claims() {
        let registry = Registry::builtin();
        for system in SYSTEMS {
            for seed in 0..20 {
                let (workload, nemesis) = choose_workload_and_nemeses(&registry, system, seed, (None, None));
                let config = Config { system: system.name.into(), workload, nemesis, ..Config::default() };
                let case = Case::generate(seed, &config, &registry);
                let case = case.unwrap_or_else(|error| panic!("{}, seed {seed}: {error}", system.name));
                assert!(!case.has_unclaimed_faults(), "{}, seed {seed}: {:?}", system.name, case.unclaimed_families());
            }
        }
    }

    #[test]
    fn single_workload_system_sees_all_tolerated_faults_in_forty_seeds() {
        let (registry, system) = (Registry::builtin(), &netsplit_systems::leader::LEADER);
        let choices: Vec<_> =
            (0..40).map(|seed| choose_workload_and_nemeses(&registry, system, seed, (None, None)).1).collect();
        let count_choices = |name: &str| choices.iter().filter(|names| names.split(',').next() == Some(name)).count();
        assert!(
            ["mid-message", "late", "fast-restart", "none"].iter().all(|name| count_choices(name) > 0),
            "{choices:?}"
        );
        assert!(count_choices("depose") >= 4, "{choices:?}");
    }

    #[test]
    fn crash_tolerant_system_mostly_gets_crash_only_faults() {
        let (registry, system) = (Registry::builtin(), &netsplit_systems::shortener::atomic_commit::THREE_PHASE_COMMIT);
        let crash_families = ["none", "crash", "power-loss", "skew"];
        let is_crash_only = |names: &String| {
            let nemeses = registry.parse_nemesis_list(names).expect("the names are known");
            let mut families = nemeses.iter().flat_map(|nemesis| nemesis.families);
            *names != "swarm" && families.all(|family| crash_families.contains(family))
        };
        let choices: Vec<_> = (0..60)
            .map(|seed| choose_workload_and_nemeses(&registry, system, seed, (Some("append"), None)).1)
            .collect();
        let crash_only_count = choices.iter().filter(|names| is_crash_only(names)).count();
        assert!((30..=40).contains(&crash_only_count), "{crash_only_count} of {choices:?}");
    }

    #[test]
    fn unclaimed_faults_are_filtered_out() {
        const PARTITION_CLAIM: Claim =
            Claim { level: Level::Linearizable, under: &["none", "partition"], weakened: false };
        let system = System { claims: &[PARTITION_CLAIM], ..netsplit_systems::shortener::raft::RAFT };
        assert_eq!(join_tolerated_nemeses(&system, [PARTITION, CRASH].iter()), "partition");
        assert_eq!(join_tolerated_nemeses(&system, [BLACKOUT].iter()), "swarm");
        assert_eq!(join_tolerated_nemeses(&system, [NONE].iter()), "none");
    }

    #[test]
    fn first_seeds_cover_all_workloads_and_overrides_win() {
        let (registry, system) = (Registry::builtin(), &netsplit_systems::shortener::redis::REDIS);
        let choices: Vec<_> =
            (0..30).map(|seed| choose_workload_and_nemeses(&registry, system, seed, (None, None))).collect();
        assert_eq!(choices[0], ("register".to_owned(), "partition,crash".to_owned()));
        let workload_count = rotated_workloads(&registry, system).len();
        let first_round: BTreeSet<&str> =
            choices[..workload_count].iter().map(|(workload, _)| workload.as_str()).collect();
        assert_eq!(first_round.len(), workload_count);
        let nemeses_for =
            |seeds: std::ops::Range<usize>| choices[seeds].iter().map(|(_, nemesis)| &**nemesis).collect::<Vec<_>>();
        assert_eq!(nemeses_for(0..3), ["partition,crash", "uneven-disks,skew", "blackout"]);
        assert_eq!(nemeses_for(3..6), ["mid-write,uneven-disks", "power-loss,pause", "partition,crash,uneven-disks"]);
        let raft = &netsplit_systems::shortener::raft::RAFT;
        assert_eq!(
            [1, 2].map(|seed| choose_workload_and_nemeses(&registry, raft, seed, (None, None)).1),
            ["depose", "blackout,busy-disks"]
        );
        let txn_system = &netsplit_systems::shortener::atomic_commit::TWO_PHASE_COMMIT;
        let choices: Vec<_> =
            (0..16).map(|seed| choose_workload_and_nemeses(&registry, txn_system, seed, (None, None))).collect();
        let is_transactional = |name: &str| registry.workload(name).unwrap().needs.contains(&Offer::Transactions);
        assert_eq!(choices.iter().filter(|(workload, _)| is_transactional(workload)).count(), 8);
        let list_choices = choices.iter().filter(|(name, _)| ["append", "revisit"].contains(&name.as_str()));
        let list_choices: Vec<&str> = list_choices.map(|(_, nemesis)| nemesis.as_str()).collect();
        let faults: BTreeSet<&str> = list_choices.iter().filter_map(|names| names.split(',').next()).collect();
        assert!(faults.len() >= INITIAL_FAULTS.len() - 1, "{list_choices:?}");
        let third_round: Vec<_> = (2 * workload_count as u64..)
            .map(|seed| choose_workload_and_nemeses(&registry, system, seed, (None, None)))
            .take(workload_count)
            .collect();
        let choices = |name: &str| third_round.iter().filter(|(_, nemesis)| nemesis.starts_with(name)).count();
        let targeted_counts = ["mid-message", "late", "failed-sync", "fast-restart", "none"].map(choices);
        assert_eq!(targeted_counts.iter().sum::<usize>(), workload_count, "{third_round:?}");
        assert!(
            choices("none") > 0 && third_round.iter().any(|(workload, _)| workload == "counter-retarget"),
            "{third_round:?}"
        );
        let overridden = choose_workload_and_nemeses(&registry, system, 7, (Some("set"), Some("skew")));
        assert_eq!(overridden, ("set".to_owned(), "skew".to_owned()));
    }
}
