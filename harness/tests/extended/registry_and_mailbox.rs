//! Tests the leader election, name registry and mailbox systems for behavior that their guarantees do not cover or that
//! only a full run can show.

use std::collections::BTreeMap;
use std::time::Duration;

use netsplit::judge::{Overall, check_run};
use netsplit::plan::Config;
use netsplit::simulate;
use netsplit_checker::objects::single_holder::SingleHolder;
use netsplit_checker::{Checker, History, Verdict};
use netsplit_core::plan::case::Case;

use crate::generate_builtin_case;

fn generate_case(system: &str, workload: &str, nemesis: &str, seed: u64) -> Case {
    let config = Config {
        system: system.into(),
        workload: workload.into(),
        nemesis: nemesis.into(),
        time_limit: Duration::from_secs(15),
        ..Config::default()
    };
    generate_builtin_case(seed, &config)
}

/// Simulates a run, asserts that the verdict is valid, and returns the history.
fn run_expecting_valid(system: &str, workload: &str, nemesis: &str, seed: u64) -> History {
    let case = generate_case(system, workload, nemesis, seed);
    let recording = simulate::run(&case).expect("nothing real is needed");
    let results = check_run(&case, &recording);
    assert_eq!(results.overall, Overall::Valid, "{system}, {nemesis}, seed {seed}: {:?}", results.evidence().next());
    recording.history
}

#[test]
fn staggered_candidates_do_not_livelock_the_election() {
    run_expecting_valid("leader", "job", "power-loss", 8);
}

#[test]
fn partition_causes_two_holders_in_the_available_registry_but_not_with_raft() {
    let has_two_holders = |system: &str| {
        let verdict = SingleHolder::default().check(&run_expecting_valid(system, "names", "partition", 0));
        matches!(verdict, Verdict::Invalid(findings) if findings.iter().any(|finding| finding.anomaly == "two-holders"))
    };
    assert!(has_two_holders("registry"), "no partition in this run gave a name two holders");
    assert!(!has_two_holders("registry-raft"));
}

/// Counts the anomalies that a plain network link may have, in the last read of each mailbox.
#[derive(Debug, Default)]
struct DeliveryStats {
    /// The acknowledged messages that are missing.
    lost: usize,
    duplicated: usize,
    /// The adjacent messages that come from different senders and are out of real-time order.
    crossed: usize,
}

/// Runs the mailbox system under `nemesis` and returns its delivery statistics.
fn delivery_stats(nemesis: &str) -> DeliveryStats {
    let history = run_expecting_valid("mailbox", "mail", nemesis, 0);
    let operations = history.operations().expect("the history is well formed");

    let mut mailboxes = BTreeMap::new();
    for read in operations.iter().filter(|operation| operation.f() == "read" && operation.is_ok()) {
        let entries = read.completion().and_then(|event| event.value.as_list()).expect("a read returns a list");
        let messages = entries.iter().map(|entry| &entry.as_list().expect("an entry has a sender and a message")[1]);
        mailboxes.insert(read.node(), messages.collect::<Vec<_>>());
    }

    let mut stats = DeliveryStats::default();
    for (receiver, messages) in mailboxes {
        let sends = operations.iter().filter(|send| send.f() == "send" && send.key().as_text() == Some(receiver));
        let sends: BTreeMap<_, _> = sends.map(|send| (send.argument(), send)).collect();
        for (message, send) in &sends {
            let copy_count = messages.iter().filter(|other| *other == message).count();
            stats.lost += usize::from(copy_count == 0 && send.is_ok());
            stats.duplicated += usize::from(copy_count > 1);
        }
        for [first, second] in messages.array_windows().map(|pair| pair.map(|message| sends[message])) {
            let is_earlier = second.is_ok() && second.completion().is_some_and(|end| end.index < first.index());
            stats.crossed += usize::from(first.node() != second.node() && is_earlier);
        }
    }
    stats
}

#[test]
fn slow_link_reorders_mail_between_different_pairs() {
    let (baseline_stats, slow_link_stats) = (delivery_stats("none"), delivery_stats("slow"));
    assert!(slow_link_stats.crossed > 0, "{slow_link_stats:?}");
    assert_eq!((baseline_stats.lost, baseline_stats.duplicated), (0, 0), "{baseline_stats:?}");
}

#[test]
fn message_loss_loses_mail_and_duplication_duplicates_it() {
    assert!(delivery_stats("loss").lost > 0);
    assert!(delivery_stats("duplication").duplicated > 0);
}

#[test]
fn network_reordering_breaks_per_pair_mail_order() {
    let case = generate_case("mailbox", "mail", "reordering", 2);
    assert!(case.has_unclaimed_faults(), "order is not claimed under reordering");
    let results = check_run(&case, &simulate::run(&case).expect("nothing real is needed"));
    assert!(results.evidence().any(|(_, evidence)| evidence.anomaly == "reordered"), "{:?}", results.verdicts);
}
