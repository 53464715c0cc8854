//! Shrinks failing runs, and verifies the experiments that their reports cite.

use std::collections::BTreeMap;
use std::time::Duration;

use netsplit_checker::{History, Kind};
use netsplit_core::pipeline::Trial;
use netsplit_core::plan::Plan;
use netsplit_core::report::Report;
use netsplit_core::shrink::{Options, shrink};

use crate::failing_run::find_failing_run;

#[test]
fn slow_disks_are_blamed_only_after_a_run_with_normal_disks() {
    let (trial, signature) = find_failing_run("quorum-no-write-back", "retarget", "uneven-disks");
    let trigger_line = |trial: &Trial| {
        let lines = Report::new(trial).summary();
        lines.into_iter().find(|(name, _)| *name == "Trigger").expect("an invalid run has a trigger").1
    };
    assert!(trigger_line(&trial).contains("Normal disks were not tested. Run `"), "{}", trigger_line(&trial));
    let options = Options { jobs: 2, budget: Duration::from_hours(1), ..Options::default() };
    let shrunk_trial = shrink(trial, &signature, &options).expect("the run needs no external program").trial;
    assert!(
        trigger_line(&shrunk_trial).ends_with("With normal disks, no read is stale."),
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
    let options = Options { jobs: 2, budget: Duration::from_hours(1), ..Options::default() };
    let trial @ Trial { case, recording, .. } =
        &shrink(trial, &signature, &options).expect("the run needs no external program").trial;
    let text = Report::new(trial).markdown();
    let fixed_trial =
        Trial::run(case.on_variant("quorum").expect("the variant exists")).expect("the run needs no external program");
    let count_acknowledged = |history: &History| history.events().filter(|event| event.kind == Kind::Ok).count();
    assert!(
        count_acknowledged(&fixed_trial.recording.history) < count_acknowledged(&recording.history),
        "a minority is refused"
    );
    assert!(text.contains("it gives up availability: it does not serve"), "{text}");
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
        let options = Options { jobs: 2, budget: Duration::from_hours(1), ..Options::default() };
        let trial @ Trial { case, results, .. } =
            &shrink(trial, &signature, &options).expect("the run needs no external program").trial;
        let report = Report::new(trial);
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
