//! Tests that the network traffic of the CRDT does not grow with past restarts or with the square of the cluster size.

use std::time::Duration;

use netsplit::judge::Overall;
use netsplit::pipeline::Trial;
use netsplit::plan::Config;

use crate::generate_builtin_case;

/// Returns the sizes of the entries in the message log during two seconds in which all replicas agree.
fn idle_message_sizes(nodes: usize, nemesis: &str, seconds: u64) -> Vec<u32> {
    let config = Config {
        system: "crdt".into(),
        workload: "retarget".into(),
        nemesis: nemesis.into(),
        nodes,
        rate: 20,
        time_limit: Duration::from_secs(seconds),
        ..Config::default()
    };
    let mut case = generate_builtin_case(0, &config);
    case.plan.quiet_ms = 4000;
    let idle_ms = case.length_ms + 2000..case.length_ms + 4000;
    let trial = Trial::run(case).expect("the run needs no external program");
    assert_eq!(trial.results.overall, Overall::Valid);
    let messages = trial.recording.record.messages.iter();
    messages
        .filter(|message| idle_ms.contains(&(message.time_ns / 1_000_000)))
        .map(|message| message.size_bytes)
        .collect()
}

#[test]
fn idle_replicas_exchange_neither_links_nor_version_vectors_after_restarts() {
    let max_bytes = idle_message_sizes(3, "partition,crash", 20).into_iter().max().unwrap();
    assert!(max_bytes < 100, "{max_bytes}");
}

#[test]
fn the_number_of_pulls_grows_linearly_in_a_large_cluster() {
    let [small, large] = [9, 18].map(|nodes| idle_message_sizes(nodes, "none", 2).len());
    assert!(large < 3 * small, "{small}, {large}");
}
