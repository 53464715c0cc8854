//! Tests that the link shortener's acknowledged writes survive a power loss on all hosts.

use netsplit::registry::Registry;
use netsplit_systems::shortener::short_code;
use netsplit_systems::system::{Offer, System};

use crate::cluster::{NODES, run_scenario};
use crate::http_api::shortener_systems;

/// Creates two links, follows one and deletes the other, and then immediately cuts power to all hosts, including Redis.
/// After the restart, returns the status of the remaining link, the status of the deleted link, and the remaining
/// link's redirect count.
fn state_after_power_loss(system: &'static System) -> (u16, u16, String) {
    run_scenario(system, async move |cluster| {
        let (live_code, deleted_code) = (short_code("https://example.com"), short_code("https://keathley.io"));
        for url in ["https://keathley.io", "https://example.com"] {
            assert_eq!(cluster.create_link("n1", url).await.status, 201, "{}", system.name);
        }
        assert_eq!(cluster.lookup_link("n1", &live_code).await.status, 302, "{}", system.name);
        if system.offers.contains(&Offer::Delete) {
            assert_eq!(
                cluster.request("n1", "DELETE", &format!("/{deleted_code}"), &[], "").await.status,
                204,
                "{}",
                system.name
            );
        }
        let hosts = NODES.into_iter().chain(system.redis.map(|_| "redis"));
        hosts.clone().for_each(|host| cluster.lose_power(host));
        cluster.sleep_ms(100).await;
        hosts.for_each(|host| cluster.restart(host));
        cluster.sleep_ms(2000).await;
        let redirect_count = cluster.redirect_counts(&live_code).await[1].clone();
        let live_status = cluster.lookup_link("n2", &live_code).await.status;
        (live_status, cluster.lookup_link("n2", &deleted_code).await.status, redirect_count)
    })
}

#[test]
fn acknowledged_writes_survive_a_cluster_wide_power_loss() {
    let mut checked_system_count = 0;
    let claims_durability = |system: &&System| system.claim_under(&["power-loss"]).is_some_and(|claim| !claim.weakened);
    for system in shortener_systems().filter(claims_durability) {
        let (live_status, deleted_status, redirect_count) = state_after_power_loss(system);
        assert_eq!(live_status, 302, "{}", system.name);
        if system.offers.contains(&Offer::Delete) {
            assert_eq!(deleted_status, 404, "{}", system.name);
        }
        if system.offers.contains(&Offer::Count) {
            assert_eq!(redirect_count, "Redirects: 1", "{}", system.name);
        }
        checked_system_count += 1;
    }
    assert!(checked_system_count >= 5, "only {checked_system_count}");
    for buggy_variant in ["redis-everysec", "raft-no-fsync"] {
        let system = Registry::builtin().system(buggy_variant).expect("it is registered");
        assert_eq!(state_after_power_loss(system).0, 404, "{buggy_variant} keeps unsynced data");
    }
}
