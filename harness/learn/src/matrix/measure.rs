//! Extracts the measurements that one run contributes to the comparison, so that the run's recording can be dropped.

use std::time::Duration;

use netsplit_checker::registers::hierarchy::ModelVerdicts;
use netsplit_checker::{History, Limits, Value, Verdict};
use netsplit_compare::metrics::freshness::Freshness;
pub use netsplit_compare::statistics::Ratio;
use netsplit_runtime::system::Level;

use super::model_results::{ModelResult, ModelStatus};
pub use super::service_stats::ServiceStats;
use crate::judge::{Run, Signature, convergence};
use crate::pipeline::Trial;
use crate::plan::Plan;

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
    /// The lost writes, out of all acknowledged writes.
    pub lost: Ratio,
    /// The availability and latency that clients observed.
    pub service: ServiceStats,
    /// The time from the end of the faults to the last final read, or `None` if the nodes returned different values. The
    /// nodes can have agreed much earlier.
    pub converged: Option<Duration>,
}

impl Measurement {
    /// Extracts the measurements from a completed run.
    pub fn from_trial(trial: &Trial) -> Measurement {
        Measurement {
            service: ServiceStats::from_run(&trial.case, &trial.recording),
            ..Measurement::without_service(trial)
        }
    }

    /// Extracts everything except availability, latency and traffic.
    pub(super) fn without_service(trial: &Trial) -> Measurement {
        let Trial { case, recording, results, .. } = trial;
        let plan = &case.plan;
        let facts = Run::new(case, recording).facts;
        Measurement {
            claim: case.system.claim_under(&case.families()).map(|claim| (claim.level, claim.weakened)),
            signatures: trial.signatures(),
            is_unknown: results.verdicts.iter().any(|check| matches!(check.verdict, Verdict::Unknown(_))),
            is_vacuous: results.vacuous.is_some(),
            rungs: check_models(plan, &recording.history),
            lost: Freshness::of_run(&facts, results).lost_writes,
            service: ServiceStats::default(),
            converged: convergence::convergence_time(plan, &convergence::final_reads(plan, &facts.operations)),
        }
    }
}

/// The search limits for each model. Only the state and memory limits are meant to apply. The time limit is effectively
/// unbounded, because a slow machine must produce the same table.
const SEARCH_LIMITS: Limits = Limits { states: 300_000, bytes: 256 << 20, time: Duration::from_hours(24) };

fn check_models(plan: &Plan, history: &History) -> Vec<ModelResult> {
    if !super::REGISTER_WORKLOADS.contains(&plan.workload.as_str()) {
        return Vec::new();
    }
    let hierarchy = ModelVerdicts::from_history(history, &Value::Nil, &SEARCH_LIMITS);
    hierarchy.rungs.iter().map(|level| (level.model.clone(), ModelStatus::from_verdict(&level.verdict))).collect()
}

#[cfg(test)]
mod tests {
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
            assert!((1..=all).contains(&(measurement.service.latencies.len() as u64)), "{workload}");
            assert!(measurement.service.messages >= 2 * all && measurement.converged.is_some(), "{workload}");
            assert_eq!((measurement.lost.hits, measurement.lost.all > 0), (0, true));
            assert_eq!(
                measurement.rungs.first().map(|(_, status)| *status),
                (workload != "set").then_some(ModelStatus::Holds)
            );
        }
    }
}
