//! Tests that run nodes on a simulated network and send them HTTP requests.

use std::sync::Arc;
use std::time::Duration;

use netsplit_runtime::clients::shortener::LinkClient;

use super::{DEFAULT_CONFIG, VariantConfig, start};
use crate::net::Net;
use crate::net::call::CallError;
use crate::net::http::Client;
use crate::node::NodeFuture;
use crate::shortener::{FencedWriteResult, LockResult, WriteResult};
use crate::test_cluster::Cluster;

const MAJORITY_CONFIG: VariantConfig = VariantConfig { requires_majority: true, ..DEFAULT_CONFIG };

fn new_http_client(net: Net) -> Client {
    Client::new(net, Duration::from_secs(1))
}

/// Starts three nodes and waits for their tables to load.
fn start_cluster(config: VariantConfig) -> Cluster {
    let run_until_restarted = move |node| -> NodeFuture {
        Box::pin(async move {
            let _exit_result = start(node, config).await;
            std::future::pending().await
        })
    };
    let mut cluster = Cluster::start_node(3, run_until_restarted);
    cluster.run_client(|_| async { tokio::time::sleep(Duration::from_secs(1)).await });
    cluster
}

#[test]
fn any_node_serves_the_full_api() {
    start_cluster(DEFAULT_CONFIG).run_client(|net| async move {
        let mut http_client = new_http_client(net);
        let mut link_client = LinkClient::new(&mut http_client);
        let [n1, n2, n3] = ["n1", "n2", "n3"].map(Arc::from);
        assert_eq!(link_client.claim(&n1, "alias", "https://one").await, Ok(WriteResult::Done));
        assert_eq!(
            link_client.claim(&n2, "alias", "https://two").await,
            Ok(WriteResult::Refused(Some("https://one".into())))
        );
        assert_eq!(
            link_client.compare_and_set(&n3, "alias", "https://one", "https://two").await,
            Ok(WriteResult::Done)
        );
        assert_eq!(link_client.lock(&n1, "l").await, Ok(LockResult::Granted(1)));
        assert_eq!(link_client.lock(&n2, "l").await, Ok(LockResult::Held));
        assert_eq!(link_client.retarget_fenced(&n2, "alias", 1, "https://three").await, Ok(FencedWriteResult::Done));
        assert_eq!(link_client.retarget_fenced(&n1, "alias", 0, "https://four").await, Ok(FencedWriteResult::Stale(1)));
        assert_eq!(link_client.unlock(&n3, "l", 1).await, Ok(WriteResult::Done));
        assert_eq!(link_client.follow(&n1, "alias").await, Ok(Some("https://three".into())));
        assert_eq!(link_client.redirect_count(&n3, "alias").await, Ok(1));
        assert_eq!(link_client.delete(&n2, "alias").await, Ok(WriteResult::Done));
        assert_eq!(link_client.follow(&n3, "alias").await, Ok(None));
    });
}

/// Partitions `n1` from the other nodes and writes one link on each side. Returns the result of each write, and whether
/// `n1` has each link after the partition heals.
fn write_during_partition(config: VariantConfig) -> ([Result<WriteResult, CallError>; 2], [bool; 2]) {
    let mut cluster = start_cluster(config);
    let peers = ["n2", "n3"];
    for peer in peers {
        cluster.sim.partition("n1", peer);
    }
    let sleep_secs = |sleep_secs| move |_| async move { tokio::time::sleep(Duration::from_secs(sleep_secs)).await };
    cluster.run_client(sleep_secs(2));
    let write_results = cluster.run_client(|net| async move {
        let mut http_client = new_http_client(net);
        let mut link_client = LinkClient::new(&mut http_client);
        let minority_result = link_client.claim(&"n1".into(), "alone", "https://one").await;
        [minority_result, link_client.claim(&"n2".into(), "together", "https://two").await]
    });
    for peer in peers {
        cluster.sim.repair("n1", peer);
    }
    cluster.run_client(sleep_secs(2));
    // Restart `n1`, in case the operator has stopped its process.
    cluster.restart("n1");
    cluster.run_client(sleep_secs(2));
    let targets = cluster.run_client(|net| async move {
        let mut http_client = new_http_client(net);
        let mut link_client = LinkClient::new(&mut http_client);
        [link_client.follow(&"n1".into(), "alone").await, link_client.follow(&"n1".into(), "together").await]
    });
    (write_results, targets.map(|target| target.expect("n1 has loaded the tables").is_some()))
}

#[test]
fn both_sides_of_a_partition_write_and_minority_writes_are_lost() {
    let (write_results, links_exist) = write_during_partition(DEFAULT_CONFIG);
    assert_eq!(write_results, [Ok(WriteResult::Done), Ok(WriteResult::Done)]);
    assert_eq!(links_exist, [false, true]);
}

#[test]
fn the_majority_option_rejects_minority_writes() {
    let ([minority_result, majority_result], links_exist) = write_during_partition(MAJORITY_CONFIG);
    assert!(
        matches!(&minority_result, Err(CallError::Refused(reason)) if reason.contains("no_majority")),
        "{minority_result:?}"
    );
    assert_eq!((majority_result, links_exist), (Ok(WriteResult::Done), [false, true]));
}

#[test]
fn a_starting_node_waits_for_the_last_node_to_go_down() {
    let mut cluster = start_cluster(DEFAULT_CONFIG);
    let sleep_secs = |sleep_secs| move |_| async move { tokio::time::sleep(Duration::from_secs(sleep_secs)).await };
    cluster.kill("n1");
    cluster.run_client(sleep_secs(2));
    let claim = |net, alias: &'static str, node: &'static str| async move {
        LinkClient::new(&mut new_http_client(net)).claim(&node.into(), alias, "https://one").await
    };
    assert_eq!(cluster.run_client(|net| claim(net, "late", "n2")), Ok(WriteResult::Done));
    for node in ["n2", "n3"] {
        cluster.kill(node);
    }
    cluster.restart("n1");
    cluster.run_client(sleep_secs(3));
    let claim_result = cluster.run_client(|net| claim(net, "early", "n1"));
    assert!(
        matches!(&claim_result, Err(CallError::Refused(reason)) if reason.contains("not loaded")),
        "{claim_result:?}"
    );
    for node in ["n2", "n3"] {
        cluster.restart(node);
    }
    cluster.run_client(sleep_secs(2));
    let target = cluster
        .run_client(|net| async move { LinkClient::new(&mut new_http_client(net)).follow(&"n1".into(), "late").await });
    assert_eq!(target, Ok(Some("https://one".into())));
}
