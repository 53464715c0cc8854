//! Tests that runs of the same seed are identical, within a process and across processes, and that a plan is
//! self-contained.

use std::process::Command;

use netsplit_core::capsule::digest;
use netsplit_core::pipeline::Trial;
use netsplit_core::plan::case::Case;
use netsplit_core::registry::Registry;
use netsplit_processes::Engine;
use netsplit_programs::ProgramRegistry;

use super::{PYTHON, require_program, run_python_node};

/// The environment variable that marks the child process of the cross-process test.
const CHILD_ENV_VAR: &str = "NETSPLIT_TEST_ALONE";

#[test]
fn a_run_in_another_process_is_equal() {
    require_program(PYTHON);
    let trial = run_python_node("broadcast", true, 7);
    let digest = digest::compute(&trial.recording);
    if std::env::var_os(CHILD_ENV_VAR).is_some() {
        return println!("digest {digest}");
    }
    let mut child = Command::new(std::env::current_exe().unwrap());
    child.args(["--exact", "--nocapture", "maelstrom::equal::a_run_in_another_process_is_equal"]);
    child.env(CHILD_ENV_VAR, "1").stdout(std::process::Stdio::piped());
    let child = Engine::between_runs(|| child.spawn()).unwrap().wait_with_output().unwrap();
    let stdout = String::from_utf8_lossy(&child.stdout);
    assert!(stdout.contains(&format!("digest {digest}")), "{stdout}");
}

#[test]
fn serialized_plan_reproduces_the_digest() {
    require_program(PYTHON);
    let trial = run_python_node("lin-kv", false, 3);
    let json = serde_json::to_string(&trial.case.plan).unwrap();
    let case = Case::from_plan(serde_json::from_str(&json).unwrap(), &Registry::builtin().with_programs()).unwrap();
    assert_eq!(Trial::run(case).unwrap().results.digest, trial.results.digest);
}
