//! Where nothing fails, every request is answered: a finding without any model of what the answer must be.

use std::time::Duration;

use netsplit_checker::{Event, Evidence, History, Operation, Outcome, Verdict};

use crate::judge::Judged;
use crate::plan::LinkLatency;
use crate::plan::case::Case;

/// The name of this checker in results.
pub(super) const CHECKER: &str = "every-request-answered";

/// The finding that requests were left without an answer in a run in which nothing was to go wrong.
///
/// Real programs may miss a few deadlines, so only [`availability`](super::availability) applies to them.
pub(super) fn unanswered(case: &Case, history: &History) -> Option<Judged> {
    let is_calm = !case.settings().may_miss_deadlines && has_fast_links(case) && is_fault_free(case);
    let evidence = is_calm.then(|| evidence(history, Duration::from_millis(case.deadline_ms)))??;
    Some(Judged { checker: CHECKER.into(), verdict: Verdict::Invalid(vec![evidence]) })
}

pub(super) fn is_fault_free(case: &Case) -> bool {
    case.families().iter().all(|family| *family == "none")
}

/// Returns false if a link is slower than the default, so that a response may take longer than its client waits.
pub(super) fn has_fast_links(case: &Case) -> bool {
    let most_ms = LinkLatency::default().most_ms;
    case.latencies.iter().all(|link| link.ms <= most_ms)
}

/// Returns whether the client gave up waiting. The outcome does not show this, because a read that times out ends in `fail`.
pub(super) fn timed_out(operation: &Operation<'_>, deadline: Duration) -> bool {
    let waited = |end: &Event| end.time.saturating_sub(operation.invocation.time) >= deadline;
    !matches!(operation.outcome(), Outcome::Ok(_)) && operation.completion.is_none_or(waited)
}

fn evidence(history: &History, deadline: Duration) -> Option<Evidence> {
    let operations = history.operations().ok()?;
    let is_lost = |operation: &&Operation<'_>| {
        operation.outcome() == Outcome::Info || operation.f() == "read" && timed_out(operation, deadline)
    };
    let lost: Vec<_> = operations.iter().filter(is_lost).collect();
    let first = lost.first()?;
    let (index, f) = (first.index(), &first.invocation.f);
    let node = first.invocation.node.as_deref().map_or_else(String::new, |node| format!(" at {node}"));
    let others = if lost.len() > 1 { format!(" (along with {} more)", lost.len() - 1) } else { String::new() };
    Some(Evidence {
        anomaly: "unanswered".into(),
        summary: format!("request #{index} ({f}){node} went unanswered{others}, although no fault was injected"),
        operations: lost.iter().take(10).map(|operation| operation.index()).collect(),
        culprit: Some(index),
        steps: vec![
            format!("The run has no faults, so request #{index}{node} should have received a response."),
            "The client timed out, or the connection closed before a response arrived.".to_owned(),
            "The node either dropped the request or is blocked.".to_owned(),
        ],
        ..Evidence::default()
    })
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

    /// The link shortener on Redis, of which one node takes connections and never answers.
    const DEAF: System = System {
        name: "deaf",
        start: |node| -> NodeFuture {
            if *node.id != *"n3" {
                return (REDIS.start)(node);
            }
            Box::pin(async move {
                let listener = node.net.listen(netsplit_runtime::node::HTTP_PORT).await?;
                let mut taken = Vec::new();
                loop {
                    taken.push(listener.accept().await?);
                }
            })
        },
        ..REDIS
    };

    fn found(system: &str, nemesis: &str, latency: &str) -> Vec<String> {
        let config = Config {
            system: system.into(),
            nemesis: nemesis.into(),
            time_limit: std::time::Duration::from_secs(5),
            latency: latency.parse().expect("the latency is valid"),
            ..Config::default()
        };
        let case = Case::draw(0, &config, &Registry::of(&[DEAF, REDIS])).expect("the names are known");
        let trial = Trial::of(case).expect("the run needs no external program");
        trial.results.evidence().map(|(_, evidence)| evidence.anomaly.clone()).collect()
    }

    #[test]
    fn a_request_without_an_answer_is_found_where_nothing_fails_and_only_there() {
        let near = "5ms..15ms";
        assert_eq!(found("deaf", "none", near), ["unanswered"]);
        for (system, nemesis, latency) in [("deaf", "crash", near), ("redis", "none", near), ("redis", "none", "250ms")]
        {
            assert_eq!(found(system, nemesis, latency), Vec::<String>::new(), "{system}, {nemesis}, {latency}");
        }
    }
}
