//! Checks that no message is polled before it could have been sent, by searching for cycles of write-read and real-time
//! dependencies.
//!
//! There are no write-write edges. Transactions on logs are not isolated from each other, so their messages may
//! interleave.

use crate::txn::cycles::{Dependency, find_cycles_by_anomaly, format_cycle};
use crate::txn::graph::{GraphBuilder, REALTIME, WR};
use crate::{Evidence, Kind};

use super::Findings;
use super::traffic::ParsedHistory;

/// Reports cycles of write-read and real-time dependencies.
pub(super) fn check_cycles(traffic: &ParsedHistory<'_>, findings: &mut Findings) {
    let mut graph = GraphBuilder::new(traffic.txns.len());
    let mut time_points = Vec::new();
    for (txn_id, txn) in (0..).zip(&traffic.txns) {
        for polled in &txn.polls {
            // If a message was sent twice, the poll cannot be attributed to either sender.
            if let [sender] = traffic.messages[polled.message as usize].senders[..] {
                graph.add_edge(sender, txn_id, WR);
            }
        }
        time_points.push((txn.invoked_at, txn_id, false));
        let acked_at = txn.completed_at.filter(|_| txn.outcome == Kind::Ok);
        time_points.extend(acked_at.map(|completed_at| (completed_at, txn_id, true)));
    }
    graph.add_real_time_edges(time_points);
    for (anomaly, cycles) in find_cycles_by_anomaly(&graph.build()).cycles {
        for cycle in cycles {
            findings.add(&anomaly.to_string(), &crate::Value::Nil, || cycle_evidence(traffic, &cycle));
        }
    }
}

fn cycle_evidence(traffic: &ParsedHistory<'_>, cycle: &[Dependency]) -> Evidence {
    let index_of = |txn: u32| traffic.history_index(txn);
    let describe_edge = |step: &Dependency| {
        let (before, after) = (index_of(step.from), index_of(step.to));
        if step.kind == REALTIME {
            return format!("#{before} completed before #{after} was invoked");
        }
        let is_from_sender = |message: u32| traffic.messages[message as usize].senders == [step.from];
        let polled = traffic.txns[step.to as usize].polls.iter().find(|polled| is_from_sender(polled.message));
        let description = polled
            .map(|polled| format!("{} to {}", traffic.message_value(polled.message), traffic.log_key(polled.message)));
        format!("#{before} sent {}, which #{after} polled", description.unwrap_or_default())
    };
    let operations: Vec<u64> = cycle.iter().map(|step| index_of(step.from)).collect();
    let summary =
        format!("each of these operations must precede the next, which is a cycle: {}", format_cycle(&operations));
    Evidence { summary, operations, steps: cycle.iter().map(describe_edge).collect(), ..Evidence::default() }
}
