//! Tests that the cause of a shrunk run has the step that triggered the bug, and no step that did not happen.

use std::collections::BTreeMap;

use super::statements::account_oracle;
use crate::Report;
use crate::context::ReportContext;
use crate::judge::Overall;
use crate::pipeline::Trial;
use crate::plan::Plan;
use crate::plan::case::Case;
use crate::registry::Registry;

fn run(system: &str) -> Trial {
    let plans: BTreeMap<String, Plan> = serde_json::from_str(include_str!("steps_plans.json")).unwrap();
    Trial::run(Case::from_plan(plans[system].clone(), &Registry::builtin()).unwrap()).unwrap()
}

/// Returns the cause, after checking its account against the recording.
fn cause_of(system: &str) -> String {
    let Trial { case, recording, results } = &run(system);
    let report = Report { case, recording, results, replay: "", frequency: None };

    let context = ReportContext::new(&report);
    account_oracle::check(&context, &context.account().unwrap()).unwrap();
    report.cause().unwrap()
}

#[test]
fn a_cause_has_the_step_that_triggered_the_bug() {
    for (system, step) in [
        ("redis-resend", "n1 had no response from redis, and sent its request for #2 again"),
        ("raft-repeats", "had #2 in the log twice, as entries 3 and 5"),
        ("raft-reply-before-commit", "n3 acknowledged #5, but no host had counted it. Only n3 had it in the log"),
        ("redis-stale-cache", "n1 acknowledged #4, but no host had counted it"),
        ("leader-wall-clock", "let the lease of n5 expire early"),
    ] {
        let cause = cause_of(system);
        assert!(cause.contains(step), "{system}: {cause}");
    }
}

#[test]
fn a_write_does_not_consult_the_replicas_to_which_it_only_sends_its_value() {
    let cause = cause_of("tables-local-lock");
    assert!(cause.contains("#1 consulted only n3, which held no value"), "{cause}");
    assert!(cause.contains("n1 and n2 replaced #0 with #1's value"), "{cause}");
}

#[test]
fn the_cause_of_two_conflicting_lists_is_about_that_list() {
    let cause = cause_of("raft-no-fsync");
    assert!(cause.contains("restarted without #12") && cause.contains("\"h15\"") && !cause.contains("h18"), "{cause}");
}

#[test]
fn a_coordinator_may_forget_a_decision_that_only_its_own_shard_needed() {
    assert_ne!(run("two-phase-commit-forgetful").results.overall, Overall::Invalid);
}
