//! Generates the requests that every link shortener receives, and chooses the workloads of other systems.

use std::collections::BTreeMap;
use std::time::Duration;

use netsplit_checker::Operation;
use netsplit_checker::data::DataType;
use netsplit_core::config::ProgramCluster;
use netsplit_runtime::clients::shortener::short_code;
use netsplit_runtime::node::rng::labeled_rng;
use netsplit_runtime::system::{Level, Offer, System};
use netsplit_workloads::op::{generate_scripts, read_all_keys};
use netsplit_workloads::retarget::{RETARGET, WITHOUT_CLICK, initial_url, replace_updates_with_new_links};
use netsplit_workloads::{Op, PlannedOp, Script, WorkloadShape};
use rand::Rng;

use super::metrics::latency::RequestKind;
use super::settings::ComparedSystem;
use crate::plan::Plan;
use crate::plan::case::Case;
use crate::registry::Registry;

pub(crate) const DEFINITION: &str = "Every simulated link shortener gets the same requests, link latencies and faults. Under \
    faults, clients send 20 requests per second: 25% plain reads, 25% reads that count a click, 25% updates, 10% new links \
    and 15% claims of an alias. Reads and updates go to two links at a time, so stale reads, cache misses and waits for \
    locks are far more common than in a typical deployment. \
    Each request touches one link, so only the stress runs have transactions.";

/// The names of the register workloads.
pub const REGISTER_WORKLOADS: [&str; 3] = ["register", "retarget", "registers"];

/// The name of the workload that only adds elements.
pub const SET_WORKLOAD: &str = "set";

/// Requests per second, unless a config file sets its own rate.
pub(super) const DEFAULT_RATE: u32 = 20;

const ACTIVE_LINKS: usize = 2;
const CLAIMS_PER_ALIAS: usize = 3;

/// The number of requests after which the active links are replaced. The final reads reveal only the loss of a link's
/// last updates, so each link gets few updates.
const REQUESTS_PER_ROUND: usize = 24;

/// Long runs get longer rounds, so that the setup phase can create all links.
const MAX_ROUNDS: usize = 100;

/// Returns the workloads used to compare a system: a register workload and the set workload, as far as the system
/// supports them.
///
/// The first workload measures availability and latency. Compare-and-set is tested only if the system claims
/// linearizability.
pub fn workloads(system: &System, registry: &Registry) -> Vec<&'static str> {
    let is_linearizable = system.claims.iter().any(|claim| claim.level == Level::Linearizable);
    let is_supported =
        |name: &&str| registry.workload(name).is_ok_and(|workload| registry.check_supported(workload, system).is_ok());
    let register_workload =
        REGISTER_WORKLOADS.into_iter().filter(|name| is_linearizable || *name != "register").find(is_supported);
    let supported_workloads: Vec<&str> =
        register_workload.into_iter().chain(Some(SET_WORKLOAD).filter(is_supported)).collect();
    if !supported_workloads.is_empty() {
        return supported_workloads;
    }
    registry.first_supported_workload(system).map(|workload| workload.name).into_iter().collect()
}

/// Returns whether a system receives the common requests of [`Mix`].
pub fn is_shortener(compared_system: &ComparedSystem) -> bool {
    compared_system.supports(RETARGET.name)
}

/// Returns the `rate` of a real shortener that cannot keep up with the default rate.
pub(crate) fn lower_rate(config: Option<&ProgramCluster>) -> Option<u32> {
    config?.rate.filter(|rate| *rate < DEFAULT_RATE)
}

/// A mix of requests to a link shortener.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Mix {
    /// Equal numbers of reads, reads that count a click, and updates.
    Latency,
    /// Both kinds of reads, updates, new links and contested aliases.
    Everything,
}

impl Mix {
    /// Replaces the requests of a plan for the `retarget` workload. A system without aliases skips the claims.
    pub(super) fn apply(self, plan: &mut Plan, system: &System) {
        let length = Duration::from_millis(plan.length_ms - plan.start_ms);
        let rate = lower_rate(plan.cluster.as_ref()).unwrap_or(DEFAULT_RATE);
        let shape = WorkloadShape { nodes: plan.finale_nodes.clone(), clients: 1, length, rate };
        let round_length = REQUESTS_PER_ROUND.max(plan.scripts.iter().map(Vec::len).sum::<usize>() / MAX_ROUNDS);
        let mut request_count = 0;
        let mut claim_count = 0;
        plan.scripts = generate_scripts(&mut labeled_rng(plan.seed, "requests"), &shape, |rng| {
            let url = initial_url(request_count / round_length * ACTIVE_LINKS + rng.random_range(0..ACTIVE_LINKS));
            request_count += 1;
            let new_url = format!("{url}/{request_count}");
            match (self, rng.random_range(0..100)) {
                (Mix::Latency, 0..33) | (Mix::Everything, 0..25) => Op::on(&short_code(&url), "read", &[WITHOUT_CLICK]),
                (Mix::Latency, 33..66) | (Mix::Everything, 25..50) => Op::on(&short_code(&url), "read", &[]),
                (Mix::Latency, _) | (Mix::Everything, 50..75) => Op::on(&short_code(&url), "write", &[&new_url]),
                (Mix::Everything, 75..85) => Op::on(&short_code(&new_url), "create", &[&new_url]),
                (Mix::Everything, _) => {
                    claim_count += 1;
                    Op::on(&format!("alias{}", (claim_count - 1) / CLAIMS_PER_ALIAS), "claim", &[&new_url])
                }
            }
        });
        plan.scripts[0].iter_mut().for_each(|request| request.at_ms += plan.start_ms);
        // Without faults, no request comes close to its timeout, and fewer clients open fewer connections.
        assign_clients(plan, if self == Mix::Latency { plan.deadline_ms / 4 } else { plan.deadline_ms });
        let without_claims = without_claims(&plan.scripts);
        plan.setup = (RETARGET.setup)(&without_claims);
        plan.finale = read_all_keys(&without_claims);
        if !system.offers.contains(&Offer::Claim) {
            plan.scripts = without_claims;
        }
    }
}

/// Returns whether the run has the requests of a link shortener, but its system cannot change a link.
pub(super) fn lacks_updates(case: &Case) -> bool {
    case.workload.name == RETARGET.name && !case.system.offers.contains(&Offer::Retarget)
}

/// Replaces the updates of a plan with new links, which the final reads then include.
pub(super) fn replace_updates(plan: &mut Plan) {
    replace_updates_with_new_links(&mut plan.scripts);
    if !plan.finale.is_empty() {
        plan.finale = read_all_keys(&without_claims(&plan.scripts));
    }
}

fn without_claims(scripts: &[Script]) -> Vec<Script> {
    let mut scripts = scripts.to_vec();
    for script in &mut scripts {
        script.retain(|request| request.op.f != "claim");
    }
    scripts
}

/// Gives each request to a client that uses only the request's node and has sent nothing for `spacing_ms`.
///
/// A client waits for each response. With a fixed number of clients, a system that lets requests time out would
/// therefore receive fewer requests than a system that fails them at once (coordinated omission).
pub(super) fn assign_clients(plan: &mut Plan, spacing_ms: u64) {
    let requests: Vec<PlannedOp> = plan.scripts.concat();
    if !requests.is_empty() {
        plan.scripts = to_scripts(requests, spacing_ms + plan.tick_ms);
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
pub(super) fn has_plain_requests(case: &Case) -> bool {
    case.workload.data_type().is_some_and(|data_type| data_type != DataType::List)
}

/// Classifies a request of a run of `case`.
pub(crate) fn kind_of(case: &Case, request: &Operation<'_>) -> RequestKind {
    match request.f() {
        _ if !has_plain_requests(case) => RequestKind::Other,
        "read" if case.workload.name == RETARGET.name && request.invocation.value.is_nil() => RequestKind::Click,
        "read" => RequestKind::Read,
        "claim" => RequestKind::Claim,
        "create" if case.workload.name == RETARGET.name && !lacks_updates(case) => RequestKind::Other,
        _ => RequestKind::Write,
    }
}
