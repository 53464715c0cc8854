//! The `mutex` workload acquires a lock, holds it for a while and releases it. It works with any client protocol.
//!
//! These locks have leases and can expire without a `release`, which the standard mutex model forbids. The workload
//! therefore checks only the property that a holder relies on: no other client gets the lock between the completion of
//! the holder's `acquire` and the invocation of its `release`, whatever the outcome of the release.

use std::collections::BTreeMap;
use std::time::Duration;

use netsplit_checker::{Checker, Evidence, History, Operation, Outcome, Value, Verdict};
use netsplit_runtime::net::Net;
use netsplit_runtime::system::Offer;
use rand_chacha::ChaCha8Rng;

use crate::op::DEFAULT_ROTATION;
use crate::{Client, Op, PlannedOp, Script, Workload, WorkloadShape};

/// The operations that this workload requires: `acquire` and `release` on a key. Both carry the same number, which is
/// unique to the holder.
pub const MUTEXES: Offer = Offer::Other("mutexes");

/// Returns the `mutex` workload for the given client constructor. The clients decide how long a lock is held (see
/// [`Client::prepare`]).
pub const fn mutex(client: fn(Net, Duration) -> Box<dyn Client>) -> Workload {
    Workload {
        name: "mutex",
        about: "acquire, hold and release a lock; checks that it never has two holders",
        needs: &[MUTEXES],
        generate,
        setup: |_| Vec::new(),
        finale: |_| Vec::new(),
        client,
        checkers: |_| vec![Box::new(MutualExclusion)],
        pure: |_| false,
    }
}

fn generate(rng: &mut ChaCha8Rng, shape: &WorkloadShape) -> Vec<Script> {
    let half_rate = WorkloadShape { rate: shape.rate.div_ceil(2), ..shape.clone() };
    let acquisitions = DEFAULT_ROTATION.generate(rng, &half_rate, |_, key_index, op_count| {
        Op::new("acquire", [op_count]).with_key(&format!("l{key_index}"))
    });
    let with_release = |acquire_op: PlannedOp| {
        let mut release_op = acquire_op.clone();
        release_op.op.f = "release".into();
        [acquire_op, release_op]
    };
    acquisitions.into_iter().map(|script| script.into_iter().flat_map(with_release).collect()).collect()
}

struct MutualExclusion;

/// A successful acquisition of a lock, described by the history indices of its events.
struct Acquisition {
    invoked_at: u64,
    granted_at: u64,
    /// The index of the release, or `None` if the holder never invoked it. In that case, it is unknown how long the
    /// holder relied on the lock.
    release_index: Option<u64>,
}

impl Checker for MutualExclusion {
    fn name(&self) -> &'static str {
        "mutual-exclusion"
    }

    fn check(&self, history: &History) -> Verdict {
        let operations = match history.operations() {
            Ok(operations) => operations,
            Err(pairing_error) => return pairing_error.into(),
        };
        let locks = acquisitions_by_lock(&operations);
        let consecutive_pairs =
            || locks.iter().flat_map(|(key, acquisitions)| acquisitions.windows(2).map(move |pair| (*key, pair)));
        if !consecutive_pairs().any(|(_, pair)| pair[0].release_index.is_some()) {
            return Verdict::vacuous("no lock was acquired a second time");
        }
        let violations: Vec<Evidence> =
            consecutive_pairs().filter_map(|(key, pair)| find_overlap(key, &pair[0], &pair[1])).collect();
        if violations.is_empty() { Verdict::VALID } else { Verdict::Invalid(violations) }
    }
}

/// Returns the acquisitions of each lock, in the order in which they were granted.
fn acquisitions_by_lock<'h>(operations: &[Operation<'h>]) -> BTreeMap<&'h Value, Vec<Acquisition>> {
    let operations_named = |op_name| operations.iter().filter(move |operation| operation.f() == op_name);
    let release_indexes: BTreeMap<_, _> =
        operations_named("release").map(|operation| (operation.argument(), operation.index())).collect();
    let mut locks: BTreeMap<_, Vec<Acquisition>> = BTreeMap::new();
    for acquire in operations_named("acquire") {
        if let (Outcome::Ok(_), Some(completion)) = (acquire.outcome(), acquire.completion()) {
            let release_index = release_indexes.get(acquire.argument()).copied();
            let acquisition = Acquisition { invoked_at: acquire.index(), granted_at: completion.index, release_index };
            locks.entry(acquire.key()).or_default().push(acquisition);
        }
    }
    for acquisitions in locks.values_mut() {
        acquisitions.sort_by_key(|acquisition| acquisition.granted_at);
    }
    locks
}

/// Returns evidence of a violation if `second` was granted before the holder of `first` invoked its release.
fn find_overlap(key: &Value, first: &Acquisition, second: &Acquisition) -> Option<Evidence> {
    let release_index = first.release_index.filter(|release_index| second.granted_at < *release_index)?;
    let (first, second) = (first.invoked_at, second.invoked_at);
    Some(Evidence {
        anomaly: "two-holders".into(),
        summary: format!(
            "Acquire #{first} obtained lock {key}. Acquire #{second} obtained the same lock while the first client \
             still held it. The first client started its release #{release_index} only afterward"
        ),
        steps: vec![
            format!("#{first} acquired the lock"),
            format!("#{second} also acquired the lock"),
            format!("#{release_index}, which releases the lock acquired in #{first}, started only afterward"),
        ],
        operations: vec![first.min(second), first.max(second), release_index],
        culprit: Some(second),
        key: key.to_string(),
        ..Evidence::default()
    })
}
