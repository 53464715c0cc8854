//! Tests that run nodes on a simulated network and send them HTTP requests.

use std::sync::Arc;
use std::time::Duration;

use super::{Rules, THREE_PHASES, TWO_PHASES, start};
use crate::hash_ring::Ring;
use crate::net::Net;
use crate::net::call::CallError;
use crate::net::http::Client;
use crate::shortener::client::LinkClient;
use crate::shortener::{FencedWriteResult, Lock, WriteResult, code};
use crate::test_cluster::Cluster;

fn node_names() -> Vec<Arc<str>> {
    (1..=3).map(|number| format!("n{number}").into()).collect()
}

fn cluster(rules: Rules) -> Cluster {
    Cluster::start(3, move |node| start(node, rules))
}

fn client(net: Net) -> Client {
    Client::new(net, Duration::from_secs(1))
}

/// Returns a URL whose link is stored on the shard of `node`.
fn url_on_shard(node: &str, first_number: usize) -> String {
    let ring = Ring::new(&node_names());
    let mut urls = (first_number..).map(|number| format!("https://example.com/{number}"));
    urls.find(|url| ring.owner(&code(url)).as_ref() == node).expect("every node owns at least one link")
}

fn swap_txn(a: &str, b: &str) -> String {
    format!(r#"[["swap","{}","{}"]]"#, code(a), code(b))
}

#[test]
fn cross_shard_swap_applies_on_both_shards() {
    for rules in [TWO_PHASES, THREE_PHASES] {
        cluster(rules).run_client(|net| async move {
            let mut http = client(net);
            let mut links = LinkClient::new(&mut http);
            let (n1, n3): (Arc<str>, Arc<str>) = ("n1".into(), "n3".into());
            let (a, b) = (url_on_shard("n1", 0), url_on_shard("n2", 0));
            for url in [&a, &b] {
                assert_eq!(links.create(&n3, url).await, Ok(WriteResult::Done));
            }
            links.transact(&n3, swap_txn(&a, &b)).await.expect("there is no competing transaction");
            assert_eq!(links.follow(&n1, &code(&a)).await, Ok(Some(b.clone())));
            assert_eq!(links.follow(&n1, &code(&b)).await, Ok(Some(a.clone())));
            let read = format!(r#"[["r","{}",null],["append","{}",7]]"#, code(&a), code(&b));
            let response = links.transact(&n1, read).await.expect("there is no competing transaction");
            assert!(response.contains(&b), "{response}");
            let missing = swap_txn(&a, "https://example.com/missing");
            let result = links.transact(&n1, missing).await;
            assert!(matches!(result, Err(CallError::Refused(_))), "{result:?}");
        });
    }
}

#[test]
fn any_node_serves_the_full_api() {
    cluster(TWO_PHASES).run_client(|net| async move {
        let mut http = client(net);
        let mut links = LinkClient::new(&mut http);
        let [n1, n2, n3] = ["n1", "n2", "n3"].map(Arc::from);
        assert_eq!(links.claim(&n1, "alias", "https://one").await, Ok(WriteResult::Done));
        assert_eq!(
            links.claim(&n2, "alias", "https://two").await,
            Ok(WriteResult::Refused(Some("https://one".into())))
        );
        assert_eq!(links.compare_and_set(&n3, "alias", "https://one", "https://two").await, Ok(WriteResult::Done));
        assert_eq!(links.lock(&n1, "l").await, Ok(Lock::Granted(1)));
        assert_eq!(links.lock(&n2, "l").await, Ok(Lock::Held));
        assert_eq!(links.retarget_fenced(&n2, "alias", 1, "https://three").await, Ok(FencedWriteResult::Done));
        assert_eq!(links.retarget_fenced(&n1, "alias", 0, "https://four").await, Ok(FencedWriteResult::Stale(1)));
        assert_eq!(links.unlock(&n3, "l", 2).await, Ok(WriteResult::Refused(Some("1".into()))));
        assert_eq!(links.unlock(&n3, "l", 1).await, Ok(WriteResult::Done));
        assert_eq!(links.redirects(&n1, "alias").await, Ok(0));
        assert_eq!(links.delete(&n2, "alias").await, Ok(WriteResult::Done));
        assert_eq!(links.follow(&n3, "alias").await, Ok(None));
    });
}

/// Starts a swap and kills its coordinator after `killed_after_ms` milliseconds. Returns the targets of both links five
/// seconds later.
fn targets_after_coordinator_crash(rules: Rules, killed_after_ms: u64) -> [Result<Option<String>, CallError>; 2] {
    let mut cluster = cluster(rules);
    let urls = [url_on_shard("n1", 0), url_on_shard("n2", 0)];
    let urls_to_create = urls.clone();
    cluster.run_client(|net| async move {
        let mut http = client(net);
        for url in &urls_to_create {
            assert_eq!(LinkClient::new(&mut http).create(&"n3".into(), url).await, Ok(WriteResult::Done));
        }
    });
    let start_ms = u64::try_from(cluster.sim.elapsed().as_millis()).expect("the elapsed time fits in the integer type");
    cluster.run_client_with_hook(
        |net| async move {
            let mut http = client(net.clone());
            let swap_result = LinkClient::new(&mut http).transact(&"n3".into(), swap_txn(&urls[0], &urls[1])).await;
            assert!(!matches!(swap_result, Err(CallError::Refused(_))), "{swap_result:?}");
            tokio::time::sleep(Duration::from_secs(5)).await;
            let mut http = client(net);
            let [a, b] = urls.map(|url| code(&url));
            let mut links = LinkClient::new(&mut http);
            [links.follow(&"n1".into(), &a).await, links.follow(&"n2".into(), &b).await]
        },
        move |cluster, now_ms| {
            if now_ms == start_ms + killed_after_ms {
                cluster.sim.crash("n3");
            }
        },
    )
}

/// The crash times to test, in steps of 5 ms. They range from before the first message to after the last message.
const CRASH_STEPS: std::ops::Range<u64> = 1..24;

/// Returns whether the swap was applied to both links or to neither.
fn is_atomic(targets: &[Option<String>; 2]) -> bool {
    let before = [Some(url_on_shard("n1", 0)), Some(url_on_shard("n2", 0))];
    let after = [before[1].clone(), before[0].clone()];
    *targets == before || *targets == after
}

#[test]
fn two_phase_commit_can_block_but_stays_atomic_on_coordinator_crash() {
    let mut blocked = 0;
    for crash_step in CRASH_STEPS {
        match targets_after_coordinator_crash(TWO_PHASES, 5 * crash_step) {
            [Ok(a), Ok(b)] => assert!(is_atomic(&[a.clone(), b.clone()]), "at {crash_step}: {a:?} {b:?}"),
            [a, b] => {
                assert!(matches!((&a, &b), (Err(CallError::Refused(_)), Err(CallError::Refused(_)))), "{a:?} {b:?}");
                blocked += 1;
            }
        }
    }
    assert!(blocked > 0, "no crash time left a participant in doubt");
}

#[test]
fn three_phase_commit_never_blocks_and_stays_atomic_on_coordinator_crash() {
    let mut swapped = 0;
    for crash_step in CRASH_STEPS {
        let targets = targets_after_coordinator_crash(THREE_PHASES, 5 * crash_step)
            .map(|target| target.expect("three-phase commit should not block"));
        assert!(is_atomic(&targets), "at {crash_step}: {targets:?}");
        swapped += u64::from(targets[0] != Some(url_on_shard("n1", 0)));
    }
    assert!(0 < swapped && swapped < CRASH_STEPS.end - CRASH_STEPS.start, "swapped at {swapped} moments");
}
