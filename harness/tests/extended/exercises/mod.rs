//! Tests `netsplit grade` and the starters of the exercises.

mod solutions;

use std::fs;
use std::path::Path;
use std::process::Command;

use serde_json::Value;
use tempfile::TempDir;

use crate::program::{netsplit, run_expecting_exit, run_to_completion};
use solutions::{WRONG_SHORTENERS, parse_variants};

const SHORTENER: (&str, &str) = ("shortener", include_str!("../../../examples/exercises/shortener.py"));
const PING_PONG: (&str, &str) = ("ping-pong", include_str!("../../../examples/exercises/ping_pong.py"));

/// Writes a starter to the directory `project`, and replaces its `stages.py`.
fn create_project(exercise: &str, solution: &str) -> TempDir {
    let dir = tempfile::tempdir().expect("there is a temporary directory");
    run_expecting_exit(0, netsplit().args(["new", "project", "--exercise", exercise]).current_dir(&dir));
    fs::write(dir.path().join("project/stages.py"), solution).expect("the directory is writable");
    dir
}

fn grade_command(project: &Path, stages: &[&str]) -> Command {
    let mut command = netsplit();
    command.args(["grade", "--jobs", "1", "--no-shrink", "--format", "json"]).current_dir(project);
    command.args(stages.iter().flat_map(|stage| ["--stage", stage]));
    command
}

fn parse_documents(output: &str, kind: &str) -> Vec<Value> {
    let documents = output.lines().map(|line| serde_json::from_str::<Value>(line).expect("each line is JSON"));
    documents.filter(|document| document["kind"] == kind).collect()
}

/// Returns the result of each stage.
fn grade(project: &Path, stages: &[&str], exit_code: i32) -> Vec<Value> {
    parse_documents(&run_expecting_exit(exit_code, &mut grade_command(project, stages)).stdout, "stage")
}

#[test]
fn a_failure_prints_its_cause_its_rule_and_its_report_in_30_lines() {
    let dir = parse_variants(WRONG_SHORTENERS)["disk"]["no-fsync"].create_project(SHORTENER);
    let project = dir.path().join("project");

    let arguments = "grade --stage disk --jobs 1 --no-shrink".split(' ');
    let output = run_expecting_exit(1, netsplit().args(arguments).current_dir(&project)).combined_output();
    let line = |label| output.lines().find_map(|line| line.strip_prefix(label)).expect(&output).trim();

    assert!(output.lines().count() <= 30, "{output}");
    assert!(output.split_once("\nCause").is_some_and(|(_, cause)| cause.contains("power")), "{output}");
    assert!(line("Reread").ends_with("\"Durability\" under the stage disk"), "{output}");
    assert!(project.join(line("Report")).is_file(), "{output}");
}

/// Grades a wrong shortener, and returns its cause as one line.
fn printed_cause(stage: &str, name: &str) -> String {
    let dir = parse_variants(WRONG_SHORTENERS)[stage][name].create_project(SHORTENER);
    let arguments = ["grade", "--stage", stage, "--jobs", "1", "--no-shrink"];
    let output =
        run_expecting_exit(1, netsplit().args(arguments).current_dir(dir.path().join("project"))).combined_output();

    let (_, rest) = output.split_once("\nCause").expect(&output);
    rest.split_whitespace().take_while(|word| *word != "Expected").collect::<Vec<_>>().join(" ")
}

#[test]
fn a_cause_names_the_torn_write_before_the_lost_write() {
    let cause = printed_cause("disk", "torn-record-stays-in-the-log");

    let (before_write, _) = cause.split_once("acknowledged write").expect(&cause);
    assert!(before_write.contains("The power loss discarded"), "{cause}");
    assert!(before_write.contains("part of a write"), "{cause}");
}

#[test]
fn a_file_from_the_first_start_survives_a_power_loss_without_a_sync_of_its_directory() {
    let dir = create_project(SHORTENER.0, SHORTENER.1);
    let project = dir.path().join("project");
    let config = fs::read_to_string(project.join("netsplit.toml")).unwrap();
    fs::write(project.join("disk.toml"), format!("{config}STAGE = 'disk'\n")).unwrap();
    let power_loss = "[[fault]]\nat = '4s'\nfor = '100ms'\npower-loss = ['n1']\ntorn_permille = 0\n";
    fs::write(project.join("faults.toml"), power_loss).unwrap();

    let arguments = "run disk.toml --schedule faults.toml --workload set --duration 3s --rate 10 --no-shrink";
    run_expecting_exit(0, netsplit().args(arguments.split(' ')).current_dir(&project));
}

#[test]
fn a_cause_omits_network_faults_that_overlap_no_operation() {
    let cause = printed_cause("redis", "retry-applies-twice");

    let (before_write, after_write) = cause.rsplit_once("acknowledged write").expect(&cause);
    assert!(before_write.contains("one-way partition") && !after_write.contains("slow network"), "{cause}");
}

#[test]
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
fn grading_without_ptrace_uses_real_time_and_names_the_missing_checks() {
    let forgets_pings = PING_PONG.1.replace("self.file.tell()", "0");
    let dir = create_project(PING_PONG.0, &forgets_pings);
    let project = dir.path().join("project");

    let mut command = crate::platforms::netsplit_without_ptrace("1");
    command.args(grade_command(&project, &["memory", "disk"]).get_args()).current_dir(&project);
    let output = run_expecting_exit(1, &mut command).stdout;

    let stages = parse_documents(&output, "stage");
    assert_eq!(stages[0]["status"], "passed", "{output}");
    assert!(stages[1]["signatures"].to_string().contains("counter/below-lower-bound"), "{output}");
    assert!(parse_documents(&output, "real-time")[0]["unchecked"].to_string().contains("fsync"), "{output}");
    assert!(project.join("results/grade/disk/failed-run/report.html").is_file());
}

#[test]
fn a_server_with_the_api_is_compared_like_an_example_system() {
    let dir = create_project(SHORTENER.0, &SHORTENER.1.replace(r#""memory": Memory"#, r#""memory": Disk"#));
    let project = dir.path().join("project");
    run_expecting_exit(
        0,
        netsplit().args("compare ./netsplit.toml --nemeses none --duration 2s".split(' ')).current_dir(&project),
    );
    let table = fs::read_to_string(project.join("results/compare/metrics.csv")).unwrap();
    assert!(table.contains("my-shortener,,duplicate_aliases,share,0.000000,"), "{table}");
}

#[test]
fn a_ping_counter_with_the_api_is_the_same_service_as_the_example() {
    let dir = create_project(PING_PONG.0, PING_PONG.1);
    let arguments = "compare ./netsplit.toml ping-pong --nemeses none --duration 2s --seeds 0..1 --detailed".split(' ');
    let output = run_to_completion(netsplit().args(arguments).current_dir(dir.path().join("project"))).stdout;
    assert!(output.contains("is a real program") && !output.contains("different service"), "{output}");
}

/// Grades a ping counter, and returns the output as one line.
fn grade_ping_counter(solution: &str, stages: &[&str]) -> String {
    let dir = create_project(PING_PONG.0, solution);
    let mut command = netsplit();
    command.args(["grade", "--jobs", "1", "--no-shrink"]).args(stages).current_dir(dir.path().join("project"));
    run_expecting_exit(1, &mut command).combined_output().split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn a_server_that_does_not_start_ends_the_grading_with_its_line() {
    let output = grade_ping_counter("\ndef ping(:\n", &[]);

    assert!(output.contains("SyntaxError") && output.contains("stages.py\", line 2"), "{output}");
    assert!(output.contains("not run disk") && output.contains("not run crdt"), "{output}");
}

#[test]
fn a_failure_starts_with_the_exception_of_the_student() {
    let solution = format!("{}\nMemory.count = lambda self, node: len(None)\n", PING_PONG.1);
    let output = grade_ping_counter(&solution, &["--stage", "memory"]);

    let line = solution.lines().count();
    assert!(output.contains(&format!("memory: Exception stages.py, line {line}, in <lambda>: TypeError")), "{output}");
}
