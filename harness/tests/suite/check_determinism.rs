//! Tests `netsplit check-determinism`, which runs a plan in two processes and compares the results.

use crate::program::{netsplit, run_expecting_exit};

/// Checks a system for determinism, asserts that the exit code is `expected_exit_code`, and returns the output.
fn check_determinism(system: &str, seeds: &str, expected_exit_code: i32) -> String {
    let arguments = ["meta", system, "--time-limit", "5s", "--rate", "20", "--seed", seeds];
    run_expecting_exit(expected_exit_code, netsplit().args(arguments)).combined_output()
}

#[test]
fn two_processes_agree_on_every_event_and_message() {
    let output = check_determinism("redis", "0..2", 0);
    assert_eq!(output.matches("deterministic: both runs produced the same").count(), 2, "{output}");
}

#[test]
fn reports_the_first_differing_event_when_a_system_reads_the_real_clock() {
    let output = check_determinism("planted-real-clock", "0..1", 70);
    assert!(output.contains("two runs first differ at line"), "{output}");
    assert!(output.contains("first run   ") && output.contains("second run  "), "{output}");
}

#[test]
fn list_hides_deliberately_nondeterministic_systems() {
    assert!(!run_expecting_exit(0, netsplit().args(["list", "systems"])).stdout.contains("planted-real-clock"));
}
