//! Plans the run in which users open the links that they have just created, and visitors open links that have been deleted.

use std::collections::BTreeSet;
use std::ops::Range;

use netsplit_runtime::clients::shortener::short_code;
use netsplit_runtime::system::Offer;
use netsplit_workloads::{Op, PlannedOp};
use rand::RngExt;
use rand::seq::IndexedRandom;

use super::planner::{Avoided, Clients, Planner};
use super::situations::{cut_off, set_faults};
use crate::plan::to_millis;

/// The number of new links, and of deleted links.
const LINKS: usize = 16;

/// The same for a real program, each of whose clients can be a process.
const REAL_PROGRAM_LINKS: usize = 4;

/// The nodes at which each deleted link is opened.
const VISITED_NODES: usize = 2;

/// The visits to a deleted link at random times, at each of those nodes. In a partition, each can take a whole timeout.
const VISITS: u32 = 6;
const VISITS_IN_PARTITION: u32 = 1;

/// The times of one run.
struct Phases {
    /// The period in which links are created and deleted.
    writes_ms: Range<u64>,
    /// The time from a delete to the last visit.
    horizon_ms: u64,
    visits: u32,
}

/// Plans the run. If `minority` has hosts, they are cut off until after the last visit.
pub(super) fn plan(mut planner: Planner<'_>, minority: &[String]) -> Clients {
    // The first visits open the connections and fill the caches.
    let ready_ms = (planner.settle_ms() + 6 * planner.round_trip_ms() + 100).next_multiple_of(planner.case.tick_ms);
    let phases = if minority.is_empty() {
        let horizon_ms = planner.horizon_ms();
        Phases { writes_ms: ready_ms..ready_ms + horizon_ms, horizon_ms, visits: VISITS }
    } else {
        // The first half of the fault is left to the failover.
        let eighth_ms = to_millis(planner.settings.scaled_fault_length()) / 8;
        let writes_ms = ready_ms + 4 * eighth_ms..ready_ms + 5 * eighth_ms;
        Phases { writes_ms, horizon_ms: 3 * eighth_ms, visits: VISITS_IN_PARTITION }
    };
    let end_ms = phases.writes_ms.end + phases.horizon_ms + planner.case.deadline_ms;

    if !minority.is_empty() {
        let partition = cut_off(planner.case, minority);
        set_faults(planner.case, vec![partition], ready_ms, end_ms - ready_ms);
        if planner.placement.sites().len() > 1 {
            planner.avoided.push(Avoided { hosts: minority.to_vec(), period_ms: ready_ms..end_ms, is_isolated: true });
        }
    }

    let link_count = if planner.case.settings().has_expensive_runs { REAL_PROGRAM_LINKS } else { LINKS };
    for number in 0..link_count {
        add_creator(&mut planner, &phases, number);
        if planner.case.system.offers.contains(&Offer::Delete) {
            add_takedown(&mut planner, &phases);
        }
    }
    planner.skip_final_reads();
    planner.finish(end_ms)
}

/// Returns a random moment for a write, the node that gets it, and the region of that node.
fn choose_write(planner: &mut Planner<'_>, phases: &Phases) -> (u64, String, usize) {
    let at_ms = planner.rng.random_range(phases.writes_ms.clone());
    let client_region = planner.random_region();
    let node = planner.route(at_ms, client_region);
    let region = planner.placement.region_of(&node).expect("every node has a region");
    (at_ms, node, region)
}

/// Creates a link, and opens it at once through the load balancer.
fn add_creator(planner: &mut Planner<'_>, phases: &Phases, number: usize) {
    let (at_ms, node, region) = choose_write(planner, phases);
    let url = format!("https://example.com/new/{number}");
    let code = short_code(&url);
    let reader = planner.route(at_ms, region);

    // Another link opens the connection, because a cache could remember that the new link does not exist.
    let other_key = planner.new_key();
    let script = vec![
        PlannedOp { at_ms: 0, node: reader.clone(), op: planner.read(other_key) },
        PlannedOp { at_ms, node, op: Op::on(&code, "create", &[&url]) },
        PlannedOp { at_ms, node: reader, op: planner.lookup_by_name(&code) },
    ];
    planner.add_session(region, script);
}

/// Deletes a link, and keeps opening it at some of the nodes that clients use.
fn add_takedown(planner: &mut Planner<'_>, phases: &Phases) {
    let (deleted_ms, node, region) = choose_write(planner, phases);
    let key = planner.new_key();
    let visit = planner.read(key);
    let delete = PlannedOp { at_ms: deleted_ms, node, op: Op::on(visit.key(), "delete", &[]) };
    planner.add_session(region, vec![delete]);

    let placement = planner.placement;
    let regions = placement.regions.with_clients().into_iter();
    let used_nodes: BTreeSet<&String> = regions.flat_map(|region| placement.nearest_nodes(region, |_| true)).collect();
    let used_nodes = Vec::from_iter(used_nodes);
    let visited_nodes: Vec<&String> = used_nodes.sample(&mut planner.rng, VISITED_NODES).copied().collect();

    for node in visited_nodes {
        // Most deletes spread long before the horizon.
        let mut times_ms = vec![0, deleted_ms + phases.horizon_ms];
        for index in 0..phases.visits {
            times_ms.push(deleted_ms + planner.rng.random_range(0..=phases.horizon_ms >> (index % 3)));
        }
        times_ms.sort_unstable();

        let to_visit = |at_ms| PlannedOp { at_ms, node: node.clone(), op: visit.clone() };
        let region = placement.region_of(node).expect("every node has a region");
        planner.add_session(region, times_ms.into_iter().map(to_visit).collect());
    }
}
