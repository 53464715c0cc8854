//! Tests for the quorum replica and for clusters of the quorum variants.

use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use netsplit_runtime::clients::shortener::LinkClient;
use netsplit_runtime::system::parameters::Value;

use super::message::{Reply, Request};
use super::parameters;
use super::quorums::{Quorum, QuorumRule};
use super::replica::{Record, Replica};
use super::startup::start;
use super::version::{Version, Versioned};
use crate::net::Net;
use crate::net::call::CallError;
use crate::net::http::Client;
use crate::node::Node;
use crate::node::disk::{DiskFault, SimulatedDisk};
use crate::node::fail_stop::FailStop;
use crate::node::lifecycle::Lifecycle;
use crate::shortener::{WriteResult, short_code};
use crate::test_cluster::{Cluster, standalone_node};
use netsplit_runtime::system::parameters::Parameters;

const ABD: Parameters = Parameters::DEFAULTS;
const URL: &str = "https://example.com";

fn record(time: u64, url: &str) -> Record {
    let version = Version { generation: 0, time, writer: "n1".into(), incarnation: 1, sequence: 0 };
    Record { code: "code".into(), held: Versioned { version, url: Some(url.into()) } }
}

fn open_replica(disk: &SimulatedDisk) -> Replica {
    Replica::open(&disk.disk(), true, FailStop::new()).unwrap()
}

/// Stores a record and returns the reply, or `None` if the replica stopped because its disk failed.
fn store(replica: &Replica, record: Record) -> Option<Reply> {
    replica.handle_request(Request::Store(vec![record])).now_or_never()
}

fn stored_url(replica: &Replica) -> Option<String> {
    match replica.handle_request(Request::Query("code".into())).now_or_never() {
        Some(Reply::Held(value)) => value.and_then(|value| value.url),
        reply => panic!("expected the stored value in response to a query, got {reply:?}"),
    }
}

#[test]
fn keeps_the_highest_version_in_any_order_and_across_power_loss() {
    for order in [[1, 2, 3], [3, 1, 2], [2, 3, 1]] {
        let disk = SimulatedDisk::default();
        let replica = open_replica(&disk);
        for time in order {
            assert!(matches!(store(&replica, record(time, &time.to_string())), Some(Reply::Stored)));
        }
        assert_eq!(stored_url(&replica).as_deref(), Some("3"));
        disk.lose_unsynced();
        assert_eq!(stored_url(&open_replica(&disk)).as_deref(), Some("3"));
    }
}

#[test]
fn does_not_serve_a_write_whose_sync_failed() {
    let disk = SimulatedDisk::default();
    let replica = open_replica(&disk);
    disk.set_fault(DiskFault { sync_fails: true, ..DiskFault::default() });
    assert!(store(&replica, record(1, "one")).is_none());
    assert_eq!(stored_url(&replica), None);
    disk.set_fault(DiskFault::default());
    assert!(store(&replica, record(2, "two")).is_none(), "a later successful sync must not hide the failed sync");
}

#[test]
fn syncs_page_cache_leftovers_before_serving_them() {
    let disk = SimulatedDisk::default();
    let replica = open_replica(&disk);
    disk.set_fault(DiskFault { sync_fails: true, ..DiskFault::default() });
    assert!(store(&replica, record(1, "one")).is_none());
    disk.set_fault(DiskFault::default());
    let reopened_replica = open_replica(&disk);
    assert_eq!(stored_url(&reopened_replica).as_deref(), Some("one"));
    disk.lose_unsynced();
    assert_eq!(stored_url(&open_replica(&disk)).as_deref(), Some("one"));
}

/// Runs three nodes with the clock of `n1` one minute behind. Retargets a link on `n2` and then on `n1`, and returns
/// the target that `n3` serves.
fn target_after_two_skewed_updates(variant: Parameters) -> Option<String> {
    let mut cluster = Cluster::start_node(3, move |node| {
        if node.id.as_ref() == "n1" && node.clock.skew_ms() == 0 {
            node.clock.jump(-60_000);
        }
        start(node, variant)
    });
    cluster.run_client(|net: Net| async move {
        let mut http_client = Client::new(net, Duration::from_secs(1));
        let mut link_client = LinkClient::new(&mut http_client);
        let [n1, n2, n3]: [Arc<str>; 3] = ["n1", "n2", "n3"].map(Arc::from);
        assert_eq!(link_client.create(&n2, URL).await, Ok(WriteResult::Done));
        assert_eq!(link_client.retarget(&n2, &short_code(URL), "https://two.org").await, Ok(WriteResult::Done));
        assert_eq!(link_client.retarget(&n1, &short_code(URL), "https://one.org").await, Ok(WriteResult::Done));
        link_client.follow(&n3, &short_code(URL)).await.unwrap()
    })
}

#[test]
fn clock_skew_loses_an_update_only_with_wall_clock_versions() {
    assert_eq!(target_after_two_skewed_updates(ABD).as_deref(), Some("https://one.org"));
    let last_write_wins_variant = parameters::LWW;
    assert_eq!(target_after_two_skewed_updates(last_write_wins_variant).as_deref(), Some("https://two.org"));
}

#[test]
fn a_repeated_create_is_acknowledged_and_one_after_a_retarget_is_refused() {
    let mut cluster = Cluster::start_node(3, |node| start(node, ABD));
    let results = cluster.run_client(|net: Net| async move {
        let mut http_client = Client::new(net, Duration::from_secs(1));
        let mut link_client = LinkClient::new(&mut http_client);
        let [n1, n2]: [Arc<str>; 2] = ["n1", "n2"].map(Arc::from);
        let missing_link_result = link_client.retarget(&n1, &short_code(URL), "https://two.org").await.unwrap();
        let first_create = link_client.create(&n1, URL).await.unwrap();
        let repeated_create = link_client.create(&n2, URL).await.unwrap();
        let claim_result = link_client.claim(&n2, "alias", URL).await;
        assert!(matches!(claim_result, Err(CallError::Refused(_))), "{claim_result:?}");
        link_client.retarget(&n2, &short_code(URL), "https://two.org").await.unwrap();
        [missing_link_result, first_create, repeated_create, link_client.create(&n1, URL).await.unwrap()]
    });
    let expected_refusal = WriteResult::Refused(Some("https://two.org".into()));
    assert_eq!(results, [WriteResult::Absent, WriteResult::Done, WriteResult::Done, expected_refusal]);
}

#[test]
fn an_isolated_node_accepts_writes_only_with_hinted_handoff() {
    let write_on_isolated_node = |variant: Parameters| {
        let mut cluster = Cluster::start_node(3, move |node| start(node, variant));
        let client_script = |net: Net| async move {
            let mut http_client = Client::new(net, Duration::from_secs(1));
            let mut link_client = LinkClient::new(&mut http_client);
            let [n1, n2]: [Arc<str>; 2] = ["n1", "n2"].map(Arc::from);
            tokio::time::sleep(Duration::from_millis(200)).await;
            let create_result = link_client.create(&n1, URL).await;
            tokio::time::sleep(Duration::from_secs(2)).await;
            (create_result.is_ok(), link_client.follow(&n2, &short_code(URL)).await.unwrap())
        };
        cluster.run_client_with_hook(client_script, |cluster, now_ms| match now_ms {
            100 => cluster.sim.partition("n1", "n2"),
            105 => cluster.sim.partition("n1", "n3"),
            1000 => cluster.sim.repair("n1", "n2"),
            1005 => cluster.sim.repair("n1", "n3"),
            _ => {}
        })
    };
    assert_eq!(write_on_isolated_node(ABD), (false, None));
    assert_eq!(write_on_isolated_node(parameters::SLOPPY_QUORUMS), (true, Some(URL.to_owned())));
}

/// Runs five nodes. `n1` retargets a link and is partitioned from all nodes except `n2` at `partition_ms`. After the
/// partition heals, the link is read on `n1`, and then on `n3` while `n1` and `n2` are paused. Returns the results of
/// both reads.
fn reads_after_interrupted_write(variant: Parameters, partition_ms: u64) -> [Option<String>; 2] {
    let mut cluster = Cluster::start_node(5, move |node| start(node, variant));
    let client_script = |net: Net| async move {
        let mut http_client = Client::new(net, Duration::from_secs(1));
        let mut link_client = LinkClient::new(&mut http_client);
        let [n1, n3]: [Arc<str>; 2] = ["n1", "n3"].map(Arc::from);
        let start_time = tokio::time::Instant::now();
        assert_eq!(link_client.create(&n1, URL).await, Ok(WriteResult::Done));
        tokio::time::sleep_until(start_time + Duration::from_millis(500)).await;
        // Whether the write is acknowledged depends on when the partition starts.
        let write_result = link_client.retarget(&n1, &short_code(URL), "https://new.org").await;
        tokio::time::sleep_until(start_time + Duration::from_secs(2)).await;
        let first_read = link_client.follow(&n1, &short_code(URL)).await.unwrap();
        let is_visible = first_read.as_deref() == Some("https://new.org");
        assert!(
            !is_visible || !matches!(write_result, Err(CallError::Refused(_))),
            "the write was reported to have no effect: {write_result:?}"
        );
        assert!(is_visible || write_result.is_err(), "an acknowledged write must be visible");
        tokio::time::sleep_until(start_time + Duration::from_secs(3)).await;
        [first_read, link_client.follow(&n3, &short_code(URL)).await.unwrap()]
    };
    cluster.run_client_with_hook(client_script, move |cluster, now_ms| {
        for peer in ["n3", "n4", "n5"] {
            match now_ms {
                now_ms if now_ms == partition_ms => cluster.sim.partition("n1", peer),
                1600 => cluster.sim.repair("n1", peer),
                _ => {}
            }
        }
        if now_ms == 2900 {
            cluster.pause_gates["n1"].pause();
            cluster.pause_gates["n2"].pause();
        }
    })
}

#[test]
fn without_write_back_a_later_read_can_return_the_old_target() {
    let read_inversions = |variant: Parameters| {
        let reads = (500..560).step_by(5).map(move |partition_ms| reads_after_interrupted_write(variant, partition_ms));
        reads.filter(|[first_read, second_read]| first_read != second_read).collect::<Vec<_>>()
    };
    assert_eq!(read_inversions(ABD), Vec::<[Option<String>; 2]>::new());
    let read_inversions = read_inversions(parameters::NO_WRITE_BACK);
    assert!(!read_inversions.is_empty(), "no partition time left the new URL on only a minority");
    assert!(
        read_inversions.iter().all(|reads| *reads == [Some("https://new.org".into()), Some(URL.into())]),
        "{read_inversions:?}"
    );
}

#[test]
fn regions_take_the_nodes_in_the_order_of_their_numbers() {
    let names =
        |numbers: &[usize]| -> Vec<Arc<str>> { numbers.iter().map(|number| format!("n{number}").into()).collect() };
    let lifecycle = Lifecycle::fixed(&"n10".into(), names(&Vec::from_iter(1..=11)));
    let n10 = Node { lifecycle, ..standalone_node("n10", &SimulatedDisk::default()) };
    let quorum = Quorum::new(QuorumRule::Local, &n10, &[8, 3]);
    assert!(quorum.is_met_by(&names(&[9, 11])));
    assert!(!quorum.is_met_by(&names(&[1, 2, 3, 4, 5, 6, 7, 8, 10])));
}

/// Isolates some nodes of the regions `n1 n2 n3 | n4 n5`, and returns whether `n1` and `n4` can create a link.
fn creates_succeed(rule: &'static str, isolated_nodes: &[&str]) -> [bool; 2] {
    let values = vec![("r", Value::Word("local")), ("w", Value::Word(rule)), ("regions", Value::Word("3-2"))];
    let variant = Parameters(values.leak());
    let mut cluster = Cluster::start_node(5, move |node| start(node, variant));
    for other in ["n1", "n2", "n3", "n4", "n5"].into_iter().filter(|node| !isolated_nodes.contains(node)) {
        for isolated in isolated_nodes {
            cluster.sim.partition(*isolated, other);
        }
    }
    cluster.run_client(|net: Net| async move {
        tokio::time::sleep(Duration::from_millis(100)).await;
        let mut http_client = Client::new(net, Duration::from_secs(1));
        let mut client = LinkClient::new(&mut http_client);
        let first = client.create(&"n1".into(), "https://one.org").await;
        let second = client.create(&"n4".into(), "https://two.org").await;
        [first.is_ok(), second.is_ok()]
    })
}

#[test]
fn a_local_quorum_needs_a_majority_of_its_own_region_only() {
    assert_eq!(creates_succeed("local", &["n4", "n5"]), [true, true]);
    assert_eq!(creates_succeed("local", &["n2", "n3"]), [false, true]);
}

#[test]
fn an_each_quorum_needs_a_majority_of_every_region() {
    assert_eq!(creates_succeed("each", &["n3"]), [true, true]);
    assert_eq!(creates_succeed("each", &["n5"]), [false, false]);
}

#[test]
fn a_link_stays_deleted_after_any_concurrent_update_and_can_be_created_again() {
    for delay_ms in (0..60).step_by(5) {
        let mut cluster = Cluster::start_node(3, |node| start(node, ABD));
        let targets = cluster.run_client(move |net: Net| async move {
            let [n1, n2, n3]: [Arc<str>; 3] = ["n1".into(), "n2".into(), "n3".into()];
            let [mut first, mut second] = [(); 2].map(|()| Client::new(net.clone(), Duration::from_secs(1)));
            let (mut deleter, mut updater) = (LinkClient::new(&mut first), LinkClient::new(&mut second));
            let code = short_code(URL);
            tokio::time::sleep(Duration::from_millis(100)).await;
            deleter.create(&n1, URL).await.unwrap();
            updater.follow(&n3, &code).await.unwrap();

            // The name of n3 would win a tie between the two versions.
            let update = async {
                tokio::time::sleep(Duration::from_millis(delay_ms)).await;
                updater.retarget(&n3, &code, "https://new.org").await
            };
            let (deletion, update) = futures::join!(deleter.delete(&n1, &code), update);
            assert!(deletion == Ok(WriteResult::Done) && update.is_ok());

            let after_delete = deleter.follow(&n2, &code).await.unwrap();
            assert_eq!(deleter.delete(&n2, &code).await, Ok(WriteResult::Absent));
            assert_eq!(deleter.create(&n2, URL).await, Ok(WriteResult::Done));
            [after_delete, deleter.follow(&n3, &code).await.unwrap()]
        });
        assert_eq!(targets, [None, Some(URL.to_owned())], "{delay_ms} ms");
    }
}
