//! Tests that a report names a fault as the trigger only if an experiment confirmed it.

use std::collections::BTreeMap;
use std::time::Duration;

use netsplit_checker::{History, Kind};
use netsplit_nemesis::{Fault, Step};

use super::{SampleRun, invalid_run};
use crate::Report;
use crate::judge::Overall;
use crate::judge::experiment::{Change, Experiment};
use crate::pipeline::Trial;
use crate::plan::Plan;
use crate::shrink::{Options, shrink};
use crate::tests::failing_run::find_failing_run;

fn summary_line(sample: &SampleRun, label: &str) -> Option<String> {
    sample.report().summary().into_iter().find(|(line_label, _)| *line_label == label).map(|(_, line)| line)
}

fn experiment(step: u32, change: Change, reproduces: bool) -> Experiment {
    Experiment {
        step: Some(step),
        change,
        shows: reproduces,
        overall: if reproduces { Overall::Invalid } else { Overall::Valid },
    }
}

#[test]
fn a_fault_is_blamed_only_after_a_run_without_it() {
    let mut sample = invalid_run("http://a");
    let fault = Fault::Crash { hosts: vec!["n1".to_owned().into()] };
    sample.case.plan.schedule = vec![Step { id: 1, at_ms: 400, lasts_ms: 200, mid_sync: false, fault }];
    let untested_trigger = summary_line(&sample, "Trigger").expect("a failing run has a trigger");
    assert!(!untested_trigger.contains("n1") && untested_trigger.contains("netsplit shrink"), "{untested_trigger}");
    sample.results.experiments = vec![experiment(1, Change::Without, true)];
    let unneeded_fault_trigger = summary_line(&sample, "Trigger").expect("a failing run has a trigger");
    assert!(!unneeded_fault_trigger.contains("n1"), "{unneeded_fault_trigger}");
    sample.results.experiments = vec![
        experiment(1, Change::Without, false),
        experiment(1, Change::Shorter { lasts_ms: 50 }, false),
        experiment(1, Change::Shorter { lasts_ms: 60 }, true),
    ];
    let needed_fault_trigger = summary_line(&sample, "Trigger").expect("a failing run has a trigger");
    assert_eq!(
        needed_fault_trigger,
        "From 0.400 s to 0.600 s, n1 was down after a crash. Without this fault, no read is stale."
    );
    for text in sample.render_all_formats() {
        assert!(
            text.contains("Each experiment repeats the run") && text.contains("fault removed: crash of n1"),
            "{text}"
        );
    }
}

#[test]
fn an_experiment_that_fails_differently_is_not_reported_as_passing() {
    let mut sample = invalid_run("http://a");
    for (overall, expected) in
        [(Overall::Liveness, "nodes fail to recover"), (Overall::Invalid, "a different violation")]
    {
        sample.results.experiments = vec![Experiment { overall, ..experiment(1, Change::Without, false) }];
        let trigger = summary_line(&sample, "Trigger").expect("a failing run has a trigger");
        assert!(trigger.contains(expected) && !trigger.contains("no read is stale"), "{trigger}");
    }
}

#[test]
fn slow_disks_are_blamed_only_after_a_run_with_normal_disks() {
    let (trial, signature) = find_failing_run("mailbox-resend", "mail", "uneven-disks");
    let trigger_line = |Trial { case, recording, results }: &Trial| {
        let lines = Report { case, recording, results, replay: "", frequency: None }.summary();
        lines.into_iter().find(|(name, _)| *name == "Trigger").expect("an invalid run has a trigger").1
    };
    assert!(trigger_line(&trial).ends_with("Normal disks were not tested."), "{}", trigger_line(&trial));
    let options = Options { jobs: 2, budget: Duration::from_hours(1), stop: &|| false, progress: &|_, _| () };
    let shrunk_trial = shrink(trial, &signature, &options).expect("the run needs no external program").trial;
    assert!(
        trigger_line(&shrunk_trial).ends_with("With normal disks, no violation occurs."),
        "{}",
        trigger_line(&shrunk_trial)
    );
    let normal_disk_plan = Plan { syncs_ms: BTreeMap::new(), ..shrunk_trial.case.plan.clone() };
    let normal_disk_run = Trial::run(shrunk_trial.case.with_plan(normal_disk_plan).expect("the plan is valid"))
        .expect("the run needs no external program");
    assert_eq!(normal_disk_run.signatures(), []);
}

#[test]
fn reports_a_fix_that_passes_by_rejecting_requests() {
    let (trial, signature) = find_failing_run("quorum-sloppy", "retarget", "partition");
    let options = Options { jobs: 2, budget: Duration::from_hours(1), stop: &|| false, progress: &|_, _| () };
    let Trial { case, recording, results } =
        shrink(trial, &signature, &options).expect("the run needs no external program").trial;
    let text = Report { case: &case, recording: &recording, results: &results, replay: "", frequency: None }.markdown();
    let fixed_trial =
        Trial::run(case.on_variant("quorum").expect("the variant exists")).expect("the run needs no external program");
    let count_acknowledged = |history: &History| history.events.iter().filter(|event| event.kind == Kind::Ok).count();
    assert!(
        count_acknowledged(&fixed_trial.recording.history) < count_acknowledged(&recording.history),
        "a minority is refused"
    );
    assert!(text.contains(" is not acknowledged there ("), "{text}");
}

/// Shrinks failing runs of systems with a known weakness, and then repeats each run without each fault that the report
/// names as a trigger.
#[test]
fn removing_a_reported_trigger_removes_the_anomaly() {
    let scenarios = [
        ("redis-failover", "set", "partition"),
        ("redis-everysec", "set", "power-loss"),
        ("raft-stale-read", "register", "partition,crash"),
        ("groups-no-monitor", "presence", "crash"),
        ("redis-stale-cache", "register", "partition"),
    ];
    let mut trigger_count = 0;
    for (system, workload, nemesis) in scenarios {
        let (trial, signature) = find_failing_run(system, workload, nemesis);
        let options = Options { jobs: 2, budget: Duration::from_hours(1), stop: &|| false, progress: &|_, _| () };
        let Trial { case, recording, results } =
            shrink(trial, &signature, &options).expect("the run needs no external program").trial;
        let report = Report { case: &case, recording: &recording, results: &results, replay: "", frequency: None };
        let lines = report.summary();
        let trigger = &lines.iter().find(|(label, _)| *label == "Trigger").expect("an invalid run has a trigger").1;
        let reproduces = |plan| {
            let trial = Trial::run(case.with_plan(plan).expect("the smaller plan is valid"))
                .expect("the run needs no external program");
            trial.signatures().contains(&signature)
        };
        assert_eq!(case.schedule.is_empty(), trigger.contains("No fault is needed"), "{trigger}");
        for step in &case.schedule {
            let fault_name = &results
                .effects
                .iter()
                .find(|effect| effect.step == step.id)
                .expect("every fault has an effect record")
                .fault;
            let mut plan = case.plan.clone();
            plan.schedule.retain(|other_step| other_step.id != step.id);
            assert!(
                (trigger.contains("Without this fault") || trigger.contains("If any one of these faults"))
                    && !reproduces(plan),
                "{fault_name}: {trigger}"
            );
            trigger_count += 1;
        }
    }
    assert!(trigger_count >= 3, "{trigger_count} causes were named");
}

#[test]
fn faults_removed_by_shrinking_do_not_excuse_a_violation() {
    let (Trial { mut case, recording, results }, _) = find_failing_run("redis-stale-cache", "register", "none");
    // Mimic a shrunk plan, which still names its nemesis but has none of the nemesis's faults.
    case.plan.nemesis = "reordering".into();
    assert!(case.has_unclaimed_faults());
    let text = Report { case: &case, recording: &recording, results: &results, replay: "", frequency: None }.markdown();
    assert!(text.starts_with("# Stale read: redis-stale-cache returned a value that had been overwritten"), "{text}");
    assert!(!text.contains("does not guarantee") && !text.contains("outside its guarantees"), "{text}");
}
