//! Tests the deployments in which a shortcut of the measurement could decide a requirement.

use super::{Results, compare};

const HEADER: &str = "seeds = 1\nnemeses = ['none']\nworkload.rate = 30";

/// Returns the status and the evidence of the only finding of the only design.
fn only_finding(results: &Results) -> (&str, &str) {
    let findings = results.of_kind("decision").next().and_then(|decision| decision["findings"].as_array());
    let Some([finding]) = findings.map(Vec::as_slice) else { panic!("{findings:?}") };
    (finding["status"].as_str().unwrap_or_default(), finding["evidence"].as_str().unwrap_or_default())
}

#[test]
fn distant_clients_see_their_own_writes_and_no_response_of_a_lost_region() {
    // Gossip takes at most 60 ms, and a response travels for 100 ms.
    let study = "systems = ['crdt:gossip=50ms']
        regions = { a.clients = 0, b.clients = 0, far.nodes = 0 }
        round_trip = { a = { b = '2ms', far = '200ms' }, b.far = '200ms' }";
    let results = Results::of_study(&format!("{HEADER}\n{study}"), 0);
    for (region, metric) in [("", "missed_own_writes"), ("a", "rpo"), ("b", "rpo")] {
        assert!(results.figure("crdt:gossip=50ms", region, metric) <= 0.0, "{region}.{metric}");
    }
}

#[test]
fn the_failover_delay_is_downtime_after_the_loss_of_a_node() {
    let study = "systems = ['quorum']
        failover_delay = '2s'
        regions.a.nodes = 3
        require.downtime = '1s'";
    let results = Results::of_study(&format!("{HEADER}\n{study}"), 1);
    assert!((1700.0..=2000.0).contains(&results.figure("quorum", "", "downtime")));
}

#[test]
fn a_region_that_happened_not_to_have_the_leader_does_not_meet_a_short_rto() {
    let study = "systems = ['raft']
        regions = { a = {}, b = {}, c = {} }
        round_trip = { a = { b = '2ms', c = '2ms' }, b.c = '2ms' }
        require = { a.rto = '150ms', b.rto = '150ms', c.rto = '150ms' }";
    assert_eq!(Results::of_study(&format!("{HEADER}\n{study}"), 1).findings()["raft"].len(), 3);
}

#[test]
fn rounded_round_trips_do_not_decide_a_latency() {
    let study = "systems = ['quorum:nodes=3']\nround_trip.local = '0.3ms'\nrequire.read_p50 = '3ms'";
    assert_eq!(only_finding(&Results::of_study(&format!("{HEADER}\n{study}"), 2)).0, "too-close");
}

#[test]
fn a_real_server_gets_time_to_start_and_has_no_finite_rpo_without_replication() {
    // The node whose number is 1 has all values, and the others forward their requests to it.
    const SERVER: &str = "
import socket, sys, time
time.sleep(4)
values, listener = {}, socket.create_server(('', 80))

def respond(request):
    if sys.argv[1] != '1':
        with socket.create_connection((sys.argv[2].split(':')[0], 80), timeout=0.5) as primary:
            primary.sendall(request)
            return primary.makefile('rb').read()
    key, _, value = request.decode().split()[1].partition('=')
    body = values[key] = value or values.get(key, '')
    return f'HTTP/1.1 {200 if body else 404} \\r\\nConnection: close\\r\\n\\r\\n{body}'.encode()

while True:
    with listener.accept()[0] as connection:
        try:
            if request := connection.recv(4096):
                connection.sendall(respond(request))
        except OSError:
            pass
";
    let study = "systems = ['netsplit.toml']
        regions = { a = {}, b = {} }
        round_trip.a.b = '100ms'
        require.rpo = '1h'";

    // Nodes that each keep their own values never form a cluster, so their runs measure nothing.
    for (number, exit_code, expected) in [("{number}", 1, ("missed", "unreadable")), ("1", 2, ("not-measured", ""))] {
        let config = format!(
            "command = 'python3 server.py {number} {{cluster}}'
            settle_time = '1s'
            registers = {{ read.get = '/{{key}}', write.put = '/{{key}}={{value}}' }}"
        );
        let dir = tempfile::tempdir().unwrap();
        for (name, text) in
            [("server.py", SERVER), ("netsplit.toml", &config), ("study.toml", &format!("{HEADER}\n{study}"))]
        {
            std::fs::write(dir.path().join(name), text).unwrap();
        }
        let results = Results { documents: compare(dir.path(), "--study study.toml --duration 4s", exit_code), dir };
        assert_eq!(only_finding(&results), expected);
    }
}

#[test]
fn round_trips_without_regions_keep_the_nodes_and_the_partitions() {
    let study = "systems = ['quorum']\nnodes = 3\nround_trip.local = '4ms'\nrequire.survives = 'partition'";
    let results = Results::of_study(&format!("{HEADER}\n{study}"), 0);
    assert!(results.figure("quorum", "", "minority_availability") <= 0.0);
    assert!((results.figure("quorum", "", "messages") - 6.0).abs() < 0.5);
}

#[test]
fn a_short_stale_period_is_found_under_a_long_lifetime_and_a_sloppy_quorum_outlives_its_majority() {
    let study = "systems = ['redis-cache:ttl=3s', 'quorum:r=1:w=1:sloppy=true']
        regions = { a.nodes = 2, b = {} }
        round_trip.a.b = '20ms'
        workload.keys = 10000";
    let results = Results::of_study(&format!("{HEADER}\n{study}"), 0);
    assert!((1.0..=12.0).contains(&results.figure("redis-cache:ttl=3s", "", "fresh_after")));
    // A few hundred requests can cache only a few percent of the links.
    assert!(results.figure("redis-cache:ttl=3s", "b", "isolated_reads") < 0.1);
    assert!(results.figure("quorum:r=1:w=1:sloppy=true", "a", "reads_after_loss") > 0.99);
    assert!(results.figure("quorum:r=1:w=1:sloppy=true", "a", "rpo").is_finite());
}

#[test]
fn a_failover_is_not_unavailability_and_timestamps_are_not_linearizable() {
    let study = "systems = ['redis-failover:wait=1', 'quorum:r=2:w=2:versions=timestamp']
        regions = { a = {}, b = {}, c = {} }
        round_trip = { a = { b = '60ms', c = '70ms' }, b.c = '20ms' }
        require = { consistency = 'linearizable', writes_after_loss = '99%', a.write_p50 = '85ms' }";
    let results = Results::of_study(&format!("{HEADER}\n{study}"), 1);
    let findings = results.findings();
    assert_eq!(findings["quorum:r=2:w=2:versions=timestamp"], ["consistency = linearizable"]);
    assert_eq!(findings["redis-failover:wait=1"], ["consistency = linearizable"]);
}
