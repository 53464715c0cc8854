//! Tests for the replicated log and for failover during a partition.

use std::time::Duration;

use futures::FutureExt;
use futures::future::join_all;
use netsplit_runtime::clients::shortener::LinkClient;
use tokio::time::{Instant, sleep};

use super::operation::{Operation, Outcome};
use super::store::Store;
use super::{Replication, VariantConfig, start};
use crate::net::Net;
use crate::net::http::Client;
use crate::node::disk::SimulatedDisk;
use crate::redis::AppendFsync;
use crate::shortener::link_write::Write;
use crate::shortener::{WriteResult, short_code};
use crate::test_cluster::Cluster;

const FAILOVER: VariantConfig = VariantConfig {
    replicas_to_wait_for: 0,
    longest_log_wins: false,
    reads_from_replicas: false,
    min_replicas_to_write: 0,
    min_replicas_max_lag: Duration::from_secs(10),
    down_after: None,
    fsync: AppendFsync::Always,
    replication: Replication::Batch,
};

const STREAMING: VariantConfig = VariantConfig { replication: Replication::Stream, ..FAILOVER };

const URL: &str = "https://example.com";

fn load_store(disk: &SimulatedDisk) -> Store {
    Store::load(&disk.disk()).now_or_never().expect("the simulated disk completes immediately").unwrap()
}

/// Writes a link under each code and syncs the log.
fn write_links(store: &mut Store, epoch: u64, codes: &[&str]) {
    for code in codes {
        let operation = Operation::Write(Write::Claim { alias: (*code).to_owned(), url: "https://example.com".into() });
        assert_eq!(store.execute(&operation, epoch, None).unwrap(), Outcome::Answered(WriteResult::Done));
    }
    store.journal().sync().now_or_never().expect("the simulated disk completes immediately").unwrap();
    store.mark_durable(store.log_end());
}

fn link_exists(store: &mut Store, code: &str) -> bool {
    store.execute(&Operation::Follow { code: code.into() }, 9, None).unwrap() != Outcome::Leads(None)
}

#[test]
fn only_synced_entries_are_replicated_and_survive_power_loss() {
    let disk = SimulatedDisk::default();
    let mut store = load_store(&disk);
    write_links(&mut store, 1, &["a", "b"]);
    let durable_end = store.log_end();
    store.execute(&Operation::Write(Write::Delete { code: "a".into() }), 1, None).unwrap();
    assert_eq!(store.durable_end(), durable_end);
    disk.lose_unsynced();
    let mut reloaded_store = load_store(&disk);
    assert_eq!(reloaded_store.log_end(), durable_end);
    assert!(
        link_exists(&mut reloaded_store, "a")
            && link_exists(&mut reloaded_store, "b")
            && !link_exists(&mut reloaded_store, "c")
    );
}

#[test]
fn a_lagging_log_gets_the_suffix_and_a_diverged_log_gets_a_full_copy() {
    let (primary_disk, replica_disk) = (SimulatedDisk::default(), SimulatedDisk::default());
    let (mut primary, mut replica) = (load_store(&primary_disk), load_store(&replica_disk));
    write_links(&mut primary, 1, &["a"]);
    let (base_position, entries) = primary.entries_after(replica.log_end());
    assert_eq!((base_position, entries.len()), (Some(replica.log_end()), 1));
    replica.append(entries).unwrap();

    write_links(&mut replica, 1, &["only here", "and this"]);
    write_links(&mut primary, 2, &["b"]);
    assert!(!primary.has_prefix(replica.log_end()));
    let (base_position, entries) = primary.entries_after(replica.log_end());
    assert_eq!((base_position, entries.len()), (None, 2));
    replica.replace_log(entries).unwrap();
    replica_disk.lose_unsynced();
    let mut reloaded_store = load_store(&replica_disk);
    assert_eq!(reloaded_store.log_end(), primary.log_end());
    assert!(
        link_exists(&mut reloaded_store, "a")
            && link_exists(&mut reloaded_store, "b")
            && !link_exists(&mut reloaded_store, "only here")
    );
}

/// Runs three nodes and partitions the primary, `n1`, for almost five seconds. Creates three links on `n1`, and one
/// link on `n2` after the failover. For each side, returns whether it acknowledged all of its writes and how many of
/// its links `n3` serves after the partition heals.
fn run_split_brain(variant: VariantConfig) -> ([bool; 2], [usize; 2]) {
    let mut cluster = Cluster::start_node(3, move |node| start(node, variant));
    let client_script = |net: Net| async move {
        let mut http_client = Client::new(net, Duration::from_secs(1));
        let mut client = LinkClient::new(&mut http_client);
        let old_primary_urls = ["https://old.example/1", "https://old.example/2", "https://old.example/3"];
        let new_primary_urls = ["https://new.example"];
        let (mut all_acknowledged, mut visible_counts) = ([true; 2], [0; 2]);
        for (side, delay_ms, node, urls) in
            [(0, 300, "n1", &old_primary_urls[..]), (1, 3000, "n2", &new_primary_urls[..])]
        {
            sleep(Duration::from_millis(delay_ms)).await;
            for url in urls {
                all_acknowledged[side] &= client.create(&node.into(), url).await == Ok(WriteResult::Done);
            }
        }
        sleep(Duration::from_secs(3)).await;
        for (side, urls) in [&old_primary_urls[..], &new_primary_urls[..]].into_iter().enumerate() {
            for url in urls {
                visible_counts[side] +=
                    usize::from(client.follow(&"n3".into(), &short_code(url)).await.unwrap().is_some());
            }
        }
        (all_acknowledged, visible_counts)
    };
    cluster.run_client_with_hook(client_script, |cluster, now_ms| {
        for peer in ["n2", "n3"] {
            match now_ms {
                200 => cluster.sim.partition("n1", peer),
                5000 => cluster.sim.repair("n1", peer),
                _ => {}
            }
        }
    })
}

#[test]
fn a_deposed_primary_loses_its_unreplicated_writes() {
    assert_eq!(run_split_brain(FAILOVER), ([true, true], [0, 1]));
}

#[test]
fn with_wait_a_partitioned_primary_acknowledges_no_writes() {
    assert_eq!(run_split_brain(VariantConfig { replicas_to_wait_for: 1, ..FAILOVER }), ([false, true], [0, 1]));
}

#[test]
fn an_old_primary_with_a_longer_log_wins_and_acknowledged_writes_are_lost() {
    assert_eq!(
        run_split_brain(VariantConfig { replicas_to_wait_for: 1, longest_log_wins: true, ..FAILOVER }),
        ([false, true], [3, 0])
    );
}

#[test]
fn a_stream_replaces_the_log_of_a_deposed_primary() {
    let mut cluster = start_with_link(VariantConfig { reads_from_replicas: true, ..STREAMING });
    isolate(&mut cluster, "n1");
    assert!(can_claim(&mut cluster, 0, "n1", "lost"));
    assert!(can_claim(&mut cluster, 3000, "n2", "kept"));
    cluster.sim.repair("n1", "n2");
    cluster.sim.repair("n1", "n3");
    assert_eq!(finds(&mut cluster, 2000, "n1", "kept"), Some(true));
    assert_eq!(finds(&mut cluster, 0, "n1", "lost"), Some(false));
}

/// Starts three nodes, and replicates the link `first`.
fn start_with_link(variant: VariantConfig) -> Cluster {
    let mut cluster = Cluster::start_node(3, move |node| start(node, variant));
    assert!(can_claim(&mut cluster, 300, "n1", "first"));
    assert_eq!(finds(&mut cluster, 100, "n3", "first"), Some(true));
    cluster
}

fn isolate(cluster: &mut Cluster, node: &str) {
    for peer in ["n1", "n2", "n3"].into_iter().filter(|peer| *peer != node) {
        cluster.sim.partition(node, peer);
    }
}

/// Returns whether `node` acknowledges a new alias after a delay.
fn can_claim(cluster: &mut Cluster, delay_ms: u64, node: &'static str, alias: &'static str) -> bool {
    cluster.run_client(|net| async move {
        sleep(Duration::from_millis(delay_ms)).await;
        let mut http_client = Client::new(net, Duration::from_secs(1));
        LinkClient::new(&mut http_client).claim(&node.into(), alias, URL).await == Ok(WriteResult::Done)
    })
}

/// Returns whether `node` finds an alias after a delay, or `None` if the read fails.
fn finds(cluster: &mut Cluster, delay_ms: u64, node: &'static str, alias: &'static str) -> Option<bool> {
    cluster.run_client(|net| async move {
        sleep(Duration::from_millis(delay_ms)).await;
        let mut http_client = Client::new(net, Duration::from_secs(1));
        LinkClient::new(&mut http_client).look(&node.into(), alias).await.ok().map(|url| url.is_some())
    })
}

#[test]
fn an_isolated_replica_serves_stale_reads_only_if_replicas_serve_reads() {
    for (reads_from_replicas, expected) in [(true, Some(false)), (false, None)] {
        let mut cluster = start_with_link(VariantConfig { reads_from_replicas, ..STREAMING });
        isolate(&mut cluster, "n3");
        assert!(can_claim(&mut cluster, 0, "n1", "second"));
        assert_eq!(finds(&mut cluster, 0, "n3", "second"), expected);
    }
}

#[test]
fn an_isolated_primary_rejects_writes_but_not_reads_after_the_maximum_lag() {
    let min_replicas_max_lag = Duration::from_secs(2);
    let mut cluster = start_with_link(VariantConfig { min_replicas_to_write: 1, min_replicas_max_lag, ..STREAMING });
    assert!(can_claim(&mut cluster, 3000, "n1", "idle"), "an idle replica does not lag");
    isolate(&mut cluster, "n1");
    assert!(can_claim(&mut cluster, 1700, "n1", "early"));
    assert!(!can_claim(&mut cluster, 400, "n1", "late"));
    assert_eq!(finds(&mut cluster, 0, "n1", "first"), Some(true));
    assert_eq!(finds(&mut cluster, 0, "n1", "late"), Some(false));
}

#[test]
fn a_replica_counts_only_while_it_is_connected() {
    for (min_replicas_to_write, expected) in [(1, true), (2, false)] {
        let mut cluster = start_with_link(VariantConfig { min_replicas_to_write, ..STREAMING });
        cluster.kill("n3");
        assert_eq!(can_claim(&mut cluster, 700, "n1", "second"), expected);
        cluster.restart("n3");
        assert!(can_claim(&mut cluster, 1000, "n1", "third"));
    }
}

#[test]
fn a_failover_starts_after_the_detection_time() {
    let mut cluster = start_with_link(VariantConfig { down_after: Some(Duration::from_secs(5)), ..STREAMING });
    cluster.kill("n1");
    assert!(!can_claim(&mut cluster, 5500, "n2", "early"));
    assert!(can_claim(&mut cluster, 3000, "n2", "late"));
}

fn power_cycle(cluster: &mut Cluster, node: &str) {
    cluster.kill(node);
    cluster.disks[node].lose_unsynced();
    cluster.restart(node);
}

#[test]
fn a_power_loss_of_the_primary_erases_unsynced_writes_from_the_replicas_too() {
    for (fsync, delay_ms, survives) in [
        (AppendFsync::Always, 0, true),
        (AppendFsync::EverySecond, 0, false),
        (AppendFsync::EverySecond, 1000, true),
        (AppendFsync::No, 28_000, false),
        (AppendFsync::No, 30_000, true),
    ] {
        let mut cluster = start_with_link(VariantConfig { fsync, reads_from_replicas: true, ..STREAMING });
        assert_eq!(finds(&mut cluster, delay_ms, "n1", "first"), Some(true));
        power_cycle(&mut cluster, "n1");
        assert_eq!(finds(&mut cluster, 1000, "n3", "first"), Some(survives), "{fsync:?} after {delay_ms} ms");
    }
}

#[test]
fn a_replica_notices_that_a_restarted_primary_has_reused_an_offset() {
    let mut cluster = start_with_link(VariantConfig { fsync: AppendFsync::No, reads_from_replicas: true, ..STREAMING });
    isolate(&mut cluster, "n3");
    power_cycle(&mut cluster, "n1");
    assert!(can_claim(&mut cluster, 100, "n1", "second"));

    cluster.sim.repair("n1", "n3");
    assert_eq!(finds(&mut cluster, 4000, "n3", "second"), Some(true));
    assert_eq!(finds(&mut cluster, 0, "n3", "first"), Some(false));
}

#[test]
fn an_idle_primary_restores_the_entries_that_a_replica_has_lost() {
    let mut cluster = start_with_link(VariantConfig { fsync: AppendFsync::No, reads_from_replicas: true, ..STREAMING });
    power_cycle(&mut cluster, "n3");
    assert_eq!(finds(&mut cluster, 2000, "n3", "first"), Some(true));
}

/// Returns the latency of the slower of two overlapping writes that wait for a replica with a round trip of 120 ms.
fn overlapping_write_latency(replication: Replication) -> Duration {
    let mut cluster = start_with_link(VariantConfig { replicas_to_wait_for: 1, replication, ..FAILOVER });
    cluster.sim.set_link_latency("n1", "n2", Duration::from_millis(60));
    cluster.sim.set_link_latency("n1", "n3", Duration::from_millis(60));
    cluster.run_client(|net| async move {
        let timed_write = async |(delay_ms, alias)| {
            sleep(Duration::from_millis(delay_ms)).await;
            let mut http_client = Client::new(net.clone(), Duration::from_secs(1));
            let start_time = Instant::now();
            assert_eq!(LinkClient::new(&mut http_client).claim(&"n1".into(), alias, URL).await, Ok(WriteResult::Done));
            start_time.elapsed()
        };
        join_all([(0, "a"), (20, "b")].map(timed_write)).await.into_iter().max().unwrap()
    })
}

#[test]
fn a_streamed_write_waits_for_one_round_trip() {
    assert!(overlapping_write_latency(Replication::Stream) < Duration::from_millis(180));
    assert!(overlapping_write_latency(Replication::Batch) > Duration::from_millis(220));
}

#[test]
fn a_write_has_no_tag_of_its_own_in_a_message() {
    let text = r#"{"Delete":{"code":"a"}}"#;
    let operation: Operation = serde_json::from_str(text).unwrap();
    assert!(matches!(operation, Operation::Write(Write::Delete { .. })));
    assert_eq!(serde_json::to_string(&operation).unwrap(), text);
}
