//! Checks whether the register is linearizable under network partitions.

use std::time::Duration;

use own_system::{REGISTER, WORKLOAD};

/// This test expects to find the bug. After you fix the bug, call `run()` instead of `explore()` and delete the lines
/// below that call.
#[test]
fn a_read_from_one_node_can_be_stale() {
    let exploration = netsplit_testing::test(&REGISTER).workload(&WORKLOAD).nemesis("partition");
    let explored = exploration.time_limit(Duration::from_secs(10)).seeds(0..20).explore();
    let found = explored.found.expect("some seed reads from a node that missed a write");
    println!("{found}");
    assert_eq!(found.signature.checker, "linearizable");
    assert!(found.evidence().is_some_and(|evidence| !evidence.steps.is_empty()));
    assert!(found.folder.join("capsule.json").is_file() && found.folder.join("report.html").is_file());
}
