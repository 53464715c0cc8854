//! Measures availability on each side of one long partition.
//!
//! Random partitions are short, so many requests simply wait until the partition heals. Their success rate says little
//! about how a system behaves while it stays partitioned.

use std::time::Duration;

use netsplit_checker::{History, Outcome};
use netsplit_nemesis::{CutKind, Fault, NONE, Step};

use super::measure::Ratio;
use crate::plan::case::Case;
use crate::plan::{BadConfig, Config, MANUAL_NEMESIS, Plan};
use crate::registry::Registry;
use crate::simulate;

/// The length of the partition in the matrix.
const MATRIX_LENGTH: Duration = Duration::from_secs(16);

/// Explains the measurement to a reader of the results.
pub(crate) const METHOD: &str = "A minority of the nodes (2 of 5) is partitioned from the rest, while clients can still \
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
    pub(crate) majority: Ratio,
    pub(crate) minority: Ratio,
}

/// Plans a run with one partition of this length, and returns it with the config that it was generated from.
///
/// Returns `None` if the cluster has fewer than three nodes, and therefore no minority.
pub(crate) fn plan(base: &Config, length: Duration, registry: &Registry) -> Result<Option<(Config, Case)>, BadConfig> {
    let lasts_ms = u64::try_from(length.as_millis()).unwrap_or(u64::MAX);
    let time_limit = length.saturating_add(Duration::from_millis(2 * margin_ms(lasts_ms)));
    let config = Config { nemesis: NONE.name.to_owned(), time_limit, ..base.clone() };
    let healthy = Case::generate(0, &config, registry)?;
    let minority = minority(&healthy).to_vec();
    if minority.is_empty() {
        return Ok(None);
    }
    // Supporting hosts, such as Redis or the Sentinels, stay with the majority.
    let majority = healthy.cluster().hosts().into_iter().filter(|host| !minority.contains(host)).collect();
    let fault = Fault::Cut { sides: vec![minority, majority], kind: CutKind::Drop };
    let step = Step { id: 0, at_ms: healthy.start_ms + margin_ms(lasts_ms), lasts_ms, mid_sync: false, fault };
    let case =
        healthy.with_plan(Plan { schedule: vec![step], nemesis: MANUAL_NEMESIS.to_owned(), ..healthy.plan.clone() })?;
    Ok(Some((config, case)))
}

/// Returns the largest minority of the nodes that serve clients.
fn minority(plan: &Plan) -> &[String] {
    &plan.finale_nodes[..plan.finale_nodes.len().saturating_sub(1) / 2]
}

/// Counts the requests in the history of a run from [`plan`].
pub(crate) fn availability(plan: &Plan, history: &History) -> Availability {
    let partition = plan.schedule.first().expect("the plan has a partition");
    let [start, end, margin] =
        [partition.at_ms, partition.ends_ms(), margin_ms(partition.lasts_ms)].map(Duration::from_millis);
    let measured_window = start + margin..end.saturating_sub(margin);
    let mut sides = Availability::default();
    for operation in
        history.operations().iter().flatten().filter(|operation| measured_window.contains(&operation.invocation.time))
    {
        let node = operation.invocation.node.as_deref().unwrap_or_default();
        let side =
            if minority(plan).iter().any(|name| name == node) { &mut sides.minority } else { &mut sides.majority };
        // With a long timeout, a request can succeed by waiting for the partition to heal. That is not availability.
        let is_in_time = operation.completion.is_some_and(|completion| completion.time < end);
        side.record(is_in_time && matches!(operation.outcome(), Outcome::Ok(_)));
    }
    sides
}

/// Runs the measurement for the matrix. Returns `None` for real programs, whose runs are slow.
pub(super) fn measure(system: &str, registry: &Registry) -> Option<Availability> {
    let system_def = registry.system(system).ok().filter(|_| !registry.deployment().settings().has_expensive_runs)?;
    let workload = registry.workload_for(system_def)?.name.to_owned();
    let base = Config { system: system.to_owned(), workload, ..Config::default() };
    let (_, case) = plan(&base, MATRIX_LENGTH, registry).ok()??;
    Some(availability(&case, &simulate::run(&case).ok()?.history))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_system_without_quorums_serves_the_minority_side() {
        let measure = |system: &str| measure(system, &Registry::builtin()).expect("the system is registered");
        for system in ["redis", "quorum", "raft"] {
            let Availability { majority, minority } = measure(system);
            assert!(minority.hits == 0 && minority.all > 50, "{system}: {minority:?}");
            assert!(majority.hits > majority.all * 9 / 10, "{system}: {majority:?}");
        }
        let Availability { minority, .. } = measure("crdt");
        assert!(minority.hits == minority.all && minority.all > 50, "{minority:?}");
    }

    #[test]
    fn minority_is_as_large_as_possible() {
        for (nodes, expected) in [(1, None), (2, None), (3, Some(1)), (4, Some(1)), (5, Some(2)), (9, Some(4))] {
            let planned = plan(&Config { nodes, ..Config::default() }, MATRIX_LENGTH, &Registry::builtin())
                .expect("the config is valid");
            assert_eq!(planned.map(|(_, case)| minority(&case).len()), expected, "{nodes} nodes");
        }
    }
}
