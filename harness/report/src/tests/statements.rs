//! Checks the statements of a report about time and node state against the recordings of seeded failing runs.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use netsplit_checker::{Actor, Event};
use netsplit_nemesis::Fault;
use netsplit_runtime::net::message_log::MessageEvent;
use netsplit_runtime::node::monitor::states::Says;

use crate::fate::{self, Fact, FactKind};
use crate::judge::Overall;
use crate::pipeline::Trial;
use crate::plan::Config;
use crate::plan::case::Case;
use crate::recording::log;
use crate::registry::Registry;
use crate::story::Story;
use crate::{Report, words};

const RUNS: [(&str, &str, &str); 7] = [
    ("quorum-no-fsync", "retarget", "power-loss"),
    ("tables-early-start", "register", "crash"),
    ("redis-failover", "set", "partition"),
    ("redis-everysec", "set", "power-loss"),
    ("crdt-no-fsync", "set", "power-loss"),
    ("quorum-weak", "retarget", "partition"),
    ("raft-stale-read", "register", "partition,crash"),
];
const SEEDS: u64 = 8;

/// Returns the nodes whose latest reports up to `at` include the value.
fn holders<'r>(story: &'r Story<'_>, value: &str, at: Duration) -> Vec<&'r str> {
    let mut latest: BTreeMap<(&str, &str), Option<&str>> = BTreeMap::new();
    for state in story.states().iter().filter(|state| state.at <= at) {
        match &state.says {
            Says::Holds(key, held) => _ = latest.insert((&state.node, key), held.as_deref()),
            Says::Nothing => latest.retain(|(node, _), _| *node != &*state.node),
            Says::Role(_) => {}
        }
    }
    latest.retain(|_, held| held.is_some_and(|held| fate::mentions(held, value)));
    latest.into_keys().map(|(node, _)| node).collect::<BTreeSet<_>>().into_iter().collect()
}

/// Checks one fact and returns the name of its kind.
fn check_fact(story: &Story<'_>, value: &str, Fact { at, kind }: &Fact<'_>) -> &'static str {
    let at = *at;
    let reports = |node: &str| -> Vec<&Says> {
        story.states().iter().filter(|state| state.at == at && *state.node == *node).map(|it| &it.says).collect()
    };
    match kind {
        FactKind::Acknowledged { write, holders: named } => {
            let write = story.operation(*write).unwrap();
            assert_eq!((words::class(write), write.completion.unwrap().time), ("ok", at));
            assert_eq!(*named, holders(story, value, at));
            "acknowledged"
        }
        FactKind::Elected { node, role } => {
            let role = role.replace(" (", ", ").replace(')', "");
            assert!(reports(node).contains(&&Says::Role(role)));
            "elected"
        }
        FactKind::Dropped { nodes, has_stopped } => {
            assert_eq!(*nodes, holders(story, value, at.saturating_sub(Duration::from_nanos(1))));
            assert_eq!(holders(story, value, at), Vec::<&str>::new());
            for node in nodes {
                assert_eq!(reports(node).contains(&&Says::Nothing), *has_stopped);
                let is_its_stop = |event: &Event| {
                    matches!(&*event.f, "crash" | "power-loss")
                        && event.time == at
                        && event.value.to_string().contains(node)
                };
                assert!(!has_stopped || story.recording.history.events.iter().any(is_its_stop));
            }
            if *has_stopped { "stopped" } else { "discarded" }
        }
        FactKind::Starting { read, node } => {
            let read = story.operation(*read).unwrap();
            assert_eq!((read.invocation.time, read.invocation.node.as_deref()), (at, Some(*node)));
            // The log is independent of the reported states: the node has not loaded its tables since it last stopped.
            let since = story.stops(node).into_iter().rfind(|stop| *stop <= at).unwrap_or_default();
            let mut lines =
                log::lines(&story.recording.log).filter(|it| it.host == *node && since < it.at && it.at < at);
            assert!(!lines.any(|line| line.text.contains("loads the tables")));
            "starting"
        }
        FactKind::Behind { read, write, node, holders: named } => {
            let (read, write) = (story.operation(*read).unwrap(), story.operation(*write).unwrap());
            assert_eq!((read.invocation.time, read.invocation.node.as_deref()), (at, Some(*node)));
            assert_eq!(write.invocation.value.as_text(), Some(value));
            assert_eq!(*named, holders(story, value, at));
            assert!(!named.contains(node) && !holders(story, value, story.ends(read)).contains(node));
            "behind"
        }
    }
}

/// Checks that each fault starts when the history says so, and that a host which is described as down sends nothing.
fn check_faults(story: &Story<'_>, checked: &mut BTreeSet<&str>) {
    let (record, tick) = (&story.recording.record, Duration::from_millis(story.case.tick_ms));
    let injected: Vec<_> =
        story.recording.history.events.iter().filter(|it| matches!(it.process, Actor::Other(_))).collect();
    for (fault, step) in story.faults().zip(&story.case.schedule).filter(|(fault, _)| fault.effective) {
        assert!(injected.iter().any(|event| event.time.abs_diff(fault.from) <= tick), "{}", fault.clause);
        let named = |host: &str| fault.clause.split([' ', ',', '(', ')']).any(|word| word == host);
        if let Fault::Cut { sides, .. } = &step.fault {
            assert!(fault.clause.contains(" partitioned ") && sides.iter().flatten().all(|host| named(host)));
            checked.insert("partitioned");
        }
        if step.fault.stops_processes() {
            let during = fault.from + tick..fault.to;
            let mut sent = record
                .messages
                .iter()
                .filter(|it| it.what == MessageEvent::Send && during.contains(&Duration::from_nanos(it.time_ns)));
            assert!(!sent.any(|message| named(&record.hosts[usize::from(message.from)])), "{}", fault.clause);
            checked.insert("down");
        }
    }
}

/// Checks that every node named in a row of the event table logged a line at the time of that row.
fn check_event_rows(story: &Story<'_>, markdown: &str, checked: &mut BTreeSet<&str>) {
    let logged: BTreeSet<(String, &str)> =
        log::lines(&story.recording.log).map(|line| (words::at(line.at), line.host)).collect();
    let (_, table) = markdown.split_once("Events in chronological order").unwrap_or_default();
    for row in table.lines().skip(4).take_while(|row| row.starts_with('|')) {
        let cells: Vec<&str> = row.split('|').map(str::trim).collect();
        let hosts = cells[2].split(", ").filter(|host| story.case.nodes.iter().any(|node| node == host));
        for host in hosts.filter(|_| !cells[2].contains('→')) {
            assert!(logged.contains(&(cells[1].to_owned(), host)), "{row}");
            checked.insert("logged");
        }
    }
}

#[test]
fn statements_about_time_and_node_state_match_the_recording() {
    let (registry, mut checked, mut failing) = (Registry::builtin(), BTreeSet::new(), 0);
    for ((system, workload, nemesis), seed) in RUNS.into_iter().flat_map(|run| (0..SEEDS).map(move |seed| (run, seed)))
    {
        let (system, workload, nemesis) = (system.into(), workload.into(), nemesis.into());
        let config =
            Config { system, workload, nemesis, time_limit: Duration::from_secs(12), rate: 15, ..Config::default() };
        let Trial { case, recording, results } = &Trial::of(Case::draw(seed, &config, &registry).unwrap()).unwrap();
        if results.overall != Overall::Invalid {
            continue;
        }
        failing += 1;
        let report = Report { case, recording, results, replay: "", frequency: None };
        let (story, markdown) = (Story::of(&report), report.markdown());
        println!("checking {}", story.run());
        let (value, facts) = fate::facts(&story).unwrap_or_default();
        assert!(facts.is_sorted_by_key(|fact| fact.at), "{facts:?}");
        for fact in &facts {
            checked.insert(check_fact(&story, &value, fact));
            assert!(markdown.contains(&crate::escaped_for_markdown(&fact.to_string())), "{fact}");
        }
        check_faults(&story, &mut checked);
        check_event_rows(&story, &markdown, &mut checked);
    }
    let all =
        ["acknowledged", "behind", "discarded", "down", "elected", "logged", "partitioned", "starting", "stopped"];
    assert_eq!(checked, BTreeSet::from(all));
    assert!(failing >= 20, "only {failing} runs failed");
}
