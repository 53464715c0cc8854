//! Extracts the measurements that one run contributes to the comparison, so that the run's recording can be dropped.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use netsplit_checker::linearizable::Limits;
use netsplit_checker::objects::set_full::SetFull;
use netsplit_checker::registers::hierarchy::ModelVerdicts;
use netsplit_checker::{Actor, History, Operation, Outcome, Value, Verdict};
use netsplit_nemesis::Fault;
use netsplit_runtime::net::message_log::MessageEvent;
use netsplit_runtime::system::Level;

use super::model_results::{ModelResult, ModelStatus};
#[doc(hidden)]
pub use crate::compat::in_comparison_measure::*;
use crate::judge::convergence;
use crate::judge::signature::Signature;
pub use crate::measure::statistics::Ratio;
use crate::pipeline::Trial;
use crate::plan::{CLIENTS, Plan};

/// The availability, latency and traffic of the main phase.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ServiceStats {
    /// The successful requests, out of all requests.
    pub answered: Ratio,
    /// The success ratio of requests sent during a partition to a node that could reach a majority.
    pub majority: Ratio,
    /// The success ratio of requests sent during a partition to a node that could not reach a majority.
    pub minority: Ratio,
    /// The latency of each successful request.
    pub latencies: Vec<Duration>,
    /// The number of messages sent during the main phase.
    pub messages: u64,
}

/// The measurements from one run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Measurement {
    /// The consistency model that the system claims under the run's faults, and whether the claim is deliberately too
    /// strong.
    pub claim: Option<(Level, bool)>,
    /// The signatures of the violations in the run.
    pub signatures: Vec<Signature>,
    /// Whether a checker reached no conclusion.
    pub is_unknown: bool,
    /// Whether the run tested too little to detect a violation.
    pub is_vacuous: bool,
    /// The result for each consistency model, strongest first. Empty unless the run used a register workload.
    pub rungs: Vec<ModelResult>,
    /// The lost writes, out of all acknowledged writes. Measured only for the set workload.
    pub lost: Ratio,
    /// The availability and latency that clients observed.
    pub service: ServiceStats,
    /// The time from the end of the faults until all nodes returned the same values, or `None` if they never did.
    pub converged: Option<Duration>,
}

impl Measurement {
    /// Extracts the measurements from a completed run.
    pub fn from_trial(trial: &Trial) -> Measurement {
        let Trial { case, recording, results } = trial;
        let plan = &case.plan;
        let operations = recording.history.operations().unwrap_or_default();
        Measurement {
            claim: case.system.claim_under(&case.families()).map(|claim| (claim.level, claim.weakened)),
            signatures: trial.signatures(),
            is_unknown: results.verdicts.iter().any(|check| matches!(check.verdict, Verdict::Unknown(_))),
            is_vacuous: results.vacuous.is_some(),
            rungs: check_models(plan, &recording.history),
            lost: lost_writes(plan, &recording.history),
            service: ServiceStats {
                messages: recording
                    .record
                    .messages
                    .iter()
                    .filter(|message| {
                        message.what == MessageEvent::Send
                            && is_in_main_phase(plan, Duration::from_nanos(message.time_ns))
                    })
                    .count() as u64,
                ..service_stats(plan, &operations)
            },
            converged: convergence::convergence_time(plan, &convergence::final_reads(plan, &operations)),
        }
    }
}

fn is_in_main_phase(plan: &Plan, time: Duration) -> bool {
    (u128::from(plan.start_ms)..u128::from(plan.length_ms)).contains(&time.as_millis())
}

/// The search limits for each model. Only the state and memory limits are meant to apply. The time limit is effectively
/// unbounded, because a slow machine must produce the same table.
const SEARCH_LIMITS: Limits = Limits { states: 300_000, bytes: 256 << 20, time: Duration::from_hours(24) };

fn check_models(plan: &Plan, history: &History) -> Vec<ModelResult> {
    if !super::REGISTER_WORKLOADS.contains(&plan.workload.as_str()) {
        return Vec::new();
    }
    let hierarchy = ModelVerdicts::from_history(&with_writes_for_creations(history), &Value::Nil, &SEARCH_LIMITS);
    hierarchy.rungs.iter().map(|level| (level.model.clone(), ModelStatus::from_verdict(&level.verdict))).collect()
}

/// Rewrites each link's `create` operations as a single `write`, because the whole-history models support only reads
/// and writes.
///
/// Before the main phase, each link is created with a unique URL, and the request is retried until it is acknowledged.
/// No other client creates links. Repeating a `create` with the same URL changes nothing, so the attempts amount to one
/// write. The first acknowledged attempt is used, or else the first attempt with an unknown outcome.
fn with_writes_for_creations(history: &History) -> History {
    let creations: Vec<Operation<'_>> = history.operations().unwrap_or_default();
    let creations = || creations.iter().filter(|operation| operation.f() == "create");
    let mut creation_by_key: BTreeMap<&Value, &Operation<'_>> = BTreeMap::new();
    let acknowledged_creations = creations().filter(|operation| matches!(operation.outcome(), Outcome::Ok(_)));
    for operation in acknowledged_creations.chain(creations().filter(|operation| operation.outcome() == Outcome::Info))
    {
        creation_by_key.entry(&operation.invocation.key).or_insert(operation);
    }
    let retained_indices: BTreeSet<usize> = creation_by_key
        .values()
        .flat_map(|creation| [Some(creation.invoked_at), creation.completed_at])
        .flatten()
        .collect();
    let events = history.events.iter().enumerate();
    let events = events.filter(|(index, event)| {
        matches!(event.process, Actor::Process(_)) && (&*event.f != "create" || retained_indices.contains(index))
    });
    let events = events.map(|(_, event)| {
        let mut event = event.clone();
        if &*event.f == "create" {
            event.f = "write".into();
        }
        event
    });
    History { events: events.collect() }
}

fn lost_writes(plan: &Plan, history: &History) -> Ratio {
    if plan.workload != super::SET_WORKLOAD {
        return Ratio::default();
    }
    let counts = SetFull::default().report(history).map(|report| report.counts).unwrap_or_default();
    Ratio { hits: counts.lost, all: counts.acknowledged }
}

fn service_stats(plan: &Plan, operations: &[Operation<'_>]) -> ServiceStats {
    let mut service = ServiceStats::default();
    for operation in operations.iter().filter(|operation| is_in_main_phase(plan, operation.invocation.time)) {
        let succeeded = matches!(operation.outcome(), Outcome::Ok(_));
        service.answered.record(succeeded);
        if let (true, Some(completion)) = (succeeded, operation.completion) {
            service.latencies.push(completion.time.saturating_sub(operation.invocation.time));
        }
        let node = operation.invocation.node.as_deref().unwrap_or_default();
        match reaches_majority(plan, node, operation.invocation.time) {
            Some(true) => service.majority.record(succeeded),
            Some(false) => service.minority.record(succeeded),
            None => {}
        }
    }
    service
}

/// Returns whether `node` can reach a majority of the nodes, counting itself, at `time`.
///
/// Returns `None` if no partition is active, or if the clients cannot reach `node`. A request that cannot arrive says
/// nothing about the system.
fn reaches_majority(plan: &Plan, node: &str, time: Duration) -> Option<bool> {
    let now_ms = u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
    let active_steps = plan.schedule.iter().filter(|step| (step.at_ms..step.ends_ms()).contains(&now_ms));
    let partitions: Vec<&Fault> =
        active_steps.map(|step| &step.fault).filter(|fault| separates_nodes(plan, fault)).collect();
    if partitions.is_empty() || partitions.iter().any(|partition| is_separated(partition, CLIENTS, node)) {
        return None;
    }
    let reachable_count = plan
        .nodes
        .iter()
        .filter(|other| !partitions.iter().any(|partition| is_separated(partition, node, other)))
        .count();
    Some(2 * reachable_count > plan.nodes.len())
}

fn separates_nodes(plan: &Plan, fault: &Fault) -> bool {
    plan.nodes.iter().any(|node| plan.nodes.iter().any(|peer| is_separated(fault, node, peer)))
}

/// Returns `true` if the fault blocks traffic between two hosts in either direction.
fn is_separated(fault: &Fault, host_a: &str, host_b: &str) -> bool {
    let hosts = fault.resolve_targets(None);
    fault.blocks(&hosts, host_a, host_b) || fault.blocks(&hosts, host_b, host_a)
}

#[cfg(test)]
mod tests {
    use netsplit_nemesis::{CutKind, Step};

    use super::*;
    use crate::plan::Config;
    use crate::plan::case::Case;
    use crate::registry::Registry;

    fn generate_case(workload: &str, nemesis: &str) -> Case {
        let config = Config {
            workload: workload.into(),
            nemesis: nemesis.into(),
            time_limit: Duration::from_secs(3),
            rate: 30,
            ..Config::default()
        };
        Case::generate(2, &config, &Registry::builtin()).expect("the names are known")
    }

    fn run_and_measure(case: Case) -> Measurement {
        Measurement::from_trial(&Trial::run(case).expect("no Redis is needed"))
    }

    #[test]
    fn a_run_without_faults_is_available_converges_and_loses_nothing() {
        for workload in ["retarget", "register", "set"] {
            let measurement = run_and_measure(generate_case(workload, "none"));
            let Ratio { hits, all } = measurement.service.answered;
            assert!(hits == all && all > 0, "{workload}: {hits} of {all}");
            assert_eq!(measurement.service.latencies.len() as u64, all);
            assert!(measurement.service.messages >= 2 * all && measurement.converged.is_some(), "{workload}");
            assert_eq!((measurement.lost.hits, measurement.lost.all > 0), (0, workload == "set"));
            assert_eq!(
                measurement.rungs.first().map(|(_, status)| *status),
                (workload != "set").then_some(ModelStatus::Holds)
            );
        }
    }

    #[test]
    fn partition_side_depends_on_the_reachable_nodes() {
        let mut case = generate_case("set", "none");
        let sides = vec![vec!["n1".into(), "n2".into(), "redis".into()], vec!["n3".into(), "n4".into(), "n5".into()]];
        let fault = Fault::Cut { kind: CutKind::Drop, sides };
        case.plan.schedule = vec![Step { id: 0, at_ms: 1000, lasts_ms: 1000, mid_sync: false, fault }];
        let reaches_majority_at = |node, ms| reaches_majority(&case, node, Duration::from_millis(ms));
        assert_eq!((reaches_majority_at("n1", 1500), reaches_majority_at("n4", 1500)), (Some(false), Some(true)));
        assert_eq!((reaches_majority_at("n1", 500), reaches_majority_at("n4", 2000)), (None, None));
        let mut isolated_clients_plan = case.plan.clone();
        let (client_side, far_side) = (vec!["n4".into(), CLIENTS.into()], vec!["n1".into(), "n2".into(), "n3".into()]);
        isolated_clients_plan.schedule[0].fault =
            Fault::Cut { kind: CutKind::Drop, sides: vec![client_side, far_side] };
        let reaches_majority_at = |node| reaches_majority(&isolated_clients_plan, node, Duration::from_millis(1500));
        assert_eq!(
            (reaches_majority_at("n1"), reaches_majority_at("n4")),
            (None, Some(false)),
            "no client can reach n1"
        );
        // Drop requests sent shortly before the partition heals, because they could succeed by waiting.
        for script in &mut case.plan.scripts {
            script.retain(|planned_op| !(1400..2000).contains(&planned_op.at_ms));
        }
        let service = run_and_measure(case).service;
        assert!(service.minority.hits > 0 && service.majority.all > 0 && service.majority.hits == 0, "{service:?}");
    }
}
