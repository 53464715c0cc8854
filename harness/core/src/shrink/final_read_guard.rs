//! Prevents shrinking from turning a real failure into a false positive.
//!
//! Some checkers report a write as lost when the last read misses it. That conclusion is sound only if the last read is
//! a final read, which starts after the settle time. Without the final reads, a correct system whose reads are merely
//! stale produces the same signature.

use crate::judge::Run;
use crate::judge::signature::Signature;
use crate::pipeline::Trial;

/// Returns whether `trial`, which fails with `signature`, has the final reads that the anomaly depends on.
pub(super) fn is_conclusive(trial: &Trial, signature: &Signature) -> bool {
    let Trial { case, recording, results, .. } = trial;
    let run = Run::new(case, recording);
    if run.contract.counts_anomalies && run.facts.losses().is_unconfirmed {
        return false;
    }

    match (signature.checker.as_str(), signature.anomaly.as_str()) {
        ("set-full", "lost") => {
            // The report describes the first counterexample, so the first counterexample must be conclusive.
            let culprit_read = results.evidence_of(signature).and_then(|evidence| evidence.culprit);
            culprit_read.zip(run.facts.schema.final_from).is_some_and(|(read, final_from)| read >= final_from)
        }
        // The evidence names only the send, so every log must still be polled at the end.
        ("kafka", "unseen") => {
            !case.finale_nodes.is_empty() && case.finale.len() >= (case.workload.finale)(&case.scripts).len()
        }
        _ => true,
    }
}
