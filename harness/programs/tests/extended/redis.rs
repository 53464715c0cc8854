//! Three real Redis servers, two of which copy the first, under a cut that kills their connections.

use netsplit_checker::{Kind, Value};
use netsplit_nemesis::{CutKind, Fault};
use serde_json::json;

use super::{case, require, said, step};
use netsplit_core::plan::Plan;
use netsplit_core::simulate::run;

const REDIS_SERVER: &str = "/usr/bin/redis-server";

#[test]
fn replicas_copy_again_after_a_cut_and_all_nodes_agree_in_the_end() {
    require(REDIS_SERVER);
    let sides = vec![vec!["n1".into()], vec!["n2".into(), "n3".into()]];
    let cut = step(1, 1000, 1500, Fault::Cut { kind: CutKind::Drop, sides });
    let serves = [REDIS_SERVER, "--save", "", "--protected-mode", "no", "--repl-diskless-sync-delay", "0"];
    let copies = [&serves[..], &["--replicaof", "{n1}", "{port}"]].concat();
    let described = json!({
        "command": copies,
        "node": { "n1": { "command": serves } },
        "port": 6379,
        "registers": { "read": { "redis": "GET {key}" }, "write": { "redis": "SET {key} {value}" } },
    });
    let case = case(4, vec![cut], &described);
    let recording = run(&case).unwrap();
    println!("{}", recording.log);
    assert!(recording.stuck.is_empty(), "{:?}", recording.stuck);
    let Plan { finale, finale_nodes, .. } = &case.plan;
    let last = recording.history.events.iter().rev().filter(|event| event.f.as_ref() == "read");
    let last: Vec<_> = last.filter(|event| event.kind == Kind::Ok).take(finale.len() * 3).collect();
    assert_eq!(finale_nodes.len(), 3);
    for op in finale {
        let mut seen = last.iter().filter(|event| event.key == op.key_value()).map(|event| &event.value);
        let first = seen.next().unwrap();
        assert!(seen.all(|value| value == first), "{}: {last:?}", op.key());
    }
    assert!(last.iter().any(|event| event.value != Value::Nil), "nothing was written: {last:?}");
    let said = said(&recording);
    assert!(said.contains("n2: ") && said.contains("MASTER <-> REPLICA sync"), "no log of Redis");
}
