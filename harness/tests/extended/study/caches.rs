//! Tests the figures of a cache against its steady state on paper.

use super::Results;

/// Each of two regions sends 10 requests per second to 100 links, and Redis is 70 ms from the second.
const DEPLOYMENT: &str = "
    seeds = 1
    nemeses = ['none']
    regions = { near = {}, far = {} }
    round_trip.near.far = '70ms'
    workload = { reads = '100%', keys = 100, rate = 20 }
    require.redirect_p99 = '20ms'";

#[test]
fn the_hit_rate_and_the_tail_of_the_redirects_follow_from_the_ttl() {
    let systems = [("redis-cache:ttl=10s", 1.0), ("redis-cache:ttl=60s", 6.0), ("redis-cache:ttl=86400s", 8640.0)];
    let study = format!("systems = {:?}{DEPLOYMENT}", systems.map(|(system, _)| system));
    let results = Results::of_study(&study, 0);

    // An entry serves this many reads on average, and then one read misses it.
    for (system, reads_per_lifetime) in systems {
        let hit_rate = results.figure(system, "", "cache_hits");
        let expected = reads_per_lifetime / (reads_per_lifetime + 1.0);
        assert!((hit_rate - expected).abs() < 0.03, "{system}: {hit_rate}, not {expected}");
        assert_eq!(results.figure(system, "", "redirect_p99") > 70.0, expected < 0.98, "{system}");
    }

    // The loss of `far` leaves the cache in `near` without some updates, which Redis has.
    let figure = |region, metric| results.figure("redis-cache:ttl=86400s", region, metric);
    assert!(figure("far", "rpo") <= 0.0 && figure("", "during.region-loss.stale_age").is_infinite());
}
