//! Faults find the leader and the messages of real programs, and last as long as these need.

use super::Project;
use crate::program::ended_with;

/// Two nodes that send each other a heartbeat every 300 ms, and have a timer of 2.5 s.
fn beating() -> Project {
    let beats = "import socket, sys, threading, time
def beat():
    wire = socket.socket(type=socket.SOCK_DGRAM)
    while not time.sleep(0.3):
        wire.sendto(b'beat', ('n2' if sys.argv[1] == 'n1' else 'n1', 99))
threading.Thread(target=beat).start()
threading.Timer(2.5, print).start()
";
    Project::store("plain", "", "").with("store.py", &format!("{beats}{}", include_str!("store.py")))
}

/// Whom a pause of this target hit, as the history has it.
fn paused(project: Project, target: &str) -> String {
    let run = project.with_fault(&format!("at = '2s'\nfor = '800ms'\nmid_sync = true\npause = '{target}'")).run(0);
    run.events("info", "pause").map(|event| event["value"].to_string()).collect()
}

#[test]
fn the_leader_is_whom_the_nodes_name_and_else_who_acknowledges_writes() {
    let unasked = paused(Project::store("plain", "", ""), "leader");
    assert!(unasked.contains("n1"), "{unasked}");
    let naming =
        include_str!("store.py").replace("(200, \"\", \"\") if ready", "(200, \"10.0.0.2:80\", \"\") if ready");
    let asked =
        paused(Project::store("plain", "leader = { get = '/', port = 81 }", "").with("store.py", &naming), "leader");
    assert!(asked.contains("n2"), "{asked}");
}

#[test]
fn a_fault_waits_for_a_message_between_programs() {
    let hit = paused(beating(), "sender");
    assert!(hit.contains("n1") || hit.contains("n2"), "{hit}");
}

#[test]
fn a_run_without_faults_shows_when_a_server_reacts() {
    let plan = ended_with(0, &mut beating().netsplit("plan --cluster netsplit.toml --json")).stdout;
    let plan: serde_json::Value = serde_json::from_str(&plan).expect("it is JSON");
    assert_eq!(plan["cluster"]["timeouts"], serde_json::json!(["1s 200ms", "2s 500ms", "3s"]));
}

#[test]
fn slow_disks_keep_no_server_from_coming_up() {
    let syncs = "import os\nfor _ in range(20):\n    os.fsync(os.open('store', os.O_CREAT | os.O_WRONLY))\n";
    let project = Project::store("plain", "", "").with("store.py", &format!("{syncs}{}", include_str!("store.py")));
    let disks = "[disks]\nn1 = '200ms'\n[[fault]]\nat = '2s'\nfor = '100ms'\npause = 'n1'";
    project.with("faults.toml", disks).run(0).says("fsync takes 200 ms on n1");
}

#[test]
fn a_seed_whose_programs_do_not_come_up_ends_the_others_only_if_it_is_the_first() {
    let fails = "import sys\nif sys.argv[3] == '1':\n    sys.exit('unlucky')\n";
    let project = Project::store("{seed}", "", "").with("store.py", &format!("{fails}{}", include_str!("store.py")));
    let run = |seeds: &str| {
        let size = "--nemesis none --time-limit 1s --clients 2 --rate 40 --jobs 1";
        ended_with(70, &mut project.netsplit(&format!("run --cluster netsplit.toml {size} --seed {seeds}"))).said()
    };
    assert!(run("0..10").contains("10 runs: 9 valid, 1 could not run"), "more than can be in flight");
    assert!(run("1..20").contains(" skipped"), "requests in flight may complete");
}
