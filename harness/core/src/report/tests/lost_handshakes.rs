//! Tests that packet loss explains a connection attempt whose SYN or SYN-ACK it destroyed.

use std::time::Duration;

use netsplit_nemesis::{Fault, MessageFault, Step, Target};

use crate::plan::case::Case;
use crate::plan::{CLIENTS, Config};
use crate::registry::Registry;
use crate::report::Report;
use crate::report::facts::message_trace::{host_name, trace_messages};
use crate::trial::Trial;

#[test]
fn an_attempt_is_lost_if_and_only_if_its_first_handshake_fails() {
    let config = Config {
        system: "quorum".into(),
        workload: "set".into(),
        nemesis: "none".into(),
        nodes: 5,
        time_limit: Duration::from_secs(2),
        ..Config::default()
    };
    let mut case = Case::generate(0, &config, &Registry::builtin()).unwrap();
    let hosts = case.nodes.iter().cloned().map(Target::Host).collect();
    let fault = Fault::Weather { hosts, mishap: MessageFault::Loss, permille: 300 };
    case.plan.schedule = vec![Step { id: 0, at_ms: 0, lasts_ms: case.length_ms, mid_sync: false, fault }];

    let trial @ Trial { recording, .. } = &Trial::run(case).unwrap();
    let report = Report::new(trial);
    let context = report.context();
    let messages: Vec<_> = trace_messages(&context, |_, _| true).collect();
    let segments = &recording.annotations.causes.lost_segments;

    let mut lost_syn_ack_count = 0;
    for attempt in messages.iter().filter(|message| message.is_connection_attempt()) {
        let (client, server) = (host_name(&context, attempt.from), host_name(&context, attempt.to));
        // Only the clients have concurrent attempts on one link.
        if client == CLIENTS {
            continue;
        }

        let was_lost = |from: &str, to: &str, is_syn: bool| {
            let handshake = attempt.sent_at..=attempt.sent_at + Duration::from_millis(config.latency.most_ms);
            let mut segments = segments.iter().filter(|segment| segment.from == from && segment.to == to);
            segments.any(|segment| segment.connection == (0, is_syn) && handshake.contains(&segment.at))
        };

        let has_lost_syn_ack = was_lost(server, client, false);
        lost_syn_ack_count += usize::from(has_lost_syn_ack);
        let family = attempt.stopped_by.as_ref().map(|stop| stop.family);
        assert_eq!(family == Some("loss"), has_lost_syn_ack || was_lost(client, server, true), "{client} to {server}");
    }
    assert!(lost_syn_ack_count > 0);
}
