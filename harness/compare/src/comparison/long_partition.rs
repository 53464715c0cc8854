//! Measures availability on each side of one long partition.
//!
//! Random partitions are short, and many requests succeed by waiting until the partition heals. The success rate under
//! random partitions therefore does not show how a system behaves while it stays partitioned.

use std::time::Duration;

use netsplit_checker::{History, Outcome};
use netsplit_nemesis::{CutKind, Fault, NONE, Step};

use super::measure::Ratio;
use crate::plan::case::Case;
use crate::plan::{BadConfig, Config, MANUAL_NEMESIS, Plan};
use crate::registry::Registry;
use crate::simulate;

/// The length of the partition in the matrix.
const MATRIX_PARTITION_DURATION: Duration = Duration::from_secs(16);

/// Explains the measurement to a reader of the results.
pub(crate) const METHOD_DESCRIPTION: &str = "A minority of the nodes (2 of 5) is partitioned from the rest, while clients can still \
    reach every node. The figure is the share of requests that succeed on the majority side. Requests near the start and \
    the end of the partition are not counted.";

/// Returns the length of the fault-free period before and after a partition that lasts `length_ms`. Requests within
/// this margin of either end of the partition are not counted.
fn margin_ms(length_ms: u64) -> u64 {
    (length_ms / 4).min(2000)
}

/// The successful requests on each side of the partition.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Availability {
    /// The successful requests to majority-side nodes, out of all requests to those nodes.
    pub(crate) majority: Ratio,
    /// The successful requests to minority-side nodes, out of all requests to those nodes.
    pub(crate) minority: Ratio,
}

/// Plans a run with one partition of this length, and returns it with the config that it was generated from.
///
/// Returns `None` if the cluster has fewer than three nodes, and therefore no minority.
pub(crate) fn plan_run(
    base_config: &Config,
    length: Duration,
    registry: &Registry,
) -> Result<Option<(Config, Case)>, BadConfig> {
    let duration_ms = u64::try_from(length.as_millis()).unwrap_or(u64::MAX);
    let time_limit = length.saturating_add(Duration::from_millis(2 * margin_ms(duration_ms)));
    let config = Config { nemesis: NONE.name.to_owned(), time_limit, ..base_config.clone() };
    let fault_free_case = Case::generate(0, &config, registry)?;
    let minority_hosts = minority_nodes(&fault_free_case).to_vec();
    if minority_hosts.is_empty() {
        return Ok(None);
    }
    // Supporting hosts, such as Redis or the Sentinels, stay with the majority.
    let majority_hosts =
        fault_free_case.cluster().hosts().into_iter().filter(|host| !minority_hosts.contains(host)).collect();
    let fault = Fault::Cut { sides: vec![minority_hosts, majority_hosts], kind: CutKind::Drop };
    let step = Step {
        id: 0,
        at_ms: fault_free_case.start_ms + margin_ms(duration_ms),
        lasts_ms: duration_ms,
        mid_sync: false,
        fault,
    };
    let case = fault_free_case.with_plan(Plan {
        schedule: vec![step],
        nemesis: MANUAL_NEMESIS.to_owned(),
        ..fault_free_case.plan.clone()
    })?;
    Ok(Some((config, case)))
}

/// Returns the largest minority of the nodes that serve clients.
fn minority_nodes(plan: &Plan) -> &[String] {
    &plan.finale_nodes[..plan.finale_nodes.len().saturating_sub(1) / 2]
}

/// Counts the requests in the history of a run from [`plan_run`].
pub(crate) fn compute_availability(plan: &Plan, history: &History) -> Availability {
    let partition = plan.schedule.first().expect("the plan has a partition");
    let [start, end, margin] =
        [partition.at_ms, partition.ends_ms(), margin_ms(partition.lasts_ms)].map(Duration::from_millis);
    let measured_window = start + margin..end.saturating_sub(margin);
    let mut availability = Availability::default();
    for operation in
        history.operations().iter().flatten().filter(|operation| measured_window.contains(&operation.invocation.time))
    {
        let node = operation.invocation.node.as_deref().unwrap_or_default();
        let side_successes = if minority_nodes(plan).iter().any(|name| name == node) {
            &mut availability.minority
        } else {
            &mut availability.majority
        };
        // With a long timeout, a request can succeed by waiting for the partition to heal. That is not availability.
        let is_in_time = operation.completion.is_some_and(|completion| completion.time < end);
        side_successes.record(is_in_time && matches!(operation.outcome(), Outcome::Ok(_)));
    }
    availability
}

/// Runs the measurement for the matrix. Returns `None` for real programs, whose runs are slow.
pub(super) fn measure(system: &str, registry: &Registry) -> Option<Availability> {
    let system_def = registry.system(system).ok().filter(|_| !registry.deployment().settings().has_expensive_runs)?;
    let workload = registry.first_supported_workload(system_def)?.name.to_owned();
    let base_config = Config { system: system.to_owned(), workload, ..Config::default() };
    let (_, case) = plan_run(&base_config, MATRIX_PARTITION_DURATION, registry).ok()??;
    Some(compute_availability(&case, &simulate::run(&case).ok()?.history))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_system_without_quorums_serves_the_minority_side() {
        let availability_of = |system: &str| measure(system, &Registry::builtin()).expect("the system is registered");
        for system in ["redis", "quorum", "raft"] {
            let Availability { majority, minority } = availability_of(system);
            assert!(minority.hits == 0 && minority.all > 50, "{system}: {minority:?}");
            assert!(majority.hits > majority.all * 9 / 10, "{system}: {majority:?}");
        }
        let Availability { minority, .. } = availability_of("crdt");
        assert!(minority.hits == minority.all && minority.all > 50, "{minority:?}");
    }

    #[test]
    fn minority_is_as_large_as_possible() {
        for (nodes, expected) in [(1, None), (2, None), (3, Some(1)), (4, Some(1)), (5, Some(2)), (9, Some(4))] {
            let planned_run =
                plan_run(&Config { nodes, ..Config::default() }, MATRIX_PARTITION_DURATION, &Registry::builtin())
                    .expect("the config is valid");
            assert_eq!(planned_run.map(|(_, case)| minority_nodes(&case).len()), expected, "{nodes} nodes");
        }
    }
}
