//! Tests real servers that are described by a config file, either without faults or with a handwritten fault schedule.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

mod actions;
mod application_faults;
mod assertions;
mod availability;
mod checks;
mod client_programs;
mod compose;
mod containers;
mod debugging;
mod durability;
mod evidence;
mod faults;
mod gaps;
mod gdb;
mod guesses;
mod hostile_output;
mod isolation;
mod keys;
mod nights;
mod pipeline;
mod protocols;
mod recovery;
mod responses;
mod routes;
mod rule_reports;
mod scenarios;
mod secrets;
mod services;
mod shorteners;
mod shrinking;
mod verdicts;

use std::fs;
use std::path::Path;
use std::process::Command;

use serde_json::Value as Json;
use tempfile::TempDir;

use crate::program::{netsplit, run_expecting_exit};

/// A temporary directory that contains a `netsplit.toml` and the scripts that these tests use.
struct Project(TempDir);

/// The output and the history of a run.
struct RunOutput {
    output: String,
    events: Vec<Json>,
}

/// Panics unless `file` exists. The message names the Debian package that provides the file.
#[track_caller]
fn require_package(file: &str, package: &str) {
    assert!(Path::new(file).exists(), "there is no {file}: apt-get install {package}");
}

impl Project {
    fn new(config: &str) -> Project {
        require_package("/usr/bin/python3", "python3");
        Project(tempfile::tempdir().expect("a temporary directory can be created"))
            .with_file("netsplit.toml", config)
            .with_file("client.py", include_str!("own_server/client.py"))
            .with_file("store.py", include_str!("own_server/store.py"))
    }

    /// Creates a project with two nodes that run `store.py` in the given mode. `extra_config` is added to the top level
    /// of the config file, and `request_config` is added to both the read and the write request.
    fn with_store_server(mode: &str, extra_config: &str, request_config: &str) -> Project {
        Project::new(&format!(
            "nodes = 2\nstart = '1s'\ncommand = '/usr/bin/python3 -I -S store.py {{name}} {{n1}} {mode}'\n{extra_config}
            [registers.write]\nput = '/{{key}}/{{value}}'\n{request_config}\n[registers.read]\nget = '/{{key}}'\n{request_config}"
        ))
    }

    /// Creates a project and performs a run that loses counter updates, because lease holders are paused for longer
    /// than the lease. The nodes never communicate with each other.
    fn with_lost_update() -> Project {
        require_package("/usr/bin/redis-server", "redis-server");
        let config = "nodes = 2\nport = 6379\nstart = '1s'\nkeys = 1\ndeadline = '9s'\ncommand = 'redis-server --protected-mode no'
            [client]\ncommand = '/usr/bin/python3 -I -S leased.py {n1}'\ndoes = ['counter']";
        let project = Project::new(config).with_file("leased.py", include_str!("own_server/leased.py"));
        let project = project.with_fault("at = '3500ms'\nfor = '5s'\npause = 'n2'");
        let size_args = "--time-limit 9s --clients 12 --rate 4 --seed 0 --jobs 1 --no-shrink";
        run_expecting_exit(
            1,
            &mut project.netsplit(&format!("run netsplit.toml --out runs --schedule faults.toml {size_args}")),
        );
        project
    }

    /// Replaces `old_text` with `new_text` in `netsplit.toml`. Panics if the file does not contain `old_text`.
    fn replace_in_config(self, old_text: &str, new_text: &str) -> Project {
        let config = self.read("netsplit.toml");
        assert!(config.contains(old_text), "{old_text}");
        self.with_file("netsplit.toml", &config.replace(old_text, new_text))
    }

    fn with_file(self, name: &str, text: &str) -> Project {
        let path = self.0.path().join(name);
        fs::create_dir_all(path.parent().expect("the path has a parent")).expect("the directory is writable");
        fs::write(path, text).expect("the directory is writable");
        self
    }

    /// Writes a fault schedule that contains a single fault. `fault` is the body of its TOML table.
    fn with_fault(self, fault: &str) -> Project {
        self.with_file("faults.toml", &format!("[[fault]]\n{fault}"))
    }

    fn netsplit(&self, arguments: &str) -> Command {
        let mut command = netsplit();
        command.args(arguments.split_whitespace()).current_dir(self.0.path()).env("XDG_STATE_HOME", self.0.path());
        command
    }

    /// Returns a `netsplit run` command that uses the project's fault schedule, or no faults if there is no schedule.
    fn run_command(&self, extra_args: &str) -> Command {
        let fault_args =
            if self.0.path().join("faults.toml").exists() { "--schedule faults.toml" } else { "--nemesis none" };
        let size_args = "--time-limit 3s --clients 3 --rate 40 --seed 0 --jobs 1 --no-shrink";
        self.netsplit(&format!("run netsplit.toml --out runs {size_args} {fault_args} {extra_args}"))
    }

    /// Performs a run and asserts that the exit code is `expected_exit_code`.
    #[track_caller]
    fn run(&self, expected_exit_code: i32) -> RunOutput {
        self.run_with_args(expected_exit_code, "")
    }

    #[track_caller]
    fn run_with_args(&self, expected_exit_code: i32, extra_args: &str) -> RunOutput {
        let output = run_expecting_exit(expected_exit_code, &mut self.run_command(extra_args)).combined_output();
        let events = self.read("runs/latest/history.jsonl").lines().map(serde_json::from_str).collect::<Result<_, _>>();
        RunOutput { output, events: events.expect("a history is JSON") }
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.0.path().join(name)).expect(name)
    }
}

impl RunOutput {
    #[track_caller]
    fn assert_output_contains(&self, text: &str) -> &RunOutput {
        // The run summary wraps long lines, so also search the unwrapped text.
        let unwrapped_output = self.output.replace("\n          ", " ");
        assert!(self.output.contains(text) || unwrapped_output.contains(text), "`{text}` is not in:\n{}", self.output);
        self
    }

    /// Returns the history events with the given type (such as `ok`) and function (such as `read`).
    fn events(&self, kind: &str, function: &str) -> impl Iterator<Item = &Json> {
        self.events.iter().filter(move |event| event["type"] == kind && event["f"] == function)
    }

    fn count_events(&self, kind: &str, function: &str) -> usize {
        self.events(kind, function).count()
    }

    /// Returns the sorted, distinct nodes of the events with the given type and function.
    fn nodes_of_events(&self, kind: &str, function: &str) -> Vec<&str> {
        let mut nodes: Vec<&str> = self.events(kind, function).filter_map(|event| event["node"].as_str()).collect();
        nodes.sort_unstable();
        nodes.dedup();
        nodes
    }
}
