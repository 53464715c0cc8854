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

/// The name of the workload, and the names of the nemeses joined by commas, for `seed`: those that are `named`, else
/// those whose turn it is.
pub fn choose(
    registry: &Registry,
    system: &System,
    seed: u64,
    named: (Option<&str>, Option<&str>),
) -> (String, String) {
    let turns = turns(registry, system);
    let all = turns.len().max(1) as u64;
    let turn = usize::try_from(seed % all).expect("there are few workloads");
    // What no workload serves is reported when the plan is drawn.
    let its_turn = turns.get(turn).map_or_else(|| Config::default().workload, |one| one.name.to_owned());
    let of_it = |turns: &[&Workload]| turns.iter().filter(|one| one.name == its_turn).count() as u64;
    let (visits, turn) =
        if named.0.is_some() { (seed, 0) } else { (seed / all * of_it(&turns) + of_it(&turns[..turn]), turn) };
    let its_turn = mixed(registry, system, &its_turn, visits);
    let many = turns.len() >= FIRST.len();
    let is_server = registry.deployment().settings().uses_server_fault_mix;
    let faults = || if is_server { of_servers(system, visits) } else { nemeses(system, visits, turn, many) };
    let drawn = || with_other_orders(system, seed, faults());
    (named.0.map_or(its_turn, str::to_owned), named.1.map_or_else(drawn, str::to_owned))
}

/// Every other seed runs the threads of real programs in other orders, whatever else happens.
fn with_other_orders(system: &System, seed: u64, drawn: String) -> String {
    let has_threads = system.claim_under(INTERLEAVE.families).is_some();
    match drawn.as_str() {
        _ if !has_threads || seed.is_multiple_of(2) => drawn,
        "none" => INTERLEAVE.name.to_owned(),
        _ => format!("{drawn},{}", INTERLEAVE.name),
    }
}

#[doc(hidden)]
pub use choose as suited;

/// The workload that does the same among other things, if it is its visit, and the system serves it.
fn mixed(registry: &Registry, system: &System, name: &str, visits: u64) -> String {
    let is_it = |(plain, mixed, visit): &&(Workload, Workload, u64)| {
        plain.name == name && visits % 3 == *visit && registry.served(mixed, system).is_ok()
    };
    MIXED.iter().find(is_it).map_or(name, |(_, mixed, _)| mixed.name).to_owned()
}

/// Workloads, what does the same among other things, and on which of three visits that comes.
const MIXED: [(Workload, Workload, u64); 2] = [(COUNTER, COUNTER_RETARGET, 2), (LOCK, LOCK_DELETE, 1)];

/// The workloads, in turns. Where a system is for transactions, every other turn is one of theirs.
fn turns(registry: &Registry, system: &System) -> Vec<&'static Workload> {
    let workloads = workloads(registry, system);
    if !system.claims.iter().any(|claim| claim.level == Level::Serializable) {
        return workloads;
    }
    let (theirs, others): (Vec<_>, Vec<_>) =
        workloads.iter().copied().partition(|workload| workload.needs.contains(&Offer::Transactions));
    if theirs.is_empty() || others.is_empty() {
        return workloads;
    }
    theirs.iter().copied().cycle().zip(others).flat_map(|(of_theirs, other)| [of_theirs, other]).collect()
}

/// What has no turn of its own: [`set_rmw`] judges an application on top of a store, and the others take that of a workload of which
/// they do less, because they do other things, too.
const WITHOUT_A_TURN: [&str; 3] = [set_rmw::SET_RMW.name, COUNTER_RETARGET.name, LOCK_DELETE.name];

/// The workloads that are run in turn: all that a system serves and a right one passes, each with enough of what it looks for.
pub fn workloads(registry: &Registry, system: &System) -> Vec<&'static Workload> {
    let suits =
        |workload: &&&Workload| registry.served(workload, system).is_ok() && !WITHOUT_A_TURN.contains(&workload.name);
    registry.workloads().iter().filter(suits).copied().collect()
}

/// The faults of a workload's first visits: what everybody expects to hold, slow disks alone, which show who does not wait for them,
/// what finds who gives a promise too early, what leaves a write in the hands of a few, and what finds who believes that no time has
/// passed. Their number is odd, so that each meets both kinds of disks.
const FIRST: &[&[Nemesis]] =
    &[&[PARTITION, CRASH], &[UNEVEN_DISKS, SKEW], &[BLACKOUT], &[MID_WRITE], &[POWER_LOSS, PAUSE]];

/// The same where a node leads: many leaders in place of slow disks, and what is wrong with elections shows under two of them, which
/// come twice.
const FIRST_OF_LEADERS: &[&[Nemesis]] =
    &[&[PARTITION, CRASH], &[DEPOSE], &[BLACKOUT], &[MID_WRITE], &[DEPOSE, SKEW], &[POWER_LOSS, PAUSE], &[BLACKOUT]];

/// The faults of later visits: what comes between two steps of a protocol, also where no client writes again what was left undone;
/// messages of which the receiver thinks that they are over; disks that take back what they were to keep; processes that are back before
/// anybody misses them; and none, where every request is answered.
const AIMED: &[&[Nemesis]] = &[
    &[MID_MESSAGE, LULL],
    &[LATE, FAST_RESTART, LULL],
    &[FAILED_SYNC, POWER_LOSS],
    &[FAST_RESTART, LULL],
    &[MID_MESSAGE],
    &[NONE],
];

/// The faults where a system keeps its best promise while nodes stop, and not while they are cut off.
const OF_STOPS: &[&[Nemesis]] = &[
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
const OF_SERVERS: &[&[Nemesis]] = &[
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
fn of_servers(system: &System, visits: u64) -> String {
    let visits = match (system.offers.contains(&Offer::Transactions), visits % 4) {
        (true, 1 | 2) => return NONE.name.to_owned(),
        (true, _) => visits / 2,
        (false, _) => visits,
    };
    let nth = usize::try_from(visits % OF_SERVERS.len() as u64).expect("the index is small");
    within(system, OF_SERVERS[nth].iter())
}

/// Where the faults of a visit come from.
#[derive(Clone, Copy)]
enum Source {
    /// [`FIRST`], or [`FIRST_OF_LEADERS`].
    First,
    /// [`AIMED`].
    Aimed,
    /// A mix of all that the system tolerates.
    Mix,
}

/// Where a system serves few workloads, each has all of the first faults, and then these, over and over.
const OF_FEW: [Source; 4] = [Source::Mix, Source::Aimed, Source::First, Source::Aimed];

/// Where it serves many, a range of seeds visits each only a few times: six visits at first, and the six after them, over and over.
const OF_MANY: [[Source; 6]; 2] = [
    [Source::First, Source::First, Source::Aimed, Source::First, Source::First, Source::Aimed],
    [Source::Mix, Source::First, Source::Mix, Source::First, Source::Mix, Source::Aimed],
];

/// Under what a campaign runs every workload of a system, if nothing is said: each seed's mix of what the system tolerates, and
/// what no mix has.
pub fn of_campaign(system: &System) -> Vec<String> {
    let apart: &[&str] = if system.leads { &["depose", "blackout,busy-disks"] } else { &["partition,uneven-disks"] };
    [SWARM.name].iter().chain(apart).map(|names| (*names).to_owned()).collect()
}

/// The faults of the visit after so many, as far as the system claims to live with them.
///
/// Neighbouring workloads begin with different ones: where there are many, a short range of seeds visits each only once. On every
/// other visit disks are of different speeds, which shows who does not wait for one; where all are fast more gets done. Where one
/// leads, disks are a little slower when power fails, and else fast: a leader that waits for its disk is late with its heartbeats.
fn nemeses(system: &System, visits: u64, turn: usize, many: bool) -> String {
    let visits = usize::try_from(visits).unwrap_or(usize::MAX / 2);
    if let Some(nth) = turn_of_stops(system, visits, turn) {
        return within(system, OF_STOPS[nth % OF_STOPS.len()].iter());
    }
    let first = if system.leads { FIRST_OF_LEADERS } else { FIRST };
    let (source, nth) = match visits.checked_sub(first.len()) {
        later if many => (OF_MANY[usize::from(later.is_some())][visits % 6], visits),
        None => (Source::First, visits),
        Some(later) => match OF_FEW[later % 4] {
            Source::First => (Source::First, later / 4 + 1),
            source => (source, later / 2),
        },
    };
    let tolerated = || AIMED.iter().copied().filter(|faults| claims(system, faults.iter()));
    let faults: &[Nemesis] = match source {
        Source::First => first[(nth + turn) % first.len()],
        Source::Aimed => tolerated().nth((nth + turn) % tolerated().count().max(1)).unwrap_or(&[SWARM]),
        Source::Mix => &[SWARM],
    };
    if has(faults, "none") {
        return NONE.name.to_owned();
    }
    let (fails, slow) = (has(faults, "power-loss"), has(faults, "slow"));
    let disks = if system.leads {
        fails.then_some(&BUSY_DISKS)
    } else {
        ((visits + turn) % 2 == 1 && !slow).then_some(&UNEVEN_DISKS)
    };
    // Nodes that talk to Redis alone have no messages between them that could be late.
    let pauses = (system.redis.is_some() && has(faults, "reordering")).then_some(&PAUSE);
    within(system, faults.iter().chain(pauses).chain(disks))
}

/// Their names, without those that the system does not claim to live with; where none is left, a mix of what it lives with.
fn within<'n>(system: &System, drawn: impl Iterator<Item = &'n Nemesis>) -> String {
    let mut kept: Vec<&Nemesis> = Vec::new();
    for nemesis in drawn {
        if claims(system, kept.iter().copied().chain([nemesis])) {
            kept.push(nemesis);
        }
    }
    if kept.iter().all(|nemesis| nemesis.families.is_empty()) {
        return SWARM.name.to_owned();
    }
    kept.iter().map(|nemesis| nemesis.name).collect::<Vec<_>>().join(",")
}

/// Whether it says what it promises under all of them at once.
fn claims<'n>(system: &System, nemeses: impl Iterator<Item = &'n Nemesis>) -> bool {
    let families: Vec<&str> = nemeses.flat_map(|nemesis| nemesis.families.iter().copied()).collect();
    system.claim_under(&families).is_some()
}

/// Which of [`OF_STOPS`] it is, if it is one: always where a system promises nothing under cuts, and on two of three visits where it
/// promises less under them.
fn turn_of_stops(system: &System, visits: usize, turn: usize) -> Option<usize> {
    let covers = |nemesis: &Nemesis| system.claim_under(nemesis.families);
    let best = covers(&CRASH)?;
    match covers(&PARTITION) {
        None => Some(visits + turn),
        Some(weaker) if std::ptr::eq(best, weaker) => None,
        Some(_) => (!visits.is_multiple_of(3)).then(|| visits - visits / 3 - 1),
    }
}

fn has(faults: &[Nemesis], family: &str) -> bool {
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
    fn without_a_word_on_it_every_system_has_a_run_within_what_it_tolerates_for_every_seed() {
        let registry = Registry::builtin();
        for system in SYSTEMS {
            for seed in 0..20 {
                let (workload, nemesis) = choose(&registry, system, seed, (None, None));
                let config = Config { system: system.name.into(), workload, nemesis, ..Config::default() };
                let case = Case::draw(seed, &config, &registry);
                let case = case.unwrap_or_else(|error| panic!("{}, seed {seed}: {error}", system.name));
                assert!(!case.is_beyond(), "{}, seed {seed}: {:?}", system.name, case.beyond());
            }
        }
    }

    #[test]
    fn a_system_with_one_workload_meets_all_faults_that_it_tolerates_in_forty_seeds() {
        let (registry, system) = (Registry::builtin(), &netsplit_systems::leader::LEADER);
        let drawn: Vec<_> = (0..40).map(|seed| choose(&registry, system, seed, (None, None)).1).collect();
        let times = |name: &str| drawn.iter().filter(|names| names.split(',').next() == Some(name)).count();
        assert!(["mid-message", "late", "fast-restart", "none"].iter().all(|name| times(name) > 0), "{drawn:?}");
        assert!(times("depose") >= 4, "{drawn:?}");
    }

    #[test]
    fn where_a_promise_holds_while_nodes_stop_most_runs_stop_nodes_alone() {
        let (registry, system) = (Registry::builtin(), &netsplit_systems::shortener::atomic_commit::THREE_PHASE_COMMIT);
        let stops = ["none", "crash", "power-loss", "skew"];
        let cuts_nothing = |names: &String| {
            let nemeses = registry.nemeses_named(names).expect("the names are known");
            let mut families = nemeses.iter().flat_map(|nemesis| nemesis.families);
            *names != "swarm" && families.all(|family| stops.contains(family))
        };
        let drawn: Vec<_> = (0..60).map(|seed| choose(&registry, system, seed, (Some("append"), None)).1).collect();
        let count = drawn.iter().filter(|names| cuts_nothing(names)).count();
        assert!((30..=40).contains(&count), "{count} of {drawn:?}");
    }

    #[test]
    fn what_a_system_does_not_live_with_is_left_out_and_the_rest_is_drawn() {
        const CUTS: Claim = Claim { level: Level::Linearizable, under: &["none", "partition"], weakened: false };
        let system = System { claims: &[CUTS], ..netsplit_systems::shortener::raft::RAFT };
        assert_eq!(within(&system, [PARTITION, CRASH].iter()), "partition");
        assert_eq!(within(&system, [BLACKOUT].iter()), "swarm");
        assert_eq!(within(&system, [NONE].iter()), "none");
    }

    #[test]
    fn the_first_seeds_go_round_all_workloads_and_what_is_named_stays() {
        let (registry, system) = (Registry::builtin(), &netsplit_systems::shortener::redis::REDIS);
        let drawn: Vec<_> = (0..30).map(|seed| choose(&registry, system, seed, (None, None))).collect();
        assert_eq!(drawn[0], ("register".to_owned(), "partition,crash".to_owned()));
        let all = workloads(&registry, system).len();
        let turns: BTreeSet<&str> = drawn[..all].iter().map(|(workload, _)| workload.as_str()).collect();
        assert_eq!(turns.len(), all);
        let of = |seeds: std::ops::Range<usize>| drawn[seeds].iter().map(|(_, nemesis)| &**nemesis).collect::<Vec<_>>();
        assert_eq!(of(0..3), ["partition,crash", "uneven-disks,skew", "blackout"]);
        assert_eq!(of(3..6), ["mid-write,uneven-disks", "power-loss,pause", "partition,crash,uneven-disks"]);
        let raft = &netsplit_systems::shortener::raft::RAFT;
        assert_eq!([1, 2].map(|seed| choose(&registry, raft, seed, (None, None)).1), ["depose", "blackout,busy-disks"]);
        let transactional = &netsplit_systems::shortener::atomic_commit::TWO_PHASE_COMMIT;
        let drawn: Vec<_> = (0..16).map(|seed| choose(&registry, transactional, seed, (None, None))).collect();
        let of_transactions = |name: &str| registry.workload(name).unwrap().needs.contains(&Offer::Transactions);
        assert_eq!(drawn.iter().filter(|(workload, _)| of_transactions(workload)).count(), 8);
        let of_lists = drawn.iter().filter(|(name, _)| ["append", "revisit"].contains(&name.as_str()));
        let of_lists: Vec<&str> = of_lists.map(|(_, nemesis)| nemesis.as_str()).collect();
        let faults: BTreeSet<&str> = of_lists.iter().filter_map(|names| names.split(',').next()).collect();
        assert!(faults.len() >= FIRST.len() - 1, "{of_lists:?}");
        let third: Vec<_> =
            (2 * all as u64..).map(|seed| choose(&registry, system, seed, (None, None))).take(all).collect();
        let drawn = |name: &str| third.iter().filter(|(_, nemesis)| nemesis.starts_with(name)).count();
        let aimed = ["mid-message", "late", "failed-sync", "fast-restart", "none"].map(drawn);
        assert_eq!(aimed.iter().sum::<usize>(), all, "{third:?}");
        assert!(drawn("none") > 0 && third.iter().any(|(workload, _)| workload == "counter-retarget"), "{third:?}");
        let named = choose(&registry, system, 7, (Some("set"), Some("skew")));
        assert_eq!(named, ("set".to_owned(), "skew".to_owned()));
    }
}
