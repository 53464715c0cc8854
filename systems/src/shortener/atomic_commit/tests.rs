//! Tests that run nodes on a simulated network and send them HTTP requests.

use std::sync::Arc;
use std::time::Duration;

use netsplit_runtime::clients::shortener::LinkClient;

use super::{ProtocolConfig, THREE_PHASE_CONFIG, TWO_PHASE_CONFIG, start};
use crate::hash_ring::HashRing;
use crate::net::Net;
use crate::net::call::CallError;
use crate::net::http::Client;
use crate::shortener::{FencedWriteResult, LockResult, WriteResult, short_code};
use crate::test_cluster::Cluster;

fn node_names() -> Vec<Arc<str>> {
    (1..=3).map(|number| format!("n{number}").into()).collect()
}

fn start_cluster(config: ProtocolConfig) -> Cluster {
    Cluster::start_node(3, move |node| start(node, config))
}

fn new_http_client(net: Net) -> Client {
    Client::new(net, Duration::from_secs(1))
}

/// Returns a URL whose link is stored on the shard of `node`.
fn url_on_shard(node: &str, first_number: usize) -> String {
    let ring = HashRing::new(&node_names());
    let mut urls = (first_number..).map(|number| format!("https://example.com/{number}"));
    urls.find(|url| ring.owner(&short_code(url)).as_ref() == node).expect("every node owns at least one link")
}

fn swap_txn(first_url: &str, second_url: &str) -> String {
    format!(r#"[["swap","{}","{}"]]"#, short_code(first_url), short_code(second_url))
}

#[test]
fn cross_shard_swap_applies_on_both_shards() {
    for config in [TWO_PHASE_CONFIG, THREE_PHASE_CONFIG] {
        start_cluster(config).run_client(|net| async move {
            let mut http_client = new_http_client(net);
            let mut link_client = LinkClient::new(&mut http_client);
            let (n1, n3): (Arc<str>, Arc<str>) = ("n1".into(), "n3".into());
            let (first_url, second_url) = (url_on_shard("n1", 0), url_on_shard("n2", 0));
            for url in [&first_url, &second_url] {
                assert_eq!(link_client.create(&n3, url).await, Ok(WriteResult::Done));
            }
            link_client
                .transact(&n3, swap_txn(&first_url, &second_url))
                .await
                .expect("there is no competing transaction");
            assert_eq!(link_client.follow(&n1, &short_code(&first_url)).await, Ok(Some(second_url.clone())));
            assert_eq!(link_client.follow(&n1, &short_code(&second_url)).await, Ok(Some(first_url.clone())));
            let read_and_append_txn =
                format!(r#"[["r","{}",null],["append","{}",7]]"#, short_code(&first_url), short_code(&second_url));
            let response =
                link_client.transact(&n1, read_and_append_txn).await.expect("there is no competing transaction");
            assert!(response.contains(&second_url), "{response}");
            let swap_with_missing_link = swap_txn(&first_url, "https://example.com/missing");
            let result = link_client.transact(&n1, swap_with_missing_link).await;
            assert!(matches!(result, Err(CallError::Refused(_))), "{result:?}");
        });
    }
}

#[test]
fn any_node_serves_the_full_api() {
    start_cluster(TWO_PHASE_CONFIG).run_client(|net| async move {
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
        assert_eq!(link_client.unlock(&n3, "l", 2).await, Ok(WriteResult::Refused(Some("1".into()))));
        assert_eq!(link_client.unlock(&n3, "l", 1).await, Ok(WriteResult::Done));
        assert_eq!(link_client.redirect_count(&n1, "alias").await, Ok(0));
        assert_eq!(link_client.delete(&n2, "alias").await, Ok(WriteResult::Done));
        assert_eq!(link_client.follow(&n3, "alias").await, Ok(None));
    });
}

/// Starts a swap and kills its coordinator after `killed_after_ms` milliseconds. Returns the targets of both links five
/// seconds later.
fn targets_after_coordinator_crash(
    config: ProtocolConfig,
    killed_after_ms: u64,
) -> [Result<Option<String>, CallError>; 2] {
    let mut cluster = start_cluster(config);
    let urls = [url_on_shard("n1", 0), url_on_shard("n2", 0)];
    let urls_to_create = urls.clone();
    cluster.run_client(|net| async move {
        let mut http_client = new_http_client(net);
        for url in &urls_to_create {
            assert_eq!(LinkClient::new(&mut http_client).create(&"n3".into(), url).await, Ok(WriteResult::Done));
        }
    });
    let start_ms = u64::try_from(cluster.sim.elapsed().as_millis()).expect("the elapsed time fits in the integer type");
    cluster.run_client_with_hook(
        |net| async move {
            let mut http_client = new_http_client(net.clone());
            let swap_result =
                LinkClient::new(&mut http_client).transact(&"n3".into(), swap_txn(&urls[0], &urls[1])).await;
            assert!(!matches!(swap_result, Err(CallError::Refused(_))), "{swap_result:?}");
            tokio::time::sleep(Duration::from_secs(5)).await;
            let mut http_client = new_http_client(net);
            let [first_code, second_code] = urls.map(|url| short_code(&url));
            let mut link_client = LinkClient::new(&mut http_client);
            [link_client.follow(&"n1".into(), &first_code).await, link_client.follow(&"n2".into(), &second_code).await]
        },
        move |cluster, now_ms| {
            if now_ms == start_ms + killed_after_ms {
                cluster.kill("n3");
            }
        },
    )
}

/// The crash times to test, in steps of 5 ms. They range from before the first message to after the last message.
const CRASH_TIME_STEPS: std::ops::Range<u64> = 1..24;

/// Returns whether the swap was applied to both links or to neither.
fn is_atomic(targets: &[Option<String>; 2]) -> bool {
    let original_targets = [Some(url_on_shard("n1", 0)), Some(url_on_shard("n2", 0))];
    let swapped_targets = [original_targets[1].clone(), original_targets[0].clone()];
    *targets == original_targets || *targets == swapped_targets
}

#[test]
fn two_phase_commit_can_block_but_stays_atomic_on_coordinator_crash() {
    let mut blocked_runs = 0;
    for crash_step in CRASH_TIME_STEPS {
        match targets_after_coordinator_crash(TWO_PHASE_CONFIG, 5 * crash_step) {
            [Ok(first_target), Ok(second_target)] => assert!(
                is_atomic(&[first_target.clone(), second_target.clone()]),
                "at {crash_step}: {first_target:?} {second_target:?}"
            ),
            [first_result, second_result] => {
                assert!(
                    matches!((&first_result, &second_result), (Err(CallError::Refused(_)), Err(CallError::Refused(_)))),
                    "{first_result:?} {second_result:?}"
                );
                blocked_runs += 1;
            }
        }
    }
    assert!(blocked_runs > 0, "no crash time left a participant in doubt");
}

#[test]
fn three_phase_commit_never_blocks_and_stays_atomic_on_coordinator_crash() {
    let mut swapped_runs = 0;
    for crash_step in CRASH_TIME_STEPS {
        let targets = targets_after_coordinator_crash(THREE_PHASE_CONFIG, 5 * crash_step)
            .map(|target| target.expect("three-phase commit should not block"));
        assert!(is_atomic(&targets), "at {crash_step}: {targets:?}");
        swapped_runs += u64::from(targets[0] != Some(url_on_shard("n1", 0)));
    }
    assert!(
        0 < swapped_runs && swapped_runs < CRASH_TIME_STEPS.end - CRASH_TIME_STEPS.start,
        "swapped at {swapped_runs} moments"
    );
}
