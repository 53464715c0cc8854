//! Tests netsplit's feature `deterministic-deps`. Your own crate needs none of this.

use std::collections::{BTreeSet, HashSet};
use std::process::Command;
use std::sync::LazyLock;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::{Duration, Instant, UNIX_EPOCH};
use std::{env, thread};

use netsplit_core::pipeline::Trial;
use netsplit_core::plan::Config;
use netsplit_core::plan::case::Case;
use netsplit_testing::prelude::*;
use netsplit_testing::registry::Registry;
use tokio::task::spawn_blocking;
use tokio_libraries::raft::{self, PORT, Reply, WORKLOAD};

/// Creates a system whose replies, and so its digest, contain the value of an expression.
macro_rules! source {
    ($name:literal, $node:ident => $value:expr) => {
        System { name: $name, start: |node| reply_with(node, async |$node| $value), ..raft::STORE }
    };
}

fn reply_with(node: Node, value: impl AsyncFn(Node) -> i64 + Copy + 'static) -> NodeFuture {
    let net = node.net.clone();
    let handle = move |_: raft::Command| {
        let node = node.clone();
        async move { Reply::Value(Some(value(node).await)) }
    };
    Box::pin(async move { rpc::serve(&net, PORT, handle).await })
}

fn wall_time() -> i64 {
    UNIX_EPOCH.elapsed().unwrap().as_micros() as i64
}

const SOURCES: &[System] = &[
    source!("hash-set", _node => (0..99).collect::<HashSet<i64>>().into_iter().next().unwrap()),
    source!("rand", _node => rand::random()),
    source!("rand08", _node => rand08::random()),
    source!("rand09", _node => rand09::random()),
    source!("select", _node => tokio::select! { one = async { 1 } => one, two = async { 2 } => two }),
    source!("blocking", _node => spawn_blocking(|| wall_time() ^ rand08::random::<i64>()).await.unwrap()),
    source!("clocks", node => {
        assert_eq!(Instant::now(), tokio::time::Instant::now().into_std());
        assert_eq!(UNIX_EPOCH.elapsed().unwrap(), node.clock.now());
        wall_time()
    }),
];

fn digest(system: &'static System, nemesis: &str, rate: u32, seed: u64) -> String {
    let registry = Registry::new(std::slice::from_ref(system)).with_only_workload(&WORKLOAD);
    let config = Config {
        system: system.name.into(),
        workload: WORKLOAD.name.into(),
        nemesis: nemesis.into(),
        time_limit: Duration::from_secs(10),
        nodes: 3,
        rate,
        ..Config::default()
    };

    let trial = Trial::run(Case::generate(seed, &config, &registry).unwrap()).unwrap();
    assert_eq!(trial.recording.panicked, None, "{}", system.name);
    trial.results.digest
}

#[test]
fn every_process_gets_the_same_digests_with_any_log_level() {
    if env::var_os("PRINT_DIGESTS").is_some() {
        for system in SOURCES.iter().chain([&raft::STORE]) {
            eprintln!("{} {}", system.name, digest(system, "crash+pause+skew", 10, 1));
        }
        return;
    }

    let outputs = BTreeSet::from(["off", "warn", "info", "debug"].map(|level| {
        let mut child = Command::new(env::current_exe().unwrap());
        child.args([thread::current().name().unwrap(), "--nocapture"]);
        let output = child.env("PRINT_DIGESTS", "1").env("RUST_LOG", level).output().unwrap();

        let digests = String::from_utf8(output.stderr).unwrap();
        assert!(output.status.success() && digests.contains("openraft"), "{digests}");
        digests
    }));
    assert_eq!(outputs.len(), 1, "{outputs:#?}");
}

#[test]
fn openraft_is_deterministic_under_faults_while_other_runs_execute() {
    for seed in 0..50 {
        let run = move || digest(&raft::STORE, "partition+crash+pause", 50, seed);
        let concurrent_run = thread::spawn(run);
        assert_eq!(run(), concurrent_run.join().unwrap(), "seed {seed}");
    }
}

#[test]
#[should_panic(expected = "the system is not deterministic")]
fn a_test_fails_if_state_outlives_a_run() {
    static COUNTER: AtomicI64 = AtomicI64::new(0);
    const SYSTEM: System = source!("counter", _node => COUNTER.fetch_add(1, Ordering::Relaxed));

    netsplit_testing::test(&SYSTEM).workload(&WORKLOAD).time_limit(Duration::from_secs(1)).explore();
}

#[test]
fn a_lazy_static_does_not_change_the_first_run() {
    static TABLE: LazyLock<HashSet<i64>> = LazyLock::new(|| (0..99).collect());
    const SYSTEM: System = source!("lazy", _node => *TABLE.iter().collect::<HashSet<_>>().into_iter().next().unwrap());

    assert_eq!(digest(&SYSTEM, "none", 10, 0), digest(&SYSTEM, "none", 10, 0));
}

#[test]
#[should_panic(expected = "a job of `spawn_blocking` waits")]
fn a_test_fails_instead_of_hanging_if_a_blocking_job_waits() {
    const SYSTEM: System = source!("stuck", _node => {
        let (_sender, receiver) = tokio::sync::oneshot::channel();
        spawn_blocking(|| receiver.blocking_recv()).await.unwrap().unwrap()
    });

    netsplit_testing::test(&SYSTEM).workload(&WORKLOAD).time_limit(Duration::from_secs(1)).run();
}
