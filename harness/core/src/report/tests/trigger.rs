//! Tests that a report names a fault as the trigger only if an experiment confirmed it.

use netsplit_nemesis::{Fault, Step};

use crate::judge::Overall;
use crate::judge::experiment::{Change, Experiment};
use crate::report::Report;
use crate::report::tests::failing_run::find_failing_run;
use crate::report::tests::{SampleRun, invalid_run};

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
fn faults_removed_by_shrinking_do_not_excuse_a_violation() {
    let (mut trial, _) = find_failing_run("redis-stale-cache", "register", "none");
    // Mimic a shrunk plan, which still names its nemesis but has none of the nemesis's faults.
    trial.case.plan.nemesis = "reordering".into();
    assert!(trial.case.has_unclaimed_faults());
    let text = Report::new(&trial).markdown();
    assert!(text.starts_with("# Stale read: redis-stale-cache returned a value that had been overwritten"), "{text}");
    assert!(!text.contains("does not guarantee") && !text.contains("outside its guarantees"), "{text}");
}
