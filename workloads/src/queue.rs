//! The `queue` workload enqueues and dequeues numbers, and drains the queues at the end. It works with any client
//! protocol.
//!
//! The delivery order is not checked, because a broker changes the order when it redelivers a message.

use std::time::Duration;

use netsplit_checker::objects::total_queue::TotalQueue;
use netsplit_checker::{Cause, Checker, Evidence, History, Operation, Outcome, Verdict};
use netsplit_runtime::net::Net;
use netsplit_runtime::system::Offer;
use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use crate::op::{generate_scripts, keys};
use crate::{Client, Op, Script, Workload, WorkloadShape};

/// The operations that this workload requires, each on a key. `enqueue` adds a number. `dequeue` returns a number or
/// nil. `drain` removes all remaining numbers and returns them as a list.
pub const QUEUES: Offer = Offer::Other("queues");

/// Returns the workload for queues that may deliver a number more than once.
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

/// Returns the workload for queues that must deliver each number exactly once.
pub const fn exactly_once(client: fn(Net, Duration) -> Box<dyn Client>) -> Workload {
    Workload {
        name: "exactly-once-queue",
        about: "enqueue, dequeue and finally drain; checks that every acknowledged value is delivered exactly once",
        checkers: |_| vec![Box::new(DeliveryChecker { allows_duplicates: false })],
        ..at_least_once(client)
    }
}

/// Generates enqueues and dequeues. Each dequeue with an unknown outcome can explain one lost value, and faults cause
/// many such dequeues. Queue `q1` is therefore only drained, never dequeued.
fn generate(rng: &mut ChaCha8Rng, shape: &WorkloadShape) -> Vec<Script> {
    let mut enqueue_count = 0;
    generate_scripts(rng, shape, |rng| {
        let key = match rng.random_range(0..5) {
            0 | 1 => return Op::on("q0", "dequeue", &[]),
            2 | 3 => "q0",
            _ => "q1",
        };
        enqueue_count += 1;
        Op::new("enqueue", [enqueue_count]).with_key(key)
    })
}

/// Wraps [`TotalQueue`], which assumes that every queue was drained. That assumption can be false after shrinking or
/// when nodes fail to recover.
struct DeliveryChecker {
    allows_duplicates: bool,
}

impl Checker for DeliveryChecker {
    fn name(&self) -> &'static str {
        TotalQueue.name()
    }

    fn check(&self, history: &History) -> Verdict {
        let operations = match history.operations() {
            Ok(operations) => operations,
            Err(pairing_error) => return pairing_error.into(),
        };
        let mut violations = match TotalQueue.check(history) {
            Verdict::Invalid(violations) => violations,
            Verdict::Unknown(_) => Vec::new(),
            valid_verdict @ Verdict::Valid { .. } => return valid_verdict,
        };
        let drains: Vec<_> = operations.iter().filter(|operation| operation.f() == "drain").collect();
        let is_drained = |evidence: &Evidence| {
            let enqueue = operations.iter().find(|operation| Some(operation.index()) == evidence.culprit);
            enqueue.is_some_and(|enqueue| drains.iter().any(|drain| drain_covers_enqueue(drain, enqueue)))
        };
        violations.retain(|evidence| !(self.allows_duplicates && evidence.anomaly == "duplicated"));
        // A value is certainly lost only if a successful drain should have returned it.
        let (confirmed_violations, unconfirmed_violations): (Vec<_>, Vec<_>) =
            violations.into_iter().partition(|evidence| evidence.anomaly != "lost" || is_drained(evidence));
        if !confirmed_violations.is_empty() {
            return Verdict::Invalid(confirmed_violations);
        }
        let has_missing_values = TotalQueue.counts(history).is_ok_and(|counts| counts.lost > 0);
        if !unconfirmed_violations.is_empty()
            || has_missing_values && drains.iter().any(|drain| matches!(drain.outcome(), Outcome::Info))
        {
            let reason = "some values were never dequeued, but their queue was not drained or a drain got no response";
            return Verdict::Unknown(Cause::Undecided(reason.into()));
        }
        Verdict::VALID
    }
}

/// Returns whether `drain` succeeded on the same queue and started after `enqueue` completed.
fn drain_covers_enqueue(drain: &Operation<'_>, enqueue: &Operation<'_>) -> bool {
    drain.is_ok()
        && drain.key() == enqueue.key()
        && enqueue.completed_at().is_some_and(|enqueue_end| enqueue_end < drain.invoked_at())
}
