//! Tests of argument spellings, help texts and the command reference.

use crate::program::{netsplit, run_expecting_exit};

/// Runs netsplit in the package directory, checks its exit code, and returns its output.
#[track_caller]
fn run_netsplit(exit_code: i32, arguments: &str) -> String {
    run_expecting_exit(exit_code, netsplit().args(arguments.split(' ')).current_dir(env!("CARGO_MANIFEST_DIR")))
        .combined_output()
}

#[test]
fn aliases_give_the_same_plan() {
    let plan = run_netsplit(0, "plan raft --duration 5s --faults crash");
    assert_eq!(plan, run_netsplit(0, "plan raft --time-limit 5s --nemesis crash"));
    assert!(plan.contains("netsplit run raft --schedule FILE") && plan.contains(" --duration 5s "), "{plan}");
}

#[test]
fn the_environment_sets_the_date_unless_a_flag_does() {
    let print_plan = |exit_code: i32, date: &str, flags: &[&str]| {
        let mut command = netsplit();
        command.args(["plan", "etcd", "--nemesis", "none"]).args(flags).env("NETSPLIT_DATE", date);
        run_expecting_exit(exit_code, command.current_dir(env!("CARGO_MANIFEST_DIR"))).combined_output()
    };
    let plan = print_plan(0, "2020-02-03", &[]);
    assert!(plan.contains(" --date 2020-02-03 "), "{plan}");
    assert_eq!(print_plan(0, "2021-04-05", &["--date", "2020-02-03"]), plan);
    assert!(print_plan(0, "", &[]).contains(" --date 2027-01-02 "), "a built-in server has a fixed date");
    assert!(print_plan(64, "Monday", &[]).contains("NETSPLIT_DATE: `Monday` is not a valid date"));
}

#[test]
fn a_positional_path_is_a_config_file() {
    let print_plan = |target: &str| run_netsplit(0, &format!("plan {target} --nemesis none --date 2027-03-01"));
    let expected_plan = print_plan("examples/python-store/netsplit.toml");
    assert!(expected_plan.contains("netsplit.toml --date 2027-03-01 --schedule FILE"), "{expected_plan}");
    assert_eq!(print_plan("examples/python-store/").lines().next(), expected_plan.lines().next());
    assert!(run_netsplit(64, "plan missing.toml").starts_with("netsplit: missing.toml"));
}

#[test]
fn report_is_an_alias_of_explain() {
    assert_eq!(run_netsplit(0, "report --help"), run_netsplit(0, "explain --help"));
}
