//! Generates the `call` faults, which try each failure on each kind of call that a fault-free run has made.

use std::collections::BTreeMap;
use std::time::Duration;

use netsplit_core::plan::to_millis;
use netsplit_core::registry::Registry;
use netsplit_nemesis::application::CALLS;
use netsplit_nemesis::{CallEffect, CallPhase, Fault, Schedule, Step, Target};
use netsplit_runtime::node::rng::labeled_rng;
use rand::RngExt;

use crate::config_types::application::calls::{CallKind, ObservedCall};
use crate::config_types::{ProgramCluster, ProgramConfig};
use crate::simulate::probes::observed_calls::observe_calls;

/// The ways in which a message is lost or late, starting with the way that is most likely to reveal a bug.
const LOSSES: [(CallPhase, CallEffect); 8] = [
    (CallPhase::Response, CallEffect::Reset),
    (CallPhase::Request, CallEffect::Reset),
    (CallPhase::Response, CallEffect::Crash),
    (CallPhase::Request, CallEffect::Crash),
    (CallPhase::Response, CallEffect::Drop),
    (CallPhase::Request, CallEffect::Delay),
    (CallPhase::Response, CallEffect::Delay),
    (CallPhase::Request, CallEffect::Drop),
];

/// The ways in which a server or a proxy refuses to serve the caller, in the same order.
const REFUSALS: [(CallPhase, CallEffect); 3] = [
    (CallPhase::Request, CallEffect::Error),
    (CallPhase::Response, CallEffect::Error),
    (CallPhase::Response, CallEffect::Close),
];

/// A selection of the ways in which a call can fail.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CallFailures {
    /// Lost and late messages.
    Losses,
    /// Error responses and closed connections.
    Refusals,
    /// Both losses and refusals.
    All,
}

impl CallFailures {
    /// Returns each failure with its rank. Failures with a lower rank are tried first.
    fn ranked(self) -> impl Iterator<Item = ((CallPhase, CallEffect), usize)> {
        let losses = LOSSES.into_iter().zip(0..).filter(move |_| self != CallFailures::Refusals);
        let refusals = REFUSALS.into_iter().zip((1..).step_by(2)).filter(move |_| self != CallFailures::Losses);
        losses.chain(refusals)
    }

    /// Returns the part of the main phase that is reserved for each fault and the recovery from it, in milliseconds.
    fn slot_ms(self) -> u64 {
        // A refusal does not have to outlast a timeout.
        if self == CallFailures::Refusals { 2500 } else { 5000 }
    }
}

/// Returns the call faults of one round, with times relative to the main phase. Consecutive rounds try every failure of
/// every kind of call.
pub(super) fn call_schedule(
    failures: CallFailures,
    round: u64,
    length: Duration,
    registry: &Registry,
    nodes: &[String],
) -> Schedule {
    let Some(cluster) = registry.program_config() else { return Schedule::new() };
    let tolerates_crashes =
        registry.systems().first().is_some_and(|system| system.claim_under(&["call-crash"]).is_some());
    let faults = call_faults(failures, &observe_calls(cluster), cluster, nodes, tolerates_crashes);
    let length_ms = to_millis(length);
    let slot_ms = failures.slot_ms().min(length_ms);
    let (slot_count, fault_count) = (length_ms / slot_ms.max(1), faults.len() as u64);
    let rng = &mut labeled_rng(round, CALLS.name);
    let steps = (0..slot_count.min(fault_count)).zip(0..).map(|(slot_index, id)| {
        let position = (round % fault_count * slot_count + slot_index) % fault_count;
        let (fault, window_ms) = faults[usize::try_from(position).expect("the position is an index")].clone();
        let at_ms = slot_index * slot_ms + rng.random_range(slot_ms / 20..=slot_ms / 5);
        Step { id, at_ms, lasts_ms: window_ms.min(slot_ms * 7 / 10), mid_sync: false, fault }
    });
    steps.collect()
}

/// Returns every failure of every kind of call, with its duration in milliseconds. The most promising come first.
fn call_faults(
    failures: CallFailures,
    calls: &[ObservedCall],
    cluster: &ProgramCluster,
    nodes: &[String],
    tolerates_crashes: bool,
) -> Vec<(Fault, u64)> {
    // The replicas of a service make the same calls.
    let mut service_calls: BTreeMap<(CallKind, &str, &str, &str), &ObservedCall> = BTreeMap::new();
    for call in calls {
        if let (Some(caller), Some(server)) =
            (cluster.service_name_of(&call.caller), cluster.service_name_of(&call.server))
        {
            let busiest_call = service_calls.entry((call.kind, caller, server, &call.request)).or_insert(call);
            if call.interval_ms < busiest_call.interval_ms {
                *busiest_call = call;
            }
        }
    }
    let mut faults = Vec::new();
    for ((kind, caller, server, request), call) in service_calls {
        let (callers, to) = (cluster.service_nodes(caller, nodes), cluster.service_nodes(server, nodes));
        let mut protected_nodes =
            cluster.application.never_crash.iter().flat_map(|name| cluster.service_nodes(name, nodes));
        let may_crash = tolerates_crashes && !protected_nodes.any(|node| callers.contains(&node));
        let first_rank = match kind {
            CallKind::Commit => 0,
            CallKind::Write => 3,
            CallKind::Read => 7,
        };
        for ((on, effect), rank) in failures.ranked() {
            if effect == CallEffect::Error && !call.error_phases.contains(&on) {
                continue;
            }
            // A lost or late message must outlast the caller's timeout. Other faults only have to wait for the request.
            let lasts_ms = match effect {
                CallEffect::Drop | CallEffect::Delay => u64::MAX,
                CallEffect::Reset | CallEffect::Crash | CallEffect::Error | CallEffect::Close => {
                    call.interval_ms.saturating_mul(5).max(1000)
                }
            };
            let hosts = callers.iter().cloned().map(Target::Host).collect();
            let fault = Fault::Call { hosts, to: to.clone(), request: request.to_owned(), nth: 1, on, effect };
            if !fault.is_noop() && !to.is_empty() && (may_crash || effect != CallEffect::Crash) {
                faults.push((first_rank + rank, fault, lasts_ms));
            }
        }
    }
    faults.sort_by_key(|(rank, ..)| *rank);
    faults.into_iter().map(|(_, fault, lasts_ms)| (fault, lasts_ms)).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn every_failure_of_every_call_is_listed_once_and_protected_services_do_not_crash() {
        let also = json!({ "db": { "command": "db", "nodes": 1 } });
        let config = json!({ "command": "api", "also": also, "application": { "never_crash": ["db"] } });
        let cluster: ProgramCluster = serde_json::from_value(config).unwrap();
        let call = |caller: &str, server: &str, request: &str, kind| ObservedCall {
            caller: caller.into(),
            server: server.into(),
            request: request.into(),
            kind,
            interval_ms: 100,
            error_phases: if request == "SELECT" { vec![CallPhase::Request] } else { Vec::new() },
        };
        let calls = [
            call("n1", "db1", "SELECT", CallKind::Read),
            call("n1", "db1", "COMMIT", CallKind::Commit),
            call("n2", "db1", "COMMIT", CallKind::Commit),
            call("db1", "n1", "POST /hook", CallKind::Commit),
        ];
        let list = |failures| call_faults(failures, &calls, &cluster, &["n1", "n2", "db1"].map(str::to_owned), true);
        let (faults, refusals) = (list(CallFailures::Losses), list(CallFailures::Refusals));
        assert_eq!(list(CallFailures::All).len(), faults.len() + refusals.len());
        assert_eq!(refusals.len(), 4, "each call has a close, and only `SELECT` has an error: {refusals:#?}");
        assert_eq!(refusals[2].0.to_string(), "error response that rejects the `SELECT` request from n1 n2 to db1");
        let texts: Vec<String> = faults.iter().map(|(fault, _)| fault.to_string()).collect();
        assert_eq!(texts.len(), 3 * LOSSES.len() - 2, "{texts:#?}");
        assert_eq!(texts[1], "connection reset that loses the response to the `COMMIT` request from n1 n2 to db1");
        assert!(texts[..6].iter().all(|text| !text.contains("SELECT")), "{texts:#?}");
        assert!(faults.iter().all(|(fault, _)| !fault.kills_processes() || fault.peers() == ["db1"]));
    }
}
