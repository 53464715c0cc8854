//! Tests the placements against brute force, and the moments against the history of a run.

use std::collections::BTreeSet;

use super::placements::FAMILIES;
use super::*;
use crate::plan::default_mix::rotated_workloads;
use crate::registry::Registry;

fn sample(system: &str, nodes: usize) -> (Config, Case) {
    let workload = if system == "ping-pong" { "ping" } else { "set" };
    let config = Config { system: system.into(), workload: workload.into(), nodes, ..Config::default() };
    let case = Case::generate(0, &config, &Registry::builtin()).unwrap();
    (config, case)
}

fn search(system: &str, nodes: usize, families: &[&str]) -> Search {
    let (config, case) = sample(system, nodes);
    let workloads = rotated_workloads(&case.registry, case.system);
    Search::new(&config, &workloads, families, &|config| Case::generate(0, config, &case.registry)).unwrap()
}

/// Returns the hosts that `n1` can no longer reach.
fn cut_from_first(case: &Case, fault: &Fault) -> BTreeSet<String> {
    case.cluster().hosts().into_iter().filter(|host| fault.blocks(&[], "n1", host)).collect()
}

#[test]
fn every_split_of_the_hosts_occurs_once() {
    for (system, nodes) in (1..=7).flat_map(|nodes| [("quorum", nodes), ("redis", nodes)]) {
        let (_, case) = sample(system, nodes);
        let mut expected = vec![BTreeSet::new()];
        for host in case.cluster().hosts().into_iter().filter(|host| host != "n1") {
            let with_host = |side: &BTreeSet<String>| side.iter().cloned().chain([host.clone()]).collect();
            expected.extend(expected.iter().map(with_host).collect::<Vec<_>>());
        }
        expected.sort();

        let Placements { faults, left_out } = Placements::new(&case, &["partition"]);
        let mut actual: Vec<_> = faults.iter().map(|fault| cut_from_first(&case, fault)).collect();
        actual.sort();
        assert_eq!((&actual[..], left_out), (&expected[1..], 0), "{system} on {nodes} nodes");
    }
}

#[test]
fn a_large_cluster_gets_every_family_and_counts_what_it_leaves_out() {
    for nodes in [8_u32, 30, 128] {
        let Placements { faults, left_out } = Placements::new(&sample("quorum", nodes as usize).1, &FAMILIES);
        let total = 2_u128.pow(nodes - 1) - 1 + 5 * u128::from(nodes) + 1;

        assert_eq!((faults.len(), left_out), (100, total - 100));
        assert_eq!(faults.iter().map(Fault::family).collect::<BTreeSet<_>>(), FAMILIES.into());
        assert_eq!(faults.iter().map(Fault::to_string).collect::<BTreeSet<_>>().len(), 100);
    }
}

#[test]
fn at_every_node_a_write_starts_in_every_tick_and_the_first_completes_before_the_fault() {
    let search = search("quorum", 3, &["pause"]);
    let attempt = search.attempts().into_iter().find(|attempt| attempt.fault.is_some()).unwrap();
    let trial = Trial::run(search.plan(attempt).unwrap()).unwrap();
    let fault_at = Duration::from_millis(trial.case.schedule[0].at_ms);
    let operations = trial.recording.history.operations().unwrap();

    for node in &trial.case.nodes {
        let is_early_update = |write: &&netsplit_checker::Operation<'_>| {
            write.f() == "write" && write.node() == node && write.invocation().time <= fault_at
        };
        let writes: Vec<_> = operations.iter().filter(is_early_update).collect();

        assert!(served_at(writes[0]).is_some_and(|time| time <= fault_at), "{node}");
        assert_eq!(writes[writes.len() - 1].invocation().time, fault_at);
        for pair in writes.windows(2) {
            assert_eq!(pair[1].invocation().time, pair[0].invocation().time + trial.case.tick());
            assert_ne!(pair[0].key(), pair[1].key());
        }
    }
}

#[test]
fn no_two_links_are_created_at_once() {
    let search = search("raft", 5, &["crash"]);
    for load in &search.loads {
        let case = search.plan(Attempt { fault: None, second_fault: None, load, only_node: None }).unwrap();
        let first_requests = case.scripts.iter().map(|script| &script[0]);
        let times: Vec<u64> = first_requests.filter(|first| first.op.f == "create").map(|first| first.at_ms).collect();
        assert!(case.setup.is_empty() && times.is_sorted_by(|a, b| a < b), "{:?}", load.writes);
    }
}

#[test]
fn each_node_sends_a_ping_after_the_repair() {
    let search = search("ping-pong", 3, &["resize"]);
    let attempt = search.attempts().into_iter().find(|attempt| attempt.fault.is_some()).unwrap();
    let case = search.plan(attempt).unwrap();

    let pings: Vec<_> = case.scripts.iter().flatten().filter(|request| request.op.f == "add").collect();
    assert!(pings.iter().all(|ping| ping.op.key.as_ref() == Some(&ping.node)));

    let late_pings = pings.iter().filter(|ping| ping.at_ms > case.schedule[0].ends_ms());
    assert_eq!(late_pings.map(|ping| &*ping.node).collect::<BTreeSet<_>>(), ["n1", "n2", "n3"].into());
}

#[test]
fn the_disk_of_a_remaining_node_stalls_until_the_others_have_returned_empty() {
    let search = search("crdt", 3, &["resize"]);
    let is_stall = |attempt: &Attempt<'_>| matches!(attempt.second_fault, Some(Fault::Disk { .. }));
    let stalls: Vec<_> = search.attempts().into_iter().filter(is_stall).collect();
    assert_eq!(stalls.len(), 3);

    for attempt in stalls {
        let case = search.plan(attempt).unwrap();
        let [stall, leave] = &case.schedule[..] else { panic!("a pair has two steps") };
        let Fault::Disk { hosts, trouble: netsplit_nemesis::DiskFaultKind::Slow(sync_ms) } = &stall.fault else {
            panic!("the stall comes first")
        };
        assert!(hosts.len() == 1 && !leave.fault.targets().contains(&hosts[0]));
        assert!(stall.at_ms + sync_ms > leave.ends_ms());
    }
}

#[test]
fn each_node_writes_alone_before_some_power_loss() {
    let search = search("raft", 3, &["power-loss"]);
    let writers = |attempt: Attempt<'_>| {
        let case = search.plan(attempt).unwrap();
        let first_claims = case
            .scripts
            .iter()
            .flatten()
            .filter(|request| request.op.f == "claim" && request.op.arg(0).ends_with("/1"));
        first_claims.map(|request| request.node.clone()).collect::<BTreeSet<_>>()
    };
    let attempts = search.attempts().into_iter().filter(|attempt| attempt.fault.is_some());
    let claims = attempts.filter(|attempt| attempt.load.writes == [Write::Claim]);
    assert_eq!(
        claims.map(writers).collect::<BTreeSet<_>>(),
        ["n1", "n2", "n3"].map(|node| [node.to_owned()].into()).into()
    );
}

#[test]
fn the_measured_failover_follows_the_design() {
    let failover_ms = |system| search(system, 3, &[]).pace.failover_ms;
    assert!(failover_ms("quorum") < 1200, "all clients can wait for the failed node, for one timeout");
    assert!((6000..9000).contains(&failover_ms("redis-failover:down-after=6s")));
}

#[test]
fn a_placement_that_stops_the_service_is_a_result() {
    let search = search("redis", 1, &["partition"]);
    let trial = Trial::run(search.plan(search.attempts().pop().unwrap()).unwrap()).unwrap();
    assert!(stops_service(&trial));
    assert_eq!(verdict(&trial), Overall::Valid);
}
