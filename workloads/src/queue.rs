//! `queue`: numbers are enqueued and dequeued, and at the end the queues are drained; for systems that speak a protocol of their own.
//!
//! The order is not judged: a broker that delivers a message again changes it.

use std::time::Duration;

use netsplit_checker::finding::Finding;
use netsplit_checker::objects::total_queue::TotalQueue;
use netsplit_checker::{Cause, Checker, Evidence, History, Operation, Outcome, Verdict};
use netsplit_runtime::net::Net;
use netsplit_runtime::system::Offer;
use rand::Rng;
use rand_chacha::ChaCha8Rng;

use crate::op::{generate_scripts, keys};
use crate::{Client, Op, Script, Shape, Workload};

/// What it asks of a system, each of a key: `enqueue` of a number; `dequeue`, which answers one or nothing; `drain`, which takes all that
/// are left and answers their list.
pub const QUEUES: Offer = Offer::Other("queues");

/// Queues that may deliver a number again.
pub const fn at_least_once(client: fn(Net, Duration) -> Box<dyn Client>) -> Workload {
    Workload {
        name: "queue",
        about: "enqueue, dequeue and finally drain; checks that every acknowledged value is delivered at least once",
        needs: &[QUEUES],
        generate,
        setup: |_| Vec::new(),
        finale: |scripts| keys(scripts).iter().map(|key| Op::on(key, "drain", &[])).collect(),
        client,
        checkers: |_| vec![Box::new(DeliveryChecker { allows_duplicates: true })],
        pure: |_| false,
    }
}

/// Queues that may not.
pub const fn exactly_once(client: fn(Net, Duration) -> Box<dyn Client>) -> Workload {
    Workload {
        name: "exactly-once-queue",
        about: "enqueue, dequeue and finally drain; checks that every acknowledged value is delivered exactly once",
        checkers: |_| vec![Box::new(DeliveryChecker { allows_duplicates: false })],
        ..at_least_once(client)
    }
}

/// Each dequeue without an answer excuses one loss, and faults make many. So `q1` is only drained.
fn generate(rng: &mut ChaCha8Rng, shape: &Shape) -> Vec<Script> {
    let mut enqueue_count = 0;
    generate_scripts(rng, shape, |rng| {
        let key = match rng.random_range(0..5) {
            0 | 1 => return Op::on("q0", "dequeue", &[]),
            2 | 3 => "q0",
            _ => "q1",
        };
        enqueue_count += 1;
        Op { key: Some(key.into()), ..Op::new("enqueue", [enqueue_count]) }
    })
}

/// [`TotalQueue`], which takes for granted that all was drained: after shrinking, or where nodes did not come back, it was not.
struct DeliveryChecker {
    allows_duplicates: bool,
}

impl Checker for DeliveryChecker {
    fn name(&self) -> &'static str {
        TotalQueue.name()
    }

    fn check(&self, history: &History) -> Verdict {
        self.check_with_findings(history, &mut Vec::new())
    }

    fn check_with_findings(&self, history: &History, findings: &mut Vec<Finding>) -> Verdict {
        let operations = match history.operations() {
            Ok(operations) => operations,
            Err(unpaired) => return unpaired.into(),
        };
        let mut queue_findings = Vec::new();
        let mut violations = match TotalQueue.check_with_findings(history, &mut queue_findings) {
            Verdict::Invalid(violations) => violations,
            Verdict::Unknown(_) => Vec::new(),
            valid @ Verdict::Valid { .. } => return valid,
        };
        let drains: Vec<_> = operations.iter().filter(|operation| operation.f() == "drain").collect();
        let is_drained = |evidence: &Evidence| {
            let enqueue = operations.iter().find(|operation| Some(operation.index()) == evidence.culprit);
            enqueue.is_some_and(|enqueue| drains.iter().any(|drain| drain_covers_enqueue(drain, enqueue)))
        };
        violations.retain(|evidence| !(self.allows_duplicates && evidence.anomaly == "duplicated"));
        let (confirmed, unconfirmed): (Vec<_>, Vec<_>) =
            violations.into_iter().partition(|evidence| evidence.anomaly != "lost" || is_drained(evidence));
        if !confirmed.is_empty() {
            // Both lists are in the same order.
            let mut remaining_evidence = confirmed.iter().peekable();
            findings.extend(
                queue_findings
                    .into_iter()
                    .filter(|finding| remaining_evidence.next_if_eq(&finding.evidence()).is_some()),
            );
            return Verdict::Invalid(confirmed);
        }
        let has_missing_values = TotalQueue.counts(history).is_ok_and(|counts| counts.lost > 0);
        if !unconfirmed.is_empty()
            || has_missing_values && drains.iter().any(|drain| matches!(drain.outcome(), Outcome::Info))
        {
            let reason = "some values were never dequeued, but their queue was not drained or a drain got no response";
            return Verdict::Unknown(Cause::Undecided(reason.into()));
        }
        Verdict::VALID
    }
}

fn drain_covers_enqueue(drain: &Operation<'_>, enqueue: &Operation<'_>) -> bool {
    matches!(drain.outcome(), Outcome::Ok(_))
        && drain.invocation.key == enqueue.invocation.key
        && enqueue.completed_at.is_some_and(|end| end < drain.invoked_at)
}
