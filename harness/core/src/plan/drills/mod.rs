//! A *drill* is a short run that tests a server with an `api` for one kind of mistake. `netsplit grade` runs them.
//!
//! Random faults rarely fall between the two phases of a write, and a later random write usually repairs the damage. A
//! drill therefore plans its requests and faults together, and gives each attempt its own link. The seed selects the
//! roles of the nodes, the small delays and the thread schedules.
//!
//! A drill is selected like a nemesis, and ignores the run's duration, rate and number of clients. It expects no
//! particular response: the checkers decide, as in any other run.

mod basics;
mod clocks;
mod links;
mod lost_messages;
mod outages;
mod partitions;
mod pings;
mod races;
mod restarts;
mod timeline;

use netsplit_nemesis::Nemesis;
use netsplit_workloads::ping::PING;
use netsplit_workloads::retarget::RETARGET;

use super::BadConfig;
use super::case::Case;
use timeline::Timeline;

/// Adds requests and faults to a timeline.
type Planner = fn(&mut Timeline<'_>);

/// A plan of requests and faults for one kind of mistake.
#[derive(Debug)]
#[non_exhaustive]
pub struct Drill {
    /// The name with which `--nemesis` selects the drill.
    pub name: &'static str,
    /// The workload whose operations the drill sends.
    pub workload: &'static str,
    /// The situation that the drill creates.
    pub about: &'static str,
    plan: Planner,
}

const fn for_links(name: &'static str, about: &'static str, plan: Planner) -> Drill {
    Drill { name, workload: RETARGET.name, about, plan }
}

const fn for_pings(name: &'static str, about: &'static str, plan: Planner) -> Drill {
    Drill { name, workload: PING.name, about, plan }
}

/// Finds mistakes that need neither a race nor a fault.
pub const BASICS: Drill = for_links("drill-basics", "one request at a time", basics::plan);
/// Finds versions that tie, and checks that are separate from their writes.
pub const RACES: Drill = for_links("drill-races", "concurrent writes to one link", races::plan);
/// Finds nodes that trust their own copy or a late message.
pub const PARTITIONS: Drill = for_links("drill-partitions", "nodes that miss writes", partitions::plan);
/// Finds reads that return a value before a majority has it.
pub const PARTIAL_WRITES: Drill =
    for_links("drill-partial-writes", "writes that reach only one node", lost_messages::plan_partial_writes);
/// Finds writes that are applied twice, or wrongly reported as refused.
pub const LOST_REPLIES: Drill =
    for_links("drill-lost-replies", "slow links that lose replies", lost_messages::plan_lost_replies);
/// Finds versions that depend on the wall clock.
pub const CLOCKS: Drill = for_links("drill-clocks", "updates under clock skew", clocks::plan);
/// Finds values and versions that are not durable.
pub const RESTARTS: Drill = for_links("drill-restarts", "updates across restarts", restarts::plan);
/// Finds files that are not replaced atomically.
pub const REWRITES: Drill =
    for_links("drill-rewrites", "restarts during startup and during writes", restarts::plan_rewrites);
/// Finds nodes that depend on another node.
pub const OUTAGES: Drill = for_links("drill-outages", "a long outage of each node", outages::plan);
/// Finds increments that are not atomic.
pub const PING_RACES: Drill = for_pings("drill-ping-races", "concurrent pings", pings::plan_races);
/// Finds merges that depend on the order or the number of messages.
pub const PING_PARTITIONS: Drill =
    for_pings("drill-ping-partitions", "partitions, late messages and lost replies", pings::plan_partitions);
/// Finds counts that are not durable.
pub const PING_RESTARTS: Drill = for_pings("drill-ping-restarts", "pings across restarts", pings::plan_restarts);

const DRILLS: &[Drill] = &[
    BASICS,
    RACES,
    PARTITIONS,
    PARTIAL_WRITES,
    LOST_REPLIES,
    CLOCKS,
    RESTARTS,
    REWRITES,
    OUTAGES,
    PING_RACES,
    PING_PARTITIONS,
    PING_RESTARTS,
];

/// The nemeses that stand for the drills. They generate no faults themselves.
pub(crate) const NEMESES: &[Nemesis] = &{
    let mut nemeses = [netsplit_nemesis::NONE; DRILLS.len()];
    let mut index = 0;
    while index < nemeses.len() {
        let Drill { name, about, .. } = DRILLS[index];
        nemeses[index] = Nemesis { name, about, ..netsplit_nemesis::NONE };
        index += 1;
    }
    nemeses
};

/// Returns the drill with this name.
pub(crate) fn find(name: &str) -> Option<&'static Drill> {
    DRILLS.iter().find(|drill| drill.name == name)
}

/// Replaces the requests and faults of `case` if its nemesis is a drill. Fails if the drill does not fit the case.
pub(super) fn apply(case: Case) -> Result<Case, BadConfig> {
    let Some(drill) = case.nemesis.split(',').find_map(find).filter(|_| case.registry.has_drills()) else {
        return Ok(case);
    };

    let Drill { name, workload, .. } = *drill;
    if case.nemesis != name || case.workload.name != workload || ![1, 3].contains(&case.client_facing_nodes().len()) {
        let reason = format!("`{name}` needs `--workload {workload}`, 1 or 3 nodes, and no other nemesis");
        return Err(BadConfig::Inconsistent(reason));
    }

    let mut timeline = Timeline::new(&case);
    (drill.plan)(&mut timeline);
    case.with_plan(timeline.into_plan())
}
