//! Tests auctions in which two partitioned servers accept bids on the same item. The outcome depends on the store. With
//! a single Redis or with Raft, one of the servers cannot respond. With CRDTs, each server announces its own winner
//! until the network heals.

use std::time::Duration;

use netsplit::judge::{Overall, check_run};
use netsplit::plan::Config;
use netsplit::simulate;
use netsplit_checker::objects::auction;

use crate::generate_builtin_case;

/// Runs the auction on `system`, asserts that the run is valid, and returns the number of winners of each item.
fn winner_counts(system: &str) -> Vec<usize> {
    let config = Config {
        system: system.into(),
        workload: "bids".into(),
        nemesis: "halves".into(),
        time_limit: Duration::from_secs(15),
        ..Config::default()
    };
    let case = generate_builtin_case(0, &config);
    let recording = simulate::run(&case).expect("nothing real is needed");
    let results = check_run(&case, &recording);
    assert_eq!(results.overall, Overall::Valid, "{system}: {:?}", results.evidence().next());
    auction::winners(&recording.history).expect("it is an auction")
}

#[test]
fn partitioned_servers_announce_two_winners_only_without_consensus() {
    for (system, expected_max_winners) in [("redis", 1), ("raft", 1), ("crdt", 2)] {
        let winners_per_item = winner_counts(system);
        let multi_winner_item_count = winners_per_item.iter().filter(|count| **count > 1).count();
        println!("{system:8} {} items, {multi_winner_item_count} of them with several winners", winners_per_item.len());
        assert!(winners_per_item.len() > 20, "{system}: only {} items were sold", winners_per_item.len());
        assert!(
            winners_per_item.iter().max() >= Some(&expected_max_winners)
                && (multi_winner_item_count > 0) == (expected_max_winners > 1),
            "{system}: {winners_per_item:?}"
        );
    }
}

#[test]
fn deposed_primary_and_its_successor_sell_the_same_item() {
    let config = Config {
        system: "redis-failover".into(),
        workload: "bids".into(),
        nemesis: "partition".into(),
        ..Config::default()
    };
    let anomalies = (0..5).flat_map(|seed| {
        let case = generate_builtin_case(seed, &config);
        let results = check_run(&case, &simulate::run(&case).expect("nothing real is needed"));
        results.evidence().map(|(_, evidence)| evidence.anomaly.clone()).collect::<Vec<_>>()
    });
    let anomalies: Vec<String> = anomalies.collect();
    assert!(anomalies.iter().any(|anomaly| anomaly == "two-winners"), "{anomalies:?}");
}
