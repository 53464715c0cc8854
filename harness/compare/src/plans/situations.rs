//! Places the faults of each situation, and the probes that reveal its losses.
//!
//! A long fault outlasts the last request by a timeout, so no request succeeds by waiting for its end.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use netsplit_core::exhaustive::placements::power_loss;
use netsplit_nemesis::{CutKind, Fault, Step, Target};
use netsplit_runtime::system::Offer;
use netsplit_workloads::retarget::WITHOUT_CACHE;
use netsplit_workloads::{Op, PlannedOp};
use rand::RngExt;

use super::conditions::adapt_targets;
use super::load::{Load, UpdateKeys};
use super::operations;
use super::planner::{Avoided, Client, Clients, Planner};
use super::requests::CLAIMS_PER_ALIAS;
use super::run::Run;
use crate::inputs::{ComparisonSettings, Situation, Traffic};
use crate::plan::case::Case;
use crate::plan::{BadConfig, MANUAL_NEMESIS, schedule, to_millis};
use crate::statistics::to_u64;

/// The number of requests of the rarer kind that a healthy run measures, unless that takes more than [`REQUESTS`] allows.
const RARER_REQUESTS: f64 = 50.0;

/// The range of the number of requests that a healthy run of a study measures.
const REQUESTS: (f64, f64) = (500.0, 2000.0);

/// The length of a healthy run with the standard mix. The runs of one seed then fix each median to a few percent.
const STANDARD_MIX_MS: u64 = 30_000;

/// The time between two of the updates whose survival shows the recovery point.
const EARLY_INTERVAL_MS: u64 = 100;

/// The updates that each region sends just before a loss, when they are most at risk.
const BURST_WRITES: u64 = 20;

/// How long lost hosts outlive their links. A design that acknowledges a write before another host has it then loses that
/// write, however close the hosts are.
const ISOLATED_MS: u64 = 5;

/// The time between two claims of an alias in a partition.
const CLAIM_INTERVAL_MS: usize = 250;

/// The time by which the faults of a schedule file must end, unless the runs are longer anyway.
const MAX_SCHEDULE_LENGTH: Duration = Duration::from_mins(10);

/// Plans a run in which the fault of `situation` hits `hosts`.
pub(super) fn plan(
    planner: Planner<'_>,
    situation: &Situation,
    hosts: &[String],
    run: &Run,
) -> Result<Clients, BadConfig> {
    let length_ms = to_millis(run.fault_length(planner.settings));
    Ok(match situation {
        Situation::Healthy => plan_healthy(planner),
        Situation::NodeLoss | Situation::TwoNodeLoss | Situation::RegionLoss => plan_loss(planner, hosts, length_ms),
        Situation::Partition => plan_partition(planner, hosts, length_ms),
        Situation::Operation(operation) => operations::plan(planner, *operation, run),
        Situation::PowerLoss | Situation::Nemesis(_) => {
            aim_last_fault(planner.case, hosts);
            plan_given_faults(planner)
        }
        Situation::Schedule(path) => {
            apply_schedule(planner.case, path, planner.settings)?;
            plan_given_faults(planner)
        }
    })
}

/// Sends the workload during the faults that the plan already has.
pub(super) fn plan_workload_only(mut planner: Planner<'_>) -> Clients {
    let length_ms = planner.case.length_ms - planner.case.start_ms;
    Load::new(&mut planner).send_workload(&(0..length_ms));
    planner.finish(length_ms)
}

/// The first fifth of the run is not measured. It opens the connections.
fn plan_healthy(mut planner: Planner<'_>) -> Clients {
    let usual_length_ms = planner.case.length_ms - planner.case.start_ms;
    let length_ms = match planner.settings.traffic {
        Some(Traffic { reads, .. }) => {
            let rarer_share = Some(reads.min(1.0 - reads)).filter(|share| *share > 0.0).unwrap_or(1.0);
            study_length_ms(&planner, rarer_share)
        }
        None if planner.has_links() && !planner.case.settings().has_expensive_runs => {
            STANDARD_MIX_MS.max(5 * planner.warm_up_ms())
        }
        None => usual_length_ms,
    };
    Load::new(&mut planner).send_workload(&(0..length_ms));

    // The extra time serves the latencies. Its writes would dilute the share that faults lose, and reading them back at
    // every node takes as many requests as the workload.
    if length_ms > usual_length_ms {
        planner.limit_final_reads(usual_length_ms);
    }
    planner.finish(length_ms)
}

/// Returns the length of a study's run without faults that measures a kind of request with this `share` of the workload.
pub(super) fn study_length_ms(planner: &Planner<'_>, share: f64) -> u64 {
    let requests = (RARER_REQUESTS / share).clamp(REQUESTS.0, REQUESTS.1);
    let rate = planner.settings.traffic.unwrap_or_default().rate;
    to_u64(1250.0 * requests / f64::from(rate)).max(5 * planner.warm_up_ms())
}

/// Returns a time after the warm-up and after `earliest_ms`. The seeds meet different phases of the nodes' timers.
fn choose_start_ms(planner: &mut Planner<'_>, earliest_ms: u64, spread_ms: u64) -> u64 {
    let earliest_ms = planner.warm_up_ms().max(earliest_ms) + planner.settle_ms();
    (earliest_ms + planner.rng.random_range(0..=spread_ms.max(200))).next_multiple_of(planner.case.tick_ms)
}

/// Cuts `hosts` off and powers them down. While they are still down, clients read the earlier writes at the other nodes.
fn plan_loss(mut planner: Planner<'_>, hosts: &[String], length_ms: u64) -> Clients {
    let exposure_ms = planner.convergence_ms() + 2 * planner.round_trip_ms();
    let lost_ms = choose_start_ms(&mut planner, 1000 + exposure_ms, exposure_ms);
    let fault_ms = lost_ms..lost_ms + length_ms;
    planner.avoided.push(Avoided { hosts: hosts.to_vec(), period_ms: lost_ms..u64::MAX, is_isolated: false });
    Load::new(&mut planner).send_with_probes(&fault_ms, UpdateKeys::Shared);

    // Each client of a real program can be a process, so a few clients share the reads.
    let (reads_per_client, timeouts) = if planner.case.settings().has_expensive_runs { (8, 3) } else { (1, 1) };
    if planner.has_registers() {
        let mut keys = planner.keys_written_before(lost_ms);
        keys.extend(send_early_writes(&mut planner, lost_ms));
        read_at_survivors(&mut planner, hosts, &keys, reads_per_client, fault_ms.end);
    }

    let end_ms = fault_ms.end + timeouts * planner.case.deadline_ms;
    lose_hosts(planner.case, hosts, lost_ms..end_ms);
    planner.skip_final_reads();
    planner.finish(end_ms)
}

/// Takes `hosts` down. A partition first destroys the messages that are on their way out of them.
pub(super) fn lose_hosts(case: &mut Case, hosts: &[String], period_ms: Range<u64>) {
    let mut faults = vec![cut_off(case, hosts), power_loss(hosts)];
    faults.retain(|fault| !fault.is_noop());
    set_faults(case, faults, period_ms.start, period_ms.end - period_ms.start);
    if let [_partition, power_loss] = &mut case.plan.schedule[..] {
        power_loss.at_ms += ISOLATED_MS;
        power_loss.lasts_ms -= ISOLATED_MS;
    }
}

/// Updates a new key at a time until `lost_ms`, and returns the keys.
fn send_early_writes(planner: &mut Planner<'_>, lost_ms: u64) -> Vec<String> {
    let burst_ms = planner.round_trip_ms() + 50;
    let burst = (1..=BURST_WRITES).map(|index| lost_ms - index * burst_ms / BURST_WRITES);
    let step_ms = usize::try_from(EARLY_INTERVAL_MS.max(lost_ms / 30)).unwrap_or(usize::MAX);
    let times: Vec<u64> = (0..lost_ms - burst_ms).step_by(step_ms).chain(burst).collect();

    let mut keys = Vec::new();
    for region in planner.placement.regions.with_clients() {
        for &at_ms in &times {
            let key = planner.new_key();
            let op = planner.write(key);
            keys.push(op.key().to_owned());
            planner.send(Client::probe(region), at_ms, op);
        }
    }
    keys
}

fn read_at_survivors(
    planner: &mut Planner<'_>,
    lost: &[String],
    keys: &BTreeSet<String>,
    per_client: usize,
    at_ms: u64,
) {
    let mut survivors = planner.placement.nodes.clone();
    survivors.retain(|(node, _)| !lost.contains(node));
    // A region that has lost only some of its nodes can have the last copy on any other node.
    let is_intact = |region: usize| lost.iter().all(|host| planner.placement.region_of(host) != Some(region));
    survivors.dedup_by(|(_, a), (_, b)| a == b && is_intact(*a));

    // A write that only the caches have missed is stale, and not lost. A second read tells the two apart.
    let reads_of = |key: &String| {
        let uncached_read = planner.has_cache.then(|| Op::on(key, "read", &[WITHOUT_CACHE]));
        [planner.lookup_by_name(key)].into_iter().chain(uncached_read).collect()
    };
    let reads: Vec<Vec<Op>> = keys.iter().map(reads_of).collect();

    for (node, region) in survivors {
        for reads in reads.chunks(per_client) {
            let script =
                reads.iter().flatten().map(|op| PlannedOp { at_ms, node: node.clone(), op: op.clone() }).collect();
            planner.add_session(region, script);
        }
    }
}

/// Cuts `minority` off.
fn plan_partition(mut planner: Planner<'_>, minority: &[String], length_ms: u64) -> Clients {
    let cut_ms = choose_start_ms(&mut planner, 0, 0);
    let fault_ms = cut_ms..cut_ms + length_ms;
    let end_ms = fault_ms.end + planner.case.deadline_ms;
    if planner.placement.sites().len() > 1 {
        planner.avoided.push(Avoided { hosts: minority.to_vec(), period_ms: cut_ms..end_ms, is_isolated: true });
    }
    let first_keys = Load::new(&mut planner).send_with_probes(&fault_ms, UpdateKeys::PerNode);
    let regions = planner.placement.regions.with_clients();

    // A study's workload has no claims of its own.
    if planner.settings.traffic.is_some() && planner.has_links() && planner.case.system.offers.contains(&Offer::Claim) {
        for (index, at_ms) in fault_ms.clone().step_by(CLAIM_INTERVAL_MS).enumerate() {
            let url = format!("https://example.com/alias/{index}");
            let claim = Op::on(&format!("alias{}", index / CLAIMS_PER_ALIAS), "claim", &[&url]);
            planner.send(Client::probe(regions[index % regions.len()]), at_ms, claim);
        }
    }

    // These reads show how far each side has fallen behind the other.
    let first_key = |is_cut_off| first_keys.iter().find(|(node, _)| minority.contains(node) == is_cut_off);
    for (_, key) in [true, false].into_iter().filter_map(first_key) {
        for &region in &regions {
            for node in planner.placement.nearest_nodes(region, |_| true) {
                let op = planner.read(*key);
                planner.send_routed(Client::probe(region), PlannedOp { at_ms: fault_ms.end, node: node.clone(), op });
            }
        }
    }

    let partition = cut_off(planner.case, minority);
    set_faults(planner.case, vec![partition], cut_ms, end_ms - cut_ms);
    planner.finish(end_ms)
}

/// Sends the load during the faults that the plan already has, which move behind the warm-up.
fn plan_given_faults(mut planner: Planner<'_>) -> Clients {
    let warm_up_ms = planner.warm_up_ms().next_multiple_of(planner.case.tick_ms);
    let plan = &mut planner.case.plan;
    for step in &mut plan.schedule {
        step.at_ms += warm_up_ms;
        if step.fault.stops_processes() {
            let period_ms = step.at_ms.saturating_sub(plan.start_ms)..step.ends_ms().saturating_sub(plan.start_ms);
            planner.avoided.push(Avoided { hosts: step.fault.resolve_targets(None), period_ms, is_isolated: false });
        }
    }

    // The requests outlast the faults, and so show the end of the last pause.
    let end_ms = warm_up_ms + plan.length_ms - plan.start_ms + plan.deadline_ms;
    Load::new(&mut planner).send_with_probes(&(warm_up_ms..end_ms), UpdateKeys::Unique);
    planner.finish(end_ms)
}

/// Lets the last fault that has targets hit `hosts` instead, unless there are no such hosts.
fn aim_last_fault(case: &mut Case, hosts: &[String]) {
    let last_step = case.plan.schedule.iter_mut().rfind(|step| !step.fault.targets().is_empty());
    if let Some(step) = last_step.filter(|_| !hosts.is_empty()) {
        step.fault = step.fault.with_targets(hosts.iter().cloned().map(Target::Host).collect());
        step.mid_sync = false;
    }
}

/// Replaces the faults with those of a schedule file, whose times count from the start of the main phase.
fn apply_schedule(case: &mut Case, path: &str, settings: &ComparisonSettings) -> Result<(), BadConfig> {
    let named = settings.situations.iter().find(|named| named.situation.name() == path);
    let text = &named.expect("only a named schedule gets a run").schedule_text;
    let max_length = settings.duration.max(MAX_SCHEDULE_LENGTH);
    let file = schedule::read(text, &case.cluster(), max_length)
        .map_err(|error| BadConfig::Inconsistent(format!("{path}: {error}")))?;

    let plan = &mut case.plan;
    let end_ms = file.schedule.iter().map(Step::ends_ms).max().unwrap_or(to_millis(settings.duration));
    if end_ms > to_millis(max_length) {
        let limit = humantime::format_duration(max_length);
        let reason = format!("{path}: a fault ends after {limit}; end it earlier, or increase --duration");
        return Err(BadConfig::Inconsistent(reason));
    }

    plan.length_ms = plan.start_ms + end_ms;
    plan.schedule = file.schedule.into_iter().map(|step| Step { at_ms: plan.start_ms + step.at_ms, ..step }).collect();
    if plan.settings().has_known_design {
        for Step { fault, .. } in &mut plan.schedule {
            *fault = fault.with_targets(adapt_targets(fault.targets(), case.system, &plan.nodes[0]));
        }
    }
    plan.syncs_ms.extend(file.syncs_ms);
    MANUAL_NEMESIS.clone_into(&mut plan.nemesis);
    Ok(())
}

/// Returns the hosts that can lose power. There are none if the system does not support power loss.
pub fn fallible_hosts(case: &Case) -> Vec<String> {
    if case.node_kind().unsupported_reason("power-loss").is_some() {
        return Vec::new();
    }
    case.fallible_hosts()
}

/// Returns the partition between `hosts` and all other hosts.
pub(super) fn cut_off(case: &Case, hosts: &[String]) -> Fault {
    let other_hosts = case.cluster().hosts().into_iter().filter(|host| !hosts.contains(host)).collect();
    Fault::Cut { sides: vec![hosts.to_vec(), other_hosts], kind: CutKind::Drop }
}

/// Replaces the faults of a run. `at_ms` counts from the start of the main phase.
pub fn set_faults(case: &mut Case, faults: Vec<Fault>, at_ms: u64, lasts_ms: u64) {
    let at_ms = case.start_ms + at_ms;
    case.plan.schedule =
        (0..).zip(faults).map(|(id, fault)| Step { id, at_ms, lasts_ms, mid_sync: false, fault }).collect();
    MANUAL_NEMESIS.clone_into(&mut case.plan.nemesis);
}
