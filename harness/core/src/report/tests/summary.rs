//! Tests of the summary at the top of a report.

use netsplit_runtime::node::monitor::states::{NodeState, StateChange};

use super::*;
use crate::plan::Config;
use crate::recording::log::LogLine;
use crate::report::facts::context::ReportContext;
use crate::report::sentences::anomaly;
use crate::trial::Trial;

fn summary_line(sample: &SampleRun, label: &str) -> Option<String> {
    sample.report().summary().into_iter().find(|(line_label, _)| *line_label == label).map(|(_, line)| line)
}

/// Returns a run with two writes and a read at n1 that returns the older value. The second write starts at
/// `second_write_ms`.
fn stale_read_after_two_writes(second_write_ms: u64) -> SampleRun {
    let mut events = vec![
        (100, 1, Kind::Invoke, "write", Value::from("old")),
        (120, 1, Kind::Ok, "write", Value::from("old")),
        (second_write_ms, 2, Kind::Invoke, "write", Value::from("new")),
        (140, 2, Kind::Ok, "write", Value::from("new")),
        (200, 3, Kind::Invoke, "read", Value::Nil),
        (220, 3, Kind::Ok, "read", Value::from("old")),
    ];
    events.sort_by_key(|event| event.0);
    let history = build_history(&events);
    let operations = history.events().filter(|event| event.kind == Kind::Invoke).map(|event| event.index).collect();
    let evidence = Evidence { operations, culprit: Some(4), legal: vec!["\"new\"".into()], ..stale_read_evidence("a") };
    let results = build_results(&history, Overall::Invalid, Verdict::Invalid(vec![evidence]));
    let mut sample = SampleRun::new(history, results);
    let stored_state = |node: &str, value: &str| NodeState {
        at: Duration::from_millis(135),
        node: node.into(),
        says: StateChange::Holds("a".into(), Some(value.into())),
    };
    sample.recording.states = vec![stored_state("n1", "old"), stored_state("n2", "new")];
    sample
}

#[test]
fn no_value_is_called_the_newest_after_concurrent_writes() {
    for (second_write_ms, index) in [(130, 2), (110, 1)] {
        let cause = summary_line(&stale_read_after_two_writes(second_write_ms), "Cause").unwrap();
        let states = "while n1 held \"old\", and n2 held \"new\"";
        assert!(cause.contains(&format!("At 0.140 s, n1 acknowledged write #{index}, {states}.")), "{cause}");
        assert!(cause.ends_with(&format!("n1 responded to read #4, {states} (the deciding event).")), "{cause}");
    }
}

#[test]
fn a_read_without_a_value_is_distinguished_from_a_read_of_an_old_value() {
    for (response, expected) in [(Value::Nil, true), (Value::from("old"), false)] {
        let history = build_history(&[
            (100, 1, Kind::Invoke, "read", Value::Nil),
            (120, 1, Kind::Ok, "read", Value::from("new")),
            (130, 1, Kind::Invoke, "read", Value::Nil),
            (140, 1, Kind::Ok, "read", response),
        ]);
        let evidence = Evidence { operations: vec![0, 2], culprit: Some(2), ..stale_read_evidence("a") };
        let results = build_results(&history, Overall::Invalid, Verdict::Invalid(vec![evidence.clone()]));
        let sample = SampleRun::new(history, results);
        assert_eq!(anomaly::found_no_value_after_a_read(&ReportContext::of_trial(&sample), &evidence), expected);
    }
}

#[test]
fn log_lines_share_a_row_only_if_they_have_the_same_time() {
    let mut sample = invalid_run("http://a");
    let lines = [("0.110", "n1"), ("0.110", "n2"), ("0.140", "n3")];
    sample.recording.log = lines
        .into_iter()
        .map(|(time, host)| LogLine { time: Duration::from_secs_f64(time.parse().unwrap()), host, text: "follows n4" })
        .collect();
    let text = sample.report().markdown();
    assert!(
        text.contains("| 0.110 s | n1, n2 | follows n4 |") && text.contains("| 0.140 s | n3 | follows n4 |"),
        "{text}"
    );
}

#[test]
fn a_causality_violation_has_a_plain_title_and_lists_its_operations() {
    let mut sample = stale_read_after_two_writes(130);
    let Verdict::Invalid(evidence) = &mut sample.results.verdicts[0].verdict else { panic!("the sample is invalid") };
    evidence[0].anomaly = "WriteCORead".into();
    assert!(sample.report().heading().starts_with("Causality violation: "));
    let observed_line = summary_line(&sample, "Observed").unwrap();
    assert!(observed_line.ends_with("#4 at n1 (process 3) was read \"a\" → \"old\"."), "{observed_line}");
}

#[test]
fn nodes_that_stop_at_the_same_time_are_named_together() {
    let config = Config {
        system: "quorum-no-fsync".into(),
        workload: "set".into(),
        nemesis: "none".into(),
        time_limit: Duration::from_secs(1),
        ..Config::default()
    };
    let mut case = Case::generate(0, &config, &Registry::builtin()).unwrap();
    let fault =
        Fault::PowerLoss { hosts: case.nodes.iter().map(|node| node.clone().into()).collect(), torn_permille: 0 };
    let at_ms = case.length_ms - 200;
    case.plan.schedule = vec![Step { id: 1, at_ms, lasts_ms: 100, mid_sync: false, fault }];
    let trial = &Trial::run(case).unwrap();
    let lines = Report::new(trial).summary();
    let (_, text) = lines.iter().find(|(label, _)| *label == "Cause").unwrap();
    assert!(text.contains("n1, n2, n3, n4 and n5 lost power, holding \"…/1\" (not synced)"), "{text}");
    assert!(text.contains("n1, n2, n3, n4 and n5 restarted, holding no value"), "{text}");
}
