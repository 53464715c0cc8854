//! Prevents shrinking from turning a real failure into a false positive.
//!
//! Some checkers report a write as lost when the last read misses it. That conclusion is sound only if the last read is
//! a final read, which starts after the settle time. Without the final reads, a correct system whose reads are merely
//! stale produces the same signature.

use std::time::Duration;

use netsplit_checker::lost_writes;

use crate::judge::durability;
use crate::judge::signature::Signature;
use crate::pipeline::Trial;

/// Returns whether `trial`, which fails with `signature`, has the final reads that the anomaly depends on.
pub(super) fn is_conclusive(trial: &Trial, signature: &Signature) -> bool {
    let Trial { case, recording, results } = trial;
    if mistakes_lag_for_loss(trial) {
        return false;
    }

    match (signature.checker.as_str(), signature.anomaly.as_str()) {
        ("set-full", "lost") => {
            let settled_at = Duration::from_millis(case.settled_ms());
            let first_final_read = recording.history.events.iter().find(|event| event.time >= settled_at);
            // The report describes the first counterexample, so the first counterexample must be conclusive.
            let culprit_read = results.evidence_of(signature).and_then(|evidence| evidence.culprit);
            culprit_read
                .zip(first_final_read)
                .is_some_and(|(culprit_read, first_final_read)| culprit_read >= first_final_read.index)
        }
        // The evidence names only the send, so every log must still be polled at the end.
        ("kafka", "unseen") => {
            !case.finale_nodes.is_empty() && case.finale.len() >= (case.workload.finale)(&case.scripts).len()
        }
        _ => true,
    }
}

/// Returns whether a write counts as lost, although a node that gets no final read may still have it.
fn mistakes_lag_for_loss(Trial { case, recording, .. }: &Trial) -> bool {
    if !durability::shows_counts(case) || !durability::has_unread_node(case) {
        return false;
    }

    let operations = recording.history.operations().unwrap_or_default();
    durability::decode(case, &operations).is_some_and(|data| !lost_writes::find(&data).lost.is_empty())
}
