//! Tests that the cause of a shrunk run has the step that triggered the bug, and no step that did not happen.

use std::collections::BTreeMap;

use super::statements::account_oracle;
use crate::judge::Overall;
use crate::plan::Plan;
use crate::plan::case::Case;
use crate::registry::Registry;
use crate::report::Report;
use crate::trial::Trial;

fn run(system: &str) -> Trial {
    let plans: BTreeMap<String, Plan> = serde_json::from_str(include_str!("steps_plans.json")).unwrap();
    Trial::run(Case::from_plan(plans[system].clone(), &Registry::builtin()).unwrap()).unwrap()
}

/// Returns the cause, after checking its account against the recording.
fn cause_of(system: &str) -> String {
    let trial = &run(system);
    let report = Report::new(trial);

    let context = report.context();
    account_oracle::check(&context, context.account().unwrap()).unwrap();
    report.cause().unwrap()
}

#[test]
fn a_cause_has_the_step_that_triggered_the_bug() {
    for (system, step) in [
        ("redis-resend", "#2 found \"…/l7/148\" at redis"),
        ("raft-repeats", "entry 3 (#2) and entry 5 (#2) in the log"),
        ("raft-reply-before-commit", "acknowledged increment #5, while only n3 held entry 3 (#5)"),
        ("redis-stale-cache", "acknowledged increment #4, while only redis held a count of 1"),
        ("leader-wall-clock", "let the lease of n5 expire early"),
    ] {
        let cause = cause_of(system);
        assert!(cause.contains(step), "{system}: {cause}");
    }
}

#[test]
fn a_write_does_not_consult_the_replicas_to_which_it_only_sends_its_value() {
    let cause = cause_of("tables-local-lock");
    assert!(cause.contains("#1 found no value at n3 (the deciding event)."), "{cause}");
    assert!(cause.contains("for #1, after the ask commit reply from n2, and n1 and n2 followed"), "{cause}");
}

#[test]
fn the_cause_of_two_conflicting_lists_is_about_that_list() {
    let cause = cause_of("raft-no-fsync");
    assert!(
        cause.contains("restarted, holding no value") && cause.contains("\"h15\"") && !cause.contains("h18"),
        "{cause}"
    );
}

#[test]
fn a_coordinator_may_forget_a_decision_that_only_its_own_shard_needed() {
    assert_ne!(run("two-phase-commit-forgetful").results.overall, Overall::Invalid);
}

#[test]
fn a_recovery_that_ignores_the_end_of_its_log_is_a_step() {
    let case = Case::from_plan(serde_json::from_str(include_str!("torn_log.json")).unwrap(), &Registry::builtin());
    let trial = &Trial::run(case.unwrap()).unwrap();
    let text = Report::new(trial).cause().unwrap();
    assert!(text.contains("stopped reading its log at an unreadable record"), "{text}");
}
