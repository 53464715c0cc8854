//! Tests that the figures of a report match the recorded run.

use netsplit_nemesis::{Skew, Target};
use netsplit_runtime::node::monitor::states::{NodeState, StateChange};

use super::*;
use crate::plan::Delay;

/// Returns a log in which a client sends a request to n1 at 100 ms and receives the response at 120 ms. A second
/// request at 130 ms is lost.
pub(super) fn log_with_one_lost_message() -> MessageLog {
    let make_message = |time_ms: u64, from, to, is_from_client, event, size_bytes| Message {
        time_ns: time_ms * 1_000_000,
        from,
        to,
        port: 4000,
        dialled: is_from_client,
        what: event,
        size_bytes,
    };
    let messages = vec![
        make_message(100, 0, 1, true, MessageEvent::Send, 70),
        make_message(105, 0, 1, true, MessageEvent::Deliver, 70),
        make_message(110, 1, 0, false, MessageEvent::Send, 30),
        make_message(120, 1, 0, false, MessageEvent::Deliver, 10),
        make_message(120, 1, 0, false, MessageEvent::Deliver, 20),
        make_message(130, 0, 1, true, MessageEvent::Send, 71),
    ];
    MessageLog { hosts: vec!["clients".into(), "n1".into()], messages }
}

#[test]
fn the_diagram_shows_lost_and_delayed_messages() {
    let mut sample = invalid_run("http://a");
    sample.recording.record = log_with_one_lost_message();
    sample.case.plan.latencies = vec![Latency { a: "n1".into(), b: "clients".into(), ms: Delay::Fixed(5) }];
    let page = sample.html();
    // The number of points and the number of marks tell an arrow from a message that ends or waits on its way.
    let arrows = |page: &str| -> Vec<(usize, usize)> {
        let groups = page.split("<g class=\"message").skip(1).map(|rest| rest.split_once("</g>").unwrap().0);
        groups
            .map(|group| (attribute_values(group, "points")[0].split(' ').count(), group.matches("<path").count()))
            .collect()
    };
    assert_eq!(arrows(&page), [(2, 1), (2, 1), (3, 0)]);
    assert!(!page.contains("class=\"message lost"));

    let partition_schedule = |kind, at_ms| {
        let sides = vec![vec!["n1".to_owned()], vec!["clients".to_owned()]];
        vec![Step { id: 0, at_ms, lasts_ms: 20, mid_sync: false, fault: Fault::Cut { kind, sides } }]
    };
    sample.case.plan.schedule = partition_schedule(CutKind::Drop, 125);
    let blockage = Duration::from_millis(125)..Duration::from_millis(145);
    sample.recording.annotations.causes.blockages.insert(("clients".into(), "n1".into()), vec![blockage]);
    assert!(sample.html().contains("class=\"message lost"));
    let messages = &mut sample.recording.record.messages;
    messages.push(Message { time_ns: 150_000_000, what: MessageEvent::Deliver, ..messages[5] });
    sample.case.plan.schedule = partition_schedule(CutKind::Stall, 125);
    assert_eq!(arrows(&sample.html())[2].1, 1);
    assert!(!sample.html().contains("class=\"message lost"));
}

#[test]
fn draws_an_indeterminate_write_to_the_end_of_the_axis() {
    let page = invalid_run("http://a").html();
    let bar = page.split("<rect class=\"bar info around").nth(1).expect("the unknown write has a bar");
    let numeric_attribute = |name: &str| -> u64 { attribute_values(bar, name)[0].parse().unwrap() };
    assert_eq!(
        numeric_attribute("x") + numeric_attribute("width"),
        crate::report::rendering::figures::axis::PLOT_RIGHT
    );
}

#[test]
fn the_diagram_accepts_a_label_that_is_wider_than_the_figure() {
    let mut sample = invalid_run("http://a");
    sample.recording.record = log_with_one_lost_message();
    for position in 0..sample.recording.history.len() {
        sample.recording.history.set_f(position, &"action ".repeat(30));
    }
    assert!(sample.html().contains("Message diagram"));
}

#[test]
fn the_legend_of_the_timeline_explains_its_vertical_lines() {
    let (mut sample, dotted_line) = (invalid_run("http://a"), "The dotted vertical line marks the end");
    assert!(!sample.html().contains(dotted_line));
    sample.case.plan.length_ms = 110;
    let page = sample.html();
    assert!(page.contains(dotted_line) && page.contains("The blue vertical line marks the event"));
}

#[test]
fn shows_clock_skew_as_a_chart_and_a_table() {
    let mut sample = invalid_run("http://a");
    assert!(!sample.html().contains("Clock skew over time"));
    let hosts = vec![Target::Host("n2".into())];
    let fault = Fault::Skew { hosts, clock: Skew::Jump(-40) };
    sample.case.plan.schedule = vec![Step { id: 0, at_ms: 500, lasts_ms: 700, mid_sync: false, fault }];
    let page = sample.html();
    assert!(page.contains("Clock skew over time"));
    let cells =
        ["n2</th>", "<td>0.500 s</td>", "<td>1.200 s</td>", "<td>is 40 ms behind</td>", "<td>40 ms behind</td>"];
    assert!(cells.iter().all(|cell| page.contains(cell)), "{page}");
    assert!(sample.report().markdown().contains("| n2 | 0.500 s | 1.200 s | is 40 ms behind | 40 ms behind |"));
}

/// Returns a run that ends with a read at each of two nodes. The reads return `responses`.
fn run_with_final_reads(responses: [&str; 2]) -> SampleRun {
    let mut events = vec![(100, 1, Kind::Invoke, "write", "x".into()), (120, 1, Kind::Ok, "write", "x".into())];
    for (process, response) in (2..).zip(responses) {
        events.push((2600, process, Kind::Invoke, "read", Value::Nil));
        events.push((2600 + 100 * process, process, Kind::Ok, "read", response.into()));
    }
    let mut history = build_history(&events);
    for position in 4..history.len() {
        history.set_node(position, Some("n2"));
    }
    let results = build_results(&history, Overall::Valid, Verdict::VALID);
    let mut sample = SampleRun::new(history, results);
    sample.case.plan.finale = vec![netsplit_workloads::Op::on("a", "read", &[])];
    sample
}

#[test]
fn reports_the_convergence_time_or_the_diverging_nodes() {
    for text in [run_with_final_reads(["x", "x"]).html(), run_with_final_reads(["x", "x"]).report().markdown()] {
        assert!(
            collapse_whitespace(&text)
                .contains("that were read returned the same final values. The last response arrived 900 ms after"),
            "{text}"
        );
    }
    let page = run_with_final_reads(["x", "y"]).html();
    assert!(page.contains("The nodes did not converge. The final reads at n2 differ from"), "{page}");
    assert!(page.contains("class=\"dots bad\" d=\"M"), "no dot is red");
    assert!(
        !valid_run().html().contains("Final reads at each node"),
        "a run without final reads must not have the chart"
    );
}

#[test]
fn does_not_claim_convergence_if_only_one_node_was_read() {
    let mut sample = run_with_final_reads(["x", "x"]);
    sample.recording.history = sample.recording.history.events().take(4).collect();
    sample.case.plan.finale_nodes = vec!["n1".into()];
    let text = collapse_whitespace(&sample.report().markdown());
    assert!(text.contains("Only n1 was read") && !text.contains("same final values"), "{text}");
}

#[test]
fn shows_the_role_and_stored_value_of_each_node_over_time() {
    let mut sample = invalid_run("x");
    let node_state = |time_ms, state| NodeState { at: Duration::from_millis(time_ms), node: "n1".into(), says: state };
    let stored_value_change = |key: &str, value: &str| StateChange::Holds(key.into(), Some(value.into()));
    let key = stale_read_evidence("x").key.trim_matches('"').to_owned();
    sample.recording.states = vec![
        node_state(0, StateChange::Role("leader, term 1".into())),
        node_state(0, stored_value_change("another", "unseen")),
        node_state(1, stored_value_change(&key, "https://old <b>")),
        node_state(1_000_000, StateChange::Nothing),
    ];
    let page = sample.html();
    let states = page.split("data-states=\"").nth(1).and_then(|rest| rest.split('"').next()).expect("n1 has a row");
    assert!(states.contains("[&quot;leader, term 1&quot;,&quot;…old &lt;b&gt;&quot;]"), "{states}");
    assert!(!page.contains("unseen"));
    sample.recording.states.clear();
    assert!(!sample.html().contains("stored value"), "an empty column must be omitted");
}
