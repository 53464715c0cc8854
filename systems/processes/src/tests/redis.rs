//! Tests that run real Redis servers.

use std::net::{Ipv4Addr, SocketAddrV4};
use std::time::Duration;

use super::find_program;
use crate::{Bounds, Engine, Network, NetworkEvent, NodeId, Program};

const SERVER_IP: Ipv4Addr = Ipv4Addr::new(10, 0, 0, 1);
const CLIENT_IP: Ipv4Addr = Ipv4Addr::new(10, 0, 1, 1);

/// Adds numbers to a set on one server for about five seconds, injects `fault`, and restarts the server. Returns the
/// number of acknowledged writes that are missing.
fn count_lost_writes(appendfsync: &str, fault: impl Fn(&mut Engine, NodeId)) -> usize {
    let redis_path = find_program("redis-server");
    let run_once = || {
        let dir = tempfile::tempdir().unwrap();
        let mut network = Network::new(Engine::new(1, dir.path(), Bounds::default()).unwrap(), 1);
        let node = network.add_node("r1", SERVER_IP).unwrap();
        let program = Program::new(&redis_path).args([
            "--save",
            "",
            "--protected-mode",
            "no",
            "--appendonly",
            "yes",
            "--appendfsync",
            appendfsync,
        ]);
        network.engine.start(node, &program).unwrap();
        while network.next(Duration::from_secs(1)).unwrap().is_some() {}
        let address = SocketAddrV4::new(SERVER_IP, 6379);
        let client = network.dial(CLIENT_IP, address);
        let mut acknowledged_count = 0;
        while let Some(event) = network.next(Duration::from_millis(5500)).unwrap() {
            acknowledged_count += usize::from(matches!(event, NetworkEvent::Received(..)));
            network.send(client, &failover::encode_command(&["SADD", "k", &acknowledged_count.to_string()]));
        }
        fault(&mut network.engine, node);
        network.engine.start(node, &program).unwrap();
        while network.next(Duration::from_secs(7)).unwrap().is_some() {}
        let client = network.dial(CLIENT_IP, address);
        let mut response = String::new();
        while let Some(event) = network.next(Duration::from_secs(8)).unwrap() {
            match event {
                NetworkEvent::Connected(_) => network.send(client, &failover::encode_command(&["SCARD", "k"])),
                NetworkEvent::Received(recipient, bytes) if recipient == client => {
                    response += &String::from_utf8(bytes).unwrap();
                }
                _ => {}
            }
        }
        let stored_count: usize = response.trim_start_matches(':').trim().parse().unwrap();
        assert!(acknowledged_count > 1000, "{acknowledged_count}");
        (acknowledged_count.saturating_sub(stored_count), network.engine.digest())
    };
    let first_run = run_once();
    assert_eq!(first_run, run_once());
    first_run.0
}

#[test]
fn a_crash_loses_no_appended_writes() {
    let lost_writes = count_lost_writes("everysec", |engine, node| engine.kill(node).unwrap());
    assert_eq!(lost_writes, 0);
}

#[test]
fn power_loss_loses_writes_with_everysec_but_not_with_always() {
    let lost_writes = count_lost_writes("everysec", |engine, node| assert!(engine.lose_power(node, 0).is_ok()));
    assert!(lost_writes > 0);
    let lost_writes = count_lost_writes("always", |engine, node| assert!(engine.lose_power(node, 0).is_ok()));
    assert_eq!(lost_writes, 0);
}

#[expect(dead_code, unreachable_pub, reason = "the example is a program of its own")]
#[path = "../../examples/failover.rs"]
mod failover;

#[test]
fn a_failover_deterministically_loses_acknowledged_writes() {
    find_program("redis-server");
    let runs = [1, 1, 2].map(|seed| {
        let dir = tempfile::tempdir().unwrap();
        let outcome = failover::run(seed, dir.path(), Duration::from_secs(7)).unwrap();
        // Redis reports its memory usage, which depends slightly on memory addresses.
        if Engine::can_disable_aslr() { outcome } else { failover::Outcome { traffic_digest: 0, ..outcome } }
    });
    assert!(runs[0].lost_count > 0 && runs[0].acknowledged_count > runs[0].lost_count, "{runs:?}");
    assert_eq!(runs[0], runs[1]);
    assert_ne!(runs[0], runs[2]);
}
