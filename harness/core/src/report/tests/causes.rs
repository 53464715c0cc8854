//! Tests that reports explain the cause of each counterexample in the gallery.

use std::collections::BTreeMap;
use std::time::Duration;

use netsplit_checker::Kind;

use crate::judge::Overall;
use crate::judge::attribution::{Control, Price};
use crate::model::Model;
use crate::plan::case::Case;
use crate::plan::{Config, Plan};
use crate::registry::Registry;
use crate::report::Report;
use crate::report::facts::account::{self, FactKind};
use crate::report::facts::context::ReportContext;
use crate::report::facts::message_trace::host_name;
use crate::report::tests::failing_run::find_failing_run;
use crate::report::tests::shared_runs::GALLERY;
use crate::trial::Trial;

#[path = "account_experiment.rs"]
mod account_experiment;

#[test]
fn the_cause_of_a_stale_cache_names_the_read_that_filled_it() {
    for system in ["redis-stale-cache", "cache-fill-race"] {
        let (_, trial) = GALLERY.iter().find(|(_, trial)| trial.case.system.name == system).unwrap();
        let context = ReportContext::of_trial(trial);
        let facts = &context.account().unwrap().facts;
        let mut fills = facts
            .iter()
            .filter(|fact| matches!(&fact.kind, FactKind::Changed { value: Some(value), .. } if value.is_cached));
        assert!(fills.next_back().unwrap().operation.is_some(), "{facts:?}");
    }
}

#[test]
fn the_cause_of_a_refused_write_that_took_effect_names_its_duplicate() {
    let (_, trial) = GALLERY.iter().find(|(dir, _)| dir.ends_with("redis-wait-never-written")).unwrap();
    let cause = Report::new(trial).cause().unwrap();
    assert!(cause.contains("a duplicate of the request for #3"), "{cause}");
}

#[test]
fn every_account_in_the_gallery_matches_its_recording() {
    for (_, trial) in &*GALLERY {
        let context = ReportContext::of_trial(trial);
        super::statements::account_oracle::check(&context, context.account().unwrap()).unwrap();
    }
}

#[test]
fn no_change_in_the_gallery_happens_without_the_message_that_its_account_blames() {
    let mut experiment_count = 0;
    for (_, trial @ Trial { case, .. }) in &*GALLERY {
        let context = ReportContext::of_trial(trial);
        let verdicts = account_experiment::check(&context, context.account().unwrap()).unwrap();
        // A job needs any majority of the votes, and a new disk gets a copy from each peer. These can arrive at one instant.
        let has_equal_messages = case.plan.workload == "job" || case.families_in_plan().contains(&"replace");
        assert!(
            has_equal_messages || !verdicts.contains(&account_experiment::Verdict::Substituted),
            "{}",
            context.run_label()
        );
        experiment_count += verdicts.len();
    }
    assert!(experiment_count > 2 * GALLERY.len(), "only {experiment_count} changes have a cause");
}

/// Returns the cause of a run that was not shrunk, after checking its account against the recording.
fn cause_of_whole_run(config: &Config, seed: u64) -> String {
    let trial = &Trial::run(Case::generate(seed, config, &Registry::builtin()).unwrap()).unwrap();
    let report = Report::new(trial);
    let context = report.context();
    super::statements::account_oracle::check(&context, context.account().unwrap()).unwrap();
    report.cause().unwrap()
}

fn linearizable(system: &str, workload: &str, nemesis: &str) -> Config {
    let (system, workload, nemesis) = (system.into(), workload.into(), nemesis.into());
    let model = Some(Model::LINEARIZABLE);
    Config { system, model, workload, nemesis, time_limit: Duration::from_secs(10), ..Config::default() }
}

#[test]
fn the_cause_of_a_double_claim_is_about_the_two_claims() {
    let config =
        Config { time_limit: Duration::from_secs(12), rate: 15, ..linearizable("crdt", "lifecycle", "partition") };
    // The claims of seed 0 race. In seed 1, a read also misses the first claim.
    for (seed, lookup) in [(0, "claim #8 consulted n4"), (1, "claim #34 consulted n3")] {
        let cause = cause_of_whole_run(&config, seed);
        assert!(cause.contains(lookup), "{cause}");
    }
}

#[test]
fn a_write_can_be_acknowledged_after_a_concurrent_write_has_replaced_it() {
    let config = linearizable("quorum:r=2:w=2", "crowd", "staggered-restart,late,skew,disk-speeds");
    let cause = cause_of_whole_run(&Config { rate: 140, ..config }, 16);
    assert!(cause.contains("was acknowledged after a concurrent write had won over it"), "{cause}");
}

#[test]
fn a_create_does_not_miss_a_write_of_its_own_value() {
    let config = linearizable("quorum:r=2:w=2", "retarget", "mid-write,partition,late,skew,disk-speeds,chain");
    let cause = cause_of_whole_run(&Config { rate: 140, ..config }, 12);
    assert!(cause.starts_with("\"…/0/14\" was acknowledged") && cause.contains("create #116 consulted"), "{cause}");
}

#[test]
fn a_log_entry_whose_value_was_replaced_is_not_unapplied() {
    let config = linearizable("raft-stale-read:batch-events=8:snapshot-entries=5", "crowd", "depose,late,skew");
    let cause = cause_of_whole_run(&Config { nodes: 3, clients: 20, ..config }, 12);
    assert!(cause.contains("read #1775 consulted n3, which lacked it"), "{cause}");
}

fn run_plan(name: &str) -> Trial {
    let plans: BTreeMap<String, Plan> = serde_json::from_str(include_str!("cause_plans.json")).unwrap();
    Trial::run(Case::from_plan(plans[name].clone(), &Registry::builtin()).unwrap()).unwrap()
}

#[test]
fn a_replica_for_which_another_stood_in_was_not_consulted() {
    let trial = &run_plan("late-reply");
    let cause = Report::new(trial).cause().unwrap();
    assert!(cause.contains("read #5 consulted n1, which lacked it"), "{cause}");
}

#[test]
fn a_fix_is_not_charged_for_the_writes_that_its_control_added() {
    let trial @ Trial { case, .. } = &run_plan("write-after-blackout");
    let context = ReportContext::of_trial(trial);
    let control = Control::run(&context, case.on_variant("quorum").unwrap()).unwrap();
    assert_eq!(control.price, Price::Nothing);
}

#[test]
fn an_account_has_both_messages_that_delivered_one_visit() {
    let trial = &run_plan("counted-twice");
    let context = ReportContext::of_trial(trial);
    let messages = &context.account().unwrap().messages;

    let links = messages.iter().map(|message| [message.from, message.to].map(|host| host_name(&context, host)));
    let senders: Vec<&str> = links.filter(|[_, to]| *to == "n5").map(|[from, _]| from).collect();
    assert_eq!(senders, ["n4", "n2", "clients"]);
}

#[test]
fn a_control_is_evidence_for_a_fix_only_if_the_violated_checker_decides() {
    let trial @ Trial { case, .. } = &run_plan("no-job-added");
    let report = Report::new(trial);
    let context = report.context();

    // The checker of the jobs has nothing to decide, but the process is running.
    let mut fixed = case.on_variant("supervisor").unwrap();
    assert_eq!(Trial::run(fixed.clone()).unwrap().results.overall, Overall::Unknown);
    assert!(Control::run(&context, fixed.clone()).is_some());
    assert!(report.summary().iter().any(|(label, text)| *label == "Fix" && text.contains("cause no violation")));

    // Without the final lookup, the control cannot show that the process is lost, so it gets that lookup.
    fixed.plan.clear_final_ops();
    let control = Control::run(&context, fixed).unwrap();
    assert_ne!(control.case.finale, []);
    assert_eq!(Trial::run(control.case).unwrap().results.overall, Overall::Valid);
}

#[test]
fn a_node_that_lost_its_disk_has_restarted() {
    let Trial { recording, results, .. } = run_plan("lost-disk");
    let reads = recording.history.events().filter(|event| event.f == "read" && event.kind == Kind::Ok);
    assert_eq!(reads.map(|read| read.value.to_string()).collect::<Vec<_>>(), ["1", "0"]);
    assert!(results.verdicts.iter().any(|result| result.checker == "monotonic"));
    assert!(results.evidence().all(|(checker, _)| checker != "monotonic"));
}

#[test]
fn a_host_that_reports_no_values_is_not_called_empty() {
    let mut trial = run_plan("no-copy-left");
    let cause = |trial: &Trial| {
        let trial = trial.clone();
        let report = Report::new(&trial);
        report.heading() + &report.cause().unwrap()
    };
    assert!(cause(&trial).starts_with("Lost write") && cause(&trial).contains("only redis held"));

    trial.recording.annotations.storage.reporting_hosts.clear();
    assert!(cause(&trial).starts_with("Stale read") && cause(&trial).contains("while redis held"));
}

#[test]
fn the_events_of_a_ping_omit_the_heartbeats() {
    let (trial, _) = &find_failing_run("ping-pong-volatile", "ping", "crash");
    let markdown = Report::new(trial).markdown();
    let (_, table) = markdown.split_once("Events in chronological order").unwrap();
    let rows: String = table.lines().skip(2).take_while(|row| row.starts_with('|')).collect();
    assert!(rows.contains("sends add") && !rows.contains("beat known"), "{rows}");
}

#[test]
fn a_summary_names_the_deciding_event() {
    for (name, expected) in [
        ("cache-fill", "n1 cached \"…/k0/0\" for #2"),
        ("two-shards", "At 1.420 s, #5 found \"…/g1/1\" under \"DBXsqA\" at n2"),
        ("two-shards", "At 1.425 s, n2 stored \"…/g1/3\" under \"DBXsqA\" for #4"),
        ("lost-vote", "n3 and n4 prepared #6. At 1.550 s, n1, n3 and n4 lost power"),
        ("stand-ins", "n3 stood in for n1 and n2 in the quorum of #3"),
        ("concurrent-swaps", "and \"…/g1/3\" under \"n__bXQ\" at n3. At 1.601 s, n3 decided to commit #6"),
        ("any-leader", "Lost write:"),
        ("wall-clock-pause", "leader/voter.rs"),
        ("delayed-original", "stored a count of 1 for #4, after the INCR request that n2 had sent at 5.145 s"),
        ("repeated-create", "later but was rejected because it found the old value"),
        ("repeated-create", "With `versions=timestamp`"),
        ("repeated-create", "Lost write:"),
    ] {
        let trial = &run_plan(name);
        let report = Report::new(trial);
        let text: String = report
            .summary()
            .into_iter()
            .map(|(_, line)| line)
            .chain([report.heading()])
            .chain(report.cause())
            .collect();
        assert!(text.contains(expected), "{name}: {text}");
    }
}
