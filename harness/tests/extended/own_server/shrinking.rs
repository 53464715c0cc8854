//! Runs of real programs shrink to the few faults and operations that do the harm.

use serde_json::Value as Json;

use super::Project;
use crate::program::ended_with;

/// What `shrink` says of the latest run. It has all the time it needs, so that a busy machine changes nothing.
fn shrunk(project: &Project, code: i32) -> Json {
    let said = ended_with(code, &mut project.netsplit("shrink runs/latest --jobs 1 --budget 1h --format json")).stdout;
    serde_json::from_str(said.lines().last().expect("it ends with one")).expect("it is JSON")
}

fn report(project: &Project, shrunk: &Json) -> String {
    project.read(&format!("{}/report.md", shrunk["folder"].as_str().expect("it has one")))
}

#[test]
fn a_run_whose_requests_were_redirected_shrinks_to_its_witness() {
    let project = Project::store("plain", "", "").with_fault("at = '2s'\nfor = '200ms'\ncrash = 'n1'");
    project.run(1);
    let shrunk = shrunk(&project, 1);
    assert!(shrunk["after"]["faults"] == 1 && shrunk["after"]["operations"].as_u64() <= Some(2), "{shrunk}");
}

/// At its fifth start n2 makes n1 forget all: none of its four crashes can be left out, but one crash of n1 does the same harm.
#[test]
fn many_faults_that_are_all_needed_make_way_for_fewer_at_other_nodes() {
    let counts = "import socket, sys
starts = open('starts', 'a')
print(file=starts, flush=True)
if sys.argv[1] == 'n2' and starts.tell() == 5:
    socket.create_connection(('n1', 80)).send(b'DELETE / ')
";
    let forgets = "    if method == 'DELETE':\n        values.clear()\n    key, _, value =";
    let store = include_str!("store.py").replace("    key, _, value =", forgets).replace("> 2.5", "> 99");
    let crash = |nth| format!("[[fault]]\nat = '{}ms'\nfor = '100ms'\ncrash = 'n2'\n", 2900 + 300 * nth);
    let project = Project::store("plain", "", "").with("store.py", &format!("{counts}{store}"));
    let project = project.with("faults.toml", &(0..4).map(crash).collect::<String>());
    project.run(1);
    let shrunk = shrunk(&project, 1);
    assert!(shrunk["after"]["faults"] == 1, "{shrunk}");
}

/// After its first write the server can't start again. The faults that come after the first crash don't matter.
#[test]
fn a_node_that_does_not_come_back_shrinks_to_the_time_when_it_fell_silent() {
    let refuses = "import os\nassert not os.path.exists('ended'), 'its file is torn'\n";
    let store = format!("{refuses}{}", include_str!("store.py").replace("> 2.5", "> 0"));
    let crash = |nth| format!("[[fault]]\nat = '{}ms'\nfor = '100ms'\ncrash = 'n1'\n", 1500 + 200 * nth);
    let project = Project::store("plain", "", "").with("store.py", &store);
    let project = project.with("faults.toml", &(0..12).map(crash).collect::<String>());
    project.run(3);
    let shrunk = shrunk(&project, 3);
    assert!(shrunk["after"]["faults"] == 1 && shrunk["after"]["operations"] == 1, "{shrunk}");
    let report = report(&project, &shrunk);
    assert!(report.contains("failed: not sent"), "{report}");
    assert!(!report.contains("the state that nodes report"), "real programs do not report their state");
}

#[test]
fn a_crash_of_all_shrinks_to_that_of_the_node_which_had_the_value() {
    let project = Project::store("plain", "", "").with_fault("at = '3800ms'\nfor = '200ms'\ncrash = ['n1', 'n2']");
    project.run(1);
    let shrunk = shrunk(&project, 1);
    let report = report(&project, &shrunk);
    assert!(report.contains(", n1 was down after a crash."), "{report}");
}

/// The witness is every increment before a read. Keys such as `k0c3` are those on which the late one was tried at other times.
#[test]
fn a_lost_update_shrinks_to_the_write_that_a_pause_delayed() {
    let project = Project::with_lost_update();
    let shrunk = shrunk(&project, 1);
    assert!(shrunk["after"]["faults"] == 1 && shrunk["after"]["operations"].as_u64() <= Some(3), "{shrunk}");
    assert!(report(&project, &shrunk).contains("k0c"));
}
