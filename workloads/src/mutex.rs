//! `mutex`: clients take a lock, hold it for a while, and give it back; for systems that speak a protocol of their own.
//!
//! Such locks have leases, so they come free without any `release`, which the model of a mutex forbids. Judged is only what a holder
//! relies on: nobody else gets the lock between the answer to its `acquire` and the invocation of its `release`, however that ends.

use std::collections::BTreeMap;
use std::time::Duration;

use netsplit_checker::{Checker, Evidence, History, Operation, Outcome, Value, Verdict};
use netsplit_runtime::net::Net;
use netsplit_runtime::system::Offer;
use rand_chacha::ChaCha8Rng;

use crate::op::{DEFAULT_ROTATION, generate_scripts};
use crate::{Client, Op, Planned, Script, Shape, Workload};

/// What it asks of a system: `acquire` and `release` of a key. Both have the same number, which no other holder has.
pub const MUTEXES: Offer = Offer::Other("mutexes");

/// The workload over clients that `client` makes. They decide how long a lock is held: see [`Client::prepare`].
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

fn generate(rng: &mut ChaCha8Rng, shape: &Shape) -> Vec<Script> {
    let mut op_count = 0;
    let acquisitions = generate_scripts(rng, &Shape { rate: shape.rate.div_ceil(2), ..shape.clone() }, |rng| {
        let key = format!("l{}", DEFAULT_ROTATION.next_key(rng, op_count));
        op_count += 1;
        Op { key: Some(key), ..Op::new("acquire", [op_count]) }
    });
    let with_release = |acquire: Planned| {
        let mut release = acquire.clone();
        release.op.f = "release".into();
        [acquire, release]
    };
    acquisitions.into_iter().map(|script| script.into_iter().flat_map(with_release).collect()).collect()
}

struct MutualExclusion;

/// An acquisition, by the indices of its events.
struct Acquisition {
    acquire_index: u64,
    grant_index: u64,
    /// `None` if its holder never came to it: nobody knows how long that one relied on the lock.
    release_index: Option<u64>,
}

impl Checker for MutualExclusion {
    fn name(&self) -> &'static str {
        "mutual-exclusion"
    }

    fn check(&self, history: &History) -> Verdict {
        let operations = match history.operations() {
            Ok(operations) => operations,
            Err(unpaired) => return unpaired.into(),
        };
        let locks = acquisitions_by_lock(&operations);
        let pairs = || locks.iter().flat_map(|(key, holds)| holds.windows(2).map(move |pair| (*key, pair)));
        if !pairs().any(|(_, pair)| pair[0].release_index.is_some()) {
            return Verdict::vacuous("no lock was acquired a second time");
        }
        let violations: Vec<Evidence> =
            pairs().filter_map(|(key, pair)| find_overlap(key, &pair[0], &pair[1])).collect();
        if violations.is_empty() { Verdict::VALID } else { Verdict::Invalid(violations) }
    }
}

/// The acquisitions of each lock, in the order in which they were granted.
fn acquisitions_by_lock<'h>(operations: &[Operation<'h>]) -> BTreeMap<&'h Value, Vec<Acquisition>> {
    let operations_named = |f| operations.iter().filter(move |operation| operation.f() == f);
    let releases: BTreeMap<_, _> =
        operations_named("release").map(|operation| (&operation.invocation.value, operation.index())).collect();
    let mut locks: BTreeMap<_, Vec<Acquisition>> = BTreeMap::new();
    for acquire in operations_named("acquire") {
        if let (Outcome::Ok(_), Some(completion)) = (acquire.outcome(), acquire.completion) {
            let release = releases.get(&acquire.invocation.value).copied();
            let hold =
                Acquisition { acquire_index: acquire.index(), grant_index: completion.index, release_index: release };
            locks.entry(&acquire.invocation.key).or_default().push(hold);
        }
    }
    for holds in locks.values_mut() {
        holds.sort_by_key(|hold| hold.grant_index);
    }
    locks
}

fn find_overlap(key: &Value, first: &Acquisition, second: &Acquisition) -> Option<Evidence> {
    let release = first.release_index.filter(|release| second.grant_index < *release)?;
    let (first, second) = (first.acquire_index, second.acquire_index);
    Some(Evidence {
        anomaly: "two-holders".into(),
        summary: format!(
            "Acquire #{first} obtained lock {key}. Acquire #{second} obtained the same lock while the first client \
             still held it. The first client started its release #{release} only afterward"
        ),
        steps: vec![
            format!("#{first} acquired the lock"),
            format!("#{second} also acquired the lock"),
            format!("#{release}, which releases the lock acquired in #{first}, started only afterward"),
        ],
        operations: vec![first.min(second), first.max(second), release],
        culprit: Some(second),
        key: key.to_string(),
        ..Evidence::default()
    })
}
