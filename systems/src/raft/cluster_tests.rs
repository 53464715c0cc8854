//! Tests a Raft cluster on the simulated network through its HTTP API.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::FutureExt;
use http_body_util::Full;
use hyper::Request;
use netsplit_runtime::clients::shortener::LinkClient;
use netsplit_runtime::system::parameters::{Parameters, Value};

use super::durable::Record;
use super::snapshot::SNAPSHOT_INTERVAL;
use super::{SafetyRule, SafetyRules, startup};
use crate::net::Net;
use crate::net::conditions::Conditions;
use crate::net::http::Client;
use crate::node::Node;
use crate::node::clock::Clock;
use crate::node::disk::SimulatedDisk;
use crate::node::journal::Journal;
use crate::shortener::WriteResult;
use crate::shortener::state_machine::Proposal;
use crate::test_cluster::{Cluster, standalone_node};

const FIRST_URL: &str = "https://example.com/1";
const SECOND_URL: &str = "https://example.com/2";

fn start_cluster(size: usize, rules: SafetyRules) -> Cluster {
    Cluster::start_node(size, move |node| startup::start(node, rules))
}

/// Waits long enough for an election, and then creates a client.
async fn client_after_election(net: Net) -> Client {
    tokio::time::sleep(Duration::from_secs(1)).await;
    Client::new(net, Duration::from_secs(1))
}

fn node_id(number: usize) -> Arc<str> {
    format!("n{number}").into()
}

async fn post(client: &mut Client, node: &Arc<str>, path: &str, body: &'static str) -> String {
    let request = Request::post(path).body(Full::new(Bytes::from_static(body.as_bytes()))).unwrap();
    let response = client.call(node, request).await.unwrap();
    format!("{} {}", response.status().as_u16(), String::from_utf8_lossy(response.body()))
}

#[test]
fn every_node_serves_the_whole_api() {
    start_cluster(3, SafetyRules::ALL).run_client(|net| async move {
        let mut http = client_after_election(net).await;
        let mut link_client = LinkClient::new(&mut http);
        assert_eq!(link_client.claim(&node_id(1), "a", FIRST_URL).await, Ok(WriteResult::Done));
        assert_eq!(
            link_client.claim(&node_id(2), "a", FIRST_URL).await,
            Ok(WriteResult::Refused(Some(FIRST_URL.into())))
        );
        assert_eq!(link_client.retarget(&node_id(3), "missing", SECOND_URL).await, Ok(WriteResult::Absent));
        assert_eq!(link_client.compare_and_set(&node_id(2), "a", FIRST_URL, SECOND_URL).await, Ok(WriteResult::Done));
        for number in 1..=3 {
            assert_eq!(link_client.follow(&node_id(number), "a").await, Ok(Some(SECOND_URL.into())));
        }
        assert_eq!(link_client.redirect_count(&node_id(1), "a").await, Ok(3));
        assert_eq!(link_client.delete(&node_id(1), "a").await, Ok(WriteResult::Done));
        assert_eq!(link_client.follow(&node_id(3), "a").await, Ok(None));

        let n2 = node_id(2);
        let operations = r#"[["append","l",1],["append","l",2],["r","l",null]]"#;
        assert_eq!(
            post(&mut http, &n2, "/txn", operations).await,
            r#"200 [["append","l",1],["append","l",2],["r","l",[1,2]]]"#
        );
        assert_eq!(post(&mut http, &n2, "/txn", r#"[["swap","a","b"]]"#).await, "409 a or b does not exist");
        assert_eq!(post(&mut http, &node_id(1), "/locks/l", "").await, "200 1");
        assert_eq!(post(&mut http, &n2, "/locks/l", "").await, "409 held");
    });
}

#[test]
fn redirects_are_counted_once_despite_duplicated_frames() {
    let mut cluster = start_cluster(3, SafetyRules::ALL);
    let faulty_conditions =
        Conditions { duplication_permille: 300, reordering_permille: 200, loss_permille: 20, ..Conditions::default() };
    for from in ["n1", "n2", "n3"] {
        for to in ["n1", "n2", "n3"] {
            cluster.links.set(from, to, faulty_conditions);
        }
    }
    let (ok_count, unknown_count, redirect_count) = cluster.run_client(|net| async move {
        let mut http = client_after_election(net).await;
        let mut link_client = LinkClient::new(&mut http);
        while link_client.claim(&node_id(1), "a", FIRST_URL).await.is_err() {}
        let (mut ok_count, mut unknown_count) = (0, 0);
        for index in 0..60 {
            match link_client.follow(&node_id(index % 3 + 1), "a").await {
                Ok(_) => ok_count += 1,
                Err(_) => unknown_count += 1,
            }
        }
        loop {
            if let Ok(redirect_count) = link_client.redirect_count(&node_id(2), "a").await {
                return (ok_count, unknown_count, redirect_count);
            }
        }
    });
    assert!(ok_count > 30, "only {ok_count} of 60 requests succeeded");
    assert!(
        (ok_count..=ok_count + unknown_count).contains(&redirect_count),
        "the counter shows {redirect_count} after {ok_count} successful redirects"
    );
}

#[test]
fn minority_rejects_writes_as_having_no_effect() {
    let mut cluster = start_cluster(3, SafetyRules::ALL);
    cluster.kill("n2");
    cluster.kill("n3");
    let response = cluster.run_client(|net| async move {
        let mut http = client_after_election(net).await;
        LinkClient::new(&mut http).claim(&node_id(1), "a", FIRST_URL).await
    });
    let reason = response.expect_err("there is no majority").to_string();
    assert!(reason.starts_with("refused: 503") && reason.contains("no effect"), "{reason}");
}

#[test]
fn a_condition_that_is_not_ascii_reaches_the_leader() {
    let result = start_cluster(3, SafetyRules::ALL).run_client(|net| async move {
        let mut http = client_after_election(net).await;
        let mut link_client = LinkClient::new(&mut http);
        link_client.claim(&node_id(1), "a", FIRST_URL).await.unwrap();
        link_client.compare_and_set(&node_id(1), "a", "https://example.com/é", SECOND_URL).await
    });
    assert_eq!(result, Ok(WriteResult::Refused(Some(FIRST_URL.into()))));
}

/// Returns the URL that `n1` reads for a link that was acknowledged 300 ms before all nodes lost power.
fn read_after_power_loss(rules: SafetyRules) -> Option<String> {
    let mut cluster = start_cluster(3, rules);
    let client_task = |net: Net| async move {
        let mut http = client_after_election(net).await;
        let mut link_client = LinkClient::new(&mut http);
        assert_eq!(link_client.claim(&node_id(1), "a", FIRST_URL).await, Ok(WriteResult::Done));
        tokio::time::sleep(Duration::from_secs(4)).await;
        link_client
            .follow(&node_id(1), "a")
            .await
            .unwrap_or_else(|error| panic!("no response after power was restored: {error}"))
    };
    let mut has_lost_power = false;
    cluster.run_client_with_hook(client_task, |cluster, now_ms| {
        if now_ms >= 1400 && !has_lost_power {
            has_lost_power = true;
            for name in ["n1", "n2", "n3"] {
                cluster.kill(name);
                cluster.disks[name].lose_unsynced();
            }
            for name in ["n1", "n2", "n3"] {
                cluster.restart(name);
            }
        }
    })
}

#[test]
fn acknowledged_write_survives_a_power_loss_on_all_nodes() {
    assert_eq!(read_after_power_loss(SafetyRules::ALL).as_deref(), Some(FIRST_URL));
}

#[test]
fn write_acknowledged_before_sync_is_lost_in_a_power_loss() {
    assert_eq!(read_after_power_loss(SafetyRules::without(SafetyRule::SyncBeforeSend)), None);
}

#[test]
fn a_node_with_a_damaged_journal_does_not_start() {
    let disk = SimulatedDisk::default();
    disk.disk().append("raft", &[1; 64]).unwrap();
    let result = startup::start(standalone_node("n1", &disk), SafetyRules::ALL)
        .now_or_never()
        .expect("startup should fail without waiting");
    assert!(result.expect_err("the journal is damaged").to_string().contains("damaged"));
}

/// Isolates the leader `n1` and moves its clock by `jump_ms`. Updates a link through the next leader, and returns what
/// `n1` then reads, or `None` if the read fails.
fn lease_read_after_failover(jump_ms: i64) -> Option<String> {
    const LEASE: Parameters = Parameters(&[
        ("election-timeout", Value::Duration(Duration::from_secs(1))),
        ("reads", Value::Word("lease")),
        ("region", Value::Word("first")),
    ]);
    let leader_clock = Clock::default();
    let shared_clock = leader_clock.clone();
    let mut cluster = Cluster::start_node(3, move |node| {
        let clock = if node.id == node_id(1) { shared_clock.clone() } else { Clock::default() };
        startup::start(Node { parameters: LEASE, clock, ..node }, SafetyRules::ALL)
    });
    cluster.run_client(|net| async move {
        let mut http = client_after_election(net).await;
        while LinkClient::new(&mut http).claim(&node_id(1), "a", FIRST_URL).await.is_err() {}
    });

    cluster.sim.partition("n1", "n2");
    cluster.sim.partition("n1", "n3");
    leader_clock.jump(jump_ms);
    cluster.run_client(|net| async move {
        let mut http = Client::new(net, Duration::from_secs(1));
        let mut link_client = LinkClient::new(&mut http);
        while link_client.retarget(&node_id(2), "a", SECOND_URL).await.is_err() {}
        link_client.look(&node_id(1), "a").await.ok().flatten()
    })
}

#[test]
fn a_deposed_leader_serves_a_stale_read_only_if_its_clock_falls_behind() {
    assert_eq!(lease_read_after_failover(0), None);
    assert_eq!(lease_read_after_failover(-5000).as_deref(), Some(FIRST_URL));
}

#[test]
fn a_snapshot_shortens_the_journal_and_brings_a_follower_up_to_date() {
    let mut cluster = start_cluster(3, SafetyRules::without(SafetyRule::ReadFromLeader));
    cluster.kill("n3");
    cluster.run_client(|net| async move {
        let mut http = client_after_election(net).await;
        assert_eq!(LinkClient::new(&mut http).claim(&node_id(1), "a", FIRST_URL).await, Ok(WriteResult::Done));

        let clients = (0..25).map(|_| async {
            let mut http = http.clone_without_connections();
            for _ in 0..=SNAPSHOT_INTERVAL / 25 {
                LinkClient::new(&mut http).claim(&node_id(1), "b", SECOND_URL).await.unwrap();
            }
        });
        futures::future::join_all(clients).await;
    });

    for name in ["n1", "n2", "n3"] {
        cluster.restart(name);
    }
    cluster.run_client(|net| async move {
        let mut http = client_after_election(net).await;
        for number in 1..=3 {
            assert_eq!(LinkClient::new(&mut http).follow(&node_id(number), "a").await, Ok(Some(FIRST_URL.into())));
        }
    });
    for disk in cluster.disks.values() {
        let (_, records) = Journal::<Record<Proposal>>::open(&disk.disk(), "raft").unwrap();
        assert!(records.len() < 200, "{}", records.len());
    }
}
