//! Defines the requests of a comparison that has no study workload.

use std::collections::BTreeMap;
use std::time::Duration;

use netsplit_checker::data::DataType;
use netsplit_programs::config_types::ProgramConfig;
use netsplit_runtime::clients::shortener::short_code;
use netsplit_runtime::node::rng::labeled_rng;
use netsplit_runtime::system::Offer;
use netsplit_workloads::op::{generate_scripts, read_all_keys};
use netsplit_workloads::retarget::{RETARGET, WITHOUT_CLICK, initial_url, replace_updates_with_new_links};
use netsplit_workloads::{Op, PlannedOp, Script, WorkloadShape};
use rand::RngExt;

use crate::plan::Plan;
use crate::plan::case::Case;

pub(crate) const DEFINITION: &str = "Without a study's workload, every link shortener gets 20 requests per second: 25% plain \
    reads, 25% reads that count a click, 25% updates, 10% new links and 15% claims of an alias. Reads and updates go to two \
    links at a time, so conflicts are far more common than in a typical deployment.";

/// Requests per second, unless a config file sets its own rate.
pub const DEFAULT_RATE: u32 = 20;

const ACTIVE_LINKS: usize = 2;
pub(super) const CLAIMS_PER_ALIAS: usize = 3;

/// The number of requests after which the active links are replaced. The final reads reveal only the loss of a link's
/// last updates, so each link gets few updates.
const REQUESTS_PER_ROUND: usize = 24;

/// Long runs get longer rounds, so that the setup phase can create all links.
const MAX_ROUNDS: u64 = 100;

/// Gives a link shortener `length_ms` of the standard mix. Another system keeps the requests of its own workload.
pub(super) fn apply_default_workload(case: &mut Case, length_ms: u64) {
    let is_shortener = case.workload.name == RETARGET.name;
    if is_shortener {
        case.plan.scripts = generate_standard_mix(&case.plan, length_ms);
    }
    replace_compare_and_sets(case);

    // A client waits for each response. With a fixed number of clients, a system that lets requests time out would
    // receive fewer requests than a system that fails them at once (coordinated omission).
    let requests = case.scripts.concat();
    if has_independent_requests(case) && !requests.is_empty() {
        case.plan.scripts = to_scripts(requests, case.deadline_ms + case.tick_ms);
    }

    if is_shortener {
        let Case { plan, system, .. } = case;
        for script in &mut plan.scripts {
            script.retain(|request| request.op.f != "claim" || system.offers.contains(&Offer::Claim));
        }
        plan.setup = (RETARGET.setup)(&plan.scripts);
        plan.finale = read_all_keys(&plan.scripts);
        plan.quiet_phase.clear();
    }
}

/// Returns whether any client can send any request of the workload. Another real program keeps the clients of its config.
pub(super) fn has_independent_requests(case: &Case) -> bool {
    case.workload.name == RETARGET.name || case.settings().has_known_design && has_plain_requests(case)
}

fn generate_standard_mix(plan: &Plan, length_ms: u64) -> Vec<Script> {
    let rate = plan.program_config().map_or_default(|cluster| cluster.rate).unwrap_or(DEFAULT_RATE).min(DEFAULT_RATE);
    let length = Duration::from_millis(length_ms);
    let shape = WorkloadShape { nodes: plan.finale_nodes.clone(), clients: 1, length, rate };
    let round_length = usize::try_from(length.as_secs() * u64::from(rate) / MAX_ROUNDS).unwrap_or(usize::MAX);
    let round_length = round_length.max(REQUESTS_PER_ROUND);

    let mut request_count = 0;
    let mut claim_count = 0;
    let mut scripts = generate_scripts(&mut labeled_rng(plan.seed, "requests"), &shape, |rng| {
        let url = initial_url(request_count / round_length * ACTIVE_LINKS + rng.random_range(0..ACTIVE_LINKS));
        request_count += 1;
        let new_url = format!("{url}/{request_count}");
        match rng.random_range(0..100) {
            0..25 => Op::on(&short_code(&url), "read", &[WITHOUT_CLICK]),
            25..50 => Op::on(&short_code(&url), "read", &[]),
            50..75 => Op::on(&short_code(&url), "write", &[&new_url]),
            75..85 => Op::on(&short_code(&new_url), "create", &[&new_url]),
            _ => {
                claim_count += 1;
                Op::on(&format!("alias{}", (claim_count - 1) / CLAIMS_PER_ALIAS), "claim", &[&new_url])
            }
        }
    });

    scripts[0].iter_mut().for_each(|request| request.at_ms += plan.start_ms);
    scripts
}

/// Turns the compare-and-sets of a register workload into plain writes. A history records a mismatch as a failure,
/// which would count as unavailability.
pub fn replace_compare_and_sets(case: &mut Case) {
    if case.workload.data_type() != Some(DataType::Register) {
        return;
    }
    for request in case.plan.scripts.iter_mut().flatten().filter(|request| request.op.f == "cas") {
        "write".clone_into(&mut request.op.f);
        request.op.args = request.op.args.pop().into_iter().collect();
    }
}

/// Returns whether the run has the requests of a link shortener, but its system cannot change a link.
pub(crate) fn lacks_updates(case: &Case) -> bool {
    case.workload.name == RETARGET.name && !case.system.offers.contains(&Offer::Retarget)
}

/// Replaces the updates of a plan with new links, which the final reads then include.
pub(super) fn replace_updates(plan: &mut Plan) {
    replace_updates_with_new_links(&mut plan.scripts);
    if plan.has_final_ops() {
        plan.finale = read_all_keys(&plan.scripts);
        plan.quiet_phase.clear();
    }
}

/// Distributes requests over as few clients as possible. Each uses one node, and pauses for more than `spacing_ms`.
pub(super) fn to_scripts(mut requests: Vec<PlannedOp>, spacing_ms: u64) -> Vec<Script> {
    requests.sort_by_key(|request| request.at_ms);
    let mut scripts_by_node: BTreeMap<String, Vec<Script>> = BTreeMap::new();
    for request in requests {
        let scripts = scripts_by_node.entry(request.node.clone()).or_default();
        let is_idle = |last: &PlannedOp| last.at_ms + spacing_ms < request.at_ms;
        match scripts.iter_mut().find(|script| script.last().is_some_and(is_idle)) {
            Some(script) => script.push(request),
            None => scripts.push(vec![request]),
        }
    }
    scripts_by_node.into_values().flatten().collect()
}

/// Returns whether each request of the workload is a single read or a single write.
pub(crate) fn has_plain_requests(case: &Case) -> bool {
    case.workload.data_type().is_some_and(|data_type| data_type != DataType::List)
}
