//! A cause is named when it was tried: the sentences of a report against the records of the runs that were made.

use std::collections::BTreeMap;
use std::time::Duration;

use netsplit_checker::{History, Kind};
use netsplit_nemesis::{Fault, Step};

use super::{Sample, invalid};
use crate::Report;
use crate::judge::Overall;
use crate::judge::experiment::{Change, Experiment};
use crate::pipeline::Trial;
use crate::plan::Plan;
use crate::shrink::{Options, shrink};
use crate::tests::found::found;

fn said(sample: &Sample, name: &str) -> Option<String> {
    sample.report().summary().into_iter().find(|(known, _)| *known == name).map(|(_, line)| line)
}

fn tried(step: u32, change: Change, shows: bool) -> Experiment {
    Experiment { step: Some(step), change, shows, overall: if shows { Overall::Invalid } else { Overall::Valid } }
}

#[test]
fn no_fault_is_called_a_cause_unless_the_run_was_made_without_it() {
    let mut sample = invalid("http://a");
    let fault = Fault::Crash { hosts: vec!["n1".to_owned().into()] };
    sample.case.plan.schedule = vec![Step { id: 1, at_ms: 400, lasts_ms: 200, mid_sync: false, fault }];
    let untried = said(&sample, "Trigger").expect("a failing run has a trigger");
    assert!(!untried.contains("n1") && untried.contains("netsplit shrink"), "{untried}");
    sample.results.experiments = vec![tried(1, Change::Without, true)];
    let spared = said(&sample, "Trigger").expect("a failing run has a trigger");
    assert!(!spared.contains("n1"), "{spared}");
    sample.results.experiments = vec![
        tried(1, Change::Without, false),
        tried(1, Change::Shorter { lasts_ms: 50 }, false),
        tried(1, Change::Shorter { lasts_ms: 60 }, true),
    ];
    let needed = said(&sample, "Trigger").expect("a failing run has a trigger");
    assert_eq!(needed, "From 0.400 s to 0.600 s, n1 was down after a crash. Without this fault, no read is stale.");
    for text in sample.everywhere() {
        assert!(
            text.contains("Each experiment repeats the run") && text.contains("fault removed: crash of n1"),
            "{text}"
        );
    }
}

#[test]
fn a_run_that_goes_wrong_in_another_way_is_not_said_to_go_well() {
    let mut sample = invalid("http://a");
    for (overall, instead) in
        [(Overall::Liveness, "nodes fail to recover"), (Overall::Invalid, "a different violation")]
    {
        sample.results.experiments = vec![Experiment { overall, ..tried(1, Change::Without, false) }];
        let why = said(&sample, "Trigger").expect("a failing run has a trigger");
        assert!(why.contains(instead) && !why.contains("no read is stale"), "{why}");
    }
}

#[test]
fn slow_disks_are_called_a_cause_when_the_run_was_made_with_usual_ones() {
    let (trial, signature) = found("mailbox-resend", "mail", "uneven-disks");
    let why = |Trial { case, recording, results }: &Trial| {
        let lines = Report { case, recording, results, replay: "", frequency: None }.summary();
        lines.into_iter().find(|(name, _)| *name == "Trigger").expect("an invalid run has a trigger").1
    };
    assert!(why(&trial).ends_with("Normal disks were not tested."), "{}", why(&trial));
    let options = Options { jobs: 2, budget: Duration::from_hours(1), stop: &|| false, progress: &|_, _| () };
    let small = shrink(trial, &signature, &options).expect("the run needs no external program").trial;
    assert!(why(&small).ends_with("With normal disks, no violation occurs."), "{}", why(&small));
    let usual = Plan { syncs_ms: BTreeMap::new(), ..small.case.plan.clone() };
    let usual =
        Trial::of(small.case.with(usual).expect("the plan is valid")).expect("the run needs no external program");
    assert_eq!(usual.signatures(), []);
}

#[test]
fn a_cure_that_holds_by_not_answering_says_so() {
    let (trial, signature) = found("quorum-sloppy", "retarget", "partition");
    let options = Options { jobs: 2, budget: Duration::from_hours(1), stop: &|| false, progress: &|_, _| () };
    let Trial { case, recording, results } =
        shrink(trial, &signature, &options).expect("the run needs no external program").trial;
    let text = Report { case: &case, recording: &recording, results: &results, replay: "", frequency: None }.markdown();
    let cured =
        Trial::of(case.on_variant("quorum").expect("the variant exists")).expect("the run needs no external program");
    let acknowledged = |history: &History| history.events.iter().filter(|event| event.kind == Kind::Ok).count();
    assert!(acknowledged(&cured.recording.history) < acknowledged(&recording.history), "a minority is refused");
    assert!(text.contains(" is not acknowledged there ("), "{text}");
}

/// Ordinary runs of systems that leave a rule out: each is made here once more without the cause that is named.
#[test]
fn without_a_named_cause_the_anomaly_is_gone() {
    let runs = [
        ("redis-failover", "set", "partition"),
        ("redis-everysec", "set", "power-loss"),
        ("raft-stale-read", "register", "partition,crash"),
        ("groups-no-monitor", "presence", "crash"),
        ("redis-stale-cache", "register", "partition"),
    ];
    let mut causes = 0;
    for (system, workload, nemesis) in runs {
        let (trial, signature) = found(system, workload, nemesis);
        let options = Options { jobs: 2, budget: Duration::from_hours(1), stop: &|| false, progress: &|_, _| () };
        let Trial { case, recording, results } =
            shrink(trial, &signature, &options).expect("the run needs no external program").trial;
        let report = Report { case: &case, recording: &recording, results: &results, replay: "", frequency: None };
        let lines = report.summary();
        let why = &lines.iter().find(|(name, _)| *name == "Trigger").expect("an invalid run has a trigger").1;
        let shows = |plan| {
            let trial = Trial::of(case.with(plan).expect("the smaller plan is valid"))
                .expect("the run needs no external program");
            trial.signatures().contains(&signature)
        };
        assert_eq!(case.schedule.is_empty(), why.contains("No fault is needed"), "{why}");
        for step in &case.schedule {
            let name = &results
                .effects
                .iter()
                .find(|effect| effect.step == step.id)
                .expect("every fault has an effect record")
                .fault;
            let mut plan = case.plan.clone();
            plan.schedule.retain(|other| other.id != step.id);
            assert!(
                (why.contains("Without this fault") || why.contains("If any one of these faults")) && !shows(plan),
                "{name}: {why}"
            );
            causes += 1;
        }
    }
    assert!(causes >= 3, "{causes} causes were named");
}

#[test]
fn faults_that_were_shrunk_away_excuse_nothing() {
    let (Trial { mut case, recording, results }, _) = found("redis-stale-cache", "register", "none");
    // As a search leaves it: drawn for a nemesis, and without any of its faults.
    case.plan.nemesis = "reordering".into();
    assert!(case.is_beyond());
    let text = Report { case: &case, recording: &recording, results: &results, replay: "", frequency: None }.markdown();
    assert!(text.starts_with("# Stale read: redis-stale-cache returned a value that had been overwritten"), "{text}");
    assert!(!text.contains("does not guarantee") && !text.contains("outside its guarantees"), "{text}");
}
