//! Checks the statements of a report about time and node state against the recordings of seeded failing runs.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use netsplit_checker::{Actor, Event};
use netsplit_nemesis::Fault;
use netsplit_runtime::net::message_log::MessageEvent;
use netsplit_runtime::node::monitor::states::StateChange;

use crate::context::ReportContext;
use crate::judge::Overall;
use crate::pipeline::Trial;
use crate::plan::Config;
use crate::plan::case::Case;
use crate::recording::log;
use crate::registry::Registry;
use crate::value_trace::{self, Fact, FactKind};
use crate::{Report, formatting};

/// The system, the workload, the nemesis and a seed that fails.
const SCENARIOS: [(&str, &str, &str, u64); 7] = [
    ("quorum-no-fsync", "retarget", "power-loss", 1),
    ("tables-early-start", "register", "crash", 6),
    ("redis-failover", "set", "partition", 0),
    ("redis-everysec", "set", "power-loss", 1),
    ("crdt-no-fsync", "set", "power-loss", 1),
    ("quorum-weak", "retarget", "partition", 0),
    ("raft-stale-read", "register", "partition,crash", 0),
];

/// Returns the number of seeds to run for each scenario, starting at its failing seed.
fn seed_count() -> u64 {
    std::env::var("NETSPLIT_REPORT_SEEDS").map_or(1, |seeds| seeds.parse().expect("NETSPLIT_REPORT_SEEDS is a number"))
}

/// Returns the nodes whose most recently reported state at time `at` includes `value`.
fn nodes_with_value<'r>(context: &'r ReportContext<'_>, value: &str, at: Duration) -> Vec<&'r str> {
    let mut latest_values: BTreeMap<(&str, &str), Option<&str>> = BTreeMap::new();
    for state in context.states().iter().filter(|state| state.at <= at) {
        match &state.says {
            StateChange::Holds(key, stored_value) => {
                _ = latest_values.insert((&state.node, key), stored_value.as_deref());
            }
            StateChange::Nothing => latest_values.retain(|(node, _), _| *node != &*state.node),
            StateChange::Role(_) => {}
        }
    }
    latest_values.retain(|_, stored_value| {
        stored_value.is_some_and(|stored_value| value_trace::contains_word(stored_value, value))
    });
    latest_values.into_keys().map(|(node, _)| node).collect::<BTreeSet<_>>().into_iter().collect()
}

/// Checks one fact and returns the name of its kind.
fn check_fact(context: &ReportContext<'_>, value: &str, Fact { at, kind }: &Fact<'_>) -> &'static str {
    let at = *at;
    let state_changes_of = |node: &str| -> Vec<&StateChange> {
        context
            .states()
            .iter()
            .filter(|state| state.at == at && *state.node == *node)
            .map(|node_state| &node_state.says)
            .collect()
    };
    match kind {
        FactKind::Acknowledged { write, holders: reported_holders } => {
            let write = context.operation(*write).unwrap();
            assert_eq!((formatting::outcome_class(write), write.completion.unwrap().time), ("ok", at));
            assert_eq!(*reported_holders, nodes_with_value(context, value, at));
            "acknowledged"
        }
        FactKind::Replicated { nodes } | FactKind::AppliedEarlier { nodes, .. } => {
            let holders = nodes_with_value(context, value, at);
            assert!(!nodes.is_empty() && nodes.iter().all(|node| holders.contains(node)));
            // This fact supplements the acknowledgment, and only some runs have it.
            "acknowledged"
        }
        FactKind::Elected { node, role } => {
            let role = role.replace(" (", ", ").replace(')', "");
            assert!(state_changes_of(node).contains(&&StateChange::Role(role)));
            "elected"
        }
        FactKind::Dropped { nodes, has_stopped } => {
            assert_eq!(*nodes, nodes_with_value(context, value, at.saturating_sub(Duration::from_nanos(1))));
            assert_eq!(nodes_with_value(context, value, at), Vec::<&str>::new());
            for node in nodes {
                assert_eq!(state_changes_of(node).contains(&&StateChange::Nothing), *has_stopped);
                let is_stop_event = |event: &Event| {
                    matches!(&*event.f, "crash" | "power-loss")
                        && event.time == at
                        && event.value.to_string().contains(node)
                };
                assert!(!has_stopped || context.recording.history.events.iter().any(is_stop_event));
            }
            if *has_stopped { "stopped" } else { "discarded" }
        }
        FactKind::Starting { read, node } => {
            let read = context.operation(*read).unwrap();
            assert_eq!((read.invocation.time, read.invocation.node.as_deref()), (at, Some(*node)));
            // The log is independent of the reported states: the node has not loaded its tables since it last stopped.
            let last_stop_time = context.stop_times(node).into_iter().rfind(|stop| *stop <= at).unwrap_or_default();
            let mut lines = log::parse_lines(&context.recording.log)
                .filter(|line| line.host == *node && last_stop_time < line.time && line.time < at);
            assert!(!lines.any(|line| line.text.contains("loads the tables")));
            "starting"
        }
        FactKind::Behind { read, write, node, holders: reported_holders } => {
            let (read, write) = (context.operation(*read).unwrap(), context.operation(*write).unwrap());
            assert_eq!((read.invocation.time, read.invocation.node.as_deref()), (at, Some(*node)));
            assert_eq!(write.invocation.value.as_text(), Some(value));
            assert_eq!(*reported_holders, nodes_with_value(context, value, at));
            assert!(
                !reported_holders.contains(node)
                    && !nodes_with_value(context, value, context.end_time(read)).contains(node)
            );
            "behind"
        }
    }
}

/// Checks that each fault's start time matches the history, and that a host that is described as down sends no
/// messages.
fn check_faults(context: &ReportContext<'_>, checked_kinds: &mut BTreeSet<&str>) {
    let (message_log, tick) = (&context.recording.record, Duration::from_millis(context.case.tick_ms));
    let nemesis_events: Vec<_> =
        context.recording.history.events.iter().filter(|entry| matches!(entry.process, Actor::Other(_))).collect();
    for (fault, step) in context.faults().zip(&context.case.schedule).filter(|(fault, _)| fault.is_effective) {
        assert!(nemesis_events.iter().any(|event| event.time.abs_diff(fault.start_time) <= tick), "{}", fault.clause);
        let is_mentioned = |host: &str| fault.clause.split([' ', ',', '(', ')']).any(|word| word == host);
        if let Fault::Cut { sides, .. } = &step.fault {
            assert!(fault.clause.contains(" partitioned ") && sides.iter().flatten().all(|host| is_mentioned(host)));
            checked_kinds.insert("partitioned");
        }
        if step.fault.stops_processes() {
            let downtime = fault.start_time + tick..fault.end_time;
            let mut sent_messages = message_log.messages.iter().filter(|entry| {
                entry.what == MessageEvent::Send && downtime.contains(&Duration::from_nanos(entry.time_ns))
            });
            assert!(
                !sent_messages.any(|message| is_mentioned(&message_log.hosts[usize::from(message.from)])),
                "{}",
                fault.clause
            );
            checked_kinds.insert("down");
        }
    }
}

/// Checks that every node named in a row of the event table logged a line at the time of that row.
fn check_event_rows(context: &ReportContext<'_>, markdown: &str, checked_kinds: &mut BTreeSet<&str>) {
    let log_entries: BTreeSet<(String, &str)> = log::parse_lines(&context.recording.log)
        .map(|line| (formatting::format_timestamp(line.time), line.host))
        .collect();
    let (_, table) = markdown.split_once("Events in chronological order").unwrap_or_default();
    for row in table.lines().skip(4).take_while(|row| row.starts_with('|')) {
        let cells: Vec<&str> = row.split('|').map(str::trim).collect();
        let hosts = cells[2].split(", ").filter(|host| context.case.nodes.iter().any(|node| node == host));
        for host in hosts.filter(|_| !cells[2].contains('→')) {
            assert!(log_entries.contains(&(cells[1].to_owned(), host)), "{row}");
            checked_kinds.insert("logged");
        }
    }
}

#[test]
fn statements_about_time_and_node_state_match_the_recording() {
    let (registry, mut checked_kinds, mut failure_count) = (Registry::builtin(), BTreeSet::new(), 0);
    let runs = SCENARIOS.into_iter().flat_map(|scenario| (0..seed_count()).map(move |offset| (scenario, offset)));
    for ((system, workload, nemesis, failing_seed), offset) in runs {
        let seed = failing_seed + offset;
        let (system, workload, nemesis) = (system.into(), workload.into(), nemesis.into());
        let config =
            Config { system, workload, nemesis, time_limit: Duration::from_secs(12), rate: 15, ..Config::default() };
        let Trial { case, recording, results } =
            &Trial::run(Case::generate(seed, &config, &registry).unwrap()).unwrap();
        if results.overall != Overall::Invalid {
            assert!(offset > 0, "{} does not fail with seed {seed}", config.system);
            continue;
        }
        failure_count += 1;
        let report = Report { case, recording, results, replay: "", frequency: None };
        let (context, markdown) = (ReportContext::new(&report), report.markdown());
        println!("checking {}", context.run_label());
        let (value, facts) = value_trace::collect_facts(&context).unwrap_or_default();
        assert!(facts.is_sorted_by_key(|fact| fact.at), "{facts:?}");
        for fact in &facts {
            checked_kinds.insert(check_fact(&context, &value, fact));
            assert!(markdown.contains(&crate::escaped_for_markdown(&fact.to_string())), "{fact}");
        }
        check_faults(&context, &mut checked_kinds);
        check_event_rows(&context, &markdown, &mut checked_kinds);
    }
    let expected_kinds =
        ["acknowledged", "behind", "discarded", "down", "elected", "logged", "partitioned", "starting", "stopped"];
    assert_eq!(checked_kinds, BTreeSet::from(expected_kinds));
    assert!(failure_count >= seed_count() * 5 / 2, "only {failure_count} runs failed");
}
