//! Plans the run in which users open the links that they have just created, and visitors open links that have been deleted.

use std::collections::BTreeSet;
use std::ops::Range;

use netsplit_runtime::clients::shortener::short_code;
use netsplit_runtime::system::Offer;
use netsplit_workloads::{Op, PlannedOp};
use rand::RngExt;
use rand::seq::IndexedRandom;

use super::planner::{Avoided, Clients, Planner};
use super::situations::{cut_off, lose_hosts, set_faults};
use crate::inputs::Situation;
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
const VISITS_AFTER_LOSS: u32 = 3;

/// The times of one run.
struct Phases {
    /// The period in which links are created and deleted.
    writes_ms: Range<u64>,
    /// The time from a delete to the last visit.
    horizon_ms: u64,
    visits: u32,
}

/// The moment and the place of a write.
struct Write {
    at_ms: u64,
    node: String,
    /// The region of the node.
    region: usize,
}

/// Plans the run. The fault of `situation` hits `hosts` until after the last visit.
pub(super) fn plan(mut planner: Planner<'_>, situation: &Situation, hosts: &[String]) -> Clients {
    // The first visits open the connections and fill the caches.
    let ready_ms = (planner.settle_ms() + 6 * planner.round_trip_ms() + 100).next_multiple_of(planner.case.tick_ms);
    let end_ms = match situation {
        Situation::Partition => plan_partition(&mut planner, hosts, ready_ms),
        Situation::NodeLoss => plan_loss(&mut planner, hosts, ready_ms),
        _ => plan_healthy(&mut planner, ready_ms),
    };
    planner.skip_final_reads();
    planner.finish(end_ms)
}

fn plan_healthy(planner: &mut Planner<'_>, ready_ms: u64) -> u64 {
    let horizon_ms = planner.horizon_ms();
    let phases = Phases { writes_ms: ready_ms..ready_ms + horizon_ms, horizon_ms, visits: VISITS };
    add_links(planner, &phases);
    phases.end_ms(planner)
}

/// The first half of the partition is left to the failover.
fn plan_partition(planner: &mut Planner<'_>, minority: &[String], ready_ms: u64) -> u64 {
    let eighth_ms = to_millis(planner.settings.scaled_fault_length()) / 8;
    let writes_ms = ready_ms + 4 * eighth_ms..ready_ms + 5 * eighth_ms;
    let phases = Phases { writes_ms, horizon_ms: 3 * eighth_ms, visits: VISITS_IN_PARTITION };
    let end_ms = phases.end_ms(planner);

    let partition = cut_off(planner.case, minority);
    set_faults(planner.case, vec![partition], ready_ms, end_ms - ready_ms);
    if planner.placement.sites().len() > 1 {
        planner.avoided.push(Avoided { hosts: minority.to_vec(), period_ms: ready_ms..end_ms, is_isolated: true });
    }
    add_links(planner, &phases);
    end_ms
}

/// Deletes links at the lost host in its last moments, so that some are acknowledged before the other hosts know of them.
fn plan_loss(planner: &mut Planner<'_>, hosts: &[String], ready_ms: u64) -> u64 {
    // A delete first opens its connection.
    let burst_ms = (3 * planner.round_trip_ms() + 50).next_multiple_of(planner.case.tick_ms);
    let lost_ms = ready_ms + burst_ms;
    let horizon_ms = burst_ms + to_millis(planner.settings.scaled_fault_length());
    let phases = Phases { writes_ms: ready_ms..lost_ms, horizon_ms, visits: VISITS_AFTER_LOSS };
    let end_ms = phases.end_ms(planner);

    lose_hosts(planner.case, hosts, lost_ms..end_ms);
    let lost_node = planner.placement.nodes.iter().find(|(node, _)| hosts.contains(node));
    let count = 2 * link_count(planner) as u64;
    for number in 0..count {
        let mut delete = Write { at_ms: ready_ms + number * burst_ms / count, ..choose_write(planner, &phases) };
        if let Some((node, region)) = lost_node {
            delete = Write { node: node.clone(), region: *region, ..delete };
        }
        add_takedown(planner, &phases, delete, hosts);
    }
    end_ms
}

impl Phases {
    fn end_ms(&self, planner: &Planner<'_>) -> u64 {
        self.writes_ms.end + self.horizon_ms + planner.case.deadline_ms
    }
}

fn link_count(planner: &Planner<'_>) -> usize {
    if planner.case.settings().has_expensive_runs { REAL_PROGRAM_LINKS } else { LINKS }
}

fn add_links(planner: &mut Planner<'_>, phases: &Phases) {
    for number in 0..link_count(planner) {
        add_creator(planner, phases, number);
        if planner.case.system.offers.contains(&Offer::Delete) {
            let delete = choose_write(planner, phases);
            add_takedown(planner, phases, delete, &[]);
        }
    }
}

fn choose_write(planner: &mut Planner<'_>, phases: &Phases) -> Write {
    let at_ms = planner.rng.random_range(phases.writes_ms.clone());
    let client_region = planner.random_region();
    let node = planner.route(at_ms, client_region);
    let region = planner.placement.region_of(&node).expect("every node has a region");
    Write { at_ms, node, region }
}

/// Creates a link, and opens it at once through the load balancer.
fn add_creator(planner: &mut Planner<'_>, phases: &Phases, number: usize) {
    let Write { at_ms, node, region } = choose_write(planner, phases);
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

/// Deletes a link, and keeps opening it at some of the nodes that clients use, except for `lost_hosts`.
fn add_takedown(planner: &mut Planner<'_>, phases: &Phases, delete: Write, lost_hosts: &[String]) {
    let Write { at_ms: deleted_ms, node, region } = delete;
    let key = planner.new_key();
    let visit = planner.read(key);
    let delete = PlannedOp { at_ms: deleted_ms, node, op: Op::on(visit.key(), "delete", &[]) };
    planner.add_session(region, vec![delete]);

    let placement = planner.placement;
    let regions = placement.regions.with_clients().into_iter();
    let nodes_of = |region| placement.nearest_nodes(region, |node| !lost_hosts.contains(node));
    let used_nodes: BTreeSet<&String> = regions.flat_map(nodes_of).collect();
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
