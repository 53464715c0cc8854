//! Reproduces the patterns of data loss published in Kingsbury's 2013 "Call me maybe" series.
//!
//! There are five nodes and five clients, and each client creates links at its own node. A partition separates n1 and
//! n2 from n3, n4 and n5 for the middle half of the run. After the network heals, the test looks for every acknowledged
//! write.
//!
//! Both sides write at the same rate: n1 and n2 have two clients, and the other side has three slower clients. The
//! delay before a replica is promoted therefore puts the log of the old primary (n1) ahead. The same happened in the
//! published run, in which the node with the highest offset won the election.
//!
//! These tests and `riak.rs` check the last column of this table, not the percentages.
//!
//! | Published experiment | Writes lost | Example system | Writes lost in netsplit |
//! |---|--:|---|---|
//! | Redis Sentinel 2.6.13 | 56% | `redis-failover` | On the old primary's side |
//! | Redis with `WAIT` | 45% | `redis-wait-longest` | On the majority side |
//! | PostgreSQL, single node | 0% | `redis` | None |
//! | `MongoDB`, majority writes | 0.02% | `quorum`, `raft` | None |
//! | Riak, CRDT set | 0% | `crdt` | None |
//! | Riak, last-write-wins, no faults | 72% | `quorum-lww` with `set-rmw` | More than half |
//! | Riak, last-write-wins, locks and quorums | 91% | `quorum-sloppy-lww` with `set-rmw` | All on one side |
//!
//! ```sh
//! cargo test --profile extended --test extended -- published riak --nocapture
//! ```

use std::collections::BTreeMap;
use std::time::Duration;

use netsplit::plan::Config;
use netsplit::registry::Registry;
use netsplit::simulate;
use netsplit_checker::{History, Outcome, Value};
use netsplit_core::plan::MANUAL_NEMESIS;
use netsplit_core::plan::case::Case;
use netsplit_nemesis::{CutKind, Fault, Step};
use netsplit_runtime::node::rng::labeled_rng;
use netsplit_systems::node::REDIS_HOST;
use netsplit_workloads::{Op, PlannedOp, Script};
use rand::RngExt;

use crate::generate_builtin_case;

pub(crate) const SEEDS: std::ops::Range<u64> = 0..3;
pub(crate) const RUN_DURATION_MS: u64 = 40_000;
pub(crate) const PARTITION_START_MS: u64 = RUN_DURATION_MS / 4;
pub(crate) const PARTITION_END_MS: u64 = RUN_DURATION_MS * 3 / 4;

/// The nodes on the initial primary's side of the partition, and the interval in milliseconds between a client's
/// writes. `MAJORITY_SIDE` holds the same for the majority side.
pub(crate) const MINORITY_SIDE: (&[&str], u64) = (&["n1", "n2"], 400);
pub(crate) const MAJORITY_SIDE: (&[&str], u64) = (&["n3", "n4", "n5"], 600);

/// The acknowledged writes that a system is expected to lose.
#[derive(Clone, Copy)]
enum ExpectedLoss {
    /// The system loses no acknowledged writes.
    Nothing,
    /// The system loses exactly the writes that `nodes` acknowledged during the partition. These must be more than
    /// `min_loss_permille` thousandths of all acknowledged writes.
    PartitionSide { nodes: &'static [&'static str], min_loss_permille: usize },
}

/// Each row holds a system, the published result for a comparable system, and the expected loss. Systems that are not
/// registered are skipped.
const PUBLISHED_RESULTS: &[(&str, &str, ExpectedLoss)] = &[
    ("redis", "Postgres, one node: 0", ExpectedLoss::Nothing),
    (
        "redis-failover",
        "Redis Sentinel 2.6.13: 56 %",
        ExpectedLoss::PartitionSide { nodes: MINORITY_SIDE.0, min_loss_permille: 100 },
    ),
    ("redis-wait", "fewer than without", ExpectedLoss::Nothing),
    (
        "redis-wait-longest",
        "Redis with WAIT: 45 %",
        ExpectedLoss::PartitionSide { nodes: MAJORITY_SIDE.0, min_loss_permille: 200 },
    ),
    ("quorum", "MongoDB majority: 0.02 %", ExpectedLoss::Nothing),
    ("raft", "MongoDB majority: 0.02 %", ExpectedLoss::Nothing),
    ("crdt", "Riak, CRDT set: 0", ExpectedLoss::Nothing),
];

#[test]
fn reproduces_the_published_data_loss_patterns() {
    println!(
        "{:20} {:28} {:>4} {:>7} {:>12} {:>5} {:>7}",
        "system", "published", "seed", "created", "acknowledged", "lost", "share"
    );
    for (system, published_result, expected_loss) in PUBLISHED_RESULTS {
        if Registry::builtin().system(system).is_err() {
            println!("{system:20} {published_result:28} not there yet");
            continue;
        }
        for seed in SEEDS {
            let stats = WriteStats::from_history(&run_with_partition(system, seed));
            let lost_count = stats.lost_writes().count();
            let loss_permille = lost_count * 1000 / stats.acknowledged_writes.len();
            println!(
                "{system:20} {published_result:28} {seed:>4} {:>7} {:>12} {lost_count:>5} {:>5}.{} %",
                stats.attempt_count,
                stats.acknowledged_writes.len(),
                loss_permille / 10,
                loss_permille % 10
            );
            stats.assert_loss(*expected_loss, &format!("{system}, seed {seed}"));
        }
    }
}

/// A link creation that the system acknowledged.
pub(crate) struct AcknowledgedWrite {
    pub(crate) node: String,
    pub(crate) start_ms: u128,
    pub(crate) end_ms: u128,
    /// Whether the final read returned the link.
    pub(crate) survived: bool,
}

/// The attempted and acknowledged writes in a history.
pub(crate) struct WriteStats {
    attempt_count: usize,
    /// The acknowledged writes, indexed by URL.
    pub(crate) acknowledged_writes: BTreeMap<String, AcknowledgedWrite>,
}

impl WriteStats {
    pub(crate) fn from_history(history: &History) -> WriteStats {
        let operations = history.operations().expect("a run writes well-formed histories");
        let last_read = operations.iter().rev().find_map(|operation| match operation.outcome() {
            Outcome::Ok(value) if operation.f() == "read" => value.as_list(),
            _ => None,
        });
        let surviving_urls = last_read.expect("a node responds after the heal");
        let acknowledged = operations.iter().filter(|operation| operation.f() == "add").filter_map(|operation| {
            let (Outcome::Ok(url), Some(completion)) = (operation.outcome(), operation.completion()) else {
                return None;
            };
            let acknowledged = AcknowledgedWrite {
                node: operation.invocation().node.as_ref()?.to_string(),
                start_ms: operation.invocation().time.as_millis(),
                end_ms: completion.time.as_millis(),
                survived: surviving_urls.contains(url),
            };
            Some((url_string(url), acknowledged))
        });
        let attempt_count = operations.iter().filter(|operation| operation.f() == "add").count();
        WriteStats { attempt_count, acknowledged_writes: acknowledged.collect() }
    }

    pub(crate) fn lost_writes(&self) -> impl Iterator<Item = (&String, &AcknowledgedWrite)> {
        self.acknowledged_writes.iter().filter(|(_, write)| !write.survived)
    }

    fn assert_loss(&self, expected_loss: ExpectedLoss, context: &str) {
        let third_of_acknowledged = self.acknowledged_writes.len() / 3;
        assert!(
            self.attempt_count > 300 && third_of_acknowledged > 50,
            "{context}: too little was acknowledged to lose any of it"
        );
        let ExpectedLoss::PartitionSide { nodes, min_loss_permille } = expected_loss else {
            return assert_eq!(self.lost_writes().count(), 0, "{context}: acknowledged writes are gone");
        };
        assert!(
            self.lost_writes().count() * 1000 > self.acknowledged_writes.len() * min_loss_permille,
            "{context}: too few are gone"
        );
        for (url, write) in &self.acknowledged_writes {
            let AcknowledgedWrite { node, start_ms: write_start_ms, end_ms: write_end_ms, survived } = write;
            let is_on_losing_side = nodes.contains(&node.as_str());
            let is_during_partition =
                *write_start_ms >= u128::from(PARTITION_START_MS) && *write_end_ms < u128::from(PARTITION_END_MS);
            assert!(
                !(is_on_losing_side && is_during_partition && *survived),
                "{context}: {url}, acknowledged by {node} during the partition, is still there"
            );
            // Writes may also be lost if they were in flight when the partition began, or if a primary executed them
            // before it learned of the heal.
            let is_near_partition = *write_end_ms + 50 > u128::from(PARTITION_START_MS)
                && *write_start_ms < u128::from(PARTITION_END_MS + 3000);
            let may_be_lost = is_near_partition && (is_on_losing_side || !is_during_partition);
            assert!(*survived || may_be_lost, "{context}: {url}, acknowledged by {node} at {write_end_ms} ms, is gone");
        }
    }
}

fn url_string(value: &Value) -> String {
    value.as_text().expect("urls are text").to_owned()
}

fn run_with_partition(system: &str, seed: u64) -> History {
    let sides = [MINORITY_SIDE, MAJORITY_SIDE].into_iter();
    let scripts =
        sides.flat_map(|(nodes, interval_ms)| nodes.iter().map(move |node| client_script(seed, node, interval_ms)));
    run_scripts(system, "set", seed, scripts.collect(), true)
}

/// Runs the client `scripts` and returns the history. If `with_partition` is true, the network is partitioned for the
/// middle half of the run.
pub(crate) fn run_scripts(
    system: &str,
    workload: &str,
    seed: u64,
    scripts: Vec<Script>,
    with_partition: bool,
) -> History {
    let config = Config {
        system: system.into(),
        workload: workload.into(),
        nemesis: "none".into(),
        clients: 5,
        time_limit: Duration::from_millis(RUN_DURATION_MS),
        ..Config::default()
    };
    let case = generate_builtin_case(seed, &config);
    let mut plan = case.plan.clone();
    plan.nemesis = MANUAL_NEMESIS.into();
    plan.setup = (case.workload.setup)(&scripts);
    plan.finale = (case.workload.finale)(&scripts);
    plan.scripts = scripts;
    plan.finale_nodes = vec!["n5".into()];
    plan.quiet_ms = 5000;
    if with_partition {
        plan.schedule = vec![Step {
            id: 0,
            at_ms: PARTITION_START_MS,
            lasts_ms: PARTITION_END_MS - PARTITION_START_MS,
            mid_sync: false,
            fault: partition_fault(&case),
        }];
    }
    let case = case.with_plan(plan).expect("the plan is well formed");
    simulate::run(&case).expect("embedded Redis needs no setup").history
}

/// Returns a script for a client that creates unique links at a single node.
fn client_script(seed: u64, node: &str, interval_ms: u64) -> Script {
    let mut rng = labeled_rng(seed, node);
    (0..RUN_DURATION_MS / interval_ms)
        .map(|number| PlannedOp {
            at_ms: number * interval_ms + rng.random_range(0..interval_ms / 4),
            node: node.into(),
            op: Op::new("add", [format!("https://example.com/{node}/{number}")]),
        })
        .collect()
}

/// Returns the partition fault. If the cluster has a separate Redis host, that host is on the majority side.
fn partition_fault(case: &Case) -> Fault {
    let mut sides =
        [MINORITY_SIDE.0, MAJORITY_SIDE.0].map(|nodes| nodes.iter().map(|&node| node.to_owned()).collect::<Vec<_>>());
    sides[1].extend(case.cluster().hosts().into_iter().filter(|host| host == REDIS_HOST));
    Fault::Cut { kind: CutKind::Drop, sides: sides.into() }
}
