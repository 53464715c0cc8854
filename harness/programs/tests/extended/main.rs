//! Tests whose nodes are real programs. They fail if a program is missing or tracing is forbidden.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]
#![allow(clippy::unwrap_used, reason = "the helper functions are test code too")]

mod connections;
mod faults;
mod links;
mod maelstrom;
mod monotonic;
mod redis;

use std::path::Path;
use std::time::Duration;

use netsplit_core::plan::case::Case;
use netsplit_core::plan::{Config, Plan};
use netsplit_core::registry::Registry;
use netsplit_core::simulate::{Recording, SimulationError, run};
use netsplit_nemesis::{Fault, Schedule, Step};
use netsplit_programs::config_types::ProgramCluster;
use netsplit_systems as _;
use serde_json::{Value as Json, json};

/// Panics with an installation hint if a program is missing.
#[track_caller]
fn require_program(program: &str) {
    assert!(Path::new(program).exists(), "this test needs `{program}`; install it with `.ci/install`");
}

/// Builds a case that runs for `seconds`, from the config file fields in `overrides`. By default, it has three nodes
/// and the main phase starts immediately.
fn build_case(seconds: u64, schedule: Schedule, overrides: &Json) -> Case {
    let mut config_json = json!({
        "name": "store",
        "start": "0s",
        "registers": { "read": { "get": "/{key}" }, "write": { "put": "/{key}", "body": "{value}" } },
    });
    let fields = config_json.as_object_mut().unwrap();
    fields.extend(overrides.as_object().unwrap().clone());
    let mut cluster: ProgramCluster = serde_json::from_value(config_json).unwrap();
    cluster.file = Some(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/extended/main.rs").into());
    cluster.allow();
    let registry = Registry::builtin().with_cluster(&cluster);
    let defaults = Config::for_first_system(&registry).unwrap();
    let time_limit = Duration::from_secs(seconds);
    let config = Config { nemesis: "none".into(), clients: 3, rate: 30, time_limit, ..defaults };
    let generated_case = Case::generate(7, &config, &registry).unwrap();
    generated_case.with_plan(Plan { schedule, ..generated_case.plan.clone() }).unwrap()
}

/// Builds a case with three nodes that serve registers.
fn store_case(seconds: u64, schedule: Schedule) -> Case {
    build_case(seconds, schedule, &json!({ "command": STORE_COMMAND }))
}

/// The command of a node that serves registers.
const STORE_COMMAND: [&str; 4] = [PYTHON, "{here}/store.py", "{n1}", "{name}"];

const PYTHON: &str = "/usr/bin/python3";

/// Returns the nodes' log lines, each prefixed with its host.
fn node_logs(recording: &Recording) -> String {
    let lines: Vec<String> = recording.log.host_lines().map(|line| format!("{}: {}\n", line.host, line.text)).collect();
    lines.concat()
}

/// Builds a schedule step for `fault`.
fn fault_step(id: u32, at_ms: u64, duration_ms: u64, fault: Fault) -> Step {
    Step { id, at_ms, lasts_ms: duration_ms, mid_sync: false, fault }
}

/// Runs a three-node store in which n2 executes the Python `code` instead of serving registers.
fn run_with_custom_node(code: &str) -> Result<Recording, SimulationError> {
    let node_overrides = json!({ "n2": { "command": [PYTHON, "-c", code] } });
    run(&build_case(3, Vec::new(), &json!({ "command": STORE_COMMAND, "node": node_overrides })))
}
