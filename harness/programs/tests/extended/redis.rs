//! Tests a real Redis primary and two replicas under a partition that breaks their connections.

use netsplit_checker::{Kind, Value};
use netsplit_nemesis::{CutKind, Fault};
use serde_json::json;

use super::{build_case, fault_step, node_logs, require_program};
use netsplit_core::plan::Plan;
use netsplit_core::simulate::run;

const REDIS_SERVER: &str = "/usr/bin/redis-server";

#[test]
fn replicas_resync_after_a_partition_and_converge() {
    require_program(REDIS_SERVER);
    let sides = vec![vec!["n1".into()], vec!["n2".into(), "n3".into()]];
    let partition = fault_step(1, 1000, 1500, Fault::Cut { kind: CutKind::Drop, sides });
    let primary_command = [REDIS_SERVER, "--save", "", "--protected-mode", "no", "--repl-diskless-sync-delay", "0"];
    let replica_command = [&primary_command[..], &["--replicaof", "{n1}", "{port}"]].concat();
    let config = json!({
        "command": replica_command,
        "node": { "n1": { "command": primary_command } },
        "port": 6379,
        "registers": { "read": { "redis": "GET {key}" }, "write": { "redis": "SET {key} {value}" } },
    });
    let case = build_case(4, vec![partition], &config);
    let recording = run(&case).unwrap();
    println!("{}", recording.log);
    assert!(recording.stuck.is_empty(), "{:?}", recording.stuck);
    let Plan { finale, finale_nodes, .. } = &case.plan;
    let final_reads = recording.history.events().rev().filter(|event| event.f == "read");
    let final_reads: Vec<_> = final_reads.filter(|event| event.kind == Kind::Ok).take(finale.len() * 3).collect();
    assert_eq!(finale_nodes.len(), 3);
    for op in finale {
        let mut values = final_reads.iter().filter(|event| *event.key == op.key_value()).map(|event| event.value);
        let first_value = values.next().unwrap();
        assert!(values.all(|value| value == first_value), "{}: {final_reads:?}", op.key());
    }
    assert!(final_reads.iter().any(|event| *event.value != Value::Nil), "nothing was written: {final_reads:?}");
    let logs = node_logs(&recording);
    assert!(logs.contains("n2: ") && logs.contains("MASTER <-> REPLICA sync"), "no log of Redis");
}
