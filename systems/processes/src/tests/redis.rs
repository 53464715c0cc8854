//! Real Redis servers.

use std::net::{Ipv4Addr, SocketAddrV4};
use std::time::Duration;

use super::installed;
use crate::{Bounds, Engine, Happening, Network, NodeId, Program};

const SERVER: Ipv4Addr = Ipv4Addr::new(10, 0, 0, 1);
const CLIENT: Ipv4Addr = Ipv4Addr::new(10, 0, 1, 1);

/// Adds numbers to a set on one server for five seconds, does `fault`, starts the server again, and says how many acknowledged writes
/// are missing.
fn missing_after(sync: &str, fault: impl Fn(&mut Engine, NodeId)) -> usize {
    let redis = installed("redis-server");
    let run = || {
        let folder = tempfile::tempdir().unwrap();
        let mut network = Network::new(Engine::new(1, folder.path(), Bounds::default()).unwrap(), 1);
        let node = network.add_node("r1", SERVER).unwrap();
        let program = Program::new(&redis).args([
            "--save",
            "",
            "--protected-mode",
            "no",
            "--appendonly",
            "yes",
            "--appendfsync",
            sync,
        ]);
        network.engine.start(node, &program).unwrap();
        while network.next(Duration::from_secs(1)).unwrap().is_some() {}
        let address = SocketAddrV4::new(SERVER, 6379);
        let client = network.dial(CLIENT, address);
        let mut added = 0;
        while let Some(happening) = network.next(Duration::from_millis(5500)).unwrap() {
            added += usize::from(matches!(happening, Happening::Received(..)));
            network.send(client, &failover::command(&["SADD", "k", &added.to_string()]));
        }
        fault(&mut network.engine, node);
        network.engine.start(node, &program).unwrap();
        while network.next(Duration::from_secs(7)).unwrap().is_some() {}
        let client = network.dial(CLIENT, address);
        let mut answer = String::new();
        while let Some(happening) = network.next(Duration::from_secs(8)).unwrap() {
            match happening {
                Happening::Connected(_) => network.send(client, &failover::command(&["SCARD", "k"])),
                Happening::Received(of, bytes) if of == client => answer += &String::from_utf8(bytes).unwrap(),
                _ => {}
            }
        }
        let kept: usize = answer.trim_start_matches(':').trim().parse().unwrap();
        assert!(added > 1000, "{added}");
        (added.saturating_sub(kept), network.engine.digest())
    };
    let first = run();
    assert_eq!(first, run());
    first.0
}

#[test]
fn a_crash_loses_nothing_that_was_appended() {
    let missing = missing_after("everysec", |engine, node| engine.kill(node).unwrap());
    assert_eq!(missing, 0);
}

#[test]
fn a_loss_of_power_takes_what_redis_syncs_only_every_second() {
    let missing = missing_after("everysec", |engine, node| assert!(engine.lose_power(node, 0).is_ok()));
    assert!(missing > 0);
    let missing = missing_after("always", |engine, node| assert!(engine.lose_power(node, 0).is_ok()));
    assert_eq!(missing, 0);
}

#[expect(dead_code, unreachable_pub, reason = "the example is a program of its own")]
#[path = "../../examples/failover.rs"]
mod failover;

#[test]
fn a_failover_loses_acknowledged_writes_and_repeats() {
    installed("redis-server");
    let runs = [1, 1, 2].map(|seed| {
        let folder = tempfile::tempdir().unwrap();
        let outcome = failover::run(seed, folder.path(), Duration::from_secs(7)).unwrap();
        // Redis tells how much memory it has, which depends a little on where that is.
        if Engine::fixes_addresses() { outcome } else { failover::Outcome { traffic: 0, ..outcome } }
    });
    assert!(runs[0].lost > 0 && runs[0].acknowledged > runs[0].lost, "{runs:?}");
    assert_eq!(runs[0], runs[1]);
    assert_ne!(runs[0], runs[2]);
}
