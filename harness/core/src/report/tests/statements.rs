//! Checks the statements of a report about time and node state against the recordings of seeded failing runs.

use std::collections::BTreeSet;
use std::time::Duration;

use netsplit_checker::Actor;
use netsplit_nemesis::Fault;
use netsplit_runtime::net::message_log::MessageEvent;

use crate::judge::Overall;
use crate::plan::Config;
use crate::plan::case::Case;
use crate::registry::Registry;
use crate::report::Report;
use crate::report::facts::context::ReportContext;
use crate::report::facts::{account, replicas};
use crate::report::sentences::formatting;
use crate::report::sentences::value_names::ValueNames;
use crate::trial::Trial;

#[path = "account_oracle.rs"]
pub(super) mod account_oracle;

/// The system, the workload, the nemesis and a seed that fails.
const SCENARIOS: [(&str, &str, &str, u64); 7] = [
    ("quorum-no-fsync", "retarget", "power-loss", 1),
    ("tables-early-start", "register", "crash", 11),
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

/// Checks that each fault's start time matches the history, and that a host that is described as down sends no
/// messages.
fn check_faults(context: &ReportContext<'_>, checked_kinds: &mut BTreeSet<&str>) {
    let (message_log, tick) = (&context.recording.record, Duration::from_millis(context.case.tick_ms));
    let nemesis_events: Vec<_> =
        context.recording.history.events().filter(|entry| matches!(entry.process, Actor::Other(_))).collect();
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
    let log_entries: BTreeSet<(String, &str)> =
        context.recording.log.host_lines().map(|line| (formatting::format_timestamp(line.time), line.host)).collect();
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
        let trial @ Trial { results, .. } = &Trial::run(Case::generate(seed, &config, &registry).unwrap()).unwrap();
        if results.overall != Overall::Invalid {
            assert!(offset > 0, "{} does not fail with seed {seed}", config.system);
            continue;
        }
        failure_count += 1;
        let report = Report::new(trial);
        let (context, markdown) = (report.context(), report.markdown());
        println!("checking {}", context.run_label());
        let account = context.account().expect("the nodes report their state");
        checked_kinds.extend(account_oracle::check(&context, account).unwrap());
        let names = ValueNames::new(&context, account);
        let with_values = names.all().iter().fold(markdown.clone(), |text, named| {
            let value = format!("\"{}\"", crate::report::formatting::strip_url_hosts(&named.value));
            text.replace(&format!("**{}**", named.name), &crate::report::escaped_for_markdown(&value))
        });
        for step in account.steps(&context) {
            assert!(with_values.contains(&crate::report::escaped_for_markdown(&step.text)), "{}", step.text);
        }
        check_faults(&context, &mut checked_kinds);
        check_event_rows(&context, &markdown, &mut checked_kinds);
    }
    for kind in
        ["responded", "read", "changed", "blocked", "down", "elected", "logged", "partitioned", "restarted", "stopped"]
    {
        assert!(checked_kinds.contains(kind), "no run has a statement of the kind {kind}");
    }
    assert!(failure_count >= seed_count() * 5 / 2, "only {failure_count} runs failed");
}
