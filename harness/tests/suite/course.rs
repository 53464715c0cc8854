//! Tests the training course's exercises on caches, the hash ring and counters.
//!
//! The tests query each node's local cache directly. All nodes share one Redis, so an ordinary lookup would succeed
//! without any replication. The ping-pong exercises are in `ping_pong`, and the hash ring's golden values are next to
//! its implementation.

use std::sync::Arc;

use netsplit::registry::Registry;
use netsplit_systems::hash_ring::HashRing;
use netsplit_systems::shortener::short_code;
use netsplit_systems::system::System;

use super::cluster::{NODES, TestCluster, run_scenario};

const URL: &str = "https://example.com";

fn builtin_system(name: &str) -> &'static System {
    Registry::builtin().system(name).expect("it is registered")
}

/// Returns, for each node, whether the node has the link `code` in its local cache.
async fn cache_status_by_node(cluster: &mut TestCluster, code: &str) -> [bool; 3] {
    let mut cache_statuses = [false; 3];
    for (is_cached, node) in cache_statuses.iter_mut().zip(NODES) {
        *is_cached = cluster.has_cached(node, code).await;
    }
    cache_statuses
}

/// Returns the HTTP status of an ordinary lookup of `code` on each node.
async fn lookup_statuses(cluster: &mut TestCluster, code: &str) -> [u16; 3] {
    let mut statuses = [0; 3];
    for (status, node) in statuses.iter_mut().zip(NODES) {
        *status = cluster.lookup_link(node, code).await.status;
    }
    statuses
}

#[test]
fn all_nodes_serve_a_new_link_from_cache_when_redis_is_unreachable() {
    run_scenario(builtin_system("redis-cache"), async |cluster| {
        let code = short_code(URL);
        assert_eq!(cluster.create_link("n1", URL).await.status, 201);
        cluster.sleep_ms(100).await;
        cluster.partition(&NODES, &["redis"]);
        assert_eq!(cache_status_by_node(cluster, &code).await, [true, true, true]);
        assert_eq!(lookup_statuses(cluster, &code).await, [302, 302, 302]);
        let missing_response = cluster.lookup_link("n2", "missing").await;
        assert_eq!(
            missing_response.status, 503,
            "no node can respond without a cached copy or Redis: {missing_response:?}"
        );
    });
}

#[test]
fn link_created_during_a_partition_is_cached_by_reachable_nodes_and_others_use_redis() {
    run_scenario(builtin_system("redis-cache"), async |cluster| {
        let code = short_code(URL);
        cluster.partition(&["n1"], &["n2"]);
        assert_eq!(cluster.create_link("n2", URL).await.status, 201);
        cluster.sleep_ms(100).await;
        assert_eq!(cache_status_by_node(cluster, &code).await, [false, true, true]);
        assert_eq!(cluster.lookup_link("n1", &code).await.status, 302, "through Redis");
        cluster.partition(&NODES, &["redis"]);
        assert_eq!(cluster.lookup_link("n3", &code).await.status, 302, "from its own copy");
    });
}

#[test]
fn cache_miss_fills_the_cache() {
    run_scenario(builtin_system("redis-cache"), async |cluster| {
        let code = short_code(URL);
        cluster.create_link("n1", URL).await;
        cluster.sleep_ms(100).await;
        // Restarting a node flushes its cache.
        cluster.crash("n2");
        cluster.sleep_ms(10).await;
        cluster.restart("n2");
        cluster.sleep_ms(100).await;
        assert_eq!(cache_status_by_node(cluster, &code).await, [true, false, true]);
        assert_eq!(cluster.lookup_link("n2", &code).await.status, 302);
        cluster.sleep_ms(100).await;
        assert_eq!(cache_status_by_node(cluster, &code).await, [true, true, true]);
    });
}

/// Returns the URLs of the form `https://example.com/N` that the hash ring assigns to `owner`.
fn urls_owned_by(owner: &'static str) -> impl Iterator<Item = String> {
    let ring = HashRing::new(&NODES.map(Arc::from));
    let urls = (1..).map(|number| format!("https://example.com/{number}"));
    urls.filter(move |url| ring.owner(&short_code(url)).as_ref() == owner)
}

#[test]
fn only_the_owner_caches_a_link_regardless_of_which_node_is_queried() {
    run_scenario(builtin_system("redis-ring"), async |cluster| {
        let url = urls_owned_by("n3").next().expect("the ring is shared");
        let code = short_code(&url);
        assert_eq!(cluster.create_link("n1", &url).await.status, 201);
        assert_eq!(cache_status_by_node(cluster, &code).await, [false, false, true]);
        assert_eq!(lookup_statuses(cluster, &code).await, [302, 302, 302]);
        cluster.sleep_ms(100).await;
        assert_eq!(cache_status_by_node(cluster, &code).await, [false, false, true]);
        cluster.partition(&NODES, &["redis"]);
        assert_eq!(lookup_statuses(cluster, &code).await, [302, 302, 302], "the owner's copy serves every node");
    });
}

#[test]
fn links_of_a_partitioned_owner_are_read_only_and_served_from_redis() {
    run_scenario(builtin_system("redis-ring"), async |cluster| {
        let mut urls = urls_owned_by("n3");
        let [url, later_url] = [(); 2].map(|()| urls.next().expect("the ring is shared"));
        let path = format!("/{}", short_code(&url));
        assert_eq!(cluster.create_link("n1", &url).await.status, 201);
        let other_nodes = ["n1", "n2"];
        cluster.partition(&["n3"], &other_nodes);
        for node in other_nodes {
            let form_body = "url=https://two.example";
            for (method, path, headers, form_body) in [
                ("POST", "/", None, format!("url={later_url}")),
                ("PUT", path.as_str(), None, form_body.to_owned()),
                ("DELETE", path.as_str(), None, String::new()),
                ("GET", path.as_str(), Some(("cache-control", "no-cache")), String::new()),
            ] {
                let headers: Vec<(&str, &str)> = headers.into_iter().collect();
                let response = cluster.request(node, method, path, &headers, &form_body).await;
                assert_eq!(response.status, 503, "{method} at {node}: {response:?}");
            }
            let redirect = cluster.lookup_link(node, &short_code(&url)).await;
            assert_eq!((redirect.status, redirect.body.as_str()), (302, url.as_str()), "through Redis");
        }
        cluster.heal(&["n3"], &other_nodes);
        cluster.sleep_ms(1000).await;
        for node in other_nodes {
            assert_eq!(cluster.create_link(node, &later_url).await.status, 201);
            let uncached_response = cluster.request(node, "GET", &path, &[("cache-control", "no-cache")], "").await;
            assert_eq!(uncached_response.status, 302);
        }
    });
}

#[test]
fn redirects_are_counted_once_per_partition_side_and_summed_after_healing() {
    for system_name in ["redis-cache", "redis-ring", "crdt"] {
        run_scenario(builtin_system(system_name), async move |cluster| {
            let first_code = short_code(URL);
            cluster.create_link("n1", URL).await;
            cluster.sleep_ms(1000).await;
            assert_eq!(cluster.lookup_link("n2", &first_code).await.status, 302);
            cluster.sleep_ms(1500).await;
            assert_eq!(cluster.redirect_counts(&first_code).await, ["Redirects: 1"; 3], "{system_name}");

            let second_code = short_code("https://fresh.example");
            cluster.create_link("n1", "https://fresh.example").await;
            cluster.sleep_ms(1000).await;
            cluster.partition(&["n1", "n2"], &["n3"]);
            for node in ["n1", "n1", "n2", "n3", "n3", "n3"] {
                assert_eq!(cluster.lookup_link(node, &second_code).await.status, 302, "{system_name}");
            }
            cluster.sleep_ms(1500).await;
            assert_eq!(
                cluster.redirect_counts(&second_code).await,
                ["Redirects: 3"; 3],
                "{system_name}: each side's own"
            );
            cluster.heal(&["n1", "n2"], &["n3"]);
            cluster.sleep_ms(2000).await;
            assert_eq!(
                cluster.redirect_counts(&second_code).await,
                ["Redirects: 6"; 3],
                "{system_name}: each redirect once"
            );
            cluster.sleep_ms(2000).await;
            assert_eq!(
                cluster.redirect_counts(&second_code).await,
                ["Redirects: 6"; 3],
                "{system_name}: and never again"
            );
        });
    }
}

/// Retargets one link and deletes another link while `n1` is partitioned. Shortly after the partition heals, every node
/// must reflect both changes.
#[test]
fn updates_and_deletes_during_a_partition_are_visible_soon_after_healing() {
    for system_name in ["redis-cache", "redis-ring", "crdt"] {
        run_scenario(builtin_system(system_name), async move |cluster| {
            let mut other_hosts = vec!["n2", "n3"];
            other_hosts.extend(builtin_system(system_name).redis.map(|_| "redis"));
            let (updated_code, deleted_code) = (short_code(URL), short_code("https://deleted.example"));
            for url in [URL, "https://deleted.example"] {
                assert_eq!(cluster.create_link("n1", url).await.status, 201, "{system_name}");
            }
            cluster.sleep_ms(1000).await;
            for code in [&updated_code, &deleted_code] {
                assert_eq!(lookup_statuses(cluster, code).await, [302, 302, 302], "{system_name}");
            }
            cluster.partition(&["n1"], &other_hosts);
            // With a hash ring, these writes can fail: `n1` owns some links, and no other node can write them during
            // the partition.
            let put_response =
                cluster.request("n2", "PUT", &format!("/{updated_code}"), &[], "url=https://new.example").await;
            let delete_response = cluster.request("n2", "DELETE", &format!("/{deleted_code}"), &[], "").await;
            cluster.sleep_ms(600).await;
            // The partitioned node may return either its stale copy or an error.
            cluster.lookup_link("n1", &updated_code).await;
            cluster.lookup_link("n1", &deleted_code).await;
            cluster.heal(&["n1"], &other_hosts);
            cluster.sleep_ms(1000).await;
            for node in NODES {
                let observed = cluster.lookup_link(node, &updated_code).await;
                let expected_url = if put_response.status == 200 { "https://new.example" } else { URL };
                assert_eq!((observed.status, observed.body.as_str()), (302, expected_url), "{system_name} at {node}");
                let observed = cluster.lookup_link(node, &deleted_code).await.status;
                assert_eq!(observed, if delete_response.status == 204 { 404 } else { 302 }, "{system_name} at {node}");
            }
            assert!(
                system_name == "redis-ring" || (put_response.status, delete_response.status) == (200, 204),
                "{system_name}: {put_response:?} {delete_response:?}"
            );
        });
    }
}

/// Failover requires two of the three sentinels to agree, so an isolated node never promotes itself to primary.
#[test]
fn sentinel_without_a_majority_does_not_fail_over() {
    run_scenario(builtin_system("redis-failover"), async |cluster| {
        cluster.partition(&["n3"], &["n1", "n2"]);
        cluster.sleep_ms(5000).await;
        assert_eq!(cluster.create_link("n1", URL).await.status, 201, "the primary has its majority");
        let minority_response = cluster.create_link("n3", "https://alone.example").await;
        assert_eq!(minority_response.status, 503, "{minority_response:?}");
        cluster.heal(&["n3"], &["n1", "n2"]);
        cluster.sleep_ms(1500).await;
        assert_eq!(lookup_statuses(cluster, &short_code(URL)).await, [302, 302, 302]);
        assert_eq!(lookup_statuses(cluster, &short_code("https://alone.example")).await, [404, 404, 404]);
    });
}
