//! Checks the `availability` key of a config: which nodes must serve requests while one node is down or isolated.
//!
//! Each node is checked in each such fault, and once for all the time without faults: on all its requests, and on each kind
//! of request. Nothing is required during other
//! kinds of faults, during overlapping faults, or while the nodes react to the start or the end of a fault.

use std::collections::BTreeMap;
use std::ops::Range;

use netsplit_checker::objects::availability::Availability;
use netsplit_checker::{Checker, Evidence, History, Operation, Verdict};
use netsplit_core::plan::case::Case;
use netsplit_core::plan::limits::MIN_FAILURES;
use netsplit_core::plan::to_millis;
use netsplit_core::recording::action_record::is_success;
use netsplit_core::untrusted::sanitize;
use netsplit_nemesis::{Fault, Step, Target};

use crate::config_types::ProgramConfig;
use crate::config_types::application::RequiredAvailability;

/// A node is unavailable if more than this share of its requests fails.
const MAX_FAILED_PERCENT: usize = 25;

/// Returns the checker, if the config of `case` requires availability.
pub(super) fn checker(case: &Case) -> Option<Box<dyn Checker>> {
    let cluster = case.program_config()?;
    if let Some(options) = &cluster.maelstrom {
        return Some(Box::new(Availability::new(options.availability_ppm?)));
    }

    Some(Box::new(AvailabilityChecker {
        required: cluster.application.availability?,
        nodes: case.client_facing_nodes(),
        schedule: case.schedule.clone(),
        main_phase_ms: case.start_ms..case.length_ms,
        timeout_ms: case.deadline_ms,
    }))
}

struct AvailabilityChecker {
    required: RequiredAvailability,
    nodes: Vec<String>,
    schedule: Vec<Step>,
    main_phase_ms: Range<u64>,
    /// The clients' timeout, which is also the time that the nodes have to react.
    timeout_ms: u64,
}

/// The conditions under which a node had to serve a request.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Period {
    Healthy,
    /// The step with this ID had isolated or stopped one node.
    OneNodeFault {
        step: u32,
        node: String,
        is_isolation: bool,
    },
}

impl AvailabilityChecker {
    /// Returns the period of a request to `node` that lasted for `span_ms`, or `None` if the request was allowed to fail.
    fn period_of(&self, node: &str, span_ms: &Range<u64>) -> Option<Period> {
        let affects_request = |step: &&Step| {
            // TCP can stay silent for as long as a partition lasted, and a step that waits for a sync ends later.
            let is_prompt = matches!(step.fault, Fault::Crash { .. } | Fault::PowerLoss { .. }) && !step.mid_sync;
            let aftermath_ms = self.timeout_ms + if is_prompt { 0 } else { step.lasts_ms };
            step.at_ms <= span_ms.end && span_ms.start < step.ends_ms() + aftermath_ms
        };
        let steps: Vec<&Step> = self.schedule.iter().filter(affects_request).collect();
        let step = match steps[..] {
            _ if !self.main_phase_ms.contains(&span_ms.start) => return None,
            [] => return Some(Period::Healthy),
            [step] if !step.mid_sync && (step.at_ms + self.timeout_ms..step.ends_ms()).contains(&span_ms.start) => step,
            _ => return None,
        };
        let is_isolation = match step.fault {
            Fault::Isolate { .. } => true,
            Fault::Crash { .. } | Fault::PowerLoss { .. } => false,
            _ => return None,
        };
        let [Target::Host(faulty_node)] = step.fault.targets() else { return None };
        let must_serve = faulty_node != node || is_isolation && self.required == RequiredAvailability::RunningNodes;
        (must_serve && self.nodes.contains(faulty_node)).then(|| Period::OneNodeFault {
            step: step.id,
            node: faulty_node.clone(),
            is_isolation,
        })
    }
}

impl Checker for AvailabilityChecker {
    fn name(&self) -> &'static str {
        "availability"
    }

    fn check(&self, history: &History) -> Verdict {
        let operations = match history.operations() {
            Ok(operations) => operations,
            Err(error) => return error.into(),
        };
        let mut groups: BTreeMap<(Period, &str, Option<&str>), Vec<&Operation<'_>>> = BTreeMap::new();
        for operation in &operations {
            let Some((node, completion)) = operation.invocation().node.zip(operation.completion()) else {
                continue;
            };
            if let Some(period) =
                self.period_of(node, &(to_millis(operation.invocation().time)..to_millis(completion.time)))
            {
                for function in [None, Some(operation.f())] {
                    groups.entry((period.clone(), node, function)).or_default().push(operation);
                }
            }
        }
        let mut violations: Vec<Evidence> = groups
            .iter()
            .filter_map(|((period, node, function), requests)| find_violation(period, node, *function, requests))
            .collect();
        violations.dedup_by_key(|evidence| evidence.culprit);
        if violations.is_empty() { Verdict::VALID } else { Verdict::Invalid(violations) }
    }
}

fn find_violation(
    period: &Period,
    node: &str,
    function: Option<&str>,
    requests: &[&Operation<'_>],
) -> Option<Evidence> {
    let failures: Vec<_> = requests.iter().filter(|request| !request.completion().is_some_and(is_success)).collect();
    if failures.len() < MIN_FAILURES || failures.len() * 100 <= requests.len() * MAX_FAILED_PERCENT {
        return None;
    }
    let condition = match period {
        Period::Healthy => "although there was no fault".to_owned(),
        Period::OneNodeFault { node: faulty_node, is_isolation, .. } => format!(
            "while {} was {}",
            if faulty_node == node { "it" } else { faulty_node },
            if *is_isolation { "isolated" } else { "down" }
        ),
    };
    let error = failures[0].completion().and_then(|completion| completion.error).unwrap_or_default();
    Some(Evidence {
        anomaly: "unavailable".into(),
        summary: format!(
            "{node} failed {} of {} {}requests {condition}. The first error was: {}",
            failures.len(),
            requests.len(),
            function.map_or_default(|name| format!("`{name}` ")),
            sanitize(error, 200)
        ),
        operations: failures.iter().take(MIN_FAILURES).map(|request| request.index()).collect(),
        culprit: Some(failures[0].index()),
        ..Evidence::default()
    })
}

#[cfg(test)]
mod tests {
    use netsplit_nemesis::CutKind;

    use super::*;

    #[test]
    fn a_node_must_serve_only_after_the_reaction_time_and_under_one_fault_of_one_node() {
        let host = |name: &str| vec![Target::Host(name.into())];
        let step = |id, at_ms, fault| Step { id, at_ms, lasts_ms: 3000, mid_sync: false, fault };
        let schedule = vec![
            step(0, 10_000, Fault::Isolate { kind: CutKind::Drop, hosts: host("n1") }),
            step(1, 20_000, Fault::Crash { hosts: host("n1") }),
            step(2, 30_000, Fault::Crash { hosts: host("redis1") }),
            step(3, 40_000, Fault::Crash { hosts: host("n1") }),
            step(4, 40_000, Fault::Pause { hosts: host("n3") }),
        ];
        for (node, start_ms, expected) in [
            ("n2", 999, [false, false]),
            ("n2", 1000, [true, true]),
            ("n2", 9950, [false, false]),
            ("n2", 10_999, [false, false]),
            ("n2", 11_000, [true, true]),
            ("n1", 11_000, [false, true]),
            ("n1", 16_999, [false, false]),
            ("n1", 17_000, [true, true]),
            ("n1", 21_000, [false, false]),
            ("n2", 21_000, [true, true]),
            ("n1", 24_000, [true, true]),
            ("n2", 31_000, [false, false]),
            ("n2", 41_000, [false, false]),
        ] {
            let must_serve = [RequiredAvailability::OtherNodes, RequiredAvailability::RunningNodes].map(|required| {
                let nodes = ["n1", "n2", "n3"].map(str::to_owned).to_vec();
                let (schedule, main_phase_ms) = (schedule.clone(), 1000..60_000);
                let checker = AvailabilityChecker { required, nodes, schedule, main_phase_ms, timeout_ms: 1000 };
                checker.period_of(node, &(start_ms..start_ms + 100)).is_some()
            });
            assert_eq!(must_serve, expected, "{node} at {start_ms} ms");
        }
    }
}
