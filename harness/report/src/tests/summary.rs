//! Tests of the summary at the top of a report.

use netsplit_runtime::net::message_log::{Message, MessageEvent, MessageLog};
use netsplit_runtime::node::monitor::states::{NodeState, StateChange};

use super::*;
use crate::facts::context::ReportContext;
use crate::pipeline::Trial;
use crate::plan::Config;
use crate::sentences::{anomaly, programs};
use netsplit_programs::servers::BUILT_IN_CLUSTERS;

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
fn a_stale_read_is_blamed_on_a_partition_only_if_the_partition_spans_the_read() {
    let cause = |end_ms: u64| {
        let mut sample = stale_read_after_two_writes(130);
        let etcd = BUILT_IN_CLUSTERS.iter().find(|server| server.name == "etcd").unwrap();
        sample.case.plan.cluster = Some(etcd.cluster());
        for position in 4..sample.recording.history.len() {
            sample.recording.history.set_node(position, Some("n2"));
        }
        let fault = Fault::Cut { sides: vec![vec!["n1".into()], vec!["n2".into()]], kind: CutKind::Drop };
        sample.case.plan.schedule = vec![Step { id: 1, at_ms: 125, lasts_ms: end_ms - 125, mid_sync: false, fault }];
        sample.results.effects[0].window_ms = (125, end_ms);
        program_cause(&sample)
    };
    let conclusion = "During #4, n2 could not reach n1, which had already acknowledged the newer value in #2.";
    assert!(cause(300).ends_with(conclusion), "{}", cause(300));
    assert!(!cause(210).contains("could not reach"), "{}", cause(210));
}

#[test]
fn a_node_that_relied_on_an_unreachable_peer_responded_from_its_own_state() {
    let cause = |delivery_times_ms: &[u64]| {
        let mut sample = stale_read_after_two_writes(130);
        let etcd = BUILT_IN_CLUSTERS.iter().find(|server| server.name == "etcd").unwrap();
        sample.case.plan.cluster = Some(etcd.cluster());
        let fault = Fault::Cut { sides: vec![vec!["n1".into()], vec!["n2".into()]], kind: CutKind::Drop };
        sample.case.plan.schedule = vec![Step { id: 1, at_ms: 150, lasts_ms: 150, mid_sync: false, fault }];
        sample.results.effects[0].window_ms = (150, 300);
        let delivery_from_n2 = |time_ms: &u64| Message {
            time_ns: time_ms * 1_000_000,
            from: 1,
            to: 0,
            port: 4000,
            dialled: false,
            what: MessageEvent::Deliver,
            size_bytes: 10,
        };
        let messages = delivery_times_ms.iter().map(delivery_from_n2).collect();
        sample.recording.record = MessageLog { hosts: vec!["n1".into(), "n2".into()], messages };
        program_cause(&sample)
    };
    let text = cause(&[135, 310]);
    assert!(text.contains("n1 served read #4 (response received at 0.220 s)."), "{text}");
    assert!(text.contains("n1 received data from n2 during #2. During #4, n1 could not reach n2"), "{text}");
    for delivery_times_ms in [&[310][..], &[135, 210, 310]] {
        assert!(!cause(delivery_times_ms).contains("own outdated state"), "{delivery_times_ms:?}");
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
        assert_eq!(anomaly::found_no_value_after_a_read(&ReportContext::new(&sample.report()), &evidence), expected);
    }
}

#[test]
fn log_lines_share_a_row_only_if_they_have_the_same_time() {
    let mut sample = invalid_run("http://a");
    let lines = [("0.110", "n1"), ("0.110", "n2"), ("0.140", "n3")];
    sample.recording.log = lines.map(|(time, node)| format!("    {time}s {node}  INFO follows n4\n")).concat();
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
    let Trial { case, recording, results } = &Trial::run(case).unwrap();
    let lines = Report { case, recording, results, replay: "", frequency: None }.summary();
    let (_, text) = lines.iter().find(|(label, _)| *label == "Cause").unwrap();
    assert!(text.contains("n1, n2, n3, n4 and n5 lost power, holding \"…/1\" (not synced)"), "{text}");
    assert!(text.contains("n1, n2, n3, n4 and n5 restarted, holding no value"), "{text}");
}

#[test]
fn the_cause_for_a_built_in_server_names_the_last_leader_and_a_timeout() {
    let mut sample = stale_read_after_two_writes(130);
    let etcd = BUILT_IN_CLUSTERS.iter().find(|server| server.name == "etcd").unwrap();
    sample.case.plan.cluster = Some(etcd.cluster());
    let lines =
        [("0.010", "n1", "a1 became leader"), ("0.050", "n2", "b2 became leader"), ("0.135", "n1", "timed out")];
    sample.recording.log = lines.map(|(time, node, text)| format!("    {time}s {node}  INFO {text}\n")).concat();
    let cause = program_cause(&sample);
    assert!(cause.starts_with("n2 logged at 0.050 s that it had become the leader. "), "{cause}");
    assert!(cause.contains("n1 logged `timed out` at 0.135 s, while #2 was in progress."), "{cause}");
}

fn program_cause(sample: &SampleRun) -> String {
    let steps = programs::cause::steps(&ReportContext::new(&sample.report()));
    steps.into_iter().map(|step| step.text).collect::<Vec<_>>().join(" ")
}

#[test]
fn a_cause_names_the_faults_between_the_last_good_read_and_the_first_bad_read() {
    let mut events = vec![(100, 1, Kind::Invoke, "write", "a".into()), (110, 1, Kind::Ok, "write", "a".into())];
    for (time, result) in [(1000, Value::from("a")), (1400, Value::Nil), (1900, Value::Nil)] {
        events.extend([(time, 1, Kind::Invoke, "read", Value::Nil), (time + 10, 1, Kind::Ok, "read", result)]);
    }
    let history = build_history(&events);
    let evidence = Evidence { anomaly: "lost".into(), operations: vec![0, 6], culprit: Some(6), ..Evidence::default() };
    let results = build_results(&history, Overall::Invalid, Verdict::Invalid(vec![evidence]));
    let mut sample = SampleRun::new(history, results);
    sample.case.plan.cluster = Some(BUILT_IN_CLUSTERS[0].cluster());

    let effect = sample.results.effects.remove(0);
    for (id, at_ms) in (0..).zip([200, 400, 600, 800, 1200, 1600]) {
        let fault = Fault::Crash { hosts: vec!["n1".to_owned().into()] };
        sample.case.plan.schedule.push(Step { id, at_ms, lasts_ms: 50, mid_sync: false, fault });
        sample.results.effects.push(Effect { step: id, window_ms: (at_ms, at_ms + 50), ..effect.clone() });
    }

    let cause = program_cause(&sample);
    let (_, turn) = cause.split_once("The last good read, #2,").expect(&cause);
    assert!(turn.split_once("The first bad read, #4,").expect(&cause).0.contains("killed at 1.200 s"), "{cause}");
}
