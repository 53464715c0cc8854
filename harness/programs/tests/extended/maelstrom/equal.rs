//! Two runs of a seed are equal, in one process and in two, and a capsule has all that a run needs.

use std::process::Command;

use netsplit_processes::Engine;

use super::{PYTHON, of_node, require};
use netsplit_core::capsule::digest;
use netsplit_core::pipeline::Trial;
use netsplit_core::plan::case::Case;
use netsplit_core::registry::Registry;

/// Set in the process that runs the case for a test in another one.
const ALONE: &str = "NETSPLIT_TEST_ALONE";

#[test]
fn a_run_in_another_process_is_equal() {
    require(PYTHON);
    let trial = of_node("broadcast", true, 7);
    let digest = digest::of(&trial.recording);
    if std::env::var_os(ALONE).is_some() {
        return println!("digest {digest}");
    }
    let mut other = Command::new(std::env::current_exe().unwrap());
    other.args(["--exact", "--nocapture", "maelstrom::equal::a_run_in_another_process_is_equal"]);
    other.env(ALONE, "1").stdout(std::process::Stdio::piped());
    let other = Engine::between_runs(|| other.spawn()).unwrap().wait_with_output().unwrap();
    let said = String::from_utf8_lossy(&other.stdout);
    assert!(said.contains(&format!("digest {digest}")), "{said}");
}

#[test]
fn a_plan_can_be_run_again_without_the_command_that_drew_it() {
    require(PYTHON);
    let trial = of_node("lin-kv", false, 3);
    let json = serde_json::to_string(&trial.case.plan).unwrap();
    let case = Case::of(serde_json::from_str(&json).unwrap(), &Registry::builtin()).unwrap();
    assert_eq!(Trial::of(case).unwrap().results.digest, trial.results.digest);
}
