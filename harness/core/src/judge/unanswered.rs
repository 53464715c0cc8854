//! Checks that every request receives a response in a fault-free run. This check needs no consistency model.

use std::time::Duration;

use netsplit_checker::specification::find_unanswered_request;
use netsplit_checker::{Event, Evidence, Operation, Outcome, Verdict};

use crate::judge::CheckerResult;
use crate::plan::LinkLatency;
use crate::plan::case::Case;
use crate::recording::action_record::is_response;
use crate::untrusted::sanitize;

/// The name of this checker in results.
pub const CHECKER_NAME: &str = "every-request-answered";

/// Returns a finding if any request received no response in a run with no faults and fast links, or if one kind of
/// request always failed in the quiet phase.
///
/// Real programs may miss a few deadlines, so only [`availability`](super::availability) applies to them.
pub(super) fn check_unanswered_requests(case: &Case, operations: &[Operation<'_>]) -> Option<CheckerResult> {
    if case.settings().may_miss_deadlines || !has_fast_links(case) {
        return None;
    }

    let result = if is_fault_free(case) { find_unanswered(operations, case.request_timeout()) } else { None };
    result.or_else(|| find_failing_quiet_request(case, operations))
}

/// Returns a violation that blames the first of `requests`.
pub(super) fn violation(
    anomaly: &str,
    requests: &[Operation<'_>],
    summary: String,
    steps: Vec<String>,
) -> CheckerResult {
    let operations: Vec<u64> = requests.iter().take(10).map(Operation::index).collect();
    let evidence = Evidence {
        anomaly: anomaly.into(),
        summary,
        culprit: Some(operations[0]),
        operations,
        steps,
        ..Evidence::default()
    };
    CheckerResult { checker: CHECKER_NAME.into(), verdict: Verdict::Invalid(vec![evidence]) }
}

pub(super) fn is_fault_free(case: &Case) -> bool {
    case.families().iter().all(|family| *family == "none")
}

/// Returns `false` if a link is slower than the default. A response on such a link may arrive after the client's
/// timeout.
pub(super) fn has_fast_links(case: &Case) -> bool {
    let max_latency_ms = LinkLatency::default().most_ms;
    case.latencies.iter().all(|link| link.ms.max() <= max_latency_ms)
}

/// Returns whether the client gave up waiting. The outcome does not show this, because a read that times out ends in
/// `fail`.
pub(super) fn timed_out(operation: &Operation<'_>, timeout: Duration) -> bool {
    let reached_deadline =
        |completion: Event<'_>| completion.time.saturating_sub(operation.invocation().time) >= timeout;
    !operation.completion().is_some_and(is_response) && operation.completion().is_none_or(reached_deadline)
}

fn find_failing_quiet_request(case: &Case, operations: &[Operation<'_>]) -> Option<CheckerResult> {
    if case.quiet_phase.is_empty() || case.has_unclaimed_faults() {
        return None;
    }

    let attempts = find_unanswered_request(operations)?;
    let first = attempts[0];
    let summary = format!(
        "all {} comparable `{}` requests failed while no fault was active. The error of #{} was: {}",
        attempts.len(),
        first.f(),
        first.index(),
        sanitize(first.completion()?.error?, 200)
    );
    Some(violation("never-answered", &attempts, summary, Vec::new()))
}

fn find_unanswered(operations: &[Operation<'_>], timeout: Duration) -> Option<CheckerResult> {
    let is_unanswered = |operation: &&Operation<'_>| {
        operation.outcome() == Outcome::Info || operation.f() == "read" && timed_out(operation, timeout)
    };
    let requests: Vec<_> = operations.iter().filter(is_unanswered).copied().collect();
    let first = requests.first()?;
    let index = first.index();
    let node_suffix = first.invocation().node.as_ref().map_or_default(|node| format!(" at {node}"));
    let others_suffix =
        if requests.len() > 1 { format!(" (along with {} more)", requests.len() - 1) } else { String::new() };
    let summary = format!(
        "request #{index} ({}){node_suffix} went unanswered{others_suffix}, although no fault was injected",
        first.f()
    );
    let steps = vec![
        format!("The run has no faults, so request #{index}{node_suffix} should have received a response."),
        "The client timed out, or the connection closed before a response arrived.".to_owned(),
        "The node either dropped the request or is blocked.".to_owned(),
    ];
    Some(violation("unanswered", &requests, summary, steps))
}

#[cfg(test)]
mod tests {
    use netsplit_runtime::node::NodeFuture;
    use netsplit_runtime::system::System;
    use netsplit_systems::shortener::redis::REDIS;

    use crate::pipeline::Trial;
    use crate::plan::Config;
    use crate::plan::case::Case;
    use crate::registry::Registry;

    /// The Redis-backed link shortener, modified so that one node accepts connections but never responds.
    const UNRESPONSIVE_SYSTEM: System = System {
        name: "deaf",
        start: |node| -> NodeFuture {
            if *node.id != *"n3" {
                return (REDIS.start)(node);
            }
            Box::pin(async move {
                let listener = node.net.listen(netsplit_runtime::node::HTTP_PORT).await?;
                let mut connections = Vec::new();
                loop {
                    connections.push(listener.accept().await?);
                }
            })
        },
        ..REDIS
    };

    fn anomalies_of_run(system: &str, nemesis: &str, latency: &str) -> Vec<String> {
        let config = Config {
            system: system.into(),
            nemesis: nemesis.into(),
            time_limit: std::time::Duration::from_secs(5),
            latency: latency.parse().expect("the latency is valid"),
            ..Config::default()
        };
        let case =
            Case::generate(0, &config, &Registry::new(&[UNRESPONSIVE_SYSTEM, REDIS])).expect("the names are known");
        let trial = Trial::run(case).expect("the run needs no external program");
        trial.results.evidence().map(|(_, evidence)| evidence.anomaly.clone()).collect()
    }

    #[test]
    fn reports_unanswered_requests_only_in_fault_free_runs() {
        let low_latency = "5ms..15ms";
        assert_eq!(anomalies_of_run("deaf", "none", low_latency), ["unanswered"]);
        for (system, nemesis, latency) in
            [("deaf", "crash", low_latency), ("redis", "none", low_latency), ("redis", "none", "250ms")]
        {
            assert_eq!(
                anomalies_of_run(system, nemesis, latency),
                Vec::<String>::new(),
                "{system}, {nemesis}, {latency}"
            );
        }
    }
}
