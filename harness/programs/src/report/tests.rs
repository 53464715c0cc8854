//! Tests of the sentences about real programs, on hand-written recordings.

use std::collections::BTreeMap;
use std::time::Duration;

use netsplit_checker::{Actor, Event, Evidence, History, Kind, Value, Verdict};
use netsplit_core::judge::{CheckerResult, Effect, Overall, Results, check_run};
use netsplit_core::pipeline::Trial;
use netsplit_core::plan::Config;
use netsplit_core::plan::case::Case;
use netsplit_core::recording::Recording;
use netsplit_core::recording::log::LogLine;
use netsplit_core::registry::Registry;
use netsplit_core::report::Report;
use netsplit_core::report::context::ReportContext;
use netsplit_nemesis::{CutKind, Fault, Step};
use netsplit_runtime::net::message_log::{Message, MessageEvent, MessageLog};

use super::cause;
use crate::servers::BUILT_IN_CLUSTERS;

/// Builds a history from `(time in ms, process, kind, function, value)` tuples. Every event is for key `a` on node n1.
fn build_history(events: &[(u64, u64, Kind, &str, Value)]) -> History {
    let key = &Value::from("a");
    let events = (0..).zip(events).map(|(index, (time_ms, process, kind, f, value))| Event {
        index,
        time: Duration::from_millis(*time_ms),
        node: Some("n1"),
        key,
        value,
        ..Event::new(Actor::Process(*process), *kind, f)
    });
    events.collect()
}

/// Returns a run of a built-in server on two nodes. It has one effective fault, which its plan does not list.
fn sample_run(server_name: &str, history: History, verdict: Verdict) -> Trial {
    let server = BUILT_IN_CLUSTERS.iter().find(|server| server.name == server_name).unwrap();
    let registry = Registry::builtin().with_cluster(&server.cluster());
    let config = Config { nemesis: "crash".into(), ..Config::for_first_system(&registry).unwrap() };
    let mut case = Case::generate(7, &config, &registry).unwrap();
    case.plan.nodes.truncate(2);
    case.plan.schedule.clear();

    let recording = Recording { history, ..Recording::default() };
    let hits = BTreeMap::from([("operations interrupted".to_owned(), 3)]);
    let results = Results {
        overall: if verdict.is_invalid() { Overall::Invalid } else { Overall::Valid },
        verdicts: vec![CheckerResult { checker: "linearizable".into(), verdict }],
        vacuous: None,
        effects: vec![Effect { step: 1, fault: "crash n1".into(), window_ms: (400, 600), hits }],
        simulated: Duration::from_millis(2500),
        ..check_run(&case, &recording)
    };
    Trial::new(case, recording, results)
}

fn failed_run(history: History, evidence: Evidence) -> Trial {
    sample_run("etcd", history, Verdict::Invalid(vec![evidence]))
}

/// Returns a run with two writes and a read at n1 that returns the older value.
fn stale_read_after_two_writes() -> Trial {
    let history = build_history(&[
        (100, 1, Kind::Invoke, "write", Value::from("old")),
        (120, 1, Kind::Ok, "write", Value::from("old")),
        (130, 2, Kind::Invoke, "write", Value::from("new")),
        (140, 2, Kind::Ok, "write", Value::from("new")),
        (200, 3, Kind::Invoke, "read", Value::Nil),
        (220, 3, Kind::Ok, "read", Value::from("old")),
    ]);
    let evidence =
        Evidence { anomaly: "stale-read".into(), operations: vec![0, 2, 4], culprit: Some(4), ..Evidence::default() };
    failed_run(history, evidence)
}

#[test]
fn reports_the_shared_database_for_nodes_without_direct_contact() {
    let config = Config { nemesis: "none".into(), time_limit: Duration::from_secs(1), ..Config::default() };
    let trial = Trial::run(Case::generate(0, &config, &Registry::builtin()).unwrap()).unwrap();
    let context = ReportContext::of_trial(&trial);
    assert_eq!(
        cause::describe_data_flow(&context, "n1", "n2", Duration::ZERO, context.end).as_deref(),
        Some("n1 and n2 never contacted each other, but both had connections with redis.")
    );
    assert_eq!(cause::describe_data_flow(&context, "redis", "n2", Duration::ZERO, context.end), None);
}

#[test]
fn a_stale_read_is_blamed_on_a_partition_only_if_the_partition_spans_the_read() {
    let cause = |end_ms: u64| {
        let mut sample = stale_read_after_two_writes();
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
        let mut sample = stale_read_after_two_writes();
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
fn the_cause_for_a_built_in_server_names_the_last_leader_and_a_timeout() {
    let mut sample = stale_read_after_two_writes();
    let lines = [(10, "n1", "a1 became leader"), (50, "n2", "b2 became leader"), (135, "n1", "timed out")];
    sample.recording.log =
        lines.into_iter().map(|(ms, host, text)| LogLine { time: Duration::from_millis(ms), host, text }).collect();
    let cause = program_cause(&sample);
    assert!(cause.starts_with("n2 logged at 0.050 s that it had become the leader. "), "{cause}");
    assert!(cause.contains("n1 logged `timed out` at 0.135 s, while #2 was in progress."), "{cause}");
}

fn program_cause(sample: &Trial) -> String {
    let steps = cause::steps(&ReportContext::of_trial(sample));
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
    let mut sample = failed_run(history, evidence);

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

#[test]
fn expected_line_does_not_attribute_a_guarantee_to_a_built_in_server() {
    for (server_name, expected_suffix) in [
        ("etcd-serializable", "checked for linearizability, which this configuration does not guarantee."),
        ("redis-sentinel", "checked for linearizability, which this configuration does not guarantee."),
        ("etcd", "checked for linearizability."),
    ] {
        let summary =
            Report::new(&sample_run(server_name, stale_read_after_two_writes().recording.history, Verdict::VALID))
                .summary();
        let (_, expected_line) = summary.iter().find(|(label, _)| *label == "Expected").unwrap();
        assert!(expected_line.ends_with(expected_suffix), "{expected_line}");
    }
}
