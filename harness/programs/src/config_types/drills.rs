//! The names and descriptions of the drills, which `plan::drills` plans.

use netsplit_nemesis::Nemesis;
use netsplit_workloads::ping::PING;
use netsplit_workloads::retarget::RETARGET;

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
}

const fn for_links(name: &'static str, about: &'static str) -> Drill {
    Drill { name, workload: RETARGET.name, about }
}

const fn for_pings(name: &'static str, about: &'static str) -> Drill {
    Drill { name, workload: PING.name, about }
}

/// Finds mistakes that need neither a race nor a fault.
pub const BASICS: Drill = for_links("drill-basics", "one request at a time");
/// Finds versions that tie, and checks that are separate from their writes.
pub const RACES: Drill = for_links("drill-races", "concurrent writes to one link");
/// Finds nodes that trust their own copy or a late message.
pub const PARTITIONS: Drill = for_links("drill-partitions", "nodes that miss writes");
/// Finds reads that return a value before a majority has it.
pub const PARTIAL_WRITES: Drill = for_links("drill-partial-writes", "writes that reach only one node");
/// Finds writes that are applied twice, or wrongly reported as refused.
pub const LOST_REPLIES: Drill = for_links("drill-lost-replies", "slow links that lose replies");
/// Finds versions that depend on the wall clock.
pub const CLOCKS: Drill = for_links("drill-clocks", "updates under clock skew");
/// Finds values and versions that are not durable.
pub const RESTARTS: Drill = for_links("drill-restarts", "updates across restarts");
/// Finds files that are not replaced atomically.
pub const REWRITES: Drill = for_links("drill-rewrites", "restarts during startup and during writes");
/// Finds nodes that depend on another node.
pub const OUTAGES: Drill = for_links("drill-outages", "a long outage of each node");
/// Finds increments that are not atomic.
pub const PING_RACES: Drill = for_pings("drill-ping-races", "concurrent pings");
/// Finds merges that depend on the order or the number of messages.
pub const PING_PARTITIONS: Drill = for_pings("drill-ping-partitions", "partitions, late messages and lost replies");
/// Finds counts that are not durable.
pub const PING_RESTARTS: Drill = for_pings("drill-ping-restarts", "pings across restarts");

/// All drills.
pub const DRILLS: &[Drill] = &[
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
pub const NEMESES: &[Nemesis] = &{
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
pub fn find(name: &str) -> Option<&'static Drill> {
    DRILLS.iter().find(|drill| drill.name == name)
}
