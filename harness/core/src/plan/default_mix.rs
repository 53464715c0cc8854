//! What a run does whose command says only the system: another workload for every seed, under faults that the system says
//! that it tolerates.
//!
//! A bug shows under one workload and not under another, and under one kind of faults and not under another, so that a range of
//! seeds goes round all workloads, each time with other faults: those that everybody expects, slow disks or leaders that fall one
//! after another, power that fails for most at once, cuts in the middle of writes and of messages, messages that are late, none at all,
//! and from then on another mix for every seed.

use netsplit_nemesis::crash::{CRASH, FAST_RESTART, STAGGERED_RESTART};
use netsplit_nemesis::depose::DEPOSE;
use netsplit_nemesis::disk::FAILED_SYNC;
use netsplit_nemesis::interleave::INTERLEAVE;
use netsplit_nemesis::leader::LEADER;
use netsplit_nemesis::lull::LULL;
use netsplit_nemesis::message_faults::LATE;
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

use crate::plan::Config;
use crate::registry::Registry;

/// The name of the workload, and the names of the nemeses joined by commas, for `seed`: those that are `overrides`,
/// else those whose turn it is.
pub fn choose(
    registry: &Registry,
    system: &System,
    seed: u64,
    overrides: (Option<&str>, Option<&str>),
) -> (String, String) {
    let rotation = workload_rotation(registry, system);
    let rotation_len = rotation.len().max(1) as u64;
    let slot = usize::try_from(seed % rotation_len).expect("there are few workloads");
    // What no workload serves is reported when the plan is drawn.
    let workload_name =
        rotation.get(slot).map_or_else(|| Config::default().workload, |workload| workload.name.to_owned());
    let count_slots =
        |rotation: &[&Workload]| rotation.iter().filter(|workload| workload.name == workload_name).count() as u64;
    let (visits, slot) = if overrides.0.is_some() {
        (seed, 0)
    } else {
        (seed / rotation_len * count_slots(&rotation) + count_slots(&rotation[..slot]), slot)
    };
    let workload_name = substitute_extended_workload(registry, system, &workload_name, visits);
    let has_many_workloads = rotation.len() >= INITIAL_FAULTS.len();
    let is_server = registry.deployment().settings().uses_server_fault_mix;
    let faults = || {
        if is_server {
            server_nemeses(system, visits)
        } else {
            nemeses_for_visit(system, visits, slot, has_many_workloads)
        }
    };
    let default_nemeses = || with_interleaving(system, seed, faults());
    (overrides.0.map_or(workload_name, str::to_owned), overrides.1.map_or_else(default_nemeses, str::to_owned))
}

/// Every other seed runs the threads of real programs in other orders, whatever else happens.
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
pub use choose as suited;

/// The workload that does the same among other things, if it is its visit, and the system serves it.
fn substitute_extended_workload(registry: &Registry, system: &System, name: &str, visits: u64) -> String {
    let is_due = |(base, mixed, visit): &&(Workload, Workload, u64)| {
        base.name == name && visits % 3 == *visit && registry.check_supported(mixed, system).is_ok()
    };
    EXTENDED_WORKLOADS.iter().find(is_due).map_or(name, |(_, mixed, _)| mixed.name).to_owned()
}

/// Workloads, what does the same among other things, and on which of three visits that comes.
const EXTENDED_WORKLOADS: [(Workload, Workload, u64); 2] = [(COUNTER, COUNTER_RETARGET, 2), (LOCK, LOCK_DELETE, 1)];

/// The workloads, in turns. Where a system is for transactions, every other turn is one of theirs.
fn workload_rotation(registry: &Registry, system: &System) -> Vec<&'static Workload> {
    let workloads = workloads(registry, system);
    if !system.claims.iter().any(|claim| claim.level == Level::Serializable) {
        return workloads;
    }
    let (transactional, others): (Vec<_>, Vec<_>) =
        workloads.iter().copied().partition(|workload| workload.needs.contains(&Offer::Transactions));
    if transactional.is_empty() || others.is_empty() {
        return workloads;
    }
    transactional.iter().copied().cycle().zip(others).flat_map(|(txn_workload, other)| [txn_workload, other]).collect()
}

/// What has no turn of its own: [`set_rmw`] judges an application on top of a store, and the others take that of a workload of which
/// they do less, because they do other things, too.
const EXCLUDED_FROM_ROTATION: [&str; 3] = [set_rmw::SET_RMW.name, COUNTER_RETARGET.name, LOCK_DELETE.name];

/// The workloads that are run in turn: all that a system serves and a right one passes, each with enough of what it looks for.
pub fn workloads(registry: &Registry, system: &System) -> Vec<&'static Workload> {
    let is_included = |workload: &&&Workload| {
        registry.check_supported(workload, system).is_ok() && !EXCLUDED_FROM_ROTATION.contains(&workload.name)
    };
    registry.workloads().iter().filter(is_included).copied().collect()
}

/// The faults of a workload's first visits: what everybody expects to hold, slow disks alone, which show who does not wait for them,
/// what finds who gives a promise too early, what leaves a write in the hands of a few, and what finds who believes that no time has
/// passed. Their number is odd, so that each meets both kinds of disks.
const INITIAL_FAULTS: &[&[Nemesis]] =
    &[&[PARTITION, CRASH], &[UNEVEN_DISKS, SKEW], &[BLACKOUT], &[MID_WRITE], &[POWER_LOSS, PAUSE]];

/// The same where a node leads: many leaders in place of slow disks, and what is wrong with elections shows under two of them, which
/// come twice.
const INITIAL_LEADER_FAULTS: &[&[Nemesis]] =
    &[&[PARTITION, CRASH], &[DEPOSE], &[BLACKOUT], &[MID_WRITE], &[DEPOSE, SKEW], &[POWER_LOSS, PAUSE], &[BLACKOUT]];

/// The faults of later visits: what comes between two steps of a protocol, also where no client writes again what was left undone;
/// messages of which the receiver thinks that they are over; disks that take back what they were to keep; processes that are back before
/// anybody misses them; and none, where every request is answered.
const TARGETED_FAULTS: &[&[Nemesis]] = &[
    &[MID_MESSAGE, LULL],
    &[LATE, FAST_RESTART, LULL],
    &[FAILED_SYNC, POWER_LOSS],
    &[FAST_RESTART, LULL],
    &[MID_MESSAGE],
    &[NONE],
];

/// The faults where a system keeps its best promise while nodes stop, and not while they are cut off.
const CRASH_ONLY_FAULTS: &[&[Nemesis]] = &[
    &[CRASH],
    &[MID_MESSAGE_CRASH],
    &[POWER_LOSS, SKEW],
    &[MID_MESSAGE_CRASH, LULL],
    &[BLACKOUT],
    &[FAST_RESTART, LULL],
    &[NONE],
    &[SWARM],
];

/// The faults of real servers, visit by visit. A run takes seconds, so what breaks most of them comes first. Their number is odd, so that
/// each meets both orders of threads.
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
    &[LATE, FAST_RESTART, LULL],
    &[FAILED_SYNC, POWER_LOSS, PAUSE],
];

/// What goes wrong between transactions takes thousands of commits, and under faults a server makes few: the second and third of every
/// four visits have none.
fn server_nemeses(system: &System, visits: u64) -> String {
    let visits = match (system.offers.contains(&Offer::Transactions), visits % 4) {
        (true, 1 | 2) => return NONE.name.to_owned(),
        (true, _) => visits / 2,
        (false, _) => visits,
    };
    let index = usize::try_from(visits % SERVER_FAULTS.len() as u64).expect("the index is small");
    join_tolerated(system, SERVER_FAULTS[index].iter())
}

/// Where the faults of a visit come from.
#[derive(Clone, Copy)]
enum FaultSource {
    /// [`INITIAL_FAULTS`], or [`INITIAL_LEADER_FAULTS`].
    Initial,
    /// [`TARGETED_FAULTS`].
    Targeted,
    /// A mix of all that the system tolerates.
    Mix,
}

/// Where a system serves few workloads, each has all of the first faults, and then these, over and over.
const SOURCES_FOR_FEW_WORKLOADS: [FaultSource; 4] =
    [FaultSource::Mix, FaultSource::Targeted, FaultSource::Initial, FaultSource::Targeted];

/// Where it serves many, a range of seeds visits each only a few times: six visits at first, and the six after them, over and over.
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
        FaultSource::Mix,
        FaultSource::Initial,
        FaultSource::Mix,
        FaultSource::Initial,
        FaultSource::Mix,
        FaultSource::Targeted,
    ],
];

/// Under what a campaign runs every workload of a system, if nothing is said: each seed's mix of what the system tolerates, and
/// what no mix has.
pub fn campaign_nemeses(system: &System) -> Vec<String> {
    let standalone: &[&str] =
        if system.leads { &["depose", "blackout,busy-disks"] } else { &["partition,uneven-disks"] };
    [SWARM.name].iter().chain(standalone).map(|names| (*names).to_owned()).collect()
}

/// The faults of the visit after so many, as far as the system claims to live with them.
///
/// Neighbouring workloads begin with different ones: where there are many, a short range of seeds visits each only once. On every
/// other visit disks are of different speeds, which shows who does not wait for one; where all are fast more gets done. Where one
/// leads, disks are a little slower when power fails, and else fast: a leader that waits for its disk is late with its heartbeats.
fn nemeses_for_visit(system: &System, visits: u64, slot: usize, has_many_workloads: bool) -> String {
    let visits = usize::try_from(visits).unwrap_or(usize::MAX / 2);
    if let Some(index) = crash_only_index(system, visits, slot) {
        return join_tolerated(system, CRASH_ONLY_FAULTS[index % CRASH_ONLY_FAULTS.len()].iter());
    }
    let initial_faults = if system.leads { INITIAL_LEADER_FAULTS } else { INITIAL_FAULTS };
    let (source, index) = match visits.checked_sub(initial_faults.len()) {
        later_visits if has_many_workloads => {
            (SOURCES_FOR_MANY_WORKLOADS[usize::from(later_visits.is_some())][visits % 6], visits)
        }
        None => (FaultSource::Initial, visits),
        Some(later_visits) => match SOURCES_FOR_FEW_WORKLOADS[later_visits % 4] {
            FaultSource::Initial => (FaultSource::Initial, later_visits / 4 + 1),
            source => (source, later_visits / 2),
        },
    };
    let tolerated = || TARGETED_FAULTS.iter().copied().filter(|faults| tolerates_all(system, faults.iter()));
    let faults: &[Nemesis] = match source {
        FaultSource::Initial => initial_faults[(index + slot) % initial_faults.len()],
        FaultSource::Targeted => tolerated().nth((index + slot) % tolerated().count().max(1)).unwrap_or(&[SWARM]),
        FaultSource::Mix => &[SWARM],
    };
    if has_family(faults, "none") {
        return NONE.name.to_owned();
    }
    let (has_power_loss, has_slow) = (has_family(faults, "power-loss"), has_family(faults, "slow"));
    let disks = if system.leads {
        has_power_loss.then_some(&BUSY_DISKS)
    } else {
        ((visits + slot) % 2 == 1 && !has_slow).then_some(&UNEVEN_DISKS)
    };
    // Nodes that talk to Redis alone have no messages between them that could be late.
    let pauses = (system.redis.is_some() && has_family(faults, "reordering")).then_some(&PAUSE);
    join_tolerated(system, faults.iter().chain(pauses).chain(disks))
}

/// Their names, without those that the system does not claim to live with; where none is left, a mix of what it lives with.
fn join_tolerated<'n>(system: &System, candidates: impl Iterator<Item = &'n Nemesis>) -> String {
    let mut tolerated: Vec<&Nemesis> = Vec::new();
    for nemesis in candidates {
        if tolerates_all(system, tolerated.iter().copied().chain([nemesis])) {
            tolerated.push(nemesis);
        }
    }
    if tolerated.iter().all(|nemesis| nemesis.families.is_empty()) {
        return SWARM.name.to_owned();
    }
    tolerated.iter().map(|nemesis| nemesis.name).collect::<Vec<_>>().join(",")
}

/// Whether it says what it promises under all of them at once.
fn tolerates_all<'n>(system: &System, nemeses: impl Iterator<Item = &'n Nemesis>) -> bool {
    let families: Vec<&str> = nemeses.flat_map(|nemesis| nemesis.families.iter().copied()).collect();
    system.claim_under(&families).is_some()
}

/// Which of [`CRASH_ONLY_FAULTS`] it is, if it is one: always where a system promises nothing under cuts, and on two of
/// three visits where it promises less under them.
fn crash_only_index(system: &System, visits: usize, slot: usize) -> Option<usize> {
    let claim_for = |nemesis: &Nemesis| system.claim_under(nemesis.families);
    let crash_claim = claim_for(&CRASH)?;
    match claim_for(&PARTITION) {
        None => Some(visits + slot),
        Some(weaker) if std::ptr::eq(crash_claim, weaker) => None,
        Some(_) => (!visits.is_multiple_of(3)).then(|| visits - visits / 3 - 1),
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
                let (workload, nemesis) = choose(&registry, system, seed, (None, None));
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
        let choices: Vec<_> = (0..40).map(|seed| choose(&registry, system, seed, (None, None)).1).collect();
        let count = |name: &str| choices.iter().filter(|names| names.split(',').next() == Some(name)).count();
        assert!(["mid-message", "late", "fast-restart", "none"].iter().all(|name| count(name) > 0), "{choices:?}");
        assert!(count("depose") >= 4, "{choices:?}");
    }

    #[test]
    fn crash_tolerant_system_mostly_gets_crash_only_faults() {
        let (registry, system) = (Registry::builtin(), &netsplit_systems::shortener::atomic_commit::THREE_PHASE_COMMIT);
        let crash_families = ["none", "crash", "power-loss", "skew"];
        let is_crash_only = |names: &String| {
            let nemeses = registry.nemeses_named(names).expect("the names are known");
            let mut families = nemeses.iter().flat_map(|nemesis| nemesis.families);
            *names != "swarm" && families.all(|family| crash_families.contains(family))
        };
        let choices: Vec<_> = (0..60).map(|seed| choose(&registry, system, seed, (Some("append"), None)).1).collect();
        let count = choices.iter().filter(|names| is_crash_only(names)).count();
        assert!((30..=40).contains(&count), "{count} of {choices:?}");
    }

    #[test]
    fn unclaimed_faults_are_filtered_out() {
        const PARTITION_CLAIM: Claim =
            Claim { level: Level::Linearizable, under: &["none", "partition"], weakened: false };
        let system = System { claims: &[PARTITION_CLAIM], ..netsplit_systems::shortener::raft::RAFT };
        assert_eq!(join_tolerated(&system, [PARTITION, CRASH].iter()), "partition");
        assert_eq!(join_tolerated(&system, [BLACKOUT].iter()), "swarm");
        assert_eq!(join_tolerated(&system, [NONE].iter()), "none");
    }

    #[test]
    fn first_seeds_cover_all_workloads_and_overrides_win() {
        let (registry, system) = (Registry::builtin(), &netsplit_systems::shortener::redis::REDIS);
        let choices: Vec<_> = (0..30).map(|seed| choose(&registry, system, seed, (None, None))).collect();
        assert_eq!(choices[0], ("register".to_owned(), "partition,crash".to_owned()));
        let workload_count = workloads(&registry, system).len();
        let first_round: BTreeSet<&str> =
            choices[..workload_count].iter().map(|(workload, _)| workload.as_str()).collect();
        assert_eq!(first_round.len(), workload_count);
        let nemeses_for =
            |seeds: std::ops::Range<usize>| choices[seeds].iter().map(|(_, nemesis)| &**nemesis).collect::<Vec<_>>();
        assert_eq!(nemeses_for(0..3), ["partition,crash", "uneven-disks,skew", "blackout"]);
        assert_eq!(nemeses_for(3..6), ["mid-write,uneven-disks", "power-loss,pause", "partition,crash,uneven-disks"]);
        let raft = &netsplit_systems::shortener::raft::RAFT;
        assert_eq!([1, 2].map(|seed| choose(&registry, raft, seed, (None, None)).1), ["depose", "blackout,busy-disks"]);
        let transactional = &netsplit_systems::shortener::atomic_commit::TWO_PHASE_COMMIT;
        let choices: Vec<_> = (0..16).map(|seed| choose(&registry, transactional, seed, (None, None))).collect();
        let is_transactional = |name: &str| registry.workload(name).unwrap().needs.contains(&Offer::Transactions);
        assert_eq!(choices.iter().filter(|(workload, _)| is_transactional(workload)).count(), 8);
        let list_choices = choices.iter().filter(|(name, _)| ["append", "revisit"].contains(&name.as_str()));
        let list_choices: Vec<&str> = list_choices.map(|(_, nemesis)| nemesis.as_str()).collect();
        let faults: BTreeSet<&str> = list_choices.iter().filter_map(|names| names.split(',').next()).collect();
        assert!(faults.len() >= INITIAL_FAULTS.len() - 1, "{list_choices:?}");
        let third_round: Vec<_> = (2 * workload_count as u64..)
            .map(|seed| choose(&registry, system, seed, (None, None)))
            .take(workload_count)
            .collect();
        let choices = |name: &str| third_round.iter().filter(|(_, nemesis)| nemesis.starts_with(name)).count();
        let targeted_counts = ["mid-message", "late", "failed-sync", "fast-restart", "none"].map(choices);
        assert_eq!(targeted_counts.iter().sum::<usize>(), workload_count, "{third_round:?}");
        assert!(
            choices("none") > 0 && third_round.iter().any(|(workload, _)| workload == "counter-retarget"),
            "{third_round:?}"
        );
        let overridden = choose(&registry, system, 7, (Some("set"), Some("skew")));
        assert_eq!(overridden, ("set".to_owned(), "skew".to_owned()));
    }
}
