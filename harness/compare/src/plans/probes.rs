//! Plans the runs that probe for one figure: redirects, staleness, missed own writes and convergence.

use netsplit_workloads::{PlannedOp, Script};
use rand::RngExt;

use super::load::Load;
use super::planner::{Client, Clients, Planner};
use super::situations::{cut_off, set_faults, study_length_ms};
use super::{Probe, link_probes};
use crate::inputs::regions::Placement;
use crate::plan::to_millis;

/// The updates of a staleness run, and the reads that follow each of them.
const STALENESS_WRITES: u64 = 80;
const READS_PER_WRITE: u64 = 14;

/// The clients that read their own updates, and the updates of each.
const SESSIONS: usize = 20;
const WRITES_PER_SESSION: usize = 4;

pub(super) fn plan(planner: Planner<'_>, probe: &Probe) -> Clients {
    match probe {
        Probe::Redirects => plan_redirects(planner),
        Probe::Staleness => plan_staleness(planner),
        Probe::OwnWrites { distant_region, .. } => plan_own_writes(planner, *distant_region),
        Probe::Convergence { minority } => plan_convergence(planner, minority),
        Probe::Links { situation, hosts } => link_probes::plan(planner, situation, hosts),
    }
}

/// Sends a study's workload, but visits its links as a browser does.
fn plan_redirects(mut planner: Planner<'_>) -> Clients {
    let length_ms = study_length_ms(&planner, planner.settings.traffic.unwrap_or_default().reads);
    Load::new(&mut planner).with_clicks().send_workload(&(0..length_ms));
    planner.skip_final_reads();
    planner.finish(length_ms)
}

/// Updates keys one at a time, and reads each at random times afterward, at the study's rate.
fn plan_staleness(mut planner: Planner<'_>) -> Clients {
    let rate = planner.settings.traffic.unwrap_or_default().rate;
    let horizon_ms = planner.horizon_ms();
    // The curve changes fastest at its beginning, and it can end long before the horizon.
    let halvings = (2..u64::BITS).map(|shift| horizon_ms >> shift);
    let early_spans = halvings.take_while(|span_ms| *span_ms >= planner.round_trip_ms() + 20);
    let spans_ms: Vec<u64> = (0..READS_PER_WRITE).map(|read| horizon_ms >> (read % 2)).chain(early_spans).collect();
    let gap_ms = (READS_PER_WRITE * 1000 / u64::from(rate)).max(horizon_ms / STALENESS_WRITES);
    let key_count = horizon_ms.div_ceil(gap_ms);
    let lead_ms = if planner.has_cache { 3 * planner.round_trip_ms() } else { 0 };
    for write in 0..STALENESS_WRITES {
        let key = usize::try_from(write % key_count).expect("there are few keys");
        // A fixed interval would always meet the same phase of a periodic timer.
        let at_ms = lead_ms + write * gap_ms + planner.rng.random_range(0..=gap_ms / 4);
        // Only a cached link can be stale.
        for (node, region) in planner.placement.nodes.iter().filter(|_| lead_ms > 0) {
            let read = PlannedOp { at_ms: at_ms - lead_ms, node: node.clone(), op: planner.read(key) };
            planner.send_routed(Client::probe(*region), read);
        }

        let (region, op) = (planner.random_region(), planner.write(key));
        planner.send(Client::probe(region), at_ms, op);
        for span_ms in &spans_ms {
            let offset_ms = planner.rng.random_range(0..=*span_ms);
            let (region, op) = (planner.random_region(), planner.read(key));
            planner.send(Client::probe(region), at_ms + offset_ms, op);
        }
    }
    planner.finish(lead_ms + (STALENESS_WRITES + 1) * gap_ms + horizon_ms)
}

/// Deals the sessions out to the regions in proportion to their clients. A region without nodes is returned a second time,
/// because its sessions need a run of their own: their next request leaves only after the response has traveled back.
pub(crate) fn session_regions(placement: &Placement) -> impl Iterator<Item = (usize, Option<usize>)> {
    let total = u64::from(placement.regions.client_count());
    (0..SESSIONS as u64).map(move |session| {
        let region = placement.regions.region_of_client((2 * session + 1) * total / (2 * SESSIONS as u64));
        (region, placement.is_distant(region).then_some(region))
    })
}

/// Lets clients read a key as soon as their own update of it is acknowledged.
fn plan_own_writes(mut planner: Planner<'_>, distant_region: Option<usize>) -> Clients {
    let interval_ms = 6 * planner.round_trip_ms() + 100;
    let sessions = session_regions(planner.placement).filter(|(_, group)| *group == distant_region);
    for (session, (region, _)) in sessions.enumerate() {
        let mut script = Script::new();
        for index in 0..WRITES_PER_SESSION {
            let at_ms = index as u64 * interval_ms + planner.rng.random_range(0..interval_ms);
            let key = session * WRITES_PER_SESSION + index;
            let [writer, reader] = [(); 2].map(|()| planner.route(at_ms, region));
            // The first read opens the connection and fills the cache.
            let requests =
                [(reader.clone(), planner.read(key)), (writer, planner.write(key)), (reader, planner.read(key))];
            script.extend(requests.map(|(node, op)| PlannedOp { at_ms, node, op }));
        }
        planner.add_session(region, script);
    }
    let clients = planner.finish((WRITES_PER_SESSION as u64 + 2) * interval_ms);
    // The links of a distant region's run already have the clients' distance.
    if distant_region.is_some() { Clients::default() } else { clients }
}

/// Updates one key on each side of a partition, and polls every node for both keys after the partition heals.
fn plan_convergence(mut planner: Planner<'_>, minority: &[String]) -> Clients {
    let fault_ms = to_millis(planner.settings.scaled_fault_length());
    let nodes = planner.placement.nodes.clone();
    let deadline_ms = planner.case.deadline_ms;
    // The seeds meet different phases of the nodes' timers.
    let healed_ms = deadline_ms + fault_ms + planner.rng.random_range(0..1000 + planner.convergence_ms());
    let polling_ms = (3 * deadline_ms).max(2 * planner.case.quiet_ms).min(600_000);
    for (key, is_minority) in [true, false].into_iter().enumerate() {
        if let Some((node, region)) = nodes.iter().find(|(node, _)| minority.contains(node) == is_minority) {
            let at_ms = healed_ms - deadline_ms.min(fault_ms / 4) - planner.round_trip_ms().min(fault_ms / 4);
            let write = PlannedOp { at_ms, node: node.clone(), op: planner.write(key) };
            planner.add_session(*region, vec![write]);
        }
        for (node, region) in &nodes {
            let later = |ms: &u64| Some(ms + (ms / 10).max(20)).filter(|ms| *ms < polling_ms);
            let poll_times = std::iter::successors(Some(0), later).map(|ms| healed_ms + ms);
            let op = planner.read(key);
            let to_read = |at_ms| PlannedOp { at_ms, node: node.clone(), op: op.clone() };
            // The read before the partition fills the cache.
            planner.add_session(*region, std::iter::once(0).chain(poll_times).map(to_read).collect());
        }
    }
    let partition = cut_off(planner.case, minority);
    set_faults(planner.case, vec![partition], deadline_ms, healed_ms - deadline_ms);
    planner.finish(healed_ms + polling_ms + deadline_ms)
}
