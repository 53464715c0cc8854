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

use netsplit_core::plan::BadConfig;
use netsplit_core::plan::case::Case;

use crate::config_types::ProgramConfig;
use crate::config_types::drills::{
    BASICS, CLOCKS, DRILLS, Drill, LOST_REPLIES, OUTAGES, PARTIAL_WRITES, PARTITIONS, PING_PARTITIONS, PING_RACES,
    PING_RESTARTS, RACES, RESTARTS, REWRITES,
};
use timeline::Timeline;

/// Adds requests and faults to a timeline.
type Planner = fn(&mut Timeline<'_>);

const PLANNERS: [(Drill, Planner); DRILLS.len()] = [
    (BASICS, basics::plan),
    (RACES, races::plan),
    (PARTITIONS, partitions::plan),
    (PARTIAL_WRITES, lost_messages::plan_partial_writes),
    (LOST_REPLIES, lost_messages::plan_lost_replies),
    (CLOCKS, clocks::plan),
    (RESTARTS, restarts::plan),
    (REWRITES, restarts::plan_rewrites),
    (OUTAGES, outages::plan),
    (PING_RACES, pings::plan_races),
    (PING_PARTITIONS, pings::plan_partitions),
    (PING_RESTARTS, pings::plan_restarts),
];

/// Replaces the requests and faults of `case` if its nemesis is a drill. Fails if the drill does not fit the case.
pub(crate) fn apply(case: Case) -> Result<Case, BadConfig> {
    let find_planner = |name: &str| PLANNERS.iter().find(|(drill, _)| drill.name == name);
    let Some((drill, plan)) =
        case.nemesis.split(',').find_map(find_planner).filter(|_| case.application().api.is_some())
    else {
        return Ok(case);
    };

    let Drill { name, workload, .. } = *drill;
    if case.nemesis != name || case.workload.name != workload || ![1, 3].contains(&case.client_facing_nodes().len()) {
        let reason = format!("`{name}` needs `--workload {workload}`, 1 or 3 nodes, and no other nemesis");
        return Err(BadConfig::Inconsistent(reason));
    }

    let mut timeline = Timeline::new(&case);
    plan(&mut timeline);
    case.with_plan(timeline.into_plan())
}
